//! Measures one of Seedbed's layouts.

use std::fs;
use std::path::Path;

use cpu_time::ProcessTime;
use seedbed_query::{Database, Error, Layout, Options, Rows, Step, sql};
use seedbed_sim::FileDisk;

use crate::figures::{Figures, Timing};
use crate::{Plan, star};

/// Loads the tables into a directory under `parent`, unless they are there, and runs the queries.
pub fn measure(plan: &Plan, layout: Layout, facts: i64, parent: &Path) -> anyhow::Result<Figures> {
    eprintln!("{layout}, {facts} facts");
    let directory = parent.join(format!("{layout}-{facts}"));
    fs::create_dir_all(&directory)?;
    let mut disk = FileDisk::open(directory)?;
    let mut options = Options::default();
    options.layout = layout;
    let mut database = Database::open(&mut disk, options)?;

    let start = ProcessTime::now();
    let is_loaded_now = load(&mut database, facts)?;
    let load_seconds = is_loaded_now.then(|| start.elapsed().as_secs_f64());

    let mut queries = Vec::new();
    for query in &plan.queries {
        // The first run warms the caches.
        let mut answer = Rows::default();
        let report = database.run(&sql::parse(query.text)?[0], &mut answer)?;
        if let Some(step) = report.plan.filter(|_| plan.shows_steps) {
            print_steps(&step, 1);
        }
        let mut seconds = Vec::new();
        for _ in 0..plan.runs {
            let start = ProcessTime::now();
            database.execute(query.text)?;
            seconds.push(start.elapsed().as_secs_f64());
        }
        let answer = answer.rows.iter().map(|row| star::line(row)).collect();
        queries.push(Timing::new(seconds, answer));
    }
    Ok(Figures {
        name: layout.to_string(),
        load_seconds,
        stored_bytes: database.stored_bytes(),
        queries,
    })
}

/// Creates and fills the tables that are missing or empty, and returns whether there were any.
fn load(database: &mut Database<'_>, facts: i64) -> Result<bool, Error> {
    let mut has_loaded = false;
    for source in star::tables(facts) {
        if database.catalog().table(source.name).is_err() {
            database.execute(&source.definition())?;
        }
        let table = database.catalog().table(source.name)?.clone();
        if database.row_count(&table) == 0 {
            database.load(&table, &mut source.rows.map(Ok::<_, Error>))?;
            has_loaded = true;
        }
    }
    database.settle()?;
    Ok(has_loaded)
}

fn print_steps(step: &Step, depth: usize) {
    eprintln!(
        "{}{} ({}): {} rows, {} examined, {} reads",
        "  ".repeat(depth),
        step.operation,
        step.details.join("; "),
        step.rows,
        step.cost.rows_examined,
        step.cost.reads,
    );
    for input in &step.inputs {
        print_steps(input, depth + 1);
    }
}
