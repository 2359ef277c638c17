"""The HTTP client for service-to-service calls, with a cancellation-safe connection pool.

httpcore's pool leaks a connection if a request is cancelled at the wrong moment
(encode/httpcore#1093), so one burst of timeouts can exhaust the pool permanently. The CPU cost of
its wait queue is also quadratic in the queue length. See ADR 47.
"""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import contextmanager
from functools import cache, partial
from typing import cast

import httpx

from services.kit import tracing
from services.kit.runtime import sandboxing

# The same connection limits as httpx's defaults.
MAX_CONNECTIONS = 100
MAX_IDLE = 20

_Origin = tuple[str, bytes]
# Each transport serves one request at a time, so it holds one connection and never queues.
_Connection = httpx.AsyncHTTPTransport


def new_client(
    service: str, ca_file: str = "", *, sandbox_url: str = "", pool: "ConnectionPool | None" = None
) -> httpx.AsyncClient:
    """Create an HTTP client. If tracing is enabled, its requests join the current trace.

    Args:
        service: Name of the calling service.
        ca_file: Path of a PEM bundle of trusted CAs. Defaults to the public CAs.
        sandbox_url: The only server that the client reaches if a sandbox creates it (ADR 106).
        pool: Replaces the default pool for requests that use no proxy.
    """
    verify = ssl.create_default_context(cafile=ca_file) if ca_file else default_ssl_context()
    tracer = tracing.tracer_of(service)
    if tracer is None:
        client = httpx.AsyncClient(verify=verify)
    else:
        from services.kit.tracing.client import TracedClient  # noqa: PLC0415 - tracing is optional

        client = TracedClient(tracer, verify=verify)
    client._transport = pool or ConnectionPool(verify)  # noqa: SLF001 - transport= would disable HTTPS_PROXY
    if sandboxing.is_active():
        client.event_hooks["request"].append(partial(_check_origin, httpx.URL(sandbox_url)))
    return client


async def _check_origin(allowed: httpx.URL, request: httpx.Request) -> None:
    if request.url.netloc != allowed.netloc:
        raise httpx.ConnectError("a sandbox cannot reach this server", request=request)


@cache
def default_ssl_context() -> ssl.SSLContext:
    """Return a shared TLS context that trusts ``SSL_CERT_FILE``, ``SSL_CERT_DIR`` or certifi."""
    return httpx.create_ssl_context()


class ConnectionPool(httpx.AsyncBaseTransport):
    """A connection pool that reuses a connection only if its last request completed."""

    def __init__(
        self,
        verify: ssl.SSLContext,
        max_connections: int = MAX_CONNECTIONS,
        *,
        connect: Callable[[ssl.SSLContext], _Connection] = _Connection,
    ) -> None:
        self._verify = verify
        self._connect = connect
        self._slots = asyncio.Semaphore(max_connections)
        self._idle: dict[_Connection, _Origin] = {}
        self._closing: set[asyncio.Task[None]] = set()

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request. The connection stays checked out until the response is closed."""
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
        for connection, idle_origin in reversed(self._idle.items()):
            if idle_origin == origin:
                del self._idle[connection]
                return connection
        return self._connect(self._verify)

    def _release(self, connection: _Connection, origin: _Origin, *, is_reusable: bool) -> None:
        """Release a pool slot. This is synchronous, so a cancellation cannot interrupt it."""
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
    """Convert TLS errors to `httpx.ReadError`. httpcore converts only handshake errors."""
    try:
        yield
    except ssl.SSLError as error:
        raise httpx.ReadError(str(error)) from error
