"""The HTTP transport for the Stripe SDK. It shares Stripe's rate limit between all calls."""

import asyncio
import random
import uuid
from collections.abc import Awaitable, Callable, Mapping
from http import HTTPStatus
from typing import Any, Final
from urllib.parse import urlsplit

import aiohttp
import msgspec
import stripe

SESSIONS_PATH: Final = "/v1/checkout/sessions"
# A 429 without this header is a lock timeout, which the caller handles like an outage.
RATE_LIMITED: Final = "Stripe-Rate-Limited-Reason"
# The longest time for which a call yields to waiting buyers. It is then sent anyway, because an
# organizer may be waiting for the response, and the claim of a job expires.
YIELD_SECONDS: Final = 5.0
YIELD_POLL_SECONDS: Final = 0.5
# The longest pause before each retry of a call that Stripe rejected with a 429.
RETRY_SECONDS: Final = (0.2, 0.4, 0.8, 1.0, 1.0, 1.0, 1.0)

Response = tuple[bytes, int, Mapping[str, str]]


class HttpClient(stripe.AIOHTTPClient):
    """The Stripe SDK's aiohttp transport, which takes about half the CPU time of its httpx one.

    Args:
        seconds: the total timeout of a request.
        proxy: the proxy URL, or None for a direct connection.
        are_buyers_waiting: returns whether orders are waiting for a Checkout Session.
    """

    def __init__(
        self,
        seconds: float,
        proxy: str | None,
        are_buyers_waiting: Callable[[], Awaitable[bool]] | None = None,
    ) -> None:
        super().__init__(aiohttp.ClientTimeout(seconds), proxy=proxy)
        self._are_buyers_waiting = are_buyers_waiting

    async def request_async(
        self, method: str, url: str, headers: Mapping[str, str], post_data: Any = None
    ) -> Response:
        """Send a request, and retry it after a 429. Calls about Checkout Sessions have priority.

        Stripe has not executed a request that exceeds the rate limit, so any call can be repeated.
        """
        path = urlsplit(url).path
        if not path.startswith(SESSIONS_PATH):
            await self._yield_to_checkouts()
        # The session queue retries the creation of a session, so that buyers stay in order.
        is_queued = method.upper() == "POST" and path == SESSIONS_PATH
        for seconds in () if is_queued else RETRY_SECONDS:
            response = await self._send(method, url, headers, post_data)
            _, status, response_headers = response
            if status != HTTPStatus.TOO_MANY_REQUESTS or RATE_LIMITED not in response_headers:
                return response
            await asyncio.sleep(random.uniform(seconds / 2, seconds))  # noqa: S311 - only jitter
        return await self._send(method, url, headers, post_data)

    async def _yield_to_checkouts(self) -> None:
        if self._are_buyers_waiting is None:
            return
        monotonic = asyncio.get_running_loop().time
        deadline = monotonic() + YIELD_SECONDS
        while monotonic() < deadline and await self._are_buyers_waiting():  # noqa: ASYNC110 - other pods serve the queue too
            await asyncio.sleep(YIELD_POLL_SECONDS)

    async def _send(
        self, method: str, url: str, headers: Mapping[str, str], post_data: Any
    ) -> Response:
        """Send a request, and report a truncated response as a retryable connection error."""
        try:
            return await super().request_async(method, url, headers, post_data)
        except (aiohttp.ClientError, TimeoutError) as error:
            raise stripe.APIConnectionError(repr(error), should_retry=True) from error  # type: ignore[no-untyped-call]


class SandboxClient(HttpClient):
    """A transport that opens no connection, and can only create Checkout Sessions (ADR 106).

    A session's URL contains the request, so that the journey can check what Stripe would charge.
    """

    async def _send(
        self, method: str, url: str, headers: Mapping[str, str], post_data: Any
    ) -> Response:
        if (method.upper(), urlsplit(url).path) != ("POST", SESSIONS_PATH):
            error = {"type": "invalid_request_error", "message": "not available in a sandbox"}
            return msgspec.json.encode({"error": error}), HTTPStatus.NOT_FOUND, {}
        session_id = f"cs_journey_{uuid.uuid4().hex}"
        query = f"id={session_id}&api_version={headers['Stripe-Version']}&{post_data}"
        session = {"id": session_id, "url": f"https://checkout.invalid/?{query}"}
        return msgspec.json.encode(session), HTTPStatus.OK, {}

    async def close_async(self) -> None:
        """Do nothing, because there is no connection."""
