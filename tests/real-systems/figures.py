"""Computes the figures of a run. README.md defines them."""

import math
import statistics
from itertools import pairwise

from experiment import Session
from workload import Operation, Workload


def compute_figures(workload: Workload, final: dict[str, str]) -> dict[str, float]:
    """Returns all figures. `final` has the keys that some replica holds at the end."""
    writes = [op for op in workload.operations if op.session.f == "write" and op.outcome == "ok"]
    figures: dict[str, float] = {}
    for session in workload.cluster.experiment.sessions:
        figures |= session_figures(workload, session, writes)
        if session.keys and session.f == "write":
            wins = sum(op.session == session and final.get(op.key) == op.value for op in writes)
            figures[f"{session.name}.wins_percent"] = 100 * wins / session.keys
    figures["acknowledged"] = len(writes)
    figures["lost"] = sum(write.key not in final for write in writes)
    if workload.fault_s is not None:
        began = workload.began_unix
        promotions = [time - began for time in workload.cluster.promotion_times() if time > began]
        figures["leaders_chosen"] = len(promotions)
        if promotions:
            figures["new_leader_after_s"] = promotions[0] - workload.fault_s
    return {name: round(value, 3) for name, value in figures.items()}


def session_figures(
    workload: Workload, session: Session, writes: list[Operation]
) -> dict[str, float]:
    """Returns one session's figures, given the acknowledged writes of all sessions."""
    name = session.name
    operations = [op for op in workload.operations if op.session == session]
    successes = [op for op in operations if op.outcome == "ok"]
    if not successes:
        raise ValueError(f"no operation of the session {name} succeeded")
    latency_s = statistics.median(op.ended_s - op.began_s for op in successes)
    figures = {f"{name}.p50_ms": latency_s * 1000}
    if session.f == "read":
        figures[f"{name}.stale_percent"] = 100 * count_stale(successes, writes) / len(successes)
    if workload.fault_s is not None and session.count is None:
        times = [op.ended_s for op in successes] + [workload.duration_s]
        figures[f"{name}.longest_gap_s"] = max(end - start for start, end in pairwise(times))
        figures[f"{name}.refused"] = sum(op.outcome == "fail" for op in operations)
        figures[f"{name}.unknown"] = sum(op.outcome == "info" for op in operations)
        if name == "minority":
            last_s = max((op.ended_s for op in successes if op.site == 1), default=0)
            figures["old_leader_acknowledged_for_s"] = max(0, last_s - workload.fault_s)
    return figures


def count_stale(reads: list[Operation], writes: list[Operation]) -> int:
    """Counts the reads of a value that was certainly overwritten before they began."""
    acknowledged_s = {write.value: write.ended_s for write in writes} | {None: -math.inf}
    return sum(
        any(
            acknowledged_s.get(read.value, math.inf) < write.began_s
            and write.ended_s < read.began_s
            for write in writes
        )
        for read in reads
    )
