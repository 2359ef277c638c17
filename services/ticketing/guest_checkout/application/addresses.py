"""Confirms or corrects the address of a guest buyer's order after the purchase (ADR 100)."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial

from msgspec.structs import replace

from services.contracts.errors import ConflictError
from services.contracts.messages import OrderResendRequested
from services.kit.restore_hooks import Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.buyer_orders import list_counted_orders
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import (
    Bars,
    Events,
    GuestAudience,
    Orders,
    TicketTypes,
)
from services.ticketing.core.domain import buyer_limits, emails, holders
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, type_ids_of
from services.ticketing.guest_checkout import domain
from services.ticketing.guest_checkout.application.secrets import GuestSecrets

CORRECTIONS = Counter(
    "eventonight_corrected_guest_addresses_total", "Email addresses that guest buyers corrected."
)


@dataclass(frozen=True, kw_only=True)
class GuestAddresses:
    """Changes unconfirmed addresses. Only a checkout token may call `correct` and `approve`.

    Args:
        revoke_code: records that a generation of a ticket's code was replaced.
    """

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    bars: Bars
    revoke_code: Callable[[str, int], Awaitable[None]]
    revoked_links: Revocations
    revoked_addresses: Revocations
    audience: GuestAudience
    secrets: GuestSecrets
    transaction: Transaction
    clock: Clock = utc_now

    def is_correctable(self, order: Order) -> bool:
        """Return whether `correct` accepts another address now."""
        return domain.is_correctable(order, self.clock())

    def is_link_locked(self, order: Order) -> bool:
        """Return whether the emailed link can only read the order now."""
        buyer = order.guest_buyer
        return buyer is not None and domain.is_link_locked(buyer, self.clock())

    async def correct(self, order_id: str, email: str) -> None:
        """Email the tickets to another address, and revoke everything that the old one received.

        Raises:
            InvalidError: the address is invalid.
            ConflictError: the address can no longer be corrected (``not-correctable``).
        """
        if await self.transaction(partial(self._correct, order_id, emails.email_address(email))):
            CORRECTIONS.inc()

    async def _correct(self, order_id: str, email: str) -> bool:
        order = await self.orders.get(order_id)
        if order and order.guest_buyer and order.guest_buyer.email == email:
            return False
        if order is None or order.guest_buyer is None or not self.is_correctable(order):
            raise _not_correctable()
        # Otherwise, a correction would deliver tickets to a barred address.
        if await self.bars.covers(await self.events.get(order.event_id) or Event(), "", email):
            raise _not_correctable()
        buyer = order.guest_buyer
        await self.revoked_links.add(f"{order.id}:{buyer.link_generation}")
        await self.revoked_addresses.add(f"{order.id}:{buyer.corrections}")
        for ticket in holders.tickets_of(order, order.buyer_id):
            await self.revoke_code(ticket.id, ticket.next_generation - 1)
        resend = OrderResendRequested(
            order_id=order.id,
            order_number=order.number,
            user_id=order.user_id,
            event_id=order.event_id,
            event_name=order.checkout.title,
            language=order.language,
        )
        messages = [resend] if holders.has_tickets(order, order.buyer_id) else []
        changed = domain.corrected(order, buyer, email, self.clock())
        await self.order_writer.write(order, changed, *messages)
        await self.audience.correct(order.id, email)
        return True

    async def approve(self, order_id: str) -> None:
        """Unlock the emailed link, because the buyer states that the address is correct."""

        async def work() -> None:
            order = await self.orders.get(order_id)
            if order and order.guest_buyer and order.guest_buyer.locked_until:
                buyer = replace(order.guest_buyer, locked_until=None)
                changed = replace(order, guest_buyer=buyer, version=order.version + 1)
                await self.order_writer.write(order, changed)

        await self.transaction(work)

    async def confirm(self, order_id: str, link_generation: int) -> None:
        """Confirm the address whose unlocked link was used, unless it was corrected meanwhile."""

        async def work() -> None:
            order = await self.orders.get(order_id)
            if order and order.guest_buyer and order.guest_buyer.link_generation == link_generation:
                changed = await self.confirmed(order)
                if changed != order:
                    await self.order_writer.write(
                        order, replace(changed, version=order.version + 1)
                    )

        await self.transaction(work)

    async def confirmed(self, order: Order) -> Order:
        """Return a copy whose address is confirmed, and which counts towards the mailbox's limit.

        An order that exceeds this limit continues to count towards the limit of its network.
        Otherwise, one mailbox could free the network's limit again and again.
        """
        buyer = order.guest_buyer
        if buyer is None or not buyer.is_unconfirmed or buyer.email == domain.LOST_ADDRESS:
            return order
        order = replace(order, guest_buyer=replace(buyer, is_unconfirmed=False, was_typed=True))
        moved = replace(order, mailbox_id=self.secrets.mailbox_id(buyer.email))
        counted = await list_counted_orders(self.orders, moved)
        others = [other for other in counted if other.id != order.id]
        event = await self.events.get(order.event_id) or Event()
        ticket_types = await self.ticket_types.get_many(type_ids_of(order, *others))
        excess = buyer_limits.find_excess(order, others, event, ticket_types.values())
        return order if excess else moved

    async def reapply_corrections(self, _: Restore, __: Report) -> None:
        """Remove the addresses that were corrected after a restore's target.

        The corrected address is lost. The buyer can enter it again on the order's page.
        """
        async for subject in self.revoked_addresses.restored():
            order_id, _separator, corrections = subject.rpartition(":")
            await self.transaction(partial(self._remove_address, order_id, int(corrections)))

    async def _remove_address(self, order_id: str, corrections: int) -> None:
        order = await self.orders.get(order_id)
        buyer = order.guest_buyer if order else None
        if order and buyer and buyer.email and buyer.corrections <= corrections:
            buyer = replace(
                buyer, is_unconfirmed=True, email=domain.LOST_ADDRESS, corrections=corrections + 1
            )
            changed = replace(order, guest_buyer=buyer, version=order.version + 1)
            await self.order_writer.write(order, changed)


def _not_correctable() -> ConflictError:
    message = "email: can no longer be corrected: contact the organizer"
    return ConflictError(message, code="not-correctable", field="email")
