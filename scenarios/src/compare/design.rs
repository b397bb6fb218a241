//! From settings with several values to designs.

use std::str::FromStr;

use serde::Serialize;

use crate::file::edit::{self, Assignment, EditError};
use crate::file::settings::document::Action;
use crate::file::settings::{self, Unknown};
use crate::file::{Protocols, Scenario, ScenarioErrors};

/// The most designs that one comparison has.
pub const DESIGNS_MAX: usize = 12;

/// A setting and the values to try: `cluster.heartbeat=20ms,50ms`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Its name, short or whole. A final `+` appends to an array.
    pub name: String,
    /// The values, each as TOML. An empty one removes the setting.
    pub values: Vec<String>,
}

impl FromStr for Setting {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, values) = text.split_once('=').ok_or(
            "expected a setting, an equals sign and its values, such as heartbeat=20ms,50ms",
        )?;
        let values = if values.trim().is_empty() {
            vec![String::new()]
        } else {
            split(values)
                .into_iter()
                .map(settings::read_value)
                .collect::<Result<_, _>>()?
        };
        Ok(Self {
            name: name.trim().to_owned(),
            values,
        })
    }
}

/// The parts between commas that stand in no brackets and no quotes.
fn split(text: &str) -> Vec<&str> {
    let (mut parts, mut begin, mut depth) = (Vec::new(), 0, 0_usize);
    let (mut quote, mut is_escaped) = (None, false);
    for (at, c) in text.char_indices() {
        match (quote, c) {
            (Some('"'), '\\') if !is_escaped => {
                is_escaped = true;
                continue;
            }
            (Some(open), _) if open == c && !is_escaped => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(c),
            (None, '{' | '[') => depth += 1,
            (None, '}' | ']') => depth = depth.saturating_sub(1),
            (None, ',') if depth == 0 => {
                parts.push(&text[begin..at]);
                begin = at + 1;
            }
            _ => {}
        }
        is_escaped = false;
    }
    parts.push(&text[begin..]);
    parts
}

/// A setting as a design has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Chosen {
    /// Its place in the file: `cluster.heartbeat`. It ends in `+` if the value was appended.
    pub setting: String,
    /// Its value, in TOML; empty if it was removed.
    pub value: String,
}

/// One of the things that are compared: a scenario with some settings changed.
#[derive(Clone, Debug, PartialEq)]
pub struct Design {
    /// What was changed; nothing where it is the file as it is.
    pub chosen: Vec<Chosen>,
    /// The text of its file.
    pub text: String,
    /// What that says.
    pub scenario: Scenario,
}

/// The letter that stands for a design, by its place in the list.
pub fn letter(index: usize) -> char {
    char::from(b'A' + u8::try_from(index).expect("there are few designs"))
}

/// Why there is nothing to compare.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DesignError {
    /// A setting that there is not.
    #[error(transparent)]
    Unknown(#[from] Unknown),
    /// An assignment does not fit the place that it names.
    #[error("{0}")]
    Assignment(String),
    /// The changed file is wrong.
    #[error(transparent)]
    Wrong(#[from] ScenarioErrors),
    /// Too many of them.
    #[error("these settings make {0} designs, but the limit is {DESIGNS_MAX}")]
    TooMany(usize),
    /// One value was wanted.
    #[error("{0} has {1} values, but a file can hold only one")]
    Several(String, usize),
    /// Two are one.
    #[error("{0} and {1} are the same scenario: {2}")]
    Same(char, char, String),
}

/// The designs that settings make of a scenario's file: every value of the one with every value of the others, the last
/// setting changing fastest. Where each has one value only, the file as it is comes first, to be compared with.
///
/// # Errors
/// When a setting is unknown, a changed file is wrong, or there are too many designs, or two that are the same.
pub fn designs(name: &str, text: &str, wanted: &[Setting]) -> Result<Vec<Design>, DesignError> {
    designs_among(Protocols::BUILT_IN, name, text, wanted)
}

/// Like [`designs`], for a file that may name any of `protocols`.
///
/// # Errors
/// The same as for [`designs`].
pub fn designs_among(
    protocols: Protocols,
    name: &str,
    text: &str,
    wanted: &[Setting],
) -> Result<Vec<Design>, DesignError> {
    let count = wanted.iter().fold(1_usize, |count, setting| {
        count.saturating_mul(setting.values.len())
    });
    if count > DESIGNS_MAX {
        return Err(DesignError::TooMany(count));
    }
    let mut combinations: Vec<Vec<&str>> = vec![Vec::new()];
    for setting in wanted {
        let shorter = std::mem::take(&mut combinations);
        for before in &shorter {
            let longer = setting.values.iter().map(|value| {
                let mut values = before.clone();
                values.push(value.as_str());
                values
            });
            combinations.extend(longer);
        }
    }
    let mut designs = Vec::new();
    if count == 1 {
        designs.push(design(protocols, name, text, &[], &[])?);
    }
    for values in &combinations {
        designs.push(design(protocols, name, text, wanted, values)?);
    }
    for (index, one) in designs.iter().enumerate() {
        let same = designs[..index]
            .iter()
            .position(|it| it.scenario == one.scenario);
        if let Some(same) = same {
            let what = match one.chosen.last() {
                Some(last) if last.value.is_empty() => {
                    format!("{} has its default in both", last.setting)
                }
                Some(last) => format!("{} is {} in both", last.setting, last.value),
                None => "nothing was set".to_owned(),
            };
            return Err(DesignError::Same(letter(same), letter(index), what));
        }
    }
    Ok(designs)
}

/// A scenario's file with settings changed, each to one value.
///
/// # Errors
/// When a setting is unknown or has several values, or the changed file is wrong.
pub fn changed(name: &str, text: &str, wanted: &[Setting]) -> Result<Design, DesignError> {
    changed_among(Protocols::BUILT_IN, name, text, wanted)
}

/// Like [`changed`], for a file that may name any of `protocols`.
///
/// # Errors
/// The same as for [`changed`].
pub fn changed_among(
    protocols: Protocols,
    name: &str,
    text: &str,
    wanted: &[Setting],
) -> Result<Design, DesignError> {
    let mut values = Vec::new();
    for setting in wanted {
        let [value] = setting.values.as_slice() else {
            let count = setting.values.len();
            return Err(DesignError::Several(setting.name.clone(), count));
        };
        values.push(value.as_str());
    }
    design(protocols, name, text, wanted, &values)
}

fn design(
    protocols: Protocols,
    name: &str,
    text: &str,
    settings: &[Setting],
    values: &[&str],
) -> Result<Design, DesignError> {
    let mut assignments = settings
        .iter()
        .zip(values)
        .map(|(setting, value)| Assignment::parse(&format!("{}={value}", setting.name)))
        .collect::<Result<Vec<_>, _>>()?;
    let (text, scenario) = edit::apply_parsed(protocols, name, text, &mut assignments)?;
    let chosen = assignments
        .into_iter()
        .zip(values)
        .map(|(it, value)| Chosen {
            setting: match it.action {
                Action::Append(_) => it.path + "+",
                Action::Set(_) | Action::Remove => it.path,
            },
            value: (*value).to_owned(),
        });
    Ok(Design {
        chosen: chosen.collect(),
        text,
        scenario,
    })
}

impl From<EditError> for DesignError {
    fn from(error: EditError) -> Self {
        match error {
            EditError::Unknown(unknown) => Self::Unknown(unknown),
            EditError::Invalid(errors) => Self::Wrong(errors),
            EditError::Assignment { .. } => Self::Assignment(error.to_string()),
        }
    }
}

impl std::fmt::Display for Chosen {
    /// `cluster.heartbeat = "20ms"`
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.setting.strip_suffix('+') {
            Some(array) => write!(f, "{array} += {}", self.value),
            None if self.value.is_empty() => write!(f, "{} removed", self.setting),
            None => write!(f, "{} = {}", self.setting, self.value),
        }
    }
}
