//! Writes the answer to a command as plain lines, for pipes, screen readers and the book.

use std::fmt::Write;

use seedbed_text::layout::pad;
use seedbed_text::visible;
use seedbed_view::view::ticks::short;

use crate::view::{Picture, PlayView, Turn};

/// The width of the commands' column.
const COMMAND_COLUMNS: usize = 22;

/// A command, and the screen after it.
pub struct Answer {
    pub(crate) command: String,
    /// Whether the command was a move, whose result is that of the view's last turn.
    pub(crate) is_move: bool,
    pub(crate) view: PlayView,
}

impl Answer {
    /// Returns the command with its result, and the messages that are then on their way.
    pub fn transcript(&self) -> String {
        let Self {
            command,
            is_move,
            view,
        } = self;
        let mut text = String::new();
        let mut line = |line: String| _ = writeln!(text, "{}", visible::line(line.trim_end()));
        let row = |turn: &Turn| format!("{} {}", pad(&turn.command, COMMAND_COLUMNS), turn.result);
        match view.turns.last().filter(|_| *is_move) {
            Some(turn) => line(row(turn)),
            None => line(command.clone()),
        }
        if let (Picture::Cluster(picture), true) = (view.picture(usize::MAX), is_move) {
            for message in &picture.scene.messages {
                let wait = message
                    .arrives_at
                    .map(|at| short(at.since(picture.scene.now)));
                let wait = wait.map_or("held".to_owned(), |wait| format!("arrives in {wait}"));
                let number = message.number.unwrap_or_default();
                line(format!(
                    "  [{number}] {}  {}  {wait}",
                    message.route, message.label.text
                ));
            }
        }
        view.note
            .lines
            .iter()
            .for_each(|note| line(format!("  {note}")));
        let attack = view.turns.iter().filter(|_| view.note.is_attack);
        attack.for_each(|turn| line(format!("    {}", row(turn))));
        text
    }
}
