//! Formats a moment of a run for a sentence or a label.

use seedbed_sim::{Instant, Span};

/// A moment of the run, to the millisecond, or to the microsecond in its first 10 ms.
pub fn moment(at: Instant) -> String {
    let grain = if at.as_nanos() < 10_000_000 {
        1_000
    } else {
        1_000_000
    };
    match Span::from_nanos(at.as_nanos() / grain * grain) {
        Span::ZERO => "0 ms".to_owned(),
        long if long >= Span::LONG => (Instant::ZERO + long).to_string(),
        short => short.to_string(),
    }
}
