//! **No split brain**: two replicas never accept incompatible updates at the same time.
//!
//! In a store with one leader at a time, a replica that acknowledges an update is acting as leader.
//! It is not in itself a problem if two replicas do so, because one may have handed over to the
//! other. They form a split brain in either of these cases:
//! - Both acknowledged a [read-modify-write](super::lost_update) based on the same version, and
//!   neither definitely came first. A leader that knew of one would have rejected the other.
//! - One replica acknowledged an update. The other later acknowledged an update of its own, and
//!   then answered a read of the first update's key with a value that is definitely older. The
//!   second replica is thus acting as leader without the first replica's update.
//!
//! The check uses only the history and the names of the replicas that responded, and is undecided
//! if the history names no replicas. It assumes that the replica that acknowledges an update also
//! accepted it. Do not use it for a store whose replicas forward updates or accept them
//! concurrently (multi-leader or leaderless). It takes O(n log n × replicas) time.

use std::sync::Arc;

use seedbed_ordered::{SortSlice, SortedMap};
use seedbed_text::{Text, text};

use crate::history::{Function, History, HistoryEvent, KeyId, OperationId, Place, Source};

use super::super::story::{answerer, between, object, quote_update, tell, user};
use super::super::{NullRead, Question, Ruling, Unsupported, Witness};
use super::lost_update::{Base, ReadModifyWrite, from_one_version, read_modify_writes};
use super::objects::kinds;
use super::why_no_reads_name_writes;

/// Checks that the history shows no split brain. See the [module](self).
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let acknowledged = history
        .operations()
        .filter(|it| it.is_update() && it.is_ok());
    let mut names: Vec<&Arc<str>> = acknowledged
        .clone()
        .filter_map(|it| it.completed.as_ref()?.replica.as_ref())
        .collect();
    names.sort_unstable();
    names.dedup();
    let reason = match acknowledged.count() {
        0 => Some("no update was acknowledged".into()),
        _ if names.is_empty() => Some("the history does not say which replicas answered".into()),
        _ => why_no_reads_name_writes(question),
    };
    if let Some(reason) = reason {
        return Ok(Ruling::undecided(reason));
    }
    let mut witnesses = both_accepted(question);
    witnesses.extend(stale_leader_reads(question, &names));
    witnesses.order_by_key(|witness| witness.at);
    Ok(Ruling::from_witnesses(witnesses, 0))
}

fn replica_of(history: &History, id: OperationId) -> Option<&Arc<str>> {
    history.operation(id).completed.as_ref()?.replica.as_ref()
}

/// Finds read-modify-writes that were based on the same version and accepted by different replicas.
fn both_accepted(question: &Question<'_>) -> Vec<Witness> {
    let history = question.history;
    let mut firsts: SortedMap<(KeyId, Base), Vec<ReadModifyWrite>> = SortedMap::new();
    let mut witnesses = Vec::new();
    for one in read_modify_writes(question, &kinds(history)) {
        let from = firsts
            .entry((history.key_id(one.update), one.base))
            .or_default();
        let other = from.iter().find(|other| {
            let replicas = replica_of(history, one.update).zip(replica_of(history, other.update));
            replicas.is_some_and(|(a, b)| a != b)
                && !history.surely_before(other.update, one.update)
        });
        witnesses.extend(other.map(|other| two_accepted(history, *other, one)));
        from.push(one);
    }
    witnesses
}

fn two_accepted(history: &History, one: ReadModifyWrite, other: ReadModifyWrite) -> Witness {
    let operations = from_one_version(one, other);
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    let name = |it: ReadModifyWrite| {
        answerer(history, history.operation(it.update))
            .expect("only those with a name are compared")
    };
    story.push(text!(
        "{} and {} concurrently accepted two updates of the same version; a single leader would have refused one: \
         no-split-brain is violated.",
        name(one),
        name(other)
    ));
    let update = history.operation(other.update);
    let summary = text!(
        "{} and {} both accepted an update of {} from the same version",
        name(one),
        name(other),
        object(update)
    );
    let at = update.completed.as_ref().expect("it was acknowledged").at;
    Witness::new(history, operations, at, summary, story)
}

/// An update that one replica acknowledged.
#[derive(Clone, Copy, Debug)]
struct Accepted {
    effective: Place,
    /// The most recently invoked update among this replica's updates of this key so far.
    newest: OperationId,
}

/// Finds reads at a replica that keeps accepting updates although it lacks an update that another
/// replica accepted.
fn stale_leader_reads(question: &Question<'_>, names: &[&Arc<str>]) -> Vec<Witness> {
    let history = question.history;
    let number = |id| replica_of(history, id).and_then(|it| names.binary_search(&it).ok());
    let mut accepted: SortedMap<(KeyId, usize), Vec<Accepted>> = SortedMap::new();
    let mut deleted = vec![false; history.key_count()];
    // For each replica, this holds the most recently invoked update that the replica has
    // acknowledged so far.
    let mut own: Vec<Option<OperationId>> = vec![None; names.len()];
    // For each read in progress, this holds a copy of `own` from when the read began.
    let mut open: SortedMap<OperationId, Vec<Option<OperationId>>> = SortedMap::new();
    let mut witnesses = Vec::new();
    for place in (0..history.len() as u32).map(Place) {
        match history.event(place) {
            Some(HistoryEvent::Invoke(id)) => {
                let operation = history.operation(id);
                deleted[history.key_id(id).0 as usize] |= operation.function == Function::Delete;
                if operation.function == Function::Read {
                    open.insert(id, own.clone());
                }
            }
            Some(HistoryEvent::Complete(id)) => {
                let operation = history.operation(id);
                let by_now = open.remove(&id);
                let Some(replica) = number(id).filter(|_| operation.is_ok()) else {
                    continue;
                };
                let key = history.key_id(id);
                if operation.is_update() {
                    own[replica] = own[replica].max(Some(id));
                    let list = accepted.entry((key, replica)).or_default();
                    let newest = list.last().map_or(id, |last| last.newest.max(id));
                    list.push(Accepted {
                        effective: place,
                        newest,
                    });
                } else if let Some(ruled) = by_now.and_then(|own| own[replica]) {
                    let read = Read {
                        read: id,
                        shows: match history.source(id) {
                            Some(Source::Write(write)) => Some(write),
                            Some(Source::Absent)
                                if !deleted[key.0 as usize]
                                    && question.setting.null_read == NullRead::Initial =>
                            {
                                None
                            }
                            _ => continue,
                        },
                        ruled,
                    };
                    let others = (0..names.len()).filter(|other| *other != replica);
                    let missed = others
                        .filter_map(|other| accepted.get(&(key, other)))
                        .find_map(|list| read.missed(history, list));
                    witnesses.extend(missed.map(|missed| rules_on(history, &read, missed)));
                }
            }
            None => {}
        }
    }
    witnesses
}

/// A read at a replica that is acting as leader.
struct Read {
    read: OperationId,
    /// The write that the read returned, or `None` for the initial value.
    shows: Option<OperationId>,
    /// The replica's own update, which was acknowledged before the read began.
    ruled: OperationId,
}

impl Read {
    /// Returns an update that another replica accepted before this replica's own update was
    /// invoked, and that is definitely newer than the read's result.
    fn missed(&self, history: &History, accepted: &[Accepted]) -> Option<OperationId> {
        let began = history.invoked(self.ruled);
        let before = accepted.partition_point(|it| it.effective < began);
        let newest = accepted[before.checked_sub(1)?].newest;
        let is_newer = self
            .shows
            .is_none_or(|shows| history.surely_before(shows, newest));
        is_newer.then_some(newest)
    }
}

fn rules_on(history: &History, read: &Read, missed: OperationId) -> Witness {
    let mut operations: Vec<OperationId> = [read.shows, Some(missed), Some(read.ruled)]
        .into_iter()
        .flatten()
        .collect();
    operations.sort_unstable();
    operations.dedup();
    operations.push(read.read);
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    let (update, own) = (history.operation(missed), history.operation(read.ruled));
    let name =
        |id| answerer(history, history.operation(id)).expect("only those with a name are compared");
    let (here, there) = (name(read.read), name(missed));
    let acknowledged = update.completed.as_ref().expect("it was acknowledged").at;
    story.push(text!(
        "{} was acknowledged by {there}. {} later {here} accepted {} and then answered a read without the first update, so both act as \
         leader: no-split-brain is violated.",
        quote_update(update).capital(),
        between(acknowledged, own.invoked_at).capital(),
        quote_update(own),
    ));
    let reader = history.operation(read.read);
    let summary = text!(
        "{here} accepts updates and does not know of {}'s update of {}, which {there} accepted",
        user(update),
        object(update)
    );
    let at = reader.completed.as_ref().expect("the read has ended").at;
    Witness::new(history, operations, at, summary, story)
}
