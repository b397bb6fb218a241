//! Scenario support for multi-leader replication.
//!
//! Every replica without a site is a leader. Within a site, the first replica is the leader and the
//! others follow it.

mod unused;

use bytes::Bytes;
use seedbed_base::inspect::{Role, StoredValue};
use seedbed_checkers::history::SetMerge;
use seedbed_crdt::crdt::DataType;
use seedbed_multi_leader::handler::Handler;
use seedbed_multi_leader::topology::{Rewiring, Shape, Topology};
use seedbed_multi_leader::{Config, Conflicts, Home, Message, Note, Planted, SETTINGS, WritesAt};
use seedbed_sim::{NodeId, SimDisk, Span};
use seedbed_view::view::ClusterShape;

use super::mechanisms::{self, Circumstances, Sentences};
use super::unused::UnusedSettings;
use super::wiring::{MESH_MAX, Wiring};
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::cluster::Hosted;
use crate::file::cluster::Members;
use crate::file::fields::{self, Form, Pass, Scope, fields, form};
use crate::file::model::Scenario;
use crate::file::reader::Value;
use crate::file::write::text;

pub(super) use seedbed_multi_leader::{Node, Settings};

/// The maximum number of links, home leader assignments or link changes.
const ITEMS_MAX: usize = 1_000;

/// The maximum length of a handler expression or a key prefix, in bytes.
const TEXT_MAX: usize = 1_000;

/// The site number of clients that belong to no site.
const NO_SITE: u32 = u32::MAX;

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::new(0)
}

/// Returns each replica's site number and the leader that it follows. `sites` holds the replicas'
/// site names from the file. A replica without a site name forms its own site.
fn sites_and_leaders(sites: &[&str]) -> (Vec<u32>, Vec<Option<NodeId>>) {
    let first = |site: &str| sites.iter().position(|it| *it == site);
    let own = (0..).zip(sites);
    let first_there = own.map(|(index, site)| match first(site) {
        Some(first) if !site.is_empty() => first as u32,
        _ => index,
    });
    let numbers: Vec<u32> = first_there.collect();
    let leader = |(index, first): (u32, &u32)| (index != *first).then_some(NodeId(*first));
    let follows = (0..).zip(&numbers).map(leader).collect();
    (numbers, follows)
}

/// Returns the settings for the replicas of a scenario.
fn configured(settings: &Settings, scenario: &Scenario) -> Settings {
    let sites: Vec<&str> = scenario.replicas.iter().map(|it| &*it.site).collect();
    let (sites, follows) = sites_and_leaders(&sites);
    Settings {
        sites,
        follows,
        client_timeout: scenario.cluster.client_timeout,
        ..settings.clone()
    }
}

impl Family for Settings {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::DataTypes, Ability::CompareAndSet, Ability::Numbers],
            why_not: |ability| match ability {
                Ability::Levels => Some("one leader answers"),
                Ability::Routing | Ability::Guards => {
                    Some("`reads_at` and `writes_at` select the replicas that clients ask")
                }
                Ability::Partitions => Some("every leader has all keys"),
                Ability::Upstreams => Some("`topology` decides where changes are sent"),
                Ability::MayLead => Some("the first replica of each site leads"),
                Ability::LateApply => Some("replicas apply changes immediately"),
                Ability::LongReads => Some("replicas answer reads immediately"),
                Ability::Statements => Some("there are no tables"),
                _ => None,
            },
            main_settings: &["conflicts", "topology"],
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["report"],
            measures: seedbed_checkers::bounds::CONFLICT_MEASURES,
            numbered_name: |index| format!("leader-{}", index + 1),
            role_when_down: Some(Role::Replica),
            set_merge: match self.sets {
                DataType::AddWinsSet | DataType::TombstoneSet => Some(SetMerge::AddWins),
                DataType::RemoveWinsSet | DataType::TwoPhaseSet => Some(SetMerge::RemoveWins),
                _ => None,
            },
            makes_values: match self.conflicts {
                Conflicts::Merge | Conflicts::Handler | Conflicts::Edits => {
                    Some("leaders merge concurrent writes into values that no client wrote")
                }
                _ => None,
            },
            // Two editors can insert the same text. This is allowed under every
            // conflict rule, so that a scenario can compare the rules.
            allows_repeated_values: true,
            models_databases: true,
            ..Descriptor::DEFAULT
        }
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        match self.sets {
            DataType::TwoPhaseSet => mechanisms::of_two_phase_set(facts).unwrap_or_default(),
            _ => Vec::new(),
        }
    }

    fn wiring(&self, scenario: &Scenario, at: Span) -> Wiring {
        let settings = configured(self, scenario);
        let leaders: Vec<NodeId> = settings.leaders().collect();
        let replicas = scenario.node_ids().take(scenario.replicas.len());
        if self.topology == Shape::AllToAll && leaders.len() > MESH_MAX {
            let mut wiring = Wiring::mesh(&leaders);
            let followers = replicas.filter_map(|id| Some((settings.follows[id.index()]?, id)));
            wiring.links.extend(followers);
            return wiring;
        }
        let topology = Topology::new(&settings);
        let mut links = Vec::new();
        for from in replicas {
            links.extend(topology.receivers(from, at).iter().map(|to| (from, *to)));
        }
        let shape = match self.topology {
            Shape::Star => ClusterShape::Star,
            Shape::Tree => ClusterShape::Tree,
            Shape::AllToAll | Shape::Ring | Shape::Links => ClusterShape::Ring,
        };
        Wiring { shape, links }
    }

    fn repair_round(&self, _: &Scenario) -> Option<Span> {
        Some(self.report_every)
    }

    fn unused_settings(&self, scenario: &Scenario, unused: &mut UnusedSettings) {
        unused::add(&configured(self, scenario), scenario, unused);
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        let leaders = Leaders::new(members.scope);
        declared::all(
            pass,
            SETTINGS,
            self,
            &standard(),
            &|pass, field, it| match field.name {
                "links" => {
                    let why = "it applies only with `topology = \"links\"`";
                    let field = field.only_if(it.topology == Shape::Links, why);
                    pass.field(field, leaders.links(), &mut it.links);
                }
                "rewire" => pass.field(field, leaders.rewirings(), &mut it.rewire),
                "handler" => {
                    let why = "it applies only with `conflicts = \"handler\"`";
                    let field = field.only_if(it.conflicts == Conflicts::Handler, why);
                    pass.field(field, handler(), &mut it.handler);
                }
                "homes" => {
                    let why = "it applies only with `writes_at = \"home\"`";
                    let field = field.only_if(it.writes_at == WritesAt::Home, why);
                    pass.field(field, leaders.homes(), &mut it.homes);
                }
                name => unreachable!("{name} has no form"),
            },
        );
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::MultiLeader(new) = new else {
            return None;
        };
        if self.follows != new.follows {
            Some("which replicas lead, because each leader numbers its own writes")
        } else if self.evicts() != new.evicts() {
            Some("whether it evicts leaders, because only such a cluster stores its grants")
        } else {
            declared::fixed(SETTINGS, self, new)
        }
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        let is_simpler = setting.take_over(self, &standard());
        // Clear the sub-settings of choices that have been reset to their defaults.
        if self.topology != Shape::Links {
            self.links.clear();
        }
        if self.conflicts != Conflicts::Handler {
            self.handler = Handler::default();
        }
        if self.writes_at != WritesAt::Home {
            self.homes.clear();
        }
        Some(is_simpler)
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }

    fn forget(&mut self, node: NodeId) {
        self.links.retain(|(a, b)| ![a, b].contains(&&node));
        self.rewire
            .retain(|it| ![it.between.0, it.between.1].contains(&node));
        self.homes.retain(|it| it.leader != node);
    }
}

/// The forms of the settings that name leaders.
struct Leaders<'a> {
    scope: Scope<'a>,
    follows: Vec<Option<NodeId>>,
}

impl<'a> Leaders<'a> {
    fn new(scope: Scope<'a>) -> Self {
        let sites: Vec<&str> = scope.replicas.iter().map(|it| &*it.site).collect();
        Self {
            scope,
            follows: sites_and_leaders(&sites).1,
        }
    }

    /// Reads the name of a leader.
    fn read(&self, value: &Value<'_>) -> Option<NodeId> {
        let node = self.scope.names().replica(value)?;
        if self.follows.get(node.index())?.is_some() {
            value.fail(
                "names a follower",
                "a leader: the first replica of its site",
            );
            return None;
        }
        Some(node)
    }

    /// Reads `["leader-1", "leader-2"]`.
    fn read_pair(&self, value: &Value<'_>) -> Option<(NodeId, NodeId)> {
        let items = value.items("two leaders", 2)?;
        let [one, other] = &items[..] else {
            value.fail("is not a pair", "the names of two leaders");
            return None;
        };
        let (a, b) = (self.read(one), self.read(other));
        let (a, b) = (a?, b?);
        if a == b {
            other.fail("names the same leader twice", "two different leaders");
            return None;
        }
        Some((a, b))
    }

    fn pair(&self) -> Form<'_, (NodeId, NodeId)> {
        let both = self.scope.replica().array("two leaders", 2);
        Form::new(
            &both.syntax.shapes.clone(),
            |it| self.read_pair(it),
            move |it| both.write(&vec![it.0, it.1]),
        )
    }

    fn links(&self) -> Form<'_, Vec<(NodeId, NodeId)>> {
        const OF: &str = "pairs of leaders, such as `[\"leader-1\", \"leader-2\"]`";
        self.pair().array(OF, ITEMS_MAX)
    }

    fn rewirings(&self) -> Form<'_, Vec<Rewiring>> {
        const OF: &str =
            "changes of links, such as `{ at = \"1s\", link = [\"leader-1\", \"leader-3\"] }`";
        let blank = Rewiring {
            at: Span::ZERO,
            between: Default::default(),
            is_added: true,
        };
        let rewiring = form::table("a change of links", blank, |pass, it| {
            let mut unlinked = (!it.is_added).then_some(it.between);
            it.is_added &= !pass.has("unlink");
            fields!(pass, "rewire" {
                /// When the change happens.
                at: form::positive_duration() => it.at, required: "when it happens, such as \"1s\"";
                /// Two leaders to connect. Give either `link` or `unlink`.
                link: self.pair() => it.between,
                    when: it.is_added,
                    required: "two leaders, or `unlink` with two";
                /// Two leaders to disconnect.
                unlink: self.pair().optional() => unlinked;
            });
            it.between = unlinked.unwrap_or(it.between);
        });
        rewiring.array(OF, ITEMS_MAX)
    }

    fn homes(&self) -> Form<'_, Vec<Home>> {
        const OF: &str =
            "keys and their leaders, such as `{ keys = \"eu/\", leader = \"leader-1\" }`";
        let (prefix, leader, at) = Default::default();
        let home = form::table(
            "the home of keys",
            Home { prefix, leader, at },
            |pass, it| {
                fields!(pass, "homes" {
                    /// A prefix of keys.
                    keys: form::bytes(TEXT_MAX) => it.prefix, required: "a key prefix";
                    /// The leader that accepts writes to those keys.
                    leader: self.scope.replica().read_by(|it| self.read(it)) => it.leader,
                        required: "the name of a leader";
                    /// When this home takes effect.
                    at: form::duration() => it.at;
                });
            },
        );
        home.array(OF, ITEMS_MAX)
    }
}

fn handler() -> Form<'static, Handler> {
    Form::new(&[fields::Shape::Text], read_handler, |it| {
        Some(text::quoted(it.text()))
    })
}

fn read_handler(value: &Value<'_>) -> Option<Handler> {
    let text = value.text(TEXT_MAX)?;
    match Handler::parse(text) {
        Ok(handler) => Some(handler),
        Err(error) => {
            value.fail(
                &format!("is not an expression: {error}"),
                "an expression such as \"max(values)\" or \"join(values, ', ')\"",
            );
            None
        }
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
        let Protocol::MultiLeader(settings) = &scenario.cluster.protocol else {
            unreachable!("the scenario is not multi-leader");
        };
        let settings = Settings {
            planted,
            ..configured(settings, scenario)
        };
        let replicas = scenario.replicas.iter().zip(&settings.sites);
        let known: Vec<(&str, u32)> = replicas.map(|(it, site)| (&*it.site, *site)).collect();
        let site_of = |site: &str| {
            let found = known.iter().find(|it| it.0 == site && !site.is_empty());
            found.map_or(NO_SITE, |it| it.1)
        };
        let nodes = settings.nodes();
        let replicas = scenario.replicas.iter();
        let replicas = replicas.map(|it| nodes.replica(it.storage.clone()));
        let clients = scenario.clients.iter().zip(0..);
        let clients = clients.map(|(it, number)| nodes.client(site_of(&it.site), number));
        replicas.chain(clients).collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn samples(note: &Note, add: &mut dyn FnMut(&'static str, u64)) {
        // A handler is the application's own decision about what to keep.
        if let Note::Conflict { rule, conflict, .. } = note
            && *rule != Conflicts::Handler
        {
            add("discard", conflict.discarded.len() as u64);
        }
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        crate::families::milestones::of_multi_leader(note, name)
    }

    fn note_mark(note: &Note) -> Option<crate::cluster::NoteMark> {
        crate::families::marks::of_multi_leader(note)
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
