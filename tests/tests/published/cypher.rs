//! Scenarios of the openCypher Technology Compatibility Kit, run in every layout.

use seedbed_query::{Database, Error, Language, Layout, Options, Rows};
use seedbed_sim::{DiskConfig, SimDisk};
use serde_json::Value as Json;

use super::cases;

#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn cypher_gives_the_rows_of_the_compatibility_kit() {
    let mut failures = Vec::new();
    for case in cases("queries/cypher.jsonl", 202) {
        let expected = normal(&case, items(&case["rows"]).to_vec());
        for &layout in Layout::ALL {
            match answer(&case, layout) {
                Ok(rows) if rows == expected => {}
                other => failures.push(format!("{}, {layout}: {other:?}", case["name"])),
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn answer(case: &Json, layout: Layout) -> Result<Vec<String>, Error> {
    let mut options = Options::default();
    options.layout = layout;
    let mut disk = SimDisk::new(DiskConfig::default());
    let (mut database, mut rows) = (Database::open(&mut disk, options)?, Rows::default());
    for text in items(&case["data"]).iter().chain([&case["query"]]) {
        let text = text.as_str().expect("a statement");
        assert_eq!(Language::detect(text), Language::Cypher, "{text}");
        for statement in Language::Cypher.parse(text)? {
            database.run(&statement, &mut rows)?;
        }
    }
    let names = items(&case["columns"]);
    assert_eq!(rows.columns.len(), names.len(), "{}", case["name"]);
    let position = |name: &Json| rows.columns.iter().position(|it| it == name);
    let positions: Option<Vec<usize>> = names.iter().map(position).collect();
    let positions = positions.unwrap_or_else(|| panic!("{}: {:?}", case["name"], rows.columns));
    let rows = rows.rows.iter().map(|row| {
        let cells = positions
            .iter()
            .map(|&it| Language::Cypher.cell_json(&row[it]));
        cells.map(|it| it.parse::<Json>().expect("JSON")).collect()
    });
    Ok(normal(case, rows.collect()))
}

/// Returns the rows as text, without any order that the scenario leaves open.
fn normal(case: &Json, mut rows: Vec<Json>) -> Vec<String> {
    if case["lists_ordered"] == false {
        let cells = rows.iter_mut().filter_map(Json::as_array_mut).flatten();
        cells
            .filter_map(Json::as_array_mut)
            .for_each(|list| list.sort_by_key(Json::to_string));
    }
    let mut rows: Vec<String> = rows.iter().map(Json::to_string).collect();
    if case["ordered"] == false {
        rows.sort();
    }
    rows
}

fn items(list: &Json) -> &[Json] {
    list.as_array().expect("a list")
}
