"""A MongoDB change stream reader that reports changes and detects when it lags."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Any, Final

import bson
import msgspec

from services.kit.storage.mongo import Collection, Document, uses_mongos

# How long MongoDB waits before returning an empty batch, which confirms that nothing changed.
AWAIT_MS: Final = 400
# Caches are bypassed when the stream is silent for this long. Must exceed twice AWAIT_MS.
MAX_SILENCE_SECONDS: Final = 0.95
# Reading the stream after every write is expensive under load. After this many batches in quick
# succession, the reader pauses for LINGER_SECONDS to let changes accumulate.
BUSY_BATCHES: Final = 10
LINGER_SECONDS: Final = 0.06
# An open stream costs one command per AWAIT_MS, so it closes when its cache is unused this long.
IDLE_SECONDS: Final = 10.0
# How often caches are cleared in a sharded cluster. Must be below MAX_SILENCE_SECONDS.
EXPIRY_SECONDS: Final = 0.8
NEVER: Final = float("-inf")
# The names of the fields that an update changed. The result is null for other operations.
UPDATED_FIELDS: Final[Document] = {
    "$concatArrays": [
        {
            "$map": {
                "input": {"$objectToArray": "$updateDescription.updatedFields"},
                "in": "$$this.k",
            }
        },
        "$updateDescription.removedFields",
        "$updateDescription.truncatedArrays.field",
    ]
}


class DocumentChange(msgspec.Struct, frozen=True):
    """An insert, update, replacement or deletion of one document.

    Attributes:
        id: The document's ID.
        inserted: The requested fields of a new document. Empty for other operations.
        updated_fields: The paths that an update changed, or ``None`` for other operations.
    """

    id: str
    inserted: Document
    updated_fields: Sequence[str] | None

    def updates_only(self, *fields: str) -> bool:
        """Return whether this is an update that changed no other fields than these."""
        return self.updated_fields is not None and set(self.updated_fields).issubset(fields)


class ChangeStream:
    """Reads a collection's change stream in whole batches, while its cache is in use.

    PyMongo's `watch` resumes silently after a failure and yields one change at a time, so its
    caller cannot know whether it has caught up.

    In a sharded cluster, no stream is opened and `interrupted` is called periodically instead.
    mongos withholds a change until every shard has passed its time, which can take more than ten
    seconds, and returns empty batches in the meantime (ADR 118).

    Args:
        collection: The collection to watch.
        inserted_fields: The fields to report of each new document.
        changed: Called with each batch of changes.
        interrupted: Called when changes may have been missed.
    """

    def __init__(
        self,
        collection: Collection,
        inserted_fields: Sequence[str] = (),
        *,
        changed: Callable[[list[DocumentChange]], None],
        interrupted: Callable[[], None],
    ) -> None:
        self._collection = collection
        self._changed = changed
        self._interrupted = interrupted
        self._caught_up_at = NEVER
        self._used_at = NEVER
        self._needed = asyncio.Event()
        self._projection: Document = {
            "documentKey._id": 1,
            "operationType": 1,
            "updatedFields": UPDATED_FIELDS,
            **{f"fullDocument.{field}": 1 for field in inserted_fields},
        }

    @property
    def is_up_to_date(self) -> bool:
        """Whether all changes older than `MAX_SILENCE_SECONDS` have been reported."""
        return asyncio.get_running_loop().time() - self._caught_up_at < MAX_SILENCE_SECONDS

    def keep_open(self) -> None:
        """Have `run` read the stream for the next `IDLE_SECONDS`. Call this on each lookup."""
        self._used_at = asyncio.get_running_loop().time()
        self._needed.set()

    async def run(self) -> None:
        """Read the change stream whenever it is needed, until cancelled or until a read fails."""
        while True:
            await self._needed.wait()
            start_time = await self._start_time()
            if uses_mongos(self._collection.database):
                await self._expire_until_idle()
            else:
                await self._read_until_idle(start_time)
            self._needed.clear()
            self._interrupted()

    async def _expire_until_idle(self) -> None:
        loop = asyncio.get_running_loop()
        try:
            while loop.time() - self._used_at < IDLE_SECONDS:
                self._interrupted()
                self._caught_up_at = loop.time()
                await asyncio.sleep(EXPIRY_SECONDS)
        finally:
            self._caught_up_at = NEVER

    async def _read_until_idle(self, start_time: bson.Timestamp) -> None:
        loop = asyncio.get_running_loop()
        start = {"startAtOperationTime": start_time}
        # PyMongo annotates the result as a find cursor, which lacks `try_next`.
        batches: Any = await self._collection.aggregate_raw_batches(
            [{"$changeStream": start}, {"$project": self._projection}], maxAwaitTimeMS=AWAIT_MS
        )
        self._interrupted()
        # The cache is now empty, so it cannot contain anything older than this moment.
        self._caught_up_at = loop.time()
        busy_batches = 0
        try:
            async with batches:
                while batches.alive and loop.time() - self._used_at < IDLE_SECONDS:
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
        if any("documentKey" not in change for change in changes):
            # The collection itself was dropped or renamed.
            self._interrupted()
        self._changed([_document_change(change) for change in changes if "documentKey" in change])


def _document_change(change: Document) -> DocumentChange:
    inserted = change.get("fullDocument", {}) if change["operationType"] == "insert" else {}
    return DocumentChange(change["documentKey"]["_id"], inserted, change["updatedFields"])
