//! A set that only grows: its final contents, and the time that its elements take to spread.

use seedbed_ordered::SortedMap;
use seedbed_sim::Span;
use seedbed_text::text;

use super::{end, finals, first_of, node, requiring_finals, up_to_finals, witness};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{Function, History, Operation, Value};

/// An element that a client tried to add.
struct Element<'a> {
    insertion: &'a Operation,
    /// The first operation to end that shows the element: its acknowledged insertion, or a read.
    known_by: Option<&'a Operation>,
    /// The last read to begin that lacks the element.
    last_absent: Option<&'a Operation>,
}

/// The elements of a history.
#[derive(Default)]
struct Elements<'a> {
    by_value: SortedMap<&'a Value, Element<'a>>,
    /// The first read of an element that nobody had begun to add, or whose insertion failed.
    unexpected: Option<(&'a Operation, &'a Value)>,
}

impl<'a> Elements<'a> {
    fn of(history: &'a History) -> Self {
        let mut all = Self::default();
        for insertion in up_to_finals(history).filter(|it| !it.is_fail()) {
            if let Function::Insert(value) = &insertion.function {
                let element = all.by_value.entry(value).or_insert(Element {
                    insertion,
                    known_by: None,
                    last_absent: None,
                });
                element.show(insertion);
            }
        }
        for read in up_to_finals(history) {
            if let Some(values) = read.returned().and_then(Value::as_list) {
                all.add_read(read, values);
            }
        }
        all
    }

    fn add_read(&mut self, read: &'a Operation, values: &'a [Value]) {
        let mut values = Vec::from_iter(values);
        values.sort_unstable();
        values.dedup();
        let mut values = values.into_iter().peekable();
        for (value, element) in &mut self.by_value {
            while let Some(other) = values.next_if(|it| it < value) {
                self.unexpected.get_or_insert((read, other));
            }
            match values.next_if_eq(value) {
                Some(_) if end(read) < element.insertion.invoked_at => {
                    self.unexpected.get_or_insert((read, value));
                }
                Some(_) => element.show(read),
                None => element.last_absent = Some(read),
            }
        }
        if let Some(other) = values.next() {
            self.unexpected.get_or_insert((read, other));
        }
    }
}

impl<'a> Element<'a> {
    fn show(&mut self, by: &'a Operation) {
        if by.is_ok() && self.known_by.is_none_or(|it| end(by) < end(it)) {
            self.known_by = Some(by);
        }
    }

    /// Returns the operation that showed the element and a final read that lacks it, if it is lost.
    fn loss(&self) -> Option<[&'a Operation; 2]> {
        let (known_by, read) = (self.known_by?, self.last_absent?);
        (&*read.load == super::FINAL).then_some([known_by, read])
    }
}

pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let elements = Elements::of(history);
    if let Some((read, value)) = elements.unexpected {
        let witness = if let Some(Element { insertion, .. }) = elements.by_value.get(value) {
            let summary = text!("{} returned {value} before it was added", node(read));
            let conclusion = text!("The read ended before any client asked to add {value}.");
            witness(history, &[read, insertion], summary, &conclusion)
        } else {
            let summary = text!("{} returned {value}, which was never added", node(read));
            let conclusion = text!("No client added {value}, or its request failed.");
            witness(history, &[read], summary, &conclusion)
        };
        return Ok(Ruling::from_witnesses(vec![witness], 0));
    }
    let lost = elements.by_value.iter();
    let lost = lost.filter_map(|(value, element)| Some((value, element, element.loss()?)));
    let ruling = first_of(lost, |(value, element, [known_by, read])| {
        let values = finals(history).filter_map(|it| Some((it, it.returned()?.as_list()?)));
        let lacking = values.filter(|(_, all)| !all.contains(value));
        let nodes = Vec::from_iter(lacking.map(|(it, _)| node(it))).join(", ");
        let summary = text!("{value} is missing from {nodes} at the end");
        let conclusion = text!(
            "The faults had ended and the cluster had rested, but {} still lacked {value}.",
            node(read)
        );
        let shown = [element.insertion, known_by, read];
        witness(history, &shown, summary, &conclusion)
    });
    Ok(requiring_finals(history, ruling))
}

/// Returns, in ascending order, the time from when each element was known to exist until the start
/// of the last read that lacked it. Lost elements are left out.
pub(crate) fn stable_latencies(history: &History) -> Vec<Span> {
    let latency = |element: &Element<'_>| {
        let known_at = end(element.known_by.filter(|_| element.loss().is_none())?);
        let absent_at = element.last_absent.map_or(known_at, |it| it.invoked_at);
        Some(absent_at.max(known_at).since(known_at))
    };
    let elements = Elements::of(history);
    let mut latencies = Vec::from_iter(elements.by_value.values().filter_map(latency));
    latencies.sort_unstable();
    latencies
}
