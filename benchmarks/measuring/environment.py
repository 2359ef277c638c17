"""The product and its servers, running for the length of the benchmarks."""

import asyncio
import gc
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass

from benchmarks import ROOT
from benchmarks.measuring import http_client, processes
from client import PASSWORD, Client, Person, eventually
from servers import Servers, free_port
from services import catalogue
from services.catalogue import SERVICES

STORES = ("mongod", "rabbitmq")
# Of one core, for all services together.
CALM_SHARE = 0.15
CALM_SECONDS = 600


@dataclass(frozen=True)
class Environment:
    """Real servers, and somebody who may write."""

    servers: Servers
    client: Client
    organizer: Person

    async def sign_in(self) -> dict[str, str]:
        """Return the header of a fresh token; tokens live for minutes only."""
        login = {"username": self.organizer.username, "password": PASSWORD}
        answer = await self.client.users("POST", "/login", json=login)
        return {"Authorization": f"Bearer {answer.json()['accessToken']}"}

    def port(self, name: str) -> int:
        """Return the port of a part."""
        return self.servers.setup.site.ports[name]

    def pid(self, name: str) -> int:
        """Return the process of a part."""
        return self.servers.supervisor.states[name].pid

    def url(self, service: str, setting: str) -> str:
        """Return an address that a service is told, like its ``MONGO_URL``."""
        return self.servers.environment(service)[setting]

    @asynccontextmanager
    async def replica(self, service: str, port: int = 0) -> AsyncIterator[int]:
        """Run one more replica of a service on both cores for a block's length; yield its port."""
        async with self.process(service, port) as (opened, _):
            yield opened

    @asynccontextmanager
    async def process(
        self, service: str, port: int, **settings: str
    ) -> AsyncIterator[tuple[int, int]]:
        """Run an extra replica with overridden settings. Yield its port and process ID."""
        part = self.servers.supervisor.parts[service]
        port = port or free_port()
        with (self.servers.setup.site.folder("logs") / f"{service}-{port}.log").open("ab") as log:
            environment = {**os.environ, **part.environment, **settings, "PORT": str(port)}
            process = await asyncio.create_subprocess_exec(
                *part.command, cwd=ROOT, env=environment, stdout=log
            )
        try:
            processes.pin(process.pid, processes.SERVER_CORE, processes.other_core())
            await http_client.until_ready(port)
            yield port, process.pid
        finally:
            await processes.end(process)

    @asynccontextmanager
    async def without_consumers(self, *services: str) -> AsyncIterator[None]:
        """Suspend services for a block, and discard the messages that queue up for them.

        Consuming that backlog would take many times as long as the measurement.
        """
        await self.calm()
        vhost = self.servers.setup.resource.spec.messaging.vhost
        queues = [queue for queue in catalogue.queues() if queue.owner in services]
        with processes.held(*map(self.pid, services)):
            yield
            await self.calm()
            async with await self.servers.rabbitmq() as broker:
                for name in (name for queue in queues for name in queue.physical_names):
                    (await broker.delete(f"queues/{vhost}/{name}/contents")).raise_for_status()

    async def reset(self) -> None:
        """Undo the CPU pinning of the previous benchmark and wait for its backlog to drain."""
        for service in SERVICES:
            processes.pin(self.pid(service), processes.SERVER_CORE, processes.other_core())
        await self.calm()

    async def calm(self, *others: int) -> None:
        """Wait until the services, and other processes, have done what earlier load left."""
        pids = [*map(self.pid, SERVICES), *others]

        async def is_calm() -> bool:
            before = sum(map(processes.cpu_seconds, pids))
            await asyncio.sleep(1)
            return sum(map(processes.cpu_seconds, pids)) - before < CALM_SHARE

        await eventually(is_calm, seconds=CALM_SECONDS)


@asynccontextmanager
async def running_environment() -> AsyncIterator[Environment]:
    """Run the product: stores and load on one core, the service that is measured on the other."""
    servers = Servers()
    cores = os.sched_getaffinity(0)
    try:
        await servers.everything()
        # A pause of the collector in the load would count as a wait for the product.
        gc.freeze()
        os.sched_setaffinity(0, {processes.other_core()})
        for name in STORES:
            processes.pin(servers.supervisor.states[name].pid, processes.other_core())
        async with Client(servers) as client:
            yield Environment(servers, client, await client.register("organization"))
    finally:
        os.sched_setaffinity(0, cores)
        await servers.stop()
