"""Replaces the code of a ticket, so that copies of the old code are rejected at check-in."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.guest_buyers import is_guest_buyer, order_id_of
from services.contracts.messages import DELETED_USER_ID, Message, OrderTicketReissued
from services.kit import audit
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.kit.storage.revocations import Revocations
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.holder_messages import holder_updated
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.emails import DAILY_LIMIT, check_daily_limit
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.ticket_codes import MAX_GENERATION
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.tickets.domain import is_valid
from services.ticketing.transfers.storage import MongoTicketTransfers

REISSUES = Counter("eventonight_ticket_reissues_total", "Ticket codes that organizers reissued.")


@dataclass(frozen=True, kw_only=True)
class ReissueUseCases:
    """Increments a ticket's generation. The notifications service sends the new ticket."""

    events: Events
    orders: Orders
    order_writer: OrderWriter
    transfers: MongoTicketTransfers
    record_revocation: Callable[[str, int], Awaitable[None]]
    revoked_links: Revocations
    guest_links: MongoGuestLinks
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def reissue(self, caller: Identity, ticket_id: str, generation: int) -> None:
        """Replace the code of the given generation. Do nothing if it is already replaced.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such ticket.
            ConflictError: the ticket cannot be reissued, or has not reached this generation.
            TooManyRequestsError: the ticket has reached the daily limit.
        """
        if await self.transaction(lambda: self._replace_code(caller, ticket_id, generation)):
            REISSUES.inc()

    async def _replace_code(self, caller: Identity, ticket_id: str, generation: int) -> bool:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        event = await get_event(self.events, order.event_id, caller.user_id)
        event.check_seller(caller.user_id)
        caller.check_event(order.event_id)
        ticket = order.ticket(ticket_id)
        if generation < ticket.generation:
            return False
        if generation > ticket.generation:
            raise ConflictError(
                f"generation: expected {ticket.generation}",
                code="unknown-generation",
                field="generation",
            )
        _check_reissuable(order, ticket, event)
        now = self.clock()
        check_daily_limit(ticket.reissued_at, now)
        reissued_at = (now, *ticket.reissued_at)[:DAILY_LIMIT]
        reissued = replace(ticket, generation=ticket.next_generation, reissued_at=reissued_at)
        message: Message = OrderTicketReissued(
            order_id=order.id,
            order_number=order.number,
            user_id=order.user_id,
            event_id=order.event_id,
            event_name=event.title,
            language=order.language,
            ticket_id=ticket_id,
            generation=reissued.generation,
        )
        changed = replace(order.with_ticket(reissued), version=order.version + 1)
        if ticket.holder_id is not None:
            # `OrderTicketReissued` would make the notifications service send the payer's tickets.
            message = await holder_updated(
                self.orders, changed, ticket_id, ticket.holder_id, "reissued"
            )
            if is_guest_buyer(ticket.holder_id):
                await self.guest_links.revoke(order_id_of(ticket.holder_id))
        elif (buyer := order.guest_buyer) is not None:
            # A leaked link would show the new code. The email with that code has the new link.
            await self.revoked_links.add(f"{order.id}:{buyer.link_generation}")
            buyer = replace(buyer, link_generation=buyer.link_generation + 1)
            changed = replace(changed, guest_buyer=buyer)
        if transfer := await self.transfers.find_offered(ticket_id):
            # A leaked transfer link would give the ticket, with a valid code, to a stranger.
            await self.transfers.save(transfer.closed("withdrawn", now))
        await self.record_revocation(ticket_id, reissued.generation - 1)
        await audit.record_team_action(
            self.outbox, caller, "ticket.reissue", ticket_id, order.number
        )
        await self.order_writer.write(order, changed, message)
        return True


def _check_reissuable(order: Order, ticket: Ticket, event: Event) -> None:
    # Even without re-entry, the code of a used ticket works again after an undo or a rule change.
    if not is_valid(order, ticket, event):
        reason = "expected a valid ticket"
    elif order.is_issued_by_organizer:
        reason = "was not bought online: revoke the tickets and send new ones"
    elif order.holder_of(ticket) == DELETED_USER_ID:
        reason = "the holder's account is deleted, so a new code cannot be delivered"
    elif ticket.generation >= MAX_GENERATION:
        reason = f"a code can be replaced at most {MAX_GENERATION} times"
    else:
        return
    raise ConflictError(f"ticketId: {reason}", code="not-reissuable", field="ticketId")
