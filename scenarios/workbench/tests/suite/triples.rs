//! Turtle files.

use seedbed_workbench::load::{LoadError, Loaded, load_turtle};
use seedbed_workbench::query::Database;

use crate::{answer, with_database};

/// Loads a file that arrives seven bytes at a time.
fn load(database: &mut Database<'_>, bytes: &[u8]) -> Result<Loaded, LoadError> {
    let source = |offset| {
        Ok(bytes
            .iter()
            .skip(offset as usize)
            .take(7)
            .copied()
            .collect())
    };
    load_turtle(database, "a.ttl", &source)
}

#[test]
fn turtle_is_read_in_any_encoding() {
    let text = "\u{feff}@prefix : <u:> .\r\n:a :name \"Zoë\" . # no line break";
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [text.as_bytes(), &utf16] {
        with_database("", |database| {
            assert_eq!(
                load(database, bytes).unwrap().summary,
                "loaded 1 row into triples"
            );
            assert_eq!(answer(database, "SELECT ?o { ?s ?p ?o }"), "\"Zoë\"");
        });
    }
}

#[test]
fn an_error_in_turtle_has_its_line_and_column_and_creates_no_table() {
    let long = format!("<u:a> <u:p> '{}' .", "x".repeat(20_000));
    for (ending, column) in [
        (&*long, 14),
        ("<u:é> x:p 2 .\n", 7),
        (
            "<u:a> <u:p> \"x\"^^<http://www.w3.org/2001/XMLSchema#integer> .",
            13,
        ),
        ("<u:a> <u:p>", 12),
    ] {
        with_database("", |database| {
            let text = format!("\u{feff}<u:a> <u:p> 1 .\r\n\r\n{ending}");
            let Err(LoadError::File(error)) = load(database, text.as_bytes()) else {
                panic!("{ending} is not located");
            };
            assert_eq!((error.line, error.column), (3, column), "{error}");
            assert_eq!(database.catalog().tables().count(), 0);
        });
    }
}
