//! The system calls that reach the kernel untouched, and those that the simulated kernel lacks.
//!
//! A call that is neither here, [conditional](super::conditional) nor simulated makes the run undecided.

use nix::libc::*;

/// The calls that concern only the node's own processes, and whose results the seed determines. If one
/// blocks, the watchdog reports it.
#[rustfmt::skip]
pub(super) const HARMLESS: &[i64] = &[
    // Memory. A crash test traps the calls that map or sync a file.
    SYS_brk, SYS_mmap, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_msync, SYS_mincore,
    SYS_mlock, SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall, SYS_membarrier, SYS_memfd_create,
    // Descriptors.
    SYS_close, SYS_close_range, SYS_dup, SYS_dup2, SYS_dup3, SYS_flock, SYS_pipe, SYS_pipe2,
    SYS_tee, SYS_socketpair, SYS_eventfd, SYS_eventfd2, SYS_timerfd_create,
    SYS_epoll_create, SYS_epoll_create1, SYS_epoll_ctl,
    SYS_inotify_init, SYS_inotify_init1, SYS_inotify_add_watch, SYS_inotify_rm_watch,
    // Files. None of these changes a file's bytes, or makes them durable.
    SYS_lseek, SYS_pread64, SYS_preadv, SYS_preadv2, SYS_readahead, SYS_fadvise64, SYS_sync_file_range,
    SYS_getcwd, SYS_fchdir, SYS_statfs, SYS_fstatfs, SYS_umask, SYS_fchmod, SYS_mknod, SYS_mknodat,
    SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat, SYS_io_setup, SYS_io_destroy,
    // Processes and threads, which the tracer follows.
    SYS_fork, SYS_vfork, SYS_execve, SYS_execveat, SYS_exit_group,
    SYS_arch_prctl, SYS_seccomp, SYS_personality, SYS_set_tid_address, SYS_set_robust_list,
    SYS_getrlimit, SYS_setrlimit, SYS_sched_get_priority_max, SYS_sched_get_priority_min,
    // Signals.
    SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack,
    SYS_restart_syscall,
    // The user.
    SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid, SYS_getresuid, SYS_getresgid, SYS_getgroups,
    SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid, SYS_setresuid, SYS_setresgid, SYS_setgroups,
    SYS_setfsuid, SYS_setfsgid,
];

/// The last call of Linux 5.10, which the node seems to run. Later ones do not exist, unless they are
/// simulated.
pub(super) const LAST_CALL: i64 = SYS_process_madvise;

/// The calls that many real kernels and containers lack too, so that programs do without them.
#[rustfmt::skip]
pub(super) const ABSENT: &[i64] = &[
    SYS_get_mempolicy, SYS_set_mempolicy, SYS_mbind, SYS_move_pages, SYS_migrate_pages,
    SYS_pkey_alloc, SYS_pkey_free, SYS_pkey_mprotect, SYS_userfaultfd, SYS_process_madvise,
    SYS_perf_event_open, SYS_bpf, SYS_add_key, SYS_request_key, SYS_keyctl,
    SYS_openat2, SYS_clone3, SYS_name_to_handle_at, IO_PGETEVENTS,
];

const IO_PGETEVENTS: i64 = 333;

/// The calls for extended attributes, which the node's file system does not support.
#[rustfmt::skip]
pub(super) const ATTRIBUTE_CALLS: &[i64] = &[
    SYS_getxattr, SYS_lgetxattr, SYS_fgetxattr, SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr,
    SYS_listxattr, SYS_llistxattr, SYS_flistxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr,
];
