"""Intents: work that spans several systems is finished or undone, even if the process dies midway.

An intent is stored before the first outside write and deleted in the transaction of the last one.
One older than its grace period, by the database's clock, belonged to a process that died; the
sweeper (one process at a time) hands it to the recovery handler of its kind.

A request of the dead process may still be under way then (frozen in Keycloak, say). What a handler
leaves open is therefore recovered a second time, one grace period later.
"""

import asyncio
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AbstractAsyncContextManager
from datetime import timedelta
from typing import Any

from pymongo import IndexModel, ReturnDocument

from services.contracts.errors import UnavailableError
from services.kit.runtime import logs
from services.kit.storage import leases, mongo
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.mutex import Mutex

COLLECTION = "intents"
GRACE = timedelta(seconds=60)
SWEEP_SECONDS = 15.0
LEASE_TERM = timedelta(seconds=30)
BATCH = 100
# Of one sweep: recoveries that wait for a server that hangs must not starve the other kinds.
SECONDS_PER_KIND = 15.0

INDEXES: mongo.Indexes = {COLLECTION: [IndexModel("openedAt", name="opened")], **leases.INDEXES}

log = logs.get(__name__)

RecoveryHandler = Callable[[str, Mapping[str, Any]], Awaitable[None]]


class Intents:
    """The open intents of one service."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._mutex = Mutex(database)

    def hold(self, kind: str, subject: str) -> AbstractAsyncContextManager[None]:
        """Return a block that no other process is in for the same matter: the others wait.

        Raises:
            UnavailableError: others are in it for longer than anybody should wait.
        """
        return self._mutex.hold(f"{kind}:{subject}")

    async def open(self, kind: str, subject: str, **data: object) -> None:
        """Store an intent before the first outside write, with the data that a recovery needs.

        An intent that is open already keeps its data, which describe the state before any write.

        Raises:
            UnavailableError: it is being recovered at this moment.
        """
        known = {"$literal": {"kind": kind, "subject": subject, **data}}
        anew = {"openedAt": "$$NOW", "recovered": False, "fenced": False}
        opened = {"$mergeObjects": [known, "$$ROOT", anew]}
        row = await self._rows.find_one_and_update(
            {"_id": f"{kind}:{subject}"},
            [{"$replaceWith": {"$cond": ["$recovering", "$$ROOT", opened]}}],
            upsert=True,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        if row is not None and row.get("recovering"):
            raise UnavailableError(f"an earlier {kind} is being settled, try again in a moment")

    async def close(self, kind: str, subject: str) -> bool:
        """Delete an intent, best in the transaction that finishes the work.

        Returns:
            ``False`` if the sweeper took this process for dead: its outside writes may be undone.
        """
        row = await self._rows.find_one_and_delete(
            {"_id": f"{kind}:{subject}"}, session=mongo.session()
        )
        return row is not None and not row.get("fenced")

    async def exists(self, kind: str, subject: str) -> bool:
        """Tell whether an intent is open."""
        found = await self._rows.find_one({"_id": f"{kind}:{subject}"}, session=mongo.session())
        return found is not None

    async def stale(self, grace: timedelta) -> list[Document]:
        """Return intents older than a grace period, oldest first, at most ``BATCH`` of a kind."""
        grace_ms = int(grace.total_seconds() * 1000)
        old = {"$expr": {"$lt": ["$openedAt", {"$subtract": ["$$NOW", grace_ms]}]}}
        found = [
            row
            for kind in await self._rows.distinct("kind", old)
            async for row in self._rows.find({**old, "kind": kind}).sort("openedAt").limit(BATCH)
        ]
        return sorted(found, key=lambda row: row["openedAt"])

    async def lock(self, row: Document) -> bool:
        """Lock a stale intent against being opened anew; ``False`` if somebody just has."""
        locked = await self._rows.update_one(
            {"_id": row["_id"], "openedAt": row["openedAt"]},
            # Its process may only be slow. The fence outlasts the lock, so that `close` tells it.
            [{"$set": {"recovering": True, "fenced": True, "openedAt": "$$NOW"}}],
        )
        return locked.modified_count == 1

    async def release(self, row: Document, *, recovered: bool) -> None:
        """Unlock an intent; the sweeper comes back to it after one more grace period."""
        await self._rows.update_one(
            {"_id": row["_id"], "recovering": True},
            {"$set": {"recovered": recovered}, "$unset": {"recovering": True}},
        )


class Sweeper:
    """Recovers the intents of dead processes.

    Args:
        database: the service's own.
        recovery_handlers: a coroutine function per kind, called with subject and data. It must be
            idempotent, and closes the intent once the matter is certain to be finished; what it
            leaves open is handed to it once more, then forgotten. One that raises is called again.
        grace: how long an intent may stand before its process counts as dead.
    """

    def __init__(
        self,
        database: Mongo,
        recovery_handlers: Mapping[str, RecoveryHandler],
        *,
        grace: timedelta = GRACE,
    ) -> None:
        self._intents = Intents(database)
        self._recovery_handlers = recovery_handlers
        self._grace = grace
        self._pause = min(SWEEP_SECONDS, grace.total_seconds())
        self._lease = Lease(database, "intent-sweeper", term=LEASE_TERM)

    async def run(self) -> None:
        """Sweep until cancelled."""
        try:
            while True:
                await self.sweep()
                await asyncio.sleep(self._pause)
        finally:
            await self._lease.release()

    async def sweep(self) -> int:
        """Recover stale intents, unless another process does, and return how many were."""
        count = 0
        spent: defaultdict[str, float] = defaultdict(float)
        if await self._lease.claim():
            for row in await self._intents.stale(self._grace):
                if spent[row["kind"]] > SECONDS_PER_KIND:
                    continue
                if not await self._lease.claim():
                    break
                started = time.monotonic()
                count += await self._recover(row)
                spent[row["kind"]] += time.monotonic() - started
        return count

    async def _recover(self, row: Document) -> bool:
        if not await self._intents.lock(row):
            return False
        kind = row["kind"]
        subject = row["subject"]
        recovered = row.get("recovered", False)
        try:
            await self._recovery_handlers[kind](subject, row)
        except Exception:
            log.exception("intent recovery failed", kind=kind, subject=subject)
            await self._intents.release(row, recovered=recovered)
            return False
        # Only the second time is it certain that no late write of the dead process follows.
        if recovered:
            await self._intents.close(kind, subject)
        else:
            await self._intents.release(row, recovered=True)
        log.info("intent recovered", kind=kind, subject=subject)
        return True
