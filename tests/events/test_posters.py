"""Tests that an event and its poster stay consistent after a crash at any step."""

import asyncio
import io
from collections.abc import AsyncIterator
from operator import attrgetter
from typing import Any

import pytest
from PIL import Image

from client import Person, picture
from fault_injection import crash_at
from in_process.backend import Backend
from services.contracts.errors import UnavailableError
from services.events.app import Settings, build
from services.events.application.events import POSTER_INTENT, EventUseCases
from services.events.domain.event import EventValues, Status
from services.kit.identity.verifier import Identity
from services.kit.runtime.settings import load

NEW_POSTER = picture("PNG", (50, 50))
CREATE_CRASH_POINTS = [
    ("poster.pictures", "put", True),
    ("poster.pictures", "put", False),
    ("events", "insert", False),
]
# Crash points: dependency, method, whether to crash before the call, whether the poster is stored.
REPLACE_CRASH_POINTS = [
    ("poster.intents", "open", False, False),
    ("poster.pictures", "put", False, True),
    ("outbox", "append", False, True),
]
DEFAULT_WIDTH = 900
OLD_WIDTH = 60
NEW_WIDTH = 50


@pytest.fixture
async def use_cases(backend: Backend) -> AsyncIterator[EventUseCases]:
    service = build(load(Settings, backend.servers.environment("events")))
    dependency: Any = service.app.dependencies["events"]
    yield dependency.dependency()
    for close in service.close:
        await close()


@pytest.fixture(scope="module")
async def organizer(backend: Backend) -> Person:
    return await backend.register("organization")


def caller_of(person: Person) -> Identity:
    return Identity("s", person.id, frozenset({"organization"}), "c", 0.0)


async def width(backend: Backend, event_id: str) -> int:
    event = await backend.dependency("events", "events").events.get(event_id)
    query = {"preview": event.preview_token} if event else {}
    response = await backend.media("GET", f"/events/{event_id}/poster.jpg", params=query)
    with Image.open(io.BytesIO(response.content)) as opened:
        return opened.width


async def poster_state(backend: Backend, event_id: str) -> tuple[bool, int]:
    """Return whether the event has a custom poster, and the width of the served image."""
    event = (await backend.events("GET", f"/{event_id}")).json()
    return event["poster"].endswith("poster.jpg"), await width(backend, event_id)


async def recover(use_cases: EventUseCases, event_id: str) -> None:
    """Run poster crash recovery twice, as the intent sweeper does."""
    intents: Any = use_cases.poster.intents
    for _ in range(2):
        row = await intents._rows.find_one({"_id": f"{POSTER_INTENT}:{event_id}"})
        if row is not None:
            await use_cases.poster.recover(event_id, row)


async def test_poster_replacement_crashing_at_any_step_is_atomic(
    backend: Backend, organizer: Person, use_cases: EventUseCases
) -> None:
    caller = caller_of(organizer)
    for port, step, before, stored in REPLACE_CRASH_POINTS:
        event_id = await backend.create_event(organizer)
        with crash_at(attrgetter(port)(use_cases), step, before=before):
            await use_cases.set_poster(caller, event_id, NEW_POSTER)
        await recover(use_cases, event_id)
        assert await poster_state(backend, event_id) == (
            True,
            NEW_WIDTH if stored else OLD_WIDTH,
        ), step


async def test_event_creation_crashing_at_any_step_leaves_no_orphaned_poster(
    backend: Backend, organizer: Person, use_cases: EventUseCases
) -> None:
    caller = caller_of(organizer)
    intents: Any = use_cases.poster.intents
    for port, step, before in CREATE_CRASH_POINTS:
        known = {row["_id"] async for row in intents._rows.find({})}
        with crash_at(attrgetter(port)(use_cases), step, before=before):
            await use_cases.create(
                caller, organizer.id, EventValues(status=Status.DRAFT), NEW_POSTER
            )
        (row,) = [row async for row in intents._rows.find({}) if row["_id"] not in known]
        await recover(use_cases, row["subject"])
        assert await use_cases.events.get(row["subject"]) is None
        assert await width(backend, row["subject"]) == DEFAULT_WIDTH, step


async def test_poster_stored_after_upload_timeout_is_attached_by_recovery(
    backend: Backend, organizer: Person, use_cases: EventUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    caller = caller_of(organizer)
    put = use_cases.poster.pictures.put

    async def late(event_id: str, content: bytes) -> None:
        await put(event_id, content)
        raise UnavailableError("timed out")

    with monkeypatch.context() as patch:
        patch.setattr(use_cases.poster.pictures, "put", late)
        draft = EventValues(status=Status.DRAFT, title="In ritardo")
        created = await use_cases.create(caller, organizer.id, draft, NEW_POSTER)
    assert created.poster_error == "timed out"
    await recover(use_cases, created.id)
    event = await use_cases.events.get(created.id)
    assert event is not None
    assert event.poster is not None
    assert await width(backend, created.id) == NEW_WIDTH


async def test_concurrent_poster_changes_succeed_and_stay_consistent(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer)

    async def change(width: int) -> int:
        path = f"/{event_id}/poster"
        headers = organizer.auth
        if width == 0:
            return (await backend.events("DELETE", path, headers=headers)).status_code
        files = {"poster": ("a.png", picture("PNG", (width, width)))}
        return (await backend.events("POST", path, files=files, headers=headers)).status_code

    for widths in ((20, 21), (22, 0), (0, 23), (24, 0, 25, 0, 26, 27)):
        assert set(await asyncio.gather(*map(change, widths))) == {200}, widths
        own, width_shown = await poster_state(backend, event_id)
        assert width_shown in ({*widths} - {0} if own else {DEFAULT_WIDTH}), widths
