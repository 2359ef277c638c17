"""The address in each mail at which such mails end: asked by its reader, or by their program."""

from collections.abc import Callable
from html import escape

from litestar import Controller, MediaType, Response, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.errors import InvalidError, NotFoundError
from services.kit.http.api_docs.openapi import documented
from services.kit.http.cursors import Cursors
from services.notifications.application.mails import MailUseCases
from services.notifications.application.wording import STOP, STOPPED, said

SCOPE = b"mails"
# Nothing but the page itself; its button may ask this server only.
HEADERS = {
    "Content-Security-Policy": "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'",
    "Referrer-Policy": "no-referrer",
}
STYLE = (
    ":root{color-scheme:light dark;font:1.1rem/1.5 system-ui}"
    "body{max-width:30rem;margin:20vh auto;padding:0 1rem;text-align:center}"
    "button{font:inherit;padding:.7rem 1.4rem}"
)


class SignedUnsubscriptions:
    """Addresses that end in a signed text with the user's id and language.

    Args:
        url: the public address of this service.
        key: returns what all replicas sign with.
    """

    def __init__(self, url: str, key: Callable[[], str]) -> None:
        self._url = url
        self._signer = Cursors(key)

    def address(self, user_id: str, language: str) -> str:
        """Return a user's own address; its end is a token that nobody else can make."""
        return f"{self._url}/mails/{self._signer.seal(SCOPE, f'{language} {user_id}'.encode())}"

    def open(self, token: str) -> tuple[str, str]:
        """Return the user's id and language of a token.

        Raises:
            NotFoundError: not one of ours.
        """
        try:
            language, _, user_id = self._signer.open(SCOPE, token).decode().partition(" ")
        except InvalidError as error:
            raise NotFoundError("no such address") from error
        return user_id, language


class MailController(Controller):
    """Ending mails."""

    path = "/mails"
    tags = ("mails",)

    @get(
        "/{token:str}",
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        summary="Asks whether to end the mails",
        sync_to_thread=False,
    )
    def ask(self, token: FromPath[str], mails: NamedDependency[MailUseCases]) -> Response[str]:
        """Return a page with a button: programs open links, too, so that alone changes nothing."""
        _, language = mails.unsubscriptions.open(token)
        words = escape(said(STOP, language))
        return _page(language, f'<form method="post"><button>{words}</button></form>')

    @post(
        "/{token:str}",
        status_code=200,
        media_type=MediaType.HTML,
        responses=documented(404, 503),
        summary="Ends the mails",
    )
    async def stop(
        self, token: FromPath[str], mails: NamedDependency[MailUseCases]
    ) -> Response[str]:
        """Send no more mails to whom the token is of; what they are told otherwise stays."""
        language = await mails.unsubscribe(token)
        return _page(language, f"<p>{escape(said(STOPPED, language))}</p>")


def _page(language: str, content: str) -> Response[str]:
    page = (
        f'<!doctype html><html lang="{escape(language)}"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width"><title>EvenToNight</title>'
        f"<style>{STYLE}</style><body><h1>EvenToNight</h1>{content}</body></html>"
    )
    return Response(page, headers=HEADERS, media_type=MediaType.HTML)
