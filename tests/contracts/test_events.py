"""Compares every broker message with a golden file, to catch changes that break consumers."""

import json
import re
from pathlib import Path
from typing import Any

import hypothesis
import msgspec
import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from services import catalogue
from services.contracts.messages import MESSAGES, Message, decode, encode

GOLDEN = Path(__file__).parent / "golden"


def example(kind: type[Message]) -> Message:
    """Return a message whose fields all hold example values of the right type."""
    fields = {
        field.encode_name: _value(field.encode_name, field.type)
        for field in msgspec.structs.fields(kind)
    }
    return msgspec.convert(fields, kind)


def _value(name: str, kind: Any) -> Any:
    if name == "status":
        return "PUBLISHED"
    examples = {
        "RetainedData": [{"kind": f"{name}-kind", "count": 2, "reason": f"{name} à&"}],
        "Inviter": [{"collaboratorId": "collaboratorIds-1", "userId": "userId à&"}],
        "Site": {"lat": 44.14, "lon": 12.24, "country": "Italy", "countryCode": "IT"},
        "dict": {f"{name}-kind": 3},
        "list": [f"{name}-1", f"{name}-2"],
        "bool": True,
        "float": 12.5,
        "int": 1_790_000_000_123,
    }
    return next((value for part, value in examples.items() if part in str(kind)), f"{name} à&")


def encoded(kind: type[Message]) -> dict[str, Any]:
    body = encode(
        example(kind), occurred_at="2026-05-01T20:00:00.000Z", id="m-1", key="k-1", version=3
    )
    envelope: dict[str, Any] = json.loads(body)
    return envelope


def test_every_message_has_unique_key_and_golden_file() -> None:
    assert len({kind.routing_key for kind in MESSAGES}) == len(MESSAGES)
    assert {path.stem for path in GOLDEN.glob("*.json")} == {kind.routing_key for kind in MESSAGES}


@pytest.mark.parametrize("kind", MESSAGES, ids=[kind.routing_key for kind in MESSAGES])
def test_message_encoding_and_decoding_match_golden_file(kind: type[Message]) -> None:
    golden = json.loads((GOLDEN / f"{kind.routing_key}.json").read_text())
    assert encoded(kind) == golden
    read = decode(json.dumps(golden).encode())
    assert read.payload == example(kind)
    assert (read.routing_key, read.id, read.key, read.version) == (
        kind.routing_key,
        "m-1",
        "k-1",
        3,
    )


@pytest.mark.parametrize("kind", MESSAGES, ids=[kind.routing_key for kind in MESSAGES])
def test_decode_accepts_missing_envelope_metadata_and_unknown_fields(
    kind: type[Message],
) -> None:
    golden = json.loads((GOLDEN / f"{kind.routing_key}.json").read_text())
    for optional_field in ("id", "key", "version"):
        golden.pop(optional_field)
    golden["payload"]["added"] = {"later": True}
    assert decode(json.dumps(golden).encode()).payload == example(kind)


@pytest.mark.parametrize("kind", MESSAGES, ids=[kind.routing_key for kind in MESSAGES])
def test_decode_error_names_the_missing_field(kind: type[Message]) -> None:
    golden = json.loads((GOLDEN / f"{kind.routing_key}.json").read_text())
    required_field = next(
        field.encode_name for field in msgspec.structs.fields(kind) if field.required
    )
    del golden["payload"][required_field]
    with pytest.raises(msgspec.ValidationError, match=required_field):
        decode(json.dumps(golden).encode())


@given(st.binary(max_size=200))
@hypothesis.example(b'{"eventType": "user.deleted", "payload": {"id": "\xff"}}')
@hypothesis.example(b'{"other": ' + b"[" * 100_000)
def test_arbitrary_bytes_raise_decode_error(body: bytes) -> None:
    with pytest.raises(msgspec.DecodeError):
        decode(body)


def test_asyncapi_document_lists_every_message() -> None:
    document = json.loads(catalogue.asyncapi_document())
    assert set(document["channels"]) == {kind.routing_key for kind in MESSAGES}


def test_only_owner_reads_queue_and_only_users_service_reads_dead_letters() -> None:
    users = yaml.safe_load(catalogue.topology())["users"]

    def holders(right: str, name: str) -> set[str]:
        return {user["name"] for user in users if re.search(user["permissions"][right], name)}

    assert holders("write", "amq.default") == {"users"}
    for queue in catalogue.queues():
        assert holders("read", f"{queue.name}.dlq") == {"users"}
        assert holders("write", f"{queue.name}.dlq") == {queue.owner} - {"users"}
        assert holders("configure", f"{queue.name}.dlq") == set()
        assert all(holders("read", name) == {queue.owner} for name in queue.physical_names)
