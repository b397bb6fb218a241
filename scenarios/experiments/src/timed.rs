//! Timed settings, such as a join or a restore. A timed setting is a list entry in `[cluster]` that
//! has an `at` field.
//!
//! Like faults, timed settings are events in the run, but each protocol has its own types for them.
//! This module reads and edits their TOML form, so adding a list to a protocol requires no code
//! here. Every duration in such an entry is treated as a time in the run.

use std::fmt;

use seedbed_file::duration::parse_nanos;
use seedbed_file::model::Scenario;
use seedbed_file::write;
use seedbed_file::write::text;
use seedbed_file::{Protocols, parse_among};
use seedbed_sim::{NetworkSpec, Span};
use seedbed_text::visible;
use toml_edit::{DocumentMut, InlineTable, Value};

/// A single timed setting, which is displayed as it appears in a scenario file.
#[derive(Clone, Debug)]
pub struct TimedSetting {
    /// The name of the list that contains the entry, such as `membership`.
    pub(super) list: String,
    entry: InlineTable,
}

impl TimedSetting {
    /// Returns the timed settings of a scenario in file order.
    pub fn all(scenario: &Scenario) -> Vec<Self> {
        let Some(mut document) = cluster_file(scenario) else {
            return Vec::new();
        };
        let mut all = Vec::new();
        for (list, entries) in lists(&mut document) {
            all.extend(entries.iter().filter_map(timed_entry).map(|entry| Self {
                list: list.clone(),
                entry: entry.clone(),
            }));
        }
        all
    }

    /// Returns the time at which the setting takes effect.
    pub fn at(&self) -> Span {
        self.entry.get("at").and_then(moment).unwrap_or_default()
    }

    /// Describes the setting in the style of a fault, such as `join replica-4`.
    pub fn action(&self) -> String {
        let fields = self.entry.iter().filter(|(name, _)| *name != "at");
        let words: Vec<String> = fields
            .map(|(name, value)| format!("{name} {}", value.to_string().trim().replace('"', "")))
            .collect();
        words.join(", ")
    }

    /// Applies `change` to each time in the entry. Returns whether any time changed.
    pub(super) fn move_moments(&mut self, change: &mut dyn FnMut(&mut Span)) -> bool {
        let mut has_moved = false;
        for (_, value) in self.entry.iter_mut() {
            let Some(before) = moment(value) else {
                continue;
            };
            let mut after = before;
            change(&mut after);
            if after != before {
                *value = text::duration(after).trim_matches('"').into();
                has_moved = true;
            }
        }
        has_moved
    }
}

impl fmt::Display for TimedSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (list, at) = (&self.list, self.at());
        let text = |name| self.entry.get(name).and_then(Value::as_str);
        if let Some((command, node)) = text("command").zip(text("on")) {
            return write!(f, "`{}` on {node} at {at}", visible::line(command));
        }
        match self.action().as_str() {
            "" => write!(f, "the `{list}` entry at {at}"),
            action => write!(f, "the `{list}` entry at {at} ({action})"),
        }
    }
}

/// Replaces the timed settings of a scenario. If the new settings would make the file invalid,
/// leaves the scenario unchanged and returns `None`.
pub fn replace(scenario: &mut Scenario, settings: &[TimedSetting]) -> Option<()> {
    let mut document = cluster_file(scenario)?;
    for (list, entries) in lists(&mut document) {
        entries.retain(|it| timed_entry(it).is_none());
        let own = settings.iter().filter(|it| it.list == list);
        entries.extend(own.map(|it| it.entry.clone()));
    }
    let changed = parse_among(Protocols::of(scenario), "", &document.to_string()).ok()?;
    scenario.cluster.protocol = changed.cluster.protocol;
    Some(())
}

/// Returns the scenario without the timed setting at `index`, or `None` if other settings depend on
/// it.
pub fn without(scenario: &Scenario, index: usize) -> Option<Scenario> {
    let mut settings = TimedSetting::all(scenario);
    settings.remove(index);
    let mut without = scenario.clone();
    replace(&mut without, &settings)?;
    Some(without)
}

/// Returns a scenario file that contains only the cluster and its nodes, or `None` if there are no
/// timed settings.
fn cluster_file(scenario: &Scenario) -> Option<DocumentMut> {
    let text = write(&Scenario {
        title: "cluster".to_owned(),
        duration: scenario.duration,
        settle: scenario.settle,
        replicas: scenario.replicas.clone(),
        services: scenario.services.clone(),
        network: NetworkSpec::uniform(scenario.network.default.clone()),
        ..Scenario::plain(scenario.cluster.clone())
    });
    text.contains(" at = ").then(|| text.parse().ok())?
}

fn lists(document: &mut DocumentMut) -> impl Iterator<Item = (String, &mut toml_edit::Array)> {
    let cluster = document.get_mut("cluster").and_then(|it| it.as_table_mut());
    cluster
        .into_iter()
        .flat_map(|it| it.iter_mut())
        .filter_map(|(name, item)| Some((name.get().to_owned(), item.as_array_mut()?)))
}

fn timed_entry(value: &Value) -> Option<&InlineTable> {
    value.as_inline_table().filter(|it| it.contains_key("at"))
}

fn moment(value: &Value) -> Option<Span> {
    let nanos = parse_nanos(value.as_str()?).ok()?;
    u64::try_from(nanos).ok().map(Span::from_nanos)
}
