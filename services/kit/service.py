"""The lifecycle of a service process: startup, job supervision and graceful shutdown."""

import asyncio
import contextlib
import gc
import resource
import signal
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Protocol

from litestar import Litestar
from litestar.types import ASGIApp

from services.kit import tracing
from services.kit.http.middleware import (
    HeadAsGet,
    ServiceMiddleware,
    initialize_error_counters,
    limit_url_caches,
)
from services.kit.http.server import server as granian_server
from services.kit.restore_hooks import NO_HOOKS, RestoreHooks
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait, is_being_cancelled
from services.kit.runtime.health import Health
from services.kit.runtime.settings import ServerSettings

if TYPE_CHECKING:  # A service imports only the drivers that it uses.
    from services.kit.identity.verifier import TokenVerifier
    from services.kit.messaging.broker import Broker
    from services.kit.messaging.consumer import Consumer
    from services.kit.restored_database import RestoredDatabase

# The name of the job that publishes the outbox.
RELAY = "relay"
INITIAL_BACKOFF = 0.2
MAX_BACKOFF = 3.0
HEALTHY_SECONDS = 30.0
CLOSE_SECONDS = 5.0
# The connection limit includes idle and slow connections, so it far exceeds request concurrency.
CONNECTIONS = 4_096
# Extra connections for WebSockets, so that they do not crowd out requests and probes.
SOCKETS = 8_192
RESERVED_FDS = 512

log = logs.get(__name__)

Job = Callable[[], Awaitable[object]]


class HttpServer(Protocol):
    """An embedded HTTP server."""

    async def serve(self) -> None:
        """Serve requests until `stop` is called and open requests have finished."""
        ...

    def stop(self) -> None:
        """Begin a graceful shutdown."""
        ...


class RealtimeServer(Protocol):
    """A Socket.IO server that runs alongside the HTTP API. See `notifications/realtime`."""

    def server(self, app: ASGIApp, *, address: str, port: int, connections: int) -> HttpServer:
        """Create a server that handles both the HTTP application and socket connections."""
        ...

    @property
    def jobs(self) -> Mapping[str, Job]:
        """The socket server's background jobs by name."""
        ...

    async def check(self) -> None:
        """Raise an exception unless messages from other service instances arrive through Redis."""
        ...

    async def close(self) -> None:
        """Close the Redis connections used to communicate with other service instances."""
        ...


async def _succeed() -> bool:
    return True


@dataclass(frozen=True, kw_only=True)
class SandboxSupport:
    """What `kit/sandbox.py` needs of a service to run the synthetic journey (ADR 106).

    Args:
        verifier: Accepts only the journey's tokens.
        jobs: The names of the jobs that run in a sandbox, besides its consumer.
        paths: The only paths that a sandbox serves, or ``None`` for all paths.
        provision: Creates what the journey needs outside the database, from a request body.
        claim: Acquires or renews the lease. Returns False if another replica's sandbox has it.
        release: Releases the lease.
        clear: Deletes the data of earlier runs.
    """

    verifier: "TokenVerifier"
    jobs: Sequence[str] = ()
    paths: Collection[str] | None = None
    provision: Callable[[bytes], Awaitable[None]] | None = None
    claim: Callable[[], Awaitable[bool]] = _succeed
    release: Job = _succeed
    clear: Job = _succeed

    def allows(self, path: str) -> bool:
        """Return whether a sandbox serves the path."""
        return self.paths is None or path in self.paths


@dataclass(frozen=True, kw_only=True)
class Service:
    """A runnable service: its HTTP application, background jobs and lifecycle hooks.

    Args:
        name: Service name.
        app: The HTTP application.
        health: The health checks.
        prepare: Startup steps, such as index creation. Each is retried until it succeeds.
        early_jobs: Background loops that start without waiting for `prepare`.
        jobs: Background loops that start after `prepare`. A job that exits is restarted.
        close: Shutdown steps, run in order.
        sockets: The Socket.IO server, if any.
        broker: The RabbitMQ client, if any.
        consumers: The queue consumers, which are also among the `jobs`.
        database: The recovery state of the service's database, if it has one.
        restore_hooks: The service's steps in the recovery after a restore.
        sandbox: The support for the synthetic journey, if the service takes part in it.
        wrap: Wraps the application, outside all middleware.
    """

    name: str
    app: Litestar
    health: Health
    prepare: Sequence[Job] = ()
    early_jobs: Mapping[str, Job] = field(default_factory=dict)
    jobs: Mapping[str, Job] = field(default_factory=dict)
    close: Sequence[Job] = ()
    sockets: RealtimeServer | None = None
    broker: "Broker | None" = None
    consumers: "Sequence[Consumer]" = ()
    database: "RestoredDatabase | None" = None
    restore_hooks: RestoreHooks = NO_HOOKS
    sandbox: SandboxSupport | None = None
    wrap: Callable[[ASGIApp], ASGIApp] | None = None


async def run(*services: tuple[Service, ServerSettings]) -> None:
    """Run services until SIGTERM, SIGINT or a server exit, then shut all down gracefully."""
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for name in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(name, stop.set)
    # Startup objects live forever. Freezing them saves 50 ms in each full garbage collection.
    gc.collect()
    gc.freeze()
    async with asyncio.TaskGroup() as group:
        for service, settings in services:
            group.create_task(_serve(service, settings, stop))
    await asyncio.to_thread(tracing.close)


async def _serve(service: Service, settings: ServerSettings, stop: asyncio.Event) -> None:
    metrics.publish_build_info(service.name)
    with logs.bind(service=service.name):
        async with running(service):
            server = _server(service, settings)
            serving = asyncio.create_task(server.serve())
            log.info("serving", address=f"{settings.bind}:{settings.port}")
            stopping = asyncio.create_task(stop.wait())
            await asyncio.wait({serving, stopping}, return_when=asyncio.FIRST_COMPLETED)
            stop.set()
            service.health.draining = True
            log.info("draining")
            await asyncio.wait({serving}, timeout=settings.linger_seconds)
            server.stop()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(settings.drain_seconds):
                    await serving
        log.info("stopped")


@contextlib.asynccontextmanager
async def running(service: Service) -> AsyncIterator[Service]:
    """Run a service's background jobs during the block, and its shutdown steps afterwards."""
    work = asyncio.create_task(_run_jobs(service))
    try:
        yield service
    finally:
        await cancel_and_wait(work)
        await close_service(service)


async def close_service(service: Service) -> None:
    """Run all of a service's shutdown steps, even if some fail."""
    for close in service.close:
        await _close(close)


async def _close(close: Job) -> None:
    """Run one shutdown step with a timeout, and log any failure."""
    try:
        async with asyncio.timeout(CLOSE_SECONDS):
            await close()
    except Exception as error:  # noqa: BLE001 - the remaining steps must still run
        log.warning("shutdown step failed", step=close.__qualname__, error=repr(error))


async def _run_jobs(service: Service) -> None:
    def start(jobs: Mapping[str, Job]) -> list[asyncio.Task[None]]:
        # Creating the series now lets PromQL `increase` see the first crash.
        return [
            asyncio.create_task(
                supervise(name, job, on_crash=metrics.JOB_CRASHES.labels(service.name, name).inc)
            )
            for name, job in jobs.items()
        ]

    tasks = start(service.early_jobs)
    try:
        if service.database:
            await supervise(f"{service.name}: fence", service.database.check_not_fenced, once=True)
        for prepare in service.prepare:
            await supervise(f"{service.name}: prepare", prepare, once=True)
        service.health.prepared = True
        tasks += start(service.jobs)
        await asyncio.gather(*tasks)
    finally:
        await cancel_and_wait(*tasks)


async def supervise(
    name: str, job: Job, *, once: bool = False, on_crash: Callable[[], None] = lambda: None
) -> None:
    """Restart a job with exponential backoff whenever it exits. With `once`, stop on success."""
    backoff = INITIAL_BACKOFF
    loop = asyncio.get_running_loop()
    while True:
        started = loop.time()
        try:
            await job()
            if once:
                return
            log.warning("job exited, restarting", job=name)
        except asyncio.CancelledError:
            if is_being_cancelled():
                raise
            log.warning("job lost its connection, restarting", job=name)
        except Exception as error:  # noqa: BLE001 - the supervisor must survive any job error
            log.warning("job failed, restarting", job=name, error=repr(error))
        on_crash()
        backoff = INITIAL_BACKOFF if loop.time() - started > HEALTHY_SECONDS else backoff
        await asyncio.sleep(backoff)
        backoff = min(backoff * 2, MAX_BACKOFF)


def _server(service: Service, settings: ServerSettings) -> HttpServer:
    """Create the HTTP server. Socket services use Uvicorn, as open sockets block Granian's exit."""
    initialize_error_counters(service.name, service.app)
    app: ASGIApp = ServiceMiddleware(
        limit_url_caches(HeadAsGet(service.app), service.app),
        service=service.name,
        log_every=settings.log_every,
        is_draining=lambda: service.health.draining,
    )
    if service.wrap is not None:
        app = service.wrap(app)
    connections = _connection_limit(CONNECTIONS + (SOCKETS if service.sockets else 0))
    create_server = service.sockets.server if service.sockets else granian_server
    return create_server(app, address=settings.bind, port=settings.port, connections=connections)


def _connection_limit(desired: int) -> int:
    """Raise the process's open file limit, and return how many connections it allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    soft = max(soft, min(hard, desired + RESERVED_FDS))
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    return max(min(desired, soft - RESERVED_FDS), RESERVED_FDS)
