//! The pictures of quorums, logs and versions in lessons.

use super::SMALL;
use super::lesson_steps::answer;
use crate::layout::Size;

#[test]
fn a_bracket_has_legs_only_for_the_replicas_in_its_quorum() {
    let mut driver = answer("quorum/hinted-write", SMALL);
    driver.shows("✗ stale: no replica is in both quorums");
    driver.shows("stands in").hides("✓ in both");
    let screen = driver.screen();
    let bracket = screen.lines().find(|line| line.contains('┴')).unwrap();
    assert_eq!(bracket.matches('┴').count(), 2, "{screen}");
    assert!(bracket.contains("···"), "it passes three others: {screen}");
}

#[test]
fn a_stale_answer_is_no_harm_if_the_quorums_overlap() {
    let mut driver = answer("ddia/5-10", SMALL);
    driver.shows("✓ in both quorums").shows("✓ repaired by");
    driver.shows("! stale: \"me-old.jpg\"").hides("✗");
}

#[test]
fn an_erased_entry_is_harm_only_if_it_was_acknowledged() {
    answer("failover/lost-writes", SMALL).shows("✗ 1 acknowledged write erased");
    answer("raft/log-repair", SMALL)
        .shows("y=2")
        .shows("erased, but never acknowledged")
        .hides("✗");
}

#[test]
fn the_graph_of_versions_says_what_each_writer_had_seen() {
    let mut driver = answer("ddia/5-13", SMALL);
    driver.shows("had seen 2 and 3").shows("replaced by 5");
    assert_eq!(driver.screen().matches("kept as a sibling").count(), 2);
}

#[test]
fn the_pictures_survive_the_smallest_screen() {
    for name in ["raft/figure-8", "quorum/two-sites", "ddia/5-13"] {
        answer(
            name,
            Size {
                width: 60,
                height: 16,
            },
        )
        .shows("Answer");
    }
}
