//! The shortcuts that make views and steps back fast do not change what is seen.

use seedbed_scenarios::catalog;
use seedbed_scenarios::checkers::Setting;
use seedbed_scenarios::measures::{StaleReads, each_read};
use seedbed_scenarios::session::{self, Injection, Keep, Session};
use seedbed_scenarios::view::Window;
use seedbed_sim::{Fault, Instant, NodeId, Seed};

fn open(name: &str) -> Box<dyn Session> {
    session::open(
        name,
        catalog::load(name).expect(name),
        Seed(1),
        Keep::Everything,
    )
}

fn window(to_ms: u64) -> Window {
    Window {
        columns: 40,
        rows: 10,
        logs: true,
        ..Window::plain(Instant::ZERO, Instant::from_millis(to_ms))
    }
}

fn crash(run: &mut dyn Session) {
    run.inject(Injection::Inject(Fault::Crash { node: NodeId(2) }))
        .expect("a replica");
}

#[test]
fn a_view_does_not_depend_on_earlier_views() {
    for name in ["lag/crash-catch-up", "failover/stonith-kills-both"] {
        let mut run = open(name);
        for (millis, to_ms) in [
            (100, 2_000),
            (600, 2_000),
            (1_900, 2_000),
            (550, 2_000),
            (300, 2_000),
            (900, 2_000),
            (900, 700),
            (1_900, 700),
        ] {
            run.seek_time(Instant::from_millis(millis));
            if millis == 300 {
                crash(run.as_mut());
            }
            // A fork starts with an empty cache.
            let view = run.view(window(to_ms));
            assert_eq!(
                view,
                run.fork().view(window(to_ms)),
                "{name} at {millis} ms"
            );
            let last = run
                .operations()
                .into_iter()
                .rfind(|it| it.invoked_at <= view.window.to);
            assert_eq!(
                view.operations.last().map(|it| it.event),
                last.map(|it| it.invoked_by)
            );
        }
    }
}

#[test]
fn steps_back_retrace_the_run_also_after_an_injection() {
    let mut run = open("lag/crash-catch-up");
    for _ in 0..2 {
        run.seek(760);
        let forwards: Vec<_> = (760..780)
            .map(|step| {
                run.seek(step);
                (step, run.digest())
            })
            .collect();
        for (step, digest) in forwards.into_iter().rev() {
            run.seek(step);
            assert_eq!((run.position(), run.digest()), (step, digest));
        }
        crash(run.as_mut());
        let mut stepped = run.fork();
        (0..15).for_each(|_| assert!(stepped.step()));
        run.seek(776);
        assert_eq!(run.digest(), stepped.digest());
    }
}

#[test]
fn stale_reads_found_along_the_way_are_those_of_the_whole_history() {
    let mut compared = 0;
    for name in [
        "lag/generated-load",
        "quorum/zombie-delete",
        "failover/lost-writes",
    ] {
        let (mut run, mut online) = (open(name), StaleReads::default());
        for millis in (0..6_000).step_by(50) {
            run.run_until(Instant::from_millis(millis));
            let history = run.history();
            online.observe(&history);
            let mut all = Vec::new();
            each_read(&history, &Setting::default(), |behind| all.push(behind));
            all.retain(|behind| behind.versions > 0);
            all.sort_by_key(|behind| std::cmp::Reverse(behind.read));
            all.truncate(StaleReads::COUNT_MAX);
            assert_eq!(online.latest(), all, "{name} at {millis} ms");
            compared += all.len();
            if run.is_over() {
                break;
            }
        }
    }
    assert!(compared > 50, "{compared}");
}
