"""The recovery state of one service's database, and the guard that enforces it (ADR 71)."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta

import msgspec
import pymongo

from services.contracts.errors import UnavailableError
from services.kit.messaging import deferred, inbox, outbox
from services.kit.restore_hooks import Finding
from services.kit.runtime import logs
from services.kit.runtime.clock import utc_now
from services.kit.storage import database_identity, intents, leases, shared_key, tombstones
from services.kit.storage.intents import RecoveryHandler
from services.kit.storage.mongo import Mongo

COLLECTION = "recovery"
MARKER = {"_id": "restore"}
RESTORED = "restored"
RECOVERED = "recovered"
FINDINGS = "recovery_findings"
FINDING_RETENTION = timedelta(days=90)
BULK_UPDATE_SECONDS = 1_800.0
# The TTL field of each collection that must outlive the republished messages.
TTL_FIELDS = {
    inbox.COLLECTION: "receivedAt",
    deferred.COLLECTION: "receivedAt",
    tombstones.COLLECTION: "deletedAt",
}

log = logs.get(__name__)


class Marker(msgspec.Struct, frozen=True, rename="camel"):
    """The document that a restore leaves in each database."""

    restore_id: str = ""
    state: str = ""
    target: datetime | None = None
    drill: bool = False
    previous_end: float | None = None

    @property
    def archive_end(self) -> datetime | None:
        """The end of the newest timeline in the repository, at the time of the restore."""
        return None if self.previous_end is None else datetime.fromtimestamp(self.previous_end, UTC)


class RestoredDatabase:
    """The recovery's operations on one service's database.

    Args:
        database: The service's database.
        intent_handlers: The handlers of the intent kinds that must be completed before opening.
    """

    def __init__(self, database: Mongo, intent_handlers: Mapping[str, RecoveryHandler]) -> None:
        self._database = database
        self._intent_handlers = intent_handlers
        self._findings = database[FINDINGS]

    async def marker(self) -> Marker | None:
        """Return the marker of the last restore, or None if the database was never restored."""
        return msgspec.convert(await self._database[COLLECTION].find_one(MARKER), Marker | None)

    async def check_not_fenced(self) -> None:
        """Terminate the process if the database belongs to a drill or an unfinished restore.

        Raises:
            UnavailableError: The database is fenced.
        """
        marker = await self.marker()
        if marker is None or (marker.state == RECOVERED and not marker.drill):
            return
        reason = "it belongs to a restore drill" if marker.drill else "its restore is not complete"
        log.error("database is fenced, terminating", reason=reason, restore_id=marker.restore_id)
        database_identity.end_process()
        raise UnavailableError(f"the database is fenced, because {reason}")

    async def begin_attempt(self, restore_id: str, replaced_keys: Sequence[str]) -> int:
        """Queue all retained messages for publishing, and return their number.

        Call this before creating the indexes. TTL indexes would delete the rows of an old backup.
        """
        database = self._database
        outdated = [{"restoreId": {"$ne": restore_id}}, {"blocks_opening": True}]
        await self._findings.delete_many({"$or": outdated})
        await self._findings.create_index("expiresAt", expireAfterSeconds=0)
        await database[leases.COLLECTION].delete_many({})
        key_names = [shared_key.IDENTITY, *replaced_keys]
        await database[shared_key.COLLECTION].delete_many({"_id": {"$in": key_names}})
        await shared_key.replace_revoked(database)
        with pymongo.timeout(BULK_UPDATE_SECONDS):
            for name, field in TTL_FIELDS.items():
                await database[name].update_many({}, {"$currentDate": {field: True}})
            return await outbox.republish(database)

    async def has_pending_messages(self) -> bool:
        """Return whether the outbox contains an unpublished message."""
        return await self._database[outbox.COLLECTION].find_one({"pending": True}) is not None

    async def complete_intents(self) -> int:
        """Complete a batch of interrupted operations, and return their number.

        No request can be in flight, so there is neither a grace period nor a second pass.
        """
        collection = self._database[intents.COLLECTION]
        query = {"kind": {"$in": list(self._intent_handlers)}}
        rows = await collection.find(query).limit(intents.BATCH).to_list()
        for row in rows:
            await self._intent_handlers[row["kind"]](row["subject"], row)
            await collection.delete_one({"_id": row["_id"]})
        return len(rows)

    async def add_finding(self, restore_id: str, finding: Finding) -> None:
        """Store a finding. It replaces an earlier one with the same kind and subject."""
        metadata = {"restoreId": restore_id, "expiresAt": utc_now() + FINDING_RETENTION}
        await self._findings.replace_one(
            {"_id": f"{finding.kind}:{finding.subject}"},
            {**msgspec.to_builtins(finding), **metadata},
            upsert=True,
        )

    async def findings(self, restore_id: str) -> list[Finding]:
        """Return the findings of all attempts to recover a restore."""
        rows = self._findings.find({"restoreId": restore_id})
        return [msgspec.convert(row, Finding) async for row in rows]

    async def mark_recovered(self) -> None:
        """Allow the service to start, unless the restore is a drill."""
        await self._database[COLLECTION].update_one(MARKER, {"$set": {"state": RECOVERED}})
