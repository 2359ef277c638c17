"""MongoDB queries for guest list entries and complimentary orders.

``guest.eraseAt`` is when the guest of a cancelled order is erased. ``guest.isErased`` is set
afterwards.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import datetime

from pymongo import IndexModel, UpdateMany

from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.emails import DAILY_LIMIT, LIMIT_PERIOD
from services.ticketing.core.domain.orders import SOLD, GuestKind, Order
from services.ticketing.core.storage import events, orders
from services.ticketing.core.storage.order_changes import OUTDATED_FIELDS
from services.ticketing.guest_hosts.domain import name_key
from services.ticketing.guest_list.domain import DAILY_EMAIL_LIMIT, GuestTotals, SentEmail

NOT_ERASED: Document = {**orders.GIVEN_AWAY, "guest.isErased": None}
# Always true. It lets MongoDB use the index of guests instead of reading all orders of the event.
ERASED_OR_NOT: Document = {"guest.isErased": {"$in": [None, True]}}
# The first version is not stored, because it is the default.
NEXT_VERSION: Document = {"$add": [{"$ifNull": ["$version", 1]}, 1]}
_HAS_NOTE: Document = {"guest.note": {"$exists": True}}
INDEXES: mongo.Indexes = {
    orders.COLLECTION: [
        IndexModel(["guest.isErased", "guest.kind"], partialFilterExpression=_HAS_NOTE)
    ]
}


class MongoGuestList:
    """Queries and bulk updates on the orders that organizers gave away."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[orders.COLLECTION]
        self._events = database[events.COLLECTION]

    async def list_by_event(
        self, event_id: str, kind: GuestKind, window: Window
    ) -> Sequence[Order]:
        """Return a page of the orders that are not cancelled, newest first."""
        rows = self._rows.find(_valid(event_id, kind)).sort(orders.NEWEST)
        page = rows.skip(window.offset).limit(window.limit)
        return [from_document(row, Order) async for row in page]

    async def find_entries(
        self, event_id: str, keys: Collection[tuple[str, str]]
    ) -> Mapping[tuple[str, str], Order]:
        """Return the oldest guest list entry for each `GuestRow.key` that has one."""
        session = mongo.session()
        fields = ["tickets.attendeeName", "guest.host"]
        rows = self._rows.find(_valid(event_id, "guest-list"), fields, session=session)
        keys_by_id = {}
        async for row in rows.batch_size(orders.BATCH):
            name = row["tickets"][0]["attendeeName"]
            if (key := (name_key(name), name_key(row["guest"].get("host", "")))) in keys:
                keys_by_id[row["_id"]] = key
        matches = self._rows.find({"_id": {"$in": list(keys_by_id)}}, session=session)
        return {
            keys_by_id[row["_id"]]: from_document(row, Order)
            async for row in matches.sort(orders.NEWEST).batch_size(orders.BATCH)
        }

    async def totals(self, event_id: str, kind: GuestKind) -> GuestTotals:
        """Return the totals of the orders that are not cancelled."""
        sums = {
            "orders": {"$sum": 1},
            "tickets": orders.ticket_count(SOLD),
            "arrived": orders.ticket_count({"USED"}),
        }
        stages = [{"$match": _valid(event_id, kind)}, {"$group": {"_id": None, **sums}}]
        async for row in await self._rows.aggregate(stages):
            return GuestTotals(row["orders"], row["tickets"], row["arrived"])
        return GuestTotals()

    async def lock_recent_emails(self, creator_id: str, since: datetime) -> Sequence[SentEmail]:
        """Return an organization's complimentary orders since a time, most recent first.

        Concurrent transactions that call this for the same organization conflict.
        """
        session = mongo.session()
        event_ids = await self._events.distinct("_id", {"creatorId": creator_id}, session=session)
        # Any of the organization's events can serve as the lock, if every request picks the same.
        await self._events.update_one({"_id": min(event_ids)}, mongo.LOCK, session=session)
        query = {
            **ERASED_OR_NOT,
            "eventId": {"$in": event_ids},
            "guest.kind": "complimentary",
            "createdAt": {"$gt": since},
        }
        rows = self._rows.find(query, ["guest", "createdAt"], session=session)
        return [
            SentEmail(row["guest"].get("email", ""), row["createdAt"])
            async for row in rows.sort(orders.NEWEST).limit(DAILY_EMAIL_LIMIT)
        ]

    async def move_cut_offs(self, event_id: str, move: Callable[[datetime], datetime]) -> None:
        """Replace an event's cut-off times, with one update for each distinct time."""
        stages: list[Document] = [
            {"$match": {**_valid(event_id, "guest-list"), "validUntil": {"$type": "date"}}},
            {"$group": {"_id": "$validUntil", "ids": {"$push": "$_id"}}},
        ]
        writes = [
            UpdateMany(
                {"_id": {"$in": row["ids"]}},
                [{"$set": {"validUntil": move(row["_id"]), "version": NEXT_VERSION}}],
            )
            async for row in await self._rows.aggregate(stages, session=mongo.session())
        ]
        if writes:
            await self._rows.bulk_write(writes, session=mongo.session())

    async def take_email_quota(self, event_id: str, now: datetime) -> Sequence[Order]:
        """Count an email for each complimentary order below its daily limit, and return these."""
        session = mongo.session()
        query = {
            **_valid(event_id, "complimentary"),
            "guest.email": {"$gt": ""},
            f"resentAt.{DAILY_LIMIT - 1}": {"$not": {"$gt": now - LIMIT_PERIOD}},
        }
        sent_at = {
            "$slice": [{"$concatArrays": [[now], {"$ifNull": ["$resentAt", []]}]}, DAILY_LIMIT]
        }
        rows = self._rows.find(query, session=session).batch_size(orders.BATCH)
        recipients = [from_document(row, Order) async for row in rows]
        await self._rows.update_many(
            query, [{"$set": {"resentAt": sent_at, "version": NEXT_VERSION}}], session=session
        )
        return recipients

    async def event_ids_with_personal_data(self) -> Sequence[str]:
        """Return the IDs of the events whose guests have not all been erased."""
        return await self._rows.distinct("eventId", NOT_ERASED)

    async def schedule_erasure_of_cancelled(self, at: datetime) -> None:
        """Set the erasure time of the cancelled orders that have none."""
        query = {**NOT_ERASED, "status": "CANCELLED", "guest.eraseAt": None}
        await self._rows.update_many(query, {"$set": {"guest.eraseAt": at}})

    async def erase(self, event_ids: Collection[str], now: datetime) -> None:
        """Erase the guests of these events, and those whose erasure time has come."""
        is_due = [{"eventId": {"$in": list(event_ids)}}, {"guest.eraseAt": {"$lte": now}}]
        change = {
            "$set": {"tickets.$[].attendeeName": "", "guest.isErased": True},
            # The digest is a hash of the name and the email address.
            "$unset": dict.fromkeys(
                ["guest.email", "guest.note", "guest.eraseAt", "purchaseDigest", *OUTDATED_FIELDS],
                "",
            ),
            "$inc": {"version": 1},
        }
        await self._rows.update_many({**NOT_ERASED, "$or": is_due}, change)

    async def erase_remaining_notes(self) -> None:
        """Erase the notes of guests whom release 0.2.0 has erased. It knows no notes."""
        change = {"$unset": {"guest.note": ""}, "$inc": {"version": 1}}
        await self._rows.update_many({**_HAS_NOTE, "guest.isErased": True}, change)


def _valid(event_id: str, kind: GuestKind) -> Document:
    return {**ERASED_OR_NOT, "eventId": event_id, "guest.kind": kind, "status": "COMPLETED"}
