"""The bytes of every event, kept as golden files: a changed one breaks who reads it today."""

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
    """Return an event whose every field is filled, by type alone."""
    fields = {
        one.encode_name: _value(one.encode_name, one.type) for one in msgspec.structs.fields(kind)
    }
    return msgspec.convert(fields, kind)


def _value(name: str, kind: Any) -> Any:
    if name == "status":
        return "PUBLISHED"
    examples = {
        "Kept": [{"kind": f"{name}-kind", "count": 2, "reason": f"{name} à&"}],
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
    found: dict[str, Any] = json.loads(body)
    return found


def test_every_message_has_unique_key_and_golden_file() -> None:
    assert len(MESSAGES) == 34
    assert len({kind.routing_key for kind in MESSAGES}) == 34
    assert {path.stem for path in GOLDEN.glob("*.json")} == {kind.routing_key for kind in MESSAGES}


@pytest.mark.parametrize("kind", MESSAGES, ids=[kind.routing_key for kind in MESSAGES])
def test_an_event_is_written_and_read_as_its_golden_file(kind: type[Message]) -> None:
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
def test_an_older_publishers_message_is_read_and_more_fields_do_no_harm(
    kind: type[Message],
) -> None:
    golden = json.loads((GOLDEN / f"{kind.routing_key}.json").read_text())
    for later in ("id", "key", "version"):
        golden.pop(later)
    golden["payload"]["added"] = {"later": True}
    assert decode(json.dumps(golden).encode()).payload == example(kind)


@pytest.mark.parametrize("kind", MESSAGES, ids=[kind.routing_key for kind in MESSAGES])
def test_a_missing_field_is_named(kind: type[Message]) -> None:
    golden = json.loads((GOLDEN / f"{kind.routing_key}.json").read_text())
    wanted = next(one.encode_name for one in msgspec.structs.fields(kind) if one.required)
    del golden["payload"][wanted]
    with pytest.raises(msgspec.ValidationError, match=wanted):
        decode(json.dumps(golden).encode())


@given(st.binary(max_size=200))
@hypothesis.example(b'{"eventType": "user.deleted", "payload": {"id": "\xff"}}')
@hypothesis.example(b'{"other": ' + b"[" * 100_000)
def test_any_bytes_are_refused_as_a_decode_error(body: bytes) -> None:
    with pytest.raises(msgspec.DecodeError):
        decode(body)


def test_the_broker_document_names_every_event() -> None:
    document = json.loads(catalogue.asyncapi_document())
    assert set(document["channels"]) == {kind.routing_key for kind in MESSAGES}


def test_only_its_owner_has_a_right_on_a_queues_dead_letters_and_not_that_to_read() -> None:
    users = yaml.safe_load(catalogue.topology())["users"]
    for queue in catalogue.queues():
        rights = [
            (user["name"], right)
            for user in users
            for right, pattern in user["permissions"].items()
            if re.search(pattern, f"{queue.name}.dlq")
        ]
        assert rights == [(queue.owner, "write")]
