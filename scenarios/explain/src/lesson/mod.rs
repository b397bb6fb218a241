//! The lesson of a scenario: its question, the story of a run, its result, and the effects of a
//! change.
//!
//! ```text
//!   scenario file ──► Topic      the question, and the picture that answers it
//!   finished run ───► Story      incidents, and the stops of a walk through the run
//!   finished run ───► Figures ─┬► the result
//!   changed run ────► Figures ─┴► Effects: what the change gained and cost, and whether it is a cure
//! ```
//!
//! Nothing here is written for one scenario, so users' own files get the same. Effects compare two
//! runs at one seed; `compare` is for conclusions that hold across seeds.

mod effects;
mod figures;
mod stalls;
mod story;
mod topic;

pub use effects::Effects;
pub use figures::Figures;

pub use story::{Story, explain_symptom};
pub use topic::Topic;
