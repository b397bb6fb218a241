//! The `seedbed store crash` command, which checks crash images of an engine's operations on a real
//! directory.

use std::collections::VecDeque;
use std::io::{self, IsTerminal};
use std::path::Path;

use anyhow::Context;
use indicatif::ProgressBar;
use seedbed_sim::{FileDisk, Syncs};
use seedbed_store::store::crash::Trial;
use tempfile::TempDir;

use super::arguments::{CrashOptions, Options};
use super::{take_empty, tell};
use crate::cli::exit::Exit;

/// The number of directories that are kept at once, namely the current one and the previous one.
const DIRECTORIES_MAX: usize = 2;

/// Tests the engine in subfolders of the directory. The directory must be empty, and is left empty.
pub(super) fn crash(options: &Options, dir: &Path, asked: &CrashOptions) -> anyhow::Result<Exit> {
    let mut trial = Trial::of(options.engine.as_deref())?;
    trial.images = asked.images;
    trial.steps = asked.steps;
    trial.seed = asked.seed.or_default();
    trial.syncs = if asked.lying_syncs {
        Syncs::Lying
    } else {
        Syncs::Honest
    };
    take_empty(dir).with_context(|| dir.display().to_string())?;
    let bar = if io::stderr().is_terminal() {
        ProgressBar::new(asked.images)
    } else {
        ProgressBar::hidden()
    };
    let mut directories: VecDeque<TempDir> = VecDeque::new();
    let mut make = || -> anyhow::Result<FileDisk> {
        let directory = tempfile::Builder::new().prefix("crash-").tempdir_in(dir)?;
        let disk = FileDisk::open(directory.path())?;
        if directories.len() == DIRECTORIES_MAX {
            directories.pop_front();
        }
        directories.push_back(directory);
        Ok(disk)
    };
    let report = trial.run(&mut make, |images| bar.set_position(images))?;
    bar.finish_and_clear();
    tell(asked.told, &report.to_text(), &report.to_json())?;
    Ok(if report.holds() {
        Exit::Done
    } else {
        Exit::NotAsExpected
    })
}
