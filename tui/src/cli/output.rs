//! Output to standard output, which may close at any time, and to files, which are written
//! atomically.
//!
//! Results are discarded once the reader has closed the pipe, so that a command still reaches its
//! verdict. Only a stream of data, through [`DataOutput`], stops there.

use std::fs::{self, File};
use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use seedbed_report as report;
use seedbed_text::visible;

use super::arguments::Format;
use super::draft::Draft;

/// Prints human-readable text to standard output. Control characters are escaped, so that text from
/// scenarios and histories cannot affect the terminal.
///
/// # Errors
/// Returns an error if the write fails for another reason than a closed pipe.
pub(super) fn print(text: &str) -> anyhow::Result<()> {
    print_exactly(&visible::text(text))
}

/// Prints a result in the requested format.
///
/// # Errors
/// Returns the same errors as [`print()`].
pub(super) fn print_as(format: Format, answer: &str) -> anyhow::Result<()> {
    match format {
        Format::Text => print(answer),
        Format::Json => print_file(answer),
    }
}

/// Prints the text of a file. The bytes are written unchanged unless standard output is a terminal.
///
/// # Errors
/// Returns the same errors as [`print()`].
pub(super) fn print_file(text: &str) -> anyhow::Result<()> {
    Ok(unless_closed(
        DataOutput::stdout().write_lines(text.as_bytes()),
    )?)
}

/// A writer for user data on standard output. It writes exact bytes to a pipe or file, and escapes
/// control characters on a terminal.
pub(super) struct DataOutput {
    stdout: io::StdoutLock<'static>,
    is_terminal: bool,
}

impl DataOutput {
    pub(super) fn stdout() -> Self {
        let stdout = io::stdout().lock();
        Self {
            is_terminal: stdout.is_terminal(),
            stdout,
        }
    }

    /// Writes and flushes text, which must end on a character boundary.
    pub(super) fn write_lines(&mut self, lines: &[u8]) -> io::Result<()> {
        if self.is_terminal {
            let text = String::from_utf8_lossy(lines);
            self.stdout.write_all(visible::text(&text).as_bytes())?;
        } else {
            self.stdout.write_all(lines)?;
        }
        self.stdout.flush()
    }
}

/// Prints an informational message to standard error. Write errors are ignored.
pub(super) fn tell(text: &str) {
    let _ = writeln!(io::stderr(), "{}", visible::text(text));
}

/// Prints text to standard output, byte for byte.
///
/// # Errors
/// Returns the same errors as [`print()`].
pub(super) fn print_exactly(text: &str) -> anyhow::Result<()> {
    let mut stdout = io::stdout().lock();
    let written = stdout.write_all(text.as_bytes());
    Ok(unless_closed(written.and_then(|()| stdout.flush()))?)
}

/// Treats a write to a closed pipe as done.
pub(super) fn unless_closed(written: io::Result<()>) -> io::Result<()> {
    match written {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other,
    }
}

/// Returns the width at which to wrap standard output. This is the terminal's width or, for pipes
/// and files, a fixed width so that the output is always the same.
pub(super) fn width() -> usize {
    match io::stdout().is_terminal().then(crossterm::terminal::size) {
        Some(Ok((columns, _))) if columns > 0 => usize::from(columns),
        _ => report::WIDTH_DEFAULT,
    }
}

/// Returns whether an error was caused solely by the reader closing the pipe.
pub(super) fn is_closed_pipe(error: &anyhow::Error) -> bool {
    let closed = |cause: &io::Error| cause.kind() == io::ErrorKind::BrokenPipe;
    error
        .chain()
        .filter_map(|cause| cause.downcast_ref())
        .any(closed)
}

/// A file to be written.
#[derive(Debug)]
pub(super) struct OutputFile {
    path: PathBuf,
    replace: bool,
    /// Whether the path is a device or a pipe, which cannot be replaced by a rename.
    special: bool,
    /// The permissions of a new file, which the umask restricts.
    #[cfg_attr(not(unix), expect(dead_code))]
    mode: u32,
}

impl OutputFile {
    /// Like [`new`](Self::new), for an option that may be absent.
    pub(super) fn if_named(path: Option<&Path>, force: bool) -> anyhow::Result<Option<Self>> {
        path.map(|path| Self::new(path, force)).transpose()
    }

    /// Checks that the file may be written, so that problems are reported before any work is done.
    ///
    /// # Errors
    /// Returns an error if the file exists and `force` is false, or if its folder does not exist.
    pub(super) fn new(path: &Path, force: bool) -> anyhow::Result<Self> {
        // Follow symbolic links, so that the target is written rather than the link.
        let path = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
        let special = match fs::metadata(&path) {
            Ok(found) if found.is_dir() => {
                bail!("{} is a folder; name a file in it", path.display())
            }
            Ok(found) if found.is_file() && !force => {
                bail!("{} exists; --force replaces it", path.display())
            }
            Ok(found) => !found.is_file(),
            Err(_) => false,
        };
        let folder = folder(&path);
        if !folder.is_dir() {
            bail!(
                "can't write {}: there is no folder {}",
                path.display(),
                folder.display()
            );
        }
        Ok(Self {
            path,
            replace: force,
            special,
            mode: 0o666,
        })
    }

    /// Makes a new file readable only by its owner.
    pub(super) fn private(self) -> Self {
        let mode = 0o600;
        Self { mode, ..self }
    }

    /// Makes a new file executable by its owner.
    pub(super) fn executable(self) -> Self {
        let mode = 0o766;
        Self { mode, ..self }
    }

    /// Writes the file by calling `write`. It appears only when it is complete and durable, and
    /// keeps the permissions of a file that it replaces.
    ///
    /// # Errors
    /// Returns an error if the file cannot be written. In that case, nothing new appears under its
    /// name.
    pub(super) fn write(
        &self,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> anyhow::Result<()> {
        let told = || format!("can't write {}", self.path.display());
        if self.special {
            let mut out = BufWriter::new(
                File::options()
                    .write(true)
                    .open(&self.path)
                    .with_context(told)?,
            );
            return unless_closed(write(&mut out).and_then(|()| out.flush())).with_context(told);
        }
        let draft = Draft::of(&self.path).with_context(told)?;
        let mut options = File::options();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, self.mode);
        let file = options.write(true).create_new(true).open(draft.path());
        let mut out = BufWriter::new(file.with_context(told)?);
        (write(&mut out).and_then(|()| out.flush())).with_context(told)?;
        drop(out);
        if self.replace {
            draft.replace().with_context(told)
        } else {
            draft.publish().with_context(told)
        }
    }
}

/// Runs `update`, which reads and replaces the file `path`, while no other command does so. Creates
/// the file's folder if necessary.
pub(super) fn locked<T>(
    path: &Path,
    update: impl FnOnce() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    // A lock on the file itself would be lost when the file is replaced.
    let name = path.file_name().unwrap_or_default().display();
    let lock = fs::create_dir_all(folder(path))
        .and_then(|()| File::create(path.with_file_name(format!(".{name}.lock"))))
        .with_context(|| format!("can't write {}", path.display()))?;
    // A file system without locks cannot detect another writer, so continue anyway.
    let _ = lock.lock();
    update()
}

fn folder(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_existing_file_stays_unless_it_may_be_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("out");
        let write = |force, text: &str| {
            let out = OutputFile::new(&path, force)?;
            out.write(|w| w.write_all(text.as_bytes()))
        };
        write(false, "one").unwrap();
        let why = write(false, "two").unwrap_err().to_string();
        assert!(why.contains("--force"), "{why}");
        write(true, "two").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"two");
    }

    #[test]
    fn what_fails_half_way_leaves_nothing_behind() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("out");
        let fails = |w: &mut dyn Write| {
            w.write_all(&[0; 100_000])?;
            Err(io::Error::other("no"))
        };
        assert!(OutputFile::new(&path, false).unwrap().write(fails).is_err());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
    }

    #[test]
    fn a_file_that_appears_meanwhile_is_not_replaced() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("out");
        let out = OutputFile::new(&path, false).unwrap();
        fs::write(&path, "mine").unwrap();
        assert!(out.write(|w| w.write_all(b"yours")).is_err());
        assert_eq!(fs::read(&path).unwrap(), b"mine");
    }

    #[test]
    fn folders_are_no_files() {
        let folder = tempfile::tempdir().unwrap();
        assert!(OutputFile::new(folder.path(), true).is_err());
        assert!(OutputFile::new(&folder.path().join("no/such"), true).is_err());
    }
}
