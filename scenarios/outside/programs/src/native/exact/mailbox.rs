//! Passes inputs to a tracer thread, and outputs back.
//!
//! A channel of the standard library wakes its receiver while it holds a lock. On one processor,
//! that doubles the number of context switches.

use std::sync::{Condvar, Mutex};
use std::time::Duration;

use crate::{Input, Output, Remark};

const UNPOISONED: &str = "no thread panics while it holds the mailbox";

#[derive(Default)]
pub(super) struct Mailbox {
    letter: Mutex<Option<Letter>>,
    changed: Condvar,
}

pub(super) enum Letter {
    Input(Input),
    Output(Finished),
    Quit,
}

/// The results of a step.
#[derive(Default)]
pub(super) struct Finished {
    pub(super) output: Output,
    pub(super) remarks: Vec<Remark>,
    /// The number of times that a thread stopped.
    pub(super) work: u64,
}

impl Mailbox {
    pub(super) fn put(&self, letter: Letter) {
        *self.letter.lock().expect(UNPOISONED) = Some(letter);
        self.changed.notify_all();
    }

    /// Waits for the next input. There is none if the tracer is to quit.
    pub(super) fn take_input(&self) -> Option<Input> {
        let letter = self.letter.lock().expect(UNPOISONED);
        let is_absent = |it: &mut Option<Letter>| matches!(it, None | Some(Letter::Output(..)));
        let letter = self.changed.wait_while(letter, is_absent);
        match letter.expect(UNPOISONED).take()? {
            Letter::Input(input) => Some(input),
            _ => None,
        }
    }

    pub(super) fn take_output(&self, timeout: Duration) -> Option<Finished> {
        let letter = self.letter.lock().expect(UNPOISONED);
        let is_absent = |it: &mut Option<Letter>| !matches!(it, Some(Letter::Output(..)));
        let letter = self.changed.wait_timeout_while(letter, timeout, is_absent);
        match (letter.expect(UNPOISONED).0).take_if(|it| matches!(it, Letter::Output(..)))? {
            Letter::Output(finished) => Some(finished),
            _ => None,
        }
    }
}
