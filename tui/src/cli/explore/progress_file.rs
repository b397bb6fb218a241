//! Stores the names of the finished lessons in `lessons.json`, beside `lab.toml`.
//!
//! Progress is a convenience, so no problem with the file stops the lab.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::ensure;
use seedbed_text::encoding;
use serde::{Deserialize, Serialize};

use crate::cli::output::{self, OutputFile};

const VERSION: u32 = 1;

#[derive(Default, Serialize, Deserialize)]
struct Contents {
    version: u32,
    /// The lessons in the order in which they were finished.
    #[serde(default)]
    done: Vec<String>,
}

pub(super) struct ProgressFile {
    path: Option<PathBuf>,
    /// The number of finished lessons when the file was last read or written.
    stored_count: usize,
}

impl ProgressFile {
    /// Returns the file beside `preferences`, and its lessons. A missing or damaged file has none.
    pub(super) fn read(preferences: Option<PathBuf>) -> (Self, Vec<String>) {
        let path = preferences.map(|path| path.with_file_name("lessons.json"));
        let mut file = Self {
            path,
            stored_count: 0,
        };
        let done = file.path.as_deref().and_then(|path| load(path).ok());
        let done = done.unwrap_or_default().done;
        file.stored_count = done.len();
        (file, done)
    }

    /// Adds the newly finished lessons, and keeps those of another lab. A failed write is not retried.
    pub(super) fn store(&mut self, done: &[String]) -> anyhow::Result<()> {
        let is_new = std::mem::replace(&mut self.stored_count, done.len()) < done.len();
        let Some(path) = self.path.as_ref().filter(|_| is_new) else {
            return Ok(());
        };
        output::locked(path, || {
            let mut contents = load(path)?;
            ensure!(
                contents.version <= VERSION,
                "{} is from a later version",
                path.display()
            );
            contents.version = VERSION;
            contents.done.retain(|name| !done.contains(name));
            contents.done.extend_from_slice(done);
            let json = serde_json::to_string(&contents)?;
            OutputFile::new(path, true)?.write(|out| writeln!(out, "{json}"))
        })
    }
}

fn load(path: &Path) -> io::Result<Contents> {
    let bytes = match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        bytes => bytes?,
    };
    let text = encoding::decode("", &bytes).unwrap_or_default();
    Ok(serde_json::from_str(&text).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::explore::preferences_file::PreferencesFile;

    #[test]
    fn the_preferences_and_progress_of_a_released_version_are_read() {
        let path = PathBuf::from(env!("CARGO_MANIFEST_DIR"))
            .join("../tests/data/released/5349910c/config/lab.toml");
        let file = PreferencesFile::read(Some(path.clone())).unwrap();
        assert!(file.preferences().tour_seen);
        assert_eq!(ProgressFile::read(Some(path)).1, ["ddia/5-4"]);
    }

    #[test]
    fn progress_survives_damage_and_another_lab_but_spares_a_later_version() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new/lessons.json");
        let read = || ProgressFile::read(Some(folder.path().join("new/lab.toml")));
        let names = |names: &[&str]| Vec::from_iter(names.iter().map(ToString::to_string));

        let ((mut first, done), (mut second, _)) = (read(), read());
        assert!(done.is_empty());
        first.store(&names(&["a"])).unwrap();
        second.store(&names(&["b"])).unwrap();
        assert_eq!(read().1, ["a", "b"]);

        fs::write(&path, b"{\"version\": 1, \"do\xff").unwrap();
        let (mut file, done) = read();
        assert!(done.is_empty());
        file.store(&names(&["c"])).unwrap();
        assert_eq!(read().1, ["c"]);

        let later = r#"{"version": 2, "done": ["d"], "more": 1}"#;
        fs::write(&path, later).unwrap();
        assert!(read().0.store(&names(&["d", "e"])).is_err());
        assert_eq!(fs::read_to_string(&path).unwrap(), later);

        fs::remove_file(&path).unwrap();
        fs::create_dir(&path).unwrap();
        let (mut file, _) = read();
        assert!(file.store(&names(&["f"])).is_err());
        file.store(&names(&["f"])).unwrap();
    }
}
