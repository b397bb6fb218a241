//! Parses the rows of a table in TSV, or in CSV with commas or semicolons. The header determines
//! the format.
//!
//! CSV must follow RFC 4180. Other programs repair malformed CSV, each in its own way, but this
//! parser rejects unclosed quotes and text after a closing quote. TSV has no quoting, and uses the
//! escapes that [`Table::Tsv`](super::Table::Tsv) writes.

use std::borrow::Cow;
use std::ops::Range;

use seedbed_text::near::quoted;

use super::{KeyValue, Problem, Spelling, row};

/// The description of the expected header, for error messages.
pub(super) const HEADER: &str = "the header `key,value`";

/// The maximum number of fields in a record. A longer record is rejected without counting the rest.
const FIELDS_MAX: usize = 1_000;

/// The character between a table's cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Separator {
    Comma,
    Semicolon,
    Tab,
}

impl Separator {
    /// Detects the separator that a header uses. Tabs are tried last, because a tab may also be
    /// padding around a comma.
    pub(super) fn of_header(header: &str) -> Self {
        [Self::Comma, Self::Semicolon, Self::Tab]
            .into_iter()
            .find(|it| header.contains(it.char()))
            .unwrap_or(Self::Comma)
    }

    const fn char(self) -> char {
        match self {
            Self::Comma => ',',
            Self::Semicolon => ';',
            Self::Tab => '\t',
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Comma => "a comma",
            Self::Semicolon => "a semicolon",
            Self::Tab => "a tab",
        }
    }
}

/// A field and its position in the record.
pub(super) struct Field<'a> {
    text: Cow<'a, str>,
    pub(super) span: Range<usize>,
}

/// Parses the fields of the record at the start of `text`. There is always at least one field.
pub(super) fn fields(text: &str, separator: Separator) -> Result<Vec<Field<'_>>, Problem> {
    let mut cursor = Cursor {
        text,
        at: text.len() - text.trim_start_matches('\r').len(),
        separator,
    };
    let mut fields = vec![cursor.field()?];
    while text[cursor.at..].starts_with(separator.char()) {
        cursor.at += 1;
        if fields.len() == FIELDS_MAX {
            let problem = Problem::new(
                0..cursor.at,
                format!("there are more than {FIELDS_MAX} values in this row"),
            );
            return Err(problem.expected("two, a key and a value"));
        }
        fields.push(cursor.field()?);
    }
    Ok(fields)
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
        return Err(Problem::new(span, what).expected("two, a key and a value"));
    };
    row(&key.text, &value.text, spelling).map_err(|(is_value, what)| {
        let field = if is_value { value } else { key };
        Problem::new(field.span.clone(), what)
    })
}

/// A position in a record.
struct Cursor<'a> {
    text: &'a str,
    at: usize,
    separator: Separator,
}

impl<'a> Cursor<'a> {
    /// Parses the next field, which ends at a separator or at the end of the line.
    fn field(&mut self) -> Result<Field<'a>, Problem> {
        let begin = self.at;
        let text = if self.separator == Separator::Tab {
            unescape(self.unquoted(), begin)?
        } else if self.text[begin..].starts_with('"') {
            self.quoted()?
        } else {
            let text = self.unquoted();
            if let Some(quote) = text.find('"') {
                let at = begin + quote;
                let problem = Problem::new(at..at + 1, "a quote inside an unquoted value");
                return Err(
                    problem.expected("quotes around the value, with each inner quote doubled")
                );
            }
            Cow::Borrowed(text)
        };
        Ok(Field {
            text,
            span: begin..self.at,
        })
    }

    fn unquoted(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        let separator = self.separator.char();
        let (text, after) = rest.split_at(rest.find([separator, '\n']).unwrap_or(rest.len()));
        let text = if after.starts_with(separator) {
            text
        } else {
            text.strip_suffix('\r').unwrap_or(text)
        };
        self.at += text.len();
        text
    }

    fn quoted(&mut self) -> Result<Cow<'a, str>, Problem> {
        let begin = self.at;
        let mut closing = begin + 1;
        loop {
            let Some(quote) = self.text[closing..].find('"') else {
                let problem = Problem::new(begin..begin + 1, "this quote is never closed");
                return Err(problem.expected("a closing quote"));
            };
            closing += quote;
            if !self.text[closing + 1..].starts_with('"') {
                break;
            }
            closing += 2;
        }
        self.at = closing + 1;
        let rest = &self.text[self.at..];
        if !(rest.is_empty()
            || rest.starts_with([self.separator.char(), '\n'])
            || rest.starts_with("\r\n"))
        {
            let problem = Problem::new(self.at..self.at + 1, "text after a closing quote");
            return Err(
                problem.expected(format!("{} or the end of the line", self.separator.name()))
            );
        }
        let inner = &self.text[begin + 1..closing];
        Ok(if inner.contains('"') {
            Cow::Owned(inner.replace("\"\"", "\""))
        } else {
            Cow::Borrowed(inner)
        })
    }
}

/// Decodes the escapes in a TSV cell. `begin` is the cell's offset in the record.
fn unescape(cell: &str, begin: usize) -> Result<Cow<'_, str>, Problem> {
    if !cell.contains('\\') {
        return Ok(Cow::Borrowed(cell));
    }
    let mut text = String::with_capacity(cell.len());
    let mut chars = cell.char_indices();
    while let Some((at, c)) = chars.next() {
        if c != '\\' {
            text.push(c);
            continue;
        }
        text.push(match chars.next() {
            Some((_, 't')) => '\t',
            Some((_, 'n')) => '\n',
            Some((_, 'r')) => '\r',
            Some((_, '\\')) => '\\',
            _ => {
                return Err(Problem::new(
                    begin + at..begin + at + 1,
                    "this backslash does not start a valid escape",
                )
                .expected(r"`\\`, `\t`, `\n` or `\r`")
                .help("spreadsheets do not escape backslashes in TSV; save the table as CSV"));
            }
        });
    }
    Ok(Cow::Owned(text))
}
