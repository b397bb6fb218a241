//! A follower: does what the leader did, in its order, once.

use bytes::Bytes;
use seedbed_sim::{Disk, Halt, LocalInstant};

use super::config::Planted;
use super::execute::execute;
use super::kind::LogKind;
use super::luck::{Luck, Own};
use super::message::Message;
use super::node::{Cx, Handled};
use super::note::Note;
use super::record::{Given, Record};
use super::replica::{Core, position_row};
use super::statement::parse;
use super::store::Failure;
use super::triggers::{Clash, Trust, apply};
use crate::replication::log::LogIndex;
use crate::storage::{Change, LogSlice};

/// What a follower keeps besides its tables.
#[derive(Clone, Debug, Default)]
pub(super) struct Follower {
    /// When it asked for what comes after which transaction.
    asked: Option<(LogIndex, LocalInstant)>,
}

impl Follower {
    /// Says how much it has, so that the leader goes on from there. One that has nothing finds out at a heartbeat whether it
    /// has missed anything.
    pub(super) fn boot(core: &Core, cx: &mut Cx<'_>) -> Self {
        let mut follower = Self::default();
        if core.position > LogIndex::ZERO {
            follower.ask(core, cx);
        }
        follower
    }

    /// The leader ships records.
    pub(super) fn on_records(
        &mut self,
        core: &mut Core,
        first: LogIndex,
        records: &[Bytes],
        cx: &mut Cx<'_>,
    ) -> Handled {
        if self.has_gap_before(first, core, cx) {
            return Ok(());
        }
        // What came before is here already.
        let known = core.position.next().since(first);
        let known = usize::try_from(known).unwrap_or(usize::MAX);
        for record in records.iter().skip(known) {
            let own = Core::own(cx);
            let clashes = repeat(core, record, own, cx.disk())?;
            for Clash { table, gave_way } in clashes {
                cx.note(Note::Conflict { table, gave_way });
            }
        }
        core.store.engine.sync(cx.disk())?;
        self.confirm(core, cx);
        Ok(core.maintain(cx.disk())?)
    }

    /// The leader ships bytes of its engine's log. An engine of another kind, or of another version, refuses them by name, and
    /// nothing else can be done with them: the follower stops.
    pub(super) fn on_slice(
        &mut self,
        core: &mut Core,
        slice: &LogSlice,
        cx: &mut Cx<'_>,
    ) -> Handled {
        if self.has_gap_before(LogIndex(slice.from.0).next(), core, cx) {
            return Ok(());
        }
        let engine = &mut core.store.engine;
        let applied = engine.apply_log(cx.disk(), slice);
        applied.map_err(|error| {
            let name = core.config.storage.engine;
            Halt::Stopped(format!(
                "its {name} engine cannot apply the leader's log: {error}"
            ))
        })?;
        engine.sync(cx.disk())?;
        core.position = core.read_position(cx.disk())?;
        self.confirm(core, cx);
        Ok(core.maintain(cx.disk())?)
    }

    /// The leader takes it that this follower was sent everything up to `shipped`.
    pub(super) fn on_heartbeat(&mut self, core: &Core, shipped: LogIndex, cx: &mut Cx<'_>) {
        if !self.has_gap_before(shipped.next(), core, cx) {
            self.confirm(core, cx);
        }
    }

    /// Whether something is missing before a transaction; if so, it is asked for.
    fn has_gap_before(&mut self, next: LogIndex, core: &Core, cx: &mut Cx<'_>) -> bool {
        if next <= core.position.next() {
            return false;
        }
        // The answer may be on its way behind a long queue of what can't be used.
        let patience = core.config.settings.ask_again_after;
        let is_asked = |(after, at): (LogIndex, LocalInstant)| {
            after == core.position && cx.clock().since(at) < patience
        };
        if !self.asked.is_some_and(is_asked) {
            let after = core.position;
            cx.note(Note::AskedForMissing { after });
            self.ask(core, cx);
        }
        true
    }

    fn ask(&mut self, core: &Core, cx: &mut Cx<'_>) {
        let have = core.position;
        self.asked = Some((have, cx.clock()));
        cx.send(core.config.settings.leader, Message::Want { have });
    }

    fn confirm(&mut self, core: &Core, cx: &mut Cx<'_>) {
        self.asked = None;
        let position = core.position;
        cx.send(core.config.settings.leader, Message::Applied { position });
    }

    /// One short line on what it is doing.
    pub(super) fn doing(&self) -> String {
        match self.asked {
            Some((after, _)) => format!("asking for transactions after {after}"),
            None => String::new(),
        }
    }
}

/// Does the next transaction of the log, and writes its place with what it changes: so it is done once, whatever a crash
/// cuts short.
fn repeat(
    core: &mut Core,
    record: &[u8],
    own: Own,
    disk: &mut dyn Disk,
) -> Result<Vec<Clash>, Halt> {
    let next = core.position.next();
    let record = Record::decode(record)
        .map_err(|what| Halt::Corrupt(format!("transaction {next}: {what}")))?;
    let planted = core.config.settings.planted;
    let mut transaction = core.store.begin(disk);
    let done = match &record {
        Record::Statements { text, given } => {
            let told = match planted {
                Planted::IgnoreValues => Given::default(),
                _ => given.clone(),
            };
            let mut luck = Luck::told(own, told);
            let statements = parse(text).map_err(|error| Failure::Refused(error.to_string()));
            statements.and_then(|statements| {
                execute(&mut transaction, &mut luck, &statements).map(|_| Vec::new())
            })
        }
        Record::Events(events) => {
            let trust = match core.config.settings.log {
                LogKind::Triggers => Trust::Rules,
                _ => Trust::Same,
            };
            apply(&mut transaction, events, trust)
        }
    };
    let with: Vec<Change> = match planted {
        Planted::PositionAfterRows => Vec::new(),
        _ => vec![position_row(next)],
    };
    let committed = match done {
        Ok(clashes) => transaction.commit(with).map(|_| clashes),
        Err(failure) => {
            transaction.roll_back();
            Err(failure)
        }
    };
    let clashes = committed.map_err(|failure| match failure {
        // The leader could do it. So the rows here are not the leader's, and going on would hide that.
        Failure::Refused(why) => {
            Halt::Stopped(format!("it cannot apply transaction {next}: {why}"))
        }
        Failure::Engine(error) => error.into(),
    })?;
    if planted == Planted::PositionAfterRows {
        core.store.engine.write(disk, &[position_row(next)])?;
    }
    core.position = next;
    Ok(clashes)
}
