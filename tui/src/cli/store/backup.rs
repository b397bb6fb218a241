//! Backs up a store, even while another process is loading rows into it.
//!
//! Only one process can have a store open at a time. If the store is in use, `backup` requests a
//! copy by creating a file in the store's directory, and `load` makes the copy between two batches:
//!
//! ```text
//!   backup                               load
//!   BACKUP: the path of a draft ───────► checks after each batch, and copies all current rows
//!   publishes the draft ◄─────────────── the number of rows, in a file beside the draft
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
use seedbed_sim::FileDisk;
use seedbed_store::store::{Opening, Store, StoreError};
use serde_json::json;

use super::arguments::Told;
use super::copy::NewStore;
use super::{output, say};

const REQUEST: &str = "BACKUP";
const LOOK: Duration = Duration::from_millis(20);

/// Copies the store in `dir` to a new store in `into`.
pub(super) fn backup(dir: &Path, into: &Path, told: Told) -> anyhow::Result<()> {
    let place = || into.display().to_string();
    let copy = NewStore::at(into).with_context(place)?;
    let (draft, mut waits) = (copy.path(), false);
    let rows = loop {
        match FileDisk::open(dir).map_err(StoreError::from) {
            Ok(mut disk) => {
                if waits {
                    // The process that received the request may have been killed while copying.
                    let _ = fs::remove_file(dir.join(REQUEST));
                    fs::remove_dir_all(&draft).with_context(place)?;
                }
                let mut store = Store::open(&mut disk, &Opening::default())?;
                let rows = store.copy_to(&mut FileDisk::open(&draft)?)?;
                store.close()?;
                break rows;
            }
            Err(error) if error.is_in_use() => {}
            Err(error) => return Err(error.into()),
        }
        if !waits {
            waits = true;
            output::tell("another process has the store open; waiting for it to make the copy");
            let name = draft.to_str();
            let name = name.context("the name of the new directory is not valid text")?;
            send(&dir.join(REQUEST), name)?;
        }
        match fs::read_to_string(answer_path(&draft)) {
            Ok(answer) => break answer.parse().map_err(|_| anyhow!(answer))?,
            Err(error) if error.kind() == ErrorKind::NotFound => sleep(LOOK),
            Err(error) => return Err(error.into()),
        }
    };
    copy.publish(dir).with_context(place)?;
    say(
        told,
        &format!("copied {rows} rows\n"),
        json!({ "rows": rows }),
    )
}

/// Returns the file with the number of copied rows, or with an error message. It is beside the
/// draft, so that it cannot be taken for the answer to another request.
fn answer_path(draft: &Path) -> PathBuf {
    draft.with_extension("done")
}

/// Writes a message that its reader sees whole or not at all. It need not survive a power cut.
fn send(path: &Path, message: &str) -> std::io::Result<()> {
    let making = path.with_extension("new");
    fs::write(&making, message)?;
    fs::rename(making, path)
}

/// Copies an open store if another process has requested a backup.
pub(super) fn serve(dir: &Path, store: &mut Store<'_>) -> Result<(), StoreError> {
    let request = dir.join(REQUEST);
    let Ok(draft) = fs::read_to_string(&request).map(PathBuf::from) else {
        return Ok(());
    };
    let _ = fs::remove_file(&request);
    // The requester may have ended long ago, or an earlier copy may have been interrupted.
    if !fs::read_dir(&draft).is_ok_and(|mut entries| entries.next().is_none()) {
        return Ok(());
    }
    let copied = FileDisk::open(&draft)
        .map_err(StoreError::from)
        .and_then(|mut disk| store.copy_to(&mut disk));
    // A failed copy must not abort this process's own work. The requester either receives the error
    // or eventually finds the store free.
    let answer = copied.map_or_else(|error| error.to_string(), |rows| rows.to_string());
    let _ = send(&answer_path(&draft), &answer);
    Ok(())
}
