"""etcd. The experiment's settings are command-line flags."""

import base64
import json
from datetime import datetime
from typing import Any

from cluster import Cluster, wait_until
from connection import Connection, ServerError
from experiment import SITES, Session
from ports import Port


class EtcdConnection(Connection):
    """A client of etcd's JSON gateway."""

    async def call(self, path: str, request: dict[str, object]) -> Any:
        status, reply = await self.http(f"POST /v3/{path}", json.dumps(request))
        if status != 200:
            raise ServerError(reply.decode())
        return json.loads(reply)

    async def read(self, key: str, session: Session) -> str | None:
        return (await self.range(key=encode(key), serializable=session.serializable)).get(key)

    async def write(self, key: str, value: str, session: Session) -> None:
        await self.call("kv/put", {"key": encode(key), "value": encode(value)})

    async def contents(self) -> dict[str, str]:
        return await self.range(key=encode("\0"), range_end=encode("\0"), serializable=True)

    async def range(self, **request: object) -> dict[str, str]:
        """Returns the keys and values that a range request finds."""
        reply = await self.call("kv/range", request)
        return {decode(pair["key"]): decode(pair["value"]) for pair in reply.get("kvs", [])}


class Etcd(Cluster):
    """Three etcd members."""

    connection_type = EtcdConnection
    promotion_text = "became leader at term"

    async def start(self) -> None:
        for site in SITES:
            await self.start_replica(site)
        await wait_until("n1 leads", self.make_first_lead)

    async def start_replica(self, site: int) -> None:
        address = self.ports.address
        flags = {
            "name": f"n{site}",
            "logger": "zap",
            "listen-client-urls": f"http://{address(Port.CLIENT, site)}",
            "advertise-client-urls": f"http://{address(Port.CLIENT, site)}",
            "listen-peer-urls": f"http://{address(Port.PEER, site)}",
            "initial-advertise-peer-urls": f"http://{address(Port.PROXY, site)}",
            "initial-cluster": ",".join(f"n{n}=http://{address(Port.PROXY, n)}" for n in SITES),
            **self.config,
        }
        await self.open_proxy(f"n{site}", site, Port.PEER)
        command = ["etcd", *(f"--{name}={value}" for name, value in flags.items())]
        self.processes.start(f"n{site}", site, command)

    async def make_first_lead(self) -> bool:
        """Returns whether all members follow n1, and requests a transfer if not."""
        statuses = [await self.connect(site).call_once("maintenance/status", {}) for site in SITES]
        ids = [status["header"]["member_id"] for status in statuses]
        leaders = [status.get("leader") for status in statuses]
        if leaders[0] in ids[1:]:
            leader = self.connect(SITES[ids.index(leaders[0])])
            await leader.call_once("maintenance/transfer-leadership", {"targetID": ids[0]})
        return set(leaders) == {ids[0]}

    def log_time(self, line: str) -> float:
        return datetime.fromisoformat(json.loads(line)["ts"]).timestamp()


def encode(text: str) -> str:
    """Encodes a key or a value for the gateway."""
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    """Decodes a key or a value from the gateway."""
    return base64.b64decode(text).decode()
