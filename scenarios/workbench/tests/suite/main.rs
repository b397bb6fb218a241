//! Tests of the workbench's public interface. They share one binary, because each binary must be
//! linked separately.

mod compare;
mod exercises;
mod load;
mod render;
mod samples;

use seedbed_workbench::query::{Database, Options};
use seedbed_workbench::{DISK_BYTES_DEFAULT, simulated_disk};

/// Runs `test` on a database in which `setup` has run.
fn with_database<T>(setup: &str, test: impl FnOnce(&mut Database<'_>) -> T) -> T {
    let mut disk = simulated_disk(DISK_BYTES_DEFAULT);
    let mut database = Database::open(&mut disk, Options::default()).unwrap();
    database.execute(setup).unwrap();
    test(&mut database)
}

/// Returns the rows of a query as SQL literals, with `;` between rows.
fn literals(database: &mut Database<'_>, query: &str) -> String {
    let rows = database.execute(query).unwrap().rows.into_iter();
    let rows = rows.map(|row| {
        row.iter()
            .map(seedbed_workbench::query::Value::literal)
            .collect()
    });
    let rows: Vec<String> = rows.map(|row: Vec<String>| row.join(" ")).collect();
    rows.join("; ")
}
