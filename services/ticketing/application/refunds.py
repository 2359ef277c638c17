"""Taking tickets back: some of an order, or all of a type, in the background."""

import asyncio
from collections.abc import Collection

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.kit.identity.verifier import Identity
from services.ticketing.application import outgoing_messages
from services.ticketing.application.orders import check_buyer_or_seller
from services.ticketing.application.ports import Ports
from services.ticketing.domain import orders
from services.ticketing.domain.orders import SOLD, Order, TicketStatus

BATCH = 50
POLL_SECONDS = 2.0


class RefundUseCases(Ports):
    """The use cases, on ports. The money itself goes back by `PaymentUseCases.run_due`."""

    async def refund(
        self, caller: Identity, order_id: str, ticket_ids: Collection[str] | None
    ) -> Order:
        """Take tickets of an order back, ``None`` for all that are good; their price is paid back.

        Raises:
            ForbiddenError: somebody else's event.
            NotFoundError: no such order.
            InvalidError: as `orders.refunded`.
            ConflictError: as there, or its payment is disputed.
        """

        async def work() -> Order:
            order = await self.orders.get(order_id)
            if order is None:
                raise NotFoundError("no such order")
            (await self.event(order.event_id, caller.user_id)).check_seller(caller.user_id)
            if order.payment.disputed:
                raise ConflictError("its payment is disputed: the buyer's bank decides about it")
            return await self._take_back(order, ticket_ids, "REFUNDED")

        return await self.transaction(work)

    async def retry(self, caller: Identity, order_id: str) -> Order:
        """Schedule a failed refund again. The buyer may do this too, in case the seller is gone.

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
            await self.store(order, retried)
            return retried

        return await self.transaction(work)

    async def return_free_ticket(self, caller: Identity, ticket_id: str) -> None:
        """Put the caller's free ticket back on sale. Returning it twice has no further effect.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            NotFoundError: no such ticket.
            ConflictError: the ticket has a price, or is not an unused valid ticket.
        """

        async def work() -> None:
            order = await self.orders.of_ticket(ticket_id)
            if order is None:
                raise NotFoundError("no such ticket")
            caller.check_self(order.user_id)
            ticket = order.ticket(ticket_id)
            if ticket.price or ticket.status not in {"ACTIVE", "CANCELLED"}:
                message = "ticketId: only an unused free ticket can be returned"
                raise ConflictError(message, field="ticketId")
            if ticket.status == "ACTIVE":
                await self._take_back(order, [ticket_id], "CANCELLED")

        await self.transaction(work)

    async def _take_back(
        self, order: Order, ticket_ids: Collection[str] | None, status: TicketStatus
    ) -> Order:
        changed = orders.refunded(order, ticket_ids, status)
        numbered = replace(changed, version=order.version + 1)
        has_others = await self.orders.has_others(order)
        messages = outgoing_messages.order_changed(
            order, numbered, creator_id=None, has_others=has_others
        )
        await self.store(order, numbered, *messages)
        return numbered

    async def run(self) -> None:
        """Take back all tickets of types that are closed, until cancelled."""
        while True:
            await self.take_back_closed()
            await asyncio.sleep(POLL_SECONDS)

    async def take_back_closed(self) -> None:
        """Take back all tickets of the types that are closed by now.

        Those of one order go together, so that its buyer has one refund and hears of it once.
        Types take turns by the batch: a large night needs minutes.
        """
        while closing := await self.types.closing():
            for ticket_type, status in closing:
                alike = {other.id for other, its_status in closing if its_status == status}
                found = await self.orders.sold(ticket_type, BATCH)
                for order in found:
                    await self._take_back_types(order.id, alike, status)
                if not found:
                    await self.types.closed(ticket_type.id)

    async def _take_back_types(
        self, order_id: str, type_ids: Collection[str], status: TicketStatus
    ) -> None:
        async def work() -> None:
            order = await self.orders.get(order_id)
            if order is not None:
                good = [
                    ticket.id
                    for ticket in order.tickets
                    if ticket.type_id in type_ids and ticket.status in SOLD
                ]
                if good:
                    await self._take_back(order, good, status)

        await self.transaction(work)
