#!/usr/bin/env python3
"""An adapter that tests simulated TCP before it serves `echo`. With `serve`, it is the server."""

import contextlib
import ctypes
import errno
import hashlib
import json
import os
import select
import socket
import struct
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

ADDRESS = os.environ["SEEDBED_ADDRESS"]
PEER = next(it for it in os.environ["SEEDBED_ADDRESSES"].split(",") if it != ADDRESS)


def answer(connection: socket.socket) -> None:
    """Returns a hash of all that arrives. After `!`, it closes with bytes unread instead."""
    with connection, contextlib.suppress(ConnectionError):
        if connection.recv(1, socket.MSG_PEEK) != b"!":
            time.sleep(0.1)
            with connection.makefile("rb") as stream:
                connection.sendall(hashlib.sha256(stream.read()).digest())


@contextlib.contextmanager
def fails(number: int) -> Iterator[None]:
    """Expects an error with this number."""
    try:
        yield
    except OSError as error:
        assert error.errno == number, error
    else:
        raise AssertionError(f"expected {errno.errorcode[number]}")


def check() -> None:
    """Asserts what a real kernel would do."""
    with fails(errno.ECONNREFUSED):
        socket.create_connection((PEER, 7001))
    with fails(errno.ENETUNREACH):
        socket.create_connection(("127.77.0.99", 7000))
    with fails(errno.EADDRINUSE):
        socket.create_server(("", 7000))
    with fails(errno.EADDRNOTAVAIL):
        socket.create_server((PEER, 7002))
    time.sleep(1)

    with socket.socket() as slow:
        slow.setblocking(False)
        start = time.monotonic()
        assert slow.connect_ex((PEER, 7000)) == errno.EINPROGRESS
        select.select([], [slow], [])
        assert 0.02 <= time.monotonic() - start < 0.03
        assert (slow.getsockname()[0], slow.getpeername()) == (ADDRESS, (PEER, 7000))
        slow.setblocking(True)
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 1, 0))
        with fails(errno.EAGAIN):
            slow.recv(1)
        slow.sendall(b"!")
        with fails(errno.ECONNRESET):
            slow.recv(1)

    with socket.create_server(("", 7003)) as own:
        abrupt = socket.create_connection((ADDRESS, 7003))
        abrupt.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        accepted, _ = own.accept()
        abrupt.close()
        with accepted, fails(errno.ECONNRESET):
            accepted.recv(1)

    # An acknowledgement takes a round trip of 20 ms.
    for millis, outcome in ((15, fails(errno.ETIMEDOUT)), (25, contextlib.nullcontext())):
        with socket.create_connection((PEER, 7000)) as hasty, outcome:
            hasty.setsockopt(socket.SOL_TCP, socket.TCP_USER_TIMEOUT, millis)
            hasty.sendall(b"?")
            hasty.shutdown(socket.SHUT_WR)
            hasty.recv(1)

    # This is more than the buffers and the window hold, so the write must wait for the reader.
    data = os.urandom(1 << 20) * 2
    for address in (PEER, "127.0.0.1"):
        with socket.create_connection((address, 7000)) as bulk:
            start = time.monotonic()
            assert bulk.send(data) == len(data)
            assert time.monotonic() - start >= 0.1
            bulk.shutdown(socket.SHUT_WR)
            assert (bulk.recv(99), bulk.recv(99)) == (hashlib.sha256(data).digest(), b"")


def check_machine() -> None:
    """Asserts that the machine is the same in every run."""
    assert socket.if_nameindex() == [(1, "lo")]
    assert os.statvfs(".").f_bavail == os.statvfs(".").f_blocks
    for process in ("self", os.getpid()):
        fields = Path(f"/proc/{process}/stat").read_text().split()
        assert (int(fields[0]), len(fields)) == (os.getpid(), 52), fields
    with fails(errno.ENOENT):
        Path("/proc/self/smaps").read_text()
    # The C library has two ways to read the clock.
    before, value = time.time_ns() // 1000, (ctypes.c_long * 2)()
    ctypes.CDLL(None).gettimeofday(value, None)
    assert before < value[0] * 10**6 + value[1] < time.time_ns() // 1000


if "serve" in sys.argv:
    listener = socket.create_server(("", 7000))
    while True:
        threading.Thread(target=answer, args=[listener.accept()[0]]).start()

check()
check_machine()
for request in map(json.loads, sys.stdin):
    body = request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    reply |= {"echo": body["echo"]} if "echo" in body else {}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)
