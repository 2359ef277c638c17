"""Unsubscribe links in notification emails, and the pages they open."""

from collections.abc import Callable

from litestar import Controller, MediaType, Response, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import InvalidError, NotFoundError
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import AnyRequest
from services.kit.http.cursors import Cursors
from services.kit.http.plain_pages import broken_link_page, plain_page
from services.notifications.application.mails import MailUseCases
from services.notifications.application.translations import translate

SCOPE = b"mails"


class SignedUnsubscribeLinks:
    """Unsubscribe URLs that end in a signed token holding the user's ID and language.

    Args:
        url: the public URL of this service.
        key: returns the signing key shared by all replicas.
    """

    def __init__(self, url: str, key: Callable[[], str]) -> None:
        self._url = url
        self._signer = Cursors(key)

    def address(self, user_id: str, language: str) -> str:
        """Return a user's unsubscribe URL, which ends in a signed token."""
        token = self._signer.encode(SCOPE, f"{language} {user_id}".encode())
        return f"{self._url}/unsubscribe/{token}"

    def open(self, token: str) -> tuple[str, str]:
        """Verify an unsubscribe token, and return the user ID and language it contains.

        Raises:
            NotFoundError: the token is invalid.
        """
        try:
            language, _, user_id = self._signer.decode(SCOPE, token).decode().partition(" ")
        except InvalidError as error:
            raise NotFoundError("no such address") from error
        return user_id, language


class MailController(Controller):
    """Routes for unsubscribing from notification emails."""

    path = "/unsubscribe"
    tags = ("emails",)

    @get(
        "/{token:str}",
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        operation_id="getUnsubscribePage",
        summary="Get the unsubscribe page",
        sync_to_thread=False,
    )
    def confirmation_page(
        self, request: AnyRequest, token: FromPath[str], mails: NamedDependency[MailUseCases]
    ) -> Response[str]:
        """Return a confirmation form. GET does not unsubscribe, as email scanners open links."""
        try:
            _, language = mails.unsubscribe_links.open(token)
        except NotFoundError as error:
            return broken_link_page(request, error, _broken_link_text)
        return plain_page(language, button=translate(language, "unsubscribe.label"))

    @post(
        "/{token:str}",
        status_code=200,
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        operation_id="unsubscribeFromEmails",
        summary="Unsubscribe from emails",
    )
    async def unsubscribe(
        self, request: AnyRequest, token: FromPath[str], mails: NamedDependency[MailUseCases]
    ) -> Response[str]:
        """Turn off optional emails for the token's user. Other channels are not affected."""
        try:
            language = await mails.unsubscribe(token)
        except NotFoundError as error:
            return broken_link_page(request, error, _broken_link_text)
        return plain_page(language, text=translate(language, "unsubscribe.done"))


def _broken_link_text(language: str) -> str:
    return translate(language, "unsubscribe.broken")
