"""Fetches a user's email address from the users service, so that no copy is stored here."""

from urllib.parse import quote

import httpx
import msgspec

from services.contracts import contact
from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.identity.service_tokens import ServiceTokens

TIMEOUT_SECONDS = 8.0


class HttpContacts:
    """Client of the users service's contact endpoint.

    Args:
        users_url: the base URL of the users service.
        tokens: provides this service's access token.
        client: HTTP client.
    """

    def __init__(self, users_url: str, tokens: ServiceTokens, client: httpx.AsyncClient) -> None:
        self._url = f"{users_url.rstrip('/')}{contact.PATH}"
        self._tokens = tokens
        self._client = client

    async def get(self, user_id: str) -> Contact:
        """Return a user's email address and language.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: the request failed or its response was invalid.
        """
        url = self._url.format(user_id=quote(user_id, safe=""))
        try:
            response = await self._client.get(url, auth=self._tokens, timeout=TIMEOUT_SECONDS)
            if response.status_code == httpx.codes.NOT_FOUND:
                raise NotFoundError("no such user")
            return msgspec.json.decode(response.raise_for_status().content, type=Contact)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("contact lookup in the users service failed") from error
