//! Decodes text files in common encodings to UTF-8.
//!
//! ```text
//!  EF BB BF   UTF-8 with a byte-order mark          the mark is removed
//!  FF FE      UTF-16, little-endian                 decoded; Windows PowerShell's `>` writes this
//!  FE FF      UTF-16, big-endian                    decoded
//!  7B 00      UTF-16 without a mark, or UTF-32      rejected, with advice on saving it as UTF-8
//!  else       UTF-8                                 passed through unchanged
//! ```
//!
//! A [`Decoder`] accepts a file's bytes in chunks of any length, and never accesses the file
//! itself. Bytes that it passes through may still be invalid UTF-8. The code that reads the text
//! detects this and reports the position.

use std::borrow::Cow;
use std::fmt;

use crate::diagnostic::{Diagnostic, Origin, Problem};

/// The number of leading bytes needed to distinguish all encodings.
const DETECTION_BYTES: usize = 4;

/// An encoding other than UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Encoding {
    Utf16Le,
    Utf16Be,
    Utf32Le,
    Utf32Be,
}

impl Encoding {
    /// Returns the encoding's name for `iconv`.
    const fn name(self) -> &'static str {
        match self {
            Self::Utf16Le => "UTF-16LE",
            Self::Utf16Be => "UTF-16BE",
            Self::Utf32Le => "UTF-32LE",
            Self::Utf32Be => "UTF-32BE",
        }
    }

    /// Returns the encoding's name for PowerShell's `-Encoding` option.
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

/// The encoding indicated by a file's first bytes.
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
            // Text never contains a zero byte, and every supported format starts with an ASCII
            // character.
            [1..=0x7F, 0, 0, 0, ..] => Self::Refused(Encoding::Utf32Le),
            [0, 0, 0, 1..=0x7F, ..] => Self::Refused(Encoding::Utf32Be),
            [1..=0x7F, 0, ..] => Self::Refused(Encoding::Utf16Le),
            [0, 1..=0x7F, ..] => Self::Refused(Encoding::Utf16Be),
            _ => Self::Utf8 { mark_bytes: 0 },
        }
    }
}

/// An error that prevents a text from being decoded, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecodeError {
    /// The line number, starting at 1.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    message: &'static str,
    encoding: Encoding,
}

impl DecodeError {
    /// Converts the error to a diagnostic. `file` is the file name to use in messages.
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

/// An incremental decoder that converts the bytes of a text file to UTF-8.
#[derive(Clone, Debug, Default)]
pub struct Decoder {
    state: State,
}

#[derive(Clone, Debug)]
enum State {
    /// The first bytes, which are buffered while the encoding is still ambiguous.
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
    /// Returns the name of the source encoding, or `None` if it is UTF-8.
    pub fn encoding(&self) -> Option<&'static str> {
        match &self.state {
            State::Utf16(_) => Some("UTF-16"),
            _ => None,
        }
    }

    /// Consumes the next chunk of bytes, and returns the text decoded from it.
    ///
    /// # Errors
    /// Returns an error if the bytes are malformed or in an unsupported encoding.
    pub fn feed<'a>(&mut self, bytes: &'a [u8]) -> Result<Cow<'a, [u8]>, DecodeError> {
        match &mut self.state {
            State::Utf8 => Ok(Cow::Borrowed(bytes)),
            State::Utf16(decoder) => decoder.feed(bytes).map(Cow::Owned),
            State::Beginning(first) => {
                first.extend_from_slice(bytes);
                if first.len() < DETECTION_BYTES {
                    return Ok(Cow::Owned(Vec::new()));
                }
                let first = std::mem::take(first);
                self.begin(&first).map(Cow::Owned)
            }
        }
    }

    /// Signals the end of the file, and returns any remaining text.
    ///
    /// # Errors
    /// Returns an error if the file ends in the middle of a character or is in an unsupported
    /// encoding.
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

/// Decodes a whole file that is in memory. `file` is the file name to use in messages.
///
/// # Errors
/// Returns a diagnostic with the position of the problem if the bytes are not valid text.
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

/// Converts a UTF-8 error to a `Problem` located at the invalid byte.
#[doc(hidden)]
pub fn not_utf8(error: std::str::Utf8Error) -> Problem {
    let good = error.valid_up_to();
    Problem::new(good..good + 1, "this is not UTF-8 text").help("save the file as UTF-8")
}

/// A decoder for the UTF-16 text that follows a byte-order mark.
#[derive(Clone, Debug)]
struct Utf16 {
    is_big_endian: bool,
    /// The first byte of a code unit whose second byte is in the next chunk.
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

    /// Consumes a code unit, and returns the character that it completes, if any.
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

    /// Decodes `bytes`, checking that the result does not depend on the chunk size.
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
