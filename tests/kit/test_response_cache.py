"""Tests that the response cache serves neither private nor stale responses."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any

import httpx
import pytest
from litestar import Litestar, Request, get, put
from litestar.exceptions import NotFoundException
from litestar.params import FromPath

from client import eventually
from services.contracts.errors import UnauthenticatedError
from services.kit.caching import change_stream, response_cache
from services.kit.caching.response_cache import Public, ResponseCache, cacheable, mark_public
from services.kit.identity.verifier import Identity
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage.mongo import Mongo

OWNER = {"Authorization": "Bearer ada"}
OTHER = {"Authorization": "Bearer bea"}
MORNING = datetime(2026, 12, 20, 6, tzinfo=UTC)


class Verifier:
    """A fake token verifier that accepts a user's name as the token."""

    async def verify(self, token: str) -> Identity:
        if token not in {"ada", "bea"}:
            raise UnauthenticatedError("token: unknown")
        return Identity(token, token, frozenset(), "web", 0.0)


@dataclass
class Notes:
    """A sample service with cached routes. Only the owner, Ada, sees drafts and `plan` fields."""

    texts: dict[str, str] = field(default_factory=lambda: {"open": "first"})
    drafts: set[str] = field(default_factory=set)
    now: datetime = MORNING
    until: datetime | None = None
    route_calls: int = 0
    requests: int = 0

    def __post_init__(self) -> None:
        self.cache = ResponseCache("notes", Verifier(), clock=lambda: self.now)  # type: ignore[arg-type]
        self.stream = SimpleNamespace(is_up_to_date=True, keep_open=self._count_request)
        self.cache._streams.append(self.stream)  # type: ignore[arg-type]
        self.gate = asyncio.Event()
        self.gate.set()

        @get("/{name:str}", middleware=[cacheable])
        async def note(request: Request[Any, Any, Any], name: FromPath[str]) -> dict[str, str]:
            return await self._note(request.headers.get("authorization", ""), name)

        @put("/{name:str}", middleware=[response_cache.invalidating])
        async def rewrite(request: Request[Any, Any, Any], name: FromPath[str]) -> None:
            if request.headers["authorization"] != OWNER["Authorization"]:
                raise NotFoundException
            self.texts[name] = "second"

        for_guests = get("/stock/{name:str}", middleware=[response_cache.cacheable_for_guests])
        app = Litestar([note, rewrite, for_guests(note.fn)], openapi_config=None)
        app.state.response_cache = self.cache
        transport = httpx.ASGITransport(app)  # type: ignore[arg-type]
        self.http = httpx.AsyncClient(transport=transport, base_url="http://notes")

    def _count_request(self) -> None:
        self.requests += 1

    async def start(self, name: str = "open", **options: Any) -> asyncio.Task[str]:
        """Start a request, and return its task once it waits for `gate` or for another request."""
        self.gate.clear()
        before = self.requests
        task = asyncio.create_task(self.text(name, **options))
        await eventually(lambda: _is(self.requests > before), every=0.001)
        return task

    async def _note(self, credentials: str, name: str) -> dict[str, str]:
        self.route_calls += 1
        text = self.texts.get(name)
        is_owner = credentials == OWNER["Authorization"]
        await self.gate.wait()
        if text is None or (name in self.drafts and not is_owner):
            raise NotFoundException
        mark_public(
            Public(
                source_ids=(name,),
                until=self.until,
                is_writer=lambda caller: caller.user_id == "ada",
            )
        )
        return {"text": text} | ({"plan": "secret"} if is_owner else {})

    async def text(self, name: str = "open", **options: Any) -> str:
        response = await self.http.get(f"/{name}", **options)
        return response.text if response.status_code == 200 else str(response.status_code)


@pytest.fixture
async def notes() -> AsyncIterator[Notes]:
    service = Notes()
    yield service
    await service.http.aclose()


async def test_repeated_request_is_served_from_cache(notes: Notes) -> None:
    bodies = {await notes.text() for _ in range(3)} | {await notes.text(headers=OTHER)}
    assert bodies == {'{"text":"first"}'}
    assert notes.route_calls == 1


async def test_guest_only_cache_runs_route_once_for_authenticated_request(notes: Notes) -> None:
    response = await notes.http.get("/stock/open", headers=OWNER)
    assert ("secret" in response.text, "etag" in response.headers, notes.route_calls) == (
        True,
        True,
        1,
    )
    assert {await notes.text("stock/open") for _ in range(2)} == {'{"text":"first"}'}
    assert notes.route_calls == 2


async def test_cached_response_is_invalidated_when_source_document_changes(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    notes.cache.changed(["another"])
    assert "first" in await notes.text()
    notes.cache.changed(["open"])
    assert "second" in await notes.text()


async def test_only_successful_write_invalidates_cache_immediately(notes: Notes) -> None:
    await notes.text()
    await notes.http.put("/open", headers=OTHER)
    assert ("first" in await notes.text(), notes.route_calls) == (True, 1)
    await notes.http.put("/open", headers=OWNER)
    assert "second" in await notes.text()


async def test_cached_response_expires_at_its_expiry_time(notes: Notes) -> None:
    notes.until = MORNING + timedelta(hours=1)
    await notes.text()
    notes.texts["open"] = "second"
    notes.now = MORNING + timedelta(minutes=59)
    assert "first" in await notes.text()
    notes.now = notes.until
    assert "second" in await notes.text()


async def test_possible_writer_bypasses_cache(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    assert "second" in await notes.text(headers=OWNER)
    assert "first" in await notes.text(headers=OTHER)


async def test_cache_is_bypassed_while_change_stream_lags(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    notes.stream.is_up_to_date = False
    assert "second" in await notes.text()
    notes.cache.clear()
    notes.stream.is_up_to_date = True
    assert "second" in await notes.text()


@pytest.mark.parametrize("change", ["changed", "interrupted"])
async def test_response_is_not_cached_if_invalidated_in_flight(notes: Notes, change: str) -> None:
    notes.gate.clear()
    request_task = asyncio.create_task(notes.text())
    await eventually(lambda: _is(notes.route_calls == 1))
    notes.texts["open"] = "second"
    notes.cache.changed(["open"]) if change == "changed" else notes.cache.clear()
    notes.gate.set()
    assert "first" in await request_task
    assert "second" in await notes.text()


async def test_concurrent_misses_share_one_route_call(notes: Notes) -> None:
    requests = [await notes.start(), await notes.start(), await notes.start(headers=OTHER)]
    notes.gate.set()
    assert set(await asyncio.gather(*requests)) == {'{"text":"first"}'}
    assert notes.route_calls == 1


@pytest.mark.parametrize("change", ["changed", "interrupted", "expired"])
async def test_requests_after_invalidation_share_a_new_route_call(
    notes: Notes, change: str
) -> None:
    earlier = await notes.start()
    notes.texts["open"] = "second"
    if change == "changed":
        notes.cache.changed(["open"])
    elif change == "interrupted":
        notes.cache.clear()
    else:
        notes.until = notes.now
    later = [await notes.start() for _ in range(3)]
    notes.gate.set()
    notes.gate.clear()  # Only the first route call passes.
    assert "first" in await earlier
    await eventually(lambda: _is(notes.route_calls > 1), every=0.001)
    notes.gate.set()
    assert set(await asyncio.gather(*later)) == {'{"text":"second"}'}
    assert notes.route_calls == 2


@pytest.mark.parametrize("cancelled", [0, 1])
async def test_cancelled_request_does_not_fail_concurrent_requests(
    notes: Notes, cancelled: int
) -> None:
    requests = [await notes.start() for _ in range(3)]
    await cancel_and_wait(requests.pop(cancelled))
    notes.gate.set()
    assert set(await asyncio.gather(*requests)) == {'{"text":"first"}'}
    assert not notes.cache._pending


async def test_request_stops_waiting_for_stalled_concurrent_request(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache, "SHARED_WAIT_SECONDS", 0.001)
    requests = [await notes.start() for _ in range(2)]
    await eventually(lambda: _is(notes.route_calls == 2), every=0.001)
    await cancel_and_wait(*requests)


async def test_error_response_is_not_shared(notes: Notes) -> None:
    earlier = await notes.start("new")
    notes.texts["new"] = "created"
    later = await notes.start("new")
    notes.gate.set()
    assert await earlier == "404"
    assert "created" in await later


async def test_private_response_is_not_shared(notes: Notes) -> None:
    requests = [await notes.start(headers=headers) for headers in (OWNER, {}, OTHER, OWNER)]
    notes.gate.set()
    bodies = await asyncio.gather(*requests)
    assert ["secret" in body for body in bodies] == [True, False, False, True]


async def _leaks(notes: Notes) -> list[str]:
    """Read as the owner and then as other users, and return responses that leak private data."""
    notes.texts["draft"] = "not yet"
    notes.drafts.add("draft")
    bodies = []
    for name in ("draft", "open"):
        assert "secret" in await notes.text(name, headers=OWNER)
        bodies += [await notes.text(name), await notes.text(name, headers=OTHER)]
    return [body for body in bodies if "secret" in body or "not yet" in body]


async def test_private_data_is_never_cached(notes: Notes) -> None:
    assert await _leaks(notes) == []


async def test_private_data_leaks_if_credentials_are_not_stripped(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache, "_as_guest", lambda scope: scope)
    assert len(await _leaks(notes)) == 4


async def test_matching_etag_returns_304(notes: Notes) -> None:
    first = await notes.http.get("/open")
    headers = {"If-None-Match": first.headers["etag"]}
    again = await notes.http.get("/open", headers=headers)
    assert (again.status_code, again.content) == (304, b"")
    assert again.headers["etag"] == first.headers["etag"]
    assert (await notes.http.get("/open", headers={"If-None-Match": "*"})).status_code == 304
    notes.texts["open"] = "second"
    notes.cache.changed(["open"])
    assert (await notes.http.get("/open", headers=headers)).status_code == 200


async def test_invalid_token_bypasses_cache(notes: Notes) -> None:
    await notes.text()
    assert "first" in await notes.text(headers={"Authorization": "Bearer nobody"})
    assert notes.route_calls == 2


async def test_response_cache_size_is_bounded(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache, "MAX_BYTES", 10 * response_cache.ENTRY_BYTES)
    notes.texts |= {f"n{number}": "x" * 100 for number in range(50)}
    for number in range(50):
        await notes.text(f"n{number}")
    assert notes.cache._bytes <= 10 * response_cache.ENTRY_BYTES
    assert 5 < len(notes.cache._responses) < 10
    assert len(notes.cache._keys_by_source) == len(notes.cache._responses)


async def test_change_stream_invalidates_cache_on_update_insert_and_drop(
    database: Mongo, notes: Notes
) -> None:
    rows = database["notes"]
    await rows.insert_one({"_id": "open"})
    notes.cache._streams.clear()
    stream = notes.cache.follow(rows, response_cache.by_id_and_parent("book"))
    stream.keep_open()
    stream_task = asyncio.create_task(stream.run())
    try:
        await eventually(lambda: _is(notes.cache.is_up_to_date))
        await notes.text()
        notes.texts["open"] = "second"
        await rows.update_one({"_id": "open"}, {"$set": {"text": "second"}})
        await eventually(lambda: _responds_with(notes, "second"), every=0.001)
        notes.texts["open"] = "third"
        await rows.insert_one({"_id": "page", "book": "open"})
        await eventually(lambda: _responds_with(notes, "third"), every=0.001)
        notes.texts["open"] = "fourth"
        await rows.drop()
        await eventually(lambda: _responds_with(notes, "fourth"), every=0.001)
    finally:
        await cancel_and_wait(stream_task)
    assert not notes.cache.is_up_to_date


async def test_change_stream_closes_when_idle_and_reopens_with_empty_cache(
    database: Mongo, notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(change_stream, "AWAIT_MS", 10)
    notes.cache._streams.clear()
    stream = notes.cache.follow(database["notes"], response_cache.BY_ID)
    stream_task = asyncio.create_task(stream.run())
    try:
        for text in ("first", "second"):
            notes.texts["open"] = text
            assert text in await notes.text()
            await eventually(lambda: _is(stream.is_up_to_date), every=0.001)
            assert text in await notes.text()
            with monkeypatch.context() as patch:
                patch.setattr(change_stream, "IDLE_SECONDS", 0)
                await eventually(lambda: _is(not stream.is_up_to_date), every=0.001)
    finally:
        await cancel_and_wait(stream_task)


async def _is(condition: bool) -> bool:  # noqa: FBT001 - a condition to wait for
    return condition


async def _responds_with(notes: Notes, text: str) -> bool:
    return text in await notes.text()


async def test_change_stream_reports_write_burst_in_few_batches(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(change_stream, "LINGER_SECONDS", 1.0)  # longer than a slow machine's write
    rows = database["busy"]
    names = [str(number) for number in range(60)]
    batches: list[list[change_stream.DocumentChange]] = []
    stream = change_stream.ChangeStream(rows, changed=batches.append, interrupted=batches.clear)
    stream.keep_open()
    stream_task = asyncio.create_task(stream.run())
    try:
        await eventually(lambda: _is(stream.is_up_to_date))
        for name in names:
            await rows.insert_one({"_id": name})
        await eventually(lambda: _is([change.id for batch in batches for change in batch] == names))
    finally:
        await cancel_and_wait(stream_task)
    assert len(batches) < len(names) / 2


async def test_writer_reads_stale_data_without_cache_bypass(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache.Response, "is_valid_for", lambda *_: True)
    with pytest.raises(AssertionError, match="'second' in"):
        await test_possible_writer_bypasses_cache(notes)


async def test_expired_response_is_served_without_expiry_check(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ResponseCache, "_is_expired", lambda *_: False)
    with pytest.raises(AssertionError, match="'second' in"):
        await test_cached_response_expires_at_its_expiry_time(notes)
