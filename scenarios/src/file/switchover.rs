//! Reads `[[switchover]]` tables, which schedule planned changes of leader.

use seedbed_sim::Span;

use super::SWITCHOVERS_MAX;
use super::model::{Protocol, Replica, Service, Switchover};
use super::names::Names;
use super::near::quoted;
use super::reader::Table;
use super::script::read_moment;

pub(super) fn read_switchovers(
    root: &Table<'_>,
    duration: Span,
    (protocol, replicas, services): (Option<&Protocol>, &[Replica], &[Service]),
    names: &Names,
) -> Vec<Switchover> {
    let elects = |protocol: &Protocol| protocol.family().elects();
    let may_change = protocol.is_none_or(elects) || services.iter().any(|it| it.kind.appoints());
    let mut all = Vec::new();
    for table in root.tables("switchover", "a switchover", SWITCHOVERS_MAX) {
        if !may_change {
            table.report(
                |problem| problem.expected("an `election` in [cluster], or an arbiter"),
                "the leader never changes",
            );
        }
        let at = table.required("at", "a time, such as \"1s\"");
        let at = at.and_then(|value| read_moment(&value, duration));
        let to = table.required("to", "the replica that takes over");
        let to = to.and_then(|value| {
            let id = names.replica(&value)?;
            let replica = replicas.get(id.index()).filter(|it| !it.may_lead);
            if let Some(replica) = replica {
                let message = format!("names {}, which must not lead", quoted(&replica.name));
                value.wrong(&message, |problem| {
                    problem.expected("a replica without `may_lead = false`")
                });
            }
            Some(id)
        });
        table.finish();
        if let (Some(at), Some(to)) = (at, to) {
            all.push(Switchover { at, to });
        }
    }
    all
}
