//! Merges maps whose entries are never removed.

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

/// How many times larger than another state one must be for which looking up each entry of the
/// other one beats comparing the two.
pub(super) const DELTA_RATIO: usize = 8;

/// Adds the entries of `theirs` to `ours`. Of two values for a key, the greater one stays.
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
    // Nodes that both trees share, since one was cloned from the other, are skipped.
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
        // The same entries, but in nodes that the next merge can skip.
        ours.clone_from(theirs);
    }
}
