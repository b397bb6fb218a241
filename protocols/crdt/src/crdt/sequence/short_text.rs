//! Storage for short strings, such as the text that one keystroke inserts.

use std::fmt;
use std::ops::Deref;

const INLINE_BYTES: usize = 22;

/// A string that is stored inline if it is short. An operation is created, cloned and dropped for
/// each keystroke, and a heap allocation would take longer than all the other work.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum ShortText {
    /// A string stored inline. The unused bytes are zero, so that equal strings compare equal.
    Inline {
        length: u8,
        bytes: [u8; INLINE_BYTES],
    },
    Long(Box<str>),
}

impl From<&str> for ShortText {
    fn from(text: &str) -> Self {
        if text.len() > INLINE_BYTES {
            return Self::Long(text.into());
        }
        let mut bytes = [0; INLINE_BYTES];
        bytes[..text.len()].copy_from_slice(text.as_bytes());
        let length = text.len() as u8;
        Self::Inline { length, bytes }
    }
}

impl Deref for ShortText {
    type Target = str;

    fn deref(&self) -> &str {
        match self {
            Self::Inline { length, bytes } => {
                let text = std::str::from_utf8(&bytes[..usize::from(*length)]);
                text.expect("copied from a text")
            }
            Self::Long(text) => text,
        }
    }
}

impl fmt::Debug for ShortText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}
