//! A single-leader cluster whose file uses [`Extensions`], and the rules for combining them. See
//! [`families::extended`](crate::families::extended).

use std::borrow::Cow;

use seedbed_base::settings::Setting;
use seedbed_sim::{NodeId, Span};
use seedbed_single_leader::{
    EXTENSIONS, Extensions, Keep, Reads, SETTINGS, Settings, VoterChange, Wait,
};

use crate::families::extended::{self, Extension};
use crate::families::{Protocol, declared};
use crate::file::CHANGES_MAX;
use crate::file::cluster::Members;
use crate::file::fields::{Pass, Scope, fields, form};
use crate::file::model::node_id;
use crate::file::near::quoted;
use crate::file::reader::Value;

pub(super) type Extended = extended::Extended<Extensions>;

/// Returns the settings and extensions of a protocol, if it has a single leader.
pub(in crate::families) fn parts(protocol: &Protocol) -> Option<(&Settings, Cow<'_, Extensions>)> {
    Extended::parts(protocol)
}

impl Extension for Extensions {
    type Base = Settings;

    const SETTINGS: &'static [Setting<Self>] = EXTENSIONS;
    const BASE_SIMPLIFICATIONS: usize = SETTINGS.len() + super::PARTS.len();

    fn standard() -> Protocol {
        Protocol::SingleLeader(super::standard())
    }

    fn base(protocol: &Protocol) -> Option<&Settings> {
        match protocol {
            Protocol::SingleLeader(settings) => Some(settings),
            _ => None,
        }
    }

    fn fixed_setting(&self, base: &Settings, new: &Protocol) -> Option<&'static str> {
        let (settings, extensions) = parts(new)?;
        if base.election.is_some() != settings.election.is_some() {
            Some("whether it holds elections, because the epochs in its logs depend on that")
        } else if base.dependencies != settings.dependencies {
            Some("`dependencies`, because stored values have the old format")
        } else if self.membership != extensions.membership {
            Some("`membership`, because its logs refer to the planned changes")
        } else if self.arbiter_quorum.is_some() != extensions.arbiter_quorum.is_some() {
            Some("whether it has an `arbiter_quorum`, because the arbiters' votes depend on that")
        } else if (self.in_sync, self.arbiters_vote)
            != (extensions.in_sync, extensions.arbiters_vote)
        {
            Some("`in_sync` or `arbiters_vote`, because the arbiters' records depend on them")
        } else if self.volatile_log != extensions.volatile_log {
            Some("`volatile_log`, because the replicas restart for a change")
        } else {
            None
        }
    }

    fn fields(&mut self, base: &Settings, pass: &mut Pass<'_>, members: &Members<'_>) {
        let scope = members.scope;
        declared::all(
            pass,
            EXTENSIONS,
            self,
            &Self::default(),
            &|pass, field, it| {
                let blank = VoterChange::add(Span::ZERO, NodeId(0));
                let change = form::table("a change of voters", blank, move |pass, it| {
                    change_fields(pass, it, scope);
                });
                let of = "tables, such as `{ at = \"1s\", add = \"n4\" }`";
                pass.field(field, change.array(of, CHANGES_MAX), &mut it.membership);
            },
        );
        if let Some(value) = pass.given("membership") {
            check_membership(&value, self, base.leader, scope);
            if !members.partitions.is_empty() {
                value.out_of_place("each [[partition]] has fixed members");
            }
        }
    }

    fn forget(&mut self, node: NodeId) {
        self.membership.retain(|it| it.node != node);
    }
}

fn change_fields(pass: &mut Pass<'_>, it: &mut VoterChange, scope: Scope<'_>) {
    let known = pass.table().is_none().then_some(it.node);
    let (mut add, mut remove) = (known.filter(|_| it.votes), known.filter(|_| !it.votes));
    fields!(pass, "voter-change" {
        /// When the leader makes the change, unless the previous one is not committed yet.
        at: scope.moment() => it.at, required: "a time, such as \"1s\"";
        /// The replica that becomes a voter, once it has caught up. If this is its first change,
        /// it starts the run without a vote.
        add: scope.replica().optional() => add;
        /// The replica that stops being a voter.
        remove: scope.replica().optional() => remove;
    });
    match add.xor(remove) {
        Some(node) => (it.node, it.votes) = (node, add.is_some()),
        None if pass.is_complete() => {
            pass.fail_table("a change must name one replica", "either `add` or `remove`");
        }
        None => {}
    }
}

fn check_membership(value: &Value<'_>, it: &Extensions, leader: NodeId, scope: Scope<'_>) {
    let replicas = Vec::from_iter((0..scope.replicas.len()).map(node_id));
    let (mut voters, mut previous) = (it.voters(&replicas, 0), Span::ZERO);
    if !voters.contains(&leader) {
        return value.fail(
            "adds the initial leader",
            "a leader that votes from the start",
        );
    }
    for (change, item) in it.membership.iter().zip(value.elements()) {
        if std::mem::replace(&mut previous, change.at) > change.at {
            return item.fail("has a change out of order", "changes in order of time");
        }
        if voters.contains(&change.node) == change.votes {
            let name = quoted(&scope.replicas[change.node.index()].name);
            return item.fail(
                &format!("changes {name} in the same way twice"),
                "`add` and `remove` in turn",
            );
        }
        voters.retain(|it| *it != change.node);
        voters.extend(change.votes.then_some(change.node));
        if voters.is_empty() {
            return item.fail("removes the last voter", "at least one voter at all times");
        }
    }
}

/// Reports each setting of `cluster` that needs something which the file lacks.
pub(in crate::families) fn check_requirements(
    cluster: &Value<'_>,
    protocol: &Protocol,
    arbiters: usize,
) {
    let Some((base, it)) = parts(protocol) else {
        return;
    };
    let (elects, quorum) = (base.election.is_some(), it.arbiter_quorum);
    let require = |what: &str, is_met: bool, names: &[&str]| {
        for setting in EXTENSIONS
            .iter()
            .filter(|it| !is_met && names.contains(&it.name))
        {
            if !setting.is_alike(&it, &Extensions::default()) {
                cluster
                    .clone()
                    .inner(setting.name)
                    .out_of_place(&format!("it needs {what}"));
            }
        }
    };
    require(
        "an `election` or an arbiter",
        elects || arbiters > 0,
        &[
            "prompt_commit_notice",
            "apply_on_receipt",
            "volatile_log",
            "resync_takes",
            "heartbeats_need_disk",
        ],
    );
    require(
        "an `election`",
        elects,
        &["forwarding", "election_spread_percent", "membership"],
    );
    require(
        "an arbiter",
        arbiters > 0 && !elects,
        &[
            "report_every",
            "candidate_timeout",
            "promote_any",
            "arbiters_beside_replicas",
        ],
    );
    require(
        &format!(
            "at least that many arbiters, and a quorum of {} among {arbiters} can never fail over",
            quorum.unwrap_or(0)
        ),
        quorum.is_none_or(|it| it as usize <= arbiters && !elects),
        &["arbiter_quorum"],
    );
    require(
        "an `arbiter_quorum`",
        quorum.is_some(),
        &[
            "failover_retry",
            "demote_after",
            "disconnected_max",
            "vote_timeout",
        ],
    );
    require(
        "`report_every`, and no `arbiter_quorum`",
        it.report_every.is_some() && quorum.is_none(),
        &["renewal_timeout"],
    );
    require(
        "`min_followers`",
        it.min_followers.is_some(),
        &["min_followers_lag"],
    );
    require("`volatile_log`", it.volatile_log, &["save_every"]);
    require(
        "`demote_after`",
        it.demote_after.is_some(),
        &["restart_keeps_role"],
    );
    require("`save_every`", it.save_every.is_some(), &["save_entries"]);
    require(
        "`volatile_log` and `crash_closes_connections`",
        it.volatile_log && it.crash_closes_connections,
        &["kills_keep_log"],
    );
    let rule = &base.acknowledgement;
    require(
        "one arbiter, and a `wait` for `first`, `any` or `all` that does not fall back",
        arbiters == 1
            && !elects
            && quorum.is_none()
            && rule.fall_back_after.is_none()
            && !matches!(rule.wait, Wait::Nobody | Wait::Majority),
        &["in_sync"],
    );
    require("`in_sync`", it.in_sync, &["min_in_sync"]);
    require(
        "an `election` and an arbiter, without leases or `membership`",
        elects && arbiters > 0 && base.reads != Reads::Lease && it.membership.is_empty(),
        &["arbiters_vote"],
    );
    require(
        "the whole log, so no `retention`",
        base.retention.keep == Keep::Everything,
        &["volatile_log"],
    );
    require(
        "`majority` acknowledgement",
        base.acknowledgement.wait == Wait::Majority,
        &["membership"],
    );
    require(
        "local `reads`, or no `apply_on_receipt`",
        base.reads == Reads::Local || !it.apply_on_receipt,
        &["forwarding"],
    );
}
