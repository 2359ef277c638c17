"""Emails the tickets of an order to its buyer again."""

from dataclasses import dataclass
from datetime import timedelta

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import DELETED_USER_ID, OrderResendRequested
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.emails import DAILY_LIMIT, check_daily_limit

# A second request within this time is a double click or a retry.
DUPLICATE_PERIOD = timedelta(minutes=1)
RESENDS = Counter("eventonight_ticket_resends_total", "Ticket emails that organizers resent.")


@dataclass(frozen=True, kw_only=True)
class ResendUseCases:
    """Requests another confirmation email. The notifications service looks up the address."""

    events: Events
    orders: Orders
    order_writer: OrderWriter
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def resend(self, caller: Identity, order_id: str) -> None:
        """Email an order's tickets to its buyer, unless they were resent in the last minute.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such order.
            ConflictError: the order has no unused valid ticket, or the buyer's account is deleted.
            TooManyRequestsError: the order has reached the daily limit.
        """
        if await self.transaction(lambda: self._request_email(caller, order_id)):
            RESENDS.inc()

    async def _request_email(self, caller: Identity, order_id: str) -> bool:
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        event = await get_event(self.events, order.event_id, caller.user_id)
        event.check_seller(caller.user_id)
        caller.check_event(order.event_id)
        own_part = holders.part_held_by(order, order.buyer_id)
        if not own_part.has_tickets("ACTIVE") or event.status == "CANCELLED":
            raise ConflictError("orderId: the buyer holds no unused valid tickets", field="orderId")
        if order.is_issued_by_organizer:
            message = "orderId: was not bought online: revoke the tickets and send new ones"
            raise ConflictError(message, field="orderId")
        if order.user_id == DELETED_USER_ID:
            raise ConflictError("orderId: the buyer's account is deleted", field="orderId")
        now = self.clock()
        if order.resent_at and now - order.resent_at[0] < DUPLICATE_PERIOD:
            return False
        check_daily_limit(order.resent_at, now)
        resent_at = (now, *order.resent_at)[:DAILY_LIMIT]
        requested = OrderResendRequested(
            order_id=order.id,
            order_number=order.number,
            user_id=order.user_id,
            event_id=order.event_id,
            event_name=event.title,
            language=order.language,
        )
        changed = replace(order, resent_at=resent_at, version=order.version + 1)
        await audit.record_team_action(self.outbox, caller, "order.resend", order_id, order.number)
        await self.order_writer.write(order, changed, requested)
        return True
