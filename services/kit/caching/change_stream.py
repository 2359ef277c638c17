"""A MongoDB change stream reader that reports changed IDs and detects when it lags."""

import asyncio
from collections.abc import Callable
from typing import Any, Final

import bson

from services.kit.storage.mongo import Collection, Document

# How long MongoDB waits before returning an empty batch, which confirms that nothing changed.
AWAIT_MS: Final = 400
# Caches are bypassed when the stream is silent for this long. Must exceed twice AWAIT_MS.
MAX_SILENCE_SECONDS: Final = 0.95
# Reading the stream after every write is expensive under load. After this many batches in quick
# succession, the reader pauses for LINGER_SECONDS to let changes accumulate.
BUSY_BATCHES: Final = 10
LINGER_SECONDS: Final = 0.06
NEVER: Final = float("-inf")


class ChangeStream:
    """Reads a collection's change stream in whole batches.

    PyMongo's `watch` resumes silently after a failure and yields one change at a time, so its
    caller cannot know whether it has caught up.

    Args:
        collection: The collection to watch.
        parent: Field holding a parent document's ID, or empty. An insert also reports the parent as
            changed.
        changed: Called with the IDs of changed documents.
        interrupted: Called when changes may have been missed.
    """

    def __init__(
        self,
        collection: Collection,
        parent: str,
        *,
        changed: Callable[[list[str]], None],
        interrupted: Callable[[], None],
    ) -> None:
        self._collection = collection
        self._changed = changed
        self._interrupted = interrupted
        self._caught_up_at = NEVER
        projection: Document = {"documentKey._id": 1, "operationType": 1}
        self._projection = projection | ({"parent": f"$fullDocument.{parent}"} if parent else {})

    @property
    def is_up_to_date(self) -> bool:
        """Whether all changes older than `MAX_SILENCE_SECONDS` have been reported."""
        return asyncio.get_running_loop().time() - self._caught_up_at < MAX_SILENCE_SECONDS

    async def run(self) -> None:
        """Read the change stream until cancelled or until a read fails."""
        loop = asyncio.get_running_loop()
        start = {"startAtOperationTime": await self._start_time()}
        # PyMongo annotates the result as a find cursor, which lacks `try_next`.
        batches: Any = await self._collection.aggregate_raw_batches(
            [{"$changeStream": start}, {"$project": self._projection}], maxAwaitTimeMS=AWAIT_MS
        )
        self._interrupted()
        busy_batches = 0
        try:
            async with batches:
                while batches.alive:
                    requested_at = loop.time()
                    batch = await batches.try_next()
                    if batch:
                        self._notify(bson.decode_all(batch))
                    self._caught_up_at = requested_at
                    busy_batches = (
                        busy_batches + 1 if loop.time() - requested_at < LINGER_SECONDS else 0
                    )
                    if busy_batches > BUSY_BATCHES:
                        await asyncio.sleep(LINGER_SECONDS)
        finally:
            self._caught_up_at = NEVER

    async def _start_time(self) -> bson.Timestamp:
        """Return the cluster time just after the last majority-committed write.

        By default a stream starts after the primary's last write. If that write is not replicated
        yet, neither a majority read nor the stream would see it.
        """
        reply = await self._collection.database.command(
            "find", self._collection.name, filter={"_id": None}, readConcern={"level": "majority"}
        )
        read_at = reply["operationTime"]
        return bson.Timestamp(read_at.time, read_at.inc + 1)

    def _notify(self, changes: list[Document]) -> None:
        """Report the IDs of changed documents and of the parents of inserted documents."""
        if any("documentKey" not in change for change in changes):
            # The collection itself was dropped or renamed.
            self._interrupted()
        changed = [change["documentKey"]["_id"] for change in changes if "documentKey" in change]
        self._changed([*changed, *(change["parent"] for change in changes if "parent" in change)])
