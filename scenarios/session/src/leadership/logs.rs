//! Compares the replicated logs for display, showing how far they agree and where they diverge.

use seedbed_base::inspect::{LogStatus, ParkedWrite, Role, Stretch};
use seedbed_checkers::failovers::Reign;
use seedbed_checkers::history::without_padding;
use seedbed_ordered::SortSlice;
use seedbed_report::roles::{NamedRole, label_in_role};
use seedbed_sim::{Disk, NodeId, NodeState};
use seedbed_view::view::drawings::logs::{Entries, Log, LogRole, LogsView};
use seedbed_view::view::marks::Sign;

use super::log_story;
use crate::core::Core;
use crate::plan::Plan;
use crate::view_cache::{DiskVersion, ViewCache};

/// Returns the logs of the included replicas, or `None` if none of them has a log. The log of a
/// replica that is down is read from its disk. Comparing epochs is sufficient, because an epoch has
/// one leader and a leader writes each position once. Two entries with the same position and epoch
/// are therefore identical. Each partition's logs are compared separately.
pub(crate) fn view(
    plan: &Plan,
    core: &Core,
    includes: &dyn Fn(NodeId) -> bool,
    cache: &mut ViewCache,
) -> Option<LogsView> {
    let mut diverges_after = None;
    let mut all: Vec<ReplicaLog> = Vec::new();
    for (group, reigns) in plan.groups().zip(&core.leadership.reigns) {
        let group = Vec::from_iter(group.iter().copied().filter(|id| includes(*id)));
        let logs = compared_logs(plan, core, &group, reigns.all(), cache);
        diverges_after = parts_after(&logs).into_iter().chain(diverges_after).min();
        all.extend(logs);
    }
    if all.is_empty() {
        return None;
    }
    all.order_by_key(|log| log.node);
    let mut view = LogsView {
        logs: all.iter().map(ReplicaLog::view).collect(),
        diverges_after,
        is_final: core.is_over(),
        ..LogsView::default()
    };
    if plan.groups().count() == 1 {
        // The latest leader knows how far the log is committed.
        let leaders = all
            .iter()
            .filter_map(|log| core.cluster.process(log.node)?.progress().leads);
        let latest = leaders.max_by_key(|leader| leader.epoch);
        view.committed = latest.map_or(0, |leader| leader.acknowledged);
        log_story::add(&mut view, &all, plan, core);
    }
    Some(view)
}

/// Returns the logs of replicas that share a leader, each compared with the latest leader's.
fn compared_logs(
    plan: &Plan,
    core: &Core,
    replicas: &[NodeId],
    reigns: &[Reign],
    cache: &mut ViewCache,
) -> Vec<ReplicaLog> {
    let logs = replicas
        .iter()
        .filter_map(|id| replica_log(plan, core, *id, cache));
    let mut logs: Vec<ReplicaLog> = logs.collect();
    let leaders = reigns.iter().filter(|reign| reign.to.is_none());
    let leader = leaders.max_by_key(|reign| reign.epoch);
    compare_with_leader(&mut logs, leader.map(|reign| &*reign.leader));
    logs
}

/// One replica's log.
#[derive(Clone, Debug)]
pub(super) struct ReplicaLog {
    pub(super) node: NodeId,
    pub(super) name: String,
    pub(super) role: LogRole,
    pub(super) status: LogStatus,
    /// The label of the latest leader, or an empty string if there is no leader.
    leader: String,
    /// The entries that the replica holds but the latest leader does not, which will be truncated.
    pub(super) astray: Vec<Stretch>,
}

impl ReplicaLog {
    fn view(&self) -> Log {
        let entries = |all: &[Stretch]| {
            let entries =
                |&Stretch { epoch, first, last }: &Stretch| Entries { epoch, first, last };
            Vec::from_iter(all.iter().map(entries))
        };
        let mark = match (self.status.cut_off.is_empty(), self.astray.is_empty()) {
            (true, true) => None,
            (true, false) => Some(Sign::Routine.mark(format!("not on {}", self.leader))),
            (false, _) => Some(Sign::Routine.mark("erased")),
        };
        Log {
            name: self.name.clone(),
            role: self.role,
            held: entries(&self.status.holds),
            astray: entries(&self.astray),
            erased: entries(&self.status.cut_off),
            leader: self.leader.clone(),
            parked: parked_in_words(&self.status.parked),
            mark,
        }
    }

    pub(super) fn leads(&self) -> bool {
        matches!(self.role, LogRole::Leads { .. })
    }
}

fn replica_log(plan: &Plan, core: &Core, id: NodeId, cache: &mut ViewCache) -> Option<ReplicaLog> {
    let state = core.cluster.node_state(id);
    let status = if state == NodeState::Down {
        let begun = core
            .lifecycle
            .faults
            .iter()
            .filter(|entry| entry.id.is_some());
        let version = DiskVersion {
            node: id,
            incarnation: core.cluster.incarnation(id).0,
            written_bytes: core.cluster.disk(id).counters().written_bytes,
            fault_changes: begun.map(|entry| if entry.active { 1 } else { 2 }).sum(),
        };
        cache.disk_log(version, &|| core.cluster.log_status(id))?
    } else {
        core.cluster.log_status(id)?
    };
    let is_paused = state == NodeState::Paused;
    Some(ReplicaLog {
        node: id,
        name: plan.names[id.index()].clone(),
        role: match core
            .cluster
            .process(id)
            .map(|process| process.status().role)
        {
            None if state == NodeState::Starting => LogRole::Starting,
            None => LogRole::Down,
            Some(Role::Leader) => LogRole::Leads { is_paused },
            Some(_) => LogRole::Follows { is_paused },
        },
        status,
        leader: String::new(),
        astray: Vec::new(),
    })
}

/// Finds the entries of each log that the latest leader's log lacks. If the leader never changes,
/// there are no leadership terms, so the leader is identified by its state.
fn compare_with_leader(logs: &mut [ReplicaLog], leader: Option<&str>) {
    let leads = |it: &&ReplicaLog| match leader {
        Some(name) => it.name == name,
        None => it.leads(),
    };
    let Some(leader) = logs
        .iter()
        .rev()
        .filter(leads)
        .max_by_key(|it| it.status.holds.last().map(|it| it.epoch))
        .cloned()
    else {
        return;
    };
    let label = label_in_role(&leader.name, NamedRole::Leader);
    for log in logs {
        log.astray = astray(&log.status.holds, &leader.status.holds);
        log.leader.clone_from(&label);
    }
}

/// The maximum number of parked writes listed for a replica.
const PARKED_SHOWN: usize = 5;

/// Describes a replica's parked writes, such as `parked: order-17 = two books, order-18 deleted`.
/// Returns `None` if there are none.
fn parked_in_words(parked: &[ParkedWrite]) -> Option<String> {
    let write = |it: &ParkedWrite| {
        let key = String::from_utf8_lossy(&it.key);
        match &it.value {
            Some(value) => format!(
                "{key} = {}",
                without_padding(&String::from_utf8_lossy(value))
            ),
            None => format!("{key} deleted"),
        }
    };
    let words: Vec<String> = parked.iter().take(PARKED_SHOWN).map(write).collect();
    let more = match parked.len().saturating_sub(PARKED_SHOWN) {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    (!words.is_empty()).then(|| format!("parked: {}{more}", words.join(", ")))
}

/// Returns the last entry up to which two logs agree.
fn agrees_to(one: &[Stretch], other: &[Stretch]) -> u64 {
    let end = |log: &[Stretch]| log.last().map_or(0, |it| it.last);
    let both = end(one).min(end(other));
    first_difference(one, other).map_or(both, |index| index - 1)
}

/// Returns the entries that a log holds but its leader's log does not.
fn astray(log: &[Stretch], leader: &[Stretch]) -> Vec<Stretch> {
    let agrees_to = agrees_to(log, leader);
    let later = log.iter().filter(|it| it.last > agrees_to);
    let rest = later.map(|it| Stretch {
        first: it.first.max(agrees_to + 1),
        ..*it
    });
    rest.collect()
}

/// Returns the first position at which the two logs have entries from different epochs. The epoch
/// is constant within a `Stretch`, so only the start of each `Stretch` needs to be checked.
fn first_difference(one: &[Stretch], other: &[Stretch]) -> Option<u64> {
    let epoch = |log: &[Stretch], index: u64| {
        let found = log.iter().find(|it| (it.first..=it.last).contains(&index));
        found.map(|it| it.epoch)
    };
    let begins = one.iter().chain(other).map(|it| it.first);
    let differs = |index: &u64| match (epoch(one, *index), epoch(other, *index)) {
        (Some(one), Some(other)) => one != other,
        _ => false,
    };
    begins.filter(differs).min()
}

/// Returns the last position before any two logs diverge, or `None` if they agree wherever they
/// overlap.
fn parts_after(logs: &[ReplicaLog]) -> Option<u64> {
    let pairs = logs.iter().enumerate().flat_map(|(index, one)| {
        let later = &logs[index + 1..];
        later.iter().map(move |other| (one, other))
    });
    let differences =
        pairs.filter_map(|(one, other)| first_difference(&one.status.holds, &other.status.holds));
    differences.min().map(|index| index - 1)
}

#[cfg(test)]
mod tests {
    use seedbed_view::view::PartKind;

    use super::*;

    /// Builds a log from a string in which each digit is the epoch of one entry.
    fn log(epochs: &str) -> Vec<Stretch> {
        let mut log: Vec<Stretch> = Vec::new();
        for (index, digit) in (1..).zip(epochs.chars()) {
            let epoch = u64::from(digit.to_digit(10).expect("a digit"));
            match log.last_mut() {
                Some(last) if last.epoch == epoch => last.last = index,
                _ => log.push(Stretch {
                    epoch,
                    first: index,
                    last: index,
                }),
            }
        }
        log
    }

    fn parting(logs: &[&str]) -> Option<u64> {
        let logs: Vec<ReplicaLog> = logs.iter().map(|epochs| replica("", epochs)).collect();
        parts_after(&logs)
    }

    fn replica(name: &str, epochs: &str) -> ReplicaLog {
        ReplicaLog {
            node: NodeId(0),
            name: name.to_owned(),
            role: LogRole::Follows { is_paused: false },
            status: LogStatus {
                holds: log(epochs),
                ..LogStatus::default()
            },
            leader: String::new(),
            astray: Vec::new(),
        }
    }

    #[test]
    fn what_the_leader_does_not_have_is_marked_in_its_row_and_below_it() {
        let mut logs = [replica("a", "111"), replica("b", "1122")];
        compare_with_leader(&mut logs, Some("b"));
        let section = LogsView {
            logs: logs.iter().map(ReplicaLog::view).collect(),
            diverges_after: parts_after(&logs),
            ..LogsView::default()
        }
        .to_chart();
        let rows = section.bars.rows.iter().map(|row| {
            let parts = row.parts.iter();
            let parts = parts.map(|it| (it.kind, it.from, it.to, &*it.label));
            (&*row.name, &*row.note, parts.collect::<Vec<_>>())
        });
        let (live, other, wrong) = (PartKind::Live, PartKind::Other, PartKind::Wrong);
        let expected = [
            ("a", "follows", vec![(live, 1, 3, "1"), (wrong, 3, 4, "1")]),
            (
                "",
                "b does not have entry 3 of epoch 1",
                vec![(wrong, 3, 4, "")],
            ),
            ("b", "follows", vec![(live, 1, 3, "1"), (other, 3, 5, "2")]),
        ];
        assert_eq!(rows.collect::<Vec<_>>(), expected);
        assert_eq!((section.focus, section.is_reported), (Some(3), true));
    }

    #[test]
    fn logs_part_where_the_same_place_has_entries_of_two_epochs() {
        assert_eq!(parting(&["111", "1122", "1122"]), Some(2));
        assert_eq!(parting(&["1122", "11222", "11"]), None);
        assert_eq!(parting(&["1", "2"]), Some(0));
        assert_eq!(parting(&["11133", "11122", "1122"]), Some(2));
        assert_eq!(parting(&["", "11"]), None);
    }

    #[test]
    fn a_log_agrees_with_its_leaders_up_to_where_either_ends_or_they_part() {
        let agrees = |one: &str, other: &str| agrees_to(&log(one), &log(other));
        assert_eq!(agrees("111", "1122"), 2);
        assert_eq!(agrees("11", "1122"), 2);
        assert_eq!(agrees("1111", "11"), 2);
        assert_eq!(agrees("", "11"), 0);
        assert_eq!(agrees("1122", "1122"), 4);
        let rest = astray(&log("11133"), &log("11222"));
        let stretch = |epoch, first, last| Stretch { epoch, first, last };
        assert_eq!(rest, [stretch(1, 3, 3), stretch(3, 4, 5)]);
    }
}
