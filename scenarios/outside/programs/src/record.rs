//! The tree of inputs and outputs that all forks of a run share.
//!
//! The tree only grows, and a step never changes once it is known. Sharing it therefore cannot make
//! one fork affect another.

#![allow(clippy::disallowed_types, reason = "forks may run on several threads")]

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use seedbed_ordered::{SortedMap, SortedSet};
use xxhash_rust::xxh3::xxh3_128;

use crate::{Event, Input, Inspection, Instance, Output, Problem, Program, Remark, Subject, Tier};

/// The number of instances of one node that stay alive. It starts at enough to alternate between
/// two forks, and grows if more forks run at once.
const LIVE_PER_NODE_MIN: usize = 2;
const LIVE_PER_NODE_MAX: usize = 64;

/// A node's place in a [`Record`]: a hash of all the inputs that it has received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position(u128);

impl Position {
    /// The position before any input.
    pub const ROOT: Self = Self(0);

    /// Returns the bytes that [`Self::from_bytes`] reads.
    pub const fn to_bytes(self) -> [u8; 16] {
        self.0.to_le_bytes()
    }

    /// Reads the bytes of [`Self::to_bytes`].
    pub const fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(u128::from_le_bytes(bytes))
    }

    /// Returns the position after one more input.
    #[must_use]
    pub fn after(self, input: &Input) -> Self {
        let json;
        let (kind, number, text): (u8, u64, &str) = match &input.event {
            Event::Start { node, seed } => (0, *seed, node),
            Event::Line(line) => (1, 0, line),
            Event::Wake => (2, 0, ""),
            Event::Close => (3, 0, ""),
            Event::Step(index) => (6, (*index).into(), ""),
            Event::Boot(boot) => {
                json = serde_json::to_string(boot).expect("it has only numbers and strings");
                (4, 0, &json)
            }
            Event::Segment(segment) => {
                json = serde_json::to_string(segment).expect("it has only numbers and strings");
                (5, 0, &json)
            }
        };
        let parts: [&[u8]; 6] = [
            &self.to_bytes(),
            &input.at.as_nanos().to_le_bytes(),
            &input.wall.as_nanos().to_le_bytes(),
            &[kind],
            &number.to_le_bytes(),
            text.as_bytes(),
        ];
        Self(xxh3_128(&parts.concat()))
    }
}

/// The steps that the nodes of a program have taken, and the instances that can take further ones.
pub struct Record {
    program: Option<Arc<dyn Program>>,
    tier: Tier,
    pub(crate) edition: u8,
    tree: Mutex<Tree>,
}

#[derive(Default)]
pub(crate) struct Tree {
    /// The steps in the order in which they were taken, so each follows its parent.
    pub(crate) steps: Vec<Step>,
    /// The index of the step that leads to each position.
    pub(crate) indexes: SortedMap<Position, usize>,
    /// The results of the inspections so far.
    pub(crate) inspections: SortedMap<(Position, Vec<Subject>), Inspection>,
    /// The idle instances, least recently used first.
    live: Vec<Live>,
    /// The positions at which instances were killed to make room.
    evicted: SortedSet<Position>,
    /// The number of times that such an instance was needed again.
    regrets: usize,
}

#[derive(Clone)]
pub(crate) struct Step {
    pub(crate) from: Position,
    /// The index of the step that leads to `from`.
    pub(crate) parent: Option<usize>,
    pub(crate) input: Input,
    pub(crate) output: Arc<Output>,
    pub(crate) remarks: Vec<Remark>,
    /// Its [work](Instance::work), which a saved record does not keep.
    pub(crate) work: u64,
}

struct Live {
    node: Arc<str>,
    position: Position,
    instance: Box<dyn Instance>,
}

impl Record {
    /// The edition of every new record. Raise it with any change to the inputs that a program gets.
    pub const EDITION: u8 = 5;

    /// Returns an empty record that runs `program` for the steps that it does not know.
    pub fn new(program: Arc<dyn Program>) -> Self {
        Self {
            tier: program.tier(),
            program: Some(program),
            edition: Self::EDITION,
            tree: Mutex::default(),
        }
    }

    /// Returns an empty record without a program. Every step gives [`Problem::NotRecorded`].
    pub(crate) fn without_program(tier: Tier) -> Self {
        Self {
            tier,
            program: None,
            edition: Self::EDITION,
            tree: Mutex::default(),
        }
    }

    /// Returns the version of the workloads' rules that made the inputs. A replay must make the same
    /// inputs again, so it follows those rules.
    pub fn edition(&self) -> u8 {
        self.edition
    }

    /// Returns the tier in which the steps were taken.
    pub fn tier(&self) -> Tier {
        self.tier
    }

    /// Returns the program, unless the record only replays.
    pub fn program(&self) -> Option<&Arc<dyn Program>> {
        self.program.as_ref()
    }

    /// Gives an input to the node at `from`, and returns its new position, its output and the remarks.
    pub fn step(&self, from: Position, input: Input) -> (Position, Arc<Output>, Vec<Remark>) {
        let to = from.after(&input);
        if let Some(step) = self.tree().step_to(to) {
            return (to, Arc::clone(&step.output), step.remarks.clone());
        }
        let Some((mut live, past)) = self.instance_before(from, &input) else {
            return (to, Arc::new(Problem::NotRecorded.into()), Vec::new());
        };
        let mut has_diverged = false;
        for step in &past {
            has_diverged |= live.instance.step(&step.input) != *step.output;
            has_diverged |= !step.sent_the_same(&live.instance.take_remarks());
        }
        let mut output = live.instance.step(&input);
        if has_diverged && !output.problem.as_ref().is_some_and(Problem::is_fatal) {
            output.problem = Some(Problem::Diverged);
        }
        live.position = to;
        let mut tree = self.tree();
        let (output, remarks) = (Arc::new(output), live.instance.take_remarks());
        let step = tree.insert(
            to,
            Step {
                from,
                parent: None,
                input,
                output,
                remarks,
                work: live.instance.work(),
            },
        );
        let result = (to, Arc::clone(&step.output), step.remarks.clone());
        let evicted = tree.keep(live);
        // Killing a process takes time, during which other threads may use the tree.
        drop(tree);
        drop(evicted);
        result
    }

    /// Returns the [work](Instance::work) of the step that leads to a position.
    pub fn work(&self, position: Position) -> u64 {
        self.tree().step_to(position).map_or(0, |step| step.work)
    }

    /// Gives new instances the inputs of the first run, and returns the name of a node whose output
    /// differs from the record. This notices randomness that the exact tier cannot see, such as a
    /// processor's own. Without a program in that tier, it returns `None`.
    pub fn unrepeatable_node(&self) -> Option<String> {
        let paths = self.tree().first_paths();
        let program = self.exact_program()?;
        let path = paths.iter().find(|it| self.differs_on(&*program, it))?;
        let first = self.tree().steps[path[0]].clone();
        Some(first.input.event.start()?.0.to_owned())
    }

    /// Returns the program for a repetition, if that is possible.
    fn exact_program(&self) -> Option<Arc<dyn Program>> {
        let program = self
            .program
            .as_ref()
            .filter(|it| it.tier() == Tier::Exact)?;
        Some(program.afresh().unwrap_or_else(|| Arc::clone(program)))
    }

    /// Gives a new instance the inputs of the steps at these indexes, and compares its outputs.
    fn differs_on(&self, program: &dyn Program, path: &[usize]) -> bool {
        let mut instance = program.instance();
        // Logs may contain paths and process IDs, and do not affect the run.
        path.iter().any(|index| {
            let step = self.tree().steps[*index].clone();
            !step.repeats_on(&mut *instance)
        })
    }

    /// Returns the files of the nodes that are running. Each path begins with a node's name.
    pub fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        let tree = self.tree();
        let latest = SortedMap::from_iter(tree.live.iter().map(|it| (&*it.node, it)));
        let mut all = Vec::new();
        for (node, live) in latest {
            let files = live.instance.files().into_iter();
            all.extend(files.map(|(path, bytes)| (PathBuf::from(node).join(path), bytes)));
        }
        all
    }

    /// Kills all instances. In the exact tier, a later step starts its node again.
    pub fn stop(&self) {
        self.tree().live.clear();
    }

    pub(crate) fn tree(&self) -> MutexGuard<'_, Tree> {
        self.tree.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the nearest instance on the path to `from`, or a new one, with the steps that it
    /// must replay to get there.
    fn instance_before(&self, from: Position, input: &Input) -> Option<(Live, Vec<Step>)> {
        let program = self.program.as_ref()?;
        let can_replay = self.tier == Tier::Exact && program.tier() == Tier::Exact;
        let mut tree = self.tree();
        tree.regrets += usize::from(tree.evicted.remove(&from));
        let mut past = Vec::new();
        let mut position = from;
        while position != Position::ROOT {
            if let Some(index) = tree.live.iter().position(|it| it.position == position) {
                past.reverse();
                return Some((tree.live.remove(index), past));
            }
            let step = tree.step_to(position).filter(|_| can_replay)?;
            position = step.from;
            past.push(step.clone());
        }
        past.reverse();
        let (node, _) = past.first().map_or(input, |it| &it.input).event.start()?;
        let live = Live {
            node: node.into(),
            position,
            instance: program.instance(),
        };
        Some((live, past))
    }
}

impl fmt::Debug for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Record({})", self.tier)
    }
}

impl Step {
    /// Gives this step's input to an instance, and returns whether that writes and sends the same.
    pub(crate) fn repeats_on(&self, instance: &mut dyn Instance) -> bool {
        instance.step(&self.input).lines == self.output.lines
            && self.sent_the_same(&instance.take_remarks())
    }

    /// Returns whether a repetition of this step sent the same segments.
    fn sent_the_same(&self, remarks: &[Remark]) -> bool {
        let is_sent = |it: &&Remark| matches!(it, Remark::Sent(_));
        (self.remarks.iter().filter(is_sent)).eq(remarks.iter().filter(is_sent))
    }
}

impl Tree {
    /// Returns the indexes of the steps that each node took first, without those of later branches.
    fn first_paths(&self) -> Vec<Vec<usize>> {
        let (mut paths, mut ends) = (Vec::new(), SortedMap::new());
        let mut nodes = SortedSet::new();
        for (index, step) in self.steps.iter().enumerate() {
            let path = match (step.parent, step.input.event.start()) {
                (Some(parent), _) => ends.remove(&parent),
                (None, Some((node, _))) if nodes.insert(node) => {
                    paths.push(Vec::new());
                    Some(paths.len() - 1)
                }
                (None, _) => None,
            };
            if let Some(path) = path {
                paths[path].push(index);
                ends.insert(index, path);
            }
        }
        paths
    }

    /// Iterates over the steps that lead to a position, from the last to the first.
    pub(crate) fn path_to(&self, position: Position) -> impl Iterator<Item = &Step> {
        let parent = |step: &&Step| Some(&self.steps[step.parent?]);
        std::iter::successors(self.step_to(position), parent)
    }

    fn step_to(&self, position: Position) -> Option<&Step> {
        Some(&self.steps[*self.indexes.get(&position)?])
    }

    /// Adds the step to `to`. If another thread has added it first, that thread's output stands.
    pub(crate) fn insert(&mut self, to: Position, step: Step) -> &Step {
        let index = *self.indexes.entry(to).or_insert(self.steps.len());
        if index == self.steps.len() {
            let parent = self.indexes.get(&step.from).copied();
            self.steps.push(Step { parent, ..step });
        }
        &self.steps[index]
    }

    /// Stores an idle instance, and returns the one that it displaces.
    fn keep(&mut self, live: Live) -> Option<Live> {
        let mut same_node = (0..self.live.len()).filter(|it| self.live[*it].node == live.node);
        let limit = LIVE_PER_NODE_MAX.min(LIVE_PER_NODE_MIN + self.regrets);
        let displaced = same_node.nth_back(limit - 1);
        self.live.push(live);
        let displaced = self.live.remove(displaced?);
        self.evicted.insert(displaced.position);
        Some(displaced)
    }
}
