//! Access to a traced process: its memory, its file descriptors and its copy of the clock.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{IoSlice, IoSliceMut};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::FileExt;

use nix::errno::Errno;
use nix::libc::{self, user_regs_struct};
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;
use rustix::process::{PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use seedbed_ordered::{SortedMap, SortedSet};

use super::vdso;

/// The virtual clocks, in nanoseconds.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Clock {
    pub(super) now: u64,
    /// The calendar time minus `now`, modulo 2^64.
    pub(super) wall_offset: u64,
}

/// Words of a process's memory, by their addresses.
pub(super) type Words = SortedMap<u64, u32>;

pub(super) struct Process {
    /// The processes that this one has started, including those that have ended.
    pub(super) children: Vec<Pid>,
    /// Whether it has loaded a program, which has yet to make a trapped call.
    pub(super) has_new_image: bool,
    /// The descriptors that `signalfd` has returned to it or to its ancestors.
    pub(super) signal_files: SortedSet<i32>,
    /// The child of the node's first process from which it descends, or which it is.
    pub(super) command: Option<Pid>,
    /// The virtual time for which its threads have run.
    pub(super) cpu_nanos: u64,
    pid: Pid,
    /// The slower way to its memory, which also reaches pages that are read-only.
    memory: File,
    pidfd: OwnedFd,
    /// The address of the [`Clock`] that the process reads and advances through its vDSO.
    pub(super) clock_address: Option<u64>,
    /// The value at that address.
    clock: Clock,
}

impl Process {
    pub(super) fn open(pid: Pid) -> Result<Self, String> {
        let id = rustix::process::Pid::from_raw(pid.as_raw()).expect("a process ID is positive");
        let pidfd = pidfd_open(id, PidfdFlags::empty())
            .map_err(|error| format!("pidfd_open is not available ({error})"))?;
        Ok(Self {
            children: Vec::new(),
            has_new_image: false,
            signal_files: SortedSet::new(),
            command: None,
            cpu_nanos: 0,
            pid,
            memory: open_memory(pid)?,
            pidfd,
            clock_address: None,
            clock: Clock::default(),
        })
    }

    /// Returns a copy of one of the process's file descriptors.
    pub(super) fn file(&self, descriptor: i32) -> Result<OwnedFd, Errno> {
        pidfd_getfd(&self.pidfd, descriptor, PidfdGetfdFlags::empty())
            .map_err(|error| Errno::from_raw(error.raw_os_error()))
    }

    /// Lists the descriptors whose link in `/proc` is `kind`, such as `socket:[7]`.
    pub(super) fn descriptors_of(&self, kind: &str) -> Vec<i32> {
        let entries = fs::read_dir(format!("/proc/{}/fd", self.pid));
        let matching = |entry: fs::DirEntry| {
            let descriptor = entry.file_name().to_str()?.parse().ok()?;
            (entry.path().read_link().ok()?.as_os_str() == kind).then_some(descriptor)
        };
        Vec::from_iter(entries.into_iter().flatten().flatten().filter_map(matching))
    }

    pub(super) fn read(&self, address: u64, bytes: &mut [u8]) -> Result<(), Errno> {
        let remote = [place(address, bytes.len())];
        if process_vm_readv(self.pid, &mut [IoSliceMut::new(bytes)], &remote) == Ok(bytes.len()) {
            return Ok(());
        }
        (self.memory.read_exact_at(bytes, address)).map_err(|_| Errno::EFAULT)
    }

    pub(super) fn read_word(&self, address: u64) -> Result<u64, Errno> {
        let mut bytes = [0; 8];
        self.read(address, &mut bytes)?;
        Ok(u64::from_le_bytes(bytes))
    }

    pub(super) fn read_u32(&self, address: u64) -> Result<u32, Errno> {
        let mut bytes = [0; 4];
        self.read(address, &mut bytes)?;
        Ok(u32::from_le_bytes(bytes))
    }

    /// Reads several words at once. One that cannot be read is zero.
    pub(super) fn read_u32s(&self, addresses: &[u64]) -> Vec<u32> {
        let (mut words, remote) = (
            vec![[0; 4]; addresses.len()],
            Vec::from_iter(addresses.iter().map(|it| place(*it, 4))),
        );
        let local = &mut [IoSliceMut::new(words.as_flattened_mut())];
        if remote.is_empty() || process_vm_readv(self.pid, local, &remote) == Ok(4 * remote.len()) {
            return words.into_iter().map(u32::from_le_bytes).collect();
        }
        addresses
            .iter()
            .map(|it| self.read_u32(*it).unwrap_or(0))
            .collect()
    }

    /// Reads a string that ends with a zero byte, and is no longer than a path may be.
    pub(super) fn read_text(&self, address: u64) -> Option<OsString> {
        let mut bytes = vec![0; libc::PATH_MAX as usize];
        let count = self.memory.read_at(&mut bytes, address).ok()?;
        bytes.truncate(memchr::memchr(0, &bytes[..count])?);
        Some(OsString::from_vec(bytes))
    }

    /// Writes to memory, unless `address` is null, which callers pass for a result they do not
    /// want.
    pub(super) fn write(&self, address: u64, bytes: &[u8]) -> Result<(), Errno> {
        if address == 0
            || process_vm_writev(
                self.pid,
                &[IoSlice::new(bytes)],
                &[place(address, bytes.len())],
            ) == Ok(bytes.len())
        {
            return Ok(());
        }
        (self.memory.write_all_at(bytes, address)).map_err(|_| Errno::EFAULT)
    }

    pub(super) fn write_words(&self, address: u64, words: &[u64]) -> Result<(), Errno> {
        let mut bytes = Vec::with_capacity(words.len() * 8);
        for word in words {
            bytes.extend_from_slice(&word.to_le_bytes());
        }
        self.write(address, &bytes)
    }

    /// Updates the process's clock before one of its threads runs.
    pub(super) fn store_clock(&mut self, clock: Clock) {
        if let Some(address) = self.clock_address.filter(|_| self.clock != clock) {
            let _ = self.write_words(address, &[clock.now, clock.wall_offset]);
            self.clock = clock;
        }
    }

    /// Returns the time to which the process has advanced its clock. The same system call reads the
    /// `words` at some addresses, which are left out if any cannot be read.
    pub(super) fn load_clock(&mut self, addresses: &[u64], words: &mut Words) -> Option<u64> {
        let clock = self.clock_address?;
        let all = Vec::from_iter(
            [place(clock, 8)]
                .into_iter()
                .chain(addresses.iter().map(|it| place(*it, 4))),
        );
        let (mut now, mut values) = ([0; 8], vec![[0; 4]; addresses.len()]);
        let local = &mut [&mut now[..], values.as_flattened_mut()].map(IoSliceMut::new);
        self.clock.now = if process_vm_readv(self.pid, local, &all) == Ok(8 + 4 * addresses.len()) {
            words.extend(
                addresses
                    .iter()
                    .copied()
                    .zip(values.into_iter().map(u32::from_le_bytes)),
            );
            u64::from_le_bytes(now)
        } else {
            self.read_word(clock).ok()?
        };
        Some(self.clock.now)
    }

    /// Prepares a program that has just been loaded: seeds the bytes at `AT_RANDOM`, replaces the
    /// vDSO, and moves the arguments down the stack to make room for the clock.
    pub(super) fn prepare_image(
        &mut self,
        pid: Pid,
        registers: &mut user_regs_struct,
        random: [u64; 2],
    ) -> Option<()> {
        self.has_new_image = true;
        self.clock_address = None;
        self.clock = Clock::default();
        self.memory = open_memory(pid).ok()?;
        // The stack holds a count, the arguments, the environment and the auxiliary vector. Each of
        // the lists ends with zero.
        let mut stack = Vec::new();
        let word = |index: usize| self.read_word(registers.rsp + 8 * index as u64).ok();
        stack.push(word(0)?);
        for _ in 0..2 {
            loop {
                stack.push(word(stack.len())?);
                if stack.last() == Some(&0) {
                    break;
                }
            }
        }
        let mut vdso_index = None;
        loop {
            let (key, value) = (word(stack.len())?, word(stack.len() + 1)?);
            match key {
                libc::AT_RANDOM => self.write_words(value, &random).ok()?,
                libc::AT_SYSINFO_EHDR => vdso_index = Some(stack.len()),
                _ => {}
            }
            stack.extend([key, value]);
            if key == libc::AT_NULL {
                break;
            }
        }
        registers.rsp -= size_of::<Clock>() as u64;
        let clock_address = registers.rsp + 8 * stack.len() as u64;
        if let Some(index) = vdso_index {
            match self.write(stack[index + 1], &vdso::image(clock_address)) {
                Ok(()) => self.clock_address = Some(clock_address),
                // Without a vDSO, each reading of the clock is a trap.
                Err(_) => stack[index] = libc::AT_IGNORE,
            }
        }
        stack.extend([0, 0]);
        self.write_words(registers.rsp, &stack).ok()
    }
}

fn open_memory(pid: Pid) -> Result<File, String> {
    let path = format!("/proc/{pid}/mem");
    (File::options().read(true).write(true).open(path))
        .map_err(|error| format!("a traced process's memory cannot be opened ({error})"))
}

fn place(address: u64, len: usize) -> RemoteIoVec {
    RemoteIoVec {
        base: address as usize,
        len,
    }
}
