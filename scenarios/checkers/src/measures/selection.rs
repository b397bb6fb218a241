//! Selects the operations of one group of clients, so that the groups that are served well cannot
//! hide one that is not. A *group* is the clients of a load or of a site.

use std::fmt;

use super::Access;
use crate::history::{History, Operation, Origin};

/// The operations that a measure counts. The default selects all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Selection<'a> {
    /// Only reads, or only writes.
    pub access: Option<Access>,
    /// Only the operations of this load.
    pub load: Option<&'a str>,
    /// Only the operations of the clients in this site.
    pub site: Option<&'a str>,
}

impl<'a> Selection<'a> {
    /// Returns whether an operation is selected.
    pub fn includes(self, history: &History, operation: &Operation) -> bool {
        let site = || history.origin(operation.session)?.site.as_deref();
        self.access.is_none_or(|access| access.includes(operation))
            && self.load.is_none_or(|load| *operation.load == *load)
            && (self.site.is_none() || self.site == site())
    }

    /// Returns whether a client belongs to the selected load and site.
    pub fn includes_client(self, origin: &Origin) -> bool {
        (self.load.is_none() || self.load == origin.load.as_deref())
            && (self.site.is_none() || self.site == origin.site.as_deref())
    }

    /// Returns whether all clients are selected.
    pub fn is_of_everyone(self) -> bool {
        self.load.is_none() && self.site.is_none()
    }

    /// Returns the same clients, with another class of operations.
    #[must_use]
    pub fn with(self, access: Option<Access>) -> Self {
        Self { access, ..self }
    }

    /// Returns this selection, followed by each load and site within it that has other clients than
    /// the groups before it.
    pub fn and_groups(self, history: &'a History) -> Vec<Self> {
        let origins = history.origins();
        let mut distinct: Vec<&Origin> = Vec::new();
        for origin in origins.iter().filter(|origin| self.includes_client(origin)) {
            if !distinct.contains(&origin) {
                distinct.push(origin);
            }
        }
        let loads = distinct.iter().map(|origin| Self {
            load: origin.load.as_deref(),
            ..self
        });
        let sites = distinct.iter().map(|origin| Self {
            site: origin.site.as_deref(),
            ..self
        });
        let (mut groups, mut memberships) = (Vec::new(), Vec::new());
        for group in std::iter::once(self).chain(loads).chain(sites) {
            let members = Vec::from_iter(distinct.iter().map(|one| group.includes_client(one)));
            if !memberships.contains(&members) {
                groups.push(group);
                memberships.push(members);
            }
        }
        groups
    }

    /// Returns `read`, `write`, or `request` for both.
    pub fn noun(self) -> &'static str {
        self.access.map_or("request", Access::noun)
    }
}

impl fmt::Display for Selection<'_> {
    /// Formats the clients as a suffix to a noun, such as ` of the load shop` or ` from the site eu`.
    /// The suffix is empty if all clients are selected.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(load) = self.load {
            write!(f, " of the load {load}")?;
        }
        self.site
            .map_or(Ok(()), |site| write!(f, " from the site {site}"))
    }
}
