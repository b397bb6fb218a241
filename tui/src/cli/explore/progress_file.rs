//! Stores the finished lessons and challenges in `lessons.json`, beside `lab.toml`.
//!
//! Progress is a convenience, so no problem with the file stops the lab.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::ensure;
use seedbed_lab::model::Achievements;
use seedbed_text::encoding;
use serde::{Deserialize, Serialize};

use crate::cli::output::{self, OutputFile};

const VERSION: u32 = 1;

#[derive(Default, Serialize, Deserialize)]
struct Contents {
    version: u32,
    #[serde(flatten)]
    achievements: Achievements,
}

pub(super) struct ProgressFile {
    path: Option<PathBuf>,
    /// What was finished when the file was last read or written.
    stored: Achievements,
}

impl ProgressFile {
    /// Returns the file beside `preferences`, and what it lists. A missing or damaged file lists nothing.
    pub(super) fn read(preferences: Option<PathBuf>) -> (Self, Achievements) {
        let path = preferences.map(|path| path.with_file_name("lessons.json"));
        let contents = path.as_deref().and_then(|path| load(path).ok());
        let stored = contents.unwrap_or_default().achievements;
        (
            Self {
                path,
                stored: stored.clone(),
            },
            stored,
        )
    }

    /// Adds what is newly finished, and keeps what another lab has added. A failed write is not retried.
    pub(super) fn store(&mut self, finished: &Achievements) -> anyhow::Result<()> {
        let Some(path) = self.path.as_ref().filter(|_| self.stored != *finished) else {
            return Ok(());
        };
        self.stored.clone_from(finished);
        output::locked(path, || {
            let mut contents = load(path)?;
            ensure!(
                contents.version <= VERSION,
                "{} is from a later version",
                path.display()
            );
            contents.version = VERSION;
            let merged = &mut contents.achievements;
            merged.done.retain(|name| !finished.done.contains(name));
            merged.done.extend_from_slice(&finished.done);
            finished
                .won
                .iter()
                .for_each(|(name, moves)| merged.win(name, *moves));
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
        assert_eq!(ProgressFile::read(Some(path)).1.done, ["ddia/5-4"]);
    }

    #[test]
    fn progress_survives_damage_and_another_lab_but_spares_a_later_version() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new/lessons.json");
        let read = || ProgressFile::read(Some(folder.path().join("new/lab.toml")));
        let names = |names: &[&str]| Achievements {
            done: names.iter().map(ToString::to_string).collect(),
            won: [("own-write".to_owned(), names.len())].into(),
        };

        let ((mut first, done), (mut second, _)) = (read(), read());
        assert!(done == Achievements::default());
        first.store(&names(&["a"])).unwrap();
        second.store(&names(&["b"])).unwrap();
        assert_eq!(read().1.done, ["a", "b"]);
        second.store(&names(&["b", "c"])).unwrap();
        assert_eq!(read().1.won["own-write"], 1);

        fs::write(&path, b"{\"version\": 1, \"do\xff").unwrap();
        let (mut file, done) = read();
        assert!(done == Achievements::default());
        file.store(&names(&["c"])).unwrap();
        assert_eq!(read().1.done, ["c"]);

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
