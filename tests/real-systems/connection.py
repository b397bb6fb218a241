"""The common part of the database clients. Unlike real drivers, they never retry."""

import asyncio
import re
from abc import ABC, abstractmethod
from contextlib import closing
from typing import Any

from experiment import Session
from ports import HOST


class Refused(Exception):
    """The operation certainly had no effect."""


class ServerError(Exception):
    """The server reported an error, but the operation may have taken effect."""


# OSError includes TimeoutError.
UNKNOWN_OUTCOME = (OSError, EOFError, ServerError)


class Connection(ABC):
    """A connection that opens on first use. Callers set the timeouts."""

    reader: asyncio.StreamReader

    def __init__(self, port: int) -> None:
        self.port = port
        self.writer: asyncio.StreamWriter | None = None

    @abstractmethod
    async def call(self, *request: Any, **options: Any) -> Any:
        """Sends a request in the system's protocol, and returns the decoded reply."""

    @abstractmethod
    async def read(self, key: str, session: Session) -> str | None:
        """Returns a key's value, or None if it has none."""

    @abstractmethod
    async def write(self, key: str, value: str, session: Session) -> None:
        """Sets a key, and waits for the acknowledgement."""

    async def delete(self, key: str, session: Session) -> None:
        """Removes a key, and waits for the acknowledgement."""
        raise NotImplementedError("this system's client cannot delete")

    @abstractmethod
    async def contents(self) -> dict[str, str]:
        """Returns this replica's own copy of the data."""

    async def handshake(self, writer: asyncio.StreamWriter) -> None:
        """Prepares a new connection, if the protocol requires it."""

    async def send(self, data: bytes) -> None:
        """Sends bytes, on a new connection if the server has closed the previous one."""
        if self.writer and self.reader.at_eof():
            self.close()
        if not self.writer:
            try:
                self.reader, self.writer = await asyncio.open_connection(HOST, self.port)
            except ConnectionRefusedError:
                raise Refused("connection refused") from None
            await self.handshake(self.writer)
        self.writer.write(data)

    async def http(self, line: str, body: str, *headers: str) -> tuple[int, bytes]:
        """Sends an HTTP request, whose `line` has a method and a path. Returns status and body."""
        lines = [f"{line} HTTP/1.1", f"Host: {HOST}", f"Content-Length: {len(body)}", *headers]
        await self.send("\r\n".join([*lines, "", body]).encode())
        head = (await self.reader.readuntil(b"\r\n\r\n")).decode().lower()
        if length := re.search(r"content-length: (\d+)", head):
            reply = await self.reader.readexactly(int(length[1]))
        else:
            reply = b""
            while chunk_size := int(await self.reader.readuntil(b"\n"), 16):
                reply += (await self.reader.readexactly(chunk_size + 2))[:-2]
            while (await self.reader.readline()).strip():
                pass  # Trailers follow the last chunk.
        return int(head.split()[1]), reply

    async def call_once(self, *request: Any) -> Any:
        """Makes one call and closes the connection."""
        with closing(self):
            return await self.call(*request)

    def close(self) -> None:
        """Closes the connection if it is open."""
        if self.writer:
            self.writer.close()
        self.writer = None
