#!/usr/bin/env python3
"""A g-set on one node, which saves its elements in the way that its argument names.

`safe`, `log`, `sqlite-EXTRA` and `wal-FULL` are correct. Each of the others has one mistake.
"""

import json
import os
import sqlite3
import sys
from pathlib import Path

WAY = sys.argv[1]
STATE = Path("state.json")


def sync_folder() -> None:
    folder = os.open(".", os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


class WholeFile:
    def load(self) -> list[int]:
        return list(json.loads(STATE.read_text() or "[]")) if STATE.exists() else []

    def save(self, elements: list[int]) -> None:
        target = STATE if WAY == "in-place" else Path("state.new")
        with target.open("w") as file:
            print(json.dumps(elements), file=file, flush=True)
            if WAY != "no-fsync":
                os.fsync(file.fileno())
        if target != STATE:
            target.replace(STATE)
        if WAY != "no-folder-fsync":
            sync_folder()


class Log:
    """Appends records that hold each element twice, so that a torn one can be recognized."""

    def load(self) -> list[int]:
        self.file = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_DSYNC)
        sync_folder()
        records = [line.split(b"=") for line in Path("log").read_bytes().splitlines()]
        return [int(it[0]) for it in records if it[0].isdigit() and it[1:] == [it[0] + b"."]]

    def save(self, elements: list[int]) -> None:
        os.write(self.file, f"\n{elements[-1]}={elements[-1]}.\n".encode())


class Database:
    def load(self) -> list[int]:
        mode, level = WAY.split("-")
        self.database = sqlite3.connect("state.db", isolation_level=None)
        self.database.execute(f"PRAGMA synchronous={level}")
        if mode == "wal":
            self.database.execute("PRAGMA journal_mode=WAL")
        self.database.execute("CREATE TABLE IF NOT EXISTS elements (element INTEGER)")
        return [row[0] for row in self.database.execute("SELECT element FROM elements")]

    def save(self, elements: list[int]) -> None:
        self.database.execute("INSERT INTO elements VALUES (?)", elements[-1:])


def main() -> None:
    is_database = WAY.startswith(("sqlite", "wal"))
    store = Database() if is_database else Log() if WAY == "log" else WholeFile()
    elements = store.load()
    for line in sys.stdin:
        request = json.loads(line)
        body = request["body"]
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        if body["type"] == "add":
            elements.append(body["element"])
            if WAY != "reply-first":
                store.save(elements)
        elif body["type"] == "read":
            reply["value"] = elements
        message = {"src": request["dest"], "dest": request["src"], "body": reply}
        print(json.dumps(message), flush=True)
        if body["type"] == "add" and WAY == "reply-first":
            store.save(elements)


if __name__ == "__main__":
    main()
