//! Links between cards, their labels, and the messages that travel along them.

use seedbed_sim::{Instant, NodeId, Span};
use seedbed_view::view::{ClusterView, Flow, LinkView, MessageKind, MessageView, View};

use super::layout::Layout;
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, Dot, Pen, point, width};
use crate::figures::symbols::kind_tint;
use crate::text;
use crate::theme::Tint;

/// The maximum number of links of one kind to draw or label in full. Above this limit, only the
/// selected node's links are drawn or labelled.
const FEW_LINKS: usize = 6;
/// The maximum number of messages for which abbreviations are shown.
const FEW_MESSAGES: usize = 16;
/// The maximum number of cards at which links still curve around other cards. Above this limit,
/// links are straight and pass behind the cards.
const DETOUR_CARDS_MAX: usize = 16;

/// A quadratic Bézier curve between the centres of two cards. Only the part between the cards'
/// edges is drawn.
#[derive(Clone, Copy)]
struct Route {
    from: Dot,
    control: Dot,
    to: Dot,
    start: f32,
    end: f32,
}

impl Route {
    /// Returns the straightest route that avoids other cards. The route is the same in both
    /// directions.
    fn new(
        canvas: &Canvas<'_>,
        layout: &Layout<'_>,
        sender: NodeId,
        receiver: NodeId,
    ) -> Option<Self> {
        if sender > receiver {
            return Self::new(canvas, layout, receiver, sender).map(|it| Self {
                start: it.end,
                end: it.start,
                ..it
            });
        }
        let (first, last) = (
            layout.card(sender)?.region,
            layout.card(receiver).filter(|_| sender != receiver)?.region,
        );
        let (from, to) = (first.centre(), last.centre());
        let (middle, length) = (from.towards(to, 0.5), from.steps_to(to) as f32);
        let bent = |by: f32| {
            let control = Dot {
                x: middle.x + (from.y - to.y) * by / length,
                y: middle.y + (to.x - from.x) * by / length,
            };
            Self {
                from,
                control,
                to,
                start: 0.0,
                end: 1.0,
            }
        };
        let collisions = |route: &Self| {
            let cells = (1..16_u8).map(|step| route.at(f32::from(step) / 16.0).cell());
            cells
                .filter(|at| !first.contains(*at) && !last.contains(*at))
                .map(|at| {
                    let is_outside = !(0..canvas.width).contains(&at.x)
                        || !(0..canvas.height - 1).contains(&at.y);
                    if is_outside {
                        16
                    } else {
                        layout
                            .nodes
                            .iter()
                            .filter_map(|it| layout.card(it.id))
                            .filter(|it| it.region.contains(at))
                            .count()
                    }
                })
                .sum::<usize>()
        };
        let mut route = bent(0.0);
        if layout.nodes.len() <= DETOUR_CARDS_MAX && collisions(&route) > 0 {
            route = [0.0, 12.0, -12.0, 22.0, -22.0, 34.0, -34.0, 50.0, -50.0]
                .map(bent)
                .into_iter()
                .min_by_key(collisions)?;
        }
        let mut shares = (0..=length as usize).map(|step| step as f32 / length);
        let start = shares.find(|it| !first.contains(route.at(*it).cell()))?;
        let end = shares
            .rfind(|it| !last.contains(route.at(*it).cell()))
            .unwrap_or(start);
        Some(Self {
            start,
            end,
            ..route
        })
    }

    fn at(self, share: f32) -> Dot {
        let share = self.start + (self.end - self.start) * share;
        self.from
            .towards(self.control, share)
            .towards(self.control.towards(self.to, share), share)
    }

    fn draw(self, canvas: &mut Canvas<'_>, pen: Pen) {
        let steps = self.at(0.0).steps_to(self.at(0.5)) + self.at(0.5).steps_to(self.at(1.0));
        for step in (0..=steps).step_by(pen.spacing) {
            let dot = self.at(step as f32 / steps as f32);
            if dot.cell().y < canvas.height - 1 {
                canvas.dot(dot, pen);
            }
        }
    }
}

/// Returns the glyph that points from `from` to `to`. `glyphs` holds the right, left, down and up
/// glyphs.
fn pointing(from: Dot, to: Dot, glyphs: [&str; 4]) -> &str {
    let (x, y) = (to.x - from.x, to.y - from.y);
    if x.abs() > 2.0 * y.abs() {
        glyphs[usize::from(x < 0.0)]
    } else {
        glyphs[2 + usize::from(y < 0.0)]
    }
}

pub(super) fn kind_of(cluster: &ClusterView, message: &MessageView) -> Option<MessageKind> {
    cluster
        .kinds
        .iter()
        .copied()
        .find(|it| it.name == message.kind)
}

pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    view: &View,
    cluster: &ClusterView,
    layout: &Layout<'_>,
    (selected, has_messages): (NodeId, bool),
) {
    let bundles = bundles(view, cluster, layout);
    let distinct: Vec<&LinkView> = bundles.iter().map(|it| it.shortest).collect();
    let count = |link: &LinkView| {
        bundles
            .iter()
            .find(|it| it.shortest == link)
            .map_or(1, |it| it.count)
    };
    let is_selected = |link: &LinkView| link.from == selected || link.to == selected;
    let are_few = |is_counted: &dyn Fn(&LinkView) -> bool| {
        distinct.iter().filter(|it| is_counted(it)).count() <= FEW_LINKS
    };
    let (few_faulty, few_selected) = (are_few(&|it| it.is_faulty), are_few(&is_selected));
    let few_others = are_few(&|it| it.flow == Flow::None);
    let is_shown = |link: &&LinkView| {
        if layout.is_grid {
            (link.is_faulty && few_faulty) || (is_selected(link) && few_selected)
        } else {
            link.flow != Flow::None || link.is_faulty || link.from == selected || few_others
        }
    };
    let routed = |link: &LinkView| Route::new(canvas, layout, link.from, link.to);
    let links: Vec<_> = distinct
        .iter()
        .copied()
        .filter(is_shown)
        .filter_map(|it| Some((it, routed(it)?)))
        .collect();
    for (link, route) in &links {
        let spacing = if link.flow == Flow::None || (link.is_cut && link.is_cut_back) {
            3
        } else {
            1
        };
        route.draw(
            canvas,
            Pen {
                tint: tint(link),
                spacing,
                hit: Hit::Link(link.from, link.to),
            },
        );
    }
    for (link, route) in links.iter().filter(|it| it.0.flow == Flow::OneWay) {
        let end = route.at(1.0);
        if canvas.is_free(end.cell()) {
            canvas.glyph(
                end.cell(),
                pointing(route.at(0.7), end, ["▸", "◂", "▾", "▴"]),
                tint(link),
            );
        }
    }
    let few_replicating = are_few(&|it| it.flow != Flow::None);
    for (link, route) in links.iter().filter(|it| it.0.is_faulty) {
        label(canvas, link, count(link), *route);
    }
    for (link, route) in links.iter().filter(|it| !it.0.is_faulty) {
        if link.loss_per_million > 0
            || (link.flow != Flow::None && few_replicating)
            || (is_selected(link) && few_selected)
        {
            label(canvas, link, count(link), *route);
        }
    }
    if has_messages {
        draw_messages(canvas, view, cluster, layout, &links);
    }
}

/// A group of links that look alike and are drawn as one.
struct Bundle<'a> {
    shortest: &'a LinkView,
    count: usize,
}

/// Groups identical links between two cards, and identical undirected links between two sites.
fn bundles<'a>(view: &View, cluster: &'a ClusterView, layout: &Layout<'_>) -> Vec<Bundle<'a>> {
    let region = |node| layout.card(node).map(|it| it.region);
    let site = |node: NodeId| {
        layout
            .sites
            .iter()
            .position(|it| it.0 == view.nodes[node.index()].site)
    };
    let mut distinct: Vec<(_, _, Bundle<'_>)> = Vec::new();
    for link in &cluster.links {
        let (Some(from), Some(to)) = (region(link.from), region(link.to)) else {
            continue;
        };
        let is_bundled = link.flow == Flow::BothWays || (link.flow == Flow::None && link.is_cut);
        let ends = match (site(link.from), site(link.to)) {
            (Some(one), Some(other))
                if is_bundled && one != other && link.is_cut == link.is_cut_back =>
            {
                (
                    layout.sites[one.min(other)].1,
                    layout.sites[one.max(other)].1,
                )
            }
            _ => (from, to),
        };
        let look = (
            ends,
            link.delay,
            link.loss_per_million,
            link.is_cut,
            link.is_faulty,
        );
        // Prefer a link between replicas to a client's link as the representative of a bundle.
        let length = (link.flow == Flow::None, from.centre().steps_to(to.centre()));
        match distinct.iter_mut().find(|it| it.0 == look) {
            Some((_, least, bundle)) => {
                bundle.count += 1;
                if length < *least {
                    (*least, bundle.shortest) = (length, link);
                }
            }
            None => distinct.push((
                look,
                length,
                Bundle {
                    shortest: link,
                    count: 1,
                },
            )),
        }
    }
    distinct.into_iter().map(|it| it.2).collect()
}

fn tint(link: &LinkView) -> Tint {
    if link.is_cut || link.is_cut_back {
        Tint::Bad
    } else if link.is_faulty || link.loss_per_million > 0 {
        Tint::Doubtful
    } else {
        Tint::Dim
    }
}

/// Labels a link. A cut is marked on the link itself, while delay and loss are shown beside it so
/// that they do not overlap messages.
fn label(canvas: &mut Canvas<'_>, link: &LinkView, count: usize, route: Route) {
    let arrow = |from, to| pointing(route.at(from), route.at(to), ["→", "←", "↓", "↑"]);
    let delay = text::short(link.delay);
    let loss = format!("{}%", f64::from(link.loss_per_million) / 10_000.0);
    let labels = match (link.is_cut, link.is_cut_back) {
        (true, true) if count > 1 => vec![format!("✗ {count} links cut"), format!("✗ {count} cut")],
        (true, true) => vec!["✗ cut".to_owned()],
        (true, false) => vec![format!("✗ cut {}", arrow(0.0, 1.0))],
        (false, true) => vec![format!("✗ cut {}", arrow(1.0, 0.0))],
        _ if link.loss_per_million > 0 => vec![
            format!("{delay}, {loss} loss"),
            format!("{loss} loss"),
            loss,
        ],
        _ if link.is_faulty => vec![format!("! {delay}"), "!".to_owned()],
        _ if link.delay == Span::ZERO => Vec::new(),
        _ => vec![delay],
    };
    let is_cut = link.is_cut || link.is_cut_back;
    let anchors = [0.5, 0.35, 0.65, 0.2, 0.8].map(|share| route.at(share).cell());
    for label in labels {
        let columns = width(&label);
        let beside = [
            (-columns / 2, -1),
            (2, 0),
            (-columns - 1, 0),
            (-columns / 2, 1),
            (3, 0),
            (-columns - 2, 0),
        ];
        let mut places = Vec::new();
        for at in anchors {
            if is_cut {
                places.push(point(at.x - columns / 2, at.y));
            } else {
                places.extend(beside.map(|(x, y)| at.offset(x, y)));
            }
        }
        places.retain(|it| it.y < canvas.height - 1);
        if let Some(at) = canvas.find_room(&places, columns, if link.is_faulty { 8 } else { 0 }) {
            canvas.text(at, &label, tint(link));
            canvas.hit(at, columns, Hit::Link(link.from, link.to));
            return;
        }
    }
    if is_cut && let Some(at) = anchors.into_iter().find(|it| canvas.is_free(*it)) {
        canvas.glyph(at, "✗", Tint::Bad);
    }
}

fn draw_messages(
    canvas: &mut Canvas<'_>,
    view: &View,
    cluster: &ClusterView,
    layout: &Layout<'_>,
    links: &[(&LinkView, Route)],
) {
    let are_few = view.in_flight.len() <= FEW_MESSAGES && !layout.is_grid;
    for (index, message) in view.in_flight.iter().enumerate() {
        let Some(route) = Route::new(canvas, layout, message.from, message.to) else {
            continue;
        };
        let kind = kind_of(cluster, message);
        let tint = kind.map_or(Tint::Plain, kind_tint);
        let (glyph, share) = if message.arrives_at == Instant::NEVER {
            ("‖", 0.15)
        } else {
            let whole = message.arrives_at.since(message.left_at).as_nanos().max(1);
            (
                if layout.is_grid { "·" } else { "•" },
                (view.now.since(message.left_at).as_nanos() as f32 / whole as f32).min(1.0),
            )
        };
        let at = route.at(share).cell();
        if are_few {
            let ends = |it: &Route| (it.from.cell(), it.to.cell());
            if view.in_flight.len() <= FEW_LINKS
                && links.iter().all(|it| ends(&it.1) != ends(&route))
            {
                route.draw(
                    canvas,
                    Pen {
                        tint: Tint::Dim,
                        spacing: 3,
                        hit: Hit::Link(message.from, message.to),
                    },
                );
            }
            // A short trail shows the direction.
            let behind = (share - 6.0 / route.at(0.0).steps_to(route.at(1.0)) as f32).max(0.0);
            canvas.line(
                route.at(behind),
                route.at(share),
                Pen {
                    tint,
                    spacing: 1,
                    hit: Hit::Message(index),
                },
            );
        }
        let places = [at, at.offset(1, 0), at.offset(-1, 0)];
        let Some(&at) = places[..if are_few { 3 } else { 1 }]
            .iter()
            .find(|it| canvas.is_free(**it))
        else {
            continue;
        };
        canvas.glyph(at, glyph, tint);
        let name = kind.filter(|_| are_few).map_or("", |it| it.name);
        let has_room = (1..=width(name) + 1).all(|x| canvas.is_free(at.offset(x, 0)));
        let columns = if has_room {
            canvas.text(at.offset(1, 0), name, tint)
        } else {
            0
        };
        canvas.hit(at, 1 + columns, Hit::Message(index));
    }
}
