"""Starts the real servers of a test run on free ports, each on first use."""

import dataclasses
import os
import shutil
import signal
import socket
import tempfile
import time
from pathlib import Path

import httpx
from msgspec.structs import replace

import stack_manifest
from eventonight_operator.reconcile import reconcile
from eventonight_operator.runtime import ca_bundles
from local import configuration, environment, fetch, ports, stack
from local.components.managed_process import ManagedProcess
from local.configuration import StackConfig
from local.supervisor import ProcessState, Supervisor
from services.kit.runtime.cancellation import cancel_and_wait
from sharded_cluster import ShardedCluster

STOP_SECONDS = 2.0
# Load tests send from a few accounts. The in-process backend keeps the real limits.
CHAT_LIMITS = {
    "messages_per_10_seconds": 1_000_000,
    "conversations_per_hour": 1_000_000,
    "unanswered_messages_per_day": 1_000_000,
}
READ_LIMITS = {"expensive_read_percent": 1_000}
OPTIONS = {
    # Test data does not need to survive a power failure.
    "postgres": ("-c", "fsync=off"),
    # With the default Argon2 cost, each password hash takes 0.25 s of CPU time.
    "keycloak": (
        "--spi-password-hashing--argon2--iterations=1",
        "--spi-password-hashing--argon2--memory=64",
    ),
    # The TTL monitor would delete documents that tests store with a fake clock set in the past.
    # Test commands enable fail points. The files of a dropped database stay open until the snapshot
    # history and a checkpoint have passed, and the default six minutes can exceed the file limit.
    "mongod": (
        "--setParameter",
        "ttlMonitorEnabled=false",
        "--setParameter",
        "enableTestCommands=1",
        "--setParameter",
        "minSnapshotHistoryWindowInSeconds=20",
        "--syncdelay=10",
    ),
}


def free_port() -> int:
    """Return an unused TCP port."""
    with socket.create_server(("127.0.0.1", 0)) as holder:
        return int(holder.getsockname()[1])


class Servers:
    """One stack of real servers in a temporary folder.

    Args:
        parent: where that folder is created. Defaults to the system's temporary directory.
        checkout: the source tree that provides the services and their queues.
        sharded: replaces mongod with a sharded cluster.
        unlimited_reads: lifts the time budget of expensive reads. With the budget, the speed of the
            machine and the earlier tests decide whether a read is admitted.
    """

    def __init__(
        self,
        parent: Path | None = None,
        checkout: Path = configuration.ROOT,
        *,
        sharded: bool = False,
        unlimited_reads: bool = False,
    ) -> None:
        self.checkout = checkout
        fetch.fetch_all(print)
        self.folder = Path(tempfile.mkdtemp(prefix="eventonight-test-", dir=parent))
        manifest = stack_manifest.write(self.folder, checkout)
        setup = configuration.load(ports=ports.free_ports(), state=self.folder, manifest=manifest)
        self.setup = _with_limits(setup, CHAT_LIMITS | (READ_LIMITS if unlimited_reads else {}))
        paths = self.setup.paths
        paths.bootstrap_secrets()
        components = {
            component.name: _for_tests(component) for component in stack.infrastructure(self.setup)
        }
        if sharded:
            cluster = ShardedCluster(paths)
            self.setup = cluster.declared_in(self.setup)
            for component in cluster.components(OPTIONS["mongod"]):
                components[component.name] = dataclasses.replace(component, stop_timeout=0)
        self.supervisor = Supervisor(
            list(components.values()),
            logs=paths.folder("logs"),
            mark=str(paths.state),
            changed=lambda: None,
        )
        self._provisioned: set[str] = set()
        self._serving = False

    async def need(self, *names: str) -> None:
        """Start the named components and their dependencies, unless they are already running."""
        required = list(names)
        for name in required:
            required += [
                dependency
                for dependency in self.supervisor.components[name].after
                if dependency not in required
            ]
        await self.supervisor.start(required)

    async def provision(self, *systems: str) -> None:
        """Reconcile each named system with the custom resource, once per test run."""
        pending = [name for name in systems if name not in self._provisioned]
        if not pending:
            return
        outcomes = await reconcile(self.setup.resource, self.setup.paths.secrets, pending)
        assert all(outcome.ready for outcome in outcomes), outcomes
        self._provisioned |= set(pending)

    async def mongodb(self) -> str:
        """Start MongoDB, and return its administrator URL without a database name."""
        await self.need("mongod")
        await self.provision("mongodb")
        credentials = self.setup.paths.secret("mongodb-admin")
        port = self.setup.paths.ports["mongod"]
        return f"mongodb://{credentials['username']}:{credentials['password']}@127.0.0.1:{port}"

    async def object_store(self) -> None:
        """Start the S3 server and create the bucket, once."""
        if "s3" not in self._provisioned:
            await self.need("s3")
            await stack.create_bucket(self.setup)
            self._provisioned.add("s3")

    async def rabbitmq(self) -> httpx.AsyncClient:
        """Start RabbitMQ, and return an administrator client for its management API."""
        await self.need("rabbitmq")
        credentials = self.setup.paths.secret("rabbitmq-admin")
        url = f"http://127.0.0.1:{self.setup.paths.ports['rabbitmq_management']}/api/"
        return httpx.AsyncClient(
            base_url=url,
            auth=(credentials["username"], credentials["password"]),
            timeout=10,
            verify=ca_bundles.public(),
        )

    async def everything(self) -> "Servers":
        """Start the full stack: infrastructure, services and gateway."""
        if not self._serving:
            await self.need(*self.supervisor.components)
            await self.provision("mongodb", "rabbitmq", "keycloak")
            await self.object_store()
            services = stack.services(self.setup)
            for component in services:
                # `python -m` prefers the working directory to the installed package.
                self.supervisor.add(dataclasses.replace(component, cwd=self.checkout))
            await self.supervisor.start([component.name for component in services])
            self._serving = True
        return self

    async def hold(self, name: str) -> None:
        """Kill a component with SIGKILL and keep it down until `release` is called."""
        supervising_task = self.supervisor._tasks.pop(name)
        await cancel_and_wait(supervising_task)
        process = self.supervisor._processes[name]
        os.killpg(process.pid, signal.SIGKILL)
        await process.wait()
        self.supervisor._healthy[name].clear()

    async def release(self, name: str) -> float:
        """Start a component that `hold` stopped, and return the monotonic time of its recovery."""
        self.supervisor.states[name] = ProcessState()
        await self.supervisor.start([name])
        return time.monotonic()

    def url(self, service: str) -> str:
        """Return a service's direct URL, which bypasses the gateway."""
        return f"http://127.0.0.1:{self.setup.paths.ports[service]}"

    def environment(self, service: str) -> dict[str, str]:
        """Return a service's environment."""
        return environment.service_variables(self.setup, service)

    async def stop(self) -> None:
        """Stop all processes and delete their data."""
        await self.supervisor.stop()
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.rmtree(self.setup.paths.postgres_folder.parent, ignore_errors=True)


def _with_limits(setup: StackConfig, overrides: dict[str, int]) -> StackConfig:
    spec = setup.resource.spec
    limits = replace(spec.abuse_protection, **overrides)
    resource = replace(setup.resource, spec=replace(spec, abuse_protection=limits))
    return StackConfig(resource, setup.paths)


def _for_tests(component: ManagedProcess) -> ManagedProcess:
    return dataclasses.replace(
        component,
        command=(*component.command, *OPTIONS.get(component.name, ())),
        # The data are deleted afterwards, so a slow graceful shutdown is not worth waiting for.
        stop_timeout=STOP_SECONDS,
    )
