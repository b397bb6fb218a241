//! Writes CSV as in RFC 4180, except that lines end with LF.

use std::fmt::Write as _;

use seedbed_query::Value;

use super::Format;

/// Appends a row. NULL is an empty field and empty text is `""`, as loading expects.
pub(crate) fn push_row(row: &[Value], format: Format, out: &mut String) {
    for (column, value) in row.iter().enumerate() {
        if column > 0 {
            out.push(',');
        }
        match value.as_text() {
            Some(text) => push_text(text, format, out),
            None if value.is_null() => {}
            None => write!(out, "{value}").expect("a string accepts all text"),
        }
    }
    out.push('\n');
}

/// Returns the number of values in a row that get an apostrophe.
pub(super) fn count_protected(row: &[Value], format: Format) -> u64 {
    let texts = row.iter().filter_map(Value::as_text);
    texts.filter(|text| is_protected(text, format)).count() as u64
}

fn is_protected(text: &str, format: Format) -> bool {
    format != Format::RawCsv && is_formula(text)
}

fn push_text(text: &str, format: Format, out: &mut String) {
    // Some spreadsheets split at semicolons or tabs, which would start a new cell within the text.
    let is_quoted = text.is_empty()
        || text.contains([',', ';', '\t', '"', '\n', '\r'])
        || text.trim().len() < text.len();
    if is_quoted {
        out.push('"');
    }
    if is_protected(text, format) {
        out.push('\'');
    }
    if is_quoted {
        out.push_str(&text.replace('"', "\"\""));
        out.push('"');
    } else {
        out.push_str(text);
    }
}

/// Returns whether a spreadsheet might evaluate the text. A negative number is harmless.
fn is_formula(text: &str) -> bool {
    let is_negative_number = text.starts_with('-') && Value::parse_number(text).is_some();
    let signs = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];
    text.starts_with(['\t', '\r', '\n'])
        || text.trim_start().starts_with(signs) && !is_negative_number
}
