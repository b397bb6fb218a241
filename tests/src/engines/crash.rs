//! Tests of every state that a crash may leave, for each engine, with and without planted bugs.
//!
//! The harness is in `scenarios`, because the `seedbed store crash` command also uses it. This
//! module adds histories that run only on simulated disks, and engines with planted bugs.

use seedbed_sim::{RecordingDisk, Seed, Stream, Syncs};
use seedbed_storage::{EngineKind, Planted};

pub use seedbed_store::store::crash::{History, Stage, check_image, check_opened, slow_disk};

use super::workload::tiny_options;
use super::{Subject, Violation};

/// The configuration of a crash test.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// The engine to test.
    pub kind: EngineKind,
    /// The planted bug, if any.
    pub planted: Planted,
    /// Whether the disk's syncs are honest.
    pub syncs: Syncs,
    /// The number of steps in each history.
    pub steps: usize,
}

impl Plan {
    /// Returns a plan for a bug-free engine on an honest disk.
    pub fn of(kind: EngineKind) -> Self {
        Self {
            kind,
            planted: Planted::Nothing,
            syncs: Syncs::Honest,
            steps: 40,
        }
    }

    /// Generates the subject and history for one seed, and checks its crash images. Returns the
    /// number of images opened.
    ///
    /// # Errors
    /// Returns the violation that was found, with the seed.
    pub fn check_seed(&self, seed: u64) -> Result<usize, Violation> {
        let mut random = Stream::named(Seed(seed), "crash");
        let options = tiny_options(&mut random);
        let subject = Subject {
            kind: self.kind,
            options,
        }
        .with(self.planted);
        let mut disk = RecordingDisk::new(slow_disk());
        let place = format!("engine {}, seed {seed}", self.kind);
        History::run(&subject, &mut disk, &mut random, self.syncs, self.steps)
            .and_then(|history| history.check(&subject, &mut random))
            .map_err(|violation| violation.at(&place))
    }

    /// Checks seeds starting at `first` until at least `images_min` images have been opened.
    /// Returns the numbers of images and seeds.
    ///
    /// # Errors
    /// Returns the first violation that was found.
    pub fn check(&self, first: u64, images_min: usize) -> Result<(usize, u64), Violation> {
        let mut images = 0;
        let mut seed = first;
        while images < images_min {
            images += self.check_seed(seed)?;
            seed += 1;
        }
        Ok((images, seed - first))
    }
}
