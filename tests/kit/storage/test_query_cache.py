"""Tests for `QueryCache` and its invalidation."""

import asyncio
from collections.abc import AsyncIterator

import pytest

from client import eventually
from services.kit.caching import query_cache
from services.kit.caching.query_cache import QueryCache
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage.mongo import Mongo


@pytest.fixture
async def cache(database: Mongo) -> QueryCache:
    await database["words"].insert_one({"_id": "alba"})
    return QueryCache(database["words"], {"_id": 1})


@pytest.fixture
async def stream(cache: QueryCache) -> AsyncIterator[asyncio.Task[None]]:
    async def is_up_to_date() -> bool:
        return cache.changes.is_up_to_date

    cache.changes.keep_open()
    running = asyncio.create_task(cache.changes.run())
    await eventually(is_up_to_date)
    yield running
    await cancel_and_wait(running)


@pytest.fixture
def stalled_stream(cache: QueryCache, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the change stream appear up to date without running it, so nothing is invalidated."""
    monkeypatch.setattr(type(cache.changes), "is_up_to_date", True)


async def find_ids(cache: QueryCache, limit: int = 9, *, fresh: bool = False) -> list[str]:
    return [row["_id"] for row in await cache.find({}, limit, fresh=fresh)]


@pytest.mark.usefixtures("stalled_stream")
async def test_query_result_is_cached_unless_fresh_is_requested(
    cache: QueryCache, database: Mongo
) -> None:
    await find_ids(cache)
    await database["words"].insert_one({"_id": "notte"})
    assert await find_ids(cache) == ["alba"]
    assert await find_ids(cache, fresh=True) == await find_ids(cache, limit=8) == ["alba", "notte"]


@pytest.mark.usefixtures("stream")
async def test_collection_change_clears_query_cache(cache: QueryCache, database: Mongo) -> None:
    async def is_cleared() -> bool:
        return not cache._results

    await find_ids(cache)
    await database["words"].insert_one({"_id": "notte"})
    await eventually(is_cleared)
    assert await find_ids(cache) == ["alba", "notte"]


async def test_query_cache_is_bypassed_when_change_stream_stops(
    cache: QueryCache, stream: asyncio.Task[None], database: Mongo
) -> None:
    await find_ids(cache)
    await cancel_and_wait(stream)
    await database["words"].insert_one({"_id": "notte"})
    assert await find_ids(cache) == ["alba", "notte"]


@pytest.mark.usefixtures("stalled_stream")
async def test_query_result_is_not_cached_if_invalidated_in_flight(
    cache: QueryCache, database: Mongo
) -> None:
    query_task = asyncio.create_task(find_ids(cache))
    await asyncio.sleep(0)
    cache.clear()
    await query_task
    await database["words"].insert_one({"_id": "notte"})
    assert await find_ids(cache) == ["alba", "notte"]


@pytest.mark.usefixtures("stalled_stream")
async def test_empty_query_results_count_towards_cache_limit(
    cache: QueryCache, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(query_cache, "MAX_ROWS", 3)
    for number in range(10):
        await cache.find({"_id": str(number)}, 1)
        assert len(cache._results) <= 3
