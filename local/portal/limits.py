"""Limits of requests to the portal and the payment page, which are open to everybody."""

from http import HTTPStatus

from litestar.response.base import ASGIResponse
from litestar.types import ASGIApp, Receive, Scope, Send

MAX_TARGET_BYTES = 2_048


def refusing_long_targets(app: ASGIApp) -> ASGIApp:
    """Return what answers 414 to a long path or query: Litestar keeps 1,024 of any size."""

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        if len(scope.get("path", "")) + len(scope.get("query_string", b"")) > MAX_TARGET_BYTES:
            await ASGIResponse(status_code=HTTPStatus.REQUEST_URI_TOO_LONG)(scope, receive, send)
        else:
            await app(scope, receive, send)

    return serve
