//! Copies of a store, also while another process loads rows into it.
//!
//! One process has a store at a time. So whoever wants a copy of a store that is in use asks for it, by a file in the directory, and
//! `load` makes the copy between two batches:
//!
//! ```text
//!   backup                                     load
//!   BACKUP.new ──► BACKUP: where to ─────────► looks after each batch; copies all rows as they are; BACKUP.done: how many
//!   prints it ◄──────────────────────────────┘
//! ```
//!
//! Other commands are soon over: then the store is free, and `backup` does it itself.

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
                // Who was asked may have been killed while it copied.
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

/// Nobody is asked any more.
fn withdraw(dir: &Path) {
    for name in [REQUEST.to_owned(), format!("{REQUEST}.done")] {
        // Where it is not there, all is well.
        let _ = fs::remove_file(dir.join(name));
    }
}

/// How many rows were copied, or why it can't be done.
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

/// Makes a copy of an open store, if somebody has asked for one.
pub(super) fn serve(dir: &Path, store: &mut Store<'_>) -> Result<(), StoreError> {
    let request = dir.join(REQUEST);
    let Ok(into) = fs::read_to_string(&request) else {
        return Ok(());
    };
    // Who asked may have been killed long ago, and the directory be another store's by now; or a copy there was cut short.
    if !fs::read_dir(&into).is_ok_and(|mut entries| entries.next().is_none()) {
        let _ = fs::remove_file(&request);
        return Ok(());
    }
    let copied = FileDisk::open(PathBuf::from(into))
        .map_err(StoreError::from)
        .and_then(|mut disk| store.copy_to(&mut disk));
    // A copy that failed is no reason to end what this process does. Who asked is told, or finds the store free one day.
    let answer = copied.map_or_else(|error| error.to_string(), |rows| rows.to_string());
    let making = request.with_extension("new");
    let _ = fs::remove_file(&request);
    let _ = fs::write(&making, answer)
        .and_then(|()| fs::rename(&making, request.with_extension("done")));
    Ok(())
}
