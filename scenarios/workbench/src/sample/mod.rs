//! Generated data sets.
//!
//! A sample is a schema in SQL and a generator for each table. A scale and a seed always give the
//! same rows, which are produced one at a time, so a sample can have any size. To add one, write a
//! file like `grocery.rs` and list it in [`CATALOG`].

mod grocery;
mod places;
mod shop;

use seedbed_query::{Database, Error, Result, Value};
use seedbed_sim::Seed;

/// All samples.
pub const CATALOG: &[Sample] = &[grocery::SAMPLE, places::SAMPLE, shop::SAMPLE];

/// The rows of one table, each with a value for every column.
pub type Generator = Box<dyn Iterator<Item = Vec<Value>>>;

/// The names of a sample's tables with their rows, in the order of loading.
pub type Tables = Vec<(&'static str, Generator)>;

/// A generated data set.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Sample {
    /// The name that follows `--sample`.
    pub name: &'static str,
    /// A phrase that describes the data.
    pub about: &'static str,
    /// The default scale, which is the number of rows in the largest table.
    pub scale_default: u64,
    /// The statements that create the tables. They name no layout or engine.
    pub schema: &'static str,
    /// Queries to start from.
    pub queries: &'static [&'static str],
    /// Returns the name and the rows of each table for a scale and a seed.
    pub tables: fn(u64, Seed) -> Tables,
}

/// Returns the sample with the given name, if there is one.
pub fn find(name: &str) -> Option<&'static Sample> {
    CATALOG.iter().find(|sample| sample.name == name)
}

impl Sample {
    /// Creates and fills the sample's tables, and returns the number of rows. `progress` regularly
    /// receives the number of rows so far.
    ///
    /// # Errors
    /// Fails if one of the tables exists or the disk fails. The new tables are then dropped.
    pub fn load(
        &self,
        database: &mut Database<'_>,
        scale: u64,
        seed: Seed,
        progress: &mut dyn FnMut(u64),
    ) -> Result<u64> {
        let tables = (self.tables)(scale, seed);
        let names: Vec<&str> = tables.iter().map(|(name, _)| *name).collect();
        let catalog = database.catalog();
        let exists = |name: &&&str| catalog.table(name).is_ok() || catalog.view(name).is_some();
        if let Some(name) = names.iter().find(exists) {
            return Err(Error::new(format!("the table `{name}` already exists")));
        }
        self.fill(database, tables, progress).inspect_err(|_| {
            for name in names.iter().rev() {
                // The first error is the one to report.
                let _ = database.execute(&format!("DROP TABLE IF EXISTS {name}"));
            }
        })
    }

    fn fill(
        &self,
        database: &mut Database<'_>,
        tables: Tables,
        progress: &mut dyn FnMut(u64),
    ) -> Result<u64> {
        database.execute(self.schema)?;
        let mut count = 0_u64;
        for (name, rows) in tables {
            let table = database.catalog().table(name)?.clone();
            let counted = rows.inspect(|_| {
                count += 1;
                if count.is_multiple_of(4096) {
                    progress(count);
                }
            });
            database.load::<Error>(&table, &mut counted.map(Ok))?;
        }
        Ok(count)
    }
}

fn integer(number: u64) -> Value {
    Value::Integer(number as i64)
}

/// Returns the item for a key that counts from 1, repeating the list as often as necessary.
fn cycled<T: Copy>(items: &[T], key: u64) -> T {
    items[((key - 1) % items.len() as u64) as usize]
}
