"""Searches an event's orders and attendees by name, order number or ID (ADR 117)."""

import re
from collections.abc import AsyncIterator, Sequence
from datetime import datetime
from typing import NamedTuple

from bson import Regex

from services.contracts.folding import search_words
from services.kit.http.paging import Window
from services.kit.storage import mongo
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.domain import order_numbers
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.ticket_codes import ticket_id_in
from services.ticketing.core.storage import orders
from services.ticketing.core.storage.order_changes import STORED_VERSION
from services.ticketing.reports.domain import names
from services.ticketing.reports.domain.results import Attendee
from services.ticketing.reports.domain.totals import is_attendee
from services.ticketing.reports.storage.summaries import BY_TERM, HAS_TERMS, MongoSummaries

# Minimum length of a search by ID. A shorter query, such as "ada", would match hex IDs by chance.
MIN_ID_PART = 8
# No index finds a part of an ID, so only a query of this form compares the IDs of the event.
ID_PART = re.compile(r"([a-z]*_)?[0-9a-f-]*")


class Match(NamedTuple):
    """An order, or the ticket at a position in it. Matches sort in purchase order."""

    created_at: datetime
    order_id: str
    position: int


class _Search(NamedTuple):
    """One search. `order_filter` selects the orders that it covers."""

    event_id: str
    order_filter: Document
    query: str
    finds_orders: bool

    @property
    def id_part(self) -> str | None:
        text = ticket_id_in(self.query) or self.query.strip().lower()
        return text if len(text) >= MIN_ID_PART and ID_PART.fullmatch(text) else None


def with_name(words: Sequence[str]) -> Document:
    """Return a filter for the summaries with a name that contains all of these search words."""
    # PyMongo sends a compiled pattern with the flag `u`, for which MongoDB scans the whole index.
    prefix = max(words, key=len)[: names.TERM_LENGTH]
    return {
        **HAS_TERMS,
        "summary.search.terms": {"$in": [Regex(f"^{re.escape(prefix)}"), names.ANY_TERM]},
        "summary.search.names": {"$elemMatch": {"text": _containing(words)}},
    }


def _containing(words: Sequence[str]) -> Document:
    return {"$all": [re.compile(re.escape(word)) for word in words]}


class MongoSearch:
    """Searches the summaries in MongoDB, and compares only unsummarized orders in this process."""

    def __init__(self, database: Mongo, summaries: MongoSummaries) -> None:
        self._database = database
        self._rows = database[orders.COLLECTION]
        self._summaries = summaries

    async def attendees(
        self, event_id: str, query: str, window: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Return a page of tickets whose attendee or holder matches, and their total number."""
        search = _Search(event_id, {}, query, finds_orders=False)
        page, total = await self._database.snapshot(lambda: self._page(search, window))
        return [(order, order.tickets[position]) for order, position in page], total

    async def orders(
        self, event_id: str, order_filter: Document, query: str, window: Window
    ) -> tuple[Sequence[Order], int]:
        """Return a page of orders whose payer or attendee matches, and their total number."""
        search = _Search(event_id, order_filter, query, finds_orders=True)
        page, total = await self._database.snapshot(lambda: self._page(search, window))
        return [order for order, _ in page], total

    async def _page(self, search: _Search, window: Window) -> tuple[list[tuple[Order, int]], int]:
        compared: set[Match] = set()
        async for rows in self._batches_to_compare(search):
            compared.update(await self._compare(search, rows))
        end = window.offset + window.limit
        skipped_ids = list({match.order_id for match in compared})
        indexed, indexed_count = await self._search_index(search, skipped_ids, end)
        matches = sorted([*compared, *indexed], reverse=search.finds_orders)[window.offset : end]
        query = {"_id": {"$in": [match.order_id for match in matches]}}
        cursor = self._rows.find(query, session=mongo.session())
        by_id = {row["_id"]: from_document(row, Order) async for row in cursor}
        page = [(by_id[match.order_id], match.position) for match in matches]
        return page, len(compared) + indexed_count

    async def _batches_to_compare(self, search: _Search) -> AsyncIterator[list[Document]]:
        """Yield the orders that have no current summary, or may match by their number or an ID."""
        status = search.order_filter.get("status")
        async for rows in self._summaries.changed_batches([search.event_id]):
            yield [row for row in rows if status in {None, row["status"]} and "isCart" not in row]
        conditions: list[Document] = []
        if search.finds_orders:
            conditions.append(orders.UNPAID)
        if number := order_numbers.parse(search.query):
            conditions.append({"number": number})
        if ticket_id := ticket_id_in(search.query):
            conditions.append({"tickets.id": ticket_id})
        elif search.id_part:
            field = "_id" if search.finds_orders else "tickets.id"
            conditions.append({field: re.compile(re.escape(search.id_part))})
        for condition in conditions:
            query = {"$and": [{"eventId": search.event_id}, search.order_filter, condition]}
            cursor = self._rows.find(query, session=mongo.session())
            async with cursor.batch_size(orders.BATCH):
                while rows := await cursor.to_list(orders.BATCH):
                    yield rows

    async def _compare(self, search: _Search, rows: Sequence[Document]) -> list[Match]:
        batch = [from_document(row, Order) for row in rows]
        users = await self._summaries.users_of(batch)
        words = search_words(search.query)
        number = order_numbers.parse(search.query)
        id_part = search.id_part
        matches = []
        for order in batch:
            ids = {names.ORDER: order.id}
            ids |= {index: item.id for index, item in enumerate(order.tickets) if is_attendee(item)}
            positions = {
                position
                for position, item_id in ids.items()
                if order.number == number or (id_part and id_part in item_id)
            }
            for name, found in names.names_of(order, users).items():
                if words and all(word in name for word in words):
                    positions |= found
            matches += [
                Match(order.created_at, order.id, position)
                for position in positions
                if (position == names.ORDER) == search.finds_orders
            ]
        return matches

    async def _search_index(
        self, search: _Search, skipped_ids: list[str], limit: int
    ) -> tuple[list[Match], int]:
        """Return the first matches among the current summaries, and their total number."""
        words = search_words(search.query)
        if not words:
            return [], 0
        query = {
            **search.order_filter,
            **with_name(words),
            "eventId": search.event_id,
            "_id": {"$nin": skipped_ids},
            "$expr": {"$eq": ["$summary.version", STORED_VERSION]},
        }
        stages: list[Document] = [
            {"$match": query},
            {"$project": {"createdAt": 1, "name": "$summary.search.names"}},
            {"$unwind": "$name"},
            {"$match": {"name.text": _containing(words)}},
            {"$unwind": "$name.positions"},
            {"$match": {"name.positions": names.ORDER if search.finds_orders else {"$gte": 0}}},
            {"$group": {"_id": {"at": "$createdAt", "id": "$_id", "position": "$name.positions"}}},
        ]
        first: list[Document] = [
            {"$sort": {"_id": -1 if search.finds_orders else 1}},
            {"$limit": limit},
        ]
        matches = [Match(*row["_id"].values()) for row in await self._aggregate([*stages, *first])]
        if len(matches) < limit:
            return matches, len(matches)
        (counted,) = await self._aggregate([*stages, {"$count": "count"}])
        return matches, counted["count"]

    async def _aggregate(self, stages: Sequence[Document]) -> list[Document]:
        rows = await self._rows.aggregate(stages, hint=dict(BY_TERM), session=mongo.session())
        return await rows.to_list()
