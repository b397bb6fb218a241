//! The text of a file of saved failures.
//!
//! ```text
//!   # A comment.
//!   238 aimed with crashes pauses              a seed, with its strategy and its hazards
//!   239 coordinated                            a seed of version 0.1, which has that version's hazards
//!   240                                        the same, under the independent strategy
//!   failure 241 241 odds 20 31 95 tests::vote  a script: its two seeds, its odds and its test
//!       312.5 wait-for n1 note Elected n1 1    a step, with its time in milliseconds
//!     312.501 begin 1 crash n0
//!   failure 7 7 stretch 75 odds 20 20 20 ttl   a script whose run is 75 times as long as usual
//! ```

use std::fmt;

use seedbed_sim::{
    Chance, CrashPolicy, Direction, DiskFault, DiskFaultKind, Distribution, Fault, FilePattern,
    InFlight, Instant, Kind, LinkTarget, MessageFate, MessageName, NodeId, Process, RecordKind,
    ScheduledMessage, Seed, Shape, SlowOperations, Span,
};

use super::Hunt;
use super::run::Setup;
use super::script::{Landmark, Odds, Script, Step};
use crate::Hazard;
use crate::node::intern;
use crate::strategy::{Hazards, Version};

/// The largest position in the stream of requests. A replay draws that many numbers.
const DRAW_MAX: u32 = 100_000_000;

/// The words for hazards.
const HAZARDS: [(&str, Hazard); Hazard::ALL.len()] = [
    ("crashes", Hazard::Crashes),
    ("pauses", Hazard::Pauses),
    ("losses", Hazard::Losses),
    ("duplicates", Hazard::Duplicates),
    ("slow-disks", Hazard::SlowDisks),
    ("wrong-clocks", Hazard::WrongClocks),
    ("torn-writes", Hazard::TornWrites),
    ("disk-errors", Hazard::DiskErrors),
    ("drifting-clocks", Hazard::DriftingClocks),
    ("lost-disks", Hazard::LostDisks),
    ("minority-down", Hazard::MinorityDown),
];

/// The hazards that were on by default when lines listed none.
const UNLISTED_HAZARDS: [Hazard; 6] = [
    Hazard::Crashes,
    Hazard::Pauses,
    Hazard::Losses,
    Hazard::Duplicates,
    Hazard::SlowDisks,
    Hazard::WrongClocks,
];

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Saved {
    /// A whole run, which becomes another run when the program changes.
    Seed(WholeRun),
    Script {
        /// The name of the test that failed.
        test: String,
        /// The line on which the script begins.
        line: usize,
        script: Script,
    },
}

/// A seed, with everything else that a test's defaults could change about its run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct WholeRun {
    seed: Seed,
    version: Version,
    hazards: Option<Hazards>,
}

impl WholeRun {
    pub(super) fn of<P: Process>(hunt: &Hunt<P>, setup: Setup) -> Self {
        Self {
            seed: setup.seed,
            version: setup.version,
            hazards: Some(Hazards::from_iter(hunt.hazards_in(setup.hazards))),
        }
    }

    pub(super) fn setup<P: Process>(self, hunt: &Hunt<P>) -> Setup {
        let unlisted = UNLISTED_HAZARDS.iter().chain(&hunt.named_hazards);
        Setup {
            hazards: self.hazards.unwrap_or_else(|| unlisted.copied().collect()),
            ..Setup::new(self.seed, self.version)
        }
    }
}

impl Saved {
    pub(super) fn seed(&self) -> Seed {
        match self {
            Self::Seed(run) => run.seed,
            Self::Script { script, .. } => script.seed,
        }
    }
}

impl fmt::Display for Saved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Seed(run) => {
                write!(f, "{} {}", run.seed, run.version.name())?;
                if let Some(hazards) = run.hazards {
                    write!(f, " with")?;
                    for (word, _) in HAZARDS
                        .iter()
                        .filter(|(_, hazard)| hazards.contains(*hazard))
                    {
                        write!(f, " {word}")?;
                    }
                }
                writeln!(f)
            }
            Self::Script { test, script, .. } => {
                let Odds {
                    failed,
                    reached,
                    attempts,
                } = script.odds;
                write!(f, "failure {} {} ", script.seed, script.world)?;
                if script.stretch > 1 {
                    write!(f, "stretch {} ", script.stretch)?;
                }
                writeln!(f, "odds {failed} {reached} {attempts} {test}")?;
                let mut steps = script.steps.iter();
                steps.try_for_each(|(at, step)| {
                    writeln!(f, "{:>13} {step}", millis(at.since(Instant::ZERO)))
                })
            }
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Await(
                Landmark {
                    node,
                    event,
                    kind,
                    peer,
                },
                count,
            ) => {
                write!(
                    f,
                    "wait-for {node} {} {} {peer} {count}",
                    event.name(),
                    word(*kind)
                )
            }
            Self::Begin(number, fault) => write!(f, "begin {number} {}", fault_text(fault)),
            Self::End(number) => write!(f, "end {number}"),
            Self::Message(ScheduledMessage { message, fate }) => {
                let MessageName {
                    from,
                    to,
                    kind,
                    number,
                    ..
                } = message;
                write!(f, "message {from} {to} {} {number} ", word(*kind))?;
                match fate {
                    MessageFate::Lose => write!(f, "lose"),
                    MessageFate::Delay(by) => write!(f, "delay {}", millis(*by)),
                    MessageFate::Duplicate(after) => write!(f, "repeat {}", millis(*after)),
                    MessageFate::HoldUntil(_) => unreachable!("no strategy holds a single message"),
                }
            }
            Self::Request {
                node,
                number,
                draw,
                text,
            } => {
                write!(f, "request {node} {number} {draw} {text}")
            }
            Self::Failure { is_at_end: false } => write!(f, "failure"),
            Self::Failure { is_at_end: true } => write!(f, "failure-at-end"),
        }
    }
}

/// Returns the text of a request as a script keeps it, which is on one line.
pub(super) fn request_text(request: &dyn fmt::Debug) -> String {
    Vec::from_iter(format!("{request:?}").split_whitespace()).join(" ")
}

fn word(kind: Kind) -> String {
    match kind.0 {
        "" => "\\e".to_owned(),
        name => name.replace(' ', "\\s"),
    }
}

fn millis(span: Span) -> String {
    let text = format!(
        "{}.{:06}",
        span.as_nanos() / 1_000_000,
        span.as_nanos() % 1_000_000
    );
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn fault_text(fault: &Fault) -> String {
    let list = |nodes: &[NodeId]| Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(",");
    let held = |in_flight: &InFlight| {
        if *in_flight == InFlight::Held {
            "held"
        } else {
            "lost"
        }
    };
    let (target, name) = match fault.link() {
        Some(LinkTarget {
            from,
            to,
            direction,
        }) => {
            let arrow = if *direction == Direction::Both {
                "<->"
            } else {
                "->"
            };
            (format!("{from} {arrow} {to}"), fault.name())
        }
        None => (list(&fault.nodes()), fault.name()),
    };
    let rest = match fault {
        Fault::Partition { sides, in_flight } => {
            return format!(
                "{name} {} {} {}",
                list(&sides[0]),
                list(&sides[1]),
                held(in_flight)
            );
        }
        Fault::Crash { .. }
        | Fault::Pause { .. }
        | Fault::Replace { .. }
        | Fault::SiteDown { .. } => String::new(),
        Fault::CrashAtDiskOperation {
            operation: number, ..
        }
        | Fault::CrashAfterSend { number, .. }
        | Fault::CrashAfterNote { number, .. }
        | Fault::Loss {
            per_million: number,
            ..
        }
        | Fault::Duplicate {
            per_million: number,
            ..
        } => number.to_string(),
        Fault::Cut { in_flight, .. } => held(in_flight).to_owned(),
        Fault::Delay { extra, .. } => millis(*extra),
        Fault::Jitter { extra, .. } => match extra.shape() {
            Shape::Uniform { high, .. } => millis(*high),
            other => unreachable!("no strategy draws a jitter that is {other}"),
        },
        Fault::Reorder {
            per_million, by, ..
        } => format!("{per_million} {}", millis(*by)),
        Fault::ClockOffset { nanos, .. } => nanos.to_string(),
        Fault::ClockDrift { ppm, .. } => ppm.to_string(),
        Fault::Disk(DiskFault { kind, .. }) => match kind {
            DiskFaultKind::Slow { percent, .. } => percent.to_string(),
            kind => kind
                .chance()
                .map_or(String::new(), |it| it.per_million.to_string()),
        },
        other => unreachable!("no strategy draws {other:?}"),
    };
    format!("{name} {target} {rest}").trim_end().to_owned()
}

/// Reads a file. An error begins with its line and column.
pub(super) fn read(text: &str) -> Result<Vec<Saved>, String> {
    let mut all = Vec::new();
    for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        let mut words = Words {
            line,
            rest: line,
            word: line,
        };
        read_line(&mut words, number, &mut all).map_err(|expected| {
            let offset = words.word.as_ptr().addr() - words.line.as_ptr().addr();
            let column = line[..offset].chars().count() + 1;
            match words.word {
                "" => format!("{number}:{column}: expected {expected}"),
                word => format!("{number}:{column}: expected {expected}, but found {word:?}"),
            }
        })?;
    }
    for saved in &all {
        if let Saved::Script { line, script, .. } = saved
            && !script
                .steps
                .iter()
                .any(|(_, step)| matches!(step, Step::Failure { .. }))
        {
            return Err(format!(
                "{line}:1: expected a step `failure`, but the script is cut off"
            ));
        }
    }
    Ok(all)
}

/// The result of reading a part of a line. An error says what was expected.
type Read<T> = Result<T, &'static str>;

fn read_line(words: &mut Words<'_>, line: usize, all: &mut Vec<Saved>) -> Read<()> {
    let Some(first) = words.peek() else {
        return Ok(());
    };
    let mut after = *words;
    after.next();
    let is_step = after.peek().is_some_and(|it| STEPS.contains(&it));
    if first == "failure" {
        words.next();
        let (seed, world) = (
            Seed(words.number("a seed")?),
            Seed(words.number("a second seed")?),
        );
        let mut stretch = 1;
        if words.peek() == Some("stretch") {
            words.next();
            stretch = words.count()?.into();
        }
        words.one_of(&[("odds", ())], "`odds`")?;
        let mut count = || words.number("a number of attempts");
        let odds = Odds {
            failed: count()?,
            reached: count()?,
            attempts: count()?,
        };
        let (test, steps) = (words.remainder().to_owned(), Vec::new());
        all.push(Saved::Script {
            test,
            line,
            script: Script {
                seed,
                world,
                stretch,
                odds,
                steps,
            },
        });
    } else if let (true, Some(Saved::Script { script, .. })) = (is_step, all.last_mut()) {
        let at = Instant::ZERO + words.span()?;
        if script.steps.last().is_some_and(|(last, _)| at < *last) {
            return Err("a time that is not before the previous step");
        }
        let step = words.step(&script.steps)?;
        script.steps.push((at, step));
    } else {
        let seed = Seed(words.number("a seed")?);
        let versions = Version::ALL.map(|version| (version.name(), version));
        let version = match words.peek() {
            Some(_) => words.one_of(&versions, "a strategy, such as `coordinated`, or a step")?,
            None => Version::INDEPENDENT,
        };
        let hazards = (words.peek() == Some("with"))
            .then(|| words.hazards())
            .transpose()?;
        all.push(Saved::Seed(WholeRun {
            seed,
            version,
            hazards,
        }));
    }
    match words.next() {
        "" => Ok(()),
        _ => Err("the end of the line"),
    }
}

const STEPS: [&str; 7] = [
    "wait-for",
    "begin",
    "end",
    "message",
    "request",
    "failure",
    "failure-at-end",
];

/// The words of a line, up to a comment.
#[derive(Clone, Copy)]
struct Words<'a> {
    line: &'a str,
    rest: &'a str,
    /// The word that was read last, which is a part of `line`.
    word: &'a str,
}

impl<'a> Words<'a> {
    fn next(&mut self) -> &'a str {
        let rest = self.rest.trim_start();
        let length = rest.find(|it: char| it.is_whitespace() || it == '#');
        (self.word, self.rest) = rest.split_at(length.unwrap_or(rest.len()));
        self.word
    }

    fn peek(mut self) -> Option<&'a str> {
        Some(self.next()).filter(|it| !it.is_empty())
    }

    fn remainder(&mut self) -> &'a str {
        let (remainder, end) = self.rest.split_at(self.rest.len());
        self.rest = end;
        remainder.trim()
    }

    fn number<T: std::str::FromStr>(&mut self, what: &'static str) -> Read<T> {
        self.next().parse().map_err(|_| what)
    }

    fn between(&mut self, low: u32, high: u32, what: &'static str) -> Read<u32> {
        Some(self.number(what)?)
            .filter(|it| (low..=high).contains(it))
            .ok_or(what)
    }

    fn count(&mut self) -> Read<u32> {
        self.between(1, u32::MAX, "a number from 1")
    }

    fn chance(&mut self) -> Read<u32> {
        self.between(0, 1_000_000, "a chance in parts per million")
    }

    fn one_of<T: Copy>(&mut self, choices: &[(&str, T)], what: &'static str) -> Read<T> {
        let word = self.next();
        choices
            .iter()
            .find(|it| it.0 == word)
            .map(|it| it.1)
            .ok_or(what)
    }

    fn span(&mut self) -> Read<Span> {
        let (whole, fraction) = self.next().split_once('.').unwrap_or((self.word, ""));
        let nanos = format!("{whole}{fraction:0<6}").parse().ok();
        let span = nanos
            .filter(|_| fraction.len() <= 6 && !whole.is_empty())
            .map(Span::from_nanos);
        span.ok_or("milliseconds, with at most six decimals")
    }

    fn nodes(&mut self) -> Read<Vec<NodeId>> {
        let node = |name: &str| name.strip_prefix('n')?.parse().ok().map(NodeId);
        self.next()
            .split(',')
            .map(node)
            .collect::<Option<_>>()
            .ok_or("a node, such as n0")
    }

    fn node(&mut self) -> Read<NodeId> {
        match self.nodes()?[..] {
            [node] => Ok(node),
            _ => Err("one node"),
        }
    }

    fn kind(&mut self) -> Read<Kind> {
        match self.next() {
            "" => Err("a kind of message or note"),
            "\\e" => Ok(Kind("")),
            word => Ok(intern(word.replace("\\s", " "))),
        }
    }

    fn link(&mut self) -> Read<LinkTarget> {
        let from = self.node()?;
        let arrows = [("->", Direction::OneWay), ("<->", Direction::Both)];
        let direction = self.one_of(&arrows, "`->` or `<->`")?;
        Ok(LinkTarget {
            from,
            to: self.node()?,
            direction,
        })
    }

    /// Reads `with` and the hazards that follow it.
    fn hazards(&mut self) -> Read<Hazards> {
        self.next();
        let mut hazards = Vec::new();
        while self.peek().is_some() {
            hazards.push(self.one_of(&HAZARDS, "a hazard, such as `crashes`")?);
        }
        Ok(Hazards::from_iter(hazards))
    }

    fn in_flight(&mut self) -> Read<InFlight> {
        self.one_of(
            &[("held", InFlight::Held), ("lost", InFlight::Lost)],
            "`held` or `lost`",
        )
    }

    fn step(&mut self, earlier: &[(Instant, Step)]) -> Read<Step> {
        Ok(match self.next() {
            "wait-for" => {
                let events = [RecordKind::Send, RecordKind::Deliver, RecordKind::Note];
                let landmark = Landmark {
                    node: self.node()?,
                    event: self.one_of(
                        &events.map(|it| (it.name(), it)),
                        "`send`, `deliver` or `note`",
                    )?,
                    kind: self.kind()?,
                    peer: self.node()?,
                };
                Step::Await(landmark, self.count()?)
            }
            "begin" => Step::Begin(self.count()?, self.fault()?),
            "end" => {
                let number = self.count()?;
                let has_begun = earlier
                    .iter()
                    .any(|it| matches!(it.1, Step::Begin(begun, _) if begun == number));
                has_begun
                    .then_some(Step::End(number))
                    .ok_or("the number of a fault that has begun")?
            }
            "message" => Step::Message(ScheduledMessage {
                message: MessageName {
                    from: self.node()?,
                    to: self.node()?,
                    kind: self.kind()?,
                    number: self.count()?,
                    after: Instant::ZERO,
                },
                fate: match self.next() {
                    "lose" => MessageFate::Lose,
                    "delay" => MessageFate::Delay(self.span()?),
                    "repeat" => MessageFate::Duplicate(self.span()?),
                    _ => return Err("`lose`, `delay` or `repeat`"),
                },
            }),
            "request" => Step::Request {
                node: self.node()?,
                number: self.number("the request's number")?,
                draw: self
                    .between(0, DRAW_MAX, "a position in the random stream")?
                    .into(),
                text: self.remainder().to_owned(),
            },
            word => Step::Failure {
                is_at_end: word == "failure-at-end",
            },
        })
    }

    fn fault(&mut self) -> Read<Fault> {
        let on_disk = |node, kind| {
            Fault::Disk(DiskFault {
                node,
                files: FilePattern::any(),
                kind,
            })
        };
        let chance = |per_million| Chance {
            per_million,
            count_max: None,
        };
        Ok(match self.next() {
            "crash" => Fault::Crash { node: self.node()? },
            "pause" => Fault::Pause { node: self.node()? },
            "replace" => Fault::Replace { node: self.node()? },
            "site-down" => Fault::SiteDown {
                nodes: self.nodes()?,
            },
            "crash-at-disk-operation" => Fault::CrashAtDiskOperation {
                node: self.node()?,
                operation: self.count()?,
            },
            "crash-after-send" => Fault::CrashAfterSend {
                node: self.node()?,
                message: None,
                number: self.count()?,
            },
            "crash-after-note" => Fault::CrashAfterNote {
                node: self.node()?,
                note: None,
                number: self.count()?,
            },
            "partition" => Fault::Partition {
                sides: vec![self.nodes()?, self.nodes()?],
                in_flight: self.in_flight()?,
            },
            "cut" => Fault::Cut {
                link: self.link()?,
                in_flight: self.in_flight()?,
            },
            "delay" => Fault::Delay {
                link: self.link()?,
                extra: self.span()?,
            },
            "loss" => Fault::Loss {
                link: self.link()?,
                per_million: self.chance()?,
            },
            "duplicate" => Fault::Duplicate {
                link: self.link()?,
                per_million: self.chance()?,
            },
            "reorder" => Fault::Reorder {
                link: self.link()?,
                per_million: self.chance()?,
                by: self.span()?,
            },
            "jitter" => Fault::Jitter {
                link: self.link()?,
                extra: Distribution::uniform(Span::ZERO, self.span()?)
                    .map_err(|_| "a shorter time")?,
            },
            "clock-offset" => Fault::ClockOffset {
                node: self.node()?,
                nanos: self.number("nanoseconds")?,
            },
            "clock-drift" => {
                let (node, what) = (self.node()?, "a drift of at most 100,000 parts per million");
                let ppm = Some(self.number::<i32>(what)?).filter(|it| it.unsigned_abs() <= 100_000);
                Fault::ClockDrift {
                    node,
                    ppm: ppm.ok_or(what)?,
                }
            }
            "slow-sync" => {
                let (node, percent) = (self.node()?, self.count()?);
                on_disk(
                    node,
                    DiskFaultKind::Slow {
                        operations: SlowOperations::Syncs,
                        percent,
                    },
                )
            }
            "disk-crash-state" => on_disk(self.node()?, DiskFaultKind::Crashes(CrashPolicy::Drawn)),
            "read-error" => on_disk(
                self.node()?,
                DiskFaultKind::ReadErrors(chance(self.chance()?)),
            ),
            "write-error" => on_disk(
                self.node()?,
                DiskFaultKind::WriteErrors(chance(self.chance()?)),
            ),
            "sync-error" => on_disk(
                self.node()?,
                DiskFaultKind::SyncErrors(chance(self.chance()?)),
            ),
            _ => return Err("a fault, such as `crash` or `partition`"),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::strategy::{Adversary, Target};

    #[test]
    fn every_fault_that_a_strategy_plans_is_read_as_it_was_written() {
        let servers = Vec::from_iter((0..5).map(NodeId));
        let target = Target {
            disks: servers.clone(),
            servers,
            clients: vec![NodeId(5)],
            duration: Span::from_secs(10),
            hazards: Hazard::ALL.to_vec(),
            message_kinds: None,
        };
        let mut names = BTreeSet::new();
        for seed in (0..60).map(Seed) {
            let mut strikes =
                Adversary::new(seed, target.clone(), Version::INDEPENDENT).planned_faults();
            strikes.sort_by_key(|it| it.at);
            names.extend(strikes.iter().map(|it| it.fault.name()));
            let mut steps = vec![(Instant::ZERO, Step::Failure { is_at_end: true })];
            steps.extend(
                strikes
                    .into_iter()
                    .map(|it| (it.at, Step::Begin(1, it.fault))),
            );
            let saved = Saved::Script {
                test: "a::b".to_owned(),
                line: 1,
                script: Script {
                    seed,
                    world: Seed(7),
                    stretch: 1 + seed.0 % 2,
                    odds: Odds {
                        failed: 1,
                        reached: 2,
                        attempts: 3,
                    },
                    steps,
                },
            };
            assert_eq!(read(&saved.to_string()), Ok(vec![saved]));
        }
        assert_eq!(names.len(), 21, "{names:?}");
    }

    #[test]
    fn a_mistake_has_its_line_and_column() {
        for (step, error) in [
            (
                "5 begin 1 crash x",
                "2:17: expected a node, such as n0, but found \"x\"",
            ),
            (
                "5 end 2",
                "2:7: expected the number of a fault that has begun, but found \"2\"",
            ),
            ("5 begin 1 cut n0 -> n1", "2:23: expected `held` or `lost`"),
            ("5 begin 1 loss n0 -> n1 1000001", "2:25: expected a chance"),
            (
                "5 failure now",
                "2:11: expected the end of the line, but found \"now\"",
            ),
            ("5 begin 1 crash n0", "1:1: expected a step `failure`"),
            ("=======", "2:1: expected a seed"),
        ] {
            let found = read(&format!("failure 1 1 odds 1 1 1 test\n{step}")).unwrap_err();
            assert!(found.starts_with(error), "{found}");
        }
    }
}
