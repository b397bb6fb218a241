#!/usr/bin/env python3
"""The correct Raft node, with the same election timeouts under every interpreter."""

import random

from raft import Raft


class Seeded(Raft):
    def start(self) -> None:
        # Python's own seed depends on how many random bytes were drawn while it started.
        random.seed(self.id)
        super().start()


if __name__ == "__main__":
    Seeded().run()
