//! Fields that a reader skipped. Most are harmless, but one may hold times, keys or results under another name.

/// No more fields than this are remembered.
const FIELDS_MAX: usize = 32;

/// A field of the file that its format does not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredField {
    /// As the file spells it; a nested field follows its parent: `Output.Stale`.
    pub name: String,
    /// The first line that has it.
    pub line: usize,
}

/// Ignored fields in the order of their first appearance.
#[derive(Clone, Debug, Default)]
pub(super) struct IgnoredFields(pub(super) Vec<IgnoredField>);

impl IgnoredFields {
    /// Remembers the field whose name is `prefix` followed by `name`.
    pub(super) fn note(&mut self, prefix: &str, name: &str, line: usize) {
        let is_known = |it: &IgnoredField| it.name.strip_prefix(prefix) == Some(name);
        if self.0.len() < FIELDS_MAX && !self.0.iter().any(is_known) {
            let name = format!("{prefix}{name}");
            self.0.push(IgnoredField { name, line });
        }
    }
}
