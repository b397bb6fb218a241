//! What a hunt reaches: long timers, the node that serves a request, and the nodes at the end.

use std::collections::BTreeSet;

use seedbed_search::invariant::Entry;
use seedbed_search::*;
use seedbed_test_size as size;

use crate::hunt::hunt;
use crate::models::{paxos, raft};
use crate::scripted::*;

#[derive(Clone, Debug)]
enum Timer {
    Heartbeat,
    SessionExpires,
}

#[derive(Clone, Copy, Debug)]
struct Config {
    session: Span,
    has_heartbeats: bool,
    /// Whether a heartbeat renews the session, so that it never expires.
    renews: bool,
}

/// Answers 1 until its session expires, and then 0.
struct Server {
    config: Config,
    session: TimerHandle,
    answer: u64,
}

impl Node for Server {
    type Config = Config;
    type Message = ();
    type Timer = Timer;
    type Request = ();
    type Reply = u64;
    type Note = ();

    fn boot(&config: &Config, cx: &mut Cx<Self>) -> Result<Self, Halt> {
        if config.has_heartbeats {
            cx.set_timer(Span::from_millis(100), Timer::Heartbeat);
        }
        Ok(Self {
            config,
            session: cx.set_timer(config.session, Timer::SessionExpires),
            answer: 1,
        })
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<Self>) -> Handled {
        match timer {
            Timer::SessionExpires => self.answer = 0,
            Timer::Heartbeat => _ = cx.set_timer(Span::from_millis(100), Timer::Heartbeat),
        }
        if self.config.renews {
            cx.cancel_timer(self.session);
            self.session = cx.set_timer(self.config.session, Timer::SessionExpires);
        }
        Ok(())
    }

    fn on_request(&mut self, id: RequestId, (): (), cx: &mut Cx<Self>) -> Handled {
        cx.reply(id, Outcome::Ok(self.answer));
        Ok(())
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Cx<Self>) -> Handled {
        Ok(())
    }
}

fn sessions(seconds: u64, has_heartbeats: bool, renews: bool) -> Hunt<Adapter<Server>> {
    let config = Config {
        session: Span::from_secs(seconds),
        has_heartbeats,
        renews,
    };
    let kept = Invariant::on_reply("kept", (), |_, _, (): &(), answer: &u64| match answer {
        0 => Err("the session has expired".to_owned()),
        _ => Ok(()),
    });
    let hunt = Server::hunt([config]).requests(|_, _| ()).invariant(kept);
    hunt.events(20_000).shrinking_events(20_000)
}

#[test]
fn a_run_is_lengthened_to_fit_a_timer_and_its_failure_is_saved_with_its_length() {
    for (seconds, has_heartbeats) in [(30, false), (30, true), (30 * 86_400, false)] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("test.seeds");
        let report = |hunt: Hunt<_>| {
            let result = panics::catch(|| hunt.run_saving_to(&file));
            result.unwrap_err().message
        };
        let first = report(sessions(seconds, has_heartbeats, false));
        assert!(first.contains("the session has expired"), "{first}");
        let again = report(sessions(seconds, has_heartbeats, false).events(0));
        assert!(again.contains("the failure that is saved at"), "{again}");
    }
}

#[test]
fn a_timer_that_is_out_of_reach_is_named_unless_it_is_ignored() {
    let unreached = [
        sessions(86_400, true, false),
        sessions(u64::MAX / 1_000_000_000, false, false),
    ];
    for hunt in unreached {
        let summary = hunt.find().unwrap();
        assert!(
            matches!(&summary.gaps[..], [gap] if gap.contains("`SessionExpires` was set for")),
            "{summary}"
        );
        let summary = hunt.ignore_timers(&["SessionExpires"]).find().unwrap();
        assert!(summary.gaps.is_empty(), "{summary}");
        assert_eq!(summary.unfired_timers(), ["SessionExpires"]);
    }
}

#[test]
fn a_timer_that_is_always_cancelled_is_listed_and_passes() {
    let hunt = sessions(1, true, true).without(Hazard::Pauses);
    let summary = hunt.find().unwrap();
    assert!(summary.gaps.is_empty(), "{summary}");
    assert!(
        summary.to_string().contains(", SessionExpires 0."),
        "{summary}"
    );
}

#[test]
fn slow_protocols_have_their_bugs_found_and_raise_no_alarm() {
    let mistake = raft::protocol::Mistake::ClearsVoteOnAppend;
    let failure = (raft::slowed_hunt(Some(mistake), 50).shrinking_events(0))
        .find()
        .unwrap_err();
    assert!(
        matches!(failure.problem, Problem::Violation(..)),
        "{failure}"
    );
    // This one has no leader yet when the usual calm ends.
    let correct = paxos::slowed_hunt(None, None, 50).events(size::size(50_000, 5_000_000));
    let summary = correct.find().unwrap();
    assert!(
        summary.gaps.is_empty() && summary.successes > 5 * summary.seeds,
        "{summary}"
    );
}

#[test]
fn a_refused_request_is_tried_at_the_next_node() {
    let only_the_last_serves: Script<()> = |(), event, cx| {
        match event {
            Event::Request(id) if cx.node() == NodeId(4) => cx.reply(id, Outcome::Ok(0.into())),
            Event::Request(id) => cx.reply(id, Outcome::Fail(Reason::WrongNode)),
            _ => {}
        }
        Ok(())
    };
    // A request whose outcome is unknown is not tried again.
    let others_time_out: Script<()> = |(), event, cx| {
        match event {
            Event::Request(id) if cx.node() == NodeId(4) => cx.reply(id, Outcome::Ok(0.into())),
            Event::Request(id) => cx.reply(id, Outcome::Info(Reason::Timeout)),
            _ => {}
        }
        Ok(())
    };
    let successes = |script| {
        let hunt = Hunt::<Scripted<()>>::new([script; 5]).requests(|_, _| ());
        let summary = hunt.events(100_000).find().unwrap();
        summary.successes / summary.seeds
    };
    let (without, with) = (successes(others_time_out), successes(only_the_last_serves));
    // A quarter of the seeds have five times as many.
    assert!(
        without > 0 && 2 * with > 3 * without,
        "{with} and {without}"
    );
}

#[test]
fn one_invariant_sees_the_history_and_the_nodes() {
    let counts_in_memory: Script<u64> = |count, event, cx| {
        if let Event::Request(id) = event {
            *count += 1;
            cx.reply(id, Outcome::Ok((*count).into()));
        }
        Ok(())
    };
    let is_kept = || {
        Invariant::on_history_and_nodes("kept", |history, nodes: &[Option<&Scripted<u64>>]| {
            let mut acknowledged = BTreeSet::new();
            for entry in history {
                if let Entry::Reply(id, Outcome::Ok(_)) = entry {
                    acknowledged.insert(*id);
                }
            }
            assert_eq!(nodes[0].unwrap().state, acknowledged.len() as u64);
            Ok(())
        })
    };
    let counter = || hunt(counts_in_memory).invariant(is_kept());
    let summary = counter().without(Hazard::Crashes).find().unwrap();
    assert!(summary.gaps.is_empty(), "{summary}");
    let failure = counter().find().unwrap_err();
    assert!(
        matches!(failure.problem, Problem::Violation("kept", _)),
        "{failure}"
    );
}
