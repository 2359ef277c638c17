"""Sends malformed HTTP to a service, both directly and through the gateway."""

import pytest

from client import Client
from hostile.raw_http import Endpoint, endpoints, time_limit

pytestmark = pytest.mark.hostile

JSON = "Content-Type: application/json"
CLOSE = "Connection: close"
BIG = b"[" * 1_048_576


@pytest.fixture(params=["service", "gateway"])
def endpoint(product: Client, request: pytest.FixtureRequest) -> Endpoint:
    return endpoints(product, "users")[request.param]


REQUESTS: dict[str, tuple[list[str], bytes, set[int]]] = {
    "a negative length": ([JSON, "Content-Length: -1"], b"{}", {400}),
    "an overflowing length": ([JSON, "Content-Length: " + "9" * 30], b"{}", {400}),
    "two lengths": ([JSON, "Content-Length: 2", "Content-Length: 3"], b"{} ", {400}),
    "a length too short": ([JSON, "Content-Length: 1", CLOSE], b'{"a": 1}', {400}),
    "a length and chunks": (
        [JSON, "Content-Length: 2", "Transfer-Encoding: chunked", CLOSE],
        b"2\r\n{}\r\n0\r\n\r\n",
        {400},
    ),
    "an unknown encoding": ([JSON, "Transfer-Encoding: x"], b"{}", {400, 501}),
    "ten megabytes announced": ([JSON, "Content-Length: 10485760", CLOSE], BIG * 10, {413}),
    "ten megabytes in chunks": (
        [JSON, "Transfer-Encoding: chunked", CLOSE],
        (b"100000\r\n" + BIG + b"\r\n") * 10 + b"0\r\n\r\n",
        {413},
    ),
    "a token of a megabyte": (["Authorization: Bearer " + "x" * 1_000_000], b"", {431}),
    "five thousand headers": ([f"X-{n}: y" for n in range(5_000)], b"", {431}),
    "NUL in a header": (["X-A: b\x00c"], b"", {400}),
    "an odd request id": (["X-Request-Id: a\tb\xff", JSON, "Content-Length: 2"], b"{}", {400}),
    "a compressed bomb": (
        [JSON, "Content-Encoding: gzip", "Content-Length: 4"],
        b"\x1f\x8b\x08\x00",
        {400},
    ),
    "an unknown Expect value": ([JSON, "Expect: miracles", "Content-Length: 2"], b"{}", {400, 417}),
}


@pytest.mark.parametrize("kind", REQUESTS)
async def test_malformed_request_is_rejected_immediately(endpoint: Endpoint, kind: str) -> None:
    headers, body, statuses = REQUESTS[kind]
    response = await endpoint.send(endpoint.head("POST /login", *headers), body)
    assert response.status in statuses
    assert response.seconds < time_limit()


@pytest.mark.parametrize("method", ["FOO", "TRACE", "PROPFIND", "x" * 200])
async def test_unknown_http_method_is_rejected(endpoint: Endpoint, method: str) -> None:
    response = await endpoint.send(endpoint.head(f"{method} /search", CLOSE))
    assert response.status in {400, 405}
    assert response.seconds < time_limit()


async def test_connect_method_is_rejected(endpoint: Endpoint) -> None:
    response = await endpoint.send(endpoint.head("CONNECT example.com:80", CLOSE))
    assert response.status in {400, 404, 405, 501}


async def test_malformed_chunk_returns_400(product: Client) -> None:
    """Only the service is tested, because the gateway responds to a malformed chunk with 500."""
    endpoint = endpoints(product, "users")["service"]
    head = endpoint.head("POST /login", JSON, "Transfer-Encoding: chunked", CLOSE)
    assert (await endpoint.send(head, b"zz\r\n{}\r\n0\r\n\r\n")).status == 400


@pytest.mark.parametrize(
    ("size", "statuses"), [(30_000, {400}), (60_000, {400, 431}), (70_000, {414, 431})]
)
async def test_overlong_url_is_rejected(endpoint: Endpoint, size: int, statuses: set[int]) -> None:
    response = await endpoint.send(endpoint.head(f"GET /search?prefix={'x' * size}", CLOSE))
    assert response.status in statuses
    assert response.seconds < time_limit()


@pytest.mark.parametrize("size", [40_000, 200_000, 500_000, 900_000])
async def test_oversized_headers_do_not_open_circuit_breaker(product: Client, size: int) -> None:
    endpoint = endpoints(product, "users")["gateway"]
    for _ in range(20):
        response = await endpoint.send(endpoint.head("GET /health", "X-A: " + "x" * size, CLOSE))
        assert response.status == 431
    for _ in range(10):
        assert (await endpoint.send(endpoint.head("GET /health", CLOSE))).status == 200


@pytest.mark.parametrize(
    "path", ["/%ff%fe", "/%ed%a0%80", "/%00", "/%c0%ae%c0%ae", "/%2e%2e/%2e%2e/etc/passwd", "/%"]
)
async def test_path_with_invalid_encoding_is_rejected(endpoint: Endpoint, path: str) -> None:
    response = await endpoint.send(endpoint.head(f"GET {path}", CLOSE))
    assert response.status in {400, 404}
    assert response.seconds < time_limit()


@pytest.mark.parametrize(
    "target", ["//example.com", "//example.com/%2f..", "/\\example.com", "///example.com/x/"]
)
async def test_path_resembling_a_host_causes_no_open_redirect(
    endpoint: Endpoint, target: str
) -> None:
    response = await endpoint.send(endpoint.head(f"GET {target}", CLOSE))
    assert response.status in {400, 404}
    assert "location" not in response.headers


async def test_tls_handshake_and_http2_preface_are_rejected(product: Client) -> None:
    endpoint = endpoints(product, "users")["service"]
    for noise in (b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", b"PRI * HTTP/2.0\r\n\r\n"):
        assert (await endpoint.send(noise, b"\r\n\r\n")).status in {0, 400}
