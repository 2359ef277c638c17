"""Responses that are kept: never private, never old, and without the route being asked."""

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
    """Takes a user's name for a token."""

    async def verify(self, token: str) -> Identity:
        if token not in {"ada", "bea"}:
            raise UnauthenticatedError("token: unknown")
        return Identity(token, token, frozenset(), "web", 0.0)


@dataclass
class Notes:
    """A service of notes that Ada writes: drafts are hers, and so is the draft of each title."""

    texts: dict[str, str] = field(default_factory=lambda: {"open": "first"})
    drafts: set[str] = field(default_factory=set)
    now: datetime = MORNING
    until: datetime | None = None
    asked: int = 0

    def __post_init__(self) -> None:
        self.cache = ResponseCache("notes", Verifier(), clock=lambda: self.now)  # type: ignore[arg-type]
        self.stream = SimpleNamespace(is_whole=True)
        self.cache._streams.append(self.stream)  # type: ignore[arg-type]
        self.held = asyncio.Event()
        self.held.set()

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

    async def _note(self, credentials: str, name: str) -> dict[str, str]:
        self.asked += 1
        text = self.texts.get(name)
        is_owner = credentials == OWNER["Authorization"]
        if text is None or (name in self.drafts and not is_owner):
            raise NotFoundException
        await self.held.wait()
        mark_public(
            Public(made_from=(name,), until=self.until, is_writer=lambda one: one.user_id == "ada")
        )
        return {"text": text} | ({"plan": "secret"} if is_owner else {})

    async def text(self, name: str = "open", **options: Any) -> str:
        answer = await self.http.get(f"/{name}", **options)
        return answer.text if answer.status_code == 200 else str(answer.status_code)


@pytest.fixture
async def notes() -> AsyncIterator[Notes]:
    service = Notes()
    yield service
    await service.http.aclose()


async def test_what_was_answered_once_is_answered_without_the_route(notes: Notes) -> None:
    answers = {await notes.text() for _ in range(3)} | {await notes.text(headers=OTHER)}
    assert answers == {'{"text":"first"}'}
    assert notes.asked == 1


async def test_who_never_gets_a_guests_answer_has_the_route_asked_once(notes: Notes) -> None:
    own = await notes.http.get("/stock/open", headers=OWNER)
    assert ("secret" in own.text, "etag" in own.headers, notes.asked) == (True, True, 1)
    assert {await notes.text("stock/open") for _ in range(2)} == {'{"text":"first"}'}
    assert notes.asked == 2


async def test_an_answer_ends_with_a_change_of_what_it_is_made_from(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    notes.cache.changed(["another"])
    assert "first" in await notes.text()
    notes.cache.changed(["open"])
    assert "second" in await notes.text()


async def test_a_write_ends_an_answer_before_the_stream_does_unless_refused(notes: Notes) -> None:
    await notes.text()
    await notes.http.put("/open", headers=OTHER)
    assert ("first" in await notes.text(), notes.asked) == (True, 1)
    await notes.http.put("/open", headers=OWNER)
    assert "second" in await notes.text()


async def test_an_answer_ends_when_time_changes_it(notes: Notes) -> None:
    notes.until = MORNING + timedelta(hours=1)
    await notes.text()
    notes.texts["open"] = "second"
    notes.now = MORNING + timedelta(minutes=59)
    assert "first" in await notes.text()
    notes.now = notes.until
    assert "second" in await notes.text()


async def test_who_may_have_written_is_answered_by_the_route(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    assert "second" in await notes.text(headers=OWNER)
    assert "first" in await notes.text(headers=OTHER)


async def test_while_changes_may_be_missed_every_request_reaches_the_route(notes: Notes) -> None:
    await notes.text()
    notes.texts["open"] = "second"
    notes.stream.is_whole = False
    assert "second" in await notes.text()
    notes.cache.clear()
    notes.stream.is_whole = True
    assert "second" in await notes.text()


@pytest.mark.parametrize("change", ["changed", "interrupted"])
async def test_an_answer_that_a_change_overtook_is_not_kept(notes: Notes, change: str) -> None:
    notes.held.clear()
    asking = asyncio.create_task(notes.text())
    await eventually(lambda: _is(notes.asked == 1))
    notes.texts["open"] = "second"
    notes.cache.changed(["open"]) if change == "changed" else notes.cache.clear()
    notes.held.set()
    assert "first" in await asking
    assert "second" in await notes.text()


async def _leaks(notes: Notes) -> list[str]:
    """Return what others are told right after the owner, of what is the owner's alone."""
    notes.texts["draft"] = "not yet"
    notes.drafts.add("draft")
    told = []
    for name in ("draft", "open"):
        assert "secret" in await notes.text(name, headers=OWNER)
        told += [await notes.text(name), await notes.text(name, headers=OTHER)]
    return [one for one in told if "secret" in one or "not yet" in one]


async def test_nothing_private_is_kept(notes: Notes) -> None:
    assert await _leaks(notes) == []


async def test_it_would_be_if_the_route_were_not_asked_as_by_a_guest(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache, "_as_guest", lambda scope: scope)
    assert len(await _leaks(notes)) == 4


async def test_who_has_an_answer_is_told_so(notes: Notes) -> None:
    first = await notes.http.get("/open")
    known = {"If-None-Match": first.headers["etag"]}
    again = await notes.http.get("/open", headers=known)
    assert (again.status_code, again.content) == (304, b"")
    assert again.headers["etag"] == first.headers["etag"]
    assert (await notes.http.get("/open", headers={"If-None-Match": "*"})).status_code == 304
    notes.texts["open"] = "second"
    notes.cache.changed(["open"])
    assert (await notes.http.get("/open", headers=known)).status_code == 200


async def test_a_bad_token_is_the_routes_matter(notes: Notes) -> None:
    await notes.text()
    assert "first" in await notes.text(headers={"Authorization": "Bearer nobody"})
    assert notes.asked == 2


async def test_memory_is_bounded(notes: Notes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(response_cache, "MAX_BYTES", 10 * response_cache.ENTRY_BYTES)
    notes.texts |= {f"n{number}": "x" * 100 for number in range(50)}
    for number in range(50):
        await notes.text(f"n{number}")
    assert notes.cache._bytes <= 10 * response_cache.ENTRY_BYTES
    assert 5 < len(notes.cache._responses) < 10
    assert len(notes.cache._made_from) == len(notes.cache._responses)


async def test_changes_of_a_collection_are_told_of(database: Mongo, notes: Notes) -> None:
    rows = database["notes"]
    await rows.insert_one({"_id": "open"})
    notes.cache._streams.clear()
    stream = notes.cache.follow(rows, "book")
    following = asyncio.create_task(stream.run())
    try:
        await eventually(lambda: _is(notes.cache.is_whole))
        await notes.text()
        notes.texts["open"] = "second"
        await rows.update_one({"_id": "open"}, {"$set": {"text": "second"}})
        await eventually(lambda: _tells(notes, "second"), every=0.001)
        notes.texts["open"] = "third"
        await rows.insert_one({"_id": "page", "book": "open"})
        await eventually(lambda: _tells(notes, "third"), every=0.001)
        notes.texts["open"] = "fourth"
        await rows.drop()
        await eventually(lambda: _tells(notes, "fourth"), every=0.001)
    finally:
        await cancel_and_wait(following)
    assert not notes.cache.is_whole


async def _is(what: bool) -> bool:  # noqa: FBT001 - a condition to wait for
    return what


async def _tells(notes: Notes, text: str) -> bool:
    return text in await notes.text()


async def test_many_changes_in_a_row_are_all_told_of_in_few_reads(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(change_stream, "LINGER_SECONDS", 1.0)  # longer than a slow machine's write
    rows = database["busy"]
    names = [str(number) for number in range(60)]
    batches: list[list[str]] = []
    stream = change_stream.ChangeStream(rows, "", changed=batches.append, interrupted=batches.clear)
    following = asyncio.create_task(stream.run())
    try:
        await eventually(lambda: _is(stream.is_whole))
        for name in names:
            await rows.insert_one({"_id": name})
        await eventually(lambda: _is([name for batch in batches for name in batch] == names))
    finally:
        await cancel_and_wait(following)
    assert len(batches) < len(names) / 2


async def test_a_writer_would_read_the_old_if_it_were_taken_for_a_guest(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(response_cache.Response, "may_go_to", lambda *_: True)
    with pytest.raises(AssertionError, match="'second' in"):
        await test_who_may_have_written_is_answered_by_the_route(notes)


async def test_an_answer_would_outlast_its_date_if_time_did_not_end_it(
    notes: Notes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ResponseCache, "_is_over", lambda *_: False)
    with pytest.raises(AssertionError, match="'second' in"):
        await test_an_answer_ends_when_time_changes_it(notes)
