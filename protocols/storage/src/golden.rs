//! The format shared by all golden scripts. A script consists of blocks of commands, each followed
//! by a `---` line and the output of those commands. Lines that begin with `#` are comments.

use std::fmt::Write as _;

/// Runs the script's commands and returns the script with the expected output replaced by the
/// actual output.
pub(crate) fn answered(script: &str, mut run: impl FnMut(&str) -> String) -> String {
    let mut out = String::new();
    let mut is_answer = false;
    let mut answers = String::new();
    for line in script.lines().chain([""]) {
        match line {
            "---" => {
                let _ = write!(out, "---\n{answers}");
                answers.clear();
                is_answer = true;
            }
            "" => {
                is_answer = false;
                out.push('\n');
            }
            _ if is_answer => {}
            command => {
                let _ = writeln!(out, "{command}");
                if !command.starts_with('#') {
                    let _ = writeln!(answers, "{}", run(command));
                }
            }
        }
    }
    assert_eq!(answers, "", "a block lacks its ---");
    format!("{}\n", out.trim_end())
}
