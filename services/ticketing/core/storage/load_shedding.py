"""Turns transaction timeouts caused by write contention into HTTP 429 responses."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import nullcontext
from typing import Final, TypeVar

from pymongo.errors import PyMongoError

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime.batching import Batcher, HoldLock
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo

T = TypeVar("T")
RETRY_SECONDS: Final = 1


class LoadSheddingCommit(GroupCommit):
    """Runs concurrent requests in one transaction, and rejects them with a 429 under overload.

    Overload means that the lock or the transaction times out while the database responds to a ping.
    """

    def __init__(self, database: Mongo, *, hold_lock: HoldLock = nullcontext) -> None:
        super().__init__(database, hold_lock=hold_lock)
        self._database = database
        # All members of a group fail at once. With one ping each, the pings would time out too.
        self._ping = Batcher(self._ping_once, max_size=self.max_group_size)

    async def _ping_once(self, callers: Sequence[None]) -> Sequence[None]:
        """Send one ping for all callers. `Batcher` expects one result for each of them."""
        await self._database.ping()
        return callers

    async def __call__(self, work: Callable[[], Awaitable[T]]) -> T:
        """Run `work` in a transaction shared with concurrent calls, and return its result.

        Raises:
            TooManyRequestsError: the transaction timed out because of write contention.
            PyMongoError: the database is unavailable, or the result of the commit is unknown.
        """
        try:
            return await super().__call__(work)
        except (PyMongoError, TimeoutError) as error:
            if isinstance(error, PyMongoError) and not _is_aborted_by_timeout(error):
                raise
            # An outage also causes timeouts. Ping first, because a 429 would not trigger an alert.
            await self._ping(None)
            message = "too many purchases in progress: try again"
            raise TooManyRequestsError(message, retry_after=RETRY_SECONDS) from error


def _is_aborted_by_timeout(error: PyMongoError) -> bool:
    """Return whether an error is a timeout after which the transaction is certainly aborted."""
    return error.timeout and not error.has_error_label("UnknownTransactionCommitResult")
