"""Applies payment updates to orders, releases unpaid holds and sends refunds to the provider."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import TooManyRequestsError, UnavailableError
from services.contracts.messages import DELETED_USER_ID, Message
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime import logs
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions
from services.ticketing.core.application import outgoing_messages
from services.ticketing.core.application.buyer_orders import list_counted_orders
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, EventTransaction, Orders, TicketTypes
from services.ticketing.core.domain import buyer_limits, check_ins, orders, stock, withdrawals
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Due, Order, Payment
from services.ticketing.payments.application.ports import CancelLinks, PaymentProvider, RefundGate

DUE_WORKERS = 4

log = logs.get(__name__)


def _gains_tickets(before: Order, after: Order) -> bool:
    return any(movement.takes_stock for movement in stock.movements(before, after))


def _kept_place_until_end(order: Order, event: Event | None) -> bool:
    """Return whether a chargeback revoked an order's tickets only after the event had taken place.

    The organizer could not sell these places again, so a late win of the dispute refunds nothing.
    """
    revoked_at = orders.charged_back_at(order)
    if event is None or revoked_at is None:
        return False
    return event.has_ended(revoked_at) and event.accepts_payment(order.created_at, order.created_at)


@dataclass(frozen=True, kw_only=True)
class PaymentUseCases:
    """Confirms, cancels and refunds orders according to their state at the payment provider."""

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    provider: PaymentProvider | None
    refund_gate: RefundGate | None
    cancel_links: CancelLinks
    restrictions: Restrictions
    outbox: Outbox
    transaction: EventTransaction
    clock: Clock = utc_now

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """The background jobs, by name."""
        # Separate jobs, because refunding a large event takes hours and must not delay hold expiry.
        return {
            "due holds": partial(self.run_due, "hold"),
            "due refunds": partial(self.run_due, "refund"),
        }

    async def settle(
        self, order_id: str, payment: Payment, *, at: datetime | None = None
    ) -> Order | None:
        """Apply a payment update to an order in a new transaction. See `apply_payment`."""
        order = await self.orders.get(order_id)
        if order is None:
            return None
        work = partial(self.apply_payment, order_id, payment, at=at)
        return await self.transaction(order.event_id, work)

    async def apply_payment(
        self, order_id: str, payment: Payment, *, at: datetime | None = None
    ) -> Order | None:
        """Apply a payment update to an order, in the caller's transaction. This is idempotent.

        A payment that arrives after the hold has expired is refunded if the tickets are no longer
        available or would exceed the buyer's limit. `at` is the time of a replayed update, so that
        a payment is not refunded only because the event has ended or its sale was stopped since.

        Returns:
            The updated order, or None if the order does not exist.
        """
        order = await self.orders.get(order_id)
        if order is None:
            return None
        event = await self.events.get(order.event_id)
        now = at or self.clock()
        takes_place = event is not None and event.accepts_payment(order.created_at, now)
        deliverable = takes_place and order.user_id != DELETED_USER_ID
        if at is None and self._is_sale_stopped(order, event or Event()):
            deliverable = False
        kept_place = _kept_place_until_end(order, event)
        deliverable = deliverable or kept_place
        settled = orders.settled(order.with_payment(payment), now, deliverable=deliverable)
        if settled == order:
            return order
        settled = withdrawals.with_payment_time(order, settled, event or Event(), now)
        is_restored = (
            order.status != "PENDING" and not kept_place and _gains_tickets(order, settled)
        )
        is_over_limit = is_restored and await self._exceeds_buyer_limit(settled, event or Event())
        if not is_over_limit:
            after, messages = await self._next_version(order, settled, event)
            if await self.order_writer.try_write(order, after, *messages) is not None:
                return after
        if order.was_confirmed:
            refunded = orders.settled(order.with_payment(payment), now, deliverable=False)
        else:
            refunded = orders.with_full_refund_due(order.with_payment(payment))
        after, messages = await self._next_version(order, refunded, event)
        await self.order_writer.write(order, after, *messages)
        return after

    def _is_sale_stopped(self, order: Order, event: Event) -> bool:
        """Return whether a payment that arrives now must be refunded because of a measure."""
        # The buyer committed to a delayed payment, such as a bank debit, before the measure.
        if order.status == "PENDING" and order.payment.is_processing:
            return False
        return self.restrictions.active.stops_sales(order.event_id, event.creator_id)

    async def _next_version(
        self, before: Order, after: Order, event: Event | None
    ) -> tuple[Order, Sequence[Message]]:
        """Return the version of an order to store, and the messages that announce it."""
        if event is not None and (before.status, after.status) == ("CANCELLED", "COMPLETED"):
            # A move voids no check-in of an order that has lost a dispute, so its late win must.
            after = check_ins.without_premature(after, event)
        after = orders.with_dispute_history(before, after, self.clock())
        after = withdrawals.with_restarted_deadline(before, after, event or Event(), self.clock())
        after = replace(after, version=before.version + 1)
        # Only refund messages mention the buyer's other tickets, so ordinary sales skip the query.
        may_refund = (
            before.status == "COMPLETED"
            or after.refund_due > before.refund_due
            or after.payment.refunded > 0
            or after.payment.refunded_by_bank > before.payment.refunded_by_bank
        )
        messages = outgoing_messages.order_changed(
            before,
            after,
            creator_id=None if event is None else event.creator_id,
            has_other_tickets=may_refund and await self.orders.has_other_tickets(before),
        )
        return after, messages

    async def _exceeds_buyer_limit(self, order: Order, event: Event) -> bool:
        # A partly charged-back order is still among the buyer's stored orders.
        counted_orders = await list_counted_orders(self.orders, order)
        other_orders = [other for other in counted_orders if other.id != order.id]
        ticket_types = await self.ticket_types.get_many(orders.type_ids_of(order, *other_orders))
        excess = buyer_limits.find_excess(order, other_orders, event, ticket_types.values())
        return excess is not None

    async def cancel_by_link(self, token: str) -> None:
        """Cancel the unpaid order identified by the token of a cancel link. Ignore invalid tokens.

        Raises:
            UnavailableError: the payment provider is unavailable. A background job retries.
        """
        order_id = self.cancel_links.order_id(token)
        order = await self.orders.get(order_id) if order_id else None
        if order is None:
            return
        try:
            await self.cancel_order(order)
        except UnavailableError:
            await self.orders.shorten_hold(order.id, self.clock())
            raise

    async def cancel_order(self, order: Order) -> None:
        """Expire a pending order's Checkout Session and release its tickets.

        If the provider reports that the buyer has just paid, the order is confirmed instead.

        Raises:
            UnavailableError: the payment provider is unavailable.
        """
        if order.status == "PENDING":
            await self.settle(order.id, await self._expire_session(order))

    async def cancel_as(self, caller: Identity, order: Order) -> None:
        """Cancel an order like `cancel_order`, on the request of an authorized caller."""
        payment = await self._expire_session(order) if order.status == "PENDING" else None

        async def work() -> None:
            if payment is not None:
                await self.apply_payment(order.id, payment)
            if not caller.is_account(order.buyer_id):
                await audit.record_team_action(self.outbox, caller, "order.cancel", order.id)

        await self.transaction(order.event_id, work)

    async def _expire_session(self, order: Order) -> Payment:
        if self.provider is None:
            return Payment(has_ended=True)
        if order.awaits_session:
            # A session's URL is stored before the buyer gets it, so this order cannot be paid.
            if await self.orders.try_end_without_session(order.id):
                return Payment(has_ended=True)
            order = await self.orders.get(order.id) or order
        return await self.provider.expire_session(order, self.cancel_links.url(order))

    async def run_due(self, due: Due) -> None:
        """Process orders in the background until cancelled.

        Args:
            due: "hold" to cancel unpaid orders that have expired, or "refund" to send outstanding
                refunds to the payment provider.
        """
        poller = self.orders.hold_poller if due == "hold" else self.orders.refund_poller
        await poller.run(partial(self.process_next_due, due), workers=DUE_WORKERS)

    async def process_next_due(self, due: Due) -> bool:
        """Cancel one expired unpaid order (`due="hold"`) or send one refund (`due="refund"`).

        Returns:
            False if no order is due. After a provider outage or an overload, it is retried later.
        """
        order = await self.orders.claim_due(due, self.clock())
        if order is None:
            return False
        try:
            if order.status == "PENDING":
                await self.cancel_order(order)
            elif self.provider is not None and await self._may_refund(order):
                await self.settle(order.id, await self.provider.refund(order))
        except UnavailableError as error:
            log.warning("payment provider unavailable", order=order.id, error=str(error))
        except TooManyRequestsError:
            log.warning("sale overloaded, will retry the order", order=order.id)
        return True

    async def _may_refund(self, order: Order) -> bool:
        return self.refund_gate is None or await self.refund_gate.allows(order)
