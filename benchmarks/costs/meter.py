"""Measures the MongoDB commands and CPU time of a whole stack, and detects when it is done."""

import asyncio
import json
import re
import time
from collections import Counter, defaultdict
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from functools import partial
from urllib.parse import urlsplit

import aio_pika
from aio_pika.abc import AbstractChannel

from benchmarks.costs.rounds import Sample
from benchmarks.measuring import processes
from benchmarks.measuring.environment import STORES, Environment
from benchmarks.measuring.http_client import UnexpectedResultError
from client import eventually
from services.catalogue import CONTEXTS
from services.kit.storage.mongo import Document, Mongo

POLL_SECONDS = 0.1
TIMEOUT_SECONDS = 300
# The drivers' heartbeats and handshakes, and the meter's own snapshots.
IGNORED_COMMANDS = {"hello", "isMaster", "ismaster", "saslStart", "saslContinue", "serverStatus"}
# The breakdown sums the commands that occur less often than this per operation.
MIN_LISTED_COMMANDS = 0.08
# The CPU time of the remaining components is reported as one sum.
MAIN_COMPONENTS = (*CONTEXTS, *STORES, "keycloak")


@dataclass(frozen=True)
class Snapshot:
    """The cumulative counters of a stack at one moment."""

    seconds: float
    cpu_seconds: dict[str, float]
    commands: int
    commits: int
    log_size: int


class Meter:
    """Observes a stack through /proc, MongoDB and RabbitMQ. Create it with `open_meter`."""

    def __init__(
        self, env: Environment, admin: Mongo, channel: AbstractChannel, queues: list[str]
    ) -> None:
        self._env = env
        self._admin = admin.database
        self._channel = channel
        self._queues = queues
        self._log = env.servers.setup.paths.folder("logs") / "mongod.log"
        self._databases = {
            service: self._admin.client[urlsplit(url).path.lstrip("/")]
            for service in CONTEXTS
            if (url := env.servers.environment(service).get("MONGO_URL"))
        }
        self._own_commands = 0

    async def snapshot(self) -> Snapshot:
        """Read the counters. The meter's own commands are excluded."""
        seconds = time.perf_counter()
        pids = {name: self._env.pid(name) for name in self._env.servers.supervisor.states}
        cpu_seconds = processes.cpu_seconds_by_name(pids)
        status = await self._admin.command("serverStatus", wiredTiger=0, tcmalloc=0)
        totals = {
            name: counts["total"]
            for name, counts in status["metrics"]["commands"].items()
            if isinstance(counts, dict) and name not in IGNORED_COMMANDS
        }
        return Snapshot(
            seconds=seconds,
            cpu_seconds=cpu_seconds,
            commands=sum(totals.values()) - self._own_commands,
            commits=totals["commitTransaction"],
            log_size=self._log.stat().st_size,
        )

    async def start(self) -> Snapshot:
        """Wait until earlier messages are handled, and return the counters to measure from."""
        await self.until_drained()
        return await self.snapshot()

    async def until_drained(self) -> Snapshot:
        """Wait until all outboxes and queues are empty, and return the counters at that time."""
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while True:
                if not await self._has_unpublished() and not await self._has_undelivered():
                    # Reading the broker's metrics is expensive, so take the snapshot first.
                    snapshot = await self.snapshot()
                    # A handler may have written to an outbox since the first check.
                    if not await self._has_unacknowledged() and not await self._has_unpublished():
                        return snapshot
                await asyncio.sleep(POLL_SECONDS)

    async def until_emails_sent(self) -> Snapshot:
        """Wait until the queued transactional emails are sent, and return the counters."""
        query = {"isBulk": False, "dueAt": {"$exists": True}}

        async def are_sent() -> bool:
            return not await self._exists("notifications", "email_queue", query)

        await eventually(are_sent, seconds=TIMEOUT_SECONDS, every=POLL_SECONDS)
        return await self.snapshot()

    def cost(self, start: Snapshot, end: Snapshot, count: float) -> Sample:
        """Return the commands, commits and CPU time between two snapshots, divided by `count`."""
        sample = defaultdict(float, self.commands(start, end, count))
        sample["commits", ""] = (end.commits - start.commits) / count
        for name, seconds in end.cpu_seconds.items():
            milliseconds = 1_000 * (seconds - start.cpu_seconds[name]) / count
            component = name if name in MAIN_COMPONENTS else "other components"
            sample["CPU time", "ms"] += milliseconds
            sample[f"CPU time of {component}", "ms"] += milliseconds
        return sample

    def commands(self, start: Snapshot, end: Snapshot, count: float) -> Sample:
        """Return the commands between two snapshots, divided by `count`, with any breakdown."""
        sample: Sample = defaultdict(float)
        sample["commands", ""] = (end.commands - start.commands) / count
        if self._env.breakdown:
            for command, total in self._logged_commands(start, end).items():
                is_rare = total / count < MIN_LISTED_COMMANDS
                label = "commands, rare" if is_rare else f"commands of {command}"
                sample[label, ""] += total / count
        return sample

    def _logged_commands(self, start: Snapshot, end: Snapshot) -> Counter[str]:
        """Count the commands in MongoDB's log by service, command name and collection."""
        with self._log.open("rb") as log:
            log.seek(start.log_size)
            # The first and the last line may be incomplete.
            lines = log.read(end.log_size - start.log_size).split(b"\n")[:-1]
        commands: Counter[str] = Counter()
        for line in lines:
            entry = json.loads(line).get("attr", {}) if line.startswith(b'{"t":') else {}
            if entry.get("type") != "command" or entry.get("appName") not in CONTEXTS:
                continue
            name, argument = next(iter(entry["command"].items()))
            target = entry["command"].get("collection", argument)
            collection = f" {target}" if isinstance(target, str) else ""
            if name not in IGNORED_COMMANDS:
                commands[f"{entry['appName']}, {name}{collection}"] += 1
        return commands

    async def _exists(self, service: str, collection: str, query: Document) -> bool:
        self._own_commands += 1
        return await self._databases[service][collection].find_one(query, {"_id": 1}) is not None

    async def _has_unpublished(self) -> bool:
        for service in self._databases:
            if await self._exists(service, "outbox", {"pending": True}):
                return True
        return False

    async def _has_undelivered(self) -> bool:
        for name in self._queues:
            queue = await self._channel.declare_queue(name, passive=True)
            if queue.declaration_result.message_count:
                return True
        return False

    async def _has_unacknowledged(self) -> bool:
        """Compare the broker's global counters, because its queue statistics lag by seconds."""
        url = f"{self._env.servers.url('rabbitmq_metrics')}/metrics"
        text = (await self._env.client.http.get(url)).raise_for_status().text

        def total(name: str) -> float:
            pattern = rf"^rabbitmq_global_messages_{name}_total\S* (\S+)$"
            values = re.findall(pattern, text, re.MULTILINE)
            if not values:
                raise UnexpectedResultError(f"RabbitMQ has no counter of {name} messages")
            return sum(map(float, values))

        return total("delivered") - total("redelivered") > total("acknowledged")


@asynccontextmanager
async def open_meter(env: Environment) -> AsyncIterator[Meter]:
    """Connect a meter to a stack."""
    vhost = env.servers.setup.resource.spec.messaging.vhost
    login = env.servers.setup.paths.secret("rabbitmq-admin")
    async with await env.servers.rabbitmq() as management:
        response = (await management.get(f"queues/{vhost}")).raise_for_status()
    queues = [queue["name"] for queue in response.json() if not queue["name"].endswith(".dlq")]
    async with AsyncExitStack() as stack:
        admin = Mongo(f"{await env.servers.mongodb()}/admin?replicaSet=rs0", service="bench")
        stack.push_async_callback(admin.close)
        if env.breakdown:
            # With a negative threshold, MongoDB logs every command as a slow query.
            profile = partial(admin.database.command, "profile", 0)
            previous = await profile(slowms=-1)
            stack.push_async_callback(profile, slowms=previous["slowms"])
        connection = await aio_pika.connect(
            host="127.0.0.1",
            port=env.port("rabbitmq"),
            login=login["username"],
            password=login["password"],
            virtualhost=vhost,
        )
        stack.push_async_callback(connection.close)
        yield Meter(env, admin, await connection.channel(), queues)
