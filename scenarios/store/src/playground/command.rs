//! Parses a typed line.

use std::fmt;

use seedbed_storage::EngineKind;
use seedbed_text::layout::fit;
use seedbed_text::near::nearest;

use super::STEPS_MAX;
use super::engine::{KINDS, WORD_BYTES_MAX};

/// The form of each command. Several in one line are separated by semicolons.
pub const HELP: [&str; 10] = [
    "put KEY VALUE",
    "get KEY",
    "delete KEY",
    "scan FROM TO",
    "fill N",
    "flush",
    "compact",
    "crash",
    "beside ENGINE",
    "clear",
];

/// A command for an engine.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "`HELP` has the form of each")]
pub enum Command {
    Put {
        key: String,
        value: String,
    },
    Get {
        key: String,
    },
    Delete {
        key: String,
    },
    /// Reads the keys from one to another, both included.
    Scan {
        from: String,
        to: Option<String>,
    },
    Flush,
    Compact,
    Crash,
}

/// A part of a line.
pub(super) enum Request {
    Command(Command),
    Fill(usize),
    /// Adds a second engine, or removes it.
    Beside(Option<EngineKind>),
    Clear,
}

pub(super) fn parse(line: &str) -> Result<Vec<Request>, String> {
    let mut requests = Vec::new();
    for part in line.split(';') {
        if let [verb, arguments @ ..] = &Vec::from_iter(part.split_whitespace())[..] {
            requests.push(parse_one(&verb.to_lowercase(), arguments)?);
        }
    }
    Ok(requests)
}

fn parse_one(verb: &str, arguments: &[&str]) -> Result<Request, String> {
    let word = |index: usize| arguments.get(index).map(ToString::to_string);
    let key = word(0).unwrap_or_default();
    let command = match (verb, arguments) {
        ("put", [_, value]) => Command::Put {
            key,
            value: value.to_string(),
        },
        ("get", [_]) => Command::Get { key },
        ("delete", [_]) => Command::Delete { key },
        ("scan", [from, to]) if from > to => {
            return Err("A scan's first key must not sort after its last.".to_owned());
        }
        ("scan", [] | [_] | [_, _]) => Command::Scan {
            from: key,
            to: word(1),
        },
        ("flush", []) => Command::Flush,
        ("compact", []) => Command::Compact,
        ("crash", []) => Command::Crash,
        ("clear", []) => return Ok(Request::Clear),
        ("fill", [count]) => {
            let count = count.parse().ok().filter(|it| (1..=STEPS_MAX).contains(it));
            let mistake = format!("Expected `fill N`, where N is from 1 to {STEPS_MAX}.");
            return count.map(Request::Fill).ok_or(mistake);
        }
        ("beside", ["none"]) => return Ok(Request::Beside(None)),
        ("beside", _) => {
            let kind = KINDS.into_iter().find(|kind| arguments == [kind.name()]);
            let mistake = "Expected `beside` and one of hash, lsm, btree, cow or none.";
            return kind
                .map(|kind| Request::Beside(Some(kind)))
                .ok_or(mistake.to_owned());
        }
        _ => return Err(mistake(verb)),
    };
    command.check()?;
    Ok(Request::Command(command))
}

/// Explains an unknown verb, or the arguments of a known one.
fn mistake(verb: &str) -> String {
    let verbs = HELP.map(|form| form.split(' ').next().unwrap_or(form));
    if let Some(index) = verbs.iter().position(|known| *known == verb) {
        return format!(
            "Expected `{}`. Spaces separate words, and semicolons commands.",
            HELP[index]
        );
    }
    let advice = match nearest(verb, verbs) {
        Some(meant) => format!("Did you mean `{meant}`?"),
        None => format!("Expected one of {}.", verbs.join(", ")),
    };
    format!(
        "There is no command `{}`. {advice}",
        fit(verb, WORD_BYTES_MAX)
    )
}

impl Command {
    /// Returns the command's key, or the first of its range.
    pub(super) fn key(&self) -> Option<&str> {
        match self {
            Self::Put { key, .. } | Self::Get { key } | Self::Delete { key } => Some(key),
            Self::Scan { from, .. } => Some(from),
            Self::Flush | Self::Compact | Self::Crash => None,
        }
    }

    pub(super) fn check(&self) -> Result<(), String> {
        let other = match self {
            Self::Put { value, .. } => Some(&**value),
            Self::Scan { to, .. } => to.as_deref(),
            _ => None,
        };
        for word in self.key().into_iter().chain(other) {
            if word.len() > WORD_BYTES_MAX || word.contains(char::is_control) {
                let word = fit(word, WORD_BYTES_MAX);
                return Err(format!(
                    "Expected at most {WORD_BYTES_MAX} bytes of visible text, not `{word}`."
                ));
            }
        }
        Ok(())
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Put { key, value } => format!("put {key} {value}"),
            Self::Get { key } => format!("get {key}"),
            Self::Delete { key } => format!("delete {key}"),
            Self::Scan { from, to } => format!("scan {from} {}", to.as_deref().unwrap_or("")),
            Self::Flush => "flush".to_owned(),
            Self::Compact => "compact".to_owned(),
            Self::Crash => "crash".to_owned(),
        };
        f.write_str(text.trim_end())
    }
}
