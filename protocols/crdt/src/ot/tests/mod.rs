//! What operations, the server and its clients promise, and what needs a server.
//!
//! - `laws`: composing and transforming agree with applying.
//! - `order`: why a server decides on the order, and why both sides transform step by step.
//! - `encoding`: round trips, and bytes that are no encoding.
//! - `network`: clients and a server over a network that delays, reorders, doubles and loses.
//! - `convergence`: random users on that network end with one text, in which everything stands
//!   where it was put.
//! - `sessions`: single cases of clients and the server.

mod convergence;
mod encoding;
mod laws;
mod network;
mod order;
mod sessions;
