"""CouchDB, as one cluster or as three databases that replicate to each other.

Erlang's nodes find each other through a port mapper. The recorder runs its own, which listens on
127.0.0.1 and answers with the ports of the proxies.
"""

import asyncio
import base64
import json
import shutil
import struct
from contextlib import closing, suppress
from functools import partial
from itertools import permutations
from pathlib import Path
from typing import Any
from urllib.parse import quote

from cluster import Cluster, wait_until
from connection import Connection, Refused, ServerError
from experiment import SITES, Session
from ports import HOST, Port

# The password of the recording's own servers, which refuse to start without one.
PASSWORD = "recorder"
AUTHORIZATION = "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode()


class CouchDbConnection(Connection):
    """A client that extends the winning revision. It takes the answer 202 as a success."""

    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.revisions: dict[str, str] = {}

    async def call(self, method: str, path: str, body: object = None) -> Any:
        status, reply = await self.http(
            f"{method} {path}",
            "" if body is None else json.dumps(body),
            f"Authorization: {AUTHORIZATION}",
            "Content-Type: application/json",
        )
        if status == 409:
            raise Refused("conflict")
        if status >= 400 and (status != 404 or method != "GET"):
            raise ServerError(reply.decode())
        return json.loads(reply)

    async def read(self, key: str, session: Session) -> str | None:
        document = await self.call("GET", f"/db/{quote(key)}?r={session.r}")
        value: str | None = document.get("value")
        return value

    async def write(self, key: str, value: str, session: Session) -> None:
        await self.update(key, {"value": value}, session)

    async def delete(self, key: str, session: Session) -> None:
        await self.update(key, {"_deleted": True}, session)

    async def update(self, key: str, document: dict[str, object], session: Session) -> None:
        """Stores a new revision. Only a key that other sessions share is read first."""
        revision = self.revisions.get(key)
        if session.keys:
            revision = (await self.call("GET", f"/db/{quote(key)}")).get("_rev")
        if revision:
            document["_rev"] = revision
        quorum = "" if session.w == "majority" else f"?w={session.w}"
        self.revisions[key] = (await self.call("PUT", f"/db/{quote(key)}{quorum}", document))["rev"]

    async def documents(self) -> list[Any]:
        """Returns the documents of this node's own copy, which has one shard."""
        names = await self.call("GET", "/_node/_local/_all_dbs")
        shard = next(name for name in names if "/db." in name)
        query = "_all_docs?include_docs=true&conflicts=true"
        listing = await self.call("GET", f"/_node/_local/{quote(shard, safe='')}/{query}")
        return [row["doc"] for row in listing["rows"]]

    async def contents(self) -> dict[str, str]:
        return {document["_id"]: document["value"] for document in await self.documents()}


class CouchDb(Cluster):
    """A cluster of three nodes. The experiment's settings are `n` and `net_ticktime`."""

    connection_type = CouchDbConnection
    promotion_text = "no node ever leads"

    async def start(self) -> None:
        await self.start_nodes()
        for site in SITES[1:]:
            node = f"/_node/_local/_nodes/n{site}@{HOST}"
            await self.connect(1).call_once("PUT", node, {})
        for site in SITES:
            await wait_until(f"n{site} knows all nodes", partial(self.is_joined, site))
        await self.connect(1).call_once("PUT", f"/db?q=1&n={self.config.get('n', 3)}")
        for site in SITES:
            await wait_until(f"n{site} has its copy", partial(self.has_copy, site))

    async def start_nodes(self) -> None:
        """Starts the port mapper and all nodes, and waits until they answer."""

        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self.network.relays.append(asyncio.create_task(self.map_port(reader, writer)))

        port = self.ports.number(Port.MONITOR, 1)
        self.network.listeners["mapper"] = await asyncio.start_server(accept, HOST, port)
        for site in SITES:
            await self.start_replica(site)
        for site in SITES:
            await self.wait_for_reply(site, "GET", "/_membership")

    async def start_replica(self, site: int) -> None:
        program = shutil.which("couchdb")
        if not program:
            raise FileNotFoundError("couchdb is not on the path")
        defaults = Path(program).resolve().parent.parent / "etc/default.ini"
        name, number = f"n{site}", self.ports.number
        (self.folder / f"{name}.ini").write_text(
            f"[couchdb]\nuuid = {name}\ndatabase_dir = {self.folder / name}\n"
            f"view_index_dir = {self.folder / name}\n[smoosh]\nstate_dir = {self.folder / name}\n"
            f"[chttpd]\nbind_address = {HOST}\nport = {number(Port.CLIENT, site)}\n"
            f"[admins]\nadmin = {PASSWORD}\n[log]\nlevel = warning\n"
        )
        (self.folder / f"{name}.args").write_text(
            f"-name {name}@{HOST}\n-setcookie {PASSWORD}\n"
            f"-start_epmd false\n-epmd_port {number(Port.MONITOR, 1)}\n"
            "-kernel inet_dist_use_interface {127,0,0,1}\n"
            f"-kernel inet_dist_listen_min {number(Port.PEER, site)}\n"
            f"-kernel inet_dist_listen_max {number(Port.PEER, site)}\n"
            f"-kernel net_ticktime {self.config.get('net_ticktime', 60)}\n"
            "-kernel prevent_overlapping_partitions false\n-kernel error_logger silent\n"
            # Schedulers that spin would take the processors from the other nodes.
            "+Bd -noinput +sbwt none +sbwtdcpu none +sbwtdio none\n"
        )
        await self.open_proxy(name, site, self.proxied_port())
        variables = [
            f"COUCHDB_ARGS_FILE={self.folder / name}.args",
            f"COUCHDB_INI_FILES={defaults} {self.folder / name}.ini",
        ]
        self.processes.start(name, site, ["env", *variables, program])

    def proxied_port(self) -> Port:
        """Returns the port at which the nodes reach each other."""
        return Port.PEER

    async def map_port(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Serves one request of Erlang's port mapper protocol: a registration or a lookup."""
        with closing(writer), suppress(OSError, EOFError):
            (size,) = struct.unpack(">H", await reader.readexactly(2))
            request = await reader.readexactly(size)
            if request.startswith(b"x"):
                writer.write(struct.pack(">cBI", b"v", 0, 7))
                await reader.read()
            elif request.startswith(b"zn"):  # Nodes also look for a search server, in vain.
                name = request[1:]
                port = self.ports.number(Port.PROXY, int(name[1:]))
                head = struct.pack(">cBHBBHHH", b"w", 0, port, 77, 0, 6, 5, len(name))
                writer.write(head + name + bytes(2))

    async def is_joined(self, site: int) -> bool:
        """Returns whether a node is connected to all members."""
        membership = await self.connect(site).call_once("GET", "/_membership")
        return len(membership["all_nodes"]) == len(membership["cluster_nodes"]) == len(SITES)

    async def has_copy(self, site: int) -> bool:
        """Returns whether a node has its shard of the database."""
        names = await self.connect(site).call_once("GET", "/_node/_local/_all_dbs")
        return any("/db." in name for name in names)

    async def conflict_count(self) -> int | None:
        with closing(CouchDbConnection(self.ports.number(Port.CLIENT, 2))) as connection:
            return sum(len(each.get("_conflicts", [])) for each in await connection.documents())

    def log_time(self, line: str) -> float:
        raise ValueError("CouchDB promotes no node")


class CouchDbReplication(CouchDb):
    """Three single nodes, each of which continuously pulls the changes of the others."""

    async def start(self) -> None:
        await self.start_nodes()
        for site in SITES:
            await self.connect(site).call_once("PUT", "/db?q=1&n=1")
        for site, other in permutations(SITES, 2):
            job = {
                "source": self.endpoint(Port.PROXY, other),
                "target": self.endpoint(Port.CLIENT, site),
                "continuous": True,
            }
            await self.connect(site).call_once("POST", "/_replicate", job)
        for site in SITES:
            await wait_until(f"n{site} replicates", partial(self.replicates, site))

    def proxied_port(self) -> Port:
        return Port.CLIENT

    def endpoint(self, purpose: Port, site: int) -> dict[str, object]:
        """Describes a database to the replicator."""
        url = f"http://{self.ports.address(purpose, site)}/db"
        return {"url": url, "headers": {"Authorization": AUTHORIZATION}}

    async def replicates(self, site: int) -> bool:
        """Returns whether all of a node's replications have started."""
        tasks = await self.connect(site).call_once("GET", "/_active_tasks")
        return [task["type"] for task in tasks].count("replication") == len(SITES) - 1
