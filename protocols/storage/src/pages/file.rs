//! The page file, which supports validated reads and writes of pages.

use std::sync::Arc;

use seedbed_sim::{Disk, DiskError, FileHandle, OpenMode};

use super::{PAGE_BYTES, Page, PageNo, PageRef};
use crate::{EngineError, Planted};

/// The maximum number of adjacent pages that are written together.
const RUN_PAGES_MAX: usize = 32;

/// An open page file.
#[derive(Clone, Debug)]
pub(crate) struct PageFile {
    name: Arc<str>,
    file: FileHandle,
    planted: Planted,
    pub(crate) read_bytes: u64,
    pub(crate) written_bytes: u64,
}

impl PageFile {
    pub(crate) fn new(name: &str, file: FileHandle, planted: Planted) -> Self {
        Self {
            name: name.into(),
            file,
            planted,
            read_bytes: 0,
            written_bytes: 0,
        }
    }

    /// Creates a page file. Any existing file with this name is left over from an interrupted
    /// attempt and is removed.
    pub(crate) fn create(
        disk: &mut dyn Disk,
        name: &str,
        planted: Planted,
    ) -> Result<Self, EngineError> {
        match disk.remove(name) {
            Ok(()) | Err(DiskError::NotFound(_)) => {}
            Err(error) => return Err(error.into()),
        }
        let file = disk.open(name, OpenMode::CreateNew)?;
        Ok(Self::new(name, file, planted))
    }

    /// Records that the file has been renamed to `name`.
    pub(crate) fn renamed(mut self, name: &str) -> Self {
        self.name = name.into();
        self
    }

    /// Appends raw bytes. This is used to write the start of a new file.
    pub(crate) fn append_raw(
        &mut self,
        disk: &mut dyn Disk,
        bytes: &[u8],
    ) -> Result<(), EngineError> {
        disk.append(self.file, bytes)?;
        self.written_bytes += bytes.len() as u64;
        Ok(())
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(crate) fn corrupt(&self, no: PageNo, what: &str) -> EngineError {
        EngineError::corrupt(&self.name, no.offset(), what)
    }

    /// Reads and validates a page.
    pub(crate) fn read(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<PageRef, EngineError> {
        let mut page = PageRef::new(Page::zeroed());
        let bytes = PageRef::make_mut(&mut page).bytes_mut();
        let got = disk.read_at(self.file, no.offset(), bytes)?;
        self.read_bytes += got as u64;
        if got < PAGE_BYTES {
            return Err(self.corrupt(no, "the file ends before the end of the page"));
        }
        page.check(no, self.planted)
            .map_err(|what| self.corrupt(no, &what))?;
        Ok(page)
    }

    /// Reads a page's bytes without validating them. The result is shorter if the file ends within
    /// the page.
    pub(crate) fn read_raw(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
    ) -> Result<Vec<u8>, EngineError> {
        let mut bytes = vec![0; PAGE_BYTES];
        let got = disk.read_at(self.file, no.offset(), &mut bytes)?;
        bytes.truncate(got);
        Ok(bytes)
    }

    /// Writes raw bytes, rather than a tree page, at the position of page `no`.
    pub(crate) fn write_raw(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        bytes: &[u8],
    ) -> Result<(), EngineError> {
        disk.write_at(self.file, no.offset(), bytes)?;
        self.written_bytes += bytes.len() as u64;
        Ok(())
    }

    /// Writes pages, which must be sorted by number, and calls `written` for each page once it has
    /// been written.
    pub(crate) fn write<'a>(
        &mut self,
        disk: &mut dyn Disk,
        pages: impl IntoIterator<Item = (PageNo, &'a Page)>,
        mut written: impl FnMut(PageNo),
    ) -> Result<(), DiskError> {
        let mut run: Vec<u8> = Vec::new();
        let (mut first, mut count) = (PageNo::NONE, 0_u32);
        for (no, page) in pages {
            let follows = count > 0 && no.0 == first.0 + count;
            if !follows || count as usize == RUN_PAGES_MAX {
                self.flush(disk, first, count, &mut run, &mut written)?;
                (first, count) = (no, 0);
            }
            let mut sealed = page.clone();
            sealed.seal(no);
            run.extend_from_slice(sealed.bytes());
            count += 1;
        }
        self.flush(disk, first, count, &mut run, &mut written)
    }

    fn flush(
        &mut self,
        disk: &mut dyn Disk,
        first: PageNo,
        count: u32,
        run: &mut Vec<u8>,
        written: &mut impl FnMut(PageNo),
    ) -> Result<(), DiskError> {
        if count == 0 {
            return Ok(());
        }
        disk.write_at(self.file, first.offset(), run)?;
        self.written_bytes += run.len() as u64;
        run.clear();
        (first.0..first.0 + count).for_each(|no| written(PageNo(no)));
        Ok(())
    }

    /// Removes a new file that could not be written, to free its space. If the removal fails, the
    /// next attempt replaces the file.
    pub(crate) fn given_up(&self, disk: &mut dyn Disk, error: EngineError) -> EngineError {
        if error == EngineError::Disk(DiskError::Killed) {
            return error;
        }
        let _ = disk.close(self.file);
        match disk.remove(&self.name) {
            Err(DiskError::Killed) => DiskError::Killed.into(),
            _ => error,
        }
    }

    pub(crate) fn sync(&self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        disk.sync(self.file)
    }

    /// Returns the file handle, for operations that do not involve pages.
    pub(crate) fn handle(&self) -> FileHandle {
        self.file
    }
}
