//! **cas-register**: a [register](super::register) with compare-and-set, which stores a new value
//! if the register holds the expected one (*Herlihy, Wait-Free Synchronization, ACM TOPLAS 13(1),
//! 1991, section 3.4*).
//!
//! An acknowledged compare-and-set found the expected value. A rejected one is treated as never
//! having happened, and reveals nothing about the register, because many clients report other
//! errors in the same way. A rejection is interpreted as a value mismatch only if the history [says
//! so explicitly](History::is_mismatch). A compare-and-set with an unknown outcome may have set the
//! register at any point at which the register held the expected value.

use crate::history::History;

use super::register::{Held, Register};
use super::{Interned, Machine, ModelEntry};
use crate::checkers::{Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::CasRegister,
    name: "cas-register",
    promise: "A register with compare-and-set, which succeeds only if the key holds the expected value.",
    functions: &["read", "write", "delete", "cas"],
    machine,
};

fn machine(setting: &Setting, history: &History) -> Result<Box<dyn Machine>, String> {
    Ok(Interned::boxed(Register {
        initial: Held::first(setting),
        entry: &ENTRY,
        has_mismatches: history.has_mismatches(),
    }))
}
