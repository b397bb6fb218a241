//! Scenario support for leaderless replication.

mod fields;
mod unused;

use bytes::Bytes;
use seedbed_base::inspect::{Role, StoredValue};
use seedbed_base::kv::Level;
use seedbed_checkers::checkers::{self, Question, Setting, Support, Terms};
use seedbed_checkers::history::{History, SetMerge};
use seedbed_leaderless::{
    Config, Conflicts, Coordination, Hints, Message, Note, Planted, ReadRepair, SETTINGS,
    Timestamps,
};
use seedbed_sim::{Instant, NodeId, SimDisk, Span};
use seedbed_view::view::MainPicture;

use super::checks::Promise;
use super::mechanisms::{self, Circumstances, Sentences};
use super::unused::UnusedSettings;
use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::cluster::{Hosted, RepairAction, RepairNote};
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::{Replica, Scenario};

pub(super) use seedbed_leaderless::{Node, Settings};

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::new(0)
}

/// Returns a protocol in which writes spread only through quorums. Clients contact all `copies`
/// replicas, and there are no repairs or retries.
pub fn quorums_alone(copies: u32, timeout: Span) -> Protocol {
    Protocol::Leaderless(Settings {
        copies,
        coordination: Coordination::Client,
        read_repair: ReadRepair::Off,
        anti_entropy_every: None,
        request_timeout: timeout,
        retry_after: None,
        ..standard()
    })
}

/// Returns the settings for the nodes of a leaderless scenario.
fn configured(scenario: &Scenario) -> Settings {
    let Protocol::Leaderless(settings) = &scenario.cluster.protocol else {
        unreachable!("the scenario is not leaderless");
    };
    let mut settings = with_sites(settings, &scenario.replicas);
    settings.client_timeout = scenario.cluster.client_timeout;
    fields::drop_stale_factors(&mut settings, &scenario.replicas);
    settings
}

fn with_sites(settings: &Settings, replicas: &[Replica]) -> Settings {
    let names = site_names(replicas);
    Settings {
        sites: replicas
            .iter()
            .map(|it| site_number(&names, &it.site))
            .collect(),
        ..settings.clone()
    }
}

/// Returns the names of the sites, which are numbered in order of first appearance among the
/// replicas.
fn site_names(replicas: &[Replica]) -> Vec<&str> {
    let mut sites: Vec<&str> = Vec::new();
    for replica in replicas {
        if !sites.contains(&&*replica.site) {
            sites.push(&replica.site);
        }
    }
    sites
}

/// Returns the number of a site. A site without replicas gets the next unused number.
fn site_number(names: &[&str], site: &str) -> u32 {
    names
        .iter()
        .position(|it| *it == site)
        .unwrap_or(names.len()) as u32
}

impl Scenario {
    /// Returns whether the timestamp of a write comes from its client's clock.
    pub fn has_client_timestamps(&self) -> bool {
        matches!(&self.cluster.protocol, Protocol::Leaderless(settings) if settings.timestamps == Timestamps::Client)
    }
}

impl Family for Settings {
    fn awaited(&self, scenario: &Scenario, _: NodeId, _: &[String]) -> Option<String> {
        // The sizes can be stated once only if they are the same for all requests.
        let (copies, most) = configured(scenario).copy_counts().into_inner();
        let has_own_level = scenario.steps.iter().any(|step| step.level.is_some())
            || scenario.loads.iter().any(|load| load.level.is_some());
        if copies != most || has_own_level || self.degraded_reads || self.degraded_writes {
            return None;
        }
        let size = |level: Level| match (level, level.fixed_count()) {
            (Level::Quorum, _) => Some(copies / 2 + 1),
            (Level::All, _) => Some(copies),
            (_, count) => count.map(|count| count.min(copies)),
        };
        let (write, read) = (size(self.write)?, size(self.read)?);
        Some(format!("{write} of {copies}, reads for {read}"))
    }

    fn main_picture(&self, _: &Scenario) -> MainPicture {
        MainPicture::Protocol
    }

    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::DataTypes, Ability::Levels, Ability::CompareAndSet],
            why_not: |ability| match ability {
                Ability::Routing | Ability::Guards => {
                    Some("the levels `read` and `write` decide which replicas answer")
                }
                Ability::Partitions => Some("the ring places each key"),
                Ability::Upstreams => Some("no replica follows another"),
                Ability::MayLead => Some("there is no leader"),
                Ability::LateApply => Some("replicas apply writes immediately"),
                Ability::LongReads => Some("replicas answer reads immediately"),
                Ability::Numbers => Some("there is no leader to assign numbers"),
                Ability::Statements => Some("there are no tables"),
                _ => None,
            },
            main_settings: &["conflicts", "read", "write"],
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["gossip", "roots"],
            role_when_down: Some(Role::Replica),
            // The other rules treat an insertion and a removal like any two writes.
            set_merge: (self.conflicts == Conflicts::Siblings).then_some(SetMerge::AddWins),
            has_causal_contexts: self.conflicts == Conflicts::Siblings,
            promises_every_replica: self.anti_entropy_every.is_some(),
            models_databases: true,
            ..Descriptor::DEFAULT
        }
    }

    fn promises(&self, scenario: &Scenario) -> &'static [Promise] {
        let is_strict = |level| matches!(level, Level::Quorum | Level::All);
        let has_strict_quorums = is_strict(self.read)
            && is_strict(self.write)
            && scenario.steps.iter().all(|it| it.level.is_none())
            && scenario.loads.iter().all(|load| load.level.is_none())
            && self.hints != Hints::Sloppy
            && !self.cluster_per_site
            && !self.degraded_reads
            && !self.degraded_writes;
        let orders_writes = self.read_repair == ReadRepair::Blocking
            && self.conflicts == Conflicts::LastWriteWins
            && self.coordination == Coordination::Client;
        match (has_strict_quorums, orders_writes) {
            (true, true) => &[Promise::LinearizableWithOneWriter, Promise::ReadYourWrites],
            (true, false) => &[Promise::ReadYourWrites],
            (false, _) => &[],
        }
    }

    /// Timestamps do not say what a writer had seen, so a replica cannot count the concurrent writes
    /// that it discards. The clients' reads can reveal one that did not overlap its rival in time.
    fn support(&self, scenario: &Scenario, history: &History) -> Vec<(&'static str, Support)> {
        const CHECK: &str = "no-discarded-conflict";
        let is_asked = scenario.expectations.iter().any(|it| it.check == CHECK);
        if !is_asked || self.conflicts != Conflicts::LastWriteWins {
            return Vec::new();
        }
        let question = Question {
            history,
            setting: &Setting::default(),
            finals: None,
            at: Instant::ZERO + scenario.duration,
        };
        let check = checkers::find("no-lost-update").expect("it is in the catalog");
        let verdict = check.verdict(&question, Terms::default());
        let why = "A write replaced one that its client had not seen, as no-lost-update would show";
        Vec::from_iter(
            verdict
                .witness()
                .map(|_| (CHECK, Support::Doubt(why.to_owned()))),
        )
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        mechanisms::of_leaderless(self, facts)
    }

    fn wiring(&self, scenario: &Scenario, _: Span) -> Wiring {
        Wiring::mesh(&scenario.groups().concat())
    }

    fn repair_round(&self, scenario: &Scenario) -> Option<Span> {
        with_sites(self, &scenario.replicas).anti_entropy_round()
    }

    fn unused_settings(&self, scenario: &Scenario, unused: &mut UnusedSettings) {
        unused::add(&configured(scenario), scenario, unused);
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        fields::setting_fields(pass, self, members.scope);
    }

    fn copies_max(&self, replicas: &[Replica]) -> Option<u32> {
        Some(*with_sites(self, replicas).copy_counts().end())
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Leaderless(new) = new else {
            return None;
        };
        declared::fixed(SETTINGS, self, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        Some(setting.take_over(self, &standard()))
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }

    fn forget(&mut self, node: NodeId) {
        self.changes.retain(|it| it.node != node);
        self.restores.retain(|it| it.node != node);
        self.repairs.retain(|it| it.node != Some(node));
        self.cleanups.retain(|it| it.node != Some(node));
    }
}

impl Hosted for Node {
    type Planted = Planted;

    fn peek(&self, disk: &mut SimDisk, key: &Bytes) -> Option<StoredValue> {
        match self {
            Self::Replica(replica) => replica.peek(disk, key),
            Self::Client(_) => None,
        }
    }

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let nodes = Settings {
            planted,
            ..configured(scenario)
        }
        .nodes();
        let sites = site_names(&scenario.replicas);
        let replicas = scenario.replicas.iter();
        let replicas = replicas.map(|it| nodes.replica(it.storage.clone()));
        let clients = scenario.clients.iter();
        let clients = clients.map(|it| nodes.client(site_number(&sites, &it.site)));
        replicas.chain(clients).collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn places_keys(_: &Config) -> bool {
        true
    }

    fn replicas_of(config: &Config, key: &str, at: Span) -> Vec<NodeId> {
        let clusters = match config {
            Config::Replica(replica) => &replica.clusters,
            Config::Client(client) => &client.clusters,
        };
        clusters.replicas_at(key.as_bytes(), at)
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        crate::families::milestones::of_leaderless(note, name)
    }

    fn note_mark(note: &Note) -> Option<crate::cluster::NoteMark> {
        crate::families::marks::of_leaderless(note)
    }

    fn repair_note(note: &Note) -> Option<RepairNote> {
        let (key, action) = match note {
            Note::Reaped { key } => (key, RepairAction::RemovedTombstone),
            Note::Hinted { replica, key } => (key, RepairAction::KeptHint(*replica)),
            Note::RefusedHint { replica, key } => (key, RepairAction::DroppedHint(*replica)),
            Note::HandedOver { replica, key } => (key, RepairAction::DeliveredHint(*replica)),
            _ => return None,
        };
        Some(RepairNote {
            key: key.clone(),
            action,
        })
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
