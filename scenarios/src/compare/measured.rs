//! What is compared, and how it is taken of a run.

use std::panic::{AssertUnwindSafe, catch_unwind};

use seedbed_sim::Seed;
use serde::Serialize;

use super::Design;
use crate::bounds::{self, MeasureEntry, Measured, Subject};
use crate::file::Scenario;
use crate::session::{self, Keep};

/// Which way is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Better {
    /// The less, the better.
    Less,
    /// The more, the better.
    More,
}

/// A measure that is compared.
#[derive(Clone, Debug)]
pub(super) struct Compared {
    /// What it is called.
    pub(super) title: String,
    pub(super) entry: &'static MeasureEntry,
    pub(super) subject: Subject,
    pub(super) better: Better,
}

/// What a person chooses by, whatever the scenario is: first what is lost, then who is served, how soon, how fresh, and at what
/// cost. Each has its title, its name in [`bounds::CATALOG`], and the operations that it is of.
const ALWAYS: &[(&str, &str, Option<&str>)] = &[
    ("lost writes", "acknowledged-writes-lost", None),
    ("words kept", "words-kept", None),
    ("words together", "words-together", None),
    ("unserved operations", "unserved-operations", None),
    ("served operations", "operations", None),
    ("longest outage", "longest-outage", None),
    ("write latency, p50", "latency-p50", WRITE),
    ("write latency, p99", "latency-p99", WRITE),
    ("write latency, max", "latency-max", WRITE),
    ("read latency, p50", "latency-p50", READ),
    ("read latency, p99", "latency-p99", READ),
    ("read latency, max", "latency-max", READ),
    ("stale reads", "stale-reads", None),
    ("stalest read, versions", "stalest-read-versions", None),
    ("stalest read, time", "stalest-read-time", None),
    ("replicas apart, longest", "longest-time-apart", None),
    ("messages/operation", "messages-per-operation", None),
    ("bytes/operation", "sent-bytes-per-operation", None),
];

const WRITE: Option<&str> = Some("write");
const READ: Option<&str> = Some("read");

/// The measures of which more is better. All others are of what goes wrong, or of what something costs.
const THE_MORE_THE_BETTER: &[&str] = &[
    "operations",
    "words-kept",
    "words-together",
    "failover-writes-parked",
    "bloom-useful",
    "fill",
];

/// What is measured of a scenario: what always is, and what its own `[[expect]]` bound.
pub(super) fn compared(scenario: &Scenario) -> Vec<Compared> {
    let mut all: Vec<Compared> = Vec::new();
    for (title, measure, function) in ALWAYS {
        let entry = find(measure);
        let subject = match entry.of {
            Measured::Operations(_) => Subject::Operations {
                function: *function,
                load: None,
            },
            _ => Subject::Run,
        };
        all.push(Compared::new((*title).to_owned(), entry, subject));
    }
    for bound in &scenario.bounds {
        let other = bound.times_that_of.clone().map(Subject::Replica);
        for subject in std::iter::once(bound.subject.clone()).chain(other) {
            let entry = bound.entry();
            let title = format!("{}{subject}", entry.name.replace('-', " "));
            let asked = Compared::new(title, entry, subject);
            if !all.iter().any(|it| it.is_of_the_same(&asked)) {
                all.push(asked);
            }
        }
    }
    all
}

fn find(measure: &str) -> &'static MeasureEntry {
    bounds::find(measure).expect("what is compared is in the catalog of measures")
}

impl Compared {
    fn new(title: String, entry: &'static MeasureEntry, subject: Subject) -> Self {
        let better = match THE_MORE_THE_BETTER.contains(&entry.name) {
            true => Better::More,
            false => Better::Less,
        };
        Self {
            title,
            entry,
            subject,
            better,
        }
    }

    /// Whether both are one measure, whatever it is called.
    pub(super) fn is_of_the_same(&self, other: &Self) -> bool {
        self.entry.name == other.entry.name && self.subject == other.subject
    }
}

/// What came of one design at one seed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ran {
    /// What was measured, in the order in which its scenario is [`compared`]; `None` where there was nothing to measure.
    pub(super) numbers: Vec<Option<u64>>,
    /// How many operations never began.
    pub(super) never_begun: u64,
    /// Whether each guarantee fell, by its name; `None` where it could not be judged.
    pub(super) fell: Vec<(String, Option<bool>)>,
    /// Why the run broke off, if it did. Then nothing was measured.
    pub(super) broke_off: Option<String>,
}

/// Runs a design at a seed. `name` is the scenario's.
pub fn run(name: &str, design: &Design, seed: u64) -> Ran {
    // A panic of a program in the world ends its run; one of Seedbed itself is told in the same way.
    let ran = catch_unwind(AssertUnwindSafe(|| run_unguarded(name, design, seed)));
    ran.unwrap_or_else(|_| broken_off("Seedbed has a bug and panicked".to_owned()))
}

fn run_unguarded(name: &str, design: &Design, seed: u64) -> Ran {
    let scenario = design.scenario.clone();
    let mut session = session::open(name, scenario, Seed(seed), Keep::Digest);
    session.run_to_end();
    let compared = compared(&design.scenario).into_iter();
    let mut asked: Vec<_> = compared.map(|it| (it.entry, it.subject)).collect();
    asked.push((find("operations-never-begun"), Subject::Run));
    match session.measure(&asked) {
        Err(why) => broken_off(why),
        Ok(mut numbers) => {
            let verdicts = session.outcome().verdicts.into_iter();
            Ran {
                never_begun: numbers.pop().flatten().unwrap_or_default(),
                numbers,
                fell: verdicts
                    .map(|it| (it.check, it.holds.map(|holds| !holds)))
                    .collect(),
                broke_off: None,
            }
        }
    }
}

fn broken_off(why: String) -> Ran {
    Ran {
        broke_off: Some(why),
        ..Ran::default()
    }
}
