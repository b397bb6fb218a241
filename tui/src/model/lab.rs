//! An open run, and how the user looks at it.

use std::collections::BTreeMap;
use std::sync::Arc;

use seedbed_scenarios::experiment::Variant;
use seedbed_scenarios::view::{
    ComparisonView, ExpectationView, ExplanationView, FaultView, HighlightView, IncidentView,
    NodeView, OperationView, SettingView, SweepView, View,
};
use seedbed_sim::{EventId, Instant, NodeId, Span};

use super::{Branches, Entry, Goal, Moment, Snapshot};
use crate::panels::{self, PanelId};
use crate::text;

/// An open run.
#[derive(Clone, Debug)]
pub struct Lab {
    /// The card of the original scenario.
    pub card: Entry,
    /// Its versions.
    pub branches: Branches,
    /// The run at this moment.
    pub view: View,
    /// What else the panels asked for at this moment.
    pub snapshot: Snapshot,
    /// How the run ends, once the lookahead has found out.
    pub outcome: Option<Outcome>,
    /// The latest explanation.
    pub explanation: Option<Explanation>,
    /// The current branch beside the baseline.
    pub comparison: Option<ComparisonView>,
    /// The latest sweep of the current branch.
    pub sweep: Option<SweepView>,
    /// The current branch's settings, once the palette has needed them.
    pub settings: Option<Vec<SettingView>>,
    /// Whether virtual time runs.
    pub playing: bool,
    /// How much virtual time passes in a real second.
    pub speed: Span,
    /// In order of time.
    pub bookmarks: Vec<Bookmark>,
    /// The panel that keys act on.
    pub focus: PanelId,
    /// A panel that was called up by its key, although the layout does not include it.
    pub guest: Option<PanelId>,
    /// Whether the focused panel is shown alone.
    pub zoomed: bool,
    /// The selected node, as an index into the view's nodes.
    pub node: usize,
    /// The selected event.
    pub event: Option<EventId>,
    /// The selected anomaly, as an index into [`incidents`](Self::incidents).
    pub incident: usize,
    /// In the storage panel, how many replicas lie between the selected one and the one beside it.
    pub beside: usize,
    /// The section that the protocol's panel begins with.
    pub section: usize,
    /// What the lag chart counts.
    pub lag_unit: LagUnit,
    /// The period that the diagram shows; `None` fits it to what happens.
    pub diagram_span: Option<Span>,
    /// The same for the lag chart.
    pub chart_span: Option<Span>,
    lists: [List; panels::CATALOG.len()],
}

/// What is known of a run from having run a fork of it to the end.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// What goes wrong, in order.
    pub incidents: Vec<Arc<IncidentView>>,
    /// Other moments that are worth a look, in order.
    pub highlights: Vec<Arc<HighlightView>>,
    /// How many events it has.
    pub events: u64,
    /// How many operations succeed.
    pub served: usize,
    /// Why the run broke off, if it did. It has then not shown that anything holds.
    pub broke_off: Option<String>,
    /// The changes that have no effect in this run.
    pub warnings: Vec<String>,
    /// The invocation of each operation that proves an anomaly, and the event of the first such anomaly.
    pub witnesses: BTreeMap<EventId, EventId>,
    /// How the scenario's expectations come out.
    pub expectations: Vec<ExpectationView>,
    /// The period outside of which the lag chart is empty.
    pub lagging: Option<(Instant, Instant)>,
}

/// Why an anomaly happened.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// Its index among the incidents.
    pub incident: usize,
    /// What is known so far.
    pub view: ExplanationView,
    /// Whether all stages have run.
    pub is_complete: bool,
}

/// A marked moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bookmark {
    /// The moment.
    pub moment: Moment,
    /// The branch in which it was set.
    pub branch: usize,
    /// The seed at which it was set.
    pub seed: u64,
}

/// The user's place in a panel.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct List {
    /// The selected line, or the first one in a panel that only scrolls. Without one, operations and trace follow the latest.
    pub cursor: Option<usize>,
    /// The search text.
    pub filter: String,
    /// For long lists, the indexes of all lines of the run that match it.
    pub matches: Option<Arc<[usize]>>,
}

/// What the lag chart counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LagUnit {
    /// Log entries.
    Entries,
    /// Time.
    Time,
    /// Bytes of log entries.
    Bytes,
}

/// The speeds up to a minute of virtual time per real second.
pub const SPEEDS: [Span; 16] = [
    Span::from_micros(100),
    Span::from_micros(200),
    Span::from_micros(500),
    Span::from_millis(1),
    Span::from_millis(2),
    Span::from_millis(5),
    Span::from_millis(10),
    Span::from_millis(20),
    Span::from_millis(50),
    Span::from_millis(100),
    Span::from_millis(200),
    Span::from_millis(500),
    Span::from_secs(1),
    Span::from_secs(2),
    Span::from_secs(10),
    Span::from_secs(60),
];

/// All speeds that `+` and `-` step through: [`SPEEDS`], then those for runs of hours and days.
pub(crate) fn speeds() -> impl DoubleEndedIterator<Item = Span> {
    SPEEDS
        .into_iter()
        .chain([600, 3_600, 6 * 3_600, 24 * 3_600].map(Span::from_secs))
}

/// A run is played in about this many real seconds, unless the user chooses another speed.
const COMFORTABLE_SECS: u64 = 25;

impl Lab {
    /// A run that was just opened.
    pub fn new(variant: Variant, view: View) -> Self {
        let comfortable = Span::from_nanos(view.duration.as_nanos() / COMFORTABLE_SECS);
        Self {
            card: Entry::new(variant.name(), variant.scenario()),
            branches: Branches::new(variant),
            view,
            snapshot: Snapshot::default(),
            outcome: None,
            explanation: None,
            comparison: None,
            sweep: None,
            settings: None,
            playing: false,
            speed: speeds().rfind(|it| *it <= comfortable).unwrap_or(SPEEDS[0]),
            bookmarks: Vec::new(),
            focus: PanelId::Diagram,
            guest: None,
            zoomed: false,
            node: 0,
            event: None,
            incident: 0,
            beside: 0,
            section: 0,
            lag_unit: LagUnit::Entries,
            diagram_span: None,
            chart_span: None,
            lists: Default::default(),
        }
    }

    /// Shows another branch or seed in the same layout.
    pub fn replace_run(&mut self, view: View) {
        self.node = self.node.min(view.nodes.len() - 1);
        self.view = view;
        self.outcome = None;
        self.explanation = None;
        self.comparison = None;
        self.event = None;
        self.incident = 0;
        for list in &mut self.lists {
            list.cursor = None;
            if list.matches.take().is_some() {
                list.filter.clear();
            }
        }
    }

    /// The user's place in a panel.
    pub fn list(&self, panel: PanelId) -> &List {
        &self.lists[panel as usize]
    }

    /// The same, to change it.
    pub fn list_mut(&mut self, panel: PanelId) -> &mut List {
        &mut self.lists[panel as usize]
    }

    /// The anomalies of the whole run, including those ahead; empty until the outcome is known.
    pub fn incidents(&self) -> &[Arc<IncidentView>] {
        self.outcome.as_ref().map_or(&[], |it| &it.incidents)
    }

    /// Why the run breaks off, if that is known.
    pub fn breakdown(&self) -> Option<String> {
        let why = self.outcome.as_ref()?.broke_off.as_ref()?;
        Some(format!("The run aborts: {why}."))
    }

    /// How many anomalies have happened by now.
    pub fn incidents_passed(&self) -> usize {
        self.incidents()
            .partition_point(|it| it.event.0 <= self.view.events)
    }

    /// Whether an operation proves an anomaly that has happened by now. A final checker's proof is known only from the lookahead.
    pub fn is_in_witness(&self, operation: &OperationView) -> bool {
        let anomaly = self
            .outcome
            .as_ref()
            .and_then(|it| it.witnesses.get(&operation.event));
        operation.in_witness || anomaly.is_some_and(|it| it.0 <= self.view.events)
    }

    /// The node that fault keys act on.
    pub fn selected_node(&self) -> &NodeView {
        &self.view.nodes[self.node]
    }

    /// Whether any replica follows another, so that there are logs and lag to look at.
    pub fn has_followers(&self) -> bool {
        let replicas = self.view.nodes.iter().filter(|node| node.is_replica);
        let is_lone_leader = replicas.count() < 2 && self.view.nodes[0].role != "replica";
        !self.view.lag.is_empty() || is_lone_leader
    }

    /// A node's name.
    pub fn name(&self, node: NodeId) -> &str {
        self.view.nodes.get(node.index()).map_or("?", |it| &it.name)
    }

    /// Where the run stands.
    pub fn moment(&self) -> Moment {
        Moment {
            at: self.view.now,
            step: self.view.step,
        }
    }

    /// The place in another branch that corresponds to this moment.
    pub fn same_time(&self) -> Goal {
        match (self.view.step, &self.view.ended) {
            (0, _) => Goal::Step(0),
            (_, Some(_)) => Goal::End,
            (_, None) => Goal::Time(self.view.now),
        }
    }

    /// Where a bookmark leads. Its step means nothing in another run.
    pub fn goal_of(&self, bookmark: Bookmark) -> Goal {
        if (bookmark.branch, bookmark.seed) == (self.branches.current, self.view.seed) {
            Goal::Moment(bookmark.moment)
        } else {
            Goal::Time(bookmark.moment.at)
        }
    }

    /// The end of the timeline: the scenario's duration, or now if the run is settling.
    pub fn end(&self) -> Instant {
        (Instant::ZERO + self.view.duration).max(self.view.now)
    }

    /// The period that the lag chart shows.
    pub fn chart_period(&self) -> (Instant, Instant) {
        let Some(span) = self.chart_span else {
            let lagging = self.outcome.as_ref().and_then(|it| it.lagging);
            return lagging.unwrap_or((Instant::ZERO, self.end()));
        };
        let just_ahead = self.view.now + Span::from_nanos(span.as_nanos() / 8);
        let to = just_ahead.max(Instant::ZERO + span).min(self.end());
        (to - span, to)
    }

    /// The faults that hold now and can be lifted.
    pub fn active_faults(&self) -> impl Iterator<Item = &FaultView> {
        self.view
            .faults
            .iter()
            .filter(|it| it.active && it.id.is_some())
    }

    /// The command that opens a branch at this moment; `None` if the branch must be saved first.
    pub fn replay_command(&self, branch: usize) -> Option<String> {
        let (source, settings) = match &self.branches.all[branch].saved_as {
            Some(file) => (file, Vec::new()),
            None if self.branches.has_only_settings(branch) => {
                (&self.card.name, self.branches.settings(branch))
            }
            None => return None,
        };
        let at = (self.view.step > 0).then_some(self.view.now);
        let program = self.branches.all[branch].variant.protocols().program();
        Some(text::explore_command_for(
            program,
            source,
            &settings,
            self.view.seed,
            at,
        ))
    }
}
