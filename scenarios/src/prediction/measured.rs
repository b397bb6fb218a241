//! Files of measured latencies, as people save them.
//!
//! ```text
//! # one a line: a number of milliseconds, or a duration
//! 2.75
//! 3.2ms
//! ```
//!
//! or the percentiles that HdrHistogram's `outputPercentileDistribution` prints, as do
//! `HistogramLogProcessor` and `wrk2`, whose values are milliseconds too:
//!
//! ```text
//!        Value     Percentile TotalCount 1/(1-Percentile)
//!
//!        0.250 0.000000000000          3           1.00
//!        …
//!       42.750 1.000000000000      10000
//! #[Mean    =        1.031, StdDeviation   =        0.894]
//! ```
//!
//! HdrHistogram's compressed logs are recognised and refused, with the command that makes
//! percentiles of them.

use seedbed_sim::{Distribution, Span};

use super::Latency;
use crate::encoding;
use crate::file::diagnostic::{Origin, Problem};
use crate::file::duration::parse_nanos;
use crate::file::{Diagnostic, quoted};

/// The longest file, in bytes: some ten million latencies.
pub const MEASURED_BYTES_MAX: usize = 64 * 1024 * 1024;

const SHAPE: &str = "one latency a line: a number of milliseconds, or a duration such as 3.2ms";
/// How compressed histograms begin, in base64.
const COMPRESSED: &str = "HISTFAAA";
const NANOS_PER_MILLI: f64 = 1e6;

/// A line that says something.
struct Line<'a> {
    /// Without blanks around it, and without a comment.
    text: &'a str,
    /// Where that begins in the file.
    start: usize,
}

impl Line<'_> {
    fn wrong(&self, why: &str) -> Problem {
        let span = self.start..self.start + self.text.len();
        Problem::new(span, format!("{} {why}", quoted(self.text)))
    }
}

/// Reads a file. `file` is what messages call it.
pub(super) fn read(file: &str, bytes: &[u8]) -> Result<Latency, Box<Diagnostic>> {
    let text = encoding::decode(file, bytes)?;
    let mut table = lines(&text).skip_while(|line| !is_heading(line)).skip(1);
    let latency = match table.next() {
        Some(first) => percentiles(std::iter::once(first).chain(table)),
        None => latencies(&text),
    };
    latency.map_err(|problem| Box::new(problem.locate_in(file, &text, Origin::START)))
}

fn lines(text: &str) -> impl Iterator<Item = Line<'_>> {
    let mut next = 0;
    text.split('\n').filter_map(move |line| {
        let begin = next;
        next += line.len() + 1;
        let (line, _) = line.split_once('#').unwrap_or((line, ""));
        let indent = line.len() - line.trim_start().len();
        let (text, start) = (line.trim(), begin + indent);
        (!text.is_empty()).then_some(Line { text, start })
    })
}

/// Whether a table of percentiles begins below this line.
fn is_heading(line: &Line<'_>) -> bool {
    line.text.contains("Value") && line.text.contains("Percentile")
}

fn latencies(text: &str) -> Result<Latency, Problem> {
    if let Some(at) = text.find(COMPRESSED) {
        let message = "this is a compressed histogram";
        return Err(Problem::new(at..at + COMPRESSED.len(), message)
            .expected("its percentiles")
            .help("HdrHistogram's `HistogramLogProcessor -i LOG -o OUT` writes them to OUT.hgrm"));
    }
    let mut spans = lines(text)
        .map(|line| latency(&line))
        .collect::<Result<Vec<_>, _>>()?;
    if spans.is_empty() {
        return Err(Problem::new(0..0, "the file holds no latency").expected(SHAPE));
    }
    spans.sort_unstable();
    Ok(Latency::Measured(spans.into()))
}

fn latency(line: &Line<'_>) -> Result<Span, Problem> {
    let text = line.text;
    if text.contains(',') {
        let point = text.replace(',', ".");
        let is_latency = point.parse::<f64>().is_ok() || parse_nanos(&point).is_ok();
        return Err(line
            .wrong("has a comma")
            .expected("a decimal point, and one latency a line")
            .did_you_mean(is_latency.then_some(point.as_str())));
    }
    if let Ok(millis) = text.parse() {
        return span(line, millis);
    }
    match parse_nanos(text) {
        Ok(nanos) => span(line, nanos as f64 / NANOS_PER_MILLI),
        Err(error) => {
            let problem = line.wrong(&error.why).expected(SHAPE);
            Err(match text.contains(|c: char| c.is_ascii_digit()) {
                true => problem.did_you_mean(error.suggestion.as_deref()),
                false => problem.help("a heading or a comment begins with #"),
            })
        }
    }
}

/// As many milliseconds, to the nearest nanosecond.
fn span(line: &Line<'_>, millis: f64) -> Result<Span, Problem> {
    let most = Distribution::MAX;
    if !(0.0..=most.as_millis_f64()).contains(&millis) {
        let expected = format!("a latency from 0 to {most}");
        return Err(line.wrong("is not a latency").expected(expected));
    }
    Ok(Span::from_nanos((millis * NANOS_PER_MILLI).round() as u64))
}

/// Reads the rows of a table of percentiles, up to that of all values. What follows it is ignored.
fn percentiles<'a>(rows: impl Iterator<Item = Line<'a>>) -> Result<Latency, Problem> {
    const WHOLE: f64 = 1e6;
    let mut points: Vec<(u32, Span)> = Vec::new();
    let mut last = Line { text: "", start: 0 };
    for row in rows {
        let mut numbers = row.text.split([',', ' ', '\t']).filter(|it| !it.is_empty());
        let mut number = || numbers.next().and_then(|it| it.parse::<f64>().ok());
        let (Some(millis), Some(share)) = (number(), number()) else {
            return Err(row
                .wrong("is not a row of percentiles")
                .expected("a value in milliseconds, and the share of values up to it"));
        };
        let value = span(&row, millis)?;
        let per_million = (share * WHOLE).round();
        let is_in_order = match points.last() {
            Some((before, smaller)) => f64::from(*before) <= per_million && *smaller <= value,
            None => share == 0.0,
        };
        if !is_in_order || share > 1.0 {
            return Err(row.wrong("is out of order").expected(
                "values and their shares that rise from row to row, from a share of 0 to 1",
            ));
        }
        // Shares that differ by less than a millionth are one.
        points.pop_if(|(before, _)| f64::from(*before) == per_million);
        points.push((per_million as u32, value));
        last = row;
        if share == 1.0 {
            break;
        }
    }
    match Distribution::table(points) {
        Ok(table) => Ok(Latency::Distribution(table)),
        Err(_) => Err(last
            .wrong("is the last row of the percentiles")
            .expected("one more, with a share of 1")),
    }
}
