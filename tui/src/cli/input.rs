//! Files that a command reads more than once, including standard input.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::Path;

use anyhow::{Context, bail};

/// The file name that means standard input.
pub(super) const STDIN: &str = "-";

/// The number of bytes that are read at a time.
const CHUNK_BYTES: usize = 1 << 16;

/// Opens a file, and returns it with its name for messages. Input that can be read only once, such
/// as a pipe, is copied to an anonymous temporary file.
pub(super) fn open(path: &Path) -> anyhow::Result<(String, File)> {
    let keep = |mut source: &mut dyn Read, name: String| {
        let mut file = tempfile::tempfile().context("can't create a temporary file")?;
        io::copy(&mut source, &mut file).with_context(|| format!("can't read {name}"))?;
        anyhow::Ok((name, file))
    };
    if path.as_os_str() == STDIN {
        if io::stdin().is_terminal() {
            bail!("expected rows on standard input, but it is a terminal");
        }
        return keep(&mut io::stdin().lock(), "standard input".to_owned());
    }
    let name = path.display().to_string();
    let mut file = File::open(path).with_context(|| format!("can't read {name}"))?;
    let metadata = file
        .metadata()
        .with_context(|| format!("can't read {name}"))?;
    if metadata.is_file() {
        Ok((name, file))
    } else {
        keep(&mut file, name)
    }
}

/// Reads the next part of a file, which is empty at its end.
pub(super) fn read_chunk(file: &File) -> io::Result<Vec<u8>> {
    let mut chunk = Vec::with_capacity(CHUNK_BYTES);
    file.take(CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
    Ok(chunk)
}
