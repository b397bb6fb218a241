//! A replica that edits a value, and merges what other replicas made of it.

use std::collections::BTreeMap;
use std::sync::Arc;

use ropey::Rope;

use super::{Baseline, Merged, ThreeWayMerge, Version, VersionGraph};
use crate::ot::{OutOfRangeError, TextEdit, TextOperation};
use crate::versioning::{ActorId, VersionVector};

/// One replica of a value.
///
/// The user's changes are visible at once, and become a version before anything is sent or merged.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Replica<V: ThreeWayMerge> {
    id: ActorId,
    graph: VersionGraph<V>,
    /// The merged value with the user's changes.
    value: V,
    is_changed: bool,
    /// Where the merged value has conflicts.
    merged: Arc<Merged<V>>,
    /// The versions that the other replicas are known to have.
    peers: BTreeMap<ActorId, VersionVector>,
}

/// What one replica sends another one. It may arrive late, more than once, or never.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Update<V: ThreeWayMerge> {
    /// The sender.
    pub from: ActorId,
    /// The versions that the sender has.
    pub known: VersionVector,
    /// For a receiver that lacks versions which the sender has collected.
    pub baseline: Option<Arc<Baseline<V>>>,
    /// The versions that the receiver may lack, each after its ancestors.
    pub versions: Vec<Arc<Version<V>>>,
}

/// One replica has changes that were made without versions which the other one has collected. So
/// nobody can tell what the two have in common. The one that was not waited for has to start again,
/// as a new replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("the history that connects the replicas was collected")]
pub struct NoCommonHistoryError;

impl<V: ThreeWayMerge> Replica<V> {
    /// A replica that has the default value and exchanges versions with `peers`.
    ///
    /// No two replicas have the same `id`, and one that lost its state comes back with another one.
    pub fn new(id: ActorId, peers: impl IntoIterator<Item = ActorId>) -> Self {
        let peers = peers.into_iter().filter(|peer| *peer != id);
        Self {
            id,
            graph: VersionGraph::default(),
            value: V::default(),
            is_changed: false,
            merged: Merged::clean(V::default()).into(),
            peers: peers.map(|peer| (peer, VersionVector::default())).collect(),
        }
    }

    /// The value that the user sees.
    pub fn value(&self) -> &V {
        &self.value
    }

    /// The conflicts of the last merge, in the value that it gave. The list does not change while
    /// the user edits the value, and is empty when a version has replaced the merged ones.
    pub fn conflicts(&self) -> &[V::Conflict] {
        &self.merged.conflicts
    }

    /// The versions.
    pub fn graph(&self) -> &VersionGraph<V> {
        &self.graph
    }

    /// What the replica has to keep, in bytes, with a packed history.
    pub fn size_bytes(&self) -> usize {
        let peers = self.peers.values().map(VersionVector::size_bytes);
        self.graph.size_bytes() + peers.sum::<usize>()
    }

    /// Changes the value.
    pub fn update(&mut self, change: impl FnOnce(&mut V)) {
        change(&mut self.value);
        self.is_changed = true;
    }

    /// Makes a version of the user's changes, if there are any.
    pub fn commit(&mut self) {
        if self.is_changed {
            self.graph.commit(self.id, self.value.clone());
            self.show_merged();
        }
    }

    /// What `peer` may lack. Sending it again does no harm.
    ///
    /// A new replica can join by this. All others must know of it before it changes anything, or
    /// they may [collect](Self::collect) what it needs.
    pub fn update_for(&mut self, peer: ActorId) -> Update<V> {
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

    /// Merges what another replica has sent.
    ///
    /// # Errors
    /// If the sender did not know of this replica, or this one not of the sender, and versions were
    /// [collected](Self::collect) that are needed.
    pub fn receive(&mut self, update: Update<V>) -> Result<(), NoCommonHistoryError> {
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

    /// Removes versions that no replica will need again, and returns their number.
    pub fn collect(&mut self) -> usize {
        let mut stable = self.graph.known().clone();
        for known in self.peers.values() {
            let actors: Vec<ActorId> = stable.iter().map(|(actor, _)| actor).collect();
            for actor in actors {
                stable.set(actor, stable.get(actor).min(known.get(actor)));
            }
        }
        self.graph.collect(&stable)
    }

    /// Stops waiting for a replica that is gone. Otherwise it would hold back collection for ever.
    pub fn forget(&mut self, peer: ActorId) {
        self.peers.remove(&peer);
    }

    fn show_merged(&mut self) {
        self.merged = self.graph.merged();
        self.value = self.merged.value.clone();
        self.is_changed = false;
    }
}

impl Replica<Rope> {
    /// Changes the text.
    ///
    /// # Errors
    /// If the text is too short. It is unchanged then.
    pub fn edit(&mut self, edit: TextEdit) -> Result<(), OutOfRangeError> {
        TextOperation::from(edit).apply(&mut self.value)?;
        self.is_changed = true;
        Ok(())
    }
}

impl<V: ThreeWayMerge> Update<V> {
    /// The size in bytes, with each version stored as what it changed.
    pub fn size_bytes(&self) -> usize {
        let baseline = self.baseline.as_ref();
        let versions = self.versions.iter().map(|version| version.size_bytes());
        size_of::<u32>()
            + self.known.size_bytes()
            + baseline.map_or(0, |baseline| baseline.size_bytes())
            + versions.sum::<usize>()
    }
}
