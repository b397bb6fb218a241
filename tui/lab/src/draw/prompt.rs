//! The prompt of a playground, which takes the place of a lesson's sentence and keys.

use ratatui::layout::Rect;
use seedbed_store::playground::HELP;

use crate::actions::Action;
use crate::canvas::Canvas;
use crate::model::{Model, Prompt};
use crate::theme::Tint;
use crate::{layout, text};

pub(super) fn draw(
    model: &Model,
    prompt: &Prompt,
    area: Rect,
    mut keys: Rect,
    canvas: &mut Canvas<'_>,
) {
    let (line, below) = layout::split_top(layout::split_top(area, 1).1, 1);
    // The end of a long line stays visible.
    let mut typed = &*prompt.text;
    while text::width(typed) + 4 > line.width.into() {
        typed = &typed[typed.chars().next().map_or(0, char::len_utf8)..];
    }
    let pieces = [
        ("> ".to_owned(), Tint::Accent),
        (format!("{typed}_"), Tint::Strong),
    ];
    canvas.put(line, 0, &canvas.theme.line(pieces));
    match &model.notice {
        Some(notice) => canvas.paragraph(below, &notice.text, notice.tint),
        None => {
            // A command is not split across two lines.
            let forms = HELP.map(|form| form.replace(' ', "\u{a0}")).join("; ");
            let forms = forms + ". Each row is padded to 1,000 bytes.";
            let lines = text::wrap(&forms, below.width.into()).join("\n");
            canvas.paragraph(below, &lines.replace('\u{a0}', " "), Tint::Dim);
        }
    }
    for (key, words, action) in [
        ("enter", " run", Action::Confirm),
        ("ctrl-u", " erase", Action::EraseAll),
        ("↑", " rewind", Action::Move(-1)),
        ("↓", " forward", Action::Move(1)),
        ("←", "", Action::Vary(-1)),
        ("→", " scroll", Action::Vary(1)),
        ("esc", " the lesson", Action::Back),
    ] {
        canvas.button(
            &mut keys,
            &[(key, Tint::Strong), (words, Tint::Dim)],
            action,
        );
    }
}
