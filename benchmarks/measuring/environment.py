"""The running stack of services and backing servers that the benchmarks share."""

import asyncio
import gc
import os
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from benchmarks.measuring import http_client, processes
from client import PASSWORD, Client, Person, eventually
from servers import Servers, free_port
from services import catalogue
from services.catalogue import SERVICES

STORES = ("mongod", "rabbitmq")
# The services count as idle when together they use less than this fraction of one CPU core.
IDLE_CPU_SHARE = 0.15
IDLE_TIMEOUT_SECONDS = 600


@dataclass(frozen=True)
class Environment:
    """The running servers, an API client and a registered organizer account."""

    servers: Servers
    client: Client
    organizer: Person
    # Whether the cost benchmarks list MongoDB commands by service, name and collection.
    breakdown: bool

    async def _renew_organizer_token(self) -> None:
        login = {"username": self.organizer.username, "password": PASSWORD}
        response = await self.client.users("POST", "/login", json=login)
        self.organizer.access = response.json()["accessToken"]

    def port(self, name: str) -> int:
        """Return the port of a component."""
        return self.servers.setup.paths.ports[name]

    def pid(self, name: str) -> int:
        """Return the process ID of a component."""
        return self.servers.supervisor.states[name].pid

    def setting(self, service: str, setting: str) -> str:
        """Return the value of a service's environment variable, such as ``MONGO_URL``."""
        return self.servers.environment(service)[setting]

    @asynccontextmanager
    async def replica(self, service: str, port: int = 0) -> AsyncIterator[int]:
        """Run an extra replica of a service on both CPU cores and yield its port."""
        async with self.process(service, port) as (replica_port, _):
            yield replica_port

    @asynccontextmanager
    async def process(
        self, service: str, port: int, **settings: str
    ) -> AsyncIterator[tuple[int, int]]:
        """Run an extra replica with overridden settings. Yield its port and process ID."""
        component = self.servers.supervisor.components[service]
        port = port or free_port()
        with (self.servers.setup.paths.folder("logs") / f"{service}-{port}.log").open("ab") as log:
            environment = {**os.environ, **component.environment, **settings, "PORT": str(port)}
            process = await asyncio.create_subprocess_exec(
                *component.command, cwd=component.cwd, env=environment, stdout=log
            )
        try:
            processes.pin(process.pid, processes.SERVER_CORE, processes.load_core())
            await http_client.until_ready(port)
            yield port, process.pid
        finally:
            await processes.terminate(process)

    @asynccontextmanager
    async def stopped(self, name: str) -> AsyncIterator[None]:
        """Stop a component for a block, so that a replacement can listen on its port."""
        await self.servers.hold(name)
        try:
            yield
        finally:
            await self.servers.release(name)

    @asynccontextmanager
    async def without_consumers(
        self, *services: str, wait_for: Sequence[int] = ()
    ) -> AsyncIterator[None]:
        """Suspend services for a block, and discard the messages that queue up for them.

        Consuming that backlog would take many times as long as the measurement.

        Args:
            services: The services to suspend.
            wait_for: Extra replicas that must be idle before and after the block.
        """
        await self.wait_until_idle(*wait_for)
        vhost = self.servers.setup.resource.spec.messaging.vhost
        queues = [queue for queue in catalogue.queues() if queue.owner in services]
        with processes.suspended(*map(self.pid, services)):
            yield
            await self.wait_until_idle(*wait_for)
            async with await self.servers.rabbitmq() as broker:
                for name in (name for queue in queues for name in queue.physical_names):
                    (await broker.delete(f"queues/{vhost}/{name}/contents")).raise_for_status()

    async def reset(self) -> None:
        """Prepare for the next benchmark: undo CPU pinning, drain the queues and sign in again."""
        for service in SERVICES:
            processes.pin(self.pid(service), processes.SERVER_CORE, processes.load_core())
        await self.wait_until_idle()
        # A run of all benchmarks takes longer than the lifetime of an access token.
        await self._renew_organizer_token()

    async def wait_until_idle(self, *extra_pids: int) -> None:
        """Wait until the services and the given extra processes use almost no CPU."""
        pids = [*map(self.pid, SERVICES), *extra_pids]

        async def is_idle() -> bool:
            before = sum(map(processes.cpu_seconds, pids))
            await asyncio.sleep(1)
            return sum(map(processes.cpu_seconds, pids)) - before < IDLE_CPU_SHARE

        await eventually(is_idle, seconds=IDLE_TIMEOUT_SECONDS)


@asynccontextmanager
async def running_environments(
    checkouts: Sequence[Path], *, breakdown: bool
) -> AsyncIterator[list[Environment]]:
    """Start a stack per checkout, and pin MongoDB, RabbitMQ and the load generator to one core."""
    envs = []
    async with AsyncExitStack() as stack:
        for checkout in checkouts:
            servers = Servers(checkout=checkout)
            stack.push_async_callback(servers.stop)
            await servers.everything()
            for name in STORES:
                processes.pin(servers.supervisor.states[name].pid, processes.load_core())
            client = await stack.enter_async_context(Client(servers))
            organizer = await client.register("organization")
            envs.append(Environment(servers, client, organizer, breakdown))
        # Garbage collection pauses in the load generator would be measured as service latency.
        gc.freeze()
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, {processes.load_core()})
        yield envs
