//! Draws what the replicas have held under one key, as a band for each. Every moment has the same
//! width, however long it lasted.

use seedbed_play::view::{Past, Scene};

use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The least width of a moment. Older moments are left out to keep it.
const MOMENT_COLUMNS_MIN: i32 = 8;
/// The number of moments that the bands have room for from the start.
const MOMENTS_MIN: i32 = 5;
const NAME_COLUMNS_MAX: usize = 12;

pub(super) fn draw(canvas: &mut Canvas<'_>, past: &Past, scene: &Scene, top: i32) {
    let names = Vec::from_iter(past.replicas.iter().map(|node| {
        let name = text::fit(&scene.servers[node.index()].name, NAME_COLUMNS_MAX);
        format!("{} at {name}", text::fit(&past.key, NAME_COLUMNS_MAX))
    }));
    let left = 3 + names.iter().map(|name| width(name)).max().unwrap_or(0);
    let columns = canvas.width - 1 - left;
    let room = (columns / MOMENT_COLUMNS_MIN).max(1) as usize;
    let moments = &past.moments[past.moments.len().saturating_sub(room)..];
    let step = columns / (moments.len() as i32).max(MOMENTS_MIN);
    // The present reaches the right edge.
    let edge = |index: usize| {
        left + if index == moments.len() {
            columns
        } else {
            step * index as i32
        }
    };

    for (row, (node, name)) in past.replicas.iter().zip(&names).enumerate() {
        let y = top + row as i32;
        canvas.text(point(1, y), name, Tint::Dim);
        for (index, moment) in moments.iter().enumerate() {
            let (at, columns) = (point(edge(index), y), edge(index + 1) - edge(index));
            match &moment.values[row] {
                Some(value) => canvas.band(at, columns, value.hue),
                None => canvas.fill(at, columns, "╌", Tint::Bad.into()),
            }
        }
        let label = |index: usize| {
            let value = &moments[index].values[row];
            let hue = value.as_ref().and_then(|value| value.hue);
            match (&moments[index].read, value) {
                (Some((reader, mark)), _) if reader == node => {
                    let tint = Some(Tint::from(mark.sign)).filter(|tint| *tint != Tint::Dim);
                    Some((
                        format!("◉ {} reads", mark.words),
                        Ink::TintOnBand(tint.unwrap_or(Tint::Strong), hue),
                    ))
                }
                _ if index > 0 && moments[index - 1].values[row] == *value => None,
                (_, None) => Some((" down ".to_owned(), Tint::Bad.into())),
                (_, Some(value)) if index == 0 => {
                    Some((format!(" {}", value.text), Ink::OnBand(hue)))
                }
                (_, Some(value)) => Some((format!("▼ {}", value.text), Ink::OnBand(hue))),
            }
        };
        for index in 0..moments.len() {
            let Some((words, ink)) = label(index) else {
                continue;
            };
            let next = (index + 1..moments.len()).find(|next| label(*next).is_some());
            let room = edge(next.unwrap_or(moments.len())) - edge(index) - 1;
            canvas.text(
                point(edge(index), y),
                &text::fit(&words, room.max(1) as usize),
                ink,
            );
        }
    }
}
