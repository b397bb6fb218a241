//! Signals that a program reads from a descriptor. See signalfd(2).
//!
//! Such a descriptor is ready if the process that tests it has a signal pending, so the tracer's copy
//! never is. Testing an `epoll` that holds one even takes it off the list of ready files. The tracer
//! therefore looks at the pending signals first, and tests the files only if there are none.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::fs;

use nix::errno::Errno;
use nix::libc::*;

use super::calls::{Call, Reply};
use super::signals::InfoLayout;
use super::tracer::Tracer;

pub(super) const SIGNAL_FILE_CALLS: &[i64] = &[SYS_signalfd, SYS_signalfd4];

impl Tracer {
    pub(super) fn create_signal_file(&mut self, call: &Call) -> Result<Reply, Errno> {
        let result = self.run_with(call, &[])?;
        if result >= 0 {
            let process = self.processes.get_mut(&call.process).ok_or(Errno::ESRCH)?;
            process.signal_files.insert(result as i32);
        }
        Ok(Reply::Return(result))
    }

    /// Performs a read from such a descriptor, for which a signal is pending.
    pub(super) fn read_signals(&mut self, call: &Call) -> Result<Reply, Errno> {
        if call.number != SYS_read {
            return self.unsimulated("`readv` on a `signalfd`");
        }
        let result = self.run_with(call, &[])?;
        for offset in (0..result.max(0) as u64).step_by(size_of::<signalfd_siginfo>()) {
            let address = call.arguments[1] + offset;
            self.hide_sender(call.process, address, InfoLayout::OF_FILES)?;
        }
        Ok(Reply::Return(result))
    }

    /// Returns the signals that would make one of the files of a call ready.
    pub(super) fn signals_of_files(&self, call: &Call) -> u64 {
        let Some(process) = (self.process(call).ok()).filter(|it| !it.signal_files.is_empty())
        else {
            return 0;
        };
        let first = call.arguments[0] as i32;
        let mut awaited = match call.number {
            SYS_read | SYS_readv => vec![first],
            SYS_epoll_wait | SYS_epoll_pwait | SYS_epoll_pwait2 => {
                let entries = fields(call, first, "tfd:");
                entries.iter().flat_map(|entry| entry.parse()).collect()
            }
            SYS_poll | SYS_ppoll | SYS_select | SYS_pselect6 => {
                let polled = self.polled_descriptors(call).unwrap_or_default();
                polled.iter().map(|(descriptor, _)| *descriptor).collect()
            }
            _ => Vec::new(),
        };
        awaited.retain(|descriptor| process.signal_files.contains(descriptor));
        // A descriptor that has been closed and used for another file has no mask.
        let masks =
            (awaited.into_iter()).flat_map(|descriptor| fields(call, descriptor, "sigmask:"));
        masks.fold(0, |all, mask| {
            all | u64::from_str_radix(&mask, 16).unwrap_or(0)
        })
    }
}

/// Returns the first word after `name` in each line of the kernel's description of a descriptor.
fn fields(call: &Call, descriptor: i32, name: &str) -> Vec<String> {
    let path = format!("/proc/{}/fdinfo/{descriptor}", call.thread);
    let text = fs::read_to_string(path).unwrap_or_default();
    let field = |line: &str| {
        Some(
            line.strip_prefix(name)?
                .split_whitespace()
                .next()?
                .to_owned(),
        )
    };
    text.lines().filter_map(field).collect()
}
