//! The folder in which a run is saved: `STORE/WORKLOAD/NUMBER`, to which `STORE/latest` links.

use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::Context;
use seedbed_checkers::history::History;
use seedbed_ordered::SortedMap;
use seedbed_programs::Record;

use crate::cli::draft::Draft;
use crate::cli::program::RECORD_FILE;

pub(super) const SCENARIO_FILE: &str = "scenario.toml";
pub(super) const HISTORY_FILE: &str = "history.jsonl";
pub(super) const LOGS_FOLDER: &str = "node-logs";

/// The contents of a saved run.
pub(super) struct Contents<'a> {
    pub(super) scenario: &'a str,
    pub(super) history: &'a History,
    pub(super) results: &'a str,
    pub(super) record: &'a Record,
    pub(super) files: &'a [(PathBuf, Vec<u8>)],
}

/// Creates the folder for a workload's runs.
pub(super) fn prepare(store: &Path, workload: &str) -> anyhow::Result<PathBuf> {
    let parent = store.join(workload);
    fs::create_dir_all(&parent).with_context(|| format!("can't create {}", parent.display()))?;
    Ok(parent)
}

/// Creates an empty folder with the next free number, even if other tests do so at the same time.
pub(super) fn reserve(parent: &Path) -> anyhow::Result<PathBuf> {
    let reserve = || {
        let number = |entry: fs::DirEntry| entry.file_name().to_str()?.parse::<u32>().ok();
        let last = fs::read_dir(parent)?.flatten().filter_map(number).max();
        let mut number = u64::from(last.unwrap_or(0));
        loop {
            number += 1;
            let path = parent.join(number.to_string());
            match fs::create_dir(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                result => return result.map(|()| path),
            }
        }
    };
    reserve().with_context(|| format!("can't write in {}", parent.display()))
}

/// Fills a reserved folder. All its files appear at once.
pub(super) fn save(path: &Path, contents: &Contents<'_>) -> anyhow::Result<()> {
    let save = || -> io::Result<()> {
        let draft = Draft::of(path)?;
        write_files(&draft.path(), contents)?;
        // Windows cannot rename a folder over an empty one.
        if cfg!(windows) {
            fs::remove_dir(path)?;
        }
        draft.publish()?;
        #[cfg(unix)]
        {
            let store = path.ancestors().nth(2).expect("it is in the store");
            let (latest, target) = (store.join("latest"), path.strip_prefix(store));
            // The link is a convenience, and some file systems have none.
            let _ = Draft::of(&latest).and_then(|link| {
                std::os::unix::fs::symlink(target.unwrap_or(path), link.path())?;
                fs::rename(link.path(), &latest)
            });
        }
        Ok(())
    };
    save().with_context(|| format!("can't write {}", path.display()))
}

fn write_files(run: &Path, contents: &Contents<'_>) -> io::Result<()> {
    let logs = run.join(LOGS_FOLDER);
    fs::create_dir_all(&logs)?;
    fs::write(run.join(SCENARIO_FILE), contents.scenario)?;
    fs::write(run.join("results.json"), contents.results)?;
    let mut record = fs::File::create(run.join(RECORD_FILE))?;
    contents
        .record
        .save_to(&mut |piece| record.write_all(piece))?;
    for (path, bytes) in contents.files {
        let path = run.join("node-files").join(path);
        // The nodes' files may have been private.
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        (builder.recursive(true)).create(path.parent().expect("it is in a folder"))?;
        fs::write(path, bytes)?;
    }
    let lines = [contents.history.json_header()].into_iter();
    let lines = lines.chain(contents.history.json_lines());
    fs::write(
        run.join(HISTORY_FILE),
        String::from_iter(lines.map(|it| it + "\n")),
    )?;
    let (mut files, mut result) = (SortedMap::new(), Ok(()));
    contents.record.for_each_step(&mut |node, _, output| {
        let create = || {
            fs::File::create(logs.join(format!("{node}.log")))
                .map(|it| BufWriter::with_capacity(1 << 16, it))
        };
        if result.is_ok()
            && let Ok(file) = files.entry(node.to_owned()).or_insert_with(create)
        {
            result = output
                .log
                .iter()
                .try_for_each(|line| writeln!(file, "{line}"));
        }
    });
    result.and(files.into_values().try_for_each(|file| file?.flush()))
}
