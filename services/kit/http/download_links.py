"""Short-lived signed links to files that otherwise need an `Authorization` header (ADR 102).

A request with ``Prefer: download-link`` returns its own URL with a signature, which stands in for
the headers. The link calls the same route, so the route still checks permissions and audits.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from http import HTTPStatus
from typing import Annotated, Any, Final
from urllib.parse import urlencode

import msgspec
from litestar import Response
from litestar.connection import ASGIConnection
from litestar.datastructures import MutableScopeHeaders
from litestar.handlers import HTTPRouteHandler
from litestar.openapi.datastructures import ResponseSpec
from litestar.types import ASGIApp, Message, Receive, Scope, Send

from services.contracts.errors import InvalidError, UnauthenticatedError
from services.kit.http.cursors import Cursors
from services.kit.http.schemas import Timestamp, View, about
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now

OPTION: Final = "download"
PARAMETER: Final = "signature"
PREFERENCE: Final = "download-link"
KEY_NAME: Final = "download-links"
# Long enough for an in-app browser to hand the link to another app.
LIFETIME: Final = timedelta(minutes=2)
FAILURE_PAGE: Final = b'<!doctype html><meta http-equiv="refresh" content="0;url=/download-failed">'

Connection = ASGIConnection[Any, Any, Any, Any]
StateReader = Callable[[Connection, Identity], Awaitable[str]]


class DownloadLinkView(View, frozen=True, kw_only=True):
    """A link that downloads a file without any header."""

    url: Annotated[str, about("Path and query of the link, relative to the request's origin.")]
    expires_at: Annotated[Timestamp, about("When the link stops working.")]


@dataclass(frozen=True, kw_only=True)
class Download:
    """How a route is served through a link.

    Args:
        needs_step_up: The handler needs step-up, so the app must ask for it before it gets a link.
        state: Returns a digest of what the file shows. A link ends when the digest changes.
        file_name: Returns a name to replace the one that the handler gives the file.
        is_attachment: Whether the browser saves the file, and stays on the page.
    """

    needs_step_up: bool = False
    state: StateReader | None = None
    file_name: Callable[[], str] | None = None
    is_attachment: bool = True

    def __call__(self, handler: HTTPRouteHandler) -> HTTPRouteHandler:
        """Decorate a secured GET route. Its service must provide `download_links`."""
        handler.opt[OPTION] = self
        handler.middleware = [*(handler.middleware or ()), _link_responses]
        link = ResponseSpec(DownloadLinkView, generate_examples=False)
        handler.responses = {**(handler.responses or {}), HTTPStatus.ACCEPTED.value: link}
        return handler

    async def read_state(self, connection: Connection) -> str:
        """Return the current digest for the authenticated caller."""
        return await self.state(connection, connection.scope["auth"]) if self.state else ""


class Grant(msgspec.Struct, frozen=True, array_like=True):
    """The content of a signature. `caller` is the account, even if it acts for an organization."""

    caller: Identity
    organization_id: str | None
    state: str
    expires_at: datetime


@dataclass(frozen=True)
class DownloadLinks:
    """Signs and verifies links. `signer` must have a key that signs nothing else."""

    signer: Cursors
    clock: Clock = utc_now

    async def issue(
        self, connection: Connection, caller: Identity, organization_id: str | None
    ) -> Response[DownloadLinkView]:
        """Return a link that repeats an authenticated request.

        Raises:
            ForbiddenError: The route needs step-up, and the request has no valid step-up token.
        """
        download: Download = connection.route_handler.opt[OPTION]
        if download.needs_step_up:
            caller.check_step_up()
        grant = Grant(
            msgspec.structs.replace(caller, email=""),
            organization_id,
            await download.read_state(connection),
            self.clock() + LIFETIME,
        )
        signature = self.signer.encode(_resource(connection), msgspec.msgpack.encode(grant))
        path = connection.scope["raw_path"].decode("latin-1")
        query = urlencode([*_parameters(connection), (PARAMETER, signature)])
        link = DownloadLinkView(
            url=f"{connection.headers.get('x-forwarded-prefix', '')}{path}?{query}",
            expires_at=instant_text(grant.expires_at),
        )
        return Response(link, status_code=HTTPStatus.ACCEPTED, media_type="application/json")

    def verify(self, connection: Connection) -> Grant:
        """Return the grant of a request's signature.

        Raises:
            UnauthenticatedError: The signature is forged, is for another URL or has expired.
        """
        try:
            content = self.signer.decode(_resource(connection), connection.query_params[PARAMETER])
        except InvalidError as error:
            raise invalid_link_error() from error
        grant = msgspec.msgpack.decode(content, type=Grant)
        if grant.expires_at <= self.clock():
            raise invalid_link_error()
        return grant


def invalid_link_error() -> UnauthenticatedError:
    """Return the error for a link that does not work."""
    message = f"{PARAMETER}: the link is invalid or has expired, request a new one"
    return UnauthenticatedError(message, code="invalid-download-link")


def is_link(connection: Connection) -> bool:
    """Return whether a request is for a download route and has a signature."""
    return OPTION in connection.route_handler.opt and PARAMETER in connection.query_params


def wants_link(connection: Connection) -> bool:
    """Return whether a request asks for a link instead of the file. A link cannot renew itself."""
    return (
        OPTION in connection.route_handler.opt
        and PREFERENCE in connection.headers.get("prefer", "")
        and not is_link(connection)
    )


def _parameters(connection: Connection) -> list[tuple[str, str]]:
    return [item for item in connection.query_params.multi_items() if item[0] != PARAMETER]


def _resource(connection: Connection) -> bytes:
    return msgspec.json.encode([connection.scope["path"], _parameters(connection)])


def _link_responses(app: ASGIApp) -> ASGIApp:
    """Keep the responses to links out of caches, and send a browser to a page after an error."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        connection: Connection = ASGIConnection(scope)
        shows_page = False

        async def send_adjusted(message: Message) -> None:
            nonlocal shows_page
            if message["type"] == "http.response.start":
                headers = MutableScopeHeaders.from_message(message)
                headers["cache-control"] = "no-store"
                headers["referrer-policy"] = "no-referrer"
                if message["status"] == HTTPStatus.OK:
                    _set_disposition(headers, connection.route_handler.opt[OPTION])
                elif shows_page := "text/html" in connection.headers.get("accept", ""):
                    headers["content-type"] = "text/html"
                    headers["content-length"] = str(len(FAILURE_PAGE))
            elif shows_page and message["type"] == "http.response.body":
                message["body"] = FAILURE_PAGE
            await send(message)

        await app(scope, receive, send_adjusted if is_link(connection) else send)

    return serve


def _set_disposition(headers: MutableScopeHeaders, download: Download) -> None:
    if download.file_name:
        headers["content-disposition"] = f'attachment; filename="{download.file_name()}"'
    elif download.is_attachment:
        disposition = headers["content-disposition"]
        headers["content-disposition"] = disposition.replace("inline", "attachment", 1)
