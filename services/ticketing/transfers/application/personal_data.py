"""Export and erasure of ticket transfers."""

from collections.abc import AsyncIterator
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.guest_buyers import is_order, order_id_of
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.erasure import Erased
from services.kit.http.paging import Window
from services.kit.runtime.clock import instant_text
from services.ticketing.core.application.add_on_export import exported_add_ons
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import answers
from services.ticketing.core.domain.events import Event
from services.ticketing.transfers.application.transfers import change_holder
from services.ticketing.transfers.storage import MongoReceivedTickets, MongoTicketTransfers


@dataclass(frozen=True, kw_only=True)
class TransferData:
    """Exports, erases and claims a user's transfers and received tickets."""

    transfers: MongoTicketTransfers
    received_tickets: MongoReceivedTickets
    events: Events
    orders: Orders
    order_writer: OrderWriter

    async def claim(self, guest_id: str, user_id: str) -> None:
        """Move a guest buyer's transfers and received ticket to an account. The code stays."""
        await self.transfers.replace_user(guest_id, user_id)
        if is_order(order_id_of(guest_id)):
            return
        held, _ = await self.orders.tickets(guest_id, None, Window(1, 0))
        for listed, ticket in held:
            # The list was read outside the transaction.
            order = await self.orders.get(listed.id) or listed
            if order.ticket(ticket.id).holder_id != guest_id:
                continue
            holder_id = None if user_id == order.user_id else user_id
            claimed = replace(order.ticket(ticket.id), holder_id=holder_id)
            event = await self.events.get(order.event_id) or Event()
            await change_holder(
                self.orders, self.order_writer, order, claimed, event.creator_id, "claimed"
            )

    async def erase(self, user_id: str) -> Erased:
        """Remove a user from transfers and received tickets. No ticket returns to its payer."""
        await self.order_writer.announce(await self.received_tickets.anonymize_holder(user_id))
        return Erased({"ticket transfers": await self.transfers.erase_user(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield a user's transfers and received tickets, without the other party or the price."""
        yield Section(name="ticket transfers", about="Transfers that you offered or accepted.")
        async for transfer in self.transfers.iter_by_user(user_id):
            yield Item(
                {
                    "transferId": transfer.id,
                    "ticketId": transfer.ticket_id,
                    "eventId": transfer.event_id,
                    "direction": "sent" if transfer.sender_id == user_id else "received",
                    "status": transfer.status,
                    "createdAt": instant_text(transfer.created_at),
                    "closedAt": transfer.closed_at and instant_text(transfer.closed_at),
                }
            )
        yield Section(name="received tickets", about="Tickets that were transferred to you.")
        async for order, ticket in self.received_tickets.iter_by_holder(user_id):
            yield Item(
                {
                    "ticketId": ticket.id,
                    "eventId": order.event_id,
                    "type": ticket.type_name,
                    "attendeeName": ticket.attendee_name,
                    "addOns": exported_add_ons(ticket),
                    "status": ticket.status,
                    "usedAt": ticket.used_at and instant_text(ticket.used_at),
                    **answers.exported(answers.of_ticket(ticket), ticket.confirmed_age),
                }
            )
