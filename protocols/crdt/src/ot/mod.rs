//! Operational transformation: many users edit one text, and a server puts their edits in order.
//!
//! Each user sees an edit at once, before anybody else knows of it. So two users can edit the same
//! text at the same time, and each edit names positions in a text that the other user no longer
//! has. An edit that arrives late is therefore *transformed*: its positions are moved by what was
//! inserted and deleted before them.
//!
//! ```text
//!   Ann sees "eggs"             server "eggs"                Bob sees "eggs"
//!     │                             │                             │
//!     ├─ insert "2 " at 0 ─────────►│ 1: insert "2 " at 0         │
//!     │                             │◄───── insert ", milk" at 4 ─┤
//!     │                             │ 2: insert ", milk" at 6     │  moved by Ann's two characters
//!     │◄── 2: insert at 6 ──────────┼─────────── 1: insert at 0 ─►│  Bob's edit stays where it is
//!     │                             │                             │
//!   "2 eggs, milk"              "2 eggs, milk"               "2 eggs, milk"
//! ```
//!
//! [`TextOperation`] is an edit that can be [applied](TextOperation::apply),
//! [composed](TextOperation::compose) with the next one, and
//! [transformed](TextOperation::transform) against a concurrent one. [`Server`] and [`Client`] are
//! state machines: they take a message and return what is to be sent.
//!
//! # Why there is a server
//!
//! Two concurrent operations can be transformed against each other, and both orders give the same
//! text (property TP1). With three, the order matters. What is inserted on the two sides of a
//! letter has an order as long as the letter is there. Once the letter is deleted, both insertions
//! are at the same place, and a rule for ties decides. So replicas that get the deletion sooner or
//! later disagree: property TP2 does not hold. `tests/order.rs` shows it with a text of one letter.
//!
//! The server avoids the question. It has one order, and each client has at most one operation in
//! flight, so a client only ever transforms between its own edits and the server's next operation.
//! That is the design of Jupiter (Nichols, Curtis, Dixon and Lamping, "High-latency, low-bandwidth
//! windowing in the Jupiter collaboration system", UIST 1995), with the acknowledgements of Google
//! Wave: the server keeps one history instead of one state for each client.
//!
//! # Invariants
//!
//! - When all messages have arrived, all clients have the server's text.
//! - No two characters ever trade places, for any user. What was typed between two characters stays
//!   between them.
//! - Where several users type at the same place, the operation that reaches the server later goes
//!   first. A user types on behind their own last letter, so words do not mix.
//! - An operation has an identity, its [`Dot`](crate::versioning::Dot), and is applied once,
//!   however often it arrives.
//! - Both sides transform against the same operations, one after another. Composed operations are
//!   transformed differently if text was typed where other text was deleted, so only the author
//!   composes, before the server sees the operation.
//! - The server keeps a bounded number of operations. A client that was away for longer gets the
//!   whole text, and transforms its edits against the
//!   [difference](TextOperation::difference). It keeps all that its user typed. But a difference is
//!   a guess, so that text can end up in another place, and a deletion can be undone.
//!
//! # What real systems do
//!
//! | system | what users edit |
//! |---|---|
//! | Google Docs | formatted text |
//! | ShareDB | JSON, text, and other types with a transformation |
//! | CKEditor 5 | a tree of elements |
//!
//! All of them have a server that puts operations in order.
//! They also transform the cursors and selections of other users, and undo one user's edits among
//! those of others. Neither is here, nor is formatted text.
//!
//! # What it can't do
//!
//! - Work without the server. Two clients that can reach each other and not the server exchange
//!   nothing. [`merge`](crate::merge) and sequence CRDTs can do that.
//! - Move text. A paragraph that one user cuts and pastes while another one edits it loses those
//!   edits: they were made to the deleted copy.
//! - Know what a text means. Two users who correct the same word at the same time get both
//!   corrections.

mod buffer;
mod client;
mod combine;
mod difference;
mod encoding;
mod message;
mod operation;
mod parts;
mod server;
mod state;
#[cfg(test)]
mod tests;

pub use client::Client;
pub use combine::Side;
pub use encoding::DecodeError;
pub use message::{ClientMessage, CommittedOperation, Revision, ServerMessage};
pub use operation::{Component, OutOfRangeError, TextEdit, TextOperation};
pub use server::{RefusedError, Reply, Server};
