"""Remembers in MongoDB which snapshots the repository must contain, and reports missing ones.

The ``recovery`` collection outlives the repository, the agent and the operator. It is not backed
up, so a restored installation starts with an empty inventory.
"""

from collections import Counter

import msgspec
from pymongo import ReplaceOne

from eventonight_operator.backup.catalogue import Catalogue, Snapshot, as_datetime
from eventonight_operator.backup.oplog import RECOVERY
from eventonight_operator.backup.stores import Database
from eventonight_operator.runtime import logs

log = logs.get(__name__)

LOSS = {"_id": "backupLoss"}


class Inventory:
    """The snapshots that the installation has seen in its repository.

    Attributes:
        loss: The unacknowledged loss, or an empty string. ``None`` before the first comparison.
    """

    def __init__(self, database: Database, retention_days: int) -> None:
        self._rows = database[RECOVERY]
        self._retention_days = retention_days
        self._known: dict[str, Snapshot] | None = None
        self.loss: str | None = None

    async def load(self) -> dict[str, Snapshot]:
        """Return the known snapshots by ID.

        Call this before listing the repository. An agent that is still stopping could otherwise
        add a snapshot that the listing lacks.
        """
        if self._known is None:
            rows = await self._rows.find({"snapshot": {"$exists": True}}).to_list()
            self._known = {
                row["_id"]: msgspec.json.decode(row["snapshot"], type=Snapshot) for row in rows
            }
        return self._known

    async def compare(self, catalogue: Catalogue, now: int) -> None:
        """Record a loss if unexpired snapshots are missing or damaged, and save the catalogue."""
        known = await self.load()
        if self.loss is None:
            self.loss = (await self._rows.find_one(LOSS) or {}).get("message", "")
        present = {snapshot.id: snapshot for snapshot in catalogue.snapshots}
        gone = known.keys() - present.keys()
        if gone:
            await self._report_unexpired(gone, Catalogue((known | present).values()), now)
            await self._rows.delete_many({"_id": {"$in": sorted(gone)}})
        if new := present.keys() - known.keys():
            rows = ({"_id": key, "snapshot": msgspec.json.encode(present[key])} for key in new)
            await self._rows.bulk_write(
                [ReplaceOne({"_id": row["_id"]}, row, upsert=True) for row in rows]
            )
        self._known = present

    async def report(self, description: str, now: int) -> None:
        """Record a loss, which is reported until it is acknowledged."""
        message = f"{as_datetime(now):%FT%TZ}: {description}"
        await self._rows.replace_one(LOSS, {"message": message}, upsert=True)
        self.loss = message
        log.error("backups were lost", loss=message)

    async def acknowledge(self) -> None:
        """Stop reporting the recorded loss."""
        await self._rows.delete_one(LOSS)
        self.loss = self.loss and ""

    async def _report_unexpired(self, gone: set[str], expected: Catalogue, now: int) -> None:
        lost = gone - {snapshot.id for snapshot in expected.expired(now, self._retention_days)}
        kinds = Counter(snapshot.kind for snapshot in expected.snapshots if snapshot.id in lost)
        if kinds:
            counts = ", ".join(f"{count} {kind}" for kind, count in sorted(kinds.items()))
            windows = expected.describe_windows()
            await self.report(
                f"snapshots are missing or damaged ({counts}). Restorable before: {windows}", now
            )
