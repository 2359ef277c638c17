"""Add-ons: extras that are bought with a ticket, such as a cloakroom place (ADR 136)."""

from collections.abc import Iterable
from datetime import datetime
from typing import Final

import msgspec

from services.contracts.errors import ConflictError

MAX_ADD_ONS: Final = 20
MAX_PER_TICKET: Final = 10


class AddOn(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An extra that an event offers.

    Args:
        price: the price of one unit in minor units, including VAT. No booking fee is added.
        vat_rate: the VAT rate in basis points.
        capacity: the number of units that can be sold. None means no limit.
        is_on_sale: whether the checkout offers it. Sold units can be redeemed either way.
        taken: the units in unpaid orders and on valid tickets, and the redeemed ones.
    """

    id: str
    event_id: str
    name: str
    description: str | None = None
    price: int
    currency: str
    vat_rate: int = 0
    capacity: int | None = None
    max_per_ticket: int = 1
    is_on_sale: bool = True
    taken: int = 0
    created_at: datetime

    @property
    def available(self) -> int | None:
        """The number of units that can still be ordered, or None if there is no limit."""
        return None if self.capacity is None else max(self.capacity - self.taken, 0)


class Redemption(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One unit that a door device has handed out.

    Args:
        id: the ID that the device generated.
        without_code: whether a lead found the ticket by its attendee's name.
        problem: why the server disagreed with a device that decided offline.
        is_counted: whether it uses up a unit. A leaked code or a revoked device does not.
        undone_by: the ID of the device that undid it.
    """

    id: str
    at: datetime
    device_id: str
    without_code: bool = False
    problem: str | None = None
    is_counted: bool = True
    is_undone: bool = False
    undone_by: str | None = None


class TicketAddOn(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """The units of one add-on on a ticket, on the terms at the time of purchase.

    Args:
        id: the ID of the `AddOn`.
        fee: the platform fee for all units, which the organizer absorbs.
        retained: the price of the redeemed units that a return or a resale did not refund.
    """

    id: str
    name: str
    unit_price: int
    quantity: int
    fee: int = 0
    vat_rate: int = 0
    retained: int = 0
    redemptions: tuple[Redemption, ...] = ()

    @property
    def price(self) -> int:
        """The price of all units, in minor units."""
        return self.unit_price * self.quantity

    @property
    def counted_redemptions(self) -> list[Redemption]:
        """The redemptions that use up a unit, oldest first. Offline devices can cause too many."""
        counted = (item for item in self.redemptions if item.is_counted and not item.is_undone)
        return sorted(counted, key=lambda item: (item.at, item.id))

    @property
    def redeemed(self) -> int:
        """The number of units that are used up."""
        return min(len(self.counted_redemptions), self.quantity)


def summary(add_ons: Iterable[TicketAddOn]) -> str:
    """Return the quantities and names of a ticket's add-ons as one line of text."""
    return ", ".join(f"{item.quantity} \N{MULTIPLICATION SIGN} {item.name}" for item in add_ons)


def unavailable_error(name: str = "an add-on") -> ConflictError:
    """Return the error for an add-on that is sold out or no longer on sale."""
    message = f"addOns: {name} is not available in this quantity"
    return ConflictError(message, code="add-on-unavailable", field="addOns")
