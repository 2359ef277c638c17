"""Tests that the gateway hides internal routes and ignores spoofed headers."""

import asyncio

import pytest

import routes
from client import Client, Person
from hostile.raw_http import Endpoint, endpoints
from services import catalogue

pytestmark = pytest.mark.hostile

PRIVATE = ("metrics", "internal/people/x")
SPELLINGS = (
    "/{first}{rest}",
    "//{first}{rest}",
    "/./{first}{rest}",
    "/x/../{first}{rest}",
    "/%2e/{first}{rest}",
    "/x/%2e%2e/{first}{rest}",
    "/%2f{first}{rest}",
    "/%5c{first}{rest}",
    "\\{first}{rest}",
    "/{first}%2f{rest}",
    "/{first}/{rest}",
    "/{first}{rest}/",
    "/{first}{rest}?x=y",
    "/{first}{rest};x=y",
    "/{first}{rest}%00",
    "/{first}%20{rest}",
    "/{first}{rest}#x",
    "/{upper}{rest}",
    "/{encoded}{rest}",
    "/%25{hexed}{rest}",
)


def _spelled(spelling: str, private: str) -> str:
    first, slash, rest = private.partition("/")
    encoded = "".join(f"%{ord(character):02x}" for character in first)
    return spelling.format(
        first=first,
        rest=slash + rest,
        upper=first.upper(),
        encoded=encoded,
        hexed=encoded[1:],
    )


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
@pytest.mark.parametrize("private", PRIVATE)
async def test_obfuscated_paths_do_not_reach_internal_routes(
    product: Client, organizer: Person, service: str, private: str
) -> None:
    paths = product.servers.setup.paths
    token = f"Authorization: {organizer.auth['Authorization']}"
    for spelling in SPELLINGS:
        path = _spelled(spelling, private)
        for host, prefix in (
            (f"{service}.{paths.host}", ""),
            (paths.host, f"/api/{service}"),
            (paths.host, f"/api/media/../{service}"),
            (paths.host, f"/api/{service}/..%2f{service}"),
        ):
            endpoint = Endpoint(paths.ports["gateway"], host)
            # Marking X-Forwarded-For as hop-by-hop must not make the request look internal.
            hide = "Connection: close, X-Forwarded-For, X-Real-Ip"
            for caller_header in (token, "Accept: */*"):
                response = await endpoint.send(
                    endpoint.head(f"GET {prefix}{path}", caller_header, hide)
                )
                kind = response.headers.get("content-type", "")
                # 405 means that the path matched an ID parameter of a route without GET.
                assert response.status in {400, 404, 405} or kind.startswith("image/"), (
                    f"{host}{prefix}{path}: {response.status} {response.body[:80]!r}"
                )
                assert b"# HELP" not in response.body


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_metrics_return_404_for_forwarded_requests(product: Client, service: str) -> None:
    url = f"{product.servers.url(service)}/metrics"
    assert b"# HELP" in (await product.http.get(url)).content
    for headers in ({"X-Forwarded-For": "1.2.3.4"}, {"x-forwarded-for": ""}):
        assert (await product.http.get(url, headers=headers)).status_code == 404


@pytest.mark.parametrize(
    "host",
    [
        "evil.example",
        "users.evil.example",
        "127.0.0.1",
        "",
        "users.localhost.evil.example",
        "*",
        "a" * 5_000,
    ],
)
async def test_unknown_host_header_is_rejected(product: Client, host: str) -> None:
    endpoint = Endpoint(product.servers.setup.paths.ports["gateway"], host)
    response = await endpoint.send(endpoint.head("GET /health", "Connection: close"))
    assert response.status in {400, 404, 431}
    assert b"OK" not in response.body


@pytest.mark.parametrize("path", ["/docs", "/openapi.json"])
@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_api_docs_do_not_reflect_spoofed_headers(
    product: Client, service: str, path: str
) -> None:
    endpoint = endpoints(product, service)["gateway"]
    spoofed_headers = (
        "X-Forwarded-Host: evil.example",
        "X-Forwarded-Prefix: /evil.example",
        "Origin: http://evil.example",
    )
    response = await endpoint.send(
        endpoint.head(f"GET {path}", "Connection: close", *spoofed_headers)
    )
    assert response.status == 200
    assert b"evil.example" not in response.body
    origin = response.headers.pop("access-control-allow-origin")
    # CORS with credentials requires the request's origin instead of a wildcard.
    with_credentials = "access-control-allow-credentials" in response.headers
    assert origin == ("http://evil.example" if with_credentials else "*")
    assert with_credentials is (service == "notifications")
    assert "evil" not in str(response.headers)


async def test_rate_limited_response_has_cors_header(product: Client) -> None:
    endpoint = Endpoint(
        product.servers.setup.paths.ports["gateway"],
        endpoints(product, "users")["gateway"].host,
        source="127.0.0.3",
    )
    burst = product.servers.setup.resource.spec.gateway.burst
    head = endpoint.head("GET /health", "Connection: close")
    responses = await asyncio.gather(*[endpoint.send(head, seconds=20) for _ in range(2 * burst)])
    limited = [response for response in responses if response.status == 429]
    assert limited
    assert {response.status for response in responses} == {200, 429}
    assert all(rejection.headers["access-control-allow-origin"] == "*" for rejection in limited)


@pytest.mark.parametrize("method", ["OPTIONS", "HEAD"])
@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_every_route_handles_options_and_head(
    product: Client, service: str, method: str
) -> None:
    endpoint = endpoints(product, service)["service"]
    for path in sorted({route.path for route in routes.of(service, routes.app(service))}):
        plain = path.replace("{", "").replace("}", "")
        response = await endpoint.send(endpoint.head(f"{method} {plain}", "Connection: close"))
        expected = {204} if method == "OPTIONS" else {200, 302, 401, 404, 405}
        if method == "HEAD" and path.endswith(("/quote", "/promo-code")):
            expected = {400}  # These routes have a required query parameter.
        assert response.status in expected, f"{method} {path}: {response.status}"
        assert response.body == b""
        assert response.headers["access-control-allow-origin"] == "*"


@pytest.mark.parametrize("value", ["a b", "x" * 200, "<script>", "é", "a;b", "%0d%0aX-A:%20b", ""])
async def test_invalid_request_id_is_replaced(product: Client, value: str) -> None:
    endpoint = endpoints(product, "users")["service"]
    response = await endpoint.send(
        endpoint.head("GET /health", f"X-Request-Id: {value}", "Connection: close")
    )
    assert response.status == 200
    assert response.headers["x-request-id"] != value
    assert response.headers["x-request-id"].isalnum()
    assert "x-a" not in response.headers
