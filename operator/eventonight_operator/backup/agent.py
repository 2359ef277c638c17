"""Schedules archive passes, base backups, retention and checks."""

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from msgspec.structs import replace

from eventonight_operator.backup import metrics
from eventonight_operator.backup.api import NO_BACKUP, BackupStatus, Status
from eventonight_operator.backup.catalogue import DAY, HOUR, as_datetime
from eventonight_operator.backup.errors import describe
from eventonight_operator.backup.settings import AgentSettings
from eventonight_operator.backup.writer import Writer
from eventonight_operator.runtime import logs

log = logs.get(__name__)

RETRY_SECONDS = 10
MAINTENANCE_RETRY_SECONDS = 300
LISTING_SECONDS = 60
MIN_LAG_SECONDS = 600
# Must be less than the pod's termination grace period.
LAST_PASS_SECONDS = 45
MAX_PENDING = 10
MAX_REQUESTS = 100


def archive_delay(interval: float, duration: float) -> float:
    """Return the pause that lets the next pass end an interval after this one began."""
    return max(interval - 2 * duration, 0)


class Agent:
    """Runs a `Writer` periodically and on request, and reports its state."""

    def __init__(
        self, writer: Writer, settings: AgentSettings, clock: Callable[[], float] = time.time
    ) -> None:
        self._writer = writer
        self._settings = settings
        self._clock = clock
        self._requests: dict[str, BackupStatus] = {}
        self._pending: asyncio.Queue[BackupStatus] = asyncio.Queue(MAX_PENDING)
        self._wake = asyncio.Event()
        self._errors: dict[str, str] = {}
        self._retry_delay = RETRY_SECONDS
        self._next_retry = 0.0
        # A prune would delete the uploads of a previous pod that is still in its last pass.
        self._next_retention = clock() + 2 * LAST_PASS_SECONDS
        self._next_prune = 0.0
        self._next_check = 0.0
        self._next_listing = 0.0
        self._must_reclaim = False
        self._started = clock()

    async def run(self, stop: asyncio.Event) -> None:
        """Run until the event is set. Then abandon the work in progress and archive once more."""
        async with asyncio.TaskGroup() as group:
            loops = (self._archive_periodically(), self._work_when_woken())
            tasks = [group.create_task(loop) for loop in loops]
            await stop.wait()
            for task in tasks:
                task.cancel()
        try:
            await asyncio.wait_for(self._writer.finish(), LAST_PASS_SECONDS)
        except Exception:
            log.exception("last archive pass failed")
        else:
            log.info("last archive pass completed", errors=list(self._writer.store_errors.values()))

    async def run_due_work(self) -> None:
        """Replace the password, check the repository, take base backups and apply retention."""
        if "archive" not in self._errors:
            with self._recording_errors("password"):
                await self._writer.replace_password()
        # A damaged repository can fail every pass, so the check does not wait for a good one.
        if self._writer.inventory.loss is not None and not self._writer.has_conflict:
            await self._check_if_due()
        while not self._pending.empty():
            await self._back_up(self._pending.get_nowait())
        if "archive" in self._errors:
            return
        if self._is_backup_due():
            name = f"scheduled-{as_datetime(self._clock()):%Y%m%d-%H%M%S}"
            await self._back_up(BackupStatus(name=name))
        now = self._clock()
        if now >= self._next_retention:
            prune = now >= self._next_prune
            with self._recording_errors("retention"):
                if await self._writer.apply_retention(prune=prune) and prune:
                    self._next_prune = now + DAY
            has_failed = "retention" in self._errors
            self._next_retention = now + (MAINTENANCE_RETRY_SECONDS if has_failed else HOUR)

    def request_reclaim(self) -> None:
        """Reclaim the repository before the next pass, if another installation owns it."""
        self._must_reclaim = self._writer.has_conflict

    async def acknowledge_loss(self) -> None:
        """Stop reporting the loss of backups, and let retention delete damaged snapshots."""
        await self._writer.inventory.acknowledge()
        self._next_retention = 0.0

    def request_backup(self, name: str) -> BackupStatus:
        """Queue a base backup unless one has this name, and return its progress.

        Raises:
            asyncio.QueueFull: Too many backups are pending.
        """
        backup = self.find_backup(name)
        if backup is None:
            backup = BackupStatus(name=name)
            self._pending.put_nowait(backup)
            self._requests[name] = backup
            if len(self._requests) > MAX_REQUESTS:
                del self._requests[next(iter(self._requests))]
            self._wake.set()
        return backup

    def find_backup(self, name: str) -> BackupStatus | None:
        """Return the progress of a backup, including one that completed before a restart."""
        if name in self._requests:
            return self._requests[name]
        for base in self._writer.catalogue.usable_bases:
            if base.name == name and not base.failing_stores:
                return BackupStatus(
                    name=name,
                    phase="Completed",
                    start_time=as_datetime(base.start),
                    completion_time=as_datetime(base.end),
                )
        return None

    def status(self) -> Status:
        """Return the restorable windows and the first current error."""
        writer = self._writer
        errors = [
            self._errors.get("archive"),
            *self._errors.values(),
            *writer.store_errors.values(),
            *self._lagging_stores(),
        ]
        # After a restore or a gap, the older base backups do not lead to the latest state.
        if writer.catalogue.usable_bases and not writer.catalogue.current_bases():
            errors.append(NO_BACKUP)
        status = writer.catalogue.status(self._clock(), next(filter(None, errors), ""))
        return replace(status, conflict=writer.has_conflict, loss=writer.inventory.loss)

    def update_metrics(self) -> None:
        """Set the gauges to the current state."""
        status = self.status()
        last_backup = status.last_backup_time
        metrics.LAST_SUCCESS.set(last_backup.timestamp() if last_backup else 0)
        metrics.FAILED.set(bool(self._errors.keys() - {"archive"}))
        metrics.LAST_ARCHIVE.set(min(self._writer.archived_at.values()))
        metrics.ARCHIVE_INTERVAL.set(self._settings.oplog_interval_seconds)
        metrics.OPLOG_GAP.set(status.gap)
        metrics.WINDOW_START.set(status.windows[0].start.timestamp() if status.windows else 0)

    def _lagging_stores(self) -> Iterator[str]:
        """Yield an error for each store whose archiving hangs without failing."""
        limit = max(3 * self._settings.oplog_interval_seconds, MIN_LAG_SECONDS)
        for store, archived_at in self._writer.archived_at.items():
            if self._clock() - max(archived_at, self._started) > limit:
                yield f"{store}: not archived for more than {limit} seconds"

    async def _work_when_woken(self) -> None:
        while True:
            await self._wake.wait()
            self._wake.clear()
            await self.run_due_work()

    async def _check_if_due(self) -> None:
        """Check the repository at the start, daily, and as soon as one of its files is missing."""
        now = self._clock()
        if now < self._next_listing:
            return
        is_due = now >= self._next_check
        with self._recording_errors("check"):
            await self._writer.check(only_if_files_vanished=not is_due)
            if is_due:
                self._next_check = now + DAY
        has_failed = "check" in self._errors
        self._next_listing = now + (MAINTENANCE_RETRY_SECONDS if has_failed else LISTING_SECONDS)

    async def _archive_periodically(self) -> None:
        while True:
            started = time.monotonic()
            with self._recording_errors("archive"):
                if self._must_reclaim:
                    self._must_reclaim = False
                    await self._writer.reclaim()
                await self._writer.archive()
            self._wake.set()
            delay = archive_delay(self._settings.oplog_interval_seconds, time.monotonic() - started)
            await asyncio.sleep(min(delay, RETRY_SECONDS) if "archive" in self._errors else delay)

    def _is_backup_due(self) -> bool:
        if "backup" in self._errors and self._clock() < self._next_retry:
            return False
        bases = self._writer.catalogue.current_bases()
        if not bases:
            return True
        # Another dump of MongoDB cannot help while PostgreSQL or the images are still failing.
        if "backup" in self._errors and not self._writer.store_errors:
            return True
        return self._settings.next_backup(as_datetime(bases[-1].end)).timestamp() <= self._clock()

    async def _back_up(self, backup: BackupStatus) -> None:
        started = self._clock()
        backup.phase = "Running"
        backup.start_time = as_datetime(started)
        with self._recording_errors("backup"):
            await self._writer.back_up(backup.name)
        finished = self._clock()
        backup.completion_time = as_datetime(finished)
        if "backup" in self._errors:
            backup.phase = "Failed"
            backup.message = self._errors["backup"]
            self._next_retry = finished + self._retry_delay
            self._retry_delay = min(2 * self._retry_delay, HOUR)
        else:
            backup.phase = "Completed"
            self._retry_delay = RETRY_SECONDS
            metrics.DURATION.set(finished - started)
            log.info("base backup completed", name=backup.name)

    @contextmanager
    def _recording_errors(self, operation: str) -> Iterator[None]:
        """Suppress an operation's error, and report it until the operation next succeeds."""
        try:
            yield
        except Exception as error:
            log.exception("operation failed, will retry", operation=operation)
            self._errors[operation] = describe(error)
        else:
            self._errors.pop(operation, None)
