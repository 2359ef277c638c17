"""Stores shifts and their entries.

Each transaction that adds an entry or decides a void also saves the shift, so that these
transactions conflict.
"""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime

from pymongo import IndexModel

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.box_office.domain.entries import Entry, row_id
from services.ticketing.box_office.domain.shifts import MAX_SHIFTS_PER_DEVICE, Shift
from services.ticketing.core.domain.stock import DEVICE_OWNER_PREFIX, Allotment
from services.ticketing.core.storage import allotments
from services.ticketing.core.storage.orders import BATCH
from services.ticketing.door.domain.devices import MAX_DEVICES

SHIFTS = "door_shifts"
ENTRIES = "door_entries"
MAX_VOIDS = 200
OLDEST_SHIFTS = ["openedAt", "_id"]
OLDEST_ENTRIES = ["at", "receivedAt", "_id"]
IS_VOID: Document = {"targetKind": {"$exists": True}}
HAS_NAMES: Document = {"hasNames": True}
# Release 0.2.0 cannot read another kind (ADR 61), so a device's allotment has the guest list's.
SET_ASIDE: Document = {"kind": "guest-list"}
INDEXES: mongo.Indexes = {
    SHIFTS: [
        IndexModel(["eventId", *OLDEST_SHIFTS]),
        IndexModel("deviceId"),
        IndexModel("organizationId"),
        IndexModel("updatedAt", partialFilterExpression=HAS_NAMES),
    ],
    ENTRIES: [
        IndexModel(["eventId", "shiftId", *OLDEST_ENTRIES]),
        IndexModel(["eventId", "targetKind"], partialFilterExpression=IS_VOID),
        IndexModel("targetId", sparse=True),
        IndexModel("orderId", sparse=True),
        IndexModel("organizationId"),
        IndexModel("decision.userId", sparse=True),
    ],
    allotments.COLLECTION: [IndexModel("ownerId", partialFilterExpression=SET_ASIDE)],
}


class MongoShifts:
    """The MongoDB repository of shifts and entries. Reads use the caller's session, if any."""

    def __init__(self, database: Mongo) -> None:
        self._shifts = database[SHIFTS]
        self._entries = database[ENTRIES]
        self._allotments = database[allotments.COLLECTION]

    async def get(self, event_id: str, shift_id: str) -> Shift | None:
        """Return a shift of an event, or None."""
        query = {"_id": row_id(event_id, shift_id), "eventId": event_id}
        row = await self._shifts.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Shift)

    async def save(self, shift: Shift) -> None:
        """Store a shift that is new or was read in the same transaction."""
        update = merge_update(shift, {**to_document(shift), **HAS_NAMES})
        await self._shifts.update_one(
            {"_id": shift.id}, update, upsert=True, session=mongo.session()
        )

    async def list_by_event(self, event_id: str, window: Window | None = None) -> Sequence[Shift]:
        """Return an event's shifts, oldest first. With a window, up to ``limit + 1`` of them."""
        window = window or Window(MAX_DEVICES * MAX_SHIFTS_PER_DEVICE, 0)
        rows = self._shifts.find({"eventId": event_id}, session=mongo.session())
        rows = rows.sort(OLDEST_SHIFTS).skip(window.offset).limit(window.limit + 1)
        return [from_document(row, Shift) async for row in rows]

    async def count_by_device(self, device_id: str) -> int:
        """Count the shifts of a device."""
        return await self._shifts.count_documents({"deviceId": device_id}, session=mongo.session())

    async def count_open(self, event_id: str) -> int:
        """Count an event's shifts that an active device has opened, until they are counted."""
        query = {"eventId": event_id, "isOpened": True, "count": None}
        return await self._shifts.count_documents(query, session=mongo.session())

    async def has_open_shift(self, device_id: str) -> bool:
        """Return whether a device has a shift that is not counted yet."""
        query = {"deviceId": device_id, "count": None}
        return await self._shifts.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def get_entry(self, event_id: str, entry_id: str) -> Entry | None:
        """Return an entry of an event, or None."""
        query = {"_id": row_id(event_id, entry_id), "eventId": event_id}
        row = await self._entries.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Entry)

    async def insert_entry(self, entry: Entry) -> None:
        """Append an entry."""
        await self._entries.insert_one(to_document(entry), session=mongo.session())

    async def save_entry(self, entry: Entry) -> None:
        """Store an entry that was read in the same transaction."""
        update = merge_update(entry, to_document(entry))
        await self._entries.update_one({"_id": entry.id}, update, session=mongo.session())

    async def delete_entry(self, entry: Entry) -> None:
        """Delete an entry."""
        await self._entries.delete_one({"_id": entry.id}, session=mongo.session())

    async def page_entries(self, shift: Shift, window: Window) -> Sequence[Entry]:
        """Return up to ``window.limit + 1`` entries of a shift, oldest first."""
        query = {"eventId": shift.event_id, "shiftId": shift.shift_id}
        rows = self._entries.find(query).sort(OLDEST_ENTRIES)
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return [from_document(row, Entry) async for row in rows]

    async def iter_entries(self, event_id: str) -> AsyncIterator[Entry]:
        """Yield an event's entries by shift, and oldest first within a shift."""
        rows = self._entries.find({"eventId": event_id}, session=mongo.session())
        async for row in rows.sort(["shiftId", *OLDEST_ENTRIES]).batch_size(BATCH):
            yield from_document(row, Entry)

    async def is_cancelled(self, payment: Entry) -> bool:
        """Return whether a payment was abandoned, or has a void that was not rejected."""
        query = {
            "targetId": payment.entry_id,
            "eventId": payment.event_id,
            "shiftId": payment.shift_id,
            "$or": [{"kind": "abandon"}, IS_VOID],
            "decision.isApproved": {"$ne": False},
            "isDisregarded": None,
        }
        return await self._entries.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def list_by_order(self, order_id: str) -> Sequence[Entry]:
        """Return all payments of an order and their voids, oldest first."""
        rows = self._entries.find({"orderId": order_id}, session=mongo.session())
        return [from_document(row, Entry) async for row in rows.sort("receivedAt")]

    async def list_disregarded_voids(self, payment: Entry) -> Sequence[Entry]:
        """Return the oldest voids that were disregarded because their payment was."""
        query = {
            "targetId": payment.entry_id,
            "eventId": payment.event_id,
            "shiftId": payment.shift_id,
            "conflict": payment.conflict,
        }
        return await self._list_entries(query, 1)

    async def list_voids(self, shift: Shift) -> Sequence[Entry]:
        """Return the latest voids of a shift, newest first."""
        query = {"eventId": shift.event_id, "shiftId": shift.shift_id, **IS_VOID}
        return await self._list_entries(query, -1)

    async def list_pending_voids(self, event_id: str) -> Sequence[Entry]:
        """Return the oldest voids of an event that wait for a decision."""
        return await self._list_entries({"eventId": event_id, **IS_VOID, "decision": None}, 1)

    async def _list_entries(self, query: Document, direction: int) -> Sequence[Entry]:
        rows = self._entries.find(query, session=mongo.session()).sort("receivedAt", direction)
        return [from_document(row, Entry) async for row in rows.limit(MAX_VOIDS)]

    async def iter_device_allotments(self) -> AsyncIterator[Allotment]:
        """Yield the allotments of all devices."""
        query = {**SET_ASIDE, "ownerId": {"$regex": f"^{DEVICE_OWNER_PREFIX}"}}
        async for row in self._allotments.find(query).batch_size(BATCH):
            yield from_document(row, Allotment)

    async def erase_names(self, updated_before: datetime) -> None:
        """Erase the names and the reasons in the shifts without an entry since a time."""
        query = {**HAS_NAMES, "updatedAt": {"$lt": updated_before}}
        async for row in self._shifts.find(query).batch_size(BATCH):
            of_shift = {"eventId": row["eventId"], "shiftId": row["shiftId"]}
            names = dict.fromkeys(["cashier", "reason", "decision.name"], "")
            await self._entries.update_many(of_shift, {"$unset": names})
            erased = {"$unset": {"cashier": "", "deviceName": "", "hasNames": ""}}
            await self._shifts.update_one({"_id": row["_id"], **query}, erased)

    async def iter_by_organization(self, organization_id: str) -> AsyncIterator[Shift]:
        """Yield an organization's shifts."""
        async for row in self._shifts.find({"organizationId": organization_id}).batch_size(BATCH):
            yield from_document(row, Shift)

    async def iter_decided_by(self, user_id: str) -> AsyncIterator[Entry]:
        """Yield the voids whose decision a user is responsible for."""
        async for row in self._entries.find({"decision.userId": user_id}).batch_size(BATCH):
            yield from_document(row, Entry)

    async def forget_member(self, user_id: str) -> None:
        """Remove a user from decisions, up to the write limit."""
        change = {"$unset": {"decision.userId": "", "decision.name": ""}}
        await mongo.update_within_budget(self._entries, {"decision.userId": user_id}, change)

    async def delete_by_organization(self, organization_id: str) -> int:
        """Delete an organization's entries and shifts up to the write limit. Count the shifts."""
        query = {"organizationId": organization_id}
        await mongo.delete_within_budget(self._entries, query)
        return await mongo.delete_within_budget(self._shifts, query)
