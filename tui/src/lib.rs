#![doc = include_str!("../README.md")]
//!
//! The interface draws [views](seedbed_scenarios::view::View) and sends commands; it works out no meaning of its own.
//!
//! ```text
//!   keys, mouse, ticks ─► Input ─► update ─► Effect ─► host ─► Session
//!                                    │                  │
//!            screen ◄─ draw ◄───── Model ◄─── Reply ◄───┘
//! ```
//!
//! - [`model`] is everything the interface knows, [`update`](mod@update) changes it, and [`draw`](mod@draw) turns it into
//!   cells: [`panels`] with [`menus`] and [`pages`] over them. None of them does I/O, so tests, pictures and a web page use
//!   them as the terminal does.
//! - [`actions`] is the one registry of what a user can do; keys, help, hints and the palette all come from it.
//! - [`host`] holds the run and does what takes time.
//! - [`cli::main_with`] is the whole program with a protocol of your own added.
//! - [`cli::explore`] connects the interface to a terminal, and [`web`] to a page of the book.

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
