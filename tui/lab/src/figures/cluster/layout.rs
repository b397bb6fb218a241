//! The placement of the nodes in the cluster figure.
//!
//! The area is divided among the sites. Within a site, clients and services occupy a strip at the
//! top or left, and the replicas fill the remaining space, arranged to match the cluster's
//! topology. Each level of detail is tried in every orientation, and the first that leaves room for
//! links is used. If none does, the nodes form a grid.

use seedbed_sim::NodeId;
use seedbed_view::view::{ClusterShape, ClusterView, NodeView, PoolView, View};

use super::enlarge::enlarge;
use crate::figures::canvas::{Dot, Point, width};
use crate::figures::symbols::full_name;

/// The maximum number of replicas that a site can have and still be laid out to match the cluster's
/// topology. Larger sites always use a grid.
const SHAPED_MAX: usize = 24;
/// The number of nodes that a lesson keeps within [`FEW_NODES_LINES`].
const FEW_NODES: usize = 9;
const FEW_NODES_LINES: i32 = 24;
/// The clearance, in dots, that a link needs.
pub(super) const LINK_ROOM: i32 = 8;

/// A rectangle of cells.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Region {
    pub(super) x: i32,
    pub(super) y: i32,
    pub(super) width: i32,
    pub(super) height: i32,
}

/// The level of detail of a card. The variants are ordered from most to least detailed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Detail {
    Framed,
    Lines,
    Name,
    ShortName,
    Glyph,
}

#[derive(Clone, Copy)]
pub(super) struct Card {
    pub(super) region: Region,
    pub(super) detail: Detail,
}

pub(super) struct Layout<'a> {
    /// The nodes that need a card. Only the first node of each pool is included.
    pub(super) nodes: Vec<&'a NodeView>,
    /// Each node's card, or `None` if there is no room for it.
    pub(super) cards: Vec<Option<Card>>,
    pub(super) sites: Vec<(&'a str, Region)>,
    /// Whether the cards are too dense for all links to be drawn.
    pub(super) is_grid: bool,
}

/// A position in a shape. Both coordinates range from 0 to 1.
#[derive(Clone, Copy)]
struct Spot {
    across: f32,
    along: f32,
}

#[derive(Clone, Copy, PartialEq)]
enum Edge {
    Top,
    Left,
}

impl Region {
    pub(super) fn centre(self) -> Dot {
        Dot {
            x: (self.x * 2 + self.width) as f32,
            y: (self.y * 4 + self.height * 2) as f32 - 0.1,
        }
    }

    pub(super) fn contains(self, at: Point) -> bool {
        (self.x..self.x + self.width).contains(&at.x)
            && (self.y..self.y + self.height).contains(&at.y)
    }

    pub(super) fn inset(self, x: i32, y: i32) -> Self {
        Self {
            x: self.x + x,
            y: self.y + y,
            width: self.width - 2 * x,
            height: self.height - 2 * y,
        }
    }

    /// Splits off a strip of `size` along an edge. Returns the strip and the remaining region,
    /// separated by `gap`.
    fn split(self, edge: Edge, size: i32, gap: i32) -> (Self, Self) {
        let taken = size + gap;
        match edge {
            Edge::Top => (
                Self {
                    height: size,
                    ..self
                },
                Self {
                    y: self.y + taken,
                    height: self.height - taken,
                    ..self
                },
            ),
            Edge::Left => (
                Self {
                    width: size,
                    ..self
                },
                Self {
                    x: self.x + taken,
                    width: self.width - taken,
                    ..self
                },
            ),
        }
    }

    /// Returns the distance to another region in dots, which is negative if they overlap.
    fn clearance(self, other: Self) -> i32 {
        let x = (other.x - self.x - self.width).max(self.x - other.x - other.width);
        let y = (other.y - self.y - self.height).max(self.y - other.y - other.height);
        (x * 2).max(y * 4)
    }
}

impl Detail {
    /// Returns a card region at the origin that is large enough for any of `nodes`.
    fn size(self, nodes: &[&NodeView], pools: &[PoolView]) -> Region {
        let name = nodes
            .iter()
            .map(|it| width(full_name(it, pools)))
            .fold(1, i32::max)
            .min(16)
            + 2;
        let (width, height) = match self {
            Self::Framed => ((name + 2).max(18), 3),
            Self::Lines => (name.max(12), 2),
            Self::Name => (name, 1),
            Self::ShortName => (name.min(6), 1),
            Self::Glyph => (1, 1),
        };
        Region {
            x: 0,
            y: 0,
            width,
            height,
        }
    }
}

impl<'a> Layout<'a> {
    pub(super) fn new(view: &'a View, cluster: &ClusterView, area: Region, is_large: bool) -> Self {
        let is_pooled = |id| {
            cluster
                .pools
                .iter()
                .any(|it| it.nodes.contains(&id) && it.nodes.start != id)
        };
        let nodes: Vec<_> = view.nodes.iter().filter(|it| !is_pooled(it.id)).collect();
        let mut layout = Self {
            nodes: nodes.clone(),
            cards: vec![None; view.nodes.len()],
            sites: Vec::new(),
            is_grid: false,
        };
        if !layout.place_sites(&nodes, cluster, area) {
            layout.cards.fill(None);
            layout.sites.clear();
            layout.is_grid = false;
            // Large cards grow into the margin, and a few of them look lost if they are far apart.
            let has_margin = is_large && nodes.len() <= FEW_NODES;
            let margin = i32::from(has_margin) * (area.height - FEW_NODES_LINES).max(0) / 2;
            layout.place(&nodes, cluster, area.inset(0, margin));
        }
        if is_large {
            enlarge(&mut layout, area);
        }
        for pool in &cluster.pools {
            let card = layout.card(pool.nodes.start);
            layout.cards[pool.nodes.start.index()..pool.nodes.end.index()].fill(card);
        }
        layout
    }

    pub(super) fn card(&self, node: NodeId) -> Option<Card> {
        *self.cards.get(node.index())?
    }

    /// Places the nodes by site. Returns `true` only if the cluster has sites and all of their
    /// nodes fit.
    fn place_sites(
        &mut self,
        nodes: &[&'a NodeView],
        cluster: &ClusterView,
        mut area: Region,
    ) -> bool {
        let members = |site: &str| {
            nodes
                .iter()
                .copied()
                .filter(|it| it.site == site)
                .collect::<Vec<_>>()
        };
        let mut sites: Vec<&str> = Vec::new();
        for node in nodes {
            if !sites.contains(&&*node.site) && (node.is_replica || !node.site.is_empty()) {
                sites.push(&node.site);
            }
        }
        if sites.iter().all(|it| it.is_empty()) {
            return false;
        }
        let outsiders = members("");
        if !sites.contains(&"") && !outsiders.is_empty() {
            let Some((cards, rest)) = strip(&outsiders, &cluster.pools, area, Edge::Top) else {
                return false;
            };
            self.assign(&outsiders, cards);
            area = rest;
        }
        for (site, region) in sites.iter().zip(site_regions(sites.len() as i32, area)) {
            if !site.is_empty() {
                self.sites.push((site, region));
            }
            self.place(&members(site), cluster, region.inset(1, 1));
        }
        nodes.iter().all(|it| self.card(it.id).is_some())
    }

    fn place(&mut self, nodes: &[&NodeView], cluster: &ClusterView, area: Region) {
        let cards = shaped(nodes, cluster, area).unwrap_or_else(|| {
            self.is_grid |= nodes.len() > 6;
            let grids = [Detail::Lines, Detail::Name, Detail::ShortName]
                .into_iter()
                .map(|it| grid(nodes, &cluster.pools, it, area));
            grids
                .into_iter()
                .find(|it| it.len() == nodes.len())
                .unwrap_or_else(|| grid(nodes, &cluster.pools, Detail::Glyph, area))
        });
        self.assign(nodes, cards);
    }

    pub(super) fn assign(&mut self, nodes: &[&NodeView], cards: Vec<Card>) {
        for (node, card) in nodes.iter().zip(cards) {
            self.cards[node.id.index()] = Some(card);
        }
    }
}

/// Arranges the sites in one row, or clockwise in two rows so that a ring of sites looks like a
/// ring.
fn site_regions(count: i32, area: Region) -> Vec<Region> {
    let row = |count: i32, area: Region| {
        let gap = (area.width / (5 * count)).clamp(1, 20);
        let width = (area.width - gap * (count - 1)) / count;
        (0..count).map(move |index| Region {
            x: area.x + index * (width + gap),
            width,
            ..area
        })
    };
    if count == 1 || area.height < 9 || (count == 2 && area.width >= 40) {
        return row(count, area).collect();
    }
    let gap = area.height / 8;
    let (top, bottom) = area.split(Edge::Top, (area.height - gap) / 2, gap);
    let top = if count == 3 {
        top.inset(area.width / 4, 0)
    } else {
        top
    };
    row(count / 2, top)
        .chain(row(count - count / 2, bottom).rev())
        .collect()
}

/// Arranges the cards of `nodes` in the cluster's shape. `nodes` must list the replicas first.
fn shaped(nodes: &[&NodeView], cluster: &ClusterView, area: Region) -> Option<Vec<Card>> {
    let (replicas, others) = nodes.split_at(nodes.partition_point(|it| it.is_replica));
    if replicas.is_empty() || replicas.len() > SHAPED_MAX {
        return None;
    }
    // Keep a small cluster compact in a very large area.
    let count = nodes.len() as i32;
    let area = area.inset(
        (area.width - 60 - 12 * count).max(0) / 2,
        (area.height - 14 - 4 * count).max(0) / 2,
    );
    let shapes = shapes(replicas, cluster);
    let strips: Vec<_> = [Edge::Top, Edge::Left]
        .into_iter()
        .filter_map(|edge| Some((edge, strip(others, &cluster.pools, area, edge)?)))
        .collect();
    let attempts = [
        (Detail::Framed, LINK_ROOM),
        (Detail::Lines, LINK_ROOM),
        (Detail::Lines, LINK_ROOM / 2),
        (Detail::Name, LINK_ROOM / 2),
        (Detail::ShortName, LINK_ROOM / 4),
    ];
    for (detail, needed) in attempts {
        let mut best = (i32::MIN, None);
        for (edge, (strip_cards, rest)) in &strips {
            for (rank, spots) in (0..).zip(&shapes) {
                for root in [Edge::Top, Edge::Left] {
                    let Some(mut cards) =
                        arrange(spots, detail, detail.size(replicas, &[]), *rest, root)
                    else {
                        continue;
                    };
                    let clearance = clearance(&cards);
                    // Clients talk to the root of a tree, but to both ends of a chain.
                    let faces_clients = (root == *edge) != (cluster.shape == ClusterShape::Chain);
                    let has_names = strip_cards.iter().all(|it| it.detail == Detail::Name);
                    let score = clearance.min(20)
                        + 10 * i32::from(faces_clients)
                        + 12 * i32::from(has_names)
                        - 16 * rank;
                    if clearance >= needed && score > best.0 {
                        cards.extend(strip_cards);
                        best = (score, Some(cards));
                    }
                }
            }
        }
        if best.1.is_some() {
            return best.1;
        }
    }
    None
}

/// Places clients and services along an edge. Returns their cards and the rest of the area.
fn strip(
    nodes: &[&NodeView],
    pools: &[PoolView],
    area: Region,
    edge: Edge,
) -> Option<(Vec<Card>, Region)> {
    if nodes.is_empty() {
        return Some((Vec::new(), area));
    }
    [Detail::Name, Detail::ShortName, Detail::Glyph]
        .into_iter()
        .find_map(|detail| {
            let (strip, rest) = match edge {
                Edge::Top if detail == Detail::Glyph => area.split(
                    edge,
                    1 + (nodes.len() as i32 * 2 - 1) / area.width.max(1),
                    area.height / 7,
                ),
                Edge::Top => area.split(edge, 1, (area.height + 1) / 6),
                Edge::Left => area.split(edge, detail.size(nodes, pools).width, area.width / 9),
            };
            let cards = grid(nodes, pools, detail, strip);
            (cards.len() == nodes.len() && rest.width > 0 && rest.height > 0)
                .then_some((cards, rest))
        })
}

/// Places as many of the nodes as fit in an evenly spaced grid, in reading order.
fn grid(nodes: &[&NodeView], pools: &[PoolView], detail: Detail, area: Region) -> Vec<Card> {
    let (size, count) = (detail.size(nodes, pools), nodes.len() as i32);
    let rows_max = area.height / size.height;
    let mut columns = ((area.width + 1) / (size.width + 1)).min(count);
    if detail == Detail::Glyph && columns * rows_max < count {
        columns = area.width;
    }
    if columns <= 0 || rows_max <= 0 {
        return Vec::new();
    }
    let rows = ((count + columns - 1) / columns).min(rows_max);
    let (pitch_x, pitch_y) = ((area.width + 1) / columns, area.height / rows);
    let left = area.x + (area.width - pitch_x * (columns - 1) - size.width) / 2;
    let top = area.y + (area.height - pitch_y * (rows - 1) - size.height) / 2;
    let card = |index| Card {
        region: Region {
            x: left + index % columns * pitch_x,
            y: top + index / columns * pitch_y,
            ..size
        },
        detail,
    };
    (0..count.min(columns * rows)).map(card).collect()
}

/// Scales a shape to fit an area, with the first replica nearest to the edge `root`.
fn arrange(
    spots: &[Spot],
    detail: Detail,
    size: Region,
    area: Region,
    root: Edge,
) -> Option<Vec<Card>> {
    let (free_x, free_y) = (area.width - size.width, area.height - size.height);
    let card = |spot: &Spot| {
        let (x, y) = if root == Edge::Top {
            (spot.across, spot.along)
        } else {
            (spot.along, spot.across)
        };
        let scaled = |share: f32, free: i32| (share * free as f32 + 0.51) as i32;
        Card {
            region: Region {
                x: area.x + scaled(x, free_x),
                y: area.y + scaled(y, free_y),
                ..size
            },
            detail,
        }
    };
    (free_x >= 0 && free_y >= 0).then(|| spots.iter().map(card).collect())
}

pub(super) fn clearance(cards: &[Card]) -> i32 {
    let nearest = |index: usize| {
        cards[..index]
            .iter()
            .map(|it| it.region.clearance(cards[index].region))
            .min()
    };
    (0..cards.len())
        .filter_map(nearest)
        .min()
        .unwrap_or(i32::MAX)
}

/// Returns the possible arrangements of the replicas, starting with the one that best reflects the
/// cluster's topology.
fn shapes(replicas: &[&NodeView], cluster: &ClusterView) -> Vec<Vec<Spot>> {
    let count = replicas.len();
    let parent = |node: &&NodeView| {
        replicas
            .iter()
            .position(|it| Some(it.id) == cluster.members[node.id.index()].parent)
    };
    let parents: Vec<Option<usize>> = replicas.iter().map(parent).collect();
    let star = || {
        [
            vec![Spot {
                across: 0.0,
                along: 0.0,
            }],
            circle(count - 1),
        ]
        .concat()
    };
    let mut shapes = match cluster.shape {
        ClusterShape::Chain => vec![folded(count, count), folded(count, count.div_ceil(2))],
        ClusterShape::Ring => vec![circle(count), folded(count, count.div_ceil(2))],
        ClusterShape::Star => vec![star(), tree(&parents)],
        ClusterShape::Tree if parents.iter().all(Option::is_none) => {
            vec![circle(count), tree(&parents)]
        }
        ClusterShape::Tree if count > 3 && parents[1..].iter().all(|it| *it == Some(0)) => {
            vec![tree(&parents), star()]
        }
        ClusterShape::Tree => vec![tree(&parents)],
    };
    for spots in &mut shapes {
        normalise(spots, |it| &mut it.across);
        normalise(spots, |it| &mut it.along);
    }
    shapes
}

/// Returns positions on a circle, clockwise from the top. An even count starts half a step earlier,
/// so that four positions form a rectangle.
fn circle(count: usize) -> Vec<Spot> {
    let start = if count.is_multiple_of(2) { -0.5 } else { 0.0 };
    let spot = |index| {
        let (sin, cos) = ((index as f32 + start) * std::f32::consts::TAU / count as f32).sin_cos();
        Spot {
            across: sin,
            along: -cos,
        }
    };
    (0..count).map(spot).collect()
}

/// Returns positions along a line that doubles back after `length` positions.
fn folded(count: usize, length: usize) -> Vec<Spot> {
    let spot = |index: usize| Spot {
        across: (index / length) as f32,
        along: index.min(2 * length - 1 - index) as f32,
    };
    (0..count).map(spot).collect()
}

/// Returns positions in a tree, with the leaves side by side and each parent centred above its
/// leaves.
fn tree(parents: &[Option<usize>]) -> Vec<Spot> {
    fn visit(
        parents: &[Option<usize>],
        parent: Option<usize>,
        next: &mut Spot,
        spots: &mut [Spot],
    ) {
        for node in (0..parents.len()).filter(|it| parents[*it] == parent) {
            let Spot { across, along } = *next;
            next.along += 1.0;
            visit(parents, Some(node), next, spots);
            *next = Spot {
                across: next.across.max(across + 1.0),
                along,
            };
            spots[node] = Spot {
                across: across.midpoint(next.across),
                along,
            };
        }
    }
    let mut next = Spot {
        across: 0.0,
        along: 0.0,
    };
    let mut spots = vec![next; parents.len()];
    visit(parents, None, &mut next, &mut spots);
    spots
}

/// Rescales one coordinate to range from 0 to 1.
fn normalise(spots: &mut [Spot], coordinate: fn(&mut Spot) -> &mut f32) {
    let values = spots.iter_mut().map(coordinate);
    let (low, high) = values.fold((f32::MAX, f32::MIN), |(low, high), it| {
        (low.min(*it), high.max(*it))
    });
    for value in spots.iter_mut().map(coordinate) {
        *value = if high - low < 0.01 {
            0.5
        } else {
            (*value - low) / (high - low)
        };
    }
}
