//! End-to-end tests of `seedbed query`: its streams, its directories and its refusals.

use std::fs;
use std::io::{Read, Write};
use std::process::{Output, Stdio};

use serde_json::{Value, json};

use crate::bench::{Bench, text};
use crate::wording::says;

const COUNT: &str = "SELECT count(*) AS n FROM sales";

fn bench() -> Bench {
    let bench = Bench::of(&["query"]);
    bench.put("sales.csv", "id,city\n1,Oslo\n2,=Porto\n");
    bench.put(
        "schema.sql",
        "CREATE TABLE sales (id INTEGER PRIMARY KEY, city TEXT);",
    );
    bench
}

fn piped(bench: &Bench, arguments: &[&str], input: &str) -> Output {
    let mut command = bench.command(arguments);
    let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
    child
        .stdin
        .take()
        .unwrap()
        .write_all(input.as_bytes())
        .unwrap();
    child.wait_with_output().unwrap()
}

/// Returns the names and contents of the files in a directory.
fn contents(bench: &Bench, directory: &str) -> Vec<(String, Vec<u8>)> {
    let entries = fs::read_dir(bench.path(directory))
        .unwrap()
        .map(Result::unwrap);
    let mut files: Vec<_> = entries
        .map(|it| {
            (
                it.file_name().into_string().unwrap(),
                fs::read(it.path()).unwrap(),
            )
        })
        .collect();
    files.sort();
    files
}

#[test]
fn loads_and_files_run_in_order_and_only_results_are_printed() {
    let bench = bench();
    bench.put("change.sql", "UPDATE sales SET id = id + 10");
    let output = bench.ends(
        &[
            "SELECT id FROM sales ORDER BY id",
            "--file",
            "schema.sql",
            "--load",
            "sales.csv",
            "--file",
            "change.sql",
            "--load",
            "sales=sales.csv",
            "--format",
            "json",
            "DELETE FROM sales WHERE id > 1",
            COUNT,
        ],
        0,
    );
    let lines = text(&output.stdout);
    let lines: Vec<Value> = lines
        .lines()
        .map(|it| serde_json::from_str(it).unwrap())
        .collect();
    assert_eq!(lines.len(), 2);
    assert_eq!(lines[0]["rows"], json!([[1], [2], [11], [12]]));
    assert_eq!(
        (&lines[1]["schema"], &lines[1]["columns"]),
        (&json!(1), &json!(["n"]))
    );
    says(
        &text(&output.stderr),
        &["loaded 2 rows into sales", "deleted 3 rows"],
    );
    assert_eq!(bench.files(), ["change.sql", "sales.csv", "schema.sql"]);
}

#[test]
fn only_a_script_for_sqlite_gets_a_note_on_its_dialect() {
    for (script, has_note) in [
        ("PRAGMA foreign_keys=OFF; SELECT 1", true),
        ("BEGIN; SELECT 1; COMMIT", false),
    ] {
        let notes = text(&bench().ends(&[script], 0).stderr);
        assert_eq!(notes.contains("ILIKE"), has_note, "{notes}");
    }
}

#[test]
fn standard_input_holds_rows_or_statements() {
    let bench = bench();
    let rows = piped(
        &bench,
        &["--load", "sales=-", "--format", "csv", COUNT],
        "a;b\n1;2\n",
    );
    assert_eq!(text(&rows.stdout), "n\n1\n");
    let load = ["--load", "sales.csv", "--format", "csv"];
    let query = "SELECT city FROM sales WHERE id = 2;\n";
    assert_eq!(text(&piped(&bench, &load, query).stdout), "city\n'=Porto\n");
    let raw = [&load[..], &["--raw"]].concat();
    assert_eq!(text(&piped(&bench, &raw, query).stdout), "city\n=Porto\n");
}

#[test]
fn explain_shows_the_plan_in_every_format() {
    let bench = bench();
    let explain = ["--load", "sales.csv", "--explain", COUNT];
    says(
        &bench.prints(&explain),
        &["rows examined reads bytes time", "Scan sales"],
    );
    let (answer, _) = bench.answer(&explain);
    assert!(answer["cost"]["reads"].as_u64().unwrap() > 0);
    assert!(answer["plan"].to_string().contains("Scan sales"));
    let output = bench.ends(&[&explain[..], &["--format", "csv"]].concat(), 0);
    assert_eq!(text(&output.stdout), "n\n2\n");
    says(&text(&output.stderr), &["Scan sales"]);
    let (answer, _) = bench.answer(&["--load", "sales.csv", "--explain"]);
    assert_eq!(answer["written"][0]["table"], "sales");
}

#[test]
fn a_closed_pipe_ends_a_long_result_quietly() {
    let query = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 500)
                 SELECT * FROM r a, r b";
    let bench = bench();
    let mut command = bench.command(&["--format", "csv", query]);
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    child
        .stdout
        .take()
        .unwrap()
        .read_exact(&mut [0; 10])
        .unwrap();
    let output = child.wait_with_output().unwrap();
    assert_eq!(
        (output.status.code(), &*text(&output.stderr)),
        (Some(0), "")
    );
}

#[test]
fn a_directory_keeps_its_tables_and_a_failed_load_adds_nothing() {
    let bench = bench();
    bench.prints("--dir d --engine lsm --layout columns --file schema.sql --load sales.csv");
    bench.put("more.csv", "id,city\n3,Graz\n1,Riga\n");
    says(
        &bench.refuses("--dir d --load sales=more.csv"),
        &["more.csv:3:1: error"],
    );
    assert_eq!(bench.answer(&["--dir", "d", COUNT]).0["rows"], json!([[2]]));
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_load_that_is_killed_leaves_no_rows() {
    let bench = bench();
    bench.prints("--dir d --file schema.sql --load sales.csv");
    // The last row is a duplicate, so no row may remain even if the kill comes too late.
    let rows = (3..3000)
        .chain([1])
        .map(|id| format!("{id},{:x<4000}\n", ""));
    bench.put(
        "more.csv",
        &format!("id,city\n{}", rows.collect::<String>()),
    );
    let size = || {
        let entries = fs::read_dir(bench.path("d")).unwrap().flatten();
        entries
            .flat_map(|it| it.metadata())
            .map(|it| it.len())
            .sum::<u64>()
    };
    let mut command = bench.command("--dir d --load sales=more.csv");
    let mut child = command.stderr(Stdio::null()).spawn().unwrap();
    while size() < 4 << 20 && child.try_wait().unwrap().is_none() {
        std::thread::yield_now();
    }
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(bench.answer(&["--dir", "d", COUNT]).0["rows"], json!([[2]]));
}

#[cfg(unix)]
#[test]
fn a_stored_statement_succeeds_even_if_its_pages_cannot_be_written() {
    let bench = bench();
    let rows = (0..200).map(|id| format!("{id},{:x<2000}\n", ""));
    bench.put(
        "sales.csv",
        &format!("id,city\n{}", rows.collect::<String>()),
    );
    bench.prints("--dir d --load sales.csv");
    // The limit on the size of a file admits the B-tree's log, but not its new pages.
    let script = "trap '' XFSZ; ulimit -f 300; exec \"$0\" query --dir \"$@\"";
    let insert = "INSERT INTO sales SELECT * FROM sales WHERE id < 10";
    let output = std::process::Command::new("sh")
        .args(["-c", script, env!("CARGO_BIN_EXE_seedbed")])
        .arg(bench.path("d"))
        .arg(insert)
        .output()
        .unwrap();
    says(&text(&output.stderr), &["every change is stored"]);
    assert!(output.status.success());
    assert_eq!(
        bench.answer(&["--dir", "d", COUNT]).0["rows"],
        json!([[210]])
    );
}

#[test]
fn a_directory_that_has_lost_a_file_is_reported_as_damaged() {
    let bench = bench();
    bench.prints("--dir d --engine cow --load sales.csv");
    fs::remove_file(bench.path("d/cow.engine.cow")).unwrap();
    let before = contents(&bench, "d");
    says(&bench.refuses(&["--dir", "d", COUNT]), &["is damaged"]);
    assert_eq!(contents(&bench, "d"), before);
}

#[test]
fn a_command_that_fails_on_its_input_creates_nothing() {
    let bench = bench();
    bench.put("bad.csv", "a,b\n1\n");
    bench.put("bad.sql", "INSERT INTO nothing VALUES (1)");
    let before = bench.files();
    for (arguments, phrase) in [
        ("--load sales.csv --load bad.csv", "bad.csv:2:2: error"),
        ("--load sales.csv SELEC", "query:1:1: error"),
        ("--load sales.csv --engine memory", "memory-log"),
        ("--load absent.csv", "can't read absent.csv"),
        ("--file bad.sql", "there is no table `nothing`"),
        ("--file sales.csv", "use --load"),
        ("--load schema.sql", "use --file"),
        ("--file q.gremlin", "give --language"),
        ("sales.csv", "put --load or --file before it"),
        ("--load - --file -", "only once"),
        ("--layout heap,columns --load sales.csv", "need --compare"),
        ("--raw --sample grocery", "--format csv"),
        ("--sample grocer", "grocery"),
        ("--sample grocery=1,5", "a whole number"),
        ("--memory-limit 1parsec --load sales.csv", "500MiB"),
        ("SELECT(1)", "there is no such directory"),
        ("", "expected a query"),
    ] {
        says(
            &bench.refuses(&format!("--dir new/d {arguments}")),
            &[phrase],
        );
        assert_eq!(bench.files(), before, "{arguments}");
    }
}

#[test]
fn a_directory_of_another_kind_or_version_is_refused_untouched() {
    let bench = bench();
    for (name, file, content, phrase) in [
        ("photos", "cat.jpg", "", "not a directory of tables"),
        ("store", "STORE", "", "seedbed store"),
        ("newer", "TABLES", "seedbed tables, format 2\n", "format 2"),
        (
            "damaged",
            "TABLES",
            "seedbed tab",
            "expected `seedbed tables, format 1`",
        ),
    ] {
        fs::create_dir(bench.path(name)).unwrap();
        bench.put(&format!("{name}/{file}"), content);
        let before = contents(&bench, name);
        says(
            &bench.refuses(&["--dir", name, "--load", "sales.csv"]),
            &[phrase],
        );
        assert_eq!(contents(&bench, name), before);
    }
    bench.prints("--dir d --load sales.csv");
    let _lock = seedbed_sim::FileDisk::open(bench.path("d")).unwrap();
    says(&bench.refuses(&["--dir", "d", COUNT]), &["in use"]);
}

#[test]
fn compare_takes_lists_and_does_not_swallow_the_query() {
    let bench = bench();
    let labels = |more: &[&str]| {
        let (answer, status) =
            bench.answer(&[&["--load", "sales.csv"], more, &["--compare", COUNT]].concat());
        assert_eq!(
            (status, &answer["statements"][0]["text"]),
            (0, &json!(COUNT))
        );
        let designs = answer["designs"].as_array().unwrap().iter();
        designs
            .map(|it| it["label"].as_str().unwrap())
            .collect::<Vec<_>>()
            .join("; ")
    };
    assert_eq!(labels(&[]), "heap; clustered; columns");
    assert_eq!(
        labels(&[
            "--engine",
            "btree,lsm",
            "--indexes",
            "CREATE INDEX a ON sales (city)"
        ]),
        "btree; btree, with a; lsm; lsm, with a"
    );
    bench.put("sales.csv", "id,city\n2,Oslo\n1,Porto\n");
    let unordered = "SELECT city FROM sales LIMIT 1";
    bench.ends(
        &[
            "--file",
            "schema.sql",
            "--load",
            "sales.csv",
            "--compare",
            unordered,
        ],
        1,
    );
}

#[test]
fn a_comparison_on_a_directory_counts_its_writes() {
    let bench = bench();
    bench.prints("--dir d --load sales.csv");
    let index = "CREATE INDEX by_city ON sales (city)";
    let (answer, _) = bench.answer(&[
        "--dir",
        "d",
        "--compare",
        "--indexes",
        index,
        "DELETE FROM sales",
    ]);
    let written = |design: usize| {
        answer["designs"][design]["statements"][0]["cost"]["written_bytes"]
            .as_u64()
            .unwrap()
    };
    assert!(0 < written(0) && written(0) < written(1), "{answer}");
}

#[test]
fn options_describe_files_and_a_query_may_begin_with_a_comment() {
    let bench = bench();
    fs::write(bench.path("old.csv"), b"01/02/2024,M\xfcller \x80\n").unwrap();
    fs::write(bench.path("old.sql"), b"DELETE FROM old WHERE 'e' = '\xe9'").unwrap();
    bench.put("new.csv", "\u{feff}03/04/2024,Zoë\n");
    for arguments in ["--load old.csv", "--file old.sql"] {
        says(&bench.refuses(arguments), &["--encoding windows-1252"]);
    }
    let setup = "--load old.csv --load old=new.csv --file old.sql --encoding latin1 --no-header";
    let mut arguments = Vec::from_iter(setup.split(' '));
    arguments.extend(["-- all\nSELECT * FROM old", "--dates=mdy", "--format=csv"]);
    assert_eq!(
        text(&bench.ends(&arguments[..], 0).stdout),
        "column_1,column_2\n2024-01-02,Müller €\n2024-03-04,Zoë\n"
    );
}

#[test]
fn a_note_explains_each_surprise_and_is_otherwise_absent() {
    let bench = bench();
    bench.put("all.sql", "SELECT * FROM sales");
    for (phrase, without, with) in [
        (
            "now has 4 rows",
            "--dir d --load sales.csv",
            "--dir d --load sales.csv",
        ),
        (
            "before 2 values",
            "--dir d --file all.sql --format csv --raw",
            "--dir d --file all.sql --format csv",
        ),
        (
            "only to new tables",
            "--dir d --engine lsm --load t=sales.csv",
            "--dir d --engine lsm --file all.sql",
        ),
        (
            "`sales` has no primary key",
            "--compare --file schema.sql --load sales.csv",
            "--compare --load sales.csv",
        ),
    ] {
        for (arguments, count) in [(without, 0), (with, 1)] {
            let notes = text(&bench.ends(arguments, 0).stderr);
            assert_eq!(notes.matches(phrase).count(), count, "{arguments}\n{notes}");
        }
    }
}

#[test]
fn a_suggested_name_has_the_quotes_that_it_needs() {
    let bench = bench();
    bench.put("t.csv", "Unit price\n1\n");
    let error = bench.refuses(&["--load", "t.csv", "SELECT unit_price FROM t"]);
    says(&error, &["did you mean `\"Unit price\"`?"]);
}

#[test]
fn a_comparison_is_drawn_but_replaces_no_file_unasked() {
    let bench = bench();
    let command = [
        "--load",
        "sales.csv",
        "--compare",
        COUNT,
        "--svg",
        "out.svg",
    ];
    bench.put("out.svg", "mine");
    says(&bench.refuses(&command), &["--force"]);
    bench.prints(&[&command[..], &["--force"]].concat());
    let svg = bench.get("out.svg");
    let picture = roxmltree::Document::parse(&svg).unwrap();
    assert!(
        picture
            .descendants()
            .any(|it| it.text() == Some("clustered"))
    );
}

#[test]
fn compare_tries_indexes_on_a_directory_without_changing_it() {
    let bench = bench();
    bench.prints("--dir d --load sales.csv");
    let before = contents(&bench, "d");
    let index = "CREATE INDEX by_city ON sales (city)";
    let output = bench.prints(&[
        "--dir",
        "d",
        "--compare",
        "--indexes",
        index,
        "DELETE FROM sales",
    ]);
    says(&output, &["with by_city", "Every design changed 2 rows"]);
    says(
        &bench.refuses(&["--dir", "d", "--compare", COUNT]),
        &["keep their layout"],
    );
    assert_eq!(contents(&bench, "d"), before);
}

#[test]
fn a_dump_gives_one_warning_and_runs_its_queries() {
    let bench = bench();
    bench.put(
        "d.sql",
        "CREATE TABLE t (a money, b point); INSERT INTO t VALUES ('$1', NULL); SELECT a FROM t;",
    );
    says(
        &bench.refuses("--file d.sql"),
        &["name the system with --dialect"],
    );
    let output = bench.ends("--file d.sql --dialect postgresql --format csv", 0);
    assert_eq!(text(&output.stdout), "a\n$1\n");
    assert_eq!(text(&output.stderr).matches("warning:").count(), 1);
    says(&text(&output.stderr), &["`t.a` (money); `t.b` (point)"]);
}

#[test]
fn a_directory_never_offers_part_of_a_dump() {
    let bench = bench();
    let whole = "CREATE TABLE t (a INT UNIQUE); INSERT INTO t VALUES (1);";
    bench.put("t.sql", &format!("{whole} INSERT INTO missing VALUES (1);"));
    let load = "--dir d --file t.sql --dialect mysql";
    bench.refuses(load);
    assert!(!bench.path("d").exists());
    bench.put("t.sql", whole);
    bench.ends(load, 0);
    // Version 0.1 left this file after an interrupted load. It counts even if it cannot be read.
    fs::create_dir(bench.path("d/UNFINISHED")).unwrap();
    let error = bench.refuses(&["--dir", "d", "SELECT * FROM t"]);
    says(&error, &["was interrupted", "UNFINISHED"]);
}

#[test]
fn a_type_that_is_missing_is_translated_or_needs_a_cast() {
    let bench = bench();
    let script = "CREATE TABLE t (bit BIT DEFAULT b'1', size ENUM('small', 'large'), photo BLOB);\
        INSERT INTO t VALUES (_binary '\\0', 'small', 0x01), (1, 'large', NULL); INSERT INTO t (size) VALUES ('small');";
    bench.put("t.sql", script);
    bench.ends("--dir d --file t.sql --dialect mysql", 0);
    for (query, rows) in [
        ("SELECT count(*) FROM t WHERE bit", "[[2]]"),
        (
            "SELECT count(*) FROM t WHERE NOT bit AND size = 'small'",
            "[[1]]",
        ),
        ("SELECT min(CAST(size AS TEXT)) FROM t", "[[\"large\"]]"),
    ] {
        let answer = bench.prints(&["--dir", "d", "--format", "json", query]);
        assert!(answer.contains(rows), "{query}: {answer}");
    }
    for (query, reason) in [
        (
            "SELECT size FROM t ORDER BY 1",
            "its own order is not known",
        ),
        (
            "SELECT max(s) FROM (SELECT size AS s FROM t)",
            "its own order",
        ),
        ("SELECT * FROM t WHERE size > 'large'", "its own order"),
        ("SELECT * FROM t WHERE size", "neither true nor false"),
        ("SELECT * FROM t WHERE NOT photo", "neither true nor false"),
    ] {
        let error = bench.refuses(&["--dir", "d", query]);
        assert!(error.contains(reason), "{query}: {error}");
    }
}
