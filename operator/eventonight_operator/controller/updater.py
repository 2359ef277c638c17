"""Drives the update state machine: gathers its inputs, saves its state and applies the result."""

import asyncio
import math
from collections.abc import Callable
from datetime import UTC, datetime

from msgspec.structs import replace

from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.status_reporter import RecordEvent
from eventonight_operator.engine.annotations import RUNNING_RELEASE, UPDATE, UPDATE_REQUESTS
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import LeadershipLostError
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.runtime import logs
from eventonight_operator.spec import KIND, EvenToNight
from eventonight_operator.spec.update import UpdateStatus
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.systems.rabbitmq.topology import QueueProgress
from eventonight_operator.update import canaries, dead_letters, machine, registry, reporting
from eventonight_operator.update.observer import Observer

ACTIVE_POLL_SECONDS = 5
IDLE_POLL_SECONDS = 30
# Limits the time that one observation covers, so that a pause does not count as analysis.
MAX_STEP_SECONDS = 30
BROKER_SECONDS = 3
BOUND_REVERT = "revert:"

log = logs.get(__name__)


class Updater:
    """Runs the automatic updates of one resource as part of its reconcile passes.

    Args:
        kube: Kubernetes API client.
        version: Version of the operator.
        record_event: Emits a Kubernetes event.
        clock: Monotonic clock in seconds.
    """

    def __init__(
        self, kube: Kube, version: str, record_event: RecordEvent, clock: Callable[[], float]
    ) -> None:
        self._kube = kube
        self._version = version
        self._record_event = record_event
        self._clock = clock
        self._observer = Observer(kube, clock)
        self._due = -math.inf
        self._stepped_at = clock()
        self._checked_generation: int | None = None
        # A previous leader may have left canary pods behind.
        self._may_have_canaries = True

    async def run(self, installation: Installation, store: StatusStore) -> float:
        """Advance the update if a step is due. Return the seconds until the next step."""
        resource = installation.resource
        if resource.spec.version is None and store.status.update is None:
            return math.inf
        before = store.status.update
        state = await self._apply_request(resource, store, machine.current(resource, before))
        if state != before or self._clock() >= self._due:
            # A problem with updates must not stop the reconciliation of the installation.
            try:
                state = await self._step(installation, store, state)
                await self._save(resource, store, state)
                await self._remove_unused_canaries(resource, state)
                await self._back_up(resource, state)
                await self._replay_dead_letters(installation, store, state)
            except LeadershipLostError:
                raise
            except KubeError as error:
                log.warning("update step failed", error=error.message)
            except Exception:
                log.exception("update step crashed")
            idle = min(IDLE_POLL_SECONDS, resource.spec.update.check_interval_seconds)
            is_active = state.phase in machine.ACTIVE_PHASES
            self._due = self._clock() + (ACTIVE_POLL_SECONDS if is_active else idle)
        return self._due - self._clock()

    async def suspend(self, resource: EvenToNight, store: StatusStore, cause: str) -> None:
        """Remove the canary pods, which must not run while the operator does not check them."""
        await self.stop()
        state = store.status.update
        if state is None:
            return
        if state.phase in machine.CANARY_PHASES:
            state = machine.cancel(state, cause)
        await self._save(resource, store, state)
        await self._remove_unused_canaries(resource, state)

    async def stop(self) -> None:
        """Cancel the journey of the current update."""
        await self._observer.reset()

    async def _apply_request(
        self, resource: EvenToNight, store: StatusStore, state: UpdateStatus
    ) -> UpdateStatus:
        """Apply the request in the resource's annotation, if any, and save the state."""
        request = resource.metadata.annotations.get(UPDATE)
        # A crash repeats the request. A second `revert` would go back further, so it is first
        # bound to its version.
        bound_revert = f"{BOUND_REVERT}{machine.version_to_revert(state)}"
        if request == "revert":
            request = bound_revert
            await self._annotate(resource, UPDATE, request)
        if request is not None and request.startswith(BOUND_REVERT):
            state = machine.requested(state, "revert") if request == bound_revert else state
        elif request in UPDATE_REQUESTS:
            state = machine.requested(state, request)
        elif request is not None:
            message = f"{UPDATE}: expected one of {', '.join(UPDATE_REQUESTS)}"
            await self._record_event("Warning", "InvalidReference", message)
        await self._save(resource, store, state)
        if request is not None:
            await self._annotate(resource, UPDATE, None)
        return state

    async def _step(
        self, installation: Installation, store: StatusStore, state: UpdateStatus
    ) -> UpdateStatus:
        resource = installation.resource
        settings = resource.spec.update
        seconds = min(round(self._clock() - self._stepped_at), MAX_STEP_SECONDS)
        self._stepped_at = self._clock()
        if state.phase in machine.CANARY_PHASES:
            self._may_have_canaries = True
            pods = await canaries.ensure(
                self._kube, resource, state.available_image, with_traffic=state.phase == "Canary"
            )
            observations = await self._observer.observe_canaries(
                resource, installation.secrets, pods
            )
        elif state.phase == "RollingOut":
            queues = await _queue_progress(installation)
            observations = await self._observer.observe_rollout(
                resource, installation.secrets, state.available_image, queues
            )
        elif state.phase == "RollingBack":
            is_restored = await self._observer.is_rolled_out(resource, state.image)
            is_done = is_restored and not self._may_have_canaries
            return machine.rolling_back(state, settings, seconds, is_done=is_done)
        elif settings.policy == "off":
            return state
        else:
            return await self._check_and_start(installation, store, state)
        return machine.observed(state, settings, observations, seconds, datetime.now(UTC))

    async def _check_and_start(
        self, installation: Installation, store: StatusStore, state: UpdateStatus
    ) -> UpdateStatus:
        spec = installation.resource.spec
        now = datetime.now(UTC)
        # A new spec or a new operator version can change the result of the check.
        is_outdated = self._checked_generation != installation.generation and not state.retry_time
        must_check = is_outdated or machine.is_check_due(state, spec.update, now)
        if must_check:
            result = await registry.check(spec, state, installation.secrets, self._version)
            state = machine.checked(state, spec.update, result, now)
            self._checked_generation = installation.generation
        if state.phase != "Waiting":
            return state
        ready_reasons = {
            condition.reason
            for condition in store.status.conditions
            if condition.type == "Ready"
            and condition.observed_generation == installation.generation
        }
        # A site that cannot sell needs the next release most, and has no sale to protect.
        cannot_sell = "JourneyFailed" in ready_reasons
        is_ready = cannot_sell or "AllReady" in ready_reasons
        activity = "" if cannot_sell else await self._observer.activity(installation.resource)
        started = machine.start_if_allowed(
            state, spec.update, now, is_ready=is_ready, activity=activity
        )
        if started.phase == "Testing" and not must_check:
            # The release may have been withdrawn while the update was waiting.
            state = machine.requested(state, "check")
            return await self._check_and_start(installation, store, state)
        return started

    async def _save(self, resource: EvenToNight, store: StatusStore, state: UpdateStatus) -> None:
        before = store.status.update
        reporting.record_metrics(resource.metadata.name, state)
        if state == before:
            return
        if before is None or state.phase != before.phase:
            await self._observer.reset()
        await store.save(replace(store.status, update=state))
        for kind, reason, note in reporting.events(before or UpdateStatus(), state):
            log.info(note, reason=reason)
            await self._record_event(kind, reason, note)

    async def _remove_unused_canaries(self, resource: EvenToNight, state: UpdateStatus) -> None:
        if self._may_have_canaries and state.phase not in machine.CANARY_PHASES:
            self._may_have_canaries = await canaries.remove(self._kube, resource)

    async def _replay_dead_letters(
        self, installation: Installation, store: StatusStore, state: UpdateStatus
    ) -> None:
        """Replay the dead letters of a replaced release, once it can no longer receive them."""
        resource = installation.resource
        if not state.replay_attempts_left or state.phase in machine.ACTIVE_PHASES:
            return
        has_broker = any(
            (condition.type, condition.status) == ("MessagingReady", "True")
            for condition in store.status.conditions
        )
        if not has_broker or not await self._observer.is_only_release(resource, state.image):
            return
        attempts_left = 0
        try:
            count = await dead_letters.replay(resource.spec.messaging, installation.secrets)
        except SystemFaultError as error:
            attempts_left = state.replay_attempts_left - 1
            await self._record_event("Warning", "ReplayFailed", f"dead letters: {error.message}")
        else:
            if count:
                await self._record_event("Normal", "DeadLettersReplayed", f"{count} messages")
        await self._save(resource, store, replace(state, replay_attempts_left=attempts_left))

    async def _back_up(self, resource: EvenToNight, state: UpdateStatus) -> None:
        """Copy the running version to an annotation, because backup tools drop the status."""
        backup = machine.backup(state)
        if resource.metadata.annotations.get(RUNNING_RELEASE) != backup:
            await self._annotate(resource, RUNNING_RELEASE, backup)

    async def _annotate(self, resource: EvenToNight, name: str, value: str | None) -> None:
        change = {"metadata": {"annotations": {name: value}}}
        await self._kube.merge(KIND, resource.metadata.name, change)


async def _queue_progress(installation: Installation) -> dict[str, QueueProgress]:
    """Return the statistics of the queues. The services report an outage of the broker."""
    try:
        async with asyncio.timeout(BROKER_SECONDS):
            return await installation.broker.progress()
    except (TimeoutError, SystemFaultError):
        return {}
