//! The interface of a family whose nodes are an outside program.

use std::any::Any;

use seedbed_checkers::history::{Function, History, Operation, Value};
use seedbed_programs::Record;
use seedbed_sim::{Fault, Instant, Kind, NodeId, Seed, Span, Stream};

use super::Protocol;
use crate::Protocols;

/// The kind of the note that ends a run because a node no longer reads its input.
pub const STOPPED_READING: &str = "stopped-reading";

/// The kind of the note that marks a run as not repeatable.
pub const UNREPEATABLE: &str = "unrepeatable";

/// A family that tests an outside program with a workload of its own. All its operations are
/// statements.
pub trait Harness {
    /// Receives the protocols with which the file was read, which include the program.
    fn attach(&mut self, protocols: &Protocols);

    /// Returns the protocols that were [attached](Self::attach).
    fn protocols(&self) -> &Protocols;

    /// Prepares the settings for one run.
    fn begin_run(&mut self, seed: Seed);

    /// Returns the real work of the program since the run began, as the number of its traced calls.
    /// Budgets count each call as a step, even if the record already had its result.
    fn work(&self) -> u64;

    /// Lets crashes that a search adds to a run act like those of a file.
    fn prepare_for_crashes(&mut self);

    /// Returns the names of the programs that its real servers' commands begin with.
    fn server_programs(&self) -> Vec<String>;

    /// Replaces the processes and the adapter of its real servers by those of `other`.
    fn copy_servers_from(&mut self, other: &Protocol);

    /// Returns the next statement of a load that lists none. `counters` starts empty, and is kept
    /// between calls.
    fn generate(&self, counters: &mut Vec<u64>, random: &mut Stream) -> String;

    /// Returns the key and the function under which the history records a valid statement.
    fn to_history(&self, statement: &str) -> (String, Function);

    /// Returns the statement that the history has recorded as `operation`.
    fn to_statement(&self, operation: &Operation) -> String;

    /// Returns the number that an operation writes, inserts or sends, by which explanations
    /// recognize it in messages.
    fn written_number(&self, operation: &Operation) -> Option<i64>;

    /// Returns an operation's reads and writes. Reads have their results if it succeeded.
    fn accesses(&self, operation: &Operation) -> Vec<Access>;

    /// Returns the time from healing until the final requests, if the workload has any.
    fn rest(&self) -> Option<Span>;

    /// Returns the requests that end a run, unless it replays a record that was made without them.
    fn final_requests(
        &self,
        history: &History,
        replica_count: usize,
    ) -> Option<Box<dyn FinalRequests>>;

    /// Returns the only statement that every replica gets at the end of such a record, if any.
    fn final_statement(&self, history: &History) -> Option<String>;

    /// Returns the names of the checks that every run makes.
    fn check_names(&self) -> Vec<&'static str>;

    /// Returns whether the run replays a record of the first edition, in which loads do not wait for
    /// the nodes to start.
    fn is_first_edition(&self) -> bool;

    /// Returns whether the nodes talk over TCP, which repeats what a cut link has lost. Any cut then
    /// holds its messages.
    fn repeats_lost_messages(&self) -> bool;

    /// Returns whether the nodes are real servers, whose messages explanations cannot read.
    fn has_servers(&self) -> bool {
        false
    }

    /// Returns whether a hunt crashes the program even without a nemesis that does so.
    fn expects_crashes(&self) -> bool {
        false
    }

    /// Returns whether a crash can lose unsynced changes to the program's files.
    fn can_lose_power(&self) -> bool {
        false
    }

    /// Returns whether changed runs are possible, which they are not with only a saved record.
    fn has_program(&self) -> bool {
        false
    }

    /// Returns the time until a load's next request, given one from an exponential distribution.
    fn gap(&self, drawn: Span, random: &mut Stream) -> Span;

    /// Fits a fault that a nemesis has drawn among `replicas` to outside programs.
    fn aim(&self, fault: &mut Fault, replicas: &[NodeId], random: &mut Stream);

    /// Returns the kind of note that follows each file operation, if a crash can come between two.
    fn file_note(&self) -> Option<Kind>;

    /// Returns what a note that is evidence says about files.
    fn file_fact(&self, note: &dyn Any) -> Option<FileFact>;

    /// Returns the line of standard error that a note holds.
    fn log_line<'a>(&self, _note: &'a dyn Any) -> Option<&'a str> {
        None
    }

    /// If a note records a timed step's command, returns its description without the node's name.
    fn step_words<'a>(&self, note: &'a dyn Any) -> Option<&'a str>;

    /// Returns the record of the run that has [begun](Self::begin_run).
    fn record(&self) -> Option<&Record>;
}

/// The progress of the requests that end a run.
pub trait FinalRequests: Send + Sync {
    /// Returns the request to make, unless all have ended.
    fn current(&self) -> Option<FinalRequest>;

    /// Takes the result of the [current](Self::current) request, and returns the pause before the next.
    fn advance(&mut self, operation: &Operation) -> Span;

    fn fork(&self) -> Box<dyn FinalRequests>;
}

impl Clone for Box<dyn FinalRequests> {
    fn clone(&self) -> Self {
        self.fork()
    }
}

/// A read or a write of one key.
pub struct Access {
    /// The key, as the history names it.
    pub key: String,
    pub is_write: bool,
    /// The value or the element that it writes, or the value that it has read.
    pub value: Option<Value>,
}

/// A request for one replica.
pub struct FinalRequest {
    pub statement: String,
    /// The index of the replica.
    pub replica: usize,
    /// The name of the load under which the history records it.
    pub load: &'static str,
}

/// A change to a file that a crash prevented or undid.
pub struct FileFact {
    /// The time of a change that was made but not synced.
    pub changed_at: Option<Instant>,
    /// The words that follow the node's name, such as ``had not synced `log` ``.
    pub omission: String,
    /// The same, with the message that followed the change.
    pub sentence: String,
    /// Whether the node sent a message after the change, which may have promised that it was durable.
    pub is_promised: bool,
}
