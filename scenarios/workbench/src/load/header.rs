//! Finds the separator and the header of a table from its first rows.

use seedbed_text::csv::{Dialect, Separator};
use seedbed_text::diagnostic::Diagnostic;
use seedbed_text::records::Records;

use super::Options;
use super::number::is_number;
use super::reader::{Chunks, File, text_of};

/// The number of rows, and roughly the number of bytes, that are examined.
const SAMPLE_ROWS: usize = 100;
const SAMPLE_BYTES: usize = 1 << 20;

/// The number of rows of any kind that may precede an empty row above the header.
const PREAMBLE_ROWS_MAX: usize = 10;

/// The separators, from the one that is least likely to occur within a value.
const SEPARATORS: [Separator; 4] = [
    Separator::Tab,
    Separator::Semicolon,
    Separator::Comma,
    Separator::Bar,
];

/// Where a table begins, and how its rows are written.
#[derive(Clone, Copy, Debug)]
pub(super) struct Header {
    pub(super) separator: Separator,
    /// The number of records above the header or the first row, including blank ones.
    pub(super) position: usize,
    /// Whether a title or other text is among them.
    pub(super) has_title: bool,
    /// The number of records above the rows, including the header.
    pub(super) skipped: usize,
    /// Whether the file is the output of TPC-H's generator, where spaces are part of the values.
    pub(super) is_tbl: bool,
    /// Whether quotes are part of the values, as in many files with tabs.
    pub(super) is_unquoted: bool,
}

/// A record that is not blank.
struct Shape {
    position: usize,
    fields: usize,
    filled: usize,
    numbers: usize,
    first: String,
}

impl Header {
    /// Returns whether the record at `position` names the columns. Otherwise it is a row.
    pub(super) fn has_names(self) -> bool {
        self.skipped > self.position
    }

    pub(super) fn dialect(self) -> Dialect {
        if self.is_unquoted {
            Dialect::PlainTabs
        } else if self.is_tbl {
            Dialect::Strict(self.separator)
        } else {
            Dialect::Lenient(self.separator)
        }
    }
}

/// Returns the table's header. `usual` is the separator of a table with one column.
pub(super) fn find(
    file: File<'_>,
    usual: Separator,
    options: Options,
) -> Result<Header, Box<Diagnostic>> {
    let start = file.records()?.peek(|text| text.len() >= 8)?.to_vec();
    let declared = declared_separator(&start);
    let mut best = None;
    for separator in SEPARATORS {
        if declared.is_some_and(|declared| declared != separator) {
            continue;
        }
        let shapes = shapes(file.records()?, separator, declared.is_some());
        let score = score(&shapes);
        let is_fallback = separator == declared.unwrap_or(usual);
        let rank = (score, score.is_none() && is_fallback);
        if best.as_ref().is_none_or(|(top, _, _)| rank > *top) {
            best = Some((rank, separator, shapes));
        }
    }
    let ((score, _), separator, shapes) = best.expect("one separator is tried");
    let titles = match score {
        _ if options.lacks_header => 0,
        Some(_) => count_titles(&shapes),
        None => usize::from(has_title_above_one_column(&shapes)),
    };
    let first = usize::from(declared.is_some());
    let position = shapes.get(titles).map_or(first, |shape| shape.position);
    Ok(Header {
        separator,
        position,
        has_title: titles > 0,
        skipped: if options.lacks_header {
            first
        } else {
            position + 1
        },
        is_unquoted: false,
        is_tbl: options.lacks_header && separator == Separator::Bar && file.name.ends_with(".tbl"),
    })
}

/// Reads a first line such as `sep=;`, which some programs write for Excel.
fn declared_separator(start: &[u8]) -> Option<Separator> {
    let (prefix, rest) = start
        .strip_prefix(b"\"")
        .unwrap_or(start)
        .split_at_checked(4)?;
    let is_declared = |it: &Separator| rest.first() == Some(&(it.char() as u8));
    let found = SEPARATORS.into_iter().find(is_declared);
    found.filter(|_| prefix.eq_ignore_ascii_case(b"sep="))
}

/// Describes the first records. Errors are left for the pass that reads the whole file.
fn shapes(mut records: Records<Chunks<'_>>, separator: Separator, skips_first: bool) -> Vec<Shape> {
    let dialect = Dialect::Lenient(separator);
    let mut shapes = Vec::new();
    for position in 0.. {
        let is_enough = shapes.len() == SAMPLE_ROWS || records.origin().offset > SAMPLE_BYTES;
        if is_enough || records.advance(dialect.framing()) != Ok(true) {
            break;
        }
        let Ok(fields) = text_of(records.bytes()).and_then(|text| dialect.fields(text)) else {
            // A broken first row is still the header, so that its error is reported.
            shapes.push(Shape {
                position,
                fields: 0,
                filled: 0,
                numbers: 0,
                first: String::new(),
            });
            continue;
        };
        let texts = || fields.iter().map(|field| &*field.text);
        let filled = texts().filter(|text| !text.is_empty()).count();
        if filled > 0 && !(skips_first && position == 0) {
            shapes.push(Shape {
                position,
                fields: fields.len(),
                filled,
                numbers: texts().filter(|text| is_number(text)).count(),
                first: fields[0].text.to_string(),
            });
        }
    }
    shapes
}

/// Rates a separator by the number of rows that it splits into the same number of fields, and then
/// by whether it splits the second row, which may be a header below a title, and the first. Returns
/// `None` if the table seems to have one column.
fn score(shapes: &[Shape]) -> Option<(usize, bool, bool)> {
    let split: Vec<&Shape> = shapes.iter().filter(|shape| shape.fields > 1).collect();
    let like = |shape: &&Shape| split.iter().filter(|it| it.fields == shape.fields).count();
    let agreeing = split.iter().map(like).max()?;
    let splits_first = shapes[0].fields > 1;
    let below = shapes.iter().skip_while(|shape| shape.fields <= 1).count();
    let is_regular = agreeing > 1 && agreeing * 2 > below;
    let has_header = count_titles(shapes) > 0;
    // Later rows with a wrong number of fields must not make another separator win.
    let bonus = if splits_first {
        split.len() - agreeing
    } else {
        0
    };
    let splits_second = shapes.get(1).is_some_and(|shape| shape.fields > 1);
    let score = (agreeing + bonus, splits_second, splits_first);
    (splits_first || is_regular && has_header).then_some(score)
}

/// Returns the number of rows above the header, such as a title or the date of an export.
fn count_titles(shapes: &[Shape]) -> usize {
    let width = shapes.iter().map(|shape| shape.filled).max().unwrap_or(0);
    let is_apart = |count: usize| shapes[count - 1].position + 1 < shapes[count].position;
    // Narrower rows of any kind may be set off by an empty row.
    let narrow = shapes.iter().take_while(|it| it.filled < width).count();
    if (1..=PREAMBLE_ROWS_MAX).contains(&narrow) && is_apart(narrow) && shapes[narrow].numbers == 0
    {
        let has_data = shapes[1..narrow].iter().any(|it| is_number(&it.first));
        if !has_data && !shapes[0].first.is_empty() {
            return narrow;
        }
    }
    let is_title = |shape: &&Shape| {
        let is_remark = shape.first.starts_with("# ") || shape.first.ends_with(':');
        let is_sparse = shape.filled == 1 || shape.filled * 2 < width && shape.fields >= width;
        shape.filled < width && !shape.first.is_empty() && (is_remark || is_sparse)
    };
    let count = shapes.iter().take_while(is_title).count();
    let (Some(title), Some(header)) = (shapes[..count].last(), shapes.get(count)) else {
        return 0;
    };
    // A row with numbers is more likely to be data, but headings can be years.
    let allows_years = (title.fields == 1 || is_apart(count)) && !is_number(&header.first);
    if header.numbers == 0 || allows_years {
        count
    } else {
        0
    }
}

/// Returns whether a table with one column begins with a title, an empty row, a heading and a number.
fn has_title_above_one_column(shapes: &[Shape]) -> bool {
    matches!(shapes, [title, header, row, ..]
        if title.position + 1 < header.position && header.numbers == 0 && row.numbers > 0)
}
