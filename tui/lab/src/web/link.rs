//! The contents of a link to the lab. The browser handles percent-encoding.

use seedbed_sim::Instant;

use crate::text;

/// A run and a moment in it. If neither `at` nor `step` is set, the moment is the end of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The scenario's name in the catalogue.
    pub scenario: String,
    /// Changes to the scenario, each as `PATH=VALUE`.
    pub settings: Vec<String>,
    /// The seed of the run.
    pub seed: u64,
    /// The virtual time of the moment.
    pub at: Option<Instant>,
    /// The step, which distinguishes moments with the same virtual time.
    pub step: Option<u64>,
    /// Keys to press at that moment.
    pub keys: String,
}

impl Link {
    /// Parses a link from its parameters, which are name-value pairs.
    ///
    /// # Errors
    /// Returns an error if a name is unknown, a number is malformed, or the scenario is missing.
    pub fn from_parameters(parameters: &[(String, String)]) -> Result<Self, String> {
        let mut link = Self {
            scenario: String::new(),
            settings: Vec::new(),
            seed: 1,
            at: None,
            step: None,
            keys: String::new(),
        };
        for (name, value) in parameters {
            let invalid = |expected| format!("`{name}` must be {expected}, not {value:?}");
            let number = || value.parse().map_err(|_| invalid("a whole number"));
            match name.as_str() {
                "scenario" => link.scenario.clone_from(value),
                "set" => link.settings.push(value.clone()),
                "seed" => link.seed = number()?,
                "at_ms" => {
                    let expected = "milliseconds with at most six decimal places";
                    link.at = Some(parse_millis(value).ok_or_else(|| invalid(expected))?);
                }
                "step" => link.step = Some(number()?),
                "keys" => link.keys.clone_from(value),
                _ => {
                    return Err(format!(
                        "unknown parameter {name:?}: expected scenario, set, seed, at_ms, step or keys"
                    ));
                }
            }
        }
        if link.scenario.is_empty() {
            return Err("the link needs a scenario, such as scenario=ddia/5-3".to_owned());
        }
        Ok(link)
    }

    /// Returns the link's parameters. This is the inverse of
    /// [`from_parameters`](Self::from_parameters).
    pub fn parameters(&self) -> Vec<(String, String)> {
        [("scenario", self.scenario.clone())]
            .into_iter()
            .chain(self.settings.iter().map(|text| ("set", text.clone())))
            .chain([("seed", self.seed.to_string())])
            .chain(self.at.map(|at| ("at_ms", text::exact_millis(at))))
            .chain(self.step.map(|step| ("step", step.to_string())))
            .chain((!self.keys.is_empty()).then(|| ("keys", self.keys.clone())))
            .map(|(name, value)| (name.to_owned(), value))
            .collect()
    }
}

/// Parses a time in milliseconds. Integer arithmetic preserves nanosecond precision.
fn parse_millis(text: &str) -> Option<Instant> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if whole.is_empty() || fraction.len() > 6 {
        return None;
    }
    format!("{whole}{fraction:0<6}")
        .parse()
        .ok()
        .map(Instant::from_nanos)
}
