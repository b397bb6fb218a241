//! Collects a cluster's settings, and decides how each is treated.

use std::collections::BTreeMap;

use seedbed_text::diagnostic::{Diagnostic, Problem};
use seedbed_text::near::{alternatives, nearest, quoted};

use crate::{Position, Profile, Setting, files};

/// The opening delimiters of variables in shell, Jinja, Helm and ERB templates.
const PLACEHOLDER_MARKS: [&str; 3] = ["$", "{{", "<%"];

/// The configuration of a real cluster. It holds no value that was not translated.
#[derive(Clone, Debug)]
pub struct Config {
    pub(crate) profile: Profile,
    pub(crate) entries: BTreeMap<String, Entry>,
    pub(crate) ignored: Vec<String>,
}

/// A setting that the user gave.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// What the simulation does with it.
    pub treatment: Treatment,
    /// Its position, if it comes from a file.
    pub position: Option<Position>,
}

/// What the simulation does with a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Treatment {
    /// It uses this value.
    Translated(String),
    /// The setting affects no simulated failure, or has the value that the model assumes.
    Irrelevant,
    /// The setting may matter, or is unknown.
    NotModelled,
}

impl Config {
    /// Returns the system's default configuration.
    pub fn new(profile: Profile) -> Self {
        Self {
            profile,
            entries: BTreeMap::new(),
            ignored: Vec::new(),
        }
    }

    /// Returns the profile.
    pub fn profile(&self) -> &Profile {
        &self.profile
    }

    /// Returns the settings that were given, by name.
    pub fn entries(&self) -> &BTreeMap<String, Entry> {
        &self.entries
    }

    /// Returns the given or default value of a translated setting.
    pub fn value(&self, setting: Setting<'_>) -> String {
        match self.entries.get(setting.name).map(|it| &it.treatment) {
            Some(Treatment::Translated(value)) => value.clone(),
            _ => setting.default_value(),
        }
    }

    /// Sets a value that files cannot override. Call it before adding files.
    ///
    /// # Errors
    /// Refuses an invalid value, and a name that is unknown or repeated. It also refuses irrelevant
    /// names, so that a valid scenario never holds a password.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), Problem> {
        let (profile, name) = (&self.profile, self.profile.canonical(name));
        let problem = |what: &str| Problem::new(0..0, format!("{} {what}", quoted(&name)));
        if profile.setting(&name).is_none() && profile.gap(&name).is_none() {
            let names = || profile.settings().map(|it| it.name);
            return Err(problem(&format!(
                "is not a simulated setting of {}",
                profile.system()
            ))
            .expected(alternatives(names()))
            .did_you_mean(nearest(&name, names())));
        }
        if self.entries.contains_key(&name) {
            return Err(problem("is given twice").expected("each setting once"));
        }
        let treatment = self.treatment(&name, value)?;
        self.entries.insert(
            name,
            Entry {
                treatment,
                position: None,
            },
        );
        Ok(())
    }

    /// Adds the settings of one of the system's own files.
    ///
    /// # Errors
    /// Returns the first syntax error, invalid value, or value that differs from another file's.
    pub fn add_file(&mut self, file: &str, text: &str) -> Result<(), Box<Diagnostic>> {
        // A file's last value counts, so read backwards and keep the first.
        let (mut translated, mut placeholders) = (Vec::new(), Vec::new());
        for pair in files::read(self.profile.name(), file, text)?
            .into_iter()
            .rev()
        {
            let name = self.profile.canonical(&pair.name);
            let old = self.entries.get(&name);
            if translated.contains(&name) || old.is_some_and(|it| it.position.is_none()) {
                continue;
            }
            let treatment = match self.treatment(&name, &pair.value) {
                Err(_) if PLACEHOLDER_MARKS.iter().any(|it| pair.value.contains(it)) => {
                    translated.push(name.clone());
                    placeholders.push((name, pair.position));
                    continue;
                }
                other => other.map_err(|it| pair.position.locate(it))?,
            };
            if let Treatment::Translated(_) = treatment {
                translated.push(name.clone());
                if let Some(other) = old
                    .filter(|it| it.treatment != treatment)
                    .and_then(|it| it.position.as_ref())
                {
                    let message = format!(
                        "`{name}` has another value at {}:{}",
                        other.file, other.line
                    );
                    let expected =
                        format!("one value for all replicas; `config.{name}` can choose it");
                    return Err(pair.position.error(&message, &expected));
                }
            }
            if old.is_none() || treatment == Treatment::NotModelled {
                self.entries.insert(
                    name,
                    Entry {
                        treatment,
                        position: Some(pair.position),
                    },
                );
            }
        }
        let Some((name, position)) = placeholders.last() else {
            return Ok(());
        };
        let options = placeholders
            .iter()
            .rev()
            .map(|it| format!("--set config.{}=VALUE", it.0));
        Err(position.error(
            &format!("`{name}` has a placeholder instead of a value"),
            &format!(
                "the file as the server reads it, or `{}`",
                Vec::from_iter(options).join(" ")
            ),
        ))
    }

    /// Records that the cluster has a setting that is not modelled, unless it was already given.
    pub fn add_not_modelled(&mut self, name: &str) {
        let entry = Entry {
            treatment: Treatment::NotModelled,
            position: None,
        };
        self.entries
            .entry(self.profile.canonical(name))
            .or_insert(entry);
    }

    /// Lets a setting that is not modelled withhold no verdict. It becomes a caveat instead.
    pub fn ignore(&mut self, name: &str) {
        self.ignored.push(self.profile.canonical(name));
    }

    fn treatment(&self, name: &str, value: &str) -> Result<Treatment, Problem> {
        if let Some(setting) = self.profile.setting(name) {
            let invalid = || {
                Problem::new(0..0, format!("`{name}` has an invalid value"))
                    .expected(setting.expected())
            };
            return setting
                .normalise(value)
                .map(Treatment::Translated)
                .ok_or_else(invalid);
        }
        Ok(match self.profile.gap(name) {
            Some(gap) if gap.assumes(value) => Treatment::Irrelevant,
            None if self.profile.knows(name) => Treatment::Irrelevant,
            _ => Treatment::NotModelled,
        })
    }
}
