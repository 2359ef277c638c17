"""Group commit: runs concurrent transactions as one, to share the cost of the commit (ADR 18).

Buffered inserts and increments cannot be read back before the commit (see `mongo.WriteBuffer`). Use
`Mongo.transaction` unless the write rate is high.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from contextvars import Context, copy_context
from typing import Any, NamedTuple, TypeVar

import pymongo

from services.kit.runtime.batching import Batcher, HoldLock
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo, WriteBuffer

MAX_GROUP_SIZE = 32
# How long a group commit waits for the previous one, as concurrent commits cause write conflicts.
PREVIOUS_GROUP_TIMEOUT_SECONDS = 1.0
T = TypeVar("T")
Work = Callable[[], Awaitable[T]]
Outcome = asyncio.Future[Any]


class _Member(NamedTuple):
    """One caller's work in a group commit, with the caller's logging and tracing context."""

    work: Work[Any]
    context: Context


class GroupCommit:
    """A `Transaction` that commits concurrent callers together.

    Suits short, rarely failing work.
    Work that arrives while a group commits forms the next group. If a member fails, the group is
    rolled back and split in half until the failing member runs alone. The halves run sequentially,
    so that they do not conflict with each other.

    Args:
        database: The service's database.
        hold_lock: Holds a lock while a group commits. Work joins the group until it has the lock.
    """

    max_group_size = MAX_GROUP_SIZE

    def __init__(self, database: Mongo, *, hold_lock: HoldLock = nullcontext) -> None:
        self._transaction = database.transaction
        self._batcher = Batcher(
            self._commit,
            max_size=self.max_group_size,
            max_wait=PREVIOUS_GROUP_TIMEOUT_SECONDS,
            hold_lock=hold_lock,
        )

    async def __call__(self, work: Work[T]) -> T:
        """Run the work and return its result once its writes are majority-committed."""
        if mongo.session() is not None:
            return await work()
        outcome: asyncio.Future[T] = await self._batcher(_Member(work, copy_context()))
        return outcome.result()

    async def _commit(self, members: Sequence[_Member]) -> Sequence[Outcome]:
        if len(members) == 1:
            return [await self._commit_single(members[0])]
        group = _Group(members)
        try:
            return await self._transaction(group.run)
        except Exception as error:  # noqa: BLE001 - passed to the members, or retried below
            # If no caller's function failed, the commit may have succeeded, so a retry is unsafe.
            if not group.failed or mongo.is_outage(error):
                return [_failed(error)] * len(members)
        middle = len(members) // 2
        return [*await self._commit(members[:middle]), *await self._commit(members[middle:])]

    async def _commit_single(self, member: _Member) -> Outcome:
        task = asyncio.create_task(self._transaction(member.work), context=member.context)
        await asyncio.wait([task])
        return task


def _failed(error: Exception) -> Outcome:
    future: Outcome = asyncio.get_running_loop().create_future()
    future.set_exception(error)
    future.exception()  # Suppresses asyncio's "exception was never retrieved" log.
    return future


class _Group:
    """The functions of concurrent callers that run in one shared MongoDB transaction."""

    def __init__(self, members: Sequence[_Member]) -> None:
        self._members = members
        self._deadline = asyncio.get_running_loop().time() + mongo.TRANSACTION_SECONDS
        self.failed = False

    async def run(self) -> Sequence[Outcome]:
        """Run each caller's function in the shared transaction, then flush the buffered writes.

        The functions run sequentially, because a MongoDB session is not concurrency-safe.

        Raises:
            Exception: The error of the first function that failed, or of the flush.
        """
        self.failed = True
        buffer = WriteBuffer()
        outcomes = await asyncio.create_task(self._run_members(buffer), context=Context())
        await buffer.flush()
        self.failed = False
        return outcomes

    async def _run_members(self, buffer: WriteBuffer) -> Sequence[Outcome]:
        """Run the callers' functions in one task, each with its own caller's context variables.

        A task per function would add three event loop iterations each. Under load, the transaction
        would then hold its write locks much longer.
        """
        loop = asyncio.get_running_loop()
        outcomes = [loop.create_future() for _ in self._members]
        for member, outcome in zip(self._members, outcomes, strict=True):
            remaining = max(self._deadline - loop.time(), 0.001)
            with _variables_of(member.context), buffer.active(), pymongo.timeout(remaining):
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
