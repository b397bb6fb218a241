//! Stops a program whose messages travel in a circle, since its run would hardly advance.

use seedbed_sim::Span;
use xxhash_rust::xxh3::xxh3_64;

use super::message::{Envelope, error};

/// The time to which the limits apply.
const PERIOD: Span = Span::from_secs(5);
/// The most messages that one node sends.
const MESSAGES_MAX: u32 = 100_000;
/// The most messages in a chain that each repeat one of the two before.
const REPEATS_MAX: u32 = 1_000;
/// The length from which the messages of a chain are compared.
const LONG_CHAIN: u32 = 32;

const ADVICE: &str = "Look for messages that travel in a circle. A node should forward only what is new to it, and should not reply to replies.";

/// A number of events since the start of the current [`PERIOD`].
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Rate {
    since: Span,
    count: u32,
}

/// The messages between servers that led to a message, each sent at once in answer to the last.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Chain {
    length: u32,
    /// The hashes of the last two bodies, without their IDs.
    last: [u64; 2],
    repeats: Rate,
}

impl Rate {
    fn add(&mut self, now: Span) -> u32 {
        if now > self.since + PERIOD {
            *self = Self {
                since: now,
                count: 0,
            };
        }
        self.count += 1;
        self.count
    }

    /// Counts a node's message, or returns the program's error.
    pub(super) fn count_message(&mut self, line: &str, now: Span) -> Result<(), String> {
        if self.add(now) <= MESSAGES_MAX {
            return Ok(());
        }
        Err(error(
            &format!("sent more than {MESSAGES_MAX} messages within {PERIOD}"),
            line,
            ADVICE,
        ))
    }
}

impl Chain {
    /// Returns the chain with one more message, or the program's error.
    pub(super) fn extended(mut self, line: &str, now: Span) -> Result<Self, String> {
        self.length = self.length.saturating_add(1);
        if self.length < LONG_CHAIN {
            return Ok(self);
        }
        let mut body = Envelope::parse(line)?.body;
        (body["msg_id"], body["in_reply_to"]) = Default::default();
        let hash = xxh3_64(body.to_string().as_bytes());
        if !self.last.contains(&hash) {
            self.repeats.count = 0;
        } else if self.repeats.add(now) > REPEATS_MAX {
            return Err(error(
                &format!(
                    "is part of a loop that repeated the same messages {REPEATS_MAX} times within {PERIOD}"
                ),
                line,
                ADVICE,
            ));
        }
        self.last = [self.last[1], hash];
        Ok(self)
    }
}
