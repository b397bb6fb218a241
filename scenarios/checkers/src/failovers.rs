//! The cost of each change of leader: how long no replica could acknowledge writes, and which
//! acknowledged writes were lost.
//!
//! ```text
//!            first lost write     crash   suspicion  election  its first entry is acknowledged
//!                    ▼              ▼         ▼         ▼         ▼
//!   leader     ━━━━━━┿━━━━━━━━━━━━━━╳
//!   follower                                            ┝━━━━━━━━━┿━━━━━━━━━━━
//!                    │◄─── loss ───►│◄───────── outage ──────────►│
//! ```
//!
//! - The **outage** begins when the old leader crashes, pauses or steps down, or accepts the first
//!   write that it never acknowledges. It ends when the new leader has acknowledged the first entry
//!   of its term, after which it can acknowledge client writes. The recovery time objective (RTO)
//!   is a bound on the outage. While an old leader keeps acknowledging writes, there is no outage.
//!   There is a split brain instead, and its duration is reported.
//! - The **loss window** lasts from the acknowledgement of the first write that the new leader
//!   lacks until the start of the outage. The recovery point objective (RPO) is a bound on it.
//! - A lost write may still be [parked](Parked) on the replica that truncated it from its log.
//!   Clients cannot read it there, so it counts as lost. An operator can still recover it, so it is
//!   reported.
//!
//! Unlike [measures](crate::measures), which use only what clients saw, this analysis needs an
//! outside observer. Each [`Reign`] records which replica led, when, and with which log. Loss is
//! therefore determined exactly for each write, even if a newer write has since overwritten it. The
//! [outage that clients see](crate::measures::Availability) is the same event, whether they time
//! out or wait. However, it also includes the time that they take to find the new leader, and it
//! appears shorter if there are no requests or if followers serve reads.

use std::sync::Arc;

use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, Span};

use crate::history::{Function, History, Operation, Value};

/// A leadership term, as seen by an outside observer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reign {
    /// The leader's name.
    pub leader: Arc<str>,
    /// The term's number. Later terms have greater numbers.
    pub epoch: u64,
    /// The time at which the term began.
    pub from: Instant,
    /// The time at which the term ended, or `None` if the replica is still the leader.
    pub to: Option<Instant>,
    /// The epochs that had entries in the leader's log at the start of the term, including the
    /// term's own epoch. Each is paired with the index of its last entry.
    pub ends: Arc<[(u64, u64)]>,
    /// The time at which the previous leader was first suspected to have failed.
    pub suspected_at: Option<Instant>,
    /// The time at which the leader could first acknowledge a write, or `None` if it never could.
    pub able_at: Option<Instant>,
    /// The start of the period before `able_at` in which no leader could acknowledge writes. This
    /// equals `able_at` if another leader could still acknowledge writes, and is `None` if no
    /// earlier leader was ever able to do so.
    pub nobody_since: Option<Instant>,
}

impl Reign {
    /// Returns the epoch of an entry that this leader acknowledged.
    fn epoch_of(&self, index: u64) -> u64 {
        let found = self.ends.iter().find(|(_, last)| index <= *last);
        found.map_or(self.epoch, |(epoch, _)| *epoch)
    }

    /// Returns whether the leader's log contained this entry at the start of the term.
    fn has(&self, epoch: u64, index: u64) -> bool {
        let found = self.ends.iter().find(|(known, _)| *known == epoch);
        found.is_some_and(|(_, last)| index <= *last)
    }
}

/// A period during which an arbiter could not appoint a leader, as seen by an outside observer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vacancy {
    /// The arbiter's name.
    pub arbiter: Arc<str>,
    /// The epoch for which the arbiter was seeking a leader.
    pub epoch: u64,
    /// The start of the period.
    pub from: Instant,
    /// The time at which the arbiter appointed a leader or began waiting for something else, or
    /// `None` if neither happened.
    pub to: Option<Instant>,
    /// A description of what the arbiter was waiting for, as a sentence without a final full stop.
    pub waits_for: String,
}

/// An entry that a replica has truncated from its log but kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parked {
    /// The replica's name.
    pub at: Arc<str>,
    /// The entry's epoch.
    pub epoch: u64,
    /// The entry's log index.
    pub index: u64,
}

/// A lost update that can be recovered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recoverable {
    /// The name of the replica that kept the update.
    pub at: Arc<str>,
    /// The key that was updated.
    pub key: Arc<str>,
    /// The value written, or `None` if the key was deleted.
    pub value: Option<Value>,
}

/// A change of leader and its cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failover {
    /// The previous leader, which may be the same replica as the new leader.
    pub before: Arc<str>,
    /// The new leader.
    pub leader: Arc<str>,
    /// The new leader's epoch.
    pub epoch: u64,
    /// The time at which the old leader was first suspected to have failed, if that was recorded.
    pub suspected_at: Option<Instant>,
    /// The time at which the new leader's term began.
    pub elected_at: Instant,
    /// The start and end of the period in which no leader could acknowledge writes, or `None` if
    /// the new leader was never able to acknowledge any.
    pub outage: Option<(Instant, Instant)>,
    /// The time at which a client first received an acknowledgement of a write from the new leader.
    pub first_write_at: Option<Instant>,
    /// The time for which another replica continued to lead in an earlier epoch.
    pub two_led: Span,
    /// The number of acknowledged updates that the new leader did not have.
    pub lost: u64,
    /// The times at which the first and the last lost updates were acknowledged.
    pub lost_between: Option<(Instant, Instant)>,
    /// The lost updates that a replica has saved for manual recovery.
    pub parked: Vec<Recoverable>,
}

impl Failover {
    /// Returns the time for which no leader could acknowledge writes.
    pub fn outage_length(&self) -> Option<Span> {
        self.outage.map(|(from, to)| to.since(from))
    }

    /// Returns the length of the loss window, which starts when the first lost write was
    /// acknowledged. Returns `None` if no write was lost.
    pub fn loss_window(&self) -> Option<Span> {
        let (first, last) = self.lost_between?;
        let end = self.outage.map_or(last, |(from, _)| from.max(last));
        Some(end.since(first))
    }
}

/// Returns the failovers of a run, in epoch order. A term counts as a failover only if an earlier
/// term was able to acknowledge writes. `parked` lists the truncated entries that replicas have
/// kept. This takes O(operations) time if few updates are lost.
pub fn failovers(history: &History, reigns: &[Reign], parked: &[Parked]) -> Vec<Failover> {
    let reigns = by_epoch(reigns);
    let first = reigns.iter().position(|reign| reign.able_at.is_some());
    let later = first.map_or(reigns.len(), |first| first + 1);
    if later >= reigns.len() {
        return Vec::new();
    }
    let failover = |index: usize| {
        let (reign, earlier) = (reigns[index], &reigns[..index]);
        let before = earlier.iter().rfind(|it| it.able_at.is_some());
        Failover {
            before: before.expect("one was able").leader.clone(),
            leader: reign.leader.clone(),
            epoch: reign.epoch,
            suspected_at: reign.suspected_at,
            elected_at: reign.from,
            outage: reign.nobody_since.zip(reign.able_at),
            first_write_at: None,
            two_led: two_led(reign, earlier),
            lost: 0,
            lost_between: None,
            parked: Vec::new(),
        }
    };
    let mut found: Vec<Failover> = (later..reigns.len()).map(failover).collect();
    for update in history
        .operations()
        .filter(|it| it.is_update() && it.is_ok())
    {
        let Some((acknowledged_in, at, index)) = acknowledgement(&reigns, update) else {
            continue;
        };
        if let Some(own) = acknowledged_in.checked_sub(later) {
            let first = &mut found[own].first_write_at;
            *first = Some(first.map_or(at, |first| first.min(at)));
        }
        // A faulty leader can acknowledge a write before any term was able to.
        if let Some(with) = lost_with(&reigns, acknowledged_in, index) {
            let failover = &mut found[with.saturating_sub(later)];
            failover.lost += 1;
            let (first, last) = failover.lost_between.unwrap_or((at, at));
            failover.lost_between = Some((first.min(at), last.max(at)));
            let epoch = reigns[acknowledged_in].epoch_of(index);
            let found = parked
                .iter()
                .find(|it| (it.epoch, it.index) == (epoch, index));
            failover.parked.extend(found.map(|it| Recoverable {
                at: Arc::clone(&it.at),
                key: Arc::clone(&update.key),
                value: match &update.function {
                    Function::Write(value) => Some(value.clone()),
                    _ => None,
                },
            }));
        }
    }
    found
}

/// Returns the leadership terms sorted by epoch.
pub fn by_epoch(reigns: &[Reign]) -> Vec<&Reign> {
    let mut reigns: Vec<&Reign> = reigns.iter().collect();
    reigns.order_by_key(|reign| (reign.epoch, reign.from));
    reigns
}

/// If a failover lost the update, returns the term in which the update was acknowledged and the
/// term that began without it. `reigns` must be sorted [by epoch](by_epoch).
pub fn lost_between<'a>(
    reigns: &[&'a Reign],
    update: &Operation,
) -> Option<(&'a Reign, &'a Reign)> {
    if !update.is_update() || !update.is_ok() {
        return None;
    }
    let (acknowledged_in, _, index) = acknowledgement(reigns, update)?;
    Some((
        reigns[acknowledged_in],
        reigns[lost_with(reigns, acknowledged_in, index)?],
    ))
}

/// The identity of a log entry.
pub struct EntryId {
    /// The epoch in which it was written.
    pub epoch: u64,
    /// Its place in the log.
    pub index: u64,
}

/// Returns the entry of an acknowledged update. `reigns` must be sorted [by epoch](by_epoch).
pub fn acknowledged_entry(reigns: &[&Reign], update: &Operation) -> Option<EntryId> {
    let update = Some(update).filter(|update| update.is_update() && update.is_ok())?;
    let (reign, _, index) = acknowledgement(reigns, update)?;
    let epoch = reigns[reign].epoch_of(index);
    Some(EntryId { epoch, index })
}

/// Returns the time for which an earlier leader continued to lead alongside this one.
fn two_led(reign: &Reign, earlier: &[&Reign]) -> Span {
    let end = |it: &Reign| it.to.unwrap_or(Instant::NEVER);
    let others = earlier.iter().filter(|it| it.from <= reign.from);
    let overlaps = others.map(|it| end(it).min(end(reign)).since(reign.from));
    overlaps.max().unwrap_or_default()
}

/// Returns the index of the term in which an update was acknowledged, the time at which its client
/// received the acknowledgement, and its log position.
fn acknowledgement(reigns: &[&Reign], update: &Operation) -> Option<(usize, Instant, u64)> {
    let completed = update.completed.as_ref()?;
    let replica = completed.replica.as_deref()?;
    let led = |reign: &&Reign| &*reign.leader == replica && reign.from <= completed.at;
    let reign = reigns.iter().rposition(led)?;
    Some((reign, completed.at, completed.position))
}

/// Returns the term that lost an entry acknowledged in an earlier term. This is the earliest term
/// from which the entry is permanently missing. Terms that could never acknowledge a write are
/// ignored.
fn lost_with(reigns: &[&Reign], acknowledged_in: usize, index: u64) -> Option<usize> {
    let epoch = reigns[acknowledged_in].epoch_of(index);
    let mut lost = None;
    for later in (acknowledged_in + 1..reigns.len()).rev() {
        if reigns[later].able_at.is_none() {
            continue;
        }
        if reigns[later].has(epoch, index) {
            break;
        }
        lost = Some(later);
    }
    lost
}

#[cfg(test)]
mod tests {
    use seedbed_sim::EventId;

    use super::*;
    use crate::history::{Completed, Completion, Function, Invocation, ProcessId, SessionId};

    fn ms(millis: u64) -> Instant {
        Instant::from_millis(millis)
    }

    /// Builds a history of acknowledged writes, each given by its time, replica and log position.
    fn history(writes: &[(u64, &str, u64)]) -> History {
        let mut history = History::new();
        for (number, (at, replica, position)) in (0..).zip(writes) {
            let id = history.invoke(Invocation {
                process: ProcessId(number),
                session: SessionId(number),
                user: "u".into(),
                load: "steps".into(),
                key: "x".into(),
                function: Function::Write(format!("v{number}").as_str().into()),
                intended_at: ms(at - 1),
                invoked_at: ms(at - 1),
                invoked_by: EventId(at * 10),
            });
            let completed = Completed {
                completion: Completion::Ok(None),
                at: ms(*at),
                by: EventId(at * 10 + 1),
                replica: Some((*replica).into()),
                position: *position,
            };
            history.complete(id, completed);
        }
        history
    }

    fn reign(
        leader: &str,
        epoch: u64,
        (from, to): (u64, Option<u64>),
        ends: &[(u64, u64)],
    ) -> Reign {
        Reign {
            leader: leader.into(),
            epoch,
            from: ms(from),
            to: to.map(ms),
            ends: ends.into(),
            suspected_at: None,
            able_at: Some(ms(from + 2)),
            nobody_since: None,
        }
    }

    /// Returns two leadership terms. Node A leads from the start and goes down at 100 ms. Node B
    /// leads from 150 ms, and has A's log up to entry 3.
    fn a_then_b() -> [Reign; 2] {
        let b = Reign {
            suspected_at: Some(ms(140)),
            nobody_since: Some(ms(100)),
            ..reign("b", 2, (150, None), &[(1, 3), (2, 4)])
        };
        [reign("a", 1, (5, Some(100)), &[(1, 1)]), b]
    }

    #[test]
    fn a_failover_costs_an_outage_and_what_the_new_leader_does_not_have() {
        let history = history(&[
            (20, "a", 2),
            (40, "a", 3),
            (70, "a", 4),
            (90, "a", 5),
            (170, "b", 5),
            (180, "b", 6),
        ]);
        let found = failovers(&history, &a_then_b(), &[]);
        let [failover] = &found[..] else {
            panic!("{found:?}");
        };
        assert_eq!(
            (&*failover.before, &*failover.leader, failover.epoch),
            ("a", "b", 2)
        );
        assert_eq!(failover.outage_length(), Some(Span::from_millis(52)));
        assert_eq!(failover.first_write_at, Some(ms(170)));
        assert_eq!(
            (failover.lost, failover.lost_between),
            (2, Some((ms(70), ms(90))))
        );
        assert_eq!(failover.loss_window(), Some(Span::from_millis(30)));
        assert_eq!(failover.two_led, Span::ZERO);
    }

    #[test]
    fn what_is_lost_and_parked_can_be_had_back() {
        let history = history(&[(20, "a", 2), (70, "a", 4), (90, "a", 5), (170, "b", 5)]);
        let entry = |epoch, index| Parked {
            at: "a".into(),
            epoch,
            index,
        };
        // Entry 5 of epoch 2 is a different entry, which was never lost.
        let parked = [entry(2, 5), entry(1, 4), entry(1, 6)];
        let found = failovers(&history, &a_then_b(), &parked);
        let expected = Recoverable {
            at: "a".into(),
            key: "x".into(),
            value: Some("v1".into()),
        };
        assert_eq!((found[0].lost, &found[0].parked), (2, &vec![expected]));
    }

    #[test]
    fn where_the_new_leader_has_everything_nothing_is_lost() {
        let found = failovers(&history(&[(20, "a", 2), (40, "a", 3)]), &a_then_b(), &[]);
        assert_eq!((found[0].lost, found[0].loss_window()), (0, None));
    }

    #[test]
    fn the_first_leader_is_no_failover_nor_is_one_before_anybody_could_acknowledge() {
        let [first, second] = a_then_b();
        assert_eq!(
            failovers(&History::new(), std::slice::from_ref(&first), &[]),
            []
        );
        let never = Reign {
            able_at: None,
            ..first
        };
        assert_eq!(failovers(&History::new(), &[never, second], &[]), []);
    }

    /// Node A is unaware of the new leader B for a while and keeps acknowledging writes, all of
    /// which are lost.
    #[test]
    fn two_leaders_at_once_lose_what_the_deposed_one_acknowledges() {
        let [mut a, mut b] = a_then_b();
        a.to = Some(ms(230));
        b.nobody_since = b.able_at;
        let history = history(&[(40, "a", 3), (160, "a", 4), (200, "b", 5), (210, "a", 5)]);
        let found = failovers(&history, &[a, b], &[]);
        assert_eq!(found[0].outage_length(), Some(Span::ZERO));
        assert_eq!(found[0].two_led, Span::from_millis(80));
        assert_eq!(
            (found[0].lost, found[0].loss_window()),
            (2, Some(Span::from_millis(50)))
        );
    }

    /// Node B fails before it can acknowledge anything, and node A becomes the leader again with
    /// its complete log.
    #[test]
    fn what_a_later_leader_has_again_is_not_lost() {
        let [a, b] = a_then_b();
        let b = Reign {
            to: Some(ms(155)),
            able_at: None,
            nobody_since: None,
            ..b
        };
        let again = Reign {
            nobody_since: Some(ms(100)),
            ..reign("a", 3, (300, None), &[(1, 5), (3, 6)])
        };
        let history = history(&[(70, "a", 4), (90, "a", 5), (310, "a", 7)]);
        let found = failovers(&history, &[a, b, again], &[]);
        assert_eq!(found.len(), 2);
        assert_eq!((found[0].lost, found[1].lost), (0, 0));
        assert_eq!((found[0].outage, &*found[1].before), (None, "a"));
        assert_eq!(found[1].first_write_at, Some(ms(310)));
    }

    /// When two failovers occur in a row, each counts as lost only the writes that its own new
    /// leader lacked.
    #[test]
    fn each_failover_answers_for_its_own_losses() {
        let [a, mut b] = a_then_b();
        b.to = Some(ms(250));
        let c = Reign {
            nobody_since: Some(ms(250)),
            ..reign("c", 3, (300, None), &[(1, 3), (2, 5), (3, 6)])
        };
        let history = history(&[
            (70, "a", 4),
            (170, "b", 5),
            (180, "b", 6),
            (190, "b", 7),
            (310, "c", 7),
        ]);
        let lost: Vec<u64> = failovers(&history, &[a, b, c], &[])
            .iter()
            .map(|it| it.lost)
            .collect();
        assert_eq!(lost, [1, 2]);
    }
}
