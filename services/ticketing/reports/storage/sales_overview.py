"""MongoDB aggregations of the sales across the events of one organizer."""

from collections.abc import Sequence
from datetime import date

import msgspec
from pymongo import DESCENDING

from services.kit.storage.mongo import Document, Mongo
from services.ticketing.core.storage import events, ticket_types
from services.ticketing.reports.domain import by_source
from services.ticketing.reports.domain.results import DailySales, EventSales, SourceSales
from services.ticketing.reports.domain.totals import SEPARATOR, Kind
from services.ticketing.reports.storage.summaries import MongoSummaries

MAX_EVENTS = 5_000


class MongoSalesOverview:
    """Sums orders by day or by event, with the same rules as the sales report of one event."""

    def __init__(self, database: Mongo, summaries: MongoSummaries) -> None:
        self._events = database[events.COLLECTION]
        self._summaries = summaries
        self._ticket_types = database[ticket_types.COLLECTION]

    async def by_day(
        self, creator_id: str, first: date, last: date
    ) -> tuple[Sequence[DailySales], Sequence[SourceSales]]:
        """Return the sales of a creator's events per UTC day, oldest first, and per source."""
        event_ids = await self._event_ids({"creatorId": creator_id})
        keys = (str(first), f"{last}{SEPARATOR}\uffff")
        totals = await self._summaries.totals(event_ids, *by_source.KINDS, keys=keys)
        days = []
        for (kind, key), figures in totals.items():
            if kind != Kind.UTC_DAY:
                continue
            day, currency = key.split(SEPARATOR)
            days.append(
                DailySales(
                    date=day,
                    currency=currency,
                    orders=figures["orders"],
                    sold=figures["sold"],
                    revenue=figures["revenue"],
                )
            )
        return days, by_source.sales_by_source(totals)

    async def by_event(self, creator_id: str, event_ids: Sequence[str]) -> Sequence[EventSales]:
        """Return the sales of events, omitting events of others and events without ticket types."""
        own_ids = await self._event_ids({"creatorId": creator_id, "_id": {"$in": list(event_ids)}})
        totals = await self._summaries.totals(own_ids, Kind.EVENT)
        return [
            msgspec.convert({**row, **totals[Kind.EVENT, row["eventId"]]}, EventSales)
            for row in await self._capacities({"eventId": {"$in": own_ids}})
        ]

    async def _event_ids(self, event_query: Document) -> list[str]:
        rows = self._events.find(event_query, {"_id": 1}).sort("date", DESCENDING)
        return [row["_id"] async for row in rows.limit(MAX_EVENTS)]

    async def _capacities(self, type_query: Document) -> list[Document]:
        """Return each event's currency and how many tickets it can sell in total."""
        available = {"$cond": ["$isWithdrawn", 0, {"$max": ["$free", 0]}]}
        capacity = {"$sum": {"$add": ["$sold", "$held", {"$ifNull": ["$allotted", 0]}, available]}}
        stages: list[Document] = [
            {"$match": type_query},
            # A withdrawn ticket type can have a currency that the event no longer uses.
            {"$sort": {"isWithdrawn": 1}},
            {
                "$group": {
                    "_id": "$eventId",
                    "currency": {"$first": "$currency"},
                    "capacity": capacity,
                    "eventCapacity": {"$max": "$eventCapacity"},
                }
            },
            {"$set": {"eventId": "$_id", "capacity": {"$min": ["$capacity", "$eventCapacity"]}}},
            {"$sort": {"_id": 1}},
        ]
        return await (await self._ticket_types.aggregate(stages)).to_list()
