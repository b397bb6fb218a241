#!/usr/bin/env python3
"""A key-value store over HTTP, for tests. Node n0 has the data, and the others redirect to it."""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

ADDRESS = os.environ["SEEDBED_ADDRESS"]
LEADER = os.environ["SEEDBED_ADDRESSES"].split(",")[0]


class Handler(BaseHTTPRequestHandler):
    """Keeps each key in a file."""

    def answer(self, status: int, body: bytes = b"") -> None:
        """Sends a response whose end is that of the connection."""
        self.send_response(status)
        self.send_header("Location", f"http://{LEADER}:8000{self.path}")
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        """Reads a key."""
        if ADDRESS != LEADER:
            self.answer(307)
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
            if "sync-folder" in sys.argv:  # The file's name then survives, but not its contents.
                folder = os.open(".", os.O_RDONLY)
                os.fsync(folder)
                os.close(folder)
        self.answer(200 if ADDRESS == LEADER else 307)


HTTPServer((ADDRESS, 8000), Handler).serve_forever()
