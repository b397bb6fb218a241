//! Handles the calls that are harmless only with certain arguments.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use nix::errno::Errno;
use nix::libc::*;
use nix::unistd::Pid;

use super::calls::{Call, Reply};
use super::tracer::Tracer;

/// The calls that can name a process, each with the index of that argument. Zero stands for the caller.
#[rustfmt::skip]
pub(super) const ABOUT_A_PROCESS: [(i64, u32); 12] = [
    (SYS_prlimit64, 0), (SYS_get_robust_list, 0),
    (SYS_getpriority, 1), (SYS_setpriority, 1), (SYS_ioprio_get, 1), (SYS_ioprio_set, 1),
    (SYS_sched_getparam, 0), (SYS_sched_setparam, 0), (SYS_sched_getscheduler, 0),
    (SYS_sched_setscheduler, 0), (SYS_sched_getattr, 0), (SYS_sched_setattr, 0),
];

/// The calls whose command, option or flags decide whether they are harmless.
pub(super) const CONDITIONAL: &[i64] = &[SYS_fcntl, SYS_prctl, SYS_clone, SYS_capget, SYS_capset];

/// The flags of `clone` whose child the tracer could not follow, or would see another machine.
#[rustfmt::skip]
pub(super) const ESCAPING_FLAGS: i32 = CLONE_UNTRACED | CLONE_PARENT | CLONE_NEWNS | CLONE_NEWCGROUP
    | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET;

/// The commands of `fcntl` that concern only a descriptor, its pipe or its locks. The filter lets
/// those up to `F_SETFL` pass.
#[rustfmt::skip]
const HARMLESS_COMMANDS: [i32; 9] = [
    F_DUPFD_CLOEXEC, F_SETLK, F_SETLKW, F_OFD_SETLK, F_OFD_SETLKW, F_SETPIPE_SZ, F_GETPIPE_SZ,
    F_ADD_SEALS, F_GET_SEALS,
];

const F_GETOWN_EX: i32 = 16;
/// The commands that read and set hints about how long data will live.
const HINT_COMMANDS: std::ops::RangeInclusive<i32> = 1035..=1038;

/// The options of `prctl` that concern only the caller's name, signals and privileges.
#[rustfmt::skip]
const HARMLESS_OPTIONS: [i32; 23] = [
    PR_SET_NAME, PR_GET_NAME, PR_SET_PDEATHSIG, PR_GET_PDEATHSIG, PR_SET_DUMPABLE, PR_GET_DUMPABLE,
    PR_SET_KEEPCAPS, PR_GET_KEEPCAPS, PR_CAPBSET_READ, PR_CAPBSET_DROP, PR_CAP_AMBIENT,
    PR_SET_SECUREBITS, PR_GET_SECUREBITS, PR_SET_SECCOMP, PR_GET_SECCOMP, PR_SET_NO_NEW_PRIVS,
    PR_GET_NO_NEW_PRIVS, PR_SET_TIMERSLACK, PR_GET_TIMERSLACK, PR_SET_THP_DISABLE, PR_GET_THP_DISABLE,
    PR_GET_TID_ADDRESS, PR_GET_CHILD_SUBREAPER,
];

/// The last option of `prctl` in Linux 5.10.
const LAST_OPTION: i32 = 58;

/// The offset of the process in a `flock`, in an `f_owner_ex` and in the header of `capget`.
const LOCK_HOLDER_OFFSET: u64 = 24;
const OWNER_OFFSET: u64 = 4;
const CAPABLE_OFFSET: u64 = 4;

impl Tracer {
    /// Answers one of [`ABOUT_A_PROCESS`], whose argument at `index` names a process or a group.
    pub(super) fn call_about_a_process(&mut self, call: &Call, index: u32) -> Result<Reply, Errno> {
        let mut arguments = call.arguments;
        arguments[index as usize] = self.own_real_id(arguments[index as usize])?;
        self.run_with(call, &arguments).map(Reply::Return)
    }

    /// Answers one of [`CONDITIONAL`].
    pub(super) fn conditional_call(&mut self, call: &Call) -> Result<Reply, Errno> {
        let first = call.arguments[0];
        match (call.number, first as i32) {
            (SYS_fcntl, _) => self.control_descriptor(call),
            (SYS_clone, _) => self.unsimulated("`clone` with a new namespace or another parent"),
            (SYS_prctl, option) if HARMLESS_OPTIONS.contains(&option) => Ok(Reply::Allow),
            (SYS_prctl, option @ 1..=LAST_OPTION) => {
                self.unsimulated(&format!("the option {option} of `prctl`"))
            }
            (SYS_prctl, _) => Err(Errno::EINVAL),
            // `capget` and `capset` name a process in memory, so its real ID is put there during the call.
            _ => {
                let address = first.wrapping_add(CAPABLE_OFFSET);
                let given = self.process(call)?.read_u32(address)?;
                let real = self.own_real_id(given.into())? as u32;
                self.process(call)?.write(address, &real.to_le_bytes())?;
                let result = self.run_with(call, &[])?;
                self.process(call)?.write(address, &given.to_le_bytes())?;
                Ok(Reply::Return(result))
            }
        }
    }

    fn control_descriptor(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [descriptor, command, argument, ..] = call.arguments;
        let offset = match command as i32 {
            command if HARMLESS_COMMANDS.contains(&command) || HINT_COMMANDS.contains(&command) => {
                return Ok(Reply::Allow);
            }
            F_SETOWN if argument as i32 >= 0 => {
                let owner = self.own_real_id(argument)?;
                self.descriptor_owners.insert(Pid::from_raw(owner as i32));
                return (self.run_with(call, &[descriptor, command, owner])).map(Reply::Return);
            }
            F_GETOWN => {
                let owner = self.run_with(call, &[])?;
                return Ok(Reply::Return(self.shown_id(owner as i32).into()));
            }
            F_GETOWN_EX => OWNER_OFFSET,
            F_GETLK | F_OFD_GETLK => LOCK_HOLDER_OFFSET,
            command => return self.unsimulated(&format!("the command {command} of `fcntl`")),
        };
        let result = self.run_with(call, &[])?;
        if result == 0 {
            self.show_id_at(call.process, argument.wrapping_add(offset))?;
        }
        Ok(Reply::Return(result))
    }
}
