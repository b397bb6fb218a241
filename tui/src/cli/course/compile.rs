//! Grades a build exercise by compiling the answer and the hidden tests in a temporary folder and
//! running them.
//!
//! This module calls `rustc` rather than Cargo, so that a learner's manifest, build script and
//! Cargo settings cannot affect the grade.

use std::env::{self, consts::EXE_SUFFIX};
use std::ffi::OsString;
use std::fs;
use std::process::Command;

use anyhow::{Context, bail, ensure};
use seedbed_course::{Exercise, Grade, RunCount, build};

use super::limits::{Ending, Limits};
use crate::cli::draft::TemporaryFolder;

/// Compiles and grades an answer. An error means that this machine cannot grade any code, and is
/// never the learner's fault.
pub(super) fn grade(
    exercise: &Exercise,
    source: &str,
    limits: Limits,
    progress: &dyn Fn(RunCount),
) -> anyhow::Result<Grade> {
    let rustc = find_compiler()?;
    let scratch =
        TemporaryFolder::new_in(&env::temp_dir()).context("can't create a temporary folder")?;
    let library = exercise.kind.answer_file();
    fs::create_dir(scratch.path().join("src"))?;
    fs::write(scratch.path().join(library), source)?;
    for (name, contents) in build::test_files(exercise) {
        fs::write(scratch.path().join(name), contents)?;
    }
    let tests = format!("checks{EXE_SUFFIX}");
    let stages: [(&[&str], &str); 2] = [
        (
            &["--crate-type=lib", "--crate-name=exercise", library],
            "The code does not compile.",
        ),
        (
            &[
                "--test",
                "--extern=exercise=libexercise.rlib",
                "--error-format=short",
                "-Cstrip=debuginfo",
                "-o",
                &tests,
                build::TEST_ROOT,
            ],
            "The hidden tests do not compile with this code. Keep the skeleton's public names and signatures.",
        ),
    ];
    let total = stages.len() + 1;
    for (done, (arguments, reason)) in stages.into_iter().enumerate() {
        progress(RunCount { done, total });
        let mut command = Limits::COMPILER.command(&rustc);
        // Only the second stage runs the linker, which may need other variables.
        if done == 0 {
            hide_variables(&mut command);
        }
        command
            .current_dir(scratch.path())
            .args(["--edition=2024", "--color=never", "-Awarnings"])
            .args(arguments);
        match Limits::COMPILER.run(&mut command)? {
            Ending::Succeeded(_) => {}
            Ending::Failed(output) if done > 0 && output.starts_with("error: linker `") => {
                bail!("rustc cannot link programs:\n{output}")
            }
            Ending::Failed(output) => return Ok(build::compile_error(reason, &output)),
            Ending::OverLimit(grade) => return Ok(grade),
        }
    }
    progress(RunCount {
        done: total - 1,
        total,
    });
    let mut command = limits.command(scratch.path().join(&tests));
    hide_variables(&mut command);
    command
        .current_dir(scratch.path())
        .env_remove("RUST_TEST_NOCAPTURE")
        .args(["--test-threads=1", "--color=never"]);
    Ok(match limits.run(&mut command)? {
        Ending::Succeeded(output) | Ending::Failed(output) => build::grade_output(&output),
        Ending::OverLimit(grade) => grade,
    })
}

/// Keeps a teacher's passwords and tokens from a learner's code, which could also read them with
/// `env!` while it is compiled.
fn hide_variables(command: &mut Command) {
    const INHERITED: [&str; 6] = [
        "PATH",
        "HOME",
        "LD_LIBRARY_PATH",
        "CARGO_HOME",
        "RUSTUP_HOME",
        "RUSTUP_TOOLCHAIN",
    ];
    if cfg!(unix) {
        let inherited = INHERITED.map(|name| Some((name, env::var_os(name)?)));
        command.env_clear().envs(inherited.into_iter().flatten());
    }
}

fn find_compiler() -> anyhow::Result<OsString> {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let probe = Command::new(&rustc)
        .current_dir(env::temp_dir())
        .args(["--edition=2024", "--print=sysroot"])
        .output();
    ensure!(
        probe.is_ok_and(|it| it.status.success()),
        "build exercises need a Rust compiler for edition 2024, but `{}` is missing or too old; see https://rustup.rs",
        rustc.display(),
    );
    Ok(rustc)
}
