#!/usr/bin/env python3
"""Small programs that use processes, timers and files, for `table.py`."""

import ctypes
import errno
import fcntl
import os
import resource
import select
import signal
import socket
import struct
import tempfile
import threading
import time
from collections.abc import Callable

from table import attempt, compared, main

LIBC = ctypes.CDLL(None, use_errno=True)
LIBC.shmat.restype = ctypes.c_void_p
LOCK = struct.Struct("hhqqi4x")


def checked(result: int) -> object:
    """Returns the result of a C function, or the name of its error."""
    return errno.errorcode[ctypes.get_errno()] if result == -1 else result


def child(work: Callable[[], object]) -> int:
    """Starts a process, and returns its ID."""
    if pid := os.fork():
        return pid
    work()
    os._exit(0)


@compared
def own_id_in_calls() -> object:
    """Calls that take a process ID know the caller's."""
    pid, (descriptor, _) = os.getpid(), os.pipe()
    fcntl.fcntl(descriptor, fcntl.F_SETOWN, pid)
    return [
        fcntl.fcntl(descriptor, fcntl.F_GETOWN) == pid,
        os.getpriority(os.PRIO_PROCESS, pid) == os.getpriority(os.PRIO_PROCESS, 0),
        resource.prlimit(pid, resource.RLIMIT_CORE) == resource.getrlimit(resource.RLIMIT_CORE),
        os.sched_getaffinity(pid) == os.sched_getaffinity(0),
    ]


@compared
def sender_of_a_signal() -> object:
    """A signal and the end of a child name the ID that `fork` returned."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    pid = child(lambda: os.kill(os.getppid(), signal.SIGUSR1))
    sender = signal.sigwaitinfo([signal.SIGUSR1]).si_pid
    ended = os.waitid(os.P_PID, pid, os.WEXITED)
    return sender == pid, ended is not None and ended.si_pid == pid


@compared
def owner_of_a_lock() -> object:
    """A child sees who holds a lock."""
    with tempfile.TemporaryFile() as file:
        fcntl.lockf(file, fcntl.LOCK_EX)

        def ask() -> None:
            found = fcntl.fcntl(file, fcntl.F_GETLK, LOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0))
            os._exit(LOCK.unpack(found)[4] == os.getppid())

        return os.waitpid(child(ask), 0)[1]


@compared
def credentials_of_a_peer() -> object:
    """Both ends of a pair belong to the caller."""
    one, _other = socket.socketpair()
    return one.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED) == os.getpid()


@compared
def robust_mutex_of_a_dead_thread() -> object:
    """A waiter learns that the owner has ended."""
    mutex, attributes = ctypes.create_string_buffer(64), ctypes.create_string_buffer(8)
    LIBC.pthread_mutexattr_setrobust(attributes, 1)
    LIBC.pthread_mutex_init(mutex, attributes)
    locked = threading.Event()

    def hold() -> None:
        LIBC.pthread_mutex_lock(mutex)
        locked.set()
        time.sleep(0.05)

    threading.Thread(target=hold).start()
    locked.wait()
    result = LIBC.pthread_mutex_lock(mutex)
    LIBC.pthread_mutex_unlock(mutex)
    return errno.errorcode[result]


@compared
def processor_time_during_sleep() -> object:
    """It stands still."""
    before = time.process_time(), time.thread_time()
    time.sleep(0.2)
    return time.process_time() - before[0] < 0.1, time.thread_time() - before[1] < 0.1


@compared
def other_clocks() -> object:
    """Atomic time is close to the calendar, and there is no clock 99."""
    is_close = abs(time.clock_gettime(time.CLOCK_TAI) - time.time()) < 60
    return is_close, attempt(time.clock_gettime, 99), attempt(time.clock_getres, 99)


@compared
def time_left_by_select() -> object:
    """The system call counts its timeout down."""
    timeout = (ctypes.c_long * 2)(0, 20_000)
    return LIBC.syscall(23, 0, None, None, None, timeout), list(timeout)


@compared
def timer_after_dup() -> object:
    """A timer lives as long as any of its descriptors."""
    first = LIBC.timerfd_create(time.CLOCK_MONOTONIC, 0)
    LIBC.timerfd_settime(first, 0, (ctypes.c_long * 4)(0, 0, 0, 20_000_000), None)
    second = os.dup(first)
    os.close(first)
    return bool(select.select([second], [], [], 2)[0]) and os.read(second, 8)


@compared
def inodes() -> object:
    """A file keeps its inode without a name, and the ends of a pipe share one."""
    descriptor, path = tempfile.mkstemp()
    before = os.fstat(descriptor).st_ino
    os.unlink(path)
    ends = [os.fstat(end).st_ino for end in os.pipe()]
    return os.fstat(descriptor).st_ino == before, ends[0] == ends[1]


@compared
def sync_of_a_closed_descriptor() -> object:
    """It is an error."""
    return attempt(os.fsync, 900), attempt(os.fdatasync, 900)


@compared
def shared_memory() -> object:
    """A segment has its first size, and a read-only attachment takes no writes."""
    key = 0x5EED0000 + os.getpid() % 0x10000
    segment = LIBC.shmget(key, 4096, 0o1600)
    larger = checked(LIBC.shmget(key, 8192, 0o600))
    address = LIBC.shmat(segment, None, 0o10000)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    status = os.waitpid(child(lambda: ctypes.memset(address, 1, 1)), 0)[1]
    LIBC.shmctl(segment, 0, None)
    return larger, os.WTERMSIG(status)


def stop() -> None:
    """Stops a child."""
    os.kill(child(signal.pause), signal.SIGSTOP)


def new_namespace() -> object:
    """Passes `clone` a flag that is not harmless."""
    return LIBC.syscall(56, 0x4000_0000, 0, 0, 0, 0)


def wait_for_the_calendar() -> None:
    """Fails if a deadline, two seconds ahead, passes before the clock has reached it."""
    due = int(time.time()) + 2
    LIBC.clock_nanosleep(time.CLOCK_REALTIME, 1, (ctypes.c_long * 2)(due, 0), None)
    assert due <= time.time() < due + 1


if __name__ == "__main__":
    main(globals())
