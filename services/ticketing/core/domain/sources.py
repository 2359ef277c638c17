"""The source of a sale: what led the buyer to the event (ADR 129).

Sources are plain strings, so that this release can read the sources that a later one adds.
"""

import re
from typing import Final, NamedTuple

from services.ticketing.core.domain.channels import channel_of
from services.ticketing.core.domain.orders import Order

CAMPAIGN: Final = "campaign"
PROMOTER: Final = "promoter"
DIRECT: Final = "direct"
# Release 0.2.0 stored no source.
UNKNOWN: Final = "unknown"
# The sources that a link can claim. The server determines the others.
LINK_SOURCES: Final = frozenset({"feed", "search", "follow", "widget", CAMPAIGN})
_CAMPAIGN_ID = re.compile(r"[A-Za-z0-9_-]{1,64}")


class Attribution(NamedTuple):
    """The source of an order, and the campaign if that is the source."""

    source: str
    campaign_id: str | None = None


def attribute(source: str | None, campaign_id: str | None, *, has_promoter: bool) -> Attribution:
    """Return the attribution for the parameters of a buyer's link. Invalid values are ignored.

    A promoter takes precedence, because the sale also counts in the promoter's own totals.
    """
    if has_promoter:
        return Attribution(PROMOTER)
    if source == CAMPAIGN and _CAMPAIGN_ID.fullmatch(campaign_id or ""):
        return Attribution(CAMPAIGN, campaign_id)
    return Attribution(source if source in LINK_SOURCES else DIRECT)


def source_of(order: Order) -> str:
    """Return the source that reports show for an order. It is the channel if that is not online."""
    return channel_of(order) if order.is_issued_by_organizer else order.source or UNKNOWN
