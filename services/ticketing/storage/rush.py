"""Transactions of many who want the same: whoever does not get through in time may ask again."""

from collections.abc import Awaitable, Callable
from typing import Final, TypeVar

import pymongo
from pymongo.errors import PyMongoError

from services.contracts.errors import TooManyRequestsError
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo

T = TypeVar("T")
RETRY_SECONDS: Final = 1
PING_SECONDS: Final = 2.0


class RushCommit(GroupCommit):
    """A group commit that tells a database that is busy from one that is away.

    Checkout has one to itself: a refusal that other use cases raise would undo its groups.
    """

    def __init__(self, database: Mongo) -> None:
        super().__init__(database)
        self._database = database

    async def __call__(self, work: Callable[[], Awaitable[T]]) -> T:
        """Return what the work returns, once its writes are durable on a majority.

        Raises:
            TooManyRequestsError: others wrote the same all the time.
            PyMongoError: the database does not answer, or it is not known whether it committed.
        """
        try:
            return await super().__call__(work)
        except (PyMongoError, TimeoutError) as error:
            if isinstance(error, PyMongoError) and not _timed_out_undone(error):
                raise
            # Both end in a timeout, and an outage that is answered with 429 raises no alert.
            with pymongo.timeout(PING_SECONDS):
                await self._database.ping()
            words = "many buy at this moment: try again"
            raise TooManyRequestsError(words, retry_after=RETRY_SECONDS) from error


def _timed_out_undone(error: PyMongoError) -> bool:
    """Tell a timeout after which nothing is stored, as a 429 promises, from one of the commit."""
    return error.timeout and not error.has_error_label("UnknownTransactionCommitResult")
