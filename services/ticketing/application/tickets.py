"""Tickets: who has them, how they are printed, and who is let in with them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, Protocol

import msgspec
from msgspec.structs import replace

from services.contracts import idempotency
from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.ticketing.application.ports import Ports
from services.ticketing.domain.events import Event, User
from services.ticketing.domain.orders import (
    MAX_TICKETS,
    SOLD,
    Order,
    Ticket,
    TicketStatus,
    without_check_in,
)

Refusal = Literal["used", "unpaid", "disputed", "cancelled", "refunded", "other-event", "too-early"]
# Of one event, those that were given up among them.
EVERY_TICKET = Window(500, 0)
REFUSALS: dict[TicketStatus, Refusal] = {
    "PENDING_PAYMENT": "unpaid",
    "PAYMENT_FAILED": "unpaid",
    "USED": "used",
    "DISPUTED": "disputed",
    "CANCELLED": "cancelled",
    "REFUNDED": "refunded",
}


class Printed(msgspec.Struct, frozen=True, kw_only=True):
    """A ticket with what is printed on it.

    Args:
        address: what its code says: where the door reads whether it is good.
    """

    order: Order
    ticket: Ticket
    event: Event
    address: str


class Printer(Protocol):
    """Makes documents of tickets."""

    async def pdf(self, tickets: Sequence[Printed], language: str) -> bytes:
        """Return a PDF with a page for each ticket."""
        ...


class Wallet(Protocol):
    """Makes passes for the wallet on a phone."""

    async def package(self, ticket: Printed, language: str) -> bytes:
        """Return a signed pass.

        Raises:
            UnavailableError: it cannot be signed now.
        """
        ...


class Keys(Protocol):
    """The keys that tickets are signed with."""

    def sign(self, ticket_id: str) -> str:
        """Return a ticket's signature."""
        ...

    def is_genuine(self, ticket_id: str, signature: str) -> bool:
        """Tell whether a ticket's signature is by one of them."""
        ...

    def public_keys(self) -> Mapping[str, str]:
        """Return the public keys by their numbers, 32 bytes as base64url each."""
        ...


class Addresses(Protocol):
    """What tickets' codes say."""

    def address(self, ticket_id: str) -> str:
        """Return the address of a ticket's page, with its signature."""
        ...


class Admission(msgspec.Struct, frozen=True, kw_only=True):
    """Whether somebody is let in with a ticket, and if not, why.

    Args:
        refusal: why not, ``None`` if they are.
        used_at: when somebody was let in with it first.
    """

    order: Order
    ticket: Ticket
    event: Event
    refusal: Refusal | None = None
    used_at: datetime | None = None


@dataclass(frozen=True, kw_only=True)
class TicketUseCases(Ports):
    """The use cases, on ports; ``wallet`` is there where passes can be signed."""

    printer: Printer
    wallet: Wallet | None = None
    keys: Keys
    addresses: Addresses

    async def get(self, caller: Identity, ticket_id: str) -> tuple[Order, Ticket]:
        """Return the caller's ticket and its order.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: no such ticket.
        """
        order = await self.orders.of_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        caller.check_self(order.user_id)
        return order, order.ticket(ticket_id)

    async def order(self, caller: Identity, order_id: str) -> Order:
        """Return the caller's order.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: no such order.
        """
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        caller.check_self(order.user_id)
        return order

    async def page(
        self, caller: Identity, user_id: str, event_id: str | None, asked: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a part of somebody's tickets, the last bought first, and how many there are.

        Raises:
            ForbiddenError: somebody else's.
        """
        caller.check_self(user_id)
        return await self.orders.tickets(user_id, event_id, asked)

    async def codes(self, found: Sequence[tuple[Order, Ticket]]) -> Mapping[str, str]:
        """Return what the codes of tickets say, by their ids; only of those that open a door."""
        events = await self.events.get_many(list({order.event_id for order, _ in found}))
        cancelled = {key for key, event in events.items() if event.status == "CANCELLED"}
        return {
            ticket.id: self.addresses.address(ticket.id)
            for order, ticket in found
            if ticket.status == "ACTIVE" and order.event_id not in cancelled
        }

    async def event_ids(
        self,
        caller: Identity,
        user_id: str,
        status: str | None,
        asked: Window,
        *,
        newest: bool = False,
    ) -> tuple[Sequence[str], int]:
        """Return the events that somebody has tickets of, by their dates, and how many there are.

        Raises:
            ForbiddenError: somebody else's.
        """
        caller.check_self(user_id)
        events = await self.events.get_many(list(await self.orders.event_ids(user_id)))
        fitting = [key for key, one in events.items() if status is None or one.status == status]
        fitting.sort(key=lambda key: (events[key].date or "", key), reverse=newest)
        return fitting[asked.offset : asked.offset + asked.limit], len(fitting)

    async def admit(
        self,
        caller: Identity,
        ticket_id: str,
        signature: str | None,
        event_id: str | None = None,
        *,
        key: str | None = None,
        is_legacy: bool = False,
    ) -> Admission:
        """Let somebody in with a ticket, once, or return why not.

        Args:
            caller: who is at the door.
            ticket_id: the ticket's.
            signature: from its code; one without is good, too, as long as the caller may know it.
            event_id: at whose door the caller is, where that is known.
            key: of this check; one that let somebody in says so again when its caller repeats it.
            is_legacy: admit at any time if the event has no end date, as the old contract does.

        Raises:
            ForbiddenError: the signature is not ours, or the ticket is of nobody's whom the caller
                lets in; whether there is such a ticket is not told.
            InvalidError: the key is empty or too long.
        """
        key = None if key is None else idempotency.digest(caller.user_id or "", key)
        order = await self._order_of_code(ticket_id, signature)
        event = await self.events.get(order.event_id) or Event()
        ticket = order.ticket(ticket_id)
        if event_id is not None and event_id != order.event_id:
            (await self.event(event_id, caller.user_id)).check_door(caller.user_id)
            if signature is None:
                event.check_door(caller.user_id)
            return Admission(order=order, ticket=ticket, event=event, refusal="other-event")
        event.check_door(caller.user_id)
        checks_time = bool(event.end_date) or not is_legacy
        if checks_time and event_id is None and event.has_ended(self.clock()):
            return Admission(order=order, ticket=ticket, event=event, refusal="other-event")
        is_valid = ticket.status == "ACTIVE" and event.status != "CANCELLED"
        if checks_time and is_valid and event.is_too_early_to_admit(self.clock()):
            return Admission(order=order, ticket=ticket, event=event, refusal="too-early")
        return await self._use(order, ticket, event, key)

    async def undo_check_in(self, caller: Identity, ticket_id: str) -> None:
        """Make a checked-in ticket usable again. An unused ticket stays as it is.

        Raises:
            ForbiddenError: the ticket is unknown, or the caller may not check it in.
            ConflictError: the ticket is no longer valid.
        """

        async def work() -> None:
            order = await self._order_of_code(ticket_id, None)
            (await self.events.get(order.event_id) or Event()).check_door(caller.user_id)
            changed = without_check_in(order, ticket_id)
            if changed != order:
                await self.store(order, replace(changed, version=order.version + 1))

        await self.transaction(work)

    async def _order_of_code(self, ticket_id: str, signature: str | None) -> Order:
        if signature is not None and not self.keys.is_genuine(ticket_id, signature):
            raise ForbiddenError("s: is not the signature of this ticket", code="forged", field="s")
        order = await self.orders.of_ticket(ticket_id)
        if order is None:
            raise ForbiddenError("ticketId: is not a ticket of your events")
        return order

    async def _use(self, order: Order, ticket: Ticket, event: Event, key: str | None) -> Admission:
        if event.status == "CANCELLED":
            return Admission(order=order, ticket=ticket, event=event, refusal="cancelled")
        # To take back all tickets of a large type takes minutes.
        if ticket.status == "ACTIVE" and (
            status := await self.types.closing_status(ticket.type_id)
        ):
            return Admission(order=order, ticket=ticket, event=event, refusal=REFUSALS[status])
        now = self.clock()
        if await self.orders.admit(ticket.id, now, key):
            return Admission(order=order, ticket=ticket, event=event, used_at=now)
        # Somebody else was faster, or it was not good before.
        order = await self.orders.of_ticket(ticket.id) or order
        ticket = order.ticket(ticket.id)
        is_repeated = key is not None and (ticket.status, ticket.admission_key) == ("USED", key)
        refusal = None if is_repeated else REFUSALS.get(ticket.status, "used")
        return Admission(
            order=order, ticket=ticket, event=event, refusal=refusal, used_at=ticket.used_at
        )

    async def ticket_pdf(self, caller: Identity, ticket_id: str) -> bytes:
        """Return a ticket of the caller as PDF; errors are as in `get`."""
        order, ticket = await self.get(caller, ticket_id)
        return await self._pdf([(order, ticket)])

    async def ticket_pass(self, caller: Identity, ticket_id: str) -> bytes:
        """Return a good ticket of the caller as pass for a wallet; errors are as in `get`.

        Raises:
            ConflictError: it opens no door.
            NotFoundError: there are no passes here.
        """
        order, ticket = await self.get(caller, ticket_id)
        if self.wallet is None:
            raise NotFoundError("there are no passes here: take the PDF")
        (printed,), language = await self._printed([(order, ticket)])
        if ticket.status != "ACTIVE" or printed.event.status == "CANCELLED":
            raise ConflictError("ticketId: expected a ticket that is good")
        return await self.wallet.package(printed, language)

    async def order_pdf(self, caller: Identity, order_id: str) -> bytes:
        """Return the tickets of an order of the caller as PDF; errors are as in `order`."""
        order = await self.order(caller, order_id)
        return await self._pdf([(order, ticket) for ticket in order.tickets])

    async def confirmation_pdf(self, order_id: str) -> bytes:
        """Return the valid tickets of an order as a PDF, for the confirmation email.

        Raises:
            NotFoundError: the order is unknown, or all its tickets were refunded.
        """
        order = await self.orders.get(order_id)
        if order is None or not order.has_tickets(*SOLD):
            raise NotFoundError("no valid tickets")
        return await self._pdf(
            [(order, ticket) for ticket in order.tickets if ticket.status in SOLD]
        )

    async def event_pdf(self, caller: Identity, user_id: str, event_id: str) -> bytes:
        """Return somebody's good tickets of an event as PDF.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: there are none.
            ConflictError: more than one document has.
        """
        found, total = await self.page(caller, user_id, event_id, EVERY_TICKET)
        good = [(order, ticket) for order, ticket in found if ticket.status == "ACTIVE"]
        if total > EVERY_TICKET.limit or len(good) > MAX_TICKETS:  # a page takes up to a megabyte
            raise ConflictError(f"more than {MAX_TICKETS} tickets: take them order by order")
        if not good:
            raise NotFoundError("no ticket of this event")
        return await self._pdf(good)

    async def _pdf(self, found: Sequence[tuple[Order, Ticket]]) -> bytes:
        return await self.printer.pdf(*await self._printed(found))

    async def _printed(
        self, found: Sequence[tuple[Order, Ticket]]
    ) -> tuple[Sequence[Printed], str]:
        """Return tickets of one order or event with what is printed, and the buyer's language."""
        order, _ = found[0]
        event = await self.events.get(order.event_id) or Event(title=order.checkout.title)
        user = await self.users.get(order.user_id) or User()
        printed = [
            Printed(
                order=order, ticket=ticket, event=event, address=self.addresses.address(ticket.id)
            )
            for order, ticket in found
        ]
        return printed, user.language
