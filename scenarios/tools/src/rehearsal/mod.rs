//! Rehearsals, which put a cluster through the usual failures.
//!
//! ```text
//!   cluster ──► a scenario for each failure ──► × (unchanged, each likely change) × seeds
//!                                                        │
//!                                                        ▼
//!                                  ranges of four figures, and the change that helps most
//! ```
//!
//! Each variant is a design of a [comparison](crate::compare), so all run at the same seeds. A
//! change is recommended only if its reruns show that it helps. The caller supplies the threads.

mod failures;
mod result;
mod text;

use seedbed_profiles::Profile;
use seedbed_sim::{Instant, Seed, Span};
use toml_edit::Value;

use crate::bounds::{self, Subject};
use crate::compare::{self, Design, Setting};
use crate::file::profile::System;
use crate::file::{self, Protocols, ScenarioErrors};
use crate::history::History;
use crate::measures;
use crate::session::{self, Keep};
use crate::sweep::Seeds;
use failures::Timeline;

pub use failures::FAILURES;
pub use result::Findings;

/// The least time for which a failure lasts by default.
const LENGTH_MIN: Span = Span::from_secs(5);

/// The figures of a run, each with its title, its unit and the measure that it stands for. The first
/// four are shown, and the last only as the cost of a change.
const FIGURES: [(&str, &str, &str); 5] = [
    ("write outage", "ns", "longest-outage"),
    ("writes lost", "", "acknowledged-writes-lost"),
    ("stale reads", "", "stale-reads"),
    ("two leaders", "ns", "two-leaders"),
    ("write latency", "ns", "latency-p50"),
];

/// An error that prevents a rehearsal.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RehearsalError {
    /// The scenario is invalid.
    #[error(transparent)]
    Invalid(#[from] ScenarioErrors),
    /// The input is not a cluster that can be rehearsed.
    #[error("{0}")]
    Unsuitable(String),
}

/// The scenarios of a rehearsal.
pub struct Rehearsal {
    title: String,
    timeline: Timeline,
    settings: Vec<(&'static str, Vec<String>)>,
    caveats: Vec<String>,
    changes: Vec<Change>,
    /// Each failure, with the unchanged design followed by one for each change.
    rows: Vec<(&'static str, Vec<Design>)>,
    /// The failures that are left out, with the reasons.
    skipped: Vec<(&'static str, String)>,
}

struct Change {
    assignments: Vec<String>,
    risk: Option<String>,
}

/// The figures of one run, or the reason why it has none.
#[derive(Clone, Debug)]
pub struct Figures(Result<[Option<u64>; 5], String>);

/// Returns a scenario for the cluster that configuration files describe. `files` holds their paths
/// and contents. Without `like`, the system is recognised from them.
///
/// # Errors
/// Returns an error if the system is unknown or ambiguous.
pub fn cluster_of(
    like: Option<&str>,
    files: &[(String, String)],
) -> Result<String, RehearsalError> {
    let found = Vec::from_iter(
        files
            .iter()
            .filter_map(|it| Profile::recognise(&it.0, &it.1)),
    );
    let recognised = || {
        found
            .iter()
            .find(|it| found.iter().all(|other| it.includes(other)))
            .cloned()
    };
    let profile = like.map_or_else(recognised, Profile::find).ok_or_else(|| {
        let names = file::alternatives(Profile::names());
        RehearsalError::Unsuitable(format!(
            "the files do not point to one system; expected --like with {names}"
        ))
    })?;
    let mut config = seedbed_profiles::Config::new(profile.clone());
    for (path, text) in files {
        // The scenario's reader reports any error.
        config.add_file(path, text).ok();
    }
    let members = profile
        .settings()
        .find(|it| it.name == "members")
        .map(|it| config.value(it));
    Ok(format!(
        "schema = 1\ntitle = \"{}\"\nduration = \"1s\"\n\n[cluster]\nlike = \"{}\"\nreplicas = {}\n\
         config_files = {}\n\n[network]\ndelay = \"1ms\"\n",
        profile.system(),
        profile.name(),
        members.as_deref().filter(|it| *it != "0").unwrap_or("3"),
        Value::from_iter(files.iter().map(|it| &it.0)),
    ))
}

impl Rehearsal {
    /// Prepares the failures for the cluster and network of the scenario `text`. A client writes
    /// after each `pause`. Each failure lasts for `length`, or by default until a failover is over.
    ///
    /// # Errors
    /// Returns an error if the scenario is invalid, or has no replicated keys.
    pub fn new(
        protocols: Protocols,
        name: &str,
        text: &str,
        pause: Span,
        length: Option<Span>,
    ) -> Result<Self, RehearsalError> {
        let scenario = file::parse_among(protocols, name, text)?;
        if !scenario.descriptor().replicates_keys || scenario.replicas.len() < 2 {
            return Err(RehearsalError::Unsuitable(format!(
                "{name} can't be rehearsed; expected keys on at least two replicas"
            )));
        }
        let system = System::of(protocols, text);
        let failover = system.as_ref().map_or(0, |it| it.expansion.failover_millis);
        let timeline = Timeline::new(pause, Span::from_millis(failover).max(LENGTH_MIN), length);
        let mut rehearsal = Self {
            title: scenario.title.clone(),
            settings: system.iter().flat_map(System::listing).collect(),
            caveats: scenario.caveats(),
            timeline,
            changes: Vec::new(),
            rows: Vec::new(),
            skipped: Vec::new(),
        };
        let text = file::standalone(protocols, text, &scenario);
        let empty_restart = system
            .as_ref()
            .and_then(|it| it.config.profile().empty_restart());
        for failure in FAILURES {
            if let Some(why) = empty_restart.filter(|_| failure == failures::EMPTY) {
                rehearsal.skipped.push((failure, why.to_owned()));
                continue;
            }
            let text = timeline.scenario(failure, &text, &scenario);
            let scenario = file::parse_among(protocols, &format!("{name} with {failure}"), &text)?;
            rehearsal.rows.push((
                failure,
                vec![Design {
                    chosen: Vec::new(),
                    text,
                    scenario,
                }],
            ));
        }
        if let Some(system) = system {
            for change in system.expansion.changes {
                let assignments = change
                    .assignments
                    .iter()
                    .map(|it| format!("config.{it}"))
                    .collect();
                rehearsal.add(
                    protocols,
                    Change {
                        assignments,
                        risk: change.risk,
                    },
                );
            }
        } else {
            for (setting, value) in scenario
                .descriptor()
                .other_designs
                .iter()
                .copied()
                .flatten()
            {
                rehearsal.add(
                    protocols,
                    Change {
                        assignments: vec![format!("{setting}={value}")],
                        risk: None,
                    },
                );
            }
        }
        Ok(rehearsal)
    }

    /// Adds a change, unless it does not apply to this cluster or repeats another design.
    fn add(&mut self, protocols: Protocols, change: Change) {
        let parse = |it: &String| it.parse().expect("a change is an assignment");
        let settings: Vec<Setting> = change.assignments.iter().map(parse).collect();
        let changed = self.rows.iter().map(|(failure, designs)| {
            let new =
                compare::changed_among(protocols, failure, &designs[0].text, &settings).ok()?;
            designs
                .iter()
                .all(|it| it.scenario != new.scenario)
                .then_some(new)
        });
        if let Some(changed) = changed.collect::<Option<Vec<_>>>() {
            self.rows
                .iter_mut()
                .zip(changed)
                .for_each(|(row, design)| row.1.push(design));
            self.changes.push(change);
        }
    }

    /// Returns the scenario file of a failure. It refers to no other file.
    ///
    /// # Errors
    /// Returns the reason why the failure is left out.
    pub fn scenario(&self, failure: &str) -> Result<&str, &str> {
        let row = self.rows.iter().find(|it| it.0 == failure);
        let why = self
            .skipped
            .iter()
            .find(|it| it.0 == failure)
            .map_or("it is unknown", |it| &it.1);
        row.map(|it| &*it.1[0].text).ok_or(why)
    }

    /// Returns the number of runs.
    pub fn run_count(&self, seeds: Seeds) -> usize {
        self.rows.len() * (self.changes.len() + 1) * seeds.count() as usize
    }

    /// Performs one of the runs, which are ordered by failure, design and seed.
    pub fn run(&self, seeds: Seeds, index: usize) -> Figures {
        let (design, seed) = (
            index / seeds.count() as usize,
            seeds.from + index as u64 % seeds.count(),
        );
        let design = self
            .rows
            .iter()
            .flat_map(|it| &it.1)
            .nth(design)
            .expect("the run exists");
        Figures(
            self.measure(design, seed)
                .map_err(|why| format!("at seed {seed}, {why}")),
        )
    }

    fn measure(
        &self,
        Design { scenario, .. }: &Design,
        seed: u64,
    ) -> Result<[Option<u64>; 5], String> {
        if scenario.why_withheld("all").is_some() {
            return Ok([None; 5]);
        }
        let mut run = session::open(&self.title, scenario.clone(), Seed(seed), Keep::Digest);
        run.run_to_end();
        let ask = |index: usize, subject| {
            (
                bounds::find(FIGURES[index].2).expect("it is in the catalog"),
                subject,
            )
        };
        let writer = Subject::Operations {
            function: None,
            load: Some(failures::WRITER.to_owned()),
        };
        let measured =
            run.measure(&[ask(1, Subject::Run), ask(3, Subject::Run), ask(4, writer)])?;
        let history = run.history();
        let outage = self
            .write_outage(&history)
            .ok_or("no write succeeded before the failure; `client_timeout` may be too short")?;
        let outage = scenario
            .why_unmeasured(FIGURES[0].2)
            .is_none()
            .then_some(outage.as_nanos());
        let stale = measures::staleness(&history).map(|it| it.stale);
        Ok([outage, measured[0], stale, measured[1], measured[2]])
    }

    /// Returns the longest time between two of the writer's acknowledgements, less the usual time.
    /// The outage of all clients would be hidden by writes that an isolated leader accepts.
    fn write_outage(&self, history: &History) -> Option<Span> {
        let writes = history
            .operations()
            .filter(|it| &*it.load == failures::WRITER && it.is_ok());
        let mut times = Vec::from_iter(
            writes.filter_map(|it| Some(it.completed.as_ref()?.at.since(Instant::ZERO))),
        );
        let before = times
            .partition_point(|it| *it < self.timeline.start)
            .checked_sub(1)?;
        times.push(self.timeline.end);
        let gaps = Vec::from_iter(times.windows(2).map(|it| it[1].saturating_sub(it[0])));
        let usual = *gaps[..before].iter().min()?;
        let longest = *gaps[before..].iter().max()?;
        Some(if longest > usual + usual {
            longest.saturating_sub(usual)
        } else {
            Span::ZERO
        })
    }
}
