//! Hosts the nodes of both layers. Most questions go to the upper family.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::inspect::LogStatus;
use seedbed_checkers::checkers::dataflow::Damage;
use seedbed_checkers::checkers::story::shorten;
use seedbed_layers::{Config, Layered, Layout, LowerNote, Message, Note, PartKind, Planted, Upper};
use seedbed_multi_leader::Note as MultiLeader;
use seedbed_services::{self as services, Activity, Codecs};
use seedbed_sim::invariant::Observation;
use seedbed_sim::{Invariant, NodeId, RequestId, SimDisk, Span};
use seedbed_single_leader::Note as Replication;

use crate::cluster::{Hosted, ListAccesses};
use crate::families::{chain, leaderless, multi_leader, single_leader};
use crate::file::Scenario;

type Name<'a> = &'a dyn Fn(NodeId) -> String;

/// A milestone of the lower layer, as evidence for explanations.
pub(in crate::families) struct LayerNote(Note<()>);

impl LayerNote {
    pub(in crate::families) fn sentence(&self, name: Name<'_>) -> Option<String> {
        milestone(&self.0, name)
    }
}

fn upper<N>(note: &Note<N>) -> Option<&N> {
    match note {
        Note::Upper(it) => Some(it),
        _ => None,
    }
}

fn milestone<N>(note: &Note<N>, name: Name<'_>) -> Option<String> {
    let (members, note) = match note {
        Note::Upper(_) | Note::Serves(_) => return None,
        Note::Group(it) => return Some(it.sentence(name)),
        Note::Lower(members, note) => (members, &**note),
    };
    let name = &|it| name(members.outer(it));
    match note {
        LowerNote::SingleLeader(note) => match note {
            Replication::Elected { epoch, .. } if epoch.0 > 1 => {
                Some(format!("becomes the leader in epoch {epoch}"))
            }
            _ => single_leader::Node::milestone(note, name),
        },
        LowerNote::Chain(it) => chain::Node::milestone(it, name),
        LowerNote::Leaderless(it) => leaderless::Node::milestone(it, name),
        // The values are in the encoding of the upper layer, so they are not quoted.
        LowerNote::MultiLeader(MultiLeader::Conflict { key, .. }) => Some(format!(
            "resolves a conflict on {}",
            shorten(&String::from_utf8_lossy(key))
        )),
        LowerNote::MultiLeader(it) => multi_leader::Node::milestone(it, name),
    }
}

fn layout(scenario: &Scenario, planted: Planted) -> Arc<Layout> {
    Arc::new(Layout {
        parts: scenario.family().replicated_parts(scenario),
        node_count: scenario.node_count() as u32,
        planted,
    })
}

impl<P: Upper + Hosted> Hosted for Layered<P> {
    type Planted = Planted;

    const ACCESSES: Option<ListAccesses> = P::ACCESSES;
    const CODECS: Option<&'static Codecs> = P::CODECS;

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Self::Config> {
        let (layout, upper) = (
            layout(scenario, planted),
            P::configs(scenario, P::Planted::default()),
        );
        let config = |node| Config {
            layout: Arc::clone(&layout),
            node,
            upper: upper[layout.address(node).index()].clone(),
        };
        scenario.node_ids().map(config).collect()
    }

    fn is_same_config(a: &Self::Config, b: &Self::Config) -> bool {
        let kind = |it: &Self::Config| Some(it.layout.parts[it.layout.part_of(it.node)?].kind);
        kind(a) == kind(b) && P::is_same_config(&a.upper, &b.upper)
    }

    /// The upper family's invariants are about notes, and see each group as one node.
    fn optional_invariants(scenario: &Scenario) -> Vec<Invariant<Self>> {
        let wrap = |inner: Invariant<P>| {
            let layout = layout(scenario, Planted::Nothing);
            Invariant::on_note(
                inner.name(),
                inner,
                move |inner, node, note: &Self::Note| {
                    upper(note).map_or(Ok(()), |it| {
                        inner
                            .check(&Observation::Note(layout.address(node), it))
                            .map(drop)
                    })
                },
            )
        };
        P::optional_invariants(scenario)
            .into_iter()
            .map(wrap)
            .collect()
    }

    /// A group's leader and its first node change places.
    fn acting<'a>(
        config: &Self::Config,
        process: &dyn Fn(NodeId) -> Option<&'a Self>,
        node: NodeId,
    ) -> Option<NodeId> {
        let layout = &config.layout;
        let part = layout.part_of(node).map(|it| &layout.parts[it]);
        let Some(group) = part.filter(|it| matches!(it.kind, PartKind::Group { .. })) else {
            return Some(node);
        };
        let (_, leader) = group
            .replicas()
            .iter()
            .filter_map(|it| Some((process(*it)?.epoch()?, *it)))
            .max()?;
        Some(match group.nodes[0] {
            first if node == first => leader,
            first if node == leader => first,
            _ => node,
        })
    }

    fn log_on_disk(disk: &mut SimDisk) -> Option<LogStatus> {
        single_leader::Node::log_on_disk(disk)
    }

    fn places_keys(config: &Self::Config) -> bool {
        P::places_keys(&config.upper)
    }

    fn replicas_of(config: &Self::Config, key: &str, at: Span) -> Vec<NodeId> {
        P::replicas_of(&config.upper, key, at)
    }

    fn message_sample(sender: NodeId, message: &Self::Message) -> Option<&'static str> {
        match message {
            Message::Upper(it) => P::message_sample(sender, it),
            _ => None,
        }
    }

    fn state_sample(&self) -> Option<(&'static str, u64)> {
        self.upper()?.state_sample()
    }

    fn samples(note: &Self::Note, add: &mut dyn FnMut(&'static str, u64)) {
        upper(note).inspect(|it| P::samples(it, add));
    }

    fn damage(note: &Self::Note) -> Option<Damage> {
        P::damage(upper(note)?)
    }

    fn journal_entry(note: &Self::Note) -> Option<services::Note> {
        match note {
            Note::Serves(epoch) => {
                Some(Activity::Leads(*epoch).into_note(RequestId(0), Bytes::new()))
            }
            _ => P::journal_entry(upper(note)?),
        }
    }

    fn is_evidence(note: &Self::Note) -> bool {
        upper(note).map_or_else(
            || milestone(note, &|_| String::new()).is_some(),
            P::is_evidence,
        )
    }

    fn evidence(note: Self::Note) -> Arc<dyn Any + Send + Sync> {
        match note {
            Note::Upper(it) => P::evidence(it),
            Note::Lower(members, it) => Arc::new(LayerNote(Note::Lower(members, it))),
            Note::Group(it) => Arc::new(LayerNote(Note::Group(it))),
            Note::Serves(_) => unreachable!("it is not evidence"),
        }
    }

    fn milestone(note: &Self::Note, name: Name<'_>) -> Option<String> {
        upper(note).map_or_else(|| milestone(note, name), |it| P::milestone(it, name))
    }

    fn milestone_reason(note: &Self::Note) -> String {
        upper(note).map_or_else(String::new, P::milestone_reason)
    }

    fn tell(note: &Self::Note, names: &[String]) -> String {
        match note {
            Note::Upper(it) => P::tell(it, names),
            Note::Serves(epoch) => format!("takes over its group in epoch {epoch}"),
            Note::Group(it) => it.sentence(&|it| names[it.index()].clone()),
            Note::Lower(members, it) => it.sentence(&|it| names[members.outer(it).index()].clone()),
        }
    }
}
