//! Tests of the guarantees and limitations of three-way merging.
//!
//! - `replica`: a replica that edits a value and exchanges versions.
//! - `laws`: checks that each type's merge is symmetric and preserves changes made by only one
//!   side.
//! - `graph`: checks latest common ancestors against explicit sets of ancestors.
//! - `convergence`: randomised tests in which replicas exchange versions over an unreliable network
//!   and garbage-collect them.
//! - `cases`: individual merges, including some that a simpler algorithm gets wrong.
//! - `limits`: cases in which merging loses information that a sequence CRDT would keep.

mod cases;
mod convergence;
mod graph;
mod laws;
mod limits;
mod replica;
