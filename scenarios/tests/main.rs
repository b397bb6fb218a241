//! Scenarios from outside: what they come to, and what is made of their runs. One binary, since each costs a link.

mod again;
mod catalog;
mod costs;
mod course;
mod engines;
mod eviction;
mod export;
mod faults;
mod leader_catalog;
mod leaders;
mod measures;
mod quorum_catalog;
mod quorum_operations;
mod quorums;
mod runs;
mod same_text;
mod sections;
mod spelling;
mod storage;
mod suggestions;
mod time;
mod unused_settings;
