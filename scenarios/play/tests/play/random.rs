//! Random commands never panic, the picture shows what is stored, and `undo` takes each back.

use std::collections::BTreeMap;

use seedbed_play::Play;
use seedbed_play::view::Picture;
use seedbed_session::Keep;
use seedbed_sim::{Seed, Stream};
use seedbed_test_size::size;
use seedbed_view::view::keys::PartKind;

use crate::{Screen, blank, enter};

/// The commands for a cluster. `N` stands for a replica, `K` for a key, `V` for a new value and `M`
/// for the number of a message.
#[rustfmt::skip]
const CLUSTER_COMMANDS: &[&str] = &[
    "put K V", "put K V", "bob put K V at N", "put K V at N &", "bob put K V &", "get K", "bob get K at N", "cat get K &",
    "delete K", "cut N", "cut N | N", "heal", "heal", "crash N", "crash N in M", "restart N", "restart N", "restart N",
    "pause N", "resume N", "resume N", "wipe N", "slow N N 100ms", "clock N -1s", "drop M", "hold M", "deliver M",
    "wait 30ms", "wait 500ms", "wait",
];

#[rustfmt::skip]
const ENGINE_COMMANDS: &[&str] = &[
    "put K-M V", "put K-M V", "put K-M V", "put K-M V", "put K-M V", "get K-M", "delete K-M", "scan K K", "flush", "compact", "crash",
    "crash during flush", "crash during merge", "crash during split",
];

/// The number of commands after which a new game begins. Each check replays the whole game.
const GAME_LENGTH: usize = 50;

#[test]
fn single_leader() {
    play_cluster("single-leader");
}

#[test]
fn multi_leader() {
    play_cluster("multi-leader");
}

#[test]
fn leaderless() {
    play_cluster("leaderless");
}

#[test]
fn chain() {
    play_cluster("chain");
}

#[test]
fn engines() {
    for kind in ["hash", "lsm", "btree", "cow"] {
        let (mut model, mut checked) = (BTreeMap::new(), 0);
        play_randomly(kind, ENGINE_COMMANDS, |play, line| {
            if play.commands().count() == 1 {
                model.clear();
            }
            match Vec::from_iter(line.split(' '))[..] {
                ["put", key, value] => _ = model.insert(key.to_owned(), value.to_owned()),
                ["delete", key] => _ = model.remove(key),
                _ => {}
            }
            assert_eq!(drawn_rows(play), model, "{}", history(kind, play));
            checked += model.len();
        });
        assert!(checked > 0, "{kind} never held a row");
    }
}

fn play_cluster(kind: &str) {
    let mut checked = 0;
    play_randomly(kind, CLUSTER_COMMANDS, |play, _| {
        checked += compare_with_replay(kind, play);
    });
    assert!(checked > 0, "{kind} never held a value");
}

/// Sends random commands, and calls `check` after each one that is possible.
fn play_randomly(kind: &str, commands: &[&str], mut check: impl FnMut(&Play, &str)) {
    let mut random = Stream::named(Seed(1), "test/commands");
    let mut play = blank(kind, 0);
    for number in 0..size(20, 500) {
        if number % GAME_LENGTH == 0 {
            play = blank(kind, number as u64 + 1);
        }
        let line = draw(commands, number, &mut random);
        let before = Screen::of(&play);
        if play.enter(&line).is_err() {
            assert_eq!(
                Screen::of(&play),
                before,
                "{}; {line}",
                history(kind, &play)
            );
            continue;
        }
        check(&play, &line);
        let after = Screen::of(&play);
        enter(&mut play, "undo");
        assert_eq!(
            Screen::of(&play),
            before,
            "{}; {line}",
            history(kind, &play)
        );
        enter(&mut play, &line);
        assert_eq!(Screen::of(&play), after, "{}", history(kind, &play));
    }
}

fn draw(commands: &[&str], value: usize, random: &mut Stream) -> String {
    let mut line = String::new();
    for letter in random.pick(commands).unwrap().chars() {
        match letter {
            'N' => line.push(*random.pick(&['a', 'b', 'c']).unwrap()),
            'K' => line.push(*random.pick(&['w', 'x', 'y', 'z']).unwrap()),
            'M' => line.push(*random.pick(&['1', '2', '3', '4']).unwrap()),
            'V' => line += &value.to_string(),
            _ => line.push(letter),
        }
    }
    line
}

fn history(kind: &str, play: &Play) -> String {
    format!("{kind}: {}", Vec::from_iter(play.commands()).join("; "))
}

/// Compares the drawn values with those of a run from the start, and returns how many were present.
fn compare_with_replay(kind: &str, play: &Play) -> usize {
    let (variant, seed, now) = play.run_so_far().unwrap();
    let mut replay = variant.open(seed, Keep::Digest);
    replay.run_until(now);
    let view = play.view();
    let Picture::Cluster(picture) = view.picture(usize::MAX) else {
        panic!("{kind} is a cluster");
    };
    let (scenario, scene, mut present) = (variant.scenario(), &picture.scene, 0);
    for (node, server) in scenario
        .node_ids()
        .take(scenario.replicas.len())
        .zip(&scene.servers)
    {
        let context = format!("{} at {seed:?} after {}", server.name, history(kind, play));
        let rows = replay.evidence().rows(node);
        assert_eq!(server.is_down, rows.is_none(), "{context}");
        for (key, drawn) in scene
            .keys
            .iter()
            .zip(&server.values)
            .filter(|_| !server.is_down)
        {
            let stored = replay
                .evidence()
                .value(node, key)
                .expect("the replica is up");
            let drawn = drawn
                .as_ref()
                .filter(|drawn| drawn.hue.is_some())
                .map(|drawn| drawn.text.clone());
            assert_eq!(
                drawn,
                stored.map(|value| value.to_string()),
                "{key} on {context}"
            );
            present += usize::from(drawn.is_some());
        }
    }
    present
}

/// Returns the newest drawn value of each key that is not deleted. It leaves out the keys that
/// `crash during split` adds, which have no hyphen.
fn drawn_rows(play: &Play) -> BTreeMap<String, String> {
    let view = play.view();
    let Picture::Engines(drawings) = view.picture(usize::MAX) else {
        panic!("expected an engine");
    };
    let parts = drawings[0]
        .after
        .iter()
        .filter(|part| part.kind != PartKind::Index);
    let records = parts
        .flat_map(|part| &part.records)
        .filter(|record| !record.is_outdated && record.key.contains('-'));
    records
        .filter_map(|record| Some((record.key.clone(), record.value.clone()?)))
        .collect()
}
