//! Tests of the guarantees of versioning, and of the cases in which the older designs fail.
//!
//! - `execution`: runs replicas and clients alongside a model that stores each write's causal past
//!   as a set.
//! - `exactness`: checks random executions against the model, and reproduces the known failures of
//!   the older designs.
//! - `laws`: checks that joining and merging give least upper bounds.
//! - `cart`: reproduces the shopping cart in figure 5-13 of "Designing Data-Intensive
//!   Applications".
//! - `siblings`: tests comparing sets, choosing one sibling, and reconciling siblings.
//! - `encoding`: tests round trips and invalid encodings.
//! - `clocks`: tests Lamport clocks and hybrid logical clocks.

mod cart;
mod clocks;
mod encoding;
mod exactness;
mod execution;
mod laws;
mod siblings;
