//! What golden scripts look like, whoever they are for: commands in blocks, each with what it has answered behind a line `---`.
//! Lines that begin with `#` are comments.

use std::fmt::Write as _;

/// The same text with the answers as they are now.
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
