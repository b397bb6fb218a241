//! Reads files of rows incrementally, so that a file may be larger than memory.

use seedbed_text::diagnostic::{Diagnostic, Origin};
use seedbed_text::encoding::Decoder;

use super::table::{self, HEADER, Separator};
use super::{Form, KeyValue, LINE_BYTES_MAX, OBJECT, Problem, Spelling, read_json_line};

/// The number of leading bytes used to classify a line. An error about an unfinished line quotes
/// the same bytes.
const PREVIEW_BYTES: usize = 256;

/// A file that begins with more than this many bytes of whitespace is assumed to be JSON Lines.
const BLANK_BYTES_MAX: usize = 1 << 20;

/// An iterator over the rows of a file. It ends after the first error.
///
/// Each call to `source` returns the next chunk of the file, an empty chunk at the end of the file,
/// or the reason why the file cannot be read.
pub struct Reader<F> {
    source: F,
    file: String,
    form: Option<Form>,
    spelling: Spelling,
    decoder: Option<Decoder>,
    /// The decoded text. The part from `at` onwards has not been processed yet.
    text: Vec<u8>,
    at: usize,
    origin: Origin,
    /// The separator of a table, once its header has been read.
    separator: Option<Separator>,
    empty_rows: u64,
    /// The encoding of the file, if it is not UTF-8.
    encoding: Option<&'static str>,
}

impl<F: FnMut() -> Result<Vec<u8>, String>> Reader<F> {
    /// Creates a reader. `file` is the name used in error messages. If `form` is `None`, the format
    /// is detected from the first few characters.
    pub fn new(file: &str, source: F, form: Option<Form>, spelling: Spelling) -> Self {
        Self {
            source,
            file: file.to_owned(),
            form,
            spelling,
            decoder: Some(Decoder::default()),
            text: Vec::new(),
            at: 0,
            origin: Origin::START,
            separator: None,
            empty_rows: 0,
            encoding: None,
        }
    }

    /// Returns the number of table rows that were skipped because they had neither a key nor a
    /// value. Spreadsheets write such rows below a table.
    pub fn empty_rows(&self) -> u64 {
        self.empty_rows
    }

    /// Reads and decodes the next chunk. Returns `false` at the end of the file.
    fn fill(&mut self) -> Result<bool, Box<Diagnostic>> {
        let Some(mut decoder) = self.decoder.take() else {
            return Ok(false);
        };
        self.text.drain(..self.at);
        self.at = 0;
        let chunk = (self.source)();
        let chunk = chunk.map_err(|why| self.mistake(Problem::new(0..0, why), ""))?;
        let told = |error: seedbed_text::encoding::DecodeError| Box::new(error.in_file(&self.file));
        if chunk.is_empty() {
            self.text.extend(decoder.finish().map_err(told)?);
            return Ok(true);
        }
        let text = decoder.feed(&chunk).map_err(told)?;
        // The buffer doubles as usual, but does not grow much beyond the maximum line length.
        if self.text.capacity() - self.text.len() < text.len() {
            let growth = self
                .text
                .len()
                .min(LINE_BYTES_MAX.saturating_sub(self.text.len()));
            if self.text.try_reserve_exact(growth + text.len()).is_err() {
                return Err(self.mistake_in_preview(Problem::new(
                    0..1,
                    "there is not enough memory for this line",
                )));
            }
        }
        self.text.extend_from_slice(&text);
        self.encoding = decoder.encoding();
        self.decoder = Some(decoder);
        Ok(true)
    }

    /// Locates the next line, or all the lines of the next CSV row. Returns `None` at the end of
    /// the file.
    fn piece(&mut self) -> Result<Option<(usize, usize)>, Box<Diagnostic>> {
        let (mut length, mut searched, mut is_quoted) = (0, 0, false);
        loop {
            let rest = &self.text[self.at..];
            if self.form == Some(Form::JsonLines) {
                self.refuse_array()?;
            }
            let found = rest[searched..].iter().position(|byte| *byte == b'\n');
            if let Some(end) = found.map(|found| searched + found) {
                if self.form == Some(Form::Csv) && self.separator != Some(Separator::Tab) {
                    let quotes = rest[length..end].iter().filter(|byte| **byte == b'"');
                    is_quoted ^= quotes.count() % 2 == 1;
                }
                (length, searched) = (end + 1, end + 1);
                // If a stray quote makes a row too long, the row is passed to the parser, which
                // locates the quote.
                if !is_quoted || length > LINE_BYTES_MAX {
                    return Ok(Some((self.at, length)));
                }
                continue;
            }
            searched = rest.len();
            if searched - length > LINE_BYTES_MAX {
                let message = format!(
                    "this line is longer than the limit of {} MiB",
                    LINE_BYTES_MAX >> 20
                );
                return Err(self.mistake_in_preview(
                    Problem::new(0..1, message).expected("one row on each line"),
                ));
            }
            if !self.fill()? {
                let length = self.text.len() - self.at;
                return Ok((length > 0).then_some((self.at, length)));
            }
        }
    }

    fn preview(&self) -> &[u8] {
        let rest = &self.text[self.at..];
        &rest[..rest.len().min(PREVIEW_BYTES)]
    }

    /// Rejects a line that starts a JSON array. A JSON file is often a single array on one line, so
    /// it is rejected without reading to the end.
    fn refuse_array(&self) -> Result<(), Box<Diagnostic>> {
        let preview = self.preview();
        let start = preview.trim_ascii_start();
        match start.strip_prefix(b"[").map(<[u8]>::trim_ascii_start) {
            Some([b'{' | b'[' | b']', ..]) => {
                let at = preview.len() - start.len();
                let problem = Problem::new(at..at + 1, "this is a JSON array, not JSON Lines")
                    .expected(format!("{OBJECT} on each line"))
                    .help("`jq -c '.[]' FILE` prints each element on its own line");
                Err(self.mistake_in_preview(problem))
            }
            _ => Ok(()),
        }
    }

    fn mistake_in_preview(&self, problem: Problem) -> Box<Diagnostic> {
        self.mistake(problem, &String::from_utf8_lossy(self.preview()))
    }

    fn mistake(&self, problem: Problem, piece: &str) -> Box<Diagnostic> {
        let read_as = || Some(format!("the file is read as {}", self.encoding?));
        let line_ends = || {
            (piece.trim_end().contains('\r') && !piece.contains('\n'))
                .then(|| "lines must end with LF or CRLF, not with CR alone".to_owned())
        };
        let problem = problem.or_help(line_ends).or_help(read_as);
        Box::new(problem.locate_in(&self.file, piece, self.origin))
    }

    /// Detects the format of the file, unless it was specified.
    fn detect_form(&mut self) -> Result<(), Box<Diagnostic>> {
        while self.form.is_none() {
            let is_over = !self.fill()?;
            let begin = self.text.trim_ascii_start();
            if begin.len() >= 4 || is_over || self.text.len() > BLANK_BYTES_MAX {
                let name = begin.strip_prefix(b"\"").unwrap_or(begin);
                let is_csv = name
                    .get(..3)
                    .is_some_and(|it| it.eq_ignore_ascii_case(b"key"));
                self.form = Some(if is_csv { Form::Csv } else { Form::JsonLines });
            }
        }
        Ok(())
    }

    fn next_row(&mut self) -> Result<Option<KeyValue>, Box<Diagnostic>> {
        self.detect_form()?;
        loop {
            let Some((at, length)) = self.piece()? else {
                if self.form == Some(Form::Csv) && self.separator.is_none() {
                    let problem = Problem::new(0..0, "the file is empty");
                    return Err(self.mistake(problem.expected(HEADER), ""));
                }
                return Ok(None);
            };
            let bytes = &self.text[at..at + length];
            let piece = std::str::from_utf8(bytes).map_err(|error| {
                let at = error.valid_up_to();
                let problem = Problem::new(at..at + 1, "this is not UTF-8 text")
                    .help("with --hex, keys and values are written as hexadecimal digits");
                self.mistake(problem, &String::from_utf8_lossy(bytes))
            })?;
            let told = |problem| self.mistake(problem, piece);
            let mut row = None;
            let is_tsv_row = self.separator == Some(Separator::Tab) && piece.contains('\t');
            if !is_tsv_row && piece.trim_ascii().is_empty() {
                // Blank lines are skipped.
            } else if self.form == Some(Form::JsonLines) {
                row = Some(read_json_line(piece, self.spelling).map_err(told)?);
            } else if let Some(separator) = self.separator {
                let fields = table::fields(piece, separator).map_err(told)?;
                if fields.iter().all(|field| field.span.is_empty()) {
                    self.empty_rows += 1;
                } else {
                    row = Some(table::read_row(&fields, self.spelling).map_err(told)?);
                }
            } else {
                let separator = Separator::of_header(piece);
                let fields = table::fields(piece, separator).map_err(told)?;
                table::read_header(&fields, separator).map_err(told)?;
                self.separator = Some(separator);
            }
            let lines = bytes.iter().filter(|byte| **byte == b'\n').count();
            self.origin.line += lines;
            self.origin.offset += length;
            self.at = at + length;
            if row.is_some() {
                return Ok(row);
            }
        }
    }
}

impl<F: FnMut() -> Result<Vec<u8>, String>> Iterator for Reader<F> {
    type Item = Result<KeyValue, Box<Diagnostic>>;

    fn next(&mut self) -> Option<Self::Item> {
        let row = self.next_row().transpose();
        if let Some(Err(_)) = &row {
            // Stop reading, because the input after an error cannot be trusted.
            (self.decoder, self.at) = (None, self.text.len());
            self.form = Some(Form::JsonLines);
        }
        row
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::super::{Table, cells};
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
