//! **Monotonic reads**: `vis ; so|rd→rd ⊆ vis`. An update that was visible to a read stays visible
//! to the session's later reads. The updates that a session has read from a key are therefore
//! arbitrated before the one that it reads next. See the [parent module](super).

use seedbed_ordered::SortedMap;

use crate::checkers::acts::{ActId, Acts, Judged, Objects, Source, settle};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{History, KeyId};

use super::forced::{Forced, Prefix, PrefixOrigin};
use super::{shown, source};

/// See the [module](self).
///
/// # Errors
/// Currently never returns an error. Unsupported input gives an undecided result.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    settle(question, Objects::RegistersAndLists, judge)
}

/// The updates to one key that a chain has read, and the number of such updates after each
/// operation.
struct ReadUpdates {
    prefix: Prefix,
    after: Vec<(u32, usize)>,
    /// The last list that was read, whose elements need not be recorded again.
    list: Vec<ActId>,
}

fn judge(history: &History, acts: &Acts, _: u64) -> Judged {
    let mut forced = Forced::new(history, acts, "monotonic-reads");
    let mut seen: SortedMap<(usize, KeyId), ReadUpdates> = SortedMap::new();
    for (id, act) in acts.all.iter().enumerate().filter(|(_, act)| act.is_read()) {
        forced.list(id);
        for &before in &act.after {
            let before = &acts.all[before];
            if let Some(seen) = seen.get_mut(&(before.chain, act.key)) {
                let reads = seen
                    .after
                    .partition_point(|(number, _)| *number <= before.number);
                let len = reads.checked_sub(1).map_or(0, |last| seen.after[last].1);
                forced.visible(&mut seen.prefix, len, id);
            }
        }
        let seen = seen
            .entry((act.chain, act.key))
            .or_insert_with(|| ReadUpdates {
                prefix: Prefix::new(PrefixOrigin::Read),
                after: Vec::new(),
                list: Vec::new(),
            });
        let now = shown(acts, id);
        if matches!(source(act), Some(Source::List(_))) {
            let same = now
                .iter()
                .zip(&seen.list)
                .take_while(|(one, other)| one == other);
            for &update in &now[same.count()..] {
                seen.prefix.push(update, id);
            }
            seen.list = now.to_vec();
        } else if let Some(&update) = now.first() {
            seen.prefix.push(update, id);
        }
        seen.after.push((act.number, seen.prefix.len()));
    }
    let (found, states) = forced.judge();
    (Ok(found), states)
}
