//! Operational transformation, in which many users edit one text and a server orders their edits.
//!
//! Users see their own edits immediately, before anyone else receives them. Two users can therefore
//! edit the same text concurrently, and each edit refers to positions in a text that the other user
//! no longer has. An edit that arrives late is *transformed*: its positions are shifted to account
//! for the text inserted and deleted before them.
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
//! [composed](TextOperation::compose) with the next edit, and
//! [transformed](TextOperation::transform) against a concurrent edit. [`Server`] and [`Client`] are
//! state machines that take a message and return the messages to send.
//!
//! # Why there is a server
//!
//! Two concurrent operations can be transformed against each other so that both orders give the
//! same text (property TP1). With three operations, the order matters. Insertions on either side of
//! a character have a well-defined order as long as that character exists. Once it is deleted, both
//! insertions are at the same position, and a tie-breaking rule orders them. Replicas that receive
//! the deletion at different times therefore disagree, so property TP2 does not hold.
//! `tests/order.rs` demonstrates this with a one-character text.
//!
//! The server avoids this problem by imposing a single order. Each client has at most one operation
//! in flight, so it only ever transforms between its own edits and the server's next operation.
//! This is the design of Jupiter (Nichols, Curtis, Dixon and Lamping, "High-latency, low-bandwidth
//! windowing in the Jupiter collaboration system", UIST 1995), combined with Google Wave's
//! acknowledgements, which let the server keep a single history instead of separate state for each
//! client.
//!
//! # Invariants
//!
//! - Once all messages have been delivered, every client has the same text as the server.
//! - No user ever sees two characters swap places. Text typed between two characters stays between
//!   them.
//! - If several users type at the same position, the operation that reaches the server later is
//!   placed first. Each user continues typing after their own last character, so words are not
//!   interleaved.
//! - An operation is identified by its [`Dot`](crate::versioning::Dot), and is applied only once
//!   even if it arrives several times.
//! - The client and the server transform against the same operations, one at a time. Composed
//!   operations transform differently if text was typed where other text was deleted. Only the
//!   author therefore composes operations, and does so before the server sees them.
//! - The server keeps a bounded number of operations. A client that has fallen further behind
//!   receives the whole text, and transforms its edits against the
//!   [difference](TextOperation::difference). Everything that its user typed is preserved. However,
//!   the difference only approximates the real edits, so typed text can end up in the wrong
//!   position and a deletion can be undone.
//!
//! # What real systems do
//!
//! | system | what users edit |
//! |---|---|
//! | Google Docs | formatted text |
//! | ShareDB | JSON, text, and other types with a transformation |
//! | CKEditor 5 | a tree of elements |
//!
//! All of these systems use a server to order operations. They also transform other users' cursors
//! and selections, and can undo one user's edits without affecting those of others. This module
//! implements neither feature, and does not support formatted text.
//!
//! # Limitations
//!
//! - The server is required. Two clients that can reach each other but not the server cannot
//!   exchange edits. [`merge`](crate::merge) and sequence CRDTs do not have this limitation.
//! - There is no move operation. If one user cuts and pastes a paragraph while another edits it,
//!   the edits are lost, because they were made to the deleted copy.
//! - The meaning of the text is not considered. If two users correct the same word concurrently,
//!   both corrections are kept.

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

pub use client::Client;
pub use combine::Side;
pub use encoding::DecodeError;
pub use message::{ClientMessage, CommittedOperation, Revision, ServerMessage};
pub use operation::{Component, OutOfRangeError, TextEdit, TextOperation};
pub use server::{RefusedError, Reply, Server};
