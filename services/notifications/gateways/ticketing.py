"""Client of the ticketing service."""

from dataclasses import dataclass
from typing import TypeVar, cast
from urllib.parse import quote, urlencode

import httpx
import msgspec

from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.guest_buyers import (
    CODE_EMAIL_PATH,
    CONTACT_PATH,
    SALE_ALERT_RECIPIENT_PATH,
    CodeEmail,
    GuestBuyerContact,
)
from services.contracts.orders import (
    EMAILED_HELD_TICKET_PATH,
    EMAILED_TICKETS_PATH,
    GUEST_RECIPIENT_PATH,
    LOST_ORDER_BUYER_PATH,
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

    async def order_tickets(
        self, order_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        """Return the current codes and the PDF of the tickets that an order's buyer still holds.

        Raises:
            NotFoundError: the order has no such tickets, or the guest buyer has been erased.
            UnavailableError: the ticketing service is unavailable or busy.
        """
        path = EMAILED_TICKETS_PATH.format(order_id=quote(order_id, safe=""))
        return await self._get_tickets(path, language, guest_link_id)

    async def held_ticket(
        self, user_id: str, ticket_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        """Return a user's ticket. See `order_tickets` for the errors."""
        path = EMAILED_HELD_TICKET_PATH.format(
            user_id=quote(user_id, safe=""), ticket_id=quote(ticket_id, safe="")
        )
        return await self._get_tickets(path, language, guest_link_id)

    async def _get_tickets(self, path: str, language: str, guest_link_id: str) -> EmailedTickets:
        query = urlencode({"language": language, "link": guest_link_id})
        return await self._get_json(f"{path}?{query}", EmailedTickets)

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

    async def sale_alert_recipient(self, alert_id: str) -> GuestBuyerContact:
        """Return the recipient of a sale alert. See `recipient` for the errors."""
        path = SALE_ALERT_RECIPIENT_PATH.format(alert_id=quote(alert_id, safe=""))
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
