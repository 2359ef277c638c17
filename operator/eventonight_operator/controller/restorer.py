"""The restore state machine (ADR 70).

All state is in the installation's ``status.restore``. A phase is saved before its work begins, and
every step can be repeated, so any operator pod can continue a restore.
"""

import asyncio
import math

import msgspec
from msgspec.structs import replace

from eventonight_operator.controller import drills, repository_owner, restore_inputs
from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.restore_release import RestoreRelease
from eventonight_operator.controller.restore_workloads import (
    JobResult,
    KeycloakDeployment,
    run_job,
    stop_jobs,
)
from eventonight_operator.controller.schedule import SOON_SECONDS
from eventonight_operator.controller.status_reporter import RecordEvent
from eventonight_operator.controller.system_runs import SystemRuns
from eventonight_operator.engine import metrics
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.kube.requests import Request, list_requests, save_progress
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.timestamps import age, timestamp
from eventonight_operator.spec.backup import Restore
from eventonight_operator.spec.backup_resources import (
    MAX_REPORT,
    RESTORE_KIND,
    RestorePhase,
    RestoreProgress,
    RestoreRequest,
    RestoreStatus,
)
from eventonight_operator.spec.status import Converged
from eventonight_operator.spec.update import MAX_MESSAGE
from eventonight_operator.status import conditions
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.workloads import backup_manifests

PURGE_SECONDS = 60
NOT_FENCED = (
    "installation: only a new installation that was created with spec.restore can be restored"
)

log = logs.get(__name__)


def suspends_systems(state: RestoreStatus | None) -> bool:
    """Return whether reconciliation would race with the restore Job or Keycloak's start."""
    if state is None or not state.is_active:
        return False
    return state.phase == "RestoringStores" or state.keycloak_replicas > 0


class Restorer:
    """Performs the restore step of one reconcile pass."""

    def __init__(
        self,
        kube: Kube,
        installation: Installation,
        store: StatusStore,
        runs: SystemRuns,
        record_event: RecordEvent,
        version: str,
    ) -> None:
        self._version = version
        self._release = RestoreRelease(installation, store, version)
        self._kube = kube
        self._installation = installation
        self._resource = installation.resource
        self._name = installation.resource.metadata.name
        self._store = store
        self._runs = runs
        self._record_event = record_event
        self._keycloak = KeycloakDeployment(kube, installation.resource)

    async def run(self) -> float:
        """Advance the restore by one step. Return the seconds until the next step."""
        await self._forget_unused_restore()
        before = self._store.status.restore
        state = before or await self._initial_state()
        requests = await list_requests(self._kube, RESTORE_KIND, RestoreRequest, self._name)
        current = next(
            (request for request in requests if state and request.metadata.uid == state.uid), None
        )
        waiting = [
            request for request in requests if request is not current and not request.is_finished
        ]
        if state is not None:
            # The previous pass may have been interrupted between its two status writes.
            await self._save(state, current)
        if state is None or not state.fenced:
            if waiting:
                await self._reject(waiting[0], NOT_FENCED)
            return SOON_SECONDS if waiting else math.inf
        try:
            if state.is_active and state.attempt > 1 and waiting:
                # A sync changes the spec before it creates the restore with the corrected target.
                state = _failed(state, f"cancelled: there is a newer {RESTORE_KIND}")
            elif state.is_active:
                state = await self._advance(state, current)
            else:
                state = await self._start_next(state, waiting, requests)
        except SystemFaultError as error:
            log.warning("restore step failed, will retry", error=error.message)
            if state.is_active:
                state = replace(state, message=error.message)
            elif not isinstance(error, KubeError):
                state = replace(state, message=error.message, last_failed=True)
        await self._save(state, current)
        is_busy = state.is_active or state.keycloak_replicas or waiting or state != before
        return SOON_SECONDS if is_busy else math.inf

    async def _forget_unused_restore(self) -> None:
        """Remove ``status.restore`` if ``spec.restore`` was removed before any restore started."""
        state = self._store.status.restore
        if state and not (state.fenced or state.uid or self._resource.spec.restore):
            await self._store.save(replace(self._store.status, restore=None))
            metrics.record_restore(self._name, RestoreStatus())

    async def _initial_state(self) -> RestoreStatus | None:
        """Decide once whether ``spec.restore`` fences the installation."""
        if self._resource.spec.restore is None:
            return None
        services = {service.name for service in self._resource.spec.services}
        deployments = {
            deployment["metadata"]["name"] for deployment in await self._kube.items("Deployment")
        }
        if self._store.status.converged.workloads or services & deployments:
            return RestoreStatus(phase="Failed", message=NOT_FENCED)
        self._store.status = replace(self._store.status, converged=Converged())
        return RestoreStatus(fenced=True, message=f"waiting for an {RESTORE_KIND}")

    async def _start_next(
        self,
        state: RestoreStatus,
        waiting: list[Request[RestoreRequest]],
        requests: list[Request[RestoreRequest]],
    ) -> RestoreStatus:
        """Clean up after the previous restore, then start the next request, attempt or drill."""
        if not await stop_jobs(self._kube, self._name):
            return state
        if state.keycloak_replicas:
            await self._keycloak.start(state.keycloak_replicas)
            return replace(state, keycloak_replicas=0)
        settings = self._resource.spec.restore
        if settings is None:
            return replace(state, fenced=state.stores != "Unchanged")
        if not waiting:
            state = await self._retry_if_corrected(state, requests)
            if settings.drill and not state.is_active:
                await drills.create_if_due(
                    self._kube, self._resource, settings.drill, state, requests
                )
            return state
        request = waiting[0]
        if request.spec.recover_only and (state.stores != "Restored" or state.drill):
            await self._reject(
                request, "recoverOnly: needs stores that were restored, not by a drill"
            )
            return state
        return await self._start(state, request, recover_only=request.spec.recover_only)

    async def _retry_if_corrected(
        self, state: RestoreStatus, requests: list[Request[RestoreRequest]]
    ) -> RestoreStatus:
        """Start another attempt of a failed restore if the spec or a Secret has changed."""
        request = next((item for item in requests if item.metadata.uid == state.uid), None)
        # Release 0.2.0 stored no hash, so nothing is known to have changed.
        if request is None or state.phase != "Failed" or not state.inputs_hash:
            return state
        if await restore_inputs.inputs_hash(self._installation, self._version) == state.inputs_hash:
            return state
        # Restoring the stores again would discard an administrator's repairs.
        has_moved = restore_inputs.locations_hash(self._resource) != state.locations_hash
        recover_only = state.stores == "Restored" and not state.drill and not has_moved
        if request.spec.recover_only and not recover_only:
            return state
        started = await self._start(state, request, recover_only=recover_only)
        return replace(started, attempt=state.attempt + 1)

    async def _start(
        self, state: RestoreStatus, request: Request[RestoreRequest], *, recover_only: bool
    ) -> RestoreStatus:
        state = await self._with_inputs(_started(state, request, recover_only=recover_only))
        if not recover_only:
            self._release.reset()
        return state

    async def _with_inputs(self, state: RestoreStatus) -> RestoreStatus:
        inputs_hash = await restore_inputs.inputs_hash(self._installation, self._version)
        return replace(state, inputs_hash=inputs_hash)

    async def _advance(
        self, state: RestoreStatus, request: Request[RestoreRequest] | None
    ) -> RestoreStatus:
        settings = self._resource.spec.restore
        if settings is None or request is None:
            return _failed(state, f"cancelled: spec.restore or the {RESTORE_KIND} was removed")
        if _elapsed(state) > settings.timeout_seconds:
            return _failed(
                state, f"restore.timeoutSeconds: exceeded in {state.phase}: {state.message}"
            )
        state = replace(state, drill=state.drill or settings.drill is not None)
        match state.phase:
            case "Pending":
                return await self._prepare(state)
            case "RestoringStores":
                return await self._restore_stores(state, settings, request)
            case "Provisioning":
                return await self._provision(state)
            case _:
                return await self._recover(state, settings, request)

    async def _prepare(self, state: RestoreStatus) -> RestoreStatus:
        """Wait for the systems, which proves that no other installation owns the stores."""
        if message := await repository_owner.rejection(self._kube, self._resource, state):
            return _failed(state, message)
        if message := self._unready_system():
            return replace(state, message=message)
        replicas = await self._keycloak.replicas()
        return replace(
            await self._with_inputs(state),
            phase="RestoringStores",
            message="",
            keycloak_replicas=replicas,
            locations_hash=restore_inputs.locations_hash(self._resource),
        )

    async def _restore_stores(
        self, state: RestoreStatus, settings: Restore, request: Request[RestoreRequest]
    ) -> RestoreStatus:
        # Checked on every pass, because a Helm upgrade scales Keycloak up again.
        if not await self._keycloak.stop():
            return replace(state, message="waiting for Keycloak to stop")
        job = backup_manifests.restore_job(
            self._release.resource, settings, request, state, self._release.version
        )
        result = await run_job(self._kube, job)
        match result.state:
            case "Running":
                return replace(state, message=result.message)
            case "Rejected":
                return await self._handle_rejection(state, result)
            case "Failed":
                return _failed(state, result.message)
        self._release.pause_updates(result.output.updates)
        return replace(
            state,
            phase="Provisioning",
            message="",
            stores="Restored",
            restored_to=result.output.restored_to,
            warning=result.output.warning,
        )

    async def _handle_rejection(self, state: RestoreStatus, result: JobResult) -> RestoreStatus:
        """Repeat the Job with the release that the backup needs, or else fail the restore."""
        message = result.message
        if version := result.output.required_version:
            obstacle = await self._release.try_install(version)
            if not obstacle:
                message = f"restoring with the verified release {version}, which wrote the backup"
                await self._record_event("Normal", "RestoreReleaseSelected", message)
                return replace(state, attempt=state.attempt + 1, message=message)
            message = f"{message} {obstacle}"
        return replace(_failed(state, message), stores=state.stores)

    async def _provision(self, state: RestoreStatus) -> RestoreStatus:
        """Start Keycloak and wait until the current credentials are applied to all systems."""
        if state.keycloak_replicas:
            await self._keycloak.start(state.keycloak_replicas)
            if not await self._keycloak.is_available():
                return replace(state, message="waiting for Keycloak to start")
            return replace(state, keycloak_replicas=0)
        if message := self._unready_system():
            return replace(state, message=message)
        if not state.recover_only:
            # Messages from an earlier attempt or drill refer to data that no longer exists.
            try:
                await asyncio.wait_for(self._installation.broker.purge(), PURGE_SECONDS)
            except TimeoutError:
                return replace(state, message="purging the queues timed out")
        return replace(state, phase="Recovering", message="")

    async def _recover(
        self, state: RestoreStatus, settings: Restore, request: Request[RestoreRequest]
    ) -> RestoreStatus:
        job = backup_manifests.recover_job(self._release.resource, settings, request, state)
        result = await run_job(self._kube, job)
        state = replace(state, message=result.message, report=result.report[:MAX_REPORT])
        if result.state == "Running":
            return state
        if result.state != "Succeeded":
            return _failed(state, result.message)
        state = _finished(state, "Completed")
        return replace(
            state,
            fenced=state.drill,
            last_success_time=state.completion_time,
            last_success_seconds=state.duration_seconds or 0,
        )

    def _unready_system(self) -> str:
        """Describe the first system that is not ready, or return an empty string."""
        installation = self._installation
        for name in (installation.credentials.name, *installation.outside):
            result = self._runs.last_results.get(name)
            if result is None or result.generation != installation.generation:
                return f"waiting for {name}"
            if problem := conditions.problem(result.outcome):
                return f"waiting for {name}: {problem[1]}"
        return ""

    async def _reject(self, request: Request[RestoreRequest], message: str) -> None:
        progress = RestoreProgress(phase="Failed", message=message, completion_time=timestamp())
        await save_progress(self._kube, request, progress)
        await self._record_event(
            "Warning", "RestoreRejected", f"{request.metadata.name}: {message}"
        )

    async def _save(self, state: RestoreStatus, request: Request[RestoreRequest] | None) -> None:
        before = self._store.status.restore or RestoreStatus()
        state = replace(state, message=state.message[:MAX_MESSAGE])
        if suspends_systems(state):
            await self._runs.invalidate()
        await self._store.save(replace(self._store.status, restore=state))
        metrics.record_restore(self._name, state)
        if state.uid and (state.uid, state.phase) != (before.uid, before.phase):
            note = ": ".join(filter(None, (state.name, state.phase, state.message)))
            reason = "RestoreProgressing" if state.is_active else f"Restore{state.phase}"
            log.info(note, reason=reason)
            await self._record_event(
                "Warning" if state.phase == "Failed" else "Normal", reason, note
            )
        if request is None or request.metadata.uid != state.uid:
            return
        if not request.is_finished or state.attempt > request.status.get("attempt", 1):
            progress = msgspec.convert(msgspec.to_builtins(state), RestoreProgress)
            await save_progress(self._kube, request, progress)


def _started(
    previous: RestoreStatus, request: Request[RestoreRequest], *, recover_only: bool
) -> RestoreStatus:
    # The data of an earlier restore is abandoned, so that `recoverOnly` cannot open it later.
    is_abandoned = previous.stores == "Restored" and not recover_only
    return RestoreStatus(
        fenced=True,
        name=request.metadata.name,
        uid=request.metadata.uid,
        phase="Provisioning" if recover_only else "Pending",
        start_time=timestamp(),
        recover_only=recover_only,
        locations_hash=previous.locations_hash,
        stores="Partial" if is_abandoned else previous.stores,
        # Refunds cannot be undone, so a retry that omits the field must not change List to Refund.
        orphaned_payments=request.spec.orphaned_payments or previous.orphaned_payments,
        restored_to=previous.restored_to if recover_only else "",
        warning=previous.warning if recover_only else "",
        last_failed=previous.last_failed,
        last_success_time=previous.last_success_time,
        last_success_seconds=previous.last_success_seconds,
    )


def _elapsed(state: RestoreStatus) -> int:
    return int(age(state.start_time)) if state.start_time else 0


def _failed(state: RestoreStatus, message: str) -> RestoreStatus:
    stores = "Partial" if state.phase == "RestoringStores" else state.stores
    return replace(_finished(state, "Failed"), message=message, stores=stores)


def _finished(state: RestoreStatus, phase: RestorePhase) -> RestoreStatus:
    return replace(
        state,
        phase=phase,
        completion_time=timestamp(),
        duration_seconds=_elapsed(state),
        last_failed=phase == "Failed",
    )
