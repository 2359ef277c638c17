"""Prints tickets as PDF."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from services.ticketing.core.gateways.pdf_printer import PdfPrinter
from services.ticketing.tickets.domain import PrintableTicket
from services.ticketing.tickets.gateways.flyers import HttpFlyers

if TYPE_CHECKING:
    from services.ticketing.core.gateways.typesetter import Typesetter


@dataclass(frozen=True, kw_only=True)
class TicketPrinter:
    """Renders tickets with their event's flyer.

    Args:
        is_simulated: whether payments are simulated.
        flyers: the source of event flyers. Without one, tickets have no flyer.
    """

    pdf_printer: PdfPrinter
    is_simulated: bool
    flyers: HttpFlyers | None = None

    async def pdf(self, tickets: Sequence[PrintableTicket], language: str) -> bytes:
        """Return a PDF with a page for each ticket. All tickets belong to one event.

        Raises:
            TooManyRequestsError: the request waited too long for other PDFs to finish.
        """
        poster = tickets[0].flyer_url
        flyer = await self.flyers.get(poster) if self.flyers and poster else None

        def render(typesetter: "Typesetter") -> bytes:
            from services.ticketing.tickets.gateways import pages  # noqa: PLC0415 - loads Typst

            return pages.render(
                typesetter, tickets, language, flyer, is_simulated=self.is_simulated
            )

        return await self.pdf_printer.run(render)
