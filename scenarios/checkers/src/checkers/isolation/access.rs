//! The accesses of a transaction, and their representation in a history.
//!
//! A transaction is a [`Function::Execute`] whose value is a list of accesses, in Jepsen's notation:
//!
//! ```text
//!   ["r", key, value]                        ["w", key, value] or ["w", key, value, position]
//!   ["append", key, element]                 ["scan", [from, to], [[key, value], …]]
//! ```
//!
//! The invocation lists the accesses with null results. A successful completion lists them again,
//! with their results, and replaces the invocation's list. If the accesses are known only once the
//! transaction has run, [`set_accesses`](crate::history::History::set_accesses) records them.

use crate::history::{Function, Operation, Value};

/// The first element of a [`tagged`] value.
const TAG: &str = "#version";

/// One step of a transaction. A key is a list if any transaction appends to it, and otherwise a
/// register.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Access {
    /// Reads a register or a whole list.
    Read {
        /// The key.
        key: Value,
        /// The result, which is null if the key is absent or the result is unknown.
        value: Value,
    },
    /// Sets a register.
    Write {
        /// The key.
        key: Value,
        /// The new value, which must be unique within the key or [`tagged`]. Null deletes the key.
        value: Value,
        /// A number that the store reported and that increases with each version of the key, such
        /// as a commit timestamp. With it, the checker need not search for the version order.
        position: Option<i64>,
    },
    /// Appends to a list.
    Append {
        /// The key.
        key: Value,
        /// The new element, which must be unique within the key.
        value: Value,
    },
    /// Reads all registers in a range of keys.
    Scan {
        /// The first key of the range.
        from: Value,
        /// The first key after the range, or null if the range has no end.
        to: Value,
        /// The keys and values that were found. Every other key in the range was absent.
        rows: Vec<(Value, Value)>,
    },
}

impl Access {
    /// Returns the value that represents a transaction in a history.
    pub fn encode(accesses: &[Self]) -> Value {
        Value::List(accesses.iter().map(Self::to_value).collect())
    }

    /// Returns the accesses that a value represents, or `None` if it is not a transaction.
    pub fn decode(transaction: &Value) -> Option<Vec<Self>> {
        transaction.as_list()?.iter().map(Self::parse).collect()
    }

    /// Returns the accesses of an operation, with their results if it succeeded. A plain read,
    /// write or delete is a transaction with one access. Returns `None` for any other operation.
    pub fn of(operation: &Operation) -> Option<Vec<Self>> {
        let key = Value::Text(operation.key.clone());
        let write = |key, value| Self::Write {
            key,
            value,
            position: None,
        };
        Some(vec![match &operation.function {
            Function::Execute(planned) => {
                return Self::decode(operation.returned().unwrap_or(planned));
            }
            Function::Read => Self::Read {
                key,
                value: operation.returned().cloned().unwrap_or(Value::Null),
            },
            Function::Write(value) => write(key, value.clone()),
            Function::Delete => write(key, Value::Null),
            _ => return None,
        }])
    }

    /// Returns the access that a value represents, or `None` if it is not an access.
    fn parse(access: &Value) -> Option<Self> {
        let [function, key, value, rest @ ..] = access.as_list()? else {
            return None;
        };
        let position = match rest {
            [] => None,
            [Value::Int(position)] => Some(*position),
            _ => return None,
        };
        Self::new(function.as_text()?, key.clone(), value.clone(), position)
    }

    /// Creates an access from its parts in a history, or returns `None` if they are not an access.
    pub fn new(function: &str, key: Value, value: Value, position: Option<i64>) -> Option<Self> {
        Some(match (function, position) {
            ("r" | "read" | "get", None) => Self::Read { key, value },
            ("w" | "write" | "put", _) => Self::Write {
                key,
                value,
                position,
            },
            ("delete", _) => Self::Write {
                key,
                value: Value::Null,
                position,
            },
            ("append", None) if value != Value::Null => Self::Append { key, value },
            ("scan", None) => {
                let (from, to) = pair(&key)?;
                let rows = match &value {
                    Value::Null => Vec::new(),
                    rows => rows.as_list()?.iter().map(pair).collect::<Option<_>>()?,
                };
                Self::Scan { from, to, rows }
            }
            _ => return None,
        })
    }

    fn to_value(&self) -> Value {
        let list = |one: &Value, other: &Value| Value::List([one.clone(), other.clone()].into());
        let (function, key, value) = match self {
            Self::Read { key, value } => ("r", key.clone(), value.clone()),
            Self::Write { key, value, .. } => ("w", key.clone(), value.clone()),
            Self::Append { key, value } => ("append", key.clone(), value.clone()),
            Self::Scan { from, to, rows } => {
                let rows = rows.iter().map(|(key, value)| list(key, value));
                ("scan", list(from, to), Value::List(rows.collect()))
            }
        };
        let position = match self {
            Self::Write { position, .. } => position.map(Value::Int),
            _ => None,
        };
        let parts = [function.into(), key, value].into_iter().chain(position);
        Value::List(parts.collect())
    }
}

/// Combines a register's value with a tag that identifies the write, so that values may repeat.
///
/// The checker matches reads to writes by key and tag alone, and explanations show only the value.
/// An invocation may therefore list a write with a null value if the value is yet to be computed.
/// Tag 0 marks the key's initial value. A tagged null is a delete; reads and scans that find the
/// key deleted should return it.
pub fn tagged(value: Value, tag: i64) -> Value {
    Value::List([TAG.into(), value, Value::Int(tag)].into())
}

/// Splits a value into the value proper and its tag, if it is [`tagged`].
pub(crate) fn untagged(value: &Value) -> (&Value, Option<i64>) {
    match value.as_list() {
        Some([mark, value, Value::Int(tag)]) if mark.as_text() == Some(TAG) => (value, Some(*tag)),
        _ => (value, None),
    }
}

fn pair(value: &Value) -> Option<(Value, Value)> {
    match value.as_list()? {
        [one, other] => Some((one.clone(), other.clone())),
        _ => None,
    }
}
