//! End-to-end tests of `seedbed evolve`, on its reports and its options.

use std::fs;

use seedbed_test_size::size;
use serde_json::{Value, json};

use crate::bench::{Bench, text};
use crate::encodings::{as_saved_on_windows, fits};
use crate::wording::says;

pub(crate) const MANUAL: &str = concat!(
    include_str!("../../../book/src/evolve.md"),
    include_str!("../../../book/src/reference/evolve.md")
);

pub(crate) fn message(name: &str, fields: &str) -> String {
    format!("syntax = \"proto3\";\nmessage {name} {{\n  {fields}\n}}\n")
}

/// Creates three versions. The second adds a field, and the third widens one.
pub(crate) fn versions() -> Bench {
    let bench = Bench::of(&["evolve"]);
    bench.put("v1.proto", &message("Order", "int32 cents = 1;"));
    bench.put(
        "v2.proto",
        &message("Order", "int32 cents = 1;\n  string coupon = 2;"),
    );
    bench.put(
        "v3.proto",
        &message("Order", "int64 cents = 1;\n  string coupon = 2;"),
    );
    bench
}

#[test]
fn the_report_leads_with_the_answer_and_proves_each_finding() {
    let bench = versions();
    insta::assert_snapshot!("harmless", bench.prints("v1.proto v2.proto"));
    let report = text(&bench.ends("v1.proto v2.proto v3.proto", 1).stdout);
    fits(&report);
    insta::assert_snapshot!("three_versions", report);
}

#[test]
fn the_exit_status_follows_the_requirement() {
    let bench = versions();
    for (arguments, status) in [
        ("v2.proto v3.proto", 1),
        ("v2.proto v3.proto --require backward", 0),
        ("v2.proto v3.proto --require forward", 1),
        ("v3.proto v2.proto --require forward", 0),
        ("v3.proto v2.proto v2.proto --require backward", 1),
        ("v1.proto v2.proto --require full,rewrite", 0),
        ("v1.proto v2.proto --unknown-fields drop", 0),
        (
            "v1.proto v2.proto --unknown-fields drop --require rewrite",
            1,
        ),
    ] {
        for format in ["text", "json", "github"] {
            bench.ends(&format!("{arguments} --format {format}"), status);
        }
    }
    bench.put("old.json", r#"{"type": "string", "pattern": "(?=a)"}"#);
    bench.put("new.json", r#"{"type": "string", "pattern": "(?=b)"}"#);
    says(
        &text(&bench.ends("old.json new.json", 3).stdout),
        &["It is not known whether"],
    );
    bench.put("a.thrift", "struct A { 1: i32 n }");
    assert_eq!(
        bench
            .answer(&["a.thrift", "a.thrift", "--protocol", "compact"])
            .0["format"],
        "thrift-compact"
    );
}

#[test]
fn every_format_shows_the_caveats_of_a_change() {
    let bench = versions();
    let record = |namespace, field| {
        let field = json!({"name": field, "type": ["null", "string"], "default": null});
        json!({"type": "record", "name": "R", "namespace": namespace, "fields": [field]})
    };
    bench.put("a.avsc", &record("shop", "mail").to_string());
    bench.put("b.avsc", &record("store", "email").to_string());
    bench.put("a.thrift", "enum E { A } struct R { 1: required E e }");
    bench.put("b.thrift", "enum E { A, B } struct R { 1: required E e }");
    bench.put(
        "a.proto",
        &(message("Order", "int32 user = 1;") + "message Gone {}"),
    );
    bench.put("b.proto", &message("Order", ""));
    bench.put(
        "c.proto",
        &(message("Order", "reserved 1;") + "message Gone {}"),
    );
    assert!(!bench.prints("a.proto c.proto").contains("warning"));
    for (versions, status, caveats) in [
        ("a.proto b.proto", 0, ["`user` was removed", "reserved"]),
        (
            "a.avsc b.avsc",
            3,
            ["the alias `mail`", "namespaces differ"],
        ),
        ("a.thrift b.thrift", 3, ["reads null", "is required"]),
        ("a.proto v1.proto", 0, ["counts as a rename", "Gone"]),
    ] {
        for format in ["text", "json", "github"] {
            says(
                &text(
                    &bench
                        .ends(&format!("{versions} --format {format}"), status)
                        .stdout,
                ),
                &caveats,
            );
        }
    }
}

#[test]
fn a_free_number_or_a_rename_qualifies_the_answer_and_can_fail_a_check() {
    let bench = Bench::of(&["evolve"]);
    bench.put("old.proto", &message("User", "string email = 4;"));
    bench.put("removed.proto", &message("User", ""));
    bench.put("reserved.proto", &message("User", "reserved 4;"));
    bench.put("reused.proto", &message("User", "string hint = 4;"));
    for versions in ["old.proto removed.proto", "old.proto reused.proto"] {
        let report = bench.prints(versions);
        let second = report.lines().nth(1).expect("several lines");
        assert!(second.contains("see 1 warning below"), "{report}");
        let denied = text(&bench.ends(&format!("{versions} --deny-warnings"), 1).stdout);
        assert!(
            denied.starts_with("The check fails because of 1 warning"),
            "{denied}"
        );
        assert!(
            report.contains("is safe") && !denied.contains("is safe"),
            "{denied}"
        );
        let commands = text(
            &bench
                .ends(&format!("{versions} --deny-warnings --format github"), 1)
                .stdout,
        );
        assert_eq!(commands.matches("::error ").count(), 2, "{commands}");
    }
    let report = bench.prints("old.proto reserved.proto --deny-warnings");
    assert!(!report.contains("warning"), "{report}");
}

#[test]
fn bytes_that_may_mean_something_else_are_unknown_until_accepted() {
    let user = |body| message("User", body);
    let google = |name: &str| {
        let import = format!("import \"google/protobuf/{}.proto\";", name.to_lowercase());
        message("Job", &format!("google.protobuf.{name} expires = 1;")) + &import
    };
    let avro = |name| {
        let field = json!({"name": name, "type": "string", "default": ""});
        json!({"type": "record", "name": "R", "fields": [field]}).to_string()
    };
    let thrift = |symbols| format!("enum E {{ {symbols} }} struct R {{ 1: required E e }}");
    let (email, hint) = (user("string email = 4;"), user("string hint = 4;"));
    for (extension, versions) in [
        ("proto", vec![google("Timestamp"), google("Duration")]),
        ("proto", vec![user("reserved 4;"), hint.clone()]),
        ("proto", vec![email, user(""), hint]),
        (
            "proto",
            vec![
                user("enum E { A = 0; } E kind = 4;"),
                user("int32 age = 4;"),
            ],
        ),
        ("avsc", vec![avro("mail"), avro("email")]),
        ("thrift", vec![thrift("A"), thrift("A, B")]),
    ] {
        let (bench, mut files) = (Bench::of(&["evolve"]), Vec::new());
        for (number, schema) in versions.iter().enumerate() {
            files.push(format!("v{number}.{extension}"));
            bench.put(&files[number], schema);
        }
        let check = files.join(" ") + " --accepted ok.toml";
        let report = text(&bench.ends(&check, 3).stdout);
        assert!(report.starts_with("It is not known"), "{report}");
        assert!(!report.contains("is safe"), "{report}");
        let json = bench.ends(&format!("{check} --format json"), 3).stdout;
        let json: Value = serde_json::from_slice(&json).unwrap();
        assert_eq!(
            [&json["holds"], &json["passes"]],
            [&json!(null), &json!(false)]
        );
        bench.ends(&format!("{check} --deny-warnings"), 1);
        if extension == "thrift" {
            // Only old code lacks the symbol.
            bench.ends(&format!("{check} --require backward"), 0);
        }
        bench.ends(&format!("{check} --accept intended"), 0);
        bench.ends(&check, 0);
    }
}

#[test]
fn a_file_that_accepts_a_warning_by_its_text_still_does() {
    let bench = Bench::of(&["evolve"]);
    bench.put("old.proto", &message("User", "reserved 4;"));
    bench.put("new.proto", &message("User", "string hint = 4;"));
    // As version 0.1 wrote it.
    let entry = r#"[[accepted]]
kind = "warning"
path = "new.proto"
harm = "`hint` has the number 4, which was reserved, so it can read the old values of a removed field. Give it a number that was never used."
reason = "No old data is left."
"#;
    bench.put("ok.toml", entry);
    bench.ends("old.proto new.proto --accepted ok.toml --deny-warnings", 0);
}

#[test]
fn a_reserved_number_must_stay_reserved() {
    let bench = Bench::of(&["evolve"]);
    bench.put(
        "old.proto",
        &message("User", "reserved 3, 5 to 9, 100 to max;"),
    );
    for (body, warning) in [
        (
            "reserved 100 to max, 7 to 9, 2 to 6; string name = 10;",
            None,
        ),
        (
            "reserved 5 to 9, 100 to max;",
            Some("number 3 is no longer reserved"),
        ),
        (
            "reserved 3, 5, 6, 8, 9, 100 to max;",
            Some("number 7 is no longer reserved"),
        ),
        (
            "reserved 3, 5 to 9, 100 to 199;",
            Some("number 200 is no longer reserved"),
        ),
        (
            "reserved 3, 100 to max; string name = 9;",
            Some("`name` has the number 9"),
        ),
    ] {
        bench.put("new.proto", &message("User", body));
        let command = "old.proto new.proto --deny-warnings --format github";
        let report = text(&bench.ends(command, warning.is_some().into()).stdout);
        let warnings = report.matches("::error file=new.proto").count();
        assert_eq!(warnings, warning.iter().len(), "{report}");
        assert!(report.contains(warning.unwrap_or("is safe")), "{report}");
    }
}

#[test]
fn the_report_on_a_service_says_who_goes_first() {
    let bench = Bench::of(&["evolve"]);
    let service = |methods| {
        message("Query", "string name = 1;") + &format!("service Stock {{\n  {methods}\n}}\n")
    };
    bench.put(
        "old.proto",
        &service("rpc Count(Query) returns (Query);\n  rpc Hold(Query) returns (Query);"),
    );
    bench.put(
        "new.proto",
        &service("rpc Count(Query) returns (stream Query);"),
    );
    let report = text(&bench.ends("old.proto new.proto", 1).stdout);
    fits(&report);
    insta::assert_snapshot!("service", report);
    let (json, _) = bench.answer(&["old.proto", "new.proto"]);
    let calls =
        json!({"old_clients_work": false, "new_clients_work": true, "rollout": "clients-first"});
    assert_eq!(json["calls"], calls);
}

#[test]
fn an_accepted_change_passes_and_no_other_does() {
    let bench = Bench::of(&["evolve"]);
    bench.put(
        "old.proto",
        &message("Order", "int32 cents = 1;\n  string note = 2;"),
    );
    bench.put(
        "new.proto",
        &message("Order", "int64 cents = 1;\n  string text = 2;"),
    );
    bench.put("ok.toml", "# Reviewed changes.\n");
    let check = |new: &str| format!("old.proto {new} --deny-warnings --accepted ok.toml");
    bench.ends(&check("new.proto"), 1);
    bench.ends(&(check("new.proto") + " --accept planned"), 0);
    let file = bench.get("ok.toml");
    assert!(
        file.starts_with("# Reviewed") && file.matches("reason = \"planned\"").count() == 2,
        "{file}"
    );
    bench.ends(&(check("new.proto") + " --accept again"), 0);
    assert_eq!(bench.get("ok.toml"), file);
    let report = text(&bench.ends(&check("new.proto"), 0).stdout);
    insta::assert_snapshot!("accepted", report);
    bench.ends(
        &(check("new.proto") + " --require full,rewrite --format github"),
        0,
    );

    bench.put(
        "other.proto",
        &message("Order", "sint64 cents = 1;\n  string text = 2;"),
    );
    bench.ends(&check("other.proto"), 1);
    says(
        &text(&bench.ends(&check("old.proto"), 0).stderr),
        &["the entry for Order.cents", "matches nothing"],
    );
    bench.put("ok.toml", &file.replace("\"planned\"", "\"\""));
    says(
        &text(&bench.ends(&check("new.proto"), 2).stderr),
        &["ok.toml:3:1", "has no reason"],
    );
}

#[test]
fn a_closed_pipe_does_not_make_the_check_pass() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let bench = versions();
    let status = bench
        .command("v2.proto v3.proto")
        .stdout(writer)
        .status()
        .unwrap();
    assert_eq!(status.code(), Some(1));
}

#[test]
fn the_json_report_has_the_documented_members_and_its_witness_replays() {
    fn check_names(value: &Value) {
        for (name, member) in value.as_object().into_iter().flatten() {
            assert!(MANUAL.contains(&format!("`{name}`")), "{name}");
            if !["value", "read", "reread"].contains(&name.as_str()) {
                check_names(member.get(0).unwrap_or(member));
            }
        }
    }
    let bench = versions();
    let (report, _) = bench.answer(&["v2.proto", "v3.proto"]);
    check_names(&report);
    let head = ["schema", "backward", "forward", "rewrite", "holds"].map(|it| &report[it]);
    assert_eq!(json!(head), json!([1, "ok", "lossy", "lossy", false]));
    let finding = &report["findings"][0];
    assert_eq!(
        finding["old"],
        json!({"file": "v2.proto", "line": 3, "column": 3, "text": "int32 cents = 1;"})
    );
    let (witness, old) = (&finding["witness"], bench.path("v2.proto"));
    let decode = [
        "decode",
        witness["written_hex"].as_str().unwrap(),
        "--schema",
        old.to_str().unwrap(),
    ];
    assert_eq!(Bench::new().answer(&decode).0["values"][0], witness["read"]);
    assert_ne!(witness["read"], witness["value"]);
}

#[cfg(unix)]
#[test]
fn text_from_a_schema_cannot_begin_a_github_command() {
    let bench = versions();
    let name = "a,b:c%\n::stop-commands::x.proto";
    bench.put(name, &message("Order", "int64 cents = 1;"));
    let output = text(
        &bench
            .ends(&["v1.proto", name, "--format", "github"], 1)
            .stdout,
    );
    insta::assert_snapshot!("github", output);
    let commands = output.lines().map(|it| it.split(' ').next().unwrap());
    assert!(commands.eq(["::error", "::error", "::notice"]), "{output}");
}

#[test]
fn hundreds_of_findings_stay_readable() {
    let bench = Bench::of(&["evolve", "old.proto", "new.proto"]);
    let count = size(100, 300);
    for (file, ty) in [("old.proto", "int32"), ("new.proto", "int64")] {
        let messages = (0..count).map(|it| format!("message M{it} {{ {ty} n = 1; }}\n"));
        bench.put(
            file,
            &format!("syntax = \"proto3\";\n{}", messages.collect::<String>()),
        );
    }
    let report = text(&bench.ends("", 1).stdout);
    fits(&report);
    says(
        &report,
        &[
            &format!("{count} causes"),
            "40. M39.n: forward lossy (new.proto:41)",
            &format!("{} more causes", count - 40),
        ],
    );
    assert!(report.lines().count() < 200, "{report}");
    says(
        &text(&bench.ends("--details", 1).stdout),
        &[&format!("{count}. M{}.n", count - 1)],
    );
}

#[test]
fn files_saved_on_windows_give_the_same_report() {
    let bench = Bench::of(&["evolve"]);
    for (extension, schema) in [
        (
            "proto",
            "syntax = \"proto3\";\nmessage A {\n  TYPE n = 1; // é\n}\n",
        ),
        ("thrift", "struct A {\n  1: TYPE n // é\n}\n"),
        (
            "avdl",
            "protocol P {\n  record A {\n    TYPE n; // é\n  }\n}\n",
        ),
    ] {
        let command = format!("old.{extension} new.{extension}");
        let new = schema.replace("TYPE", "string");
        bench.put(
            &format!("old.{extension}"),
            &schema.replace("TYPE", "double"),
        );
        bench.put(&format!("new.{extension}"), &new);
        let clean = text(&bench.ends(&command, 1).stdout);
        for bytes in as_saved_on_windows(&new) {
            fs::write(bench.path(&format!("new.{extension}")), bytes).unwrap();
            assert_eq!(text(&bench.ends(&command, 1).stdout), clean);
        }
    }
}

#[test]
fn bad_input_is_refused() {
    let bench = versions();
    bench.put("a.thrift", "struct Order {}");
    bench.put("typo.proto", &message("Order", "Ordr next = 1;"));
    bench.put("notes.txt", "");
    fs::create_dir(bench.path("empty")).unwrap();
    for (arguments, phrase) in [
        ("v1.proto", "expected an old version"),
        ("v1.proto missing.proto", "can't read missing.proto"),
        ("v1.proto empty", "no .proto"),
        ("v1.proto notes.txt", "schema language"),
        ("v1.proto a.thrift", "can't compare v1.proto with a.thrift"),
        ("v1.proto typo.proto", "typo.proto:3:3: error"),
        ("v1.proto v2.proto --type Ordr", "did you mean `Order`?"),
    ] {
        says(&bench.refuses(arguments), &[phrase]);
    }
}

#[test]
fn a_witness_shows_a_difference_if_any_value_does() {
    let bench = Bench::of(&["evolve", "old.proto", "new.proto"]);
    for (file, symbols, number) in [
        ("old.proto", "GOOD = 0; BAD = 1;", 1),
        ("new.proto", "UNSET = 0; GOOD = 1; BAD = 2;", 3),
    ] {
        let field = format!("enum Code {{ {symbols} }} Code code = {number};");
        bench.put(file, &message("Result", &field));
    }
    let answer = bench.answer(&[]).0;
    let findings = answer["findings"].as_array().unwrap();
    assert!(findings.len() >= 2, "{answer}");
    for witness in findings.iter().map(|it| &it["witness"]) {
        assert_ne!(witness["value"], witness["read"], "{answer}");
    }
}

#[test]
fn a_skipped_avro_protocol_is_named() {
    let bench = Bench::of(&["evolve", "old", "new"]);
    for version in ["old", "new"] {
        fs::create_dir(bench.path(version)).unwrap();
        bench.put(&format!("{version}/id.avsc"), "\"long\"");
        bench.put(&format!("{version}/shop.avpr"), "{}");
    }
    says(&bench.prints(""), &["Not compared", "shop.avpr"]);
}
