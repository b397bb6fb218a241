"""The interface that each module in systems/ implements."""

import asyncio
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from pathlib import Path

from connection import UNKNOWN_OUTCOME, Connection, Refused
from experiment import Experiment, Session
from network import Network
from ports import Port, Ports
from processes import Processes


class Cluster(ABC):
    """Three replicas, n1 to n3. Each advertises its proxy, and clients connect directly."""

    connection_type: type[Connection]
    # The text that a replica logs when it becomes the leader.
    promotion_text: str
    # The load starts at a random point in this period, so that faults fall between heartbeats.
    timer_period_s: float = 1

    def __init__(self, experiment: Experiment, folder: Path) -> None:
        self.experiment = experiment
        self.config = experiment.config
        self.folder = folder
        self.ports = Ports()
        self.processes = Processes(folder)
        self.network = Network(experiment, self.processes)

    @abstractmethod
    async def start(self) -> None:
        """Starts all servers, and waits until n1 leads and the others follow."""

    @abstractmethod
    async def start_replica(self, site: int) -> None:
        """Starts or restarts one replica, without waiting for it."""

    @abstractmethod
    def log_time(self, line: str) -> float:
        """Returns the Unix time of a line in a replica's log."""

    async def route(self, session: Session, site: int) -> int:
        """Returns the site to connect to, given the one that the client would try."""
        return site

    async def conflict_count(self) -> int | None:
        """Returns the number of values that conflicts hide, if the system keeps such values."""
        return None

    def connect(self, site: int) -> Connection:
        """Returns a new connection to a replica."""
        return self.connection_type(self.ports.number(Port.CLIENT, site))

    async def open_proxy(self, name: str, site: int, target: Port) -> None:
        """Makes a server's port reachable from other sites."""
        proxy = Port.MONITOR_PROXY if target == Port.MONITOR else Port.PROXY
        port, server_port = self.ports.number(proxy, site), self.ports.number(target, site)
        await self.network.open_proxy(name, site, port, server_port)

    async def wait_for_reply(self, site: int, *request: object) -> None:
        """Waits until a server answers a request."""
        await wait_until(f"n{site} answers", lambda: self.connect(site).call_once(*request))

    def promotion_times(self) -> list[float]:
        """Returns the Unix times at which a replica became the leader, in order."""
        return sorted(
            self.log_time(line)
            for log in self.folder.glob("n?.log")
            for line in log.read_text(errors="replace").splitlines()
            if self.promotion_text in line
        )

    def close(self) -> None:
        """Ends all processes and releases the ports."""
        self.processes.close()
        self.network.close()
        self.ports.close()


async def wait_until(
    description: str, condition: Callable[[], Awaitable[object]], timeout_s: float = 60
) -> None:
    """Polls a condition, ignoring servers' errors. Raises TimeoutError if it stays false."""
    deadline, detail = time.monotonic() + timeout_s, ""
    while time.monotonic() < deadline:
        try:
            async with asyncio.timeout(5):
                if await condition():
                    return
        except (Refused, *UNKNOWN_OUTCOME) as error:
            detail = f" (last error: {error!r})"
        await asyncio.sleep(0.15)
    raise TimeoutError(f"gave up waiting until {description}{detail}")
