"""Admits attendees through an organizer's account, without a door device."""

from dataclasses import dataclass
from datetime import datetime
from typing import Literal

import msgspec

from services.contracts import idempotency
from services.contracts.errors import ForbiddenError, InvalidError
from services.contracts.teams import Permission
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Bars, Events, Orders
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.core.domain.ticket_codes import TicketCode
from services.ticketing.door.application.account_check_in import AccountCheckIn
from services.ticketing.door.application.outside_codes import find_outside_order
from services.ticketing.door.application.ports import SettingsStore
from services.ticketing.door.application.short_codes import ShortCodeLookup
from services.ticketing.door.domain.verdicts import Verdict
from services.ticketing.tickets.application import Keys

RejectionReason = Literal[
    "used",
    "unpaid",
    "disputed",
    "cancelled",
    "refunded",
    "other-event",
    "too-early",
    "too-late",
    "replaced",
    "cut-off",
]
REJECTION_REASONS: dict[Verdict, RejectionReason] = {
    "unpaid": "unpaid",
    "disputed": "disputed",
    "cancelled": "cancelled",
    "refunded": "refunded",
    "replaced": "replaced",
    "cut-off": "cut-off",
    "too-early": "too-early",
    "too-late": "too-late",
}


class UnsignedTicket(msgspec.Struct, frozen=True):
    """A ticket that an organizer identifies without its code.

    A leaked code reveals the ticket ID, so an ID alone counts as generation 0.
    """

    ticket_id: str
    generation: int = 0


class Admission(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a check-in attempt.

    Args:
        rejection_reason: the reason for the rejection, or None if the attendee is admitted.
        used_at: when the ticket was first checked in.
        is_barred: whether to warn the caller that the holder is barred. Only a door lead is warned.
    """

    order: Order
    ticket: Ticket
    event: Event
    rejection_reason: RejectionReason | None = None
    used_at: datetime | None = None
    is_barred: bool = False


@dataclass(frozen=True, kw_only=True)
class AdmissionUseCases:
    """Checks an organizer's permission and the event's dates, and then checks a ticket in."""

    events: Events
    orders: Orders
    settings: SettingsStore
    check_in: AccountCheckIn
    bars: Bars
    keys: Keys
    short_code_lookup: ShortCodeLookup
    door_access: DoorAccess
    transaction: Transaction
    clock: Clock = utc_now

    async def admit(
        self,
        caller: Identity,
        presented: TicketCode | UnsignedTicket,
        event_id: str | None = None,
        *,
        key: str | None = None,
        is_legacy: bool = False,
    ) -> Admission:
        """Check in a ticket, or return the reason why it is rejected.

        Args:
            caller: the organizer who scans the ticket.
            presented: the scanned code, or the ticket's ID and generation.
            event_id: the event that the caller is checking attendees in for, if known.
            key: the idempotency key. Repeating a successful check-in with its key succeeds again.
            is_legacy: admit after the event if it has no end date, as the old contract does.

        Raises:
            ForbiddenError: the signature is invalid, the ticket is unknown, or the caller does not
                organize its event.
            InvalidError: the key is empty or too long.
            NotFoundError: `event_id` names another event that is unknown or a hidden draft.
        """
        key = None if key is None else idempotency.digest(caller.user_id or "", key)
        order = await self._order_of_ticket(presented.ticket_id)
        ticket = order.ticket(presented.ticket_id)
        if isinstance(presented, TicketCode) and not self.keys.verify(
            presented, order.event_id, ticket.type_id
        ):
            raise ForbiddenError("code: has an invalid signature", code="forged", field="code")
        event = await self.events.get(order.event_id) or Event()
        if event_id is not None and event_id != order.event_id:
            current_event = await get_event(self.events, event_id, caller.user_id)
            await self.door_access.check(caller, event_id, current_event)
            if isinstance(presented, UnsignedTicket):
                await self.door_access.check(caller, order.event_id, event)
            return Admission(
                order=order, ticket=ticket, event=event, rejection_reason="other-event"
            )
        await self.door_access.check(caller, order.event_id, event)
        # Only a signature proves that a generation above the stored one was issued.
        is_unproven = (
            isinstance(presented, UnsignedTicket) and presented.generation > ticket.generation
        )
        if presented.generation < ticket.generation or is_unproven:
            return Admission(order=order, ticket=ticket, event=event, rejection_reason="replaced")
        # `AccountCheckIn` applies the entry times.
        last_entry = (await self.settings.get(order.event_id)).last_entry(event)
        checks_time = bool(event.end_date) or not is_legacy
        is_extended = last_entry is not None and self.clock() < last_entry
        if checks_time and event_id is None and event.has_ended(self.clock()) and not is_extended:
            return Admission(
                order=order, ticket=ticket, event=event, rejection_reason="other-event"
            )
        is_lead = caller.can(Permission.MANAGE_DOOR)
        is_barred = is_lead and await self.bars.covers_holder(event, order, ticket)
        admission = await self._mark_used(caller, order, ticket, event, presented, key)
        return msgspec.structs.replace(admission, is_barred=is_barred)

    async def resolve_outside_code(
        self, caller: Identity, text: str, event_id: str
    ) -> TicketCode | None:
        """Return the signed code of the event's outside ticket with a scanned text, if any.

        Raises:
            ForbiddenError: the caller may not check in the event's attendees.
            NotFoundError: the event is unknown or a hidden draft.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        order = await find_outside_order(self.orders, event_id, text)
        return self.keys.sign(event_id, order.tickets[0]) if order else None

    async def resolve_short_code(
        self, caller: Identity, short_code: str, event_id: str | None
    ) -> TicketCode:
        """Return the signed code that a typed short code stands for.

        Raises:
            InvalidError: the event is missing, or none of its tickets has this code.
            ForbiddenError: the caller may not check in the event's attendees.
            NotFoundError: the event is unknown or a hidden draft.
            TooManyRequestsError: the caller has typed too many codes.
        """
        if event_id is None:
            raise InvalidError("eventId: is required with a short code", field="eventId")
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        await self.short_code_lookup.count_attempt(str(caller.acting_user()))
        code = await self.short_code_lookup.signed_code(event_id, short_code)
        if code is None:
            message = "code: no ticket of this event has this short code"
            raise InvalidError(message, code="unknown-short-code", field="code")
        return code

    async def undo_check_in(self, caller: Identity, ticket_id: str) -> None:
        """Make a checked-in ticket usable again. An unused ticket stays as it is.

        Raises:
            ForbiddenError: the ticket is unknown, or the caller may not check it in.
            ConflictError: the ticket is no longer valid.
        """
        event_id = (await self._order_of_ticket(ticket_id)).event_id
        event = await self.events.get(event_id) or Event()
        await self.door_access.check(caller, event_id, event)

        async def work() -> None:
            order = await self._order_of_ticket(ticket_id)
            await self.check_in.undo(order, ticket_id, _actor_id(caller, event))

        await self.transaction(work)

    async def _order_of_ticket(self, ticket_id: str) -> Order:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise ForbiddenError("ticketId: is not a ticket of your events")
        return order

    async def _mark_used(
        self,
        caller: Identity,
        order: Order,
        ticket: Ticket,
        event: Event,
        presented: TicketCode | UnsignedTicket,
        key: str | None,
    ) -> Admission:
        if event.status == "CANCELLED":
            return Admission(order=order, ticket=ticket, event=event, rejection_reason="cancelled")
        order, verdict = await self.check_in.admit(
            order,
            ticket.id,
            presented.generation,
            key,
            _actor_id(caller, event),
            without_code=isinstance(presented, UnsignedTicket),
        )
        ticket = order.ticket(ticket.id)
        reason = None if verdict == "accepted" else REJECTION_REASONS.get(verdict, "used")
        if ticket.status == "USED" and reason not in {None, "replaced", "too-early", "too-late"}:
            reason = "used"
        return Admission(
            order=order, ticket=ticket, event=event, rejection_reason=reason, used_at=ticket.used_at
        )


def _actor_id(caller: Identity, event: Event) -> str | None:
    """Return the user to name in the scan log, or None for the creator's own account."""
    return None if caller.is_account(event.creator_id) else caller.acting_user()
