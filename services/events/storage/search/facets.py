"""Counts search facets with MongoDB aggregations.

Each facet ignores the search's own filter on that facet. For example, the count for a city is the
number of results after switching to that city.
"""

from collections import defaultdict
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Any, Final

from services.events.domain.search import facets
from services.events.domain.search.criteria import Criteria
from services.events.domain.search.facets import PRICE_BANDS, Count, DateRange, Facets
from services.events.storage.search import price_bins
from services.events.storage.search.executor import Search
from services.kit.storage.mongo import Collection, Document

# Counting reads every counted event, so this limit keeps its cost independent of the catalogue.
MAX_COUNTED: Final = 1_000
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
    """Counts the facets of one search."""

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
        self._date_ranges = facets.date_ranges(now.astimezone(UTC).replace(tzinfo=None), zone)

    async def count(self, names: Sequence[str]) -> Facets:
        """Return the total number of results and the counts of the named facets."""
        groups: defaultdict[str, list[str]] = defaultdict(list, {"": []})
        for name in names:
            groups[name if name in self._active_filters() else ""].append(name)
        totals: dict[str, int] = {}
        counts: dict[str, list[Count]] = {}
        sampled: set[str] = set()
        # Concurrent aggregations would use more of MongoDB's time than the bulkhead measures.
        for without, group in groups.items():
            rows_by_facet = await self._aggregate(without, [TOTAL, *group])
            totals[without] = sum(row["count"] for row in rows_by_facet[TOTAL])
            counts |= {name: self._counts(name, rows_by_facet[name]) for name in group}
            if totals[without] > MAX_COUNTED:
                sampled.update(group)
        return Facets(
            total=min(totals[""], MAX_COUNTED),
            exact=totals[""] <= MAX_COUNTED,
            counts={name: counts[name] for name in names},
            sampled=[name for name in names if name in sampled],
        )

    def _active_filters(self) -> set[str]:
        """Return the names of the facets that the search filters on."""
        criteria = self._criteria
        active = {
            "tags": bool(criteria.tags) and criteria.other != "feed",
            "cities": bool(criteria.cities),
            "price": criteria.price is not None,
            "date": any(
                bound is not None for bound in (criteria.start, criteria.end, criteria.time_range)
            ),
        }
        return {name for name, is_active in active.items() if is_active}

    async def _aggregate(self, without: str, names: Sequence[str]) -> dict[str, list[Document]]:
        """Count the named facets over the search results in one aggregation.

        Args:
            without: the name of a search filter to ignore, such as "cities", or "" to apply all.
            names: the facets to count.
        """
        bands = {
            facets.band_text(band): _within(*price_bins.dollar_range(band, self._criteria.currency))
            for band in PRICE_BANDS
        }
        stages: dict[str, list[Document]] = {
            TOTAL: [{"$count": "count"}],
            "tags": [{"$unwind": "$tags"}, {"$group": _counted("$tags")}, *MOST_FREQUENT],
            "cities": [{"$match": {"cityKey": {"$gt": ""}}}, *_city_count_stages(), *MOST_FREQUENT],
            "price": [_sums(bands)],
            "date": [_sums({span.name: _during(span) for span in self._date_ranges})],
        }
        facet_stage = {"$facet": {name: stages[name] for name in names}}
        matches = await self._search.sample_stages(MAX_COUNTED + 1, exclude=without)
        cursor = await self._rows.aggregate([*matches, {"$project": FIELDS}, facet_stage])
        return dict((await cursor.to_list())[0])

    def _counts(self, name: str, rows: Sequence[Document]) -> list[Count]:
        if name in {"tags", "cities"}:
            return [Count(row.get("name") or row["_id"], row["count"]) for row in rows]
        sums = rows[0] if rows else {}
        if name == "price":
            texts = [facets.band_text(band) for band in PRICE_BANDS]
            return [Count(text, sums.get(_key(text), 0)) for text in texts]
        return [Count(span.name, sums.get(span.name, 0), span) for span in self._date_ranges]


def _counted(key: Any) -> Document:
    return {"_id": key, "count": {"$sum": 1}}


def _city_count_stages() -> list[Document]:
    """Return pipeline stages that count events per city, labeled by its most common spelling.

    Ties go to a mixed-case spelling.
    """
    spelling = {"key": "$cityKey", "name": "$location.city"}
    name = "$_id.name"
    is_single_case = {
        "$or": [{"$eq": [name, {operator: name}]} for operator in ("$toUpper", "$toLower")]
    }
    return [
        {"$group": _counted(spelling)},
        {"$set": {"isSingleCase": is_single_case}},
        {"$sort": {"count": -1, "isSingleCase": 1, "_id.name": 1}},
        {"$group": {"_id": "$_id.key", "count": {"$sum": "$count"}, "name": {"$first": name}}},
    ]


def _sums(tests: dict[str, Any]) -> Document:
    counts = {_key(name): {"$sum": {"$cond": [test, 1, 0]}} for name, test in tests.items()}
    return {"$group": {"_id": None, **counts}}


def _key(name: str) -> str:
    """Replace the dots in a field name, which MongoDB would read as a path."""
    return name.replace(".", "_")


def _within(minimum: float, maximum: float) -> Any:
    """Build an aggregation expression that tests whether an event has a price in a range."""
    if minimum == 0:
        return {"$lte": ["$leastPrice", maximum]}
    inside: list[Any] = [{"$gte": ["$$entry.price", minimum]}, {"$lte": ["$$entry.price", maximum]}]
    tests = {"$map": {"input": "$prices", "as": "entry", "in": {"$and": inside}}}
    return {"$anyElementTrue": [tests]}


def _during(span: DateRange) -> Any:
    tests: list[Any] = [{"$gt": ["$date", None]}]
    if span.start is not None:
        tests.append({"$gte": ["$date", span.start.replace(tzinfo=UTC)]})
    if span.end is not None:
        tests.append({"$lte": ["$date", span.end.replace(tzinfo=UTC)]})
    return {"$and": tests}
