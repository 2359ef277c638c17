"""Provides the content of the emails that work as tickets (ADR 103)."""

import asyncio
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Final

from babel.numbers import format_currency
from msgspec.structs import replace

from services.contracts.branding import language_or_default
from services.contracts.errors import NotFoundError
from services.contracts.orders import EmailedTicket, EmailedTickets
from services.kit.runtime.bulkhead import Bulkhead
from services.kit.runtime.clock import Clock, utc_now
from services.ticketing.accounting.storage.sellers import MongoSellers
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order, Ticket
from services.ticketing.guest_checkout.application.contacts import GuestContacts
from services.ticketing.tickets.application import TicketUseCases
from services.ticketing.tickets.domain import PrintableTicket
from services.ticketing.tickets.gateways import text
from services.ticketing.tickets.gateways.flyers import HttpFlyers

# Further tickets are listed with their short code only. The attached PDF has every QR code.
MAX_QR_CODES: Final = 10
# A page takes about 10 ms to render, and an order can have 100 tickets.
MAX_UNLIMITED_PAGES: Final = 10
FLYER_WIDTH: Final = 320


@dataclass(frozen=True, kw_only=True)
class TicketEmails:
    """Reads tickets when their email is sent, so that the codes are current and never queued.

    Args:
        is_simulated: whether payments are simulated.
        large_emails: limits the time for emails with many tickets, which would delay the others.
    """

    tickets: TicketUseCases
    guest_contacts: GuestContacts
    sellers: MongoSellers
    flyers: HttpFlyers
    is_simulated: bool
    large_emails: Bulkhead
    clock: Clock = utc_now

    async def for_order(self, order_id: str, language: str, link_id: str) -> EmailedTickets:
        """Return the tickets that an order's buyer still holds.

        Args:
            order_id: the order.
            language: the language of the texts, unless the guest buyer has another one.
            link_id: the ID of the recipient's order or link. It is empty for an account.

        Raises:
            NotFoundError: the order is unknown, all its tickets were refunded or transferred, or
                the guest buyer has been erased.
            TooManyRequestsError: the PDF renderer is busy.
        """
        return await self._email(await self.tickets.kept_tickets(order_id), language, link_id)

    async def for_holder(
        self, user_id: str, ticket_id: str, language: str, link_id: str
    ) -> EmailedTickets:
        """Return one ticket, if it is valid and the user holds it. See `for_order`."""
        held_ticket = await self.tickets.held_ticket(user_id, ticket_id)
        return await self._email([held_ticket], language, link_id)

    async def _email(
        self, tickets: Sequence[tuple[Order, Ticket]], language: str, link_id: str
    ) -> EmailedTickets:
        # The address is read after the tickets. The codes that replace the old ones after a
        # correction of the address can therefore never be paired with the old address.
        guest_buyer = await self.guest_contacts.get(link_id) if link_id else None
        if link_id and guest_buyer is None:
            raise NotFoundError("no such recipient")
        language = language_or_default(guest_buyer.language if guest_buyer else language)
        order, _ = tickets[0]
        is_large = len(tickets) > MAX_UNLIMITED_PAGES
        async with self.large_emails.slot(client=order.event_id) if is_large else nullcontext():
            printables, holder_language = await self.tickets.print_data(tickets)
            pdf = await self.tickets.printer.pdf(printables, holder_language)
            content = await self._content(printables, language)
        return replace(content, pdf=pdf, guest_buyer=guest_buyer)

    async def _content(
        self, printables: Sequence[PrintableTicket], language: str
    ) -> EmailedTickets:
        first = printables[0]
        event = first.event
        poster = first.flyer_url
        is_simulated = self.is_simulated or text.was_simulated(first)
        is_paid = bool(first.order.total) and not first.ticket.holder_id
        return EmailedTickets(
            title=text.title(first),
            start=text.format_start(event, language),
            venue=text.format_location(event),
            entry_rule=text.entry_terms(first, language),
            items=await asyncio.to_thread(_emailed_tickets, printables, language),
            total=_total(first, language) if is_paid else "",
            payment_notice=text.LABELS[language]["simulated"] if is_simulated and is_paid else "",
            flyer=await self.flyers.get(poster, FLYER_WIDTH) if poster else None,
            reply_to="" if first.is_event_hidden else await self._reply_address(event.creator_id),
        )

    async def _reply_address(self, creator_id: str) -> str:
        """Return the address that the organizer entered for buyers, never its sign-in address."""
        # The sellers of deleted accounts have an empty user ID, as has an unknown event.
        seller = await self.sellers.find_by_user(creator_id) if creator_id else None
        return seller.reply_address(self.clock()) if seller else ""


def _total(printable: PrintableTicket, language: str) -> str:
    order = printable.order
    return format_currency(major(order.total, order.currency), order.currency, locale=language)


def _emailed_tickets(printables: Sequence[PrintableTicket], language: str) -> list[EmailedTicket]:
    from services.ticketing.tickets.gateways import qr_codes  # noqa: PLC0415 - loads Pillow

    tickets = []
    for index, printable in enumerate(printables):
        void_notice = text.void_notice(printable, text.LABELS[language])
        has_qr_code = not void_notice and index < MAX_QR_CODES
        tickets.append(
            EmailedTicket(
                attendee_name=printable.ticket.attendee_name,
                type_name=text.type_and_add_ons(printable.ticket, language),
                gate_name=printable.gate_name,
                short_code="" if void_notice else printable.short_code,
                qr_code=qr_codes.png(printable.qr_url) if has_qr_code else None,
                void_notice=void_notice,
            )
        )
    return tickets
