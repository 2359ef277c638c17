"""Client of the ticketing service's routes for organizations' subscribers."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Final, cast
from urllib.parse import quote

import httpx
import msgspec

from services.contracts import audience
from services.contracts.audience import ContactIdPage, Recipient, Segment, Sender
from services.contracts.errors import UnavailableError
from services.notifications.domain.campaigns import ReportKind

TIMEOUT_SECONDS: Final = 20.0


@dataclass(frozen=True)
class HttpAudiences:
    """All methods raise `UnavailableError` on any failure, including an older release's 404."""

    base_url: str
    tokens: httpx.Auth
    client: httpx.AsyncClient

    async def sender(self, organization_id: str) -> Sender | None:
        """Return an organization's details, or None if it does not exist."""
        sender = await self._request(audience.SENDER_PATH, organization_id, None, Sender | None)
        return cast("Sender | None", sender)

    async def contact_ids(
        self, organization_id: str, segment: Segment, after: str
    ) -> ContactIdPage:
        """Return the next page of a segment's subscribers."""
        query = audience.ContactQuery(segment=segment, after=after)
        page = await self._request(audience.CONTACT_IDS_PATH, organization_id, query, ContactIdPage)
        return cast("ContactIdPage", page)

    async def recipients(
        self, organization_id: str, contact_ids: Sequence[str]
    ) -> Sequence[Recipient]:
        """Return those of the contacts that are still subscribed."""
        query = audience.RecipientQuery(contact_ids=list(contact_ids))
        path = audience.RECIPIENTS_PATH
        recipients = await self._request(path, organization_id, query, list[Recipient])
        return cast("list[Recipient]", recipients)

    async def suppress(self, organization_id: str, contact_id: str, kind: ReportKind) -> None:
        """Stop an organization's emails to a contact."""
        request = audience.SuppressionRequest(contact_id=contact_id, reason=kind)
        await self._request(audience.SUPPRESSIONS_PATH, organization_id, request, None)

    async def _request(
        self, path: str, organization_id: str, body: msgspec.Struct | None, response_type: Any
    ) -> object:
        path = path.format(organization_id=quote(organization_id, safe=""))
        try:
            response = await self.client.request(
                "GET" if body is None else "POST",
                self.base_url.rstrip("/") + path,
                json=msgspec.to_builtins(body),
                auth=self.tokens,
                timeout=TIMEOUT_SECONDS,
            )
            content = response.raise_for_status().content
            return response_type and msgspec.json.decode(content, type=response_type)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("audience request to ticketing failed") from error
