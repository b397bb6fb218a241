//! A read buffer for a file, which lets many small accesses share a few disk reads.

use std::ops::Range;

use seedbed_sim::{Disk, DiskError, FileHandle};

/// The maximum read-ahead size in bytes. A longer frame is still read whole.
pub(super) const CHUNK_BYTES_MAX: usize = 64 * 1024;
/// The size of the first read in a traversal of the file. It is small because a traversal is likely
/// to end early.
const CHUNK_BYTES_MIN: usize = 4 * 1024;

/// A buffer that holds the bytes `start .. start + filled` of a file. The allocation is kept
/// between uses, but its contents are not.
#[derive(Debug, Default)]
pub(super) struct Window {
    buffer: Vec<u8>,
    start: u64,
    filled: usize,
    chunk_bytes: usize,
    /// The length of the file, if it is known. Reading ahead stops there.
    file_len: Option<u64>,
    /// The number of bytes read from the disk since the log was opened.
    pub(super) read_bytes: u64,
}

impl Clone for Window {
    /// Returns a window with an empty buffer, because a clone has no use for the buffered bytes.
    fn clone(&self) -> Self {
        Self {
            read_bytes: self.read_bytes,
            ..Self::default()
        }
    }
}

impl Window {
    /// Creates a window for reading a file of `len` bytes.
    pub(super) fn for_file_of(len: u64) -> Self {
        Self {
            chunk_bytes: CHUNK_BYTES_MIN,
            file_len: Some(len),
            ..Self::default()
        }
    }

    /// Discards the buffered bytes, because the file may have changed.
    pub(super) fn reset(&mut self) {
        self.filled = 0;
        self.chunk_bytes = CHUNK_BYTES_MIN;
    }

    /// Frees the buffer.
    pub(super) fn shrink(&mut self) {
        self.buffer = Vec::new();
        self.filled = 0;
    }

    /// Returns `len` bytes starting at `offset`, or fewer at the end of the file. Reads ahead if a
    /// disk read is needed.
    pub(super) fn ahead(
        &mut self,
        disk: &mut dyn Disk,
        file: FileHandle,
        offset: u64,
        len: usize,
    ) -> Result<&[u8], DiskError> {
        if !self.holds(offset, len) {
            let left = self
                .file_len
                .map_or(u64::MAX, |end| end.saturating_sub(offset));
            let want = len.max(left.min(self.next_chunk() as u64) as usize);
            self.load(disk, file, offset, want)?;
        }
        Ok(self.slice(offset, len))
    }

    /// Returns `len` bytes starting at `offset`. Also buffers the preceding bytes if a disk read is
    /// needed.
    pub(super) fn back(
        &mut self,
        disk: &mut dyn Disk,
        file: FileHandle,
        offset: u64,
        len: usize,
    ) -> Result<&[u8], DiskError> {
        if let Some(read) = self.next_read_back(offset, len) {
            self.load(disk, file, read.start, (read.end - read.start) as usize)?;
        }
        Ok(self.slice(offset, len))
    }

    /// Performs the read that [`back`](Self::back) would perform, without keeping the bytes.
    /// Returns the file offset at which the window would start. The window must be
    /// [reset](Self::reset) before its contents are used again.
    pub(super) fn skip_back(
        &mut self,
        disk: &mut dyn Disk,
        file: FileHandle,
        offset: u64,
        len: usize,
    ) -> Result<u64, DiskError> {
        if let Some(read) = self.next_read_back(offset, len) {
            self.start = read.start;
            self.filled = disk.skip_at(file, read.start, (read.end - read.start) as usize)?;
            self.read_bytes += self.filled as u64;
        }
        Ok(self.start)
    }

    /// Returns the range that a backward traversal must read to get `len` bytes at `offset`, or
    /// `None` if those bytes are already buffered.
    fn next_read_back(&mut self, offset: u64, len: usize) -> Option<Range<u64>> {
        let end = offset + len as u64;
        (!self.holds(offset, len))
            .then(|| end.saturating_sub(len.max(self.next_chunk()) as u64)..end)
    }

    /// Returns the size of the next read. The size doubles with each read, up to a limit.
    fn next_chunk(&mut self) -> usize {
        let chunk = self.chunk_bytes;
        self.chunk_bytes = (chunk * 2).min(CHUNK_BYTES_MAX);
        chunk
    }

    fn holds(&self, offset: u64, len: usize) -> bool {
        self.start <= offset && offset + len as u64 <= self.start + self.filled as u64
    }

    /// Returns the buffered part of the `len` bytes starting at `offset`.
    pub(super) fn slice(&self, offset: u64, len: usize) -> &[u8] {
        let from = (offset - self.start) as usize;
        let to = (from + len).min(self.filled);
        self.buffer.get(from..to).unwrap_or_default()
    }

    fn load(
        &mut self,
        disk: &mut dyn Disk,
        file: FileHandle,
        offset: u64,
        len: usize,
    ) -> Result<(), DiskError> {
        if self.buffer.len() < len {
            self.buffer = vec![0; len];
        }
        self.start = offset;
        self.filled = 0;
        self.filled = disk.read_at(file, offset, &mut self.buffer[..len])?;
        self.read_bytes += self.filled as u64;
        Ok(())
    }
}
