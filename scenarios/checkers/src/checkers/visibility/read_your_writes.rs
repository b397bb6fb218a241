//! **Read your writes**: `so|wr→rd ⊆ vis`. A session's acknowledged updates to a key are visible to
//! its later reads of that key. Each of them is therefore arbitrated before the update that the
//! read returned. See the [parent module](super).

use seedbed_ordered::SortedMap;

use crate::checkers::acts::{Acts, Judged, Objects, settle};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{History, KeyId};

use super::forced::{Forced, Prefix, PrefixOrigin};

/// See the [module](self).
///
/// # Errors
/// Currently never returns an error. Unsupported input gives an undecided result.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    settle(question, Objects::RegistersAndLists, judge)
}

fn judge(history: &History, acts: &Acts, _: u64) -> Judged {
    let mut forced = Forced::new(history, acts, "read-your-writes");
    // Collect the updates for each chain and key, with their positions in the chain.
    let mut written: SortedMap<(usize, KeyId), (Prefix, Vec<u32>)> = SortedMap::new();
    for (id, act) in acts.all.iter().enumerate() {
        if !act.is_read() {
            let empty = || (Prefix::new(PrefixOrigin::Written), Vec::new());
            let (prefix, numbers) = written.entry((act.chain, act.key)).or_insert_with(empty);
            prefix.push(id, id);
            numbers.push(act.number);
            continue;
        }
        forced.list(id);
        for &before in &act.after {
            let before = &acts.all[before];
            if let Some((prefix, numbers)) = written.get_mut(&(before.chain, act.key)) {
                let len = numbers.partition_point(|&number| number <= before.number);
                forced.visible(prefix, len, id);
            }
        }
    }
    let (found, states) = forced.judge();
    (Ok(found), states)
}
