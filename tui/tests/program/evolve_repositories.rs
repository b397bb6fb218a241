//! End-to-end tests of `seedbed evolve` on folders and git repositories.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use crate::bench::{Bench, text};
use crate::evolve::{MANUAL, message, versions};
use crate::wording::says;

/// Writes a project whose order imports its amount, which has the type `cents`.
fn put_project(bench: &Bench, folder: &str, cents: &str) {
    fs::create_dir_all(bench.path(&format!("{folder}/common"))).unwrap();
    let order = message("Order", "Money total = 1;") + "import \"common/money.proto\";\n";
    bench.put(&format!("{folder}/order.proto"), &order);
    bench.put(
        &format!("{folder}/common/money.proto"),
        &message("Money", &format!("{cents} cents = 1;")),
    );
}

/// Runs a shell script in the bench's folder, with `seedbed` on the path and without the user's git
/// settings.
fn shell(bench: &Bench, script: &str) -> Output {
    let program = Path::new(env!("CARGO_BIN_EXE_seedbed")).parent().unwrap();
    let mut command = Command::new("sh");
    command
        .args(["-c", script])
        .current_dir(bench.path(""))
        .env_clear();
    command.env(
        "PATH",
        format!("{}:{}", program.display(), std::env::var("PATH").unwrap()),
    );
    command
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_CEILING_DIRECTORIES", bench.path("").parent().unwrap());
    for role in ["AUTHOR", "COMMITTER"] {
        command
            .env(format!("GIT_{role}_NAME"), "test")
            .env(format!("GIT_{role}_EMAIL"), "test@example.com");
    }
    command.output().unwrap()
}

/// Runs a script, asserts its exit status, and returns all that it printed.
#[track_caller]
fn script(bench: &Bench, script: &str, status: i32) -> String {
    let output = shell(bench, script);
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(status), "{script}\n{printed}");
    printed
}

#[test]
fn a_search_skips_excluded_and_ignored_files() {
    let bench = Bench::of(&["evolve"]);
    put_project(&bench, "repo/api", "int32");
    let run = |commands: &str, status| script(&bench, &format!("cd repo && {commands}"), status);
    run(
        "git init -q && echo '*build*' > .gitignore && git add . && git commit -qm first",
        0,
    );
    run(
        "cp -r api/common api/build && seedbed evolve api --against HEAD",
        0,
    );
    // A new folder is searched even though it has an ignored file.
    run(
        "cp -r api/common api/vendor && touch api/vendor/build.log",
        0,
    );
    says(
        &run("seedbed evolve api --against HEAD", 0),
        &["Added, and not compared: Money"],
    );
    assert!(!run("seedbed evolve api --against HEAD --exclude vendor", 0).contains("Added"));
    run(
        "seedbed evolve api api --exclude 'vendor/*.proto' --exclude build/",
        0,
    );
    let with_data = run(
        "rm -r api/vendor && echo {} > api/package.json && seedbed evolve api --against HEAD",
        0,
    );
    says(&with_data, &["JSON or YAML files such as api/package.json"]);
}

#[test]
fn each_language_of_a_repository_gets_a_report() {
    let bench = Bench::of(&["evolve"]);
    put_project(&bench, "repo/api", "int32");
    bench.put("repo/a.thrift", "struct A { 1: i32 n }");
    let run = |commands: &str, status| script(&bench, &format!("cd repo && {commands}"), status);
    run("git init -q && git add . && git commit -qm first", 0);
    bench.put("repo/a.thrift", "struct A { 1: string n }");
    let report = run("seedbed evolve --against HEAD", 1);
    says(&report, &["as Protobuf", "A.n: backward lossy"]);
    let lines = run("seedbed evolve --against HEAD --format json", 1);
    assert_eq!(lines.lines().count(), 2);
    says(
        &run("rm a.thrift && seedbed evolve --against HEAD", 2),
        &["one language at a time"],
    );
}

#[test]
fn a_repository_needs_no_preparation() {
    let bench = Bench::of(&["evolve"]);
    let run = |commands: &str, status| script(&bench, &format!("cd repo && {commands}"), status);
    for folder in ["api/drafts", "shared/money", "old/money", "deps/tax"] {
        fs::create_dir_all(bench.path(&format!("repo/{folder}"))).unwrap();
    }
    let imports = "import \"money/sum.proto\"; import \"tax/rate.proto\";";
    let order = message("Order", "Sum total = 1; Rate tax = 2;") + imports;
    for (path, text) in [
        (
            "buf.yaml",
            "version: v2\nmodules:\n  - path: api\n    excludes: [api/drafts]\n  - path: shared\n",
        ),
        (".gitignore", "deps"),
        ("api/order.proto", &order),
        ("api/drafts/order.proto", "unfinished"),
        (
            "shared/money/sum.proto",
            &message("Sum", "int32 cents = 1;"),
        ),
        ("old/money/sum.proto", &message("Total", "")),
        ("deps/tax/rate.proto", &message("Rate", "")),
    ] {
        bench.put(&format!("repo/{path}"), text);
    }
    run("git init -q && git add . && git commit -qm first", 0);
    let report = run("seedbed evolve --against HEAD", 0);
    says(
        &report,
        &["the imports that were not found (tax/rate.proto)"],
    );
    says(
        &report,
        &["api/drafts/order.proto, which buf.yaml leaves out"],
    );
    let complete = run(
        "seedbed evolve --against HEAD -I deps -I \"$PWD/shared\"",
        0,
    );
    assert!(!complete.contains("not found"), "{complete}");
    says(
        &run("seedbed evolve api --against HEAD", 2),
        &["money/sum.proto", "-I"],
    );

    bench.put(
        "repo/shared/money/sum.proto",
        &message("Sum", "int64 cents = 1;"),
    );
    bench.put("repo/api/new.proto", "message {");
    let both = run("seedbed evolve --against HEAD", 2);
    says(&both, &["cents: forward lossy", "api/new.proto:1:9"]);
    bench.put("repo/buf.yaml", "modules: [");
    says(
        &run("seedbed evolve --against HEAD", 2),
        &["buf.yaml:", "expected YAML"],
    );
}

#[test]
fn each_version_imports_its_own_files() {
    let bench = Bench::of(&["evolve"]);
    put_project(&bench, "old", "int32");
    put_project(&bench, "new", "int64");
    bench.put("new/package.json", "[]");
    for arguments in [
        "old ./new/",
        "old/order.proto new/order.proto",
        "old/order.proto new/order.proto -I old -I new",
    ] {
        let report = text(&bench.ends(arguments, 1).stdout);
        says(
            &report,
            &["old/common/money.proto:3", "new/common/money.proto:3"],
        );
    }
}

#[cfg(unix)]
#[test]
fn a_commit_supplies_the_old_files_and_their_imports() {
    let bench = Bench::new();
    put_project(&bench, "repo/api", "int32");
    script(
        &bench,
        "cd repo && ln -s api link && git init -qb main && git add . && git commit -qm one && git tag v1",
        0,
    );
    put_project(&bench, "repo/api", "int64");
    for (folder, paths, place) in [
        ("repo", "api", "main:api/common/money.proto:3"),
        ("repo", "link/order.proto", "main:link/common/money.proto:3"),
        ("repo/api", "", "main:common/money.proto:3"),
        (
            "repo/api/common",
            "../order.proto",
            "main:../common/money.proto:3",
        ),
        (".", "repo/api", "main:repo/api/common/money.proto:3"),
    ] {
        says(
            &script(
                &bench,
                &format!("cd {folder} && seedbed evolve {paths} --against main"),
                1,
            ),
            &[place],
        );
    }
    let annotations = script(
        &bench,
        "cd repo/api && seedbed evolve --against main --format github",
        1,
    );
    says(
        &annotations,
        &["::error file=api/common/money.proto,line=3,"],
    );
    script(
        &bench,
        "cd repo && git commit -qam two && seedbed evolve api --against HEAD",
        0,
    );
    says(
        &script(
            &bench,
            "cd repo && seedbed evolve api --against v1 --against HEAD",
            1,
        ),
        &["1 v1 ok lossy", "2 HEAD ok ok"],
    );

    bench.put("repo/api/new.proto", &message("New", ""));
    says(
        &script(&bench, "cd repo && seedbed evolve api --against HEAD", 0),
        &["Added, and not compared: New."],
    );
    script(
        &bench,
        "git clone -q --depth 1 \"file://$PWD/repo\" shallow && mkdir plain && cp repo/api/new.proto plain",
        0,
    );
    for (command, phrase) in [
        (
            "cd repo && seedbed evolve api/new.proto --against main",
            "api/new.proto does not exist in main",
        ),
        (
            "cd repo && seedbed evolve api --against mian",
            "git has no commit `mian`",
        ),
        (
            "cd repo && seedbed evolve api --against --help",
            "git has no commit `--help`",
        ),
        (
            "cd repo && seedbed evolve api --against 'main\nmain'",
            "git has no commit",
        ),
        (
            "cd repo && seedbed evolve api --against ''",
            "--against is empty",
        ),
        (
            "cd shallow && seedbed evolve api --against HEAD~1",
            "this clone is shallow",
        ),
        (
            "cd plain && seedbed evolve --against main",
            "needs a git repository",
        ),
    ] {
        says(&script(&bench, command, 2), &[phrase]);
    }
}

#[cfg(unix)]
#[test]
fn the_steps_for_ci_in_the_manual_work() {
    let section = MANUAL
        .split("\n## ")
        .find(|it| it.starts_with("Use it as a check in CI"))
        .unwrap();
    let blocks = section
        .split("```sh\n")
        .skip(1)
        .map(|it| it.split("```").next().unwrap());
    // Each comment about an exit status becomes an assertion.
    let steps = blocks
        .collect::<String>()
        .replace("# exit status", "&& s=0 || s=$?; test $s =");
    assert_eq!(steps.matches("test $s").count(), 3, "{steps}");
    let bench = Bench::new();
    script(&bench, &format!("set -e\n{steps}"), 0);

    // The workflow's command runs in a full clone of a branch.
    let step = section
        .lines()
        .find_map(|it| {
            it.trim()
                .strip_prefix("- run: ")
                .filter(|it| it.starts_with("seedbed"))
        })
        .unwrap();
    script(
        &bench,
        "cd shop && git commit -qam Add && git clone -q . ../runner",
        0,
    );
    says(
        &script(&bench, &format!("cd runner && {step}"), 0),
        &["::notice"],
    );
    let schema = "runner/schemas/order.proto";
    bench.put(schema, &bench.get(schema).replace("int32", "string"));
    says(
        &script(
            &bench,
            &format!("cd runner && {step} --accepted none.toml 2>&1"),
            1,
        ),
        &[
            "::error file=schemas/order.proto,line=3,",
            "none.toml does not exist",
        ],
    );
    bench.put(schema, &bench.get(schema).replace("= 2", "= ?"));
    says(
        &script(&bench, &format!("cd runner && {step} >&2"), 2),
        &["::error file=schemas/order.proto,line=4,"],
    );
}

#[test]
fn a_written_scenario_stands_alone_and_shows_the_harm() {
    let bench = versions();
    put_project(&bench, "old", "int32");
    put_project(&bench, "new", "int64");
    let write = "seedbed evolve old new --type Order --scenario upgrade.toml";
    script(&bench, write, 1);
    assert!(script(&bench, write, 2).contains("--force replaces it"));
    let report = script(
        &bench,
        "rm -r old new && seedbed run upgrade.toml --width 200",
        0,
    );
    assert!(
        report.contains("misread `total.cents` of the record forward-1"),
        "{report}"
    );

    let harmless = "seedbed evolve v1.proto v2.proto --scenario upgrade.toml --force";
    let report = script(
        &bench,
        &format!("{harmless} && seedbed run upgrade.toml --width 200"),
        0,
    );
    assert!(report.contains("No check found a violation"), "{report}");
    let dropping =
        format!("{harmless} --unknown-fields drop && seedbed run upgrade.toml --width 200");
    let report = script(&bench, &dropping, 0);
    assert!(
        report.contains("lost `coupon` of the record rewrite-1"),
        "{report}"
    );
}

#[test]
fn a_scenario_has_the_avro_files_that_its_type_needs() {
    let bench = Bench::new();
    for (folder, cents) in [("old", "int"), ("new", "long")] {
        fs::create_dir(bench.path(folder)).unwrap();
        for (name, ty) in [("Order", "Line"), ("Line", cents), ("Other", "string")] {
            let record = format!(
                r#"{{"type": "record", "name": "{name}", "fields": [{{"name": "a", "type": "{ty}"}}]}}"#
            );
            bench.put(&format!("{folder}/{name}.avsc"), &record);
        }
    }
    script(
        &bench,
        "seedbed evolve old new --type Order --scenario s.toml",
        1,
    );
    assert!(!bench.get("s.toml").contains("Other"));
    says(
        &script(&bench, "rm -r old new && seedbed run s.toml", 0),
        &["no-decoding-error"],
    );
}

#[test]
fn a_new_folder_gets_a_verdict() {
    let bench = Bench::new();
    put_project(&bench, "repo/api", "int32");
    script(
        &bench,
        "cd repo && git init -q && git add . && git commit -qm one && mkdir more",
        0,
    );
    bench.put("repo/more/new.proto", &message("New", ""));
    says(
        &script(
            &bench,
            "cd repo && seedbed evolve api more --against HEAD",
            0,
        ),
        &["Added, and not compared: New."],
    );
    let alone = script(&bench, "cd repo && seedbed evolve more --against HEAD", 0);
    says(&alone, &["more is new", "Added, and not compared: New."]);
    // A folder that has only moved must not pass as new.
    put_project(&bench, "repo/api", "int64");
    script(
        &bench,
        "cd repo && mv api moved && seedbed evolve moved --against HEAD",
        1,
    );
}

#[test]
fn descriptor_sets_are_compared_like_folders() {
    let bench = Bench::new();
    // The parts of `descriptor.proto` that these sets use.
    bench.put(
        "d.proto",
        "message Set { repeated File file = 1; }
         message File { optional string name = 1; repeated Type message_type = 4; optional string syntax = 12; }
         message Type { optional string name = 1; repeated Field field = 2; }
         message Field { optional string name = 1; optional int32 number = 3; optional int32 type = 5; }",
    );
    for (name, ty) in [("old", 5), ("new", 3)] {
        let field = format!(r#"{{"name": "cents", "number": 1, "type": {ty}}}"#);
        bench.put("set.json", &format!(r#"{{"file": [{{"name": "a.proto", "syntax": "proto3", "message_type": [{{"name": "Order", "field": [{field}]}}]}}]}}"#));
        bench.prints(&format!(
            "encode set.json --schema d.proto --as protobuf --out {name}.binpb"
        ));
    }
    let report = text(&bench.ends("evolve old.binpb new.binpb", 1).stdout);
    says(&report, &["new.binpb/a.proto:3 int64 cents = 1;"]);
    bench.put("new.binpb", "text");
    says(
        &bench.refuses("evolve old.binpb new.binpb"),
        &["new.binpb", "expected a descriptor set"],
    );
}

#[test]
fn a_branch_that_is_behind_gets_a_note() {
    let bench = Bench::of(&["evolve"]);
    put_project(&bench, "repo/api", "int32");
    let run = |commands: &str| script(&bench, &format!("cd repo && {commands}"), 0);
    run("git init -qb main && git add . && git commit -qm first && git branch topic");
    run("git commit -q --allow-empty -m second");
    assert!(!run("seedbed evolve api --against topic").contains("lacks commits"));
    let behind = run("git checkout -q topic && seedbed evolve api --against main");
    says(&behind, &["this branch lacks commits of main"]);
}

#[test]
fn includes_and_excludes_belong_to_their_module() {
    for (modules, status) in [
        (
            "[{path: api, excludes: [api/billing]}, {path: api/billing}]",
            1,
        ),
        ("[{path: api, excludes: [api/billing]}]", 0),
        ("[{path: api, includes: [api/shop]}]", 0),
    ] {
        let bench = Bench::of(&["evolve"]);
        for (version, kind) in [("old", "string"), ("new", "int32")] {
            for (folder, kind) in [("shop", "string"), ("billing", kind)] {
                fs::create_dir_all(bench.path(&format!("{version}/api/{folder}"))).unwrap();
                let text =
                    format!("syntax = 'proto3'; package {folder}; message M {{ {kind} a = 1; }}");
                bench.put(&format!("{version}/api/{folder}/m.proto"), &text);
            }
            bench.put(
                &format!("{version}/buf.yaml"),
                &format!("version: v2\nmodules: {modules}"),
            );
        }
        bench.ends("old new", status);
    }
}
