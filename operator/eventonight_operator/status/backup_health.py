"""Judges the backups from the agent's reports (ADR 108)."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, timedelta

from cronsim import CronSim, CronSimError
from msgspec import Struct, field
from msgspec.structs import replace

from eventonight_operator.backup.api import NO_BACKUP
from eventonight_operator.spec.backup import Backup
from eventonight_operator.spec.backup_resources import BackupState, BackupStatus, RestorableWindow
from eventonight_operator.spec.update import MAX_MESSAGE
from eventonight_operator.status.conditions import BACKUP_CONDITIONS, EventKind

# A restart of the agent or a failover of MongoDB must not degrade the installation.
GRACE = timedelta(minutes=2)
BASE_BACKUP_DURATION = timedelta(hours=2)
MIN_ARCHIVE_AGE_SECONDS = 60


class AgentReport(Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of ``backup.api.Status`` that the operator reads. Release 0.2.0 has no `loss`."""

    windows: list[RestorableWindow] = field(default_factory=list)
    last_backup_time: str | None = None
    last_archive_time: str | None = None
    error: str = ""
    conflict: bool = False
    loss: str | None = None


def updated(
    old: BackupStatus, report: AgentReport, spec: Backup, now: datetime, *, is_ready: bool
) -> BackupStatus:
    """Return ``status.backup`` after a poll of the agent.

    Args:
        old: The previous status.
        report: The agent's response, or only an error if there was no response.
        spec: The backup settings.
        now: The current time.
        is_ready: Whether the installation is Ready. A new one cannot be backed up earlier.
    """
    status = old
    # An agent that has not read the repository knows nothing about its contents.
    if report.loss is not None or report.last_archive_time is not None:
        status = replace(
            old,
            windows=report.windows,
            last_backup_time=report.last_backup_time,
            last_archive_time=report.last_archive_time,
            loss=(old.loss if report.loss is None else report.loss)[:MAX_MESSAGE],
        )
    error = report.error or next(_delays(status, spec, now), "")
    since = old.failing_since or f"{now:%FT%TZ}"
    if not error or (old.state == "Starting" and not (is_ready or status.windows)):
        since = ""
    status = replace(status, error=error[:MAX_MESSAGE], failing_since=since or None)
    return replace(status, state="Conflict" if report.conflict else _state(status, now))


def events(old: BackupStatus, new: BackupStatus) -> Iterator[tuple[EventKind, str, str]]:
    """Yield a Kubernetes event (type, reason, message) for each loss and change of state."""
    if new.loss and new.loss != old.loss:
        yield "Warning", "BackupsLost", new.loss
    if new.state != old.state and new.state in {"Failing", "Conflict"}:
        yield "Warning", BACKUP_CONDITIONS[new.state][1], new.error
    if new.state != old.state and new.state == "Healthy":
        yield "Normal", "BackupsHealthy", "backups are up to date"


def _delays(status: BackupStatus, spec: Backup, now: datetime) -> Iterator[str]:
    """Yield what is overdue. An agent that hangs or keeps restarting reports no error."""
    if status.last_archive_time is None:
        yield "no archive pass has completed yet"
        return
    age = now - datetime.fromisoformat(status.last_archive_time)
    if age.total_seconds() > max(3 * spec.oplog_interval_seconds, MIN_ARCHIVE_AGE_SECONDS):
        yield f"nothing has been archived since {status.last_archive_time}"
    if status.last_backup_time is None:
        yield NO_BACKUP
        return
    # The agent does not start with an invalid schedule, and that is reported.
    with suppress(CronSimError, StopIteration):
        due = next(CronSim(spec.schedule, datetime.fromisoformat(status.last_backup_time)))
        if now > due + BASE_BACKUP_DURATION:
            yield f"the base backup of {due:%FT%TZ} has not completed"


def _state(status: BackupStatus, now: datetime) -> BackupState:
    """Return the new state of a status that still has its old one."""
    if status.failing_since is not None:
        is_first_backup = status.error == NO_BACKUP and status.state != "Healthy"
        grace = BASE_BACKUP_DURATION if is_first_backup else GRACE
        if now - datetime.fromisoformat(status.failing_since) >= grace:
            return "Failing"
    if status.loss:
        return "Lost"
    if not status.error:
        return "Healthy"
    # During the grace period, an error changes neither Healthy nor Failing.
    return "Starting" if status.state in {"Conflict", "Lost"} else status.state
