"""The reconcile loop of one resource: read it, reconcile each system, and update the status."""

import asyncio
import json
import time
from collections.abc import Callable, Collection
from typing import Any

from eventonight_operator.controller import deletion
from eventonight_operator.controller.backups import Backups
from eventonight_operator.controller.installation import FINALIZER, Installation
from eventonight_operator.controller.restorer import Restorer, suspends_systems
from eventonight_operator.controller.schedule import SOON_SECONDS
from eventonight_operator.controller.selling import SellingMonitor
from eventonight_operator.controller.status_reporter import StatusReporter
from eventonight_operator.controller.system_runs import SystemRuns
from eventonight_operator.controller.updater import Updater
from eventonight_operator.engine import metrics
from eventonight_operator.engine.annotations import ROTATE, ROTATION_RESULT
from eventonight_operator.kube.client import CONFLICT, Kube, KubeError
from eventonight_operator.kube.events import EventRecorder, Kind
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.timestamps import age
from eventonight_operator.spec import ResourceError, decode
from eventonight_operator.status.status_store import StatusStore

KIND = "EvenToNight"
# Watch events arrive in bursts, so wait briefly and handle them in one reconcile pass.
DEBOUNCE_SECONDS = 0.2
FINALIZER_ATTEMPTS = 5
MAX_DELAY_SECONDS = 30.0

log = logs.get(__name__)
Document = dict[str, Any]


class Reconciler:
    """Reconciles one EvenToNight resource until it is deleted.

    Args:
        kube: Kubernetes API client.
        name: Name of the resource.
        version: Operator version to report in the status.
        clock: Monotonic clock in seconds.
    """

    def __init__(
        self, kube: Kube, name: str, version: str, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self.name = name
        self.last_pass_at = clock()
        self._kube = kube
        self._version = version
        self._clock = clock
        self._events = EventRecorder(kube)
        self._runs = SystemRuns(clock, self._record_event)
        self._reports = StatusReporter(version, self._record_event)
        self._updater = Updater(kube, version, self._record_event, clock)
        self._backups = Backups(kube, self._record_event, clock)
        self._woken = asyncio.Event()
        self._selling = SellingMonitor(kube, self._woken.set, clock)
        self._installation: Installation | None = None
        self._store: StatusStore | None = None

    def wake(self, systems: Collection[str] | None = None) -> None:
        """Trigger reconciliation of the given systems. ``None`` selects all and resets backoff."""
        if systems is None:
            self._runs.schedule.reset()
        else:
            self._runs.schedule.wake(systems)
        self._woken.set()

    def refers_to(self, secret: str) -> bool:
        """Return whether the most recently read spec references the Secret."""
        return self._installation is not None and secret in self._installation.references

    async def run(self) -> None:
        """Run reconcile passes until the resource no longer exists."""
        try:
            with logs.bind(resource=self.name):
                delay = await self._pass()
                while delay is not None:
                    await self._wait(delay)
                    delay = await self._pass()
        finally:
            await self._runs.stop()
            await asyncio.gather(self._selling.stop(), self._updater.stop())

    async def release(self) -> None:
        """Try cleanup once and remove the finalizer, because the namespace is terminating."""
        await self._runs.stop()
        document = await self._kube.get(KIND, self.name)
        if document is not None and _has_finalizer(document):
            installation, store = await self._read(document)
            progress = await deletion.advance(installation, store, 0.0, no_wait=True)
            await self._release(store, progress)

    async def _pass(self) -> float | None:
        """Run one reconcile pass.

        Return the seconds until the next, or ``None`` if the resource is gone.
        """
        try:
            document = await self._kube.get(KIND, self.name)
            if document is None:
                await self._report_retained()
                return None
            delay = await self._reconcile(document)
        except KubeError as error:
            if error.status != CONFLICT:
                log.warning("Kubernetes API request failed", error=error.message)
            return SOON_SECONDS
        self.last_pass_at = self._clock()
        metrics.LAST_PASS.labels(self.name).set_to_current_time()
        return delay

    async def _reconcile(self, document: Document) -> float:
        try:
            installation, store = await self._read(document)
        except ResourceError as error:
            await self._handle_invalid(document, str(error))
            return MAX_DELAY_SECONDS
        if installation.resource.metadata.deletion_timestamp is not None:
            await self._runs.stop()
            await self._selling.stop()
            await self._updater.suspend(installation.resource, store, "the resource was deleted")
            await self._delete(installation, store, document)
            return SOON_SECONDS
        if installation.paused:
            await self._runs.invalidate()
            await self._updater.suspend(installation.resource, store, "reconciliation was paused")
            await self._selling.suspend("ReconcilePaused", "the journey does not run while paused")
            await self._reports.report_paused(installation, store, self._selling.condition)
            return min(MAX_DELAY_SECONDS, await self._backups.observe(installation, store))
        await self._sync_finalizer(installation, document)
        await installation.volumes.reconcile()
        restorer = Restorer(
            self._kube, installation, store, self._runs, self._record_event, self._version
        )
        delay = await restorer.run()
        if not installation.matches(store.status.restore):
            return 0.0  # The next pass rebuilds the systems.
        if not suspends_systems(store.status.restore):
            delay = min(delay, await self._run_systems(installation, store))
        delay = min(delay, await self._selling.run(installation))
        await self._reports.report_results(installation, store, self._runs, self._selling.condition)
        return min(delay, await self._backups.run(installation, store))

    async def _run_systems(self, installation: Installation, store: StatusStore) -> float:
        """Rotate credentials, update and reconcile. Return the seconds until work is due again."""
        restore = store.status.restore
        # A rotation would revoke the credentials of a running Job.
        if restore is None or not restore.is_active:
            await self._rotate(installation, store)
        next_update = MAX_DELAY_SECONDS
        if not installation.is_fenced:
            next_update = await self._updater.run(installation, store)
        if installation.follow_update(store.status.update):
            self._runs.schedule.wake({installation.workloads.name})
        await self._runs.run_due(installation, store)
        return min(self._runs.next_in(installation), next_update)

    async def _read(self, document: Document) -> tuple[Installation, StatusStore]:
        """Decode the resource and rebuild its systems if its UID, generation or fence changed."""
        resource = decode(document)
        installation = self._installation
        store = self._store
        if (
            installation is None
            or store is None
            or installation.resource.metadata.uid != resource.metadata.uid
        ):
            await self._runs.reset()
            await self._selling.reset()
            store = StatusStore(self._kube, self.name, document)
            installation = None
        if installation is not None and not installation.matches(store.status.restore):
            await self._runs.invalidate()
            installation = None
        if installation is not None:
            installation.is_superseded = installation.generation != resource.metadata.generation
        if installation is None or installation.is_superseded:
            installation = Installation(resource, self._kube, store.status.restore)
            installation.follow_update(store.status.update)
            self._runs.schedule.reset()
        installation.resource = resource
        installation.secrets.refresh()
        store.refreshed(document)
        self._installation = installation
        self._store = store
        return installation, store

    async def _handle_invalid(self, document: Document, message: str) -> None:
        """Report an invalid resource, or remove its finalizer if its deletion has timed out."""
        metadata = document["metadata"]
        store = self._store or StatusStore(self._kube, self.name, document)
        if "deletionTimestamp" not in metadata:
            await self._reports.report_invalid(self.name, metadata["generation"], store, message)
        elif age(metadata["deletionTimestamp"]) > deletion.ORPHAN_AFTER_SECONDS:
            orphans = tuple(store.status.inventory)
            await self._release(store, deletion.Progress(orphans=orphans))

    async def _sync_finalizer(self, installation: Installation, document: Document) -> None:
        """Ensure that the finalizer is set only while some deletion policy is Delete."""
        if bool(installation.to_delete()) != _has_finalizer(document):
            await self._set_finalizer(document, present=not _has_finalizer(document))

    async def _set_finalizer(self, document: Document, *, present: bool) -> None:
        others = [
            name for name in document["metadata"].get("finalizers") or [] if name != FINALIZER
        ]
        metadata = {
            "finalizers": [*others, FINALIZER] if present else others,
            "resourceVersion": document["metadata"]["resourceVersion"],
        }
        await self._kube.merge(KIND, self.name, {"metadata": metadata})

    async def _rotate(self, installation: Installation, store: StatusStore) -> None:
        group = installation.resource.metadata.annotations.get(ROTATE)
        # Postpone a new rotation until the previous one has finished. It would overwrite the
        # account that old pods are still using.
        if group is None or installation.credentials.is_rotating(await store.entries()):
            return
        await self._runs.collect_soon(installation, store)
        result = None
        try:
            rotation = await installation.credentials.rotate(
                group, await store.adopted(), await store.entries()
            )
        except ValueError as error:
            await self._record_event("Warning", "InvalidReference", f"{ROTATE}: {error}")
        else:
            result = json.dumps(rotation._asdict())
            if rotation.new:
                # Reset Ready before removing the annotation, so `kubectl wait` covers the rotation.
                await self._runs.invalidate()
                await self._reports.report_rotation(installation, store)
                await self._record_event(
                    "Normal", "CredentialsRotated", f"rotated: {', '.join(rotation.new)}"
                )
            if rotation.skipped:
                message = f"{ROTATE}: not rotated: {'; '.join(rotation.skipped)}"
                await self._record_event("Warning", "ObjectRefused", message)
        annotations = {ROTATE: None, ROTATION_RESULT: result}
        await self._kube.merge(KIND, self.name, {"metadata": {"annotations": annotations}})

    async def _delete(
        self, installation: Installation, store: StatusStore, document: Document
    ) -> None:
        if not _has_finalizer(document):
            return
        elapsed = age(str(installation.resource.metadata.deletion_timestamp))
        no_wait = await is_namespace_terminating(self._kube)
        progress = await deletion.advance(installation, store, elapsed, no_wait=no_wait)
        for note in progress.retained:
            log.warning(note, reason="Retained")
            await self._record_event("Warning", "Retained", note)
        if progress.done:
            await self._release(store, progress)
        else:
            log.info("deletion in progress", blocked=progress.blocked, waiting=progress.waiting)
            await self._reports.report_deletion(installation, store, progress)

    async def _release(self, store: StatusStore, progress: deletion.Progress) -> None:
        retained = [
            entry_id for entry_id in store.status.inventory if entry_id not in progress.orphans
        ]
        for kind, reason, note in deletion.final_events(progress, retained):
            log.warning(note, reason=reason)
            await self._record_event(kind, reason, note)
        for number in range(FINALIZER_ATTEMPTS):
            document = await self._kube.get(KIND, self.name)
            if document is None or not _has_finalizer(document):
                break
            try:
                await self._set_finalizer(document, present=False)
            except KubeError as error:
                # Retry on a conflict: another client updated the resource after it was read.
                if error.status != CONFLICT or number + 1 == FINALIZER_ATTEMPTS:
                    raise
            else:
                break
        log.info("finalizer removed")

    async def _report_retained(self) -> None:
        """Emit a Kubernetes event listing the objects left in place after a resource's deletion.

        Applies only if every deletion policy is Retain, in which case no finalizer reports them.
        """
        if self._installation is None or self._store is None or self._installation.to_delete():
            return
        for kind, reason, note in deletion.final_events(
            deletion.Progress(), self._store.status.inventory
        ):
            await self._record_event(kind, reason, note)

    async def _record_event(self, kind: Kind, reason: str, note: str) -> None:
        if self._installation is not None:
            await self._events.record(self._installation.resource, kind, reason, note)

    async def _wait(self, seconds: float) -> None:
        """Sleep until a wake-up, the end of a running reconcile attempt, or the timeout."""
        waking = asyncio.create_task(self._woken.wait())
        tasks = {waking, *self._runs.running}
        timeout = min(seconds, MAX_DELAY_SECONDS)
        try:
            await asyncio.wait(tasks, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        finally:
            waking.cancel()
        if self._woken.is_set():
            await asyncio.sleep(DEBOUNCE_SECONDS)
        self._woken.clear()


async def is_namespace_terminating(kube: Kube) -> bool:
    """Return whether the operator's namespace is terminating. Return False on API errors."""
    try:
        namespace = await kube.get("Namespace", kube.namespace)
    except KubeError:
        return False
    return namespace is not None and "deletionTimestamp" in namespace["metadata"]


def _has_finalizer(document: Document) -> bool:
    return FINALIZER in (document["metadata"].get("finalizers") or [])
