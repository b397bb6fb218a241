//! Replicated text: several people edit it at the same time, and all see the same result.
//!
//! Each replica has the whole text and edits it at once, without asking anybody. An edit is sent as
//! an [`Operation`]: at a position, delete some characters and insert others. If the other replica
//! has been edited meanwhile, its text has moved, and the position means another place there:
//!
//! ```text
//!   replica 1                      replica 2
//!   "milk, flour"                  "milk, flour"
//!     ├─ insert "eggs, " at 0 ─┐     ├─ delete 7 at 4 ─┐
//!   "eggs, milk, flour"        └───► │ "eggs, milk"    │    the position is still 0
//!   "eggs, milk" ◄───────────────────┼─────────────────┘    the position has become 10
//! ```
//!
//! # How edits are merged
//!
//! A [`Document`] keeps its text and the history of all edits, as they were made, with what their
//! authors knew. An edit whose author knew this very text is made as it is, and costs no more than
//! in any editor. Concurrent ones are [translated](merge), by replaying what has happened since the
//! last version that both sides know. That is Eg-walker, by Gentle and Kleppmann (2024).
//!
//! Where a translated insertion goes is not always clear: two people can insert at the same place.
//! An [`InsertionOrder`] decides, and it is all in which the two data types here differ:
//!
//! | "milk" and "eggs" are written concurrently | [RGA](InsertionOrder::Rga) | [Fugue](InsertionOrder::Fugue) |
//! |---|---|---|
//! | from front to back | eggsmilk | milkeggs |
//! | from back to front, each character before the last one | emgiglsk | milkeggs |
//!
//! # Deleted text
//!
//! Data types that identify each character keep deleted ones as *tombstones*, because an edit that
//! is still on its way can refer to them. Here they exist only during a merge, and the history is
//! what grows. As soon as all replicas know a version, [`Document::collect`] forgets how it came
//! about. With the events it forgets what was deleted: until then, a deleted text can be read in the
//! encoding of the document.
//!
//! # Invariants
//!
//! - Replicas that know the same events have the same text, the same history in memory, and the same
//!   encoding, whatever the order in which operations arrived.
//! - Operations are applied in causal order. One that comes too early is refused, and the error
//!   names an event to wait for. One that comes twice changes nothing.
//! - An actor edits at one replica only, and that replica knows all of its earlier events.
//! - Under Fugue, what two people insert at the same place concurrently is never interleaved.
//!
//! # What real systems do
//!
//! Diamond types is the origin of the method, with Fugue order. Yjs and Automerge keep an identifier
//! for each run of characters and tombstones instead of positions, which makes merging long branches
//! cheaper and everything else larger. All of them also have formatting, and cursors that stay with
//! the text; this has neither. Google Docs transforms positions at a central server.

mod archive;
mod chain;
mod document;
mod encoding;
mod history;
mod merge;
mod operation;
mod rope;
mod run;
mod short_text;
#[cfg(test)]
mod tests;
mod text;

pub use document::{Document, InsertionOrder, SequenceError};
pub use encoding::DecodeError;
pub use operation::Operation;
