"""The state of the backups and its events, from sequences of the agent's reports."""

from datetime import UTC, datetime, timedelta

import msgspec
import pytest
from msgspec.structs import replace

from cluster.resource_samples import REPOSITORY
from eventonight_operator.spec.backup import Backup
from eventonight_operator.spec.backup_resources import BackupStatus, RestorableWindow
from eventonight_operator.status import backup_health
from eventonight_operator.status.backup_health import AgentReport

SPEC = msgspec.convert({"repository": REPOSITORY}, Backup)
START = datetime(2027, 1, 1, 12, tzinfo=UTC)
DOWN = AgentReport(error="backup agent: Unschedulable")


def at(minute: int) -> str:
    return f"{START + timedelta(minutes=minute):%FT%TZ}"


def archived(minute: int, loss: str | None = "") -> AgentReport:
    windows = [RestorableWindow(start=at(0), end=at(minute))]
    return AgentReport(
        windows=windows, last_backup_time=at(0), last_archive_time=at(minute), loss=loss
    )


class Polls:
    def __init__(self) -> None:
        self.status = BackupStatus()
        self.events: list[str] = []

    def state(self, minute: int, report: AgentReport, *, is_ready: bool = True) -> str:
        old = self.status
        now = START + timedelta(minutes=minute)
        self.status = backup_health.updated(old, report, SPEC, now, is_ready=is_ready)
        self.events += [reason for _, reason, _ in backup_health.events(old, self.status)]
        return self.status.state


@pytest.mark.parametrize(
    "report",
    [DOWN, AgentReport(error="the password is wrong"), replace(archived(1), error="images: 503")],
)
def test_error_fails_backups_after_grace_period_and_retains_windows(report: AgentReport) -> None:
    polls = Polls()
    assert polls.state(0, archived(0)) == "Healthy"
    assert [polls.state(minute, report) for minute in (1, 2, 3)] == ["Healthy"] * 2 + ["Failing"]
    assert polls.status.windows
    assert polls.state(4, archived(4)) == "Healthy"
    assert polls.events == ["BackupsHealthy", "BackupsFailing", "BackupsHealthy"]


def test_crash_loop_fails_although_each_new_agent_reports_no_error() -> None:
    polls = Polls()
    polls.state(0, archived(0))
    states = [polls.state(minute, DOWN if minute % 2 else AgentReport()) for minute in range(1, 8)]
    assert states[-3:] == ["Failing"] * 3


def test_overdue_base_backup_fails_although_oplog_is_archived() -> None:
    polls = Polls()
    late = 17 * 60 + 1
    assert polls.state(late - 1, archived(late - 1)) == "Healthy"
    polls.state(late, archived(late))
    assert polls.state(late + 2, archived(late + 2)) == "Failing"
    assert "base backup of 2027-01-02T03:00:00Z" in polls.status.error


def test_new_installation_fails_only_once_it_is_ready() -> None:
    polls = Polls()
    assert [polls.state(minute, DOWN, is_ready=False) for minute in (0, 30)] == ["Starting"] * 2
    assert [polls.state(minute, DOWN) for minute in (31, 33)] == ["Starting", "Failing"]


def test_first_base_backup_may_take_two_hours() -> None:
    polls = Polls()
    states = [
        polls.state(minute, AgentReport(last_archive_time=at(minute), loss=""))
        for minute in (0, 119, 120)
    ]
    assert states == ["Starting", "Starting", "Failing"]


def test_loss_survives_restart_and_older_agent_until_acknowledged() -> None:
    polls = Polls()
    reports = [archived(0, "gone"), DOWN, AgentReport(), archived(0, None), archived(0)]
    assert [polls.state(0, report) for report in reports] == ["Lost"] * 4 + ["Healthy"]
    assert polls.events == ["BackupsLost", "BackupsHealthy"]


def test_conflict_is_reported_immediately() -> None:
    polls = Polls()
    assert polls.state(0, AgentReport(error="taken", conflict=True), is_ready=False) == "Conflict"
    assert polls.events == ["RepositoryConflict"]
