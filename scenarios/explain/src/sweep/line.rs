//! The format of the lines in a sweep file. Changing or removing a key requires a new [`SCHEMA`]
//! version. A new key is optional, so that older files can still be read.

use std::collections::BTreeMap;
use std::fmt;

use seedbed_checkers::checkers::ExpectedVerdict;
use seedbed_checkers::measures::{Availability, Loss, Staleness};
use seedbed_model::file::model::ChangeAction;
use seedbed_model::file::{self, Scenario};
use seedbed_report::{FailoverReport, Report, Status};
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use xxhash_rust::xxh3::xxh3_128;

use super::{FileHeader, FileLine, Seeds, Shard, Until};

/// The version of the file format.
pub const SCHEMA: u32 = 1;

/// The marker that distinguishes a sweep file from other JSON Lines files.
const KIND: &str = "sweep";

/// The first line of a sweep file, which identifies the sweep and the shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// The kind of file, which is always `sweep`.
    pub kind: String,
    /// The version of the file format, which is 1.
    pub schema: u32,
    /// The version of the program. Another version may run and check a seed differently.
    pub program: String,
    /// The scenario's catalog name or file name.
    pub scenario: String,
    /// The 128-bit XXH3 hash of the scenario's semantic content, as 32 hexadecimal digits.
    /// Comments, layout, line endings and descriptions do not affect it. Older files store the hash
    /// of the text instead (see [`hashes_text`](Self::hashes_text)).
    pub scenario_hash: String,
    /// The scenario's expectations, in their original order.
    pub expectations: Vec<String>,
    /// The seeds of the whole sweep.
    pub seeds: Seeds,
    /// The sweep's stopping condition.
    pub until: Until,
    /// The shard of the sweep that this file contains.
    pub shard: Shard,
}

impl Header {
    /// Creates the header for a complete sweep of `scenario` by this version of the program. The
    /// scenario's text is ignored.
    pub fn new(name: &str, _text: &str, scenario: &Scenario, seeds: Seeds, until: Until) -> Self {
        Self {
            kind: KIND.to_owned(),
            schema: SCHEMA,
            program: env!("CARGO_PKG_VERSION").to_owned(),
            scenario: name.to_owned(),
            scenario_hash: hash(&meaning(scenario)),
            expectations: scenario.expected(),
            seeds,
            until,
            shard: Shard::WHOLE,
        }
    }

    /// Returns whether this header comes from an older file that stores the hash of exactly this
    /// text, ignoring line endings.
    pub fn hashes_text(&self, text: &str) -> bool {
        let unix = text.replace("\r\n", "\n");
        let windows = unix.replace('\n', "\r\n");
        [text, &unix, &windows]
            .into_iter()
            .any(|text| hash(text) == self.scenario_hash)
    }

    /// Returns the seeds that belong in this file.
    pub fn own_seeds(&self) -> Seeds {
        self.seeds.of_shard(self.shard)
    }

    /// Returns the header as a single line of JSON, without a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a header holds only numbers and strings")
    }

    /// Parses the first line of a sweep file.
    ///
    /// # Errors
    /// Returns an error if the line is not a sweep header that this version can read. The error
    /// describes what was found instead.
    pub fn from_json(text: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct Any {
            kind: String,
            schema: u32,
        }
        let no_sweep = "this is not the header of a sweep file";
        let any: Any = serde_json::from_str(text).map_err(|_| no_sweep.to_owned())?;
        if any.kind != KIND {
            return Err(no_sweep.to_owned());
        }
        if any.schema != SCHEMA {
            return Err(format!(
                "the file has schema {}, but this program reads schema {SCHEMA}",
                any.schema
            ));
        }
        let FileHeader { header, .. } = serde_json::from_str(text)
            .map_err(|error| format!("the header is invalid: {error}"))?;
        if header.seeds.from >= header.seeds.to {
            return Err(format!(
                "the header is invalid: there is no seed in {}",
                header.seeds
            ));
        }
        if !header.shard.is_sound() {
            return Err(format!(
                "the header is invalid: there is no shard {}",
                header.shard
            ));
        }
        Ok(header)
    }
}

fn hash(text: &str) -> String {
    format!("{:032x}", xxh3_128(text.as_bytes()))
}

/// Returns everything that affects a scenario's runs and verdicts, as formatted by the scenario
/// writer.
fn meaning(scenario: &Scenario) -> String {
    let mut text = file::write(&Scenario {
        title: String::new(),
        chapter: String::new(),
        teaches: String::new(),
        try_next: String::new(),
        suggestions: Vec::new(),
        ..scenario.clone()
    });
    // The assignments of a change refer to the layout of the original file, so their result is
    // included too.
    for change in &scenario.changes {
        if let ChangeAction::Set {
            configuration: Some(configuration),
            ..
        } = &change.action
        {
            text.push_str(&meaning(configuration));
        }
    }
    text
}

/// The line of a sweep file that holds the result of one seed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    /// The seed of the run.
    pub seed: u64,
    /// Whether the run missed an expectation, or had a violation without an excuse.
    pub failing: bool,
    /// The expectations that were not met or could not be checked.
    pub unmet: Vec<String>,
    /// The checkers' verdicts, in catalog order.
    #[serde(serialize_with = "as_map", deserialize_with = "from_map")]
    pub verdicts: Vec<(String, Outcome)>,
    /// The reason why the run ended.
    pub ended: String,
    /// The number of events in the trace.
    pub events: u64,
    /// The digest of the trace, as 16 hexadecimal digits.
    pub digest: String,
    /// The virtual time at the end of the run, in nanoseconds.
    pub virtual_ns: u64,
    /// The measurements taken in the run.
    pub measures: Measures,
}

/// A checker's verdict on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The guarantee held.
    Holds,
    /// The guarantee was violated.
    Violated,
    /// The guarantee could not be checked.
    NotJudged,
}

/// The measurements taken in a run. See [`measures`](seedbed_checkers::measures).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Measures {
    /// The number of acknowledged operations.
    pub ok: u64,
    /// The number of operations that certainly had no effect.
    pub fail: u64,
    /// The number of operations with an unknown outcome.
    pub info: u64,
    /// The latencies of acknowledged operations, by type of operation.
    pub latency: BTreeMap<String, LatencyMeasure>,
    /// The maximum lag of any follower, or null if there are no followers.
    pub lag: Option<LagMeasure>,
    /// The staleness of reads, or null if it could not be measured.
    pub staleness: Option<Staleness>,
    /// The number and duration of the outages.
    pub availability: Availability,
    /// The number of acknowledged updates that were lost, or null if it could not be measured.
    pub loss: Option<Loss>,
    /// The cost of leader changes. Omitted if the leader never changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failovers: Option<FailoverMeasure>,
}

/// The cost of the leader changes in a run. See [`failovers`](seedbed_checkers::failovers).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FailoverMeasure {
    /// The number of leader changes.
    pub count: u64,
    /// The longest period in which no replica could acknowledge writes, in nanoseconds.
    pub outage_ns_max: u64,
    /// The number of acknowledged updates that a new leader did not have.
    pub lost: u64,
    /// The longest window in which acknowledged writes were lost, in nanoseconds.
    pub loss_window_ns_max: u64,
}

/// The latencies of one type of operation, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LatencyMeasure {
    /// The number of operations.
    pub count: u64,
    /// The median latency.
    pub p50_us: u64,
    /// The 99th percentile latency.
    pub p99_us: u64,
    /// The maximum latency.
    pub max_us: u64,
}

/// The maximum lag of the followers in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LagMeasure {
    /// The largest number of log entries that any follower was missing.
    pub entries_max: u64,
    /// The longest time for which any follower was missing an entry, in nanoseconds.
    pub ns_max: u64,
}

impl Line {
    /// Creates the line for a run from its report.
    pub fn new(report: &Report) -> Self {
        let unmet = report.unmet().map(ToString::to_string);
        // A file expects every check to hold unless it says otherwise.
        let unexpected =
            (report.unexpected()).map(|check| check.expecting(ExpectedVerdict::Holds).to_string());
        let outcome = |holds| match holds {
            Some(true) => Outcome::Holds,
            Some(false) => Outcome::Violated,
            None => Outcome::NotJudged,
        };
        let verdicts = report.verdicts.iter();
        Self {
            seed: report.seed,
            failing: report.status() == Status::Failed,
            unmet: unmet.chain(unexpected).collect(),
            verdicts: verdicts
                .map(|v| (v.check.to_string(), outcome(v.outcome())))
                .collect(),
            ended: report.ended.clone(),
            events: report.events,
            digest: report.digest.clone(),
            virtual_ns: nanos(report.virtual_ms),
            measures: Measures::new(report),
        }
    }

    /// Returns the line as JSON, without a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a line holds only numbers and strings")
    }

    /// Parses a line of a sweep file.
    ///
    /// # Errors
    /// Returns an error if the text is not a valid sweep line.
    pub fn from_json(text: &str) -> Result<Self, String> {
        FileLine::from_json(text).map(|it| it.line)
    }
}

impl Measures {
    fn new(report: &Report) -> Self {
        // Use only the latencies of all workloads combined.
        let latencies = report.latencies.iter().filter(|l| l.load.is_none());
        let latency = latencies.map(|l| {
            let measure = LatencyMeasure {
                count: l.count,
                p50_us: l.p50_us,
                p99_us: l.p99_us,
                max_us: l.max_us,
            };
            (l.f.clone(), measure)
        });
        let lags = report.lag.iter().map(|lag| LagMeasure {
            entries_max: lag.entries_max,
            ns_max: nanos(lag.ms_max),
        });
        Self {
            ok: report.operations.ok,
            fail: report.operations.fail,
            info: report.operations.info,
            latency: latency.collect(),
            lag: lags.reduce(|a, b| LagMeasure {
                entries_max: a.entries_max.max(b.entries_max),
                ns_max: a.ns_max.max(b.ns_max),
            }),
            staleness: report.staleness,
            availability: report.availability,
            loss: report.loss,
            failovers: FailoverMeasure::new(&report.failovers),
        }
    }
}

impl FailoverMeasure {
    fn new(failovers: &[FailoverReport]) -> Option<Self> {
        let longest = |of: fn(&FailoverReport) -> Option<f64>| {
            let all = failovers.iter().filter_map(of).map(nanos);
            all.max().unwrap_or(0)
        };
        (!failovers.is_empty()).then(|| Self {
            count: failovers.len() as u64,
            outage_ns_max: longest(|it| it.outage_ms),
            lost: failovers.iter().map(|it| it.lost).sum(),
            loss_window_ns_max: longest(|it| it.loss_window_ms),
        })
    }
}

/// Converts milliseconds to nanoseconds. For up to a few weeks of virtual time, an `f64` is precise
/// enough to recover the exact value.
fn nanos(ms: f64) -> u64 {
    (ms * 1e6).round() as u64
}

fn as_map<S: Serializer>(list: &[(String, Outcome)], out: S) -> Result<S::Ok, S::Error> {
    out.collect_map(list.iter().map(|(check, outcome)| (check, outcome)))
}

fn from_map<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(String, Outcome)>, D::Error> {
    struct InOrder;
    impl<'de> Visitor<'de> for InOrder {
        type Value = Vec<(String, Outcome)>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("what each check says")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            let mut list = Vec::new();
            while let Some(entry) = map.next_entry()? {
                list.push(entry);
            }
            Ok(list)
        }
    }
    from.deserialize_map(InOrder)
}
