//! The engines that share a disk. The names of an engine's files start with its name and a dot.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;

use bytes::Bytes;
use seedbed_sim::Disk;
use seedbed_storage::{
    Bounds, Change, Engine, EngineKind, EngineOptions, Row, ScanDirection, open_engine,
};

use crate::{Error, Result, TableEngine};

/// The budget for background work after each batch, in bytes read and written.
const MAINTAIN_BYTES: u64 = 4 << 20;

/// The engines on one disk. Each is created when it is first used.
pub(crate) struct Engines<'d> {
    disk: &'d mut dyn Disk,
    tuning: EngineOptions,
    instances: BTreeMap<TableEngine, Instance>,
}

struct Instance {
    engine: Box<dyn Engine>,
    /// The log of [`TableEngine::LoggedMemory`], which is read only when it is opened.
    log: Option<Box<dyn Engine>>,
    /// Whether a disk error has left the engine with changes that may or may not be durable.
    is_stopped: bool,
}

impl<'d> Engines<'d> {
    pub(super) fn open(disk: &'d mut dyn Disk, tuning: EngineOptions) -> Result<Self> {
        let files = disk.list().map_err(seedbed_storage::EngineError::from)?;
        let mut engines = Self {
            disk,
            tuning,
            instances: BTreeMap::new(),
        };
        for engine in TableEngine::all() {
            let prefix = file_prefix(engine);
            if files.iter().any(|file| file.starts_with(&prefix)) {
                engines.instance(engine)?;
            }
        }
        Ok(engines)
    }

    pub(crate) fn in_use(&self) -> Vec<TableEngine> {
        self.instances.keys().copied().collect()
    }

    pub(crate) fn disk(&self) -> &dyn Disk {
        self.disk
    }

    fn instance(&mut self, engine: TableEngine) -> Result<(&mut Instance, &mut dyn Disk)> {
        let instance = match self.instances.entry(engine) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Instance::open(self.disk, engine, &self.tuning)?),
        };
        if instance.is_stopped {
            let message = format!("the {engine} engine has stopped after a disk error");
            return Err(Error::new(message).help("Open the database again."));
        }
        Ok((instance, self.disk))
    }

    /// Makes every later use of an engine fail.
    pub(super) fn stop(&mut self, engine: TableEngine) {
        if let Some(instance) = self.instances.get_mut(&engine) {
            instance.is_stopped = true;
        }
    }

    pub(super) fn get(&mut self, engine: TableEngine, key: &[u8]) -> Result<Option<Bytes>> {
        let (instance, disk) = self.instance(engine)?;
        Ok(instance.engine.get(disk, key, None)?)
    }

    /// Returns at most `limit` entries, and the key of the first one that was left out.
    pub(super) fn scan(
        &mut self,
        engine: TableEngine,
        range: &Range<Vec<u8>>,
        direction: ScanDirection,
        limit: usize,
    ) -> Result<(Vec<Row>, Option<Bytes>)> {
        let (instance, disk) = self.instance(engine)?;
        let bounds = Bounds {
            from: Some(&range.start),
            to: Some(&range.end),
        };
        let mut entries = Vec::new();
        let resume = (instance.engine).scan(disk, None, bounds, direction, limit, &mut entries)?;
        Ok((entries, resume))
    }

    pub(super) fn last(
        &mut self,
        engine: TableEngine,
        range: &Range<Vec<u8>>,
    ) -> Result<Option<Row>> {
        Ok(self
            .scan(engine, range, ScanDirection::Backward, 1)?
            .0
            .pop())
    }

    pub(super) fn write(&mut self, engine: TableEngine, batch: &[Change]) -> Result<()> {
        let (instance, disk) = self.instance(engine)?;
        if let Some(log) = &mut instance.log {
            log.write(disk, batch)?;
        }
        instance.engine.write(disk, batch)?;
        Ok(())
    }

    pub(super) fn sync(&mut self, engine: TableEngine) -> Result<()> {
        let (instance, disk) = self.instance(engine)?;
        let durable = instance.log.as_mut().unwrap_or(&mut instance.engine);
        let synced = durable.sync(disk);
        instance.is_stopped = synced.is_err();
        Ok(synced?)
    }

    /// Runs a slice of the background work that is due.
    pub(super) fn maintain(&mut self, engine: TableEngine) -> Result<()> {
        let (instance, disk) = self.instance(engine)?;
        instance.engine.maintain(disk, MAINTAIN_BYTES)?;
        Ok(())
    }

    pub(crate) fn compact(&mut self, engine: TableEngine) -> Result<()> {
        let (instance, disk) = self.instance(engine)?;
        instance.engine.compact(disk)?;
        Ok(())
    }

    /// Writes everything that the engines have deferred.
    pub(crate) fn settle(&mut self) -> Result<()> {
        for engine in self.in_use() {
            self.sync(engine)?;
            let (instance, disk) = self.instance(engine)?;
            instance.engine.flush(disk)?;
            while !instance.engine.maintain(disk, u64::MAX)?.is_idle {}
        }
        Ok(())
    }

    pub(crate) fn empty_caches(&mut self) {
        for instance in self.instances.values_mut() {
            instance.engine.empty_cache();
        }
    }
}

impl Instance {
    fn open(disk: &mut dyn Disk, engine: TableEngine, tuning: &EngineOptions) -> Result<Self> {
        let mut options = EngineOptions {
            file_prefix: file_prefix(engine),
            ..tuning.clone()
        };
        // No replica reads the log, and old segments would count as space that tables use.
        options.btree.log_kept_bytes = 0;
        let (engine, log) = match engine {
            TableEngine::Plain(kind) => (open_engine(kind, disk, &options)?.0, None),
            TableEngine::LoggedMemory => {
                let (mut memory, _) = open_engine(EngineKind::Memory, disk, &options)?;
                let (mut log, _) = open_engine(EngineKind::Log, disk, &options)?;
                let (all, mut entries) = (Bounds::default(), Vec::new());
                log.scan(
                    disk,
                    None,
                    all,
                    ScanDirection::Forward,
                    usize::MAX,
                    &mut entries,
                )?;
                for Row { key, value } in entries {
                    memory.put(disk, key, value)?;
                }
                (memory, Some(log))
            }
        };
        Ok(Self {
            engine,
            log,
            is_stopped: false,
        })
    }
}

fn file_prefix(engine: TableEngine) -> String {
    format!("{engine}.")
}
