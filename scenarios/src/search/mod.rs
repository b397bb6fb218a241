//! Searches that explain a violation. [`shrink`] finds a smaller run that reproduces it, and
//! [`why`] finds its cause.

pub mod shrink;
mod timed;
pub mod why;
