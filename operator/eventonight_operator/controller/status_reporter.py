"""Publishes a resource's state as status, metrics and Kubernetes events."""

from collections.abc import Awaitable, Callable, Mapping, Sequence

import msgspec

from eventonight_operator.controller.deletion import Progress
from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.system_runs import SystemRuns
from eventonight_operator.engine import metrics
from eventonight_operator.kube.events import Kind
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.timestamps import timestamp
from eventonight_operator.spec.status import Status
from eventonight_operator.status import conditions, lost_data, status_fields
from eventonight_operator.status.conditions import ConditionDraft
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.workloads.manifests import selector
from eventonight_operator.update import reporting

log = logs.get(__name__)
RecordEvent = Callable[[Kind, str, str], Awaitable[object]]


class StatusReporter:
    """Writes the resource status and emits a Kubernetes event when a condition changes."""

    def __init__(self, version: str, record_event: RecordEvent) -> None:
        self._version = version
        self._record_event = record_event

    async def report_results(
        self,
        installation: Installation,
        store: StatusStore,
        runs: SystemRuns,
        selling: ConditionDraft | None,
    ) -> None:
        """Write the resource status from the latest reconcile results and the latest journey."""
        drift = [line for lines in runs.reported.values() for line in lines]
        old = store.status.conditions
        drafts = conditions.conditions_for(
            installation.generation,
            runs.last_results,
            old,
            drift=drift,
            data_loss=store.status.data_loss,
            selling=selling,
        )
        if installation.resource.spec.volumes:
            differences = installation.volumes.differences
            drafts.append(conditions.for_volumes(installation.generation, differences))
        await self._write(installation, store, drafts, runs)

    async def report_paused(
        self, installation: Installation, store: StatusStore, selling: ConditionDraft | None
    ) -> None:
        """Report that reconciliation is paused, preserving the last per-system conditions."""
        drafts = conditions.conditions_for(
            installation.generation, {}, store.status.conditions, paused=True, selling=selling
        )
        await self._write(installation, store, drafts)

    async def report_rotation(self, installation: Installation, store: StatusStore) -> None:
        """Report that credentials were rotated and have not been applied to the systems yet."""
        old = store.status.conditions
        drafts = conditions.conditions_for(installation.generation, {}, old, rotated=True)
        await self._write(installation, store, drafts)

    async def report_deletion(
        self, installation: Installation, store: StatusStore, progress: Progress
    ) -> None:
        """Report an installation that is being deleted."""
        drafts = conditions.for_deletion(
            installation.generation, progress.system_states, progress.blocked
        )
        await self._write(installation, store, drafts, system_states=progress.system_states)

    async def report_invalid(
        self, name: str, generation: int, store: StatusStore, message: str
    ) -> None:
        """Set Ready to False for a resource that fails validation."""
        old = store.status
        drafts = conditions.for_invalid_resource(generation, old.conditions, message)
        merged = conditions.merged(old.conditions, drafts, timestamp())
        metrics.record_conditions(name, merged)
        await store.save(msgspec.structs.replace(old, conditions=merged))

    async def _write(
        self,
        installation: Installation,
        store: StatusStore,
        drafts: Sequence[ConditionDraft],
        runs: SystemRuns | None = None,
        system_states: Mapping[str, str] | None = None,
    ) -> None:
        old = store.status
        drafts = [*drafts, *reporting.conditions(old.update, installation.generation)]
        if old.backup is not None:
            drafts.append(conditions.for_backups(installation.generation, old.backup))
        if old.restore and old.restore.fenced:
            drafts.append(conditions.for_fence(installation.generation, old.restore))
        merged = conditions.merged(old.conditions, drafts, timestamp())
        results = runs.last_results if runs else {}
        name = installation.resource.metadata.name
        last = results.get("workloads")
        has_counted = last and last.generation == installation.generation and last.outcome.health
        status = Status(
            observed_generation=installation.generation,
            operator_version=self._version,
            replicas=installation.workloads.pods() if has_counted else old.replicas,
            selector=",".join(f"{key}={value}" for key, value in selector(name).items()),
            conditions=merged,
            summary=status_fields.summary(
                results, old.summary, installation.resource.spec.identity.realm.name
            )
            if system_states is None
            else status_fields.summary_of_deletion(system_states),
            services=status_fields.services(results.get("workloads"), old.services),
            shards=status_fields.shards(results.get("mongodb"), old.shards),
            converged=old.converged,
            drift=old.drift,
            update=old.update,
            backup=old.backup,
            restore=old.restore,
            data_loss=old.data_loss,
        )
        metrics.record_conditions(name, merged)
        metrics.DATA_LOST.labels(name).set(lost_data.last_loss_time(status.data_loss))
        for system, result in results.items():
            if result.outcome.health is not None:
                metrics.record_health(name, system, result.outcome.health)
        if await store.save(status):
            for kind, reason, note in conditions.transitions(old.conditions, merged):
                log.info(note, reason=reason)
                await self._record_event(kind, reason, note)
