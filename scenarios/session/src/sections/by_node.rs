//! Builds charts with one row per node from what the nodes report about themselves.
//!
//! ```text
//!   n0 says  Ring: 0..333, Hints: 2 for n2        Ring            Hints
//!   n1 says  Ring: 333..666                  ──►   n0 ▆▆▆······    n0  2 for n2
//!   n2 is down                                     n1 ···▆▆▆···    n2  down
//!                                                  n2 down
//! ```
//!
//! This module does not depend on any particular section title.

use seedbed_base::inspect::{Extent, Places, Section, State};
use seedbed_checkers::history::{History, without_padding};
use seedbed_checkers::measures::{Behind, StaleReads};
use seedbed_sim::{NodeId, NodeState};
use seedbed_text::text;
use seedbed_text::words::plural;
use seedbed_view::view::{
    BarsView, FactKind, FactView, PartKind, PartView, PlacesView, ProtocolSection, RowView,
    SectionView,
};

use crate::core::Core;
use crate::leadership;
use crate::plan::Plan;
use crate::view_cache::ViewCache;

/// Returns the sections for the stale reads and the logs, and a chart for each title that a node
/// reports.
pub(super) fn sections(
    plan: &Plan,
    core: &Core,
    includes: &dyn Fn(NodeId) -> bool,
    cache: &mut ViewCache,
) -> Vec<ProtocolSection> {
    let name = |id: NodeId| plan.names[id.index()].clone();
    let node = |id: NodeId| NodeSections {
        name: name(id),
        is_replica: plan.scenario.replica(id).is_some(),
        sections: match core.cluster.node_state(id) {
            NodeState::Starting => Some(Vec::new()),
            _ => core.cluster.process(id).map(|it| it.sections(&name)),
        },
    };
    let nodes: Vec<NodeSections> = plan
        .scenario
        .node_ids()
        .filter(|id| includes(*id))
        .map(node)
        .collect();
    // Each replicated part has a picture of its own logs.
    let includes = &|id| includes(id) && !plan.descriptor.is_layered;
    let logs = leadership::logs_view(plan, core, includes, cache);
    let mut sections = Vec::new();
    if core.cluster.places_keys() {
        let stale_reads = stale_reads(&core.lifecycle.history, core.stale_reads.as_ref());
        sections.extend(stale_reads.map(|chart| ProtocolSection::from(chart).with_history(true)));
    }
    sections.extend(logs.map(Into::into));
    sections.extend(combine_by_title(&nodes).into_iter().map(Into::into));
    sections
}

/// Returns a section that lists the latest stale reads and how far behind each was, or `None` if
/// there are none.
fn stale_reads(history: &History, known: Option<&StaleReads>) -> Option<SectionView> {
    let mut reads = known.cloned().unwrap_or_default();
    reads.observe(history);
    let stale = reads.latest();
    let fact = |it: &Behind| {
        let read = history.operation(it.read);
        let versions = plural(it.versions, "version");
        FactView {
            label: read.user.to_string(),
            text: text!(
                "read {} at {}: {versions} and {} behind",
                read.key,
                read.invoked_at,
                it.time
            ),
            kind: FactKind::Other,
            rank: 1,
        }
    };
    (!stale.is_empty()).then(|| SectionView {
        title: "Stale reads".to_owned(),
        facts: stale.iter().map(fact).collect(),
        is_reported: true,
        ..SectionView::default()
    })
}

/// The sections that a node reports about itself.
struct NodeSections {
    name: String,
    is_replica: bool,
    /// The node's sections, or `None` if the node is down.
    sections: Option<Vec<Section>>,
}

/// Returns a section for each title, in the order in which nodes first report them. Each section
/// has a row for every node that contributes to it and for every replica that is down.
fn combine_by_title(nodes: &[NodeSections]) -> Vec<SectionView> {
    let mut views: Vec<SectionView> = Vec::new();
    // Clients' sections come first, because they are closer to what users see.
    let clients = nodes.iter().filter(|node| !node.is_replica);
    let in_order = clients.chain(nodes.iter().filter(|node| node.is_replica));
    for section in in_order.flat_map(|node| &node.sections).flatten() {
        if views.iter().all(|view| view.title != section.title) {
            views.push(section_view(section, nodes));
        }
    }
    views
}

fn section_view(first: &Section, nodes: &[NodeSections]) -> SectionView {
    let mut view = SectionView {
        title: first.title.to_owned(),
        places: match first.places {
            Places::Thousandths => PlacesView::Thousandths,
            Places::Counted(name) => PlacesView::Counted {
                name: name.to_owned(),
            },
        },
        bars: BarsView {
            legend: first.legend.iter().map(|it| (kind(it.0), it.1)).collect(),
            ..BarsView::default()
        },
        ..SectionView::default()
    };
    for node in nodes {
        let Some(sections) = &node.sections else {
            if node.is_replica {
                view.bars.rows.push(row(node, "down", &[]));
            }
            continue;
        };
        let Some(section) = sections.iter().find(|it| it.title == first.title) else {
            continue;
        };
        let extents = &section.extents;
        view.bars.rows.push(row(node, &section.summary, extents));
        view.is_reported |= section.is_reported;
        view.facts.extend(section.facts.iter().map(|fact| FactView {
            label: node.name.clone(),
            text: text!("{}: {}", fact.name, without_padding(&fact.value)),
            kind: FactKind::Other,
            rank: 1,
        }));
    }
    view
}

fn row(node: &NodeSections, note: &str, extents: &[Extent]) -> RowView {
    let part = |extent: &Extent| PartView {
        kind: kind(extent.state),
        size: extent.to - extent.from,
        from: extent.from,
        to: extent.to,
        label: extent.label.clone(),
        words: without_padding(&extent.words).into_owned(),
    };
    RowView {
        name: node.name.clone(),
        note: without_padding(note).into_owned(),
        parts: extents.iter().map(part).collect(),
        may_go: false,
    }
}

fn kind(state: State) -> PartKind {
    match state {
        State::Settled => PartKind::Live,
        State::UnderWay => PartKind::Busy,
        State::Pending => PartKind::Mark,
        State::Obsolete => PartKind::Dead,
        State::Conflicting => PartKind::Wrong,
    }
}

#[cfg(test)]
mod tests {
    use seedbed_base::inspect::Fact;

    use super::*;

    fn says(title: &'static str, from: u64, to: u64, facts: Vec<Fact>) -> Section {
        Section {
            title,
            places: Places::Thousandths,
            legend: vec![(State::Settled, "its own keys")],
            extents: vec![Extent {
                from,
                to,
                state: State::Settled,
                label: String::new(),
                words: String::new(),
            }],
            summary: format!("from {from}"),
            facts,
            is_reported: title == "Hints",
        }
    }

    fn node(name: &str, sections: Option<Vec<Section>>) -> NodeSections {
        NodeSections {
            name: name.to_owned(),
            is_replica: name != "client",
            sections,
        }
    }

    #[test]
    fn sections_of_one_title_stand_beside_each_other_with_those_that_are_down() {
        let hint = Fact {
            name: "for n2".to_owned(),
            value: "2 writes".to_owned(),
        };
        let ring = |from, to| says("Ring", from, to, Vec::new());
        let views = combine_by_title(&[
            node("n0", Some(vec![ring(0, 500)])),
            node(
                "n1",
                Some(vec![ring(500, 1000), says("Hints", 0, 1, vec![hint])]),
            ),
            node("n2", None),
            node("client", Some(Vec::new())),
        ]);
        let told = views.iter().map(|view| {
            let rows = view.bars.rows.iter().map(|row| (&*row.name, &*row.note));
            (&*view.title, rows.collect::<Vec<_>>(), view.is_reported)
        });
        let expected = [
            (
                "Ring",
                vec![("n0", "from 0"), ("n1", "from 500"), ("n2", "down")],
                false,
            ),
            ("Hints", vec![("n1", "from 0"), ("n2", "down")], true),
        ];
        assert_eq!(told.collect::<Vec<_>>(), expected);
        assert_eq!(
            (&*views[1].facts[0].label, &*views[1].facts[0].text),
            ("n1", "for n2: 2 writes")
        );
    }
}
