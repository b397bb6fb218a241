//! **cas-register**: a [register](super::register) with compare-and-set, which sets it to a new value where it holds the
//! expected one (*Herlihy, Wait-Free Synchronization, ACM TOPLAS 13(1), 1991, section 3.4*).
//!
//! An acknowledged compare-and-set found what it expected. One that was refused never happened, and says nothing about
//! what the register held: too many clients report errors of other kinds the same way. Only where the history
//! [knows better](History::is_mismatch) did it find something else than it expected. One of unknown outcome may have set the
//! register wherever it held the expected value.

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
