//! Backs up a store, even while another process is loading rows into it.
//!
//! Only one process can have a store open at a time. If the store is in use, `backup` requests a
//! copy by creating a file in the store's directory, and `load` makes the copy between two batches:
//!
//! ```text
//!   backup                                     load
//!   BACKUP.new ──► BACKUP: target ───────────► checks after each batch; copies all current rows; BACKUP.done: row count
//!   prints it ◄──────────────────────────────┘
//! ```
//!
//! Other commands finish quickly, so `backup` waits until the store is free and then makes the copy
//! itself.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

use anyhow::{Context, anyhow};
use seedbed_scenarios::store::{Opening, Store, StoreError};
use seedbed_sim::FileDisk;
use serde_json::json;

use super::arguments::Told;
use super::{output, say, take_empty};

const REQUEST: &str = "BACKUP";
const LOOK: Duration = Duration::from_millis(20);

/// Copies the store in `dir` to a new store in `into`.
pub(super) fn backup(dir: &Path, into: &Path, told: Told) -> anyhow::Result<()> {
    let place = || into.display().to_string();
    take_empty(into).with_context(place)?;
    let into = into.canonicalize().with_context(place)?;
    let mut waits = false;
    let rows = loop {
        match FileDisk::open(dir).map_err(StoreError::from) {
            Ok(mut disk) => {
                withdraw(dir);
                // The process that received the request may have been killed while copying.
                empty(&into)?;
                let mut store = Store::open(&mut disk, &Opening::default())?;
                let rows = store.copy_to(&mut FileDisk::open(&into)?)?;
                store.close()?;
                break rows;
            }
            Err(error) if error.is_in_use() => {}
            Err(error) => return Err(error.into()),
        }
        if !waits {
            waits = true;
            output::tell("another process has the store open; waiting for it to make the copy");
            ask(dir, &into)?;
        }
        if let Some(answer) = answer(dir)? {
            break answer.map_err(|why| anyhow!(why))?;
        }
        sleep(LOOK);
    };
    say(
        told,
        &format!("copied {rows} rows\n"),
        json!({ "rows": rows }),
    )
}

fn ask(dir: &Path, into: &Path) -> anyhow::Result<()> {
    let request = dir.join(REQUEST);
    let making = request.with_extension("new");
    let into = into
        .to_str()
        .context("the name of the new directory is not valid text")?;
    fs::write(&making, into)?;
    Ok(fs::rename(making, request)?)
}

/// Withdraws any pending backup request.
fn withdraw(dir: &Path) {
    for name in [REQUEST.to_owned(), format!("{REQUEST}.done")] {
        // The file may not exist, which is fine.
        let _ = fs::remove_file(dir.join(name));
    }
}

/// Returns the response to a backup request, if there is one. The response is either the number of
/// copied rows or an error message.
fn answer(dir: &Path) -> anyhow::Result<Option<Result<u64, String>>> {
    let path = dir.join(REQUEST).with_extension("done");
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    fs::remove_file(path)?;
    Ok(Some(text.parse().map_err(|_| text)))
}

fn empty(dir: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(dir)? {
        fs::remove_file(entry?.path())?;
    }
    Ok(())
}

/// Copies an open store if another process has requested a backup.
pub(super) fn serve(dir: &Path, store: &mut Store<'_>) -> Result<(), StoreError> {
    let request = dir.join(REQUEST);
    let Ok(into) = fs::read_to_string(&request) else {
        return Ok(());
    };
    // Ignore the request unless the target is an empty directory. The requester may have been
    // killed long ago and the directory reused for another store, or an earlier copy may have been
    // interrupted.
    if !fs::read_dir(&into).is_ok_and(|mut entries| entries.next().is_none()) {
        let _ = fs::remove_file(&request);
        return Ok(());
    }
    let copied = FileDisk::open(PathBuf::from(into))
        .map_err(StoreError::from)
        .and_then(|mut disk| store.copy_to(&mut disk));
    // A failed copy must not abort this process's own work. The requester either receives the error
    // or eventually finds the store free.
    let answer = copied.map_or_else(|error| error.to_string(), |rows| rows.to_string());
    let making = request.with_extension("new");
    let _ = fs::remove_file(&request);
    let _ = fs::write(&making, answer)
        .and_then(|()| fs::rename(&making, request.with_extension("done")));
    Ok(())
}
