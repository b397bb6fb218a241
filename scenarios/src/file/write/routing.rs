//! Writes the `routing` setting of the cluster, a client or a load.

use super::super::model::{Choice, Guard, Guarded, Routing};
use super::super::routing::{FOLLOWERS, strategy as strategy_of};
use super::inline;
use super::text::{duration, quoted};

/// Formats a routing as the name of its strategy or, if any setting differs from its default, as a
/// table.
pub(super) fn strategy(routing: Routing) -> String {
    let (name, standard) = strategy_of(routing);
    let (Routing::Guarded(guarded), true) = (routing, routing != standard) else {
        return quoted(name);
    };
    let Guarded {
        followers,
        guard,
        elsewhere_after,
    } = guarded;
    let mut fields = vec![("strategy", quoted(name))];
    match guard {
        Guard::Nothing | Guard::OwnData => {}
        Guard::AfterWrite(span) => fields.push(("for", duration(span))),
        Guard::LagCap { lag_max, ask_every } => {
            fields.push(("lag_max", duration(lag_max)));
            fields.push(("ask_every", duration(ask_every)));
        }
        Guard::Token { patience, shared } => {
            fields.push(("patience", duration(patience)));
            if shared {
                fields.push(("shared", shared.to_string()));
            }
        }
    }
    if guard != Guard::Nothing && followers != Choice::Any {
        let known = FOLLOWERS.iter().find(|(_, it)| *it == followers);
        fields.push(("followers", quoted(known.expect("all are listed").0)));
    }
    if let Some(after) = elsewhere_after {
        fields.push(("elsewhere_after", duration(after)));
    }
    inline(&fields)
}
