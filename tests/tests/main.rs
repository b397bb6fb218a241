//! All of the suite in one binary, since each costs a link. What each part holds true stands in `tests/src/lib.rs`.

mod architecture;
mod browsers;
mod catalog;
mod ddia;
mod demands;
mod determinism;
mod driving;
mod editing;
mod experiment;
mod figures;
mod judged;
mod multi_leader;
mod nondeterminism;
mod outside_crate;
mod planted;
mod promises;
mod published;
mod released;
mod replication_planted;
mod routing;
mod shrink;
mod storage;
mod storage_planted;
mod swarm;
mod time_travel;
mod why;
