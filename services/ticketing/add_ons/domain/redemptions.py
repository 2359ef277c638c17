"""Decides whether a ticket's add-on can be redeemed, and records redemptions on the order."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final, Literal

from msgspec.structs import replace

from services.ticketing.core.domain.add_ons import Redemption, TicketAddOn
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.door.domain.verdicts import Attempt, Rules, TicketState, Verdict, verdict

RedemptionVerdict = Literal[Verdict, "not-bought", "redeemed"]

# Bounds the size of an order. A unit that is left can be redeemed even above this number.
MAX_REDEMPTIONS: Final = 30
UNDO_PERIOD: Final = timedelta(minutes=15)


def ticket_verdict(rules: Rules, ticket: TicketState, *, generation: int, at: int) -> Verdict:
    """Return whether a ticket is valid for redeeming. The web app has the same function.

    The bar stays open after the last entry, and a fast lane is used before the check-in. Gates,
    closing times and the holder's presence therefore do not matter.
    """
    open_rules = replace(rules, reentry="free", valid_until=None)
    attempt = Attempt(action="in", at=at, generation=generation)
    return verdict(open_rules, attempt, replace(ticket, valid_until=None))


def find_add_on(ticket: Ticket, add_on_id: str) -> TicketAddOn | None:
    """Return a ticket's units of an add-on, or None if it has none."""
    return next((add_on for add_on in ticket.add_ons if add_on.id == add_on_id), None)


def find_redemption(add_on: TicketAddOn, redemption_id: str) -> Redemption | None:
    """Return a stored redemption, or None."""
    return next((item for item in add_on.redemptions if item.id == redemption_id), None)


def is_own_recent(redemption: Redemption, device_id: str, at: datetime) -> bool:
    """Return whether a device that is no lead may undo a redemption at a time."""
    return redemption.device_id == device_id and at <= redemption.at + UNDO_PERIOD


def with_redemption(order: Order, ticket: Ticket, add_on: TicketAddOn, stored: Redemption) -> Order:
    """Return the next version of an order, with a redemption added or replaced."""
    redemptions = {item.id: item for item in (*add_on.redemptions, stored)}
    changed = replace(add_on, redemptions=tuple(redemptions.values()))
    add_ons = tuple(changed if item.id == add_on.id else item for item in ticket.add_ons)
    return replace(order.with_ticket(replace(ticket, add_ons=add_ons)), version=order.version + 1)


def conflicts(add_on: TicketAddOn) -> Iterator[tuple[Redemption, str]]:
    """Yield the redemptions that the server would have rejected, each with the reason.

    The latest ones are the duplicates, whatever the order in which the devices uploaded them.
    One undo is a mistake. Each further one is a conflict of the device that undid it.
    """
    undone = [item for item in add_on.redemptions if item.is_undone]
    for item in sorted(undone, key=lambda item: (item.at, item.id))[1:]:
        yield replace(item, device_id=item.undone_by or item.device_id), "repeated-undo"
    excess = add_on.counted_redemptions[add_on.quantity :]
    for redemption in add_on.redemptions:
        if redemption in excess:
            yield redemption, "duplicate"
        elif redemption.problem and not redemption.is_undone:
            yield redemption, redemption.problem
