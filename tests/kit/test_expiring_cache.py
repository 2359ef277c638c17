"""Tests for the cache of values from other services."""

import asyncio
from unittest.mock import AsyncMock

import pytest

from services.kit.caching.expiring_cache import ExpiringCache


async def test_concurrent_callers_share_a_load_that_survives_a_cancellation() -> None:
    cache = ExpiringCache[str, bool](seconds=60, max_entries=2)
    is_loaded = asyncio.Event()
    load = AsyncMock(side_effect=is_loaded.wait)
    first, second = (asyncio.create_task(cache.get("key", load)) for _ in range(2))
    await asyncio.sleep(0)
    first.cancel()
    is_loaded.set()
    assert await second
    assert await cache.get("key", load)
    load.assert_called_once()


async def test_error_is_not_cached() -> None:
    cache = ExpiringCache[str, int](seconds=60, max_entries=2)
    load = AsyncMock(side_effect=[ConnectionError, 1])
    with pytest.raises(ConnectionError):
        await cache.get("key", load)
    assert await cache.get("key", load) == 1


async def test_full_cache_drops_its_oldest_entry() -> None:
    cache = ExpiringCache[str, int](seconds=60, max_entries=2)
    load = AsyncMock(side_effect=range(9))
    assert [await cache.get(key, load) for key in "abacba"] == [0, 1, 0, 2, 1, 3]


async def test_expired_value_is_loaded_again() -> None:
    cache = ExpiringCache[str, int](seconds=0, max_entries=2)
    load = AsyncMock(side_effect=range(9))
    assert await cache.get("key", load) == 0
    await asyncio.sleep(0.001)
    assert await cache.get("key", load) == 1
