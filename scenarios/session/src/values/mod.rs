//! Builds the [values picture](seedbed_view::view::values) of a finished run, for any protocol whose
//! replicas can be read.
//!
//! ```text
//!   incidents, script ──► scope      the keys and the operations of the story
//!   a replay ───────────► bands      what each replica really held, after each of its events
//!   the causal graph ───► lines      which message brought a value, and what each read sampled
//!   notes ──────────────► marks      protections, and the effects of harm on the bands
//!   the timeline ───────► overlay    faults, terms and harm
//! ```
//!
//! A family may supply its own lanes, values and marks instead. It gets the same overlay. Real servers
//! get their bands and lines from `servers.rs`.
//!
//! Nothing is recorded for the picture while a run proceeds, so sweeps pay nothing for it.

mod bands;
mod lines;
mod marks;
mod overlay;
mod scope;
mod servers;

use seedbed_base::inspect::StoredValue;
use seedbed_base::kv::Content;
use seedbed_checkers::history::{Completion, Function, Operation, Value};
use seedbed_cluster::recorder::StoryScope;
use seedbed_file::trace::TraceEvent;
use seedbed_file::{Scenario, words};
use seedbed_report::GeneratedValues;
use seedbed_sim::NodeId;
use seedbed_view::view::marks::Sign;
use seedbed_view::view::values::{Change, Datum, Lane, Palette, Request, ValuesView, When};

use self::bands::{Band, Knowledge};
use self::overlay::Overlay;
use self::scope::Scope;
use self::servers::Servers;
use super::core::Core;
use super::evidence::{Recording, missed_update};
use super::plan::Plan;
use super::view_cache::ViewCache;
use super::{Session, sections};

/// The number of characters of a value that the picture keeps.
const VALUE_CHARS_MAX: usize = 120;

/// A picture that is being built. The first lanes of the view are the bands, in the same order.
struct Builder<'a> {
    run: &'a Recording<'a>,
    core: &'a Core,
    servers: Option<&'a Servers<'a>>,
    scope: Scope<'a>,
    bands: Vec<Band>,
    palette: Palette,
    generated: GeneratedValues,
    view: ValuesView,
}

/// Returns the picture of a finished run, or `None` if the run has no values to show.
pub(super) fn view(
    plan: &Plan,
    core: &Core,
    session: &Session,
    story: &StoryScope<'_>,
) -> Option<ValuesView> {
    let anomaly = sections::anomaly::find(plan, core, &mut ViewCache::default());
    let mut context = sections::run_context(plan, &core.lifecycle.history);
    context.anomaly = anomaly.as_ref();
    let timeline = session.timeline();
    let harms = timeline.harms(story.incidents);
    if let Some(mut own) = core.cluster.recorded_values(context, story) {
        let mut overlay = Overlay::new(&timeline, &mut own, None);
        overlay.add_faults();
        overlay.add_unmarked_harm(&harms);
        return Some(own);
    }
    let run = Recording::new(&plan.scenario, session)
        .filter(|run| plan.descriptor.replicates_keys || servers::harness(run).is_some())?;
    let mut scope = Scope::choose(&run, story)?;
    let servers = Servers::read(&run, (core, context), &scope);
    let bands = match &servers {
        Some(servers) => servers.bands(&scope),
        None if plan.descriptor.replicates_keys => bands::replay(&run, &mut scope),
        None => return None,
    };
    if bands.is_empty() {
        return None;
    }
    scope.add_statements(&run, &bands);
    let mut builder = Builder {
        run: &run,
        core,
        view: ValuesView {
            title: title(plan, &scope.keys, &bands),
            ..ValuesView::default()
        },
        servers: servers.as_ref(),
        scope,
        bands,
        palette: Palette::default(),
        generated: session.generated_values(),
    };
    builder.add_bands();
    builder.add_requests();
    match &servers {
        Some(servers) => builder.add_servers(servers),
        None => builder.add_lines(),
    }
    builder.add_notes();
    builder.add_losses(&harms);
    let mut overlay = Overlay::new(&timeline, &mut builder.view, Some(builder.scope.last));
    overlay.add_terms();
    overlay.add_chain_ends(&builder.bands);
    overlay.add_faults();
    overlay.add_harm(&harms);
    builder.view.trim_common_words();
    Some(builder.view)
}

/// Names the keys and, since no line shows it, what a leader waits for before it acknowledges.
fn title(plan: &Plan, keys: &[String], bands: &[Band]) -> String {
    let keys = words::list(keys.iter().map(|key| format!("“{key}”")));
    let awaited = |scenario: &Scenario| {
        (scenario.family())
            .guarantees()
            .awaited(scenario, plan.descriptor.leader, &plan.names)
    };
    // A rule that the scenario changes on the way is not true of the whole picture.
    let is_constant = |first: &String| {
        (1..=plan.scenario.changes.len())
            .all(|count| awaited(plan.scenario.configuration_after(count)).as_ref() == Some(first))
    };
    let mut states = bands.iter().flat_map(|band| &band.states);
    match awaited(&plan.scenario).filter(is_constant) {
        _ if states.any(|state| state.knowledge == Knowledge::Inferred) => {
            format!("Each node's value of {keys} · ? is inferred from its answers to clients")
        }
        Some(awaited) => format!("Each node's value of {keys} · writes wait for {awaited}"),
        None => format!("Each node's value of {keys}"),
    }
}

fn when(event: TraceEvent) -> When {
    When {
        event: event.event,
        at: event.at,
    }
}

impl Builder<'_> {
    /// Writes a value as a report does: a text in quotes, and a generated value by its number.
    fn text_of(&self, bytes: &[u8]) -> String {
        let plain = words::plain(bytes, VALUE_CHARS_MAX);
        match self.generated.number(&plain) {
            Some(number) => format!("value {number}"),
            None if plain.parse::<i64>().is_ok() || plain.starts_with(['(', '{']) => plain,
            None => format!("\"{plain}\""),
        }
    }

    fn set_text(&self, elements: &mut dyn Iterator<Item = &[u8]>) -> String {
        let all = Vec::from_iter(elements.map(|element| {
            let plain = words::plain(element, VALUE_CHARS_MAX);
            self.generated.number(&plain).unwrap_or(plain)
        }));
        words::plain(format!("[{}]", all.join(", ")).as_bytes(), VALUE_CHARS_MAX)
    }

    fn add_bands(&mut self) {
        let mut changes = Vec::new();
        for (lane, band) in self.bands.iter().enumerate() {
            self.view.lanes.push(Lane {
                name: self.run.scenario.name(band.node).to_owned(),
                key: (self.scope.keys.len() > 1).then(|| band.key.clone()),
                node: Some(band.node),
                is_band: true,
                is_group: false,
            });
            changes.extend(
                band.states
                    .iter()
                    .map(|state| (state.when, lane, state.stored.clone(), state.knowledge)),
            );
        }
        // Values get their colours in the order in which they first appear.
        changes.sort_by_key(|(when, ..)| *when);
        for (when, lane, stored, knowledge) in changes {
            let mut values = self.data_of(&stored);
            match knowledge {
                Knowledge::Read => {}
                Knowledge::Inferred => values[0].text.push('?'),
                Knowledge::Unknown => values = vec![Datum::colourless("unknown")],
            }
            self.view.changes.push(Change { lane, when, values });
        }
    }

    fn add_requests(&mut self) {
        for operation in self.scope.operations.clone() {
            let (verb, object) = self.describe(operation);
            let failure = match operation.completion() {
                // A design may allow a stale read, which is then no harm, but still worth seeing.
                Some(Completion::Ok(_)) => missed_update(&self.run.history, operation, &[])
                    .filter(|_| self.run.scenario.descriptor().makes_values.is_none())
                    .map(|_| Sign::Trouble.mark("old value")),
                completion => Some(marks::failure(completion)),
            };
            let request = Request {
                lane: self.actor(self.run.event(operation.invoked_by).node),
                begun: when(self.run.event(operation.invoked_by)),
                ended: when(self.run.reply(operation)),
                verb,
                object,
                is_result: operation.function == Function::Read,
                failure,
                verdict: None,
            };
            self.view.requests.push(request);
        }
    }

    /// Returns the two parts of an operation's label.
    fn describe(&mut self, operation: &Operation) -> (String, Datum) {
        let verb = match &operation.function {
            Function::Read if !operation.is_ok() => return ("reads".to_owned(), Datum::default()),
            Function::Read => {
                let returned = operation.returned().cloned();
                let shown = match self.servers {
                    Some(servers) => returned.map(|value| servers.in_story(value)),
                    None => returned,
                };
                let mut result = self.datum_of(shown.as_ref());
                if result.hue.is_none() {
                    "nothing".clone_into(&mut result.text);
                }
                return ("reads".to_owned(), result);
            }
            Function::Execute(statement) => {
                let words = match self.servers {
                    Some(servers) => servers.transaction_words(operation),
                    None => operation.show(statement),
                };
                return (String::new(), Datum::colourless(words));
            }
            Function::Write(_) => "writes".to_owned(),
            Function::Delete => "deletes".to_owned(),
            Function::CompareAndSet { expected, .. } => match expected {
                Some(old) => format!("if {}, writes", self.datum_of(Some(old)).text),
                None => "if free, writes".to_owned(),
            },
            Function::Add(amount) => format!("adds {amount}"),
            function => format!("{}s", function.name()),
        };
        (verb, self.written(operation))
    }

    /// Returns what an update carries to the replicas. The text is empty if that is not a value.
    fn written(&mut self, update: &Operation) -> Datum {
        match &update.function {
            Function::Write(value) | Function::Create(value) => self.datum_of(Some(value)),
            Function::CompareAndSet { new, .. } => self.datum_of(Some(new)),
            // An element has the colour of the first set or list that it changed.
            Function::Insert(element) | Function::Remove(element) | Function::Append(element) => {
                let first = self.bands.iter().flat_map(|band| band.changes_by(update));
                let stored = first
                    .min_by_key(|state| state.when)
                    .map(|state| state.stored.clone());
                let hue = stored.and_then(|stored| self.data_of(&stored)[0].hue);
                let text = self.text_of(element.to_string().as_bytes());
                Datum { text, hue }
            }
            _ => Datum::default(),
        }
    }

    /// Returns a stored value, or its siblings.
    fn data_of(&mut self, stored: &StoredValue) -> Vec<Datum> {
        let texts = match stored {
            StoredValue::Present(Content::Value(value)) => vec![self.text_of(value)],
            StoredValue::Present(Content::Number(number)) => vec![number.to_string()],
            StoredValue::Present(Content::Elements(all)) => {
                vec![self.set_text(&mut all.iter().map(|element| &element[..]))]
            }
            StoredValue::Present(Content::Siblings(all)) if !all.is_empty() => {
                all.iter().map(|sibling| self.text_of(sibling)).collect()
            }
            StoredValue::Deleted => return vec![Datum::colourless("deleted")],
            _ => return vec![Datum::colourless("nothing")],
        };
        texts
            .into_iter()
            .map(|text| self.palette.datum(text))
            .collect()
    }

    /// Returns a value of the history, written as on the bands.
    fn datum_of(&mut self, value: Option<&Value>) -> Datum {
        let Some(value) = value else {
            return Datum::colourless("nothing");
        };
        let mut states = self.bands.iter().flat_map(|band| &band.states);
        let Some(state) = states.find(|state| state.value.as_ref() == Some(value)) else {
            return self
                .palette
                .datum(self.text_of(value.to_string().as_bytes()));
        };
        let siblings = self.data_of(&state.stored.clone());
        Datum {
            hue: siblings[0].hue,
            text: Vec::from_iter(siblings.into_iter().map(|sibling| sibling.text)).join(" + "),
        }
    }

    /// Returns the lane of a client, and adds it if it is new.
    fn actor(&mut self, node: NodeId) -> usize {
        let known = self.lanes_of(node).next();
        known.unwrap_or_else(|| {
            self.view.lanes.push(Lane {
                name: self.run.scenario.name(node).to_owned(),
                key: None,
                node: Some(node),
                is_band: false,
                is_group: false,
            });
            self.view.lanes.len() - 1
        })
    }

    fn lanes_of(&self, node: NodeId) -> impl Iterator<Item = usize> + '_ {
        (0..self.view.lanes.len()).filter(move |lane| self.view.lanes[*lane].node == Some(node))
    }

    fn band_of(&self, node: NodeId, key: &str) -> Option<usize> {
        let mut bands = self.bands.iter();
        bands.position(|band| band.node == node && band.key == key)
    }
}
