//! Tests that `query --load`, `store load` and class lists read tables alike, and that dumps are
//! loaded exactly or not at all.

use std::fs;

use crate::bench::Bench;

/// The same table as different programs save it. `A` and `B` stand for its headings.
const SAVED: [&str; 7] = [
    "A,B\nann,x\n'@bob,y\n",
    "\u{feff}B;A;\r\nx;ann;\r\n;;\r\ny;'@bob;\r\n",
    "Week 3,,\n,,\nid,A,B\n1,ann,x\n2,'@bob,y\n",
    "sep=|\nA|B\nann|x\n'@bob|y",
    "\"A\"\t\"B\"\r\"ann\"\t\"x\"\r\"'@bob\"\t\"y\"\r",
    "A, B\nann, x\n\n'@bob, y\n",
    "A,B\r\r\nann,x,\r\r\n'@bob,y,\r\r\n",
];

#[test]
fn three_commands_read_a_table_however_it_is_saved() {
    for saved in SAVED {
        let bench = Bench::new();
        bench.put("t.csv", &saved.replace('A', "key").replace('B', "value"));
        let query = "SELECT key, value FROM t ORDER BY key";
        let rows = bench.prints(&["query", "--load=t.csv", "--format=csv", query]);
        assert_eq!(rows, "key,value\n'@bob,y\nann,x\n", "{saved:?}");
        bench.prints("store --dir s --engine lsm load t.csv");
        assert_eq!(bench.prints("store --dir s scan --format csv"), rows);
        assert_eq!(bench.prints("store --dir s get @bob"), "y\n");

        bench.put("t.csv", &saved.replace('A', "Name").replace('B', "Group"));
        bench.prints("course assign --names t.csv --exercises 2 --into week");
        assert_eq!(fs::read_dir(bench.path("week")).unwrap().count(), 3);
        assert!(bench.path("week/@bob").is_dir() && bench.path("week/ann").is_dir());
    }
}

#[test]
fn a_class_list_without_a_column_of_names_has_only_names() {
    for (list, folder) in [
        ("Doe, Jo\nann\n", Ok("Doe, Jo")),
        ("\"Doe, Jo\",\nann,\n", Ok("Doe, Jo")),
        ("Surname,First name\nDoe,Jo\n", Ok("Jo Doe")),
        ("Jo,jo@example.org\n", Err("list.csv:1:4")),
        ("who,email\nJo,jo@example.org\n", Err("several columns")),
        ("name,id\nJo,1\n,2\n", Err("list.csv:3:1")),
    ] {
        let bench = Bench::new();
        bench.put("list.csv", list);
        let command = "course assign --names list.csv --exercises 2 --into week";
        match folder {
            Ok(name) => {
                bench.prints(command);
                assert!(bench.path("week").join(name).is_dir(), "{list}");
            }
            Err(message) => assert!(bench.refuses(command).contains(message), "{list}"),
        }
    }
}

#[test]
fn exported_text_is_loaded_unchanged() {
    let bench = Bench::of(&["query", "--format=csv"]);
    let values = "SELECT '+47 555' AS \"=a\", '''=1' AS b, '''x' AS c, '-' AS d";
    let exported = bench.prints(&[values]);
    assert_eq!(exported, "'=a,b,c,d\n'+47 555,''=1,'x,'-\n");
    bench.put("t.csv", &exported);
    let load =
        |options: &[&str]| bench.prints(&[options, &["--load=t.csv", "SELECT * FROM t"]].concat());
    assert_eq!(load(&[]), exported);
    assert_eq!(load(&["--raw"]), exported);
}

#[test]
fn a_first_row_of_values_is_not_taken_for_a_header() {
    let bench = Bench::of(&[
        "query",
        "--load=t.csv",
        "--format=csv",
        "SELECT count(*) AS n FROM t",
    ]);
    for rows in [
        "Ann,34\nBob,27\n",
        "1,x\n2,y\n",
        "x,2024-03-01\ny,2024-03-02\n",
    ] {
        bench.put("t.csv", rows);
        assert!(bench.refuses("").contains("--no-header"));
        assert_eq!(bench.prints("--no-header"), "n\n2\n");
    }
    for header in ["name,\"34\"", "name,2024"] {
        bench.put("t.csv", &format!("{header}\nBob,27\n"));
        assert_eq!(bench.prints(""), "n\n1\n");
    }
}

#[test]
fn a_definition_that_fails_within_a_dump_undoes_only_itself() {
    let bench = Bench::of(&["query", "--dir=d", "--format=csv"]);
    let rows = Vec::from_iter((0..6_000).map(|id| format!("({id}, {})", id % 5_999))).join(",");
    let dump = format!(
        "CREATE TABLE t (id int, a int); INSERT INTO t VALUES {rows};
         ALTER TABLE t ADD PRIMARY KEY (a); CREATE UNIQUE INDEX u ON t (a); CREATE INDEX i ON t (id);"
    );
    bench.put("dump.sql", &dump);
    bench.prints("--dialect postgresql --file dump.sql");
    let query = "SELECT count(*) AS n, min(id) AS id FROM t WHERE id >= 0";
    assert_eq!(bench.prints(&[query]), "n,id\n6000,0\n");
}

#[test]
fn a_dump_that_would_lose_rows_or_values_changes_nothing_unless_that_is_allowed() {
    for loss in [
        "CREATE TABLE eu.o (a int); CREATE TABLE us.o (a int); INSERT INTO us.o VALUES (1);",
        "CREATE TABLE o (a timestamp); INSERT INTO o VALUES (now());",
        "CREATE TABLE o (a int); COPY o FROM '/rows.txt';",
        "CREATE TABLE o (a int);\n\\i rows.sql\n",
        "CREATE TABLE o (a int PRIMARY KEY); INSERT INTO o VALUES (1), (1) ON CONFLICT DO NOTHING;",
        "CREATE TABLE o (a int); UPDATE o SET a = a / 2;",
    ] {
        let bench = Bench::of(&["query", "--dir=d", "--format=csv"]);
        bench.prints(&["CREATE TABLE t (a INT); INSERT INTO t VALUES (1)"]);
        let start = "DROP TABLE t; CREATE TABLE t (a int); INSERT INTO t VALUES (2);";
        bench.put("dump.sql", &format!("{start}\n{loss}"));
        let load = "--dialect postgresql --file dump.sql";
        let error = bench.refuses(load);
        assert!(error.contains("--allow-loss"), "{error}");
        assert_eq!(bench.prints(&["SELECT a FROM t"]), "a\n1\n");
        bench.prints(&format!("{load} --allow-loss"));
        assert_eq!(bench.prints(&["SELECT a FROM t"]), "a\n2\n");
    }
}
