"""The real servers of a test session: started once, when first needed, on free ports."""

import dataclasses
import shutil
import socket
import tempfile
from pathlib import Path

import httpx
from msgspec.structs import replace

from eventonight_operator.reconcile import reconcile
from eventonight_operator.runtime import authorities
from local import configuration, environment, fetch, ports, stack
from local.configuration import StackConfig
from local.parts.managed_process import ManagedProcess
from local.supervisor import Supervisor

STOP_SECONDS = 2.0
OPTIONS = {
    # These data need not outlive a power cut, or a theft.
    "postgres": ("-c", "fsync=off"),
    # A quarter of a second of processor time for each password otherwise.
    "keycloak": (
        "--spi-password-hashing--argon2--iterations=1",
        "--spi-password-hashing--argon2--memory=64",
    ),
    # Once a minute it would remove what a test stored by a clock that stands in the past.
    # Test commands are for fail points.
    "mongod": (
        "--setParameter",
        "ttlMonitorEnabled=false",
        "--setParameter",
        "enableTestCommands=1",
    ),
}


def free_port() -> int:
    """Return a port that nobody listens on."""
    with socket.create_server(("127.0.0.1", 0)) as holder:
        return int(holder.getsockname()[1])


class Servers:
    """One stack of real servers in a temporary folder.

    Args:
        parent: where that folder is created. Defaults to the system's temporary directory.
    """

    def __init__(self, parent: Path | None = None) -> None:
        fetch.fetch_all(print)
        self.folder = Path(tempfile.mkdtemp(prefix="eventonight-test-", dir=parent))
        setup = configuration.load(ports=ports.free_ports(), state=self.folder)
        self.setup = _without_chat_limits(setup)
        site = self.setup.site
        site.bootstrap_secrets()
        self.supervisor = Supervisor(
            [_for_tests(part) for part in stack.infrastructure(self.setup)],
            logs=site.folder("logs"),
            mark=str(site.state),
            changed=lambda: None,
        )
        self._provisioned: set[str] = set()
        self._serving = False

    async def need(self, *names: str) -> None:
        """Start parts, and what they need, unless they run."""
        wanted = list(names)
        for name in wanted:
            wanted += [one for one in self.supervisor.parts[name].after if one not in wanted]
        await self.supervisor.start(wanted)

    async def provision(self, *systems: str) -> None:
        """Bring systems to what the resource says, once."""
        fresh = [name for name in systems if name not in self._provisioned]
        if not fresh:
            return
        outcomes = await reconcile(self.setup.resource, self.setup.site.secrets, fresh)
        assert all(one.ready for one in outcomes), outcomes
        self._provisioned |= set(fresh)

    async def mongodb(self) -> str:
        """Return an administrator's address of the database server, without a database."""
        await self.need("mongod")
        await self.provision("mongodb")
        keys = self.setup.site.secret("mongodb-admin")
        port = self.setup.site.ports["mongod"]
        return f"mongodb://{keys['username']}:{keys['password']}@127.0.0.1:{port}"

    async def object_store(self) -> None:
        """Start the S3 server and create the bucket, once."""
        if "s3" not in self._provisioned:
            await self.need("s3")
            await stack.make_bucket(self.setup)
            self._provisioned.add("s3")

    async def rabbitmq(self) -> httpx.AsyncClient:
        """Return an administrator's client of the broker's management API."""
        await self.need("rabbitmq")
        keys = self.setup.site.secret("rabbitmq-admin")
        url = f"http://127.0.0.1:{self.setup.site.ports['rabbitmq_management']}/api/"
        return httpx.AsyncClient(
            base_url=url,
            auth=(keys["username"], keys["password"]),
            timeout=10,
            verify=authorities.public(),
        )

    async def everything(self) -> "Servers":
        """Run the whole product: servers, services, gateway."""
        if not self._serving:
            await self.need(*self.supervisor.parts)
            await self.provision("mongodb", "rabbitmq", "keycloak")
            await self.object_store()
            made = stack.services(self.setup)
            for part in made:
                self.supervisor.add(part)
            await self.supervisor.start([part.name for part in made])
            self._serving = True
        return self

    def url(self, service: str) -> str:
        """Return a service's own address, past the gateway."""
        return f"http://127.0.0.1:{self.setup.site.ports[service]}"

    def environment(self, service: str) -> dict[str, str]:
        """Return a service's environment."""
        return environment.of_service(self.setup, service)

    async def stop(self) -> None:
        """Stop everything and forget it."""
        await self.supervisor.stop()
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.rmtree(self.setup.site.postgres_folder.parent, ignore_errors=True)


def _without_chat_limits(setup: StackConfig) -> StackConfig:
    """Let load tests send from a few accounts. The in-process backend keeps the real limits."""
    spec = setup.resource.spec
    limits = replace(
        spec.abuse_protection,
        messages_per_10_seconds=1_000_000,
        conversations_per_hour=1_000_000,
        unanswered_messages_per_day=1_000_000,
    )
    resource = replace(setup.resource, spec=replace(spec, abuse_protection=limits))
    return StackConfig(resource, setup.site)


def _for_tests(part: ManagedProcess) -> ManagedProcess:
    return dataclasses.replace(
        part,
        command=(*part.command, *OPTIONS.get(part.name, ())),
        # The data are deleted afterwards, so a slow graceful shutdown is not worth waiting for.
        stop_timeout=STOP_SECONDS,
    )
