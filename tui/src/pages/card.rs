//! A scenario's card: what it teaches, what to try next, and what it expects.

use super::Document;
use crate::actions::Action;
use crate::model::{Command, Entry, Model};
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
    write_try_next(card, document);
    if !card.expectations.is_empty() {
        document.heading("As written, the scenario expects");
    }
    let outcome = model.lab.as_ref().and_then(|lab| lab.outcome.as_ref());
    let judged = outcome.map_or(&[][..], |it| &it.expectations);
    for expected in &card.expectations {
        // No ✓ or ✗ here: an expected violation that is gone is no failure.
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

/// Writes a card in at most `room` lines. The lesson is shortened so that the suggestions always show.
pub fn write_short(card: &Entry, room: usize, document: &mut Document) {
    document.paragraph(&card.teaches, Tint::Plain);
    document.shorten(room.saturating_sub(card.suggestions.len() + 2));
    write_try_next(card, document);
    document.shorten(room);
}

fn write_try_next(card: &Entry, document: &mut Document) {
    if !card.try_next.is_empty() || !card.suggestions.is_empty() {
        document.heading("Try next");
        write_suggestions(card, document);
        document.paragraph(&card.try_next, Tint::Plain);
    }
}

pub(super) fn write_suggestions(card: &Entry, document: &mut Document) {
    for (number, suggestion) in (0..=u8::MAX).zip(&card.suggestions) {
        let action = Action::Suggestion(number);
        document.link(
            &action.key_name(),
            &suggestion.title,
            Tint::Plain,
            Command::Do(action),
        );
    }
}
