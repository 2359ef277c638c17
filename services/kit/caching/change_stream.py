"""Tells which documents of a collection change, and until when it can have missed nothing."""

import asyncio
from collections.abc import Callable
from typing import Any, Final

import bson

from services.kit.storage.mongo import Collection, Document

# How long the database holds back an answer without changes, which tells that there were none.
AWAIT_MS: Final = 400
# Longer than two such answers take; what a guest sees is never older.
MAX_SILENCE_SECONDS: Final = 0.95
# A read for each write costs a busy service as much as one more command in each. So after so many
# batches that came without a wait, changes gather for a moment; single ones are told at once.
BUSY_BATCHES: Final = 10
LINGER_SECONDS: Final = 0.06
NEVER: Final = float("-inf")


class ChangeStream:
    """A collection's change stream, read in whole batches.

    The driver's own would go on by itself after a failure and give one change at a time: nobody
    could tell whether more wait behind it.

    Args:
        rows: the collection.
        parent: the field that names what a new document belongs to, whose change it is, too.
        changed: told the ids of what changed.
        interrupted: called where changes may have been missed.
    """

    def __init__(
        self,
        rows: Collection,
        parent: str,
        *,
        changed: Callable[[list[str]], None],
        interrupted: Callable[[], None],
    ) -> None:
        self._rows = rows
        self._changed = changed
        self._interrupted = interrupted
        self._whole_at = NEVER
        kept: Document = {"documentKey._id": 1, "operationType": 1}
        self._fields = kept | ({"parent": f"$fullDocument.{parent}"} if parent else {})

    @property
    def is_whole(self) -> bool:
        """Whether every change until a moment ago was told of."""
        return asyncio.get_running_loop().time() - self._whole_at < MAX_SILENCE_SECONDS

    async def run(self) -> None:
        """Follow the changes until cancelled; a failure ends the run."""
        loop = asyncio.get_running_loop()
        start = {"startAtOperationTime": await self._first_unread()}
        # Declared by the driver as the cursor of a find, which has no way to ask for what is there.
        batches: Any = await self._rows.aggregate_raw_batches(
            [{"$changeStream": start}, {"$project": self._fields}], maxAwaitTimeMS=AWAIT_MS
        )
        self._interrupted()
        in_a_row = 0
        try:
            async with batches:
                while batches.alive:
                    asked = loop.time()
                    batch = await batches.try_next()
                    if batch:
                        self._tell(bson.decode_all(batch))
                    self._whole_at = asked
                    in_a_row = in_a_row + 1 if loop.time() - asked < LINGER_SECONDS else 0
                    if in_a_row > BUSY_BATCHES:
                        await asyncio.sleep(LINGER_SECONDS)
        finally:
            self._whole_at = NEVER

    async def _first_unread(self) -> bson.Timestamp:
        """Return the time just after what reads see.

        By itself a stream starts after the primary's last write, which may not be replicated yet:
        neither a read nor the stream would tell of it.
        """
        answer = await self._rows.database.command(
            "find", self._rows.name, filter={"_id": None}, readConcern={"level": "majority"}
        )
        read_at = answer["operationTime"]
        return bson.Timestamp(read_at.time, read_at.inc + 1)

    def _tell(self, changes: list[Document]) -> None:
        """Pass on what changed: each document, and what a new one belongs to."""
        if any("documentKey" not in change for change in changes):
            # The collection itself was dropped or renamed.
            self._interrupted()
        changed = [change["documentKey"]["_id"] for change in changes if "documentKey" in change]
        self._changed([*changed, *(change["parent"] for change in changes if "parent" in change)])
