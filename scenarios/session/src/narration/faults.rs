//! Describes faults as the sentences of a story.

use seedbed_model::file::write::kind_in_files;
use seedbed_ordered::SortedSet;
use seedbed_report::StoryLine;
use seedbed_sim::{Direction, DiskFault, DiskFaultKind, Fault, LinkTarget, NodeId, Span};
use seedbed_text::words::{list, plural};
use seedbed_text::{Text, text};

use crate::event_text;
use crate::faults::FaultEntry;

/// The maximum number of node names in a list. A longer list is truncated.
const NAMES_MAX: usize = 6;

/// Returns a line for each fault that had an effect. Faults of the same kind that begin and end together
/// share a line if possible.
pub(super) fn lines(entries: &[FaultEntry], names: &[String]) -> Vec<StoryLine> {
    let begun: Vec<&FaultEntry> = entries.iter().filter(|it| it.id.is_some()).collect();
    let key = |it: &FaultEntry| (it.from, it.triggered_at, it.to, it.active, it.by);
    let groups = begun.chunk_by(|one, next| {
        key(one) == key(next) && kind_in_files(&one.fault) == kind_in_files(&next.fault)
    });
    let mut lines = Vec::new();
    for group in groups.filter(|group| group.iter().any(|it| !it.had_no_effect)) {
        let first = group[0];
        let until = match first.to.filter(|_| !first.active) {
            Some(to) => text!("until {to}"),
            None => "until the end".into(),
        };
        let texts = match shared_sentence(group, names) {
            Some(text) => vec![text],
            None => {
                let effective = group.iter().filter(|it| !it.had_no_effect);
                effective.map(|it| sentence(it, names)).collect()
            }
        };
        lines.extend(texts.into_iter().map(|text| {
            StoryLine::fault(
                first.triggered_at.unwrap_or(first.from),
                kind_in_files(&first.fault),
                text!("{text} {until}"),
            )
        }));
    }
    lines
}

/// Returns a single sentence that describes several crashes, several disk replacements, or the
/// cutting of all links between two sets of nodes.
fn shared_sentence(group: &[&FaultEntry], names: &[String]) -> Option<Text> {
    if group.len() < 2 || group[0].by.is_some() {
        return None;
    }
    let nodes = || {
        let nodes: Vec<NodeId> = group.iter().flat_map(|it| it.fault.nodes()).collect();
        name_list(&nodes, names)
    };
    match &group[0].fault {
        Fault::Crash { .. } => Some(text!("{} crash, and are down", nodes())),
        Fault::Replace { .. } => Some(text!("{} lose their disks, and are down", nodes())),
        Fault::Cut { .. } => {
            let [near, far] = sides_of_cuts(group)?;
            let verb = if near.len() == 1 { "is" } else { "are" };
            let (near, far) = (name_list(&near, names), name_list(&far, names));
            Some(text!("{near} {verb} cut off from {far}"))
        }
        _ => None,
    }
}

/// Returns two sets of nodes if the faults cut exactly the links between those sets, in both
/// directions.
fn sides_of_cuts(group: &[&FaultEntry]) -> Option<[Vec<NodeId>; 2]> {
    let mut links = SortedSet::new();
    for entry in group {
        let link = entry
            .fault
            .link()
            .filter(|it| it.direction == Direction::Both)?;
        links.extend([(link.from, link.to), (link.to, link.from)]);
    }
    let neighbours = |node: NodeId| -> Vec<NodeId> {
        let from_node = links.iter().filter(|(from, _)| *from == node);
        from_node.map(|(_, to)| *to).collect()
    };
    let &(first, opposite) = links.first()?;
    let (near, far) = (neighbours(opposite), neighbours(first));
    let is_complete = links.len() == 2 * near.len() * far.len()
        && near
            .iter()
            .all(|from| far.iter().all(|to| links.contains(&(*from, *to))));
    is_complete.then_some([near, far])
}

/// Describes a fault in a sentence that can be continued with `until …`.
fn sentence(entry: &FaultEntry, names: &[String]) -> Text {
    let name = |node: &NodeId| &names[node.index()];
    let messages = |link: &LinkTarget| {
        let (from, to) = (name(&link.from), name(&link.to));
        match link.direction {
            Direction::Both => text!("messages between {from} and {to}"),
            Direction::OneWay => text!("messages from {from} to {to}"),
        }
    };
    if let Some(trigger) =
        event_text::trigger(&entry.fault).filter(|_| entry.triggered_at.is_some())
    {
        return text!(
            "{} crashes {trigger}, and is down",
            name(&entry.fault.nodes()[0])
        );
    }
    match &entry.fault {
        Fault::Crash { node } => match &entry.by {
            Some(by) => text!("{} powers off {}, which is down", name(by), name(node)),
            None => text!("{} crashes, and is down", name(node)),
        },
        Fault::SiteDown { nodes } if nodes.len() == 1 => {
            text!("{} crashes, and is down", name(&nodes[0]))
        }
        Fault::Replace { node } => text!("{} loses its disk, and is down", name(node)),
        Fault::Pause { node } => text!("{} is paused", name(node)),
        Fault::Cut { link, .. } => text!("{} do not get through", messages(link)),
        Fault::Partition { sides, .. } => {
            let sides: Vec<String> = sides.iter().map(|side| name_list(side, names)).collect();
            match sides.as_slice() {
                [one, other] => text!("a partition separates {one} from {other}"),
                _ => text!(
                    "a partition splits the network into ({})",
                    sides.join("), (")
                ),
            }
        }
        Fault::Delay { link, extra } => text!("{} take {extra} longer", messages(link)),
        Fault::Jitter { link, extra } => {
            text!("{} get a random delay ({extra})", messages(link))
        }
        Fault::ClockOffset { node, nanos } => text!(
            "the clock of {} is {} {}",
            name(node),
            Span::from_nanos(nanos.unsigned_abs()),
            if *nanos < 0 { "behind" } else { "ahead" }
        ),
        Fault::ClockDrift { node, ppm } => text!(
            "the clock of {} runs {}% {}",
            name(node),
            f64::from(ppm.unsigned_abs()) / 10_000.0,
            if *ppm < 0 { "slow" } else { "fast" }
        ),
        Fault::Slow { .. } | Fault::Leave { .. } | Fault::ClockFreeze { .. } => {
            entry.what(names).into()
        }
        Fault::Disk(DiskFault { node, kind, .. }) => match kind {
            DiskFaultKind::LyingSyncs(_) => text!("the disk of {} lies about syncs", name(node)),
            DiskFaultKind::SyncErrors(_) => text!("syncs can fail on {}", name(node)),
            _ => text!("fault: {},", entry.what(names)),
        },
        _ => text!("fault: {},", entry.what(names)),
    }
}

fn name_list(nodes: &[NodeId], names: &[String]) -> String {
    let shown = if nodes.len() > NAMES_MAX {
        NAMES_MAX - 2
    } else {
        nodes.len()
    };
    let mut items: Vec<String> = nodes[..shown]
        .iter()
        .map(|node| names[node.index()].clone())
        .collect();
    if shown < nodes.len() {
        items.push(plural((nodes.len() - shown) as u64, "other"));
    }
    list(&items)
}
