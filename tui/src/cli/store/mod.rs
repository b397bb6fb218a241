//! The `seedbed store` command, which runs a storage engine on its own in a real directory.
//!
//! The store logic is in `scenarios`. This module supplies a real directory, reads files of rows
//! and prints results. Nothing is created or changed until the whole request has been validated.

mod arguments;
mod backup;
mod bench;
mod copy;
mod crash;
mod load;
mod salvage;
mod simulate;

use std::fs;
use std::io::{ErrorKind, Write};
use std::ops::ControlFlow;
use std::path::Path;

use anyhow::{Context, anyhow, bail};
use seedbed_sim::{FileDisk, ReadOnlyDisk};
use seedbed_store::store::rows::{Spelling, Table, cells, push_line, spell, unspell};
use seedbed_store::store::{Opening, Range, SCHEMA, Store, StoreError};
use serde_json::{Value, json};

use super::arguments::Format;
use super::draw::PictureFile;
use super::exit::Exit;
use super::output::{self, DataOutput, print_file};

pub(super) use arguments::Options;

use arguments::{Command, KeyRange, RowsFormat, Told};
use load::RowsFile;

/// The number of bytes of output that are buffered before they are printed.
const PRINTED_BYTES: usize = 1 << 16;

/// Runs one command on a store.
pub(super) fn store(options: &Options) -> anyhow::Result<Exit> {
    let command = &options.command;
    if let Command::Simulate { options: asked } = command {
        if options.dir.is_some() {
            bail!("simulate does not use a store; leave out --dir");
        }
        return simulate::simulate(asked);
    }
    let Some(dir) = &options.dir else {
        bail!("this command needs --dir DIR, the store's directory");
    };
    if let Command::Crash { options: asked } = command {
        return crash::crash(options, dir, asked);
    }
    if let Command::Bench { options: asked } = command {
        return bench::bench(options, dir, asked);
    }
    copy::refuse_unfinished(dir)?;
    match command {
        Command::Backup { into, told } => {
            check_directory(dir, &Opening::default()).with_context(|| dir.display().to_string())?;
            backup::backup(dir, into, *told)?;
            return Ok(Exit::Done);
        }
        Command::Salvage { into, told } => {
            salvage::salvage(dir, into, *told)?;
            return Ok(Exit::Done);
        }
        _ => {}
    }
    let request = Request {
        command,
        dir,
        spelling: if options.hex {
            Spelling::Hex
        } else {
            Spelling::Text
        },
        rows: None,
        value: Vec::new(),
        picture: None,
        is_durable: options.durability != arguments::Durability::Never,
    };
    let request = request.prepared()?;
    let opening = Opening {
        engine: options.engine.clone(),
        makes: matches!(command, Command::Put { .. } | Command::Load { .. }),
        salvages: options.salvage,
        durability: options.durability.into(),
        ..Opening::default()
    };
    let place = || format!("{}", dir.display());
    check_directory(dir, &opening).with_context(place)?;
    if options.salvage && dir.exists() {
        salvage::repair(dir, &opening).with_context(place)?;
    }
    match (FileDisk::open(dir), command.only_reads()) {
        (Ok(mut disk), _) => request.answer(Store::open(&mut disk, &opening)),
        // A user without write permission may still be able to read the store.
        (Err(error), true) => match ReadOnlyDisk::open(dir) {
            Ok(mut disk) => request.answer(Store::open(&mut disk, &opening)),
            Err(_) => Err(error.into()),
        },
        (Err(error), false) => Err(error.into()),
    }
    .with_context(place)
}

/// Checks that a directory can be opened with the given options, before anything in it is modified.
fn check_directory(dir: &Path, opening: &Opening) -> anyhow::Result<()> {
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound && opening.makes => {
            return Ok(opening.check([])?);
        }
        Err(error) if error.kind() == ErrorKind::NotFound => bail!("there is no such directory"),
        Err(error) => return Err(error.into()),
    };
    let mut names = Vec::new();
    for entry in entries {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    let names = names.iter().map(String::as_str);
    Ok(opening.check(names.filter(|name| *name != FileDisk::LOCK_NAME))?)
}

/// Creates the directory if necessary, and checks that it is empty.
fn take_empty(dir: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(dir)?;
    check_empty(dir)
}

fn check_empty(dir: &Path) -> anyhow::Result<()> {
    if let Some(entry) = fs::read_dir(dir)?.next() {
        let name = entry?.file_name();
        bail!("this command needs an empty directory, but this one contains {name:?}");
    }
    Ok(())
}

/// A store command, together with the input that was read for it.
struct Request<'a> {
    command: &'a Command,
    dir: &'a Path,
    spelling: Spelling,
    rows: Option<RowsFile>,
    /// The value to write, for `put`.
    value: Vec<u8>,
    picture: Option<PictureFile>,
    is_durable: bool,
}

impl Request<'_> {
    /// Reads and validates the command's inputs, apart from the store itself. A file of rows is
    /// validated in full before a store is created or changed.
    fn prepared(mut self) -> anyhow::Result<Self> {
        match self.command {
            Command::Put {
                key, value, file, ..
            } => {
                self.bytes(key)?;
                self.value = match (value, file) {
                    (Some(value), _) => self.bytes(value)?,
                    (None, Some(file)) => load::read_value(file)?,
                    (None, None) => unreachable!("one of both is required"),
                };
            }
            Command::Get { key, .. } => {
                self.bytes(key)?;
            }
            Command::Delete { key, range, .. } => {
                key.as_deref().map(|key| self.bytes(key)).transpose()?;
                self.range(range)?;
            }
            Command::Scan { range, .. } | Command::Count { range, .. } => {
                self.range(range)?;
            }
            Command::Load {
                file,
                input_format,
                raw,
                ..
            } => self.rows = Some(RowsFile::check(file, *input_format, self.spelling, *raw)?),
            Command::Inspect { picture, .. } => {
                self.picture = PictureFile::new(picture.svg.as_deref(), picture.force)?;
            }
            _ => {}
        }
        Ok(self)
    }

    fn bytes(&self, text: &str) -> anyhow::Result<Vec<u8>> {
        unspell(text, self.spelling).map_err(|what| anyhow!(what))
    }

    fn range(&self, range: &KeyRange) -> anyhow::Result<Range> {
        let bytes = |key: &Option<String>| key.as_deref().map(|key| self.bytes(key)).transpose();
        let (mut from, mut to) = (bytes(&range.from)?, bytes(&range.to)?);
        if let Some(prefix) = bytes(&range.prefix)? {
            // Compute the first key after all keys with this prefix, by incrementing the last byte
            // that can be incremented.
            let last = prefix.iter().rposition(|byte| *byte < u8::MAX);
            to = last.map(|at| {
                let mut behind = prefix[..=at].to_vec();
                behind[at] += 1;
                behind
            });
            from = Some(prefix);
        }
        Ok(Range {
            from,
            to,
            ..Range::default()
        })
    }

    /// Performs the command, provided that the store could be opened.
    fn answer(&self, store: Result<Store<'_>, StoreError>) -> anyhow::Result<Exit> {
        let mut store = match store {
            Ok(store) => store,
            Err(error) => return self.refused(error),
        };
        if let Some(told) = store.told_at_opening() {
            output::tell(&told);
        }
        let exit = self.perform(&mut store)?;
        store.close()?;
        Ok(exit)
    }

    /// Handles a store that cannot be opened. The `verify` command reports damage as a result
    /// rather than as an error.
    fn refused(&self, error: StoreError) -> anyhow::Result<Exit> {
        match self.command {
            Command::Verify { told } if error.is_damage() => damaged(&error, *told),
            _ => Err(error.into()),
        }
    }

    fn perform(&self, store: &mut Store<'_>) -> anyhow::Result<Exit> {
        match self.command {
            Command::Put { key, told, .. } => {
                store.put(&self.bytes(key)?, &self.value)?;
                say(
                    *told,
                    "",
                    json!({ "key": key, "is_durable": self.is_durable }),
                )?;
            }
            Command::Get { key, told } => return self.get(store, key, *told),
            Command::Delete {
                key: None,
                range,
                told,
            } => {
                let range = self.range(range)?;
                let deleted = store.count(&range)?;
                store.delete_range(&range.from.unwrap_or_default(), range.to.as_deref())?;
                let text = format!("deleted {deleted} rows\n");
                say(*told, &text, json!({ "deleted": deleted }))?;
            }
            Command::Delete {
                key: Some(key),
                told,
                ..
            } => {
                if !store.delete(&self.bytes(key)?)? {
                    return absent(key, json!({ "key": key, "deleted": false }), *told);
                }
                say(*told, "", json!({ "key": key, "deleted": true }))?;
            }
            Command::Count { range, told } => {
                let rows = store.count(&self.range(range)?)?;
                say(*told, &format!("{rows}\n"), json!({ "rows": rows }))?;
            }
            Command::Scan {
                range,
                format,
                raw,
                limit,
                reverse,
            } => {
                let range = Range {
                    limit: *limit,
                    is_backward: *reverse,
                    ..self.range(range)?
                };
                let table = match format {
                    RowsFormat::Json => None,
                    RowsFormat::Csv if *raw => Some(Table::RawCsv),
                    RowsFormat::Csv => Some(Table::Csv),
                    RowsFormat::Tsv => Some(Table::Tsv),
                };
                scan(store, &range, table, self.spelling)?;
            }
            Command::Load {
                acknowledge, told, ..
            } => {
                let rows = self.rows.as_ref().expect("they are checked");
                load::load(store, self.dir, rows, *acknowledge, self.is_durable, *told)?;
            }
            Command::Stats { told } => tell(*told, &store.stats_text(), &store.stats_json())?,
            Command::Inspect { told, .. } => {
                if let Some(file) = &self.picture {
                    file.write(&store.inspection_picture())?;
                }
                tell(*told, &store.inspection_text(), &store.inspection_json())?;
            }
            Command::Verify { told } => match store.verify() {
                Ok(()) => say(*told, "the store is sound\n", json!({ "is_sound": true }))?,
                Err(error) if error.is_damage() => return damaged(&error, *told),
                Err(error) => return Err(error.into()),
            },
            Command::Dump { told } => dump(store, *told)?,
            Command::Bench { .. }
            | Command::Crash { .. }
            | Command::Simulate { .. }
            | Command::Backup { .. }
            | Command::Salvage { .. } => unreachable!("they open what they need"),
            Command::Compact { told } => {
                let bytes = store.compact()?;
                let text = format!("read and wrote {bytes} bytes\n{}", store.stats_text());
                say(
                    *told,
                    &text,
                    json!({ "bytes": bytes, "stats": store.stats_json() }),
                )?;
            }
        }
        Ok(Exit::Done)
    }

    fn get(&self, store: &mut Store<'_>, key: &str, told: Told) -> anyhow::Result<Exit> {
        let Some(value) = store.get(&self.bytes(key)?)? else {
            return absent(key, json!({ "key": key, "value": null }), told);
        };
        let text = spell(&value, self.spelling);
        let text = text.context("the value is not text; --hex prints it as digits")?;
        say(
            told,
            &format!("{text}\n"),
            json!({ "key": key, "value": text }),
        )?;
        Ok(Exit::Done)
    }
}

/// Prints a result, adding the schema version to its JSON form.
fn say(told: Told, text: &str, mut answer: Value) -> anyhow::Result<()> {
    answer["schema"] = SCHEMA.into();
    tell(told, text, &answer)
}

/// Prints a result. Control characters are escaped only on a terminal, because a value may be piped
/// to another program.
fn tell(told: Told, text: &str, answer: &Value) -> anyhow::Result<()> {
    match told.format {
        Format::Text => print_file(text),
        Format::Json => print_file(&format!("{answer}\n")),
    }
}

fn absent(key: &str, answer: Value, told: Told) -> anyhow::Result<Exit> {
    output::tell(&format!("there is no key {key:?}"));
    say(told, "", answer)?;
    Ok(Exit::NotAsExpected)
}

fn damaged(error: &StoreError, told: Told) -> anyhow::Result<Exit> {
    let text = error.to_string();
    let answer = json!({ "is_sound": false, "damage": text });
    say(told, &format!("the store is damaged: {text}\n"), answer)?;
    Ok(Exit::NotAsExpected)
}

fn scan(
    store: &mut Store<'_>,
    range: &Range,
    table: Option<Table>,
    spelling: Spelling,
) -> anyhow::Result<()> {
    let mut out = DataOutput::stdout();
    let mut lines = Vec::with_capacity(2 * PRINTED_BYTES);
    if let Some(table) = table {
        writeln!(lines, "{}", table.header())?;
    }
    let mut written: anyhow::Result<()> = Ok(());
    store.scan(range, |key, value| {
        written = match table {
            None => {
                push_line(key, value, spelling, &mut lines);
                lines.push(b'\n');
                Ok(())
            }
            Some(table) => cells(key, value, table, spelling)
                .map_err(|what| anyhow!(what))
                .and_then(|row| Ok(writeln!(lines, "{row}")?)),
        };
        if written.is_ok() && lines.len() >= PRINTED_BYTES {
            written = out.write_lines(&lines).map_err(Into::into);
            lines.clear();
        }
        match written {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    })?;
    written?;
    out.write_lines(&lines)?;
    Ok(())
}

/// Prints the store's files line by line. In JSON format, each line is a string.
fn dump(store: &mut Store<'_>, told: Told) -> anyhow::Result<()> {
    let mut out = DataOutput::stdout();
    let mut lines = Vec::with_capacity(2 * PRINTED_BYTES);
    let mut written = Ok(());
    let dumped = store.dump(|line| {
        if written.is_ok() {
            written = match told.format {
                Format::Text => writeln!(lines, "{line}"),
                Format::Json => writeln!(lines, "{}", Value::from(line)),
            };
        }
        if written.is_ok() && lines.len() >= PRINTED_BYTES {
            written = out.write_lines(&lines);
            lines.clear();
        }
        // The reader has closed the pipe, so exit now rather than let the engine finish the dump.
        if matches!(&written, Err(error) if error.kind() == ErrorKind::BrokenPipe) {
            std::process::exit(0);
        }
    });
    // Even if the store is damaged, print the records that precede the damage.
    written.and_then(|()| out.write_lines(&lines))?;
    Ok(dumped?)
}
