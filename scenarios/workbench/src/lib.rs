#![doc = include_str!("../README.md")]

pub mod compare;
pub mod render;
pub mod sample;
mod script;

pub use script::{Script, diagnose};
pub use seedbed_query as query;

use seedbed_sim::{DiskConfig, SimDisk};

/// The default capacity of a simulated disk, which is held in memory.
pub const DISK_BYTES_DEFAULT: u64 = 2 << 30;

/// Returns an empty simulated disk. Writing more than `capacity_bytes` to it is an error, so a large
/// load cannot exhaust the memory.
pub fn simulated_disk(capacity_bytes: u64) -> SimDisk {
    SimDisk::new(DiskConfig {
        capacity_bytes: Some(capacity_bytes),
        ..DiskConfig::default()
    })
}
