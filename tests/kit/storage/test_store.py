"""Transactions, leases, outbox, inbox and intents against a real database."""

import asyncio
import time
from collections.abc import Mapping
from contextvars import Context
from datetime import timedelta
from functools import partial
from typing import Any

import pytest
from prometheus_client import REGISTRY
from pymongo.asynchronous.change_stream import AsyncChangeStream
from pymongo.errors import PyMongoError
from pymongo.read_concern import ReadConcern

from client import eventually
from services.contracts.errors import UnavailableError
from services.contracts.messages import EventCancelled, UserDeleted, decode
from services.kit.messaging import inbox, outbox
from services.kit.messaging.consumer import DuplicateMessageError
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.outbox import Outbox, Relay
from services.kit.runtime import clock, write_budget
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage import intents, leases, mongo
from services.kit.storage.intents import Intents, Sweeper
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Mongo
from services.kit.storage.mutex import Mutex


class Collected:
    """Where a relay publishes to."""

    def __init__(self) -> None:
        self.seen: list[tuple[str, int, str]] = []
        self.refuse: set[str] = set()

    async def publish(self, routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        del routing_key
        await asyncio.sleep(0)
        if key in self.refuse:
            raise ConnectionError("refused")
        self.seen.append((key, decode(body).version, message_id))


@pytest.fixture
async def store(database: Mongo) -> Mongo:
    for indexes in (outbox.INDEXES, inbox.INDEXES, intents.INDEXES):
        await database.ensure_indexes(indexes)
    return database


async def test_a_transaction_is_all_or_nothing(store: Mongo) -> None:
    async def work() -> None:
        await store["a"].insert_one({"_id": 1}, session=mongo.session())
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(work)
    assert await store["a"].count_documents({}) == 0


async def test_write_conflicts_are_tried_again_and_lose_nothing(store: Mongo) -> None:
    await store["a"].insert_one({"_id": 1, "n": 0})

    async def add() -> None:
        row = await store["a"].find_one({"_id": 1}, session=mongo.session())
        assert row is not None
        await store["a"].update_one(
            {"_id": 1}, {"$set": {"n": row["n"] + 1}}, session=mongo.session()
        )

    await asyncio.gather(*(store.transaction(add) for _ in range(20)))
    row = await store["a"].find_one({"_id": 1})
    assert row is not None
    assert row["n"] == 20


async def test_a_document_that_somebody_holds_is_tried_often(store: Mongo) -> None:
    """The driver waits longer each time: whoever writes all the time would keep others from it."""
    rows = store["a"]
    tries = 0
    often = asyncio.Event()
    await rows.insert_one({"_id": "busy", "n": 0})

    async def add() -> None:
        nonlocal tries
        tries += 1
        if tries == 100:
            often.set()
        await rows.update_one({"_id": "busy"}, {"$inc": {"n": 1}}, session=mongo.session())

    async def hold() -> None:
        await add()
        waiting.append(asyncio.create_task(store.transaction(add), context=Context()))
        async with asyncio.timeout(mongo.TRANSACTION_SECONDS):
            await often.wait()

    waiting: list[asyncio.Task[None]] = []
    await store.transaction(hold)
    await asyncio.gather(*waiting)
    assert await rows.find_one({"_id": "busy"}) == {"_id": "busy", "n": 2}


async def test_a_document_that_stays_held_is_an_outage_in_time(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    rows = store["a"]
    await rows.insert_one({"_id": "busy", "n": 0})

    async def add() -> None:
        await rows.update_one({"_id": "busy"}, {"$inc": {"n": 1}}, session=mongo.session())

    async def hold() -> None:
        await add()
        monkeypatch.setattr(mongo, "TRANSACTION_SECONDS", 0.5)
        waiting = asyncio.create_task(store.transaction(add), context=Context())
        async with asyncio.timeout(5):
            with pytest.raises(PyMongoError) as ended:
                await waiting
        assert mongo.is_outage(ended.value)

    await store.transaction(hold)
    assert await rows.find_one({"_id": "busy"}) == {"_id": "busy", "n": 1}


async def test_what_comes_too_late_to_be_committed_in_time_is_not_stored(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A commit that is cut off may be stored, though its caller hears of a failure."""
    monkeypatch.setattr(mongo, "TRANSACTION_SECONDS", mongo.COMMIT_SECONDS + 0.5)

    async def work() -> None:
        await store["a"].insert_one({"_id": 1}, session=mongo.session())
        await asyncio.sleep(0.6)
        await store["a"].insert_one({"_id": 2}, session=mongo.session())

    with pytest.raises(PyMongoError) as ended:
        await store.transaction(work)
    assert mongo.is_outage(ended.value)
    assert await store["a"].count_documents({}) == 0


async def test_without_a_transaction_the_same_additions_are_lost(store: Mongo) -> None:
    await store["a"].insert_one({"_id": 1, "n": 0})
    gate = asyncio.Barrier(20)

    async def add() -> None:
        row = await store["a"].find_one({"_id": 1})
        await gate.wait()
        assert row is not None
        await store["a"].update_one({"_id": 1}, {"$set": {"n": row["n"] + 1}})

    await asyncio.gather(*(add() for _ in range(20)))
    row = await store["a"].find_one({"_id": 1})
    assert row is not None
    assert row["n"] < 20


async def test_refusals_are_not_tried_again(store: Mongo) -> None:
    calls = 0

    async def work() -> None:
        nonlocal calls
        calls += 1
        raise ValueError

    with pytest.raises(ValueError):  # noqa: PT011 - any would do
        await store.transaction(work)
    assert calls == 1


async def test_an_inner_transaction_joins_the_outer(store: Mongo) -> None:
    async def inner() -> None:
        await store["a"].insert_one({"_id": 1}, session=mongo.session())

    async def outer() -> None:
        await store.transaction(inner)
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(outer)
    assert await store["a"].count_documents({}) == 0


async def test_a_missing_server_is_an_outage_within_seconds() -> None:
    away = Mongo("mongodb://127.0.0.1:1/x", service="t")
    with pytest.raises(PyMongoError) as caught:
        async with asyncio.timeout(10):
            await away.transaction(away.ping)
    assert mongo.is_outage(caught.value)
    await away.close()


async def test_one_of_many_holds_a_lease_and_it_passes_on(store: Mongo) -> None:
    leases = [Lease(store, "x", term=timedelta(seconds=3)) for _ in range(10)]
    held = await asyncio.gather(*(one.claim() for one in leases))
    assert sum(held) == 1
    holder = leases[held.index(True)]
    other = next(one for one in leases if one is not holder)
    assert await holder.claim()
    assert not await other.claim()
    await eventually(other.claim, seconds=7)
    assert not await holder.claim()
    await other.release()
    assert await holder.claim()


async def test_events_go_out_by_version_whatever_the_order_they_were_stored_in(
    store: Mongo,
) -> None:
    box = Outbox(store)
    collected = Collected()
    for version in (3, 1, 2):
        await box.append(EventCancelled(event_id="e"), key="e", version=version)
    await box.append(UserDeleted(id="u"), UserDeleted(id="u"), key="u", version=1)
    assert await Relay(store, collected.publish, service="t").drain() == 5
    assert [version for key, version, _ in collected.seen if key == "e"] == [1, 2, 3]
    assert len({one for _, _, one in collected.seen}) == 5
    assert await store["outbox"].count_documents({"pending": True}) == 0
    assert await store["outbox"].count_documents({"body": {"$exists": False}}) == 5


async def test_what_is_refused_stays_and_the_rest_goes_out(store: Mongo) -> None:
    box = Outbox(store)
    collected = Collected()
    collected.refuse = {"bad"}
    for key in ("bad", "good", "bad"):
        await box.append(EventCancelled(event_id=key), key=key, version=1)
    relay = Relay(store, collected.publish, service="t")
    with pytest.raises(ConnectionError):
        await relay.drain()
    assert [key for key, _, _ in collected.seen] == ["good"]
    collected.refuse = set()
    await relay.drain()
    assert sorted(key for key, _, _ in collected.seen) == ["bad", "bad", "good"]


async def test_what_is_rolled_back_is_never_published(store: Mongo) -> None:
    box = Outbox(store)
    collected = Collected()

    async def work() -> None:
        await box.append(UserDeleted(id="u"), key="u", version=1)
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(work)
    assert await Relay(store, collected.publish, service="t").drain() == 0


async def test_two_relays_publish_each_event_once_while_both_live(store: Mongo) -> None:
    box = Outbox(store)
    collected = Collected()
    relays = [Relay(store, collected.publish, service="t") for _ in range(2)]
    tasks = [asyncio.create_task(one.run()) for one in relays]
    for version in range(1, 31):
        await box.append(EventCancelled(event_id="e"), key="e", version=version)

    async def through() -> bool:
        return len(collected.seen) >= 30

    await eventually(through)
    assert [version for _, version, _ in collected.seen] == list(range(1, 31))
    await cancel_and_wait(*tasks)


async def test_a_relay_tells_how_old_messages_are_though_another_hangs(store: Mongo) -> None:
    assert await Lease(store, "outbox-relay", term=timedelta(minutes=1)).claim()
    await Outbox(store).append(EventCancelled(event_id="e"), key="e", version=1)
    relay = asyncio.create_task(Relay(store, Collected().publish, service="waiting").run())

    async def told() -> float | None:
        name = "eventonight_outbox_oldest_pending_seconds"
        return REGISTRY.get_sample_value(name, {"service": "waiting"})

    assert await eventually(told) > 0
    await cancel_and_wait(relay)


@pytest.fixture
def claims(monkeypatch: pytest.MonkeyPatch) -> list[None]:
    """Return what grows by one with each claim of a lease."""
    return _counted(monkeypatch, Lease, "claim")


@pytest.fixture
def looks(monkeypatch: pytest.MonkeyPatch) -> list[None]:
    """Return what grows by one with each look into a change stream."""
    return _counted(monkeypatch, AsyncChangeStream, "try_next")


def _counted(monkeypatch: pytest.MonkeyPatch, kind: type, step: str) -> list[None]:
    found: list[None] = []
    original = getattr(kind, step)

    async def counted(self: object) -> Any:
        found.append(None)
        return await original(self)

    monkeypatch.setattr(kind, step, counted)
    return found


async def test_a_busy_relay_renews_its_lease_now_and_then_and_gives_it_back(
    store: Mongo, claims: list[None]
) -> None:
    box = Outbox(store)
    collected = Collected()
    relay = Relay(store, collected.publish, service="t")
    for started in (1, 2):
        running = asyncio.create_task(relay.run())
        for version in range(1, 11):
            await box.append(EventCancelled(event_id="e"), key=f"{started}", version=version)
            await eventually(partial(_is_out, collected, f"{started}", version))
        await cancel_and_wait(running)
        assert len(claims) == started
        assert await store["leases"].count_documents({}) == 0


async def _is_out(collected: Collected, key: str, version: int) -> bool:
    return (key, version) in {(told, at) for told, at, _ in collected.seen}


async def test_a_relay_that_was_idle_for_long_is_still_woken_at_once(
    mongo_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mongo, "OPERATION_MS", 1_500)
    monkeypatch.setattr(outbox, "POLL_SECONDS", 60.0)
    store = Mongo(mongo_url, service="t")
    collected = Collected()
    await store.ensure_indexes(outbox.INDEXES)
    box = Outbox(store)
    relay = Relay(store, collected.publish, service="t")
    running = asyncio.create_task(relay.run())
    try:
        await asyncio.sleep(2.0)  # longer than the driver lets one operation take
        await box.append(UserDeleted(id="u"), key="u", version=1)

        async def out() -> bool:
            return len(collected.seen) == 1

        await eventually(out, seconds=10)
    finally:
        await cancel_and_wait(running)
        await store.close()


async def test_a_relay_reads_the_change_stream_only_when_it_has_nothing_to_publish(
    store: Mongo, looks: list[None]
) -> None:
    box = Outbox(store)
    for version in range(1, 21):
        await box.append(EventCancelled(event_id="e"), key="e", version=version)
    looks_when_busy: list[int] = []

    async def publish(*_: object, **__: object) -> None:
        await store["other"].find_one({})  # gives the listener its turns
        looks_when_busy.append(len(looks))

    running = asyncio.create_task(Relay(store, publish, service="t").run())
    try:
        await eventually(partial(_are, looks, 1))
        assert looks_when_busy == [0] * 20
    finally:
        await cancel_and_wait(running)


async def test_a_relay_without_the_lease_does_not_read_the_change_stream(
    store: Mongo, looks: list[None], claims: list[None], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(outbox, "POLL_SECONDS", 0.05)
    assert await Lease(store, "outbox-relay").claim()
    collected = Collected()
    running = asyncio.create_task(Relay(store, collected.publish, service="t").run())
    try:
        await Outbox(store).append(UserDeleted(id="u"), key="u", version=1)
        await eventually(partial(_are, claims, 11))
    finally:
        await cancel_and_wait(running)
    assert not looks
    assert not collected.seen


async def test_a_relay_reads_the_change_stream_only_while_there_is_another_replica(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(outbox, "POLL_SECONDS", 0.05)
    running = asyncio.create_task(Relay(store, Collected().publish, service="t").run())
    admin = store.database.client.get_database("admin", read_concern=ReadConcern("local"))

    async def is_watched(*, expected: bool) -> bool:
        watched = {"ns": f"{store.database.name}.outbox", "cursor.tailable": True}
        steps: list[Any] = [{"$currentOp": {"idleCursors": True}}, {"$match": watched}]
        found = await admin.aggregate(steps)
        return bool(await found.to_list()) is expected

    try:
        await eventually(partial(is_watched, expected=True))
        long_ago = utc_now() - leases.CONTESTED
        await store["leases"].update_one({}, {"$set": {"contestedAt": long_ago}})
        await eventually(partial(is_watched, expected=False))
        assert not await Lease(store, "outbox-relay").claim()
        await eventually(partial(is_watched, expected=True))
    finally:
        await cancel_and_wait(running)


async def _are(found: list[None], count: int) -> bool:
    return len(found) >= count


async def test_a_relay_stops_before_another_may_have_its_lease_and_keeps_what_went_out(
    store: Mongo,
) -> None:
    """Confirms that take longer than the lease must not have two relays publish at once."""
    box = Outbox(store)
    collected = Collected()
    loop = asyncio.get_running_loop()
    for key in ("quick", "slow"):
        await box.append(EventCancelled(event_id=key), key=key, version=1)

    async def publish(routing_key: str, body: bytes, *, message_id: str, key: str) -> None:
        if key == "slow":
            await asyncio.Event().wait()
        await collected.publish(routing_key, body, message_id=message_id, key=key)

    relay = Relay(store, publish, service="t")
    started = loop.time()
    with pytest.raises(TimeoutError):
        await relay.run()
    assert loop.time() - started < relay._lease.seconds
    pending = store["outbox"].find({"pending": True})
    assert [row["key"] async for row in pending] == ["slow"]


async def test_the_inbox_lets_a_message_in_once(store: Mongo) -> None:
    box = Inbox(store)

    async def effect() -> None:
        await box.once("m")
        await store["a"].insert_one({}, session=mongo.session())

    await store.transaction(effect)
    with pytest.raises(DuplicateMessageError):
        await store.transaction(effect)
    assert await store["a"].count_documents({}) == 1


async def test_a_rolled_back_effect_may_come_again(store: Mongo) -> None:
    box = Inbox(store)

    async def fails() -> None:
        await box.once("m")
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(fails)
    await store.transaction(lambda: box.once("m"))


GRACE = timedelta(seconds=30)


async def age(store: Mongo, subject: str) -> None:
    """Make an intent as old as one whose process died."""
    aged = [{"$set": {"openedAt": {"$subtract": ["$$NOW", 40_000]}}}]
    await store["intents"].update_one({"subject": subject}, aged)


async def test_the_sweeper_settles_the_dead_and_leaves_the_living(store: Mongo) -> None:
    notes = Intents(store)
    settled = []

    async def settle(subject: str, facts: Mapping[str, Any]) -> None:
        if subject == "broken":
            raise OSError
        settled.append((subject, facts["why"]))
        await notes.close("k", subject)

    for why, subject in enumerate(("broken", "dead", "alive")):
        await notes.open("k", subject, why=why)
    await age(store, "broken")
    await age(store, "dead")
    sweeper = Sweeper(store, {"k": settle}, grace=GRACE)
    assert await sweeper.sweep() == 1
    assert settled == [("dead", 1)]
    assert await notes.exists("k", "alive")
    assert await notes.exists("k", "broken")


async def test_what_a_settler_leaves_open_is_looked_at_twice(store: Mongo) -> None:
    notes = Intents(store)
    looks = []

    async def look(subject: str, _: Mapping[str, Any]) -> None:
        looks.append(subject)

    await notes.open("k", "late")
    sweeper = Sweeper(store, {"k": look}, grace=GRACE)
    for expected in (1, 2, 2):
        await age(store, "late")
        await sweeper.sweep()
        await sweeper.sweep()
        assert looks == ["late"] * expected
    assert not await notes.exists("k", "late")


@pytest.mark.parametrize("recovery", ["ends", "fails halfway"])
async def test_a_process_taken_for_dead_learns_of_it_as_it_closes_its_intent(
    store: Mongo, recovery: str
) -> None:
    """Else it would acknowledge a poster that the recovery has removed."""

    async def undo(*_: object) -> None:
        if recovery != "ends":
            raise UnavailableError("no answer")

    notes = Intents(store)
    for subject in ("slow", "again"):
        await notes.open("k", subject)
        await age(store, subject)
    await Sweeper(store, {"k": undo}, grace=GRACE).sweep()
    assert not await notes.close("k", "slow")
    await notes.open("k", "again")
    assert await notes.close("k", "again")


async def test_nobody_opens_what_is_being_settled_and_an_opened_one_keeps_its_facts(
    store: Mongo,
) -> None:
    notes = Intents(store)
    met = []

    async def settle(subject: str, facts: Mapping[str, Any]) -> None:
        with pytest.raises(UnavailableError):
            await notes.open("k", subject, before="later")
        met.append(facts["before"])
        await notes.close("k", subject)

    await notes.open("k", "x", before="first")
    await notes.open("k", "x", before="second")
    await age(store, "x")
    assert await Sweeper(store, {"k": settle}, grace=GRACE).sweep() == 1
    assert met == ["first"]
    assert not await notes.close("k", "x")


async def test_slow_recoveries_of_one_kind_starve_no_other(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.kit.storage.intents.BATCH", 2)
    monkeypatch.setattr("services.kit.storage.intents.SECONDS_PER_KIND", 0.0)
    met = []

    async def recover(_: str, facts: Mapping[str, Any]) -> None:
        met.append(facts["kind"])

    for number, kind in enumerate(["picture"] * 3 + ["erasure"]):
        await Intents(store).open(kind, str(number))
    await Sweeper(store, {"picture": recover, "erasure": recover}, grace=-GRACE).sweep()
    assert sorted(met) == ["erasure", "picture"]


async def test_an_intent_is_old_by_the_clock_of_the_database_alone(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    ahead = utc_now() + timedelta(minutes=10)
    monkeypatch.setattr(clock, "utc_now", lambda: ahead)
    monkeypatch.setattr(time, "time", ahead.timestamp)
    notes = Intents(store)
    await notes.open("k", "x")
    assert await notes.stale(GRACE) == []
    await age(store, "x")
    assert [row["subject"] for row in await notes.stale(GRACE)] == ["x"]


async def test_mutex_lets_one_in_at_a_time_over_all_processes(store: Mongo) -> None:
    inside = 0
    most = 0

    async def enter(mutex: Mutex) -> None:
        nonlocal inside, most
        async with mutex.hold("a:1"):
            inside += 1
            most = max(most, inside)
            await asyncio.sleep(0.05)
            inside -= 1

    await asyncio.gather(*(enter(Mutex(store)) for _ in range(6)))
    assert (inside, most) == (0, 1)
    assert await store["leases"].count_documents({}) == 0


async def test_mutex_renews_what_is_held_for_long_and_gives_up_in_words(store: Mongo) -> None:
    async with Mutex(store).hold("a:1"), Mutex(store).hold("a:2"):
        with pytest.raises(UnavailableError, match="too many changes of this at once"):
            async with Mutex(store, max_wait=7.0).hold("a:1"):
                pytest.fail("two hold it")


async def test_an_index_that_somebody_drops_is_made_again(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mongo, "INDEXES_CHECK_SECONDS", 0.05)
    keeping = asyncio.create_task(store.keep_indexes(inbox.INDEXES))
    (name,) = inbox.INDEXES
    for _ in range(2):
        await eventually(lambda: _has_indexes(store, name))
        await store[name].drop_indexes()
    await eventually(lambda: _has_indexes(store, name))
    await cancel_and_wait(keeping)


async def _has_indexes(store: Mongo, collection: str) -> bool:
    return len(await store[collection].index_information()) > 1


async def test_what_the_databases_log_shows_of_a_mutex_names_nobody(store: Mongo) -> None:
    async with Mutex(store).hold("registration:anna@example.com"):
        (lease,) = await store["leases"].find().to_list()
    assert "anna" not in str(lease)


async def test_a_pass_that_keeps_losing_conflicts_gets_shorter(store: Mongo) -> None:
    await store["a"].insert_one({})
    write = partial(store["a"].update_one, {}, {"$inc": {"writes": 1}})

    async def run_pass() -> int:
        await store["a"].find_one(session=mongo.session())
        with write_budget.limited() as budget:
            if budget.left == write_budget.ROWS_PER_PASS:
                await write()  # somebody else is always faster than a long pass
            await write(session=mongo.session())
        return budget.left

    assert await store.transaction(run_pass) == write_budget.ROWS_PER_SHORT_PASS
    with write_budget.limited() as budget:
        assert budget.left == write_budget.ROWS_PER_PASS
