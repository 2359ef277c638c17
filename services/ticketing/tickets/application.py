"""Lists and prints the tickets that a user holds."""

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.guest_buyers import is_guest_buyer, order_id_of
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica, Restrictions
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain import holders
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.orders import MAX_TICKETS, SOLD, Order, Ticket
from services.ticketing.core.domain.ticket_codes import EntryCodes, TicketCode
from services.ticketing.tickets.domain import EntryRules, PrintableTicket, is_valid

# The maximum number of a user's tickets, including cancelled ones, read for an event PDF.
EVENT_PDF_WINDOW = Window(500, 0)


class Printer(Protocol):
    """Renders tickets as PDF documents."""

    async def pdf(self, tickets: Sequence[PrintableTicket], language: str) -> bytes:
        """Return a PDF with a page for each ticket."""
        ...


class Wallet(Protocol):
    """Creates mobile wallet passes for tickets."""

    async def package(self, ticket: PrintableTicket, language: str) -> bytes:
        """Return a signed wallet pass for a ticket.

        Raises:
            UnavailableError: the signing certificate has expired.
        """
        ...


class Keys(Protocol):
    """The keys that tickets are signed with."""

    def sign(self, event_id: str, ticket: Ticket) -> TicketCode:
        """Return the code of a ticket's current generation."""
        ...

    def verify(self, code: TicketCode, event_id: str, type_id: str) -> bool:
        """Return whether a code was signed for this event and ticket type."""
        ...

    def short_code(self, ticket_id: str, generation: int) -> str:
        """Return the code that door staff can type for one generation of a ticket."""
        ...

    def public_keys(self) -> Mapping[str, str]:
        """Return the base64url-encoded 32-byte public keys by key ID."""
        ...


class TicketUrls(Protocol):
    """Builds the URLs that are encoded in the QR codes of tickets."""

    def qr_url(self, event_id: str, ticket: Ticket) -> str:
        """Return the signed verification URL of a ticket."""
        ...


class GateNames(Protocol):
    """Finds the gates that tickets are assigned to. The `door` package implements it."""

    async def for_tickets(self, event_id: str, tickets: Sequence[Ticket]) -> Mapping[str, str]:
        """Return the gate's name by ticket ID, omitting the tickets that any gate admits."""
        ...


class EntryRulesSource(Protocol):
    """Finds the entry rules of events. The `door` package implements it."""

    async def for_event(self, event_id: str, event: Event) -> EntryRules:
        """Return the rules of an event's door."""
        ...


@dataclass(frozen=True, kw_only=True)
class TicketUseCases:
    """Reads and prints tickets. `wallet` is None without a signing certificate."""

    events: Events
    users: Replica[User]
    orders: Orders
    gate_names: GateNames
    entry_rules: EntryRulesSource
    printer: Printer
    wallet: Wallet | None
    keys: Keys
    ticket_urls: TicketUrls
    restrictions: Restrictions
    clock: Clock = utc_now

    async def get(self, caller: Identity, ticket_id: str) -> tuple[Order, Ticket]:
        """Return a ticket that the caller holds, and its order, which may be another user's.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            NotFoundError: no such ticket.
        """
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        caller.check_self(order.holder_of(ticket))
        return order, ticket

    async def order(self, caller: Identity, order_id: str) -> Order:
        """Return the caller's order.

        Raises:
            ForbiddenError: the order belongs to another user.
            NotFoundError: no such order.
        """
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no such order")
        caller.check_self(order.buyer_id)
        return order

    async def list_by_user(
        self, caller: Identity, user_id: str, event_id: str | None, window: Window
    ) -> tuple[Sequence[tuple[Order, Ticket]], int]:
        """Return a page of a user's tickets with their orders, newest first, and the total count.

        If `event_id` is set, only tickets for that event are included.

        Raises:
            ForbiddenError: the caller is not that user.
        """
        caller.check_self(user_id)
        return await self.orders.tickets(user_id, event_id, window)

    async def get_codes(self, tickets: Sequence[tuple[Order, Ticket]]) -> Mapping[str, EntryCodes]:
        """Return the entry codes by ticket ID, for the tickets that can still be scanned."""
        scannable = await self._scannable(tickets)
        return {ticket.id: self.entry_codes(order, ticket) for order, ticket in scannable}

    def entry_codes(self, order: Order, ticket: Ticket) -> EntryCodes:
        """Return a ticket's current codes, without checking that the ticket is valid."""
        return EntryCodes(
            qr_url=self.ticket_urls.qr_url(order.event_id, ticket),
            short_code=self.keys.short_code(ticket.id, ticket.generation),
        )

    async def digest(self, tickets: Sequence[tuple[Order, Ticket]]) -> str:
        """Return a digest that changes when a ticket is reissued, transferred or revoked."""
        events = await self.events.get_many(list({order.event_id for order, _ in tickets}))
        valid = sorted(
            f"{ticket.id}:{ticket.generation}"
            for order, ticket in tickets
            if is_valid(order, ticket, events.get(order.event_id, Event()))
        )
        return hashlib.sha256(" ".join(valid).encode()).hexdigest()[:32]

    async def _scannable(
        self, tickets: Sequence[tuple[Order, Ticket]]
    ) -> list[tuple[Order, Ticket]]:
        """Return the valid tickets that are unused, can re-enter or have an add-on left."""
        events = await self.events.get_many(list({order.event_id for order, _ in tickets}))
        rules: dict[str, EntryRules] = {}
        scannable = []
        for order, ticket in tickets:
            event = events.get(order.event_id, Event())
            if not is_valid(order, ticket, event):
                continue
            if ticket.status == "USED" and order.event_id not in rules:
                rules[order.event_id] = await self.entry_rules.for_event(order.event_id, event)
            if ticket.status == "ACTIVE" or rules[order.event_id].needs_code(ticket, self.clock()):
                scannable.append((order, ticket))
        return scannable

    async def event_ids(
        self,
        caller: Identity,
        user_id: str,
        status: str | None,
        window: Window,
        *,
        latest_first: bool = False,
    ) -> tuple[Sequence[str], int]:
        """Return a page of IDs of the events that a user has tickets for, and the total count.

        The earliest event comes first, unless `latest_first` is set. `status` filters by event
        status.

        Raises:
            ForbiddenError: the caller is not that user.
        """
        caller.check_self(user_id)
        events = await self.events.get_many(list(await self.orders.event_ids(user_id)))
        event_ids = [
            key for key, event in events.items() if status is None or event.status == status
        ]
        event_ids.sort(key=lambda key: (events[key].date or "", key), reverse=latest_first)
        return event_ids[window.offset : window.offset + window.limit], len(event_ids)

    async def ticketed_event(self, caller: Identity, user_id: str, event_id: str) -> Event:
        """Return an event that a user has ordered tickets for, even if the event is hidden.

        Raises:
            ForbiddenError: the caller is not that user.
            NotFoundError: the event is unknown, or the user has no order for it.
        """
        _, total = await self.list_by_user(caller, user_id, event_id, Window(1, 0))
        # A payer who has transferred every ticket still has the order.
        if not total and not await self._has_order(user_id, event_id):
            raise NotFoundError("no such event")
        return await get_event(self.events, event_id, user_id)

    async def _has_order(self, user_id: str, event_id: str) -> bool:
        if not is_guest_buyer(user_id):
            return bool(await self.orders.list_by_buyer_and_event(user_id, event_id))
        order = await self.orders.get(order_id_of(user_id))
        return order is not None and order.event_id == event_id

    async def ticket_pdf(self, caller: Identity, ticket_id: str) -> bytes:
        """Return the caller's ticket as a PDF.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            NotFoundError: no such ticket.
            TooManyRequestsError: the PDF renderer is busy.
        """
        order, ticket = await self.get(caller, ticket_id)
        return await self._pdf([(order, ticket)])

    async def ticket_pass(self, caller: Identity, ticket_id: str) -> bytes:
        """Return the caller's ticket as a wallet pass.

        Raises:
            ForbiddenError: the ticket belongs to another user.
            ConflictError: the ticket can no longer be scanned.
            NotFoundError: no such ticket, or wallet passes are not configured.
            UnavailableError: the signing certificate has expired.
        """
        order, ticket = await self.get(caller, ticket_id)
        if self.wallet is None:
            raise NotFoundError("Wallet passes are not enabled: download the PDF")
        return await self.wallet.package(*await self.pass_data(order, ticket))

    async def pass_data(self, order: Order, ticket: Ticket) -> tuple[PrintableTicket, str]:
        """Return what a new wallet pass shows, and its holder's language.

        Raises:
            ConflictError: the ticket can no longer be scanned.
        """
        if not await self._scannable([(order, ticket)]):
            raise ConflictError("ticketId: expected a valid ticket")
        (printable,), language = await self.print_data([(order, ticket)])
        return printable, language

    async def order_pdf(self, caller: Identity, order_id: str) -> bytes:
        """Return the tickets of the caller's order as a PDF, without the transferred ones.

        Raises:
            ForbiddenError: the order belongs to another user.
            NotFoundError: no such order.
            TooManyRequestsError: the PDF renderer is busy.
        """
        order = await self.order(caller, order_id)
        tickets = holders.tickets_of(order, order.buyer_id)
        if not tickets:
            raise NotFoundError("all tickets of this order were transferred")
        return await self._pdf([(order, ticket) for ticket in tickets])

    async def held_ticket_pdf(self, user_id: str, ticket_id: str) -> bytes:
        """Return `held_ticket` as a PDF, for an email to its holder.

        Raises:
            TooManyRequestsError: the PDF renderer is busy.
        """
        return await self._pdf([await self.held_ticket(user_id, ticket_id)])

    async def held_ticket(self, user_id: str, ticket_id: str) -> tuple[Order, Ticket]:
        """Return a sold ticket that a user holds, and its order.

        Raises:
            NotFoundError: the ticket is unknown or not valid, or the user no longer holds it.
        """
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        if order.holder_of(ticket) != user_id or ticket.status not in SOLD:
            raise NotFoundError("no such ticket")
        return order, ticket

    async def confirmation_pdf(self, order_id: str) -> bytes:
        """Return `kept_tickets` as a PDF, for the confirmation email.

        Raises:
            TooManyRequestsError: the PDF renderer is busy.
        """
        return await self._pdf(await self.kept_tickets(order_id))

    async def kept_tickets(self, order_id: str) -> list[tuple[Order, Ticket]]:
        """Return the sold tickets that an order's buyer still holds.

        Raises:
            NotFoundError: the order is unknown, or all its tickets were refunded or transferred.
        """
        order = await self.orders.get(order_id)
        if order is None:
            raise NotFoundError("no valid tickets")
        tickets = holders.tickets_of(order, order.buyer_id)
        valid = [(order, ticket) for ticket in tickets if ticket.status in SOLD]
        if not valid:
            raise NotFoundError("no valid tickets")
        return valid

    async def event_pdf(self, caller: Identity, user_id: str, event_id: str) -> bytes:
        """Return a user's tickets for an event that can still be scanned, as a PDF.

        Raises:
            ForbiddenError: the caller is not that user.
            NotFoundError: the user has no such tickets for the event.
            ConflictError: there are too many tickets for one PDF.
            TooManyRequestsError: the PDF renderer is busy.
        """
        tickets, total = await self.list_by_user(caller, user_id, event_id, EVENT_PDF_WINDOW)
        scannable = await self._scannable(tickets)
        # Rendering needs up to 1 MB of memory per page.
        if total > EVENT_PDF_WINDOW.limit or len(scannable) > MAX_TICKETS:
            raise ConflictError(f"more than {MAX_TICKETS} tickets: download each order separately")
        if not scannable:
            raise NotFoundError("no ticket of this event")
        return await self._pdf(scannable)

    async def _pdf(self, tickets: Sequence[tuple[Order, Ticket]]) -> bytes:
        return await self.printer.pdf(*await self.print_data(tickets))

    async def print_data(
        self, tickets: Sequence[tuple[Order, Ticket]]
    ) -> tuple[Sequence[PrintableTicket], str]:
        """Return the print data for tickets of one holder and event, and that user's language."""
        order, first_ticket = tickets[0]
        holder_id = order.holder_of(first_ticket)
        event = await self.events.get(order.event_id) or Event(title=order.checkout.title)
        users = await self.users.get_many([holder_id, event.creator_id])
        user = users.get(holder_id, User())
        seller = users.get(event.creator_id, User())
        gate_names = await self.gate_names.for_tickets(
            order.event_id, [ticket for _, ticket in tickets]
        )
        entry_rules = await self.entry_rules.for_event(order.event_id, event)
        is_event_hidden = self.restrictions.active.hides_event(order.event_id, event.creator_id)
        printable = [
            PrintableTicket(
                order=holders.part_held_by(order, holder_id) if ticket.holder_id else order,
                ticket=ticket,
                event=event,
                qr_url=self.ticket_urls.qr_url(order.event_id, ticket),
                short_code=self.keys.short_code(ticket.id, ticket.generation),
                seller_name=seller.name,
                gate_name=gate_names.get(ticket.id, ""),
                entry_rules=entry_rules,
                is_event_hidden=is_event_hidden,
            )
            for order, ticket in tickets
        ]
        has_no_profile = order.is_issued_by_organizer or is_guest_buyer(holder_id)
        has_ordered = order.language is not None and holder_id == order.user_id
        return (
            printable,
            order.checkout.language if has_no_profile or has_ordered else user.language,
        )
