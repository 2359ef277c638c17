"""Renders ticket PDFs in a worker thread, one document at a time."""

import asyncio
from collections.abc import Sequence
from threading import Lock
from typing import TYPE_CHECKING

from services.kit.runtime.bulkhead import Bulkhead
from services.ticketing.application.tickets import PrintableTicket
from services.ticketing.gateways.flyers import HttpFlyers

if TYPE_CHECKING:
    from services.ticketing.gateways.pdf import Typesetter


class PdfPrinter:
    """Renders ticket PDFs in a thread, and loads Typst on first use.

    Args:
        simulated: whether payments are simulated.
        flyers: the source of event flyers. Without one, tickets have no flyer.
    """

    def __init__(self, *, simulated: bool, flyers: HttpFlyers | None = None) -> None:
        self._flyers = flyers
        self._simulated = simulated
        self._bulkhead = Bulkhead("documents", 1)
        # The concurrency limit is not enough: a thread keeps rendering after its request is
        # cancelled.
        self._lock = Lock()
        self._typesetter: Typesetter | None = None

    async def pdf(self, tickets: Sequence[PrintableTicket], language: str) -> bytes:
        """Return a PDF with a page for each ticket. All tickets belong to one event.

        Raises:
            TooManyRequestsError: the request waited too long for other PDFs to finish.
        """
        poster = tickets[0].event.poster
        flyer = await self._flyers.get(poster) if self._flyers and poster else None
        async with self._bulkhead.slot():
            return await asyncio.to_thread(self._pdf, tickets, language, flyer)

    def _pdf(self, tickets: Sequence[PrintableTicket], language: str, flyer: bytes | None) -> bytes:
        from services.ticketing.gateways.pdf import Typesetter  # noqa: PLC0415 - saves 10 MiB

        with self._lock:
            self._typesetter = self._typesetter or Typesetter(simulated=self._simulated)
            return self._typesetter.pdf(tickets, language, flyer)
