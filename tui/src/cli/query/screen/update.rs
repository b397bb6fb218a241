//! Changes the model in response to input.

use seedbed_query::Language;

use super::command::Command;
use super::editor::Motion;
use super::input::Input;
use super::layout::{Layout, text_area};
use super::model::{Model, Panel, Status};
use super::panels;

/// The size limit of the editor's text, which is laid out again after every key.
const TEXT_BYTES_MAX: usize = 100_000;

/// The number of columns by which ← and → scroll.
const SCROLL_COLUMNS: isize = 8;

/// Work that the caller of [`update`] must do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Run,
    Leave,
}

pub(super) fn update(model: &mut Model, input: Input) -> Option<Effect> {
    if matches!(model.status, Status::Notice(_)) {
        model.status = Status::Idle;
    }
    let is_in_editor = model.is_editing && !model.shows_help;
    let is_typing = is_in_editor && !model.editor.is_untouched();
    match input {
        Input::Leave => return Some(Effect::Leave),
        Input::DeleteOrLeave if !is_typing => return Some(Effect::Leave),
        Input::Interrupt if model.editor.text().is_empty() => return Some(Effect::Leave),
        Input::Help => model.shows_help ^= true,
        Input::Insert(text) if text == "?" && !is_typing => model.shows_help ^= true,
        Input::Page(pages) => scroll(model, |height| (pages * height, 0)),
        Input::Move(motion) if !is_in_editor => scroll(model, |_| distance(motion)),
        _ if model.shows_help => model.shows_help = false,
        Input::Enlarge => model.is_enlarged ^= true,
        Input::NextLanguage => {
            let current = Language::ALL
                .iter()
                .position(|it| Some(*it) == model.language);
            model.language = Language::ALL.get(current.map_or(0, |it| it + 1)).copied();
        }
        Input::Focus(_) if model.is_editing => model.is_editing = false,
        Input::Focus(steps) => {
            let index = (model.panel as isize + steps).rem_euclid(Panel::TABS.len() as isize);
            model.panel = Panel::TABS[index as usize];
        }
        Input::Run if is_in_editor => match Command::parse(model.editor.text()) {
            Some(Command::Leave) => return Some(Effect::Leave),
            Some(Command::Help) => {
                edit(model, Input::Interrupt);
                model.shows_help = true;
            }
            _ => return Some(Effect::Run),
        },
        other => edit(model, other),
    }
    None
}

/// Gives the focus to the editor, and applies the input if it is one of the editor's.
fn edit(model: &mut Model, input: Input) {
    model.is_editing = true;
    let width = Layout::editor_width(model);
    let before = model.editor.text().to_owned();
    let editor = &mut model.editor;
    match input {
        Input::Insert(text) if before.len() + text.len() > TEXT_BYTES_MAX => {
            let notice = "The editor holds at most 100 kB. Use --file for a longer script.";
            model.status = Status::Notice(notice.to_owned());
        }
        Input::Insert(text) => editor.insert(&text),
        Input::Move(motion) => editor.go(motion, width),
        Input::Delete(motion) => editor.delete(motion, width),
        Input::DeleteOrLeave => editor.delete(Motion::Right, width),
        Input::Interrupt => editor.clear(),
        _ => {}
    }
    if model.editor.text() != before && model.error_span().is_some() {
        model.status = Status::Idle;
    }
}

/// Returns the lines and columns by which a cursor key scrolls.
fn distance(motion: Motion) -> (isize, isize) {
    match motion {
        Motion::Up => (-1, 0),
        Motion::Down => (1, 0),
        Motion::Left | Motion::WordLeft => (0, -SCROLL_COLUMNS),
        Motion::Right | Motion::WordRight => (0, SCROLL_COLUMNS),
        Motion::LineStart => (isize::MIN, isize::MIN),
        Motion::LineEnd => (isize::MAX, 0),
    }
}

/// Scrolls the current panel. `distance` receives the number of lines in a page.
fn scroll(model: &mut Model, distance: impl Fn(isize) -> (isize, isize)) {
    let panel = if model.shows_help {
        Panel::Help
    } else {
        model.panel
    };
    let layout = Layout::of(model);
    let Some(&(_, frame)) = layout.panels.iter().find(|(shown, _)| *shown == panel) else {
        return;
    };
    let area = text_area(frame);
    let page = panels::page(model, panel, area);
    let (lines, columns) = distance(page.visible_lines(area).max(1) as isize);
    let mut scroll = page.limit(model.scrolls[panel as usize], area);
    scroll.lines = scroll.lines.saturating_add_signed(lines);
    scroll.columns = scroll.columns.saturating_add_signed(columns);
    model.scrolls[panel as usize] = page.limit(scroll, area);
}
