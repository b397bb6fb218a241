//! The limits that a model of a real system puts on a run's answers.

use crate::file::Scenario;

/// The measures that depend on a check, by parts of their names.
const MEASURES: [(&str, &[&str]); 3] = [
    ("safety", &["stale"]),
    ("durability", &["lost", "loss"]),
    (
        "availability",
        &["outage", "availab", "operations", "error-rate"],
    ),
];

impl Scenario {
    /// Returns the sentences that must accompany any result, if the scenario models a real system.
    pub fn caveats(&self) -> Vec<String> {
        let Some(model) = self.model() else {
            return Vec::new();
        };
        let withheld = model.withheld.iter().map(|it| match it.check {
            "all" => format!(
                "nothing is checked and any figure may be wrong, because {}",
                it.reason
            ),
            "safety" => format!(
                "only availability and liveness are checked, because {}",
                it.reason
            ),
            check => format!("{check} is not checked, because {}", it.reason),
        });
        let sentences = withheld.chain(model.caveats.iter().cloned());
        sentences
            .map(|it| format!("model of {}: {it}", model.of))
            .collect()
    }

    /// Returns the reason why a check has no verdict. A check includes its variants, such as
    /// `durability-throughout`.
    #[doc(hidden)]
    pub fn why_withheld(&self, check: &str) -> Option<&str> {
        let covers = |name: &str| {
            name == "all"
                || name == "safety"
                    && !["all", "availability", "liveness"]
                        .iter()
                        .any(|it| check.starts_with(it))
                || check
                    .strip_prefix(name)
                    .is_some_and(|it| it.is_empty() || it.starts_with('-'))
        };
        Some(
            &self
                .model()?
                .withheld
                .iter()
                .find(|it| covers(it.check))?
                .reason,
        )
    }

    /// Returns the reason why a measure has no value.
    #[doc(hidden)]
    pub fn why_unmeasured(&self, measure: &str) -> Option<&str> {
        let check = MEASURES
            .iter()
            .find(|it| it.1.iter().any(|part| measure.contains(part)));
        self.why_withheld(check.map_or("all", |it| it.0))
    }
}
