//! The version graph, which records each change, its author, and the changes that the author had
//! seen.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;

use super::{Merged, ThreeWayMerge};
use crate::versioning::{ActorId, Dot, VersionVector};

/// A value that a replica committed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Version<V> {
    /// The version's ID, which consists of its author and a per-author sequence number starting
    /// at 1.
    pub id: Dot,
    /// The sorted IDs of the versions that the author had merged. None of these versions is an
    /// ancestor of another.
    pub parents: Vec<Dot>,
    /// The total number of ancestors. A version always has more ancestors than any of its ancestors
    /// has.
    pub ancestor_count: u64,
    /// The committed value.
    pub value: V,
    /// The size of the author's changes, in bytes.
    pub delta_bytes: usize,
}

/// A summary of the garbage-collected versions: their IDs and their merged value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Baseline<V: ThreeWayMerge> {
    /// The IDs of the collected versions.
    pub versions: VersionVector,
    /// The collected versions that have no collected descendant, sorted.
    pub heads: Vec<Dot>,
    /// The merged value of the collected versions, with any unresolved conflicts.
    pub merged: Arc<Merged<V>>,
}

/// The versions known to a replica. The graph includes each version's ancestors back to the
/// [`Baseline`], which is an ancestor of every version.
///
/// Merges are not versions. The merged value is derived from the heads, so replicas with the same
/// versions have the same value, regardless of how they received them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VersionGraph<V: ThreeWayMerge> {
    baseline: Arc<Baseline<V>>,
    versions: OrdMap<Dot, Arc<Version<V>>>,
    /// All known versions, including those in the baseline.
    known: VersionVector,
    /// The versions that have no descendants, sorted.
    heads: Vec<Dot>,
    /// Cached merge results, keyed by the versions that were merged. Later merges repeatedly need
    /// these results as common ancestors.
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
    /// Returns the IDs of all known versions.
    pub fn known(&self) -> &VersionVector {
        &self.known
    }

    /// Returns the summary of the collected versions.
    pub fn baseline(&self) -> &Arc<Baseline<V>> {
        &self.baseline
    }

    /// Returns the versions that have no descendants, sorted. If there are several, they are
    /// concurrent.
    pub fn heads(&self) -> &[Dot] {
        &self.heads
    }

    /// Returns the version with the given ID, or `None` if it is unknown or has been collected.
    pub fn get(&self, id: Dot) -> Option<&Arc<Version<V>>> {
        self.versions.get(&id)
    }

    /// Returns the number of stored versions.
    pub fn len(&self) -> usize {
        self.versions.len()
    }

    /// Returns whether the graph stores no versions.
    pub fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    /// Returns the total packed size, in bytes, of the baseline and the changes in all stored
    /// versions.
    pub fn size_bytes(&self) -> usize {
        let versions = self.versions.values().map(|version| version.size_bytes());
        self.baseline.size_bytes() + versions.sum::<usize>()
    }

    /// Returns the versions that are not in `known`, with ancestors before their descendants.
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

    /// Adds a new version by `author` that descends from every version in the graph.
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

    /// Adds a version from another replica. Returns `false` and leaves the graph unchanged if an
    /// ancestor is missing, or if the version does not descend from the whole baseline.
    pub fn insert(&mut self, version: Arc<Version<V>>) -> bool {
        let Version { id, parents, .. } = &*version;
        if self.known.contains(*id) {
            return true;
        }
        let is_next = id.counter == self.known.get(id.actor) + 1;
        let has_parents = parents.iter().all(|parent| self.known.contains(*parent));
        // If the author had not seen all the collected versions, the common ancestor is no longer
        // available.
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

    /// Replaces all versions with a baseline. Returns `false` and leaves the graph unchanged if the
    /// baseline does not contain every known version.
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

    /// Returns the latest common ancestors of two sets of versions, in sorted order. A common
    /// ancestor is included only if no other common ancestor descends from it. A version counts as
    /// its own ancestor. The result contains several versions if both sides have merged the same
    /// concurrent versions, and is empty if the sides share only the baseline.
    pub fn merge_bases(&self, left: &[Dot], right: &[Dot]) -> Vec<Dot> {
        let mut bases = Vec::new();
        // Pending versions are ordered by ancestor count, so each version is visited after all its
        // descendants. By then, the search knows which sides contain the version.
        let mut reached: BTreeMap<(u64, Dot), ReachedFrom> = BTreeMap::new();
        let reach = |reached: &mut BTreeMap<_, ReachedFrom>, ids: &[Dot], by: ReachedFrom| {
            for version in ids.iter().filter_map(|id| self.get(*id)) {
                let sides = reached.entry(version.order()).or_default();
                sides.is_left |= by.is_left;
                sides.is_right |= by.is_right;
                sides.is_older |= by.is_older;
            }
        };
        let [of_left, of_right] = [true, false].map(|is_left| ReachedFrom {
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

    /// Returns the merged value of all versions.
    pub fn merged(&mut self) -> Arc<Merged<V>> {
        self.merge(&self.heads.clone())
    }

    /// Removes the versions that no future merge will need, and returns how many were removed.
    ///
    /// `stable` contains the versions that every replica has. New versions will descend from these,
    /// but older versions may still be needed as common ancestors. The history is therefore cut at
    /// a point where all later versions descend from all earlier ones. Such a point may not exist
    /// while replicas edit continuously, but it always exists once every replica has every version.
    pub fn collect(&mut self, stable: &VersionVector) -> usize {
        let versions = self.versions_after(&self.baseline.versions);
        let collected = count(&self.baseline.versions);
        let is_stable = |version: &&Arc<Version<V>>| stable.contains(version.id);
        let stable_len = versions.iter().take_while(is_stable).count();
        // If a version's ancestor count equals the number of earlier versions, it descends from all
        // of them.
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

    /// Merges a set of versions, none of which is an ancestor of another.
    ///
    /// The last version is merged with the result of merging the others. The base is the merged
    /// value of their latest common ancestors, which may itself require a merge. This recursion can
    /// be deep, so pending merges are kept on an explicit stack.
    fn merge(&mut self, ids: &[Dot]) -> Arc<Merged<V>> {
        // Versions in the baseline can be skipped, because all other versions descend from them.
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

    /// Returns the merged value of the given versions, if it is available without performing a
    /// merge.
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
    /// Returns the size in bytes of the version's identifiers and changes.
    pub fn size_bytes(&self) -> usize {
        (1 + self.parents.len()) * DOT_BYTES + size_of::<u64>() + self.delta_bytes
    }
}

impl<V> Version<V> {
    /// Returns a sort key that places every version after its ancestors.
    fn order(&self) -> (u64, Dot) {
        (self.ancestor_count, self.id)
    }
}

impl<V: ThreeWayMerge> Baseline<V> {
    /// Returns the size of the baseline in bytes.
    pub fn size_bytes(&self) -> usize {
        self.versions.size_bytes() + self.heads.len() * DOT_BYTES + self.merged.value.size_bytes()
    }
}

/// The size in bytes of a version ID, which consists of an actor and a counter.
const DOT_BYTES: usize = 4 + 8;

fn count(versions: &VersionVector) -> u64 {
    versions.iter().map(|(_, counter)| counter).sum()
}

/// The sides from which [`VersionGraph::merge_bases`] has reached a version.
#[derive(Clone, Copy, Default)]
struct ReachedFrom {
    is_left: bool,
    is_right: bool,
    /// Whether the version is an ancestor of a common ancestor.
    is_older: bool,
}
