"""Client of the ticketing service."""

from dataclasses import dataclass
from typing import TypeVar, cast
from urllib.parse import quote

import httpx
import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.guest_buyers import (
    CODE_EMAIL_PATH,
    CONTACT_PATH,
    CodeEmail,
    GuestBuyerContact,
)
from services.contracts.orders import (
    GUEST_RECIPIENT_PATH,
    HELD_TICKET_PDF_PATH,
    TICKETS_PDF_PATH,
    GuestRecipient,
)
from services.kit.identity.service_tokens import ServiceTokens

T = TypeVar("T")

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
        return await self._get_pdf(TICKETS_PDF_PATH.format(order_id=quote(order_id, safe="")))

    async def held_ticket_pdf(self, user_id: str, ticket_id: str) -> bytes:
        """Return one ticket as a PDF.

        Raises:
            NotFoundError: the ticket is not valid, or the user no longer holds it.
            UnavailableError: the ticketing service is unavailable or busy.
        """
        path = HELD_TICKET_PDF_PATH.format(
            user_id=quote(user_id, safe=""), ticket_id=quote(ticket_id, safe="")
        )
        return await self._get_pdf(path)

    async def _get_pdf(self, path: str) -> bytes:
        url = self.base_url.rstrip("/") + path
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
        return await self._get_recipient(path, GuestRecipient)

    async def guest_buyer(self, order_id: str) -> GuestBuyerContact:
        """Return the recipient of the emails about a guest buyer's order. See `recipient`."""
        path = CONTACT_PATH.format(order_id=quote(order_id, safe=""))
        return await self._get_recipient(path, GuestBuyerContact)

    async def guest_code(self, confirmation_id: str) -> CodeEmail:
        """Return a confirmation code and its recipient. See `recipient` for the errors."""
        path = CODE_EMAIL_PATH.format(confirmation_id=quote(confirmation_id, safe=""))
        return await self._get_recipient(path, CodeEmail)

    async def _get_recipient(self, path: str, body_type: type[T]) -> T:
        try:
            response = await self.client.get(
                self.base_url.rstrip("/") + path, auth=self.tokens, timeout=TIMEOUT_SECONDS
            )
            body = response.raise_for_status().content
            recipient = msgspec.json.decode(body, type=body_type | None)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("ticketing did not return the recipient") from error
        if recipient is None:
            raise NotFoundError("no such recipient")
        return cast("T", recipient)
