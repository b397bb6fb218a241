//! A replica that edits a value and merges the changes of other replicas.

use std::collections::BTreeMap;
use std::sync::Arc;

use ropey::Rope;

use seedbed_crdt::merge::{Baseline, Merged, ThreeWayMerge, Version, VersionGraph};
use seedbed_crdt::ot::{OutOfRangeError, TextEdit, TextOperation};
use seedbed_crdt::versioning::{ActorId, VersionVector};

/// One replica of a value.
///
/// The user's changes are visible immediately, and are committed as a version before anything is
/// sent or merged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Replica<V: ThreeWayMerge> {
    id: ActorId,
    graph: VersionGraph<V>,
    /// The merged value, with the user's changes applied.
    value: V,
    is_changed: bool,
    /// The result of the latest merge, including its conflicts.
    merged: Arc<Merged<V>>,
    /// The versions that the other replicas are known to have.
    peers: BTreeMap<ActorId, VersionVector>,
}

/// A message from one replica to another. It may be delayed, duplicated or lost.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Update<V: ThreeWayMerge> {
    /// The sender.
    pub(super) from: ActorId,
    /// The versions that the sender has.
    pub(super) known: VersionVector,
    /// The sender's baseline, included if the receiver may be missing versions that the sender has
    /// collected.
    pub(super) baseline: Option<Arc<Baseline<V>>>,
    /// The versions that the receiver may be missing, with ancestors before their descendants.
    pub(super) versions: Vec<Arc<Version<V>>>,
}

/// The error returned when one replica's changes do not descend from the versions that another
/// replica has garbage-collected. The common ancestor can then no longer be determined, so the
/// replica that fell behind must rejoin as a new replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct NoCommonHistoryError;

impl<V: ThreeWayMerge> Replica<V> {
    /// Creates a replica that starts with the default value and exchanges versions with `peers`.
    ///
    /// Each replica must have a unique `id`. A replica that loses its state must rejoin with a new
    /// `id`.
    pub(super) fn new(id: ActorId, peers: impl IntoIterator<Item = ActorId>) -> Self {
        let peers = peers.into_iter().filter(|peer| *peer != id);
        Self {
            id,
            graph: VersionGraph::default(),
            value: V::default(),
            is_changed: false,
            merged: VersionGraph::default().merged(),
            peers: peers.map(|peer| (peer, VersionVector::default())).collect(),
        }
    }

    /// Returns the value that the user sees.
    pub(super) fn value(&self) -> &V {
        &self.value
    }

    /// Returns the conflicts from the latest merge. They refer to the value that the merge
    /// produced, and do not change while the user edits the value. The list becomes empty once a
    /// new version supersedes the merged versions.
    pub(super) fn conflicts(&self) -> &[V::Conflict] {
        &self.merged.conflicts
    }

    /// Returns the version graph.
    pub(super) fn graph(&self) -> &VersionGraph<V> {
        &self.graph
    }

    /// Applies a local change to the value.
    pub(super) fn update(&mut self, change: impl FnOnce(&mut V)) {
        change(&mut self.value);
        self.is_changed = true;
    }

    /// Commits the user's changes, if any, as a new version.
    pub(super) fn commit(&mut self) {
        if self.is_changed {
            self.graph.commit(self.id, self.value.clone());
            self.show_merged();
        }
    }

    /// Returns an update containing the versions that `peer` may be missing. The update can safely
    /// be sent more than once.
    ///
    /// A new replica can join by receiving such an update. All other replicas must know about the
    /// new replica before it makes any changes, or they may [collect](Self::collect) versions that
    /// it needs.
    pub(super) fn update_for(&mut self, peer: ActorId) -> Update<V> {
        self.commit();
        let known = self.peers.entry(peer).or_default();
        let baseline = self.graph.baseline();
        let is_behind = !known.dominates(&baseline.versions);
        Update {
            from: self.id,
            known: self.graph.known().clone(),
            baseline: is_behind.then(|| Arc::clone(baseline)),
            versions: self.graph.versions_after(known),
        }
    }

    /// Merges an update from another replica.
    ///
    /// # Errors
    /// Returns an error if required versions were [collected](Self::collect) because one of the two
    /// replicas did not know about the other.
    pub(super) fn receive(&mut self, update: Update<V>) -> Result<(), NoCommonHistoryError> {
        self.commit();
        if let Some(baseline) = update.baseline
            && !self.graph.known().dominates(&baseline.versions)
            && !self.graph.reset(baseline)
        {
            return Err(NoCommonHistoryError);
        }
        let mut versions = update.versions.into_iter();
        let is_complete = versions.all(|version| self.graph.insert(version));
        self.show_merged();
        if !is_complete {
            return Err(NoCommonHistoryError);
        }
        let known = self.peers.entry(update.from).or_default();
        known.join(&update.known);
        Ok(())
    }

    /// Removes the versions that no replica will need again, and returns how many were removed.
    pub(super) fn collect(&mut self) -> usize {
        let mut stable = self.graph.known().clone();
        for known in self.peers.values() {
            let actors: Vec<ActorId> = stable.iter().map(|(actor, _)| actor).collect();
            for actor in actors {
                stable.set(actor, stable.get(actor).min(known.get(actor)));
            }
        }
        self.graph.collect(&stable)
    }

    /// Stops waiting for a replica that has left. Otherwise, that replica would block garbage
    /// collection indefinitely.
    pub(super) fn forget(&mut self, peer: ActorId) {
        self.peers.remove(&peer);
    }

    fn show_merged(&mut self) {
        self.merged = self.graph.merged();
        self.value = self.merged.value.clone();
        self.is_changed = false;
    }
}

impl Replica<Rope> {
    /// Applies a local edit to the text.
    ///
    /// # Errors
    /// Returns an error, and leaves the text unchanged, if the edit is out of range.
    pub(super) fn edit(&mut self, edit: TextEdit) -> Result<(), OutOfRangeError> {
        TextOperation::from(edit).apply(&mut self.value)?;
        self.is_changed = true;
        Ok(())
    }
}
