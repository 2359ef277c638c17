"""The operator's Prometheus metrics. docs/metrics.md is generated from these definitions."""

from collections.abc import Iterable
from datetime import datetime

from prometheus_client import Counter, Gauge, Histogram, disable_created_metrics

from eventonight_operator.engine.health import SystemHealth
from eventonight_operator.spec.backup_resources import BackupStatus, RestoreStatus
from eventonight_operator.spec.status import Condition

PREFIX = "eventonight_operator"
CONDITION_STATUSES = ("True", "False", "Unknown")
# Possible values of each metric label, documented so that cardinality can be estimated.
LABELS = {
    "kind": "kinds of corrected objects: at most 40",
    "name": "EvenToNight resources of the namespace: usually 1",
    "phase": "current update phase: 1",
    "result": "changed, unchanged, failed; journeys: passed, failed, unsupported",
    "status": "True, False, Unknown",
    "system": "secrets, mongodb, rabbitmq, keycloak, workloads",
    "type": "types of conditions: at most 32",
    "version": "running version: 1",
}

# Do not export an extra `_created` series for each counter and histogram.
disable_created_metrics()  # type: ignore[no-untyped-call]

PASSES = Counter(
    f"{PREFIX}_reconcile_total", "Reconcile attempts by system and result.", ["system", "result"]
)
DURATION = Histogram(
    f"{PREFIX}_reconcile_duration_seconds",
    "Duration of a reconcile attempt for one system.",
    ["system"],
    buckets=(0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120),
)
CORRECTIONS = Counter(
    f"{PREFIX}_drift_corrections_total", "Drift corrections by object kind.", ["kind"]
)
WRITES = Counter(
    f"{PREFIX}_external_writes_total", "Writes to Kubernetes and external systems.", ["system"]
)
DEPENDENCY_UP = Gauge(
    f"{PREFIX}_dependency_up", "1 if the system's last reconcile attempt had no error.", ["system"]
)
CONDITION = Gauge(
    f"{PREFIX}_condition",
    "1 for the current status of each resource condition, otherwise 0.",
    ["name", "type", "status"],
)
LEADER = Gauge(f"{PREFIX}_leader", "1 if this operator replica is the leader.")
LAST_PASS = Gauge(
    f"{PREFIX}_last_pass_timestamp_seconds",
    "Unix time of the resource's last reconcile pass.",
    ["name"],
)
WORKING = Gauge(
    f"{PREFIX}_parts_working",
    "Number of healthy members (mongodb), queues (rabbitmq) or services (workloads).",
    ["name", "system"],
)
DESIRED = Gauge(
    f"{PREFIX}_parts_wanted",
    "Desired number of members (mongodb), queues (rabbitmq) or services (workloads).",
    ["name", "system"],
)
CRITICAL = Gauge(
    f"{PREFIX}_quorum_critical",
    "Replica sets or queues that have lost quorum or would lose it with one more failure.",
    ["name", "system"],
)
DATA_LOST = Gauge(
    f"{PREFIX}_data_lost_timestamp_seconds",
    "Unix time at which a lost database, realm or vhost was last re-created, or 0.",
    ["name"],
)
JOURNEYS = Counter(
    f"{PREFIX}_journeys_total",
    "Runs of the synthetic journey on the serving pods, by result.",
    ["name", "result"],
)
UPDATE_INFO = Gauge(
    f"{PREFIX}_update_info",
    "Always 1. The labels show the running version and the update phase.",
    ["name", "version", "phase"],
)
UPDATE_BLOCKED = Gauge(
    f"{PREFIX}_update_blocked",
    "1 if releases cannot be listed, or a new release cannot be verified, installed or tested.",
    ["name"],
)
BACKUP_HEALTHY = Gauge(
    f"{PREFIX}_backup_healthy",
    "1 if status.backup reports no error. Absent if no agent should run.",
    ["name"],
)
BACKUPS_LOST = Gauge(
    f"{PREFIX}_backups_lost",
    "1 from the loss of unexpired backups until an administrator acknowledges it.",
    ["name"],
)
RESTORE_FAILED = Gauge(
    f"{PREFIX}_restore_failed",
    "1 if the last finished restore or drill of a fenced installation failed.",
    ["name"],
)
RESTORE_DURATION = Gauge(
    f"{PREFIX}_restore_duration_seconds",
    "Duration of the last completed restore or drill.",
    ["name"],
)
RESTORE_SUCCESS = Gauge(
    f"{PREFIX}_restore_last_success_timestamp_seconds",
    "Unix time of the last completed restore or drill.",
    ["name"],
)


def record_backups(name: str, state: BackupStatus | None) -> None:
    """Export the state of an installation's backups. ``None`` means that no agent should run."""
    if state is None:
        BACKUP_HEALTHY.remove_by_labels({"name": name})
        BACKUPS_LOST.remove_by_labels({"name": name})
        CONDITION.remove_by_labels({"name": name, "type": "BackupsHealthy"})
    else:
        BACKUP_HEALTHY.labels(name).set(not state.error)
        BACKUPS_LOST.labels(name).set(bool(state.loss))


def record_restore(name: str, state: RestoreStatus) -> None:
    """Export the result of an installation's last restore or drill."""
    RESTORE_FAILED.labels(name).set(state.fenced and state.last_failed)
    if state.last_success_time:
        RESTORE_DURATION.labels(name).set(state.last_success_seconds)
        RESTORE_SUCCESS.labels(name).set(
            datetime.fromisoformat(state.last_success_time).timestamp()
        )
    if not state.fenced:
        CONDITION.remove_by_labels({"name": name, "type": "Fenced"})


def record_conditions(name: str, conditions: Iterable[Condition]) -> None:
    """Export a resource's conditions as metrics.

    Called on every pass, so that a new leader also exports unchanged conditions.
    """
    for condition in conditions:
        for status in CONDITION_STATUSES:
            CONDITION.labels(name, condition.type, status).set(condition.status == status)


def record_health(name: str, system: str, health: SystemHealth) -> None:
    """Export the health of one system as Prometheus gauges."""
    WORKING.labels(name, system).set(health.ready)
    DESIRED.labels(name, system).set(health.desired)
    CRITICAL.labels(name, system).set(health.critical)


def remove_series(name: str) -> None:
    """Remove a resource's metric series after its deletion or the loss of leadership."""
    for gauge in (
        BACKUP_HEALTHY,
        BACKUPS_LOST,
        RESTORE_FAILED,
        RESTORE_DURATION,
        RESTORE_SUCCESS,
        CONDITION,
        LAST_PASS,
        WORKING,
        DESIRED,
        CRITICAL,
        DATA_LOST,
        UPDATE_INFO,
        UPDATE_BLOCKED,
    ):
        gauge.remove_by_labels({"name": name})
