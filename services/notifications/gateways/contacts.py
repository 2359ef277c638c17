"""Fetches email addresses from the users service, so that the database holds no copy."""

from typing import TypeVar
from urllib.parse import quote

import httpx
import msgspec

from services.contracts import contact, teams
from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.moderation import NOTICE_EMAIL_PATH, NoticeEmail
from services.kit.identity.service_tokens import ServiceTokens

T = TypeVar("T")

TIMEOUT_SECONDS = 8.0


class HttpContacts:
    """Client of the users service's endpoints for email recipients.

    Args:
        users_url: the base URL of the users service.
        tokens: provides this service's access token.
        client: HTTP client.
    """

    def __init__(self, users_url: str, tokens: ServiceTokens, client: httpx.AsyncClient) -> None:
        self._url = users_url.rstrip("/")
        self._tokens = tokens
        self._client = client

    async def get(self, user_id: str) -> Contact:
        """Return a user's email address and language.

        Raises:
            NotFoundError: there is no such user.
            UnavailableError: the request failed or its response was invalid.
        """
        return await self._request(
            "GET", contact.PATH.format(user_id=quote(user_id, safe="")), Contact
        )

    async def invitation(self, invitation_id: str) -> teams.InvitationEmail:
        """Return the recipient of a team invitation, and a new token for its link.

        Raises:
            NotFoundError: the invitation is no longer pending.
            UnavailableError: the request failed or its response was invalid.
        """
        path = teams.INVITATION_EMAIL_PATH.format(invitation_id=quote(invitation_id, safe=""))
        return await self._request("POST", path, teams.InvitationEmail)

    async def notice(self, notice_id: str) -> NoticeEmail:
        """Return the recipient and the text of a moderation notice.

        Raises:
            NotFoundError: the notice or its recipient no longer exists.
            UnavailableError: the users service is unavailable.
        """
        path = NOTICE_EMAIL_PATH.format(notice_id=quote(notice_id, safe=""))
        return await self._request("POST", path, NoticeEmail)

    async def _request(self, method: str, path: str, body_type: type[T]) -> T:
        try:
            response = await self._client.request(
                method, self._url + path, auth=self._tokens, timeout=TIMEOUT_SECONDS
            )
            if response.status_code == httpx.codes.NOT_FOUND:
                raise NotFoundError("no such recipient")
            return msgspec.json.decode(response.raise_for_status().content, type=body_type)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("contact lookup in the users service failed") from error
