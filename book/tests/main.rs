//! The book's tests. They share one binary, because each binary has to be linked.

mod own_protocol;
mod pages;

// The counter's modules refer to each other from the root of their crate.
#[path = "../counter/api.rs"]
mod api;
#[path = "../../sim/examples/counter/counter.rs"]
mod counter;
#[path = "../counter/hosted.rs"]
mod hosted;
