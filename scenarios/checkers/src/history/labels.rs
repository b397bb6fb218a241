//! The names under which explanations show replicas whose roles change.

use std::sync::Arc;

use seedbed_ordered::SortedMap;
use seedbed_sim::Instant;

use super::Operation;

/// The labels that replicas have had, such as `leader (deposed)`. They affect no verdict.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Labels(Arc<SortedMap<String, Vec<Label>>>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Label {
    since: Instant,
    text: String,
    takes_writes: bool,
}

impl Labels {
    /// Gives the replica `name` a label from `since` on, which must not be before its last one.
    pub fn add(&mut self, name: &str, since: Instant, text: String, takes_writes: bool) {
        let own = Arc::make_mut(&mut self.0)
            .entry(name.to_owned())
            .or_default();
        own.push(Label {
            since,
            text,
            takes_writes,
        });
    }

    /// Returns the label of the replica `name` at a moment, or else the name.
    pub fn at<'a>(&'a self, name: &'a str, at: Instant) -> &'a str {
        self.until(name, at).last().map_or(name, |it| &it.text)
    }

    /// Returns the label of the replica that answered an operation, or `None` if no replica did.
    pub fn answered_by<'a>(&'a self, operation: &'a Operation) -> Option<&'a str> {
        let completed = operation.completed.as_ref()?;
        let name = completed.replica.as_deref()?;
        // A leader may step down while its acknowledgement is in flight.
        let first = self
            .until(name, operation.invoked_at)
            .len()
            .saturating_sub(1);
        let mut during = self.until(name, completed.at).iter().skip(first);
        let as_leader = during.rfind(|it| it.takes_writes && operation.is_update());
        Some(as_leader.map_or(self.at(name, completed.at), |it| &it.text))
    }

    fn until(&self, name: &str, at: Instant) -> &[Label] {
        let all = self.0.get(name).map_or(&[][..], Vec::as_slice);
        &all[..all.partition_point(|it| it.since <= at)]
    }
}
