"""Prices in bins of growing width, so that a range of them is a few scans of an index by date.

An index of the prices themselves has no order of dates, and one of dates is walked far for a rare
price. The scans of a range's bins are merged in order; only the two at its ends hold other prices.
"""

from bisect import bisect_right
from collections.abc import Iterable
from typing import Final

from services.kit.storage.mongo import Document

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
