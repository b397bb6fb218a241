//! Golden scripts for a manually driven cluster. A script consists of blocks of commands, each
//! followed by a `---` line and the expected output.
//!
//! If the `UPDATE_GOLDEN` environment variable is set, the files are rewritten with the actual
//! output.

use std::path::Path;

use seedbed_sim::NodeId;

use crate::golden::answered;

/// Checks that every script in a protocol's crate produces its expected output, and returns the
/// number of scripts. `begin` creates a runner for a script. `run` executes one command with that
/// runner, and also receives the command's location for use in failure messages.
#[allow(
    clippy::disallowed_methods,
    reason = "how a person asks a test to write its file"
)]
pub fn check_golden_scripts<R>(
    crate_folder: &str,
    begin: impl Fn(&str) -> R,
    run: impl Fn(&mut R, String, &str) -> String,
) -> usize {
    let folder = Path::new(crate_folder).join("src/tests/scripts");
    let mut count = 0;
    for file in std::fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        let script = std::fs::read_to_string(&path).unwrap();
        let mut runner = begin(&script);
        let name = path.display();
        let run = |command: &str| run(&mut runner, format!("{name}, `{command}`"), command);
        let now = answered(&script, run);
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            std::fs::write(&path, now).unwrap();
        } else {
            assert_eq!(now, script, "{name}");
        }
        count += 1;
    }
    count
}

/// Parses a node name in a script, such as `n2`.
pub fn node(word: &str) -> NodeId {
    let number = word.strip_prefix('n').and_then(|word| word.parse().ok());
    NodeId(number.unwrap_or_else(|| panic!("{word:?} is no node")))
}
