#!/usr/bin/env python3
"""Small socket programs, for `table.py`."""

import os
import select
import socket
import struct
import tempfile
import threading
import time
from pathlib import Path

from table import attempt, compared, main

HERE = ("127.0.0.1", 0)
TCP = socket.IPPROTO_TCP


def settle() -> None:
    """Lets the kernel deliver what is on its way."""
    time.sleep(0.02)


def pair() -> tuple[socket.socket, socket.socket]:
    """Returns the client's and the server's end of a connection."""
    with socket.create_server(HERE) as listener:
        return socket.create_connection(listener.getsockname()), listener.accept()[0]


def bound() -> socket.socket:
    """Returns a socket with a port, at which it does not listen yet."""
    server = socket.socket()
    server.bind(HERE)
    return server


def nonblocking(address: tuple[str, int]) -> socket.socket:
    """Begins to connect."""
    client = socket.socket()
    client.setblocking(False)
    client.connect_ex(address)
    return client


@compared
def connect_after_a_refusal() -> object:
    """The same socket may try again."""
    server, client = bound(), socket.socket()
    refusals = [attempt(client.connect, server.getsockname()) for _ in range(2)]
    unconnected = attempt(client.recv, 1)
    server.listen()
    client.connect(server.getsockname())
    server.accept()[0].send(b"hi")
    return refusals, unconnected, client.recv(9)


@compared
def connect_once_complete() -> object:
    """The first call after a non-blocking one reports its success."""
    listener = socket.create_server(HERE)
    client = nonblocking(listener.getsockname())
    settle()
    return [client.connect_ex(listener.getsockname()) for _ in range(2)]


@compared
def large_backlog() -> object:
    """All of these connections wait."""
    listener = socket.create_server(HERE, backlog=512)
    clients = [socket.socket() for _ in range(200)]
    return {attempt(client.connect, listener.getsockname()) for client in clients}


@compared
def small_backlog() -> object:
    """Two connect, and the others cannot send yet."""
    listener = socket.create_server(HERE, backlog=1)
    clients = [nonblocking(listener.getsockname()) for _ in range(6)]
    settle()
    return len(select.select([], clients, [], 0)[1]), attempt(clients[5].send, b"x")


@compared
def no_connection() -> object:
    """A new socket can do nothing."""
    new = socket.socket()
    return attempt(new.recv, 1), attempt(new.send, b"x"), attempt(new.shutdown, socket.SHUT_WR)


@compared
def reply_after_shutting_down_reads() -> object:
    """Bytes that arrive later do not reset the connection."""
    client, server = pair()
    server.shutdown(socket.SHUT_RD)
    client.send(b"more")
    settle()
    return attempt(server.send, b"bye"), attempt(client.recv, 9)


@compared
def wait_for_all() -> object:
    """The read ends when it is full, or at the end of the stream."""
    client, server = pair()
    client.send(b"head")
    threading.Timer(0.02, client.send, [b"tail, and"]).start()
    whole = server.recv(8, socket.MSG_WAITALL)
    threading.Timer(0.02, client.close).start()
    return whole, server.recvmsg(99, 0, socket.MSG_WAITALL)


@compared
def send_a_file() -> object:
    """One call sends more than fits into the buffers, and fails after a reset."""
    client, server = pair()
    data, received = bytes(range(256)) * 4096, []
    reader = threading.Timer(
        0.02, lambda: received.append(server.recv(len(data) - 1, socket.MSG_WAITALL))
    )
    with tempfile.NamedTemporaryFile() as file:
        Path(file.name).write_bytes(data)
        reader.start()
        sent = os.sendfile(client.fileno(), file.fileno(), 1, len(data))
        reader.join()
        server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        server.close()
        settle()
        return (
            sent,
            received == [data[1:]],
            attempt(os.sendfile, client.fileno(), file.fileno(), 0, 1),
        )


@compared
def addresses_in_transfers() -> object:
    """TCP ignores the address of a write, and gives a read none."""
    client, server = pair()
    sent = client.sendto(b"a", ("127.0.0.1", 9)), client.sendmsg([b"b"], [], 0, ("127.0.0.1", 9))
    return sent, server.recvfrom(1), server.recvmsg(1)


@compared
def tuning_options() -> object:
    """These change nothing that a program can see here."""
    new = socket.socket()
    options = [
        (TCP, socket.TCP_FASTOPEN),
        (TCP, socket.TCP_LINGER2),
        (TCP, socket.TCP_WINDOW_CLAMP),
    ]
    options += [(socket.SOL_IP, 24), (socket.SOL_SOCKET, socket.SO_RCVLOWAT)]
    results = [attempt(new.setsockopt, level, name, 1) for level, name in options]
    states = [end.getsockopt(TCP, socket.TCP_INFO, 104)[0] for end in (new, *pair())]
    return results, attempt(new.setsockopt, TCP, socket.TCP_CONGESTION, b"reno"), states


@compared
def invalid_options() -> object:
    """A value can be too short, or out of its range."""
    new = socket.socket()
    return [
        attempt(new.setsockopt, TCP, socket.TCP_NODELAY, b"\1"),
        attempt(new.setsockopt, TCP, socket.TCP_KEEPIDLE, 0),
        attempt(new.setsockopt, TCP, socket.TCP_KEEPCNT, 128),
        attempt(new.setsockopt, socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 10**6)),
    ]


@compared
def timeout_of_a_unix_socket() -> object:
    """It works as for TCP."""
    one, other = socket.socketpair()
    one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
    return attempt(one.recv, 1), other.send(b"x"), one.recv(1)


@compared
def port_in_time_wait() -> object:
    """The server has closed a connection first."""
    listener = bound()
    listener.listen()
    address = listener.getsockname()
    with listener, socket.create_connection(address):
        listener.accept()[0].close()
        settle()
    settle()
    return attempt(socket.socket().bind, address)


@compared
def port_of_a_listener_that_was_shut_down() -> object:
    """Another listener can have it."""
    first = socket.create_server(HERE)
    address = first.getsockname()
    first.shutdown(socket.SHUT_RDWR)
    return socket.create_server(address).getsockname() == address


@compared
def second_loopback_address() -> object:
    """The whole network 127 is local."""
    listener = socket.create_server(("127.0.0.2", 0))
    return socket.create_connection(listener.getsockname()).getsockname()[0]


def urgent_data() -> object:
    """Sends a byte out of band."""
    return pair()[0].send(b"!", socket.MSG_OOB)


def discarding_read() -> object:
    """Skips bytes."""
    return pair()[0].recv(1, socket.MSG_TRUNC | socket.MSG_DONTWAIT)


def low_water_mark() -> None:
    """Makes a socket ready only from two bytes on."""
    socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 2)


def unknown_option() -> None:
    """Asks for a connection's buffers to be frozen."""
    socket.socket().setsockopt(TCP, 19, 1)


def read_after_closing_for_reading() -> object:
    """Linux still delivers such bytes."""
    client, server = pair()
    client.shutdown(socket.SHUT_RD)
    server.send(b"x")
    settle()
    return client.recv(1)


def nonblocking_connect_after_a_refusal() -> object:
    """The first call reports the refusal, and the second begins again."""
    server = bound()
    client = nonblocking(server.getsockname())
    settle()
    return [client.connect_ex(server.getsockname()) for _ in range(2)]


if __name__ == "__main__":
    main(globals())
