//! Sums up the runs of a rehearsal, and chooses the change that helps most.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{FIGURES, Figures, Rehearsal};
use crate::sweep::Seeds;

/// The indices of [`FIGURES`] by importance: losses, outage, stale reads, two leaders.
const PRIORITY: [usize; 4] = [1, 0, 2, 3];

/// The result of a rehearsal.
#[derive(Clone, Debug, Serialize)]
pub struct Findings {
    schema: u32,
    pub(super) title: String,
    pub(super) seeds: Seeds,
    pub(super) conditions: String,
    pub(super) failures: Vec<Row>,
    pub(super) skipped: BTreeMap<&'static str, String>,
    pub(super) settings: BTreeMap<&'static str, Vec<String>>,
    pub(super) caveats: Vec<String>,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Row {
    pub(super) failure: &'static str,
    /// The figures by title. One is `None` unless every seed has it.
    pub(super) figures: BTreeMap<&'static str, Option<Range>>,
    pub(super) command: String,
    pub(super) advice: Option<Advice>,
    /// The other changes that reduce the same figure, the most helpful first.
    pub(super) alternatives: Vec<Advice>,
}

#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Range {
    pub(super) min: u64,
    pub(super) max: u64,
    pub(super) unit: &'static str,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Advice {
    pub(super) set: Vec<String>,
    pub(super) gains: Vec<Shift>,
    pub(super) costs: Vec<Shift>,
    pub(super) risk: Option<String>,
}

/// A clear difference that a change makes to the mean of a figure.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Shift {
    pub(super) failure: &'static str,
    pub(super) figure: &'static str,
    pub(super) unit: &'static str,
    pub(super) from: f64,
    pub(super) to: f64,
}

/// The runs, by failure, design and seed.
struct Runs<'a> {
    rehearsal: &'a Rehearsal,
    by_design: Vec<&'a [Figures]>,
}

impl Rehearsal {
    /// Sums up all the [runs](Self::run). `command` is the shell command of this rehearsal.
    pub fn findings(&self, seeds: Seeds, figures: &[Figures], command: &str) -> Findings {
        let runs = Runs {
            rehearsal: self,
            by_design: figures.chunks(seeds.count() as usize).collect(),
        };
        let row = |index: usize| {
            let failure = self.rows[index].0;
            let range = |figure: usize| {
                let values = runs.values(index, 0, figure)?;
                Some(Range {
                    min: *values.iter().min()?,
                    max: *values.iter().max()?,
                    unit: FIGURES[figure].1,
                })
            };
            let harm = |run: &Figures| {
                run.0
                    .as_ref()
                    .map(|it| PRIORITY.map(|figure| it[figure]))
                    .map_err(|_| ())
            };
            let worst = runs
                .of(index, 0)
                .iter()
                .zip(seeds.from..seeds.to)
                .max_by_key(|it| harm(it.0));
            let mut advice = runs
                .helpful(index)
                .into_iter()
                .map(|it| runs.advice(index, it));
            Row {
                failure,
                figures: (0..FIGURES.len())
                    .map(|it| (FIGURES[it].0, range(it)))
                    .collect(),
                command: format!(
                    "{command} --open {failure} --seed {}",
                    worst.map_or(seeds.from, |it| it.1)
                ),
                advice: advice.next(),
                alternatives: advice.collect(),
            }
        };
        let aborted = self
            .rows
            .iter()
            .enumerate()
            .filter_map(|(index, (failure, _))| {
                let why = runs
                    .of(index, 0)
                    .iter()
                    .find_map(|it| it.0.as_ref().err())?;
                Some(format!("{failure} has no figures: {why}"))
            });
        let timeline = self.timeline;
        Findings {
            schema: 1,
            title: self.title.clone(),
            seeds,
            conditions: format!(
                "{} replicas. Each failure lasts {}, and is watched for {}. Clients pause {} between operations, so a shorter outage shows as 0.",
                self.rows[0].1[0].scenario.replicas.len(),
                timeline.length,
                timeline.end.saturating_sub(timeline.start),
                timeline.pause,
            ),
            failures: (0..self.rows.len()).map(row).collect(),
            skipped: self.skipped.iter().cloned().collect(),
            settings: self.settings.iter().cloned().collect(),
            caveats: aborted.chain(self.caveats.iter().cloned()).collect(),
        }
    }
}

impl Findings {
    /// Returns whether every failure that was run has all its figures.
    pub fn is_complete(&self) -> bool {
        self.failures
            .iter()
            .flat_map(|it| it.figures.values())
            .all(Option::is_some)
    }

    /// Returns the findings as one line of JSON.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("findings hold only numbers, strings and lists")
    }
}

impl Runs<'_> {
    fn of(&self, row: usize, design: usize) -> &[Figures] {
        self.by_design[row * (self.rehearsal.changes.len() + 1) + design]
    }

    fn values(&self, row: usize, design: usize, figure: usize) -> Option<Vec<u64>> {
        self.of(row, design)
            .iter()
            .map(|it| it.0.as_ref().ok()?[figure])
            .collect()
    }

    /// Returns the difference if it is at least a fifth, and has its sign at three seeds in four. Any
    /// harm that the unchanged design never has counts too.
    fn shift(&self, row: usize, design: usize, figure: usize) -> Option<Shift> {
        let (old, new) = (
            self.values(row, 0, figure)?,
            self.values(row, design, figure)?,
        );
        let [from, to] =
            [&old, &new].map(|it| it.iter().map(|it| *it as f64).sum::<f64>() / it.len() as f64);
        let agreeing = old
            .iter()
            .zip(&new)
            .filter(|(a, b)| a.cmp(b) == from.total_cmp(&to))
            .count();
        let is_clear =
            (from - to).abs() > from / 5.0 && (from == 0.0 || 4 * agreeing >= 3 * old.len());
        let (figure, unit, _) = FIGURES[figure];
        is_clear.then_some(Shift {
            failure: self.rehearsal.rows[row].0,
            figure,
            unit,
            from,
            to,
        })
    }

    /// Finds the most important figure that can be reduced, and returns the designs that reduce it,
    /// best first. They must not worsen a more important figure, or lack one that the unchanged
    /// design has.
    fn helpful(&self, row: usize) -> Vec<usize> {
        let (changes, rows) = (&self.rehearsal.changes, 0..self.rehearsal.rows.len());
        let is_measured = |design: &usize| {
            rows.clone().all(|row| {
                PRIORITY.iter().all(|it| {
                    self.values(row, *design, *it).is_some() || self.values(row, 0, *it).is_none()
                })
            })
        };
        let helpful = (1..=changes.len())
            .filter(is_measured)
            .filter_map(|design| {
                let (rank, shift) = (0..PRIORITY.len())
                    .find_map(|rank| Some((rank, self.shift(row, design, PRIORITY[rank])?)))?;
                (shift.to < shift.from).then_some((rank, shift.to as u64, design))
            });
        let mut helpful = Vec::from_iter(helpful);
        helpful.sort_unstable();
        let best = helpful.iter().take_while(|it| it.0 == helpful[0].0);
        best.map(|it| it.2).collect()
    }

    fn advice(&self, row: usize, design: usize) -> Advice {
        let (changes, rows) = (&self.rehearsal.changes, 0..self.rehearsal.rows.len());
        let cost = |figure| {
            let mut shifts = [row]
                .into_iter()
                .chain(rows.clone())
                .filter_map(|it| self.shift(it, design, figure));
            shifts.find(|it| it.to > it.from)
        };
        let shifts = PRIORITY
            .into_iter()
            .filter_map(|it| self.shift(row, design, it));
        Advice {
            set: changes[design - 1].assignments.clone(),
            gains: shifts.filter(|it| it.to < it.from).collect(),
            costs: (0..FIGURES.len()).filter_map(cost).collect(),
            risk: changes[design - 1].risk.clone(),
        }
    }
}
