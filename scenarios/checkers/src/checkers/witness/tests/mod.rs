//! Tests of witnesses. They use an oracle that restores the omitted operations in every possible
//! way, mutated histories with a known culprit, and checks on the text of violation reports.

mod cores;
mod deletes;
mod histories;
mod mutants;
mod oracle;
mod stories;
