//! A counter, whose final value must be the sum of the acknowledged additions and of any subset of
//! the additions with an unknown outcome.

use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use super::{end, finals, first_of, node, requiring_finals, up_to_finals, witness};
use crate::checkers::{Finding, Question, Ruling, Unsupported};
use crate::history::{Function, History, Operation};

/// The most ranges of legal values. Small amounts merge into a few ranges.
const RANGES_MAX: usize = 4_096;

/// The number of latest additions that a story lists.
const SHOWN_MAX: usize = 6;

pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let additions: Vec<(&Operation, i128)> = up_to_finals(history)
        .filter_map(|operation| match operation.function {
            Function::Add(amount) if !operation.is_fail() => Some((operation, amount.into())),
            _ => None,
        })
        .collect();
    let acknowledged = || additions.iter().filter(|(it, _)| it.is_ok());
    let sum: i128 = acknowledged().map(|(_, amount)| amount).sum();
    let mut legal = vec![(sum, sum)];
    for &(_, amount) in additions.iter().filter(|(it, _)| !it.is_ok()) {
        legal = with_optional(legal, amount);
        if legal.len() > RANGES_MAX {
            return Ok(Ruling::undecided(
                "too many additions have an unknown outcome",
            ));
        }
    }
    let is_legal = |value: i128| legal.iter().any(|it| (it.0..=it.1).contains(&value));
    let reads = finals(history).filter_map(|it| Some((it, it.returned()?.as_int()?)));
    let wrong = reads.filter(|(_, value)| !is_legal((*value).into()));
    let ruling = first_of(wrong, |(read, value)| {
        let sure = acknowledged().count();
        let unsure = match additions.len() - sure {
            0 => Text::new(),
            count => text!(
                " No choice among {} with an unknown outcome explains the difference.",
                counted(count, "addition")
            ),
        };
        let conclusion = text!(
            "After {}, the counter should be {sum}.{unsure}",
            counted(sure, "acknowledged addition")
        );
        let listed = additions.iter().rev().take(SHOWN_MAX);
        let shown = Vec::from_iter(listed.map(|(it, _)| *it).chain([read]));
        let summary = text!("{} ends with {value} instead of {sum}", node(read));
        witness(history, &shown, summary, &conclusion)
    });
    if ruling.finding != Finding::Holds {
        return Ok(ruling);
    }
    Ok(requiring_finals(
        history,
        impossible_reads(history, &additions),
    ))
}

/// Finds the reads outside the range of what the additions that had begun can add up to.
fn impossible_reads(history: &History, additions: &[(&Operation, i128)]) -> Ruling {
    // The lowest and the highest sum of any of the first 0, 1, 2, … additions.
    let mut ranges = vec![(0, 0)];
    for &(_, amount) in additions {
        let (low, high) = ranges[ranges.len() - 1];
        ranges.push((low + amount.min(0), high + amount.max(0)));
    }
    let wrong = up_to_finals(history).filter_map(|read| {
        let value = i128::from(read.returned()?.as_int()?);
        let begun = additions.partition_point(|(addition, _)| addition.invoked_at <= end(read));
        let (low, high) = ranges[begun];
        (!(low..=high).contains(&value)).then_some((read, value, low, high))
    });
    first_of(wrong, |(read, value, low, high)| {
        let summary = text!(
            "{} returned {value}, which no additions explain",
            node(read)
        );
        let conclusion = text!("The additions that had begun allow only {low} to {high}.");
        witness(history, &[read], summary, &conclusion)
    })
}

/// Returns the inclusive ranges of the values that result if `amount` may or may not be added.
fn with_optional(mut ranges: Vec<(i128, i128)>, amount: i128) -> Vec<(i128, i128)> {
    let shifted = Vec::from_iter(ranges.iter().map(|it| (it.0 + amount, it.1 + amount)));
    ranges.extend(shifted);
    ranges.sort_unstable();
    ranges.dedup_by(|next, kept| {
        let touches = next.0 <= kept.1 + 1;
        if touches {
            kept.1 = kept.1.max(next.1);
        }
        touches
    });
    ranges
}
