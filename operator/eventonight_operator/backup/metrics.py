"""The backup agent's Prometheus metrics. docs/metrics.md is generated from these definitions."""

from prometheus_client import CollectorRegistry, Gauge

REGISTRY = CollectorRegistry()


def _gauge(name: str, description: str) -> Gauge:
    return Gauge(f"eventonight_backup_{name}", description, registry=REGISTRY)


LAST_SUCCESS = _gauge(
    "last_success_timestamp_seconds", "End time of the newest restorable base backup, or 0."
)
FAILED = _gauge(
    "failed", "1 if the last base backup, retention run, check or password change failed."
)
DURATION = _gauge("duration_seconds", "Duration of this agent's last successful base backup.")
LAST_ARCHIVE = _gauge(
    "last_archive_timestamp_seconds",
    "Time up to which all stores are archived, or 0 before this agent's first complete pass.",
)
ARCHIVE_INTERVAL = _gauge("archive_interval_seconds", "Configured time between archive passes.")
OPLOG_GAP = _gauge(
    "oplog_gap", "1 from the detection of an oplog gap until an hour after the next base backup."
)
WINDOW_START = _gauge("window_start_timestamp_seconds", "Earliest restorable time, or 0.")
