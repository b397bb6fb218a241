//! **No sibling explosion**: no key has more than a given number of siblings.
//!
//! A store that keeps all concurrent writes returns them as a list, and relies on a client to merge
//! them. If contexts are lost, or many clients share one version vector, the number of siblings
//! keeps growing (Preguiça et al., Dotted Version Vectors, 2012). Riak warns at 25 siblings per key
//! and rejects writes at 100. The default bound here is also 100.
//!
//! *Siblings* are the elements of a list that is observed at a whole-value key but was never
//! written as a whole. The check uses reads and, if they are available, the final contents. It
//! takes O(observations × siblings) time.

use seedbed_ordered::SortSlice;
use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use crate::history::{KeyId, OperationId};

use super::super::story::{omitted, shorten, tell, user};
use super::super::{Question, Ruling, Unsupported, Witness};
use super::nothing_to_judge;
use super::objects::{Kind, ObservedBy, kinds, looks};

/// The default maximum number of siblings per key, which is the limit at which Riak rejects writes.
const SIBLINGS_MAX: u64 = 100;

/// The maximum number of sibling writes that a witness lists.
const REPORTED_MAX: usize = 4;

/// Checks that no key has too many siblings. See the [module](self).
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let most = question.setting.terms.siblings.unwrap_or(SIBLINGS_MAX);
    let kinds = kinds(history);
    let looks = looks(question);
    let mut looked = false;
    let mut witnesses = Vec::new();
    for (index, kind) in kinds.iter().enumerate() {
        if !matches!(kind, Kind::Whole | Kind::Untouched) {
            continue;
        }
        let key = KeyId(index as u32);
        for look in &looks[index] {
            looked = true;
            let siblings = look.value.and_then(|value| value.as_list());
            let Some(siblings) = siblings.filter(|it| it.len() as u64 > most) else {
                continue;
            };
            if look
                .value
                .is_some_and(|value| history.find_write(key, value).is_some())
            {
                continue;
            }
            let writes = siblings.iter().filter_map(|it| history.find_write(key, it));
            let mut operations: Vec<OperationId> = writes.take(REPORTED_MAX).collect();
            let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
            let name = shorten(history.key_name(key));
            let count = siblings.len();
            let unshown = omitted(count - operations.len(), "more write");
            let (at, summary) = match look.eye {
                ObservedBy::Read(read) => {
                    let reader = history.operation(read);
                    operations.push(read);
                    story.push(tell(history, read));
                    let at = reader.completed.as_ref().map_or(question.at, |it| it.at);
                    let who = user(reader);
                    (at, text!("{who} read {name} and got {count} siblings"))
                }
                ObservedBy::End(holding) => {
                    let fact = text!("{} {count} siblings of {name}", holding.replicas_hold());
                    story.push(text!("{}  {fact} in the end", Text::date(question.at)));
                    (question.at, fact)
                }
            };
            story.extend(unshown);
            story.push(text!(
                "The key has {}, and the limit is {most}: no-sibling-explosion is violated.",
                counted(count, "sibling")
            ));
            witnesses.push(Witness::new(history, operations, at, summary, story));
        }
    }
    witnesses.order_by_key(|witness| witness.at);
    if !looked {
        let reason = if kinds.contains(&Kind::Whole) {
            "the written values were never read".into()
        } else {
            nothing_to_judge(history, &kinds, "siblings")
        };
        return Ok(Ruling::undecided(reason));
    }
    Ok(Ruling::from_witnesses(witnesses, 0))
}
