//! Text files as people save them, as UTF-8.
//!
//! ```text
//!  EF BB BF   UTF-8 with a byte-order mark          the mark is left out
//!  FF FE      UTF-16, little-endian                 decoded: Windows PowerShell's `>` writes it
//!  FE FF      UTF-16, big-endian                    decoded
//!  7B 00      UTF-16 without a mark, or UTF-32      refused, with how to save it as UTF-8
//!  else       UTF-8                                 handed on as it is
//! ```
//!
//! A [`Decoder`] takes a file in pieces of any length and never sees the file itself. What it hands on as it is may still be
//! no UTF-8: whoever reads the text finds that, at its place.

use std::borrow::Cow;
use std::fmt;

use crate::diagnostic::{Diagnostic, Origin, Problem};

/// So many bytes tell all encodings apart.
const BEGINNING_BYTES: usize = 4;

/// An encoding that is not UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Encoding {
    Utf16Le,
    Utf16Be,
    Utf32Le,
    Utf32Be,
}

impl Encoding {
    /// Its name, as `iconv` has it.
    const fn name(self) -> &'static str {
        match self {
            Self::Utf16Le => "UTF-16LE",
            Self::Utf16Be => "UTF-16BE",
            Self::Utf32Le => "UTF-32LE",
            Self::Utf32Be => "UTF-32BE",
        }
    }

    /// Its name, as PowerShell's `-Encoding` has it.
    const fn powershell_name(self) -> &'static str {
        match self {
            Self::Utf16Le => "Unicode",
            Self::Utf16Be => "BigEndianUnicode",
            Self::Utf32Le => "UTF32",
            Self::Utf32Be => "BigEndianUTF32",
        }
    }

    fn how_to_save(self) -> String {
        format!(
            "save the file as UTF-8: in an editor, with `iconv -f {} -t UTF-8 OLD > NEW`, or in PowerShell with \
             `Get-Content -Encoding {} OLD | Set-Content -Encoding utf8 NEW`",
            self.name(),
            self.powershell_name()
        )
    }
}

/// What a file's first bytes say of it.
enum Beginning {
    Utf8 { mark_bytes: usize },
    Utf16 { is_big_endian: bool },
    Refused(Encoding),
}

impl Beginning {
    fn of(bytes: &[u8]) -> Self {
        match bytes {
            [0xFF, 0xFE, 0, 0, ..] => Self::Refused(Encoding::Utf32Le),
            [0, 0, 0xFE, 0xFF, ..] => Self::Refused(Encoding::Utf32Be),
            [0xEF, 0xBB, 0xBF, ..] => Self::Utf8 { mark_bytes: 3 },
            [0xFF, 0xFE, ..] => Self::Utf16 {
                is_big_endian: false,
            },
            [0xFE, 0xFF, ..] => Self::Utf16 {
                is_big_endian: true,
            },
            // No text has a zero byte, and each format begins with a character of ASCII.
            [1..=0x7F, 0, 0, 0, ..] => Self::Refused(Encoding::Utf32Le),
            [0, 0, 0, 1..=0x7F, ..] => Self::Refused(Encoding::Utf32Be),
            [1..=0x7F, 0, ..] => Self::Refused(Encoding::Utf16Le),
            [0, 1..=0x7F, ..] => Self::Refused(Encoding::Utf16Be),
            _ => Self::Utf8 { mark_bytes: 0 },
        }
    }
}

/// Why a text can't be decoded, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecodeError {
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1, in characters.
    pub column: usize,
    message: &'static str,
    encoding: Encoding,
}

impl DecodeError {
    /// As a mistake in the file. `file` is what messages call it.
    pub fn in_file(&self, file: &str) -> Diagnostic {
        let origin = Origin {
            line: self.line,
            column: self.column,
            ..Origin::START
        };
        Problem::new(0..0, self.to_string())
            .expected("UTF-8 text")
            .help(self.encoding.how_to_save())
            .locate_in(file, "", origin)
    }
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.message, self.encoding.name())
    }
}

impl std::error::Error for DecodeError {}

/// Turns the bytes of a text file into UTF-8, piece by piece.
#[derive(Clone, Debug, Default)]
pub struct Decoder {
    state: State,
}

#[derive(Clone, Debug)]
enum State {
    /// The first bytes, as long as they may mean several things.
    Beginning(Vec<u8>),
    Utf8,
    Utf16(Utf16),
}

impl Default for State {
    fn default() -> Self {
        Self::Beginning(Vec::new())
    }
}

impl Decoder {
    /// What the text is decoded from, if that is not UTF-8.
    pub fn encoding(&self) -> Option<&'static str> {
        match &self.state {
            State::Utf16(_) => Some("UTF-16"),
            _ => None,
        }
    }

    /// Takes the next bytes, and returns what they add to the text.
    ///
    /// # Errors
    /// When they are in an encoding that is not read, or broken.
    pub fn feed<'a>(&mut self, bytes: &'a [u8]) -> Result<Cow<'a, [u8]>, DecodeError> {
        match &mut self.state {
            State::Utf8 => Ok(Cow::Borrowed(bytes)),
            State::Utf16(decoder) => decoder.feed(bytes).map(Cow::Owned),
            State::Beginning(first) => {
                first.extend_from_slice(bytes);
                if first.len() < BEGINNING_BYTES {
                    return Ok(Cow::Owned(Vec::new()));
                }
                let first = std::mem::take(first);
                self.begin(&first).map(Cow::Owned)
            }
        }
    }

    /// The file is at its end; returns what is left of the text.
    ///
    /// # Errors
    /// When the file ends in the middle of a character, or is in an encoding that is not read.
    pub fn finish(mut self) -> Result<Vec<u8>, DecodeError> {
        let mut rest = Vec::new();
        if let State::Beginning(first) = &mut self.state {
            let first = std::mem::take(first);
            rest = self.begin(&first)?;
        }
        match self.state {
            State::Utf16(decoder) => decoder.finish().map(|()| rest),
            _ => Ok(rest),
        }
    }

    fn begin(&mut self, first: &[u8]) -> Result<Vec<u8>, DecodeError> {
        match Beginning::of(first) {
            Beginning::Utf8 { mark_bytes } => {
                self.state = State::Utf8;
                Ok(first[mark_bytes..].to_vec())
            }
            Beginning::Utf16 { is_big_endian } => {
                let mut decoder = Utf16::new(is_big_endian);
                let text = decoder.feed(&first[2..])?;
                self.state = State::Utf16(decoder);
                Ok(text)
            }
            Beginning::Refused(encoding) => Err(DecodeError {
                line: 1,
                column: 1,
                message: "this is not UTF-8 text; it looks like",
                encoding,
            }),
        }
    }
}

/// Decodes a whole file that is in memory. `file` is what messages call it.
///
/// # Errors
/// When it is no text, with the place.
pub fn decode(file: &str, bytes: &[u8]) -> Result<String, Box<Diagnostic>> {
    let told = |error: DecodeError| Box::new(error.in_file(file));
    let mut decoder = Decoder::default();
    let mut text = decoder.feed(bytes).map_err(told)?.into_owned();
    text.extend(decoder.finish().map_err(told)?);
    String::from_utf8(text).map_err(|error| {
        let shown = String::from_utf8_lossy(error.as_bytes());
        let problem = not_utf8(error.utf8_error());
        Box::new(problem.locate_in(file, &shown, Origin::START))
    })
}

/// The problem of bytes that are no UTF-8, at its place.
#[doc(hidden)]
pub fn not_utf8(error: std::str::Utf8Error) -> Problem {
    let good = error.valid_up_to();
    Problem::new(good..good + 1, "this is not UTF-8 text").help("save the file as UTF-8")
}

/// Decodes UTF-16 behind its mark.
#[derive(Clone, Debug)]
struct Utf16 {
    is_big_endian: bool,
    /// The first byte of a unit whose second one is in the next piece.
    half_unit: Option<u8>,
    /// The first half of a surrogate pair.
    high_surrogate: Option<u16>,
    line: usize,
    column: usize,
}

impl Utf16 {
    fn new(is_big_endian: bool) -> Self {
        Self {
            is_big_endian,
            half_unit: None,
            high_surrogate: None,
            line: 1,
            column: 1,
        }
    }

    fn feed(&mut self, bytes: &[u8]) -> Result<Vec<u8>, DecodeError> {
        let mut text = String::with_capacity(bytes.len() / 2 + 4);
        for &byte in bytes {
            let Some(first) = self.half_unit.take() else {
                self.half_unit = Some(byte);
                continue;
            };
            let unit = if self.is_big_endian {
                u16::from_be_bytes([first, byte])
            } else {
                u16::from_le_bytes([first, byte])
            };
            if let Some(char) = self.unit(unit)? {
                text.push(char);
            }
        }
        Ok(text.into_bytes())
    }

    fn finish(&self) -> Result<(), DecodeError> {
        if self.half_unit.is_some() || self.high_surrogate.is_some() {
            return Err(self.error("the file is cut off in the middle of a character of"));
        }
        Ok(())
    }

    /// The character that ends with this unit, if one does.
    fn unit(&mut self, unit: u16) -> Result<Option<char>, DecodeError> {
        let high = self.high_surrogate.take();
        if high.is_none() && (0xD800..0xDC00).contains(&unit) {
            self.high_surrogate = Some(unit);
            return Ok(None);
        }
        let Some(Ok(char)) = char::decode_utf16(high.into_iter().chain([unit])).next() else {
            return Err(self.error("there is half a character in text that is marked as"));
        };
        if char == '\n' {
            self.line += 1;
            self.column = 1;
        } else {
            self.column += 1;
        }
        Ok(Some(char))
    }

    fn error(&self, message: &'static str) -> DecodeError {
        DecodeError {
            line: self.line,
            column: self.column,
            message,
            encoding: if self.is_big_endian {
                Encoding::Utf16Be
            } else {
                Encoding::Utf16Le
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, is_big_endian: bool) -> Vec<u8> {
        let units = std::iter::once(0xFEFF).chain(text.encode_utf16());
        units
            .flat_map(|unit| {
                if is_big_endian {
                    unit.to_be_bytes()
                } else {
                    unit.to_le_bytes()
                }
            })
            .collect()
    }

    /// What comes out is the same in pieces of any length.
    fn in_pieces(bytes: &[u8]) -> Result<String, Box<Diagnostic>> {
        let whole = decode("f", bytes);
        for size in [1, 3] {
            let mut decoder = Decoder::default();
            let mut text = Vec::new();
            let fed = bytes.chunks(size).try_for_each(|piece| {
                decoder
                    .feed(piece)
                    .map(|more| text.extend_from_slice(&more))
            });
            let rest = fed.and_then(|()| decoder.finish());
            match (&whole, rest) {
                (Ok(whole), Ok(rest)) => {
                    text.extend(rest);
                    assert_eq!(text, whole.as_bytes(), "in pieces of {size}");
                }
                (Err(whole), Err(error)) => assert_eq!(**whole, error.in_file("f")),
                (whole, rest) => panic!("in pieces of {size}: {whole:?} and {rest:?}"),
            }
        }
        whole
    }

    #[test]
    fn marked_text_is_decoded_and_the_mark_left_out() {
        let text = "schön 😀\r\n{}";
        for bytes in [
            text.as_bytes().to_vec(),
            ["\u{feff}", text].concat().into_bytes(),
            utf16(text, false),
            utf16(text, true),
        ] {
            assert_eq!(in_pieces(&bytes).expect("good"), text);
        }
        for short in ["", "a", "ab"] {
            assert_eq!(in_pieces(short.as_bytes()).expect("good"), short);
            assert_eq!(in_pieces(&utf16(short, true)).expect("good"), short);
        }
    }

    #[test]
    fn text_without_a_mark_that_is_no_utf8_is_refused_with_what_it_seems_to_be() {
        for (bytes, name) in [
            (&b"{\0\"\0p\0"[..], "iconv -f UTF-16LE"),
            (b"\0{\0\"\0p", "iconv -f UTF-16BE"),
            (b"{\0\0\0\"\0\0\0", "iconv -f UTF-32LE"),
            (b"\xFF\xFE\0\0{\0\0\0", "iconv -f UTF-32LE"),
            (b"\0\0\0{", "iconv -f UTF-32BE"),
        ] {
            let told = in_pieces(bytes).expect_err("not UTF-8").to_string();
            assert!(
                told.starts_with("f:1:1: error") && told.contains(name),
                "{told}"
            );
        }
    }

    #[test]
    fn broken_utf16_is_refused_at_its_place() {
        let mut cut = utf16("{}\nab", false);
        cut.pop();
        let error = in_pieces(&cut).expect_err("half a unit");
        assert_eq!((error.line, error.column), (2, 2));
        assert!(error.to_string().contains("cut off"), "{error}");

        let mut lone = utf16("{}\nab", false);
        lone.extend([0x3D, 0xD8, b'c', 0]);
        let error = in_pieces(&lone).expect_err("half a pair");
        assert_eq!((error.line, error.column), (2, 3));
        assert!(error.to_string().contains("half a character"), "{error}");
    }
}
