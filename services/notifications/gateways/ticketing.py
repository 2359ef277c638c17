"""Client of the ticketing service."""

from dataclasses import dataclass
from typing import cast
from urllib.parse import quote

import httpx
import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.orders import GUEST_RECIPIENT_PATH, TICKETS_PDF_PATH, GuestRecipient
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

    async def recipient(self, order_id: str) -> GuestRecipient:
        """Return the recipient of complimentary tickets.

        Raises:
            NotFoundError: the order has no recipient, or the recipient has been erased.
            UnavailableError: the ticketing service is unavailable.
        """
        path = GUEST_RECIPIENT_PATH.format(order_id=quote(order_id, safe=""))
        try:
            response = await self.client.get(
                self.base_url.rstrip("/") + path, auth=self.tokens, timeout=TIMEOUT_SECONDS
            )
            body = response.raise_for_status().content
            recipient = msgspec.json.decode(body, type=GuestRecipient | None)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("ticketing did not return the recipient") from error
        if recipient is None:
            raise NotFoundError("no such recipient")
        return cast("GuestRecipient", recipient)
