//! Tests of the two tiers in which outside programs run.
//!
//! Most nodes here are shell scripts. Tests that need the exact tier or other languages are ignored
//! by default; run them with `--ignored programs::`.

#![cfg(unix)]

mod kernel;
mod lifetime;
mod power;
mod problems;
mod record;
mod repeatability;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use seedbed_programs::{
    Boot, DiskRules, Event, Input, Output, Position, Problem, Program, Record, Remark, Tier, native,
};
use seedbed_sim::{Span, WallTime};
use tempfile::TempDir;

const SEEDBED: &str = env!("CARGO_BIN_EXE_seedbed");

fn open(file: &Path, tier: Option<Tier>) -> Result<Arc<dyn Program>, Problem> {
    native::open(Some(SEEDBED.as_ref()), file, &[], Vec::new(), tier)
}

/// An executable file in a temporary folder.
struct Script {
    folder: TempDir,
    path: PathBuf,
}

impl Script {
    fn new(text: &str) -> Self {
        let folder = tempfile::tempdir().expect("a folder");
        let (source, path) = (folder.path().join("source"), folder.path().join("node"));
        fs::write(&source, text).expect("a file");
        // A process that another test forks could inherit this process's descriptor of the file.
        // The file could then not be executed, so a child process writes it.
        let copied = Command::new("cp").arg(&source).arg(&path).status();
        assert!(copied.expect("cp").success());
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).expect("a mode");
        Self { folder, path }
    }

    fn shell(body: &str) -> Self {
        Self::new(&format!("#!/bin/sh\n{body}\n"))
    }

    fn python(body: &str) -> Self {
        Self::new(&format!("#!/usr/bin/env python3\n{body}\n"))
    }

    fn start(&self, tier: Tier) -> Node {
        Node::start(open(&self.path, Some(tier)).expect("a program"), 1)
    }

    fn boot(&self, disk: Option<DiskRules>) -> Node {
        let mut node = Node::new(Record::new(
            open(&self.path, Some(Tier::Exact)).expect("a program"),
        ));
        node.boot(1, disk);
        node
    }

    /// Starts the script in the best tier of this system, and then in the recorded tier.
    fn in_both_tiers(&self) -> impl Iterator<Item = Node> {
        let start = |tier| Node::start(open(&self.path, tier).expect("a program"), 1);
        [None, Some(Tier::Recorded)].into_iter().map(start)
    }
}

/// One node, with everything that it has written. A clone is a fork that shares the record.
#[derive(Clone, Debug)]
struct Node {
    record: Arc<Record>,
    position: Position,
    now: Span,
    wake_at: Option<Span>,
    lines: Vec<String>,
    problems: Vec<Problem>,
    remarks: Vec<Remark>,
}

impl Node {
    fn start(program: Arc<dyn Program>, seed: u64) -> Self {
        Self::start_in(Record::new(program), seed)
    }

    fn start_in(record: Record, seed: u64) -> Self {
        let mut node = Self::new(record);
        node.restart(seed);
        node
    }

    fn new(record: Record) -> Self {
        Self {
            record: Arc::new(record),
            position: Position::ROOT,
            now: Span::ZERO,
            wake_at: None,
            lines: Vec::new(),
            problems: Vec::new(),
            remarks: Vec::new(),
        }
    }

    /// Starts or restarts the node, with rules for its disk.
    fn boot(&mut self, seed: u64, disk: Option<DiskRules>) {
        let mut boot = Boot::default();
        (boot.node, boot.seed, boot.disk) = ("n0".to_owned(), seed, disk);
        self.step(Event::Boot(boot));
    }

    fn restart(&mut self, seed: u64) {
        let node = "n0".into();
        self.step(Event::Start { node, seed });
    }

    fn step(&mut self, event: Event) -> Arc<Output> {
        let (at, wall) = (self.now, WallTime::AT_WORLD_START + self.now);
        let (position, output, remarks) =
            self.record.step(self.position, Input { at, wall, event });
        self.remarks.extend(remarks);
        self.position = position;
        self.wake_at = output.wake_at;
        self.lines
            .extend(output.lines.iter().map(ToString::to_string));
        self.problems.extend(output.problem.clone());
        output
    }

    /// Wakes the node until the condition holds, it stops asking, or a minute has passed.
    fn run_until(&mut self, is_done: impl Fn(&Self) -> bool) {
        let end = self.now + Span::from_secs(60);
        while !is_done(self)
            && let Some(at) = self.wake_at.filter(|it| *it < end)
        {
            self.now = at;
            self.step(Event::Wake);
        }
    }

    /// Returns the next line of output, if the node writes one.
    fn ask(&mut self, line: &str) -> Option<String> {
        let count = self.lines.len();
        self.step(Event::Line(line.into()));
        self.run_until(|it| it.lines.len() > count);
        self.lines.get(count).cloned()
    }

    fn fatal_problem(&mut self) -> Problem {
        self.run_until(|it| it.problems.iter().any(Problem::is_fatal));
        let fatal = self.problems.iter().find(|it| it.is_fatal());
        fatal.unwrap_or_else(|| panic!("{self:?}")).clone()
    }
}
