"""Start the local stack in order: infrastructure, provisioning, then services and gateway."""

import asyncio
import json
import sys
import time
from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec

from deploy_config import traefik
from eventonight_operator.reconcile import Outcome, reconcile
from eventonight_operator.status import lost_data
from local import backup, environment, fetch
from local.components import broker, databases, keycloak, object_store, probes, prometheus
from local.components.managed_process import LOOPBACK, ManagedProcess
from local.configuration import ROOT, StackConfig
from local.state import backup_options
from local.state.atomic_write import write_atomically
from local.state.stack_paths import PRIVATE
from local.supervisor import ComponentFailedError, Supervisor

BUCKET_SECONDS = 30
PAYMENTS_DATA = "payments-data"
REWRITE_SECONDS = 1.0
# Spec sections that `make reconcile` can apply without restarting the stack.
PROVISIONED = frozenset({"messaging", "identity", "mongodb"})
# Phases in which all components have exited.
ENDED = frozenset({"stopped", "failed"})


class Stack:
    """A running stack, which publishes its state in `state.json` for other commands.

    Args:
        config: The resource to run, with its directories and ports.
    """

    def __init__(self, config: StackConfig) -> None:
        self.config = config
        paths = config.paths
        paths.folder().chmod(PRIVATE)  # The state directory contains passwords and reset links.
        paths.bootstrap_secrets()
        self.supervisor = Supervisor(
            infrastructure(config),
            logs=paths.folder("logs"),
            mark=str(paths.state),
            changed=self._write_state,
        )
        self.phase = "starting"
        self.notes: list[str] = []
        self._started_with = startup_only_sections(config)
        self._rewrite: asyncio.TimerHandle | None = None

    async def run(self, stop: asyncio.Event) -> None:
        """Start all components, supervise them until `stop` is set, then shut them down."""
        end = "failed"
        try:
            if await self._until_stopped(stop):
                end = "stopped"
        finally:
            self._enter("stopping")
            await self.supervisor.stop()
            self._enter(end)

    async def _until_stopped(self, stop: asyncio.Event) -> bool:
        """Start the stack and wait for `stop`. Return False if provisioning failed."""
        bringing_up = asyncio.create_task(self._up())
        stopping = asyncio.create_task(stop.wait())
        await asyncio.wait({bringing_up, stopping}, return_when=asyncio.FIRST_COMPLETED)
        if not bringing_up.done():
            bringing_up.cancel()
            await asyncio.gather(bringing_up, return_exceptions=True)
            return True
        try:
            await bringing_up
        except (ComponentFailedError, backup.BackupFailedError) as error:
            self._note(f"failed: {error}")
            stopping.cancel()
            return False
        self._enter("running")
        await stopping
        return True

    async def _up(self) -> None:
        if request := backup_options.unfinished_restore(self.config.paths.state):
            await self._restore(request)
        await self._start(list(self.supervisor.components))
        self._enter("provisioning")
        await self._provision(self.config)
        await create_bucket(self.config)
        self._enter("starting services")
        servers = tuple(self.supervisor.components)
        names = []
        for component in services(self.config):
            # Depending on the servers also makes services stop first and finish their requests.
            self.supervisor.add(replace(component, after=(*servers, *component.after)))
            names.append(component.name)
        await self._start(names)

    async def _restore(self, request: backup_options.RestoreRequest) -> None:
        """Restore and recover while fenced: no service runs, and Keycloak cannot send email."""
        fenced = backup.without_mail(self.config)
        await self._start([name for name in self.supervisor.components if name != "keycloak"])
        self._enter("restoring stores")
        await self._provision(fenced, only=["mongodb"])
        await create_bucket(fenced)
        self._note(await backup.restore(fenced, request))
        await self._start(["keycloak"])
        self._enter("recovering")
        await self._provision(fenced)
        for line in await backup.recover(fenced, request):
            self._note(line)
        backup_options.restore_file(fenced.paths.state).unlink()

    async def _provision(self, config: StackConfig, only: Collection[str] = ()) -> None:
        for outcome in await provision(config, self._note, only):
            self._note(_summary(outcome))
            if not outcome.ready:
                raise ComponentFailedError(f"{outcome.system}: {outcome.reason} {outcome.message}")

    async def _start(self, names: list[str]) -> None:
        """Start components. If one is stuck, report it and keep the others running."""
        try:
            await self.supervisor.start(names)
        except ComponentFailedError as error:
            self._note(f"failed: {error}")
            self._enter("stalled")
            await self.supervisor.wait_until_healthy(names)

    def _enter(self, phase: str) -> None:
        self.phase = phase
        self._write_state()

    def _note(self, message: str) -> None:
        self.notes.append(message)
        self._write_state()

    def _write_state(self) -> None:
        """Write `state.json`. On failure, such as a full disk, retry later instead of crashing."""
        if self._rewrite is not None:
            self._rewrite.cancel()
        state = {
            "phase": self.phase,
            "notes": self.notes,
            "written": time.time(),
            "startedWith": self._started_with,
            "components": {
                name: {**vars(status), "port": self.supervisor.components[name].port}
                for name, status in self.supervisor.states.items()
            },
        }
        try:
            write_atomically(state_file(self.config), json.dumps(state))
        except OSError:
            loop = asyncio.get_running_loop()
            self._rewrite = loop.call_later(REWRITE_SECONDS, self._write_state)


def startup_only_sections(config: StackConfig) -> dict[str, Any]:
    """Return the spec sections that processes read only at startup."""
    spec: dict[str, Any] = msgspec.to_builtins(config.resource.spec)
    return {name: section for name, section in spec.items() if name not in PROVISIONED}


def state_file(config: StackConfig) -> Path:
    """Return the path of the stack's `state.json`."""
    return config.paths.folder() / "state.json"


def infrastructure(config: StackConfig) -> list[ManagedProcess]:
    """Return the components that must run before provisioning: servers and simulators."""
    paths = config.paths
    factories = (
        databases.mongod,
        databases.redis,
        broker.epmd,
        broker.rabbitmq,
        databases.postgres,
        keycloak.keycloak,
        object_store.s3,
    )
    simulators = [portal(config)]
    payment_clients = [
        service for service in config.resource.spec.services if "payments" in service.needs
    ]
    if payment_clients and config.resource.spec.payments.provider == "simulated":
        simulators.append(payments(config, payment_clients[0].port))
    return [*(factory(paths) for factory in factories), *simulators]


def portal(config: StackConfig) -> ManagedProcess:
    """Define the process that runs the developer portal and the mail catcher."""
    ports = config.paths.ports
    return ManagedProcess(
        name="portal",
        command=(
            sys.executable,
            "-m",
            "local",
            "portal",
            "--state",
            str(config.paths.state),
            "--port",
            str(ports["portal"]),
            "--smtp",
            str(ports["smtp"]),
            "--reports-url",
            f"http://{LOOPBACK}:{ports['notifications']}/mail-reports",
            "--host",
            config.paths.host,
            "--services",
            ",".join(
                service.name
                for service in config.resource.spec.services
                if "host" not in service.needs
            ),
        ),
        # The portal builds the sale health report with the frontend service's settings.
        environment=environment.service_variables(config, "frontend"),
        ready=probes.http(f"http://{LOOPBACK}:{ports['portal']}/health"),
        port=ports["portal"],
        cwd=ROOT,
    )


def payments(config: StackConfig, webhook_port: int) -> ManagedProcess:
    """Define the payment simulator, which sends its webhooks to `webhook_port`."""
    ports = config.paths.ports
    keys = config.paths.secret("payments")
    return ManagedProcess(
        name="payments",
        command=(
            *(sys.executable, "-m", "simulators", "payments"),
            *("--state", str(config.paths.folder(PAYMENTS_DATA))),
            *("--port", str(ports["payments"])),
            *("--public-url", f"http://payments.{config.paths.host}"),
            *("--webhook-url", f"http://{LOOPBACK}:{webhook_port}/webhooks/stripe"),
        ),
        environment={
            "PAYMENTS_SECRET_KEY": keys["secretKey"],
            "PAYMENTS_WEBHOOK_SECRET": keys["webhookSecret"],
            # Without its own funds, the platform could refund and pay out only after two days.
            "PAYMENTS_OPENING_BALANCE": "100000000",
        },
        ready=probes.http(f"http://{LOOPBACK}:{ports['payments']}/health"),
        port=ports["payments"],
        cwd=ROOT,
    )


def services(config: StackConfig) -> list[ManagedProcess]:
    """Return the application services, the gateway and the optional components."""
    processes = [
        ManagedProcess(
            name=service.name,
            command=(sys.executable, "-m", "services", "run", service.name),
            environment=environment.service_variables(config, service.name),
            ready=probes.http(f"http://{LOOPBACK}:{service.port}/health/ready"),
            port=service.port,
            cwd=ROOT,
        )
        for service in config.resource.spec.services
    ]
    monitoring = prometheus.components(config.paths, [service.name for service in processes])
    agents = [backup.agent(config)] if backup_options.archive_seconds(config.paths.state) else []
    return [*processes, gateway(config), *monitoring, *agents]


def gateway(config: StackConfig) -> ManagedProcess:
    """Define Traefik with the generated gateway configuration."""
    paths = config.paths
    spec = config.resource.spec
    path = paths.state / "gateway.yaml"
    provider = spec.payments.url
    document = traefik.dynamic(
        hosts=[paths.host, LOOPBACK],
        services={
            service.name: traefik.Service(f"http://{LOOPBACK}:{service.port}", service.needs)
            for service in spec.services
        },
        extra_hosts={
            "auth": traefik.ExtraHost(f"http://{LOOPBACK}:{paths.ports['keycloak']}"),
            "mail": traefik.ExtraHost(
                f"http://{LOOPBACK}:{paths.ports['portal']}", "/mail", path="/dev"
            ),
            **({"payments": traefik.ExtraHost(provider, "/pay")} if provider else {}),
        },
        requests_per_second=spec.gateway.requests_per_second,
        burst=spec.gateway.burst,
        identity=traefik.Identity(spec.identity.realm.name, spec.gateway.identity_admin),
    )
    port = paths.ports["gateway"]
    return ManagedProcess(
        name="gateway",
        command=(
            *(sys.executable, "-m", "local.socket_activation", traefik.ENTRY_POINT),
            *(f"{LOOPBACK}:{port}", traefik.READY_PATH),
            str(fetch.program("traefik")),
            f"--providers.file.filename={path}",
            *traefik.static_arguments(listen=f"{LOOPBACK}:{port}"),
            *prometheus.gateway_arguments(paths),
        ),
        ready=probes.http(f"http://{LOOPBACK}:{port}{traefik.READY_PATH}"),
        prepare=lambda: _write(path, document),
        port=port,
        cwd=ROOT,
    )


async def provision(
    config: StackConfig, warn: Callable[[str], None], only: Collection[str] = ()
) -> list[Outcome]:
    """Reconcile MongoDB, RabbitMQ and Keycloak, and warn if stateful objects were re-created."""
    paths = config.paths
    managed = await paths.inventory.entries()
    outcomes = await reconcile(config.resource, paths.secrets, only, inventory=paths.inventory)
    recreated = [
        step
        for outcome in outcomes
        for step in outcome.done
        if lost_data.is_recreation(step, managed)
    ]
    if recreated:
        lost = lost_data.updated_message(recreated, time.strftime("%X"), "")
        warn(f"DATA LOST: {lost}. It is not restored automatically. To start over: make reset")
    return outcomes


async def create_bucket(config: StackConfig) -> None:
    """Create the S3 bucket if it does not exist.

    Raises:
        ComponentFailedError: The bucket could not be created.
    """
    ports = config.paths.ports
    bucket = config.resource.spec.object_store.bucket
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
        output, _ = await process.communicate(
            f"s3.bucket.create -name {bucket}\ns3.bucket.list\n".encode()
        )
    if bucket not in output.decode(errors="replace").rpartition("s3.bucket.list")[2]:
        raise ComponentFailedError(f"s3: could not create bucket {bucket}: {output[-300:]!r}")


def _summary(outcome: Outcome) -> str:
    if not outcome.done:
        return f"{outcome.system}: nothing to do"
    return f"{outcome.system}: {len(outcome.done)} changes"


def _write(path: Path, document: traefik.Document) -> None:
    path.write_text(json.dumps(document, indent=1))
