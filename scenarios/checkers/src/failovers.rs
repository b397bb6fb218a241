//! What each change of leader cost: for how long nobody could acknowledge writes, and which acknowledged ones it lost.
//!
//! ```text
//!            first lost write     crash   suspicion  election  its first entry is acknowledged
//!                    ▼              ▼         ▼         ▼         ▼
//!   leader     ━━━━━━┿━━━━━━━━━━━━━━╳
//!   follower                                            ┝━━━━━━━━━┿━━━━━━━━━━━
//!                    │◄─── loss ───►│◄───────── outage ──────────►│
//! ```
//!
//! - The **outage** begins when the old leader crashes, pauses or steps down, or takes in the first write that it never gets
//!   to acknowledge; it ends when the new one has acknowledged the first entry of its reign, from when on it can
//!   acknowledge a client's. What operators call RTO (recovery time objective) is a bound on it. While an old leader
//!   goes on acknowledging there is no outage: there is a split brain instead, and how long it lasted is told.
//! - The **loss window** goes from when the first write was acknowledged that the new leader does not have until the outage
//!   begins: RPO (recovery point objective) is a bound on it.
//! - What is lost may still be [parked](Parked) where it was cut off a log. No client finds it there, so it counts as lost; but
//!   a person can have it back, and is told of it.
//!
//! Unlike [measures](crate::measures), which see what clients saw, this takes an onlooker: [`Reign`] says who led when, and
//! with which log. So it tells loss exactly, write by write, also of those that something newer has overwritten since.
//! The [outage that clients see](crate::measures::Availability) is the same one, whether they give up meanwhile or sit it out:
//! longer by the time until they have found the new leader, and shorter where nobody asks, or where followers answer reads.

use std::sync::Arc;

use seedbed_sim::{Instant, Span};

use crate::history::{Function, History, Operation, Value};

/// A replica that led, as an onlooker saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reign {
    /// The leader's name.
    pub leader: Arc<str>,
    /// The number of the reign: later ones have greater ones.
    pub epoch: u64,
    /// When it began to lead.
    pub from: Instant,
    /// When it led no more; `None`: it leads.
    pub to: Option<Instant>,
    /// The epochs that its log had entries of when it began, its own with them, each with the last of these.
    pub ends: Arc<[(u64, u64)]>,
    /// When somebody first took the leader before it for gone.
    pub suspected_at: Option<Instant>,
    /// When it could first acknowledge a write; `None`: it never could.
    pub able_at: Option<Instant>,
    /// Since when nobody could by then; `able_at` itself where another leader still could, `None` where nobody ever had.
    pub nobody_since: Option<Instant>,
}

impl Reign {
    /// The epoch of an entry that it acknowledged.
    fn epoch_of(&self, index: u64) -> u64 {
        let found = self.ends.iter().find(|(_, last)| index <= *last);
        found.map_or(self.epoch, |(epoch, _)| *epoch)
    }

    /// Whether it began with this entry in its log.
    fn has(&self, epoch: u64, index: u64) -> bool {
        let found = self.ends.iter().find(|(known, _)| *known == epoch);
        found.is_some_and(|(_, last)| index <= *last)
    }
}

/// A while in which an arbiter could appoint nobody, as an onlooker saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vacancy {
    /// The arbiter's name.
    pub arbiter: Arc<str>,
    /// The epoch for which it sought a leader.
    pub epoch: u64,
    /// Since when.
    pub from: Instant,
    /// When it appointed somebody, or waited for something else; `None`: never.
    pub to: Option<Instant>,
    /// What it waited for, as a sentence without its end.
    pub waits_for: String,
}

/// An entry that a replica has cut off its log, and kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parked {
    /// The replica's name.
    pub at: Arc<str>,
    /// The entry's epoch.
    pub epoch: u64,
    /// Its place.
    pub index: u64,
}

/// A lost update that can be had back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recoverable {
    /// The replica that has kept it, by its name.
    pub at: Arc<str>,
    /// The key.
    pub key: Arc<str>,
    /// What was written; `None`: the key was deleted.
    pub value: Option<Value>,
}

/// A change of leader, and what it cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failover {
    /// Who led before; it may be the same replica.
    pub before: Arc<str>,
    /// The new leader.
    pub leader: Arc<str>,
    /// Its epoch.
    pub epoch: u64,
    /// When somebody first took the old leader for gone, where that was noted.
    pub suspected_at: Option<Instant>,
    /// When the new leader began to lead.
    pub elected_at: Instant,
    /// Since when nobody could acknowledge writes, and until when; `None`: the new leader never could.
    pub outage: Option<(Instant, Instant)>,
    /// When a client first heard that the new leader had done its write.
    pub first_write_at: Option<Instant>,
    /// For how long another replica went on leading in an earlier epoch.
    pub two_led: Span,
    /// Acknowledged updates that the new leader did not have.
    pub lost: u64,
    /// When the first and the last of them were acknowledged.
    pub lost_between: Option<(Instant, Instant)>,
    /// Those of them that somebody has parked.
    pub parked: Vec<Recoverable>,
}

impl Failover {
    /// For how long nobody could acknowledge writes.
    pub fn outage_length(&self) -> Option<Span> {
        self.outage.map(|(from, to)| to.since(from))
    }

    /// The last stretch of acknowledged writes, some of which are gone; `None` where none is.
    pub fn loss_window(&self) -> Option<Span> {
        let (first, last) = self.lost_between?;
        let end = self.outage.map_or(last, |(from, _)| from.max(last));
        Some(end.since(first))
    }
}

/// The failovers of a run, by their epochs. The first leader is none, and neither is who leads until somebody first could
/// acknowledge a write. O(operations), as long as what is lost is little. `parked` is what replicas have kept of what they cut off.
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
        if let Some(with) = lost_with(&reigns, acknowledged_in, index) {
            let failover = &mut found[with - later];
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

/// Reigns in the order of their epochs.
pub fn by_epoch(reigns: &[Reign]) -> Vec<&Reign> {
    let mut reigns: Vec<&Reign> = reigns.iter().collect();
    reigns.sort_by_key(|reign| (reign.epoch, reign.from));
    reigns
}

/// If a failover lost this acknowledged update: the reign that acknowledged it, and the one that began without it. `reigns` are
/// sorted [by epoch](by_epoch).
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

/// For how long an earlier leader went on leading beside this one.
fn two_led(reign: &Reign, earlier: &[&Reign]) -> Span {
    let end = |it: &Reign| it.to.unwrap_or(Instant::NEVER);
    let others = earlier.iter().filter(|it| it.from <= reign.from);
    let overlaps = others.map(|it| end(it).min(end(reign)).since(reign.from));
    overlaps.max().unwrap_or_default()
}

/// In which reign an update was acknowledged, when its client heard of it, and its place in the log.
fn acknowledgement(reigns: &[&Reign], update: &Operation) -> Option<(usize, Instant, u64)> {
    let completed = update.completed.as_ref()?;
    let replica = completed.replica.as_deref()?;
    let led = |reign: &&Reign| &*reign.leader == replica && reign.from <= completed.at;
    let reign = reigns.iter().rposition(led)?;
    Some((reign, completed.at, completed.position))
}

/// The reign with which an entry was lost that was acknowledged in an earlier one: the first that did not have it, and
/// after which none had it again. Reigns that never came to acknowledge anything decide nothing.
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

    /// Writes that were acknowledged: when, by whom, as which entry.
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

    /// A leads from the beginning, and is down at 100 ms; B leads from 150 on, and has A's log up to entry 3.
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
        // The entry 5 of epoch 2 is another one, and was never lost.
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

    /// A does not hear of B for a while, and goes on acknowledging: all of that is lost.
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

    /// B is gone before it could acknowledge anything, and A leads again with all that it had.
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

    /// Two failovers in a row lose each what its own leader did not have.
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
