"""Commits each event's sales in groups, on one replica at a time (ADR 115)."""

from collections.abc import Awaitable, Callable
from typing import TypeVar
from weakref import WeakValueDictionary

from services.kit.storage.fair_lock import FairLock
from services.kit.storage.mongo import Mongo
from services.ticketing.core.storage.load_shedding import LoadSheddingCommit

T = TypeVar("T")


class SalesCommit:
    """One group commit per event, behind a lock that all replicas share.

    All sales of an event write the same documents, so only one of their transactions can succeed
    at a time. A replica therefore waits for the lock instead of retrying, and its group grows
    meanwhile. The transactions are correct without the lock.
    """

    def __init__(self, database: Mongo) -> None:
        self._database = database
        self._commits: WeakValueDictionary[str, LoadSheddingCommit] = WeakValueDictionary()

    async def __call__(self, event_id: str, work: Callable[[], Awaitable[T]]) -> T:
        """Run `work` in the event's next group commit. See `LoadSheddingCommit` for the errors."""
        commit = self._commits.get(event_id)
        if commit is None:
            lock = FairLock(self._database, f"sales:{event_id}")
            commit = LoadSheddingCommit(self._database, hold_lock=lock.hold)
            self._commits[event_id] = commit
        return await commit(work)
