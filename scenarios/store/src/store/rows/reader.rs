//! Reads files of rows incrementally, so that a file may be larger than memory.

use seedbed_text::csv::Dialect;
use seedbed_text::diagnostic::Diagnostic;
use seedbed_text::records::{Framing, Records};

use super::table::{self, HEADER};
use super::{Form, KeyValue, OBJECT, Problem, Spelling, read_json_line};

/// A file that begins with more than this many bytes of whitespace is assumed to be JSON Lines.
const BLANK_BYTES_MAX: usize = 1 << 20;

/// An iterator over the rows of a file. It ends after the first error.
///
/// Each call to `source` returns the next chunk of the file, an empty chunk at the end of the file,
/// or the reason why the file cannot be read.
pub struct Reader<F> {
    records: Records<F>,
    form: Option<Form>,
    spelling: Spelling,
    /// The dialect of a table, once its header has been read.
    dialect: Option<Dialect>,
    empty_rows: u64,
    has_failed: bool,
}

impl<F: FnMut() -> Result<Vec<u8>, String>> Reader<F> {
    /// Creates a reader. `file` is the name used in error messages. If `form` is `None`, the format
    /// is detected from the first few characters.
    pub fn new(file: &str, source: F, form: Option<Form>, spelling: Spelling) -> Self {
        Self {
            records: Records::new(file, source),
            form,
            spelling,
            dialect: None,
            empty_rows: 0,
            has_failed: false,
        }
    }

    /// Returns the number of table rows that were skipped because they had neither a key nor a
    /// value. Spreadsheets write such rows below a table.
    pub fn empty_rows(&self) -> u64 {
        self.empty_rows
    }

    /// Detects the format of the file, unless it was specified.
    fn form(&mut self) -> Result<Form, Box<Diagnostic>> {
        if let Some(form) = self.form {
            return Ok(form);
        }
        let is_enough =
            |text: &[u8]| text.trim_ascii_start().len() >= 4 || text.len() > BLANK_BYTES_MAX;
        let begin = self.records.peek(is_enough)?.trim_ascii_start();
        let name = begin.strip_prefix(b"\"").unwrap_or(begin);
        let is_csv = (name.get(..3)).is_some_and(|it| it.eq_ignore_ascii_case(b"key"));
        Ok(*self
            .form
            .insert(if is_csv { Form::Csv } else { Form::JsonLines }))
    }

    fn next_row(&mut self) -> Result<Option<KeyValue>, Box<Diagnostic>> {
        let form = self.form()?;
        loop {
            let framing = match (form, self.dialect) {
                (Form::JsonLines, _) => Framing::JsonLines(OBJECT),
                (Form::Csv, dialect) => dialect.map_or(Framing::Lines, Dialect::framing),
            };
            if !self.records.advance(framing)? {
                if form == Form::Csv && self.dialect.is_none() {
                    let problem = Problem::new(0..0, "the file is empty");
                    return Err(self.records.locate(problem.expected(HEADER)));
                }
                return Ok(None);
            }
            let row = self.read_record(form);
            if let Some(row) = row.map_err(|problem| self.records.locate(problem))? {
                return Ok(Some(row));
            }
        }
    }

    /// Reads the current record, which may also be blank or a header.
    fn read_record(&mut self, form: Form) -> Result<Option<KeyValue>, Problem> {
        let record = std::str::from_utf8(self.records.bytes()).map_err(|error| {
            let at = error.valid_up_to();
            Problem::new(at..at + 1, "this is not UTF-8 text")
                .help("with --hex, keys and values are written as hexadecimal digits")
        })?;
        let is_tsv_row = self.dialect == Some(Dialect::EscapedTabs) && record.contains('\t');
        if !is_tsv_row && record.trim_ascii().is_empty() {
            return Ok(None);
        }
        if form == Form::JsonLines {
            return read_json_line(record, self.spelling).map(Some);
        }
        let dialect = self.dialect.unwrap_or_else(|| table::dialect(record));
        let mut fields = table::fields(record, dialect)?;
        if self.dialect.replace(dialect).is_none() {
            table::read_header(&fields, dialect.separator())?;
        } else if fields.iter().all(|field| field.span.is_empty()) {
            self.empty_rows += 1;
        } else {
            for field in fields
                .iter_mut()
                .filter(|_| dialect != Dialect::EscapedTabs)
            {
                if field.text.starts_with('\'') && super::needs_apostrophe(&field.text) {
                    field.text.to_mut().remove(0);
                }
            }
            return table::read_row(&fields, self.spelling).map(Some);
        }
        Ok(None)
    }
}

impl<F: FnMut() -> Result<Vec<u8>, String>> Iterator for Reader<F> {
    type Item = Result<KeyValue, Box<Diagnostic>>;

    fn next(&mut self) -> Option<Self::Item> {
        // The input after an error cannot be trusted.
        if self.has_failed {
            return None;
        }
        let row = self.next_row();
        self.has_failed = row.is_err();
        row.transpose()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::super::{LINE_BYTES_MAX, Table, cells};
    use super::*;

    /// Reads a text in chunks of three bytes, detecting its format.
    fn read(text: &str) -> Result<Vec<[String; 2]>, String> {
        let mut pieces = text.as_bytes().chunks(3);
        let source = || Ok(pieces.next().unwrap_or_default().to_vec());
        Reader::new("rows", source, None, Spelling::Text)
            .map(|row| {
                let row = row.map_err(|error| error.to_string())?;
                Ok([row.key, row.value].map(|it| String::from_utf8_lossy(&it).into_owned()))
            })
            .collect()
    }

    /// Reads `start` followed by endless repetitions of `repeated`. Returns the resulting error and
    /// the number of bytes read.
    fn refuse_endless(start: &str, repeated: &str) -> (String, usize) {
        let (filler, bytes_read) = (repeated.repeat((1 << 20) / repeated.len()), Cell::new(0));
        let source = || {
            let piece = if bytes_read.get() == 0 {
                start
            } else {
                &filler
            };
            bytes_read.set(bytes_read.get() + piece.len());
            Ok(piece.as_bytes().to_vec())
        };
        let error = Reader::new("rows", source, None, Spelling::Text).find_map(Result::err);
        (error.unwrap().to_string(), bytes_read.get())
    }

    #[test]
    fn tables_are_read_back_as_they_were_written() {
        let rows = [
            ["a\tb", "one\r\ntwo"],
            ["\"", "C:\\temp\\"],
            [" ", " "],
            ["x;y,z", ""],
            ["", "\"é\""],
        ];
        for table in [Table::Csv, Table::Tsv] {
            let lines = rows.map(|[key, value]| {
                cells(key.as_bytes(), value.as_bytes(), table, Spelling::Text).unwrap()
            });
            let text = format!("{}\n{}\n", table.header(), lines.join("\n"));
            assert_eq!(read(&text).unwrap(), rows, "{text}");
        }
        let empty = cells(b"", b"", Table::Csv, Spelling::Text).unwrap();
        assert_eq!(read(&format!("key,value\n{empty}")).unwrap(), [["", ""]]);
    }

    #[test]
    fn the_header_decides_the_separator_in_any_case() {
        for text in [
            "key;value\r\na;1,5\r\n;\r\n",
            "Key,Value\na,\"1,5\"",
            "\"KEY\";\"VALUE\"\n\"a\";\"1,5\"\n",
            "Key\tValue\r\na\t1,5\r\n\t\r\n",
        ] {
            assert_eq!(read(text).unwrap(), [["a", "1,5"]], "{text}");
        }
        for (text, message) in [
            ("key,value\ra,1\r", "not with CR alone"),
            (
                "key\tvalue\na\tC:\\Users\n",
                "rows:2:5: error: this backslash does not start a valid escape",
            ),
            (
                "key;value\na,1\n",
                "rows:2:1: error: there is one value in this row",
            ),
            (
                "key;value\n\"a\",1\n",
                "expected a semicolon or the end of the line",
            ),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.contains(message), "{error}");
        }
    }

    #[test]
    fn an_array_is_refused_at_its_first_character() {
        let (error, bytes_read) = refuse_endless("[{\"key\":", "\"a\",\"value\":\"b\"},{\"key\":");
        assert!(
            error.starts_with("rows:1:1: error: this is a JSON array"),
            "{error}"
        );
        assert!(bytes_read < 100, "{bytes_read}");
        let error = read("\n [\n  {\"key\": \"a\", \"value\": \"b\"}\n]\n").unwrap_err();
        assert!(error.contains("rows:2:"), "{error}");
        assert_eq!(read("[\"a\", \"b\"]\n").unwrap(), [["a", "b"]]);
    }

    #[test]
    fn a_line_without_an_end_is_refused_at_the_limit() {
        let (error, bytes_read) = refuse_endless("key,value\na,1\nb,", "x");
        assert!(
            error.starts_with("rows:3:1: error: this line is longer than the limit of 100 MiB"),
            "{error}"
        );
        assert!(bytes_read < LINE_BYTES_MAX + (2 << 20), "{bytes_read}");
    }
}
