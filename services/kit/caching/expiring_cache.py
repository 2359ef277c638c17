"""An in-process cache for values that are read from another service."""

import asyncio
from collections.abc import Callable, Coroutine, Hashable
from functools import partial
from typing import Any, Generic, TypeVar

Key = TypeVar("Key", bound=Hashable)
Value = TypeVar("Value")


class ExpiringCache(Generic[Key, Value]):
    """Caches each value for a fixed time. Concurrent callers share one load and its result.

    A timer removes each entry, so no personal data stays in an unused cache.

    Args:
        seconds: The lifetime of an entry, from the start of its load.
        max_entries: Beyond this number, the oldest entry is removed.
        is_cacheable: Returns whether a loaded value may be cached. Errors are never cached.
    """

    def __init__(
        self,
        *,
        seconds: float,
        max_entries: int,
        is_cacheable: Callable[[Value], bool] = lambda _: True,
    ) -> None:
        self._seconds = seconds
        self._max_entries = max_entries
        self._is_cacheable = is_cacheable
        self._entries: dict[Key, tuple[asyncio.Task[Value], asyncio.TimerHandle]] = {}

    async def get(self, key: Key, load: Callable[[], Coroutine[Any, Any, Value]]) -> Value:
        """Return the cached value, or call `load`, which must enforce its own timeout."""
        if key not in self._entries:
            if len(self._entries) == self._max_entries:
                self._remove(next(iter(self._entries)))
            task = asyncio.create_task(load())
            task.add_done_callback(partial(self._remove_unless_cacheable, key))
            timer = asyncio.get_running_loop().call_later(self._seconds, self._remove, key)
            self._entries[key] = task, timer
        task, _ = self._entries[key]
        # Cancelling one caller must not cancel the load for the others.
        return await asyncio.shield(task)

    def _remove_unless_cacheable(self, key: Key, task: asyncio.Task[Value]) -> None:
        has_failed = task.cancelled() or task.exception() is not None
        is_current = key in self._entries and self._entries[key][0] is task
        if is_current and (has_failed or not self._is_cacheable(task.result())):
            self._remove(key)

    def _remove(self, key: Key) -> None:
        _, timer = self._entries.pop(key)
        timer.cancel()
