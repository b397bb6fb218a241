//! What versions promise, and where the older designs fail.
//!
//! - `execution`: runs replicas and clients beside a model that knows the causal past of each write
//!   as a set.
//! - `exactness`: random executions agree with the model, and those in which older designs are
//!   known to fail.
//! - `laws`: joining and merging are least upper bounds.
//! - `cart`: the shopping cart of figure 5-13 of "Designing Data-Intensive Applications".
//! - `siblings`: comparing sets, choosing one sibling, and reconciling siblings.
//! - `encoding`: round trips, and bytes that are no encoding.
//! - `clocks`: Lamport clocks and hybrid logical clocks.
//! - `graph`: the graph of versions.

mod cart;
mod clocks;
mod encoding;
mod exactness;
mod execution;
mod graph;
mod laws;
mod siblings;
