"""A service as one value, and how a process runs it: start, supervise, drain, stop."""

import asyncio
import contextlib
import gc
import resource
import signal
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol

from litestar import Litestar
from litestar.types import ASGIApp

from services.kit import tracing
from services.kit.http.middleware import (
    HeadAsGet,
    ServiceMiddleware,
    forgetting_long_targets,
    initialize_failures,
)
from services.kit.runtime import logs, metrics
from services.kit.runtime.cancellation import cancel_and_wait, is_being_cancelled
from services.kit.runtime.health import Health
from services.kit.runtime.settings import ServerSettings

INITIAL_BACKOFF = 0.2
MAX_BACKOFF = 3.0
HEALTHY_SECONDS = 30.0
CLOSE_SECONDS = 5.0
# Idle and slow connections count too, so there must be many more than requests are ever under way.
CONNECTIONS = 4_096
# Sockets are connections, too: they must not use up those of requests and probes.
SOCKETS = 8_192
RESERVED_FDS = 512

log = logs.get(__name__)

Job = Callable[[], Awaitable[object]]


class SocketSide(Protocol):
    """The sockets of a service, as `notifications/realtime` has them."""

    def server(self, app: ASGIApp, *, address: str, port: int, connections: int) -> Any:
        """Return what serves an application and the sockets, with `serve` and `stop`."""
        ...

    @property
    def jobs(self) -> Mapping[str, Job]:
        """What has to run in the background, by name."""
        ...

    async def check(self) -> None:
        """Check that this replica hears the others."""
        ...

    async def close(self) -> None:
        """Let go of what the replicas hear each other by."""
        ...


@dataclass(frozen=True, kw_only=True)
class Service:
    """Everything one bounded context runs.

    Args:
        name: the service's name.
        app: its HTTP side.
        health: its readiness.
        prepare: run to success once before the jobs start, tried again until it works (indexes).
        first_jobs: background loops by name that do not wait for that (signing keys).
        jobs: the others (relay, consumers, schedules); each is started again if it ends.
        close: run at the end, in order.
        sockets: its Socket.IO side, if it has one.
    """

    name: str
    app: Litestar
    health: Health
    prepare: Sequence[Job] = ()
    first_jobs: Mapping[str, Job] = field(default_factory=dict)
    jobs: Mapping[str, Job] = field(default_factory=dict)
    close: Sequence[Job] = ()
    sockets: SocketSide | None = None


async def run(*served: tuple[Service, ServerSettings]) -> None:
    """Serve until SIGTERM or SIGINT or until one server ends, then drain and stop all."""
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()
    for name in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(name, stop.set)
    # What is there by now stays: the collector need not look at it again, 50 ms each time.
    gc.collect()
    gc.freeze()
    async with asyncio.TaskGroup() as group:
        for service, settings in served:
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
    """Keep a service's background work going for the length of a block."""
    work = asyncio.create_task(_work(service))
    try:
        yield service
    finally:
        await cancel_and_wait(work)
        for close in service.close:
            await _close(close)


async def _close(close: Job) -> None:
    """Close one thing; what does not let go in time neither keeps the rest nor the process."""
    try:
        async with asyncio.timeout(CLOSE_SECONDS):
            await close()
    except Exception as error:  # noqa: BLE001 - whatever goes wrong, the others are closed too
        log.warning("closing failed", what=close.__qualname__, error=repr(error))


async def _work(service: Service) -> None:
    tasks = [asyncio.create_task(supervise(*job)) for job in service.first_jobs.items()]
    try:
        for prepare in service.prepare:
            await supervise(f"{service.name}: prepare", prepare, once=True)
        service.health.prepared = True
        tasks += [asyncio.create_task(supervise(name, job)) for name, job in service.jobs.items()]
        await asyncio.gather(*tasks)
    finally:
        await cancel_and_wait(*tasks)


async def supervise(name: str, job: Job, *, once: bool = False) -> None:
    """Run a job again whenever it ends, with growing pauses; ``once``: until it succeeds."""
    pause = INITIAL_BACKOFF
    loop = asyncio.get_running_loop()
    while True:
        started = loop.time()
        try:
            await job()
            if once:
                return
            log.warning("a job ended and is started again", job=name)
        except asyncio.CancelledError:
            if is_being_cancelled():
                raise
            log.warning("a job's connection ended it, it is started again", job=name)
        except Exception as error:  # noqa: BLE001 - a supervisor outlives whatever its job raises
            log.warning("a job failed and is started again", job=name, error=repr(error))
        pause = INITIAL_BACKOFF if loop.time() - started > HEALTHY_SECONDS else pause
        await asyncio.sleep(pause)
        pause = min(pause * 2, MAX_BACKOFF)


def _server(service: Service, settings: ServerSettings) -> Any:
    """Return the server; granian does not end while sockets are open, so another one has these."""
    initialize_failures(service.name, service.app)
    app = ServiceMiddleware(
        forgetting_long_targets(HeadAsGet(service.app), service.app),
        service=service.name,
        log_every=settings.log_every,
        is_draining=lambda: service.health.draining,
    )
    if service.sockets is None:
        from services.kit.http.server import server  # noqa: PLC0415 - 5 MiB
    else:
        server = service.sockets.server
    connections = _connections(CONNECTIONS + (SOCKETS if service.sockets else 0))
    return server(app, address=settings.bind, port=settings.port, connections=connections)


def _connections(wanted: int) -> int:
    """Return how many connections may be open at once, having raised the process' own limit."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    soft = max(soft, min(hard, wanted + RESERVED_FDS))
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    return max(min(wanted, soft - RESERVED_FDS), RESERVED_FDS)
