//! Builds a lesson's picture of the replicated logs, with the events that led to them.

use std::ops::RangeInclusive;

use seedbed_base::inspect::{Role, Stretch};
use seedbed_checkers::failovers::{self, EntryId, Reign};
use seedbed_model::families::words;
use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_sim::{Fault, Instant, NodeId, NodeState, Span};
use seedbed_text::words::plural;
use seedbed_view::view::drawings::logs::{Log, LogBox, LogsDrawing};
use seedbed_view::view::marks::{Mark, Sign};

use super::logs::{ReplicaLog, compared_logs};
use crate::core::Core;
use crate::plan::Plan;
use crate::view_cache::ViewCache;

/// The length up to which each entry has its own column.
const SINGLE_ENTRIES_MAX: u64 = 8;
/// The number of elections from which the rule of voting is part of the story.
const CONTESTED_ELECTIONS: usize = 3;
/// The length up to which a history is searched although no log has lost an entry.
const OPERATIONS_MAX: usize = 2_000;
/// The number of latest events that the picture lists.
const EVENTS_MAX: usize = 12;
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
pub(crate) fn drawing(plan: &Plan, core: &Core, cache: &mut ViewCache) -> Option<LogsDrawing> {
    let [reigns] = &core.leadership.reigns[..] else {
        return None;
    };
    let reigns = reigns.all();
    let run = Run { plan, core, reigns };
    let logs = compared_logs(plan, core, plan.groups().next()?, reigns, cache);
    let committed = super::logs::commit_point(core, &logs).map_or(0, |mark| mark.at);
    let columns = fold(&logs, committed);
    let acknowledged = run.acknowledged(&logs);
    let configuration = plan.scenario.configuration_at(core.cluster.now());
    let waits_for = core.cluster.acknowledges(configuration, None, &plan.names);
    let mut drawing = LogsDrawing {
        rules: vec![format!("To acknowledge a write, the leader {waits_for}.")],
        committed: columns.partition_point(|column| *column.end() <= committed),
        focus: columns.len().saturating_sub(1),
        events: run.events(),
        ..LogsDrawing::default()
    };
    if run.candidacies().count() >= CONTESTED_ELECTIONS {
        let rule = "A replica votes only for a log whose last entry is as new as its own.";
        drawing.rules.push(rule.to_owned());
    }
    for column in &columns {
        drawing.columns.push(match (column.start(), column.end()) {
            (first, last) if first == last => first.to_string(),
            (first, last) => format!("{first}–{last}"),
        });
    }
    for log in &logs {
        if let Some(first) = log.astray.iter().chain(&log.status.cut_off).next() {
            let column = columns.partition_point(|column| *column.end() < first.first);
            drawing.focus = drawing.focus.min(column);
        }
        let mark = run
            .doomed_mark(log, &acknowledged)
            .or(run.election_mark(log, &acknowledged));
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

fn covers(stretches: &[Stretch], entry: &EntryId) -> bool {
    let mut of_epoch = stretches.iter().filter(|part| part.epoch == entry.epoch);
    of_epoch.any(|part| (part.first..=part.last).contains(&entry.index))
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
                (_, Some(reign)) if first == last => format!("epoch {} begins", reign.epoch),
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

    /// Returns the entries that clients were told about, if a change of leader can have lost any.
    fn acknowledged(&self, logs: &[ReplicaLog]) -> Vec<EntryId> {
        let is_safe = |log: &ReplicaLog| log.astray.is_empty() && log.status.cut_off.is_empty();
        let is_long = self.core.lifecycle.history.operation_count() > OPERATIONS_MAX;
        if self.reigns.len() < 2 || (is_long && logs.iter().all(is_safe)) {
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
        let is_doomed = |entry: &&EntryId| covers(doomed, entry);
        let lost = acknowledged.iter().filter(is_doomed).count() as u64;
        let writes = plural(lost, "acknowledged write");
        let leader = self.reigns.iter().max_by_key(|reign| reign.epoch)?;
        Some(match (is_erased, lost) {
            _ if doomed.is_empty() => return None,
            (true, 0) => Sign::Routine.mark("erased, but never acknowledged"),
            (true, _) if log.status.parked.is_empty() => {
                Sign::Harm.mark(format!("{writes} erased"))
            }
            (true, _) => Sign::Harm.mark(format!("{writes} parked, where no client can read")),
            (false, 0) => {
                Sign::Routine.mark(format!("not acknowledged, and not on {}", leader.leader))
            }
            (false, _) => Sign::Harm.mark(format!("{writes} that {} lacks", leader.leader)),
        })
    }

    /// Says if a new leader has kept what clients were promised, or a candidate has failed.
    fn election_mark(&self, log: &ReplicaLog, acknowledged: &[EntryId]) -> Option<Mark> {
        if log.role == Some(Role::Leader) {
            let is_held = |entry: &EntryId| covers(&log.status.holds, entry);
            let has_all = !acknowledged.is_empty() && acknowledged.iter().all(is_held);
            return has_all.then(|| Sign::Protection.mark("has every acknowledged write"));
        }
        let has_led = self.reigns.iter().any(|reign| *reign.leader == log.name);
        let called = self.candidacies().filter(|node| *node == log.node).count();
        let words = format!("called {}, and won none", plural(called as u64, "election"));
        (called > 0 && !has_led).then(|| Sign::Trouble.mark(words))
    }

    /// Returns the candidate of each election after the first, as far as milestones are kept.
    fn candidacies(&self) -> impl Iterator<Item = NodeId> {
        let series = self.core.milestones.series.iter();
        let candidacies = series.filter(|series| series.kind.0 == "stands");
        candidacies.flat_map(|series| series.first.iter().map(|milestone| milestone.node))
    }

    /// Lists the faults, the changes of leader and the reasons for them, in order.
    fn events(&self) -> Vec<String> {
        let name = |node: &NodeId| &self.plan.names[node.index()];
        let mut events: Vec<(Instant, String)> = Vec::new();
        let begun = self.core.lifecycle.faults.iter().rev();
        for entry in begun.filter(|entry| entry.id.is_some()).take(EVENTS_MAX) {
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
                Fault::Partition { sides, .. } => {
                    let is_replica = |node: &&NodeId| node.index() < self.plan.replica_count();
                    let list =
                        |side: &Vec<NodeId>| words::list(side.iter().filter(is_replica).map(name));
                    let sides = Vec::from_iter(sides.iter().map(list));
                    format!("a partition separates {}", sides.join(" from "))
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
            if let (Fault::Crash { node }, Some(end), false) =
                (&entry.fault, entry.to, entry.active)
            {
                events.push((end, format!("{} returns", name(node))));
            }
            events.push((at, words));
        }
        events.reverse();
        for series in &self.core.milestones.series {
            if EXPLAINING.contains(&series.kind.0) {
                for milestone in series.first.iter() {
                    let action = match series.kind.0 {
                        "hands-over" => "lets its successor catch up, and hands over",
                        _ => &milestone.text,
                    };
                    events.push((milestone.at, format!("{} {action}", name(&milestone.node))));
                }
            }
        }
        for vacancy in self.core.leadership.vacancies.all() {
            // Its middle comes after the events that begin it, and before those that end it.
            let length = vacancy
                .to
                .unwrap_or(self.core.cluster.now())
                .since(vacancy.from);
            events.push((
                vacancy.from + Span::from_nanos(length.as_nanos() / 2),
                format!("{} promotes nobody: {}", vacancy.arbiter, vacancy.waits_for),
            ));
        }
        for reign in self.reigns.iter().skip(1) {
            events.push((
                reign.from,
                format!("{} leads epoch {}", reign.leader, reign.epoch),
            ));
        }
        events.order_by_key(|(at, _)| *at);
        let mut events = Vec::from_iter(events.into_iter().map(|(_, words)| words));
        events.dedup();
        events.split_off(events.len().saturating_sub(EVENTS_MAX))
    }
}
