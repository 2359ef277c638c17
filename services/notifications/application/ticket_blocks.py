"""Builds the part of an email that works as the ticket at the door."""

from collections.abc import Iterator
from typing import Final

from services.contracts.orders import EmailedTicket, EmailedTickets
from services.contracts.phishing import without_links
from services.notifications.application.layout import (
    Block,
    EventSummary,
    Image,
    Paragraph,
    TicketCard,
    shorten,
)
from services.notifications.application.translations import translate
from services.notifications.domain import EmailFile

FLYER: Final = "flyer"
# Keeps the largest order below 102 kB of HTML, above which Gmail cuts an email off.
MAX_NAME: Final = 40


def blocks(tickets: EmailedTickets, language: str) -> Iterator[Block]:
    """Yield the event, each ticket, and the entry rules."""
    yield EventSummary(
        title=without_links(tickets.title),
        lines=[line for line in (tickets.start, without_links(tickets.venue)) if line],
        flyer=Image(FLYER, translate(language, "ticket.flyer")) if tickets.flyer else None,
    )
    for number, ticket in enumerate(tickets.items, start=1):
        description = translate(language, "ticket.qr-code")
        yield TicketCard(
            caption=translate(language, "ticket.position", number=number, count=len(tickets.items)),
            lines=_lines(ticket, language),
            short_code=ticket.short_code,
            qr_code=Image(_qr_code_name(number), description) if ticket.qr_code else None,
        )
    if any(ticket.short_code and not ticket.qr_code for ticket in tickets.items):
        yield Paragraph(translate(language, "ticket.more-in-pdf"))
    if any(ticket.short_code for ticket in tickets.items):
        yield Paragraph(f"{tickets.entry_rule} {translate(language, 'ticket.short-code')}")
    if tickets.total:
        yield Paragraph(translate(language, "ticket.total", amount=tickets.total))
    if tickets.payment_notice:
        yield Paragraph(tickets.payment_notice)


def images(tickets: EmailedTickets) -> Iterator[EmailFile]:
    """Yield the inline images that `blocks` refers to."""
    if tickets.flyer:
        subtype = "png" if tickets.flyer.startswith(b"\x89PNG") else "jpeg"
        yield EmailFile(FLYER, f"image/{subtype}", tickets.flyer)
    for number, ticket in enumerate(tickets.items, start=1):
        if ticket.qr_code:
            yield EmailFile(_qr_code_name(number), "image/png", ticket.qr_code)


def _qr_code_name(number: int) -> str:
    return f"ticket-{number}"


def _lines(ticket: EmailedTicket, language: str) -> list[str]:
    gate = ticket.gate_name and translate(language, "ticket.gate", name=ticket.gate_name)
    names = (ticket.attendee_name, ticket.type_name, gate)
    summary = " \N{MIDDLE DOT} ".join(
        shorten(without_links(name), MAX_NAME) for name in names if name
    )
    return [summary, ticket.void_notice] if ticket.void_notice else [summary]
