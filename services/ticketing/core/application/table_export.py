"""Describes a table booking in a data export."""

from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order


def exported_table(order: Order) -> dict[str, object] | None:
    """Return an order's table booking with amounts in major units, or None if it has none."""
    booking = order.table
    if booking is None:
        return None
    return {
        "zone": booking.zone_name,
        "table": booking.table_name,
        "rate": booking.rate.name,
        "partySize": booking.party_size,
        "state": booking.state,
        "price": major(booking.price, order.currency),
        "balancePaid": major(booking.balance_paid, order.currency),
    }
