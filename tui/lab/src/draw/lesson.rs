//! The parts of a lesson's screen around its picture: a title, one sentence and one row of keys.

use ratatui::layout::Rect;
use seedbed_scenarios::experiment::Change;
use seedbed_sim::Instant;

use super::story::Conclusion;
use crate::actions::{Action, PanelAction, TimeAction};
use crate::canvas::Canvas;
use crate::model::{Lab, Model, Work};
use crate::theme::Tint;
use crate::{layout, text};

/// The label before the answer.
const ANSWER: &str = "Answer  ";

/// Draws the scenario's name, and the place in the lesson. A title may give the answer away, so it
/// comes with the answer.
pub(super) fn draw_title(model: &Model, lab: &Lab, canvas: &mut Canvas<'_>) {
    let mut line = layout::regions(model).header;
    let count = lab.moment_count();
    let now = text::short(lab.view.now.since(Instant::ZERO));
    let place = match lab.current_stop() {
        _ if lab.is_at_start() => format!("seed {}", lab.view.seed),
        _ if lab.outcome.is_none() => now,
        stop => format!(
            "{now} ({} of {count})",
            stop.map_or(0, |it| count.min(it + 1))
        ),
    };
    let left = line.width.saturating_sub(text::width(&place) as u16);
    canvas.button(
        &mut layout::indented(line, left),
        &[(&place, Tint::Dim)],
        Action::Time(TimeAction::GoTo),
    );
    line.width = left.saturating_sub(2);
    canvas.button(&mut line, &[(&lab.card.name, Tint::Accent)], Action::Card);
    if lab.branches.current > 0 {
        let pieces = [
            ("changed: ", Tint::Doubtful),
            (&*lab.branches.current().name, Tint::Strong),
        ];
        canvas.button(&mut line, &pieces, Action::Branches);
    } else if lab.is_at_answer() && text::width(&lab.card.title) <= line.width.into() {
        canvas.button(&mut line, &[(&lab.card.title, Tint::Strong)], Action::Card);
    }
}

pub(super) fn draw_footer(
    model: &Model,
    lab: &Lab,
    (area, keys): (Rect, Rect),
    canvas: &mut Canvas<'_>,
) {
    let progress = model
        .progress_of(Work::Command)
        .map(|it| (format!("… {it}; Esc stops"), Tint::Doubtful));
    let notice = progress.or(model.notice.as_ref().map(|it| (it.text.clone(), it.tint)));
    let lines = notice
        .as_ref()
        .map_or(0, |it| text::wrap(&it.0, area.width.into()).len().min(2));
    let (mut sentence, rest) = layout::split_top(area, area.height - lines as u16);
    // A line that the sentence does not need separates it from the picture.
    let room = usize::from(area.width).saturating_sub(ANSWER.len());
    let written = match lab.script() {
        _ if lab.is_at_start() => None,
        Some(script) if lab.is_at_answer() => Some(&script.answer),
        _ => lab.scene().map(|scene| &scene.stop.caption),
    };
    if written.is_some_and(|words| text::wrap(words, room).len() < sentence.height.into()) {
        sentence = layout::split_top(sentence, 1).1;
    }
    draw_sentence(lab, sentence, canvas);
    if let Some((text, tint)) = notice {
        canvas.paragraph(rest, &text, tint);
    }
    draw_keys(model, lab, keys, canvas);
}

pub(super) fn draw_sentence(lab: &Lab, area: Rect, canvas: &mut Canvas<'_>) {
    let topic = &lab.lesson.topic;
    let stop = lab.current_stop().and_then(|it| lab.lesson.stops.get(it));
    let origin = lab.branches.current().origin.as_ref();
    let is_typed = origin.is_some_and(|it| matches!(it.change, Change::Operation { .. }));
    if lab.lesson.effects.is_some() && lab.lesson.visited.is_none() && !is_typed {
        Conclusion::of(lab).draw_phrases(area, canvas);
    } else if lab.is_at_answer() {
        canvas.text(area, 0, ANSWER, Tint::Accent);
        let area = layout::indented(area, ANSWER.len() as u16);
        match lab.script() {
            Some(script) => canvas.paragraph(area, &script.answer, Tint::Strong),
            None => Conclusion::of(lab).draw_phrases(area, canvas),
        }
    } else if let Some(stop) = stop.filter(|_| !lab.is_at_start()) {
        let tint = if stop.is_incident {
            Tint::Bad
        } else {
            Tint::Plain
        };
        match lab.scene() {
            Some(_) => canvas.paragraph(area, &stop.caption, tint),
            None => canvas.paragraph(
                area,
                &format!("{}.", text::with_short_times(&stop.caption)),
                tint,
            ),
        }
    } else {
        let situation = topic
            .lesson
            .situation
            .as_ref()
            .filter(|_| lab.branches.current == 0);
        let height = |text: &str| text::wrap(text, area.width.into()).len() as u16;
        let room = area.height.saturating_sub(height(&topic.question));
        let (top, rest) = layout::split_top(area, situation.map_or(0, |it| height(it).min(room)));
        canvas.paragraph(top, situation.map_or("", |it| it), Tint::Plain);
        canvas.paragraph(rest, &topic.question, Tint::Accent);
    }
}

/// Draws the keys for the next steps on the left, and those that always apply on the right.
fn draw_keys(model: &Model, lab: &Lab, line: Rect, canvas: &mut Canvas<'_>) {
    let draw = |mut line: Rect, keys: &[(Action, String)], canvas: &mut Canvas<'_>| {
        for (action, words) in keys {
            let words = format!(" {words}");
            if text::width(&words) < line.width.into() {
                canvas.button(
                    &mut line,
                    &[(&action.key_name(), Tint::Strong), (&words, Tint::Dim)],
                    *action,
                );
            }
        }
    };
    let fixed = [
        (Action::Panel(PanelAction::LESSON), "panels"),
        (Action::Help, "help"),
        (Action::Leave, "leave"),
    ];
    let width = fixed.iter().map(|it| it.1.len() as u16 + 4).sum::<u16>() - 2;
    let right = layout::indented(line, line.width - width);
    draw(right, &fixed.map(|it| (it.0, it.1.to_owned())), canvas);

    let is_over = lab.is_at_answer();
    let has_keys = lab.lesson.has_keys;
    let keys = [
        (
            !is_over,
            Action::Time(TimeAction::NextAnomaly),
            if lab.is_at_start() { "show me" } else { "next" },
        ),
        (
            !lab.is_at_start(),
            Action::Time(TimeAction::PreviousAnomaly),
            "back",
        ),
        (lab.incidents_passed() > 0, Action::Why, "why"),
        (lab.branches.current > 0, Action::Undo, "undo"),
        (
            has_keys && (is_over || lab.branches.current > 0),
            Action::Operation,
            "type put, get or delete",
        ),
    ];
    let mut keys = Vec::from_iter(
        keys.iter()
            .filter(|it| it.0)
            .map(|it| (it.1, it.2.to_owned())),
    );
    let other_picture = if lab.lesson.prefers_messages {
        "values"
    } else {
        "messages"
    };
    let switch = (Action::Panel(PanelAction::Beside), other_picture.to_owned());
    let line = Rect {
        width: line.width - width - 2,
        ..line
    };
    if let Some((number, it)) = model
        .open_suggestions()
        .first()
        .filter(|_| is_over && !has_keys)
    {
        let taken = keys.iter().map(|it| it.1.len() + 4).sum::<usize>();
        let fits = taken + text::width(&it.title) + 2 <= line.width.into();
        keys.push((
            Action::Suggestion(*number),
            if fits {
                it.title.clone()
            } else {
                "try a change".to_owned()
            },
        ));
    }
    keys.extend(lab.has_values().then_some(switch));
    draw(line, &keys, canvas);
}
