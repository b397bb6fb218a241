//! Builds a lesson's picture of the replicated logs, with the events that led to them.

use std::ops::RangeInclusive;

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_protocols::inspect::{Role, Stretch};
use seedbed_sim::{Fault, Instant, NodeId, NodeState};
use seedbed_text::words::plural;

use super::logs::{ReplicaLog, compared_logs};
use crate::failovers::{self, EntryId, Reign};
use crate::families::words;
use crate::session::core::Core;
use crate::session::plan::Plan;
use crate::session::view_cache::ViewCache;
use crate::view::drawings::logs::{Log, LogBox, LogsDrawing};
use crate::view::marks::{Mark, Sign};

/// The length up to which each entry has its own column.
const SINGLE_ENTRIES_MAX: u64 = 8;
/// The number of faults that the events include.
const FAULTS_MAX: usize = 8;
/// The kinds of milestones that explain who leads, and what is acknowledged.
#[rustfmt::skip]
const EXPLAINING: [&str; 5] =
    ["fell-back", "declared-dead", "hands-over", "adds-voter", "removes-voter"];

/// The run whose logs are drawn.
struct Run<'a> {
    plan: &'a Plan,
    core: &'a Core,
    reigns: &'a [Reign],
}

/// Returns the picture of the logs, if all replicas share one log.
pub(in crate::session) fn drawing(
    plan: &Plan,
    core: &Core,
    cache: &mut ViewCache,
) -> Option<LogsDrawing> {
    let [reigns] = &core.leadership.reigns[..] else {
        return None;
    };
    let reigns = reigns.all();
    let run = Run { plan, core, reigns };
    let logs = compared_logs(plan, core, plan.groups().next()?, reigns, cache);
    let committed = super::logs::commit_point(core, &logs).map_or(0, |mark| mark.at);
    let columns = fold(&logs, committed);
    let acknowledged = run.acknowledged(&logs);
    let waits_for = core.cluster.acknowledges(
        plan.scenario.configuration_at(core.cluster.now()),
        (reigns.last()).map(|reign| super::replica_named(plan, &reign.leader)),
        &plan.names,
    );
    let mut drawing = LogsDrawing {
        rules: vec![format!("To acknowledge a write, the leader {waits_for}.")],
        committed: columns.partition_point(|column| *column.end() <= committed),
        focus: columns.len().saturating_sub(1),
        events: run.events(),
        ..LogsDrawing::default()
    };
    for column in &columns {
        drawing.columns.push(match (column.start(), column.end()) {
            (first, last) if first == last => first.to_string(),
            (first, last) => format!("{first}–{last}"),
        });
    }
    for log in &logs {
        let mut mark = run.doomed_mark(log, &acknowledged);
        if let Some(first) = log.astray.iter().chain(&log.status.cut_off).next() {
            let column = columns.partition_point(|column| *column.end() < first.first);
            drawing.focus = drawing.focus.min(column);
        } else if let failed @ 1.. = run.failed_candidacies(log) {
            let elections = plural(failed as u64, "election");
            mark = Some(Sign::Trouble.mark(format!("called {elections}, and won none")));
            let rule = "No replica votes for a candidate whose log is behind its own.";
            drawing.rules.truncate(1);
            drawing.rules.push(rule.to_owned());
        }
        drawing.logs.push(Log {
            name: log.name.clone(),
            role: role(log, core),
            held: run.boxes(&log.status.holds, &columns),
            erased: run.boxes(&log.status.cut_off, &columns),
            mark,
        });
    }
    Some(drawing)
}

/// Divides the positions into columns. In long logs, a column ends only where something changes.
fn fold(logs: &[ReplicaLog], committed: u64) -> Vec<RangeInclusive<u64>> {
    let mut starts = SortedSet::new();
    for log in logs {
        for stretch in [&log.status.holds, &log.status.cut_off, &log.astray].map(Vec::as_slice) {
            starts.extend(stretch.iter().flat_map(|part| [part.first, part.last + 1]));
        }
    }
    let mut starts = Vec::from_iter(starts);
    if let [first, .., end] = starts[..] {
        starts.push((committed + 1).clamp(first, end));
        if end <= SINGLE_ENTRIES_MAX + 1 {
            starts.extend(first..end);
        }
    }
    starts.order();
    starts.dedup();
    Vec::from_iter(starts.windows(2).map(|pair| pair[0]..=pair[1] - 1))
}

fn role(log: &ReplicaLog, core: &Core) -> Mark {
    match log.role {
        None if log.is_starting => Sign::Routine.mark("starting"),
        None => Sign::Trouble.mark("down"),
        _ if core.cluster.node_state(log.node) == NodeState::Paused => Sign::Trouble.mark("paused"),
        Some(Role::Leader) if log.astray.is_empty() => Sign::Routine.mark("★ leads"),
        Some(Role::Leader) => Sign::Trouble.mark("★ deposed"),
        Some(_) => Sign::Routine.mark("follows"),
    }
}

impl Run<'_> {
    fn boxes(&self, stretches: &[Stretch], columns: &[RangeInclusive<u64>]) -> Vec<LogBox> {
        let mut boxes = Vec::new();
        for (column, positions) in columns.iter().enumerate() {
            let (first, last) = (*positions.start(), *positions.end());
            let covers = |stretch: &&Stretch| (stretch.first..=stretch.last).contains(&first);
            let Some(&Stretch { epoch, .. }) = stretches.iter().find(covers) else {
                continue;
            };
            // An elected leader begins its epoch with an entry that holds no write.
            let begins =
                |reign: &&Reign| reign.epoch == epoch && reign.ends.contains(&(epoch, first));
            let write = self.core.seen_entries.write(first, epoch);
            let words = match (write, self.reigns.iter().find(begins)) {
                (Some(write), _) if first == last => write.to_owned(),
                (_, Some(reign)) if first == last => format!("{} takes over", reign.leader),
                _ if first == last => "1 entry".to_owned(),
                _ => format!("{} entries", last + 1 - first),
            };
            boxes.push(LogBox {
                column,
                epoch,
                words,
            });
        }
        boxes
    }

    /// Returns the entries that clients were told about, if any log has entries that are in danger.
    fn acknowledged(&self, logs: &[ReplicaLog]) -> Vec<EntryId> {
        let is_safe = |log: &ReplicaLog| log.astray.is_empty() && log.status.cut_off.is_empty();
        if logs.iter().all(is_safe) {
            return Vec::new();
        }
        let reigns = failovers::by_epoch(self.reigns);
        let updates = self.core.lifecycle.history.operations();
        Vec::from_iter(updates.filter_map(|update| failovers::acknowledged_entry(&reigns, update)))
    }

    /// Describes the entries that a replica has erased or will have to erase. That is harm only if
    /// a client was told that they were saved.
    fn doomed_mark(&self, log: &ReplicaLog, acknowledged: &[EntryId]) -> Option<Mark> {
        let is_erased = !log.status.cut_off.is_empty();
        let doomed = if is_erased {
            &log.status.cut_off
        } else {
            &log.astray
        };
        let is_doomed = |entry: &&EntryId| {
            let covers = |part: &Stretch| (part.first..=part.last).contains(&entry.index);
            doomed
                .iter()
                .any(|part| part.epoch == entry.epoch && covers(part))
        };
        let lost = acknowledged.iter().filter(is_doomed).count() as u64;
        let writes = plural(lost, "acknowledged write");
        let leader = self.reigns.iter().max_by_key(|reign| reign.epoch)?;
        Some(match (is_erased, lost) {
            _ if doomed.is_empty() => return None,
            (true, 0) => Sign::Routine.mark("erased; never acknowledged"),
            (true, _) if log.status.parked.is_empty() => {
                Sign::Harm.mark(format!("{writes} erased"))
            }
            (true, _) => {
                Sign::Harm.mark(format!("{writes} erased; parked where no client can read"))
            }
            (false, 0) => Sign::Routine.mark(format!("not on {}; not acknowledged", leader.leader)),
            (false, _) => Sign::Harm.mark(format!("{writes} that {} lacks", leader.leader)),
        })
    }

    /// Counts the elections that a replica has called, if it has never led.
    fn failed_candidacies(&self, log: &ReplicaLog) -> usize {
        if self.reigns.iter().any(|reign| *reign.leader == log.name) {
            return 0;
        }
        let series = self.core.milestones.series.iter();
        let candidacies = series.filter(|series| series.kind.0 == "stands");
        let candidacies = candidacies.flat_map(|series| series.first.iter());
        candidacies.filter(|called| called.node == log.node).count()
    }

    /// Lists the faults, the changes of leader and the reasons for them, in order.
    fn events(&self) -> Vec<String> {
        let name = |node: &NodeId| &self.plan.names[node.index()];
        let mut events: Vec<(Instant, String)> = Vec::new();
        let begun = self.core.lifecycle.faults.iter().rev();
        for entry in begun.filter(|entry| entry.id.is_some()).take(FAULTS_MAX) {
            let mut at = entry.from;
            let words = match &entry.fault {
                Fault::Crash { node } => format!("{} crashes", name(node)),
                // Such a crash waits for a trigger, so only the end of a reign gives its time.
                Fault::CrashAfterSend { node, .. } | Fault::CrashAfterNote { node, .. } => {
                    let own = self
                        .reigns
                        .iter()
                        .filter(|reign| *reign.leader == **name(node));
                    let Some(end) = own.filter_map(|reign| reign.to).find(|end| *end >= at) else {
                        continue;
                    };
                    at = end;
                    format!("{} crashes", name(node))
                }
                Fault::Cut { link, .. } => {
                    format!("{} is cut off from {}", name(&link.from), name(&link.to))
                }
                Fault::Partition { sides, .. } if !sides.is_empty() => {
                    let verb = if sides[0].len() == 1 { "is" } else { "are" };
                    format!("{} {verb} cut off", words::list(sides[0].iter().map(name)))
                }
                Fault::Delay { link, .. } => {
                    format!(
                        "the link from {} to {} is slow",
                        name(&link.from),
                        name(&link.to)
                    )
                }
                Fault::Jitter { link, .. } => format!("{}'s messages are late", name(&link.from)),
                _ => entry.what(&self.plan.names),
            };
            events.push((at, words));
        }
        events.reverse();
        for series in &self.core.milestones.series {
            if EXPLAINING.contains(&series.kind.0) {
                for milestone in series.first.iter() {
                    let words = format!("{} {}", name(&milestone.node), milestone.text);
                    events.push((milestone.at, words));
                }
            }
        }
        for vacancy in self.core.leadership.vacancies.all() {
            events.push((
                vacancy.from,
                format!("{} promotes nobody: {}", vacancy.arbiter, vacancy.waits_for),
            ));
        }
        for reign in self.reigns.iter().skip(1) {
            events.push((reign.from, format!("{} takes over", reign.leader)));
        }
        events.order_by_key(|(at, _)| *at);
        let mut events = Vec::from_iter(events.into_iter().map(|(_, words)| words));
        events.dedup();
        events
    }
}
