"""Counts of what a search could be narrowed down by.

Each is counted over what the search finds without its own choice of that name, so that the count
beside another tag or city is what choosing it instead would find.
"""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any, Final

from services.events.domain.search import facets
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import PRICE_BANDS, Count, DateRange, Facets
from services.events.storage.search import filters, price_bins
from services.events.storage.search.pages import Search
from services.kit.storage.mongo import Collection, Document

MAX_COUNTED: Final = 20_000
MAX_VALUES_SHOWN: Final = 40
TOTAL: Final = "total"
FIELDS: Final = dict.fromkeys(
    ("tags", "cityKey", "location.city", "prices.price", "leastPrice", "date"), 1
)
MOST_FREQUENT: Final[list[Document]] = [
    {"$sort": {"count": -1, "_id": 1}},
    {"$limit": MAX_VALUES_SHOWN},
]


class FacetCounter:
    """Counts one search's facets."""

    def __init__(
        self,
        rows: Collection,
        search: Search,
        criteria: Criteria,
        now: datetime,
        zone: str | None = None,
    ) -> None:
        self._rows = rows
        self._search = search
        self._criteria = criteria
        self._now = now
        self._date_ranges = facets.date_ranges(now.astimezone(UTC).replace(tzinfo=None), zone)

    async def count(self, names: Sequence[str]) -> Facets:
        """Return the total and the facets of these names."""
        groups: defaultdict[str, list[str]] = defaultdict(list)
        for name in (TOTAL, *names):
            groups[name if name in self._chosen() else ""].append(name)
        found: dict[str, list[Document]] = {}
        for one in await asyncio.gather(*(self._group(*group) for group in groups.items())):
            found |= one
        total = found[TOTAL][0]["count"] if found[TOTAL] else 0
        counts = {name: self._counts(name, found[name]) for name in names}
        return Facets(min(total, MAX_COUNTED), total <= MAX_COUNTED, counts)

    def _chosen(self) -> set[str]:
        """Return the names that the search itself makes a choice of."""
        criteria = self._criteria
        chosen = {
            "tags": bool(criteria.tags) and criteria.other != "feed",
            "cities": bool(criteria.cities),
            "price": criteria.price is not None,
            "date": any(
                one is not None for one in (criteria.start, criteria.end, criteria.stretch)
            ),
        }
        return {name for name, made in chosen.items() if made}

    async def _group(self, without: str, names: Sequence[str]) -> dict[str, list[Document]]:
        """Return what stages find per name, over the search without one of its choices."""
        query = await self._search.query(but=without)
        bands = {
            facets.band_text(band): _within(*price_bins.dollar_range(band, self._criteria.currency))
            for band in PRICE_BANDS
        }
        stages: dict[str, list[Document]] = {
            TOTAL: [{"$count": "count"}],
            "tags": [{"$unwind": "$tags"}, {"$group": _counted("$tags")}, *MOST_FREQUENT],
            "cities": [{"$match": {"cityKey": {"$gt": ""}}}, *_spellings(), *MOST_FREQUENT],
            "price": [_sums(bands)],
            "date": [_sums({span.name: _during(span) for span in self._date_ranges})],
        }
        wanted = {"$facet": {name: stages[name] for name in names}}
        cursor = await self._rows.aggregate([*self._soonest(query), {"$project": FIELDS}, wanted])
        return dict((await cursor.to_list())[0])

    def _soonest(self, query: Document) -> list[Document]:
        """Return stages that read what a query finds: what is to come before what is past."""
        coming, past = (
            filters.every([query, span])
            for span in ({"date": {"$gte": self._now}}, {"$nor": [{"date": {"$gte": self._now}}]})
        )
        most = {"$limit": MAX_COUNTED + 1}
        others = {"coll": self._rows.name, "pipeline": [{"$match": past}, most]}
        return [{"$match": coming}, most, {"$unionWith": others}, most]

    def _counts(self, name: str, found: Sequence[Document]) -> list[Count]:
        if name in {"tags", "cities"}:
            return [Count(row.get("name") or row["_id"], row["count"]) for row in found]
        sums = found[0] if found else {}
        if name == "price":
            texts = [facets.band_text(band) for band in PRICE_BANDS]
            return [Count(text, sums.get(_key(text), 0)) for text in texts]
        return [Count(span.name, sums.get(span.name, 0), span) for span in self._date_ranges]


def _counted(key: Any) -> Document:
    return {"_id": key, "count": {"$sum": 1}}


def _spellings() -> list[Document]:
    """Return stages that count cities, each under its most frequent spelling.

    Of equally frequent ones one that is neither all capitals nor all small letters is taken.
    """
    spelling = {"key": "$cityKey", "name": "$location.city"}
    name = "$_id.name"
    shouted = {"$or": [{"$eq": [name, {way: name}]} for way in ("$toUpper", "$toLower")]}
    return [
        {"$group": _counted(spelling)},
        {"$set": {"shouted": shouted}},
        {"$sort": {"count": -1, "shouted": 1, "_id.name": 1}},
        {"$group": {"_id": "$_id.key", "count": {"$sum": "$count"}, "name": {"$first": name}}},
    ]


def _sums(tests: dict[str, Any]) -> Document:
    counts = {_key(name): {"$sum": {"$cond": [test, 1, 0]}} for name, test in tests.items()}
    return {"$group": {"_id": None, **counts}}


def _key(name: str) -> str:
    """Return a name as a field's name, in which a dot would mean a path."""
    return name.replace(".", "_")


def _within(least: float, most: float) -> Any:
    """Tell whether the price parameter of two bounds would find an event."""
    if least == 0:
        return {"$lte": ["$leastPrice", most]}
    inside: list[Any] = [{"$gte": ["$$one.price", least]}, {"$lte": ["$$one.price", most]}]
    tests = {"$map": {"input": "$prices", "as": "one", "in": {"$and": inside}}}
    return {"$anyElementTrue": [tests]}


def _during(span: DateRange) -> Any:
    tests: list[Any] = [{"$gt": ["$date", None]}]
    if span.start is not None:
        tests.append({"$gte": ["$date", span.start.replace(tzinfo=UTC)]})
    if span.end is not None:
        tests.append({"$lte": ["$date", span.end.replace(tzinfo=UTC)]})
    return {"$and": tests}
