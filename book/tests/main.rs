//! The book's tests. They share one binary, because each additional binary would have to be linked
//! separately.

mod anomalies;
mod code;
mod listings;
mod own_protocol;
mod pages;

// The counter's modules refer to each other by paths that start at the crate root.
#[path = "../counter/api.rs"]
mod api;
#[path = "../../sim/examples/counter/counter.rs"]
mod counter;
#[path = "../counter/hosted.rs"]
mod hosted;
