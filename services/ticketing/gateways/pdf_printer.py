"""Tickets as PDF, one document at a time and off the event loop."""

import asyncio
from collections.abc import Sequence
from threading import Lock
from typing import TYPE_CHECKING

from services.kit.runtime.bulkhead import Bulkhead
from services.ticketing.application.tickets import Printed

if TYPE_CHECKING:
    from services.ticketing.gateways.pdf import Typesetter


class PdfPrinter:
    """Prints tickets in a thread, which loads the typesetter for the first of them.

    Args:
        simulated: whether no real money is paid now.
    """

    def __init__(self, *, simulated: bool) -> None:
        self._simulated = simulated
        self._bulkhead = Bulkhead("documents", 1)
        # A thread goes on when its caller has left.
        self._lock = Lock()
        self._typesetter: Typesetter | None = None

    async def pdf(self, tickets: Sequence[Printed], language: str) -> bytes:
        """Return a PDF with a page for each ticket.

        Raises:
            TooManyRequestsError: others are printed for longer than anybody waits.
        """
        async with self._bulkhead.turn():
            return await asyncio.to_thread(self._pdf, tickets, language)

    def _pdf(self, tickets: Sequence[Printed], language: str) -> bytes:
        from services.ticketing.gateways.pdf import Typesetter  # noqa: PLC0415 - 10 MiB

        with self._lock:
            self._typesetter = self._typesetter or Typesetter(simulated=self._simulated)
            return self._typesetter.pdf(tickets, language)
