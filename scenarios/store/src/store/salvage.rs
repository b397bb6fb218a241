//! A store as a new one: all of it, or what can still be read where it is damaged.

use std::ops::ControlFlow;

use bytes::Bytes;
use seedbed_sim::Disk;
use seedbed_storage::{Change, EngineError, EngineKind, EngineOptions, Loss, salvage};

use super::batch::Batch;
use super::{Opening, Range, Store, StoreError, marker};

/// What came of a salvage.
#[derive(Clone, Debug)]
pub struct Salvaged {
    /// Rows of the new store.
    pub rows: u64,
    /// What could not be read.
    pub losses: Vec<Loss>,
}

impl Store<'_> {
    /// Writes every row that can be read of the damaged store on `from` to a new store on `into`, which is empty. Nothing of `from`
    /// is changed; what is written is durable when this returns.
    ///
    /// # Errors
    /// [`StoreError::NoStore`] where `from` has nothing of a store; what the disks say.
    pub fn salvage(from: &mut dyn Disk, into: &mut dyn Disk) -> Result<Salvaged, StoreError> {
        Self::salvage_tuned(from, into, &EngineOptions::default())
    }

    /// The same, reading with these options.
    ///
    /// # Errors
    /// See [`salvage`](Self::salvage).
    pub fn salvage_tuned(
        from: &mut dyn Disk,
        into: &mut dyn Disk,
        options: &EngineOptions,
    ) -> Result<Salvaged, StoreError> {
        let kind = owner(from)?;
        let mut store = make(into, kind)?;
        let mut batch = Batch::default();
        let losses = salvage(kind, from, options, &mut |change| {
            write(&mut store, &mut batch, change)
        })?;
        let rows = finish(store, batch)?;
        Ok(Salvaged { rows, losses })
    }

    /// Writes all rows as they are now to a new store of the same engine on `into`, which is empty. They are durable when this
    /// returns. Returns how many there are.
    ///
    /// # Errors
    /// What the engines say.
    pub fn copy_to(&mut self, into: &mut dyn Disk) -> Result<u64, StoreError> {
        let mut store = make(into, self.kind)?;
        let mut batch = Batch::default();
        let mut written = Ok(());
        self.scan(&Range::default(), |key, value| {
            let copy = Bytes::copy_from_slice;
            written = write(&mut store, &mut batch, Change::Put(copy(key), copy(value)));
            match written {
                Ok(()) => ControlFlow::Continue(()),
                Err(_) => ControlFlow::Break(()),
            }
        })?;
        written?;
        finish(store, batch)
    }
}

/// Whose files these are. They say it more surely than what says so may be damaged itself.
fn owner(disk: &mut dyn Disk) -> Result<EngineKind, StoreError> {
    let names = disk.list()?;
    let owner = marker::owner(names.iter().map(String::as_str));
    match marker::read(disk) {
        Err(StoreError::Marker { found, .. }) if !marker::is_of_another_version(&found) => {
            owner.ok_or(StoreError::NoStore)
        }
        Err(error) => Err(error),
        Ok(marked) => owner.or(marked).ok_or(StoreError::NoStore),
    }
}

fn make(disk: &mut dyn Disk, kind: EngineKind) -> Result<Store<'_>, StoreError> {
    let opening = Opening {
        engine: Some(kind.name().to_owned()),
        makes: true,
        ..Opening::default()
    };
    Store::open(disk, &opening)
}

fn write(store: &mut Store<'_>, batch: &mut Batch, change: Change) -> Result<(), EngineError> {
    batch.push(change);
    if batch.is_full() {
        batch.write(store)?;
        Batch::maintain(store)?;
    }
    Ok(())
}

/// Writes the rest, makes all of it durable, and counts it.
fn finish(mut store: Store<'_>, mut batch: Batch) -> Result<u64, StoreError> {
    batch.write(&mut store)?;
    store.engine.sync(store.disk)?;
    store.finish_work()?;
    let rows = store.count(&Range::default())?;
    store.close()?;
    Ok(rows)
}
