//! Variable latencies for disk operations.
//!
//! A [`DiskConfig`](super::DiskConfig) specifies a fixed latency for each kind of operation, but
//! real devices have a latency tail. A sync that usually takes a millisecond can take forty during
//! the device's garbage collection, and this tail determines how late a synchronous write or a
//! heartbeat can be. [`DiskTimes`] replaces a fixed latency with a [`Distribution`]. The cost per
//! KiB is still added to each sample, and a fault that slows the disk scales each sample
//! accordingly.
//!
//! Each kind of operation samples from its own stream (`disk/NAME/reads`, `…/writes`, `…/syncs`),
//! in the order in which the node issues the operations. An extra read therefore does not change
//! the latency of any sync. Without distributions, no random numbers are consumed.

use std::sync::Arc;

use crate::{Distribution, Span, Stream};

/// Distributions that replace a disk's fixed latencies. A field that is `None` keeps the latency
/// from the disk's [`DiskConfig`](super::DiskConfig).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DiskTimes {
    /// The latency of a read, regardless of its size.
    pub read: Option<Distribution>,
    /// The latency of a write to the page cache, or of a directory operation.
    pub write: Option<Distribution>,
    /// The latency of a sync, from the time that the device starts it.
    pub sync: Option<Distribution>,
}

impl DiskTimes {
    /// Returns whether any latency has a distribution.
    pub fn vary(&self) -> bool {
        let Self { read, write, sync } = self;
        read.is_some() || write.is_some() || sync.is_some()
    }
}

/// A kind of operation that has its own latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timed {
    Read,
    Write,
    Sync,
}

/// The latency distributions and their random streams.
#[derive(Clone, Debug)]
pub(super) struct Draws {
    /// The distributions, which are shared between forks.
    times: Arc<DiskTimes>,
    reads: Stream,
    writes: Stream,
    syncs: Stream,
}

impl Draws {
    pub(super) fn new(times: DiskTimes, stream: impl Fn(&str) -> Stream) -> Self {
        Self {
            times: Arc::new(times),
            reads: stream("reads"),
            writes: stream("writes"),
            syncs: stream("syncs"),
        }
    }

    /// Samples the latency of an operation, or returns `None` if that latency is fixed.
    pub(super) fn next(&mut self, operation: Timed) -> Option<Span> {
        let (distribution, stream) = match operation {
            Timed::Read => (&self.times.read, &mut self.reads),
            Timed::Write => (&self.times.write, &mut self.writes),
            Timed::Sync => (&self.times.sync, &mut self.syncs),
        };
        distribution.as_ref().map(|it| stream.sample(it))
    }
}
