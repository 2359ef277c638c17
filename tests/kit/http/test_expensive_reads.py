"""Expensive routes hold a slot while they work, and never while they send."""

from collections.abc import AsyncIterator, Hashable
from contextlib import asynccontextmanager
from unittest.mock import Mock

import httpx
import pytest
from litestar import get
from litestar.response import Stream
from litestar.types import Message, Receive, Scope, Send

import routes
from services.contracts.errors import NotFoundError, TooManyRequestsError
from services.kit.http import expensive_reads
from services.kit.http.app import BEARER, AnyRequest, Api, build_app
from services.kit.http.client_address import TrustedProxies
from services.kit.http.error_responses import problem
from services.kit.http.expensive_reads import CHUNK_BYTES, ExpensiveRead
from services.kit.http.paging import encode_cursor
from services.kit.runtime.bulkhead import Bulkhead


class RecordingBulkhead(Bulkhead):
    def __init__(self) -> None:
        super().__init__("reads", 1)
        self.clients: list[str] = []
        self.is_held = False
        self.rejections = 0

    @asynccontextmanager
    async def slot(self, kind: Hashable = "", client: str = "") -> AsyncIterator[None]:
        if self.rejections:
            self.rejections -= 1
            raise TooManyRequestsError("busy", retry_after=1)
        async with super().slot(kind, client):
            self.clients.append(client)
            self.is_held = True
            try:
                yield
            finally:
                self.is_held = False


@ExpensiveRead(only_with=["name"])
@get("/list")
async def listing(request: AnyRequest) -> bool:
    return bool(request.app.state.expensive_reads.is_held)


@ExpensiveRead()
@get("/missing")
async def missing() -> None:
    raise NotFoundError("no such file")


@ExpensiveRead()
@get("/private", security=BEARER)
async def private() -> None:
    return None


@ExpensiveRead()
@get("/export")
async def export(request: AnyRequest) -> Stream:
    bulkhead: RecordingBulkhead = request.app.state.expensive_reads
    bulkhead.rejections = 2

    async def lines() -> AsyncIterator[bytes]:
        for _ in range(5):
            yield (b"y" if bulkhead.is_held else b"n") * (CHUNK_BYTES // 2)

    return Stream(lines())


@pytest.fixture
def bulkhead() -> RecordingBulkhead:
    return RecordingBulkhead()


@pytest.fixture
async def client(bulkhead: RecordingBulkhead) -> AsyncIterator[httpx.AsyncClient]:
    handlers = [listing, missing, private, export]
    api = Api(summary="", routes=handlers, legacy_error_format=problem, parameters={})
    dependencies = {"trusted_proxies": TrustedProxies(0)}
    app = build_app(
        "test", api, verifier=Mock(), sessions=Mock(), health=Mock(), dependencies=dependencies
    )
    app.state.expensive_reads = bulkhead

    async def checked_app(scope: Scope, receive: Receive, send: Send) -> None:
        async def checked_send(message: Message) -> None:
            assert not bulkhead.is_held
            await send(message)

        await app(scope, receive, checked_send)

    transport = httpx.ASGITransport(checked_app)  # type: ignore[arg-type]
    headers = {"X-Forwarded-For": "203.0.113.9"}
    async with httpx.AsyncClient(transport=transport, base_url="http://x", headers=headers) as http:
        yield http


@pytest.mark.parametrize(
    ("query", "is_expensive"),
    [
        ("", False),
        ("name=&offset=1000", False),
        ("offset=x&cursor=y", False),
        ("name=ada", True),
        ("offset=1001", True),
        (f"cursor={encode_cursor(1_001)}", True),
    ],
)
async def test_list_takes_slot_only_for_search_or_deep_page(
    client: httpx.AsyncClient, bulkhead: RecordingBulkhead, query: str, *, is_expensive: bool
) -> None:
    assert (await client.get(f"/list?{query}")).json() is is_expensive
    assert bulkhead.clients == ["203.0.113.9"] * is_expensive


async def test_rejected_requests_leave_no_slot_held(
    client: httpx.AsyncClient, bulkhead: RecordingBulkhead
) -> None:
    assert (await client.get("/private")).status_code == 401
    assert bulkhead.clients == []
    assert (await client.get("/missing")).status_code == 404
    assert not bulkhead.is_held
    bulkhead.rejections = 1
    response = await client.get("/missing")
    assert (response.status_code, response.headers["retry-after"]) == (429, "1")


async def test_export_takes_slot_for_each_chunk_and_outlasts_rejections(
    client: httpx.AsyncClient, bulkhead: RecordingBulkhead, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(expensive_reads, "RETRY_SECONDS", 0)
    assert (await client.get("/export")).content == b"y" * (5 * CHUNK_BYTES // 2)
    assert len(bulkhead.clients) == 3


@pytest.mark.parametrize("service", ["chat", "interactions", "notifications", "ticketing", "users"])
def test_every_route_with_an_offset_or_a_rendered_file_is_limited(service: str) -> None:
    unlimited = [
        route.path
        for route in routes.app(service).routes
        for handler in getattr(route, "route_handlers", ())
        if "GET" in handler.http_methods
        and not route.path.startswith(("/admin", "/internal"))
        and (
            "offset" in handler.parsed_fn_signature.parameters
            or route.path.endswith(("/pdf", "/csv", "/pkpass"))
        )
        and expensive_reads.OPTION not in handler.opt
    ]
    assert unlimited == []
