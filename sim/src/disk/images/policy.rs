//! Crash policies, which choose among the states that a crash may leave.

/// The policy that determines which non-durable changes survive a crash.
///
/// Each policy describes behaviour that some disk and file system may legally exhibit, so a program
/// must not rely on any particular policy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CrashPolicy {
    /// Nothing survives.
    #[default]
    Drop,
    /// Everything survives. This forgiving behaviour hides missing syncs.
    Keep,
    /// The writes survive in order, up to a cut-off point that may fall in the middle of a write.
    /// Name changes survive independently.
    Prefix,
    /// Each change survives whole or not at all, so a later change may survive without an earlier
    /// one.
    Reorder,
    /// Each sector keeps one of its versions since the last sync. Unwritten sectors in an extended
    /// file hold zeros.
    TornSectors,
    /// Each sector keeps one of its versions since the last sync. Unwritten sectors in an extended
    /// file hold garbage.
    TornGarbage,
    /// Any subset of the bytes survives, and unwritten parts of an extended file hold garbage. This
    /// is harsher than any disk with sectors.
    TornBytes,
    /// All name changes survive, but no content changes. Files exist, and hold their contents as of
    /// their last sync.
    NamesOnly,
    /// All content changes survive, but no name changes.
    ContentsOnly,
    /// One of the other policies is chosen at random for each file, and for the names.
    Drawn,
}

impl CrashPolicy {
    /// All policies in declaration order, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("drop", Self::Drop),
        ("keep", Self::Keep),
        ("prefix", Self::Prefix),
        ("reorder", Self::Reorder),
        ("torn-sectors", Self::TornSectors),
        ("torn-garbage", Self::TornGarbage),
        ("torn-bytes", Self::TornBytes),
        ("names-only", Self::NamesOnly),
        ("contents-only", Self::ContentsOnly),
        ("drawn", Self::Drawn),
    ];

    /// Samples which of `count` unsynced changes to names survive a crash.
    pub fn surviving_names(self, count: usize, random: &mut crate::Stream) -> Vec<bool> {
        super::draw::names(count, self, random)
    }

    /// Returns the policy's name in scenario files.
    pub fn name(self) -> &'static str {
        let entry = Self::CATALOG.iter().find(|(_, policy)| *policy == self);
        entry.expect("every policy is in the catalog").0
    }
}
