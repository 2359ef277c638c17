"""The add-ons and the table of an order in CSV files."""

from collections.abc import Iterable

from services.ticketing.core.domain import add_ons, table_bookings
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.http.csv import amount_cell, escape_formulas

BOOKING_COLUMNS = ("add-ons", "zone", "table", "table balance due")


def booking_cells(order: Order, tickets: Iterable[Ticket]) -> tuple[str, ...]:
    """Return the cells of `BOOKING_COLUMNS`. The balance is that of the whole booking."""
    bought = add_ons.summary(add_on for ticket in tickets for add_on in ticket.add_ons)
    if order.table is None:
        return escape_formulas(bought), "", "", ""
    names = (bought, order.table.zone_name, order.table.table_name or "")
    balance = amount_cell(table_bookings.balance_due(order), order.currency)
    return *map(escape_formulas, names), balance
