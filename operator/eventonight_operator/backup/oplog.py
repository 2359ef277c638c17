"""Filters oplog entries, and joins archived slices into a file for ``mongorestore``.

A *position* is an oplog timestamp as one integer. A *slice* is a BSON file with the operations on
one database between two positions. Documents stay raw BSON, so their values are never re-encoded.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import bson
from bson import Timestamp
from bson.raw_bson import DEFAULT_RAW_BSON_OPTIONS

from eventonight_operator.systems.mongodb.accounts import MARKER_COLLECTION

RECOVERY = "recovery"
RECOVERY_ERASURES = "recovery_erasures"
RECOVERY_REVOCATIONS = "recovery_revocations"
# These collections describe one installation, so a restore must not copy them to another.
EXCLUDED_COLLECTIONS = (
    MARKER_COLLECTION,
    RECOVERY,
    RECOVERY_ERASURES,
    RECOVERY_REVOCATIONS,
    "recovery_findings",
)
# The synthetic journey rewrites its collections in every run (ADR 106).
SANDBOX_PREFIX = "journey."


def to_position(timestamp: Timestamp) -> int:
    """Convert an oplog timestamp to a position."""
    return timestamp.time << 32 | timestamp.inc


def to_timestamp(position: int) -> Timestamp:
    """Convert a position to an oplog timestamp."""
    return Timestamp(*divmod(position, 1 << 32))


def seconds(positions: Mapping[str, int]) -> int:
    """Return the Unix time of the earliest position."""
    return to_timestamp(min(positions.values())).time


def operations(entry: Mapping[str, Any], databases: Collection[str]) -> Iterator[tuple[str, bytes]]:
    """Yield the database name and BSON of each operation in an entry that a restore replays.

    Transactions are split into their operations. A restore still applies all or none of them:
    a replica set reserves consecutive timestamps within one second for a transaction's entries.
    Collection UUIDs and session IDs are dropped, because they are invalid on another server.
    """
    for operation in _flatten(entry):
        database = operation["ns"].partition(".")[0]
        if database not in databases:
            continue
        collection = _collection(operation)
        if not collection or collection in EXCLUDED_COLLECTIONS:
            continue
        if collection.startswith(("system.", SANDBOX_PREFIX)):
            continue
        fields = {key: operation[key] for key in ("op", "ns", "o", "o2") if key in operation}
        yield database, bson.encode({"ts": entry["ts"], "v": 2, **fields})


def _flatten(entry: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    if entry["op"] == "c" and "applyOps" in entry["o"]:
        for operation in entry["o"]["applyOps"]:
            yield from _flatten(operation)
    elif entry["op"] == "c" and entry["o"].get("dropTarget"):
        # A rename identifies the replaced collection by UUID, so drop that collection by name.
        yield {**entry, "o": {"drop": _collection(entry)}}
        yield {**entry, "o": {**entry["o"], "dropTarget": False}}
    elif entry["op"] != "n":
        yield entry


def _collection(operation: Mapping[str, Any]) -> str:
    """Return the collection that an operation changes, or "" for a command that is not replayed.

    The services create their indexes themselves. ``dropDatabase`` is redundant, because the oplog
    also has a ``drop`` for each collection.
    """
    if operation["op"] != "c":
        return str(operation["ns"]).partition(".")[2]
    command = operation["o"]
    if "renameCollection" in command:
        return str(command["to"]).partition(".")[2]
    return str(command.get("create") or command.get("drop") or "")


def slice_name(start: int) -> str:
    """Return a file name that sorts by the slice's start position."""
    return f"{start:020}.bson"


def join(slices: Iterable[Path], output: Path, *, after: int, target: int) -> None:
    """Write the operations after a position and before the target second to one file.

    Slices overlap if two agents ran at the same time. Each operation is written only once.
    """
    with output.open("wb") as joined:
        for path in sorted(slices, key=lambda path: path.name):
            position = after
            with path.open("rb") as file:
                for operation in bson.decode_file_iter(file, DEFAULT_RAW_BSON_OPTIONS):
                    if operation["ts"].time >= target:
                        return
                    position = to_position(operation["ts"])
                    if position > after:
                        joined.write(operation.raw)
            after = max(after, position)
