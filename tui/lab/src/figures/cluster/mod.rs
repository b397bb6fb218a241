//! The cluster figure, which shows the nodes in their sites, the links between them, and the
//! messages in flight.
//!
//! [`layout`] gives each node a card with as much detail as the area allows. The layout does not
//! depend on anything that changes during a run, so cards never move. [`links`] connects the cards.
//! The last row explains the message abbreviations. It also describes the selected node if that
//! node's card is too small for the description.

mod enlarge;
mod layout;
mod links;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_sim::{NodeId, Span};
use seedbed_view::view::{ClusterView, Flow, MemberView, NodeRole, NodeState, NodeView, View};

use self::layout::{Card, Detail, Layout, Region};
use super::Hit;
use super::canvas::{Canvas, Point, point, width};
use super::symbols::{Key, node_glyph, node_name, node_word};
use crate::text;
use crate::theme::{Theme, Tint};

/// The symbols of the picture and their meanings.
pub(crate) const LEGEND: &[(&str, &str)] = &[
    ("★ ● ◇ ■", "leader or head, other replica, client, service"),
    ("◇ user ×64", "the 64 clients of a load"),
    ("× ○ ◌", "down, paused, starting"),
    (
        "⊘",
        "in a large cluster, a node whose link to its source is cut",
    ),
    ("e2", "the latest epoch that the node knows"),
    ("@17", "log entries applied"),
    (
        "\"v2\"",
        "what it stores under the key of the selected operation",
    ),
    ("↓3", "entries behind the leader"),
    ("q4", "messages waiting in the inbox"),
    ("◷+5 ms", "the error of the node's clock"),
    (
        "⠒⠒▸",
        "a link that replicates writes, with its mean delay and its loss",
    ),
    (
        "⠂⠂⠂",
        "another link in use; equal links between two sites are drawn once",
    ),
    (
        "✗ cut",
        "a link that is cut; an arrow shows a single direction",
    ),
    (
        "•a",
        "a message on its way; the last row explains its letters",
    ),
    ("‖a", "a message held by a cut"),
];

/// Draws the cluster inside `area`, and returns the clickable regions. `values` holds each
/// replica's value for the selected key.
pub fn draw(
    theme: Theme,
    view: &View,
    cluster: &ClusterView,
    values: &[Option<String>],
    selected: NodeId,
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<(Rect, Hit)> {
    let canvas = Canvas::new(theme, area, buffer);
    draw_on(canvas, view, cluster, values, (selected, false))
}

/// Like [`draw`], but for a lesson: with words on the cards, and without messages or idle links.
pub(crate) fn draw_plainly(
    theme: Theme,
    view: &View,
    cluster: &ClusterView,
    values: &[Option<String>],
    selected: NodeId,
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<(Rect, Hit)> {
    let mut cluster = cluster.clone();
    let is_replica = |node: NodeId| view.nodes[node.index()].is_replica;
    (cluster.links).retain(|it| {
        it.flow != Flow::None || it.is_faulty && is_replica(it.from) && is_replica(it.to)
    });
    cluster.link_clients_to_lone_replica(&view.nodes);
    let canvas = Canvas::new(theme, area, buffer);
    draw_on(canvas, view, &cluster, values, (selected, true))
}

fn draw_on(
    mut canvas: Canvas<'_>,
    view: &View,
    cluster: &ClusterView,
    values: &[Option<String>],
    (selected, is_plain): (NodeId, bool),
) -> Vec<(Rect, Hit)> {
    if canvas.width < 4 || canvas.height < 2 || cluster.members.len() != view.nodes.len() {
        return Vec::new();
    }
    let layout = Layout::new(
        view,
        cluster,
        Region {
            x: 0,
            y: 0,
            width: canvas.width,
            height: canvas.height - 1,
        },
        is_plain,
    );
    for (site, region) in &layout.sites {
        draw_frame(
            &mut canvas,
            *region,
            ["┌", "┐", "└", "┘", "╌", "╎"],
            Tint::Dim,
            Canvas::rule,
        );
        let label = text::fit(site, (region.width - 4).max(0) as usize);
        canvas.text(
            point(region.x + 1, region.y),
            &format!(" {label} "),
            Tint::Strong,
        );
    }
    let value = |node: NodeId| values.get(node.index())?.as_deref();
    for node in &layout.nodes {
        if let Some(card) = layout.card(node.id) {
            draw_card(
                &mut canvas,
                cluster,
                node,
                value(node.id),
                card,
                (selected, is_plain),
            );
        }
    }
    let messages = if is_plain { &[] } else { &view.in_flight[..] };
    let key = Key::new(&mut messages.iter().filter_map(|it| links::kind_of(cluster, it)));
    links::draw(&mut canvas, view, cluster, &layout, (selected, !is_plain));

    let mut at = point(0, canvas.height - 1);
    let end = canvas.width;
    let hidden = layout.cards.iter().filter(|it| it.is_none()).count();
    if hidden > 0 {
        at.x += canvas.text(at, &format!("+{hidden} more"), Tint::Doubtful) + 2;
    }
    if let Some(node) = view.nodes.get(selected.index()).filter(|_| !is_plain)
        && layout
            .card(selected)
            .is_none_or(|it| it.detail > Detail::Lines)
    {
        let mut pieces = vec![(format!("{}:", node.name), Tint::Accent)];
        pieces.extend(status(
            node,
            &cluster.members[selected.index()],
            value(selected),
        ));
        pieces.extend(warnings(node, false));
        at.x += draw_pieces(&mut canvas, at, &pieces, end - at.x) + 2;
    }
    if !layout.is_grid {
        key.draw(&mut canvas, at, end);
    }
    canvas.into_hits()
}

fn draw_card(
    canvas: &mut Canvas<'_>,
    cluster: &ClusterView,
    node: &NodeView,
    value: Option<&str>,
    card: Card,
    (selected, is_plain): (NodeId, bool),
) {
    let Card { region, detail } = card;
    let (mut glyph, mut tint) = node_glyph(node);
    if detail >= Detail::Name
        && node.state == NodeState::Up
        && glyph == "●"
        && cluster
            .links
            .iter()
            .any(|it| it.to == node.id && it.is_cut && it.flow == Flow::OneWay)
    {
        (glyph, tint) = ("⊘", Tint::Bad);
    }
    for y in region.y..region.y + region.height {
        for x in region.x..region.x + region.width {
            canvas.glyph(point(x, y), " ", Tint::Plain);
        }
        canvas.hit(point(region.x, y), region.width, Hit::Node(node.id));
    }
    let is_selected = node.id == selected;
    let (mut at, mut room) = (point(region.x, region.y), region.width);
    if detail == Detail::Glyph {
        canvas.glyph(at, glyph, if is_selected { Tint::Selected } else { tint });
        return;
    }
    if detail == Detail::Framed {
        let frame = match node.state {
            NodeState::Up if is_selected => Tint::Accent,
            NodeState::Up => Tint::Dim,
            _ => tint,
        };
        draw_frame(
            canvas,
            region,
            ["╭", "╮", "╰", "╯", "─", "│"],
            frame,
            Canvas::glyph,
        );
        (at, room) = (at.offset(1, 0), room - 2);
    }
    let title = [
        (glyph.to_owned(), tint),
        (
            node_name(node, &cluster.pools, room - 2),
            if is_selected {
                Tint::Accent
            } else {
                Tint::Plain
            },
        ),
    ];
    let member = &cluster.members[node.id.index()];
    let mut status = status(node, member, value);
    let mut warnings = warnings(node, is_plain && detail == Detail::Framed);
    if is_plain && node.is_replica && node.role != NodeRole::Instance {
        let is_obvious = node.state == NodeState::Up && node.name.contains(node.role.name());
        let value = value.map(|it| (it.to_owned(), Tint::Strong));
        let epoch = member.epoch.map(|it| (format!("epoch {it}"), Tint::Plain));
        status.truncate(usize::from(
            !is_obvious || value.is_none() && epoch.is_none(),
        ));
        let place = status.len();
        status.extend(value);
        if let Some(epoch) = epoch.filter(|it| pieces_width(&status) + width(&it.0) < room) {
            status.insert(place, epoch);
        }
    }
    if detail == Detail::Lines {
        status.append(&mut warnings);
    }
    // The glyph also shows the role, so the word is dropped first when space is short.
    let is_redundant = detail == Detail::Lines && node.name.contains(node.role.name());
    if (is_redundant && !is_plain || pieces_width(&status) > room)
        && status.len() > usize::from(is_plain)
        && node.state == NodeState::Up
    {
        status.remove(0);
    }
    let rows = [0, (region.height / 2).max(1), (region.height - 1).max(2)];
    let rows = rows.into_iter().filter(|row| *row < region.height);
    for (row, pieces) in rows.zip([&title[..], &status, &warnings]) {
        let indent = if detail > Detail::Lines {
            0
        } else {
            (room - pieces_width(pieces)).max(0) / 2
        };
        let used = draw_pieces(canvas, at.offset(indent, row), pieces, room);
        // Words on the frame have a space on each side.
        if is_plain && indent > 0 && used > 0 {
            for x in [indent - 1, indent + used] {
                canvas.glyph(at.offset(x, row), " ", Tint::Plain);
            }
        }
    }
}

/// Returns a node's role, epoch, position and value.
fn status(node: &NodeView, member: &MemberView, value: Option<&str>) -> Vec<(String, Tint)> {
    let (word, tint) = node_word(node);
    let mut pieces = vec![(word.to_owned(), tint)];
    pieces.extend(member.epoch.map(|it| (format!("e{it}"), Tint::Plain)));
    let keys = || {
        node.keys
            .filter(|_| value.is_none())
            .map(|it| seedbed_text::words::counted(it as usize, "key"))
    };
    pieces.extend(
        member
            .position
            .map(|it| format!("@{it}"))
            .or_else(keys)
            .map(|it| (it, Tint::Plain)),
    );
    pieces.extend(value.map(|it| (it.to_owned(), Tint::Strong)));
    // An instance of a service stores nothing, so its card has room for its version.
    if let Some(phase) = node.phase.as_ref().filter(|_| node.state == NodeState::Up) {
        pieces = vec![(phase.clone(), Tint::Plain)];
    }
    pieces
}

/// Returns a node's lag, queue length and clock error, omitting those that are zero.
fn warnings(node: &NodeView, in_words: bool) -> Vec<(String, Tint)> {
    let error = Span::from_nanos(node.clock_error_nanos.unsigned_abs());
    let sign = if node.clock_error_nanos < 0 { '-' } else { '+' };
    let marked = |amount: String, mark: &str, word: &str| {
        if in_words {
            format!("{amount} {word}")
        } else {
            format!("{mark}{amount}")
        }
    };
    let warnings = [
        node.lag_entries
            .filter(|it| *it > 0)
            .map(|it| marked(it.to_string(), "↓", "behind")),
        (node.queued > 0).then(|| marked(node.queued.to_string(), "q", "queued")),
        (error > Span::ZERO).then(|| marked(format!("{sign}{}", text::short(error)), "◷", "clock")),
    ];
    warnings
        .into_iter()
        .flatten()
        .map(|it| (it, Tint::Doubtful))
        .collect()
}

fn pieces_width(pieces: &[(String, Tint)]) -> i32 {
    pieces.iter().map(|it| width(&it.0) + 1).sum::<i32>() - 1
}

/// Writes `pieces` separated by spaces in at most `room` columns, and returns their width.
fn draw_pieces(canvas: &mut Canvas<'_>, at: Point, pieces: &[(String, Tint)], room: i32) -> i32 {
    let mut used = 0;
    for (piece, tint) in pieces {
        let piece = format!("{}{piece}", if used > 0 { " " } else { "" });
        used += canvas.text(
            at.offset(used, 0),
            &text::fit(&piece, (room - used).max(0) as usize),
            *tint,
        );
    }
    used
}

/// Draws a frame. `glyphs` holds the four corners in reading order, followed by the horizontal and
/// vertical edges.
fn draw_frame<'a>(
    canvas: &mut Canvas<'a>,
    region: Region,
    glyphs: [&str; 6],
    tint: Tint,
    put: fn(&mut Canvas<'a>, Point, &str, Tint),
) {
    let (left, top) = (region.x, region.y);
    let (right, bottom) = (left + region.width - 1, top + region.height - 1);
    for x in left..right {
        put(canvas, point(x, top), glyphs[4], tint);
        put(canvas, point(x, bottom), glyphs[4], tint);
    }
    for y in top..bottom {
        put(canvas, point(left, y), glyphs[5], tint);
        put(canvas, point(right, y), glyphs[5], tint);
    }
    for (corner, glyph) in [
        point(left, top),
        point(right, top),
        point(left, bottom),
        point(right, bottom),
    ]
    .into_iter()
    .zip(glyphs)
    {
        put(canvas, corner, glyph, tint);
    }
}
