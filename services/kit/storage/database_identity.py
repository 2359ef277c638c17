"""Terminates the process when its database has been re-created, so that it restarts cleanly.

A replica set that lost its data restarts its election counter, and PyMongo then rejects the primary
as stale forever. The indexes are also missing, and in-memory caches refer to lost documents.
"""

import asyncio
import signal
from collections.abc import Callable

from services.kit.runtime import logs
from services.kit.storage.mongo import FAILURES, Mongo
from services.kit.storage.shared_key import IDENTITY, SharedKey

CHECK_SECONDS = 5.0

log = logs.get(__name__)


def end_process() -> None:
    """Start a graceful shutdown by sending SIGTERM to this process."""
    signal.raise_signal(signal.SIGTERM)


class DatabaseIdentity:
    """Detects a re-created database by storing a random ID in it and polling that ID.

    Args:
        database: The service's database.
        end: Called when the ID changes, or when only a new client can reach the database.
    """

    def __init__(self, database: Mongo, end: Callable[[], None] = end_process) -> None:
        self._database = database
        self._end = end
        self._expected_id = SharedKey(database, IDENTITY)

    async def prepare(self) -> None:
        """Read the database's ID, creating the ID if it is missing."""
        await self._expected_id.prepare()

    async def watch(self) -> None:
        """Poll the database's ID, and terminate the process if the database was re-created."""
        replaced = False
        while not replaced:
            await asyncio.sleep(CHECK_SECONDS)
            replaced = await self._is_replaced()
        log.error("database was re-created, terminating to reinitialize")
        self._end()
        await asyncio.Event().wait()

    async def _is_replaced(self) -> bool:
        stored_id = await _read_id(self._database)
        if stored_id is not None:
            return stored_id != self._expected_id()
        # If a new client cannot reach the database either, this is an ordinary outage.
        new_client = self._database.reopened()
        try:
            new_id = await _read_id(new_client)
        finally:
            await new_client.close()
        if new_id is None:
            return False
        # Try the original client again, because an outage may have just ended.
        return new_id != self._expected_id() or await _read_id(self._database) is None


async def _read_id(database: Mongo) -> str | None:
    """Return the database's ID, an empty string if it has none, or ``None`` if unreachable."""
    try:
        return await SharedKey(database, IDENTITY).stored()
    except FAILURES:
        return None
