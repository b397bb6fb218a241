//! Records: what a replica stores for a key.
//!
//! A record *is* its encoding. Replicas store it, send it and compare it far more often than they change it, so all copies share the
//! same bytes, equal records are equal bytes, and what is asked of a record is read in place. Who changes one decodes it (`cells.rs`).
//!
//! ```text
//!   for each cell, by name:       name, versions        each with its length before it (u32, little-endian)
//!   where contexts are pruned:    "t", update times
//! ```

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};

use bytes::Bytes;
use seedbed_codec::{Reader, push_bytes};
use seedbed_sim::{Span, WallTime};
use xxhash_rust::xxh3::xxh3_64;

use super::config::{Planted, Settings};
use crate::kv::{CausalContext, Content};
use crate::versioning::{EncodedVersions, PruneLimits, UpdateTimes, VersionVector};

// Names of cells, in their order.
pub(super) const COUNTER: &[u8] = b"0";
pub(super) const VALUE: &[u8] = b"1";
/// Begins the names of the items of lists, in which a position follows.
pub(super) const ITEM: &[u8] = b"2";
/// Begins the names of the elements of sets.
pub(super) const MEMBER: &[u8] = b"3";

/// Names the update times, which are no cell. It comes after all cells.
pub(super) const TIMES: &[u8] = b"t";

// What a version is: the byte behind its timestamp.
pub(super) const PLAIN: u8 = 0;
pub(super) const TOMBSTONE: u8 = 1;

/// Bytes of a version before its payload: a timestamp and a kind.
pub(super) const HEADER_BYTES: usize = 9;

/// All versions of a key, by cell.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Record {
    encoding: Bytes,
}

impl Record {
    /// Takes the bytes that an engine has stored; the error says what is wrong with them.
    pub(super) fn decode(encoding: Bytes) -> Result<Self, String> {
        let mut parts = Parts(&encoding);
        let mut last_name = None;
        while let Some(name) = parts.next() {
            let versions = parts.next().ok_or("a cell without versions")?;
            if last_name >= Some(name) {
                return Err("a cell that is out of order".to_owned());
            }
            last_name = Some(name);
            check_row(name, versions)?;
        }
        match parts.0.len() {
            0 => Ok(Self { encoding }),
            left => Err(format!("{left} trailing bytes that are not a cell")),
        }
    }

    /// Takes bytes that are known to be a record.
    pub(super) fn checked(encoding: Bytes) -> Self {
        Self { encoding }
    }

    /// The record as engines store it.
    pub(super) fn encoding(&self) -> &Bytes {
        &self.encoding
    }

    /// Everything but the update times.
    pub(super) fn cells(&self) -> impl Iterator<Item = (&[u8], EncodedVersions<'_>)> {
        let rows = Parts(&self.encoding).rows();
        let cells = rows.take_while(|(name, _)| *name != TIMES);
        cells.map(|(name, versions)| (name, EncodedVersions::checked(versions)))
    }

    fn cell(&self, name: &[u8]) -> Option<EncodedVersions<'_>> {
        let mut cells = self.cells();
        cells.find_map(|(it, cell)| (it == name).then_some(cell))
    }

    /// When each actor last wrote the key; empty where contexts are not pruned.
    pub(super) fn times(&self) -> UpdateTimes {
        let mut rows = Parts(&self.encoding).rows();
        let times = rows.find(|(name, _)| *name == TIMES);
        times.map_or_else(UpdateTimes::default, |(_, times)| {
            UpdateTimes::decode(times).expect("they were checked")
        })
    }

    /// What a client reads; `None`: nothing was written, or it was deleted. A key that was used as several types is read as a set or a
    /// list first, then as a counter.
    pub fn content(&self) -> Option<Content> {
        let elements = self.cells().filter(|(name, _)| *name >= ITEM);
        let elements = elements.filter_map(|(_, cell)| self.live(cell).next());
        let elements: Vec<Bytes> = elements.collect();
        if !elements.is_empty() {
            return Some(Content::Elements(elements));
        }
        let subtotals = self.cell(COUNTER).into_iter();
        let subtotals = subtotals.flat_map(|cell| self.live(cell));
        let subtotals = subtotals.map(|subtotal| number(&subtotal));
        if let Some(sum) = subtotals.reduce(i64::wrapping_add) {
            return Some(Content::Number(sum));
        }
        let mut values: Vec<Bytes> = self.live(self.cell(VALUE)?).collect();
        values.sort_unstable();
        // A retried write is the same value under two dots.
        values.dedup();
        match values.len() {
            0 => None,
            1 => values.pop().map(Content::Value),
            _ => Some(Content::Siblings(values)),
        }
    }

    /// The payloads of a cell's versions, but for tombstones.
    fn live<'a>(&'a self, cell: EncodedVersions<'a>) -> impl Iterator<Item = Bytes> + 'a {
        let live = cell.values().filter(|version| !is_tombstone(version));
        live.map(|version| self.encoding.slice_ref(&version[HEADER_BYTES..]))
    }

    /// How many values the key has beside each other.
    pub(super) fn sibling_count(&self) -> usize {
        self.cell(VALUE).map_or(0, |cell| cell.values().count())
    }

    /// Whether the key has the same value, or the same lack of one, in all of its versions. A retried write has two.
    pub(super) fn is_one_value(&self) -> bool {
        let versions = self
            .cell(VALUE)
            .into_iter()
            .flat_map(EncodedVersions::values);
        let mut values = versions.map(|it| (is_tombstone(it), &it[HEADER_BYTES..]));
        let first = values.next();
        values.all(|it| Some(it) == first)
    }

    /// What a client that has read this sends with its next write. A pruned context lacks replicas whose writes are old, and so the write
    /// that it comes with does not replace theirs: they stay as *false siblings*.
    pub(super) fn context(&self, settings: &Settings) -> CausalContext {
        let context = self.cell(VALUE).map(EncodedVersions::context);
        let mut context: VersionVector = context.unwrap_or_default();
        if let Some(most) = settings.context_max {
            let limits = PruneLimits {
                small_count: most as usize,
                big_count: most as usize,
                young: Span::ZERO,
                old: Span::MAX,
            };
            let now = WallTime::from_nanos(u64::MAX);
            context.prune(&mut self.times(), now, &limits);
        }
        if context.is_empty() {
            return CausalContext::default();
        }
        let mut bytes = Vec::with_capacity(context.size_bytes());
        context.encode(&mut bytes);
        CausalContext(bytes.into())
    }

    /// When the last of its values was deleted; `None`: it has a value, or never had one.
    pub(super) fn deleted_at(&self) -> Option<WallTime> {
        let is_deleted = self.versions().all(is_tombstone);
        is_deleted.then(|| self.versions().map(timestamp).max())?
    }

    /// When it was last written.
    fn latest(&self) -> WallTime {
        let latest = self.versions().map(timestamp).max();
        latest.unwrap_or(WallTime::from_nanos(0))
    }

    fn versions(&self) -> impl Iterator<Item = &[u8]> {
        self.cells().flat_map(|(_, cell)| cell.values())
    }

    /// A hash that is equal for equal records.
    pub(super) fn digest(&self) -> u64 {
        xxh3_64(&self.encoding)
    }

    /// Whether it has everything that another has, so that merging that would change nothing.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.covers_versions(other) && self.times() == other.times()
    }

    /// Whether it has every version of another record, or a later one.
    pub(super) fn covers_versions(&self, other: &Self) -> bool {
        // Both are sorted by name.
        let mut own = self.cells();
        other.cells().all(|(name, cell)| {
            let found = own.find(|(it, _)| *it >= name);
            found.is_some_and(|(it, own)| it == name && (own == cell || own.covers(cell)))
        })
    }

    /// Whether it holds a set or a list, whose cells change one at a time.
    pub(super) fn has_elements(&self) -> bool {
        self.cells().any(|(name, _)| name >= ITEM)
    }

    /// The cells that are new or changed since `old`, encoded as a record; `None` if a cell has disappeared.
    pub(super) fn patch_since(&self, old: &Self) -> Option<Bytes> {
        let mut patch = Vec::new();
        let mut old_rows = Parts(&old.encoding).rows().peekable();
        for (name, versions) in Parts(&self.encoding).rows() {
            if old_rows.next_if(|(it, _)| *it == name) != Some((name, versions)) {
                push_row(name, versions, &mut patch);
            }
        }
        old_rows.next().is_none().then(|| patch.into())
    }

    /// Applies [patches](Self::patch_since) to a stored record; the error says what is wrong with their bytes.
    pub(super) fn replay(snapshot: &Bytes, patches: &[Bytes]) -> Result<Self, String> {
        let mut rows = BTreeMap::new();
        for part in std::iter::once(snapshot).chain(patches) {
            Self::decode(part.clone())?;
            rows.extend(Parts(part).rows());
        }
        let mut encoding = Vec::new();
        for (name, versions) in rows {
            push_row(name, versions, &mut encoding);
        }
        Ok(Self::checked(encoding.into()))
    }

    /// Bytes on the wire.
    pub(super) fn size_bytes(&self) -> u32 {
        let cells = self.cells();
        let sizes = cells.map(|(name, cell)| 8 + name.len() + cell.size_bytes());
        sizes.sum::<usize>() as u32
    }
}

/// What is empty adds nothing to a digest.
impl Hash for Record {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.cells().count().hash(state);
        for cell in self.cells() {
            cell.hash(state);
        }
        let times = self.times();
        if times != UpdateTimes::default() {
            times.hash(state);
        }
    }
}

impl fmt::Debug for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.cells()).finish()
    }
}

/// Reads byte strings that have their lengths before them, as long as they are complete.
struct Parts<'a>(&'a [u8]);

impl<'a> Parts<'a> {
    /// The names of cells with what follows each.
    fn rows(mut self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> {
        std::iter::from_fn(move || Some((self.next()?, self.next()?)))
    }
}

impl<'a> Iterator for Parts<'a> {
    type Item = &'a [u8];

    #[inline]
    fn next(&mut self) -> Option<&'a [u8]> {
        let mut reader = Reader::new(self.0);
        let part = reader.bytes().ok()?;
        self.0 = reader.rest();
        Some(part)
    }
}

fn push_row(name: &[u8], versions: &[u8], out: &mut Vec<u8>) {
    push_bytes(name, out);
    push_bytes(versions, out);
}

/// Checks what stands behind the name of a cell, or behind that of the update times.
fn check_row(name: &[u8], versions: &[u8]) -> Result<(), String> {
    if name == TIMES {
        let times = UpdateTimes::decode(versions).map_err(|error| error.to_string())?;
        return match times == UpdateTimes::default() {
            true => Err("update times without an actor".to_owned()),
            false => Ok(()),
        };
    }
    let versions = EncodedVersions::new(versions).map_err(|error| error.to_string())?;
    match versions.values().any(|it| it.len() < HEADER_BYTES) {
        true => Err("a version without a timestamp".to_owned()),
        false => Ok(()),
    }
}

fn timestamp(version: &[u8]) -> WallTime {
    let nanos = version.first_chunk().expect("a version has a timestamp");
    WallTime::from_nanos(u64::from_be_bytes(*nanos))
}

pub(super) fn is_tombstone(version: &[u8]) -> bool {
    version[HEADER_BYTES - 1] == TOMBSTONE
}

/// A subtotal of a counter.
pub(super) fn number(bytes: &[u8]) -> i64 {
    bytes.try_into().map_or(0, i64::from_be_bytes)
}

impl Settings {
    /// What a replica sends instead of a record.
    pub(super) fn digest(&self, record: &Record) -> u64 {
        match self.planted {
            Planted::DigestTimes => record.latest().as_nanos(),
            _ => record.digest(),
        }
    }
}
