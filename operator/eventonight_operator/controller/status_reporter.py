"""What the world is told of a resource: its status when it changed, events of transitions."""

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
from eventonight_operator.status import conditions, status_fields
from eventonight_operator.status.conditions import ConditionDraft
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.workloads.manifests import selector

log = logs.get(__name__)
RecordEvent = Callable[[Kind, str, str], Awaitable[object]]


class StatusReporter:
    """Writes statuses.

    Args:
        version: the operator's own.
        record_event: tells an event.
    """

    def __init__(self, version: str, record_event: RecordEvent) -> None:
        self._version = version
        self._record_event = record_event

    async def working(self, now: Installation, store: StatusStore, runs: SystemRuns) -> None:
        """Report an installation that is worked on."""
        drift = [one for lines in runs.reported.values() for one in lines]
        old = store.status.conditions
        drafts = conditions.conditions_for(
            now.generation, runs.last_results, old, drift=drift, data_loss=store.status.data_loss
        )
        await self._write(now, store, drafts, runs)

    async def paused(self, now: Installation, store: StatusStore) -> None:
        """Report an installation that nothing is done for; what was known of it stays."""
        drafts = conditions.conditions_for(now.generation, {}, store.status.conditions, paused=True)
        await self._write(now, store, drafts)

    async def rotated(self, now: Installation, store: StatusStore) -> None:
        """Report an installation whose new credentials no system has yet."""
        old = store.status.conditions
        drafts = conditions.conditions_for(now.generation, {}, old, rotated=True)
        await self._write(now, store, drafts)

    async def deleting(self, now: Installation, store: StatusStore, progress: Progress) -> None:
        """Report an installation that is being deleted."""
        drafts = conditions.of_deletion(now.generation, progress.parts, progress.blocked)
        await self._write(now, store, drafts, parts=progress.parts)

    async def unreadable(self, name: str, generation: int, store: StatusStore, words: str) -> None:
        """Report a resource that breaks a rule."""
        old = store.status
        drafts = conditions.unreadable(generation, old.conditions, words)
        merged = conditions.merged(old.conditions, drafts, timestamp())
        metrics.record_conditions(name, merged)
        await store.save(msgspec.structs.replace(old, conditions=merged))

    async def _write(
        self,
        now: Installation,
        store: StatusStore,
        drafts: Sequence[ConditionDraft],
        runs: SystemRuns | None = None,
        parts: Mapping[str, str] | None = None,
    ) -> None:
        old = store.status
        merged = conditions.merged(old.conditions, drafts, timestamp())
        results = runs.last_results if runs else {}
        name = now.resource.metadata.name
        last = results.get("workloads")
        has_counted = last and last.generation == now.generation and last.outcome.health
        wanted = Status(
            observed_generation=now.generation,
            operator_version=self._version,
            replicas=now.workloads.pods() if has_counted else old.replicas,
            selector=",".join(f"{key}={value}" for key, value in selector(name).items()),
            conditions=merged,
            summary=status_fields.summary(
                results, old.summary, now.resource.spec.identity.realm.name
            )
            if parts is None
            else status_fields.summary_of_deletion(parts),
            services=status_fields.services(results.get("workloads"), old.services),
            converged=old.converged,
            drift=old.drift,
            data_loss=old.data_loss,
        )
        metrics.record_conditions(name, merged)
        for system, one in results.items():
            if one.outcome.health is not None:
                metrics.record_health(name, system, one.outcome.health)
        if await store.save(wanted):
            for kind, reason, note in conditions.transitions(old.conditions, merged):
                log.info(note, reason=reason)
                await self._record_event(kind, reason, note)
