//! Hides what differs between two runs of a node: the IDs of its processes and the name of its folder.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc::*;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::calls::{Call, Reply};
use super::signals::InfoLayout;
use super::tracer::{ALIAS_MIN, Tracer};
use crate::Servers;

/// The calls whose first argument is a process, apart from those that signal or wait.
pub(super) const NAMING: &[i64] = &[SYS_pidfd_open, SYS_setpgid, SYS_getpgid, SYS_getsid];

/// The calls that return the user or the group of a process.
pub(super) const USER_CALLS: &[i64] = &[SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid];

/// The user and the group `nobody`. Programs look up its name, which nearly every system has.
pub(super) const NOBODY: u32 = 65_534;

impl Tracer {
    /// Returns the real ID for an alias, or for the negated alias of a group's leader. Any other
    /// number stays as it is.
    pub(super) fn real_id(&self, id: u64) -> u64 {
        let alias = (id as i32).wrapping_abs();
        let threads = self.threads.iter().map(|it| (it.id, it.alias));
        let children = self.child_aliases.iter().map(|(id, alias)| (*id, *alias));
        let real = threads.chain(children).find(|it| it.1 == alias);
        real.map_or(id, |it| {
            (i64::from(it.0.as_raw()) * i64::from((id as i32).signum())) as u64
        })
    }

    /// Returns whether an ID or an alias names one of the node's threads, processes or groups.
    pub(super) fn is_own(&self, id: i32) -> bool {
        let real = Pid::from_raw(self.real_id(id.unsigned_abs().into()) as i32);
        self.child_aliases.contains_key(&real) || self.threads.iter().any(|it| it.id == real)
    }

    /// Works like [`real_id`](Self::real_id), but finds no process outside the node. Zero stays.
    pub(super) fn own_real_id(&self, id: u64) -> Result<u64, Errno> {
        (id as i32 == 0 || self.is_own(id as i32))
            .then(|| self.real_id(id))
            .ok_or(Errno::ESRCH)
    }

    /// Returns the alias for a real ID, or zero for a process outside the node, as a container would.
    /// A number that is no ID stays as it is.
    pub(super) fn shown_id(&self, id: i32) -> i32 {
        let real = Pid::from_raw(id);
        let of_thread = self.threads.iter().find(|thread| thread.id == real);
        let alias = (of_thread.map(|thread| &thread.alias)).or(self.child_aliases.get(&real));
        let other = if (1..ALIAS_MIN).contains(&id) { 0 } else { id };
        alias.copied().unwrap_or(other)
    }

    /// Replaces the real ID that the kernel has written at an address, and returns the new one.
    pub(super) fn show_id_at(&self, process: Pid, address: u64) -> Result<i32, Errno> {
        let process = self.processes.get(&process).ok_or(Errno::ESRCH)?;
        let id = self.shown_id(process.read_u32(address)?.cast_signed());
        process.write(address, &id.to_le_bytes()).map(|()| id)
    }

    fn child_alias(&self, id: i64) -> i64 {
        let alias = self.child_aliases.get(&Pid::from_raw(id as i32));
        alias.map_or(id, |it| (*it).into())
    }

    pub(super) fn parent_alias(&mut self, call: &Call) -> i64 {
        let mut processes = self.processes.iter();
        let parent = processes.find(|it| it.1.children.contains(&call.process));
        (parent.map(|it| *it.0)).map_or(ALIAS_MIN.into(), |it| self.alias(it))
    }

    /// Lets a thread finish the call with which it has made a process, and gives it the alias.
    pub(super) fn return_from_fork(&mut self, thread: Pid, alias: i32) {
        if self.run_to_exit(thread).is_some_and(|it| it > 0)
            && let Ok(mut registers) = ptrace::getregs(thread)
        {
            registers.rax = alias as u64;
            let _ = ptrace::setregs(thread, registers);
        }
    }

    /// Runs a call that takes the ID of a process, and does not block.
    pub(super) fn run_with_real_ids(&mut self, call: &Call) -> Result<i64, Errno> {
        let [first, second, third, fourth, fifth, _] = call.arguments;
        let (real_first, real_second) = (self.real_id(first), self.real_id(second));
        if NAMING.contains(&call.number) {
            self.own_real_id(first)?;
        }
        let result = match call.number {
            SYS_setpgid => self.run_with(call, &[real_first, real_second])?,
            SYS_waitid => self.run_with(call, &[first, real_second])?,
            _ => self.run_with(call, &[real_first])?,
        };
        let (process, no_usage) = (self.process(call)?, [0; size_of::<rusage>()]);
        match call.number {
            SYS_wait4 if result > 0 => process.write(fourth, &no_usage)?,
            SYS_waitid if result == 0 && third != 0 => {
                self.hide_sender(call.process, third, InfoLayout::OF_HANDLERS)?;
                process.write(fifth, &no_usage)?;
            }
            SYS_pidfd_open => return Ok(result),
            // The first group and the first session seem to be those of the node's first process.
            SYS_getpgrp | SYS_getpgid | SYS_getsid
                if result > 0 && self.child_alias(result) == result =>
            {
                return Ok(self.alias(self.root));
            }
            _ => {}
        }
        Ok(self.child_alias(result))
    }

    /// Returns the argument that makes a call follow a link on the way to [`Servers::FOLDER`], if its
    /// path ends with one. Servers then take both links for folders, and never see the real path.
    pub(super) fn through_link(&self, call: &Call) -> Option<(usize, PathBuf)> {
        let (start, index) = match call.number {
            _ if !self.has_servers => return None,
            SYS_open | SYS_lstat | SYS_readlink => (AT_FDCWD, 0),
            SYS_openat | SYS_newfstatat | SYS_statx | SYS_readlinkat => {
                (call.arguments[0] as i32, 1)
            }
            _ => return None,
        };
        let given = PathBuf::from(self.process(call).ok()?.read_text(call.arguments[index])?);
        let links = [Path::new("/proc/self"), Path::new(Servers::FOLDER)];
        let link = (links.iter()).find(|link| link.file_name() == given.file_name())?;
        let is_link = given.as_path() == *link || {
            let folder = fs::read_link(format!("/proc/{}/fd/{start}", call.thread)).ok()?;
            let real = link
                .to_str()?
                .replace("/self/", &format!("/{}/", call.process));
            folder.join(&given) == Path::new(&real)
        };
        is_link.then(|| (index, given.join(".")))
    }

    /// Answers `getcwd` with a path that is the same in every run, if that works in this process.
    pub(super) fn working_folder(&self, call: &Call) -> Result<Reply, Errno> {
        let [address, room, ..] = call.arguments;
        let link = |path: &str| fs::read_link(path.replace("self", &call.thread.to_string())).ok();
        let folder = link(Servers::FOLDER).filter(|it| self.disk.contains(it));
        let rest = (link("/proc/self/cwd").zip(folder))
            .and_then(|(it, folder)| Some(it.strip_prefix(folder).ok()?.to_owned()));
        let Some(rest) = rest else {
            return Ok(Reply::Allow);
        };
        let path = Path::new(Servers::FOLDER).join(rest);
        let bytes = [path.components().as_path().as_os_str().as_bytes(), &[0]].concat();
        if bytes.len() as u64 > room {
            return Err(Errno::ERANGE);
        }
        self.process(call)?.write(address, &bytes)?;
        Ok(Reply::Return(bytes.len() as i64))
    }
}
