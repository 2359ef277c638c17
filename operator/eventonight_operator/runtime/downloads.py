"""Reads HTTP responses with a size limit."""

import httpx

# A compressed response could expand far beyond the size limit.
UNCOMPRESSED = {"Accept-Encoding": "identity"}
MAX_BYTES = 4_000_000


class TooLargeError(httpx.HTTPError):
    """A response body exceeds `MAX_BYTES`."""


async def send(client: httpx.AsyncClient, request: httpx.Request) -> tuple[httpx.Response, bytes]:
    """Send a request and return the response and its body. Redirects are not followed.

    Raises:
        httpx.HTTPError: The request failed, or the body is too large.
    """
    request.headers.update(UNCOMPRESSED)
    response = await client.send(request, stream=True)
    body = bytearray()
    try:
        async for chunk in response.aiter_raw():
            body += chunk
            if len(body) > MAX_BYTES:
                raise TooLargeError(f"more than {MAX_BYTES} bytes")
    finally:
        await response.aclose()
    return response, bytes(body)
