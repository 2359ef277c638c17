"""Prices in bins of growing width, so that a range of them is a few scans of an index by date.

An index of the prices themselves has no order of dates, and one of dates is walked far for a rare
price. The scans of a range's bins are merged in order; only the two at its ends hold other prices.
"""

from bisect import bisect_right
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from typing import Final

from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.mongo import Collection, Document

# Where each bin but the first begins: 1, 1.4, 2, 2.8, ... some 740,000. They are in stored events.
EDGES: Final = [round(2 ** (step / 2), 1) for step in range(40)]

_BIN: Final = {"$size": {"$filter": {"input": EDGES, "cond": {"$lte": ["$$this", "$$price"]}}}}
_PRICES: Final = {"$concatArrays": [["$leastPrice"], "$prices.price"]}
# The stage of an update that stores what `of` returns for an event's least price and all others.
STAGE: Final[Document] = {
    "$set": {"priceBins": {"$setUnion": {"$map": {"input": _PRICES, "as": "price", "in": _BIN}}}}
}
REPAIR_EVERY: Final = timedelta(minutes=30)
PROJECTION: Final = {"leastPrice": 1, "prices.price": 1, "priceBins": 1}


def of(prices: Iterable[float]) -> list[int]:
    """Return the bins that some prices are in, ascending."""
    return sorted({bisect_right(EDGES, price) for price in prices})


def between(least: float, most: float) -> list[int | None]:
    """Return every bin that may have a price of a range; ``None`` is that of events without."""
    return [None, *range(bisect_right(EDGES, least), bisect_right(EDGES, most) + 1)]


class BinRepair:
    """Walks all events by id, twice an hour, and stores the bins that are missing or stale.

    A version without bins stores none, and leaves them as they are when it changes a price: during
    a rolling update, or between a rollback and the next one.
    """

    def __init__(self, events: Collection, *, clock: Clock = utc_now) -> None:
        self._events = events
        self._clock = clock
        self._last = ""
        self._due = datetime.fromtimestamp(0, tz=UTC)

    async def advance(self, limit: int) -> int:
        """Check the next events of the walk; return how many, 0 between two walks."""
        if self._clock() < self._due:
            return 0
        found = self._events.find({"_id": {"$gt": self._last}}, PROJECTION).sort("_id")
        rows = await found.limit(limit).to_list()
        if stale := [row["_id"] for row in rows if _is_stale(row)]:
            await self._events.update_many({"_id": {"$in": stale}}, [STAGE])
        if len(rows) < limit:
            self._last, self._due = "", self._clock() + REPAIR_EVERY
        else:
            self._last = rows[-1]["_id"]
        return len(rows)


def _is_stale(row: Document) -> bool:
    prices = [row["leastPrice"], *(one["price"] for one in row["prices"])]
    return sorted(row.get("priceBins", ())) != of(prices)
