"""Runs the recovery steps of all services in one process, without serving any request.

Every attempt starts from the beginning, so the process may be killed at any point.
"""

import asyncio
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import AsyncExitStack
from functools import partial
from typing import Annotated

import msgspec

from services.kit.messaging import dlq
from services.kit.messaging.queue_inspector import QueueInspector, open_inspector
from services.kit.recovery.drain import Drain, running_jobs
from services.kit.recovery.result import PERMANENT, RETRYABLE, Result
from services.kit.restore_hooks import Finding, Hook, Restore, RestoreHooks
from services.kit.restored_database import RECOVERED, RESTORED
from services.kit.runtime import logs
from services.kit.runtime.cancellation import is_being_cancelled
from services.kit.service import Job, Service, close_service

Step = Callable[[RestoreHooks], Hook | None]

STEPS: Mapping[str, Step] = {
    "match accounts": lambda hooks: hooks.match_accounts,
    # Payments precede erasures, because a payment for an erased buyer's order is refunded.
    "reconcile payments": lambda hooks: hooks.reconcile_payments,
    "reapply erasures": lambda hooks: hooks.reapply_erasures,
    "reapply revocations": lambda hooks: hooks.reapply_revocations,
    "invalidate cursors": lambda hooks: hooks.invalidate_cursors,
    "check invariants": lambda hooks: hooks.check_invariants,
}

log = logs.get(__name__)


class RecoverySettings(msgspec.Struct, frozen=True, kw_only=True):
    """The limits of one attempt: its total duration, and the time without a processed message."""

    recovery_timeout_seconds: Annotated[float, msgspec.Meta(gt=0)] = 21_600.0
    recovery_stall_seconds: Annotated[float, msgspec.Meta(gt=0)] = 180.0


class RejectedError(Exception):
    """The installation cannot open, and another attempt would not change that."""


def fenced_jobs(services: Sequence[Service]) -> dict[str, Job]:
    """Return the jobs that the services explicitly allow while the installation is fenced."""
    return {
        f"{service.name}: {name}": service.jobs[name]
        for service in services
        for name in service.restore_hooks.jobs
    }


class Recovery:
    """One attempt to recover a restored installation."""

    def __init__(self, services: Sequence[Service], settings: RecoverySettings) -> None:
        self._services = services
        self._settings = settings
        self._databases = {
            service.name: service.database for service in services if service.database
        }
        self._result = Result()
        self._step = "read restore markers"

    async def run(self) -> Result:
        """Run the attempt and close the services. A failure is reported in the result."""
        result = self._result
        started = time.monotonic()
        try:
            async with asyncio.timeout(self._settings.recovery_timeout_seconds):
                await self._recover()
        except RejectedError as error:
            result.exit_code = PERMANENT
            result.error = str(error)
        except (Exception, asyncio.CancelledError) as error:
            if is_being_cancelled():
                raise
            log.exception("recovery step failed", step=self._step)
            result.exit_code = RETRYABLE
            result.error = f"{self._step}: {str(error) or type(error).__name__}"
        finally:
            for service in self._services:
                await close_service(service)
        result.seconds = time.monotonic() - started
        return result

    async def _recover(self) -> None:
        restore, is_recovered = await self._read_markers()
        self._result.restore_id = restore.id
        if not is_recovered:
            async with AsyncExitStack() as stack:
                await self._run_steps(restore, stack)
        self._start_step("open")
        for database in self._databases.values():
            self._result.findings += await database.findings(restore.id)
        if kinds := {finding.kind for finding in self._result.findings if finding.blocks_opening}:
            raise RejectedError(f"the installation stays fenced: {', '.join(sorted(kinds))}")
        for database in self._databases.values():
            await database.mark_recovered()

    async def _read_markers(self) -> tuple[Restore, bool]:
        """Return the restore, and whether an earlier attempt has completed every step."""
        restores = set()
        states = set()
        for name, database in self._databases.items():
            marker = await database.marker()
            if marker is None or marker.target is None or marker.state not in {RESTORED, RECOVERED}:
                raise RejectedError(f"{name.upper()}_MONGO_URL: the database has not been restored")
            restores.add(
                Restore(
                    id=marker.restore_id,
                    target=marker.target,
                    is_drill=marker.drill,
                    archive_end=marker.archive_end,
                )
            )
            states.add(marker.state)
        if len(restores) > 1:
            raise RejectedError("MONGO_URL: the databases come from different restores")
        return restores.pop(), RECOVERED in states

    async def _run_steps(self, restore: Restore, stack: AsyncExitStack) -> None:
        self._start_step("empty queues")
        queues = await self._open_queues(stack)
        drain = Drain(self._services, queues, self._settings.recovery_stall_seconds)
        # A consumer means that the broker belongs to a running installation.
        await drain.wait_until_disconnected()
        # Queued messages may describe changes after the target.
        for name, inspector in queues.items():
            await inspector.purge(name)

        self._start_step("prepare databases")
        await self._prepare_databases(restore)
        await self._run_hooks(restore, lambda hooks: hooks.before_messages)

        self._start_step("republish messages")
        await stack.enter_async_context(running_jobs(fenced_jobs(self._services)))
        await drain.run()
        for name, step in STEPS.items():
            self._start_step(name)
            await self._run_hooks(restore, step)
            await drain.run()
        await self._report_dead_letters(queues)

    async def _open_queues(self, stack: AsyncExitStack) -> dict[str, QueueInspector]:
        queues: dict[str, QueueInspector] = {}
        for service in self._services:
            if service.broker:
                inspector = await stack.enter_async_context(open_inspector(service.broker))
                queues |= {consumer.queue: inspector for consumer in service.consumers}
        return queues

    async def _prepare_databases(self, restore: Restore) -> None:
        for service in self._services:
            if service.database:
                keys = service.restore_hooks.replaced_keys
                self._result.republished += await service.database.begin_attempt(restore.id, keys)
        for service in self._services:
            for prepare in service.prepare:
                await prepare()

    async def _run_hooks(self, restore: Restore, step: Step) -> None:
        for service in self._services:
            if service.database and (hook := step(service.restore_hooks)):
                with logs.bind(service=service.name):
                    await hook(restore, partial(service.database.add_finding, restore.id))

    async def _report_dead_letters(self, queues: Mapping[str, QueueInspector]) -> None:
        """Report dead letters. They do not block opening, because they can be replayed later."""
        rejected = Counter[str]()
        for service in self._services:
            for consumer in service.consumers:
                rejected[dlq.queue_of(consumer.queue)] += consumer.dead_lettered
        inspectors = {dlq.queue_of(name): inspector for name, inspector in queues.items()}
        for name, inspector in inspectors.items():
            # The broker moves a rejected message asynchronously, so its count can lag.
            if count := max(rejected[name], (await inspector.state(name + dlq.SUFFIX)).ready):
                detail = f"{count} in the dead-letter queue. Inspect and replay them after opening."
                finding = Finding(kind="dead letters", subject=name, detail=detail)
                self._result.findings.append(finding)

    def _start_step(self, name: str) -> None:
        self._step = name
        log.info("recovery step started", step=name)
