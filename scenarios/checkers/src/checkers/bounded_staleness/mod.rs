//! **Bounded staleness** requires that no read is more than a given number of versions or a given
//! time behind.
//!
//! *These bounds are k-staleness and t-staleness (Bailis et al., Probabilistically Bounded
//! Staleness for Practical Partial Quorums, VLDB 2012). A history is k-atomic (Aiyer, Alvisi and
//! Bazzi, On the Availability of Non-strict Quorum Systems, DISC 2005) only if no read is k or more
//! versions behind.* The staleness of a read is defined and measured in
//! [`measures`](crate::measures::staleness), and this checker compares it with the requested
//! bounds. The measurement is a proven lower bound, so a reported read was at least that stale.
//!
//! With bounds of zero versions and zero time, every read must see every update that had definitely
//! taken effect when the read began. This is weaker than linearizability, because reads that are
//! concurrent with an update may still contradict each other.
//!
//! During a run, [`live`] measures each read as it ends.
//!
//! The checker uses only the history, including real time, and takes O(n log n) time. Without a
//! bound there is nothing to check, and the verdict instead reports how far behind the reads were.
//! There is no verdict if the reads in the history cannot be matched to their writes.

pub(super) mod live;

use seedbed_sim::Span;
use seedbed_text::{Text, text};

use crate::history::{History, HistoryEvent, OperationId};
use crate::measures::{Behind, each_read};

use super::story::{between, object, quote_option, quote_update, tell, user};
use super::{Order, Question, Ruling, Terms, Unsupported, Witness};

const NO_READS: &str = "no read has a known age";
const NO_WHOLE_VALUES: &str = "only reads of values that were written whole have a known age";

fn is_too_far(terms: &Terms, behind: &Behind) -> bool {
    terms.versions.is_some_and(|most| behind.versions > most)
        || terms.time.is_some_and(|most| behind.time > most)
}

/// Checks bounded staleness. See the [module](self) documentation.
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let (history, setting) = (question.history, question.setting);
    if setting.order == Order::Session {
        let reason = "the history has no real time, so nobody knows how old a value was";
        return Ok(Ruling::undecided(reason));
    }
    let terms = setting.terms;
    let (mut versions, mut time, mut reads) = (0, Span::ZERO, 0_u64);
    // Track the violating read that ended first, and the number of violating reads.
    let mut first: Option<Behind> = None;
    let mut count = 0_u64;
    let measured = each_read(history, setting, |behind| {
        reads += 1;
        versions = versions.max(behind.versions);
        time = time.max(behind.time);
        if is_too_far(&terms, &behind) {
            count += 1;
            let ended = |it: Behind| history.completed(it.read);
            first = first
                .filter(|before| ended(*before) < ended(behind))
                .or(Some(behind));
        }
    });
    if measured.is_none() {
        let reason = match history.first_repeated_write() {
            Some(write) => super::repeated(history, write),
            None => NO_WHOLE_VALUES.into(),
        };
        return Ok(Ruling::undecided(reason));
    }
    if reads == 0 {
        return Ok(Ruling::undecided(NO_READS));
    }
    if terms.versions.is_none() && terms.time.is_none() {
        return Ok(Ruling::undecided(text!(
            "no bound was given; at worst, reads were {}",
            in_words(versions, time)
        )));
    }
    let mut ruling = Ruling::from_witnesses(
        first.iter().map(|it| stale(history, &terms, it)).collect(),
        0,
    );
    ruling.count(count);
    Ok(ruling)
}

/// Describes how stale a read is, as in `2 versions and 3 ms behind`.
fn in_words(versions: u64, time: Span) -> Text {
    let many = if versions == 1 { "" } else { "s" };
    text!("{versions} version{many} and {time} behind")
}

/// Returns the read that proves an update took effect before a later operation began. Returns
/// `None` if the update's acknowledgement already proves this.
fn proving_read(history: &History, update: OperationId, later: OperationId) -> Option<OperationId> {
    let is_acknowledged = history.operation(update).is_ok()
        && history
            .completed(update)
            .is_some_and(|it| it < history.invoked(later));
    match history.event(history.effective_by(update)?)? {
        HistoryEvent::Complete(read) if read != update && !is_acknowledged => Some(read),
        _ => None,
    }
}

fn stale(history: &History, asked: &Terms, behind: &Behind) -> Witness {
    let read = history.operation(behind.read);
    let newer = behind.passed_by.expect("a stale read was passed by");
    let update = history.operation(newer);
    let shown = match history.source(behind.read) {
        Some(crate::history::Source::Write(write)) => Some(write),
        _ => None,
    };
    let mut operations: Vec<OperationId> = shown.into_iter().chain([newer]).collect();
    operations.extend(shown.and_then(|it| proving_read(history, it, newer)));
    operations.extend(proving_read(history, newer, behind.read));
    operations.sort_unstable();
    operations.push(behind.read);
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    let bound = match (asked.versions, asked.time) {
        (Some(most), _) if behind.versions > most => {
            let many = if most == 1 { "" } else { "s" };
            text!("{most} version{many}")
        }
        (_, most) => most.unwrap_or_default().to_string().into(),
    };
    let more = match behind.versions {
        1 => Text::new(),
        count => text!(", the first of {count} that the read missed,"),
    };
    let effective = read
        .invoked_at
        .as_nanos()
        .saturating_sub(behind.time.as_nanos());
    story.push(text!(
        "{}{more} had taken effect {} before the read began; the limit is {bound}: bounded-staleness is violated.",
        quote_update(update).capital(),
        between(seedbed_sim::Instant::from_nanos(effective), read.invoked_at),
    ));
    let summary = text!(
        "{} read {} and got {}, missing {}: {}",
        user(read),
        object(read),
        quote_option(read.returned()),
        quote_update(update),
        in_words(behind.versions, behind.time),
    );
    let at = read.completed.as_ref().expect("the read has ended").at;
    Witness::new(history, operations, at, summary, story)
}
