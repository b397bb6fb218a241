//! A playground, in which typed commands go to one or two real engines on simulated disks.
//!
//! ```text
//!   line ──► command: parse ──► steps ──► engine: run ──► read the keys ──► change: compare, describe
//! ```
//!
//! The engines run alone, without the keys in which a replica keeps its position. Their sizes are
//! tiny, so that a few commands cause a flush or a split.
//!
//! A line is a group commit: its writes are synced when it ends. A crash in the same line therefore
//! shows what an unsynced write risks. `fill` stands for many lines, so it syncs each of its puts.

mod change;
mod command;
mod engine;
#[cfg(test)]
mod tests;

use seedbed_storage::EngineKind;
use seedbed_view::view::keys::KeysView;

use self::command::Request;
pub use self::command::{Command, HELP};
use self::engine::Store;

/// The maximum number of commands in a playground.
const STEPS_MAX: usize = 5_000;

/// A command, and whether a sync follows it.
#[derive(Clone, Debug)]
struct Step {
    command: Command,
    is_synced: bool,
}

/// The commands so far, and the engines that have run them.
#[derive(Clone, Debug)]
pub struct Playground {
    steps: Vec<Step>,
    stores: Vec<Store>,
    /// The number of steps after which `drawings` were made.
    shown: usize,
    drawings: Vec<KeysView>,
}

impl Playground {
    /// Runs a script, with a sync after each command. Returns `None` if the engine has no picture, or the
    /// script exceeds a limit.
    pub fn new(kind: EngineKind, script: Vec<Command>) -> Option<Self> {
        let is_valid = script.len() <= STEPS_MAX && script.iter().all(|it| it.check().is_ok());
        let step = |command| Step {
            command,
            is_synced: true,
        };
        let steps = script.into_iter().map(step).collect();
        (is_valid && engine::KINDS.contains(&kind)).then(|| Self::replay(&[kind], steps))
    }

    fn replay(kinds: &[EngineKind], steps: Vec<Step>) -> Self {
        let mut playground = Self {
            steps,
            stores: kinds.iter().map(|kind| Store::open(*kind)).collect(),
            shown: 0,
            drawings: Vec::new(),
        };
        playground.run_from(0);
        playground
    }

    /// Runs the steps from this index on. Only the last is drawn, because drawing reads every key.
    fn run_from(&mut self, first: usize) {
        self.shown = self.steps.len();
        self.drawings.clear();
        for store in &mut self.stores {
            let Some((last, others)) = self.steps[first..].split_last() else {
                self.drawings.push(change::empty(store));
                continue;
            };
            for step in others {
                store.request(&step.command);
                store.finish(step);
            }
            self.drawings.push(change::run(store, last));
        }
    }

    /// Runs a typed line.
    ///
    /// # Errors
    /// Returns a message about the first mistake, in which case no command runs.
    pub fn enter(&mut self, line: &str) -> Result<(), String> {
        let (mut kinds, mut steps, mut is_cleared) = (self.kinds(), self.steps.clone(), false);
        for request in command::parse(line)? {
            match request {
                Request::Command(command) => steps.push(Step {
                    command,
                    is_synced: false,
                }),
                Request::Fill(count) => steps.extend((steps.len()..).take(count).map(filler)),
                Request::Beside(other) => {
                    kinds.truncate(1);
                    kinds.extend(other);
                }
                Request::Clear => (steps, is_cleared) = (Vec::new(), true),
            }
            if steps.len() > STEPS_MAX {
                return Err(format!(
                    "A playground takes {STEPS_MAX} commands. `clear` starts again."
                ));
            }
        }
        if let Some(last) = steps.last_mut() {
            last.is_synced = true;
        }
        if is_cleared || kinds != self.kinds() {
            *self = Self::replay(&kinds, steps);
        } else if steps.len() > self.steps.len() {
            let first = std::mem::replace(&mut self.steps, steps).len();
            self.run_from(first);
        }
        Ok(())
    }

    /// Draws the engines as they were some commands later or earlier. The next line still follows
    /// the last command.
    pub fn browse(&mut self, by: isize) {
        let count = self.shown.saturating_add_signed(by).min(self.steps.len());
        let earlier = Self::replay(&self.kinds(), self.steps[..count].to_vec());
        (self.shown, self.drawings) = (count, earlier.drawings);
    }

    /// Returns the picture of each engine.
    pub fn drawings(&self) -> &[KeysView] {
        &self.drawings
    }

    /// Returns the number of the command that is drawn.
    pub fn shown(&self) -> usize {
        self.shown
    }

    /// Returns the number of commands so far.
    pub fn command_count(&self) -> usize {
        self.steps.len()
    }

    fn kinds(&self) -> Vec<EngineKind> {
        self.stores.iter().map(|store| store.kind).collect()
    }
}

/// Returns the put that `fill` makes as the step with this index. The keys look random, and no two
/// steps have the same one.
fn filler(index: usize) -> Step {
    // The factor shares no divisor with the modulus, so this is a permutation.
    let scrambled = (index + 1) * 1_973 % 5_200;
    let letter = char::from(b'a' + (scrambled % 26) as u8);
    let (key, value) = (
        format!("{letter}{}", scrambled / 26),
        (index + 1).to_string(),
    );
    Step {
        command: Command::Put { key, value },
        is_synced: true,
    }
}
