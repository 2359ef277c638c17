"""Prices in bins of growing width, so that a range of them is a few scans of an index by date.

An index of the prices themselves has no order of dates, and one of dates is walked far for a rare
price. The scans of a range's bins are merged in order; only the two at its ends hold other prices.

Events store prices in US dollars, so that one index serves searches in every currency.
"""

from bisect import bisect_right
from collections.abc import Iterable
from typing import Any, Final

from services.kit.runtime.exchange_rates import to_dollars
from services.kit.storage.mongo import Document

# The stored price of a ticket type that cannot be bought now. It is above every searched range.
UNAVAILABLE: Final = 1e12
# Where each bin but the first begins: 1, 1.4, 2, 2.8, ... some 740,000. They are in stored events.
EDGES: Final = [round(2 ** (step / 2), 1) for step in range(40)]

_BIN: Final = {"$size": {"$filter": {"input": EDGES, "cond": {"$lte": ["$$this", "$$price"]}}}}
_PRICES: Final = {"$concatArrays": [["$leastPrice"], "$prices.price"]}
# The stage of an update that stores what `of` returns for an event's least price and all others.
STAGE: Final[Document] = {
    "$set": {"priceBins": {"$setUnion": {"$map": {"input": _PRICES, "as": "price", "in": _BIN}}}}
}


def of(prices: Iterable[float]) -> list[int]:
    """Return the bins that some prices are in, ascending."""
    return sorted({bisect_right(EDGES, price) for price in prices})


def between(least: float, most: float) -> list[int | None]:
    """Return every bin that may have a price of a range; ``None`` is that of events without."""
    return [None, *range(bisect_right(EDGES, least), bisect_right(EDGES, most) + 1)]


def converted(entry: Document) -> Document:
    """Return an entry of ``prices`` with its dollar price at the current exchange rate."""
    if "currency" not in entry:
        return entry
    return {**entry, "price": to_dollars(entry["amount"], entry["currency"])}


def dollar_range(bounds: tuple[float, float], currency: str) -> tuple[float, float]:
    """Convert a searched price range to dollars, and exclude `UNAVAILABLE` from it."""
    least, most = (to_dollars(bound, currency) for bound in bounds)
    return least, min(most, UNAVAILABLE - 1)


def update(prices: Any) -> list[Document]:
    """Return the update pipeline that sets ``prices`` and the fields derived from it."""
    is_free = {"$eq": [{"$size": "$prices"}, 0]}
    least_price = {"$cond": [is_free, 0.0, {"$min": "$prices.price"}]}
    return [
        {"$set": {"prices": prices}},
        {"$set": {"isFree": is_free, "leastPrice": least_price}},
        STAGE,
    ]
