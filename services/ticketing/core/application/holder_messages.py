"""Builds the messages through which other services follow the holder of a ticket (ADR 80)."""

from typing import Literal

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID, TicketHolderUpdated
from services.ticketing.core.application.outgoing_messages import withdrawable_until
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.orders import Order, Ticket

Change = Literal[
    "received",
    "transferred",
    "revoked",
    "resold",
    "reissued",
    "suspended",
    "reinstated",
    "returnable",
    "claimed",
]


async def holder_updated(
    orders: Orders,
    order: Order,
    ticket_id: str,
    user_id: str,
    change: Change,
    *,
    creator_id: str | None = None,
) -> TicketHolderUpdated:
    """Return the message about one user's tickets after a change. `order` is the new state."""
    # This query also locks the user's other orders, so it must run even if `order` has tickets.
    has_other_tickets = await orders.has_other_tickets(order, user_id)
    return TicketHolderUpdated(
        order_id=order.id,
        ticket_id=ticket_id,
        user_id=user_id,
        event_id=order.event_id,
        event_name=order.checkout.title,
        creator_id=creator_id,
        change=change,
        is_payer=user_id == order.buyer_id,
        has_order_tickets=holders.has_tickets(order, user_id),
        has_event_tickets=has_other_tickets or holders.attends(order, user_id),
    )


async def revocations(orders: Orders, before: Order, after: Order) -> list[TicketHolderUpdated]:
    """Return one message for each user whose received tickets lost or regained their validity."""
    changes = {
        (ticket.holder_id, change): ticket.id
        for ticket in after.tickets
        if ticket.holder_id is not None
        and ticket.holder_id != DELETED_USER_ID
        and (change := _change_of_validity(before.ticket(ticket.id), ticket))
    }
    return [
        replace(
            await holder_updated(orders, after, ticket_id, holder_id, change),
            withdrawable_until=withdrawable_until(before, after, holder_id),
        )
        for (holder_id, change), ticket_id in changes.items()
    ]


def _change_of_validity(before: Ticket, after: Ticket) -> Change | None:
    was_held = holders.is_in_possession(before)
    if not holders.is_in_possession(after):
        return None if not was_held else "resold" if after.resold_at else "revoked"
    if not was_held:
        return "received"  # A lost dispute was won after all.
    if after.status == "DISPUTED" and before.status != "DISPUTED":
        return "suspended"
    return "reinstated" if (before.status, after.status) == ("DISPUTED", "ACTIVE") else None
