//! The pages that explain an anomaly and list the causes and effects of an event.

use seedbed_view::view::{CausalityView, ExplanationView, LogLine, StatementView};

use super::{Document, card};
use crate::model::{Command, Lab, Model, Work};
use crate::theme::Tint;

pub(super) fn write(model: &Model, lab: &Lab, document: &mut Document) {
    let Some(incident) = lab.incidents().get(lab.incident) else {
        return;
    };
    let status = model
        .progress_of(Work::Explanation)
        .unwrap_or("a digit goes to its event");
    document.title = format!("Why: {} at {} · {status}", incident.title, incident.at);
    document.hanging(("!  ", Tint::Bad), &incident.summary, Tint::Bad);
    let Some(explanation) = lab
        .explanation
        .as_ref()
        .filter(|it| it.incident == lab.incident)
    else {
        return;
    };
    let [(heading, cause), rest @ ..] = explanation_parts(&explanation.view);
    write_statements(heading, cause, document);
    let suggestions = model.open_suggestions();
    if !suggestions.is_empty() {
        document.heading("Try next");
        card::write_suggestions(&suggestions, document);
    }
    for (heading, statements) in rest {
        write_statements(heading, statements, document);
    }
    if !incident.guarantees.is_empty() {
        document.heading("Violates");
        document.hanging(
            ("   ", Tint::Plain),
            &incident.labels().join(", "),
            Tint::Plain,
        );
    }
}

/// Returns the parts of an explanation with their headings, starting with the cause.
pub fn explanation_parts(explanation: &ExplanationView) -> [(&str, &[StatementView]); 4] {
    [
        ("Cause", &explanation.cause),
        ("How it happened", &explanation.story),
        (
            "What if (each was run, at this seed only)",
            &explanation.counterfactuals,
        ),
        ("The smallest run that shows it", &explanation.minimal),
    ]
}

fn write_statements(heading: &str, statements: &[StatementView], document: &mut Document) {
    if !statements.is_empty() {
        document.heading(heading);
    }
    for statement in statements {
        let text = &statement.text;
        let Some(event) = statement.event else {
            document.hanging(("·  ", Tint::Dim), text, Tint::Plain);
            continue;
        };
        let digit = document.next_digit();
        document.link(
            &digit,
            text,
            Tint::Plain,
            Command::ShowEvent(event, text.to_string()),
        );
    }
}

/// Writes the page for an event. The link to the event itself directly follows the links to its
/// causes.
pub(super) fn write_event(causality: &CausalityView, document: &mut Document) {
    let event = &causality.event;
    document.title = format!(
        "Event {} · open a cause or an effect to follow it",
        event.event
    );
    write_related(
        "Caused by",
        &causality.causes,
        "Nothing: it came from outside.",
        document,
    );
    document.heading("This event (open it to go there)");
    let (text, contents) = event.text.split_once('\n').unwrap_or((&event.text, ""));
    document.link(
        "",
        &format!("{}: {text}", event.at),
        Tint::Accent,
        Command::ShowEvent(event.event, text.to_owned()),
    );
    for line in contents.lines() {
        let indent = " ".repeat(5 + line.len() - line.trim_start().len());
        document.hanging((&indent, Tint::Dim), line.trim_start(), Tint::Plain);
    }
    if let Some([request, outcome]) = &causality.operation {
        document.hanging(("   request  ", Tint::Dim), request, Tint::Plain);
        document.hanging(("   outcome  ", Tint::Dim), outcome, Tint::Plain);
    }
    write_related("Leads to", &causality.effects, "Nothing.", document);
}

fn write_related(heading: &str, events: &[LogLine], if_none: &str, document: &mut Document) {
    document.heading(heading);
    if events.is_empty() {
        document.hanging(("   ", Tint::Dim), if_none, Tint::Dim);
    }
    for line in events {
        document.link(
            "",
            &event_text(line),
            Tint::Plain,
            Command::Inspect(line.event),
        );
    }
}

fn event_text(line: &LogLine) -> String {
    format!("{}: {}", line.at, line.text)
}
