"""Several callers' transactions as one, against a real database."""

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


def adding(store: Mongo, row_id: str, done: Callable[[], None] = lambda: None) -> Any:
    async def work() -> str:
        done()
        await mongo.insert(store["a"], [{"_id": row_id}])
        await mongo.insert(store["news"], [{"of": row_id, "place": n} for n in range(2)])
        return row_id

    return work


async def stored(store: Mongo) -> set[str]:
    """Return what is stored, each with its news or neither."""
    rows = {row["_id"] async for row in store["a"].find({"_id": {"$ne": "taken"}})}
    news = [row["of"] async for row in store["news"].find()]
    assert sorted(news) == sorted([*rows, *rows])
    return rows


class Commits(monitoring.CommandListener):
    """Counts the commits that were sent."""

    def __init__(self) -> None:
        self.count = 0

    def started(self, event: monitoring.CommandStartedEvent) -> None:
        self.count += event.command_name == "commitTransaction"

    def succeeded(self, event: monitoring.CommandSucceededEvent) -> None:
        """Nothing to do."""

    def failed(self, event: monitoring.CommandFailedEvent) -> None:
        """Nothing to do."""


@pytest.fixture
async def watched(
    mongo_url: str, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[tuple[Mongo, Commits]]:
    """A store, and what counts its commits."""
    seen = Commits()
    monkeypatch.setattr(mongo, "_listeners", lambda _: [seen])
    opened = Mongo(mongo_url, service="test")
    await opened["a"].insert_one({"_id": "taken"})
    yield opened, seen
    await opened.close()


async def test_many_at_once_share_few_commits(watched: tuple[Mongo, Commits]) -> None:
    store, commits = watched
    group = GroupCommit(store)
    ids = [f"row {number}" for number in range(3 * MAX_GROUP_SIZE)]
    assert await asyncio.gather(*(group(adding(store, one)) for one in ids)) == ids
    assert await stored(store) == set(ids)
    assert 3 <= commits.count <= 4
    before = commits.count
    await asyncio.gather(*(store.transaction(adding(store, f"{one}'")) for one in ids))
    assert commits.count - before == len(ids)


async def test_who_fails_costs_the_others_few_commits(watched: tuple[Mongo, Commits]) -> None:
    store, commits = watched
    group = GroupCommit(store)
    ids = [*(f"row {number}" for number in range(MAX_GROUP_SIZE - 1)), "taken"]
    works = [group(adding(store, one)) for one in ids]
    *_, refused = await asyncio.gather(*works, return_exceptions=True)
    assert isinstance(refused, DuplicateKeyError)
    assert await stored(store) == set(ids) - {"taken"}
    assert commits.count <= math.log2(MAX_GROUP_SIZE)


async def test_who_fails_fails_alone_and_leaves_nothing(store: Mongo) -> None:
    group = GroupCommit(store)

    async def refused() -> None:
        await mongo.insert(store["news"], [{"of": "refused"}])
        raise LookupError

    works = [adding(store, "x"), refused, adding(store, "taken"), adding(store, "y")]
    outcomes = await asyncio.gather(*map(group, works), return_exceptions=True)
    assert [outcomes[0], outcomes[3]] == ["x", "y"]
    assert isinstance(outcomes[1], LookupError)
    assert isinstance(outcomes[2], DuplicateKeyError)
    assert await stored(store) == {"x", "y"}


async def test_a_commit_with_an_unknown_end_is_not_run_again(
    store: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    runs: list[str] = []
    commit = store.transaction

    async def answer_lost(work: Any) -> Any:
        await commit(work)
        raise PyMongoError("the answer to the commit is lost")

    monkeypatch.setattr(store, "transaction", answer_lost)
    group = GroupCommit(store)
    works = [adding(store, one, partial(runs.append, one)) for one in "xyz"]
    outcomes = await asyncio.gather(*map(group, works), return_exceptions=True)
    assert all(isinstance(one, PyMongoError) for one in outcomes)
    assert runs == ["x", "y", "z"]
    assert await stored(store) == {"x", "y", "z"}


async def test_each_runs_with_its_own_log_ids_and_trace(store: Mongo) -> None:
    group = GroupCommit(store)
    seen: list[str] = []

    async def call(name: str) -> None:
        caller.set(name)
        await group(adding(store, name, lambda: seen.append(caller.get())))

    await asyncio.gather(*(call(one) for one in "xyz"))
    assert seen == ["x", "y", "z"]
    assert mongo.session() is None


async def test_inside_a_transaction_it_joins_that_one(store: Mongo) -> None:
    group = GroupCommit(store)

    async def outer() -> None:
        await group(adding(store, "x"))
        raise LookupError

    with pytest.raises(LookupError):
        await store.transaction(outer)
    assert await stored(store) == set()


async def test_what_a_group_counts_is_added_up(store: Mongo) -> None:
    """One member fails: what it had counted goes with it, and nothing else does."""

    def counting(number: int) -> Any:
        async def work() -> None:
            await mongo.increment(
                store["days"], {"today": {"likes": 1}, f"d{number}": {"likes": 2}}
            )
            await mongo.insert(store["a"], [{"_id": "taken" if number == 7 else f"n{number}"}])

        return work

    commit = GroupCommit(store)
    done = await asyncio.gather(*(commit(counting(n)) for n in range(20)), return_exceptions=True)
    assert [type(one) for one in done if one is not None] == [DuplicateKeyError]
    days = {row["_id"]: row["likes"] async for row in store["days"].find()}
    assert days == {"today": 19, **{f"d{n}": 2 for n in range(20) if n != 7}}


async def test_a_group_with_nothing_to_count_is_written(store: Mongo) -> None:
    """Events of deleted organizations are on nobody's days."""
    buffer = mongo.WriteBuffer()
    with buffer.active():
        await mongo.increment(store["days"], {})
    await buffer.flush()
    assert await store["days"].count_documents({}) == 0


async def test_nobody_inherits_the_log_ids_of_another_member(store: Mongo) -> None:
    group = GroupCommit(store)

    async def whose() -> str:
        return caller.get("nobody's")

    async def named() -> str:
        caller.set("x")
        return await group(whose)

    assert list(await asyncio.gather(named(), group(whose))) == ["x", "nobody's"]


async def test_other_work_of_the_process_does_not_come_between_members(store: Mongo) -> None:
    group = GroupCommit(store)
    order: list[str] = []

    async def work() -> None:
        order.append("member")
        asyncio.get_running_loop().call_soon(order.append, "other")

    await asyncio.gather(group(work), group(work))
    assert order == ["member", "member", "other", "other"]
