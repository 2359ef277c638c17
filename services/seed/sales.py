"""Ticket types and buyers of the demo events."""

from typing import NamedTuple

from services.seed.demo_accounts import MEMBERS
from services.seed.events import DemoEvent

FREE = "Free Entry"
# Currency by country code. Other countries use EUR.
CURRENCIES = {"gb": "GBP"}
PRICES = (10, 15, 20, 25)
VIP_EVERY = 3
VIP_FACTOR = 3
BUYERS = 2


class DemoTicketType(NamedTuple):
    """A demo ticket type. The price is in major currency units, such as euros."""

    type: str
    price: int
    quantity: int
    description: str
    currency: str


def ticket_types(event: DemoEvent, event_index: int) -> tuple[DemoTicketType, ...]:
    """Return the ticket types of a demo event. Its index determines prices and quantities."""
    price = 0 if FREE in event.tags else PRICES[event_index % len(PRICES)]
    currency = CURRENCIES.get(event.place.code, "EUR")
    standard = DemoTicketType("STANDARD", price, 100 + 50 * (event_index % 4), "Entrance", currency)
    if price == 0 or event_index % VIP_EVERY:
        return (standard,)
    table = "Entrance, a table and a drink"
    return standard, DemoTicketType("VIP", price * VIP_FACTOR, 20, table, currency)


def buyers(event_index: int) -> tuple[str, ...]:
    """Return the usernames of the ticket buyers of the demo event at this index."""
    return tuple(
        MEMBERS[(event_index + 3 * step) % len(MEMBERS)].username for step in range(BUYERS)
    )
