"""The MongoDB repository of events, including search."""

from collections.abc import Callable, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial
from typing import Any

import pymongo
from msgspec.structs import replace
from pymongo import ASCENDING, DESCENDING, IndexModel, ReturnDocument, UpdateOne

from services.events.application.models import KeyedRequest, SitemapEvent, TicketType
from services.events.domain.event import Event, Status
from services.events.domain.offers import Availability
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import Facets
from services.events.domain.visibility import Visibility
from services.events.storage import documents
from services.events.storage.search import filters, places, price_bins, term_index, term_pairs
from services.events.storage.search.buckets import PAIRS_INDEX, TERMS_INDEX
from services.events.storage.search.executor import Search
from services.events.storage.search.facets import FacetCounter
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.events.storage.search.maintenance import IndexMaintenance
from services.events.storage.search.places import Places
from services.events.storage.search.sort_keys import EARLIEST
from services.events.storage.search.term_index import TermIndex
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc, utc_now
from services.kit.runtime.poller import MAX_SECONDS, Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.replica import MongoReplica

COLLECTION = "events"
# Local copies of user data, updated from broker messages.
PROFILES = "profiles"
PRIVACY_SETTINGS = "privacy_settings"
SEARCH_SECONDS = 3.0
# The results wait for their counts, but are also returned without them.
COUNT_SECONDS = 1.0
# Number of search results sampled to find their most common time zone.
ZONE_SAMPLE_SIZE = 100
HAS_TIME_ZONE: Document = {"timeZone": {"$gt": ""}}


INDEXES: Indexes = {
    COLLECTION: [
        IndexModel(["status", "date", "_id"]),
        # This index serves `StartAndEnd`. The partial filter hides it from other searches' plans.
        IndexModel(
            ["status", "date", "endsAt", "_id"],
            partialFilterExpression={"endsAt": {"$gt": EARLIEST}},
        ),
        IndexModel(["status", "createdAt", "_id"]),
        IndexModel(["status", "popularity", "_id", "date"]),
        IndexModel(["status", "titleKey", "_id"]),
        IndexModel(["status", "leastPrice", "_id"]),
        IndexModel(["organizations", "status", "date", "_id"]),
        IndexModel(["tags", "status", "date", "_id"]),
        IndexModel(["cityKey", "status", "date", "_id"]),
        IndexModel(["terms", "date", "_id"], name=TERMS_INDEX),
        IndexModel([term_pairs.FIELD, "date", "_id"], name=PAIRS_INDEX),
        IndexModel(["creatorId", "creatorName"]),
        IndexModel("slugCode", unique=True, partialFilterExpression={"slugCode": {"$gt": ""}}),
        IndexModel("inviters.userId", sparse=True),
        IndexModel(["invitedIds", "createdAt"]),
        # This index serves narrow price ranges, for which `priceBins` matches too many events.
        IndexModel("prices.price"),
        IndexModel(["priceBins", "status", "date", "_id"]),
        IndexModel("prices.id"),
        IndexModel("lineup.artistId", sparse=True),
        IndexModel(["placeId", "status", "date", "_id"]),
        IndexModel("pendingCancellation.dueAt", sparse=True),
        IndexModel("publication.dueAt", sparse=True),
        IndexModel("publication.scheduledBy", sparse=True),
        IndexModel(
            ["occurrence.seriesId", "endsAt"],
            partialFilterExpression={"occurrence.seriesId": {"$gt": ""}},
        ),
        IndexModel("request.key", unique=True, sparse=True),
    ],
    **term_index.INDEXES,
    **places.INDEXES,
}
# Release 0.2.0 creates these indexes. It also works without them, because it hints at neither.
OBSOLETE_INDEXES = ("creatorId_1_status_1", "collaboratorIds_1")


class MongoEvents:
    """Stores and searches events, and keeps the search collections in sync with them."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._get = mongo.SharedRead(self._get_each)
        self._ticket_types = MongoReplica(database, "ticket_types", TicketType)
        self._term_index = TermIndex(database, self._rows)
        self._places = Places(database, self._rows)
        self.index_maintenance = IndexMaintenance(
            database, self._rows, self._term_index, self._places
        )
        self.completion_poller = Poller(self._next_completion)
        self.jobs = {
            "search maintenance": self.index_maintenance.run,
            "search_words change stream": self._term_index.lookups.changes.run,
        }

    async def get(self, event_id: str) -> Event | None:
        """Return an event, or None if it does not exist."""
        row = await self._get(event_id) if mongo.may_be_id(event_id) else None
        return None if row is None else documents.event(row)

    async def _get_each(self, event_ids: Sequence[str]) -> list[Document | None]:
        # MongoDB skips query planning for a single `_id`, but not for `$in`.
        query = {"_id": event_ids[0] if len(event_ids) == 1 else {"$in": list(event_ids)}}
        cursor = self._rows.find(query, EVENT_PROJECTION, session=mongo.session())
        rows = {row["_id"]: row for row in await cursor.to_list()}
        return [rows.get(event_id) for event_id in event_ids]

    async def get_many(self, event_ids: Sequence[str]) -> Mapping[str, Event]:
        """Return events by ID, omitting unknown IDs."""
        if not event_ids:
            return {}
        query = {"_id": {"$in": list(event_ids)}}
        rows = self._rows.find(query, EVENT_PROJECTION, session=mongo.session()).limit(
            len(event_ids)
        )
        return {row["_id"]: documents.event(row) async for row in rows}

    async def by_slug_code(self, code: str) -> Event | None:
        """Return the event whose slug ends with a code, or None if there is none."""
        row = await self._rows.find_one({"slugCode": code}, EVENT_PROJECTION)
        return None if row is None else documents.event(row)

    async def by_request_key(self, key: str) -> tuple[Event, str] | None:
        """Return the event created with an idempotency key, and the hash of that request."""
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
        self._wake_completion(event)

    async def save(self, event: Event) -> None:
        """Update a stored event, leaving its prices and popularity unchanged."""
        changed = {**documents.document(event), "changedAt": utc_now()}
        if event.status is Status.DRAFT:
            # A change stream reports only changed fields. This one identifies the edit of a draft.
            changed["draftVersion"] = event.version
        await self.index_maintenance.index([changed])
        update = merge_update(event, changed)
        await self._rows.update_one({"_id": event.id}, update, session=mongo.session())
        self._wake_completion(event)

    def _wake_completion(self, event: Event) -> None:
        if event.status is Status.PUBLISHED and (completes_at := event.end_date or event.date):
            mongo.after_commit(partial(self.completion_poller.wake, utc(completes_at)))

    async def remove(self, event_id: str) -> None:
        """Delete an event."""
        await self._rows.delete_one({"_id": event_id}, session=mongo.session())

    async def set_creator_name(self, creator_id: str, name: str | None) -> None:
        """Store a creator's name on as many of their events as the write budget allows."""
        outdated = {"creatorId": creator_id, "creatorName": {"$ne": name}}
        await self.rename(outdated, lambda event: replace(event, creator_name=name))

    async def rename(self, outdated: Document, change: Callable[[Event], Event]) -> None:
        """Change the names of people in events and in the search index, within the write budget."""
        batch = await mongo.within_budget(self._rows, outdated, write_budget.LARGE_ROW)
        cursor = self._rows.find(batch, EVENT_PROJECTION, session=mongo.session())
        events = [documents.event(row) async for row in cursor]
        if not events:
            return
        renamed = [documents.document(change(event)) for event in events]
        await self.index_maintenance.index(renamed)
        updates = [
            UpdateOne({"_id": event.id}, merge_update(event, row))
            for event, row in zip(events, renamed, strict=True)
        ]
        await self._rows.bulk_write(updates, session=mongo.session())
        old_names = {
            name
            for event in events
            for name in set(documents.people(event)).difference(documents.people(change(event)))
        }
        for old_name in old_names:
            await self._term_index.remove_unused_names(documents.name_words(old_name))

    async def list_published(self, limit: int, visibility: Visibility) -> Page[Event]:
        """Return published events that are listed, newest first."""
        query = {"status": "PUBLISHED", **filters.LISTED, **filters.not_hidden(visibility)}
        rows = self._rows.find(query, EVENT_PROJECTION).sort("createdAt", DESCENDING)
        fetched = await rows.limit(limit + 1).to_list()
        return page_from_lookahead([documents.event(row) for row in fetched], Window(limit, 0))

    async def search(
        self, criteria: Criteria, window: Window, now: datetime, position: bytes | None = None
    ) -> Page[Event]:
        """Return a page of search results, continuing from the previous page's `position`."""
        with pymongo.timeout(SEARCH_SECONDS):
            return await self._search(criteria, now).page(window, position)

    async def facets(
        self, criteria: Criteria, names: Sequence[str], now: datetime, zone: str | None = None
    ) -> Facets:
        """Return the total and the facet counts of a search.

        The date facet uses the days of time zone `zone`, or of UTC if `zone` is None.
        """
        with pymongo.timeout(COUNT_SECONDS):
            search = self._search(criteria, now)
            return await FacetCounter(self._rows, search, criteria, now, zone).count(names)

    async def most_common_zone(self, criteria: Criteria, now: datetime) -> str | None:
        """Return the most common time zone in a sample of the search results."""
        with pymongo.timeout(SEARCH_SECONDS):
            count: Document = {"$group": {"_id": "$timeZone", "count": {"$sum": 1}}}
            most_frequent: list[Document] = [{"$sort": {"count": -1, "_id": 1}}, {"$limit": 1}]
            stages: list[Document] = [
                *await self._search(criteria, now).sample_stages(ZONE_SAMPLE_SIZE),
                # Filtering before the limit would read every event if none has a time zone.
                {"$match": HAS_TIME_ZONE},
                count,
                *most_frequent,
            ]
            rows = await (await self._rows.aggregate(stages)).to_list()
            return str(rows[0]["_id"]) if rows else None

    async def cities(self, keys: Sequence[str], drafts_of: str | None) -> set[str]:
        """Return which of the normalized city names in `keys` have at least one event.

        Drafts and unlisted events count only if they belong to the organization `drafts_of`.
        """
        own = [{"organizations": drafts_of}] if drafts_of else []
        query = {"cityKey": {"$in": list(keys)}, "$or": [filters.PUBLIC, *own]}
        with pymongo.timeout(SEARCH_SECONDS):
            return set(await self._rows.distinct("cityKey", query))

    async def has_results(self, criteria: Criteria, now: datetime) -> bool:
        """Return whether a search has at least one result."""
        with pymongo.timeout(SEARCH_SECONDS):
            return await self._search(criteria, now).has_results()

    def _search(self, criteria: Criteria, now: datetime) -> Search:
        return Search(self._rows, self._term_index, self._places, criteria, now)

    async def for_sitemap(
        self, visibility: Visibility, now: datetime, limit: int
    ) -> Sequence[SitemapEvent]:
        """Return the listed, visible events that are upcoming or ongoing, earliest first."""
        query = filters.published(now) | filters.LISTED | filters.not_hidden(visibility)
        rows = self._rows.find(query, ["creatorId", "creatorName", "title", "slugCode"])
        rows = rows.hint(["status", "date", "_id"]).sort(["date", "_id"])
        rows = rows.limit(limit).batch_size(limit)
        with pymongo.timeout(SEARCH_SECONDS):
            return [from_document(row, SitemapEvent) async for row in rows]

    async def due_for_completion(self, now: datetime, limit: int) -> Sequence[str]:
        """Return the IDs of published events that are due for completion, oldest first."""
        query = filters.due_for_completion(now)
        rows = self._rows.find(query, {"_id": 1}).sort("date", ASCENDING).limit(limit)
        return [row["_id"] async for row in rows]

    async def due_for_cancellation(self, now: datetime, limit: int | None) -> Sequence[str]:
        """Return the IDs of the events whose delayed cancellation is due."""
        rows = self._rows.find({"pendingCancellation.dueAt": {"$lte": now}}, {"_id": 1})
        return [row["_id"] async for row in rows.limit(limit or 0)]

    async def _next_completion(self) -> datetime | None:
        """Return when the next published event completes, if that is before the next poll."""
        query = filters.due_for_completion(utc_now() + timedelta(seconds=MAX_SECONDS))
        earliest = {"_id": None, "at": {"$min": filters.COMPLETES_AT}}
        stages: list[Document] = [{"$match": query}, {"$group": earliest}]
        rows = await (await self._rows.aggregate(stages)).to_list()
        return rows[0]["at"] if rows else None

    async def change_status(self, event_id: str, old: Status, new: Status) -> Event | None:
        """Change an event's status from `old` to `new`. Return the event, or None if no match."""
        row = await self._rows.find_one_and_update(
            {"_id": event_id, "status": old.value},
            {"$set": {"status": new.value, "changedAt": utc_now()}, "$inc": {"version": 1}},
            EVENT_PROJECTION,
            return_document=ReturnDocument.AFTER,
            session=mongo.session(),
        )
        return None if row is None else documents.event(row)

    async def set_price(self, ticket_type_id: str, ticket_type: TicketType, version: int) -> None:
        """Store a ticket type's price, unless the type was deleted or has a newer version."""
        stored = await self._ticket_types.put(ticket_type_id, ticket_type, version)
        if stored is None:
            return
        query = (
            {"prices.id": ticket_type_id} if stored.event_id is None else {"_id": stored.event_id}
        )
        others = _prices_without(ticket_type_id)
        availability = stored.availability or Availability.ON_SALE
        entry: Document = {
            "id": ticket_type_id,
            "amount": stored.price,
            "currency": stored.currency or "USD",
            "availability": availability.value,
        }
        if availability is not Availability.ON_SALE:
            entry["price"] = price_bins.UNAVAILABLE
        if stored.is_hidden:
            # An entry without an amount is no offer, but keeps the event from counting as free.
            entry = {"id": ticket_type_id, "price": price_bins.UNAVAILABLE}
        prices = {"$concatArrays": [others, [price_bins.with_dollar_price(entry)]]}
        await self._rows.update_one(query, price_bins.update(prices), session=mongo.session())

    async def drop_price(self, ticket_type_id: str) -> None:
        """Remove a deleted ticket type's price. An event without ticket types counts as free."""
        await self._ticket_types.delete(ticket_type_id)
        await self._rows.update_one(
            {"prices.id": ticket_type_id},
            price_bins.update(_prices_without(ticket_type_id)),
            session=mongo.session(),
        )

    async def popularities(self, event_ids: Sequence[str]) -> Mapping[str, float]:
        """Return popularity scores by event ID, omitting unknown IDs."""
        query = {"_id": {"$in": list(event_ids)}}
        rows = self._rows.find(query, {"popularity": 1}, session=mongo.session())
        return {row["_id"]: float(row["popularity"]) async for row in rows.limit(len(event_ids))}

    async def set_popularities(
        self, popularities: Mapping[str, float], *, mark_ordered: bool = False
    ) -> None:
        """Store popularity scores by event ID. `mark_ordered` also sets `Event.has_orders`."""
        ordered = {"hasOrders": True} if mark_ordered else {}
        updates = [
            UpdateOne({"_id": event_id}, {"$set": {"popularity": popularity, **ordered}})
            for event_id, popularity in popularities.items()
        ]
        if updates:
            await self._rows.bulk_write(updates, session=mongo.session())


def _prices_without(ticket_type_id: str) -> Any:
    differs = {"$ne": ["$$entry.id", ticket_type_id]}
    return {"$filter": {"input": "$prices", "as": "entry", "cond": differs}}
