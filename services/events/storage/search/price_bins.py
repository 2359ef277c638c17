"""Groups prices into exponentially growing bins, for price filters sorted by date.

An index on price cannot return events in date order, and an index on date is slow for rare prices.
With an index on bin and date, MongoDB merges one date-ordered scan per bin.

Events store prices in US dollars, so that one index serves searches in every currency.
"""

from bisect import bisect_right
from collections.abc import Iterable
from typing import Any, Final

from services.kit.runtime.exchange_rates import to_dollars
from services.kit.storage.mongo import Document

# The stored price of a ticket type that cannot be bought now. It is above every searched range.
UNAVAILABLE: Final = 1e12
# Bin boundaries in dollars: 1, 1.4, 2, 2.8, ... Changing them invalidates stored `priceBins`.
EDGES: Final = [round(2 ** (step / 2), 1) for step in range(40)]

_BIN: Final = {"$size": {"$filter": {"input": EDGES, "cond": {"$lte": ["$$this", "$$price"]}}}}
_PRICES: Final = {"$concatArrays": [["$leastPrice"], "$prices.price"]}
# Update pipeline stage that recomputes `priceBins`. It must agree with `bins_for_prices`.
STAGE: Final[Document] = {
    "$set": {"priceBins": {"$setUnion": {"$map": {"input": _PRICES, "as": "price", "in": _BIN}}}}
}


def bins_for_prices(prices: Iterable[float]) -> list[int]:
    """Return the sorted, unique bin numbers of the given dollar prices."""
    return sorted({bisect_right(EDGES, price) for price in prices})


def bins_for_range(minimum: float, maximum: float) -> list[int]:
    """Return the numbers of all bins that overlap a dollar price range."""
    return list(range(bisect_right(EDGES, minimum), bisect_right(EDGES, maximum) + 1))


def with_dollar_price(entry: Document) -> Document:
    """Return an entry of ``prices`` with its dollar price at the current exchange rate."""
    if "currency" not in entry or entry.get("price") == UNAVAILABLE:
        return entry
    return {**entry, "price": to_dollars(entry["amount"], entry["currency"])}


def dollar_range(bounds: tuple[float, float], currency: str) -> tuple[float, float]:
    """Convert a price range to US dollars, capped so that tickets not on sale never match.

    Such tickets are stored with the very high placeholder price `UNAVAILABLE`.
    """
    minimum, maximum = (to_dollars(bound, currency) for bound in bounds)
    return minimum, min(maximum, UNAVAILABLE - 1)


def update(prices: Any) -> list[Document]:
    """Return the update pipeline that sets ``prices`` and the fields derived from it."""
    is_free = {"$eq": [{"$size": "$prices"}, 0]}
    least_price = {"$cond": [is_free, 0.0, {"$min": "$prices.price"}]}
    return [
        {"$set": {"prices": prices}},
        {"$set": {"isFree": is_free, "leastPrice": least_price}},
        STAGE,
    ]
