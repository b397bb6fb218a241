//! What an LSM tree must do besides what every engine must.
//!
//! - `cases`: nasty cases by name.
//! - `life`: opening, damage, poison, bounds and shipping.
//! - `planted`: bugs that are found otherwise.

mod cases;
mod life;
mod planted;

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, SimDisk};

use super::*;
use crate::EngineOptions;
use crate::tests::{scan_all, tiny};
