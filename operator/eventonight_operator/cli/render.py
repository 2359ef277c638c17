"""Terminal output of ``kubectl etn status``. Uses only the standard library."""

import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

# Condition types for which status False is the healthy state.
NEGATIVE_CONDITIONS = frozenset(
    {
        "Degraded",
        "Paused",
        "DriftDetected",
        "DeletionBlocked",
        "UpdateFailed",
        "UpdatesPaused",
        "Fenced",
    }
)
# Condition types for which neither status is a problem.
NEUTRAL_CONDITIONS = frozenset({"UpdateAvailable", "Updating"})
UNKNOWN = "?"
MIN_WIDTH = 40
MAX_LISTED = 5
COLORS = {"red": "31", "green": "32", "yellow": "33", "dim": "2"}
STATES = {"red": "red", "amber": "yellow", "green": "green", "unknown": "yellow"}
BARS = "▁▂▃▄▅▆▇█"
MAX_BARS = 36
Document = Mapping[str, Any]
Line = tuple[int, str, str]


def is_ready(resource: Document) -> bool:
    """Return whether the resource's Ready condition is True for its current generation."""
    return _is_true(resource, "Ready")


def is_selling(resource: Document) -> bool:
    """Return whether the synthetic journey has recently bought a ticket."""
    return _is_true(resource, "Selling")


def _is_true(resource: Document, condition_type: str) -> bool:
    return any(
        condition["type"] == condition_type
        and condition["status"] == "True"
        and condition.get("observedGeneration") == resource["metadata"]["generation"]
        for condition in _conditions(resource)
    )


def has_backup_problem(resource: Document) -> bool:
    """Return whether backups are enabled but not known to be healthy."""
    return any(
        condition["type"] == "BackupsHealthy" and condition["status"] != "True"
        for condition in _conditions(resource)
    )


def format_installation(
    resource: Document, overview: Document | None, *, width: int = 80, colored: bool = False
) -> str:
    """Format an installation's status for the terminal.

    Args:
        resource: The EvenToNight resource as returned by Kubernetes.
        overview: Queue depths and member states, or ``None`` if the operator is unreachable.
        width: Terminal width in columns. Longer lines are wrapped.
        colored: Whether to use ANSI colors.
    """
    return _text(_lines(resource, overview), width, colored=colored)


def format_sales_health(report: Document, *, width: int = 80, colored: bool = False) -> str:
    """Format the sales health report of `python -m services tonight` for the terminal."""
    return _text(_tonight(report), width, colored=colored)


def format_update(resource: Document) -> str:
    """Format the running version and the state of automatic updates."""
    spec = resource["spec"]
    state = (resource.get("status") or {}).get("update", {})
    rows = {
        "policy": spec.get("update", {}).get("policy", "off"),
        "running": state.get("version") or UNKNOWN,
        "image": state.get("image"),
        "chart": spec.get("version"),
        "available": state.get("availableVersion"),
        "paused": state.get("paused") and "since a restore",
        "phase": state.get("phase"),
        "reason": state.get("reason"),
        "message": state.get("message"),
        "failure": state.get("failure"),
        "skipped": ", ".join(state.get("skippedVersions", [])),
        "excluded": ", ".join(item["name"] for item in spec["services"] if item.get("image")),
        "last check": state.get("lastCheckTime"),
        "next retry": state.get("retryTime"),
    }
    return "\n".join(f"{label:<10}  {value}" for label, value in rows.items() if value)


def format_backup(state: Document, *, width: int = 80, colored: bool = False) -> str:
    """Format ``status.backup`` for the terminal."""
    return _text(_backup(state, 0), width, colored=colored)


def bars(values: Sequence[float | None]) -> str:
    """Return a sparkline. Each bar is the maximum of its bucket, and · means no data."""
    size = -(-len(values) // MAX_BARS) or 1
    buckets = [values[start : start + size] for start in range(0, len(values), size)]
    known = [
        max((value for value in bucket if value is not None), default=-1) for bucket in buckets
    ]
    step = (max(known, default=0) or 1) / (len(BARS) - 1)
    return "".join("·" if value < 0 else BARS[round(value / step)] for value in known)


def summary(values: Sequence[float | None]) -> str:
    """Format the latest and the highest value of a time series."""
    known = [value for value in values if value is not None]
    now = UNKNOWN if not values or values[-1] is None else f"{values[-1]:.0f}"
    return f"now {now}, max {max(known):.0f}" if known else "no data"


def _text(lines: Iterable[Line], width: int, *, colored: bool) -> str:
    return "\n".join(
        text
        for indent, style, line in lines
        for text in _wrapped(line, indent, max(width, MIN_WIDTH), style if colored else "")
    )


def _tonight(report: Document) -> Iterator[Line]:
    state = report["state"]
    yield 0, STATES[state], f"● {state}: {report['message']}"
    for name, values in report["graphs"].items():
        yield 1, "", f"{name:<8}  {bars(values)}  {summary(values)}"
    for alert in report["alerts"]:
        kind = alert["severity"] if alert["isFiring"] else "pending"
        kind = "recovered" if alert.get("hasRecovered") else kind
        style = "red" if kind == "critical" else "yellow"
        yield 0, style, f"{kind}: {alert['summary']} ({alert['name']}, {alert['since'][:16]}Z)"
        if alert["page"]:
            yield 1, "dim", alert["page"]
    for name, url in report["consoles"].items():
        yield 0, "dim", f"{name}: {url}"


def _lines(resource: Document, overview: Document | None) -> Iterator[Line]:
    metadata = resource["metadata"]
    status = resource.get("status") or {}
    ready = is_ready(resource) and is_selling(resource) and not has_backup_problem(resource)
    details = f"namespace {metadata['namespace']}, generation {metadata['generation']}"
    title = f"{'●' if ready else '○'} {metadata['name']}  {details}"
    yield 0, "green" if ready else "red", title
    if version := status.get("update", {}).get("version"):
        yield 1, "", f"version {version}"
    yield _sales(resource)
    summary = status.get("summary") or {}
    yield 1, "", f"services {summary.get('services') or UNKNOWN}"
    for service in status.get("services") or []:
        yield _service(service)
    yield 1, "", f"queues {summary.get('queues') or UNKNOWN}"
    yield from _queues(overview)
    yield 1, "", f"realm {summary.get('realm') or UNKNOWN}"
    yield 1, "", f"replica set members {summary.get('mongo') or UNKNOWN}"
    yield from _members(overview)
    for placement in status.get("shards") or []:
        yield 2, "", f"{placement['database']} on shard {placement['shard']}"
    yield from _drift(status)
    if "backup" in status:
        yield from _backup(status["backup"], 1)
    if status.get("restore", {}).get("name"):
        yield from _restore(status["restore"])
    yield 0, "", ""
    yield 0, "dim", _row("condition", "status", "reason", "since")
    yield from _rows(_conditions(resource))


def _conditions(resource: Document) -> list[Document]:
    return (resource.get("status") or {}).get("conditions") or []


def _sales(resource: Document) -> Line:
    if is_selling(resource):
        return 1, "green", "sales are working: the synthetic journey passes"
    selling = next((item for item in _conditions(resource) if item["type"] == "Selling"), {})
    if selling.get("status") == "False":
        return 1, "red", f"sales are failing: {selling['message']}"
    return 1, "yellow", f"sales are not verified: {selling.get('message') or 'no recent journey'}"


def _service(service: Document) -> Line:
    if not service["wanted"]:
        return 2, "yellow", f"{service['name']} 0/0, scaled to 0"
    is_complete = service["ready"] >= service["wanted"]
    return (
        2,
        "green" if is_complete else "yellow",
        f"{service['name']} {service['ready']}/{service['wanted']}",
    )


def _queues(overview: Document | None) -> Iterator[Line]:
    for name, (waiting, dead) in (overview or {}).get("queues", {}).items():
        line = f"{name}: {_count(waiting)} waiting, {_count(dead)} dead letters"
        yield 2, "yellow" if dead else "", line


def _members(overview: Document | None) -> Iterator[Line]:
    for name, states in (overview or {}).get("members", {}).items():
        yield 2, "", name
        for host, state in states.items():
            healthy = state in {"PRIMARY", "SECONDARY", "MONGOS"}
            yield 3, "green" if healthy else "yellow", f"{host} {state.lower()}"


def _drift(status: Document) -> Iterator[Line]:
    drift = status.get("drift") or {}
    when = f", last {drift['lastCorrected']}" if drift.get("lastCorrected") else ""
    yield 1, "", f"drift corrections {drift.get('corrections', 0)}{when}"
    for name in (drift.get("objects") or [])[:MAX_LISTED]:
        yield 2, "dim", name


def _backup(state: Document, indent: int) -> Iterator[Line]:
    health = state.get("state", UNKNOWN).lower()
    yield indent, "", f"backups {health}, last base backup {state.get('lastBackupTime', 'none')}"
    for window in state.get("windows", []):
        yield indent + 1, "green", f"restorable from {window['start']} to {window['end']}"
    if state.get("error"):
        yield indent + 1, "red", state["error"]
    if state.get("loss"):
        yield indent + 1, "red", state["loss"]
        yield indent + 1, "", "after investigating, run `kubectl etn backup acknowledge`"


def _restore(state: Document) -> Iterator[Line]:
    duration = f" after {state['durationSeconds']} s" if "durationSeconds" in state else ""
    style = "red" if state["phase"] == "Failed" else ""
    yield 1, style, f"restore {state['name']}: {state['phase']}{duration}"
    if state.get("restoredTo"):
        yield 2, "", f"restored to {state['restoredTo']}"


def _rows(conditions: Iterable[Document]) -> Iterator[Line]:
    for condition in conditions:
        is_true = condition["status"] == "True"
        is_negative = condition["type"] in NEGATIVE_CONDITIONS
        style = (
            "yellow"
            if condition["status"] == "Unknown"
            else "green"
            if is_true != is_negative
            else "red"
        )
        if condition["type"] in NEUTRAL_CONDITIONS:
            style = ""
        since = condition["lastTransitionTime"]
        yield 0, style, _row(condition["type"], condition["status"], condition["reason"], since)
        if condition["message"]:
            yield 1, "", condition["message"]


def _row(kind: str, status: str, reason: str, since: str) -> str:
    return f"{kind:<17}  {status:<7}  {reason:<20}  {since}"


def _wrapped(line: str, indent: int, width: int, style: str) -> Iterator[str]:
    space = "  " * indent
    for text in _wrap(line, width - len(space)):
        yield f"{space}\x1b[{COLORS[style]}m{text}\x1b[0m" if style else f"{space}{text}"


def _wrap(line: str, width: int) -> list[str]:
    if len(line) <= width:
        return [line]
    return textwrap.wrap(line, width, break_on_hyphens=False) or [""]


def _count(number: int | None) -> str:
    return UNKNOWN if number is None else str(number)
