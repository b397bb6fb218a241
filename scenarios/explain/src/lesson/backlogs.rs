//! The followers' backlogs over a finished run, and the periods in which they are behind.

use seedbed_checkers::bounds::Unit;
use seedbed_checkers::history::{Completed, History};
use seedbed_ordered::SortSlice;
use seedbed_session::Session;
use seedbed_sim::{Instant, Span};
use seedbed_view::view::chronicle::{Lane, Period};
use seedbed_view::view::marks::Sign;
use seedbed_view::view::{LagSeries, Plot, Series, SeriesUnit, SeriesView, Tone, View, Window};

/// The number of intervals into which the run is divided.
const SAMPLES: u16 = 240;
/// The lag up to which a follower is up to date.
const PROMPT: Span = Span::from_millis(15);

/// Returns a plot for each follower that falls behind, and the replicas' lanes among `nodes`.
pub(super) fn of(
    finished: &Session,
    view: &View,
    nodes: &[Lane],
    unit: Unit,
) -> (SeriesView, Vec<Lane>) {
    // A run that never settles would squeeze its story into a corner.
    let length = (view.now.as_nanos()).min(view.duration.as_nanos().saturating_mul(3));
    let interval = length.div_ceil(SAMPLES.into()).max(1);
    let time = |sample: usize| Instant::from_nanos(interval * sample as u64);
    let window = Window {
        columns: SAMPLES,
        ..Window::plain(Instant::ZERO, time(SAMPLES.into()))
    };
    let history = finished.history();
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
            let mut behind = periods_behind(follower, tolerated, &time);
            add_shares_of_reads(&mut behind, &node.name, &history);
            if !behind.is_empty() || follower.entries.contains(&None) {
                plots.push(plot(finished, follower, unit, &time));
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
                .map(|follower| plot(finished, follower, unit, &time)),
        );
    }
    let backlogs = SeriesView::new(Span::from_nanos(interval), SAMPLES.into(), plots);
    (backlogs, lanes)
}

fn plot(
    finished: &Session,
    follower: &LagSeries,
    unit: Unit,
    time: &dyn Fn(usize) -> Instant,
) -> Plot {
    if unit == Unit::Bytes && !follower.bytes.contains(&None) {
        let title = format!(
            "{}: bytes of log on their way from the leader",
            follower.name
        );
        let series = Series::new("", Tone::Plain, follower.bytes.clone());
        return Plot::new(title, SeriesUnit::Count, vec![series]);
    }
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

/// Says how many of the reads a follower answered while it was behind, if it answers any at all.
fn add_shares_of_reads(periods: &mut [Period], name: &str, history: &History) {
    let reads = history
        .operations()
        .filter(|read| read.is_ok() && !read.is_update());
    let ends = Vec::from_iter(reads.filter_map(|read| read.completed.as_ref()));
    let is_own = |end: &&&Completed| end.replica.as_deref() == Some(name);
    if ends.iter().any(|end| is_own(&end)) {
        for period in periods {
            let during = ends
                .iter()
                .filter(|end| (period.from..period.to).contains(&end.at));
            let percent = 100 * during.clone().filter(is_own).count() / during.count().max(1);
            period.mark.words += &format!(", and answers {percent}% of the reads");
        }
    }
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
                mark: if was_down {
                    Sign::Routine.mark("catches up")
                } else {
                    Sign::Trouble.mark("behind")
                },
            });
        }
        first += stretch.len();
    }
    periods
}
