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
//! A written lesson that is true of a run becomes its [`Script`]. Everything else is derived, so a
//! file without one still has a story. Effects compare two runs at one seed, and begin with the
//! lesson's subject; `compare` is for conclusions that hold across seeds.

mod backlogs;
mod chronicle;
mod effects;
mod engines;
mod evidence;
mod figures;
mod people;
mod playground;
mod readings;
mod script;
mod stalls;
mod story;
mod subject;
mod topic;

pub use chronicle::chronicle;
pub use effects::Effects;
pub use evidence::{FigureGroup, QuotedFigure};
pub use figures::Figures;

pub use engines::engine_sides;
pub use people::People;
pub use playground::playground_of;
pub use script::{Scene, Script, anchors};
pub use story::{Story, explain_symptom};
pub use subject::SubjectReadings;
pub use topic::{Topic, show_setting};
