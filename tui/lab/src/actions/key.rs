//! Keys and their names.

use std::fmt;

/// A key press. The type does not depend on any terminal library, so a web page can also send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    /// A character as it was typed. Upper-case and lower-case letters are distinct.
    Char(char),
    /// A character typed while holding the Control key.
    Ctrl(char),
    /// The Enter key.
    Enter,
    /// The Escape key.
    Esc,
    /// The Tab key.
    Tab,
    /// The Tab key pressed with Shift.
    BackTab,
    /// The Backspace key.
    Backspace,
    /// The Up arrow key.
    Up,
    /// The Down arrow key.
    Down,
    /// The Left arrow key.
    Left,
    /// The Right arrow key.
    Right,
    /// The Home key.
    Home,
    /// The End key.
    End,
    /// The Page Up key.
    PageUp,
    /// The Page Down key.
    PageDown,
}

impl From<char> for Key {
    /// Returns the key that a character represents in `--keys` and in links.
    fn from(character: char) -> Self {
        match character {
            '\n' | '⏎' => Self::Enter,
            '\t' => Self::Tab,
            '\u{1b}' | '⎋' => Self::Esc,
            '⌫' => Self::Backspace,
            '↑' => Self::Up,
            '↓' => Self::Down,
            '←' => Self::Left,
            '→' => Self::Right,
            other => Self::Char(other),
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self {
            Self::Char(' ') => "space",
            Self::Char(c) => return write!(f, "{c}"),
            Self::Ctrl(c) => return write!(f, "ctrl-{c}"),
            Self::Enter => "enter",
            Self::Esc => "esc",
            Self::Tab => "tab",
            Self::BackTab => "shift-tab",
            Self::Backspace => "backspace",
            Self::Up => "↑",
            Self::Down => "↓",
            Self::Left => "←",
            Self::Right => "→",
            Self::Home => "home",
            Self::End => "end",
            Self::PageUp => "page up",
            Self::PageDown => "page down",
        };
        f.write_str(name)
    }
}
