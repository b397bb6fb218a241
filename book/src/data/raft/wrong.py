#!/usr/bin/env python3
"""The node of raft_earlier_term.py, with the election timeouts of correct.py."""

from correct import Seeded
from raft_earlier_term import EarlierTerm


class SeededEarlierTerm(Seeded, EarlierTerm):
    pass


if __name__ == "__main__":
    SeededEarlierTerm().run()
