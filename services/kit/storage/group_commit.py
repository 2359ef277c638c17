"""Group commit: concurrent transactions run as one and share the cost of a commit.

It took creating events from 0.55 to 0.8 of what the bare driver does. Its price: what a group
inserts and counts cannot be read back before the commit (`mongo.WriteBuffer`). Without such a load,
use `Mongo.transaction`.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager
from contextvars import Context, copy_context
from typing import Any, NamedTuple, TypeVar

import pymongo

from services.kit.runtime.batching import Batcher
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo, WriteBuffer

MAX_GROUP_SIZE = 32
# Groups side by side would wait for each other where they write the same documents.
PREVIOUS_GROUP_TIMEOUT_SECONDS = 1.0
T = TypeVar("T")
Work = Callable[[], Awaitable[T]]
Outcome = asyncio.Future[Any]


class _Member(NamedTuple):
    """What one caller wants done, and the caller's log ids and trace."""

    work: Work[Any]
    context: Context


class GroupCommit:
    """A `Transaction` for short work that seldom fails, such as storing something new.

    Work that arrives while a group commits forms the next group. If a member fails, the group is
    rolled back and its halves run again one after the other, until whoever fails is alone: none
    suffers for another, and writers of the same document do not become rivals.
    """

    def __init__(self, database: Mongo) -> None:
        self._transaction = database.transaction
        self._together = Batcher(
            self._commit, max_size=MAX_GROUP_SIZE, patience=PREVIOUS_GROUP_TIMEOUT_SECONDS
        )

    async def __call__(self, work: Work[T]) -> T:
        """Return what the work returns, once its writes are durable on a majority."""
        if mongo.session() is not None:
            return await work()
        ended: asyncio.Future[T] = await self._together(_Member(work, copy_context()))
        return ended.result()

    async def _commit(self, members: Sequence[_Member]) -> Sequence[Outcome]:
        if len(members) == 1:
            return [await self._alone(members[0])]
        group = _Group(members)
        try:
            return await self._transaction(group.run)
        except Exception as error:  # noqa: BLE001 - each member gets it, or runs again
            # Without a failed member it came to the commit, and may be stored: not once more, then.
            if not group.failed or mongo.is_outage(error):
                return [_failed(error)] * len(members)
        middle = len(members) // 2
        return [*await self._commit(members[:middle]), *await self._commit(members[middle:])]

    async def _alone(self, member: _Member) -> Outcome:
        ran = asyncio.create_task(self._transaction(member.work), context=member.context)
        await asyncio.wait([ran])
        return ran


def _failed(error: Exception) -> Outcome:
    future: Outcome = asyncio.get_running_loop().create_future()
    future.set_exception(error)
    future.exception()  # or it would be logged as one that nobody looked at
    return future


class _Group:
    """Members in one transaction, within the time that one has."""

    def __init__(self, members: Sequence[_Member]) -> None:
        self._members = members
        self._until = asyncio.get_running_loop().time() + mongo.TRANSACTION_SECONDS
        self.failed = False

    async def run(self) -> Sequence[Outcome]:
        """Run the members one after the other, since a session does one thing at a time.

        Raises:
            Exception: what the first failed member raised, or the database about their rows.
        """
        self.failed = True
        buffer = WriteBuffer()
        ran = await asyncio.create_task(self._run_members(buffer), context=Context())
        await buffer.flush()
        self.failed = False
        return ran

    async def _run_members(self, buffer: WriteBuffer) -> Sequence[Outcome]:
        """Run all in one task, each with its caller's context variables and nobody else's.

        A task for each would take three iterations of the event loop. Under load these are long,
        and all that time the transaction keeps other replicas from what it has written.
        """
        loop = asyncio.get_running_loop()
        outcomes = [loop.create_future() for _ in self._members]
        for member, outcome in zip(self._members, outcomes, strict=True):
            left = max(self._until - loop.time(), 0.001)
            with _variables_of(member.context), buffer.active(), pymongo.timeout(left):
                outcome.set_result(await member.work())
        return outcomes


@contextmanager
def _variables_of(context: Context) -> Iterator[None]:
    tokens = [variable.set(value) for variable, value in context.items()]
    try:
        yield
    finally:
        for token in tokens:
            token.var.reset(token)
