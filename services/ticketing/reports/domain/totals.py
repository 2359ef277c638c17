"""Derives what one order adds to the totals of its event."""

from collections import Counter, defaultdict
from enum import StrEnum
from zoneinfo import ZoneInfo

from services.ticketing.core.domain import money, sources
from services.ticketing.core.domain.bookings import online_revenue
from services.ticketing.core.domain.orders import Order, Ticket

# `orders` counts orders. `revenue` is in minor units. The other figures count tickets.
FIGURES = ("orders", "tickets", "sold", "attendees", "admitted", "givenAway", "revenue")
SEPARATOR = "|"


class Kind(StrEnum):
    """How a total groups the orders of an event. Each description names the parts of the key.

    Attributes:
        TYPE: the ticket type's ID and the ticket status.
        LOCAL_DAY: the date of the order in the event's time zone.
        UTC_DAY: the date of the order in UTC, and the currency.
        SOURCE: the key of UTC_DAY, the source, and the campaign's ID or an empty text.
        EVENT: the event's ID.
        STATUS: the order status. Unlike the other kinds, it includes orders that were never paid.
    """

    TYPE = "type"
    LOCAL_DAY = "localDay"
    UTC_DAY = "utcDay"
    SOURCE = "source"
    EVENT = "event"
    STATUS = "status"


# The figures for each kind and key.
Totals = defaultdict[tuple[str, str], Counter[str]]


def totals_of(order: Order, zone: ZoneInfo) -> Totals:
    """Return the positive figures of a completed or cancelled order.

    The revenue equals the order's balance in the ledger. A refund that is not for particular
    tickets lowers the revenue of all tickets in proportion.
    """
    totals: Totals = defaultdict(Counter)
    if order.is_cart:
        return totals
    totals[Kind.STATUS, order.status]["orders"] = 1
    if not order.was_confirmed:
        return totals
    prices = [ticket.unrefunded_price for ticket in order.tickets]
    revenue = online_revenue(order)
    for ticket, share in zip(order.tickets, money.allocate(revenue, prices), strict=True):
        if _is_withdrawn_without_refund(order, ticket):
            totals[Kind.TYPE, f"{ticket.type_id}{SEPARATOR}{ticket.status}"] += Counter(
                revenue=share
            )
            continue
        # A ticket that is listed for resale is stored as CANCELLED, but has not been refunded.
        status = "ACTIVE" if ticket.listed_at else ticket.status
        totals[Kind.TYPE, f"{ticket.type_id}{SEPARATOR}{status}"] += Counter(
            tickets=1,
            attendees=int(is_attendee(ticket)),
            admitted=int(ticket.used_at is not None),
            givenAway=int(order.guest is not None),
            revenue=share,
        )
    sold = sum(ticket.counts_as_sold for ticket in order.tickets)
    admitted = sum(ticket.used_at is not None for ticket in order.tickets)
    # The conversion rate divides orders by page views, which the other channels do not need.
    is_purchase = sold > 0 and order.channel is None
    sales = Counter(orders=int(is_purchase), sold=sold, revenue=revenue)
    totals[Kind.LOCAL_DAY, str(order.created_at.astimezone(zone).date())] += sales
    utc_day = f"{order.created_at.date()}{SEPARATOR}{order.currency}"
    totals[Kind.UTC_DAY, utc_day] += sales
    if (source := sources.source_of(order)) != sources.UNKNOWN:
        totals[Kind.SOURCE, SEPARATOR.join((utc_day, source, order.campaign_id or ""))] += sales
    totals[Kind.EVENT, order.event_id] += sales + Counter(admitted=admitted)
    return totals


def _is_withdrawn_without_refund(order: Order, ticket: Ticket) -> bool:
    """Return whether a void, an import or a no-show has cancelled a ticket that was not used."""
    is_no_show = order.table is not None and ticket.id in order.table.released_ticket_ids
    has_no_refund = order.channel is not None or (is_no_show and ticket.retained == ticket.price)
    return has_no_refund and not ticket.counts_as_sold


def is_attendee(ticket: Ticket) -> bool:
    """Return whether a ticket is on the attendee list. A used ticket is, even after a refund."""
    return ticket.status in {"ACTIVE", "USED"} or ticket.used_at is not None
