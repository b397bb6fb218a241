//! Tests the pictures of `seedbed query`: its screen, and a comparison.

use crate::bench::Bench;

const SET_UP: &str = "CREATE TABLE t (a TEXT); INSERT INTO t VALUES ('<b>&'), ('x')";

/// Returns the texts of an SVG file, separated by spaces.
fn texts(bench: &Bench, name: &str) -> String {
    let svg = bench.get(name);
    let document = roxmltree::Document::parse(&svg).unwrap();
    let texts = document.descendants().filter(|it| it.has_tag_name("text"));
    let texts: Vec<&str> = texts.filter_map(|it| it.text()).collect();
    texts.join(" ")
}

#[test]
fn the_screen_is_drawn_after_the_queries_and_keys() {
    let bench = Bench::of(&["query", "--picture", "s.svg", "--size", "80x24"]);
    let refusal = bench.refuses(&[SET_UP, "SELECT b FROM t"]);
    assert!(refusal.contains("query 2:1:8"), "{refusal}");
    assert!(bench.files().is_empty());

    bench.prints(&[SET_UP, "SELECT upper(a) FROM t"]);
    assert!(texts(&bench, "s.svg").contains("<B>& X"));
    assert!(bench.refuses(&[SET_UP]).contains("--force"));
    bench.prints(&[SET_UP, "SELECT a FROM t", "--keys", "⇥⇥", "--force"]);
    assert!(texts(&bench, "s.svg").contains("Scan t"));
}

#[test]
fn a_comparison_is_drawn_with_the_figures_of_its_table() {
    let bench = Bench::of(&["query", "--compare", "--svg", "c.svg"]);
    bench.put("t.sql", SET_UP);
    let query = "SELECT count(*) FROM t WHERE a < '</text>'";
    let table = bench.prints(&["--file", "t.sql", query, "DELETE FROM t"]);
    let drawn = texts(&bench, "c.svg");
    assert!(drawn.contains(&format!("1. {query} heap clustered columns")));
    assert_eq!(drawn.matches("bytes written").count(), 2, "{drawn}");

    // The first table is that of the set-up, and its last column is the space.
    let rows = table.lines().filter(|line| line.ends_with('B')).take(3);
    let spaces: Vec<&str> = rows.filter_map(|row| row.rsplit("  ").next()).collect();
    let chart = format!("space {} bytes written", spaces.join(" "));
    assert!(drawn.contains(&chart), "{chart}\n{drawn}");
}
