//! SPARQL queries with known answers: tests of the W3C, and queries that Oxigraph answered.

use seedbed_query::{Database, Error, Language, Options, Rows};
use seedbed_sim::{DiskConfig, SimDisk};
use serde_json::Value as Json;

use super::{cases, read};

#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn sparql_gives_the_rows_of_the_w3c_tests() {
    for case in cases("queries/sparql.jsonl", 86) {
        check(&case, case["data"].as_str().expect("Turtle"));
    }
}

#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn generated_queries_give_the_rows_that_oxigraph_gave() {
    let mut cases = cases("queries/generated/cases.jsonl", 57);
    cases.retain(|case| case["language"] == "sparql");
    assert_eq!(cases.len(), 15);
    for case in cases {
        check(&case, &read("queries/generated/graph.ttl"));
    }
}

fn check(case: &Json, turtle: &str) {
    let query = case["query"].as_str().expect("a query");
    assert_eq!(Language::detect(query), Language::Sparql, "{query}");
    let result = run(turtle, query).unwrap_or_else(|error| panic!("{query}: {error}"));
    let positions: Vec<usize> = match case["columns"].as_array() {
        Some(names) => {
            assert_eq!(names.len(), result.columns.len(), "{query}");
            let position = |name| result.columns.iter().position(|it| it == name);
            names
                .iter()
                .map(|it| position(it).expect("a column"))
                .collect()
        }
        None => (0..result.columns.len()).collect(),
    };
    let rows = result.rows.iter().map(|row| {
        let cells = positions
            .iter()
            .map(|&it| Language::Sparql.cell_json(&row[it]));
        cells.map(|it| normal(&it.parse().expect("JSON"))).collect()
    });
    let expected = case["rows"].as_array().expect("rows").iter();
    let expected = expected.map(|row| row.as_array().expect("a row").iter().map(normal).collect());
    let (mut rows, mut expected): (Vec<Vec<_>>, Vec<Vec<_>>) = (rows.collect(), expected.collect());
    if case["ordered"] == false {
        rows.sort();
        expected.sort();
    }
    assert_eq!(rows, expected, "{query}");
}

fn run(turtle: &str, query: &str) -> Result<Rows, Error> {
    let mut disk = SimDisk::new(DiskConfig::default());
    let (mut database, mut rows) = (
        Database::open(&mut disk, Options::default())?,
        Rows::default(),
    );
    let mut bytes = turtle.as_bytes().to_vec();
    database.load_turtle(&mut || Ok::<_, Error>(std::mem::take(&mut bytes)))?;
    for statement in Language::Sparql.parse(query)? {
        database.run(&statement, &mut rows)?;
    }
    Ok(rows)
}

/// Returns a cell as text, with nine digits of a number and without the label of a blank node.
fn normal(cell: &Json) -> String {
    match (cell.as_f64(), cell.as_str()) {
        (Some(number), _) => format!("{number:.8e}"),
        (_, Some(term)) if term.starts_with("_:") => "_:".to_owned(),
        _ => cell.to_string(),
    }
}
