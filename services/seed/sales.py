"""What the demo sells for its nights, and who buys it."""

from typing import NamedTuple

from services.seed.events import DemoEvent
from services.seed.people import MEMBERS

FREE = "Free Entry"
# Of each country; the others have the euro.
CURRENCIES = {"gb": "GBP"}
PRICES = (10, 15, 20, 25)
VIP_EVERY = 3
VIP_FACTOR = 3
BUYERS = 2


class Sale(NamedTuple):
    """A ticket type; the price is in the major unit."""

    type: str
    price: int
    quantity: int
    description: str
    currency: str


def sales(night: DemoEvent, number: int) -> tuple[Sale, ...]:
    """Return what is sold for a night, by its number among all."""
    price = 0 if FREE in night.tags else PRICES[number % len(PRICES)]
    currency = CURRENCIES.get(night.place.code, "EUR")
    standard = Sale("STANDARD", price, 100 + 50 * (number % 4), "Entrance", currency)
    if price == 0 or number % VIP_EVERY:
        return (standard,)
    table = "Entrance, a table and a drink"
    return standard, Sale("VIP", price * VIP_FACTOR, 20, table, currency)


def buyers(number: int) -> tuple[str, ...]:
    """Return who of the members goes to a night."""
    return tuple(MEMBERS[(number + 3 * step) % len(MEMBERS)].username for step in range(BUYERS))
