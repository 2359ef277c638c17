"""Client of the ticketing service."""

from dataclasses import dataclass
from urllib.parse import quote

import httpx

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.orders import TICKETS_PDF_PATH
from services.kit.identity.service_tokens import ServiceTokens

TIMEOUT_SECONDS = 30.0


@dataclass(frozen=True)
class HttpTicketDocuments:
    """Fetches the tickets that are attached to order confirmations."""

    base_url: str
    tokens: ServiceTokens
    client: httpx.AsyncClient

    async def pdf(self, order_id: str) -> bytes:
        """Return the valid tickets of an order as a PDF.

        Raises:
            NotFoundError: the order has no valid tickets.
            UnavailableError: the ticketing service is unavailable or busy.
        """
        url = self.base_url.rstrip("/") + TICKETS_PDF_PATH.format(order_id=quote(order_id, safe=""))
        try:
            response = await self.client.get(url, auth=self.tokens, timeout=TIMEOUT_SECONDS)
            if response.status_code == httpx.codes.NOT_FOUND:
                raise NotFoundError("no valid tickets")
            return response.raise_for_status().content
        except httpx.HTTPError as error:
            raise UnavailableError("ticketing did not return the tickets") from error
