//! The rows of a scan, from a log that is read backwards.
//!
//! Of each key the first change that is met is the newest, and nothing older counts. Once there are as many rows as are asked for, keys behind
//! the last of them don't matter any more, so that a short scan of a long log remembers little.
//!
//! A log that was loaded in the order of its keys is sorted already: as long as each batch ends before the next one begins, nothing is
//! looked up.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::batch::{self, ChangeView};
use crate::{Bounds, Row, ScanDirection};

/// See the [module](self).
pub(super) struct Newest<'a> {
    bounds: Bounds<'a>,
    direction: ScanDirection,
    limit: usize,
    /// The newest value of each key that matters; `None`: it was deleted.
    keys: BTreeMap<Bytes, Option<Bytes>>,
    /// Keys with a value.
    live: usize,
    /// Rows that stand before all of `keys`, the greatest first, as long as batches come in order.
    sorted: Vec<Row>,
    is_sorted: bool,
    /// Ranges that were deleted later than what comes.
    deleted: Vec<(Bytes, Option<Bytes>)>,
    /// The last row that can be asked for: keys behind it don't matter.
    last: Option<Bytes>,
}

impl<'a> Newest<'a> {
    pub(super) fn new(bounds: Bounds<'a>, direction: ScanDirection, limit: usize) -> Self {
        Self {
            bounds,
            direction,
            // One more says where to go on.
            limit: limit.saturating_add(1),
            keys: BTreeMap::new(),
            live: 0,
            sorted: Vec::new(),
            // A short scan would hold more than it needs.
            is_sorted: limit == usize::MAX,
            deleted: Vec::new(),
            last: None,
        }
    }

    /// Takes in the changes of a batch, which is older than all before it.
    pub(super) fn take_in(&mut self, payload: &[u8]) -> Result<(), String> {
        if self.is_sorted {
            let payload = Bytes::copy_from_slice(payload);
            if self.take_in_sorted(&payload)? {
                return Ok(());
            }
            self.is_sorted = false;
            let rows = std::mem::take(&mut self.sorted).into_iter().rev();
            self.keys = rows.map(|row| (row.key, Some(row.value))).collect();
            self.live = self.keys.len();
        }
        let changes: Result<Vec<ChangeView<'_>>, String> = batch::changes(payload).collect();
        for change in changes?.into_iter().rev() {
            match change {
                ChangeView::Put(key, value) => self.meet(key, Some(value)),
                ChangeView::Delete(key) => self.meet(key, None),
                ChangeView::DeleteRange(from, to) => {
                    let copy = Bytes::copy_from_slice;
                    self.deleted.push((copy(from), to.map(copy)));
                }
            }
        }
        Ok(())
    }

    /// Takes in a batch that ends before the rows that there are, and ascends; false: it does not.
    fn take_in_sorted(&mut self, payload: &Bytes) -> Result<bool, String> {
        let begin = self.sorted.len();
        for change in batch::changes(payload) {
            let ChangeView::Put(key, value) = change? else {
                self.sorted.truncate(begin);
                return Ok(false);
            };
            let (before, batch) = self.sorted.split_at(begin);
            let ascends = batch.last().is_none_or(|last| *last.key < *key)
                && before.last().is_none_or(|next| *key < *next.key);
            if !ascends || !self.bounds.contains(key) {
                self.sorted.truncate(begin);
                return Ok(false);
            }
            self.sorted.push(Row {
                key: payload.slice_ref(key),
                value: payload.slice_ref(value),
            });
        }
        self.sorted[begin..].reverse();
        Ok(true)
    }

    fn meet(&mut self, key: &[u8], value: Option<&[u8]>) {
        let is_behind = self.last.as_ref().is_some_and(|last| match self.direction {
            ScanDirection::Forward => *last < key,
            ScanDirection::Backward => *last > key,
        });
        let is_deleted = || {
            self.deleted.iter().any(|(from, to)| {
                let range = Bounds {
                    from: Some(from),
                    to: to.as_deref(),
                };
                range.contains(key)
            })
        };
        let counts = !is_behind && self.bounds.contains(key);
        if !counts || self.keys.contains_key(key) || is_deleted() {
            return;
        }
        let copy = Bytes::copy_from_slice;
        self.keys.insert(copy(key), value.map(copy));
        if value.is_some() {
            self.live += 1;
            self.let_go();
        }
    }

    /// Lets go of what stands behind the last row that can be asked for.
    fn let_go(&mut self) {
        while self.live >= self.limit {
            let last = match self.direction {
                ScanDirection::Forward => self.keys.last_entry(),
                ScanDirection::Backward => self.keys.first_entry(),
            };
            let Some(last) = last else { return };
            if last.get().is_some() {
                if self.live == self.limit {
                    self.last = Some(last.key().clone());
                    return;
                }
                self.live -= 1;
            }
            last.remove();
        }
    }

    /// Moves the rows to `out`; the key of the first that is left out.
    pub(super) fn finish(mut self, out: &mut Vec<Row>) -> Option<Bytes> {
        if self.is_sorted {
            if self.direction == ScanDirection::Forward {
                self.sorted.reverse();
            }
            if out.is_empty() {
                *out = self.sorted;
            } else {
                out.append(&mut self.sorted);
            }
            return None;
        }
        let rows = self.keys.into_iter();
        let rows = rows.filter_map(|(key, value)| Some(Row { key, value: value? }));
        let limit = self.limit - 1;
        match self.direction {
            ScanDirection::Forward => take_rows(rows, limit, out),
            ScanDirection::Backward => take_rows(rows.rev(), limit, out),
        }
    }
}

/// Moves at most `limit` of `rows` to `out`; the key of the first that is left out.
pub(super) fn take_rows(
    mut rows: impl Iterator<Item = Row>,
    limit: usize,
    out: &mut Vec<Row>,
) -> Option<Bytes> {
    out.extend(rows.by_ref().take(limit));
    rows.next().map(|row| row.key)
}
