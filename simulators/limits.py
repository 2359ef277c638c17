"""Request size limits for the simulators, whose pages need no authentication."""

from http import HTTPStatus

from litestar.response.base import ASGIResponse
from litestar.types import ASGIApp, Receive, Scope, Send

MAX_TARGET_BYTES = 2_048


def limit_url_length(app: ASGIApp) -> ASGIApp:
    """Wrap an ASGI app to return 414 for a long path or query string.

    Litestar caches 1,024 parsed URLs regardless of their size, so long ones could exhaust memory.
    """

    async def serve(scope: Scope, receive: Receive, send: Send) -> None:
        if len(scope.get("path", "")) + len(scope.get("query_string", b"")) > MAX_TARGET_BYTES:
            await ASGIResponse(status_code=HTTPStatus.REQUEST_URI_TOO_LONG)(scope, receive, send)
        else:
            await app(scope, receive, send)

    return serve
