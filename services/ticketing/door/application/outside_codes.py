"""Finds the ticket of a code that another platform issued."""

from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain import outside_codes
from services.ticketing.core.domain.orders import Order


async def find_outside_order(orders: Orders, event_id: str, text: str) -> Order | None:
    """Return the event's imported order whose code is a scanned text, or None."""
    code = outside_codes.parse(text)
    return await orders.get(outside_codes.order_id(event_id, code)) if code else None
