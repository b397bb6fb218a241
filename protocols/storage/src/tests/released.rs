//! Checks that files from every released version can still be opened.
//!
//! `versions/` has a folder for each version of each engine's files, such as `log-1`, which holds
//! the files as they were on one disk. A companion file, such as `log-1.rows`, lists their contents
//! with one row per line. To add a version, add a line to [`VERSIONS`] and generate its files with
//! `UPDATE_GOLDEN=1 cargo test -p seedbed-storage released`. Existing files are never overwritten.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use seedbed_sim::{DiskConfig, OpenMode, SimDisk};

use super::*;

/// Every released version, with the engine that wrote it.
const VERSIONS: &[(EngineKind, &str)] = &[
    (EngineKind::Log, "log-1"),
    (EngineKind::Hash, "hash-1"),
    // In this version, merged segments record the store's write position.
    (EngineKind::Hash, "hash-2"),
    (EngineKind::Lsm, "lsm-1"),
    (EngineKind::BTree, "btree-1"),
    (EngineKind::Cow, "cow-1"),
];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src/tests/versions")
}

/// Writes files in the current format version. Short, long, overwritten and deleted rows appear in
/// every kind of file and in the log.
fn write_anew(kind: EngineKind) -> SimDisk {
    let mut disk = SimDisk::new(DiskConfig::instant());
    let (mut engine, _) = open_engine(kind, &mut disk, &tiny()).unwrap();
    let key = |number: u64| Bytes::from(format!("key{number:02}"));
    for round in 0..60_u64 {
        let value = Bytes::from(format!("value {round} ").repeat(5));
        engine.put(&mut disk, key(round * 7 % 50), value).unwrap();
        if round % 20 == 19 {
            let long = Change::Put(key(60 + round), Bytes::from(vec![b'x'; 900]));
            let batch = [long, Change::Delete(key(round))];
            engine.write(&mut disk, &batch).unwrap();
            engine.sync(&mut disk).unwrap();
            engine.maintain(&mut disk, u64::MAX).unwrap();
        }
    }
    let from = key(30);
    let to = Some(key(33));
    engine
        .write(&mut disk, &[Change::DeleteRange { from, to }])
        .unwrap();
    engine.put(&mut disk, Bytes::new(), Bytes::new()).unwrap();
    engine.sync(&mut disk).unwrap();
    disk
}

fn write_folder(kind: EngineKind, files: &Path) {
    let mut disk = write_anew(kind);
    std::fs::create_dir(files).unwrap();
    for name in disk.list().unwrap() {
        let file = disk.open(&name, OpenMode::Existing).unwrap();
        let mut bytes = vec![0; usize::try_from(disk.len(file).unwrap()).unwrap()];
        disk.read_at(file, 0, &mut bytes).unwrap();
        std::fs::write(files.join(&name), bytes).unwrap();
    }
}

fn read_folder(files: &Path) -> SimDisk {
    let mut disk = SimDisk::new(DiskConfig::instant());
    for file in std::fs::read_dir(files).unwrap() {
        let file = file.unwrap();
        let name = file.file_name().into_string().unwrap();
        let copy = disk.open(&name, OpenMode::CreateNew).unwrap();
        disk.append(copy, &std::fs::read(file.path()).unwrap())
            .unwrap();
        disk.close(copy).unwrap();
    }
    disk
}

/// Returns the rows in `files`, after checking that the files are intact and that the engine can
/// continue to use them.
fn rows_of(kind: EngineKind, files: &Path) -> String {
    let mut disk = read_folder(files);
    let (mut engine, recovery) = open_engine(kind, &mut disk, &tiny()).unwrap();
    assert_eq!((recovery.torn_bytes, recovery.corrupt_bytes), (0, 0));
    engine.verify(&mut disk).unwrap();
    let rows = scan_all(&mut *engine, &mut disk, None, 7).unwrap();
    engine
        .put(&mut disk, "another".into(), "row".into())
        .unwrap();
    engine.sync(&mut disk).unwrap();
    engine.verify(&mut disk).unwrap();
    let mut text = String::new();
    for Row { key, value } in rows {
        writeln!(text, "{key:?} {value:?}").unwrap();
    }
    text
}

#[test]
#[allow(
    clippy::disallowed_methods,
    reason = "how a person asks a test to write its files"
)]
fn files_of_every_released_version_are_opened() {
    let update = std::env::var_os("UPDATE_GOLDEN").is_some();
    for (kind, version) in VERSIONS {
        let files = folder().join(version);
        let expected = folder().join(format!("{version}.rows"));
        if update && !files.exists() {
            write_folder(*kind, &files);
        }
        let rows = rows_of(*kind, &files);
        if update && !expected.exists() {
            std::fs::write(&expected, &rows).unwrap();
        }
        assert_eq!(
            rows,
            std::fs::read_to_string(&expected).unwrap(),
            "{version}"
        );
    }
}

#[test]
fn every_engine_with_files_and_every_folder_has_its_version() {
    for entry in CATALOG {
        let has_version = VERSIONS.iter().any(|(kind, _)| *kind == entry.kind);
        assert_eq!(
            has_version,
            entry.kind != EngineKind::Memory,
            "{}",
            entry.name
        );
    }
    let mut found = 0;
    for file in std::fs::read_dir(folder()).unwrap() {
        let path = file.unwrap().path();
        if path.is_dir() {
            let name = path.file_name().unwrap().to_str().unwrap();
            assert!(
                VERSIONS.iter().any(|(_, version)| *version == name),
                "{name}"
            );
            found += 1;
        }
    }
    assert_eq!(found, VERSIONS.len());
}
