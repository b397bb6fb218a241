//! Maps faults to this host's mechanisms: madsim's kill, restart and pause operations, and the
//! simulated network, disks and clocks.

use std::sync::Arc;

use seedbed_sim::{Fault, FaultId, Instant, NodeId, Outcome, Power, Process, Reason};

use crate::cluster::{Shared, State};

/// An active fault.
pub(crate) struct Active {
    pub(crate) id: FaultId,
    pub(crate) fault: Fault,
    /// For a crash at a disk operation, whether the node has reached that operation.
    triggered: bool,
    /// `Some` if another node powered this node off. The inner value is the time at which the power
    /// returns, if it does so automatically.
    switched: Option<Option<Instant>>,
}

impl<P: Process> Shared<P> {
    pub(crate) fn inject(self: &Arc<Self>, fault: &Fault) -> Result<FaultId, String> {
        let mut fault = fault.clone();
        for (guest, machine) in (0..).map(NodeId).zip(&self.state().machines) {
            if let Some(host) = P::runs_beside(&machine.spec.config) {
                fault.keep_together(guest, host);
            }
        }
        self.begin(&fault, None)
    }

    fn begin(
        self: &Arc<Self>,
        fault: &Fault,
        switched: Option<Option<Instant>>,
    ) -> Result<FaultId, String> {
        let now = self.time.now();
        let id = {
            let mut state = self.state();
            check(fault, state.machines.len())?;
            state.fault_count += 1;
            let id = FaultId(state.fault_count);
            state.faults.push(Active {
                id,
                fault: fault.clone(),
                triggered: false,
                switched,
            });
            state.happened(fault.name(), NodeId(0), now);
            id
        };
        match fault {
            Fault::Crash { node } => {
                self.state().machine(*node).crash_faults += 1;
                self.end_life(*node);
            }
            Fault::CrashAtDiskOperation { node, .. } => self.state().rearm(*node),
            Fault::Pause { node } => {
                let mut state = self.state();
                let machine = state.machine(*node);
                machine.pause_faults += 1;
                self.handle
                    .pause(machine.tasks.expect("the cluster has started"));
            }
            Fault::ClockOffset { node, .. } | Fault::ClockDrift { node, .. } => {
                self.state().set_clock(*node, now);
            }
            Fault::Disk(on_disk) => {
                let mut state = self.state();
                state
                    .machine(on_disk.node)
                    .disk
                    .begin_fault(id, on_disk, now);
            }
            _ => self.state().wire.cut(fault, now),
        }
        Ok(id)
    }

    pub(crate) fn lift(self: &Arc<Self>, id: FaultId) -> Result<(), String> {
        let now = self.time.now();
        let Active {
            fault, triggered, ..
        } = {
            let mut state = self.state();
            let index = state.faults.iter().position(|active| active.id == id);
            let index = index.ok_or_else(|| format!("{id} is not active"))?;
            state.faults.remove(index)
        };
        self.state().happened("lift", NodeId(0), now);
        match fault {
            Fault::Crash { node } => self.lift_crash(node),
            Fault::CrashAtDiskOperation { node, .. } if triggered => self.lift_crash(node),
            Fault::CrashAtDiskOperation { node, .. } => self.state().rearm(node),
            Fault::Pause { node } => {
                let mut state = self.state();
                let machine = state.machine(node);
                machine.pause_faults -= 1;
                if machine.pause_faults == 0 {
                    self.handle
                        .resume(machine.tasks.expect("the cluster has started"));
                }
            }
            Fault::ClockOffset { node, .. } | Fault::ClockDrift { node, .. } => {
                self.state().set_clock(node, now);
            }
            Fault::Disk(on_disk) => self.state().machine(on_disk.node).disk.end_fault(id),
            _ => {
                let mut state = self.state();
                let faults = state.holding();
                for (due, packet) in state.wire.release(now, &faults) {
                    let (to, flight) = (packet.to, packet.flight);
                    state.machine(to).put_packet((due, flight), packet);
                }
            }
        }
        Ok(())
    }

    /// Carries out another node's request to switch a node's power. As in the main simulator, the
    /// latest request to a switch takes precedence.
    pub(crate) fn switch_power(self: &Arc<Self>, node: NodeId, power: Power) {
        let back_at = power.back_at(self.time.now());
        let crash = Fault::Crash { node };
        let is_off = |it: &&mut Active| it.switched.is_some() && it.fault == crash;
        let known = self.state().faults.iter_mut().find(is_off).map(|off| {
            off.switched = Some(back_at);
        });
        if known.is_none() {
            self.begin(&crash, Some(back_at))
                .expect("it is a node of this cluster");
        }
        if let Some(at) = back_at {
            let shared = Arc::clone(self);
            self.wire_node.spawn(async move {
                shared.time.sleep_until(at).await;
                shared.switch_on(|it| it.fault == crash && it.switched == Some(Some(at)));
            });
        }
    }

    /// Restores power to nodes that other nodes have powered off.
    pub(crate) fn switch_on(self: &Arc<Self>, which: impl Fn(&Active) -> bool) {
        let state = self.state();
        let off = state.faults.iter().filter(|it| it.switched.is_some());
        let off: Vec<FaultId> = off.filter(|it| which(it)).map(|it| it.id).collect();
        drop(state);
        for id in off {
            self.lift(id).expect("it holds");
        }
    }

    /// Crashes a node whose handler has reached a fatal disk operation.
    pub(crate) fn crash_in_handler(self: &Arc<Self>, node: NodeId) {
        let mut state = self.state();
        let kills = |active: &&mut Active| match active.fault {
            Fault::CrashAtDiskOperation { node: target, .. } => target == node && !active.triggered,
            _ => false,
        };
        let armed = state.faults.iter_mut().filter(kills);
        let soonest = armed.min_by_key(|active| match active.fault {
            Fault::CrashAtDiskOperation { operation, .. } => operation,
            _ => u32::MAX,
        });
        soonest.expect("only a fault arms a disk").triggered = true;
        state.machine(node).crash_faults += 1;
        drop(state);
        self.end_life(node);
    }

    /// Ends a node's current incarnation by killing its tasks, which also discards its pending
    /// actions.
    pub(crate) fn end_life(self: &Arc<Self>, node: NodeId) {
        let now = self.time.now();
        let mut state = self.state();
        state.happened("end", node, now);
        let was_running = state.machine(node).process.is_some();
        if was_running {
            for to in (0..state.machines.len() as u32)
                .map(NodeId)
                .filter(|it| *it != node)
            {
                state.close_connection((node, to), None, now);
            }
        }
        let open = state.machine(node).end_life(now);
        if was_running && state.closing_message(node, None).is_some() {
            state.machine(node).disk.mark_machine_survived();
        }
        for request in open {
            state.answer(request, now, Outcome::Info(Reason::ClientCrashed));
            self.news.notify_one();
        }
        state.wire.reset(node);
        state.rearm(node);
        let tasks = state.machine(node).tasks.expect("the cluster has started");
        drop(state);
        self.handle.kill(tasks);
    }

    fn lift_crash(self: &Arc<Self>, node: NodeId) {
        let machine_is_down = {
            let mut state = self.state();
            let machine = state.machine(node);
            machine.crash_faults -= 1;
            machine.crash_faults == 0 && machine.process.is_none()
        };
        self.state().rearm(node);
        if machine_is_down {
            self.restart(node);
        }
    }

    /// Starts a node's next incarnation.
    pub(crate) fn restart(self: &Arc<Self>, node: NodeId) {
        let mut state = self.state();
        let machine = state.machine(node);
        machine.halted = None;
        machine.life += 1;
        let tasks = machine.tasks.expect("the cluster has started");
        let is_paused = machine.pause_faults > 0;
        drop(state);
        self.handle.restart(tasks);
        if is_paused {
            self.handle.pause(tasks);
        }
    }
}

impl<P: Process> State<P> {
    /// Returns the message that a dead process's machine sends, unless the machine is off.
    fn closing_message(
        &mut self,
        node: NodeId,
        refused: Option<&P::Message>,
    ) -> Option<P::Message> {
        let is_off = |it: &Active| it.switched.is_some() && it.fault == Fault::Crash { node };
        let message = P::closing_message(&self.machine(node).spec.config, refused)?;
        (!self.faults.iter().any(is_off)).then_some(message)
    }

    /// Sends the [closing message](Process::closing_message) of a dead process. The process has no
    /// socket, so the message goes straight to the receiver's inbox.
    pub(crate) fn close_connection(
        &mut self,
        (from, to): (NodeId, NodeId),
        refused: Option<&P::Message>,
        now: Instant,
    ) {
        let Some(message) = self.closing_message(from, refused) else {
            return;
        };
        if self.machine(to).process.is_none() {
            return;
        }
        let (lives, faults) = (
            (self.machine(from).life, self.machine(to).life),
            self.holding(),
        );
        for packet in self.wire.leave((from, to), lives, message, now, &faults) {
            self.machine(to)
                .put_packet((packet.due, packet.flight), packet);
        }
    }

    /// Arms a node's disk with the earliest disk-operation crash fault that has not been triggered
    /// yet.
    fn rearm(&mut self, node: NodeId) {
        let armed = self.faults.iter().filter_map(|active| match active.fault {
            Fault::CrashAtDiskOperation {
                node: target,
                operation,
            } if target == node && !active.triggered => Some(operation),
            _ => None,
        });
        match armed.min() {
            Some(operation) => self.machine(node).disk.arm_crash(operation),
            None => self.machine(node).disk.disarm_crash(),
        }
    }

    /// Sets a node's clocks to the combined effect of its own clock error and all active faults.
    fn set_clock(&mut self, node: NodeId, now: Instant) {
        let (mut ppm, mut offset) = (0_i32, 0_i64);
        for active in &self.faults {
            match active.fault {
                Fault::ClockDrift {
                    node: target,
                    ppm: more,
                } if target == node => ppm = ppm.saturating_add(more),
                Fault::ClockOffset {
                    node: target,
                    nanos,
                } if target == node => offset = offset.saturating_add(nanos),
                _ => {}
            }
        }
        let machine = self.machine(node);
        let own = machine.spec.clock;
        machine
            .clock
            .set_drift(now, own.drift_ppm.saturating_add(ppm));
        machine
            .clock
            .set_offset(own.offset_nanos.saturating_add(offset));
        // Timers follow the drifting clock, so wake the node in case it would now sleep too long.
        machine.bell.notify_one();
    }
}

/// Checks that a fault is valid and that this host supports it.
#[allow(
    unreachable_patterns,
    reason = "a fault that is new to the world must not break this host"
)]
fn check(fault: &Fault, node_count: usize) -> Result<(), String> {
    let unknown = |node: &NodeId| node.index() >= node_count;
    if let Some(node) = fault.nodes().into_iter().find(unknown) {
        return Err(format!("there is no node {node}"));
    }
    match fault {
        Fault::CrashAtDiskOperation { operation: 0, .. } => {
            Err("disk operations are counted from 1".to_owned())
        }
        Fault::Crash { .. }
        | Fault::CrashAtDiskOperation { .. }
        | Fault::Pause { .. }
        | Fault::ClockOffset { .. }
        | Fault::ClockDrift { .. }
        | Fault::Disk(_) => Ok(()),
        Fault::PartitionShape { .. } => {
            Err("a shape must be resolved before it can partition nodes".to_owned())
        }
        // `Wire` uses the main simulator's link model, so it supports all link faults.
        links if links.touches_links() => Ok(()),
        other => Err(format!("madsim does not support \"{}\"", other.name())),
    }
}
