//! Tests that check the guarantees of operations, the server and its clients, and that show why a
//! server is needed.
//!
//! - `laws`: checks that composition and transformation are consistent with applying operations.
//! - `order`: shows why a server decides the order, and why both sides transform one operation at a
//!   time.
//! - `encoding`: round trips and invalid input.
//! - `network`: runs clients and a server over a network that delays, reorders, duplicates and
//!   drops messages.
//! - `convergence`: checks that random edits on that network converge to one text, with every
//!   character where it was inserted.
//! - `sessions`: individual client and server scenarios.

mod convergence;
mod encoding;
mod laws;
mod network;
mod order;
mod sessions;
