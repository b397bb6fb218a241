//! A scenario's card, which describes its lesson, suggested changes and expectations.

use super::Document;
use crate::actions::Action;
use crate::model::{Command, Entry, Model, Suggestion};
use crate::theme::Tint;

/// Writes the card of the open run, or of the scenario that is selected in the catalog.
pub fn write(model: &Model, document: &mut Document) {
    let Some(card) = model.card() else {
        return;
    };
    document.title.clone_from(&card.name);
    document.heading(&card.title);
    document.paragraph(&card.chapter, Tint::Dim);
    document.paragraph(&card.teaches, Tint::Plain);
    write_try_next(card, &model.open_suggestions(), document);
    if !card.expectations.is_empty() {
        document.heading("As written, the scenario expects");
    }
    let outcome = model.lab.as_ref().and_then(|lab| lab.outcome.as_ref());
    let judged = outcome.map_or(&[][..], |it| &it.expectations);
    for expected in &card.expectations {
        // Avoid ✓ and ✗ here, because the absence of an expected violation is not a failure.
        let (glyph, tint, remark) = match judged
            .iter()
            .find(|it| it.text == *expected)
            .and_then(|it| it.met)
        {
            Some(true) => ("=  ", Tint::Dim, ", as in this run"),
            Some(false) => ("≠  ", Tint::Doubtful, ", unlike in this run"),
            None => ("·  ", Tint::Dim, ""),
        };
        document.hanging((glyph, tint), &format!("{expected}{remark}"), Tint::Plain);
    }
}

/// Writes a card in at most `room` lines. The lesson is shortened so that the suggestions are
/// always visible.
pub(crate) fn write_short(card: &Entry, room: usize, document: &mut Document) {
    document.paragraph(&card.teaches, Tint::Plain);
    document.shorten(room.saturating_sub(card.suggestions.len() + 2));
    let suggestions: Vec<_> = (0..=u8::MAX).zip(&card.suggestions).collect();
    write_try_next(card, &suggestions, document);
    document.shorten(room);
}

fn write_try_next(card: &Entry, suggestions: &[(u8, &Suggestion)], document: &mut Document) {
    // Omit the advice if any suggestion is already in effect, because the advice might recommend
    // that suggestion.
    let advice = if suggestions.len() == card.suggestions.len() {
        card.try_next.as_str()
    } else {
        ""
    };
    if !advice.is_empty() || !suggestions.is_empty() {
        document.heading("Try next");
        write_suggestions(suggestions, document);
        document.paragraph(advice, Tint::Plain);
    }
}

pub(super) fn write_suggestions(suggestions: &[(u8, &Suggestion)], document: &mut Document) {
    for &(number, suggestion) in suggestions {
        let action = Action::Suggestion(number);
        document.link(
            &action.key_name(),
            &suggestion.title,
            Tint::Plain,
            Command::Do(action),
        );
    }
}
