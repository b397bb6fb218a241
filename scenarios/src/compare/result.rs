//! What a comparison found.

use serde::Serialize;

use super::interval::interval;
use super::measured::{Better, Compared, Ran, compared, run};
use super::{Chosen, Design, letter, text};
use crate::bounds::{Subject, Unit};
use crate::measures::grouped;
use crate::sweep::Seeds;

/// The version of the JSON form.
const SCHEMA: u32 = 1;

/// Where fewer seeds differ, nothing is said to be better or worse. If chance alone decided which of two designs came off worse at a
/// seed, five of five would fall to the same side in one of 16 comparisons, six of six in one of 32 (the sign test).
pub const DIFFERING_MIN: u64 = 6;

/// With fewer seeds than this, intervals are rough.
const SEEDS_FEW: u64 = 20;

/// A difference of less than so many parts of the first design's number makes none: numbers are told with three digits, and it
/// would show in none of them.
const PARTS_THAT_COUNT: f64 = 1_000.0;

/// Nor does a time of an operation that differs by less than this: no client's clock would tell the two apart.
const LATENCY_NEGLIGIBLE_NS: f64 = 1e3;

/// Nor any other time, of an outage, of a lag, of a start, that differs by less than this: what lasts for so short a time is over
/// before a single operation is.
const TIME_NEGLIGIBLE_NS: f64 = 1e6;

/// What a comparison found.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison {
    /// The version of this form: 1.
    pub schema: u32,
    /// The scenario's name in the catalog, or its file.
    pub scenario: String,
    /// The seeds at which every design was run.
    pub seeds: Seeds,
    /// The designs; the others are compared with the first.
    pub designs: Vec<DesignReport>,
    /// What was measured. Measures that no run has are left out.
    pub measures: Vec<Measure>,
    /// What a reader should know before trusting the numbers.
    pub warnings: Vec<String>,
}

/// A design.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DesignReport {
    /// The letter that stands for it.
    pub letter: char,
    /// What was changed in the scenario's file; nothing where it is as it is.
    pub settings: Vec<Chosen>,
    /// At how many seeds its run broke off. They count for nothing.
    pub broke_off: u64,
}

/// What a measure is of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Of {
    /// A number of a run, by its name among the measures that scenarios can bound.
    Measure {
        /// Its name: `latency-p99`.
        name: String,
        /// The operations that it is of: `write`; null where it is of all of them, of a replica, or of the run.
        operation: Option<String>,
        /// The replica that it is of; left out where it is of none.
        #[serde(skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        /// The load whose operations alone it is of; left out where it is of none.
        #[serde(skip_serializing_if = "Option::is_none")]
        load: Option<String>,
    },
    /// The share of runs in which a guarantee falls, by the name of its checker.
    Falls(String),
}

/// One measure of all designs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Measure {
    /// What people call it.
    pub title: String,
    /// What it is of.
    pub of: Of,
    /// What its numbers count: `ns`, `bytes`, `ones`, or `share` (from 0 to 1).
    pub unit: &'static str,
    /// Which way is better.
    pub better: Better,
    /// In the order of the designs.
    pub designs: Vec<MeasureReport>,
}

/// One measure of one design.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct MeasureReport {
    /// In how many runs it could be measured.
    pub runs: u64,
    /// Its mean over these; null where there are none.
    pub mean: Option<f64>,
    /// How it differs from the first design's; null for that itself, and where no seed has both.
    pub difference: Option<Difference>,
}

/// How much more a design has than the first, at the same seeds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Difference {
    /// On average.
    pub mean: f64,
    /// The lower end of its 95 % interval.
    pub low: f64,
    /// The upper end.
    pub high: f64,
    /// At how many seeds both have the number.
    pub seeds: u64,
    /// At how many of them the numbers differ.
    pub differing: u64,
    /// A difference up to this, to either side, is as good as none.
    pub negligible: f64,
    /// What can be said of it.
    pub finding: Finding,
}

/// What can be said of a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finding {
    /// It is better than the first.
    Better,
    /// It is worse.
    Worse,
    /// It is the same: at every seed, or but for a difference that is negligible.
    Same,
    /// These seeds don't prove a difference that matters.
    Open,
}

impl Comparison {
    /// Runs every design at every seed, one after the other, and compares.
    pub fn of(scenario: &str, seeds: Seeds, designs: &[Design]) -> Self {
        let runs = |design| {
            (seeds.from..seeds.to)
                .map(|seed| run(scenario, design, seed))
                .collect()
        };
        let ran: Vec<Vec<Ran>> = designs.iter().map(runs).collect();
        Self::new(scenario, seeds, designs, &ran)
    }

    /// Compares what came of designs, for each a list with every seed's run in their order.
    ///
    /// # Panics
    /// When a list has not as many runs as there are seeds.
    pub fn new(scenario: &str, seeds: Seeds, designs: &[Design], ran: &[Vec<Ran>]) -> Self {
        assert_eq!(designs.len(), ran.len(), "every design was run");
        assert!(ran.iter().all(|runs| runs.len() as u64 == seeds.count()));
        let measured: Vec<Vec<Compared>> =
            designs.iter().map(|it| compared(&it.scenario)).collect();
        let numbers = all_of(&measured).into_iter().map(|compared| {
            let places = measured.iter();
            let places = places.map(|own| own.iter().position(|it| it.is_of_the_same(compared)));
            let places: Vec<Option<usize>> = places.collect();
            let taken = |design: usize, run: &Ran| *run.numbers.get(places[design]?)?;
            Measure::new(Title::of(compared), ran, taken)
        });
        let guarantees = guarantees(ran);
        let falls = guarantees.iter().map(|name| {
            let fell = |_: usize, run: &Ran| {
                let verdict = run.fell.iter().find(|(it, _)| it == name);
                verdict.and_then(|(_, fell)| *fell).map(u64::from)
            };
            Measure::new(Title::falls(name), ran, fell)
        });
        let is_there = |measure: &Measure| measure.designs.iter().any(|it| it.runs > 0);
        let mut comparison = Self {
            schema: SCHEMA,
            scenario: scenario.to_owned(),
            seeds,
            designs: designs
                .iter()
                .zip(ran)
                .enumerate()
                .map(|(index, (design, runs))| DesignReport {
                    letter: letter(index),
                    settings: design.chosen.clone(),
                    broke_off: runs.iter().filter(|it| it.broke_off.is_some()).count() as u64,
                })
                .collect(),
            measures: numbers.chain(falls).filter(is_there).collect(),
            warnings: Vec::new(),
        };
        comparison.warn(ran);
        comparison
    }

    fn warn(&mut self, ran: &[Vec<Ran>]) {
        let mut warnings = Vec::new();
        if self.seeds.count() < SEEDS_FEW {
            warnings.push(format!(
                "only {}: intervals are rough, and rare events may not show",
                match self.seeds.count() {
                    1 => "one seed".to_owned(),
                    count => format!("{count} seeds"),
                }
            ));
        }
        for (design, runs) in self.designs.iter().zip(ran) {
            let broken = runs.iter().zip(self.seeds.from..);
            let mut broken = broken.filter_map(|(run, seed)| Some((seed, run.broke_off.as_ref()?)));
            if let Some((seed, why)) = broken.next() {
                let letter = design.letter;
                warnings.push(match design.broke_off {
                    1 => format!("{letter} aborted at seed {seed}: {why}"),
                    count => format!("{letter} aborted at {count} seeds, first at {seed}: {why}"),
                });
            }
        }
        for (design, runs) in self.designs.iter().zip(ran) {
            let never_begun: u64 = runs.iter().map(|it| it.never_begun).sum();
            let of_runs = runs.iter().filter(|it| it.never_begun > 0).count();
            if never_begun > 0 {
                warnings.push(format!(
                    "{}: {} operations never began, in {of_runs} of {} runs: they were still waiting for a free client \
                     at the end. They count as unserved, and latencies leave them out",
                    design.letter,
                    grouped(never_begun),
                    runs.len()
                ));
            }
        }
        for measure in &self.measures {
            for (design, report) in self.designs.iter().zip(&measure.designs) {
                let whole = self.seeds.count() - design.broke_off;
                if (1..whole).contains(&report.runs) {
                    warnings.push(format!(
                        "{}: design {} has a value at only {} of {whole} seeds",
                        measure.title, design.letter, report.runs
                    ));
                }
            }
        }
        self.warnings = warnings;
    }

    /// Whether every run came to its end.
    pub fn is_whole(&self) -> bool {
        self.designs.iter().all(|design| design.broke_off == 0)
    }

    /// As one line of JSON, without a line end.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a comparison holds only numbers, strings and lists")
    }

    /// For people: at most 80 columns, no colours, ends with a line end.
    pub fn to_text(&self) -> String {
        text::render(self)
    }
}

/// All that is measured of any design, in the order in which it is first met.
fn all_of(measured: &[Vec<Compared>]) -> Vec<&Compared> {
    let mut all: Vec<&Compared> = Vec::new();
    for one in measured.iter().flatten() {
        if !all.iter().any(|it| it.is_of_the_same(one)) {
            all.push(one);
        }
    }
    all
}

/// All that any run was judged by, in the order in which it was first met.
fn guarantees(ran: &[Vec<Ran>]) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for (name, _) in ran.iter().flatten().flat_map(|run| &run.fell) {
        if !names.contains(name) {
            names.push(name.clone());
        }
    }
    names
}

/// What a measure is, before it is taken.
struct Title {
    title: String,
    of: Of,
    unit: &'static str,
    /// What a whole number of it is in its unit.
    scale: f64,
    better: Better,
    /// Up to so much, in whole numbers, is as good as nothing.
    negligible: f64,
}

impl Title {
    fn of(compared: &Compared) -> Self {
        let name = compared.entry.name;
        let (unit, scale) = match compared.entry.unit {
            Unit::Count => ("ones", 1.0),
            Unit::Bytes => ("bytes", 1.0),
            Unit::Time => ("ns", 1.0),
            // Only what is a share of something is called so; the others are so many for each.
            Unit::Ratio if SHARES.contains(&name) => ("share", 1e-3),
            Unit::Ratio => ("ones", 1e-3),
        };
        let (mut operation, mut node, mut load) = (None, None, None);
        match &compared.subject {
            Subject::Run => {}
            Subject::Replica(name) => node = Some(name.clone()),
            Subject::Operations { function, load: of } => {
                operation = function.map(str::to_owned);
                load.clone_from(of);
            }
        }
        let is_of_operations =
            matches!(compared.subject, Subject::Operations { .. }) || name == "stalest-read-time";
        Self {
            title: compared.title.clone(),
            of: Of::Measure {
                name: name.to_owned(),
                operation,
                node,
                load,
            },
            unit,
            scale,
            better: compared.better,
            negligible: match compared.entry.unit {
                Unit::Time if is_of_operations => LATENCY_NEGLIGIBLE_NS,
                Unit::Time => TIME_NEGLIGIBLE_NS,
                Unit::Count | Unit::Bytes | Unit::Ratio => 0.0,
            },
        }
    }

    fn falls(guarantee: &str) -> Self {
        Self {
            title: format!("{guarantee} violations"),
            of: Of::Falls(guarantee.to_owned()),
            unit: "share",
            scale: 1.0,
            better: Better::Less,
            negligible: 0.0,
        }
    }
}

/// The measures that are a share of something.
const SHARES: &[&str] = &["stale-reads", "bloom-false-positives", "fill"];

impl Measure {
    /// `number` takes it of a run of a design.
    fn new(title: Title, ran: &[Vec<Ran>], number: impl Fn(usize, &Ran) -> Option<u64>) -> Self {
        let of_design = |(design, runs): (usize, &Vec<Ran>)| {
            let numbers = runs.iter().map(|run| number(design, run));
            numbers.collect()
        };
        let numbers = ran.iter().enumerate().map(of_design);
        let numbers: Vec<Vec<Option<u64>>> = numbers.collect();
        let designs = numbers.iter().enumerate().map(|(index, own)| {
            let (runs, sum) = own
                .iter()
                .flatten()
                .fold((0_u64, 0_u128), |(runs, sum), it| {
                    (runs + 1, sum + u128::from(*it))
                });
            // The same for all designs, so that those which are alike are told alike.
            let stream = format!("compare/{}", title.title);
            let difference = (index > 0)
                .then(|| Difference::new(&numbers[0], own, &title, &stream))
                .flatten();
            MeasureReport {
                runs,
                mean: (runs > 0).then(|| sum as f64 * title.scale / runs as f64),
                difference,
            }
        });
        let designs = designs.collect();
        Self {
            title: title.title,
            of: title.of,
            unit: title.unit,
            better: title.better,
            designs,
        }
    }

    /// Whether all designs have the same, or as good as that.
    pub(crate) fn is_same(&self) -> bool {
        let others = &self.designs[1..];
        let is_same = |it: &MeasureReport| {
            it.runs == self.designs[0].runs
                && it.difference.is_some_and(|it| it.finding == Finding::Same)
        };
        others.iter().all(is_same)
    }
}

impl Difference {
    fn new(
        first: &[Option<u64>],
        own: &[Option<u64>],
        title: &Title,
        stream: &str,
    ) -> Option<Self> {
        let pairs = first.iter().zip(own);
        let pairs = pairs.filter_map(|(first, own)| Some((i128::from((*first)?), (*own)?)));
        let pairs: Vec<(i128, u64)> = pairs.collect();
        let first: i128 = pairs.iter().map(|(first, _)| first).sum();
        let first = first as f64 / pairs.len().max(1) as f64;
        let negligible = title.negligible.max(first / PARTS_THAT_COUNT);
        // No measure comes near the ends of the range; what did would be held there.
        let more = pairs.into_iter().map(|(first, own)| {
            let more = i128::from(own) - first;
            more.clamp(i64::MIN.into(), i64::MAX.into()) as i64
        });
        let more: Vec<i64> = more.collect();
        if more.is_empty() {
            return None;
        }
        let differing = more.iter().filter(|it| **it != 0).count() as u64;
        let (low, high) = interval(&more, stream);
        let sum: i128 = more.iter().map(|it| i128::from(*it)).sum();
        let finding = match title.better {
            _ if low >= -negligible && high <= negligible => Finding::Same,
            _ if differing < DIFFERING_MIN => Finding::Open,
            _ if low <= negligible && high >= -negligible => Finding::Open,
            Better::Less if high < 0.0 => Finding::Better,
            Better::More if low > 0.0 => Finding::Better,
            _ => Finding::Worse,
        };
        Some(Self {
            mean: sum as f64 * title.scale / more.len() as f64,
            low: low * title.scale,
            high: high * title.scale,
            seeds: more.len() as u64,
            differing,
            negligible: negligible * title.scale,
            finding,
        })
    }
}
