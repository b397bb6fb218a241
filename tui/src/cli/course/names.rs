//! The names of learners, which are also the names of their folders.
//!
//! A folder's name can change on its way back to the teacher. People retype it in another case, and
//! some file systems store `é` as `e` followed by an accent.

use std::path::Path;

use anyhow::ensure;
use seedbed_text::csv::Field;
use seedbed_text::diagnostic::{Diagnostic, Problem};
use seedbed_text::near::quoted;
use seedbed_text::records::Records;
use seedbed_text::table::{Layout, Options};
use unicode_normalization::UnicodeNormalization;

use super::folder::read_text;

/// The longest name of a folder on common file systems.
const NAME_BYTES_MAX: usize = 255;

/// The headings of a column of whole names, of given names and of family names.
const HEADINGS: [&[&str]; 3] = [
    &[
        "full name",
        "name",
        "names",
        "learner",
        "learners",
        "student",
        "students",
        "student name",
    ],
    &["first name", "firstname", "first_name", "given name"],
    &[
        "last name",
        "lastname",
        "last_name",
        "family name",
        "surname",
    ],
];

/// Returns the names from the arguments and from a class list.
pub(super) fn read(arguments: &[String], file: Option<&Path>) -> anyhow::Result<Vec<String>> {
    let mut names = arguments.to_vec();
    if let Some(path) = file {
        names.extend(read_list(&path.display().to_string(), &read_text(path)?)?);
    }
    // A list that reaches the arguments through a shell keeps its byte order mark and its CRs.
    for name in &mut names {
        *name = name.trim_start_matches('\u{feff}').trim().to_owned();
    }
    names.retain(|name| !name.is_empty());
    ensure!(!names.is_empty(), "there are no names; expected a learner");
    Ok(names)
}

/// Reads a table with a column of names, or a list with one name on each line.
fn read_list(file: &str, text: &str) -> Result<Vec<String>, Box<Diagnostic>> {
    if text.trim().is_empty() {
        return Ok(Vec::new());
    }
    let open = || {
        let mut whole = text.as_bytes().to_vec();
        let mut records = Records::new(file, move || Ok(std::mem::take(&mut whole)));
        records.accept_cr_line_ends().map(|()| records)
    };
    let (mut records, headings) = (open()?, HEADINGS.concat());
    let mut options = Options {
        headings: &headings,
        ..Options::default()
    };
    let mut layout = Layout::find(&mut records, options)?;
    let columns = name_columns(&layout.header(&mut records)?);
    if columns.is_empty() {
        // A list has no header, so only a `sep=` line is skipped.
        records = open()?;
        options.lacks_header = true;
        layout = Layout::find(&mut records, options)?;
        for _ in 0..layout.skipped {
            records.advance(layout.dialect.framing())?;
        }
    }
    let mut names = Vec::new();
    while records.advance(layout.dialect.framing())? {
        let name = if columns.is_empty() {
            only_name(layout, records.text())
        } else {
            name_in(&columns, layout, records.text())
        };
        names.push(name.map_err(|problem| records.locate(problem))?);
    }
    Ok(names)
}

/// Returns the positions of the columns that make up a name, if the headings show them.
fn name_columns(header: &[Field<'_>]) -> Vec<usize> {
    let position =
        |heading: &&str| (header.iter()).position(|field| field.text.eq_ignore_ascii_case(heading));
    match HEADINGS.map(|headings| headings.iter().find_map(position)) {
        [_, Some(given), Some(family)] | [Some(given), None, Some(family)] => vec![given, family],
        any => Vec::from_iter(any.into_iter().flatten().take(1)),
    }
}

fn name_in(columns: &[usize], layout: Layout, row: &str) -> Result<String, Problem> {
    let Some(fields) = layout.row(row)? else {
        return Ok(String::new());
    };
    let name = Vec::from_iter(columns.iter().map(|&column| &*fields[column].text)).join(" ");
    if name.trim().is_empty() && fields.len() > 1 {
        let span = fields[columns[0]].span.clone();
        return Err(Problem::new(span, "this row has no name").expected("a learner's name"));
    }
    Ok(name)
}

/// Returns the name on a line of a list, which may be written as `Family, Given`.
fn only_name(layout: Layout, line: &str) -> Result<String, Problem> {
    let mut fields = layout.fields(line)?;
    fields.retain(|field| !field.text.is_empty());
    let is_data = |character: char| character.is_ascii_digit() || "@\";\t".contains(character);
    match &fields[..] {
        [] => Ok(String::new()),
        [name] => Ok(name.text.to_string()),
        [family, given] if line.contains(", ") && !line.contains(is_data) => {
            Ok(format!("{}, {}", family.text, given.text))
        }
        [_, second, ..] => Err(
            Problem::new(second.span.clone(), "this list has several columns")
                .expected("one name on each line, or a header with a column `name`"),
        ),
    }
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
