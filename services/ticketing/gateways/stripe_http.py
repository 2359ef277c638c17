"""The HTTP client of the payment provider's library."""

from collections.abc import Mapping
from typing import Any

import aiohttp
import stripe


class HttpClient(stripe.AIOHTTPClient):
    """The library's client on aiohttp: with its client on httpx a hold took twice the time.

    Args:
        seconds: what a call may take in all.
        proxy: the address of one, if calls go through it.
    """

    def __init__(self, seconds: float, proxy: str | None) -> None:
        super().__init__(aiohttp.ClientTimeout(seconds), proxy=proxy)

    async def request_async(
        self, method: str, url: str, headers: Mapping[str, str], post_data: Any = None
    ) -> tuple[bytes, int, Mapping[str, str]]:
        """Return an answer; one that breaks off is a failed connection, too, and is asked again."""
        try:
            return await super().request_async(method, url, headers, post_data)
        except (aiohttp.ClientError, TimeoutError) as error:
            raise stripe.APIConnectionError(repr(error), should_retry=True) from error  # type: ignore[no-untyped-call]
