//! Merging of maps whose entries are never removed.

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

/// The size ratio between two states above which looking up each entry of the smaller state is
/// faster than diffing the two.
pub(super) const DELTA_RATIO: usize = 8;

/// Adds the entries of `theirs` to `ours`. If both have a key, the greater value is kept.
pub(super) fn unite<K: Clone + Ord, V: Clone + Ord>(
    ours: &mut OrdMap<K, V>,
    theirs: &OrdMap<K, V>,
) {
    if theirs.len() * DELTA_RATIO < ours.len() {
        for (key, value) in theirs {
            if ours.get(key).is_none_or(|known| known < value) {
                ours.insert(key.clone(), value.clone());
            }
        }
        return;
    }
    let (mut news, mut has_more) = (Vec::new(), false);
    // The diff skips nodes that the trees share because one was cloned from the other.
    for difference in ours.diff(theirs) {
        match difference {
            DiffItem::Add(key, value) => news.push((key.clone(), value.clone())),
            DiffItem::Update { old, new } if old.1 < new.1 => {
                news.push((new.0.clone(), new.1.clone()));
            }
            DiffItem::Update { .. } | DiffItem::Remove(..) => has_more = true,
        }
    }
    if has_more {
        ours.extend(news);
    } else {
        // Cloning gives the same entries, but in shared nodes that the next merge can skip.
        ours.clone_from(theirs);
    }
}
