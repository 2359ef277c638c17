"""Tests that slow clients time out and do not block other clients."""

import asyncio
import contextlib
import time
from collections.abc import AsyncIterator

import pytest

from client import Client, eventually
from hostile.raw_http import Endpoint, RawResponse, endpoints, time_limit
from services.kit.http import body_limits
from services.kit.http.server import HEADER_MILLISECONDS

pytestmark = pytest.mark.hostile

JSON = "Content-Type: application/json"
LONG = (JSON, "Content-Length: 100000")
CHUNKED = (JSON, "Transfer-Encoding: chunked")
GATEWAY_SECONDS = 60.0
ATTACKER_IP = "127.0.0.2"


@contextlib.asynccontextmanager
async def stalled_connections(
    endpoint: Endpoint, size: int, data: bytes, *, every: float = 0.0
) -> AsyncIterator[None]:
    """Open `size` connections, send `data` on each, and leave them idle during the block."""
    async with contextlib.AsyncExitStack() as stack:
        for _ in range(size):
            _, writer = await stack.enter_async_context(endpoint.open())
            writer.write(data)
            await writer.drain()
            await asyncio.sleep(every)
        yield


async def assert_healthy(endpoint: Endpoint) -> RawResponse:
    response = await endpoint.send(endpoint.head("GET /health", "Connection: close"))
    assert response.status == 200
    return response


def start_slow_requests(
    endpoint: Endpoint, seconds: float
) -> dict[str, "asyncio.Task[RawResponse]"]:
    start = asyncio.create_task
    long = endpoint.head("POST /login", *LONG)
    chunked = endpoint.head("POST /login", *CHUNKED)
    upload = endpoint.head("POST /x/avatar", "Content-Length: 5000000")
    return {
        "stalls": start(endpoint.send(long, b"{", seconds=seconds)),
        "stalls in chunks": start(endpoint.send(chunked, b"1\r\n{\r\n", seconds=seconds)),
        "trickles": start(endpoint.send(long, b"{", seconds=seconds, repeat=b" ", every=0.5)),
        "trickles in chunks": start(
            endpoint.send(chunked, seconds=seconds, repeat=b"1\r\n \r\n", every=0.5)
        ),
        "never begins": start(endpoint.send(long, seconds=seconds)),
        "stalls without a token": start(endpoint.send(upload, b"--B", seconds=seconds)),
    }


@pytest.mark.parametrize(
    ("name", "bound"),
    [("service", 10.0), pytest.param("gateway", GATEWAY_SECONDS, marks=pytest.mark.long)],
)
async def test_slow_or_stalled_request_body_returns_408(
    product: Client, name: str, bound: float
) -> None:
    endpoint = endpoints(product, "users")[name]
    waiting = start_slow_requests(endpoint, bound + 10)
    responses = {kind: await task for kind, task in waiting.items()}
    assert {kind: response.status for kind, response in responses.items()} == {
        **dict.fromkeys(waiting, 408),
        "stalls without a token": 401,
    }
    assert max(response.seconds for response in responses.values()) < bound + 2 * time_limit()
    assert body_limits.GRACE_SECONDS == 10.0
    await assert_healthy(endpoint)


@pytest.mark.long
async def test_slow_but_steady_upload_does_not_time_out(product: Client) -> None:
    """The upload takes 15 seconds, which is longer than the timeout for a stalled body."""
    endpoint = endpoints(product, "users")["service"]
    head = endpoint.head("POST /login", JSON, "Content-Length: 600000")
    pieces = [piece for _ in range(30) for piece in (b" " * 20_000, 0.5)]
    response = await endpoint.send(head, *pieces, seconds=10)
    assert response.status == 400
    assert response.seconds > body_limits.GRACE_SECONDS


async def test_huge_content_length_returns_413_immediately(product: Client) -> None:
    endpoint = endpoints(product, "users")["service"]
    response = await endpoint.send(
        endpoint.head("POST /login", JSON, "Content-Length: 10000000000")
    )
    assert response.status == 413
    assert response.seconds < time_limit()


@pytest.mark.long
async def test_incomplete_headers_time_out(product: Client) -> None:
    endpoint = endpoints(product, "users")["service"]
    bound = HEADER_MILLISECONDS / 1000
    async with endpoint.open() as (reader, writer):
        started = time.monotonic()
        writer.write(b"GET /health HTTP/1.1\r\nX-")
        async with asyncio.timeout(bound + 5):
            with contextlib.suppress(ConnectionError):
                await reader.read()
        assert time.monotonic() - started < bound + 2 * time_limit()


@pytest.mark.parametrize("kind", ["idle", "half a header", "half a body"])
async def test_thousand_slow_connections_do_not_block_other_clients(
    product: Client, kind: str
) -> None:
    endpoint = endpoints(product, "users")["service"]
    data = {
        "idle": b"",
        "half a header": b"GET /health HTTP/1.1\r\nX-",
        "half a body": endpoint.head("POST /login", *LONG) + b"{",
    }[kind]
    async with stalled_connections(endpoint, 1_000, data):
        assert (await assert_healthy(endpoint)).seconds < time_limit()


async def test_gateway_limits_in_flight_requests_per_client(product: Client) -> None:
    """A client with too many unfinished requests gets 429, while other clients are served."""
    bystander = endpoints(product, "users")["gateway"]
    attacker = Endpoint(bystander.port, bystander.host, ATTACKER_IP)
    burst = product.servers.setup.resource.spec.gateway.burst
    data = attacker.head("POST /login", *LONG) + b"{"
    async with stalled_connections(attacker, burst + 60, data, every=0.01):

        async def rejected() -> bool:
            """Send too few requests to hit the rate limit, so 429 means the in-flight limit."""
            head = attacker.head("POST /login", JSON, "Content-Length: 2")
            return {(await attacker.send(head, b"{}")).status for _ in range(5)} == {429}

        await eventually(rejected, seconds=20)
        assert (await assert_healthy(bystander)).seconds < time_limit()


@pytest.mark.parametrize("method", ["POST", "GET", "DELETE"])
@pytest.mark.parametrize("headers", [LONG, CHUNKED], ids=["length", "chunks"])
async def test_disconnect_during_request_body_does_not_open_circuit_breaker(
    product: Client, method: str, headers: tuple[str, str]
) -> None:
    endpoint = endpoints(product, "users")["gateway"]
    data = b"5\r\n{" if headers is CHUNKED else b"{" * 1_000
    for _ in range(20):
        async with endpoint.open() as (_, writer):
            writer.write(endpoint.head(f"{method} /login", *headers) + data)
            await writer.drain()
    for _ in range(20):
        await assert_healthy(endpoint)
        await asyncio.sleep(0.05)
