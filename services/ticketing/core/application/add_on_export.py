"""Describes a ticket's add-ons for a data export."""

from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.orders import Ticket


def exported_add_ons(ticket: Ticket) -> list[dict[str, object]]:
    """Return the add-ons with the times of their redemption, and without the payer's prices."""
    return [
        {
            "name": add_on.name,
            "quantity": add_on.quantity,
            "redeemedAt": [instant_text(item.at) for item in add_on.counted_redemptions],
        }
        for add_on in ticket.add_ons
    ]
