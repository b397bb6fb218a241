//! The followers' backlogs over a finished run, and the periods in which they are behind.

use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, Span};

use crate::session::Session;
use crate::view::chronicle::{Lane, Period};
use crate::view::marks::Sign;
use crate::view::{LagSeries, Plot, Series, SeriesUnit, SeriesView, Tone, View, Window};

/// The number of intervals into which the run is divided.
const SAMPLES: u16 = 240;
/// The lag up to which a follower is up to date.
const PROMPT: Span = Span::from_millis(15);

/// Returns a plot for each follower that falls behind, and the replicas' lanes among `nodes`.
pub(super) fn of(finished: &dyn Session, view: &View, nodes: &[Lane]) -> (SeriesView, Vec<Lane>) {
    // A run that never settles would squeeze its story into a corner.
    let length = (view.now.as_nanos()).min(view.duration.as_nanos().saturating_mul(3));
    let interval = length.div_ceil(SAMPLES.into()).max(1);
    let time = |sample: usize| Instant::from_nanos(interval * sample as u64);
    let window = Window {
        columns: SAMPLES,
        ..Window::plain(Instant::ZERO, time(SAMPLES.into()))
    };
    let followers = finished.view(window).lag;
    // A lag that is small beside the run's worst is part of normal operation.
    let lags = followers
        .iter()
        .flat_map(|follower| follower.time.iter().flatten());
    let worst = lags.max().map_or(0, |lag| lag.as_nanos());
    let tolerated = PROMPT.max(Span::from_nanos(worst / 8));

    let (mut plots, mut lanes) = (Vec::new(), Vec::new());
    for (node, lane) in view
        .nodes
        .iter()
        .zip(nodes)
        .filter(|(node, _)| node.is_replica)
    {
        let mut lane = lane.clone();
        if let Some(follower) = followers.iter().find(|follower| follower.node == node.id) {
            let behind = periods_behind(follower, tolerated, &time);
            if !behind.is_empty() || follower.entries.contains(&None) {
                plots.push(plot(finished, follower, &time));
            }
            lane.periods.splice(..0, behind);
            lane.usual = Some(usual_state(follower, tolerated).to_owned());
        } else if view.reigns.is_empty() {
            lane.usual = Some("accepts writes".to_owned());
        }
        lanes.push(lane);
    }
    if plots.is_empty() {
        plots.extend(
            followers
                .iter()
                .map(|follower| plot(finished, follower, &time)),
        );
    }
    let backlogs = SeriesView::new(Span::from_nanos(interval), SAMPLES.into(), plots);
    (backlogs, lanes)
}

fn plot(finished: &dyn Session, follower: &LagSeries, time: &dyn Fn(usize) -> Instant) -> Plot {
    let mut while_down = vec![None; follower.entries.len()];
    // A restart can find more on the disk than had been applied, so it limits the backlog.
    let mut at_restart = u64::MAX;
    for (sample, entries) in follower.entries.iter().enumerate().rev() {
        match entries {
            Some(entries) => at_restart = *entries,
            None => {
                let backlog = finished.backlog(follower.node, time(sample + 1));
                while_down[sample] = Some(backlog.min(at_restart));
            }
        }
    }
    let series = vec![
        Series::new("", Tone::Plain, follower.entries.clone()),
        Series::new("", Tone::Bad, while_down),
    ];
    let title = format!("{}: log entries behind the leader", follower.name);
    Plot::new(title, SeriesUnit::Count, series)
}

fn usual_state(follower: &LagSeries, tolerated: Span) -> &'static str {
    let mut lags = Vec::from_iter(
        follower
            .time
            .iter()
            .flatten()
            .filter(|lag| **lag <= tolerated),
    );
    lags.order();
    match lags.get(lags.len() / 2) {
        Some(median) if **median > PROMPT => "keeps up, slightly behind",
        _ => "up to date",
    }
}

fn periods_behind(
    follower: &LagSeries,
    tolerated: Span,
    time: &dyn Fn(usize) -> Instant,
) -> Vec<Period> {
    let is_behind = |lag: &Option<Span>| *lag > Some(tolerated);
    let (mut periods, mut first) = (Vec::new(), 0);
    for stretch in follower
        .time
        .chunk_by(|one, next| is_behind(one) == is_behind(next))
    {
        if is_behind(&stretch[0]) {
            let was_down = first > 0 && follower.time[first - 1].is_none();
            periods.push(Period {
                // The follower has been behind since the oldest entry that it lacks was written.
                from: if was_down {
                    time(first)
                } else {
                    Instant::from_nanos(time(first).as_nanos().saturating_sub(tolerated.as_nanos()))
                },
                to: time(first + stretch.len()),
                mark: Sign::Routine.mark(if was_down { "catches up" } else { "behind" }),
            });
        }
        first += stretch.len();
    }
    periods
}
