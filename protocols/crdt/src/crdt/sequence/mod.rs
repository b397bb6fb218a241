//! Replicated text that several people can edit concurrently, with the same result for everyone.
//!
//! Each replica holds the whole text and edits it immediately, without coordination. An edit is
//! sent as an [`Operation`], which deletes and inserts characters at a position. If the receiving
//! replica has been edited in the meantime, its text has shifted, and the position refers to a
//! different location there:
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
//! A [`Document`] stores its text and the history of all edits in their original form, together
//! with the version that each author had seen. An edit that was made on exactly the current text is
//! applied directly, and costs no more than in an ordinary editor. Concurrent edits are
//! [translated](merge) by replaying the events since the last version that both sides know. This is
//! the Eg-walker algorithm of Gentle and Kleppmann (2024).
//!
//! The position of a translated insertion is ambiguous when two people insert at the same position.
//! An [`InsertionOrder`] breaks the tie, and is the only difference between the two data types in
//! this module:
//!
//! | "milk" and "eggs" are written concurrently | [RGA](InsertionOrder::Rga) | [Fugue](InsertionOrder::Fugue) |
//! |---|---|---|
//! | from front to back | eggsmilk | milkeggs |
//! | from back to front, each character before the last one | emgiglsk | milkeggs |
//!
//! # Deleted text
//!
//! Data types that give each character an identifier keep deleted characters as *tombstones*,
//! because an edit that is still in flight may refer to them. Here, tombstones exist only during a
//! merge, and the history grows instead. Once all replicas know a version, [`Document::collect`]
//! discards the events that led to it. This also discards the deleted text, which can be read from
//! the document's encoding until then.
//!
//! # Invariants
//!
//! - Replicas that know the same events have the same text, the same history in memory, and the
//!   same encoding, regardless of the order in which operations arrived.
//! - Operations are applied in causal order. An operation that arrives too early is rejected, and
//!   the error names an event to wait for. A duplicate operation has no effect.
//! - An actor edits at only one replica, and that replica knows all of the actor's earlier events.
//! - Under Fugue, concurrent insertions by two people at the same position are never interleaved.
//!
//! # What real systems do
//!
//! The method originated in Diamond types, which uses Fugue order. Instead of positions, Yjs and
//! Automerge store tombstones and an identifier for each run of characters. That makes long
//! branches cheaper to merge but everything else larger. All three also support formatting and
//! cursors that move with the text, which this module does not. Google Docs transforms positions on
//! a central server.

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

mod text;

pub use document::{Document, InsertionOrder, SequenceError};
pub use encoding::DecodeError;
pub use operation::Operation;
