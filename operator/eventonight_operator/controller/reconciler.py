"""Keeps one resource as it says: looks, lets each system work alone, tells how they fare."""

import asyncio
import time
from collections.abc import Callable, Collection
from typing import Any

from eventonight_operator.controller import deletion
from eventonight_operator.controller.installation import FINALIZER, Installation
from eventonight_operator.controller.schedule import SOON_SECONDS
from eventonight_operator.controller.status_reporter import StatusReporter
from eventonight_operator.controller.system_runs import SystemRuns
from eventonight_operator.engine import metrics
from eventonight_operator.engine.annotations import ROTATE
from eventonight_operator.kube.client import CONFLICT, Kube, KubeError
from eventonight_operator.kube.events import EventRecorder, Kind
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.timestamps import age
from eventonight_operator.spec import ResourceError, decode
from eventonight_operator.status.status_store import StatusStore

KIND = "EvenToNight"
# Events come in bursts; one look answers all of a burst.
BURST_SECONDS = 0.2
RELEASES = 5
MAX_DELAY_SECONDS = 30.0

log = logs.get(__name__)
Document = dict[str, Any]


class Reconciler:
    """Keeps one resource until it is gone.

    Args:
        kube: the API.
        name: the resource.
        version: the operator's own.
        clock: seconds that only go forward.
    """

    def __init__(
        self, kube: Kube, name: str, version: str, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self.name = name
        self.last_pass_at = clock()
        self._kube = kube
        self._clock = clock
        self._events = EventRecorder(kube)
        self._runs = SystemRuns(clock, self._record_event)
        self._reports = StatusReporter(version, self._record_event)
        self._woken = asyncio.Event()
        self._now: Installation | None = None
        self._store: StatusStore | None = None

    def wake(self, systems: Collection[str] | None = None) -> None:
        """Look at systems now; ``None``: at all, even those left alone because they failed."""
        if systems is None:
            self._runs.schedule.reset()
        else:
            self._runs.schedule.wake(systems)
        self._woken.set()

    def refers_to(self, secret: str) -> bool:
        """Tell whether the resource, as it was read last, names a Secret."""
        return self._now is not None and secret in self._now.references

    async def run(self) -> None:
        """Keep the resource as it says until it is gone."""
        try:
            with logs.bind(resource=self.name):
                rest = await self._pass()
                while rest is not None:
                    await self._wait(rest)
                    rest = await self._pass()
        finally:
            await self._runs.stop()

    async def release(self) -> None:
        """Release the resource at once, whatever is left behind: the namespace ends."""
        await self._runs.stop()
        document = await self._kube.get(KIND, self.name)
        if document is not None and _is_held(document):
            now, store = await self._read(document)
            progress = await deletion.advance(now, store, 0.0, hurry=True)
            await self._release(store, progress)

    async def _pass(self) -> float | None:
        """Look once; return after how many seconds to look again, ``None`` if there is no more."""
        try:
            document = await self._kube.get(KIND, self.name)
            if document is None:
                await self._gone()
                return None
            rest = await self._look_at(document)
        except KubeError as error:
            if error.status != CONFLICT:
                log.warning("the API server refuses", error=error.message)
            return SOON_SECONDS
        self.last_pass_at = self._clock()
        metrics.LOOKED.labels(self.name).set_to_current_time()
        return rest

    async def _look_at(self, document: Document) -> float:
        try:
            now, store = await self._read(document)
        except ResourceError as error:
            await self._unreadable(document, str(error))
            return MAX_DELAY_SECONDS
        if now.resource.metadata.deletion_timestamp is not None:
            await self._runs.stop()
            await self._delete(now, store, document)
            return SOON_SECONDS
        if now.paused:
            await self._runs.invalidate()
            await self._reports.paused(now, store)
            return MAX_DELAY_SECONDS
        await self._sync_finalizer(now, document)
        await self._rotate(now, store)
        await self._runs.run_due(now, store)
        await self._reports.working(now, store, self._runs)
        return self._runs.next_in(now)

    async def _read(self, document: Document) -> tuple[Installation, StatusStore]:
        """Return the resource's systems, built anew when it says something else than before."""
        resource = decode(document)
        now = self._now
        store = self._store
        if now is None or store is None or now.resource.metadata.uid != resource.metadata.uid:
            await self._runs.forget()
            store = StatusStore(self._kube, self.name, document)
            now = None
        if now is not None:
            now.is_superseded = now.generation != resource.metadata.generation
        if now is None or now.is_superseded:
            now = Installation(resource, self._kube)
            self._runs.schedule.reset()
        now.resource = resource
        now.secrets.refresh()
        store.refreshed(document)
        self._now = now
        self._store = store
        return now, store

    async def _unreadable(self, document: Document, words: str) -> None:
        """Report a resource that breaks a rule; even then, its deletion comes to an end."""
        metadata = document["metadata"]
        store = self._store or StatusStore(self._kube, self.name, document)
        if "deletionTimestamp" not in metadata:
            await self._reports.unreadable(self.name, metadata["generation"], store, words)
        elif age(metadata["deletionTimestamp"]) > deletion.GIVE_UP_SECONDS:
            orphans = tuple(store.status.inventory)
            await self._release(store, deletion.Progress(orphans=orphans))

    async def _sync_finalizer(self, now: Installation, document: Document) -> None:
        """Hold the resource back from going only if there is something to be done before."""
        if bool(now.to_delete()) != _is_held(document):
            await self._set_held(document, held=not _is_held(document))

    async def _set_held(self, document: Document, *, held: bool) -> None:
        others = [one for one in document["metadata"].get("finalizers") or [] if one != FINALIZER]
        metadata = {
            "finalizers": [*others, FINALIZER] if held else others,
            "resourceVersion": document["metadata"]["resourceVersion"],
        }
        await self._kube.merge(KIND, self.name, {"metadata": metadata})

    async def _rotate(self, now: Installation, store: StatusStore) -> None:
        group = now.resource.metadata.annotations.get(ROTATE)
        # The next rotation would take the account that pods of before the last one have. The order
        # stands until that has ended.
        if group is None or now.credentials.is_rotating(await store.entries()):
            return
        await self._runs.collect_soon(now, store)
        try:
            rotation = await now.credentials.rotate(
                group, await store.adopted(), await store.entries()
            )
        except ValueError as error:
            await self._record_event("Warning", "InvalidReference", f"{ROTATE}: {error}")
        else:
            if rotation.new:
                # Before the annotation goes: who waits for Ready then waits for the new accounts.
                await self._runs.invalidate()
                await self._reports.rotated(now, store)
                await self._record_event(
                    "Normal", "CredentialsRotated", f"new: {', '.join(rotation.new)}"
                )
            if rotation.left:
                words = f"{ROTATE}: left as they are: {'; '.join(rotation.left)}"
                await self._record_event("Warning", "ObjectRefused", words)
        await self._kube.merge(KIND, self.name, {"metadata": {"annotations": {ROTATE: None}}})

    async def _delete(self, now: Installation, store: StatusStore, document: Document) -> None:
        if not _is_held(document):
            return
        elapsed = age(str(now.resource.metadata.deletion_timestamp))
        hurry = await namespace_ends(self._kube)
        progress = await deletion.advance(now, store, elapsed, hurry=hurry)
        for note in progress.retained:
            log.warning(note, reason="Retained")
            await self._record_event("Warning", "Retained", note)
        if progress.done:
            await self._release(store, progress)
        else:
            log.info("the deletion goes on", blocked=progress.blocked, waiting=progress.waiting)
            await self._reports.deleting(now, store, progress)

    async def _release(self, store: StatusStore, progress: deletion.Progress) -> None:
        staying = [one for one in store.status.inventory if one not in progress.orphans]
        for kind, reason, note in deletion.final_events(progress, staying):
            log.warning(note, reason=reason)
            await self._record_event(kind, reason, note)
        for number in range(RELEASES):
            document = await self._kube.get(KIND, self.name)
            if document is None or not _is_held(document):
                break
            try:
                await self._set_held(document, held=False)
            except KubeError as error:
                # Somebody wrote to it in between: whoever deletes it, say.
                if error.status != CONFLICT or number + 1 == RELEASES:
                    raise
            else:
                break
        log.info("released")

    async def _gone(self) -> None:
        """Tell what stays when a resource that was not held back is gone."""
        if self._now is None or self._store is None or self._now.to_delete():
            return
        for kind, reason, note in deletion.final_events(
            deletion.Progress(), self._store.status.inventory
        ):
            await self._record_event(kind, reason, note)

    async def _record_event(self, kind: Kind, reason: str, note: str) -> None:
        if self._now is not None:
            await self._events.record(self._now.resource, kind, reason, note)

    async def _wait(self, seconds: float) -> None:
        """Rest until woken, until an attempt ends or something is due."""
        waking = asyncio.create_task(self._woken.wait())
        tasks = {waking, *self._runs.running}
        timeout = min(seconds, MAX_DELAY_SECONDS)
        try:
            await asyncio.wait(tasks, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        finally:
            waking.cancel()
        if self._woken.is_set():
            await asyncio.sleep(BURST_SECONDS)
        self._woken.clear()


async def namespace_ends(kube: Kube) -> bool:
    """Tell whether the namespace itself is being deleted; what cannot be told is no."""
    try:
        found = await kube.get("Namespace", kube.namespace)
    except KubeError:
        return False
    return found is not None and "deletionTimestamp" in found["metadata"]


def _is_held(document: Document) -> bool:
    return FINALIZER in (document["metadata"].get("finalizers") or [])
