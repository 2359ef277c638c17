"""Finds the ticket that a device has scanned."""

from collections.abc import Sequence
from dataclasses import dataclass

import msgspec

from services.contracts.errors import NotFoundError
from services.ticketing.core.application.ports import Orders
from services.ticketing.core.domain import holders, short_codes, ticket_codes
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.door.application.outside_codes import find_outside_order
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.application.short_codes import ShortCodeLookup
from services.ticketing.door.domain.verdicts import Verdict
from services.ticketing.tickets.application import Keys


class Found(msgspec.Struct, frozen=True):
    """A ticket of the device's event, and the generation that was presented for it."""

    order: Order
    ticket: Ticket
    generation: int


class NotFound(msgspec.Struct, frozen=True):
    """Why a scan identifies no ticket of the device's event."""

    verdict: Verdict
    other_event_id: str | None = None


@dataclass(frozen=True, kw_only=True)
class TicketCodeReader:
    """Verifies codes, and confines a device to the tickets of its event."""

    orders: Orders
    keys: Keys
    short_code_lookup: ShortCodeLookup

    async def count_if_typed(self, session: DeviceSession, code: str | None) -> None:
        """Count a short code towards the device's limit. Call this outside a transaction.

        Raises:
            TooManyRequestsError: the device has reached the hourly limit.
        """
        if short_codes.parse(code or ""):
            await self.short_code_lookup.count_attempt(session.device.id)

    async def find(
        self, session: DeviceSession, code: str | None, ticket_id: str | None
    ) -> Found | NotFound:
        """Return the ticket of a code, another ticket of the code's order, or a ticket by ID."""
        if code is None and ticket_id is not None:
            order = await self.orders.find_by_ticket(ticket_id)
            if order is None or order.event_id != session.device.event_id:
                return NotFound("unknown")
            return _by_id(order, ticket_id)
        scanned = await self._verify(session, code or "")
        if isinstance(scanned, NotFound) or ticket_id is None or ticket_id == scanned.ticket.id:
            return scanned
        if scanned.generation < scanned.ticket.generation:
            return NotFound("replaced")
        if not any(ticket.id == ticket_id for ticket in _group(scanned).tickets):
            return NotFound("unknown")
        return _by_id(scanned.order, ticket_id)

    async def order(self, session: DeviceSession, code: str) -> tuple[Order, Sequence[Ticket]]:
        """Return the order of a code, and its tickets that the code's holder has.

        Raises:
            UnauthenticatedError: the device is revoked or expired.
            NotFoundError: the code is not a current code of the device's event.
            TooManyRequestsError: the device has sent too many short codes.
        """
        session.check_active()
        await self.count_if_typed(session, code)
        scanned = await self._verify(session, code)
        if isinstance(scanned, NotFound) or scanned.generation < scanned.ticket.generation:
            raise NotFoundError("code: expected a current code of this event", field="code")
        return scanned.order, _group(scanned).tickets

    async def _verify(self, session: DeviceSession, text: str) -> Found | NotFound:
        event_id = session.device.event_id
        # An outside code can look like a short code, or be signed by another installation.
        is_signed = ticket_codes.parse(text) is not None
        own = await self._verify_own(session, text) if is_signed else None
        if isinstance(own, Found):
            return own
        if order := await find_outside_order(self.orders, event_id, text):
            return _by_id(order, order.tickets[0].id)
        return own or await self._verify_own(session, text)

    async def _verify_own(self, session: DeviceSession, text: str) -> Found | NotFound:
        event_id = session.device.event_id
        if short_code := short_codes.parse(text):
            code = await self.short_code_lookup.signed_code(event_id, short_code)
        else:
            code = ticket_codes.parse(text)
        if code is None:
            return NotFound("unknown" if short_code else "unreadable")
        order = await self.orders.find_by_ticket(code.ticket_id)
        if order is None:
            types = session.ticket_types
            is_genuine = any(self.keys.verify(code, event_id, item.id) for item in types)
            return NotFound("unknown" if is_genuine else "forged")
        ticket = order.ticket(code.ticket_id)
        if not self.keys.verify(code, order.event_id, ticket.type_id):
            return NotFound("forged")
        if order.event_id != event_id:
            return NotFound("other-event", order.event_id)
        return Found(order, ticket, code.generation)


def _group(scanned: Found) -> Order:
    """Return the part of an order that a code can admit: the tickets of the same holder."""
    return holders.door_group(scanned.order, scanned.ticket)


def _by_id(order: Order, ticket_id: str) -> Found | NotFound:
    ticket = next((ticket for ticket in order.tickets if ticket.id == ticket_id), None)
    return NotFound("unknown") if ticket is None else Found(order, ticket, ticket.generation)
