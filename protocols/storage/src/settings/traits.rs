//! What searches, shrinking and the reader of files need to know about a setting, besides its value.

/// The properties of a setting for options of type `O`.
#[derive(Debug)]
pub struct Traits<O: 'static> {
    /// The changes that can make a design safer. Cures try these first. Without a direction, a
    /// keyword or a flag is tried with all its values if that fails, and an amount is never tried.
    pub safer: Option<Safer>,
    /// If a running cluster cannot change the setting, the reason in the form `its …, because …`.
    pub fixed: Option<&'static str>,
    /// Whether the setting affects no guarantee, so that shrinking may reset it and keep the design.
    pub is_size: bool,
    /// The conditions without which any value but the default is an error.
    pub needs: &'static [Need<O>],
    /// For an engine: the setting and the word that this setting refines, such as `compaction` and
    /// `levelled`. With another word, this setting has no value.
    pub goes_with: Option<(&'static str, &'static str)>,
}

/// A condition that a setting depends on.
#[derive(Debug)]
pub struct Need<O> {
    /// The phrase that follows `it needs` in an error.
    pub what: &'static str,
    /// Returns whether the condition holds.
    pub is_met: fn(&O) -> bool,
}

/// The changes of a setting that can make a design safer.
///
/// Almost any change disturbs the timing of a run, and so can hide an incident by luck. Cures are
/// therefore sought in these directions first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safer {
    /// A larger amount, `true`, or no limit at all.
    Higher,
    /// A smaller amount, or `false`.
    Lower,
    /// Any change, depending on whether consistency or availability is at stake.
    Either,
    /// A keyword that is later in this list than the present one. Unlisted keywords are the least safe.
    Ranked(&'static [&'static str]),
    /// Any of these keywords.
    OneOf(&'static [&'static str]),
    /// None. The setting describes the application or the model, or only affects speed or placement.
    Never,
}

impl<O> Traits<O> {
    /// The traits of a setting that states none.
    pub const NONE: Self = Self {
        safer: None,
        fixed: None,
        is_size: false,
        needs: &[],
        goes_with: None,
    };

    /// Sets [`safer`](field@Self::safer).
    pub const fn safer(mut self, safer: Safer) -> Self {
        self.safer = Some(safer);
        self
    }

    /// Sets [`fixed`](field@Self::fixed).
    pub const fn fixed(mut self, why: &'static str) -> Self {
        self.fixed = Some(why);
        self
    }

    /// Sets [`is_size`](Self::is_size).
    pub const fn size(mut self) -> Self {
        self.is_size = true;
        self
    }

    /// Sets [`needs`](field@Self::needs).
    pub const fn needs(mut self, needs: &'static [Need<O>]) -> Self {
        self.needs = needs;
        self
    }

    /// Sets [`goes_with`](field@Self::goes_with).
    pub const fn goes_with(mut self, setting: &'static str, word: &'static str) -> Self {
        self.goes_with = Some((setting, word));
        self
    }
}

impl Safer {
    /// Returns those of a setting's `words` that are at least as safe as the `present` one.
    pub fn words(self, words: &[&'static str], present: &str) -> Vec<&'static str> {
        let candidates = match self {
            Self::Ranked(ranking) => {
                let rank = ranking.iter().position(|word| *word == present);
                &ranking[rank.unwrap_or(0)..]
            }
            Self::OneOf(safe) => safe,
            Self::Either => words,
            Self::Higher | Self::Lower | Self::Never => &[],
        };
        let known = candidates.iter().filter(|word| words.contains(word));
        known.copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keywords_from_the_present_rank_onwards_are_safer() {
        let (ranked, words) = (Safer::Ranked(&["a", "b", "c"]), ["x", "a", "b", "c"]);
        assert_eq!(ranked.words(&words, "x"), ["a", "b", "c"]);
        assert_eq!(ranked.words(&words, "b"), ["b", "c"]);
        assert_eq!(Safer::OneOf(&["a", "b"]).words(&words, "b"), ["a", "b"]);
    }
}
