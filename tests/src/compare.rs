//! Helpers that report how two supposedly identical runs differ.

use seedbed_session::Session;
use seedbed_sim::Instant;
use seedbed_view::view::{LogLine, View, Window};

use crate::runs;

/// Describes the first event at which the traces of two runs differ, or returns `None` if they are
/// identical. Both runs must have been opened with
/// [`Keep::Everything`](seedbed_session::Keep).
pub(crate) fn first_difference(one: &Session, other: &Session) -> Option<String> {
    let (mut ones, mut others) = (one.trace(), other.trace());
    let tell = |line: Option<&LogLine>| match line {
        Some(line) => format!(
            "event {} at {}, caused by event {}: {}",
            line.event.0, line.at, line.cause.0, line.text
        ),
        None => "nothing more".to_owned(),
    };
    loop {
        let pair = (ones.next(), others.next());
        match &pair {
            (None, None) => return None,
            (a, b) if a == b => {}
            (a, b) => {
                return Some(format!(
                    "one run:   {}\nthe other: {}",
                    tell(a.as_ref()),
                    tell(b.as_ref())
                ));
            }
        }
    }
}

/// Asserts that two differently driven runs of the same scenario and seed have the same digest,
/// position, time, report, and views of several windows.
///
/// # Panics
/// Panics if the runs differ. The message describes the difference, and shows the first differing
/// event if both runs kept their events.
pub fn assert_same(what: &str, one: &Session, other: &Session) {
    if one.digest() != other.digest() {
        let difference = first_difference(one, other);
        panic!(
            "{what}: digests {:016x} and {:016x} differ\n{}",
            one.digest(),
            other.digest(),
            difference.unwrap_or_else(|| "the events that were kept are the same".to_owned())
        );
    }
    assert_eq!(one.position(), other.position(), "{what}: position");
    assert_eq!(one.now(), other.now(), "{what}: time");
    assert_eq!(one.is_over(), other.is_over(), "{what}: over");
    for window in windows(one) {
        assert_same_view(what, one.view(window), other.view(window));
    }
}

/// Asserts that the reports of two runs are identical, byte for byte.
///
/// # Panics
/// Panics if the reports differ.
pub fn assert_same_report(what: &str, one: &Session, other: &Session) {
    let (one, other) = (one.report(), other.report());
    assert_eq!(one.to_text(), other.to_text(), "{what}: report as text");
    assert_eq!(one.to_json(), other.to_json(), "{what}: report as JSON");
}

/// Returns three windows: the whole run, a narrow strip in its middle, and one that extends past
/// its end.
fn windows(run: &Session) -> [Window; 3] {
    let now = run.now().as_nanos();
    let at = |per_mille: u64| Instant::from_nanos(now / 1000 * per_mille);
    let window = |from, to, columns, rows| Window {
        from,
        to,
        columns,
        rows,
        logs: false,
    };
    [
        runs::everything(run),
        window(at(480), at(520), 7, 5),
        window(at(900), at(1100), 100, 12),
    ]
}

fn assert_same_view(what: &str, mut one: View, mut other: View) {
    // A run that keeps only the digest has no events to show.
    if one.log.is_empty() || other.log.is_empty() {
        one.log.clear();
        other.log.clear();
    }
    assert_eq!(one, other, "{what}: view");
}

/// Returns the command that reproduces a run, for a failing test to print.
pub fn replay(name: &str, seed: u64) -> String {
    format!("cargo run -- explore {name} --seed {seed}")
}
