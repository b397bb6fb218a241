//! The keys, their meanings and their help.

use crossterm::event::{Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};

use super::editor::Motion;
use seedbed_lab::actions::Key;

/// The meaning of a key or of pasted text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Input {
    Insert(String),
    Move(Motion),
    Delete(Motion),
    /// Scrolls by this many pages.
    Page(isize),
    /// Moves the focus by this many panels.
    Focus(isize),
    Run,
    Enlarge,
    NextLanguage,
    Help,
    Escape,
    Interrupt,
    DeleteOrLeave,
    Leave,
}

/// The keys and their effects, for the help page.
pub(super) const KEYS: &[(&str, &str)] = &[
    ("enter", "run the text; separate statements with semicolons"),
    ("ctrl-l", "choose the language, which is otherwise detected"),
    ("ctrl-j, alt-enter", "insert a line break"),
    (
        "↑ ↓",
        "show earlier and later queries, or move by rows while editing",
    ),
    ("← →", "start to edit a query, and move by characters"),
    ("ctrl-← ctrl-→", "move by words; also alt-b and alt-f"),
    ("home, end", "move within the line; also ctrl-a and ctrl-e"),
    (
        "ctrl-w",
        "delete the word before the cursor; alt-d deletes the next",
    ),
    (
        "ctrl-u, ctrl-k",
        "delete to the start or the end of the line",
    ),
    (
        "tab, shift-tab",
        "go to another panel, which the arrow keys then scroll",
    ),
    (
        "page up, page down",
        "scroll the current panel, also while editing",
    ),
    (
        "ctrl-f",
        "on a large screen, switch between all panels and one",
    ),
    ("esc", "stop a statement, or return to the editor"),
    (
        "ctrl-c",
        "stop a statement or clear the editor; leave if it is empty",
    ),
    ("f1", "show this page; ? does too, unless you are editing"),
    ("ctrl-q", "leave; ctrl-d does too, unless you are editing"),
];

impl Input {
    pub(super) fn from_event(event: Event) -> Option<Self> {
        match event {
            Event::Key(key) if key.kind != KeyEventKind::Release => Self::from_key(key),
            Event::Paste(text) => Some(Self::Insert(text)),
            _ => None,
        }
    }

    /// Translates a character of `--keys`.
    pub(super) fn from_char(character: char) -> Option<Self> {
        Self::from_key(match Key::from(character) {
            Key::Enter => KeyCode::Enter.into(),
            Key::Tab | Key::Char('⇥') => KeyCode::Tab.into(),
            Key::Esc => KeyCode::Esc.into(),
            Key::Backspace => KeyCode::Backspace.into(),
            Key::Up => KeyCode::Up.into(),
            Key::Down => KeyCode::Down.into(),
            Key::Left => KeyCode::Left.into(),
            Key::Right => KeyCode::Right.into(),
            _ => KeyCode::Char(character).into(),
        })
    }

    fn from_key(key: KeyEvent) -> Option<Self> {
        use Motion::{Down, Left, LineEnd, LineStart, Right, Up, WordLeft, WordRight};
        let is_modified = !key.modifiers.is_empty();
        let by_word = key
            .modifiers
            .intersects(KeyModifiers::CONTROL | KeyModifiers::ALT);
        let (left, right) = if by_word {
            (WordLeft, WordRight)
        } else {
            (Left, Right)
        };
        Some(match key.code {
            // Windows reports AltGr as Ctrl+Alt, which types a character.
            KeyCode::Char(letter) if key.modifiers == KeyModifiers::CONTROL => match letter {
                'a' => Self::Move(LineStart),
                'c' => Self::Interrupt,
                'd' => Self::DeleteOrLeave,
                'e' => Self::Move(LineEnd),
                'f' => Self::Enlarge,
                'h' => Self::Delete(Left),
                'j' => Self::Insert("\n".to_owned()),
                'k' => Self::Delete(LineEnd),
                'l' => Self::NextLanguage,
                'q' => Self::Leave,
                'u' => Self::Delete(LineStart),
                'w' => Self::Delete(WordLeft),
                _ => return None,
            },
            KeyCode::Char(letter) if key.modifiers == KeyModifiers::ALT => match letter {
                'b' => Self::Move(WordLeft),
                'd' => Self::Delete(WordRight),
                'f' => Self::Move(WordRight),
                _ => return None,
            },
            KeyCode::Char(character) => Self::Insert(character.into()),
            KeyCode::Enter if is_modified => Self::Insert("\n".to_owned()),
            KeyCode::Enter => Self::Run,
            KeyCode::Backspace => Self::Delete(left),
            KeyCode::Delete => Self::Delete(right),
            KeyCode::Left => Self::Move(left),
            KeyCode::Right => Self::Move(right),
            KeyCode::Up => Self::Move(Up),
            KeyCode::Down => Self::Move(Down),
            KeyCode::Home => Self::Move(LineStart),
            KeyCode::End => Self::Move(LineEnd),
            KeyCode::PageUp => Self::Page(-1),
            KeyCode::PageDown => Self::Page(1),
            KeyCode::Tab => Self::Focus(1),
            KeyCode::BackTab => Self::Focus(-1),
            KeyCode::F(1) => Self::Help,
            KeyCode::Esc => Self::Escape,
            _ => return None,
        })
    }
}
