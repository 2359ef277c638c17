"""Results that are kept: shared while nothing changes, and never once something may have."""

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
    async def is_whole() -> bool:
        return cache.changes.is_whole

    running = asyncio.create_task(cache.changes.run())
    await eventually(is_whole)
    yield running
    await cancel_and_wait(running)


@pytest.fixture
def deaf(cache: QueryCache, monkeypatch: pytest.MonkeyPatch) -> None:
    """Have the stream seem whole though it does not run: a change is not told yet."""
    monkeypatch.setattr(type(cache.changes), "is_whole", True)


async def words(cache: QueryCache, limit: int = 9, *, fresh: bool = False) -> list[str]:
    return [row["_id"] for row in await cache.find({}, limit, fresh=fresh)]


@pytest.mark.usefixtures("deaf")
async def test_a_result_is_kept_but_not_for_who_may_have_written(
    cache: QueryCache, database: Mongo
) -> None:
    await words(cache)
    await database["words"].insert_one({"_id": "notte"})
    assert await words(cache) == ["alba"]
    assert await words(cache, fresh=True) == await words(cache, limit=8) == ["alba", "notte"]


@pytest.mark.usefixtures("stream")
async def test_a_change_ends_it(cache: QueryCache, database: Mongo) -> None:
    async def is_forgotten() -> bool:
        return not cache._results

    await words(cache)
    await database["words"].insert_one({"_id": "notte"})
    await eventually(is_forgotten)
    assert await words(cache) == ["alba", "notte"]


async def test_without_its_stream_every_query_reaches_the_database(
    cache: QueryCache, stream: asyncio.Task[None], database: Mongo
) -> None:
    await words(cache)
    await cancel_and_wait(stream)
    await database["words"].insert_one({"_id": "notte"})
    assert await words(cache) == ["alba", "notte"]


@pytest.mark.usefixtures("deaf")
async def test_a_result_that_a_change_overtook_is_not_kept(
    cache: QueryCache, database: Mongo
) -> None:
    asking = asyncio.create_task(words(cache))
    await asyncio.sleep(0)
    cache.clear()
    await asking
    await database["words"].insert_one({"_id": "notte"})
    assert await words(cache) == ["alba", "notte"]


@pytest.mark.usefixtures("deaf")
async def test_results_without_rows_fill_it_too(
    cache: QueryCache, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(query_cache, "MAX_ROWS", 3)
    for number in range(10):
        await cache.find({"_id": str(number)}, 1)
        assert len(cache._results) <= 3
