"""Tests small requests that could exhaust CPU or memory.

The attacks target regex backtracking, Unicode normalization and caches.
"""

from collections.abc import Iterator
from typing import Any

import pytest

from benchmarks.measuring.processes import cpu_seconds
from client import Client, Person, random_ip_header
from contracts.tables import allowed
from hostile.conftest import MEGABYTE, memory
from hostile.raw_http import time_limit
from scene import RouteCase, Scene, build_request
from services import catalogue

pytestmark = pytest.mark.hostile

HEADERS = ("Accept", "Accept-Language", "Idempotency-Key", "If-None-Match", "Range", "User-Agent")

Document = dict[str, Any]


def costly_strings(size: int) -> list[str]:
    """Return strings of about `size` bytes that are slow to match with a regex or to normalize."""
    rows = [unit * (size // len(unit)) + "!,1" for unit in ("1", "a.", "a-")]
    accents = "\u0301" * (size // 4) + "\u0316" * (size // 4)
    return [f"a{accents}", f"a{' ' * size}!", f"https://{rows[1]}", *rows]


async def check_cheap(product: Client, service: str, method: str, path: str, **options: Any) -> int:
    """Send a request, assert that the service used little CPU time, and return the status."""
    pid = product.servers.supervisor.states[service].pid
    before = cpu_seconds(pid)
    response = await product.http.request(method, product.servers.url(service) + path, **options)
    assert cpu_seconds(pid) - before < time_limit(), f"{method} {path} {options!r:.300}"
    assert response.status_code < 500, f"{method} {path} {options!r:.300}"
    return response.status_code


async def test_range_header_padded_with_spaces_uses_little_cpu(product: Client) -> None:
    headers = {"Range": f"bytes={' ' * 900}-{' ' * 900}x"}
    assert await check_cheap(product, "media", "GET", "/users/default.png", headers=headers) == 200


async def test_host_header_with_invalid_port_is_served(product: Client) -> None:
    headers = {"Host": "media.localhost:99999"}
    assert await check_cheap(product, "media", "GET", "/users/default.png", headers=headers) == 200


async def test_event_page_with_long_id_uses_little_cpu(product: Client) -> None:
    assert await check_cheap(product, "frontend", "GET", "/en/events/" + "!" * 22_000) == 404


async def test_cookie_with_many_escapes_uses_little_cpu(product: Client) -> None:
    headers = {"Cookie": 'a="' + "\\a" * 25_000 + '"', "Origin": product.servers.url("users")}
    assert await check_cheap(product, "users", "PUT", "/session", headers=headers) == 401


async def test_json_key_resembling_validation_error_path_uses_little_cpu(
    product: Client, member: Person
) -> None:
    options = {"json": {"`$." * 16_000 + "\n": 1}, "headers": member.auth}
    path = f"/users/{member.id}/conversations"
    assert await check_cheap(product, "chat", "POST", path, **options) == 400


async def test_location_name_with_many_combining_accents_uses_little_cpu(
    product: Client, member: Person
) -> None:
    event = {"status": "DRAFT", "location": {"name": costly_strings(100_000)[0]}}
    assert await check_cheap(product, "events", "PUT", "/x", json=event, headers=member.auth) == 400


@pytest.mark.parametrize(
    ("service", "method", "target", "form"),
    [
        ("events", "GET", "/search?{number}" + "&ab" * 10_000, ""),
        ("events", "GET", "/{number}%F0%9F%8C%99" + "a" * 60_000, ""),
        ("notifications", "POST", "/backchannel-logout", "{number}" + "&ab=cd" * 2_600),
    ],
    ids=["query", "path", "form"],
)
async def test_long_requests_are_not_retained_in_memory(
    product: Client, service: str, method: str, target: str, form: str
) -> None:
    pid = product.servers.supervisor.states[service].pid
    before = memory(pid, "VmRSS")
    for number in range(400 if form else 100):
        url = product.servers.url(service) + target.format(number=number)
        kind = {"Content-Type": "application/x-www-form-urlencoded"}
        response = await product.http.request(
            method, url, content=form.format(number=number), headers=kind
        )
        assert response.status_code in {200, 400, 404}
    assert memory(pid, "VmRSS") - before < 30 * MEGABYTE


def with_text(value: Any, schema: Document, schemas: Document, text: str) -> Iterator[Any]:
    """Yield one copy of `value` per string field in its schema, with that field set to `text`."""
    schema = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema)
    for option in (*schema.get("oneOf", ()), *schema.get("anyOf", ())):
        yield from with_text(value, option, schemas, text)
    if "string" in schema.get("type", ""):
        yield text
    if "items" in schema:
        yield from (
            [item] for item in with_text(value and value[0], schema["items"], schemas, text)
        )
    fields = value or {}
    for name, inner in schema.get("properties", {}).items():
        yield from (
            fields | {name: item} for item in with_text(fields.get(name), inner, schemas, text)
        )


def variations(options: Document, operation: Document, schemas: Document) -> Iterator[Document]:
    """Yield copies of a valid request with a costly string in one header, parameter or field."""
    for header in HEADERS:
        for text in costly_strings(24_000)[:2]:
            yield options | {"headers": {header: text.encode()}}
    for name in (item["name"] for item in operation.get("parameters", ()) if item["in"] == "query"):
        for text in costly_strings(16_000):
            yield options | {"params": options.get("params", {}) | {name: text}}
    if body := operation.get("requestBody", {}).get("content", {}).get("application/json"):
        for text in costly_strings(100_000):
            for changed in with_text(options.get("json"), body["schema"], schemas, text):
                yield options | {"json": changed}


@pytest.mark.long
@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_pathological_string_in_any_input_uses_little_cpu(
    product: Client, service: str
) -> None:
    scene = await Scene.of(product)
    tried = 0
    document = (await product.http.get(f"{product.servers.url(service)}/openapi.json")).json()
    for route, (caller, case) in allowed().items():
        context, method, path = route.split(" ")
        operation = document["paths"].get(path, {}).get(method.lower())
        if context != service or operation is None:
            continue
        call = await build_request(route, scene, RouteCase(path, caller, case, allowed=True))
        login = call.headers | (call.caller.auth if call.caller else scene.auths[caller])
        for options in variations(call.options, operation, document["components"]["schemas"]):
            headers = login | random_ip_header() | options.pop("headers", {})
            await check_cheap(product, service, method, call.path, **options, headers=headers)
            tried += 1
    assert tried


@pytest.mark.parametrize("component", ["portal", "payments"])
async def test_portal_and_payment_simulator_reject_long_query_with_414(
    product: Client, component: str
) -> None:
    response = await product.http.get(f"{product.servers.url(component)}/health?{'a&' * 5_000}")
    assert response.status_code == 414
