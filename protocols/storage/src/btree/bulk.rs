//! Bulk loading, which writes pages directly to the file and logs only the new root.
//!
//! The pages are appended to the file and synced before the log frame that installs them as the
//! tree is written. A crash before that frame leaves only unreferenced pages. The rows are not in
//! the log, so the earlier log can no longer be shipped. The loaded pages have LSN 0, so the first
//! change to each page logs a full image.

use seedbed_sim::Disk;

use super::store::Store;
use crate::pages::{WritePages, bulk};
use crate::{EngineError, Row};

/// Fills an empty tree with rows in ascending order, and returns their total size in bytes.
pub(super) fn load(
    store: &mut Store,
    disk: &mut dyn Disk,
    rows: &mut dyn Iterator<Item = Row>,
) -> Result<u64, EngineError> {
    if store.header.keys > 0 {
        return Err(EngineError::BulkLoad("an empty engine"));
    }
    let fill_percent = store.settings().bulk_fill_percent;
    let page_count = store.header.page_count;
    let loaded = bulk::load::<true>(&mut store.file, disk, page_count, 0, fill_percent, rows);
    let loaded = loaded.map_err(|error| store.noted(error))?;
    store.begin();
    let empty_root = store.header.root.page;
    store.header.page_count = loaded.page_count;
    let freed = store.free(disk, empty_root);
    store.header.root = loaded.root;
    (store.header.keys, store.header.live_bytes) = (loaded.keys, loaded.bytes);
    store.header.shippable = store.log.positions.end().0 + 1;
    if let Err(error) = freed.and_then(|()| store.commit(disk)) {
        store.roll_back();
        return Err(store.noted(error));
    }
    Ok(loaded.bytes)
}
