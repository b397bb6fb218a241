"""Runs an experiment's sessions and its fault, and keeps the history."""

import asyncio
import itertools
import signal
import time
from contextlib import closing
from dataclasses import dataclass

from cluster import Cluster
from connection import UNKNOWN_OUTCOME, Connection, Refused
from experiment import SITES, Fault, Session

CLIENT_TIMEOUT_S = 0.5


@dataclass(frozen=True)
class Operation:
    """A finished operation. The outcome is "ok", "fail", or "info" if it is unknown."""

    session: Session
    key: str
    value: str | None
    outcome: str
    site: int
    began_s: float
    ended_s: float


class Client:
    """Uses one replica until an operation fails, and then the next, unless it is pinned."""

    def __init__(self, cluster: Cluster, session: Session) -> None:
        self.cluster = cluster
        self.session = session
        self.site = session.node
        self.connection: Connection | None = None
        self.done = 0

    async def perform(self, key: str, value: str | None) -> str | None:
        """Performs the session's operation. Returns the value written or read."""
        async with asyncio.timeout(CLIENT_TIMEOUT_S):
            if not self.connection:
                self.site = await self.cluster.route(self.session, self.site)
                self.connection = self.cluster.connect(self.site)
            await self.cluster.network.wait_for_link(self.session.side, self.site)
            if self.session.f == "delete":
                await self.connection.delete(key, self.session)
                return None
            if value is None:
                return await self.connection.read(key, self.session)
            await self.connection.write(key, value, self.session)
            return value

    def close(self) -> None:
        """Drops the connection and chooses the replica for the next one."""
        if self.connection:
            self.connection.close()
        self.connection = None
        if not self.session.pinned:
            self.site = self.site % len(SITES) + 1


class Workload:
    """One run of the load. Times count from its creation."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.duration_s = cluster.experiment.duration_s
        self.began, self.began_unix = time.monotonic(), time.time()
        self.fault_s: float | None = None
        self.events: list[dict[str, object]] = []
        self.operations: list[Operation] = []
        self.process_ids, self.value_ids = itertools.count(), itertools.count(1)

    async def run(self) -> None:
        """Runs the sessions and the fault together."""
        jobs = [self.run_session(session) for session in self.cluster.experiment.sessions]
        if fault := self.cluster.experiment.fault:
            jobs.append(self.inject(fault))
        await asyncio.gather(*jobs)

    async def run_session(self, session: Session) -> None:
        """Alternates between one operation and the think time."""
        process = next(self.process_ids)
        await asyncio.sleep(session.start_s)
        with closing(Client(self.cluster, session)) as client:
            while self.elapsed_s() < self.duration_s and client.done != session.count:
                operation = await self.run_operation(client, process)
                client.done += 1
                self.operations.append(operation)
                if operation.outcome != "ok":
                    client.close()
                if operation.outcome == "info":
                    # The operation may still be running, and a process runs one at a time.
                    process = next(self.process_ids)
                await asyncio.sleep(session.think_ms / 1000)

    async def run_operation(self, client: Client, process: int) -> Operation:
        """Performs one operation, and adds its start and its end to the history."""
        session = client.session
        value = f"v{next(self.value_ids)}" if session.f == "write" else None
        key = session.key + value if value and session.key.endswith("-") else session.key
        if session.keys:
            key = f"{session.key}{client.done % session.keys}"
        event = {"process": process, "session": session.name, "f": session.f, "key": key}
        began_s = self.add_event(type="invoke", value=value, **event)
        try:
            value = await client.perform(key, value)
            outcome, result = "ok", {"value": value, "node": f"n{client.site}"}
        except Refused as error:
            outcome, result = "fail", {"error": str(error)[:80]}
        except UNKNOWN_OUTCOME as error:
            outcome, result = "info", {"error": repr(error)[:80]}
        ended_s = self.add_event(type=outcome, **result, **event)
        return Operation(session, key, value, outcome, client.site, began_s, ended_s)

    async def inject(self, fault: Fault) -> None:
        """Starts the fault and, unless it is permanent, ends it."""
        name, network = f"n{fault.site}", self.cluster.network
        server = self.cluster.processes.servers[name]
        await asyncio.sleep(fault.at_s)
        self.fault_s = self.add_event(process="nemesis", type="info", f=f"start-{fault.kind}")
        match fault.kind:
            case "kill":
                server.send(signal.SIGKILL)
                network.close_proxy(name)
            case "stop":
                server.send(signal.SIGSTOP)
            case "isolate":
                network.isolate(fault.site)
            case _:
                raise ValueError(f"unknown fault {fault.kind!r}: use kill, stop or isolate")
        if fault.until_s is None:
            return
        await asyncio.sleep(fault.until_s - fault.at_s)
        self.add_event(process="nemesis", type="info", f=f"stop-{fault.kind}")
        match fault.kind:
            case "kill":
                await self.cluster.start_replica(fault.site)
            case "stop":
                server.send(signal.SIGCONT)
            case "isolate":
                network.heal()

    def add_event(self, **event: object) -> float:
        """Adds an event in the format that `seedbed check` reads, and returns its time."""
        time_s = self.elapsed_s()
        self.events.append({**event, "time": int(time_s * 1e9)})
        return time_s

    def elapsed_s(self) -> float:
        """Returns the time since the load began."""
        return time.monotonic() - self.began
