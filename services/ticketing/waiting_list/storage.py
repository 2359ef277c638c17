"""Stores waiting list entries, and queries the tickets that are listed for resale.

``isActive`` is stored while an entry is waiting or offered. A TTL index deletes ended entries.
"""

from collections import Counter
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from datetime import datetime, timedelta

from pymongo import ASCENDING, DESCENDING, IndexModel

from services.contracts.guest_buyers import recipient_id
from services.kit.http.paging import Window
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain.stock import OFFER_OWNER_PREFIX, Allotment
from services.ticketing.core.domain.ticket_types import MAX_TYPES, TicketType
from services.ticketing.core.storage import allotments, orders, ticket_types
from services.ticketing.waiting_list.domain.entries import (
    ACTIVE,
    MAX_FAILED_CHECKOUTS,
    Entry,
    EntryState,
    EntryTotal,
)

COLLECTION = "waiting_list"
RETENTION = timedelta(days=90)
IS_ACTIVE: Document = {"isActive": True}
WAITING: Document = {**IS_ACTIVE, "state": "waiting"}
OFFERED: Document = {**IS_ACTIVE, "state": "offered"}
BY_NUMBER = [("number", ASCENDING)]
INDEXES: mongo.Indexes = {
    COLLECTION: [
        IndexModel(["userId", "typeId"], unique=True, partialFilterExpression=IS_ACTIVE),
        IndexModel(["userId", "eventId"]),
        IndexModel("guestId", sparse=True),
        IndexModel(["eventId", "number"]),
        IndexModel(["typeId", "state", "number"], partialFilterExpression=IS_ACTIVE),
        IndexModel(
            ["eventId", "number", "state", "typeId", "quantity"], partialFilterExpression=IS_ACTIVE
        ),
        IndexModel("offerExpiresAt", partialFilterExpression=OFFERED),
        IndexModel("endedAt", expireAfterSeconds=int(RETENTION.total_seconds())),
    ]
}


class MongoWaitingList:
    """The MongoDB repository of waiting list entries. An active entry is waiting or offered.

    No write is buffered, so the requests of a group commit see each other's entries.
    """

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._types = database[ticket_types.COLLECTION]
        self.poller = Poller()

    def wake_after_commit(self) -> None:
        """Make the offer job run once the current transaction has committed."""
        mongo.after_commit(self.poller.wake)

    async def get(self, entry_id: str) -> Entry | None:
        """Return an entry, or None."""
        return await self._first({"_id": entry_id})

    async def find_active(self, user_id: str, type_id: str) -> Entry | None:
        """Return a user's waiting or offered entry for a ticket type, or None."""
        return await self._first({**IS_ACTIVE, **_of_user(user_id), "typeId": type_id})

    async def find_offered(self, owner_id: str, type_id: str) -> Entry | None:
        """Return the entry whose offer consists of this owner's allotments, or None."""
        user_id = owner_id.removeprefix(OFFER_OWNER_PREFIX)
        return await self._first({**OFFERED, "userId": user_id, "typeId": type_id})

    async def last_number(self, event_id: str) -> int:
        """Return the highest number of an event's entries, or 0. An ended entry can be requeued."""
        entry = await self._first({"eventId": event_id}, [("number", DESCENDING)])
        return entry.number if entry else 0

    async def next_to_serve(self, event_id: str, offerable: Mapping[str, int]) -> Entry | None:
        """Return the entry that gets tickets next, given their number by ticket type ID.

        Offers of too few tickets are topped up first. Then comes the longest-waiting party that
        would get more than half of its tickets, and then any other. A party is skipped if it has
        already declined as many tickets.
        """
        if not offerable:
            return None
        incomplete = {**OFFERED, "typeId": {"$in": list(offerable)}, "partySize": {"$exists": True}}
        new_offers = [
            {"typeId": type_id, "declined": {"$not": {"$gte": count}}}
            for type_id, count in offerable.items()
        ]
        mostly_fitting = [
            {**query, "quantity": {"$lt": 2 * count}}
            for query, count in zip(new_offers, offerable.values(), strict=True)
        ]
        for query in (
            incomplete,
            {**WAITING, "$or": mostly_fitting},
            {**WAITING, "$or": new_offers},
        ):
            if entry := await self._first({**query, "eventId": event_id}, BY_NUMBER):
                return entry
        return None

    async def declined_by_all(self, type_id: str) -> int:
        """Return the value that `TicketType.declined` should have."""
        entry = await self._first({**WAITING, "typeId": type_id}, [("declined", ASCENDING)])
        return entry.declined if entry else 0

    async def set_declined(self, type_id: str, declined: int) -> None:
        """Store `TicketType.declined`."""
        await self._update_type(type_id, {"declined": declined})

    async def set_copied(self, type_id: str, number: int, *, awaits_more: bool) -> None:
        """Store `TicketType.copied_up_to` and `TicketType.awaits_waiting_lists`."""
        await self._update_type(type_id, {"copiedUpTo": number, "awaitsWaitingLists": awaits_more})

    async def _update_type(self, type_id: str, fields: Document) -> None:
        # The fields affect the type's availability, which the catalog's job then publishes.
        change = {"$set": {**fields, "repriceAt": ticket_types.IMMEDIATELY}}
        await self._types.update_one({"_id": type_id}, change, session=mongo.session())

    async def list_to_copy(self, ticket_type: TicketType, limit: int) -> Sequence[Entry]:
        """Return the next waiting entries of an event's other ticket types, in order of joining."""
        query = {
            **WAITING,
            "eventId": ticket_type.event_id,
            "number": {"$gt": ticket_type.copied_up_to},
            "typeId": {"$ne": ticket_type.id},
        }
        return await self._page(query, BY_NUMBER, Window(limit, 0))

    async def list_waiting_copies(self, type_id: str, limit: int) -> Sequence[Entry]:
        """Return waiting entries that were copied to a ticket type."""
        query = {**WAITING, "typeId": type_id, "isCopy": True}
        return await self._page(query, BY_NUMBER, Window(limit, 0))

    async def has_active_twin(self, entry: Entry) -> bool:
        """Return whether an entry's place is also active on the list of another ticket type."""
        place = {"userId": entry.user_id, "eventId": entry.event_id, "number": entry.number}
        return await self._first({**IS_ACTIVE, **place, "_id": {"$ne": entry.id}}) is not None

    async def list_waiting_twins(self, user_id: str, order_id: str) -> Sequence[Entry]:
        """Return the waiting entries that share their place with an offer that an order took."""
        window = Window(MAX_TYPES, 0)
        bought = await self._page({"userId": user_id, "orderId": order_id}, BY_NUMBER, window)
        if not bought:
            return []
        places = {
            "eventId": bought[0].event_id,
            "number": {"$in": [item.number for item in bought]},
        }
        return await self._page({**WAITING, "userId": user_id, **places}, BY_NUMBER, window)

    async def _first(
        self, query: Document, sort: Sequence[tuple[str, int]] | None = None
    ) -> Entry | None:
        row = await self._rows.find_one(query, sort=sort, session=mongo.session())
        return None if row is None else from_document(row, Entry)

    async def insert(self, entry: Entry) -> None:
        """Store a new entry."""
        await self._rows.insert_one(_document(entry), session=mongo.session())

    async def save(self, entry: Entry) -> None:
        """Store an entry that was read in the same transaction."""
        update = merge_update(entry, _document(entry))
        await self._rows.update_one({"_id": entry.id}, update, session=mongo.session())

    async def mark_bought(
        self, user_id: str, type_ids: Collection[str], order_id: str, now: datetime
    ) -> None:
        """End a user's offered entries for these ticket types, in the caller's transaction."""
        query = {**OFFERED, "userId": user_id, "typeId": {"$in": list(type_ids)}}
        change = {
            "$set": {"state": "bought", "isActive": False, "orderId": order_id, "endedAt": now},
            "$inc": {"version": 1},
        }
        await self._rows.update_many(query, change, session=mongo.session())

    async def requeue_bought(self, user_id: str, order_id: str) -> Sequence[Entry]:
        """Requeue and return the entries whose offers an order took, if the user has no new one."""
        query = {"userId": user_id, "orderId": order_id}
        requeued = [
            entry.after_failed_checkout()
            for entry in await self._page(query, BY_NUMBER, Window(MAX_TYPES, 0))
            if entry.failed_checkouts < MAX_FAILED_CHECKOUTS
            and not await self.find_active(user_id, entry.type_id)
        ]
        for entry in requeued:
            await self.save(entry)
            mongo.after_commit(self.poller.wake)
        return requeued

    async def position(self, entry: Entry) -> int:
        """Return a waiting entry's place among those of its ticket type, starting at 1."""
        ahead = {**WAITING, "typeId": entry.type_id, "number": {"$lt": entry.number}}
        return await self._rows.count_documents(ahead) + 1

    async def list_by_user(
        self, user_id: str, event_id: str | None, window: Window
    ) -> Sequence[Entry]:
        """Return a page of a user's entries: the active ones, and then the newest first."""
        query = {**_of_user(user_id), **({"eventId": event_id} if event_id else {})}
        sort = [(name, DESCENDING) for name in ("isActive", "joinedAt", "_id")]
        return await self._page(query, sort, window)

    async def list_active(self, event_id: str, window: Window) -> Sequence[Entry]:
        """Return a page of an event's active entries, in order of joining."""
        return await self._page({**IS_ACTIVE, "eventId": event_id}, BY_NUMBER, window)

    async def list_by_type(
        self, type_id: str, states: Collection[EntryState], limit: int
    ) -> Sequence[Entry]:
        """Return active entries of a ticket type that have one of these states."""
        query = {**IS_ACTIVE, "typeId": type_id, "state": {"$in": list(states)}}
        return await self._page(query, [("state", ASCENDING), *BY_NUMBER], Window(limit, 0))

    async def list_expired_offers(self, now: datetime, limit: int) -> Sequence[Entry]:
        """Return the offered entries whose time is up, oldest first."""
        query = {**OFFERED, "offerExpiresAt": {"$lte": now}}
        return await self._page(query, [("offerExpiresAt", ASCENDING)], Window(limit, 0))

    async def _page(
        self, query: Document, sort: Sequence[tuple[str, int]], window: Window
    ) -> Sequence[Entry]:
        rows = self._rows.find(query, session=mongo.session()).sort(sort).skip(window.offset)
        return [from_document(row, Entry) async for row in rows.limit(window.limit)]

    async def totals(self, event_id: str) -> Sequence[EntryTotal]:
        """Return the totals of an event's waiting and offered entries, by ticket type."""
        sums = {"entries": {"$sum": 1}, "tickets": {"$sum": "$quantity"}}
        stages: list[Document] = [
            {"$match": {**IS_ACTIVE, "eventId": event_id}},
            {"$group": {"_id": {"typeId": "$typeId", "state": "$state"}, **sums}},
        ]
        return [
            EntryTotal(row["_id"]["typeId"], row["_id"]["state"], row["entries"], row["tickets"])
            async for row in await self._rows.aggregate(stages, session=mongo.session())
        ]

    async def types_with_active_entries(self) -> Sequence[TicketType]:
        """Return the ticket types that have active entries, including withdrawn types."""
        return await _load_types(self._types, await self._rows.distinct("typeId", IS_ACTIVE))

    async def types_to_copy_to(
        self, event_ids: Collection[str], now: datetime
    ) -> Sequence[TicketType]:
        """Return the types that await waiting lists, and these events' types with a later sale."""
        upcoming = {"eventId": {"$in": list(event_ids)}, "saleStart": {"$gt": now}}
        rows = self._types.find({"$or": [{"awaitsWaitingLists": True}, upcoming]})
        return [from_document(row, TicketType) async for row in rows]

    async def iter_by_user(self, user_id: str) -> AsyncIterator[Entry]:
        """Yield a user's entries, oldest first."""
        async for row in self._rows.find(_of_user(user_id)).sort(["joinedAt", "_id"]):
            yield from_document(row, Entry)

    async def delete_ended(self, user_id: str) -> int:
        """Delete a user's ended entries within the write budget, and return their number."""
        return await mongo.delete_within_budget(
            self._rows, {**_of_user(user_id), "isActive": False}
        )


def _of_user(user_id: str) -> Document:
    """Return a filter for the entries of an account, a mailbox or a guest buyer's link."""
    return {"guestId" if user_id.startswith(recipient_id("entry_")) else "userId": user_id}


class MongoListings:
    """Queries on the allotments of tickets that are listed for resale."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[allotments.COLLECTION]
        self._orders = database[orders.COLLECTION]
        self._types = database[ticket_types.COLLECTION]

    async def types_with_listings(self) -> Sequence[TicketType]:
        """Return the ticket types that have listings, including withdrawn types."""
        type_ids = await self._rows.distinct("typeId", allotments.LISTINGS)
        return await _load_types(self._types, type_ids)

    async def list_resold(self, limit: int) -> Sequence[Allotment]:
        """Return listings whose next buyer has paid."""
        return await self._find({"isResold": True}, limit)

    async def entered_ids(self, limit: int) -> Sequence[str]:
        """Return the IDs of the listings whose tickets have a recorded entry."""
        entered = {"tickets.status": "CANCELLED", "tickets.door.presence": {"$exists": True}}
        stages: list[Document] = [
            {"$match": {**orders.HAS_LISTED_TICKET, **entered}},
            {"$unwind": "$tickets"},
            {"$match": {**orders.HAS_LISTED_TICKET, **entered}},
            {"$limit": limit},
        ]
        return [row["tickets"]["allotmentId"] async for row in await self._orders.aggregate(stages)]

    async def list_unordered(
        self, type_id: str, limit: int, *, above: int | None = None
    ) -> Sequence[Allotment]:
        """Return listings of a ticket type that no buyer has ordered. They can be in an offer.

        `above` selects only the listings with a higher face value.
        """
        query = {**allotments.LISTINGS, "typeId": type_id, "remaining": 1}
        if above is not None:
            query["faceValue"] = {"$gt": above}
        return await self._find(query, limit)

    async def count_in_unpaid_orders(self, event_id: str) -> Counter[str]:
        """Count an event's listed tickets that a buyer is paying for, by ticket type ID."""
        unpaid = {**allotments.LISTINGS, "eventId": event_id, "remaining": 0, "isResold": None}
        stages: list[Document] = [{"$match": unpaid}, {"$sortByCount": "$typeId"}]
        rows = await self._rows.aggregate(stages, session=mongo.session())
        return Counter({row["_id"]: row["count"] async for row in rows})

    async def _find(self, query: Document, limit: int) -> Sequence[Allotment]:
        return [from_document(row, Allotment) async for row in self._rows.find(query).limit(limit)]


async def _load_types(rows: mongo.Collection, type_ids: Sequence[str]) -> Sequence[TicketType]:
    if not type_ids:
        return []
    return [from_document(row, TicketType) async for row in rows.find({"_id": {"$in": type_ids}})]


def _document(entry: Entry) -> Document:
    return {**to_document(entry), "isActive": entry.state in ACTIVE}
