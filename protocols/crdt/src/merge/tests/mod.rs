//! What merging promises, and what it can't keep.
//!
//! - `laws`: three-way merges of each type are symmetric, and keep what only one side changed.
//! - `graph`: latest common ancestors, compared with sets of ancestors.
//! - `convergence`: random replicas that exchange versions over a bad network, and collect them.
//! - `cases`: single merges, among them those that a simpler merge gets wrong.
//! - `limits`: what users lose that a sequence CRDT would keep.

mod cases;
mod convergence;
mod graph;
mod laws;
mod limits;
