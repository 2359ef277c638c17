"""The oplog filter and the joining of slices."""

from pathlib import Path

import bson
from bson import Timestamp

from eventonight_operator.backup import oplog


def test_transaction_retains_only_operations_on_service_data() -> None:
    namespaces = ["admin.system.users", "other.rows", "app.recovery", "app.eventonight.io", "app.a"]
    namespaces.append("app.journey.orders")
    inserts = [{"op": "i", "ns": name, "ui": "uuid", "o": {"_id": 1}} for name in namespaces]
    entry = {"ts": Timestamp(5, 1), "op": "c", "ns": "admin.$cmd", "o": {"applyOps": inserts}}
    assert [bson.decode(operation) for _, operation in oplog.operations(entry, ["app"])] == [
        {"ts": Timestamp(5, 1), "v": 2, "op": "i", "ns": "app.a", "o": {"_id": 1}}
    ]


def test_join_of_overlapping_slices_writes_each_operation_once(tmp_path: Path) -> None:
    # The operations of a transaction share a timestamp.
    for seconds in ([8, 9, 10, 10], [10, 10, 11, 12]):
        content = b"".join(bson.encode({"ts": Timestamp(second, 1)}) for second in seconds)
        (tmp_path / oplog.slice_name(seconds[0])).write_bytes(content)
    output = tmp_path / "joined"
    oplog.join(tmp_path.glob("*.bson"), output, after=oplog.to_position(Timestamp(8, 1)), target=12)
    assert [entry["ts"].time for entry in bson.decode_all(output.read_bytes())] == [9, 10, 10, 11]
