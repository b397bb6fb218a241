//! Where a command's text goes: to the standard streams, or into a transcript for the book.

use std::cell::RefCell;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

use indicatif::ProgressBar;
use seedbed_text::visible;

use super::output::{self, DataOutput, OutputFile};
use super::progress;

/// The width of plans and notes in a pipe or a file.
const PIPE_WIDTH: usize = 80;

/// What a command printed and drew.
#[derive(Clone, Debug, Default)]
pub struct Transcript {
    /// Standard output and standard error, in the order in which a terminal shows them.
    pub text: String,
    /// The picture of a comparison or of the screen.
    pub svg: Option<String>,
}

pub(super) struct Console {
    pub(super) width: usize,
    /// The folder in which relative paths of input files start.
    folder: PathBuf,
    pub(super) transcript: Option<RefCell<Transcript>>,
}

impl Console {
    pub(super) fn standard() -> Self {
        Self {
            width: if io::stdout().is_terminal() {
                output::width()
            } else {
                PIPE_WIDTH
            },
            folder: PathBuf::new(),
            transcript: None,
        }
    }

    pub(super) fn recording(folder: &Path, width: usize) -> Self {
        Self {
            width,
            folder: folder.to_owned(),
            transcript: Some(RefCell::default()),
        }
    }

    pub(super) fn resolve(&self, path: &Path) -> PathBuf {
        self.folder.join(path)
    }

    /// Prints part of a result.
    pub(super) fn print(&self, text: &str) -> io::Result<()> {
        match &self.transcript {
            Some(transcript) => transcript.borrow_mut().text.push_str(text),
            None => DataOutput::stdout().write_lines(text.as_bytes())?,
        }
        Ok(())
    }

    /// Prints whole lines that are not part of a result.
    pub(super) fn tell(&self, lines: &str) {
        match &self.transcript {
            Some(transcript) => transcript.borrow_mut().text += &format!("{}\n", lines.trim_end()),
            None => output::tell(lines.trim_end()),
        }
    }

    /// Prints a message that is not part of a result, wrapped to the width.
    pub(super) fn note(&self, message: &str) {
        let message = visible::line(message);
        self.tell(&seedbed_text::wrap::wrap(&message, self.width.saturating_sub(2)).join("\n  "));
    }

    /// Checks that an image or other bytes may be written to `path`. A transcript needs no file.
    pub(super) fn image_file(
        &self,
        path: Option<&Path>,
        force: bool,
    ) -> anyhow::Result<Option<OutputFile>> {
        OutputFile::if_named(path.filter(|_| self.transcript.is_none()), force)
    }

    /// Writes an image to its file, or to the transcript if it is SVG.
    pub(super) fn write_image(
        &self,
        image: &[u8],
        file: Option<&OutputFile>,
    ) -> anyhow::Result<()> {
        if let Some(transcript) = &self.transcript {
            transcript.borrow_mut().svg = String::from_utf8(image.to_vec()).ok();
        }
        file.map_or(Ok(()), |file| file.write(|out| out.write_all(image)))
    }

    pub(super) fn progress(&self, task: &str, all: u64) -> ProgressBar {
        match self.transcript {
            Some(_) => ProgressBar::hidden(),
            None => progress::share(visible::line(task).into_owned(), all),
        }
    }
}
