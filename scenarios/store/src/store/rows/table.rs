//! Parses the rows of a table in TSV, or in CSV with commas or semicolons. The header determines
//! the format.
//!
//! CSV must follow RFC 4180. Other programs repair malformed CSV, each in its own way, but this
//! parser rejects unclosed quotes and text after a closing quote. TSV has no quoting, and uses the
//! escapes that [`Table::Tsv`](super::Table::Tsv) writes.

use seedbed_text::csv::{Dialect, Field, Separator};
use seedbed_text::near::quoted;

use super::{KeyValue, Problem, Spelling, row};

/// The description of the expected header, for error messages.
pub(super) const HEADER: &str = "the header `key,value`";

/// The description of the expected fields, for error messages.
const TWO_FIELDS: &str = "two, a key and a value";

/// Detects the dialect that a header uses. Tabs are tried last, because a tab may also be padding
/// around a comma.
pub(super) fn dialect(header: &str) -> Dialect {
    let separator = [Separator::Comma, Separator::Semicolon, Separator::Tab]
        .into_iter()
        .find(|it| header.contains(it.char()));
    match separator.unwrap_or(Separator::Comma) {
        Separator::Tab => Dialect::EscapedTabs,
        separator => Dialect::Strict(separator),
    }
}

/// Parses the fields of a record.
pub(super) fn fields(record: &str, dialect: Dialect) -> Result<Vec<Field<'_>>, Problem> {
    (dialect.fields(record)).map_err(|problem| problem.or_expected(TWO_FIELDS))
}

pub(super) fn read_header(header: &[Field<'_>], separator: Separator) -> Result<(), Problem> {
    let names: Vec<&str> = header
        .iter()
        .map(|field| field.text.trim().trim_matches('"'))
        .collect();
    if matches!(names[..], [key, value] if key.eq_ignore_ascii_case("key") && value.eq_ignore_ascii_case("value"))
    {
        return Ok(());
    }
    let span = header[0].span.start..header[header.len() - 1].span.end;
    let what = format!(
        "the header is {}",
        quoted(&names.join(&separator.char().to_string()))
    );
    Err(Problem::new(span, what).expected(HEADER))
}

pub(super) fn read_row(record: &[Field<'_>], spelling: Spelling) -> Result<KeyValue, Problem> {
    let [key, value] = record else {
        let span = record[0].span.start..record[record.len() - 1].span.end;
        let what = match record.len() {
            1 => "there is one value in this row".to_owned(),
            many => format!("there are {many} values in this row"),
        };
        return Err(Problem::new(span, what).expected(TWO_FIELDS));
    };
    row(&key.text, &value.text, spelling).map_err(|(is_value, what)| {
        let field = if is_value { value } else { key };
        Problem::new(field.span.clone(), what)
    })
}
