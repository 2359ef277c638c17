"""Summarizes an event's ticket types as a starting price and a sold-out flag."""

from collections.abc import Sequence
from enum import StrEnum

import msgspec


class Availability(StrEnum):
    """Whether a ticket type can be bought. Both ENDED values mean that its sale period is over."""

    ON_SALE = "on-sale"
    UPCOMING = "upcoming"
    SOLD_OUT = "sold-out"
    ENDED = "ended"
    ENDED_SOLD_OUT = "ended-sold-out"


class Offer(msgspec.Struct, frozen=True):
    """A ticket type's price in major units. All offers of an event have the same currency."""

    amount: float
    currency: str = "USD"
    availability: Availability = Availability.ON_SALE


def cheapest(offers: Sequence[Offer]) -> Offer | None:
    """Return the cheapest offer on sale, or else the cheapest that will go on sale."""
    on_sale = [offer for offer in offers if offer.availability is Availability.ON_SALE]
    upcoming = [offer for offer in offers if offer.availability is Availability.UPCOMING]
    return min(on_sale or upcoming, key=lambda offer: offer.amount, default=None)


def has_higher_price(offers: Sequence[Offer], amount: float) -> bool:
    """Return whether an offer that costs more than `amount` is on sale or will go on sale."""
    buyable = {Availability.ON_SALE, Availability.UPCOMING}
    return any(offer.amount > amount and offer.availability in buyable for offer in offers)


def is_sold_out(offers: Sequence[Offer]) -> bool:
    """Return whether every ticket type whose sale has not ended is sold out.

    Unsold early-bird tickets therefore do not count. Once all sales have ended, the event is sold
    out only if no ticket was left.
    """
    states = {offer.availability for offer in offers}
    current = states - {Availability.ENDED, Availability.ENDED_SOLD_OUT}
    return current == {Availability.SOLD_OUT} or states == {Availability.ENDED_SOLD_OUT}
