"""Small requests that would cost much: patterns that backtrack, accents to sort, caches to fill."""

from collections.abc import Iterator
from typing import Any

import pytest

from benchmarks.measuring.processes import cpu_seconds
from client import Client, Person, from_elsewhere
from contracts.tables import allowed
from hostile.conftest import MEGABYTE, memory
from hostile.raw_http import second
from scene import Asked, Scene, request_of
from services import catalogue

pytestmark = pytest.mark.hostile

HEADERS = ("Accept", "Accept-Language", "Idempotency-Key", "If-None-Match", "Range", "User-Agent")

Document = dict[str, Any]


def costly(size: int) -> list[str]:
    """Return texts of about so many bytes that are slow to match, or to normalize."""
    rows = [unit * (size // len(unit)) + "!,1" for unit in ("1", "a.", "a-")]
    accents = "\u0301" * (size // 4) + "\u0316" * (size // 4)
    return [f"a{accents}", f"a{' ' * size}!", f"https://{rows[1]}", *rows]


async def check_cheap(product: Client, service: str, method: str, path: str, **options: Any) -> int:
    """Return the status of a request that took the service little processor time."""
    pid = product.servers.supervisor.states[service].pid
    before = cpu_seconds(pid)
    answer = await product.http.request(method, product.servers.url(service) + path, **options)
    assert cpu_seconds(pid) - before < second(), f"{method} {path} {options!r:.300}"
    assert answer.status_code < 500, f"{method} {path} {options!r:.300}"
    return answer.status_code


async def test_a_range_of_spaces(product: Client) -> None:
    asked = {"Range": f"bytes={' ' * 900}-{' ' * 900}x"}
    assert await check_cheap(product, "media", "GET", "/users/default.png", headers=asked) == 200


async def test_a_port_that_cannot_be(product: Client) -> None:
    asked = {"Host": "media.localhost:99999"}
    assert await check_cheap(product, "media", "GET", "/users/default.png", headers=asked) == 200


async def test_a_page_of_a_long_id(product: Client) -> None:
    assert await check_cheap(product, "frontend", "GET", "/en/events/" + "!" * 22_000) == 404


async def test_a_cookie_of_escapes(product: Client) -> None:
    asked = {"Cookie": 'a="' + "\\a" * 25_000 + '"', "Origin": product.servers.url("users")}
    assert await check_cheap(product, "users", "PUT", "/session", headers=asked) == 401


async def test_a_key_that_looks_like_the_place_of_an_error(product: Client, member: Person) -> None:
    asked = {"json": {"`$." * 16_000 + "\n": 1}, "headers": member.auth}
    path = f"/users/{member.id}/conversations"
    assert await check_cheap(product, "chat", "POST", path, **asked) == 400


async def test_a_place_of_accents(product: Client, member: Person) -> None:
    event = {"status": "DRAFT", "location": {"name": costly(100_000)[0]}}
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
async def test_long_requests_are_not_kept(
    product: Client, service: str, method: str, target: str, form: str
) -> None:
    pid = product.servers.supervisor.states[service].pid
    before = memory(pid, "VmRSS")
    for number in range(400 if form else 100):
        url = product.servers.url(service) + target.format(number=number)
        kind = {"Content-Type": "application/x-www-form-urlencoded"}
        answer = await product.http.request(
            method, url, content=form.format(number=number), headers=kind
        )
        assert answer.status_code in {200, 400, 404}
    assert memory(pid, "VmRSS") - before < 30 * MEGABYTE


def with_text(value: Any, schema: Document, named: Document, text: str) -> Iterator[Any]:
    """Yield a value once for each place where its schema takes a text, with this text there."""
    schema = named.get(schema.get("$ref", "").rpartition("/")[2], schema)
    for option in (*schema.get("oneOf", ()), *schema.get("anyOf", ())):
        yield from with_text(value, option, named, text)
    if "string" in schema.get("type", ""):
        yield text
    if "items" in schema:
        yield from ([one] for one in with_text(value and value[0], schema["items"], named, text))
    fields = value or {}
    for name, inner in schema.get("properties", {}).items():
        yield from (fields | {name: one} for one in with_text(fields.get(name), inner, named, text))


def variations(options: Document, operation: Document, named: Document) -> Iterator[Document]:
    """Yield a good request with a costly text in one header, parameter or field at a time."""
    for header in HEADERS:
        for text in costly(24_000)[:2]:
            yield options | {"headers": {header: text.encode()}}
    for name in (one["name"] for one in operation.get("parameters", ()) if one["in"] == "query"):
        for text in costly(16_000):
            yield options | {"params": options.get("params", {}) | {name: text}}
    if body := operation.get("requestBody", {}).get("content", {}).get("application/json"):
        for text in costly(100_000):
            for changed in with_text(options.get("json"), body["schema"], named, text):
                yield options | {"json": changed}


@pytest.mark.long
@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_no_header_parameter_or_field_takes_long(product: Client, service: str) -> None:
    scene = await Scene.of(product)
    tried = 0
    document = (await product.http.get(f"{product.servers.url(service)}/openapi.json")).json()
    for route, (caller, case) in allowed().items():
        context, method, path = route.split(" ")
        operation = document["paths"].get(path, {}).get(method.lower())
        if context != service or operation is None:
            continue
        call = await request_of(route, scene, Asked(path, caller, case, allowed=True))
        login = call.headers | (call.caller.auth if call.caller else scene.auths[caller])
        for options in variations(call.options, operation, document["components"]["schemas"]):
            headers = login | from_elsewhere() | options.pop("headers", {})
            await check_cheap(product, service, method, call.path, **options, headers=headers)
            tried += 1
    assert tried


@pytest.mark.parametrize("part", ["portal", "payments"])
async def test_the_pages_beside_the_services_keep_no_long_query(product: Client, part: str) -> None:
    answer = await product.http.get(f"{product.servers.url(part)}/health?{'a&' * 5_000}")
    assert answer.status_code == 414
