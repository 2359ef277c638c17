"""The whole stack in its order: infrastructure, provisioning, services, gateway."""

import asyncio
import json
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec

from eventonight_operator.reconcile import Outcome, reconcile
from eventonight_operator.status import losses
from local import environment, fetch
from local.configuration import ROOT, StackConfig
from local.gateway import traefik
from local.monitoring import prometheus
from local.parts import broker, databases, keycloak, object_store, probes
from local.parts.atomic_write import write_atomically
from local.parts.managed_process import LOOPBACK, ManagedProcess
from local.parts.stack_paths import PRIVATE
from local.supervisor import PartFailedError, Supervisor

BUCKET_SECONDS = 30
REWRITE_SECONDS = 1.0
# The parts of the resource that are brought about in what runs.
PROVISIONED = frozenset({"messaging", "identity", "mongodb"})
# The phases of a stack whose parts have all ended, as told to or by itself.
ENDED = frozenset({"stopped", "failed"})
# A distribution has no byte code for -OO, and only root could store it beside the standard library.
# `make venv` fills this folder.
OPTIMIZED_PYTHON = (sys.executable, "-OO", "-X", f"pycache_prefix={sys.prefix}/bytecode")


class Stack:
    """One running stack, whose state is kept in a file for others to read.

    Args:
        setup: what to run and where.
    """

    def __init__(self, setup: StackConfig) -> None:
        self.setup = setup
        site = setup.site
        site.folder().chmod(PRIVATE)  # configurations have passwords, caught mails their links
        site.bootstrap_secrets()
        self.supervisor = Supervisor(
            infrastructure(setup),
            logs=site.folder("logs"),
            mark=str(site.state),
            changed=self._write_state,
        )
        self.phase = "starting"
        self.notes: list[str] = []
        self._started_with = read_at_start(setup)
        self._rewrite: asyncio.TimerHandle | None = None

    async def run(self, stop: asyncio.Event) -> None:
        """Bring everything up, keep it up until told to stop, bring it down."""
        end = "failed"
        try:
            if await self._until_stopped(stop):
                end = "stopped"
        finally:
            self._enter("stopping")
            await self.supervisor.stop()
            self._enter(end)

    async def _until_stopped(self, stop: asyncio.Event) -> bool:
        """Return ``False`` if provisioning failed."""
        bringing_up = asyncio.create_task(self._up())
        stopping = asyncio.create_task(stop.wait())
        await asyncio.wait({bringing_up, stopping}, return_when=asyncio.FIRST_COMPLETED)
        if not bringing_up.done():
            bringing_up.cancel()
            await asyncio.gather(bringing_up, return_exceptions=True)
            return True
        try:
            await bringing_up
        except PartFailedError as error:
            self._note(f"failed: {error}")
            stopping.cancel()
            return False
        self._enter("running")
        await stopping
        return True

    async def _up(self) -> None:
        await self._start(list(self.supervisor.parts))
        self._enter("provisioning")
        for outcome in await provision(self.setup, self._note):
            self._note(_words(outcome))
            if not outcome.ready:
                raise PartFailedError(f"{outcome.system}: {outcome.reason} {outcome.message}")
        await make_bucket(self.setup)
        self._enter("starting services")
        servers = tuple(self.supervisor.parts)
        names = []
        for part in services(self.setup):
            # So they stop first, too: their last requests still find the servers.
            self.supervisor.add(replace(part, after=(*servers, *part.after)))
            names.append(part.name)
        await self._start(names)

    async def _start(self, names: list[str]) -> None:
        """Start components. If one is stuck, report it and keep the others running."""
        try:
            await self.supervisor.start(names)
        except PartFailedError as error:
            self._note(f"failed: {error}")
            self._enter("stalled")
            await self.supervisor.wait_until_healthy(names)

    def _enter(self, phase: str) -> None:
        self.phase = phase
        self._write_state()

    def _note(self, words: str) -> None:
        self.notes.append(words)
        self._write_state()

    def _write_state(self) -> None:
        """Tell others how it stands; on a full disk later, as parts are still to be supervised."""
        if self._rewrite is not None:
            self._rewrite.cancel()
        state = {
            "phase": self.phase,
            "notes": self.notes,
            "written": time.time(),
            "startedWith": self._started_with,
            "parts": {
                name: {**vars(status), "port": self.supervisor.parts[name].port}
                for name, status in self.supervisor.states.items()
            },
        }
        try:
            write_atomically(state_file(self.setup), json.dumps(state))
        except OSError:
            loop = asyncio.get_running_loop()
            self._rewrite = loop.call_later(REWRITE_SECONDS, self._write_state)


def read_at_start(setup: StackConfig) -> dict[str, Any]:
    """Return the parts of the resource that processes read as they start, and never again."""
    spec: dict[str, Any] = msgspec.to_builtins(setup.resource.spec)
    return {name: part for name, part in spec.items() if name not in PROVISIONED}


def state_file(setup: StackConfig) -> Path:
    """Return the file that a stack's state is kept in."""
    return setup.site.folder() / "state.json"


def infrastructure(setup: StackConfig) -> list[ManagedProcess]:
    """Return the parts that services stand on."""
    site = setup.site
    made = (
        databases.mongod,
        databases.redis,
        broker.epmd,
        broker.rabbitmq,
        databases.postgres,
        keycloak.keycloak,
        object_store.s3,
    )
    pages = [portal(setup)]
    shops = [service for service in setup.resource.spec.services if "payments" in service.needs]
    if shops and setup.resource.spec.payments.provider == "simulated":
        pages.append(payments(setup, shops[0].port))
    return [*(make(site) for make in made), *pages]


def portal(setup: StackConfig) -> ManagedProcess:
    """The page about this machine, that of caught mail, and the catcher behind it."""
    ports = setup.site.ports
    return ManagedProcess(
        name="portal",
        command=(
            sys.executable,
            "-m",
            "local",
            "portal",
            "--state",
            str(setup.site.state),
            "--port",
            str(ports["portal"]),
            "--smtp",
            str(ports["smtp"]),
            "--host",
            setup.site.host,
            "--services",
            ",".join(one.name for one in setup.resource.spec.services if "host" not in one.needs),
        ),
        # It shows what the frontend service tells of tonight's sale.
        environment=environment.of_service(setup, "frontend"),
        ready=probes.http(f"http://{LOOPBACK}:{ports['portal']}/health"),
        port=ports["portal"],
        home=ROOT,
    )


def payments(setup: StackConfig, shop_port: int) -> ManagedProcess:
    """The simulated payment provider; its webhooks go to the shop's port."""
    ports = setup.site.ports
    keys = setup.site.secret("payments")
    return ManagedProcess(
        name="payments",
        command=(
            *(sys.executable, "-m", "local", "payments"),
            *("--state", str(setup.site.folder("payments-data"))),
            *("--port", str(ports["payments"])),
            *("--address", f"http://payments.{setup.site.host}"),
            *("--shop", f"http://{LOOPBACK}:{shop_port}/webhooks/stripe"),
        ),
        environment={
            "PAYMENTS_SECRET_KEY": keys["secretKey"],
            "PAYMENTS_WEBHOOK_SECRET": keys["webhookSecret"],
        },
        ready=probes.http(f"http://{LOOPBACK}:{ports['payments']}/health"),
        port=ports["payments"],
        home=ROOT,
    )


def services(setup: StackConfig) -> list[ManagedProcess]:
    """Return the product's services, the gateway before them, and who watches all."""
    found = [
        ManagedProcess(
            name=one.name,
            command=(*OPTIMIZED_PYTHON, "-m", "services", "run", one.name),
            environment=environment.of_service(setup, one.name),
            ready=probes.http(f"http://{LOOPBACK}:{one.port}/health/ready"),
            port=one.port,
            home=ROOT,
        )
        for one in setup.resource.spec.services
    ]
    watchers = prometheus.parts(setup.site, [one.name for one in found])
    return [*found, gateway_part(setup), *watchers]


def gateway_part(setup: StackConfig) -> ManagedProcess:
    """Traefik with the generated configuration."""
    site = setup.site
    wanted = setup.resource.spec
    path = site.state / "gateway.yaml"
    provider = wanted.payments.url
    document = traefik.dynamic(
        hosts=[site.host, LOOPBACK],
        services={
            one.name: traefik.Service(f"http://{LOOPBACK}:{one.port}", one.needs)
            for one in wanted.services
        },
        extra_hosts={
            "auth": traefik.ExtraHost(f"http://{LOOPBACK}:{site.ports['keycloak']}"),
            "mail": traefik.ExtraHost(
                f"http://{LOOPBACK}:{site.ports['portal']}", "/mail", path="/dev"
            ),
            **({"payments": traefik.ExtraHost(provider, "/pay")} if provider else {}),
        },
        requests_per_second=wanted.gateway.requests_per_second,
        burst=wanted.gateway.burst,
        identity=traefik.Identity(wanted.identity.realm.name, wanted.gateway.identity_admin),
    )
    port = site.ports["gateway"]
    return ManagedProcess(
        name="gateway",
        command=(
            *(sys.executable, "-m", "local.gateway.listening", traefik.ENTRY_POINT),
            *(f"{LOOPBACK}:{port}", traefik.READY_PATH),
            str(fetch.program("traefik")),
            f"--providers.file.filename={path}",
            *traefik.static_arguments(listen=f"{LOOPBACK}:{port}"),
            *prometheus.gateway_arguments(site),
        ),
        ready=probes.http(f"http://{LOOPBACK}:{port}{traefik.READY_PATH}"),
        prepare=lambda: _write(path, document),
        port=port,
        home=ROOT,
    )


async def provision(setup: StackConfig, warn: Callable[[str], None]) -> list[Outcome]:
    """Bring databases, broker and realm to what the resource says; warn of data that were gone."""
    site = setup.site
    own = await site.inventory.entries()
    outcomes = await reconcile(setup.resource, site.secrets, inventory=site.inventory)
    anew = [step for one in outcomes for step in one.done if losses.makes_anew(step, own)]
    if anew:
        lost = losses.noted(anew, time.strftime("%X"), "")
        warn(f"DATA LOST: {lost}. The other parts do not fill it again; make reset starts afresh.")
    return outcomes


async def make_bucket(setup: StackConfig) -> None:
    """Make the object store's bucket unless it is there.

    Raises:
        PartFailedError: the object store refuses.
    """
    ports = setup.site.ports
    bucket = setup.resource.spec.object_store.bucket
    masters = f"{LOOPBACK}:{ports['s3_master']}.{ports['s3_master_grpc']}"
    filer = f"{LOOPBACK}:{ports['s3_filer']}.{ports['s3_filer_grpc']}"
    process = await asyncio.create_subprocess_exec(
        str(fetch.program("weed")),
        "shell",
        f"-master={masters}",
        f"-filer={filer}",
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    async with asyncio.timeout(BUCKET_SECONDS):
        said, _ = await process.communicate(
            f"s3.bucket.create -name {bucket}\ns3.bucket.list\n".encode()
        )
    if bucket not in said.decode(errors="replace").rpartition("s3.bucket.list")[2]:
        raise PartFailedError(f"s3: the bucket {bucket} could not be made: {said[-300:]!r}")


def _words(outcome: Outcome) -> str:
    if not outcome.done:
        return f"{outcome.system}: nothing to do"
    return f"{outcome.system}: {len(outcome.done)} changes"


def _write(path: Path, document: traefik.Document) -> None:
    path.write_text(json.dumps(document, indent=1))
