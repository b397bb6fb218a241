//! Generated values without their padding.
//!
//! A load writes `NAME-17` and pads it with dots to the size that the scenario asks for. Histories keep the dots. Text for
//! people drops them, because they look as if the value was cut off.

use std::borrow::Cow;

use super::{Operation, Value};

/// People write up to three dots themselves.
const ELLIPSIS_DOTS: usize = 3;

/// The workloads of scripted steps and of imported histories.
const NOT_GENERATED: [&str; 2] = ["script", "file"];

/// A value, or a sentence that mentions values, without padding. Padding is a run of dots after `NAME-NUMBER`. Up to three
/// dots count only if they end a value of exactly that form, alone or in quotes.
pub fn without_padding(text: &str) -> Cow<'_, str> {
    let mut shown = String::new();
    let (mut copied, mut end) = (0, 0);
    while let Some(offset) = text[end..].find('.') {
        let start = end + offset;
        let after = text[start..].trim_start_matches('.');
        end = text.len() - after.len();
        let before_number = text[..start].trim_end_matches(|c: char| c.is_ascii_digit());
        let name = before_number
            .strip_suffix('-')
            .filter(|name| before_number.len() < start && name.ends_with(is_name_char));
        let is_padding = name.is_some_and(|name| {
            end - start > ELLIPSIS_DOTS
                || (after.is_empty() && name.chars().all(is_name_char))
                || (after.starts_with('"') && name.trim_end_matches(is_name_char).ends_with('"'))
        });
        if is_padding {
            shown.push_str(&text[copied..start]);
            copied = end;
        }
    }
    if copied == 0 {
        return Cow::Borrowed(text);
    }
    Cow::Owned(shown + &text[copied..])
}

fn is_name_char(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '-' | '_' | '.')
}

impl Operation {
    /// A value that this operation carried or returned, as people are shown it. An operation that no load generated keeps
    /// a full stop or an ellipsis even after a name and a number: `order-17...`.
    pub fn show(&self, value: &Value) -> String {
        let text = value.to_string();
        let shown = without_padding(&text);
        if NOT_GENERATED.contains(&&*self.load) && text.len() - shown.len() <= ELLIPSIS_DOTS {
            return text;
        }
        shown.into_owned()
    }
}
