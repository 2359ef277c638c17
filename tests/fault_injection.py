"""Helpers that inject a crash or a concurrent write into a use case."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager
from contextvars import Context
from typing import Any, TypeVar

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

T = TypeVar("T")


class SimulatedCrashError(Exception):
    """Simulates a process crash at a patched method."""


@contextmanager
def crash_at(target: object, step: str, *, before: bool) -> Iterator[None]:
    """Simulate a crash before or after the method `step`. Fail if the block never calls it."""
    original = getattr(target, step)

    async def crash(*args: Any, **kwargs: Any) -> Any:
        if not before:
            await original(*args, **kwargs)
        raise SimulatedCrashError(step)

    setattr(target, step, crash)
    try:
        yield
    except SimulatedCrashError:
        return
    finally:
        setattr(target, step, original)
    raise AssertionError(f"{step} was never reached")


async def run_with_concurrent_write(
    database: Mongo, work: Callable[[], Awaitable[T]], *, by: Coroutine[Any, Any, object]
) -> T:
    """Run `work` in a transaction, letting `by` commit after the first snapshot is taken."""
    concurrent_writes = [by]

    async def work_on_stale_snapshot() -> T:
        await database["outbox"].find_one(
            session=mongo.session()
        )  # The first read takes the snapshot.
        if concurrent_writes:
            await asyncio.create_task(concurrent_writes.pop(), context=Context())
        return await work()

    return await database.transaction(work_on_stale_snapshot)
