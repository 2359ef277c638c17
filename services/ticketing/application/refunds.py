"""Revokes tickets and records the refund that is owed for them."""

from collections.abc import Collection
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Transaction
from services.ticketing.application import outgoing_messages
from services.ticketing.application.event_replica import get_event
from services.ticketing.application.order_writer import OrderWriter
from services.ticketing.application.orders import check_buyer_or_seller
from services.ticketing.application.ports import Events, Orders, TicketTypes
from services.ticketing.domain import orders
from services.ticketing.domain.orders import SOLD, Order, TicketStatus

BATCH = 50


async def schedule_event_refunds(
    ticket_types: TicketTypes, event_id: str, ticket_status: TicketStatus
) -> None:
    """Mark all ticket types of an event so that a background job refunds their tickets."""
    event_types = await ticket_types.list_all_by_event(event_id)
    type_ids = [ticket_type.id for ticket_type in event_types]
    await ticket_types.schedule_refunds(type_ids, ticket_status)


@dataclass(frozen=True, kw_only=True)
class RefundUseCases:
    """Revokes tickets. `PaymentUseCases.run_due` then sends the refunds to the payment provider."""

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    transaction: Transaction

    async def refund(
        self, caller: Identity, order_id: str, ticket_ids: Collection[str] | None
    ) -> Order:
        """Refund the given tickets of an order, or all unused tickets if `ticket_ids` is None.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such order.
            InvalidError: a ticket does not belong to the order.
            ConflictError: a ticket is not refundable, or the payment is disputed.
        """

        async def work() -> Order:
            order = await self.orders.get(order_id)
            if order is None:
                raise NotFoundError("no such order")
            event = await get_event(self.events, order.event_id, caller.user_id)
            event.check_seller(caller.user_id)
            if order.payment.disputed:
                raise ConflictError("the order's payment is disputed at the buyer's bank")
            return await self._revoke(order, ticket_ids, "REFUNDED")

        return await self.transaction(work)

    async def retry(self, caller: Identity, order_id: str) -> Order:
        """Schedule a failed refund again. An order without a failed refund is unchanged.

        Raises:
            ForbiddenError: the caller is neither the buyer nor the event's creator.
            NotFoundError: no such order.
        """

        async def work() -> Order:
            order = await self.orders.get(order_id)
            if order is None:
                raise NotFoundError("no such order")
            check_buyer_or_seller(caller, order, await self.events.get(order.event_id))
            if not order.has_failed_refund:
                return order
            failures = len(order.payment.failed_refunds)
            retried = replace(order, retried_refunds=failures, version=order.version + 1)
            await self.order_writer.write(order, retried)
            return retried

        return await self.transaction(work)

    async def return_free_ticket(self, caller: Identity, ticket_id: str) -> None:
        """Put the caller's zero-price ticket back on sale. This is idempotent.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            NotFoundError: no such ticket.
            ConflictError: the ticket has a price, or is not an unused valid ticket.
        """

        async def work() -> None:
            order = await self.orders.find_by_ticket(ticket_id)
            if order is None:
                raise NotFoundError("no such ticket")
            caller.check_self(order.user_id)
            ticket = order.ticket(ticket_id)
            if ticket.price or ticket.status not in {"ACTIVE", "CANCELLED"}:
                message = "ticketId: only an unused free ticket can be returned"
                raise ConflictError(message, field="ticketId")
            if ticket.status == "ACTIVE":
                await self._revoke(order, [ticket_id], "CANCELLED")

        await self.transaction(work)

    async def _revoke(
        self, order: Order, ticket_ids: Collection[str] | None, status: TicketStatus
    ) -> Order:
        changed = orders.refunded(order, ticket_ids, status)
        next_version = replace(changed, version=order.version + 1)
        has_other_tickets = await self.orders.has_other_tickets(order)
        messages = outgoing_messages.order_changed(
            order, next_version, creator_id=None, has_other_tickets=has_other_tickets
        )
        await self.order_writer.write(order, next_version, *messages)
        return next_version

    async def run(self) -> None:
        """Revoke the tickets of ticket types marked for refund, until cancelled."""

        async def work() -> bool:
            await self.revoke_scheduled()
            return False  # One call processes the whole backlog.

        await self.ticket_types.refund_poller.run(work)

    async def revoke_scheduled(self) -> None:
        """Revoke all sold tickets of the ticket types that are marked for refund.

        The tickets of one order are revoked together, so the buyer gets one refund and one
        notification. Ticket types are processed round robin, so a large event does not delay
        others.
        """
        while scheduled := await self.ticket_types.scheduled_refunds():
            for ticket_type, status in scheduled:
                type_ids = {other.id for other, other_status in scheduled if other_status == status}
                batch = await self.orders.list_with_sold_tickets(ticket_type, BATCH)
                for order in batch:
                    await self._revoke_by_type(order.id, type_ids, status)
                if not batch:
                    await self.ticket_types.finish_refunds(ticket_type.id)

    async def _revoke_by_type(
        self, order_id: str, type_ids: Collection[str], status: TicketStatus
    ) -> None:
        async def work() -> None:
            order = await self.orders.get(order_id)
            if order is not None:
                ticket_ids = [
                    ticket.id
                    for ticket in order.tickets
                    if ticket.type_id in type_ids and ticket.status in SOLD
                ]
                if ticket_ids:
                    await self._revoke(order, ticket_ids, status)

        await self.transaction(work)
