"""Informs the buyer and the organizer that a lost order is refunded (ADR 109)."""

from dataclasses import dataclass

from services.contracts.messages import DELETED_USER_ID, LostOrderRefunded
from services.contracts.orders import LostOrderBuyer
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.money import major
from services.ticketing.payments.application.ports import PaymentProvider
from services.ticketing.payments.domain import LostOrder
from services.ticketing.payments.storage.lost_orders import MongoLostOrders


@dataclass(frozen=True, kw_only=True)
class LostOrderNotices:
    """Reads the buyer from the payment provider, so that the installation stores no address."""

    lost_orders: MongoLostOrders
    events: Events
    provider: PaymentProvider | None
    outbox: Outbox
    transaction: Transaction

    async def announce_refund(self, lost_order: LostOrder) -> None:
        """Publish that an order is being refunded, once.

        Raises:
            UnavailableError: the payment provider is unavailable.
        """
        if lost_order.is_announced or self.provider is None:
            return
        details = await self.provider.session_details(lost_order.payment.session_id)
        # The restore may have lost the event too.
        event = await self.events.get(details.event_id) if details.event_id else None
        has_organizer = event is not None and event.creator_id not in {"", DELETED_USER_ID}
        message = LostOrderRefunded(
            order_id=lost_order.id,
            order_number=details.order_number,
            event_id=details.event_id if event else None,
            event_name=details.event_title or (event.title if event else None),
            creator_id=event.creator_id if event and has_organizer else None,
            amount=major(lost_order.refundable_now, lost_order.currency),
            currency=lost_order.currency,
            restored_to=instant_text(lost_order.restored_to) if lost_order.restored_to else None,
        )

        async def work() -> None:
            if await self.lost_orders.try_mark_announced(lost_order.id):
                await self.outbox.append(message, key=lost_order.id, version=lost_order.version)

        await self.transaction(work)

    async def buyer(self, order_id: str) -> LostOrderBuyer | None:
        """Return the recipient of an announced refund's email.

        Raises:
            UnavailableError: the payment provider is unavailable.
        """
        lost_order = await self.lost_orders.find(order_id)
        if lost_order is None or not lost_order.is_announced or self.provider is None:
            return None
        details = await self.provider.session_details(lost_order.payment.session_id)
        return LostOrderBuyer(details.email, details.language) if details.email else None
