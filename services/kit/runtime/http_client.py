"""The HTTP client for calls to other services, on a connection pool that survives cancellation.

httpcore's own pool loses a connection for good where a call is cancelled at the wrong moment
(encode/httpcore#1093): one burst of calls that run out of time leaves it without any. Its queue
also takes processor time by the square of its length.
"""

import asyncio
import os
import ssl
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from typing import Any, cast

import certifi
import httpx

from services.kit import tracing

# As httpx has them by default.
MAX_CONNECTIONS = 100
MAX_IDLE = 20

_Origin = tuple[str, bytes]
# It serves one call at a time, so its own pool never has a queue or a second connection.
_Connection = httpx.AsyncHTTPTransport


def new_client(service: str, ca_file: str = "") -> httpx.AsyncClient:
    """Return a new client; its calls are part of the caller's trace when tracing is on.

    Args:
        service: who calls.
        ca_file: the authorities that vouch for servers; without it, those that are publicly known.
    """
    verify = ssl.create_default_context(cafile=ca_file) if ca_file else public_trust()
    tracer = tracing.tracer_of(service)
    if tracer is None:
        client = httpx.AsyncClient(verify=verify)
    else:
        from services.kit.tracing.client import TracedClient  # noqa: PLC0415 - only when on

        client = TracedClient(tracer, verify=verify)
    client._transport = ConnectionPool(verify)  # noqa: SLF001 - as an argument it turns HTTPS_PROXY off
    return client


@cache
def public_trust() -> ssl.SSLContext:
    """Return the process' TLS context for servers that publicly known authorities vouch for."""
    return _PublicTrust(ssl.PROTOCOL_TLS_CLIENT)


class _PublicTrust(ssl.SSLContext):
    """Reads the authorities, 1 MiB, for its first handshake: most services never make one.

    Until then it trusts nobody. They are those of httpx: ``SSL_CERT_FILE``, else
    ``SSL_CERT_DIR``, else certifi's.
    """

    _is_loaded = False

    def wrap_bio(self, *args: Any, **options: Any) -> ssl.SSLObject:
        if not self._is_loaded:
            file = os.environ.get("SSL_CERT_FILE")
            folder = os.environ.get("SSL_CERT_DIR")
            if folder and not file:
                self.load_verify_locations(capath=folder)
            else:
                self.load_verify_locations(file or certifi.where())
            self._is_loaded = True
        return super().wrap_bio(*args, **options)


class ConnectionPool(httpx.AsyncBaseTransport):
    """Lends each call a connection, and uses that again only if the call came to its end."""

    def __init__(self, verify: ssl.SSLContext, max_connections: int = MAX_CONNECTIONS) -> None:
        self._verify = verify
        self._slots = asyncio.Semaphore(max_connections)
        self._idle: dict[_Connection, _Origin] = {}
        self._closing: set[asyncio.Task[None]] = set()

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request; its connection is lent until the response is closed."""
        origin = request.url.scheme, request.url.netloc
        connection = await self._acquire(origin, request.extensions.get("timeout", {}).get("pool"))
        release = partial(self._release, connection, origin)
        try:
            with _tls_error_as_read_error():
                response = await connection.handle_async_request(request)
        except BaseException:
            release(is_reusable=False)
            raise
        response.stream = _Body(cast("httpx.AsyncByteStream", response.stream), release)
        return response

    async def _acquire(self, origin: _Origin, seconds: float | None) -> _Connection:
        try:
            async with asyncio.timeout(seconds):
                await self._slots.acquire()
        except TimeoutError as error:
            raise httpx.PoolTimeout("every connection is in use") from error
        for connection, its_origin in reversed(self._idle.items()):
            if its_origin == origin:
                del self._idle[connection]
                return connection
        return _Connection(verify=self._verify)

    def _release(self, connection: _Connection, origin: _Origin, *, is_reusable: bool) -> None:
        """Give a slot back without awaiting anything, so that no cancellation comes between."""
        self._slots.release()
        if not is_reusable:
            self._close(connection)
            return
        self._idle[connection] = origin
        if len(self._idle) > MAX_IDLE:
            self._close(next(iter(self._idle)))

    def _close(self, connection: _Connection) -> None:
        self._idle.pop(connection, None)
        task = asyncio.create_task(connection.aclose())
        self._closing.add(task)
        task.add_done_callback(self._closing.discard)

    async def aclose(self) -> None:
        """Close the connections that are idle."""
        for connection in list(self._idle):
            self._close(connection)
        await asyncio.gather(*self._closing)


class _Body(httpx.AsyncByteStream):
    """A response's body, which releases its connection when httpx closes it."""

    def __init__(self, stream: httpx.AsyncByteStream, release: Callable[..., None]) -> None:
        self._stream = stream
        self._release = release
        self._is_read = False

    async def __aiter__(self) -> AsyncIterator[bytes]:
        with _tls_error_as_read_error():
            async for chunk in self._stream:
                yield chunk
        self._is_read = True

    async def aclose(self) -> None:
        is_reusable = False
        try:
            await self._stream.aclose()
            is_reusable = self._is_read
        finally:
            self._release(is_reusable=is_reusable)


@contextmanager
def _tls_error_as_read_error() -> Iterator[None]:
    """Raise what callers of httpx expect; httpcore does that only during the handshake."""
    try:
        yield
    except ssl.SSLError as error:
        raise httpx.ReadError(str(error)) from error
