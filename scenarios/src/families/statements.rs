//! Reads the transactions in steps and workloads. Their syntax is defined by the protocol's family.

use super::{Ability, Protocol, who_can};
use crate::file::TEXT_BYTES_MAX;
use crate::file::reader::{Table, Value};

/// The maximum number of statements in a workload.
const LOAD_STATEMENTS_MAX: usize = 100;

/// The placeholder for a key number in a workload's statement.
const KEY: &str = "{key}";
/// The placeholder for a string that is unique to the operation.
const VALUE: &str = "{value}";

/// Reads the statement of a step.
pub(crate) fn read_statement(table: &Table<'_>, protocol: Option<&Protocol>) -> Option<String> {
    let value = table.required("statement", "a statement, such as \"DELETE FROM orders\"")?;
    check_protocol(&value, protocol);
    let text = value.text(TEXT_BYTES_MAX)?;
    is_valid(&value, protocol, text).then(|| text.to_owned())
}

/// Reads the statements of a workload.
pub(crate) fn read_statements(
    value: &Value<'_>,
    protocol: Option<&Protocol>,
) -> Option<Vec<String>> {
    check_protocol(value, protocol);
    let items = value.items("statements", LOAD_STATEMENTS_MAX)?;
    if items.is_empty() {
        value.wrong("is empty", |problem| {
            problem.expected("at least one statement")
        });
    }
    let mut all = Vec::new();
    for item in items {
        let text = item.text(TEXT_BYTES_MAX)?;
        if is_valid(&item, protocol, &filled_in(text, 0, "x")) {
            all.push(text.to_owned());
        }
    }
    Some(all)
}

/// Fills in the placeholders in a workload's statement for one operation.
pub(crate) fn filled_in(text: &str, key: u64, value: &str) -> String {
    text.replace(KEY, &key.to_string()).replace(VALUE, value)
}

/// Returns the first key or table of a valid transaction. The history records the transaction under
/// this key.
pub(crate) fn first_key(protocol: &Protocol, text: &str) -> String {
    let keys = protocol.family().transaction_keys(text);
    keys.into_iter().flatten().next().unwrap_or_default()
}

/// Checks the syntax of a transaction, and reports any error.
fn is_valid(value: &Value<'_>, protocol: Option<&Protocol>, text: &str) -> bool {
    let error = protocol.and_then(|it| it.family().transaction_keys(text).err());
    if let Some(error) = &error {
        value.wrong(&format!("has {error}"), |problem| problem);
    }
    error.is_none()
}

/// Reports an error if the protocol has no transactions.
fn check_protocol(value: &Value<'_>, protocol: Option<&Protocol>) {
    if protocol.is_some_and(|it| it.family().refuses(Ability::Statements).is_some()) {
        let able = who_can(Ability::Statements);
        value.out_of_place(&format!("statements require the protocol {able}"));
    }
}
