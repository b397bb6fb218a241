//! Where replicas are, if not all in one data centre.

use seedbed_sim::{Distribution, Span};

use super::REPLICAS_MAX;

/// The sites of the replicas. The client of each operation is in one of them, each as likely.
#[derive(Clone, Debug, PartialEq)]
pub struct Sites {
    /// How many replicas each site has.
    counts: Vec<usize>,
    /// How much longer a message takes to another site.
    between: Span,
}

/// Why replicas can't be spread so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SitesError {
    /// A site is empty, or there are others than there are replicas.
    #[error("the sites have {got} replicas, expected {n} with at least one in each site")]
    Replicas {
        /// How many they have.
        got: usize,
        /// How many there are.
        n: usize,
    },
    /// Messages between them take too long.
    #[error("a message takes {0} longer to another site, expected at most {max}", max = Distribution::MAX)]
    TooFar(Span),
}

impl Sites {
    /// All replicas in one.
    pub fn one(replicas: usize) -> Self {
        Self {
            counts: vec![replicas],
            between: Span::ZERO,
        }
    }

    /// So many of `n` replicas in each site, between which a message takes so much longer.
    ///
    /// # Errors
    /// When a site is empty, or the replicas are not `n`, or the sites too far from each other.
    pub fn new(n: usize, counts: Vec<usize>, between: Span) -> Result<Self, SitesError> {
        let got = counts
            .iter()
            .fold(0_usize, |sum, it| sum.saturating_add(*it));
        if got != n || counts.contains(&0) || n > REPLICAS_MAX {
            return Err(SitesError::Replicas { got, n });
        }
        if between > Distribution::MAX {
            return Err(SitesError::TooFar(between));
        }
        Ok(Self { counts, between })
    }

    /// How many replicas each has.
    pub fn counts(&self) -> &[usize] {
        &self.counts
    }

    /// How much longer a message takes to another site.
    pub fn between(&self) -> Span {
        self.between
    }

    /// The site of each replica.
    pub(super) fn of_replicas(&self) -> impl Iterator<Item = usize> + '_ {
        let sites = self.counts.iter().enumerate();
        sites.flat_map(|(site, count)| std::iter::repeat_n(site, *count))
    }

    /// How much longer messages take between a client in this site and each replica, in nanoseconds.
    pub(super) fn longer(&self, client: usize) -> Vec<u64> {
        let between = self.between.as_nanos();
        let far = self.of_replicas().map(|site| match site == client {
            true => 0,
            false => between,
        });
        far.collect()
    }
}
