//! Connects the workloads to sessions, and translates their statements to and from the history.

use std::any::Any;

use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_checkers::history::{Function, History, Operation, Value};
use seedbed_file::Protocols;
use seedbed_file::family::{Access, FileFact, FinalRequests, Harness, Protocol};
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_programs::Record;
use seedbed_sim::{Fault, InFlight, Kind, NodeId, Seed, Span, Stream};

use super::finals::{Finals, LIVENESS};
use super::meter::Meter;
use super::node::Note;
use super::request::{self, Request};
use super::servers::parse_command;
use super::settings::{Crashes, Settings, Workload};
use super::{crashes, generator};
use crate::shared::settings_of;

impl Harness for Settings {
    fn attach(&mut self, protocols: &Protocols) {
        self.host.protocols = protocols.clone();
    }

    fn protocols(&self) -> &Protocols {
        &self.host.protocols
    }

    fn begin_run(&mut self, seed: Seed) {
        self.host.record = self.host.protocols.records().map(|it| it.for_seed(seed.0));
        self.host.work = Meter::default();
    }

    fn work(&self) -> u64 {
        self.host.work.total()
    }

    fn prepare_for_crashes(&mut self) {
        self.crashes = self.crashes();
    }

    fn server_programs(&self) -> Vec<String> {
        let first = |command: &String| parse_command(command).words.into_iter().next();
        let of_steps = self.steps.iter().map(|step| &step.command);
        let commands = self.processes.iter().map(|it| &it.command).chain(of_steps);
        Vec::from_iter(SortedSet::from_iter(commands.filter_map(first)))
    }

    fn copy_servers_from(&mut self, other: &Protocol) {
        let Some(other) = settings_of::<Self>(other) else {
            return;
        };
        self.processes.clone_from(&other.processes);
        self.adapter.clone_from(&other.adapter);
        self.is_unprivileged = other.is_unprivileged;
    }

    fn generate(&self, counters: &mut Vec<u64>, random: &mut Stream) -> String {
        generator::next(self, counters, random)
    }

    fn repeats_lost_messages(&self) -> bool {
        self.has_servers() && self.is_fifth_edition_or_later()
    }

    fn is_first_edition(&self) -> bool {
        self.is_first_edition()
    }

    fn has_servers(&self) -> bool {
        !self.processes.is_empty()
    }

    fn expects_crashes(&self) -> bool {
        !matches!(self.crashes, Crashes::Unstated | Crashes::Simple)
    }

    fn can_lose_power(&self) -> bool {
        matches!(self.crashes(), Crashes::Power | Crashes::Mixed)
    }

    fn has_program(&self) -> bool {
        (self.host.protocols.records()).is_some_and(|it| it.program().is_some())
    }

    fn gap(&self, drawn: Span, random: &mut Stream) -> Span {
        if self.is_first_edition() {
            drawn
        } else {
            generator::gap(drawn, random)
        }
    }

    fn aim(&self, fault: &mut Fault, replicas: &[NodeId], random: &mut Stream) {
        // Outside programs are written for a network in which partitions lose messages.
        if let Fault::Partition { in_flight, .. } | Fault::PartitionShape { in_flight, .. } = fault
            && !self.has_servers()
        {
            *in_flight = InFlight::Lost;
        }
        if self.crashes() != Crashes::Simple {
            crashes::aim(fault, replicas, random);
        }
    }

    fn file_note(&self) -> Option<Kind> {
        (self.crashes() != Crashes::Simple).then_some(Kind(crashes::FILE))
    }

    fn file_fact(&self, note: &dyn Any) -> Option<FileFact> {
        match note.downcast_ref()? {
            Note::File(remark) => crashes::fact(remark),
            _ => None,
        }
    }

    fn log_line<'a>(&self, note: &'a dyn Any) -> Option<&'a str> {
        match note.downcast_ref()? {
            Note::Log(line) => Some(line),
            _ => None,
        }
    }

    fn step_words<'a>(&self, note: &'a dyn Any) -> Option<&'a str> {
        match note.downcast_ref()? {
            Note::Step(words) => Some(words),
            _ => None,
        }
    }

    fn accesses(&self, operation: &Operation) -> Vec<Access> {
        let access = |key: String, is_write, value: Option<&Value>| Access {
            key,
            is_write,
            value: value.filter(|value| **value != Value::Null).cloned(),
        };
        let key = operation.key.to_string();
        match &operation.function {
            Function::Read => vec![access(key, false, operation.returned())],
            Function::Write(value)
            | Function::Insert(value)
            | Function::CompareAndSet { new: value, .. } => vec![access(key, true, Some(value))],
            Function::Execute(asked) => {
                let parts = operation.returned().unwrap_or(asked).as_list();
                let part = |part: &Value| match part.as_list()? {
                    [verb, key, value] => {
                        let is_write = verb.as_text() != Some("r");
                        Some(access(format!("k{key}"), is_write, Some(value)))
                    }
                    _ => None,
                };
                let parts = parts.filter(|_| self.workload.has_transactions());
                parts.into_iter().flatten().filter_map(part).collect()
            }
            _ => Vec::new(),
        }
    }

    fn to_history(&self, statement: &str) -> (String, Function) {
        // A load's placeholders could make a number overflow. The client refuses such a statement.
        let requests = request::parse(self.workload, statement).unwrap_or_default();
        let as_text = || (String::new(), Function::Execute(statement.trim().into()));
        let Some(first) = requests.first() else {
            return as_text();
        };
        let object = match self.workload {
            Workload::Broadcast => "messages".to_owned(),
            Workload::GSet => "set".to_owned(),
            Workload::GCounter | Workload::PnCounter => "counter".to_owned(),
            Workload::Echo | Workload::UniqueIds | Workload::Kafka => return as_text(),
            _ => format!("k{}", first.arguments[0]),
        };
        let function = match (first.verb(), first.arguments.as_slice()) {
            ("read", _) => Function::Read,
            ("add", &[delta]) if self.workload != Workload::GSet => Function::Add(delta),
            ("add" | "broadcast", &[element]) => Function::Insert(element.into()),
            ("write", &[_, value]) => Function::Write(value.into()),
            ("cas", &[_, from, to]) => Function::CompareAndSet {
                expected: Some(from.into()),
                new: to.into(),
            },
            _ => Function::Execute(Value::List(requests.iter().map(access).collect())),
        };
        (object, function)
    }

    fn to_statement(&self, operation: &Operation) -> String {
        let key = operation.key.strip_prefix('k').unwrap_or_default();
        let words = |value: &Value| {
            let parts = value.as_list().unwrap_or_default().iter();
            let parts = parts.filter(|it| **it != Value::Null);
            Vec::from_iter(parts.map(Value::to_string)).join(" ")
        };
        match &operation.function {
            Function::Insert(it) if self.workload == Workload::GSet => format!("add {it}"),
            Function::Insert(it) => format!("broadcast {it}"),
            Function::Add(delta) => format!("add {delta}"),
            Function::Write(value) => format!("write {key} {value}"),
            Function::CompareAndSet {
                expected: Some(from),
                new,
            } => format!("cas {key} {from} {new}"),
            Function::Execute(Value::List(all)) => Vec::from_iter(all.iter().map(words)).join("; "),
            Function::Execute(text) => text.to_string(),
            _ => format!("read {key}").trim_end().to_owned(),
        }
    }

    fn written_number(&self, operation: &Operation) -> Option<i64> {
        let requests = request::parse(self.workload, &self.to_statement(operation)).ok()?;
        let writes = ["broadcast", "add", "write", "cas", "send"].contains(&requests[0].verb());
        requests[0].arguments.last().copied().filter(|_| writes)
    }

    fn rest(&self) -> Option<Span> {
        let converges = self.workload.converges();
        let usual = Span::from_secs(if converges { 10 } else { 1 });
        (converges || self.is_fifth_edition_or_later()).then(|| self.rest.unwrap_or(usual))
    }

    fn final_requests(
        &self,
        history: &History,
        replica_count: usize,
    ) -> Option<Box<dyn FinalRequests>> {
        (self.is_fifth_edition_or_later())
            .then(|| Box::new(Finals::new(self, history, replica_count)) as _)
    }

    fn final_statement(&self, history: &History) -> Option<String> {
        if self.workload != Workload::Kafka {
            return Some("read".to_owned());
        }
        let sent_key = |operation: &Operation| {
            let requests = request::parse(self.workload, &self.to_statement(operation)).ok()?;
            (requests[0].verb() == "send").then(|| requests[0].arguments[0])
        };
        // The highest acknowledged offset of each key.
        let mut ends: SortedMap<i64, Option<i64>> = SortedMap::new();
        for (key, send) in history
            .operations()
            .filter_map(|it| Some((sent_key(it)?, it)))
        {
            let end = ends.entry(key).or_default();
            *end = (*end).max(send.returned().and_then(Value::as_int));
        }
        let text = if self.is_first_edition() {
            "drain".to_owned() + &String::from_iter(ends.keys().map(|key| format!(" {key}")))
        } else {
            "drain_to".to_owned()
                + &String::from_iter(
                    ends.iter()
                        .map(|(key, end)| format!(" {key} {}", end.unwrap_or(-1))),
                )
        };
        (!ends.is_empty()).then_some(text)
    }

    fn check_names(&self) -> Vec<&'static str> {
        let guarantee = match self.workload {
            Workload::Echo => "echo",
            Workload::UniqueIds => "unique-ids",
            Workload::Broadcast | Workload::GSet => "no-lost-element",
            Workload::GCounter | Workload::PnCounter => "counter-sum",
            Workload::LinKv => "linearizable",
            Workload::Kafka => "ordered-log",
            Workload::ListAppend | Workload::RwRegister => self.isolation.name(),
        };
        let mut names = vec![PROGRAM_ERROR, guarantee, "progress"];
        // The first edition's histories do not have the codes of errors.
        if self.workload == Workload::LinKv && !self.is_first_edition() {
            names.push("true-errors");
        }
        if self.is_fifth_edition_or_later() {
            names.push(LIVENESS);
        }
        names
    }

    fn record(&self) -> Option<&Record> {
        self.host.record.as_deref()
    }
}

/// Returns one part of a transaction as `[verb, key, value]`, the form of messages and histories.
pub(super) fn access(request: &Request) -> Value {
    let argument = |index: usize| request.arguments.get(index).copied();
    let [key, value] = [0, 1].map(|index| argument(index).map_or(Value::Null, Value::Int));
    Value::List([request.verb().into(), key, value].into())
}
