"""A stack with several replicas per service, whose components can be killed and frozen."""

import asyncio
import dataclasses
import os
import signal
import sys
import time
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager
from pathlib import Path
from typing import Any

import httpx
import obstore
from obstore.store import S3Store

from client import eventually
from eventonight_operator.runtime import ca_bundles
from faults.harness.options import SHORT
from local import configuration, stack, supervisor
from local.components import probes
from local.components.managed_process import ManagedProcess
from servers import Servers, free_port
from services import catalogue
from services.kit.storage.mongo import Document, Mongo

TESTS = Path(__file__).parents[2]
GRACE_SECONDS = 4.0 if SHORT else 8.0
RESTART_TIMEOUT_SECONDS = 120.0
SERVICES = catalogue.CONTEXTS
DATABASES = {
    database.user: database.name
    for members in configuration.load().resource.spec.mongodb.replica_sets
    for database in members.databases
}


class FaultStack(Servers):
    """The servers and services of the fault tests, with methods that inject faults."""

    def __init__(self) -> None:
        super().__init__()
        supervisor.MAX_BACKOFF = supervisor.INITIAL_BACKOFF  # Restart without growing delays.
        self.replicas: dict[str, tuple[str, ...]] = {name: (name, f"{name}-2") for name in SERVICES}
        self.replicas["ticketing"] += ("ticketing-3",)
        self._ports = {
            replica: free_port() for names in self.replicas.values() for replica in names[1:]
        }
        self._databases: dict[str, Mongo] = {}

    async def start(self) -> None:
        """Start all servers and service replicas, and wait until they are healthy."""
        await self.need(*self.supervisor.components)
        await self.provision("mongodb", "rabbitmq", "keycloak")
        await stack.create_bucket(self.setup)
        for component in stack.services(self.setup):
            if component.name in SERVICES:
                for name in self.replicas[component.name]:
                    self.supervisor.add(self._replica(component, name))
        await self.supervisor.start(
            [replica for names in self.replicas.values() for replica in names]
        )

    def _replica(self, component: ManagedProcess, name: str) -> ManagedProcess:
        port = self._ports.get(name, component.port)
        environment = {
            **component.environment,
            "PORT": str(port),
            "INTENT_GRACE_SECONDS": str(GRACE_SECONDS),
            "CRASH_POINTS": str(self.crash_control(component.name)),
            "PYTHONPATH": str(TESTS),
            "LOG_LEVEL": "info",
        }
        ready = probes.http(f"http://127.0.0.1:{port}/health/ready")
        command = (sys.executable, "-m", "faults.harness.crash_points", "run", component.name)
        return dataclasses.replace(
            component, name=name, command=command, environment=environment, port=port, ready=ready
        )

    def crash_control(self, service: str) -> Path:
        """Return the path of the crash point control file that a service's replicas share."""
        return self.setup.paths.folder("crash") / service

    def address(self, replica: str) -> str:
        """Return a replica's base URL."""
        return f"http://127.0.0.1:{self.supervisor.components[replica].port}"

    def pid(self, name: str) -> int:
        return self.supervisor.states[name].pid

    def restarts(self, name: str) -> int:
        return self.supervisor.states[name].restarts

    async def kill(self, name: str) -> float:
        """Kill a component with SIGKILL, and return the monotonic time at which it recovered."""
        before = self.restarts(name)
        os.killpg(self.pid(name), signal.SIGKILL)
        await self.wait_for_restart(name, before)
        return time.monotonic()

    async def wait_for_restart(self, name: str, restarts_before: int) -> None:
        """Wait until a component has restarted and is healthy."""

        async def has_restarted() -> bool:
            healthy = self.supervisor._healthy[name].is_set()
            return healthy and self.restarts(name) > restarts_before

        await eventually(has_restarted, seconds=RESTART_TIMEOUT_SECONDS, every=0.02)

    async def change(
        self, name: str, command: tuple[str, ...] = (), environment: Mapping[str, str] | None = None
    ) -> None:
        """Restart a replica with a different command or environment, until `restore` is called."""
        component = self.supervisor.components[name]
        variables = {**component.environment, **(environment or {})}
        changed = dataclasses.replace(
            component, command=command or component.command, environment=variables
        )
        await self._swap(name, changed)

    async def restore(self, name: str) -> None:
        """Restart a replica with its normal command and environment."""
        await self._swap(name, self._replica(self._service(name), name))

    def _service(self, replica: str) -> ManagedProcess:
        service = replica.partition("-")[0]
        return next(process for process in stack.services(self.setup) if process.name == service)

    @asynccontextmanager
    async def extra_replica(self, service: str) -> AsyncIterator[None]:
        """Run an additional replica of a service for the duration of the block."""
        before = self.replicas[service]
        name = f"{service}-{len(before) + 1}"
        self._ports[name] = free_port()
        self.supervisor.add(self._replica(self._service(name), name))
        await self.supervisor.start([name])
        self.replicas[service] = (*before, name)
        try:
            yield
        finally:
            self.replicas[service] = before
            await self.hold(name)

    async def _swap(self, name: str, component: ManagedProcess) -> None:
        await self.hold(name)
        self.supervisor.components[name] = component
        await self.release(name)

    @asynccontextmanager
    async def without(self, guard: str, service: str) -> AsyncIterator[None]:
        """Run a service with one consistency mechanism disabled for the duration of the block."""
        command = (sys.executable, "-m", "faults.harness.run_without_guard", guard, "run", service)
        names = self.replicas[service]
        await asyncio.gather(*(self.change(name, command) for name in names))
        try:
            yield
        finally:
            await asyncio.gather(*(self.restore(name) for name in names))

    @asynccontextmanager
    async def crash_after(self, service: str, write: str) -> AsyncIterator[None]:
        """Crash one replica after a write that the block triggers, then wait for its restart.

        Args:
            service: the service to crash. The first replica to perform the write is killed.
            write: a prefix of the write's label (see crash_points.py).
        """
        before = {name: self.restarts(name) for name in self.replicas[service]}
        self.crash_control(service).write_text(write)
        yield

        async def died() -> bool:
            return any(self.restarts(name) > restarts for name, restarts in before.items())

        await eventually(died)
        for name, restarts in before.items():
            if self.restarts(name) > restarts:
                await self.wait_for_restart(name, restarts)

    @contextmanager
    def frozen(self, name: str) -> Iterator[float]:
        """Suspend a component with SIGSTOP during the block. Yield the monotonic start time."""
        os.killpg(self.pid(name), signal.SIGSTOP)
        try:
            yield time.monotonic()
        finally:
            os.killpg(self.pid(name), signal.SIGCONT)

    @asynccontextmanager
    async def failing(
        self, fail_point_data: Document, *, probability: float = 1.0
    ) -> AsyncIterator[None]:
        """Enable MongoDB's `failCommand` fail point for the duration of the block."""
        point = {"configureFailPoint": "failCommand"}
        mode: object = {"activationProbability": probability} if probability < 1 else "alwaysOn"
        await self.command({**point, "mode": mode, "data": fail_point_data})
        try:
            yield
        finally:
            await self.command({**point, "mode": "off"})

    def database(self, service: str) -> Mongo:
        """Return a connection to a service's database, using that service's credentials."""
        if service not in self._databases:
            url = self.environment(service)["MONGO_URL"]
            self._databases[service] = Mongo(url, service="faults")
        return self._databases[service]

    async def relay_of(self, service: str) -> str:
        """Wait until a replica holds the service's outbox relay lease, and return its name."""

        async def holder() -> str | None:
            row = await self.database(service)["leases"].find_one({"_id": "outbox-relay"})
            pid = row["owner"].split(":")[1] if row else ""
            names = self.replicas[service]
            return next((name for name in names if str(self.pid(name)) == pid), None)

        return str(await eventually(holder))

    async def command(self, document: Document) -> Document:
        """Run a MongoDB command as the administrator."""
        credentials = self.setup.paths.secret("mongodb-admin")
        login = f"{credentials['username']}:{credentials['password']}"
        host = f"127.0.0.1:{self.setup.paths.ports['mongod']}/admin"
        connection = Mongo(f"mongodb://{login}@{host}?directConnection=true", service="faults")
        try:
            return dict(await connection.database.command(document))
        finally:
            await connection.close()

    async def broker_command(self, *arguments: str) -> None:
        """Run rabbitmqctl with the given arguments."""
        component = self.supervisor.components["rabbitmq"]
        process = await asyncio.create_subprocess_exec(
            str(Path(component.command[0]).with_name("rabbitmqctl")),
            *arguments,
            env={"PATH": os.environ["PATH"], **component.environment},
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )
        async with asyncio.timeout(60):
            output, _ = await process.communicate()
        assert process.returncode == 0, output.decode(errors="replace")

    async def ready(self, replica: str) -> tuple[bool, dict[str, Any]]:
        """Return whether a replica is ready, and the body of its /health/ready response."""
        try:
            async with httpx.AsyncClient(timeout=4, verify=ca_bundles.public()) as client:
                response = await client.get(f"{self.address(replica)}/health/ready")
                return response.status_code == 200, response.json()
        except httpx.HTTPError as error:
            return False, {"error": repr(error)}

    async def pictures(self) -> set[str]:
        """Return the S3 object keys, excluding default pictures, variants and tombstones."""
        environment = self.environment("media")
        store = S3Store(
            environment["S3_BUCKET"],
            endpoint=environment["S3_ENDPOINT"],
            access_key_id=environment["S3_ACCESS_KEY"],
            secret_access_key=environment["S3_SECRET_KEY"],
            region="eu-south-1",
            virtual_hosted_style_request=False,
            client_options={"allow_http": True},
        )
        keys = [entry["path"] async for page in obstore.list(store) for entry in page]
        originals = (key for key in keys if not key.startswith(("variants/", "tombstones/")))
        return {key for key in originals if not key.endswith("default.png")}

    async def stop(self) -> None:
        for connection in self._databases.values():
            await connection.close()
        await super().stop()
