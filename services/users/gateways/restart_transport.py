"""Lets requests wait while Keycloak or its database restarts."""

import asyncio
import time
from collections.abc import Awaitable, Callable

import httpx

# The pauses between attempts, in seconds. Their sum is below the web app's timeout of 20 seconds.
PAUSES = (0.25, 0.5, 1, 1.25, 2, 2, 2, 2, 2, 2)
TOKEN_PATH = "/protocol/openid-connect/token"  # noqa: S105 - not a secret


class RestartTransport(httpx.AsyncBaseTransport):
    """Repeats requests during the first seconds of an outage. Later requests fail immediately.

    A request that was not sent is always repeated. After a 5xx response or a closed connection,
    only reads and token requests are, because Keycloak may have applied any other request.

    Args:
        client: Sends each attempt.
        sleep: Waits for a number of seconds.
        clock: Returns the monotonic time in seconds.
    """

    def __init__(
        self,
        client: httpx.AsyncClient,
        sleep: Callable[[float], Awaitable[object]] = asyncio.sleep,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._client = client
        self._sleep = sleep
        self._clock = clock
        self._outage_start: float | None = None

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request, and return the response or raise the error of its last attempt."""
        is_repeatable = request.method == "GET" or request.url.path.endswith(TOKEN_PATH)
        for pause in PAUSES:
            try:
                response = await self._send(request)
                if not (is_repeatable and response.is_server_error and self._may_wait()):
                    return response
            except (httpx.NetworkError, httpx.RemoteProtocolError) as error:
                is_unsent = isinstance(error, httpx.ConnectError)
                if not ((is_repeatable or is_unsent) and self._may_wait()):
                    raise
            await self._sleep(pause)
        return await self._send(request)

    async def _send(self, request: httpx.Request) -> httpx.Response:
        response = await self._client.send(request)
        if not response.is_server_error:
            self._outage_start = None
        return response

    def _may_wait(self) -> bool:
        if self._outage_start is None:
            self._outage_start = self._clock()
        return self._clock() - self._outage_start < sum(PAUSES)
