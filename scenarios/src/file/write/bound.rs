//! Writes the `[[expect]]` tables that bound a measure.

use seedbed_sim::Span;

use super::text::{Table, duration};
use crate::bounds::{Bound, Subject, Unit, decimal};

pub(super) fn bound(bound: &Bound) -> Table {
    let Bound {
        measure,
        subject,
        times_that_of,
        at_least,
        at_most,
    } = bound;
    let mut table = Table::item("expect");
    table.text("measure", measure);
    match subject {
        Subject::Run => {}
        Subject::Replica(name) => table.text("node", name),
        Subject::Operations { function, load } => {
            if let Some(function) = function {
                table.text("operation", function);
            }
            if let Some(load) = load {
                table.text("load", load);
            }
        }
    }
    if let Some(least) = at_least {
        table.plain("at_least", limit(bound, *least));
    }
    if let Some(most) = at_most {
        table.plain("at_most", limit(bound, *most));
    }
    if let Some(other) = times_that_of {
        table.text("times_that_of", other);
    }
    table
}

/// Formats a bound's limit in its unit.
pub(crate) fn limit(bound: &Bound, number: u64) -> String {
    match bound.unit() {
        Unit::Count | Unit::Bytes => number.to_string(),
        Unit::Ratio => decimal(number),
        Unit::Time => duration(Span::from_nanos(number)),
    }
}
