"""The stored events: by id, by search, and as time changes them."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

import pymongo
from pymongo import ASCENDING, DESCENDING, IndexModel, ReturnDocument, UpdateOne

from services.events.application.ports import KeyedRequest, TicketType
from services.events.domain.event import Event, Status
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.storage import documents
from services.events.storage.search import filters, places, price_bins, term_index, term_pairs
from services.events.storage.search.buckets import PAIRS_INDEX, TERMS_INDEX
from services.events.storage.search.facets import FacetCounter
from services.events.storage.search.index_scan import DERIVED
from services.events.storage.search.maintenance import IndexMaintenance
from services.events.storage.search.pages import Search
from services.events.storage.search.places import Places
from services.events.storage.search.term_index import TermIndex
from services.kit.http.paging import Page, Window, cut
from services.kit.runtime.clock import utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.replica import MongoReplica

COLLECTION = "events"
# Copies of the profiles of all users; events need those of organizations.
PROFILES = "organizations"
SEARCH_SECONDS = 3.0
# So many events tell which time zone a search is about.
JUDGED_BY = 200
ZONED: Document = {"timeZone": {"$gt": ""}}


def _index(name: str, *keys: str) -> IndexModel:
    return IndexModel([(key, ASCENDING) for key in keys], name=name)


INDEXES: Indexes = {
    COLLECTION: [
        _index("dated", "status", "date", "_id"),
        _index("made", "status", "createdAt", "_id"),
        _index("voted", "status", "popularity", "_id", "date"),
        _index("titled", "status", "titleKey", "_id"),
        _index("priced", "status", "leastPrice", "_id"),
        _index("owned", "organizations", "status", "date", "_id"),
        _index("tagged", "tags", "status", "date", "_id"),
        _index("placed", "cityKey", "status", "date", "_id"),
        _index(TERMS_INDEX, "terms", "date", "_id"),
        _index(PAIRS_INDEX, term_pairs.FIELD, "date", "_id"),
        _index("creator", "creatorId", "status"),
        _index("collaborators", "collaboratorIds"),
        IndexModel(["invitedIds", "createdAt"]),
        # For a narrow range in a bin that is full of other prices.
        _index("prices", "prices.price"),
        _index("binned", "priceBins", "status", "date", "_id"),
        _index("ticket_types", "prices.id"),
        _index("at", "spot", "status", "date", "_id"),
        IndexModel("request.key", name="requested", unique=True, sparse=True),
    ],
    **term_index.INDEXES,
    **places.INDEXES,
}


class MongoEvents:
    """Events in one collection, and the words that they are found by in another."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._ticket_types = MongoReplica(database, "ticketTypes", TicketType)
        self._term_index = TermIndex(database, self._rows)
        self._places = Places(database, self._rows)
        self.index_maintenance = IndexMaintenance(
            database, self._rows, self._term_index, self._places
        )
        self.jobs = {
            "keeper": self.index_maintenance.run,
            "changes of words": self._term_index.lookups.changes.run,
        }

    async def get(self, event_id: str) -> Event | None:
        """Return an event, ``None`` where there is none."""
        row = await self._rows.find_one({"_id": event_id}, DERIVED, session=mongo.session())
        return None if row is None else documents.event(row)

    async def get_many(self, event_ids: Sequence[str]) -> Mapping[str, Event]:
        """Return the events that are still there, by id."""
        if not event_ids:
            return {}
        rows = self._rows.find({"_id": {"$in": list(event_ids)}}, DERIVED).limit(len(event_ids))
        return {row["_id"]: documents.event(row) async for row in rows}

    async def by_request_key(self, key: str) -> tuple[Event, str] | None:
        """Return the event that was created with a key, and that request's fingerprint."""
        row = await self._rows.find_one({"request.key": key}, session=mongo.session())
        return None if row is None else (documents.event(row), row["request"]["fingerprint"])

    async def insert(
        self, event: Event, popularity: float, request: KeyedRequest | None = None
    ) -> None:
        """Store a new event."""
        row = documents.new_document(event, popularity)
        if request is not None:
            row["request"] = {"key": request.key, "fingerprint": request.fingerprint}
        await self.index_maintenance.index([row])
        await mongo.insert(self._rows, [row])

    async def save(self, event: Event) -> None:
        """Store an event's new version; prices and popularity are not its own."""
        changed = {**documents.document(event), "changedAt": utc_now()}
        await self.index_maintenance.index([changed])
        await self._rows.update_one({"_id": event.id}, {"$set": changed}, session=mongo.session())

    async def remove(self, event_id: str) -> None:
        """Forget an event."""
        await self._rows.delete_one({"_id": event_id}, session=mongo.session())

    async def mark_ordered(self, event_id: str) -> None:
        """Record that an event has a confirmed order."""
        change = {"$set": {"hasOrders": True}}
        await self._rows.update_one({"_id": event_id}, change, session=mongo.session())

    async def newest(self, limit: int) -> Page[Event]:
        """Return published events, newest first."""
        rows = self._rows.find({"status": "PUBLISHED"}, DERIVED).sort("createdAt", DESCENDING)
        found = await rows.limit(limit + 1).to_list()
        return cut([documents.event(row) for row in found], Window(limit, 0))

    async def search(
        self, criteria: Criteria, asked: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]:
        """Return a page of a search; ``position`` is that of the page before."""
        with pymongo.timeout(SEARCH_SECONDS):
            return await self._search(criteria, now).page(asked, position)

    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None = None
    ) -> Facets:
        """Return how many events a search finds, and how many narrower ones would.

        Days are those of a time zone, ``None`` for UTC.
        """
        with pymongo.timeout(SEARCH_SECONDS):
            search = self._search(criteria, now)
            return await FacetCounter(self._rows, search, criteria, now, zone).count(names)

    async def usual_zone(self, criteria: Criteria, now: datetime) -> str | None:
        """Return the time zone of most of what a search finds, judged by a part of it."""
        with pymongo.timeout(SEARCH_SECONDS):
            query = filters.every([await self._search(criteria, now).query(), ZONED])
            count: Document = {"$group": {"_id": "$timeZone", "count": {"$sum": 1}}}
            most: list[Document] = [{"$sort": {"count": -1, "_id": 1}}, {"$limit": 1}]
            stages: list[Document] = [{"$match": query}, {"$limit": JUDGED_BY}, count, *most]
            found = await (await self._rows.aggregate(stages)).to_list()
            return str(found[0]["_id"]) if found else None

    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> set[str]:
        """Return which folded names are those of cities of public events, or somebody's drafts."""
        own = [{"organizations": drafts_of}] if drafts_of else []
        query = {"cityKey": {"$in": list(keys)}, "$or": [filters.NO_DRAFT, *own]}
        with pymongo.timeout(SEARCH_SECONDS):
            return set(await self._rows.distinct("cityKey", query))

    async def finds_any(self, criteria: Criteria, now: datetime) -> bool:
        """Tell whether a search finds anything."""
        with pymongo.timeout(SEARCH_SECONDS):
            return await self._search(criteria, now).finds_any()

    def _search(self, criteria: Criteria, now: datetime) -> Search:
        return Search(self._rows, self._term_index, self._places, criteria, now)

    async def past(self, now: datetime, limit: int) -> Sequence[str]:
        """Return ids of published events that are over, oldest first."""
        query = filters.due_for_completion(now)
        rows = self._rows.find(query, {"_id": 1}).sort("date", ASCENDING).limit(limit)
        return [row["_id"] async for row in rows]

    async def move(self, event_id: str, old: Status, new: Status) -> Event | None:
        """Change a status if it is still the old one, and return the event then."""
        row = await self._rows.find_one_and_update(
            {"_id": event_id, "status": old.value},
            {"$set": {"status": new.value, "changedAt": utc_now()}, "$inc": {"version": 1}},
            DERIVED,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else documents.event(row)

    async def set_price(self, ticket_type_id: str, ticket_type: TicketType, version: int) -> None:
        """Keep the price of a ticket type, unless a newer one is known or it was deleted."""
        found = await self._ticket_types.put(ticket_type_id, ticket_type, version)
        if found is None:
            return
        query = {"prices.id": ticket_type_id} if found.event_id is None else {"_id": found.event_id}
        others = _without(ticket_type_id)
        entry: Document = {"id": ticket_type_id, "price": price_bins.UNAVAILABLE}
        if found.is_available is not False:
            entry |= {"amount": found.price, "currency": found.currency or "USD"}
        prices = {"$concatArrays": [others, [price_bins.converted(entry)]]}
        await self._rows.update_one(query, price_bins.update(prices), session=mongo.session())

    async def drop_price(self, ticket_type_id: str) -> None:
        """Forget a ticket type for good; an event without any is free again."""
        await self._ticket_types.delete(ticket_type_id)
        await self._rows.update_one(
            {"prices.id": ticket_type_id},
            price_bins.update(_without(ticket_type_id)),
            session=mongo.session(),
        )

    async def popularities(self, event_ids: Sequence[str]) -> Mapping[str, float]:
        """Return the popularity of the events that are there, by id."""
        query = {"_id": {"$in": list(event_ids)}}
        rows = self._rows.find(query, {"popularity": 1}, session=mongo.session())
        return {row["_id"]: float(row["popularity"]) async for row in rows.limit(len(event_ids))}

    async def set_popularities(self, popularities: Mapping[str, float]) -> None:
        """Keep the popularity of events, by id."""
        updates = [
            UpdateOne({"_id": event_id}, {"$set": {"popularity": popularity}})
            for event_id, popularity in popularities.items()
        ]
        if updates:
            await self._rows.bulk_write(updates, session=mongo.session())


def _without(ticket_type_id: str) -> Any:
    differs = {"$ne": ["$$one.id", ticket_type_id]}
    return {"$filter": {"input": "$prices", "as": "one", "cond": differs}}
