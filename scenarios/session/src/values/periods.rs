//! Writes roles and faults along the lanes.

use seedbed_base::inspect::Role;
use seedbed_model::families::words;
use seedbed_sim::{Fault, Instant, NodeId, Span};
use seedbed_view::view::values::{Period, PeriodKind, When};
use seedbed_view::view::{FaultView, Window};

use super::{Builder, when};

/// The longest time from the event at which a node halts to the end of its handler.
const HANDLER_MAX: Span = Span::from_millis(50);

impl Builder<'_> {
    pub(super) fn add_periods(&mut self) {
        self.add_roles();
        for downtime in self.core.causal_index.downtimes.iter() {
            let (from, to) = (
                self.point(downtime.from),
                downtime.to.map(|to| self.point(to)),
            );
            // A node that stops by itself says why.
            let series = self
                .core
                .milestones
                .series
                .iter()
                .filter(|series| series.kind.0 == "halt");
            let mut halts = series.flat_map(|series| series.first.iter());
            let halt = halts.rfind(|halt| {
                halt.node == downtime.node
                    && halt.at <= downtime.from
                    && downtime.from <= halt.at + HANDLER_MAX
            });
            let mut switches = self
                .run
                .faults
                .iter()
                .filter(|fault| fault.from == downtime.from);
            let words = match (halt, switches.find_map(|fault| fault.by)) {
                (Some(halt), _) => halt.text.clone(),
                (None, Some(by)) => format!("powered off by {}", self.run.scenario.name(by)),
                (None, None) => "down".to_owned(),
            };
            self.add_period(downtime.node, (from, to), PeriodKind::Down, &words);
        }
        // A cut between two sites consists of one fault for each pair of nodes.
        let run = self.run;
        let are_alike = |one: &FaultView, other: &FaultView| {
            one.fault.link().is_some()
                && (one.fault.name(), one.from, one.to)
                    == (other.fault.name(), other.from, other.to)
        };
        for group in run.faults.chunk_by(are_alike) {
            self.add_fault(group);
        }
        for node in run.scenario.node_ids() {
            let replica = run.scenario.replica(node).map(|replica| replica.clock);
            let clock = replica
                .or(run.scenario.client(node).map(|client| client.clock))
                .unwrap_or_default();
            let errors = [
                offset_words(clock.offset_nanos),
                drift_words(clock.drift_ppm),
            ];
            for words in errors.into_iter().flatten() {
                self.add_period(node, (When::START, None), PeriodKind::Fault, &words);
            }
        }
    }

    fn add_roles(&mut self) {
        let mut services = self.run.scenario.services.iter();
        let has_tokens = services.any(|service| service.kind.checks_tokens());
        let end = self.run.last.at;
        for (index, reign) in self
            .run
            .session
            .view(Window::plain(end, end))
            .reigns
            .iter()
            .enumerate()
        {
            let verb = if index == 0 { "leads" } else { "takes over" };
            let words = if has_tokens {
                format!("{verb}, token {}", reign.epoch)
            } else {
                verb.to_owned()
            };
            let (from, to) = (self.point(reign.from), reign.to.map(|to| self.point(to)));
            // The name of the first leader usually says what it does.
            if index > 0 || has_tokens || !reign.name.starts_with("leader") {
                self.add_period(reign.node, (from, to), PeriodKind::Leads, &words);
            }
            // A deposed leader matters from the first request that reaches it.
            let Some(deposed_at) = reign.deposed_at else {
                continue;
            };
            let lines = self.view.lines.iter().filter(|line| {
                self.view.lanes[line.to].node == Some(reign.node)
                    && !self.view.lanes[line.from].is_band
                    && line.arrived.at >= deposed_at
                    && to.is_none_or(|to| line.arrived <= to)
            });
            if let Some(from) = lines.map(|line| line.arrived).min() {
                self.add_period(
                    reign.node,
                    (from, to),
                    PeriodKind::Deposed,
                    "thinks it leads",
                );
            }
        }
        let mut ends = Vec::new();
        for band in &self.bands {
            for (index, (from, role)) in band.roles.iter().enumerate() {
                let to = band.roles.get(index + 1).map(|(next, _)| *next);
                match role {
                    Role::Head => ends.push((band.node, (*from, to), "head")),
                    Role::Tail => ends.push((band.node, (*from, to), "tail")),
                    _ => {}
                }
            }
        }
        ends.dedup();
        for (node, extent, words) in ends {
            self.add_period(node, extent, PeriodKind::Leads, words);
        }
    }

    fn add_fault(&mut self, group: &[FaultView]) {
        let first = &group[0];
        let to = first.to.filter(|_| !first.active).map(|to| self.point(to));
        let extent = (when(self.run.fault_start(first)), to);
        let name = |node: NodeId| self.run.scenario.name(node);
        let (kind, words) = match &first.fault {
            // A node that has not booted yet leaves no crash in the trace.
            Fault::Crash { .. } | Fault::SiteDown { .. } if first.from == Instant::ZERO => {
                (PeriodKind::Down, "down".to_owned())
            }
            Fault::Crash { .. }
            | Fault::SiteDown { .. }
            | Fault::CrashAtDiskOperation { .. }
            | Fault::CrashAfterSend { .. }
            | Fault::CrashAfterNote { .. } => return,
            Fault::Pause { .. } => (PeriodKind::Paused, "paused".to_owned()),
            Fault::Cut { .. }
            | Fault::Partition { .. }
            | Fault::Unreachable { .. }
            | Fault::PartitionShape { .. } => {
                return self.add_cut(group, extent);
            }
            Fault::ClockOffset { nanos, .. } | Fault::ClockJump { nanos, .. } => {
                (PeriodKind::Fault, offset_words(*nanos).unwrap_or_default())
            }
            Fault::ClockDrift { ppm, .. } => {
                (PeriodKind::Fault, drift_words(*ppm).unwrap_or_default())
            }
            Fault::Replace { .. } => (PeriodKind::Fault, "disk replaced".to_owned()),
            Fault::Disk(fault) => (
                PeriodKind::Fault,
                format!("disk: {}", fault.kind.name().replace('-', " ")),
            ),
            fault => (PeriodKind::Fault, fault.name().replace('-', " ")),
        };
        match first.fault.link() {
            Some(link) => {
                let words = format!("{words} from {}", name(link.from));
                self.add_period(link.to, extent, kind, &words);
            }
            None => {
                for node in first.fault.nodes() {
                    self.add_period(node, extent, kind, &words);
                }
            }
        }
    }

    /// Writes a cut along the lanes that it separates from the most replicas.
    fn add_cut(&mut self, group: &[FaultView], extent: (When, Option<When>)) {
        let is_cut = |one: NodeId, other: NodeId| {
            let mut faults = group.iter().map(|view| &view.fault);
            faults.any(|fault| fault.cuts(one, other).or(fault.cuts(other, one)).is_some())
        };
        let mut replicas = Vec::from_iter(self.bands.iter().map(|band| band.node));
        replicas.retain(|node| self.run.is_replica(*node));
        replicas.dedup();
        let unreachable = |node: NodeId| {
            Vec::from_iter(
                replicas
                    .iter()
                    .copied()
                    .filter(|other| is_cut(node, *other)),
            )
        };
        // A cut between replicas is written on one of them, and any other on the client.
        let actors = self.view.lanes[self.bands.len()..]
            .iter()
            .filter_map(|lane| lane.node);
        let most = |nodes: &mut dyn Iterator<Item = NodeId>| {
            nodes
                .filter(|node| !unreachable(*node).is_empty())
                .max_by_key(|node| unreachable(*node).len())
        };
        let Some(worst) = most(&mut replicas.iter().copied()).or_else(|| most(&mut { actors }))
        else {
            return;
        };
        let others = unreachable(worst);
        let words = match others.len() {
            2.. if others.len() + 1 >= replicas.len() => "cut off".to_owned(),
            _ => format!(
                "cut off from {}",
                words::list(others.iter().map(|node| self.run.scenario.name(*node)))
            ),
        };
        self.add_period(worst, extent, PeriodKind::Fault, &words);
    }

    fn point(&self, at: Instant) -> When {
        When {
            event: self.run.event_at(at).event,
            at,
        }
    }

    /// Adds a period to a node's lanes. One that began before the first request is part of the setting.
    fn add_period(
        &mut self,
        node: NodeId,
        (from, to): (When, Option<When>),
        kind: PeriodKind,
        words: &str,
    ) {
        let start = self
            .view
            .requests
            .first()
            .map_or(When::START, |request| request.begun);
        if to.is_some_and(|to| to <= start) || from.event > self.scope.last {
            return;
        }
        // The faults that come with a pause, such as a stopped clock, are part of it.
        let is_pause = |period: &Period| {
            period.kind == PeriodKind::Paused
                && period.from.at == from.at
                && self.view.lanes[period.lane].node == Some(node)
        };
        if kind == PeriodKind::Fault && self.view.periods.iter().any(is_pause) {
            return;
        }
        // A service that has stopped explains what the others do without it.
        if kind != PeriodKind::Fault && self.run.scenario.service(node).is_some() {
            self.actor(node);
        }
        let from = if from < start { When::START } else { from };
        // The faults that last to the end are lifted only so that the run can settle.
        let to = to
            .filter(|to| to.event <= self.scope.last)
            .map(|to| to.max(from));
        for (index, lane) in Vec::from_iter(self.lanes_of(node)).into_iter().enumerate() {
            let words = if index == 0 {
                words.to_owned()
            } else {
                String::new()
            };
            self.view.periods.push(Period {
                lane,
                from,
                to,
                kind,
                words,
            });
        }
    }
}

fn offset_words(nanos: i64) -> Option<String> {
    let side = if nanos > 0 { "ahead" } else { "behind" };
    (nanos != 0).then(|| {
        format!(
            "clock {} {side}",
            words::delay(Span::from_nanos(nanos.unsigned_abs()))
        )
    })
}

/// Describes a clock's drift, unless it is as small as that of any quartz.
fn drift_words(ppm: i32) -> Option<String> {
    let side = if ppm > 0 { "fast" } else { "slow" };
    (ppm.abs() >= 10_000).then(|| format!("clock runs {}% {side}", ppm.abs() / 10_000))
}
