//! Reads and writes a leader's acknowledgement rule. The rule is a word such as `"asynchronous"` or
//! `"majority"`, or a table such as `{ wait = "any", count = 1, of = ["f1", "f2"], level =
//! "durable" }`.

use seedbed_protocols::replication::single_leader::{
    Acknowledgement, CommitPoint, Level, Upstream, Wait,
};
use seedbed_sim::NodeId;

use super::upstream::refuse_to_wait;
use crate::file::REPLICAS_MAX;
use crate::file::model::Scenario;
use crate::file::names::Names;
use crate::file::near::quoted;
use crate::file::reader::{Table, Value};
use crate::file::write::{inline, text};

/// The keyword for a leader that waits for no follower.
const ASYNCHRONOUS: &str = "asynchronous";

#[derive(Clone, Copy)]
enum WaitKind {
    All,
    Majority,
    Any,
    First,
}

/// The single-word forms of the rule, which specify only the followers to wait for.
const WORDS: &[(&str, Option<WaitKind>)] = &[
    (ASYNCHRONOUS, None),
    ("all", Some(WaitKind::All)),
    ("majority", Some(WaitKind::Majority)),
    ("any", Some(WaitKind::Any)),
    ("first", Some(WaitKind::First)),
];

const WAITS: &[(&str, WaitKind)] = &[
    ("all", WaitKind::All),
    ("majority", WaitKind::Majority),
    ("any", WaitKind::Any),
    ("first", WaitKind::First),
];

/// Reads the acknowledgement rule of a cluster with the given leader. The leader never waits for
/// cascading followers, which are listed in `upstreams`.
pub(super) fn read(
    value: &Value<'_>,
    leader: NodeId,
    upstreams: &[Upstream],
    names: &Names,
) -> Option<Acknowledgement> {
    let replicas = names.replicas();
    let follows_other = |id: &NodeId| upstreams.iter().any(|it| it.follower == *id);
    let followers = replicas.into_iter().filter(|id| *id != leader);
    let followers: Vec<NodeId> = followers.filter(|id| !follows_other(id)).collect();
    if !value.is_table() {
        let wait = read_word(value, followers)?;
        return Some(Acknowledgement {
            wait,
            ..Acknowledgement::default()
        });
    }
    let table = value.table("an acknowledgement")?;
    let wait = read_wait(&table, leader, followers, names);
    let acknowledgement = Acknowledgement {
        wait: wait.unwrap_or_default(),
        level: table.or("level", Level::default(), |it| it.one_of(Level::CATALOG)),
        commit: table.or("commit", CommitPoint::default(), |it| {
            it.one_of(CommitPoint::CATALOG)
        }),
        fall_back_after: table.or("fall_back_after", None, |it| {
            it.positive_duration().map(Some)
        }),
    };
    table.finish();
    Some(acknowledgement)
}

/// Reads the single-word form of the rule, which is equivalent to `{ wait = … }` with that word.
fn read_word(value: &Value<'_>, followers: Vec<NodeId>) -> Option<Wait> {
    let Some(kind) = value.one_of(WORDS)? else {
        return Some(Wait::Nobody);
    };
    match kind {
        WaitKind::All => Some(Wait::All),
        WaitKind::Majority => Some(Wait::Majority),
        _ if followers.is_empty() => {
            value.wrong("waits for followers, but there are none", |problem| {
                problem.expected("`asynchronous`, or a second replica")
            });
            None
        }
        WaitKind::First => Some(Wait::First(1, followers.into())),
        WaitKind::Any => Some(Wait::Any(1, followers.into())),
    }
}

fn read_wait(
    table: &Table<'_>,
    leader: NodeId,
    followers: Vec<NodeId>,
    names: &Names,
) -> Option<Wait> {
    table.depends_on("wait");
    let kind = table.required_word("wait", WAITS);
    let (count, of) = (table.optional("count"), table.optional("of"));
    let kind = kind?.one_of(WAITS)?;
    if let WaitKind::All | WaitKind::Majority = kind {
        let (wait, why) = match kind {
            WaitKind::All => (Wait::All, "the leader waits for all followers"),
            _ => (
                Wait::Majority,
                "the leader waits for a majority of all replicas",
            ),
        };
        for stray in [count, of].into_iter().flatten() {
            stray.out_of_place(why);
        }
        return Some(wait);
    }
    let of: Vec<NodeId> = match of {
        Some(of) => read_list(&of, leader, &followers, names)?,
        None => followers,
    };
    let most = u32::try_from(of.len()).unwrap_or(u32::MAX);
    if most == 0 {
        table.report(
            |problem| problem.expected("`acknowledgement = \"asynchronous\"`, or a second replica"),
            "there are no followers to wait for",
        );
        return None;
    }
    let count = count.map_or(Some(1), |count| count.small(1..=most))? as usize;
    Some(match kind {
        WaitKind::First => Wait::First(count, of.into()),
        _ => Wait::Any(count, of.into()),
    })
}

/// Reads the list of followers whose acknowledgements count. Each may be listed only once.
fn read_list(
    value: &Value<'_>,
    leader: NodeId,
    followers: &[NodeId],
    names: &Names,
) -> Option<Vec<NodeId>> {
    let mut of = Vec::new();
    for item in value.items("followers", REPLICAS_MAX)? {
        let id = names.replica(&item)?;
        let name = || quoted(item.name().unwrap_or_default());
        if id == leader {
            item.wrong(&format!("names {}, the leader", name()), |problem| {
                problem.expected("a follower")
            });
            return None;
        }
        if !followers.contains(&id) {
            refuse_to_wait(&item);
            return None;
        }
        if of.contains(&id) {
            item.wrong(&format!("names {} twice", name()), |problem| {
                problem.expected("each follower once")
            });
            return None;
        }
        of.push(id);
    }
    if of.is_empty() {
        value.wrong("is empty", |problem| {
            problem.expected("at least one follower")
        });
        return None;
    }
    Some(of)
}

/// Formats an acknowledgement rule, giving the followers to wait for and any other non-default
/// options.
pub(super) fn written(acknowledgement: &Acknowledgement, scenario: &Scenario) -> String {
    let Acknowledgement {
        wait,
        level,
        commit,
        fall_back_after,
    } = acknowledgement;
    let list = |of: &[NodeId]| text::names(of.iter().map(|id| scenario.name(*id)));
    let mut fields = Vec::new();
    match wait {
        // The other options have no effect in asynchronous mode, and the syntax for that mode
        // cannot express them.
        Wait::Nobody => return text::quoted(ASYNCHRONOUS),
        Wait::All => fields.push(("wait", text::quoted("all"))),
        Wait::Majority => fields.push(("wait", text::quoted("majority"))),
        Wait::Any(count, of) | Wait::First(count, of) => {
            let kind = match wait {
                Wait::First(..) => "first",
                _ => "any",
            };
            fields.push(("wait", text::quoted(kind)));
            fields.push(("count", count.to_string()));
            fields.push(("of", list(of)));
        }
    }
    if *level != Level::default() {
        fields.push((
            "level",
            text::quoted(text::word_for(Level::CATALOG, *level)),
        ));
    }
    if *commit != CommitPoint::default() {
        fields.push((
            "commit",
            text::quoted(text::word_for(CommitPoint::CATALOG, *commit)),
        ));
    }
    if let Some(patience) = fall_back_after {
        fields.push(("fall_back_after", text::duration(*patience)));
    }
    inline(&fields)
}
