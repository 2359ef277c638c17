"""The surroundings of an on-sale: replicas, the payment provider, a replica set and searches."""

import asyncio
import os
import random
import signal
import tempfile
import time
import urllib.parse
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

from pymongo import AsyncMongoClient

from benchmarks.data.bulk_load import fill
from benchmarks.data.corpus import Corpus
from benchmarks.measuring import http_client, processes
from benchmarks.measuring.environment import Environment
from benchmarks.onsale.proxy import proxy
from client import eventually
from local import fetch
from local.components.databases import TRANSACTION_SECONDS
from servers import free_port
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from simulators.payments.rate_limit import LIVE_RATE

PROVIDER_SECONDS = 0.3
MEMBER_ROUND_TRIP_SECONDS = 0.002
MEMBERS = 3
CATALOGUE_SIZE = 200_000
SEARCHES_PER_SECOND = 5


@dataclass
class Replicas:
    """The running ticketing replicas. Both lists have the same order."""

    ports: list[int] = field(default_factory=list)
    pids: list[int] = field(default_factory=list)

    def kill_first(self) -> None:
        """Kill the oldest replica, which is the most likely to hold leases."""
        self.ports.pop(0)
        for pid in processes.tree(self.pids.pop(0)):
            os.kill(pid, signal.SIGKILL)


@asynccontextmanager
async def ticketing_replicas(
    env: Environment, count: int, **settings: str
) -> AsyncIterator[Replicas]:
    """Run replicas behind the port of the ticketing service, which the caller has stopped."""
    replicas = Replicas()
    async with AsyncExitStack() as stack:
        for _ in range(count):
            port, pid = await stack.enter_async_context(env.process("ticketing", 0, **settings))
            replicas.ports.append(port)
            replicas.pids.append(pid)
        await stack.enter_async_context(proxy(env.port("ticketing"), replicas.ports))
        yield replicas


@asynccontextmanager
async def distant_provider(env: Environment) -> AsyncIterator[int]:
    """Give the payment simulator the latency and the rate limit of Stripe in live mode.

    Yields:
        The simulator's port without the delay.
    """
    component = env.servers.supervisor.components["payments"]
    port = free_port()
    async with AsyncExitStack() as stack:
        await stack.enter_async_context(env.stopped("payments"))
        process = await asyncio.create_subprocess_exec(
            *component.command,
            *("--port", str(port), "--rate-limit", str(LIVE_RATE)),
            cwd=component.cwd,
            env={**os.environ, **component.environment},
        )
        stack.push_async_callback(processes.terminate, process)
        processes.pin(process.pid, processes.SERVER_CORE, processes.load_core())
        await http_client.until_open(port)
        delayed = proxy(env.port("payments"), [port], round_trip=PROVIDER_SECONDS)
        await stack.enter_async_context(delayed)
        yield port


@asynccontextmanager
async def distant_replica_set() -> AsyncIterator[str]:
    """Run a three-member replica set with a delay on every connection. Yield a database URL."""
    async with AsyncExitStack() as stack:
        hosts = [await stack.enter_async_context(_distant_member()) for _ in range(MEMBERS)]
        members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
        client: AsyncMongoClient[dict[str, Any]] = AsyncMongoClient(hosts[0], directConnection=True)
        stack.push_async_callback(client.close)
        await client.admin.command("replSetInitiate", {"_id": "distant", "members": members})

        async def has_elected() -> bool:
            status = await client.admin.command("replSetGetStatus")
            states = Counter(member["stateStr"] for member in status["members"])
            return states == {"PRIMARY": 1, "SECONDARY": MEMBERS - 1}

        await eventually(has_elected, seconds=60)
        yield f"mongodb://{','.join(hosts)}/ticketing?replicaSet=distant"


@asynccontextmanager
async def _distant_member() -> AsyncIterator[str]:
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="eventonight-member-") as folder:
        process = await asyncio.create_subprocess_exec(
            fetch.program("mongod"),
            *("--dbpath", folder, "--port", str(port), "--replSet", "distant", "--nounixsocket"),
            *("--wiredTigerCacheSizeGB", "0.25", "--oplogSize", "200"),
            *("--setParameter", f"transactionLifetimeLimitSeconds={TRANSACTION_SECONDS}"),
            stdout=asyncio.subprocess.DEVNULL,
        )
        try:
            processes.pin(process.pid, processes.SERVER_CORE, processes.load_core())
            await http_client.until_open(port)
            public_port = free_port()
            async with proxy(public_port, [port], round_trip=MEMBER_ROUND_TRIP_SECONDS):
                yield f"127.0.0.1:{public_port}"
        finally:
            process.kill()
            await process.wait()


@asynccontextmanager
async def large_catalogue(env: Environment) -> AsyncIterator[int]:
    """Run an events replica with a large catalogue on the stack's MongoDB. Yield its port."""
    url = f"{await env.servers.mongodb()}/catalogue?authSource=admin&replicaSet=rs0"
    database = Mongo(url, service="bench")
    try:
        # The benchmarks of one run share the catalogue, because loading it takes minutes.
        if await database["events"].estimated_document_count() < CATALOGUE_SIZE:
            await fill(database, Corpus(utc_now().replace(tzinfo=None)).events(CATALOGUE_SIZE))
    finally:
        await database.close()
    async with env.process("events", 0, MONGO_URL=url) as (port, pid):
        await env.wait_until_idle(pid)
        yield port


@asynccontextmanager
async def search_flood(port: int) -> AsyncIterator[Counter[int]]:
    """Send searches with counts and a price filter at a fixed rate, without awaiting responses.

    Each search has other prices, so that no cache can serve it.

    Yields:
        The number of responses by status, which grows during the block.
    """
    statuses: Counter[int] = Counter()
    prices = random.Random()  # noqa: S311 - not a secret

    async def search() -> None:
        query = {
            "facets": "tags,cities,price",
            "price": f"{prices.uniform(0, 10):.2f},{prices.uniform(20, 90):.2f}",
        }
        request = http_client.request("GET", f"/search?{urllib.parse.urlencode(query)}", {})
        async with http_client.connections(port, 1) as (connection,):
            statuses[await connection.status(request)] += 1

    async def send_at_rate(searches: asyncio.TaskGroup) -> None:
        due = time.monotonic()
        while True:
            searches.create_task(search())
            due += 1 / SEARCHES_PER_SECOND
            await asyncio.sleep(due - time.monotonic())

    async with asyncio.TaskGroup() as tasks:
        sender = tasks.create_task(send_at_rate(tasks))
        yield statuses
        sender.cancel()
