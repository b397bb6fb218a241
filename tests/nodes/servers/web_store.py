#!/usr/bin/env python3
"""A key-value store over HTTP, for tests. Node n0 has the data, and the others redirect to it."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

ADDRESS = os.environ["SEEDBED_ADDRESS"]
LEADER = os.environ["SEEDBED_ADDRESSES"].split(",")[0]
AT_FOLLOWER = int(os.environ.get("AT_FOLLOWER", "307"))


class Handler(BaseHTTPRequestHandler):
    """Keeps each key in a file."""

    def answer(self, status: int, body: bytes = b"", location: str = "") -> None:
        """Sends a response whose end is that of the connection."""
        self.send_response(status)
        self.send_header("Location", location or f"http://{LEADER}:8000{self.path}")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        """Reads a key."""
        if ADDRESS != LEADER:
            self.answer(AT_FOLLOWER)
        elif self.path == "/leads":
            self.answer(200)
        elif self.path.startswith("/old/"):
            self.answer(307, location=".." + self.path.removeprefix("/old"))
        elif self.path == "/all":
            values = {file.name: file.read_text() for file in Path().glob("[0-9]*")}
            self.answer(200, json.dumps(values).encode())
        elif not os.path.exists("." + self.path):
            self.answer(404)
        else:
            with open("." + self.path, "rb") as file:
                self.answer(200, file.read())

    def do_PUT(self) -> None:
        """Writes a key, unless the store is told to forget."""
        value = self.rfile.read(int(self.headers["Content-Length"]))
        if ADDRESS == LEADER and "forget" not in sys.argv:
            with open("." + self.path, "wb") as file:
                file.write(value)
            if "two-copies" in sys.argv:
                Path("copy" + self.path[1:]).write_bytes(value)
            if "sync-folder" in sys.argv:  # The file's name then survives, but not its contents.
                folder = os.open(".", os.O_RDONLY)
                os.fsync(folder)
                os.close(folder)
        self.answer(200 if ADDRESS == LEADER else AT_FOLLOWER)


if "two-copies" in sys.argv:  # A crash during a write leaves the copies different.
    for path in Path().glob("[0-9]*"):
        assert path.read_bytes() == Path(f"copy{path}").read_bytes()
HTTPServer((ADDRESS, 8000), Handler).serve_forever()
