"""Tests for how a consumer forms batches and handles their failures, using a real MongoDB."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import TypeVar, cast

import pytest
from aio_pika.abc import AbstractIncomingMessage
from pymongo.errors import OperationFailure

from in_process.broker import IncomingMessage, deliver
from services.contracts.messages import EventCompleted, EventDeleted, Message, UserDeleted, encode
from services.kit.messaging import consumer
from services.kit.messaging.backlog import Backlog
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Batch, Delivery
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

T = TypeVar("T")
BULK = UserDeleted(id="user")
SINGLE = EventDeleted(event_id="event")
IDEMPOTENT = EventCompleted(event_id="event")


class Recorder:
    """A consumer whose handlers store the message IDs of each call.

    Attributes:
        failures: how many more times the handler fails, by message ID.
    """

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self.failures: dict[str, int] = {}
        self.error: Exception = RuntimeError("a bug")
        self.transactions = 0
        subscriptions = Subscriptions[Recorder]("q", owner="t")
        subscriptions.on_batch(UserDeleted)(Recorder._store)
        subscriptions.on(EventDeleted)(Recorder._store_one)
        subscriptions.on(EventCompleted, idempotent=True)(Recorder._store_one)
        (self.consumer,) = subscriptions.consumers(
            self, cast("Broker", None), inbox=Inbox(database), transaction=self._transaction
        )

    async def calls(self) -> list[str]:
        """Return the committed handler calls in order."""
        return [row["ids"] async for row in self._database["calls"].find()]

    async def _transaction(self, work: Callable[[], Awaitable[T]]) -> T:
        self.transactions += 1
        return await self._database.transaction(work)

    async def _store_one(self, message: Message, delivery: Delivery) -> None:
        await self._store([(message, delivery)])

    async def _store(self, batch: Batch[Message]) -> None:
        message_ids = [delivery.id for _, delivery in batch]
        await mongo.insert(self._database["calls"], [{"ids": " ".join(message_ids)}])
        for message_id in message_ids:
            if self.failures.get(message_id):
                self.failures[message_id] -= 1
                raise self.error


@pytest.fixture
async def recorder(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> Recorder:
    # A slow machine must not split the batches.
    monkeypatch.setattr(consumer, "MAX_BATCH_SECONDS", 60)
    # Creating a collection inside a transaction can cause a retry, which shortens the batch.
    for name in ("inbox", "calls"):
        await database.database.create_collection(name)
    return Recorder(database)


def messages(ids: str, payload: Message = BULK, redeliveries: int = 0) -> list[IncomingMessage]:
    """Build messages from IDs such as ``a1 a2 b1``, in which the letter is the key."""
    return [
        IncomingMessage(
            encode(payload, occurred_at="2026-01-01T00:00:00Z", id=name, key=name[0], version=1),
            name,
            {"x-delivery-count": redeliveries},
        )
        for name in ids.split()
    ]


def acknowledged(sent: Sequence[IncomingMessage]) -> str:
    return " ".join(message.message_id for message in sent if message.is_acknowledged)


async def test_mixed_messages_share_one_transaction_in_queue_order(recorder: Recorder) -> None:
    sent = [*messages("a1 b1"), *messages("a2 c1", SINGLE), *messages("a3")]
    await deliver(recorder.consumer, sent)
    assert await recorder.calls() == ["a1 b1", "a2", "c1", "a3"]
    assert recorder.transactions == 1
    assert acknowledged(sent) == "a1 b1 a2 c1 a3"


async def test_duplicates_are_acknowledged_without_splitting_the_batch(recorder: Recorder) -> None:
    await deliver(recorder.consumer, messages("a1 b1"))
    sent = messages("c1 a1 c1 b1 d1")
    await deliver(recorder.consumer, sent)
    assert await recorder.calls() == ["a1 b1", "c1 d1"]
    assert acknowledged(sent) == "c1 a1 c1 b1 d1"


async def test_idempotent_messages_use_no_inbox_and_no_transaction(
    recorder: Recorder, database: Mongo
) -> None:
    await deliver(recorder.consumer, messages("a1 a2", IDEMPOTENT))
    assert recorder.transactions == 0
    await deliver(recorder.consumer, [*messages("a3", IDEMPOTENT), *messages("b1")])
    assert await recorder.calls() == ["a1", "a2", "a3", "b1"]
    assert await database["inbox"].distinct("_id") == ["b1"]


async def test_slow_batch_commits_early_and_loses_no_message(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(consumer, "MAX_BATCH_SECONDS", -1)
    await deliver(recorder.consumer, messages("a1 b1 c1", SINGLE))
    assert await recorder.calls() == ["a1", "b1", "c1"]
    assert recorder.transactions == 3


async def test_batch_is_retried_with_one_handler_call_after_write_conflict(
    recorder: Recorder,
) -> None:
    recorder.failures = {"c1": 1}
    recorder.error = OperationFailure("write conflict", mongo.WRITE_CONFLICT)
    await deliver(recorder.consumer, [*messages("a1 b1"), *messages("c1 d1", SINGLE)])
    assert await recorder.calls() == ["a1 b1", "c1", "d1"]
    assert recorder.transactions == 2


async def test_failing_message_delays_only_its_own_key(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(consumer, "_backoff", lambda _: 3_600)
    recorder.failures = {"a2": 2}
    sent = messages("a1 a2 b1 a3 b2")
    await deliver(recorder.consumer, sent)
    assert await recorder.calls() == ["a1", "b1", "b2"]
    assert acknowledged(sent) == "a1 b1 b2"


@pytest.mark.parametrize(("failures", "expected"), [(3, ["a1", "a2"]), (100, ["a2"])])
async def test_key_continues_in_order_after_retry_or_dead_letter(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch, failures: int, expected: list[str]
) -> None:
    monkeypatch.setattr(consumer, "MAX_BACKOFF", 0.01)
    recorder.failures = {"a1": failures}
    backlog = Backlog()
    for message in messages("a1 a2"):
        await recorder.consumer.receive(backlog, cast("AbstractIncomingMessage", message))
    async with asyncio.timeout(20):
        while backlog:
            await backlog.wait()
            await recorder.consumer.process_next(backlog)
    assert await recorder.calls() == expected


@pytest.mark.parametrize(
    ("redeliveries", "expected"), [(1, ["a1", "b1", "a2", "c1"]), (2, ["b1", "c1"])]
)
async def test_redelivered_messages_run_alone_and_every_second_time_delay_the_front_key(
    recorder: Recorder, monkeypatch: pytest.MonkeyPatch, redeliveries: int, expected: list[str]
) -> None:
    monkeypatch.setattr("services.kit.messaging.backlog.CRASH_SUSPECT_DELAY_SECONDS", 3_600)
    await deliver(recorder.consumer, messages("a1 b1 a2 c1", redeliveries=redeliveries))
    assert await recorder.calls() == expected
