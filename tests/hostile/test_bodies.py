"""Sends malformed JSON and multipart bodies to every endpoint that accepts a body."""

import gzip
import json
import time
from typing import Any

import httpx
import pytest

import routes
from client import Client, Person, picture
from hostile.raw_http import time_limit
from scene import RouteCase, Scene, build_request

pytestmark = pytest.mark.hostile

JSON = "application/json"
BODIES: dict[str, bytes] = {
    "nothing": b"",
    "null": b"null",
    "a list": b"[]",
    "a number": b"1e400",
    "a long number": b"9" * 900_000,
    "a deep list": b"[" * 100_000,
    "a deep object": b'{"a":' * 100_000,
    "a deep unknown field": b'{"x":' + b"[" * 50_000 + b"]" * 50_000 + b"}",
    "a long key": b'{"' + b"k" * 900_000 + b'": 1}',
    "many keys": b"{" + b",".join(b'"k%d":1' % n for n in range(60_000)) + b"}",
    "not UTF-8": b'{"a": "\xff\xfe"}',
    "a surrogate in bytes": b'{"username": "\xed\xa0\x80"}',
    "a lone surrogate": b'{"username": "\\ud800"}',
    "a byte order mark": b'\xef\xbb\xbf{"a": 1}',
    "UTF-16": '{"a": 1}'.encode("utf-16"),
    "UTF-32": '{"a": 1}'.encode("utf-32"),
    "compressed": gzip.compress(b"[" * 10_000_000),
    "a comment": b'{"a": 1} // x',
    "NaN": b'{"username": NaN}',
    "a form": b"username=x&password=y",
    "XML": b"<?xml version='1.0'?><!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
    "a pickle": b"\x80\x04\x95\x0b\x00\x00\x00\x00\x00\x00\x00",
}
JSON_ROUTES = [route for route in routes.all_routes() if route.takes_json]


async def timed_request(
    product: Client, service: str, method: str, path: str, **options: Any
) -> httpx.Response:
    """Send a request, and assert that the response arrives within a second and is not a 5xx."""
    url = product.servers.url(service) + path
    started = time.monotonic()
    response = await product.http.request(method, url, **options)
    assert time.monotonic() - started < time_limit(), path
    assert response.status_code < 500, response.text
    return response


@pytest.mark.parametrize("route", JSON_ROUTES, ids=lambda route: route.name)
async def test_malformed_json_returns_400(
    scene: Scene, site_admin: Person, route: routes.Route
) -> None:
    call = await build_request(
        route.name, scene, RouteCase(route.path, "owner", "draft", allowed=False)
    )
    caller = site_admin if route.path.startswith("/admin/") else scene.owner
    headers = {"Content-Type": JSON, **caller.auth, **call.headers}
    for kind, body in BODIES.items():
        if route.needs_json or kind not in {"nothing", "null"}:
            response = await timed_request(
                scene.client, route.service, route.method, call.path, content=body, headers=headers
            )
            assert response.status_code == 400, kind
            assert 0 < len(response.text) < 1_000, kind


LOGIN: dict[str, Any] = {"username": "x", "password": "y"}


@pytest.mark.parametrize("value", [None, 1, True, [], {}, {"$ne": None}, {"$gt": ""}, ["a"]])
@pytest.mark.parametrize("field", LOGIN)
async def test_login_rejects_query_operators_and_other_non_strings(
    product: Client, field: str, value: Any
) -> None:
    response = await timed_request(product, "users", "POST", "/login", json={**LOGIN, field: value})
    assert (response.status_code, field in response.text) == (400, True)


@pytest.mark.parametrize("size", [300, 900_000])
@pytest.mark.parametrize(
    ("path", "field"),
    [
        ("/login", "username"),
        ("/login", "password"),
        ("/login", "otp"),
        ("/register", "password"),
        ("/register", "username"),
        ("/register", "email"),
        ("/password/forgotten", "email"),
    ],
)
async def test_overlong_credential_field_returns_400(
    product: Client, path: str, field: str, size: int
) -> None:
    body = {"username": "x", "password": "y", "email": "a@b.it", "role": "member"}
    response = await timed_request(product, "users", "POST", path, json={**body, field: "x" * size})
    assert response.status_code == 400
    assert f"{field}: at most 255" in response.text


@pytest.mark.parametrize("path", ["/refresh", "/logout"])
async def test_overlong_refresh_token_returns_400(product: Client, path: str) -> None:
    response = await timed_request(
        product, "users", "POST", path, json={"refreshToken": "x" * 900_000}
    )
    assert (response.status_code, "refreshToken" in response.text) == (400, True)


async def test_duplicate_json_key_uses_last_value(product: Client, organizer: Person) -> None:
    event = f'{{"status": "DRAFT", "creatorId": "x", "creatorId": "{organizer.id}"}}'
    files = {"event": (None, event)}
    response = await timed_request(
        product, "events", "POST", "/", files=files, headers=organizer.auth
    )
    assert response.status_code == 201


def part(name: str, value: bytes, *headers: str, file: str | None = None) -> bytes:
    lines = [f'--B\r\nContent-Disposition: form-data; name="{name}"']
    lines[0] += "" if file is None else f'; filename="{file}"'
    return "\r\n".join([*lines, *headers, "", ""]).encode() + value + b"\r\n"


END = b"--B--\r\n"
PLAIN = "Content-Type: text/plain; charset="
TEXT = b"abc-" + b"bcdfgh9" * 130_000
FORMS: dict[str, bytes] = {
    "nothing": b"x",
    "no end": part("event", b"{}"),
    "another boundary": part("event", b"{}").replace(b"--B", b"--C"),
    "only preamble": b"x" * 4_000_000,
    "five thousand parts": b"".join(part(f"p{n}", b"x") for n in range(5_000)) + END,
    "nine hundred files": b"".join(part(f"f{n}", b"x", file="a") for n in range(900)) + END,
    "a part twice": part("event", b"{}") * 2 + END,
    "a long header": part("event", b"{}", "X-A: " + "y" * 100_000) + END,
    "many headers": part("event", b"{}", *[f"X-{n}: y" for n in range(500)]) + END,
    "a form in a form": part("event", part("x", b"y"), "Content-Type: multipart/mixed") + END,
    "punycode": part("event", TEXT, PLAIN + "punycode") + END,
    "IDNA": part("event", TEXT, PLAIN + "idna") + END,
    "UTF-7": part("event", TEXT, PLAIN + "utf-7") + END,
    "an undefined charset": part("event", b"{}", PLAIN + "undefined") + END,
    "a non-text codec": part("event", b"{}", PLAIN + "zlib") + END,
    "a deep event": part("event", b'{"x":' * 150_000) + END,
    "an event that is a file": part("event", b"{}", file="event.json") + END,
    "a file where none belongs": part("status", b"x", file="a.jpg") + END,
    "NUL": part("event\x00", b"{}") + END,
}
UPLOAD_PATHS = {"events": "/", "users": "/{id}/avatar", "media": "/users/{id}"}
NAMES = {"events": b"event", "users": b"avatar", "media": b"file"}


@pytest.mark.parametrize("service", UPLOAD_PATHS)
@pytest.mark.parametrize("kind", FORMS)
async def test_malformed_multipart_form_returns_400(
    product: Client, organizer: Person, kind: str, service: str
) -> None:
    body = FORMS[kind].replace(b"event", NAMES[service], 1)
    auth = await product.service() if service == "media" else organizer.auth
    headers = {"Content-Type": "multipart/form-data; boundary=B", **auth}
    path = UPLOAD_PATHS[service].format(id=organizer.id)
    response = await timed_request(product, service, "POST", path, content=body, headers=headers)
    fine_without_picture = service == "users" and kind in {"NUL", "a file where none belongs"}
    assert response.status_code == (200 if fine_without_picture else 400), response.text
    assert len(response.text) < 1_000


@pytest.mark.parametrize(
    "content_type",
    [
        "multipart/form-data",
        "multipart/form-data; boundary=",
        "multipart/form-data; boundary=" + "x" * 20_000,
        "multipart/form-data; boundary=\x7f",
        "multipart/form-data; boundary=C",
        "application/json",
        "application/x-www-form-urlencoded",
        ";;;=,",
    ],
)
@pytest.mark.parametrize("service", UPLOAD_PATHS)
async def test_upload_with_invalid_content_type_returns_400(
    product: Client, organizer: Person, service: str, content_type: str
) -> None:
    auth = await product.service() if service == "media" else organizer.auth
    headers = {"Content-Type": content_type, **auth}
    path = UPLOAD_PATHS[service].format(id=organizer.id)
    body = part("event", b"{}") + END
    response = await timed_request(product, service, "POST", path, content=body, headers=headers)
    assert response.status_code == 400


@pytest.mark.parametrize("service", UPLOAD_PATHS)
async def test_unauthenticated_upload_returns_401_before_body_is_parsed(
    product: Client, service: str
) -> None:
    for body in (FORMS["punycode"], b"x" * 9_000_000, b""):
        headers = {"Content-Type": "multipart/form-data; boundary=B"}
        path = UPLOAD_PATHS[service].format(id="somebody")
        response = await timed_request(
            product, service, "POST", path, content=body, headers=headers
        )
        assert response.status_code == 401


FILE_NAMES = ["../../../avatar.jpg", "..\\..\\avatar.gif", "a/b/c/avatar.webp", ".avatar.png"]
INVALID_FILE_NAMES = [
    "../../../etc/passwd",
    "..%2f..%2favatar.jpg",
    "avatar.jpg%00",
    "\u202egpj.exe",
    ".htaccess",
    "avatar.svg",
    "avatar",
    "avatar.jpg.exe",
    "AVATAR.JPG",
    "poster.jpg",
    "default.png",
    "x" * 200 + "avatar.jpg",
    "<script>.jpg",
]


@pytest.mark.parametrize("name", FILE_NAMES)
async def test_upload_file_name_is_stripped_of_directories(
    product: Client, member: Person, name: str
) -> None:
    body = part("file", picture(), file=name) + END
    headers = {"Content-Type": "multipart/form-data; boundary=B", **await product.service()}
    path = f"/users/{member.id}"
    response = await timed_request(product, "media", "POST", path, content=body, headers=headers)
    assert response.status_code == 200, response.text
    stored = name.replace("\\", "/").rpartition("/")[2].lstrip(".")
    assert response.json()["url"] == f"users/{member.id}/{stored}"


@pytest.mark.parametrize("name", [*INVALID_FILE_NAMES, "x" * 4_096, "...", "/"])
async def test_upload_with_invalid_file_name_returns_400(
    product: Client, member: Person, name: str
) -> None:
    body = part("file", picture(), file=name) + END
    headers = {"Content-Type": "multipart/form-data; boundary=B", **await product.service()}
    response = await timed_request(
        product, "media", "POST", f"/users/{member.id}", content=body, headers=headers
    )
    assert response.status_code == 400


DRAFT: dict[str, Any] = {"status": "DRAFT", "title": "Notte"}
EVENTS: dict[str, dict[str, Any]] = {
    "title": {"title": "a\x00b"},
    "description": {"description": "a\x1bb"},
    "date": {"date": "2030-02-30T20:00:00"},
    "location.link": {"location": {"city": "x", "link": "java\tscript:alert(1)"}},
    "location.name": {"location": {"name": "x\x07"}},
    "collaboratorIds": {"collaboratorIds": ["x" * 200_000]},
    "location.lat": {"location": {"city": "x", "lat": "44"}},
    "tags": {"tags": {"$in": []}},
    "title: expected text": {"title": {"$set": "x"}},
}


@pytest.mark.parametrize("field", EVENTS)
async def test_invalid_event_field_is_named_in_error(
    product: Client, organizer: Person, field: str
) -> None:
    event = {"creatorId": organizer.id, **DRAFT, **EVENTS[field]}
    files = {"event": (None, json.dumps(event))}
    response = await timed_request(
        product, "events", "POST", "/", files=files, headers=organizer.auth
    )
    assert response.status_code == 400
    assert field in response.json()["error"]
    assert len(response.text) < 1_000


@pytest.mark.parametrize(
    "amount", ["0", "-1", "0.001", "1e-300", "1e300", "1e400", "9" * 400, "true", '{"$gt": 0}']
)
async def test_refund_and_return_with_invalid_amount_move_no_money(
    scene: Scene, amount: str
) -> None:
    route_case = RouteCase("/orders/{order_id}/return", "owner", "", allowed=False)
    call = await build_request(f"ticketing POST {route_case.path}", scene, route_case)
    order_path = call.path.removesuffix("/return")
    ticket_ids = json.dumps(call.options["json"]["ticketIds"])
    headers = {"Content-Type": JSON, "Idempotency-Key": "hostile", **scene.owner.auth}
    for path, body, statuses in (
        (f"{order_path}/refund", f'{{"amount": {amount}}}', {400}),
        (call.path, f'{{"ticketIds": {ticket_ids}, "expectedAmount": {amount}}}', {400, 409}),
    ):
        response = await timed_request(
            scene.client, "ticketing", "POST", path, content=body, headers=headers
        )
        assert response.status_code in statuses, response.text
    order = (await scene.client.ticketing("GET", order_path, headers=scene.owner.auth)).json()
    assert order["refundable"] == order["total"]
