"""An installation, or its sale, as text that a person likes to read, no wider than the screen.

Like all of the plugin, it needs nothing but Python itself.
"""

import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

# Conditions that are good news when they do not hold.
BAD_NEWS = frozenset({"Degraded", "Paused", "DriftDetected", "DeletionBlocked"})
UNKNOWN = "?"
MIN_WIDTH = 40
SHOWN = 5
COLORS = {"red": "31", "green": "32", "yellow": "33", "dim": "2"}
STATES = {"red": "red", "amber": "yellow", "green": "green", "unknown": "yellow"}
BARS = "▁▂▃▄▅▆▇█"
MAX_BARS = 36
Document = Mapping[str, Any]
Line = tuple[int, str, str]


def is_ready(resource: Document) -> bool:
    """Tell whether the resource is Ready, and says so of its present generation."""
    return any(
        one["type"] == "Ready"
        and one["status"] == "True"
        and one.get("observedGeneration") == resource["metadata"]["generation"]
        for one in _conditions(resource)
    )


def of_installation(
    resource: Document, look: Document | None, *, width: int = 80, colored: bool = False
) -> str:
    """Return the picture.

    Args:
        resource: as Kubernetes gives it.
        look: what the operator sees now, ``None`` if it cannot be asked.
        width: columns of the screen; long texts go on in the next line.
        colored: whether the screen knows colors.
    """
    return _text(_lines(resource, look), width, colored=colored)


def of_tonight(found: Document, *, width: int = 80, colored: bool = False) -> str:
    """Return how tonight's sale goes, as `python -m services tonight` tells it.

    Args:
        found: what it tells.
        width: as above.
        colored: as above.
    """
    return _text(_tonight(found), width, colored=colored)


def bars(values: Sequence[float | None]) -> str:
    """Return values over time as a row of bars, the highest of several as one; · is unknown."""
    size = -(-len(values) // MAX_BARS) or 1
    parts = [values[start : start + size] for start in range(0, len(values), size)]
    known = [max((one for one in part if one is not None), default=-1) for part in parts]
    step = (max(known, default=0) or 1) / (len(BARS) - 1)
    return "".join("·" if one < 0 else BARS[round(one / step)] for one in known)


def summary(values: Sequence[float | None]) -> str:
    """Return the last value and the highest."""
    known = [one for one in values if one is not None]
    now = UNKNOWN if not values or values[-1] is None else f"{values[-1]:.0f}"
    return f"now {now}, most {max(known):.0f}" if known else "nothing known"


def _text(lines: Iterable[Line], width: int, *, colored: bool) -> str:
    return "\n".join(
        text
        for indent, style, words in lines
        for text in _wrapped(words, indent, max(width, MIN_WIDTH), style if colored else "")
    )


def _tonight(found: Document) -> Iterator[Line]:
    state = found["state"]
    yield 0, STATES[state], f"● {state}: {found['message']}"
    for name, values in found["graphs"].items():
        yield 1, "", f"{name:<8}  {bars(values)}  {summary(values)}"
    for alert in found["alerts"]:
        kind = alert["severity"] if alert["isFiring"] else "soon"
        kind = "over" if alert.get("hasRecovered") else kind
        style = "red" if kind == "critical" else "yellow"
        yield 0, style, f"{kind}: {alert['summary']} ({alert['name']}, {alert['since'][:16]}Z)"
        if alert["page"]:
            yield 1, "dim", alert["page"]
    for name, url in found["consoles"].items():
        yield 0, "dim", f"{name}: {url}"


def _lines(resource: Document, look: Document | None) -> Iterator[Line]:
    metadata = resource["metadata"]
    status = resource.get("status") or {}
    ready = is_ready(resource)
    place = f"namespace {metadata['namespace']}, generation {metadata['generation']}"
    title = f"{'●' if ready else '○'} {metadata['name']}  {place}"
    yield 0, "green" if ready else "red", title
    summary = status.get("summary") or {}
    yield 1, "", f"services {summary.get('services') or UNKNOWN}"
    for one in status.get("services") or []:
        yield _service(one)
    yield 1, "", f"queues {summary.get('queues') or UNKNOWN}"
    yield from _queues(look)
    yield 1, "", f"realm {summary.get('realm') or UNKNOWN}"
    yield 1, "", f"replica set members {summary.get('mongo') or UNKNOWN}"
    yield from _members(look)
    yield from _drift(status)
    yield 0, "", ""
    yield 0, "dim", _row("condition", "status", "reason", "since")
    yield from _rows(_conditions(resource))


def _conditions(resource: Document) -> list[Document]:
    return (resource.get("status") or {}).get("conditions") or []


def _service(one: Document) -> Line:
    if not one["wanted"]:
        return 2, "yellow", f"{one['name']} 0/0, scaled to 0"
    whole = one["ready"] >= one["wanted"]
    return 2, "green" if whole else "yellow", f"{one['name']} {one['ready']}/{one['wanted']}"


def _queues(look: Document | None) -> Iterator[Line]:
    for name, (waiting, dead) in (look or {}).get("queues", {}).items():
        words = f"{name}: {_count(waiting)} waiting, {_count(dead)} dead letters"
        yield 2, "yellow" if dead else "", words


def _members(look: Document | None) -> Iterator[Line]:
    for name, states in (look or {}).get("members", {}).items():
        yield 2, "", name
        for host, state in states.items():
            healthy = state in {"PRIMARY", "SECONDARY"}
            yield 3, "green" if healthy else "yellow", f"{host} {state.lower()}"


def _drift(status: Document) -> Iterator[Line]:
    drift = status.get("drift") or {}
    when = f", last {drift['lastCorrected']}" if drift.get("lastCorrected") else ""
    yield 1, "", f"repairs {drift.get('corrections', 0)}{when}"
    for one in (drift.get("objects") or [])[:SHOWN]:
        yield 2, "dim", one


def _rows(conditions: Iterable[Document]) -> Iterator[Line]:
    for one in conditions:
        holds = one["status"] == "True"
        bad = one["type"] in BAD_NEWS
        style = "yellow" if one["status"] == "Unknown" else "green" if holds != bad else "red"
        since = one["lastTransitionTime"]
        yield 0, style, _row(one["type"], one["status"], one["reason"], since)
        if one["message"]:
            yield 1, "", one["message"]


def _row(kind: str, status: str, reason: str, since: str) -> str:
    return f"{kind:<17}  {status:<7}  {reason:<20}  {since}"


def _wrapped(words: str, indent: int, width: int, style: str) -> Iterator[str]:
    space = "  " * indent
    for text in _parts(words, width - len(space)):
        yield f"{space}\x1b[{COLORS[style]}m{text}\x1b[0m" if style else f"{space}{text}"


def _parts(words: str, width: int) -> list[str]:
    if len(words) <= width:
        return [words]
    return textwrap.wrap(words, width, break_on_hyphens=False) or [""]


def _count(number: int | None) -> str:
    return UNKNOWN if number is None else str(number)
