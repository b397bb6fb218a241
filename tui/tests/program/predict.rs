//! End-to-end tests of `seedbed predict`, covering identical output with any number of threads,
//! files of measured latencies, and error messages.

use std::fs;
use std::path::Path;

use seedbed_test_size::{chosen, size};
use serde_json::Value;

use crate::bench::Bench;

const EXPONENTIAL: &str = "{distribution=\"exponential\",mean=\"5ms\"}";

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn the_same_bytes_come_out_whatever_the_threads() {
    let bench = Bench::new();
    // Both sizes have more than one batch of samples and of simulated writes.
    let work = size(
        "--r 1 --w 1 --samples 33000 --simulate=510",
        "--all --samples 100000 --simulate=600",
    );
    for format in chosen(["text", "json"], |it| *it == "json") {
        let predict = format!(
            "predict --n 3 {work} --write-latency {EXPONENTIAL} --ack-latency 1ms \
             --format {format} --force"
        );
        let one = bench.prints(&format!("{predict} --jobs 1 --svg 1.svg"));
        let three = bench.prints(&format!("{predict} --jobs 3 --svg 3.svg"));
        assert_eq!(one, three);
        assert_eq!(bench.get("1.svg"), bench.get("3.svg"));
        assert!(bench.get("1.svg").starts_with("<svg"));
    }
}

#[test]
fn latencies_are_as_those_of_writes_unless_given() {
    let bench = Bench::new();
    let predict = |more: &str| -> Value {
        let predict = format!(
            "predict --n 3 --r 1 --w 1 --samples 2000 --format json \
             --write-latency {EXPONENTIAL} {more}"
        );
        serde_json::from_str(&bench.prints(&predict)).expect("JSON")
    };
    let all = format!(
        "--ack-latency {EXPONENTIAL} --read-latency {EXPONENTIAL} --response-latency {EXPONENTIAL}"
    );
    assert_eq!(predict(""), predict(&all));
    let fixed = predict("--read-latency 2ms --response-latency 3ms");
    assert_eq!(fixed["read_ms"]["99.9"], 5.0);
    assert_eq!(fixed["write_ms"], predict("")["write_ms"]);
}

#[test]
fn measured_latencies_are_read_from_files_of_any_encoding() {
    let bench = Bench::new();
    let text = "# ms\r\n1.5\r\n\r\n2ms\r\n40";
    bench.put("utf8.txt", text);
    let units = std::iter::once(0xFEFF).chain(text.encode_utf16());
    let bytes: Vec<u8> = units.flat_map(u16::to_le_bytes).collect();
    fs::write(bench.path("utf16.txt"), bytes).expect("a file");
    let predict = |file: &str| {
        bench.prints(&format!(
            "predict --n 3 --r 1 --w 1 --samples 2000 --write-latency @{file} --ack-latency 1ms"
        ))
    };
    let printed = predict("utf8.txt");
    assert!(
        printed.contains("3 latencies, measured: half within 2 ms"),
        "{printed}"
    );
    assert_eq!(printed, predict("utf16.txt"));
}

#[test]
fn mistakes_name_what_was_expected_and_nothing_is_written() {
    let bench = Bench::new();
    bench.put("old.svg", "mine");
    bench.put("comma.txt", "1.5\n2,5\n");
    fs::write(bench.path("binary.txt"), [0x31, 0x0a, 0xff, 0xfe, 0x31]).expect("a file");
    for (arguments, why) in [
        (
            "--n 3 --r 0 --w 1 --write-latency 1ms",
            "r is 0, expected from 1 to 3",
        ),
        (
            "--n 3 --r 1 --w 4 --write-latency 1ms",
            "w is 4, expected from 1 to 3",
        ),
        (
            "--n 99 --all --write-latency 1ms",
            "n is 99, expected from 1 to 15",
        ),
        ("--n 3 --r 1 --write-latency 1ms", "--w"),
        ("--n 3 --all --r 1 --write-latency 1ms", "--all"),
        ("--n 3 --all", "--write-latency"),
        (
            "--n 3 --all --write-latency 1ms --samples 0",
            "expected from 1 to 100000000",
        ),
        (
            "--n 3 --all --write-latency 5",
            "`--write-latency` is the integer 5",
        ),
        (
            "--n 3 --all --write-latency 5ms --read-latency 5mss",
            "`--read-latency` is `5mss`",
        ),
        (
            "--n 3 --all --write-latency {distribution=\"exponentail\",mean=\"5ms\"}",
            "did you mean `exponential`?",
        ),
        (
            "--n 3 --all --write-latency @",
            "--write-latency names no file",
        ),
        (
            "--n 3 --all --write-latency @none.txt",
            "can't read none.txt",
        ),
        ("--n 3 --all --write-latency @.", "can't read ."),
        (
            "--n 3 --all --write-latency 1ms --sites 2,2 --between-sites 9ms",
            "the sites have 4 replicas, expected 3",
        ),
        (
            "--n 3 --all --write-latency 1ms --sites 2,1",
            "--between-sites",
        ),
        ("--n 3 --all --write-latency 1ms --simulate=0", "--simulate"),
        (
            "--n 3 --all --write-latency @comma.txt",
            "comma.txt:2:1: error: `2,5` has a comma",
        ),
        (
            "--n 3 --all --write-latency @binary.txt",
            "binary.txt:2:1: error: this is not UTF-8 text",
        ),
        (
            "--n 3 --all --write-latency 1ms --svg old.svg",
            "old.svg exists; --force replaces it",
        ),
    ] {
        let svg = if arguments.contains("--svg") {
            ""
        } else {
            "--svg new.svg"
        };
        let said = bench.refuses(&format!("predict {arguments} {svg}"));
        assert!(said.contains(why), "{arguments}: {said}");
    }
    assert_eq!(bench.files(), ["binary.txt", "comma.txt", "old.svg"]);
    assert_eq!(bench.get("old.svg"), "mine");
}

/// Splits a command line into arguments as a shell would. Only single quotes are supported.
fn arguments(line: &str) -> Vec<&str> {
    let parts = line.split('\'').enumerate();
    parts
        .flat_map(|(index, part)| match index % 2 {
            0 => part.split_whitespace().collect(),
            _ => vec![part],
        })
        .collect()
}

#[test]
fn the_interpretation_of_a_file_is_noted_beside_the_answer() {
    let bench = Bench::new();
    bench.put(
        "ping.txt",
        "64 bytes from 192.0.2.1: icmp_seq=1 ttl=64 time=3.00 ms\n",
    );
    let output = bench.ends(
        "predict --n 3 --r 1 --w 1 --samples 100 --write-latency @ping.txt",
        0,
    );
    let [answer, note] = [output.stdout, output.stderr].map(|it| crate::bench::text(&it));
    assert!(answer.contains("half within 1.5 ms"), "{answer}");
    assert!(
        note.starts_with("note: ping.txt: read as the output of ping"),
        "{note}"
    );
}

#[test]
#[ignore = "the page's commands draw many samples; .ci/slow runs it"]
fn the_book_shows_what_the_program_prints() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../book/src/staleness.md");
    let page = fs::read_to_string(page).expect("the page");
    let examples = page.split("```console\n$ seedbed ").skip(1);
    let mut count = 0;
    for example in examples {
        let (example, _) = example.split_once("\n```").expect("the end of a block");
        let (command, output) = example.split_once('\n').unwrap_or((example, ""));
        if !output.is_empty() {
            count += 1;
            let printed = Bench::new().prints(&arguments(command));
            assert_eq!(printed.trim_end(), output, "{command}");
        }
    }
    assert!(count > 0, "the page shows no output");
}
