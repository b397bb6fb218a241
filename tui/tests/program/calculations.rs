//! End-to-end tests of `seedbed disks`, `seedbed b-tree`, `query --partitions` and Avro's handshake.

use crate::bench::{Bench, text};
use crate::wording::says;

#[test]
fn disks_compares_its_formula_with_a_simulation_and_its_exercise_is_graded() {
    let bench = Bench::new();
    let output = bench.prints(&["disks", "--years", "300", "--burst", "100"]);
    says(
        &output,
        &[
            "formula 1.01 3.6",
            "5,000 sets",
            "inside the interval",
            "Bursts make a loss more likely",
        ],
    );
    says(
        &bench.prints(&["disks", "--years", "50", "--copies", "3"]),
        &["too few to check"],
    );
    for bad in [
        ["--copies", "0"],
        ["--repair", "NaNd"],
        ["--years", "1000000000"],
        ["--burst", "0"],
    ] {
        says(
            &bench.refuses(&[&["disks"], &bad[..]].concat()[..]),
            &["error:"],
        );
    }
    bench.prints(&["course", "start", "122"]);
    let file = "seedbed-course/122-dying-disks/answer.json";
    bench.ends(&["course", "check", "122"], 1);
    for (percent, status) in [("5.3", 0), ("2.7", 1), ("\"?\"", 2)] {
        bench.put(file, &format!(r#"{{"failures_per_day": 0.55, "loss_percent": {percent}, "loss_percent_with_fast_repair": 0.68}}"#));
        bench.ends(&["course", "check", "122"], status);
    }
}

#[test]
fn only_a_reader_without_latches_misses_a_key_during_a_split() {
    let output = Bench::new().prints(&["b-tree", "latches"]);
    let (without, with) = output.split_once("With latches").unwrap();
    says(
        without,
        &["10 orders", "misses plum in 8", "does NOT find plum"],
    );
    says(with, &["misses plum in 0", "the reader finds plum"]);
}

#[test]
fn abbreviated_keys_save_inner_pages_and_links_save_reads_but_cost_writes() {
    let output = Bench::new().prints(&["b-tree", "savings", "--rows", "3000"]);
    let numbers = |line: &str| {
        Vec::from_iter(
            line.split(' ')
                .filter_map(|it| it.replace(',', "").parse::<u32>().ok()),
        )
    };
    let rows = Vec::from_iter(output.lines().map(numbers).filter(|it| it.len() == 5));
    let [whole, linked, short, _] = &rows[..] else {
        panic!("{output}")
    };
    assert!(5 * short[1] < whole[1] && short[2] < whole[2], "{output}");
    assert_eq!(
        [whole[3], linked[3]],
        [whole[0] + whole[1], whole[0] + whole[2] - 1]
    );
    assert!(linked[4] > whole[4]);
}

#[test]
fn a_job_shows_its_tasks_and_fails_if_one_machine_disagrees() {
    let bench = Bench::of(&["query", "--sample", "sharks=200", "--partitions", "4"]);
    let query = "SELECT family, count(*) FROM sightings GROUP BY 1";
    let output = bench.prints(&[query, "--fail", "map-2", "--svg", "job.svg"]);
    says(
        &output,
        &[
            "map-2 50 50 50 1",
            "shuffle sends 200",
            "equals that of one machine",
        ],
    );
    says(
        &bench.get("job.svg"),
        &["Failed after 25 pairs, and ran again"],
    );
    says(
        &bench.refuses(&[query, "--fail", "map-5"]),
        &["no task `map-5`"],
    );
    let wrong = "db.observations.mapReduce(function () { emit(1, 1); }, function (k, v) { return Array.sum(v) + 1; })";
    says(
        &text(&bench.ends(&[wrong, "--combine"], 1).stdout),
        &["DIFFERS"],
    );
}

#[test]
fn an_instance_exchanges_schemas_once_with_each_caller_until_it_restarts() {
    let bench = Bench::new();
    let mut scenario = r#"schema = 1
        title = "Notes"
        duration = "6s"
        cluster.protocol = "services"
        cluster.schemas.note = { format = "avro", handshake = true, versions = [
          { text = '{"type": "record", "name": "Note", "fields": [{"name": "n", "type": "int"}]}' }] }
        cluster.services.notes = { schema = "note", handlers = { echo = ["reply"] } }
        [[client]]
        name = "ann"
        [[expect]]
        measure = "unserved-operations"
        at_most = 0
    "#.to_owned();
    for second in [1, 2, 5] {
        scenario += &format!(
            "[[step]]\nat = '{second}s'\nclient = 'ann'\ndo = 'execute'\nstatement = 'notes.echo a {{\"n\": 1}}'\n"
        );
    }
    let count = |text: &str| {
        bench.put("a.toml", text);
        bench.prints(&["run", "a.toml", "--trace", "t.jsonl", "--force"]);
        bench.get("t.jsonl").matches("sends handshake").count()
    };
    assert_eq!(count(&scenario), 2);
    assert_eq!(
        count(&scenario.replace("handshake = true", "handshake = false")),
        0
    );
    let crash = "[[fault]]\nat = '3s'\nkind = 'crash'\nnode = 'notes-1'\nuntil = '3100ms'\n";
    assert_eq!(count(&format!("{scenario}{crash}")), 4);
    bench.put("a.toml", &scenario.replace("\"avro\"", "\"json\""));
    says(&bench.refuses(&["run", "a.toml"]), &["only Avro"]);
}
