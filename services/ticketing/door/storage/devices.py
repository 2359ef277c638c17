"""Stores door devices. TTL indexes delete unused pairing codes and long-inactive devices."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime, timedelta

from pymongo import IndexModel, ReturnDocument

from services.contracts.messages import DELETED_USER_ID
from services.kit.restore_hooks import Report, Restore
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, to_document
from services.kit.storage.mongo import Mongo
from services.kit.storage.revocations import Revocations
from services.ticketing.door.domain.devices import MAX_DEVICES, Device
from services.ticketing.door.storage.scans import RETENTION

COLLECTION = "door_devices"
UNUSED_CODE_RETENTION = timedelta(hours=1)
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["eventId", "createdAt"]),
        IndexModel("organizationId"),
        IndexModel("addedBy", sparse=True),
        IndexModel("tokenDigest", sparse=True),
        IndexModel("pairingDigest", sparse=True),
        IndexModel(
            "pairingExpiresAt", expireAfterSeconds=int(UNUSED_CODE_RETENTION.total_seconds())
        ),
        IndexModel("lastSeenAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoDevices:
    """The MongoDB repository of door devices."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._revocations = Revocations(database, "door device")

    async def insert(self, device: Device) -> None:
        """Store a new device."""
        await self._rows.insert_one(to_document(device), session=mongo.session())

    async def pair(self, pairing_digest: str, token_digest: str, now: datetime) -> Device | None:
        """Atomically replace a valid pairing code with a token. Return None if there is none."""
        row = await self._rows.find_one_and_update(
            {"pairingDigest": pairing_digest, "pairingExpiresAt": {"$gt": now}, "isRevoked": None},
            {
                "$set": {"tokenDigest": token_digest, "lastSeenAt": now},
                "$unset": {"pairingDigest": "", "pairingExpiresAt": ""},
            },
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else from_document(row, Device)

    async def find_by_token(self, token_digest: str) -> Device | None:
        """Return the device that has this token, or None."""
        row = await self._rows.find_one({"tokenDigest": token_digest})
        return None if row is None else from_document(row, Device)

    async def list_by_event(self, event_id: str) -> Sequence[Device]:
        """Return an event's devices, oldest first."""
        rows = self._rows.find({"eventId": event_id}, session=mongo.session()).sort("createdAt")
        return [from_document(row, Device) async for row in rows.limit(MAX_DEVICES)]

    async def get(self, event_id: str, device_id: str) -> Device | None:
        """Return a device of an event, or None."""
        query = {"_id": device_id, "eventId": event_id}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Device)

    async def record_entry_sync(
        self, device_id: str, now: datetime, *, unsent_entries: int, allotment: int
    ) -> None:
        """Record the sync of a device's box office."""
        fields = {"lastSeenAt": now, "unsentEntries": unsent_entries, "allotment": allotment}
        if not unsent_entries:
            fields["entriesSyncedAt"] = now
        await self._rows.update_one({"_id": device_id}, {"$set": fields})

    async def revoke(self, device_id: str) -> None:
        """Revoke a device, also across a restore."""
        change = {"$set": {"isRevoked": True}}
        await self._rows.update_one({"_id": device_id}, change, session=mongo.session())
        await self._revocations.add(device_id)

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Revoke the devices that were revoked after a restore's target.

        Pairing codes are deleted, because they may have been used after the target.
        """
        await self._rows.delete_many({"pairingDigest": {"$exists": True}})
        async for device_id in self._revocations.restored():
            await self._rows.update_one({"_id": device_id}, {"$set": {"isRevoked": True}})

    async def record_scans(self, device_id: str, now: datetime, count: int) -> None:
        """Record that a device has just stored this many scans."""
        change = {"$max": {"lastSeenAt": now}, "$inc": {"scanCount": count}}
        await self._rows.update_one({"_id": device_id}, change)

    async def record_sync(
        self, device_id: str, now: datetime, *, unsent_scans: int, clock_offset: int
    ) -> None:
        """Record the state that a device has just reported."""
        state = {"lastSeenAt": now, "unsentScans": unsent_scans, "clockOffset": clock_offset}
        await self._rows.update_one({"_id": device_id}, {"$set": state})

    async def forget_member(self, user_id: str) -> None:
        """Remove a member's ID from devices up to the write limit, and revoke the lead devices."""
        forget = {"$set": {"addedBy": DELETED_USER_ID}}
        revoke = {"$set": {"addedBy": DELETED_USER_ID, "isRevoked": True}}
        for kind, change in (("lead", revoke), ("scanner", forget)):
            await mongo.update_within_budget(self._rows, {"addedBy": user_id, "kind": kind}, change)

    async def iter_by_user(self, user_id: str) -> AsyncIterator[Device]:
        """Yield the devices that an organization or a team member has added."""
        query = {"$or": [{"organizationId": user_id}, {"addedBy": user_id}]}
        async for row in self._rows.find(query):
            yield from_document(row, Device)

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's devices up to the write limit, and return their number."""
        return await mongo.delete_within_budget(self._rows, {"organizationId": organization_id})
