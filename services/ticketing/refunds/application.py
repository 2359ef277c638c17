"""Revokes tickets and records the refund that is owed for them."""

from collections.abc import Collection
from dataclasses import dataclass
from datetime import UTC

from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import ConflictError, KeyReusedError, NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.holder_messages import holder_updated
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.orders import check_buyer_or_seller
from services.ticketing.core.application.ports import Allotments, Events, Orders, TicketTypes
from services.ticketing.core.domain import holders, money, orders
from services.ticketing.core.domain.check_ins import without_provisional
from services.ticketing.core.domain.event_changes import EventChange
from services.ticketing.core.domain.events import Event, start_time
from services.ticketing.core.domain.orders import Order, Ticket, TicketStatus
from services.ticketing.refunds import domain
from services.ticketing.refunds.domain import ReturnQuote
from services.ticketing.refunds.storage import MongoRefundRights

BATCH = 50


async def schedule_event_refunds(
    ticket_types: TicketTypes, event_id: str, ticket_status: TicketStatus
) -> None:
    """Mark all ticket types of an event so that a background job refunds their tickets."""
    event_types = await ticket_types.list_all_by_event(event_id)
    type_ids = [ticket_type.id for ticket_type in event_types]
    await ticket_types.schedule_refunds(type_ids, ticket_status)


def _check_undisputed(order: Order) -> None:
    if order.payment.disputed:
        raise ConflictError("the order's payment is disputed at the buyer's bank")


@dataclass(frozen=True, kw_only=True)
class RefundUseCases:
    """Revokes tickets. `PaymentUseCases.run_due` then sends the refunds to the payment provider."""

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    allotments: Allotments
    order_writer: OrderWriter
    bulk_guard: BulkGuard
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def refund(
        self, caller: Identity, order_id: str, ticket_ids: Collection[str] | None
    ) -> Order:
        """Refund the given tickets of an order, or all unused tickets if `ticket_ids` is None.

        Raises:
            ForbiddenError: the caller did not create the event, or many refunds need step-up.
            NotFoundError: no such order.
            InvalidError: a ticket does not belong to the order.
            ConflictError: a ticket is not refundable or was not bought online, or is disputed.
        """

        async def work() -> Order:
            order = await self._get_for_seller(caller, order_id)
            _check_undisputed(order)
            refunded = await self._revoke(order, ticket_ids, "REFUNDED")
            await self.bulk_guard.count_refund(caller)
            await audit.record_team_action(self.outbox, caller, "order.refund", order_id)
            return refunded

        return await self.transaction(work)

    async def refund_amount(
        self, caller: Identity, order_id: str, amount: float, key: str
    ) -> Order:
        """Refund an amount in major units, once per idempotency key. The tickets stay valid.

        Raises:
            ForbiddenError: the caller did not create the event, or many refunds need step-up.
            NotFoundError: no such order.
            InvalidError: the amount is zero, or more than is left of the payment.
            KeyReusedError: the key was used for another amount.
            ConflictError: the payment is disputed.
        """
        digest = idempotency.digest(order_id, key)

        async def work() -> Order:
            order = await self._get_for_seller(caller, order_id)
            minor_amount = money.minor("amount", amount, order.currency)
            if digest in order.amount_refunds:
                if order.amount_refunds[digest] != minor_amount:
                    raise KeyReusedError("Idempotency-Key: was used for another amount")
                return order
            _check_undisputed(order)
            changed = orders.with_amount_refunded(order, minor_amount, digest)
            await self.bulk_guard.count_refund(caller)
            await audit.record_team_action(self.outbox, caller, "order.refund", order_id)
            return await self._write(order, changed, "amount")

        return await self.transaction(work)

    async def _get_for_seller(self, caller: Identity, order_id: str) -> Order:
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        event = await get_event(self.events, order.event_id, caller.user_id)
        event.check_seller(caller.user_id)
        caller.check_event(order.event_id)
        if order.is_issued_by_organizer:
            message = "orderId: was not bought online: void the sale or revoke the tickets instead"
            raise ConflictError(message, field="orderId")
        return order

    async def quote_return(
        self, caller: Identity, order_id: str, ticket_ids: Collection[str] | None
    ) -> ReturnQuote:
        """Return what the buyer would get back for tickets, or for all unused ones if None.

        Raises:
            ForbiddenError: the order belongs to another user.
            NotFoundError: no such order.
            InvalidError: a ticket does not belong to the order.
            ConflictError: the tickets cannot be returned.
        """
        return await self._quote(await self._get_for_buyer(caller, order_id), ticket_ids)

    async def return_tickets(
        self, caller: Identity, order_id: str, ticket_ids: Collection[str], expected_amount: float
    ) -> Order:
        """Put the buyer's tickets back on sale, and refund the amount that the buyer was shown.

        Raises:
            ConflictError: the refund is no longer `expected_amount`, in major units. The errors of
                `quote_return` apply too.
        """

        async def work() -> Order:
            order = await self._get_for_buyer(caller, order_id)
            quote = await self._quote(order, ticket_ids)
            amount = money.major(quote.amount, order.currency)
            if amount != expected_amount:
                message = f"expectedAmount: the refund is now {amount:.2f} {order.currency}"
                raise ConflictError(message, code="amount-changed", field="expectedAmount")
            return await self._write(order, quote.order, "returned" if order.total else None)

        return await self.transaction(work)

    async def _get_for_buyer(self, caller: Identity, order_id: str) -> Order:
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        caller.check_self(order.buyer_id)
        return order

    async def _quote(
        self, order: Order, ticket_ids: Collection[str] | None, holder_id: str | None = None
    ) -> ReturnQuote:
        event = await self.events.get(order.event_id) or Event()
        quote = domain.quote(order, event, ticket_ids, self.clock(), holder_id=holder_id)
        tickets = [order.ticket(ticket_id) for ticket_id in quote.ticket_ids]
        # A partial refund now would deprive the buyer of a full refund that is already scheduled.
        for type_id in {ticket.type_id for ticket in tickets}:
            if await self.ticket_types.scheduled_refund_status(type_id):
                raise ConflictError("the tickets are being refunded in full", code="not-refundable")
        listing_ids = [ticket.allotment_id or "" for ticket in tickets if ticket.is_listed]
        if listing_ids and any(
            listing.is_resold for listing in await self.allotments.get_many(listing_ids)
        ):
            raise ConflictError("a ticket has been resold", code="not-refundable")
        return quote

    async def quote_held_ticket(self, caller: Identity, ticket_id: str) -> ReturnQuote:
        """Return what the payer would get back if the caller returned a ticket that they hold.

        Raises:
            ForbiddenError: another user holds the ticket.
            NotFoundError: no such ticket.
            ConflictError: the ticket cannot be returned.
        """
        order, ticket = await self._get_for_holder(caller, ticket_id)
        return await self._quote(order, [ticket_id], ticket.holder_id)

    async def return_held_ticket(
        self, caller: Identity, ticket_id: str, expected_percent: int = 100
    ) -> None:
        """Return a free ticket, or return a received ticket and refund its payer.

        Raises:
            ConflictError: the refund is no longer `expected_percent` of the price. The errors of
                `quote_held_ticket` and `return_free_ticket` apply too.
        """

        async def work() -> None:
            order, ticket = await self._get_for_holder(caller, ticket_id)
            if ticket.holder_id is None or not ticket.price:
                await self._return_free(order, ticket)
                return
            quote = await self._quote(order, [ticket_id], ticket.holder_id)
            if quote.percent != expected_percent:
                message = f"expectedPercent: the refund is now {quote.percent}% of the price"
                raise ConflictError(message, code="amount-changed", field="expectedPercent")
            await self._write(order, quote.order, "holder-returned")

        await self.transaction(work)

    async def _get_for_holder(self, caller: Identity, ticket_id: str) -> tuple[Order, Ticket]:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        caller.check_self(order.holder_of(ticket))
        return order, ticket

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
            if not caller.is_account(order.buyer_id):
                await audit.record_team_action(self.outbox, caller, "order.retry-refund", order_id)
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
            ConflictError: the ticket has a price, is for a table, or is not unused and valid.
        """

        async def work() -> None:
            await self._return_free(*await self._get_for_holder(caller, ticket_id))

        await self.transaction(work)

    async def _return_free(self, order: Order, ticket: Ticket) -> None:
        if order.table is not None:
            raise domain.whole_table_error()
        event = await self.events.get(order.event_id) or Event()
        unused = without_provisional(order, [ticket.id], event, self.clock())
        ticket = unused.ticket(ticket.id)
        if ticket.price or ticket.has_used_add_on or ticket.status not in {"ACTIVE", "CANCELLED"}:
            message = "ticketId: only an unused free ticket can be returned"
            raise ConflictError(message, field="ticketId")
        if ticket.status == "ACTIVE":
            await self._write(order, orders.refunded(unused, [ticket.id], "CANCELLED"))

    async def _revoke(
        self, order: Order, ticket_ids: Collection[str] | None, status: TicketStatus
    ) -> Order:
        return await self._write(order, orders.refunded(order, ticket_ids, status))

    async def _write(
        self, order: Order, changed: Order, reason: outgoing_messages.RefundReason | None = None
    ) -> Order:
        next_version = replace(changed, version=order.version + 1)
        has_other_tickets = await self.orders.has_other_tickets(order)
        messages = outgoing_messages.order_changed(
            order, next_version, creator_id=None, has_other_tickets=has_other_tickets, reason=reason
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
                changed = orders.with_types_refunded(order, type_ids, status)
                if changed != order:
                    await self._write(order, changed)

        await self.transaction(work)


@dataclass(frozen=True, kw_only=True)
class RefundRightsFollower:
    """Records the start that old orders agreed to, and notifies payers who can now withdraw."""

    rights: MongoRefundRights
    orders: Orders
    order_writer: OrderWriter

    async def follow(self, change: EventChange) -> None:
        """Apply a change of the date or venue, in the caller's transaction."""
        if start := start_time(change.before):
            await self.rights.fill_event_start(change.event_id, start.replace(tzinfo=UTC))
        allows_withdrawal = change.is_move or change.is_restriction
        if allows_withdrawal and change.before.is_on_sale and change.after.is_on_sale:
            for order in await self.rights.list_with_deleted_holder(change.event_id):
                await self._notify_payer(order)

    async def _notify_payer(self, order: Order) -> None:
        # The announcement of a move reaches only the users who hold a ticket.
        tickets = holders.tickets_of(order, DELETED_USER_ID)
        ticket = next((item for item in tickets if item.price and item.status == "ACTIVE"), None)
        if ticket is None or order.buyer_id == DELETED_USER_ID:
            return
        changed = replace(order, version=order.version + 1)
        message = await holder_updated(
            self.orders, changed, ticket.id, order.buyer_id, "returnable"
        )
        await self.order_writer.write(order, changed, message)
