"""The filters and results of sales reports, attendee lists and order lists."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import msgspec

from services.ticketing.core.domain.orders import Order, Ticket, TicketStatus
from services.ticketing.core.domain.ticket_types import TicketType

Attendee = tuple[Order, Ticket]


class Total(msgspec.Struct, frozen=True):
    """The count and revenue (in minor units) of the tickets with one ticket type and status.

    `given_away` is how many of these tickets are on the guest list or complimentary.
    """

    type_id: str
    status: TicketStatus
    count: int
    amount: int
    admitted: int
    given_away: int = 0


class Day(msgspec.Struct, frozen=True):
    """The tickets sold on one day in the event's time zone, and their revenue in minor units."""

    date: str
    count: int
    amount: int


class CampaignSales(msgspec.Struct, frozen=True, kw_only=True):
    """The sales of one campaign. `revenue` is in minor units, after refunds."""

    campaign_id: str
    orders: int
    sold: int
    revenue: int


class SourceSales(msgspec.Struct, frozen=True, kw_only=True):
    """The sales from one source in one currency. `revenue` is in minor units, after refunds."""

    source: str
    currency: str
    orders: int
    sold: int
    revenue: int
    campaigns: Sequence[CampaignSales]


class Sales(msgspec.Struct, frozen=True, kw_only=True):
    """The sales report of an event.

    Args:
        currency: the currency of all orders. A ticket type that was withdrawn before the first
            order can have a different one.
        types: all ticket types, including withdrawn ones.
        totals: the ticket totals by type and status.
        days: the most recent days with sales, oldest first.
        sources: the sales by source, most tickets first.
        door_revenue: the takings of the counted shifts by currency. The totals exclude them.
    """

    currency: str
    types: Sequence[TicketType]
    totals: Sequence[Total]
    days: Sequence[Day]
    sources: Sequence[SourceSales]
    door_revenue: Mapping[str, int]
    buyer_limit: int


class DailySales(msgspec.Struct, frozen=True, kw_only=True):
    """The sales in one currency on one UTC day. `revenue` is in minor units, after refunds."""

    date: str
    currency: str
    orders: int
    sold: int
    revenue: int


class EventSales(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The total sales of one event. `revenue` is in minor units, after refunds."""

    event_id: str
    currency: str
    capacity: int
    orders: int = 0
    sold: int = 0
    admitted: int = 0
    revenue: int = 0


class OrderFilter(NamedTuple):
    """Selects orders. `query` is matched against the order ID and the buyer and attendee names."""

    event_id: str | None = None
    user_id: str | None = None
    status: str | None = None
    query: str = ""
