"""Looks up in the users service whether an account's email address is verified."""

from dataclasses import dataclass
from urllib.parse import quote

import httpx
import msgspec

from services.contracts import contact
from services.contracts.errors import UnavailableError

TIMEOUT_SECONDS = 5.0


@dataclass(frozen=True, kw_only=True)
class HttpSenders:
    """Client of the users service. A team member's token says nothing about the organization."""

    users_url: str
    tokens: httpx.Auth
    client: httpx.AsyncClient

    async def is_verified(self, user_id: str) -> bool:
        """Return whether an account exists and has a verified email address.

        Raises:
            UnavailableError: the request failed or its response was invalid.
        """
        url = self.users_url.rstrip("/") + contact.PATH.format(user_id=quote(user_id, safe=""))
        try:
            response = await self.client.get(url, auth=self.tokens, timeout=TIMEOUT_SECONDS)
            if response.status_code == httpx.codes.NOT_FOUND:
                return False
            content = response.raise_for_status().content
            return msgspec.json.decode(content, type=contact.Contact).is_verified
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("contact lookup in the users service failed") from error
