//! The names of learners, which are also the names of their folders.
//!
//! A folder's name can change on its way back to the teacher. People retype it in another case, and
//! some file systems store `é` as `e` followed by an accent.

use std::path::Path;

use anyhow::ensure;
use seedbed_workbench::near::quoted;
use unicode_normalization::UnicodeNormalization;

use super::folder::read_text;

/// The longest name of a folder on common file systems.
const NAME_BYTES_MAX: usize = 255;

/// Returns the names from the arguments and from a file with one name on each line.
pub(super) fn read(arguments: &[String], file: Option<&Path>) -> anyhow::Result<Vec<String>> {
    let mut names = arguments.to_vec();
    let text = file.map(read_text).transpose()?.unwrap_or_default();
    for line in text.split(['\r', '\n']).map(str::trim) {
        // A spreadsheet puts quotes around a name that contains a comma or a quote.
        let inside = line
            .strip_prefix('"')
            .and_then(|rest| rest.strip_suffix('"'));
        names.push(inside.map_or(line.to_owned(), |name| name.replace("\"\"", "\"")));
    }
    // A list that reaches the arguments through a shell keeps its byte order mark and its CRs.
    for name in &mut names {
        *name = name.trim_start_matches('\u{feff}').trim().to_owned();
    }
    names.retain(|name| !name.is_empty());
    ensure!(!names.is_empty(), "there are no names; expected a learner");
    Ok(names)
}

/// Checks that each name can have its own folder, beside a file called `reserved`.
pub(super) fn validate(names: &[String], reserved: &str) -> anyhow::Result<()> {
    let mut taken = Vec::new();
    for name in names {
        let (shown, lowered) = (quoted(name), lowercase(name));
        // `class/*` would leave out a folder whose name begins with a dot.
        let is_folder = Path::new(name).file_name() == Some(name.as_ref())
            && !name.starts_with('.')
            && !name.contains(char::is_control)
            && name.len() <= NAME_BYTES_MAX;
        ensure!(
            is_folder && lowered != reserved,
            "{shown} can't name a folder; expected at most {NAME_BYTES_MAX} bytes without a slash, \
             a control character or a leading dot, and not {reserved}"
        );
        ensure!(!taken.contains(&lowered), "two learners are called {shown}");
        taken.push(lowered);
    }
    Ok(())
}

/// Returns the last part of a folder's path, which is its learner's name.
pub(super) fn of_folder(folder: &Path) -> String {
    let path = std::path::absolute(folder).unwrap_or_default();
    let name = path.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// Finds a name among `known`. A spelling that differs in case or in the encoding of its accents
/// matches only if it fits exactly one of them.
pub(super) fn find<'a>(name: &str, known: &'a [String]) -> Option<&'a String> {
    // Upper case comes last because it merges more names, such as `Weiß` and `Weiss`.
    let uppercase = |name: &str| lowercase(name).to_uppercase();
    let spellings: [fn(&str) -> String; 3] = [str::to_owned, lowercase, uppercase];
    for spell in spellings {
        let wanted = spell(name);
        let mut matches = known.iter().filter(|other| spell(other) == wanted);
        if let Some(first) = matches.next() {
            return matches.all(|other| other == first).then_some(first);
        }
    }
    None
}

/// Returns a name in lower case, with each accent as a separate character.
fn lowercase(name: &str) -> String {
    name.to_lowercase().nfd().collect()
}
