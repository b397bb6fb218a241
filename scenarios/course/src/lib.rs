#![doc = include_str!("../README.md")]
//!
//! | kind | the learner edits | the answer passes if |
//! |---|---|---|
//! | [`predict`] | `answer.toml` | a run of the scenario agrees with every prediction |
//! | [`configure`] | some settings in `scenario.toml` | the scenario's expectations are met at every hidden seed |
//! | [`find`] | the steps and faults in `scenario.toml` | a guarantee is violated with a planted bug and holds without it |
//! | [`diagnose`] | `answer.toml` | it names the hidden causes of two runs, and lines of their logs that prove them |
//! | [`build`] | `src/lib.rs` | the hidden tests pass |
//! | [`program`] | a node in any language | the scenario's expectations are met at every hidden seed |
//!
//! Grading is a pure function from the text of an answer to a [`Grade`]. Seeds depend only on the
//! exercise, and a run is limited by its number of events, so the same answer always gets the same
//! grade. The grader never reads a solution. The `seedbed` program handles files, progress and the
//! Rust compiler. It also adds the exercises about SQL, encodings and data models from other crates,
//! which have the numbers 50 to 66 and 95 to 102.
//!
//! # Adding an exercise
//!
//! Add the following files under `scenarios/course/`. Then add a line to [`EXERCISES`], with a
//! number that no other exercise has.
//!
//! ```text
//! exercises/SLUG/task.md          "# Title", then the task
//!                hints.md         one hint a paragraph
//!                scenario.toml    the scenario that the learner starts with
//!                rules.toml       described in the module of each kind
//! solutions/SLUG/solution.toml    see Exercise::answer_with
//!                explanation.md
//!                wrong.toml       [[wrong]] tables: an `answer`, and what the learner must be `told`
//! ```
//!
//! A build exercise has `skeleton.rs`, `solution.rs`, `checks.rs` and `wrong/NAME.toml` instead of
//! the TOML files. A program exercise is listed in [`PROGRAM_EXERCISES`], and its solution is a file
//! in `solutions/nodes/`. A diagnose exercise is listed in [`DIAGNOSIS_EXERCISES`], and has nothing under
//! `solutions/`. [`Files`] loads the same files at run time, for a teacher's own exercises.

mod assigned;
pub mod build;
mod catalog;
mod configure;
mod custom;
mod diagnose;
mod exercise;
mod find;
mod grade;
mod locked;
mod log;
mod predict;
mod program;
mod requirement;
mod simulation;
mod story;
mod vary;

pub use assigned::{AnswerKey, Assigned};
pub use catalog::{DIAGNOSIS_EXERCISES, EXERCISES, PROGRAM_EXERCISES, lookup};
pub use custom::{Files, LoadError};
pub use diagnose::DiagnosisExercise;
pub use exercise::{Answer, Exercise, Kind, RunCount};
pub use grade::{Grade, Replay, Status};
pub use program::ProgramExercise;
pub use simulation::{Simulation, Variant};
pub use story::timeline;
