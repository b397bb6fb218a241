//! Every decoder answers or refuses within 1 GB of memory, whatever its input expands to.

#![cfg(target_os = "linux")]

use std::fs;
use std::process::Command;

use seedbed_encoding::text::notation;
use seedbed_test_size::size;

use crate::bench::{Bench, text};

/// Decodes a file in little memory, and returns the status and the output.
fn decode(name: &str, bytes: &[u8], format: &str) -> (Option<i32>, String) {
    let bench = Bench::new();
    fs::write(bench.path(name), bytes).unwrap();
    let script = format!("ulimit -v 976562; exec \"$0\" decode \"$1\" --format {format}");
    let mut command = Command::new("sh");
    command.args(["-c", &script, env!("CARGO_BIN_EXE_seedbed")]);
    let output = command.arg(bench.path(name)).output().unwrap();
    (
        output.status.code(),
        text(&[output.stdout, output.stderr].concat()),
    )
}

#[test]
fn lists_of_small_values_are_decoded_or_refused() {
    let lists = [
        ("a.json", "[", "0,", "0]"),
        ("b.json", "[", "{\"\":0},", "0]"),
        ("a.csv", "", "a,", "\n"),
        ("a.xml", "<r>", "<a/>", "</r>"),
        ("b.xml", "<r>", "=", "</r>"),
        ("a.ubj", "[", "Z", "]"),
        ("b.ubj", "{", "i\0Z", "}"),
        ("a.pkl", "", "N", "."),
        ("a.protobuf", "", "\x08\0", ""),
    ];
    let counts: &[usize] = size(&[1_000], &[500_000, 2_000_000, 4_100_000, 8_000_000]);
    for (name, start, item, end) in lists {
        for count in counts {
            let items = item.repeat((*count).min(16_000_000 / item.len()));
            let (status, output) = decode(name, [start, &items, end].concat().as_bytes(), "json");
            let is_refused = status == Some(2) && output.contains("too large for memory");
            assert!(
                status == Some(0) || is_refused && *count > 500_000,
                "{name} {count}: {status:?}"
            );
        }
    }
}

#[test]
fn entries_that_output_must_mark_are_decoded_or_refused() {
    let count: u32 = size(1_000, 2_000_000);
    let map = |entry: &[u8]| {
        [
            &[0xdf][..],
            &count.to_be_bytes(),
            &entry.repeat(count as usize),
        ]
        .concat()
    };
    let document = |entry: &[u8]| {
        let length = entry.len() as u32 * count + 5;
        [
            &length.to_le_bytes()[..],
            &entry.repeat(count as usize),
            &[0],
        ]
        .concat()
    };
    for (name, bytes) in [
        ("nan.msgpack", map(b"\x01\xca\x7f\xc0\0\0")),
        ("escapes.msgpack", map(b"\xa3\x01\x01\x01\xa3\x01\x01\x01")),
        ("min_key.bson", document(b"\xffa\0")),
        ("escapes.bson", document(b"\x0a\x01\x01\x01\x01\x01\x01\0")),
    ] {
        let (status, output) = decode(name, &bytes, "json");
        let is_refused = status == Some(2) && output.contains("too large for memory");
        assert!(
            status == Some(0) || is_refused && count > 500_000,
            "{name}: {status:?}"
        );
    }
}

#[test]
fn a_few_bytes_that_stand_for_too_much_are_refused() {
    let entities =
        (0..9).map(|it| format!("<!ENTITY e{} '{}'>", it + 1, format!("&e{it};").repeat(9)));
    let (first, entities) = ("x".repeat(10_000), String::from_iter(entities));
    let xml = format!("<!DOCTYPE r [<!ENTITY e0 '{first}'>{entities}]><r>&e9;</r>");
    let (status, output) = decode("a.xml", xml.as_bytes(), "value");
    assert!(
        status == Some(2) && output.contains("expand too far"),
        "{output}"
    );

    let (status, output) = decode("a.parquet", &notation::parse_base64(RUN).unwrap(), "value");
    assert!(
        status == Some(2) && output.contains("too large for memory"),
        "{output}"
    );
}

#[test]
fn parquet_may_have_gzip_and_floats_of_16_bits() {
    let (status, output) = decode("a.parquet", &notation::parse_base64(GZIP).unwrap(), "value");
    assert_eq!(
        (status, &*output),
        (Some(0), "{\"a\": -1.5}\n{\"a\": null}\n{\"a\": 2048.0}\n")
    );
}

/// A table from pyarrow, with the number 1 in nine million rows.
const RUN: &str = "
UEFSMRUEFRAVEEwVAhUAEgAAAQAAAAAAAAAVBhUWFRZcFYDRyggVABWA0coIFRAVChUAEhwAAACA0coIAQGA0coIABUEGSw1ABgG
c2NoZW1hFQIAFQQlAhgBYQAWgNHKCBkcGRwmABwVBBk1AAYQGRgBYRUAFoDRyggWfhZ+JjQmCCksFQQVABUCABUAFRAVAgA8KQYZ
JgCA0coIAAAAFn4WgNHKCCYIFn4AKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI3LjAuMBkcHAAAAJAAAABQQVIx";

/// A table from pyarrow, with three rows.
const GZIP: &str = "
UEFSMRUEFQgVMEwVBBUAEgAAH4sIAAAAAAACA2PYx5ABAGzl7a0EAAAAFQYVChUKXBUGFQIVBhUQFQQVABIcAAAAAwUBAwIVBBks
NQAYBnNjaGVtYRUCABUOFQQVAhgBYWz8AAAAFgYZHBkcJgAcFQ4ZNQAGEBkYAWEVBBYGFl4WhgEmVCYIKSwVBBUAFQIAFQAVEBUC
ADwpBhkmAgQAAAAWXhYGJggWhgEAKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI3LjAuMBkcHAAAAIwAAABQQVIx";
