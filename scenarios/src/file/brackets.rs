//! Suggests a fix for a table header with the wrong number of brackets, such as `[step]` for
//! `[[step]]` or `[[cluster]]` for `[cluster]`.
//!
//! The reader sees only a tree, in which a header is indistinguishable from an inline value. The
//! suggestion is therefore added afterwards, based on the source text.

use toml::de::{DeTable, DeValue};

use super::{Diagnostic, Protocols};

/// The message for a key or a header that occurs twice.
pub(super) const DUPLICATE: &str = "this is given twice";

/// Suggests the correct header if `diagnostic` was caused by a wrong one.
pub(super) fn help(protocols: Protocols, text: &str, diagnostic: &Diagnostic) -> Option<String> {
    let before = text.get(..diagnostic.span.start)?;
    let line_start = before.rfind('\n').map_or(0, |at| at + 1);
    let line = text[line_start..].lines().next()?.trim_start();
    let name = line.strip_prefix('[')?.trim_start_matches('[');
    let name = name.split_once(']')?.0.trim();
    let as_array = format!("did you mean `[[{name}]]`?");
    if diagnostic.message == DUPLICATE {
        // The parser stops at the second header. The text before it shows whether the first one
        // should be an array.
        let earlier = &text[..line_start];
        let errors = super::parse_among(protocols, "", earlier).err();
        let mut mistakes = errors.iter().flat_map(super::ScenarioErrors::diagnostics);
        if mistakes.any(|it| it.help.as_ref() == Some(&as_array)) {
            return Some(format!("write `[[{name}]]` for each of these tables"));
        }
        return (!line.starts_with("[[") && is_array(earlier, name)).then_some(as_array);
    }
    // A line of a multi-line array can look like a header.
    DeTable::parse(line).ok()?;
    let expected = diagnostic.expected.as_deref()?;
    if !line.starts_with("[[") {
        let wants_array = expected.starts_with("an array of") || expected.starts_with("`[[");
        let holds_names = !expected.contains('{') && expected.starts_with("an array of");
        return (wants_array && !holds_names).then_some(as_array);
    }
    let wants_table = diagnostic.message.ends_with("is an array") && expected.contains("a table");
    wants_table.then(|| format!("did you mean `[{name}]`?"))
}

/// Returns whether `text` has an array at the given dotted name.
fn is_array(text: &str, name: &str) -> bool {
    let Ok(tree) = DeTable::parse(text) else {
        return false;
    };
    let root = DeValue::Table(tree.into_inner());
    let mut keys = name.split('.');
    keys.try_fold(&root, |value, key| {
        Some(value.as_table()?.get(key.trim())?.get_ref())
    })
    .is_some_and(DeValue::is_array)
}
