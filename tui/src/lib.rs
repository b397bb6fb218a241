#![doc = include_str!("../README.md")]
//! The interface draws [views](seedbed_scenarios::view::View) and sends commands. It does not
//! interpret runs itself.
//!
//! ```text
//!   keys, mouse, ticks ─► Input ─► update ─► Effect ─► host ─► Session
//!                                    │                  │
//!            screen ◄─ draw ◄───── Model ◄─── Reply ◄───┘
//! ```
//!
//! - [`model`] holds all of the interface's state, [`update`](mod@update) changes that state, and
//!   [`draw`](mod@draw) renders it as cells, with [`menus`] and [`pages`] drawn over the
//!   [`panels`]. None of these modules performs I/O, so tests, pictures and a web page can use them
//!   just as the terminal does.
//! - [`actions`] is the single registry of user actions. The keys, help, hints and palette are all
//!   derived from it.
//! - [`host`] owns the run and performs the time-consuming work.
//! - [`cli::main_with`] runs the whole program with your own protocol added.
//! - [`cli::explore`] connects the interface to a terminal, and [`web`] connects it to a page of
//!   the book.

pub mod actions;
pub mod canvas;
#[cfg(not(target_family = "wasm"))]
pub mod cli;
#[cfg(not(target_family = "wasm"))]
pub mod crash;
pub mod draw;
pub mod figures;
pub mod host;
pub mod layout;
pub mod menus;
pub mod model;
pub mod pages;
pub mod panels;
pub mod picture;
pub mod preferences;
pub mod text;
pub mod theme;
pub mod tour;
pub mod update;
pub mod web;

#[cfg(test)]
mod tests;
