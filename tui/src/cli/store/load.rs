//! Loads a file of rows into a store.

use std::cell::RefCell;
use std::fs::File;
use std::io::{self, IsTerminal, Seek, SeekFrom};
use std::path::Path;

use anyhow::Context;
use indicatif::ProgressBar;
use seedbed_store::store::Store;
use seedbed_store::store::rows::{Form, Reader, Spelling, VALUE_BYTES_MAX};
use seedbed_text::near::quoted;
use serde_json::json;

use super::arguments::{InputFormat, Told};
use super::{backup, output, say};
use crate::cli::input::{self, STDIN, open, read_chunk};

/// A file of rows that has been validated in full. It is read a second time for loading.
pub(super) struct RowsFile {
    name: String,
    file: File,
    form: Option<Form>,
    spelling: Spelling,
    is_raw: bool,
    count: u64,
}

impl RowsFile {
    /// Reads and validates a whole file, or standard input.
    pub(super) fn check(
        path: &Path,
        format: Option<InputFormat>,
        spelling: Spelling,
        is_raw: bool,
    ) -> anyhow::Result<Self> {
        let (name, file) = open(path)?;
        let mut rows = Self {
            form: match format {
                Some(InputFormat::Jsonl) => Some(Form::JsonLines),
                Some(InputFormat::Csv) => Some(Form::Csv),
                None => named(path),
            },
            name,
            file,
            spelling,
            is_raw,
            count: 0,
        };
        let mut reader = rows.reader()?;
        let mut count = 0;
        for row in &mut reader {
            row?;
            count += 1;
        }
        for name in reader.other_columns() {
            output::tell(&format!("the column {} is not loaded", quoted(name)));
        }
        let empty = reader.empty_rows();
        drop(reader);
        match empty {
            0 => {}
            1 => output::tell("a row that has neither key nor value is left out"),
            many => output::tell(&format!(
                "{many} rows that have neither key nor value are left out"
            )),
        }
        rows.count = count;
        Ok(rows)
    }

    /// Returns a reader that starts at the beginning of the file.
    fn reader(&self) -> anyhow::Result<Reader<impl FnMut() -> Result<Vec<u8>, String>>> {
        let mut file = &self.file;
        file.seek(SeekFrom::Start(0))?;
        let source = move || read_chunk(file).map_err(|error| error.to_string());
        Ok(Reader::new(&self.name, source, self.form, self.spelling).raw(self.is_raw))
    }
}

/// Infers the format of a file from its extension, if possible.
fn named(path: &Path) -> Option<Form> {
    let extension = path.extension()?.to_str()?.to_ascii_lowercase();
    match &*extension {
        "csv" | "tsv" => Some(Form::Csv),
        "jsonl" | "ndjson" | "json" => Some(Form::JsonLines),
        _ => None,
    }
}

/// Reads a value verbatim from a file or from standard input.
pub(super) fn read_value(path: &Path) -> anyhow::Result<Vec<u8>> {
    let (limit, kind) = (VALUE_BYTES_MAX as u64, "a value");
    if path.as_os_str() == STDIN {
        input::read_all(io::stdin().lock(), "standard input", limit, kind)
    } else {
        input::read_file(path, limit, kind)
    }
}

/// Writes the rows to the store, showing progress if standard error is a terminal.
pub(super) fn load(
    store: &mut Store<'_>,
    dir: &Path,
    rows: &RowsFile,
    acknowledges: bool,
    is_durable: bool,
    told: Told,
) -> anyhow::Result<()> {
    let bar = if io::stderr().is_terminal() {
        ProgressBar::new(rows.count)
    } else {
        ProgressBar::hidden()
    };
    let state = if is_durable { "durable" } else { "written" };
    let mut written = Ok(());
    let mut done = 0;
    // The file may have changed since it was validated.
    let mistake = RefCell::new(None);
    let good = rows.reader()?.map_while(|row| match row {
        Ok(row) => Some(row),
        Err(error) => {
            mistake.replace(Some(error));
            None
        }
    });
    let loaded = store.load_and(good, |store, count| {
        done = count;
        bar.set_position(count as u64);
        if acknowledges && written.is_ok() {
            let answer = json!({ "rows": count, "is_durable": is_durable });
            written = say(told, &format!("{count} rows are {state}\n"), answer);
        }
        backup::serve(dir, store)
    });
    bar.finish_and_clear();
    let stopped = || format!("the first {done} of {} rows are loaded", rows.count);
    loaded.with_context(stopped)?;
    if let Some(error) = mistake.into_inner() {
        return Err(error).with_context(stopped);
    }
    written?;
    let answer = json!({ "rows": done, "is_durable": is_durable });
    say(told, &format!("loaded {done} rows\n"), answer)
}
