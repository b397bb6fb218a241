//! Comparisons: one scenario under several settings, at the same seeds.
//!
//! Who chooses a design asks what it costs and what it saves, for their own delays and faults. A comparison runs one
//! scenario under each [`Design`] at each seed, takes the same measures of all runs, and says how they differ.
//!
//! ```text
//!   scenario file + settings ──► designs A, B, C …          the first is the baseline: the others are held against it
//!                                   │ × seeds
//!                                   ▼
//!                                 Ran: a number for each measure (a name of `bounds`), and which guarantees fell
//!                                   │ B - A at seed 1, at seed 2 …
//!                                   ▼
//!                               Comparison: means, differences with their 95 % intervals ──► text, JSON, SVG
//! ```
//!
//! **Paired by seed.** At one seed all designs meet the same delays, the same load and the same drawn faults, as far as the
//! settings leave them the same (what is drawn hangs on names and paths, not on the order of draws). So a difference is taken
//! at each seed, and luck that all designs share falls out of it.
//!
//! **A difference is said to be one** where all of its [interval] matters to somebody, and where at least
//! [`DIFFERING_MIN`] seeds differ. What would not show in a number of three digits does not matter, nor does a microsecond of an
//! operation, or a millisecond of an outage: where the whole interval is as small as that, designs are the same. With 20 measures and
//! nothing to find, one of them passes for a difference by chance all the same: that is what 95 % means.
//!
//! **What is asked for is compared.** Some measures are taken always; the others are those that the scenario itself bounds.
//! Served and unserved operations are together what clients were asked to do, those included that never began.
//!
//! **What can't be measured is absent**, never 0: no read, no latency of reads. A pair counts where both runs have the number.
//!
//! Real systems are compared so by YCSB, by `pgbench` and by Jepsen's authors by hand: one run each, on machines that differ from
//! minute to minute. Here the world is the same to the nanosecond but for what was changed.

mod design;
mod interval;
mod measured;
mod result;
mod text;
pub(crate) mod words;

pub use design::{
    Chosen, DESIGNS_MAX, Design, DesignError, Setting, changed, changed_among, designs,
    designs_among, letter,
};
pub use measured::{Better, Ran, run};
pub use result::{
    Comparison, DIFFERING_MIN, DesignReport, Difference, Finding, Measure, MeasureReport, Of,
};

/// The most seeds. An interval gets narrower by the root of their number: whoever needs more of them is after something so rare
/// that a [sweep](crate::sweep) of one design finds it better.
pub const SEEDS_MAX: u64 = 10_000;
