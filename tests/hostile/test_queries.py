"""Tests regex injection, query operator injection and path traversal in URLs."""

import json
import random
import string
import time
from typing import Any
from urllib.parse import quote

import pytest

from client import Client, Person
from hostile.raw_http import time_limit
from services.contracts.folding import fold
from services.events.domain.search.tokenizer import query_tokens

pytestmark = pytest.mark.hostile

TEXTS = ("query", "title", "city", "location_name")
PATTERNS = [
    ".*",
    "^",
    "$",
    "(a+)+$",
    "(.*a){20}",
    "[" * 100,
    "(" * 200,
    "\\",
    "\\Q",
    "(?=x)",
    "(?s).{1,32764}",
    "a{1,65535}{1,65535}",
    "|".join("abcdefgh"),
    "*",
    "{'$ne': null}",
    '{"$gt": ""}',
    "$where",
    "'; return true; var x='",
    "%",
    "\ufdfa" * 11,
    "\u0301" * 200,
    "\U0001f469\u200d\U0001f467" * 20,
    "\u202ex",
    "a\u0000b",
    "\n",
]


async def search(product: Client, service: str, query: str) -> tuple[int, str]:
    """Run a search and return its status and body. Fail on a slow response or a server error."""
    started = time.monotonic()
    url = f"{product.servers.url(service)}/search?{query}"
    response = await product.http.get(url)
    assert time.monotonic() - started < time_limit(), query
    assert response.status_code in {200, 400, 401, 414}, response.text
    return response.status_code, response.text


@pytest.mark.parametrize("pattern", PATTERNS, ids=range(len(PATTERNS)))
async def test_user_search_treats_regex_prefix_as_literal_text(
    product: Client, pattern: str
) -> None:
    status, body = await search(product, "users", f"prefix={quote(pattern)}")
    assert status == 400 or '"data":[]' in body or not fold(pattern), body


@pytest.mark.parametrize("pattern", PATTERNS, ids=range(len(PATTERNS)))
@pytest.mark.parametrize("name", TEXTS)
async def test_event_search_treats_regex_as_plain_words(
    product: Client, organizer: Person, name: str, pattern: str
) -> None:
    """Compare only the items, because responses also contain a timestamp and suggestions."""
    await product.create_event(organizer)
    words = " ".join(query_tokens(pattern))
    result = await search(
        product, "events", f"{name}={quote(pattern)}&organizationId={organizer.id}"
    )
    if not words and pattern.strip():
        assert result[0] == 400 or _items(result) == []
        return
    plain_result = await search(
        product, "events", f"{name}={quote(words)}&organizationId={organizer.id}"
    )
    assert result[0] == 400 or _items(result) == _items(plain_result)


def _items(response: tuple[int, str]) -> list[dict[str, Any]]:
    assert response[0] == 200, response
    items: list[dict[str, Any]] = json.loads(response[1])["items"]
    return items


INVALID_QUERIES = {
    "users": [
        "limit=1&limit=2",
        "limit=%D9%A3",
        "limit=1_0",
        "limit=%2B5",
        "limit=-1",
        "limit=0x10",
        "limit=1e3",
        "limit=" + "9" * 5_000,
        "offset=%C2%B2",
        "offset=-0",
        "offset=9999999999",
        "role=admin",
        "role=%24ne",
        "prefix=%00",
        "prefix=" + "x" * 256,
    ],
    "events": [
        "limit=NaN",
        "limit=0",
        "offset=1.5",
        "near=nan,nan",
        "near=inf,0",
        "near=1,2,3",
        "near=91,0",
        "near=0,181",
        "near=%D9%A3,1",
        "near=1_0,1",
        "near=0x1,1",
        "near=,",
        "price=nan,nan",
        "price=0,nan",
        "price=5,1",
        "price=-1,5",
        "price=Infinity,Infinity",
        "price=inf,inf",
        "price=1",
        "title=" + "x" * 201,
        "tags=" + "," * 20_000,
        "tags=" + "Party," * 5_000,
        "status=" + "PUBLISHED," * 5_000,
        "when=yesterday",
        "timeZone=..%2F..%2Fetc%2Fpasswd",
        "query=" + quote("è" * 201),
    ],
}


@pytest.mark.parametrize(
    ("service", "query"),
    [(service, item) for service, queries in INVALID_QUERIES.items() for item in queries],
)
async def test_invalid_search_parameter_is_named_in_error(
    product: Client, service: str, query: str
) -> None:
    status, body = await search(product, service, query)
    assert status == 400
    assert query.partition("=")[0] in body
    assert len(body) < 500


HARMLESS_QUERIES = {
    "users": [
        "role[$ne]=x",
        "prefix[$regex]=.*",
        "prefix=%FF",
        "&&&=&",
        "x" * 999,
    ],
    "events": [
        "organizationId=%00",
        "organizationId[$ne]=x",
        "organizationId=" + "x" * 20_000,
        "sortBy=__proto__",
        "sortOrder=%24",
        "other=constructor",
        "startDate=0001-01-01T00:00:00",
        "endDate=9999-12-31T23:59:59",
        "startDate=%D9%A1%D9%A1%D9%A1%D9%A1-01-01T00:00:00",
        "offset=1000000",
        "other=popular&offset=1000000",
        "other=feed&tags=Party&offset=1000000",
        "price=0,1e400",
        "price=1e-300,1e300",
        "near=-0.0,0e5",
    ],
}


@pytest.mark.parametrize(
    ("service", "query"),
    [(service, item) for service, queries in HARMLESS_QUERIES.items() for item in queries],
)
async def test_unusual_but_harmless_search_parameters_return_200(
    product: Client, service: str, query: str
) -> None:
    assert (await search(product, service, query))[0] == 200


@pytest.mark.parametrize(
    "status", ["DRAFT,PUBLISHED", "draft", " DRAFT ", "PUBLISHED&status=DRAFT"]
)
async def test_guest_search_for_drafts_returns_401_for_any_spelling(
    product: Client, organizer: Person, status: str
) -> None:
    await product.create_event(organizer, status="DRAFT")
    query = f"organizationId={organizer.id}&status={quote(status, safe='&=,')}"
    assert (await search(product, "events", query))[0] == 401


@pytest.mark.parametrize("letters", [9, 20, 39])
async def test_maximum_length_search_responds_quickly(product: Client, letters: int) -> None:
    rng = random.Random(letters)  # noqa: S311 - reproducible words, no secret
    words = [
        "".join(rng.choices(string.ascii_lowercase, k=letters)) for _ in range(200 // (letters + 1))
    ]
    text = quote(" ".join(words))
    query = "&".join(f"{name}={text}" for name in TEXTS)
    assert (await search(product, "events", query))[0] == 200


@pytest.mark.parametrize(
    "path",
    [
        "/../../etc/passwd",
        "/..%2f..%2fetc%2fpasswd",
        "/users/..%2f..%2fevents/x",
        "/users/%2e%2e/x",
        "/users/a%00.jpg",
        "/users/a%0d%0aX-A:b",
        "/users/" + "x" * 5_000,
        "/" + "a/" * 6,
        "/users\\x",
        "/%252e%252e/x",
        "/users/./x",
        "//users//x",
    ],
)
async def test_media_path_traversal_returns_only_images_or_errors(
    product: Client, path: str
) -> None:
    response = await product.http.get(product.servers.url("media") + path)
    assert response.status_code in {200, 404, 414}
    assert "x-a" not in response.headers
    if response.status_code == 200:
        assert response.headers["content-type"].startswith("image/")
        assert response.headers["x-content-type-options"] == "nosniff"


@pytest.mark.parametrize("service", ["users", "events"])
@pytest.mark.parametrize(
    "resource_id", ["%00", "$ne", "%7B%22$ne%22:null%7D", "x" * 5_000, "%2e%2e%2fhealth", "'\"<>"]
)
async def test_query_operator_as_id_returns_404(
    product: Client, service: str, resource_id: str
) -> None:
    url = f"{product.servers.url(service)}/{resource_id}"
    assert (await product.http.get(url)).status_code == 404


@pytest.mark.parametrize(
    "tickets",
    [
        "",
        ",",
        "x",
        "x:0",
        "x:-1",
        "x:1e2",
        "x:\u0663",
        "x:1\n",
        "x:999",
        "x:" + "9" * 4_000,
        "x:1," * 1_000 + "x:1",
        "x" * 6_000,
    ],
    ids=lambda tickets: tickets[:10],
)
async def test_quote_with_malformed_selection_returns_400(product: Client, tickets: str) -> None:
    started = time.monotonic()
    response = await product.ticketing("GET", "/events/x/quote", params={"tickets": tickets})
    assert time.monotonic() - started < time_limit()
    assert (response.status_code, "tickets" in response.text) == (400, True)
    assert len(response.text) < 500


@pytest.mark.parametrize(
    "template", ["/receipts/{}/pdf", "/events/{}/settlement", "/orders/{}/return-quote"]
)
@pytest.mark.parametrize(
    "resource_id", ["%00", "%7B%22$ne%22:null%7D", ".*", "x" * 5_000], ids=range(4)
)
async def test_query_operator_as_id_of_financial_record_returns_404(
    product: Client, organizer: Person, template: str, resource_id: str
) -> None:
    response = await product.ticketing("GET", template.format(resource_id), headers=organizer.auth)
    assert response.status_code == 404
