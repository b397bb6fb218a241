//! Tells how to return to the branches that were unsaved when the lab ended. If the terminal has
//! been closed, the commands wait in `rescued.txt`, beside `lab.toml`, for the next lab.

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Mutex;
use std::{fs, mem};

use seedbed_lab::model::Lab;
use seedbed_text::visible;

use super::preferences_file;
use crate::cli::output::{self, OutputFile};
use crate::crash::Replay;

/// The unsaved branches of the last frame, each with the words that name it.
static UNSAVED: Mutex<Vec<(String, Replay)>> = Mutex::new(Vec::new());

/// Records the lab's unsaved branches, so that any thread can rescue them.
pub(super) fn watch(lab: Option<&Lab>) {
    if let Ok(mut unsaved) = UNSAVED.lock() {
        *unsaved = lab.map(unsaved_branches).unwrap_or_default();
    }
}

fn unsaved_branches(lab: &Lab) -> Vec<(String, Replay)> {
    let describe = |branch: usize| {
        let name = if branch == lab.branches.current {
            "this branch".to_owned()
        } else {
            format!("“{}”", lab.branches.all[branch].name)
        };
        (name, Replay::of(lab, branch))
    };
    lab.branches.unsaved().into_iter().map(describe).collect()
}

/// Rescues the recorded branches. No others can be recorded while the returned guard exists.
pub(in crate::cli) fn branches(is_terminal_closed: bool) -> impl Sized {
    let mut unsaved = UNSAVED.lock();
    let branches = unsaved.as_deref_mut().map(mem::take).unwrap_or_default();
    let text = describe(&branches);
    let is_told = io::stderr().write_all(text.as_bytes()).is_ok() && !is_terminal_closed;
    if let Some(path) = path().filter(|_| !text.is_empty() && !is_told) {
        // Nobody is left to read an error.
        let _ = output::locked(&path, || {
            let text = earlier().unwrap_or_default() + &text;
            (OutputFile::new(&path, true)?.private()).write(|out| out.write_all(text.as_bytes()))
        });
    }
    unsaved
}

fn describe(branches: &[(String, Replay)]) -> String {
    let line = |(name, replay): &(String, Replay)| match replay.command() {
        Ok(command) => format!("To return to {name}: {command}\n"),
        Err(error) => format!("error: can't save {name}: {error}\n"),
    };
    visible::text(&String::from_iter(branches.iter().map(line))).into_owned()
}

/// Returns the commands that earlier labs could not print.
pub(super) fn earlier() -> Option<String> {
    fs::read_to_string(path()?).ok()
}

/// Prints those commands, and then removes their file.
pub(super) fn tell_earlier() {
    if let Some((path, text)) = path().zip(earlier()) {
        let text = format!("From a lab whose terminal was closed:\n{text}");
        let told = io::stderr().write_all(visible::text(&text).as_bytes());
        let _ = told.and_then(|()| fs::remove_file(path));
    }
}

fn path() -> Option<PathBuf> {
    Some(preferences_file::default_path()?.with_file_name("rescued.txt"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crash::tests::lab_at;

    #[test]
    fn branches_besides_the_current_one_are_rescued() {
        let lab = lab_at("ddia/5-3", 30, "Au:heartbeat=7ms⏎⏎u");
        let text = describe(&unsaved_branches(&lab));
        let lines = Vec::from_iter(text.lines());
        assert_eq!(lines.len(), 2);
        assert!(
            lines[0].contains("--set routing=leader") && lines[1].contains("--set heartbeat=7ms"),
            "{lines:?}"
        );
    }
}
