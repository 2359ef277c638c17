"""What befalls a use case at the worst moment: its process dies, or another one overtakes it."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager
from contextvars import Context
from typing import Any, TypeVar

from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

T = TypeVar("T")


class CutOffError(Exception):
    """The process ended here."""


@contextmanager
def cut_off(target: object, step: str, *, before: bool) -> Iterator[None]:
    """Let a step happen and end there, or end before it; the block has to get that far."""
    original = getattr(target, step)

    async def ended(*words: Any, **named: Any) -> Any:
        if not before:
            await original(*words, **named)
        raise CutOffError(step)

    setattr(target, step, ended)
    try:
        yield
    except CutOffError:
        return
    finally:
        setattr(target, step, original)
    raise AssertionError(f"{step} was never reached")


async def run_overtaken(
    database: Mongo, work: Callable[[], Awaitable[T]], *, by: Coroutine[Any, Any, object]
) -> T:
    """Run work in a transaction whose first snapshot is older than what a rival commits."""
    rivals = [by]

    async def late() -> T:
        await database["outbox"].find_one(session=mongo.session())  # which takes the snapshot
        if rivals:
            await asyncio.create_task(rivals.pop(), context=Context())
        return await work()

    return await database.transaction(late)
