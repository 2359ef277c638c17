"""Client of the media service's access control for posters."""

from dataclasses import dataclass

import httpx

from services.contracts.errors import UnavailableError
from services.contracts.pictures import POSTER_RESTRICTION_PATH
from services.kit.identity.service_tokens import ServiceTokens

TIMEOUT_SECONDS = 5.0


@dataclass(frozen=True)
class HttpPosterAccess:
    """Controls who can read a poster. Raises `UnavailableError` if media is unavailable."""

    base_url: str
    tokens: ServiceTokens
    client: httpx.AsyncClient

    async def restrict(self, event_id: str, preview_token: str) -> None:
        """Require a token to read the poster, unless it was already made public."""
        await self._send("PUT", event_id, {"previewToken": preview_token})

    async def make_public(self, event_id: str) -> None:
        """Let everyone read the poster. This cannot be undone."""
        await self._send("DELETE", event_id, None)

    async def _send(self, method: str, event_id: str, body: dict[str, str] | None) -> None:
        url = self.base_url.rstrip("/") + POSTER_RESTRICTION_PATH.format(event_id=event_id)
        try:
            response = await self.client.request(
                method, url, json=body, auth=self.tokens, timeout=TIMEOUT_SECONDS
            )
            response.raise_for_status()
        except httpx.HTTPError as error:
            raise UnavailableError("posters are not available right now") from error
