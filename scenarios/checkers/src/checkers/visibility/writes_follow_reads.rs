//! **Writes follow reads**: `vis ; so|rd→wr ⊆ ar`. An update that was visible to a read is
//! arbitrated before the session's later writes. See the [parent module](super).

use crate::checkers::acts::{Acts, Judged, Objects, Why, settle};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::History;

use super::forced::{Forced, Prefix, PrefixOrigin};
use super::shown;

/// See the [module](self).
///
/// # Errors
/// Currently never returns an error. Unsupported input gives an undecided result.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    settle(question, Objects::RegistersAndLists, judge)
}

fn judge(history: &History, acts: &Acts, _: u64) -> Judged {
    let mut forced = Forced::new(history, acts, "writes-follow-reads");
    // Track the updates to any key that each chain has read, and the number of such updates after
    // each operation.
    let empty = || (Prefix::new(PrefixOrigin::Read), Vec::new());
    let mut read: Vec<(Prefix, Vec<(u32, usize)>)> = Vec::new();
    read.resize_with(acts.chain_count, empty);
    for (id, act) in acts.all.iter().enumerate() {
        if act.is_read() {
            forced.list(id);
            let (prefix, after) = &mut read[act.chain];
            // A list's last element stands for all its elements, because the others precede it.
            if let Some(&update) = shown(acts, id).last() {
                prefix.push(update, id);
            }
            after.push((act.number, prefix.len()));
            continue;
        }
        for &before in &act.after {
            let before = &acts.all[before];
            let (prefix, after) = &mut read[before.chain];
            let reads = after.partition_point(|(number, _)| *number <= before.number);
            let len = reads.checked_sub(1).map_or(0, |last| after[last].1);
            forced.all_before(prefix, len, id, Why::Session);
        }
    }
    let (found, states) = forced.judge();
    (Ok(found), states)
}
