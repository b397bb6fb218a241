//! The interface between a simulated node and the program that it stands for.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use seedbed_sim::{Span, WallTime};
use serde::{Deserialize, Serialize};

use crate::{DiskRules, Network, Problem, Remark, Segment, Servers};

/// An event that a node receives, with the readings of its clocks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// The node's monotonic time. It never decreases, even across restarts.
    pub at: Span,
    /// The node's calendar time.
    pub wall: WallTime,
    /// The event.
    pub event: Event,
}

/// The reason for a step.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// Starts the program. If it has run before, it is killed and restarted in the same folder.
    Start {
        /// The node's name.
        node: Arc<str>,
        /// The source of the program's randomness and of the order of its threads.
        seed: u64,
    },
    /// Starts the program like [`Start`](Self::Start), with a disk, a network and servers.
    Boot(Boot),
    /// Writes a line, given without its line ending, to the program's standard input.
    Line(Arc<str>),
    /// Lets the program run because [`Output::wake_at`] has been reached.
    Wake,
    /// Closes standard input, gives the program a second to exit, and then kills it. Most programs
    /// flush their buffers when they exit, so the lines of this step were probably never flushed.
    Close,
    /// Delivers a segment that another node has [sent](Remark::Sent).
    Segment(Segment),
    /// Runs the command at this index in [`Servers::processes`].
    Step(u8),
}

impl Event {
    /// Returns the node's name and seed, if this event starts the program.
    pub(crate) fn start(&self) -> Option<(&str, u64)> {
        match self {
            Self::Start { node, seed } => Some((node, *seed)),
            Self::Boot(boot) => Some((&boot.node, boot.seed)),
            _ => None,
        }
    }
}

/// The parameters of [`Event::Boot`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Boot {
    /// The node's name.
    pub node: String,
    /// The source of the program's randomness and of the order of its threads.
    pub seed: u64,
    /// The rules for the node's folder. Without them, a file operation does not end a step.
    pub disk: Option<DiskRules>,
    /// The node's place in the network. Without one, it is alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<Network>,
    /// The real servers that the node runs, which need a `network`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub servers: Option<Box<Servers>>,
    /// The mark of a record of the fourth [edition](crate::Record::edition). Programs ignore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition: Option<u8>,
}

/// The result of one step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// The complete lines on standard output, without line endings.
    pub lines: Vec<Arc<str>>,
    /// The complete lines on standard error, without line endings.
    pub log: Vec<Arc<str>>,
    /// The time from [`Input::at`] to the end of the step.
    pub elapsed: Span,
    /// The monotonic time at which the program needs an [`Event::Wake`]. It replaces the time that
    /// any earlier step asked for.
    pub wake_at: Option<Span>,
    /// A problem that occurred in this step. After a fatal one, steps are empty until a restart.
    pub problem: Option<Problem>,
}

impl From<Problem> for Output {
    fn from(problem: Problem) -> Self {
        Self {
            problem: Some(problem),
            ..Self::default()
        }
    }
}

/// The way in which a program is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Tier {
    /// Time, randomness and the order of threads come from the seed, so a run can be repeated.
    Exact,
    /// The program runs in real time. The recording can be replayed, but a new run may differ.
    Recorded,
}

impl fmt::Display for Tier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Exact => "exact",
            Self::Recorded => "recorded",
        })
    }
}

/// A program that can be run any number of times.
pub trait Program: Send + Sync + fmt::Debug {
    /// Returns an instance whose first input must be [`Event::Start`] or [`Event::Boot`].
    fn instance(&self) -> Box<dyn Instance>;

    /// Returns the same program without the results that its instances share, if there are any. A
    /// repetition that reused the set-up of real servers would not notice if that differs.
    fn afresh(&self) -> Option<Arc<dyn Program>> {
        None
    }

    /// Returns the tier in which instances run.
    fn tier(&self) -> Tier;

    /// Returns the reason why the exact tier is not available, if the program fell back from it.
    fn fallback_reason(&self) -> Option<&str> {
        None
    }

    /// Returns a hash that changes with the program's code and arguments, if it has one.
    ///
    /// # Errors
    /// Returns the reason why one of its files cannot be read.
    fn identity(&self) -> Result<Option<String>, String> {
        Ok(None)
    }
}

/// One node's copy of a program. Dropping it kills its processes and removes its folder.
pub trait Instance: Send {
    /// Delivers an input, and runs the program until it waits or has used its share of time.
    fn step(&mut self, input: &Input) -> Output;

    /// Returns the remarks about the last step.
    fn take_remarks(&mut self) -> Vec<Remark> {
        Vec::new()
    }

    /// Returns the real work of the last step, as the number of times that it was traced. The same
    /// step always has the same work.
    fn work(&self) -> u64 {
        0
    }

    /// Returns the relative path and the contents of each regular file in the node's folder.
    fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        Vec::new()
    }
}
