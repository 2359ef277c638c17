"""Tests of the personal data export across all services."""

import asyncio
import base64
import io
import json
import uuid
import zipfile
from collections.abc import AsyncIterator, Callable
from typing import Any, cast

import httpx
import pytest

from client import Client, Person, same_picture
from privacy.populated_account import PopulatedAccount, create_populated_account, portrait
from services import catalogue
from services.contracts import personal_data
from services.contracts.errors import ForbiddenError, TooManyRequestsError, UnavailableError
from services.contracts.personal_data import End, File, Item, Section
from services.kit.identity.verifier import Identity
from services.kit.runtime.settings import load
from services.kit.service import Service
from services.users.app import Settings, build
from services.users.application.exports import Exports
from services.users.gateways import export_archive, personal_data_sources
from services.users.gateways.export_archive import ZipArchive

INTERNAL = "/internal/people/{}"


@pytest.fixture(scope="module")
async def populated(product: Client) -> PopulatedAccount:
    return await create_populated_account(product)


def open_zip(content: bytes) -> zipfile.ZipFile:
    zip_file = zipfile.ZipFile(io.BytesIO(content))
    assert zip_file.testzip() is None
    return zip_file


@pytest.mark.journey
async def test_export_contains_data_from_every_service(
    product: Client, populated: PopulatedAccount
) -> None:
    person = populated.person
    response = await product.users("GET", f"/{person.id}/export", headers=person.auth)
    assert response.status_code == 200, response.text
    assert response.headers["content-type"] == "application/zip"
    assert response.headers["cache-control"] == "no-store"
    assert "attachment" in response.headers["content-disposition"]
    zip_file = open_zip(response.content)
    documents = {name: json.loads(zip_file.read(f"{name}.json")) for name in catalogue.CONTEXTS}
    sections = {
        (name, section["name"]): section["items"]
        for name, document in documents.items()
        for section in document["sections"]
    }
    account = sections["users", "account"][0]
    assert (account["email"], account["name"], account["bio"]) == (
        person.email,
        populated.name,
        populated.bio,
    )
    account = sections["users", "sign-in"][0]
    assert (account["username"], account["emailVerified"]) == (person.username, False)
    assert account["createdAt"]
    assert [entry["type"] for entry in sections["users", "credentials"]] == ["password"]
    assert sections["users", "credentials"][0]["createdAt"]
    assert "users-service" in sections["users", "sessions"][0]["clients"]
    assert sections["users", "sessions"][0]["startedAt"]
    assert sections["users", "consents"] == sections["users", "linked accounts"] == []
    statuses = {entry["eventId"]: entry["status"] for entry in sections["events", "events"]}
    assert statuses == {
        populated.published: "PUBLISHED",
        populated.draft: "DRAFT",
        populated.cancelled: "CANCELLED",
    }
    assert [entry["eventId"] for entry in sections["events", "collaborations"]] == [
        populated.collaboration
    ]
    assert sections["events", "profile copies"] == [
        {
            "userId": person.id,
            "name": populated.name,
            "interests": ["Rock"],
            "hidesAttendance": False,
        }
    ]
    preferences = sections["events", "feed preferences"]
    assert [entry["follow"] for entry in preferences if "follow" in entry] == [populated.followed]
    assert [
        (order["eventId"], order["tickets"][0]["price"], order["receiptNumbers"])
        for order in sections["ticketing", "orders"]
    ] == [(populated.collaboration, 0, []), (populated.collaboration, 12, ["000001"])]
    assert [order["promoCode"] for order in sections["ticketing", "orders"]] == [None, "FRIENDS"]
    for name in ("waiting list entries", "ticket transfers", "received tickets"):
        assert [item["eventId"] for item in sections["ticketing", name]] == [
            populated.collaboration
        ]
    assert [item["ref"] for item in sections["ticketing", "promoters"]] == ["ponente"]
    assert [entry["content"] for entry in sections["chat", "messages"]] == [populated.chat_text]
    assert [entry["key"] for entry in sections["media", "pictures"]] == [
        f"users/{person.id}/avatar.jpg"
    ]
    assert same_picture(zip_file.read(f"pictures/users/{person.id}/avatar.jpg"), portrait())
    for event_id in statuses:
        event = (await product.events("GET", f"/{event_id}", headers=person.auth)).json()
        poster = await product.media("GET", httpx.URL(event["poster"]).raw_path.decode())
        assert zip_file.read(f"pictures/events/{event_id}/poster.jpg") == poster.content


async def test_export_contains_seller_details_and_settlements_but_no_buyers(
    product: Client, populated: PopulatedAccount
) -> None:
    person = populated.person
    response = await product.users("GET", f"/{person.id}/export", headers=person.auth)
    document = open_zip(response.content).read("ticketing.json").decode()
    sections = {section["name"]: section["items"] for section in json.loads(document)["sections"]}
    (seller,) = sections["seller details"]
    assert seller["details"] == populated.sale.seller_details
    (settlement,) = sections["settlements"]
    assert (settlement["eventId"], settlement["revenue"]) == (populated.published, 15)
    buyer = populated.sale.buyer
    assert not any(text in document for text in (buyer.id, buyer.username, buyer.email))


async def test_export_manifest_and_readme_match_archive_content(
    product: Client, populated: PopulatedAccount
) -> None:
    person = populated.person
    response = await product.gateway(
        "GET", f"/{person.id}/export", host="users", headers=person.auth
    )
    zip_file = open_zip(response.content)
    manifest = json.loads(zip_file.read("manifest.json"))
    readme = zip_file.read("README.txt").decode()
    listed = {"README.txt", "manifest.json"}
    for document in manifest["documents"]:
        listed.add(document["file"])
        inside = json.loads(zip_file.read(document["file"]))
        for section, items in zip(document["sections"], inside["sections"], strict=True):
            assert section["items"] == len(items["items"])
            assert section["about"] in readme
    listed |= {entry["file"] for entry in manifest["pictures"] if not entry["missing"]}
    assert set(zip_file.namelist()) == listed
    assert manifest["userId"] == person.id
    for entry in manifest["pictures"]:
        assert entry["bytes"] == zip_file.getinfo(entry["file"]).file_size
        assert entry["file"] in readme


async def test_export_is_allowed_only_for_account_owner(
    product: Client, populated: PopulatedAccount
) -> None:
    other = await product.register()
    path = f"/{populated.person.id}/export"
    service = await product.service()
    for headers, status, code in (
        ({}, 401, "unauthenticated"),
        (other.auth, 403, "forbidden"),
        (service, 403, "forbidden"),
    ):
        response = await product.users("GET", path, headers=headers)
        assert response.status_code == status
        assert response.headers["content-type"] == "application/problem+json"
        assert response.json()["code"] == code


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_internal_export_route_requires_direct_service_call(
    product: Client, populated: PopulatedAccount, service: str
) -> None:
    path = INTERNAL.format(populated.person.id)
    base = product.servers.url(service)
    token = await product.service()
    response = await product.http.get(base + path, headers=token)
    assert response.status_code == 200
    *lines, last = response.content.splitlines()
    assert personal_data.decode(last) == End(len(lines))
    assert all(not isinstance(personal_data.decode(line), End) for line in lines)
    for headers, status in (
        ({}, 401),
        (populated.person.auth, 403),
        ({**token, "X-Forwarded-For": "10.0.0.1"}, 404),
    ):
        assert (await product.http.get(base + path, headers=headers)).status_code == status


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
@pytest.mark.parametrize(
    "path",
    ["/internal/people/x", "/INTERNAL/people/x", "/%69nternal/people/x", "//internal/people/x"],
)
async def test_gateway_does_not_expose_internal_routes(
    product: Client, service: str, path: str
) -> None:
    token = await product.service()
    for gateway_path, host in ((path, service), (f"/api/{service}{path}", "")):
        response = await product.gateway("GET", gateway_path, host=host, headers=token)
        assert b'"type":"end"' not in response.content
        if service != "media" or "ternal/" not in path.lower():
            assert response.status_code == 404, (gateway_path, host, response.text)


async def test_internal_picture_route_requires_service_token(
    product: Client, populated: PopulatedAccount
) -> None:
    base = product.servers.url("media") + "/internal/pictures"
    path = f"{base}/users/{populated.person.id}/avatar.jpg"
    token = await product.service()
    assert same_picture((await product.http.get(path, headers=token)).content, portrait())
    assert (await product.http.get(path, headers=populated.person.auth)).status_code == 403
    assert (await product.http.get(path)).status_code == 401
    missing = await product.http.get(f"{base}/users/{uuid.uuid4()}/avatar.jpg", headers=token)
    assert (missing.status_code, missing.json()["code"]) == (404, "not-found")


Responder = Callable[[asyncio.StreamWriter], Any]


def respond_with(*lines: bytes, head: bytes = b"200 OK") -> Responder:
    async def respond(out: asyncio.StreamWriter) -> None:
        body = b"".join(lines)
        length = str(len(body)).encode()
        out.write(b"HTTP/1.1 " + head + b"\r\nContent-Length: " + length + b"\r\n\r\n" + body)

    return respond


async def _cut_off(out: asyncio.StreamWriter) -> None:
    out.write(b"HTTP/1.1 200 OK\r\nContent-Length: 9999\r\n\r\n" + personal_data.encode(SECTION))


async def _too_late(out: asyncio.StreamWriter) -> None:
    # Wait out the real timeout. A shorter one would also apply to the healthy services.
    await asyncio.sleep(personal_data_sources.CALL_SECONDS + 5)
    await respond_with(*VALID_LINES)(out)


SECTION = Section("likes", "What you like.")
ITEM = Item({"eventId": "e"})
VALID_LINES = (
    personal_data.encode(SECTION),
    personal_data.encode(ITEM),
    personal_data.encode(End(2)),
)
FAULTS: dict[str, Responder] = {
    "no end marker": respond_with(*VALID_LINES[:2]),
    "wrong line count": respond_with(VALID_LINES[0], VALID_LINES[2]),
    "invalid JSON": respond_with(b"<html>", VALID_LINES[2]),
    "a line too long": respond_with(b'"' + b"x" * (personal_data.MAX_LINE_BYTES + 1)),
    "item without section": respond_with(VALID_LINES[1], personal_data.encode(End(1))),
    "invalid file key": respond_with(
        VALID_LINES[0],
        personal_data.encode(File("../../etc/passwd", "x")),
        personal_data.encode(End(2)),
    ),
    "status 500": respond_with(head=b"500 Oh"),
    "status 404": respond_with(head=b"404 No"),
    "truncated": _cut_off,
    "timeout": _too_late,
}


@pytest.fixture
async def peer() -> AsyncIterator[Callable[[Responder], Any]]:
    """Provide a function that starts a stub HTTP server in place of another service."""
    running: list[asyncio.Server] = []

    async def start(respond: Responder) -> str:
        async def serve(inbound: asyncio.StreamReader, out: asyncio.StreamWriter) -> None:
            await inbound.readuntil(b"\r\n\r\n")
            await respond(out)
            out.close()

        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        running.append(server)
        return f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"

    yield start
    for server in running:
        server.close()


class Builder:
    """Builds the users service with overridden peer service URLs."""

    def __init__(self, product: Client) -> None:
        self._environ = product.servers.environment("users")
        self.built: list[Service] = []

    def service(self, **changed: str) -> Service:
        urls = dict(entry.split("=", 1) for entry in self._environ["PEERS"].split(","))
        peers = ",".join(f"{name}={url}" for name, url in {**urls, **changed}.items())
        service = build(load(Settings, {**self._environ, "PEERS": peers}))
        self.built.append(service)
        return service

    def exports(self, **changed: str) -> Exports:
        dependency: Any = self.service(**changed).app.dependencies["exports"]
        exports: Exports = dependency.dependency()
        return exports


@pytest.fixture
async def builder(product: Client) -> AsyncIterator[Builder]:
    builder = Builder(product)
    yield builder
    for service in builder.built:
        for close in service.close:
            await close()


def as_person(person: Person) -> Identity:
    """Build an `Identity`, including the session ID, from a test user's access token."""
    payload = person.access.split(".")[1]
    claims = json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))
    return Identity(claims["sub"], person.id, frozenset(), "c", 0.0, claims["sid"])


async def export_zip(exports: Exports, person: Person) -> zipfile.ZipFile:
    finished = await exports.create_archive(as_person(person), person.id)
    return open_zip(b"".join([chunk async for chunk in finished.content()]))


async def test_export_includes_any_service_listed_in_peers(
    builder: Builder, populated: PopulatedAccount, peer: Callable[[Responder], Any]
) -> None:
    exports = builder.exports(interactions=await peer(respond_with(*VALID_LINES)))
    zip_file = await export_zip(exports, populated.person)
    document = json.loads(zip_file.read("interactions.json"))
    assert document["sections"] == [
        {"name": "likes", "about": "What you like.", "items": [{"eventId": "e"}]}
    ]


@pytest.mark.parametrize("fault", FAULTS)
async def test_faulty_peer_response_fails_export(
    builder: Builder, populated: PopulatedAccount, peer: Callable[[Responder], Any], fault: str
) -> None:
    exports = builder.exports(interactions=await peer(FAULTS[fault]))
    with pytest.raises(UnavailableError, match=r"interactions|a service"):
        await exports.create_archive(as_person(populated.person), populated.person.id)
    exports = builder.exports()
    assert "events.json" in (await export_zip(exports, populated.person)).namelist()


async def test_export_with_unreachable_service_returns_503_naming_it(
    product: Client, builder: Builder, populated: PopulatedAccount
) -> None:
    headers = await product.stepped_up(populated.person)
    service = builder.service(events="http://127.0.0.1:1")
    transport = httpx.ASGITransport(app=cast("Any", service.app))
    async with httpx.AsyncClient(transport=transport, base_url="http://users") as client:
        path = f"/{populated.person.id}/export"
        response = await client.get(path, headers=headers)
    assert response.status_code == 503
    assert response.headers["content-type"] == "application/problem+json"
    assert response.headers["retry-after"]
    assert response.json()["detail"].startswith("events ")


async def test_concurrent_export_for_same_user_is_rejected(
    builder: Builder, populated: PopulatedAccount
) -> None:
    exports = builder.exports()
    person = populated.person
    async with exports._slot(person.id):
        with pytest.raises(TooManyRequestsError, match="already"):
            await exports.create_archive(as_person(person), person.id)
    assert "users.json" in (await export_zip(exports, person)).namelist()
    with pytest.raises(ForbiddenError):
        await exports.create_archive(as_person(person), str(uuid.uuid4()))


async def test_archive_over_size_limit_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(export_archive, "MAX_BYTES", 5_000)
    archive = ZipArchive()

    async def lines() -> AsyncIterator[personal_data.ExportLine]:
        yield SECTION
        for _ in range(1_000):
            yield ITEM

    with pytest.raises(UnavailableError) as caught:
        await archive.document("events", lines())
    assert caught.value.code == "export-too-large"
    archive.close()


async def test_missing_picture_is_listed_as_missing_in_archive() -> None:
    archive = ZipArchive()
    await archive.picture(File("events/e/poster.jpg", "a poster"), None)
    archive.finish("u")
    zip_file = open_zip(b"".join([chunk async for chunk in archive.content()]))
    assert json.loads(zip_file.read("manifest.json"))["pictures"][0]["missing"] is True
    assert "no longer available" in zip_file.read("README.txt").decode()


async def test_stalled_download_is_deleted_when_disk_space_is_needed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(export_archive, "MAX_BYTES", 3_000_000)

    async def content() -> AsyncIterator[bytes]:
        yield bytes(2_000_000)

    poster = personal_data.File("events/e/poster.jpg", "")
    unread = ZipArchive()
    second = ZipArchive()
    later = ZipArchive()
    await unread.picture(poster, content())
    unread.finish("u")
    with pytest.raises(UnavailableError, match="being downloaded"):
        await second.picture(poster, content())
    second.close()
    monkeypatch.setattr(export_archive, "STALLED_SECONDS", 0)
    await later.picture(poster, content())
    later.close()
