//! Measures DuckDB and SQLite by running `peer.py`.

use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, ensure};
use serde_json::{Map, Value, from_value, json};
use tempfile::TempDir;

use crate::figures::{Figures, Timing};
use crate::{Plan, star};

pub const DUCKDB: &str = "duckdb";
pub const SQLITE: &str = "sqlite";

const SOURCES: &str = env!("CARGO_MANIFEST_DIR");

/// A Python interpreter that has DuckDB, and a directory with the script's input.
pub struct Peers {
    python: PathBuf,
    directory: TempDir,
}

impl Peers {
    pub fn prepare(plan: &Plan) -> anyhow::Result<Self> {
        let python = install()?;
        let directory = tempfile::tempdir()?;
        let mut tables = Map::new();
        for table in star::tables(plan.facts) {
            tables.insert(table.name.to_owned(), table.definition().into());
            let path = directory.path().join(format!("{}.csv", table.name));
            let mut file = BufWriter::new(File::create(path)?);
            for row in table.rows {
                writeln!(file, "{}", star::line(&row))?;
            }
            file.flush()?;
        }
        let queries: Vec<&str> = plan.queries.iter().map(|query| query.text).collect();
        let job = json!({ "tables": tables, "queries": queries, "runs": plan.runs });
        fs::write(directory.path().join("job.json"), job.to_string())?;
        Ok(Self { python, directory })
    }

    pub fn measure(&self, system: &str) -> anyhow::Result<Figures> {
        eprintln!("{system}");
        let output = run(Command::new(&self.python)
            .arg(Path::new(SOURCES).join("peer.py"))
            .arg(system)
            .current_dir(&self.directory))?;
        let mut output: Value = serde_json::from_slice(&output)?;
        let mut queries = Vec::new();
        for mut query in from_value::<Vec<Value>>(output["queries"].take())? {
            let seconds = from_value(query["times"].take())?;
            queries.push(Timing::new(seconds, from_value(query["answer"].take())?));
        }
        let version: String = from_value(output["version"].take())?;
        Ok(Figures {
            name: format!("{system} {version}"),
            load_seconds: Some(from_value(output["load"].take())?),
            stored_bytes: from_value(output["bytes"].take())?,
            queries,
        })
    }
}

/// Installs DuckDB in a virtual environment under `target/`, and returns its interpreter.
fn install() -> anyhow::Result<PathBuf> {
    let environment = Path::new(SOURCES).join("../../target/query-peers/python");
    let python = environment.join("bin/python");
    if !python.exists() {
        run(Command::new("python3")
            .args(["-m", "venv"])
            .arg(&environment))?;
    }
    run(Command::new(&python)
        .args(["-m", "pip", "install", "--disable-pip-version-check", "-r"])
        .arg(Path::new(SOURCES).join("requirements.txt")))?;
    Ok(python)
}

/// Runs a program and returns its standard output.
fn run(command: &mut Command) -> anyhow::Result<Vec<u8>> {
    let output = command
        .stderr(Stdio::inherit())
        .output()
        .with_context(|| format!("cannot start {command:?}"))?;
    ensure!(output.status.success(), "{command:?} failed");
    Ok(output.stdout)
}
