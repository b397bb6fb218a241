//! Anomalies: their names, the levels that forbid them, and their explanations.

use seedbed_text::{Text, text};

use crate::checkers::story::{abbreviate, shorten};
use crate::history::{OperationId, Value};

use super::IsolationLevel;

/// A function that names a transaction in an explanation.
pub type Names<'a> = &'a dyn Fn(OperationId) -> String;

/// An example of an anomaly.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct IsolationAnomaly {
    /// The kind of anomaly.
    pub kind: AnomalyKind,
    /// The transactions involved, in the order of the cycle if there is one.
    pub transactions: Vec<OperationId>,
    /// The forbidden cycle, which is empty for an anomaly that a single read reveals.
    pub cycle: Vec<Dependency>,
    /// The number of occurrences. Cycles that share transactions count as one.
    pub count: u64,
    /// The description of what the last transaction read. If there is a second part, the name of
    /// the first transaction belongs between the two.
    pub(super) observation: (String, String),
    /// The levels under which the cycle's assumed edges hold.
    pub(super) assuming: Vec<IsolationLevel>,
    /// Whether dirty reads of transactions with unknown outcomes could explain the anomaly.
    pub(super) may_be_dirty_read: bool,
}

/// Declares each kind of anomaly with its name, its common name and its definition.
macro_rules! kinds {
    ($($kind:ident $name:literal $common:literal $definition:literal;)*) => {
        /// A kind of anomaly. If several kinds violate a level, a report shows the first.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum AnomalyKind {
            $(#[doc = $definition] $kind,)*
        }

        impl AnomalyKind {
            /// Returns the name, the common name if there is one, and the definition.
            const fn texts(self) -> [&'static str; 3] {
                match self {
                    $(Self::$kind => [$name, $common, $definition],)*
                }
            }
        }
    };
}

kinds! {
    Unwritten "unwritten-value" "" "A read returned a value that nothing wrote.";
    Duplicate "duplicate-element" "" "An element that was appended once appears twice.";
    G0 "G0" "dirty write" "The transactions overwrite each other, so none of them can be first.";
    G1a "G1a" "aborted read" "A committed transaction read a write that was rolled back.";
    G1b "G1b" "intermediate read" "A transaction saw part of another transaction's writes to a key.";
    G1c "G1c" "circular information flow" "Each transaction depends on the one before it, so none can be first.";
    FutureRead "future-read" "" "A transaction read a value that it wrote only later.";
    IncompatibleOrder "incompatible-order" "" "No single order of a list's appends explains all of its reads.";
    VanishedAppend "incompatible-order" "vanished append" "An append with an unknown outcome is in one read but not in the other, so it was read and then lost.";
    LostUpdate "lost-update" "" "Both transactions read the same version and wrote the key, so one missed the other's update.";
    GSingle "G-single" "read skew" "A transaction missed a write of a transaction that must come before it.";
    LongFork "long-fork" "a G-nonadjacent cycle" "Two readers saw two writes in opposite orders.";
    GNonadjacent "G-nonadjacent" "" "Several transactions each missed a write, and no snapshots explain them all.";
    G2Item "G2-item" "write skew" "Each transaction must come before the next, and the last before the first, so no serial order exists.";
    G2 "G2" "phantom" "Each transaction must come before the next, and the last before the first, so no serial order exists.";
    Internal "internal" "" "A read contradicts an earlier read or write of the same transaction.";
    NoVersionOrder "no-version-order" "" "The history does not show the order of these writes, but every order gives a forbidden cycle.";
    WrongTotal "wrong-total" "" "Transfers preserve the total, so every snapshot of the accounts must have the same total.";
    NegativeBalance "negative-balance" "" "A transfer must not overdraw an account.";
}

/// An edge of a cycle, which shows that one transaction must come before another.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Dependency {
    /// The transaction that must come first.
    pub from: OperationId,
    /// The transaction that must come later.
    pub to: OperationId,
    /// The kind of dependency.
    pub kind: DependencyKind,
    /// The key that both transactions accessed, unless the edge is a session or real-time edge.
    pub key: Option<Value>,
    /// The values that the two transactions read or wrote. For a list, they are its last elements.
    pub(super) values: [Value; 2],
    pub(super) is_list: bool,
    /// For a ww edge between appends, the transaction whose read shows their order.
    pub(super) shown_by: Option<OperationId>,
    /// Whether the edge depends on an order of writes that the history does not show.
    pub(super) is_assumed: bool,
}

/// The reason why one transaction must come before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum DependencyKind {
    /// The second overwrote a version that the first wrote.
    WriteWrite,
    /// The second read a version that the first wrote.
    WriteRead,
    /// The second overwrote a version that the first read.
    ReadWrite,
    /// The second inserted a key into a range that the first scanned.
    Phantom,
    /// The second followed the first in the same session.
    Session,
    /// The second began after the first had committed.
    RealTime,
}

/// One example of each kind of anomaly.
#[derive(Debug, Default)]
pub(super) struct Anomalies(pub(super) Vec<IsolationAnomaly>);

impl Anomalies {
    /// Counts an occurrence. Returns the example to fill in if this is the first of its kind.
    pub(super) fn count(&mut self, kind: AnomalyKind) -> Option<&mut IsolationAnomaly> {
        if let Some(known) = self.0.iter_mut().find(|it| it.kind == kind) {
            known.count += 1;
            return None;
        }
        self.0.push(IsolationAnomaly::new(kind));
        self.0.last_mut()
    }
}

impl AnomalyKind {
    /// Returns the kind's name, such as `G-single`.
    pub const fn name(self) -> &'static str {
        self.texts()[0]
    }

    /// Classifies a cycle by its rw edges.
    fn of(cycle: &[Dependency]) -> Self {
        let count = |kind| cycle.iter().filter(|edge| edge.kind == kind).count();
        let phantoms = count(DependencyKind::Phantom);
        let reads = count(DependencyKind::WriteRead);
        match count(DependencyKind::ReadWrite) + phantoms {
            _ if cycle.iter().any(|edge| edge.is_assumed) => Self::NoVersionOrder,
            0 if reads == 0 => Self::G0,
            0 => Self::G1c,
            1 => Self::GSingle,
            _ if has_adjacent_rw_edges(cycle) && phantoms > 0 => Self::G2,
            _ if has_adjacent_rw_edges(cycle) => Self::G2Item,
            2 if reads == 2 && cycle.len() == 4 => Self::LongFork,
            _ => Self::GNonadjacent,
        }
    }
}

impl IsolationAnomaly {
    fn new(kind: AnomalyKind) -> Self {
        Self {
            kind,
            transactions: Vec::new(),
            cycle: Vec::new(),
            count: 1,
            observation: Default::default(),
            assuming: Vec::new(),
            may_be_dirty_read: false,
        }
    }

    /// Creates the anomaly for a cycle that `level` forbids.
    pub(super) fn of_cycle(cycle: Vec<Dependency>, level: IsolationLevel, count: u64) -> Self {
        let kind = AnomalyKind::of(&cycle);
        let mut anomaly = Self {
            count,
            assuming: vec![level],
            ..Self::new(kind)
        };
        anomaly.set_cycle(cycle);
        anomaly
    }

    pub(super) fn set_cycle(&mut self, cycle: Vec<Dependency>) {
        self.transactions = cycle.iter().map(|edge| edge.from).collect();
        self.cycle = cycle;
    }

    /// Returns the transactions that prove the anomaly: those that are involved, followed by those
    /// whose reads show the order of their writes.
    pub fn evidence(&self) -> Vec<OperationId> {
        let mut evidence = self.transactions.clone();
        for reader in self.cycle.iter().filter_map(|edge| edge.shown_by) {
            if !evidence.contains(&reader) {
                evidence.push(reader);
            }
        }
        evidence
    }

    /// Returns the usual name of a G-single cycle in which the missed write is not read skew.
    fn special_name(&self) -> Option<&'static str> {
        let has = |kind| self.cycle.iter().any(|edge| edge.kind == kind);
        match &self.cycle[..] {
            _ if self.kind != AnomalyKind::GSingle => None,
            _ if has(DependencyKind::Phantom) => Some("phantom"),
            [one, other] if one.key == other.key && has(DependencyKind::WriteRead) => {
                Some("non-repeatable read")
            }
            _ => None,
        }
    }

    /// Returns whether this is a cycle in which two transactions compete to update one key.
    pub(super) fn restates_lost_update(&self) -> bool {
        let [one, other] = &self.cycle[..] else {
            return false;
        };
        matches!(self.kind, AnomalyKind::GSingle | AnomalyKind::G2Item)
            && one.key == other.key
            && ![one.kind, other.kind].contains(&DependencyKind::WriteRead)
    }

    /// Returns whether the anomaly proves that a level is violated.
    pub fn violates(&self, level: IsolationLevel) -> bool {
        use AnomalyKind as Kind;
        match self.kind {
            _ if self.may_be_dirty_read && level == IsolationLevel::ReadUncommitted => false,
            Kind::Unwritten | Kind::Duplicate | Kind::IncompatibleOrder => true,
            Kind::G1a | Kind::G1b | Kind::FutureRead | Kind::VanishedAppend => {
                level >= IsolationLevel::ReadCommitted
            }
            Kind::Internal | Kind::WrongTotal => level > IsolationLevel::ReadCommitted,
            Kind::NegativeBalance => false,
            Kind::NoVersionOrder => self.assuming.iter().any(|&it| level.implies(it)),
            _ => {
                self.cycle.iter().all(|edge| level.considers(edge.kind))
                    && !(level.is_snapshot() && has_adjacent_rw_edges(&self.cycle))
            }
        }
    }

    /// Returns the anomaly's name. It ends in `-realtime` or `-process` if the cycle has a real-time
    /// or session edge.
    pub fn name(&self) -> String {
        let suffix = match self.cycle.iter().map(|edge| edge.kind).max() {
            Some(DependencyKind::RealTime) => "-realtime",
            Some(DependencyKind::Session) => "-process",
            _ => "",
        };
        format!("{}{suffix}", self.kind.name())
    }

    /// Returns the name together with the common name, such as `G2-item (write skew)`.
    pub fn title(&self) -> String {
        self.names(self.kind.texts()[1]).0
    }

    /// Returns the common name, such as `Write skew`, to begin a sentence.
    pub fn common_name(&self) -> String {
        self.names(self.kind.texts()[1]).1
    }

    /// Returns the title and the common name, given the `usual` common name of the kind.
    pub(super) fn names(&self, usual: &'static str) -> (String, String) {
        let name = self.name();
        let common = if name == self.kind.name() && !usual.is_empty() {
            Some(self.special_name().unwrap_or(usual))
        } else {
            (self.kind == AnomalyKind::GSingle && self.cycle.len() == 2).then_some("stale read")
        };
        let spoken = match common {
            Some(common) if self.kind != AnomalyKind::LongFork => common.replace('-', " "),
            // One of Adya's codes keeps its hyphens.
            _ if name.starts_with('G') => name.clone(),
            _ => name.replace('-', " "),
        };
        let title = common.map_or_else(|| name.clone(), |common| format!("{name} ({common})"));
        (title, seedbed_text::words::capital(&spoken))
    }

    /// Returns one sentence for each edge or read, followed by the reason why they are an anomaly.
    pub fn explain(&self, name: Names<'_>) -> Vec<Text> {
        let mut lines: Vec<Text> = self.cycle.iter().map(|edge| edge.reason(name)).collect();
        if lines.is_empty() {
            let (before, after) = &self.observation;
            let reader = self.transactions.last().map(|&id| name(id));
            let other = (!after.is_empty()).then(|| name(self.transactions[0]));
            let [reader, other] = [reader, other].map(Option::unwrap_or_default);
            lines.push(text!("{reader} {before}{other}{after}."));
        }
        lines.push(self.kind.texts()[2].into());
        lines
    }
}

impl DependencyKind {
    pub(super) const ALL: [Self; 6] = [
        Self::WriteWrite,
        Self::WriteRead,
        Self::ReadWrite,
        Self::Phantom,
        Self::Session,
        Self::RealTime,
    ];

    /// Returns `ww`, `wr`, `rw`, `process` or `realtime`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::WriteWrite => "ww",
            Self::WriteRead => "wr",
            Self::ReadWrite | Self::Phantom => "rw",
            Self::Session => "process",
            Self::RealTime => "realtime",
        }
    }

    /// Returns whether the first transaction read something that the second changed.
    pub const fn is_anti_dependency(self) -> bool {
        matches!(self, Self::ReadWrite | Self::Phantom)
    }
}

impl Dependency {
    /// Returns a short label for a picture, such as `rw x`.
    pub fn label(&self) -> Text {
        match &self.key {
            Some(key) => text!("{} {}", self.kind.name(), short_key_name(key)),
            None => self.kind.name().into(),
        }
    }

    /// Returns a sentence that explains why one transaction must come before the other.
    pub fn reason(&self, name: Names<'_>) -> Text {
        let (from, to) = (name(self.from), name(self.to));
        let key = self.key.as_ref().map(key_name).unwrap_or_default();
        let [earlier, later] = &self.values;
        let wrote = |value: &Value| match value {
            Value::Null if self.kind == DependencyKind::WriteRead => text!("deleted {key}"),
            // A write also has no value if its transaction got no reply.
            Value::Null => text!("changed {key}"),
            _ if self.is_list => text!("appended {} to {key}", abbreviate(value)),
            _ => text!("set {key} to {}", abbreviate(value)),
        };
        let read = match earlier {
            Value::Null if self.kind == DependencyKind::Phantom => {
                text!("scanned a range without finding {key}")
            }
            Value::Null if self.is_list => text!("found {key} empty"),
            Value::Null => text!("found {key} absent"),
            _ if self.is_list => text!("read {key} up to {}", abbreviate(earlier)),
            _ => text!("read {} from {key}", abbreviate(earlier)),
        };
        let assumed = if self.is_assumed {
            " (assumed order)"
        } else {
            ""
        };
        match self.kind {
            DependencyKind::WriteWrite => {
                let shown = |id| text!(", as a read by {} shows", name(id));
                let shown = self.shown_by.map(shown).unwrap_or_default();
                text!(
                    "{from} {} before {to} {}{assumed}{shown}.",
                    wrote(earlier),
                    wrote(later)
                )
            }
            DependencyKind::WriteRead => text!("{from} {}, and {to} saw that.", wrote(earlier)),
            DependencyKind::ReadWrite | DependencyKind::Phantom => {
                text!(
                    "{from} {read}, so it did not see that {to} {}{assumed}.",
                    wrote(later)
                )
            }
            DependencyKind::Session => text!("{from} came before {to} in the same session."),
            DependencyKind::RealTime => text!("{from} committed before {to} began."),
        }
    }
}

/// Formats a key for a sentence, such as `x` or `key 7`.
pub(super) fn key_name(key: &Value) -> String {
    let name = short_key_name(key);
    if name.starts_with(char::is_alphabetic) {
        name
    } else {
        format!("key {name}")
    }
}

/// Formats a key without quotes, such as `x` or `7`.
pub(super) fn short_key_name(key: &Value) -> String {
    match key {
        Value::Text(text) if !text.is_empty() => shorten(text).escape_debug().to_string(),
        _ => abbreviate(key).into(),
    }
}

fn has_adjacent_rw_edges(cycle: &[Dependency]) -> bool {
    let mut pairs = cycle.iter().zip(cycle.iter().cycle().skip(1));
    pairs.any(|(one, next)| one.kind.is_anti_dependency() && next.kind.is_anti_dependency())
}
