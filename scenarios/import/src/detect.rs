//! Which format a file has, and how it is to be cut, by how it begins.
//!
//! ```text
//! {"process": …            JSON: an event of the native format on each line, or its header …
//! {"client": … "call": …   … unless the first object has a `call` or an `input`: then it is Porcupine's
//! [{"process": …           events in a JSON list, or one after the other over several lines
//! [{"client": …            Porcupine's operations in a JSON list
//! {:process …              EDN: Jepsen's; so are [{: and #jepsen.history.Op{:, also behind comments, ;
//! 0  :invoke  :read  nil   Jepsen's `history.txt`
//! ```

use seedbed_text::diagnostic::{Origin, Problem};

use super::json::Json;
use super::{Format, Mistake};

/// If nothing is known after so many bytes, the file is something else.
const LOOKED_AT_BYTES_MAX: usize = 1 << 20;

/// Whether more bytes may come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    NotYet,
    Here,
}

/// How a file is cut into events or operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cut {
    /// One on each line.
    Lines,
    /// By brackets.
    Forms,
}

/// A format, and how the file is cut.
pub(super) type Shape = (Format, Cut);

/// The shape, or `None` where more has to be seen. `known` is the format, where somebody said it.
pub(super) fn shape(
    seen: &[u8],
    known: Option<Format>,
    end: End,
) -> Result<Option<Shape>, Box<Mistake>> {
    let may_grow = end == End::NotYet && seen.len() <= LOOKED_AT_BYTES_MAX;
    let start = first_significant(seen);
    let Some(&first) = seen.get(start) else {
        let is_blank = seen.trim_ascii().is_empty();
        return match known {
            _ if may_grow => Ok(None),
            Some(format) => Ok(Some((format, Cut::Forms))),
            // Comments, and nothing else.
            None if !is_blank => Ok(Some((Format::Jepsen, Cut::Forms))),
            None => Err(Mistake::new(empty(), "", Origin::START)),
        };
    };
    let rest = &seen[start..];
    match (known, first) {
        (Some(Format::Porcupine), _) => Ok(Some((Format::Porcupine, Cut::Forms))),
        (Some(Format::Jepsen), b'{' | b'[' | b'(' | b'#') => Ok(Some((Format::Jepsen, Cut::Forms))),
        (Some(Format::Jepsen), _) => Ok(Some((Format::Jepsen, Cut::Lines))),
        (Some(Format::Native), b'[') => Ok(Some((Format::Native, Cut::Forms))),
        (Some(Format::Native), _) => {
            let shape = of_object(rest, may_grow);
            Ok(shape.map(|(_, cut)| (Format::Native, cut)))
        }
        (None, b'#' | b'(') => Ok(Some((Format::Jepsen, Cut::Forms))),
        (None, b'{') => Ok(of_map(rest, may_grow)),
        (None, b'[') => Ok(of_list(&rest[1..], may_grow)),
        (None, _) => match first_line(rest) {
            // All of it is shown.
            None if may_grow => Ok(None),
            line if is_row(line.unwrap_or(rest)) => Ok(Some((Format::Jepsen, Cut::Lines))),
            _ => Err(stranger(seen)),
        },
    }
}

/// Where the first byte stands that is no blank and in no comment of EDN's.
fn first_significant(seen: &[u8]) -> usize {
    let mut at = 0;
    loop {
        let blanks = seen[at..]
            .iter()
            .take_while(|byte| byte.is_ascii_whitespace());
        at += blanks.count();
        if seen.get(at) != Some(&b';') {
            return at;
        }
        let comment = seen[at..].iter().take_while(|&&byte| byte != b'\n');
        at += comment.count();
    }
}

fn first_line(text: &[u8]) -> Option<&[u8]> {
    let end = text.iter().position(|&byte| byte == b'\n')?;
    Some(&text[..end])
}

/// Whether a line is one of Jepsen's `history.txt`: `0  :invoke  :read  nil`.
fn is_row(line: &[u8]) -> bool {
    rows(line).next() == Some(true)
}

/// Whether a line is meant as a row, even if its type is misspelt or cut off: it begins with a process and a keyword.
pub(super) fn resembles_row(line: &str) -> bool {
    let mut words = line.split_ascii_whitespace();
    let process = words.next().is_some_and(|word| is_process(word.as_bytes()));
    process && words.next().is_some_and(|word| word.starts_with(':'))
}

fn is_process(word: &[u8]) -> bool {
    word == b":nemesis" || word.iter().all(u8::is_ascii_digit)
}

/// Whether another row begins somewhere in what should be the end of one.
pub(super) fn holds_row(text: &str) -> bool {
    rows(text.as_bytes()).any(|begins| begins)
}

/// For each word whether a row begins there: with a process and a type.
fn rows(text: &[u8]) -> impl Iterator<Item = bool> {
    let words = || {
        text.split(u8::is_ascii_whitespace)
            .filter(|word| !word.is_empty())
    };
    let is_type = |word: &[u8]| [&b":invoke"[..], b":ok", b":fail", b":info"].contains(&word);
    let pairs = words().zip(words().skip(1));
    pairs.map(move |(first, second)| is_process(first) && is_type(second))
}

/// What begins with `{`.
fn of_map(text: &[u8], may_grow: bool) -> Option<Shape> {
    let second = text[1..].iter().find(|byte| !byte.is_ascii_whitespace());
    match second {
        Some(b':' | b';' | b',' | b'#') => Some((Format::Jepsen, Cut::Forms)),
        None if may_grow => None,
        _ => of_object(text, may_grow),
    }
}

/// What stands in a list.
fn of_list(inside: &[u8], may_grow: bool) -> Option<Shape> {
    let start = first_significant(inside);
    let shape = match inside.get(start) {
        None if may_grow => return None,
        Some(b'#' | b'(') => (Format::Jepsen, Cut::Forms),
        Some(b'{') => of_map(&inside[start..], may_grow)?,
        // Whoever says what is wrong with it.
        _ if inside.trim_ascii_start().starts_with(b";") => (Format::Jepsen, Cut::Forms),
        _ => (Format::Porcupine, Cut::Forms),
    };
    Some((shape.0, Cut::Forms))
}

/// What the first object says, which may be the first line or go over many.
fn of_object(text: &[u8], may_grow: bool) -> Option<Shape> {
    let mut objects = serde_json::Deserializer::from_slice(text).into_iter::<Json<'_>>();
    let fields = match objects.next() {
        Some(Ok(Json::Object(fields))) => fields,
        Some(Err(error)) if error.is_eof() && may_grow => return None,
        _ => return Some((Format::Native, Cut::Lines)),
    };
    let is_on_one_line = !text[..objects.byte_offset()].contains(&b'\n');
    let is_operation = |name: &str| {
        ["call", "input", "clientid", "client"].contains(&name.to_ascii_lowercase().as_str())
    };
    let native = fields.iter().any(|(name, _)| *name == "type");
    let porcupine = !native && fields.iter().any(|(name, _)| is_operation(name));
    Some(match (porcupine, is_on_one_line) {
        (true, _) => (Format::Porcupine, Cut::Forms),
        (false, true) => (Format::Native, Cut::Lines),
        (false, false) => (Format::Native, Cut::Forms),
    })
}

/// The problem of a file that holds nothing.
pub(super) fn empty() -> Problem {
    Problem::new(0..0, "the file contains no operations")
        .expected("a history: at least one operation")
}

fn stranger(seen: &[u8]) -> Box<Mistake> {
    let first = seen
        .split(|&byte| byte == b'\n')
        .find(|line| !line.trim_ascii().is_empty());
    let before = seen.iter().take_while(|byte| byte.is_ascii_whitespace());
    let line = before.filter(|&&byte| byte == b'\n').count() + 1;
    let text = String::from_utf8_lossy(first.unwrap_or_default());
    let at = text.len() - text.trim_start().len();
    let problem = Problem::new(at..at + 1, "this is not a history").expected(
        "JSON Lines with `{\"process\":…}`, Jepsen's `{:process …}` or Porcupine's `{\"client\":…}`",
    );
    let origin = Origin {
        line,
        ..Origin::START
    };
    Mistake::new(problem, &text, origin)
}
