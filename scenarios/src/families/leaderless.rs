//! Leaderless replication as scenarios have it.

use seedbed_protocols::inspect::Role;
use seedbed_protocols::replication::leaderless::rings::members as members_of;
use seedbed_protocols::replication::leaderless::{
    Change, Config, Coordination, Message, Note, Planted, ReadRepair, Restore, SETTINGS, Speculation,
};
use seedbed_sim::{NodeId, Span};

use super::wiring::Wiring;
use super::{Ability, Family, Placement, Protocol, declared};
use crate::file::cluster::Members;
use crate::file::model::Scenario;
use crate::file::near::quoted;
use crate::file::reader::{Table, Value};
use crate::file::script::read_moment;
use crate::file::write::{inline, text};
use crate::session::host::Hosted;

pub(super) use seedbed_protocols::replication::leaderless::Node;
pub use seedbed_protocols::replication::leaderless::Settings;

/// The most changes of the members.
const CHANGES_MAX: usize = 100;

/// The defaults.
pub(super) fn standard() -> Settings {
    Settings::new(0)
}

/// A cluster in which writes spread by quorums alone: clients ask all `copies` replicas, nothing is repaired, and nobody asks twice.
pub(crate) fn quorums_alone(copies: u32, timeout: Span) -> Protocol {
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

/// The settings for the replicas of a scenario. Sites are numbered in the order in which replicas name them.
fn configured(settings: &Settings, scenario: &Scenario) -> Settings {
    let sites = scenario.replicas.iter().map(|it| site_number(scenario, &it.site));
    Settings {
        sites: sites.collect(),
        client_timeout: scenario.cluster.client_timeout,
        ..settings.clone()
    }
}

/// The number of a site. One without replicas gets the next.
fn site_number(scenario: &Scenario, site: &str) -> u32 {
    let mut sites: Vec<&str> = Vec::new();
    for replica in &scenario.replicas {
        if !sites.contains(&&*replica.site) {
            sites.push(&replica.site);
        }
    }
    let known = sites.iter().position(|it| *it == site);
    known.unwrap_or(sites.len()) as u32
}

impl Family for Settings {
    fn refuses(&self, ability: Ability) -> Option<&'static str> {
        match ability {
            Ability::DataTypes | Ability::Levels | Ability::CompareAndSet => None,
            Ability::Routing | Ability::Guards => Some("the levels `read` and `write` say who answers"),
            Ability::Partitions => Some("the ring places each key"),
            Ability::Upstreams => Some("no replica follows another"),
            Ability::MayLead => Some("there is no leader"),
            Ability::LateApply => Some("replicas apply writes at once"),
            Ability::LongReads => Some("replicas answer reads at once"),
            Ability::Numbers => Some("without a leader nobody assigns numbers"),
            Ability::Statements => Some("there are no tables"),
        }
    }

    fn message_kinds(&self) -> &'static [&'static str] {
        Message::KINDS
    }

    fn periodic_kinds(&self) -> &'static [&'static str] {
        &["gossip", "roots"]
    }

    fn wiring(&self, scenario: &Scenario, _: Span) -> Wiring {
        Wiring::mesh(&scenario.groups().concat())
    }

    fn note_kinds(&self) -> &'static [&'static str] {
        Note::KINDS
    }

    fn numbered_name(&self, index: usize) -> String {
        format!("replica-{}", index + 1)
    }

    fn role_when_down(&self) -> Option<Role> {
        Some(Role::Replica)
    }

    fn placement(&self, scenario: &Scenario) -> Option<Placement> {
        let clusters = configured(self, scenario).clusters();
        Some(Box::new(move |key| clusters.replicas_of(key.as_bytes())))
    }

    fn repair_round(&self, scenario: &Scenario) -> Option<Span> {
        let peers = scenario.replicas.len() as u64 - 1;
        Some(self.anti_entropy_every?.saturating_mul(peers))
    }

    fn read(&mut self, table: &Table<'_>, members: &Members<'_, '_>) {
        declared::read(table, SETTINGS, self);
        if let Some(value) = table.optional("speculative_retry") {
            self.speculative_retry = read_speculation(&value).unwrap_or_default();
        }
        if let Some(value) = table.optional("membership") {
            self.changes = read_changes(&value, self.cluster_per_site, members);
        }
        if let Some(value) = table.optional("restore") {
            self.restores = read_restores(&value, members);
        }
    }

    fn write(&self, table: &mut text::Table, scenario: &Scenario, _: NodeId) {
        let structured = |name: &str| match name {
            "membership" => {
                let changes = self.changes.iter();
                let changes = changes.map(|it| written_change(it, scenario.name(it.node)));
                format!("[{}]", changes.collect::<Vec<_>>().join(", "))
            }
            "speculative_retry" => match self.speculative_retry {
                Speculation::Never => text::quoted("never"),
                Speculation::Always => text::quoted("always"),
                Speculation::After(span) => text::duration(span),
                Speculation::Percentile(per_mille) => {
                    text::quoted(&format!("p{}", f64::from(per_mille) / 10.0))
                }
            },
            "restore" => {
                let restores = self.restores.iter().map(|it| {
                    inline(&[
                        ("replica", text::quoted(scenario.name(it.node))),
                        ("backup", text::duration(it.backup)),
                        ("at", text::duration(it.at)),
                    ])
                });
                format!("[{}]", restores.collect::<Vec<_>>().join(", "))
            }
            _ => unreachable!("{name} is a value"),
        };
        declared::write(table, SETTINGS, (self, &standard()), structured);
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        Some(setting.take_over(self, &standard()))
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Leaderless(new) = new else {
            return None;
        };
        if self.copies != new.copies
            || self.virtual_nodes != new.virtual_nodes
            || self.cluster_per_site != new.cluster_per_site
        {
            Some("which replicas hold a key, because nothing would move the data")
        } else if self.conflicts != new.conflicts {
            Some("how it resolves conflicts, because stored versions follow the old rule")
        } else if self.changes != new.changes || self.restores != new.restores {
            Some("its planned joins, departures and restores, because they have their own times")
        } else {
            None
        }
    }

    fn leave_out_sizes(&mut self) {
        self.fallback_after = Span::ZERO;
        self.handoff_every = Span::ZERO;
        self.request_timeout = Span::ZERO;
        self.virtual_nodes = 0;
    }

    fn forget(&mut self, node: NodeId) {
        self.changes.retain(|it| it.node != node);
        self.restores.retain(|it| it.node != node);
    }
}

/// Reads `membership = [{ at = "1s", join = "replica-4" }, { at = "2s", leave = "replica-1" }]`.
fn read_changes(value: &Value<'_>, cluster_per_site: bool, members: &Members<'_, '_>) -> Vec<Change> {
    let mut all: Vec<Change> = Vec::new();
    let example = "changes, such as `{ at = \"1s\", join = \"replica-4\" }`";
    for item in value.items(example, CHANGES_MAX).unwrap_or_default() {
        let Some(table) = item.table("a change of the members") else {
            continue;
        };
        let at = table.required("at", "when, such as \"1s\"");
        let at = at.and_then(|value| read_moment(&value, members.duration));
        let leaves = table.optional("leave");
        let (joins, replica) = match &leaves {
            Some(_) => {
                if let Some(joins) = table.optional("join") {
                    joins.out_of_place("another change may say it: one replica joins or leaves");
                }
                (false, leaves)
            }
            None => (true, table.required("join", "a replica, or `leave` with one")),
        };
        table.finish();
        let node = replica.as_ref().and_then(|value| members.names.replica(value));
        let (Some(at), Some(replica), Some(node)) = (at, replica, node) else {
            continue;
        };
        let before = all.iter().rev().find(|it| it.node == node);
        if before.is_some_and(|it| it.joins == joins) {
            let message = match joins {
                true => "names a replica that is a member by then",
                false => "names a replica that has left by then",
            };
            replica.wrong(message, |problem| {
                problem.expected("a replica that joins and leaves in turn")
            });
        }
        all.push(Change { at, node, joins });
    }
    let replicas = members.replicas;
    let all_members = members_of(&all, replicas.len());
    // Each cluster has a ring.
    let is_empty = |site: &str| {
        let is_here = |index: usize| !cluster_per_site || replicas[index].site == site;
        let has_member = |it: &Vec<bool>| (0..replicas.len()).any(|index| it[index] && is_here(index));
        !all_members.iter().all(has_member)
    };
    if replicas.iter().any(|it| is_empty(&it.site)) {
        value.wrong("leaves nobody on the ring for a while", |problem| {
            problem.expected("one member at least at all times")
        });
    }
    all
}

/// Reads `"never"`, `"always"`, a duration, or a percentile of the latest reads, such as `"p99"`.
fn read_speculation(value: &Value<'_>) -> Option<Speculation> {
    let text = value.text(32)?;
    let percentile = text.strip_prefix('p').and_then(|it| it.parse::<f64>().ok());
    match (text, percentile) {
        ("never", _) => Some(Speculation::Never),
        ("always", _) => Some(Speculation::Always),
        (_, Some(percent)) if (1.0..100.0).contains(&percent) => {
            Some(Speculation::Percentile((percent * 10.0).round() as u32))
        }
        _ if text.starts_with(|it: char| it.is_ascii_digit()) => {
            value.positive_duration().map(Speculation::After)
        }
        _ => {
            let message = format!("is {}, which is no time to ask", quoted(text));
            value.wrong(&message, |problem| {
                problem.expected("`never`, `always`, a duration such as \"20ms\", or a percentile such as \"p99\"")
            });
            None
        }
    }
}

/// Reads `restore = [{ replica = "replica-2", backup = "1s", at = "3s" }]`.
fn read_restores(value: &Value<'_>, members: &Members<'_, '_>) -> Vec<Restore> {
    let example = "backups, such as `{ replica = \"replica-2\", backup = \"1s\", at = \"3s\" }`";
    let items = value.items(example, CHANGES_MAX).unwrap_or_default();
    let read = |item: Value<'_>| {
        let table = item.table("a backup")?;
        let node = table.required("replica", "the name of a replica");
        let node = node.and_then(|value| members.names.replica(&value));
        let moment = |name, expected| {
            let value = table.required(name, expected)?;
            Some((read_moment(&value, members.duration)?, value))
        };
        let backup = moment("backup", "when the backup is taken, such as \"1s\"");
        let at = moment("at", "when it is restored, such as \"3s\"");
        table.finish();
        let ((backup, _), (at, restored)) = (backup?, at?);
        if at <= backup {
            restored.wrong("is not after the backup", |problem| {
                problem.expected("a later time than `backup`")
            });
        }
        Some(Restore { backup, at, node: node? })
    };
    items.into_iter().filter_map(read).collect()
}

fn written_change(change: &Change, replica: &str) -> String {
    let verb = if change.joins { "join" } else { "leave" };
    inline(&[("at", text::duration(change.at)), (verb, text::quoted(replica))])
}

impl Hosted for Node {
    type Planted = Planted;

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let Protocol::Leaderless(settings) = &scenario.cluster.protocol else {
            unreachable!("this scenario has another protocol");
        };
        let settings = Settings {
            planted,
            ..configured(settings, scenario)
        };
        let nodes = settings.nodes();
        let replicas = scenario.replicas.iter();
        let replicas = replicas.map(|it| nodes.replica(it.storage.clone()));
        let clients = scenario.clients.iter();
        let clients = clients.map(|it| nodes.client(site_number(scenario, &it.site)));
        replicas.chain(clients).collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        crate::families::milestones::of_leaderless(note, name)
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
