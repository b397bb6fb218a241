//! **No lost field** and **no decoding error**: a record survives its way from one version of the
//! code to another.

use std::sync::Arc;

use seedbed_ordered::SortedMap;
use seedbed_sim::{Instant, RequestId};
use seedbed_text::{Text, text};

use super::{Account, DECODING_ERROR, LOST_FIELD, excerpt, operation_of, violation};
use crate::checkers::story::shorten;
use crate::checkers::{Judgement, Question};

/// A node's report of a damaged record.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Damage {
    /// The kind of damage.
    pub kind: DamageKind,
    /// The time of the report, if the host records it.
    pub at: Option<Instant>,
    /// The name of the node.
    pub node: String,
    /// The request that the node was handling, if any.
    pub request: Option<RequestId>,
    /// The record's key.
    pub key: String,
    /// The schema version that wrote the record.
    pub writer: u32,
    /// The schema version that read it.
    pub reader: u32,
    /// The damaged field, or the decoder's error.
    pub detail: String,
    /// The record as it was written.
    pub written: String,
    /// The record after the damage.
    pub result: String,
}

/// A kind of [`Damage`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum DamageKind {
    /// The reader could not decode the record.
    #[default]
    Undecodable,
    /// The reader saw another value than the one that was written.
    Misread,
    /// The reader wrote the record back without a field's value.
    LostField,
    /// The node owned the range in `key` while another node did.
    TwoOwners,
}

/// The reports of a run. For each check, it keeps the first and counts all of them.
#[derive(Clone, Debug, Default)]
pub struct DamageLog(SortedMap<&'static str, (Arc<Damage>, u64)>);

impl DamageLog {
    /// Returns the first report that violates a check, and the number of such reports.
    pub(crate) fn first(&self, check: &str) -> Option<(&Damage, u64)> {
        self.0.get(check).map(|(first, count)| (&**first, *count))
    }

    pub(crate) fn add(&mut self, damage: Damage) {
        let entry = self.0.entry(damage.check());
        entry.or_insert_with(|| (Arc::new(damage), 0)).1 += 1;
    }
}

impl Damage {
    /// Returns the name of the check that the damage violates.
    pub fn check(&self) -> &'static str {
        match self.kind {
            DamageKind::Undecodable => DECODING_ERROR,
            DamageKind::Misread | DamageKind::LostField => LOST_FIELD,
            DamageKind::TwoOwners => crate::checkers::ownership::NAME,
        }
    }
}

pub(super) fn check(
    question: &Question<'_>,
    log: Option<&DamageLog>,
    check: &'static str,
) -> Judgement {
    let Some(log) = log else {
        return Judgement::NotJudged("this host does not collect the reports of nodes".into());
    };
    let Some((damage, count)) = log.0.get(check) else {
        return Judgement::Holds;
    };
    let Damage {
        node,
        writer,
        reader,
        detail,
        ..
    } = &**damage;
    let (written, result) = (excerpt(&damage.written), excerpt(&damage.result));
    let record = match &*damage.key {
        "" => "a record".into(),
        key => text!("the record {}", shorten(key)),
    };
    let (summary, outcome, rule) = match damage.kind {
        DamageKind::TwoOwners => unreachable!("`one-owner` has its own checker"),
        DamageKind::Undecodable => (
            text!("{node} could not decode {record}"),
            text!("version {reader} cannot use it: {detail}"),
            "Every version must be able to decode the records that reach it.".into(),
        ),
        DamageKind::Misread => (
            text!("{node} misread `{detail}` of {record}"),
            text!("version {reader} reads it as {result}"),
            text!("The writer set `{detail}`, but the reader saw another field or value."),
        ),
        DamageKind::LostField => (
            text!("{node} lost `{detail}` of {record}"),
            text!("version {reader} writes it back as {result}"),
            text!("No request changed `{detail}`, so it should have kept its value."),
        ),
    };
    let at = damage.at.unwrap_or(question.at);
    let lines = vec![
        text!(
            "{}  {node} gets {record}, which version {writer} wrote as {written}",
            Text::date(at)
        ),
        text!("{}  {outcome}", Text::date(at)),
        rule,
    ];
    let history = question.history;
    let request = damage.request.and_then(|it| operation_of(history, it));
    let account = Account { at, summary, lines };
    violation(history, request, account, *count)
}
