//! Generic tests that are applied to every storage engine.
//!
//! ```text
//!   workload ──► engine ──► recording disk ──► every state a crash may leave ──► engine ──► the model's content?
//!      │                                                                                          ▲
//!      └────────────────────────────► model: a map of the standard library ───────────────────────┘
//! ```
//!
//! - `crash`: every kind of state that a crash may leave, at every operation of a history and of
//!   each recovery. The harness is in `seedbed_store::store::crash`, because the
//!   `seedbed store crash` command needs it too. It includes histories, their checks, the workload
//!   with very small size settings, and a real directory alongside the simulated disk.
//! - `errors`: I/O errors and a full disk at each operation, both transient and permanent.
//! - `flips`: a flipped bit in each byte of a small store.
//! - `damage`: stores with flipped bits or missing or swapped files, stores copied during writes,
//!   and what a salvage recovers.
//! - `agree`: long random runs of all engines, compared with a map and with each other.
//!
//! Each test returns a [`Violation`] that describes what was found and where, which makes it
//! possible to confirm that planted bugs are caught. The engine under test is represented by a
//! [`Subject`], and [`workload`] generates very small size settings for it.

pub mod agree;
pub mod crash;
pub mod damage;
pub mod errors;
pub mod flips;

use std::panic::{AssertUnwindSafe, catch_unwind};

use seedbed_storage::{CATALOG, EngineEntry, EngineKind};

pub use seedbed_store::store::crash::{Model, Subject, Violation, content, difference, workload};

/// Returns the engines that store their contents on disk.
pub fn durable() -> impl Iterator<Item = &'static EngineEntry> {
    let on_disk = |entry: &&EngineEntry| entry.kind != EngineKind::Memory;
    CATALOG.iter().filter(on_disk)
}

/// Runs `body` and converts a panic into a violation, because engines assert their invariants.
///
/// # Errors
/// Returns the violation that `body` found, or its panic message.
pub fn caught<T>(body: impl FnOnce() -> Result<T, Violation>) -> Result<T, Violation> {
    catch_unwind(AssertUnwindSafe(body)).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        Err(Violation(format!("a panic: {}", text.unwrap_or_default())))
    })
}
