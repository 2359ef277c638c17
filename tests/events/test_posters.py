"""Posters, cut off at every step: event and poster agree in the end."""

import asyncio
import io
from collections.abc import AsyncIterator
from operator import attrgetter
from typing import Any

import pytest
from PIL import Image

from client import Person, picture
from fault_injection import cut_off
from in_process.backend import Backend
from services.contracts.errors import UnavailableError
from services.events.app import Settings, build
from services.events.application.events import EventUseCases
from services.events.application.ports import POSTER
from services.events.domain.event import Draft, Status
from services.kit.identity.verifier import Identity
from services.kit.runtime.settings import load

NEW = picture("PNG", (50, 50))
CREATING = [
    ("poster.kept", "put", True),
    ("poster.kept", "put", False),
    ("events", "insert", False),
]
# Where it ends, whether before the step, and whether the new poster was stored by then.
SETTING = [
    ("poster.intents", "open", False, False),
    ("poster.kept", "put", False, True),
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
    answer = await backend.media("GET", f"/events/{event_id}/poster.jpg", params=query)
    with Image.open(io.BytesIO(answer.content)) as opened:
        return opened.width


async def shown(backend: Backend, event_id: str) -> tuple[bool, int]:
    """Return whether the event has a poster of its own, and the width of the one shown."""
    found = (await backend.events("GET", f"/{event_id}")).json()
    return found["poster"].endswith("poster.jpg"), await width(backend, event_id)


async def settle(use_cases: EventUseCases, event_id: str) -> None:
    """Do what the sweeper does with the intent of a dead process: look twice."""
    intents: Any = use_cases.poster.intents
    for _ in range(2):
        row = await intents._rows.find_one({"_id": f"{POSTER}:{event_id}"})
        if row is not None:
            await use_cases.poster.recover(event_id, row)


async def test_another_poster_cut_off_anywhere_is_whole_or_untouched(
    backend: Backend, organizer: Person, use_cases: EventUseCases
) -> None:
    caller = caller_of(organizer)
    for port, step, before, stored in SETTING:
        event_id = await backend.create_event(organizer)
        with cut_off(attrgetter(port)(use_cases), step, before=before):
            await use_cases.set_poster(caller, event_id, NEW)
        await settle(use_cases, event_id)
        assert await shown(backend, event_id) == (True, NEW_WIDTH if stored else OLD_WIDTH), step


async def test_a_publication_cut_off_anywhere_leaves_no_poster_behind(
    backend: Backend, organizer: Person, use_cases: EventUseCases
) -> None:
    caller = caller_of(organizer)
    intents: Any = use_cases.poster.intents
    for port, step, before in CREATING:
        known = {row["_id"] async for row in intents._rows.find({})}
        with cut_off(attrgetter(port)(use_cases), step, before=before):
            await use_cases.create(caller, organizer.id, Draft(status=Status.DRAFT), NEW)
        (row,) = [row async for row in intents._rows.find({}) if row["_id"] not in known]
        await settle(use_cases, row["subject"])
        assert await use_cases.events.get(row["subject"]) is None
        assert await width(backend, row["subject"]) == DEFAULT_WIDTH, step


async def test_a_poster_that_arrives_after_it_was_given_up_is_shown_in_the_end(
    backend: Backend, organizer: Person, use_cases: EventUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    caller = caller_of(organizer)
    put = use_cases.poster.kept.put

    async def late(event_id: str, content: bytes) -> None:
        await put(event_id, content)
        raise UnavailableError("no answer in time")

    with monkeypatch.context() as patch:
        patch.setattr(use_cases.poster.kept, "put", late)
        draft = Draft(status=Status.DRAFT, title="In ritardo")
        made = await use_cases.create(caller, organizer.id, draft, NEW)
    assert made.poster_error == "no answer in time"
    await settle(use_cases, made.id)
    event = await use_cases.events.get(made.id)
    assert event is not None
    assert event.poster is not None
    assert await width(backend, made.id) == NEW_WIDTH


async def test_changes_of_one_poster_at_once_all_succeed_and_agree(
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
        own, width_shown = await shown(backend, event_id)
        assert width_shown in ({*widths} - {0} if own else {DEFAULT_WIDTH}), widths
