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
    EMAILED_HELD_TICKET_PATH,
    EMAILED_TICKETS_PATH,
    GUEST_RECIPIENT_PATH,
    HELD_TICKET_PDF_PATH,
    LOST_ORDER_BUYER_PATH,
    TICKETS_PDF_PATH,
    EmailedTickets,
    GuestRecipient,
    LostOrderBuyer,
)
from services.kit.identity.service_tokens import ServiceTokens

T = TypeVar("T")

TIMEOUT_SECONDS = 30.0


@dataclass(frozen=True)
class HttpTicketDocuments:
    """Fetches the tickets and the recipients of emails when they are sent."""

    base_url: str
    tokens: ServiceTokens
    client: httpx.AsyncClient

    async def order_tickets(self, order_id: str, language: str) -> EmailedTickets:
        """Return the current codes of the tickets that an order's buyer still holds.

        Raises:
            NotFoundError: the order has no such tickets.
            UnavailableError: the ticketing service is unavailable.
        """
        path = EMAILED_TICKETS_PATH.format(order_id=quote(order_id, safe=""))
        return await self._get_json(f"{path}?language={quote(language)}", EmailedTickets)

    async def held_ticket(self, user_id: str, ticket_id: str, language: str) -> EmailedTickets:
        """Return the current codes of a user's ticket. See `order_tickets` for the errors."""
        path = EMAILED_HELD_TICKET_PATH.format(
            user_id=quote(user_id, safe=""), ticket_id=quote(ticket_id, safe="")
        )
        return await self._get_json(f"{path}?language={quote(language)}", EmailedTickets)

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
        return await self._get_json(path, GuestRecipient)

    async def guest_buyer(self, order_id: str) -> GuestBuyerContact:
        """Return the recipient of the emails about a guest buyer's order. See `recipient`."""
        path = CONTACT_PATH.format(order_id=quote(order_id, safe=""))
        return await self._get_json(path, GuestBuyerContact)

    async def lost_order_buyer(self, order_id: str) -> LostOrderBuyer:
        """Return the buyer of an order that a restore lost. See `recipient` for the errors."""
        path = LOST_ORDER_BUYER_PATH.format(order_id=quote(order_id, safe=""))
        return await self._get_json(path, LostOrderBuyer)

    async def guest_code(self, confirmation_id: str) -> CodeEmail:
        """Return a confirmation code and its recipient. See `recipient` for the errors."""
        path = CODE_EMAIL_PATH.format(confirmation_id=quote(confirmation_id, safe=""))
        return await self._get_json(path, CodeEmail)

    async def _get_json(self, path: str, body_type: type[T]) -> T:
        """Return a response body. An older release responds with 404, so only null is final."""
        try:
            response = await self.client.get(
                self.base_url.rstrip("/") + path, auth=self.tokens, timeout=TIMEOUT_SECONDS
            )
            body = msgspec.json.decode(response.raise_for_status().content, type=body_type | None)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("ticketing did not return the email's data") from error
        if body is None:
            raise NotFoundError("nothing to send")
        return cast("T", body)
