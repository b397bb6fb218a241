//! Writes `[[change]]` tables, and single tables to append to an existing file.

use super::Writer;
use super::text::Table;
use crate::file::change::change_fields;
use crate::file::model::{Scenario, TimedChange, TimedFault};

/// Returns the table for a change to the nodes of `scenario`.
pub fn change_table(scenario: &Scenario, change: &TimedChange) -> Table {
    let TimedChange { mut at, action } = change.clone();
    Table::item("change").with(|pass| {
        change_fields(
            pass,
            &mut at,
            Some(action),
            Writer::new(scenario, &[]).scope(),
        );
    })
}

/// Returns one table for each fault in `timed`, using the node names of `scenario`.
pub fn fault_tables(scenario: &Scenario, timed: &TimedFault) -> Vec<Table> {
    let groups = super::network::named_groups(scenario);
    let writer = Writer::new(scenario, &groups);
    timed
        .faults
        .iter()
        .map(|fault| writer.fault(timed, fault, None))
        .collect()
}
