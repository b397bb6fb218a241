#!/usr/bin/env python3
"""Raft with a journal that survives power cuts. The rest is `raft.py`."""

import json
import os
import zlib

from raft import Raft


def with_checksum(payload: bytes) -> bytes:
    return b"%08x %s\n" % (zlib.crc32(payload), payload)


class DurableRaft(Raft):
    def recover(self) -> None:
        self.file = open("raft.log", "a+b")  # noqa: SIM115
        self.file.seek(0)
        length = 0
        for line in self.file:
            # Only the last record can be torn, and no message depended on it.
            if line != with_checksum(line[9:-1]):
                break
            self.term, self.voted_for, index, entries = json.loads(line[9:])
            self.entries[index:] = entries
            length += len(line)
        self.file.truncate(length)
        # After a kill, the last record may be readable although it is not durable.
        os.fsync(self.file.fileno())
        # The file's name is a part of its folder.
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def save(self, first_changed: int | None = None) -> None:
        index = first_changed or len(self.entries)
        record = [self.term, self.voted_for, index, self.entries[index:]]
        self.file.write(with_checksum(json.dumps(record).encode()))
        self.file.flush()
        os.fdatasync(self.file.fileno())


if __name__ == "__main__":
    DurableRaft().run()
