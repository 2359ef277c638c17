"""The operator's process: elect, watch with kopf, keep one reconciler per resource."""

import asyncio
import contextlib
import signal
import time
from collections.abc import Coroutine
from functools import partial
from typing import Any

from eventonight_operator.controller.reconciler import KIND, Reconciler, namespace_ends
from eventonight_operator.engine import metrics
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.external_metrics.server import MetricsServer, serving_metrics
from eventonight_operator.kube.access import Access, find
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.kube.metadata import Change
from eventonight_operator.process.leader_election import Election
from eventonight_operator.process.probes import serving
from eventonight_operator.process.watches import SECRET, watch
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.runtime.settings import Settings, product_version
from eventonight_operator.systems.workloads import NAME as WORKLOADS

STALE_SECONDS = 120.0
SWEEP_SECONDS = 30.0
# What of a resource's metadata asks for a look; its status is our own word.
NEWS = ("uid", "generation", "annotations", "deletionTimestamp")
INSTANCE = "app.kubernetes.io/instance"
LET_GO_SECONDS = 25.0
CLOSE_SECONDS = 10.0
PAUSE_SECONDS = 2.0

log = logs.get(__name__)
Document = dict[str, Any]


class Leader:
    """The reconcilers of a replica while it leads.

    Args:
        kube: the API.
        version: the operator's own.
    """

    def __init__(self, kube: Kube, version: str) -> None:
        self._kube = kube
        self._version = version
        self._group: asyncio.TaskGroup | None = None
        self._kept: dict[str, Reconciler] = {}
        self._seen: dict[str, str] = {}
        self._looking: set[asyncio.Task[None]] = set()

    @property
    def beats(self) -> dict[str, float]:
        """When each resource was last looked at to the end."""
        return {name: one.last_pass_at for name, one in self._kept.items()}

    async def run(self) -> None:
        """Keep every resource of the namespace, also those that no event told of."""
        async with asyncio.TaskGroup() as group:
            self._group = group
            try:
                await self._sweep()
            finally:
                await self._stop_reconcilers()  # the group would cancel each only once

    async def _sweep(self) -> None:
        while True:
            with contextlib.suppress(KubeError):
                for one in await self._kube.items(KIND):
                    self._keep(one["metadata"]["name"])
            await asyncio.sleep(SWEEP_SECONDS)

    async def _stop_reconcilers(self) -> None:
        self._group = None
        await cancel_and_wait(*self._looking)

    async def release(self) -> None:
        """Release every resource if the namespace itself ends: nobody could do so later."""
        if self._kept and await namespace_ends(self._kube):
            log.warning("the namespace ends; releasing its resources")
            kept = list(self._kept.values())
            # Who still looks after a resource would write to it meanwhile, and hold it again.
            await self._stop_reconcilers()
            async with asyncio.timeout(LET_GO_SECONDS):
                await asyncio.gather(*(one.release() for one in kept))

    def resource_event(self, document: Document) -> None:
        """Take notice of an event of a resource."""
        metadata = document["metadata"]
        name = metadata["name"]
        fresh = [metadata.get(key) for key in NEWS]
        self._keep(name)
        if name in self._kept and self._is_news(f"{KIND}/{name}", repr(fresh)):
            self._kept[name].wake()

    def child_event(self, kind: str, document: Document, *, gone: bool) -> None:
        """Take notice of an event of something that was made for a resource."""
        metadata = document["metadata"]
        owner = self._kept.get((metadata.get("labels") or {}).get(INSTANCE, ""))
        mark = f"{metadata['resourceVersion']}{' gone' if gone else ''}"
        if self._is_news(f"{kind}/{metadata['name']}", mark) and owner is not None:
            owner.wake({WORKLOADS})

    def secret_event(self, change: Change) -> None:
        """Take notice of a Secret: whichever resources refer to it are looked at, at once."""
        readers = [one for one in self._kept.values() if one.refers_to(change.name)]
        mark = f"{change.version}{' gone' if change.gone else ''}"
        if readers and self._is_news(f"{SECRET}/{change.name}", mark):
            for one in readers:
                one.wake()

    def _is_news(self, place: str, mark: str) -> bool:
        """Tell whether this was not seen before: watches tell all over again when reopened."""
        known = self._seen.get(place)
        self._seen[place] = mark
        return known != mark

    def _keep(self, name: str) -> None:
        if self._group is not None and name not in self._kept:
            reconciler = self._kept[name] = Reconciler(self._kube, name, self._version)
            task = self._group.create_task(self._until_gone(reconciler))
            self._looking.add(task)
            task.add_done_callback(self._looking.discard)

    async def _until_gone(self, reconciler: Reconciler) -> None:
        try:
            await reconciler.run()
        finally:
            metrics.forget(reconciler.name)
            del self._kept[reconciler.name]


class Process:
    """One replica.

    Args:
        access: the way to the API server.
        settings: of this process.
    """

    def __init__(self, access: Access, settings: Settings) -> None:
        self._access = access
        self._settings = settings
        self._stop = asyncio.Event()
        self._leader: Leader | None = None
        self._election: Election | None = None

    async def run(self) -> None:
        """Stand by, lead while elected, until told to stop."""
        settings = self._settings
        install_signal_handlers(self._stop)
        async with Kube(self._access, f"eventonight-operator/{settings.pod_name}") as kube:
            election = self._election = Election(kube, settings.lease_name, settings.pod_name)
            FENCE.set_fence(election.check)
            async with (
                serving(settings.bind, settings.port, self.trouble, kube),
                serving_metrics(self._metrics_server(kube, election)),
            ):
                while not self._stop.is_set():
                    log.info("waiting for the lease", identity=settings.pod_name)
                    if await self._or_stop(election.acquire()):
                        log.info("leading", identity=settings.pod_name)
                        await self._lead(kube, election)
            await election.release()
        log.info("stopped")

    def _metrics_server(self, kube: Kube, election: Election) -> MetricsServer | None:
        """Return the server of the external metrics API, if it is to be served."""
        address = self._settings.bind, self._settings.metrics_api_port
        if not address[1]:
            return None
        return MetricsServer(self._access, kube, address, lambda: election.leading)

    def trouble(self) -> str:
        """Return why this process should be started again, empty while all is well."""
        now = time.monotonic()
        if self._election is not None and now - self._election.last_attempt_at > STALE_SECONDS:
            return "the election stands still"
        beats = self._leader.beats if self._leader is not None else {}
        late = [name for name, beat in beats.items() if now - beat > STALE_SECONDS]
        return f"not looked at for {STALE_SECONDS:g} s: {', '.join(late)}" if late else ""

    async def _lead(self, kube: Kube, election: Election) -> None:
        """Lead until the lease is lost, we are told to stop, or something breaks."""
        leader = self._leader = Leader(kube, product_version())
        ended = asyncio.Event()
        keeping = asyncio.create_task(election.keep())
        stopping = asyncio.create_task(self._stop.wait())
        working = asyncio.create_task(leader.run())
        # kopf hears signals, too; but the namespace may end, and then there is something to do
        # before, so we hear them again after it.
        ready = partial(install_signal_handlers, self._stop)
        watching = asyncio.create_task(watch(self._access, leader, ended, ready))
        parts = {keeping, stopping, working, watching}
        done, _ = await asyncio.wait(parts, return_when=asyncio.FIRST_COMPLETED)
        if stopping in done:
            with contextlib.suppress(KubeError, TimeoutError):
                await leader.release()
        await cancel_and_wait(working)
        ended.set()
        await asyncio.wait({watching}, timeout=CLOSE_SECONDS)
        # Only once: a second cancellation would break off the wait for the watchers of kopf.
        for part in parts:
            part.cancel()
        for result in await asyncio.gather(*parts, return_exceptions=True):
            if isinstance(result, Exception):
                log.error("leadership lost with error", exc_info=result)
        self._leader = None
        if not self._stop.is_set():
            await election.release()
            await self._or_stop(asyncio.sleep(PAUSE_SECONDS))

    async def _or_stop(self, work: Coroutine[Any, Any, None]) -> bool:
        """Do some work unless told to stop before; return whether it was done."""
        task = asyncio.create_task(work)
        stopping = asyncio.create_task(self._stop.wait())
        await asyncio.wait({task, stopping}, return_when=asyncio.FIRST_COMPLETED)
        done = task.done()
        await cancel_and_wait(task, stopping)
        return done


def install_signal_handlers(stop: asyncio.Event) -> None:
    """Set an event when the process is told to stop."""
    for name in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(name, stop.set)


def main(settings: Settings) -> None:
    """Run the operator until told to stop."""
    logs.configure(level=settings.log_level, style=settings.log_format)
    asyncio.run(_run(settings))


async def _run(settings: Settings) -> None:
    await Process(await find(), settings).run()
