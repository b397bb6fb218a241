//! The graph of versions: who changed what, knowing which other changes.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;

use super::{Merged, ThreeWayMerge};
use crate::versioning::{ActorId, Dot, VersionVector};

/// A value that a replica committed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version<V> {
    /// Identifies the version: its author, and its number among the author's, from 1.
    pub id: Dot,
    /// The versions that the author had merged, sorted. None of them is an ancestor of another.
    pub parents: Vec<Dot>,
    /// The number of all ancestors. It is greater than that of each ancestor.
    pub ancestor_count: u64,
    /// The value.
    pub value: V,
    /// The size in bytes of what the author changed.
    pub delta_bytes: usize,
}

/// What is left of collected versions: which they were, and what they came to.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Baseline<V: ThreeWayMerge> {
    /// The versions.
    pub versions: VersionVector,
    /// Those without a descendant among them, sorted.
    pub heads: Vec<Dot>,
    /// Their merged value, with the conflicts that nobody has resolved.
    pub merged: Arc<Merged<V>>,
}

/// The versions that a replica knows. With each version it knows all ancestors, down to the
/// [`Baseline`], which is an ancestor of them all.
///
/// Merges are not versions. The merged value follows from the heads, so replicas with the same
/// versions have the same value, however they came by them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VersionGraph<V: ThreeWayMerge> {
    baseline: Arc<Baseline<V>>,
    versions: OrdMap<Dot, Arc<Version<V>>>,
    /// All versions that are known, with those of the baseline.
    known: VersionVector,
    /// The versions without a descendant, sorted.
    heads: Vec<Dot>,
    /// The results of merges, by the versions that were merged. Merging needs the results of
    /// earlier merges again and again, as common ancestors.
    merges: OrdMap<Vec<Dot>, Arc<Merged<V>>>,
}

impl<V: ThreeWayMerge> Default for VersionGraph<V> {
    fn default() -> Self {
        let baseline = Baseline {
            versions: VersionVector::default(),
            heads: Vec::new(),
            merged: Merged::clean(V::default()).into(),
        };
        Self {
            baseline: baseline.into(),
            versions: OrdMap::new(),
            known: VersionVector::default(),
            heads: Vec::new(),
            merges: OrdMap::new(),
        }
    }
}

impl<V: ThreeWayMerge> VersionGraph<V> {
    /// All versions that are known.
    pub fn known(&self) -> &VersionVector {
        &self.known
    }

    /// What is left of the versions that were collected.
    pub fn baseline(&self) -> &Arc<Baseline<V>> {
        &self.baseline
    }

    /// The versions without a descendant, sorted. More than one were made concurrently.
    pub fn heads(&self) -> &[Dot] {
        &self.heads
    }

    /// A version, unless it is unknown or collected.
    pub fn get(&self, id: Dot) -> Option<&Arc<Version<V>>> {
        self.versions.get(&id)
    }

    /// The number of versions that are kept.
    pub fn len(&self) -> usize {
        self.versions.len()
    }

    /// Whether no version is kept.
    pub fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    /// The size in bytes of what is kept, packed: the baseline, and the changes of each version.
    pub fn size_bytes(&self) -> usize {
        let versions = self.versions.values().map(|version| version.size_bytes());
        self.baseline.size_bytes() + versions.sum::<usize>()
    }

    /// The versions that are not in `known`, each after its ancestors.
    pub fn versions_after(&self, known: &VersionVector) -> Vec<Arc<Version<V>>> {
        let mut versions = Vec::new();
        for (actor, counter) in self.known.iter() {
            let first = known.get(actor) + 1;
            if first <= counter {
                let range = Dot {
                    actor,
                    counter: first,
                }..=Dot { actor, counter };
                versions.extend(
                    self.versions
                        .range(range)
                        .map(|(_, version)| Arc::clone(version)),
                );
            }
        }
        versions.sort_by_key(|version| version.order());
        versions
    }

    /// Adds a new version by `author`, who knows all versions of this graph.
    pub fn commit(&mut self, author: ActorId, value: V) {
        let delta_bytes = value.delta_bytes(&self.merged().value);
        let id = Dot {
            actor: author,
            counter: self.known.get(author) + 1,
        };
        let version = Version {
            id,
            parents: self.heads.clone(),
            ancestor_count: count(&self.known),
            value,
            delta_bytes,
        };
        self.insert(version.into());
    }

    /// Adds a version of another replica. Returns false, and changes nothing, if an ancestor is
    /// missing, or if the version does not descend from the whole baseline.
    pub fn insert(&mut self, version: Arc<Version<V>>) -> bool {
        let Version { id, parents, .. } = &*version;
        if self.known.contains(*id) {
            return true;
        }
        let is_next = id.counter == self.known.get(id.actor) + 1;
        let has_parents = parents.iter().all(|parent| self.known.contains(*parent));
        // Its author had not seen all that was collected, and the common ancestor is gone.
        let is_too_old = version.ancestor_count < count(&self.baseline.versions);
        if !is_next || !has_parents || is_too_old {
            return false;
        }
        self.known.set(id.actor, id.counter);
        self.heads.retain(|head| !parents.contains(head));
        let at = self.heads.partition_point(|head| head < id);
        self.heads.insert(at, *id);
        self.versions.insert(*id, version);
        true
    }

    /// Replaces all versions by a baseline that contains them. Returns false, and changes nothing,
    /// if it does not.
    pub fn reset(&mut self, baseline: Arc<Baseline<V>>) -> bool {
        let is_newer = baseline.versions.dominates(&self.known);
        if is_newer {
            *self = Self {
                known: baseline.versions.clone(),
                heads: baseline.heads.clone(),
                baseline,
                ..Self::default()
            };
        }
        is_newer
    }

    /// The latest common ancestors of two sets of versions, sorted: those that are no ancestors of
    /// other common ancestors. A version counts as its own ancestor. There are several if both
    /// sides have merged the same concurrent versions, and none if only the baseline is left.
    pub fn merge_bases(&self, left: &[Dot], right: &[Dot]) -> Vec<Dot> {
        let mut bases = Vec::new();
        // What is still to be looked at, by the number of ancestors. So a version is reached after
        // all its descendants, and by then it is known which sides have it.
        let mut reached: BTreeMap<(u64, Dot), Reached> = BTreeMap::new();
        let reach = |reached: &mut BTreeMap<_, Reached>, ids: &[Dot], by: Reached| {
            for version in ids.iter().filter_map(|id| self.get(*id)) {
                let sides = reached.entry(version.order()).or_default();
                sides.is_left |= by.is_left;
                sides.is_right |= by.is_right;
                sides.is_older |= by.is_older;
            }
        };
        let [of_left, of_right] = [true, false].map(|is_left| Reached {
            is_left,
            is_right: !is_left,
            is_older: false,
        });
        reach(&mut reached, left, of_left);
        reach(&mut reached, right, of_right);
        while reached.values().any(|sides| !sides.is_older)
            && let Some(((_, id), mut sides)) = reached.pop_last()
        {
            if sides.is_left && sides.is_right && !sides.is_older {
                bases.push(id);
                sides.is_older = true;
            }
            if let Some(version) = self.get(id) {
                reach(&mut reached, &version.parents, sides);
            }
        }
        bases.sort_unstable();
        bases
    }

    /// The merged value of all versions.
    pub fn merged(&mut self) -> Arc<Merged<V>> {
        self.merge(&self.heads.clone())
    }

    /// Removes versions that no merge will need again, and returns their number.
    ///
    /// `stable` contains the versions that all replicas have. New versions will descend from those,
    /// but the older ones may still be needed as common ancestors of others. So the cut is made
    /// where all later versions descend from all earlier ones. While replicas edit without a pause,
    /// there may be no such place. There always is one when all of them have everything.
    pub fn collect(&mut self, stable: &VersionVector) -> usize {
        let versions = self.versions_after(&self.baseline.versions);
        let collected = count(&self.baseline.versions);
        let is_stable = |version: &&Arc<Version<V>>| stable.contains(version.id);
        let stable_len = versions.iter().take_while(is_stable).count();
        // Whoever has as many ancestors as there are earlier versions descends from all of them.
        let is_cut = |at: &usize| match versions.get(*at) {
            Some(next) => next.ancestor_count == collected + *at as u64,
            None => true,
        };
        let cut = (0..=stable_len).rev().find(is_cut).unwrap_or(0);
        if cut == 0 {
            return 0;
        }
        let heads = match versions.get(cut) {
            Some(next) => next.parents.clone(),
            None => self.heads.clone(),
        };
        let merged = self.merge(&heads);
        let mut collected = self.baseline.versions.clone();
        for version in &versions[..cut] {
            collected.set(version.id.actor, version.id.counter);
            self.versions.remove(&version.id);
        }
        let is_kept = |ids: &Vec<Dot>| ids.iter().all(|id| self.versions.contains_key(id));
        let merges = self.merges.iter().filter(|(ids, _)| is_kept(ids));
        self.merges = merges
            .map(|(ids, merged)| (ids.clone(), Arc::clone(merged)))
            .collect();
        self.baseline = Arc::new(Baseline {
            versions: collected,
            heads,
            merged,
        });
        cut
    }

    /// Merges versions of which none is an ancestor of another.
    ///
    /// The last one is merged with what the others come to. The base is what their latest common
    /// ancestors come to, which may be a merge itself. That can go back far, so what is missing
    /// waits on a stack of our own.
    fn merge(&mut self, ids: &[Dot]) -> Arc<Merged<V>> {
        // What the baseline contains, all others descend from.
        let kept = ids.iter().filter(|id| self.get(**id).is_some());
        let ids: Vec<Dot> = kept.copied().collect();
        let mut missing = vec![ids.clone()];
        while let Some(ids) = missing.pop() {
            if self.result(&ids).is_some() {
                continue;
            }
            let (others, last) = ids.split_at(ids.len() - 1);
            let bases = self.merge_bases(others, last);
            let results = [&bases, others, last].map(|ids| self.result(ids));
            if let [Some(base), Some(left), Some(right)] = results {
                let mut merged = V::merge(&base.value, &left.value, &right.value);
                for conflict in &left.conflicts {
                    let conflict = V::relocate(conflict.clone(), &left.value, &merged.value);
                    merged.conflicts.push(conflict);
                }
                self.merges.insert(ids, merged.into());
            } else {
                let others = others.to_vec();
                missing.extend([ids, bases, others]);
            }
        }
        self.result(&ids).expect("it was merged")
    }

    /// What versions come to, if that is known without merging.
    fn result(&self, ids: &[Dot]) -> Option<Arc<Merged<V>>> {
        match ids {
            [] => Some(Arc::clone(&self.baseline.merged)),
            [id] => {
                let version = self.versions.get(id)?;
                Some(Merged::clean(version.value.clone()).into())
            }
            _ => self.merges.get(ids).cloned(),
        }
    }
}

impl<V: ThreeWayMerge> Version<V> {
    /// The size in bytes of its identifiers and of what it changed.
    pub fn size_bytes(&self) -> usize {
        (1 + self.parents.len()) * DOT_BYTES + size_of::<u64>() + self.delta_bytes
    }
}

impl<V> Version<V> {
    /// Versions in this order come after their ancestors.
    fn order(&self) -> (u64, Dot) {
        (self.ancestor_count, self.id)
    }
}

impl<V: ThreeWayMerge> Baseline<V> {
    /// The size in bytes.
    pub fn size_bytes(&self) -> usize {
        self.versions.size_bytes() + self.heads.len() * DOT_BYTES + self.merged.value.size_bytes()
    }
}

/// The size of a version's identifier: an actor and a counter.
const DOT_BYTES: usize = 4 + 8;

fn count(versions: &VersionVector) -> u64 {
    versions.iter().map(|(_, counter)| counter).sum()
}

/// From where [`VersionGraph::merge_bases`] has reached a version.
#[derive(Clone, Copy, Default)]
struct Reached {
    is_left: bool,
    is_right: bool,
    /// Whether it is an ancestor of a common ancestor.
    is_older: bool,
}
