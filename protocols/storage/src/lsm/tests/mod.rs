//! Tests specific to the LSM tree, in addition to those that all engines share.
//!
//! - `cases`: named edge cases.
//! - `life`: opening, corruption, poisoning, limits and log shipping.
//! - `planted`: planted bugs that need their own tests to be detected.

mod cases;
mod life;
mod planted;

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, SimDisk};

use super::*;
use crate::EngineOptions;
use crate::tests::{scan_all, tiny};
