#![doc = include_str!("../README.md")]
//!
//! - [`cli::main_with`] runs the whole program with your own protocol added.
//! - [`cli::explore`] connects the [lab](seedbed_lab) to a terminal, and [`web`] connects it to a
//!   page of the book.

#[cfg(not(target_family = "wasm"))]
pub mod cli;
#[cfg(not(target_family = "wasm"))]
pub mod crash;

pub use seedbed_lab::{
    actions, canvas, draw, figures, host, layout, menus, model, pages, panels, picture,
    preferences, text, theme, tour, update, web,
};
