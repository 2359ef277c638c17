"""The runs of a resource's systems: side by side, each at its own pace."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial

import msgspec

from eventonight_operator.controller.installation import Installation
from eventonight_operator.controller.schedule import Schedule
from eventonight_operator.engine import metrics
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import LeadershipLostError
from eventonight_operator.engine.plan import Action
from eventonight_operator.engine.system import System
from eventonight_operator.kube.events import Kind
from eventonight_operator.reconcile import Outcome, Terms, attempt
from eventonight_operator.runtime import logs
from eventonight_operator.runtime.cancellation import cancel_and_wait
from eventonight_operator.runtime.timestamps import timestamp
from eventonight_operator.status import losses, status_fields
from eventonight_operator.status.conditions import LastResult
from eventonight_operator.status.status_store import StatusStore

# How long a look waits for systems before it tells how the quick ones fared.
STATUS_DELAY_SECONDS = 2.0
SHOWN = 5

log = logs.get(__name__)
RecordEvent = Callable[[Kind, str, str], Awaitable[object]]


class Run(msgspec.Struct, frozen=True):
    """An attempt under way.

    Args:
        generation: of the resource that it is for.
        settled: whether the system was as desired before, so that differences are drift.
        reporting: whether drift is only reported.
        own: what was the resource's own before, once the system had been as desired.
        task: the attempt; its result also tells whether credentials are new.
    """

    generation: int
    settled: bool
    reporting: bool
    task: "asyncio.Task[tuple[Outcome, bool]]"
    own: frozenset[str] = frozenset()


class SystemRuns:
    """Makes runs when they are due and keeps how they ended.

    Args:
        clock: seconds that only go forward.
        record_event: tells an event.
    """

    def __init__(self, clock: Callable[[], float], record_event: RecordEvent) -> None:
        self.schedule = Schedule(clock)
        self.last_results: dict[str, LastResult] = {}
        self.reported: dict[str, list[str]] = {}
        self._clock = clock
        self._record_event = record_event
        self._work: dict[str, Run] = {}
        self._marks: dict[str, str] = {}

    @property
    def running(self) -> set["asyncio.Task[tuple[Outcome, bool]]"]:
        """The runs under way."""
        return {one.task for one in self._work.values()}

    def next_in(self, now: Installation) -> float:
        """Return the seconds until something is due."""
        return self.schedule.next_in([name for name in now.systems if name not in self._work])

    async def forget(self) -> None:
        """Stop, and forget how systems fared: the resource is another one."""
        await self.invalidate()
        self.reported.clear()
        self._marks.clear()

    async def run_due(self, now: Installation, store: StatusStore) -> None:
        """Start what is due, Secrets first as the others need them; note what has ended."""
        first = now.credentials
        if self._is_due(first.name):
            self._start(first, now, store)
            await asyncio.wait({self._work[first.name].task})
            await self._collect(now, store)
        for name, system in now.systems.items():
            if self._is_due(name):
                self._start(system, now, store)
        await self.collect_soon(now, store)

    async def collect_soon(self, now: Installation, store: StatusStore) -> None:
        """Note what has ended, or does within `STATUS_DELAY_SECONDS`."""
        if self._work:
            await asyncio.wait(self.running, timeout=STATUS_DELAY_SECONDS)
        await self._collect(now, store)

    async def stop(self) -> None:
        """Break off what is under way; whatever was begun is looked at anew later."""
        tasks = self.running
        self._work.clear()
        await cancel_and_wait(*tasks)

    async def invalidate(self) -> None:
        """Stop, and have every system looked at afterwards: old results prove nothing."""
        await self.stop()
        self.last_results.clear()
        self.schedule.reset()

    def _is_due(self, name: str) -> bool:
        return name not in self._work and self.schedule.due(name)

    def _start(self, system: System, now: Installation, store: StatusStore) -> None:
        self.schedule.begin(system.name)
        converged = getattr(store.status.converged, system.name)
        settled = converged == now.generation
        own = frozenset(store.status.inventory if converged else ())
        reporting = settled and now.resource.spec.reconciliation.drift_policy == "Report"
        task = asyncio.create_task(self._attempt(system, now, store, reporting=reporting))
        self._work[system.name] = Run(now.generation, settled, reporting, task, own)

    async def _attempt(
        self, system: System, now: Installation, store: StatusStore, *, reporting: bool
    ) -> tuple[Outcome, bool]:
        started = self._clock()
        with logs.bind(system=system.name):
            try:
                return await self._run_once(system, now, store, reporting=reporting)
            except LeadershipLostError:
                raise
            except SystemFaultError as error:
                return _fault(system, error), False
            except Exception as error:
                log.exception("reconcile crashed")
                return _fault(system, SystemFaultError("Progressing", repr(error))), False
            finally:
                metrics.DURATION.labels(system.name).observe(self._clock() - started)

    async def _run_once(
        self, system: System, now: Installation, store: StatusStore, *, reporting: bool
    ) -> tuple[Outcome, bool]:
        mark = await _mark(system, now)
        fresh = self._marks.get(system.name, mark) != mark

        def skip(step: Action) -> bool:
            is_reported = reporting and status_fields.is_repair(step, secret_changed=fresh)
            # Not cancelled instead: what it has found so far, like lost data, is still told.
            return is_reported or now.is_superseded

        outcome = await attempt(system, terms_of(now, system, store), skip=skip)
        if not outcome.fault:
            self._marks[system.name] = mark
        # Credentials that changed meanwhile may have been passed on already.
        return outcome, fresh or mark != await _mark(system, now)

    async def _collect(self, now: Installation, store: StatusStore) -> None:
        for name, work in list(self._work.items()):
            if work.task.done():
                del self._work[name]
                outcome, fresh = work.task.result()
                await self._record(work, outcome, now, store, fresh=fresh)

    async def _record(
        self, work: Run, outcome: Outcome, now: Installation, store: StatusStore, *, fresh: bool
    ) -> None:
        name = outcome.system
        undone = [one for one in outcome.left if one.doable]
        _log(outcome, self.last_results.get(name))
        _measure(outcome)
        self.last_results[name] = LastResult(work.generation, outcome)
        self.reported[name] = [str(one) for one in undone] if work.reporting else []
        if work.generation == now.generation:
            ended = msgspec.structs.replace(outcome, left=()) if work.reporting else outcome
            self.schedule.record(ended, now.interval)
        if outcome.adopted:
            await self._record_event("Normal", "Adopted", ", ".join(outcome.adopted))
        if work.settled:
            # What differs as before was not corrected; the condition tells of it.
            done = [one for one in outcome.done if one not in outcome.left]
            repairs = [
                one
                for one in done
                if status_fields.is_repair(one, secret_changed=fresh)
                or losses.makes_anew(one, work.own)
            ]
            await self._repaired(store, repairs)
        else:
            # Whatever else was changed meanwhile, nobody asked for data to be gone.
            await self._repaired(store, losses.among(outcome.done, work.own))
        if work.reporting:
            _found(store, undone)
        if outcome.settled:
            converged = status_fields.converged(store.status.converged, name, work.generation)
            store.status = msgspec.structs.replace(store.status, converged=converged)

    async def _repaired(self, store: StatusStore, repairs: list[Action]) -> None:
        if not repairs:
            return
        now = timestamp()
        drift = status_fields.drifted(store.status.drift, repairs, now, corrected=True)
        before = store.status.data_loss
        loss = losses.noted(repairs, now, before)
        store.status = msgspec.structs.replace(store.status, drift=drift, data_loss=loss)
        if loss != before:
            await self._record_event("Warning", "DataLost", loss)
        for one in repairs:
            metrics.CORRECTIONS.labels(one.kind).inc()
        await self._record_event("Warning", "DriftCorrected", "; ".join(map(str, repairs[:SHOWN])))


async def _mark(system: System, now: Installation) -> str:
    return "" if system is now.credentials else await now.credentials_mark()


def _fault(system: System, error: SystemFaultError) -> Outcome:
    return Outcome(system.name, reason=error.reason, message=error.message, fault=True)


def _found(store: StatusStore, actions: list[Action]) -> None:
    """Note drift that is only reported, once."""
    if {f"{one.kind}/{one.name}" for one in actions} <= set(store.status.drift.objects):
        return
    drift = status_fields.drifted(store.status.drift, actions, timestamp(), corrected=False)
    store.status = msgspec.structs.replace(store.status, drift=drift)


def _measure(outcome: Outcome) -> None:
    result = "failed" if outcome.fault else "changed" if outcome.done else "unchanged"
    metrics.PASSES.labels(outcome.system, result).inc()
    metrics.DEPENDENCY_UP.labels(outcome.system).set(not outcome.fault)


def terms_of(now: Installation, system: System, store: StatusStore) -> Terms:
    """Return the terms on which a system of an installation is reconciled, or removed."""
    return Terms(
        store,
        now.ownership,
        now.resource.spec.reconciliation.adoption_policy,
        now.others(system),
        on_step=log_step,
        forget=now.credentials.forget,
        has_moved=partial(store.is_elsewhere, now.servers),
        arrived=partial(store.point_at, now.servers),
    )


def log_step(action: Action) -> None:
    """Log a step at once: whoever reads the log sees how far an attempt is."""
    if action.verb == "blocked":
        log.warning("refused", system=action.system, action=str(action))
    elif action.verb == "notice":
        log.warning("left", system=action.system, action=str(action))
    else:
        log.info("applied", system=action.system, action=str(action))


def _log(outcome: Outcome, before: LastResult | None) -> None:
    was = (before.outcome.reason, before.outcome.message) if before else ("AllReady", "")
    if outcome.fault:
        log.warning("failed", system=outcome.system, reason=outcome.reason, error=outcome.message)
    elif (outcome.reason, outcome.message) != was:
        log.info(
            "system state changed",
            system=outcome.system,
            reason=outcome.reason,
            message=outcome.message,
        )
