"""Tests for group commit, using a real MongoDB."""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from contextvars import ContextVar
from functools import partial
from typing import Any

import pytest
from pymongo import monitoring
from pymongo.errors import DuplicateKeyError, PyMongoError

from services.kit.storage import mongo
from services.kit.storage.group_commit import MAX_GROUP_SIZE, GroupCommit
from services.kit.storage.mongo import Mongo

caller: ContextVar[str] = ContextVar("caller")


@pytest.fixture
async def store(database: Mongo) -> Mongo:
    await database["a"].insert_one({"_id": "taken"})
    return database


def insert_work(store: Mongo, row_id: str, on_start: Callable[[], None] = lambda: None) -> Any:
    async def work() -> str:
        on_start()
        await mongo.insert(store["a"], [{"_id": row_id}])
        await mongo.insert(store["messages"], [{"of": row_id, "place": n} for n in range(2)])
        return row_id

    return work


async def stored(store: Mongo) -> set[str]:
    """Return the stored IDs, asserting that each was stored atomically with its messages."""
    rows = {row["_id"] async for row in store["a"].find({"_id": {"$ne": "taken"}})}
    messages = [row["of"] async for row in store["messages"].find()]
    assert sorted(messages) == sorted([*rows, *rows])
    return rows


class Commits(monitoring.CommandListener):
    """Counts the commits that were sent."""

    def __init__(self) -> None:
        self.count = 0

    def started(self, event: monitoring.CommandStartedEvent) -> None:
        self.count += event.command_name == "commitTransaction"

    def succeeded(self, event: monitoring.CommandSucceededEvent) -> None:
        """Ignore successful commands."""

    def failed(self, event: monitoring.CommandFailedEvent) -> None:
        """Ignore failed commands."""


@pytest.fixture
async def watched(
    mongo_url: str, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[tuple[Mongo, Commits]]:
    """Yield a database and a listener that counts its commits."""
    seen = Commits()
    monkeypatch.setattr(mongo, "_listeners", lambda _: [seen])
    database = Mongo(mongo_url, service="test")
    await database["a"].insert_one({"_id": "taken"})
    yield database, seen
    await database.close()


async def test_concurrent_transactions_share_few_commits(watched: tuple[Mongo, Commits]) -> None:
    store, commits = watched
    group = GroupCommit(store)
    ids = [f"row {number}" for number in range(3 * MAX_GROUP_SIZE)]
    assert await asyncio.gather(*(group(insert_work(store, row_id)) for row_id in ids)) == ids
    assert await stored(store) == set(ids)
    assert 3 <= commits.count <= 4
    before = commits.count
    await asyncio.gather(*(store.transaction(insert_work(store, f"{row_id}'")) for row_id in ids))
    assert commits.count - before == len(ids)


async def test_failing_group_member_causes_logarithmic_number_of_commits(
    watched: tuple[Mongo, Commits],
) -> None:
    store, commits = watched
    group = GroupCommit(store)
    ids = [*(f"row {number}" for number in range(MAX_GROUP_SIZE - 1)), "taken"]
    works = [group(insert_work(store, row_id)) for row_id in ids]
    *_, error = await asyncio.gather(*works, return_exceptions=True)
    assert isinstance(error, DuplicateKeyError)
    assert await stored(store) == set(ids) - {"taken"}
    assert commits.count <= math.log2(MAX_GROUP_SIZE)


async def test_failing_group_member_is_rolled_back_and_others_commit(store: Mongo) -> None:
    group = GroupCommit(store)

    async def failing() -> None:
        await mongo.insert(store["messages"], [{"of": "refused"}])
        raise LookupError

    works = [insert_work(store, "x"), failing, insert_work(store, "taken"), insert_work(store, "y")]
    outcomes = await asyncio.gather(*map(group, works), return_exceptions=True)
    assert [outcomes[0], outcomes[3]] == ["x", "y"]
    assert isinstance(outcomes[1], LookupError)
    assert isinstance(outcomes[2], DuplicateKeyError)
    assert await stored(store) == {"x", "y"}


async def test_group_commit_with_unknown_outcome_is_not_retried(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    runs: list[str] = []
    commit = store.transaction

    async def commit_and_lose_reply(work: Any) -> Any:
        await commit(work)
        raise PyMongoError("the answer to the commit is lost")

    monkeypatch.setattr(store, "transaction", commit_and_lose_reply)
    group = GroupCommit(store)
    works = [insert_work(store, row_id, partial(runs.append, row_id)) for row_id in "xyz"]
    outcomes = await asyncio.gather(*map(group, works), return_exceptions=True)
    assert all(isinstance(outcome, PyMongoError) for outcome in outcomes)
    assert runs == ["x", "y", "z"]
    assert await stored(store) == {"x", "y", "z"}


async def test_group_members_run_with_their_own_context_variables(store: Mongo) -> None:
    group = GroupCommit(store)
    seen: list[str] = []

    async def call(name: str) -> None:
        caller.set(name)
        await group(insert_work(store, name, lambda: seen.append(caller.get())))

    await asyncio.gather(*(call(row_id) for row_id in "xyz"))
    assert seen == ["x", "y", "z"]
    assert mongo.session() is None


async def test_group_commit_joins_enclosing_transaction(store: Mongo) -> None:
    group = GroupCommit(store)

    async def outer() -> None:
        await group(insert_work(store, "x"))
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(outer)
    assert await stored(store) == set()


async def test_group_commit_sums_counter_increments(store: Mongo) -> None:
    """One member fails. Only that member's increments are rolled back."""

    def counting(number: int) -> Any:
        async def work() -> None:
            await mongo.increment(
                store["days"], {"today": {"likes": 1}, f"d{number}": {"likes": 2}}
            )
            await mongo.insert(store["a"], [{"_id": "taken" if number == 7 else f"n{number}"}])

        return work

    commit = GroupCommit(store)
    outcomes = await asyncio.gather(
        *(commit(counting(n)) for n in range(20)), return_exceptions=True
    )
    assert [type(outcome) for outcome in outcomes if outcome is not None] == [DuplicateKeyError]
    days = {row["_id"]: row["likes"] async for row in store["days"].find()}
    assert days == {"today": 19, **{f"d{n}": 2 for n in range(20) if n != 7}}


async def test_write_buffer_accepts_empty_increment(store: Mongo) -> None:
    """Empty increments occur for events whose organizer was deleted."""
    buffer = mongo.WriteBuffer()
    with buffer.active():
        await mongo.increment(store["days"], {})
    await buffer.flush()
    assert await store["days"].count_documents({}) == 0


async def test_context_variables_do_not_leak_between_group_members(store: Mongo) -> None:
    group = GroupCommit(store)

    async def current_caller() -> str:
        return caller.get("nobody's")

    async def named() -> str:
        caller.set("x")
        return await group(current_caller)

    assert list(await asyncio.gather(named(), group(current_caller))) == ["x", "nobody's"]


async def test_group_members_run_without_yielding_to_other_callbacks(store: Mongo) -> None:
    group = GroupCommit(store)
    order: list[str] = []

    async def work() -> None:
        order.append("member")
        asyncio.get_running_loop().call_soon(order.append, "other")

    await asyncio.gather(group(work), group(work))
    assert order == ["member", "member", "other", "other"]
