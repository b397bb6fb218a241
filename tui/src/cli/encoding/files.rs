//! Reads records, encoded bytes and schemas, from the disk or from a git commit.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use anyhow::{Context, bail, ensure};
use seedbed_inspector::encoding::avro::Header;
use seedbed_inspector::encoding::schema::{Files, Language, Sources};
use seedbed_inspector::encoding::{self, Schema};
use seedbed_inspector::{Mistake, decode_text};

use super::git::{Commit, Repository, path_under};
use crate::cli::arguments::wildcards::is_match;
use crate::cli::console::Console;
use crate::cli::input::STDIN;

/// The size limit of a record, a schema file or an encoded value.
pub(super) const BYTES_MAX: u64 = 16 << 20;
/// The size limit of an Avro container file.
const CONTAINER_BYTES_MAX: u64 = 1 << 30;

/// The files of one version of a project.
pub(super) struct Store {
    /// The folder in which relative paths start.
    folder: PathBuf,
    /// The commit that supplies the files inside its repository.
    commit: Option<Commit>,
    /// The patterns of the files and folders that a search skips. They can still be imported.
    excluded: Vec<String>,
    /// The repository whose ignored files a search also skips, and their paths in it.
    ignored: Option<(PathBuf, BTreeSet<String>)>,
    /// The reason why a file could not be read, which [`Files::read`] cannot return in full.
    failure: RefCell<Option<anyhow::Error>>,
}

/// An item of a folder.
pub(super) struct Entry {
    pub(super) name: String,
    pub(super) is_folder: bool,
}

impl Store {
    pub(super) fn new(console: &Console, commit: Option<Commit>) -> Self {
        Self {
            folder: console.resolve(Path::new(".")),
            commit,
            excluded: Vec::new(),
            ignored: None,
            failure: RefCell::default(),
        }
    }

    pub(super) fn excluding(mut self, patterns: &[String]) -> Self {
        self.excluded = patterns.iter().map(|it| tidy(it)).collect();
        self
    }

    pub(super) fn without_ignored_files(mut self, repository: &Repository) -> anyhow::Result<Self> {
        self.ignored = Some((repository.top.clone(), repository.ignored_paths()?));
        Ok(self)
    }

    /// Loads the files at `paths`, and the schema files in the folders among them. Imports are
    /// searched in `include`, and then in each of those folders or beside each of those files.
    pub(super) fn load(self, paths: &[&str], include: &[String]) -> anyhow::Result<Schema> {
        let mut include: Vec<_> = include.iter().map(|it| tidy(it)).collect();
        let mut files = Vec::new();
        for path in paths.iter().map(|it| tidy(it)) {
            self.check(&path)?;
            let folder = if self.list(&path)?.is_some() {
                files.extend(self.schemas_under(&path)?);
                path
            } else {
                let folder = path.rsplit_once('/').map_or(".", |it| it.0).to_owned();
                files.push(path);
                folder
            };
            if !include.contains(&folder) {
                include.push(folder);
            }
        }
        files.sort();
        files.dedup();
        let store = Rc::new(self);
        let result = Schema::load(&Sources::new(store.clone(), include), &files);
        if let Some(failure) = store.failure.take() {
            return Err(failure);
        }
        result.map_err(|error| match Mistake::new(&error) {
            Mistake::Located(mut diagnostic) => {
                diagnostic.file = store.name(&diagnostic.file);
                Mistake::Located(diagnostic).into()
            }
            other => other.into(),
        })
    }

    /// Checks that a path from the command line exists in this version.
    fn check(&self, path: &str) -> anyhow::Result<()> {
        let whole = self.folder.join(path);
        let Some(commit) = &self.commit else {
            return fs::metadata(whole)
                .map(drop)
                .with_context(|| format!("can't read {path}"));
        };
        let inside = commit
            .locate(&whole)
            .with_context(|| format!("{path} is outside the git repository"))?;
        ensure!(
            commit.contains(&inside)?,
            "{path} does not exist in {}, so there is nothing to compare it with\n  \
             = help: to check a project that gains or moves files, name a folder that both have",
            commit.name
        );
        Ok(())
    }

    /// Finds the schema files in a folder and below it. Beside schemas in another language, a
    /// `.json` file counts only if its name ends in `.schema.json`.
    fn schemas_under(&self, top: &str) -> anyhow::Result<Vec<String>> {
        let (mut files, mut folders) = (Vec::new(), vec![top.to_owned()]);
        while let Some(folder) = folders.pop() {
            for Entry { name, is_folder } in self.list(&folder)?.unwrap_or_default() {
                let path = tidy(&format!("{folder}/{name}"));
                match (is_folder, Language::of_path(&name)) {
                    _ if self.is_skipped(top, &path, &name) => {}
                    (true, _) => folders.push(path),
                    (false, Some(language)) => {
                        let may_be_data =
                            language == Language::JsonSchema && !name.ends_with(".schema.json");
                        files.push((path, may_be_data));
                    }
                    (false, None) => {}
                }
            }
        }
        let only_json =
            (files.iter()).all(|(path, _)| Language::of_path(path) == Some(Language::JsonSchema));
        files.retain(|(_, may_be_data)| only_json || !may_be_data);
        ensure!(
            !files.is_empty(),
            "there is no .proto, .thrift, .avsc, .avdl or .json file in {}",
            self.name(top)
        );
        Ok(files.into_iter().map(|(path, _)| path).collect())
    }

    /// Returns whether a search of the folder `top` skips the file or folder `name` at `path`.
    fn is_skipped(&self, top: &str, path: &str, name: &str) -> bool {
        let relative = path.strip_prefix(top).and_then(|it| it.strip_prefix('/'));
        let names = [name, path, relative.unwrap_or(path)];
        let is_ignored = |(root, ignored): &(PathBuf, BTreeSet<String>)| {
            path_under(root, &self.folder.join(path)).is_some_and(|it| ignored.contains(&it))
        };
        name.starts_with('.')
            || name == "node_modules"
            || (self.excluded.iter()).any(|pattern| names.iter().any(|it| is_match(pattern, it)))
            || self.ignored.as_ref().is_some_and(is_ignored)
    }

    /// Returns the items of a folder, or `None` if the path is not a folder.
    fn list(&self, path: &str) -> anyhow::Result<Option<Vec<Entry>>> {
        let whole = self.folder.join(path);
        if let Some((commit, inside)) = self.in_commit(&whole) {
            return commit.list(&inside);
        }
        if !whole.is_dir() {
            return Ok(None);
        }
        let entry = |entry: io::Result<fs::DirEntry>| {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            // A link to a folder is not followed, so the search cannot loop.
            let is_folder = entry.file_type()?.is_dir();
            Ok(Entry { name, is_folder })
        };
        let entries = fs::read_dir(whole).and_then(|it| it.map(entry).collect::<io::Result<_>>());
        entries
            .map(Some)
            .with_context(|| format!("can't read {path}"))
    }

    fn text(&self, path: &str) -> anyhow::Result<Option<String>> {
        let (whole, name) = (self.folder.join(path), self.name(path));
        let bytes = match self.in_commit(&whole) {
            Some((commit, inside)) => commit.read(&inside)?,
            None if whole.is_file() => Some(read_file(&whole, &name)?),
            None => None,
        };
        let text = bytes.map(|bytes| decode_text(&name, &bytes)).transpose();
        Ok(text.map_err(Mistake::Located)?)
    }

    fn in_commit(&self, whole: &Path) -> Option<(&Commit, String)> {
        let commit = self.commit.as_ref()?;
        Some((commit, commit.locate(whole)?))
    }

    /// Returns a file's name for messages.
    fn name(&self, path: &str) -> String {
        match &self.commit {
            Some(commit) => format!("{}:{path}", commit.name),
            None => path.to_owned(),
        }
    }
}

impl Files for Store {
    fn read(&self, path: &str) -> encoding::Result<Option<String>> {
        self.text(path).map_err(|failure| {
            self.failure.replace(Some(failure));
            encoding::Error::new(format!("can't read {path}"))
        })
    }
}

pub(super) fn exists(path: &str, console: &Console) -> bool {
    !path.is_empty() && console.resolve(Path::new(path)).exists()
}

/// Reads a file or standard input, and returns its name for messages with its bytes.
pub(super) fn read_input(path: &str, console: &Console) -> anyhow::Result<(String, Vec<u8>)> {
    if path == STDIN {
        ensure!(
            !io::stdin().is_terminal(),
            "expected data on standard input, but it is a terminal"
        );
        let name = "standard input";
        return Ok((
            name.to_owned(),
            read_limited(&mut io::stdin().lock(), name)?,
        ));
    }
    let bytes = read_file(&console.resolve(Path::new(path)), path)?;
    Ok((path.to_owned(), bytes))
}

fn read_file(path: &Path, name: &str) -> anyhow::Result<Vec<u8>> {
    let mut file = File::open(path).with_context(|| format!("can't read {name}"))?;
    read_limited(&mut file, name)
}

fn read_limited(source: &mut dyn Read, name: &str) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for limit in [BYTES_MAX, CONTAINER_BYTES_MAX] {
        let mut part = source.take(limit + 1 - bytes.len() as u64);
        part.read_to_end(&mut bytes)
            .with_context(|| format!("can't read {name}"))?;
        if bytes.len() as u64 <= limit {
            return Ok(bytes);
        }
        if !matches!(Header::recognise(&bytes), Some(Header::Container)) {
            break;
        }
    }
    bail!("{name} is too large: the limit is 16 MiB, or 1 GiB for an Avro container file")
}

/// Writes a path with `/` as its separator, and without `./` or a final `/`.
fn tidy(path: &str) -> String {
    let path = path.replace(std::path::MAIN_SEPARATOR, "/");
    let parts: Vec<_> = path
        .split('/')
        .filter(|it| !matches!(*it, "" | "."))
        .collect();
    match (path.starts_with('/'), parts.is_empty()) {
        (true, _) => format!("/{}", parts.join("/")),
        (false, true) => ".".to_owned(),
        (false, false) => parts.join("/"),
    }
}
