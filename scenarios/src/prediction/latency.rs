//! How long messages take.

use std::fmt;
use std::sync::Arc;

use seedbed_sim::{Distribution, Shape, Span};

use super::LatencyFile;
use super::cumulative::three_digits;
use crate::file::{self, Diagnostic, ScenarioErrors};
use crate::measures::grouped;

/// How long the four messages of the model take.
#[derive(Clone, Debug, PartialEq)]
pub struct Latencies {
    /// W: a write on its way to a replica, until a read would find it there.
    pub write: Latency,
    /// A: the replica's acknowledgement on its way back.
    pub ack: Latency,
    /// R: a read on its way to a replica.
    pub read: Latency,
    /// S: the replica's response on its way back.
    pub response: Latency,
}

/// By how many points of a table measured latencies are told.
const POINTS: u32 = 1_000;

/// How long one kind of message takes.
#[derive(Clone, Debug, PartialEq)]
pub enum Latency {
    /// By a distribution.
    Distribution(Distribution),
    /// As one of these that were measured, each as likely, from the shortest to the longest; there
    /// is at least one.
    Measured(Arc<[Span]>),
}

impl Latency {
    /// Reads a distribution as scenario files have it, `{ distribution = "exponential", mean =
    /// "5ms" }`, or a duration, which needs no quotes. `option` is what messages call it: an option
    /// of the command line.
    ///
    /// # Errors
    /// Everything that is wrong with it.
    pub fn parse(option: &'static str, typed: &str) -> Result<Self, ScenarioErrors> {
        file::distribution_of(option, typed).map(Self::Distribution)
    }

    /// As links have it.
    pub(super) fn distribution(&self) -> Distribution {
        match self {
            Self::Distribution(distribution) => distribution.clone(),
            Self::Measured(spans) => {
                let rank = |share: u32| (spans.len() - 1) * share as usize / POINTS as usize;
                let points = (0..=POINTS).map(|it| (it * (1_000_000 / POINTS), spans[rank(it)]));
                Distribution::table(points.collect()).expect("latencies in order")
            }
        }
    }

    /// Reads a file of measured latencies as [`LatencyFile::read`] does, and drops the note on how it was interpreted.
    ///
    /// # Errors
    /// The first mistake, with its place.
    pub fn from_file(file: &str, bytes: &[u8]) -> Result<Self, Box<Diagnostic>> {
        LatencyFile::read(file, bytes).map(|read| read.latency)
    }
}

/// Prints in words: `exponential, mean 5 ms`.
impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (median, high) = match self {
            Self::Distribution(distribution) if !is_table(distribution) => {
                return distribution.fmt(f);
            }
            Self::Distribution(table) => (table.quantile(0.5), table.quantile(0.99)),
            Self::Measured(spans) => {
                let at = |percent| spans[(spans.len() - 1) * percent / 100];
                write!(f, "{} latencies, ", grouped(spans.len() as u64))?;
                (at(50), at(99))
            }
        };
        let [median, high] = [median, high].map(three_digits);
        write!(f, "measured: half within {median}, 99 % within {high}")
    }
}

/// Whether it is one of many points, which would fill a page.
fn is_table(distribution: &Distribution) -> bool {
    matches!(distribution.shape(), Shape::Table(_))
}
