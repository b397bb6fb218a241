//! Draws the aspects of an engine that take a whole run, for one or two sides on one scale: how full
//! its leaves end up, how long its writes wait, and what becomes of its torn pages.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_sim::{Instant, Span};
use seedbed_text::words::plural;
use seedbed_view::view::bytes;
use seedbed_view::view::engine_run::{
    CrashesView, EngineRun, EngineSide, LeavesView, TornFile, WaitsView,
};
use seedbed_view::view::marks::Sign;

use super::shape::draw_column;
use super::times;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Theme, Tint};

/// The columns for the labels at the left.
const LEFT: i32 = 16;
const NARROW_LEFT: i32 = 10;

/// Whole runs, revealed up to a time.
pub(crate) struct Runs<'a> {
    pub(crate) sides: &'a [EngineSide],
    pub(crate) now: Instant,
    /// Whether the lesson is at its answer, which shows all of every run.
    pub(crate) is_complete: bool,
}

/// The end of the axis of time, and the top of that of response times.
#[derive(Clone, Copy, Default)]
struct Scale {
    end_ns: u64,
    slowest: Span,
}

impl Runs<'_> {
    /// Returns whether there is anything to draw yet.
    pub(crate) fn has_begun(&self) -> bool {
        self.shown().next().is_some()
    }

    fn shown(&self) -> impl Iterator<Item = &EngineSide> {
        self.sides.iter().filter(|side| match &side.run {
            _ if side.is_other_run => self.is_complete,
            EngineRun::Leaves(_) => self.is_complete,
            EngineRun::Waits(_) => true,
            EngineRun::Crashes(view) => self.latest_crash(view, false).is_some(),
        })
    }

    /// Draws each side in an equal share of the height.
    pub(crate) fn draw(&self, theme: Theme, area: Rect, buffer: &mut Buffer) {
        let canvas = &mut Canvas::new(theme, area, buffer);
        let mut scale = Scale::default();
        for side in self.sides {
            if let EngineRun::Waits(view) = &side.run {
                for (at, latency) in &view.writes {
                    scale.end_ns = scale.end_ns.max(at.as_nanos() + 1);
                    scale.slowest = scale.slowest.max(*latency);
                }
            }
        }
        let heading = match self.sides[0].run {
            EngineRun::Leaves(_) => {
                "A B-tree's leaves in key order, as high as they are full · ▼ the last new keys"
            }
            EngineRun::Waits(_) => {
                "Response times of writes as the run goes on · ▲ a flush or a merge"
            }
            EngineRun::Crashes(_) => "A B-tree loses power while it overwrites pages",
        };
        canvas.text(point(0, 0), heading, Tint::Dim);
        let pitch = (canvas.height / self.sides.len() as i32).min(14);
        for (index, side) in (0..).zip(self.shown()) {
            let (top, lines) = (1 + index * pitch, 2 + index * pitch..(index + 1) * pitch);
            let rule = match &side.run {
                EngineRun::Leaves(view) => draw_leaves(canvas, view, lines),
                EngineRun::Waits(view) => self.draw_waits(canvas, view, scale, lines),
                EngineRun::Crashes(view) => self.draw_crash(canvas, view, side.is_other_run, lines),
            };
            let title = if side.is_other_run {
                format!("Another run ({}): ", side.title)
            } else {
                format!("{}: ", side.title)
            };
            let x = canvas.text(point(0, top), &title, Tint::Strong);
            canvas.text(point(x, top), &rule, Tint::Plain);
        }
    }

    /// Draws the slowest write of each column above the times of compactions, and returns their rule.
    fn draw_waits(
        &self,
        canvas: &mut Canvas<'_>,
        view: &WaitsView,
        scale: Scale,
        lines: Range<i32>,
    ) -> String {
        let columns = (canvas.width - LEFT).max(1) as u64;
        let is_past =
            |at: Instant| at.as_nanos() < scale.end_ns && (self.is_complete || at <= self.now);
        let column = |at: Instant| {
            (u128::from(at.as_nanos()) * u128::from(columns) / u128::from(scale.end_ns)) as usize
        };
        let mut slowest = vec![Span::ZERO; columns as usize];
        for &(at, latency) in view.writes.iter().take_while(|(at, _)| is_past(*at)) {
            slowest[column(at)] = slowest[column(at)].max(latency);
        }
        let (plot, most) = (lines.start..lines.end - 2, scale.slowest.as_nanos().max(1));
        for (x, latency) in (LEFT..).zip(&slowest) {
            draw_column(
                canvas,
                x..x + 1,
                plot.clone(),
                latency.as_nanos(),
                most,
                Ink::Value(Some(0)),
            );
        }
        canvas.text(point(0, plot.end), "compaction", Tint::Dim);
        for at in view.compactions.iter().filter(|at| is_past(**at)) {
            canvas.glyph(
                point(LEFT + column(*at) as i32, plot.end),
                "▲",
                Ink::Value(Some(1)),
            );
        }
        let peak = slowest.into_iter().max().unwrap_or_default();
        let height = (peak.as_nanos() * plot.len() as u64).div_ceil(most).max(2) as i32;
        let label = format!("slowest {}", text::short(peak));
        canvas.text(
            point(0, (plot.end - height).max(plot.start)),
            &label,
            Tint::Strong,
        );
        if self.is_complete {
            let median = format!("median {}", text::short(view.median));
            canvas.text(point(0, plot.end - 1), &median, Tint::Plain);
            let (step, written) = (text::short(view.longest_step), times(view.amplification));
            let words = format!("blocks requests for up to {step}; write amplification {written}");
            canvas.text(point(LEFT, plot.end + 1), &words, Ink::Value(Some(1)));
        }
        let when = view
            .every_entries
            .map_or("checkpoint".to_owned(), |count| plural(count, "write"));
        format!("compacts up to {} every {when}", bytes(view.slice_bytes))
    }

    /// Returns the last crash so far. An answer prefers one whose restart is known to have ended.
    fn latest_crash<'v>(&self, view: &'v CrashesView, is_other_run: bool) -> Option<&'v TornFile> {
        let mut past = view
            .crashes
            .iter()
            .filter(|crash| is_other_run || crash.at <= self.now);
        let ended = past
            .clone()
            .rfind(|crash| self.is_complete && crash.restart.is_some());
        ended.or(past.next_back())
    }

    /// Draws the file after a crash, the log and the restart, and returns the rule of the log.
    fn draw_crash(
        &self,
        canvas: &mut Canvas<'_>,
        view: &CrashesView,
        is_other_run: bool,
        lines: Range<i32>,
    ) -> String {
        let Some(crash) = self.latest_crash(view, is_other_run) else {
            return String::new();
        };
        const STEP: usize = 11;
        let y = lines.start + i32::from(lines.len() > 6);
        // The pages from the first torn one on.
        let pages = crash.is_torn.iter().enumerate();
        let pages = pages.skip_while(|(_, is_torn)| !**is_torn);
        let x = NARROW_LEFT;
        canvas.mark(
            point(x, y),
            &Sign::Trouble.mark("torn: part old and part new, so it fails its checksum"),
        );
        canvas.text(point(0, y + 1), "file", Tint::Plain);
        for (x, (number, is_torn)) in (x..canvas.width - 10).step_by(STEP).zip(pages) {
            let (sign, hue) = if *is_torn {
                ("!", Some(1))
            } else {
                ("", Some(0))
            };
            canvas.band(point(x, y + 1), 10, hue);
            canvas.text(
                point(x, y + 1),
                &format!("{sign} page {number}"),
                Ink::OnBand(hue),
            );
        }

        let (log, hue) = if view.has_images {
            ("an image of each changed page, and changed rows", Some(2))
        } else {
            ("changed rows", None)
        };
        canvas.text(point(0, y + 3), "redo log", Tint::Plain);
        canvas.band(point(x, y + 3), width(log) + 2, hue);
        canvas.text(point(x + 1, y + 3), log, Ink::OnBand(hue));
        let restart = crash
            .restart
            .filter(|(at, _)| self.is_complete || *at <= self.now);
        if let Some((_, is_open)) = restart {
            let mark = match (is_open, view.has_images) {
                (true, true) => Sign::Protection.mark("recovers, without reading the torn copy"),
                (true, false) => {
                    Sign::Protection.mark("recovers: it does not need to read that page")
                }
                (false, true) => Sign::Harm.mark("refuses to start"),
                (false, false) => Sign::Harm.mark("refuses to start: rows cannot rebuild a page"),
            };
            canvas.text(point(0, y + 4), "restart", Tint::Plain);
            canvas.mark(point(x, y + 4), &mark);
            if is_open && view.has_images {
                canvas.text(point(x + 2, y + 2), "▲ restored from", Ink::Value(hue));
            }
        }
        if view.has_images {
            "logs page images"
        } else {
            "logs no page images"
        }
        .to_owned()
    }
}

/// Draws an even sample of the leaves, and returns the order of the keys.
fn draw_leaves(canvas: &mut Canvas<'_>, view: &LeavesView, lines: Range<i32>) -> String {
    const STEP: usize = 3;
    let left = NARROW_LEFT;
    let (count, plot) = (view.leaves.len(), lines.start + 1..lines.end - 1);
    let shown = count.min((canvas.width - left).max(0) as usize / STEP);
    for (index, x) in (0..shown).zip((left..).step_by(STEP)) {
        // A leaf stands for those between the previous one and itself.
        let group = &view.leaves[index * count / shown..(index + 1) * count / shown];
        let fill = group[group.len() - 1].fill_per_mille;
        let ink = Ink::Mixed {
            glyph: Some(0),
            band: None,
        };
        draw_column(
            canvas,
            x..x + STEP as i32 - 1,
            plot.clone(),
            fill,
            1000,
            ink,
        );
        if group.iter().any(|leaf| leaf.is_recent) {
            canvas.glyph(point(x, lines.start), "▼", Ink::Value(Some(1)));
        }
    }
    let full = format!("{}% full", (view.fill_per_mille + 5) / 10);
    canvas.text(
        point(0, plot.start + plot.len() as i32 / 2),
        &full,
        Tint::Strong,
    );
    let (order, split) = if view.is_ascending {
        (
            "each new key is the highest",
            "only the last leaf splits, and the old leaf stays nearly full",
        )
    } else {
        (
            "new keys land anywhere",
            "any leaf can split, into two that are half full",
        )
    };
    canvas.text(point(left, plot.end), split, Ink::Value(Some(1)));
    order.to_owned()
}
