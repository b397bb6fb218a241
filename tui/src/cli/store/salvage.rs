//! Salvages the readable rows of a damaged store into a new store.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow};
use seedbed_sim::{FileDisk, ReadOnlyDisk};
use seedbed_store::store::{Opening, Salvaged, Store, StoreError};
use serde_json::{Value, json};

use super::arguments::Told;
use super::copy::NewStore;
use super::{output, say};

/// The maximum number of losses to report when the user has not explicitly asked for a list of
/// losses.
const REPORTED_LOSSES_MAX: usize = 10;

/// Copies the readable rows of the store in `dir` to a new store in `into`.
pub(super) fn salvage(dir: &Path, into: &Path, told: Told) -> anyhow::Result<()> {
    let mut disk = ReadOnlyDisk::open(dir).with_context(|| dir.display().to_string())?;
    let place = || into.display().to_string();
    let copy = NewStore::at(into).with_context(place)?;
    let mut new = FileDisk::open(copy.path()).with_context(place)?;
    let Salvaged { rows, losses } = Store::salvage(&mut disk, &mut new, &Default::default())?;
    drop(new);
    copy.publish(dir).with_context(place)?;
    let mut text = format!("kept {rows} rows\n");
    for loss in &losses {
        text += &format!("lost: {loss}\n");
    }
    let losses: Vec<Value> = losses
        .iter()
        .map(|it| json!({ "file": it.file, "offset": it.offset, "bytes": it.bytes, "what": it.what }))
        .collect();
    say(told, &text, json!({ "rows": rows, "losses": losses }))
}

/// Verifies a store and, if it is damaged, replaces it with its readable rows. The damaged store is
/// kept next to the new one.
pub(super) fn repair(dir: &Path, opening: &Opening) -> anyhow::Result<()> {
    let mut disk = FileDisk::open(dir)?;
    let sound = Store::open(&mut disk, opening).and_then(|mut store| {
        store.verify()?;
        store.close()
    });
    let why = match sound {
        Ok(()) => return Ok(()),
        Err(error) if error.is_damage() || matches!(error, StoreError::NoFiles(_)) => error,
        Err(error) => return Err(error.into()),
    };
    let dir = dir.canonicalize()?;
    let (old, copy) = (damaged_path(&dir)?, NewStore::in_place_of(&dir)?);
    let Salvaged { rows, losses } = Store::salvage(
        &mut disk,
        &mut FileDisk::open(copy.path())?,
        &Default::default(),
    )?;
    drop(disk);
    fs::rename(&dir, &old).context("can't move the damaged store; `salvage NEW` leaves it")?;
    copy.publish(&old)
        .inspect_err(|_| drop(fs::rename(&old, &dir)))?;
    output::tell(&format!("the store was damaged: {why}"));
    for loss in losses.iter().take(REPORTED_LOSSES_MAX) {
        output::tell(&format!("lost: {loss}"));
    }
    if let Some(more @ 1..) = losses.len().checked_sub(REPORTED_LOSSES_MAX) {
        output::tell(&format!("and {more} more such places"));
    }
    output::tell(&format!(
        "{rows} rows are kept; the damaged files are in {:?}",
        old.display()
    ));
    Ok(())
}

/// Returns an unused path next to the directory.
fn damaged_path(dir: &Path) -> anyhow::Result<PathBuf> {
    let name = dir.file_name().ok_or_else(|| {
        anyhow!(
            "nothing can be created next to this directory; `salvage NEW` writes to another one"
        )
    })?;
    let named = |number: usize| {
        let mut name = name.to_owned();
        name.push(".damaged");
        if number > 1 {
            name.push(format!("-{number}"));
        }
        dir.with_file_name(name)
    };
    let mut names = (1..).map(named);
    Ok(names
        .find(|path| !path.exists())
        .expect("some name is free"))
}
