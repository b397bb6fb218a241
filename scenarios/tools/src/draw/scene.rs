//! Gathers the [`Scene`] of a space-time diagram from a session.

use std::sync::Arc;

use seedbed_checkers::history::{Completion, Operation};
use seedbed_model::trace::What;
use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_session::{NodeLabels, Session};
use seedbed_sim::{EventId, Fault, Instant, NodeId};
use seedbed_text::layout::excerpt;
use seedbed_view::draw::scene::{
    Annotations, Bar, Down, End, FaultSpan, Lane, Message, Note, Reign, Scene, Wait, Work,
};
use seedbed_view::view::{AnomalyView, NodeView, View, Window};

use super::causes::Causes;

/// The maximum number of lanes that fit in a picture.
pub(crate) const LANES_MAX: usize = 24;

/// Collects the facts of a run between two instants. `focus` is the violation to explain.
pub(super) fn gather(
    session: &Session,
    (from, to): (Instant, Instant),
    focus: Option<Arc<AnomalyView>>,
) -> Scene {
    let view = session.view(Window::plain(from, to));
    let operations = session.operations();
    let findings = session.findings();
    let labels = Arc::new(session.labels());
    let within = |at: Instant| from <= at && at <= to;
    let focus = focus.or_else(|| findings.iter().find(|f| within(f.at)).cloned());
    let others = findings.iter().filter(|finding| {
        within(finding.at)
            && focus
                .as_ref()
                .is_none_or(|focus| !Arc::ptr_eq(focus, finding))
    });
    let mut scene = Scene {
        scenario: view.scenario.clone(),
        title: view.title.clone(),
        seed: view.seed,
        from,
        to,
        lanes: Vec::new(),
        labels: Arc::clone(&labels) as _,
        lanes_left_out: 0,
        messages: Vec::new(),
        work: Vec::new(),
        down: Vec::new(),
        reigns: Vec::new(),
        notes: Vec::new(),
        waits: Vec::new(),
        is_annotated: false,
        is_proof_abridged: !session.names_replicas()
            && view.nodes.iter().filter(|it| it.is_replica).count() > 1
            && focus
                .as_ref()
                .is_some_and(|it| names_a_replica(it, &operations, &labels)),
        operations: Vec::new(),
        faults: Vec::new(),
        others: others.map(|f| (f.at, f.guarantee.to_string())).collect(),
        guarantee: (focus.as_ref()).map_or_else(String::new, |it| it.guarantee.to_string()),
        focus,
    };
    let causes = Causes::new(session, &operations, scene.focus.as_deref());
    choose_lanes(&mut scene, session, &view, &operations, &causes);
    let annotations = session.annotations();
    if let Some(hub) = annotations.as_ref().and_then(|it| it.hub) {
        centre(&mut scene.lanes, hub);
    }
    let lane_of: SortedMap<NodeId, usize> = scene
        .lanes
        .iter()
        .enumerate()
        .map(|(index, lane)| (lane.node, index))
        .collect();
    add_events(&mut scene, session, &view, &lane_of, &causes);
    let replicas = session.names_replicas().then_some(&*labels);
    add_operations(&mut scene, &operations, replicas, &lane_of, &causes);
    add_faults(&mut scene, &view, &lane_of);
    add_reigns(&mut scene, &view, &lane_of);
    if let Some(annotations) = annotations {
        annotate(&mut scene, annotations, &lane_of, &causes, view.now);
    } else if scene.reigns.is_empty() {
        show_roles_in_window(&mut scene, session);
    }
    scene
}

/// Replaces the lanes' present roles with those that they had at the start and the end of the window.
fn show_roles_in_window(scene: &mut Scene, session: &Session) {
    let mut replay = session.fork();
    let [first, last] = [scene.from, scene.to].map(|at| {
        let at = at.min(session.now());
        replay.seek_time(at);
        replay.view(Window::plain(at, at)).nodes
    });
    for lane in &mut scene.lanes {
        let [first, last] = [&first, &last].map(|nodes| nodes[lane.node.index()].role.name());
        lane.role = if first == last {
            first.to_owned()
        } else {
            format!("{first} → {last}")
        };
    }
}

/// Returns whether a proof mentions a replica that answered one of its operations.
fn names_a_replica(proof: &AnomalyView, operations: &[Operation], labels: &NodeLabels) -> bool {
    let mut lines = proof.operations.iter().zip(&proof.story);
    lines.any(|(id, line)| {
        labels
            .answered_by(&operations[id.index()])
            .is_some_and(|replica| line.contains(replica))
    })
}

/// Chooses the lanes, with services and clients first and then replicas, each in the scenario's
/// order. If there are too many nodes, those least relevant to the window are dropped.
fn choose_lanes(
    scene: &mut Scene,
    session: &Session,
    view: &View,
    operations: &[Operation],
    causes: &Causes,
) {
    let mut busy: SortedMap<NodeId, u64> = SortedMap::new();
    for event in session.events() {
        let is_first_boot = matches!(event.what, What::Boot { life: 0, .. });
        if scene.from <= event.at && event.at <= scene.to && !is_first_boot {
            *busy.entry(event.node).or_default() += 1;
        }
    }
    let witnesses = scene.focus.iter().flat_map(|focus| &focus.operations);
    let in_story: SortedSet<NodeId> = witnesses
        .filter_map(|id| causes.client(&operations[id.index()]))
        .collect();
    let rank = |node: &NodeView| {
        let busy = busy.get(&node.id).copied().unwrap_or(0);
        (
            !in_story.contains(&node.id),
            !node.is_replica,
            std::cmp::Reverse(busy),
            node.id,
        )
    };
    let mut ranked: Vec<&NodeView> = view.nodes.iter().collect();
    ranked.order_by_key(|node| rank(node));
    // An idle client tells the reader nothing, but an idle replica may be the cause of the problem.
    ranked.retain(|node| node.is_replica || busy.contains_key(&node.id));
    scene.lanes_left_out = ranked.len().saturating_sub(LANES_MAX);
    ranked.truncate(LANES_MAX);
    ranked.order_by_key(|node| (node.is_replica, node.id));
    let lane = |node: &NodeView| Lane {
        node: node.id,
        name: node.name.clone(),
        role: node.role.name().to_owned(),
        is_client: !node.is_replica,
    };
    scene.lanes = ranked.into_iter().map(lane).collect();
}

/// Moves a replica's lane to the middle of the other replicas or, if there are none, of the clients.
fn centre(lanes: &mut Vec<Lane>, replica: NodeId) {
    if let Some(index) = lanes.iter().position(|it| it.node == replica) {
        let lane = lanes.remove(index);
        let partners = match lanes.iter().filter(|it| !it.is_client).count() {
            0 => lanes.len(),
            replicas => replicas,
        };
        lanes.insert(lanes.len() - partners / 2, lane);
    }
}

fn add_events(
    scene: &mut Scene,
    session: &Session,
    view: &View,
    lane_of: &SortedMap<NodeId, usize>,
    causes: &Causes,
) {
    let mut sends: SortedMap<EventId, (NodeId, NodeId, Instant, &'static str)> = SortedMap::new();
    // A duplicated message can be delivered or lost more than once.
    let mut ended: SortedSet<EventId> = SortedSet::new();
    let mut down: SortedMap<NodeId, Instant> = SortedMap::new();
    for event in session.events() {
        if event.at > scene.to && sends.len() == ended.len() && down.is_empty() {
            break;
        }
        if let (Some(took), Some(&lane)) = (event.took(), lane_of.get(&event.node)) {
            let (from, to) = (event.at, event.at + took);
            if to > from && scene.shows(from, to) {
                scene.work.push(Work { lane, from, to });
            }
        }
        match event.what {
            What::Send { to, leaves_at } if leaves_at <= scene.to => {
                let send = (event.node, to, leaves_at, event.about);
                sends.insert(event.event, send);
            }
            What::Deliver { arrived_at, .. } => {
                if let Some(&send) = sends.get(&event.cause) {
                    ended.insert(event.cause);
                    let end = End::Arrived {
                        handled_at: event.at,
                    };
                    add_message(scene, send, (arrived_at, end), event.cause, lane_of, causes);
                }
            }
            What::Drop { reason, .. } => {
                if let Some(&send) = sends.get(&event.cause) {
                    ended.insert(event.cause);
                    let end = (event.at, End::Lost(reason));
                    add_message(scene, send, end, event.cause, lane_of, causes);
                }
            }
            What::Crash { dies_at } | What::Halt { dies_at } => {
                down.insert(event.node, dies_at);
            }
            What::Boot { .. } => {
                if let Some(since) = down.remove(&event.node) {
                    add_down(scene, event.node, since, event.at, lane_of);
                }
            }
            What::Note if scene.shows(event.at, event.at) => {
                if let Some(&lane) = lane_of.get(&event.node)
                    && let Some(words) = session.event_line(event.event)
                {
                    let name = format!("{}: ", scene.label(lane, event.at));
                    let text = words.text.strip_prefix(&name).unwrap_or(&words.text);
                    let (at, text) = (event.at, text.to_owned());
                    scene.notes.push(Note { lane, at, text });
                }
            }
            _ => {}
        }
    }
    sends.retain(|event, _| !ended.contains(event));
    for (event, send) in sends {
        let end = (view.now, End::OnItsWay);
        add_message(scene, send, end, event, lane_of, causes);
    }
    for (node, since) in down {
        add_down(scene, node, since, view.now, lane_of);
    }
    scene.messages.order_by_key(|message| message.left_at);
}

fn add_message(
    scene: &mut Scene,
    (from, to, left_at, about): (NodeId, NodeId, Instant, &'static str),
    (end_at, end): (Instant, End),
    send: EventId,
    lane_of: &SortedMap<NodeId, usize>,
    causes: &Causes,
) {
    let handled_at = match end {
        End::Arrived { handled_at } => handled_at,
        End::Lost(_) | End::OnItsWay => end_at,
    };
    let (Some(&from), Some(&to)) = (lane_of.get(&from), lane_of.get(&to)) else {
        return;
    };
    if from == to || !scene.shows(left_at, handled_at) {
        return;
    }
    scene.messages.push(Message {
        from,
        to,
        about,
        label: None,
        send,
        left_at,
        // A message that was lost before leaving its sender ends at its departure time.
        end_at: end_at.max(left_at),
        end,
        part: causes.part(send),
        operation: causes.operation(send),
    });
}

fn add_down(
    scene: &mut Scene,
    node: NodeId,
    from: Instant,
    to: Instant,
    lane_of: &SortedMap<NodeId, usize>,
) {
    if let Some(&lane) = lane_of.get(&node)
        && scene.shows(from, to)
    {
        scene.down.push(Down { lane, from, to });
    }
}

fn add_operations(
    scene: &mut Scene,
    operations: &[Operation],
    replicas: Option<&NodeLabels>,
    lane_of: &SortedMap<NodeId, usize>,
    causes: &Causes,
) {
    for operation in operations {
        let to = operation.completed.as_ref().map(|completed| completed.at);
        let client = causes.client(operation);
        let Some(&lane) = client.and_then(|client| lane_of.get(&client)) else {
            continue;
        };
        let witnesses = scene.focus.as_ref().map(|focus| &focus.operations);
        let place = witnesses.and_then(|all| all.iter().position(|id| *id == operation.id));
        if !scene.shows(operation.invoked_at, to.unwrap_or(Instant::NEVER)) {
            continue;
        }
        scene.operations.push(Bar {
            id: operation.id,
            lane,
            from: operation.invoked_at,
            to,
            label: describe_operation(operation, replicas),
            state: operation.completion().map_or("open", Completion::name),
            witness: place.map(|place| place + 1),
        });
    }
}

/// Replaces the generic labels and the notes with the protocol family's own.
fn annotate(
    scene: &mut Scene,
    mut annotations: Annotations,
    lane_of: &SortedMap<NodeId, usize>,
    causes: &Causes,
    now: Instant,
) {
    for bar in &mut scene.operations {
        if let Some(label) = annotations.operations.remove(&bar.id) {
            bar.label = label;
        }
    }
    for message in &mut scene.messages {
        if let Some((operation, label)) = annotations.messages.get(&message.send) {
            message.label.clone_from(label);
            let Some(operation) = operation else {
                continue;
            };
            // The causal graph attributes nothing that a replica's timer sends to an operation.
            message.part = message
                .part
                .min(causes.part_within(Some(operation.0), message.send));
            message.operation = Some(operation.0);
        }
    }
    for lane in &mut scene.lanes {
        let roles = annotations.roles.iter().filter(|it| it.node == lane.node);
        let (before, later): (Vec<_>, Vec<_>) = roles.partition(|it| it.from <= scene.from);
        let last = later.iter().rfind(|it| it.from <= scene.to);
        let texts = Vec::from_iter(before.last().into_iter().chain(last).map(|it| &*it.text));
        // If some lanes have roles of the family's, the other replicas keep their usual ones.
        if !texts.is_empty() || lane.is_client || annotations.roles.is_empty() {
            lane.role = texts.join(" → ");
        }
    }
    scene.is_annotated = true;
    scene.notes.clear();
    if let Some(focus) = &scene.focus {
        annotations
            .periods
            .retain(|it| it.operation.is_none_or(|id| focus.operations.contains(&id)));
    }
    for period in annotations.periods {
        let (from, to, text) = (period.from, period.to.unwrap_or(now), period.text);
        match lane_of.get(&period.node).filter(|_| scene.shows(from, to)) {
            Some(&lane) if from == to => scene.notes.push(Note {
                lane,
                at: from,
                text,
            }),
            Some(&lane) => scene.waits.push(Wait {
                lane,
                from,
                to,
                text,
            }),
            None => {}
        }
    }
}

fn add_reigns(scene: &mut Scene, view: &View, lane_of: &SortedMap<NodeId, usize>) {
    for reign in &view.reigns {
        let to = reign.to.unwrap_or(view.now);
        if let Some(&lane) = lane_of.get(&reign.node)
            && scene.shows(reign.from, to)
        {
            scene.reigns.push(Reign {
                lane,
                epoch: reign.epoch,
                from: reign.from,
                to,
                deposed_at: reign.deposed_at,
            });
        }
    }
}

fn add_faults(scene: &mut Scene, view: &View, lane_of: &SortedMap<NodeId, usize>) {
    for entry in view.faults.iter().filter(|entry| entry.id.is_some()) {
        let to = entry.to.filter(|_| !entry.active).unwrap_or(view.now);
        let lanes = lanes_of(&entry.fault, lane_of);
        // A crash that waits for a message or a note has no effect until the node goes down.
        let is_triggered = matches!(
            entry.fault,
            Fault::CrashAfterSend { .. } | Fault::CrashAfterNote { .. }
        );
        let downs = scene
            .down
            .iter()
            .filter(|it| is_triggered && lanes.contains(&it.lane));
        let crash = downs
            .map(|it| it.from)
            .find(|it| (entry.from..to).contains(it));
        let from = crash.unwrap_or(entry.from);
        if !lanes.is_empty() && scene.shows(from, to) {
            scene.faults.push(FaultSpan {
                lanes,
                group: entry.fault.about().group,
                from,
                to,
                what: match entry.fault {
                    Fault::CrashAfterSend {
                        node,
                        message: Some(kind),
                        number,
                    } if crash.is_some() => format!(
                        "{} crashes just after sending its {} message number {number}",
                        scene.labels.label(node, from),
                        kind.0
                    ),
                    _ => entry.what.clone(),
                },
            });
        }
    }
}

/// Returns the lanes of the nodes that a fault involves, from top to bottom.
fn lanes_of(fault: &Fault, lane_of: &SortedMap<NodeId, usize>) -> Vec<usize> {
    let nodes = fault.nodes();
    let lanes: SortedSet<usize> = nodes
        .iter()
        .filter_map(|node| lane_of.get(node).copied())
        .collect();
    lanes.into_iter().collect()
}

/// Describes an operation in a few words. A read names its replica if `replicas` is given.
fn describe_operation(operation: &Operation, replicas: Option<&NodeLabels>) -> String {
    let key = short(&operation.key);
    let function = &operation.function;
    let asked = match function.argument() {
        Some(statement) if operation.executes() => excerpt(&operation.show(&statement), 40),
        Some(argument) => format!(
            "{} {key} = {}",
            function.name(),
            quote(&operation.show(&argument))
        ),
        None => format!("{} {key}", function.name()),
    };
    let replica = replicas.and_then(|labels| labels.answered_by(operation));
    let at = replica.map_or_else(String::new, |replica| format!(" at {replica}"));
    match (operation.completion(), &operation.function) {
        (None, _) => asked,
        (Some(Completion::Ok(value)), function) if !function.is_update() => {
            let value = value
                .as_ref()
                .map_or("nothing".to_owned(), |value| quote(&operation.show(value)));
            format!("{asked}{at} → {value}")
        }
        (Some(Completion::Ok(_)), _) => format!("{asked} → ok"),
        (Some(Completion::Fail(reason)), _) => format!("{asked} → refused: {reason}"),
        (Some(Completion::Info(reason)), _) => format!("{asked} → unknown: {reason}"),
    }
}

/// Returns a value in quotes, truncated if it is long.
fn quote(value: &str) -> String {
    format!("\"{}\"", short(value))
}

/// Escapes a key or value, and truncates it if it is long.
fn short(text: &str) -> String {
    let quoted = seedbed_text::visible::quoted(text);
    excerpt(&quoted[1..quoted.len() - 1], 18)
}
