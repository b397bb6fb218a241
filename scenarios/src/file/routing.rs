//! Reads a client's routing, such as `"any-follower"` or `{ strategy = "token", followers =
//! "sticky", patience = "50ms" }`.

use seedbed_sim::Span;

use super::model::{Choice, Guard, Guarded, Routing};
use super::reader::{Table, Value};

/// The strategies with their default settings, by the names used in scenario files.
const STRATEGIES: &[(&str, Routing)] = &[
    ("leader", Routing::Leader),
    ("any-follower", Routing::AnyFollower),
    ("sticky-follower", Routing::StickyFollower),
    ("own-data-at-leader", guarded(Guard::OwnData)),
    (
        "leader-after-write",
        guarded(Guard::AfterWrite(Span::from_secs(1))),
    ),
    (
        "lag-cap",
        guarded(Guard::LagCap {
            lag_max: Span::from_millis(500),
            ask_every: Span::from_millis(50),
        }),
    ),
    (
        "token",
        guarded(Guard::Token {
            patience: Span::from_millis(50),
            shared: false,
        }),
    ),
];

pub(super) const FOLLOWERS: &[(&str, Choice)] = &[("any", Choice::Any), ("sticky", Choice::Sticky)];

const fn guarded(guard: Guard) -> Routing {
    Routing::Guarded(Guarded {
        followers: Choice::Any,
        guard,
        elsewhere_after: None,
    })
}

/// Returns the name and the default settings of the strategy that `routing` uses.
pub(super) fn strategy(routing: Routing) -> (&'static str, Routing) {
    let kind = |routing: &Routing| match routing {
        Routing::Leader => 0,
        Routing::AnyFollower => 1,
        Routing::StickyFollower => 2,
        Routing::Guarded(Guarded {
            guard, followers, ..
        }) => match (guard, followers) {
            (Guard::Nothing, Choice::Any) => 1,
            (Guard::Nothing, Choice::Sticky) => 2,
            (Guard::OwnData, _) => 3,
            (Guard::AfterWrite(_), _) => 4,
            (Guard::LagCap { .. }, _) => 5,
            (Guard::Token { .. }, _) => 6,
        },
    };
    let mut all = STRATEGIES.iter();
    let found = all.find(|(_, standard)| kind(standard) == kind(&routing));
    *found.expect("every strategy has a name")
}

/// Reads a routing setting for a cluster with `replica_count` replicas.
pub(super) fn read(value: &Value<'_>, replica_count: usize) -> Option<Routing> {
    let routing = if value.is_table() {
        read_table(value.table("a routing")?)?
    } else {
        value.one_of(STRATEGIES)?
    };
    if routing != Routing::Leader && replica_count == 1 {
        value.wrong("sends reads to followers, but there are none", |problem| {
            problem.expected("`leader`, or a second replica")
        });
    }
    Some(routing)
}

fn read_table(table: Table<'_>) -> Option<Routing> {
    let strategy = table.kind("strategy", STRATEGIES)?;
    let standard = match strategy {
        Routing::Leader => {
            table.finish();
            return Some(strategy);
        }
        Routing::Guarded(guarded) => guarded,
        Routing::AnyFollower | Routing::StickyFollower => Guarded {
            followers: match strategy {
                Routing::StickyFollower => Choice::Sticky,
                _ => Choice::Any,
            },
            guard: Guard::Nothing,
            elsewhere_after: None,
        },
    };
    let guard = read_guard(&table, standard.guard);
    let followers = match standard.guard {
        // The names of these strategies already determine the choice of followers.
        Guard::Nothing => standard.followers,
        _ => table.or("followers", standard.followers, |it| it.one_of(FOLLOWERS)),
    };
    let elsewhere_after = table.or("elsewhere_after", None, |it| {
        it.positive_duration().map(Some)
    });
    table.finish();
    if guard == Guard::Nothing && elsewhere_after.is_none() {
        return Some(strategy);
    }
    Some(Routing::Guarded(Guarded {
        followers,
        guard,
        elsewhere_after,
    }))
}

fn read_guard(table: &Table<'_>, standard: Guard) -> Guard {
    match standard {
        Guard::Nothing | Guard::OwnData => standard,
        Guard::AfterWrite(span) => {
            Guard::AfterWrite(table.or("for", span, Value::positive_duration))
        }
        Guard::Token { patience, shared } => Guard::Token {
            patience: table.or("patience", patience, Value::duration),
            shared: table.or("shared", shared, Value::boolean),
        },
        Guard::LagCap { lag_max, .. } => {
            let lag_max = table.or("lag_max", lag_max, Value::positive_duration);
            let tenth = Span::from_nanos((lag_max.as_nanos() / 10).max(1));
            let ask_every = table.or("ask_every", tenth, |value| {
                let every = value.positive_duration()?;
                if every >= lag_max {
                    value.wrong("is not shorter than `lag_max`", |problem| {
                        problem.expected(
                            "a shorter time, or no follower will ever be known to be fresh enough",
                        )
                    });
                }
                Some(every)
            });
            Guard::LagCap { lag_max, ask_every }
        }
    }
}
