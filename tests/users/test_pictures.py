"""Changing a picture, cut off at every step: profile and picture agree in the end."""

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
from services.kit.identity.verifier import Identity
from services.kit.runtime.settings import load
from services.users.app import Settings, build
from services.users.application.ports import AVATAR
from services.users.application.profiles import AccountUseCases

OLD = picture("PNG", (30, 30))
NEW = picture("PNG", (50, 50))
# Where it ends, whether before the step, and whether the new picture was stored by then.
SETTING = [
    ("avatar.intents", "open", False, False),
    ("avatar.kept", "put", False, True),
    ("users", "replace", False, True),
    ("avatar.intents", "close", False, True),
]
REMOVING = [
    ("users", "replace", False, False),
    ("avatar.kept", "remove", True, True),
    ("avatar.kept", "remove", False, True),
]


@pytest.fixture
async def users(backend: Backend) -> AsyncIterator[AccountUseCases]:
    service = build(load(Settings, backend.servers.environment("users")))
    dependency: Any = service.app.dependencies["accounts"]
    yield dependency.dependency()
    for close in service.close:
        await close()


def caller_of(person: Person) -> Identity:
    return Identity("", person.id, frozenset(), "", 0.0)


async def shown(backend: Backend, person: Person) -> tuple[bool, int]:
    """Return whether the profile has a picture of its own, and the width of the one shown."""
    # As its owner: what a guest is told may be a second old.
    found = (await backend.users("GET", f"/{person.id}", headers=person.auth)).json()
    answer = await backend.media("GET", f"/users/{person.id}/avatar.jpg")
    with Image.open(io.BytesIO(answer.content)) as opened:
        return found["profile"]["avatar"].endswith("avatar.jpg"), opened.width


async def settle(users: AccountUseCases, user_id: str) -> None:
    """Do what the sweeper does with the intent of a dead process: look twice."""
    intents: Any = users.avatar.intents
    for _ in range(2):
        row = await intents._rows.find_one({"_id": f"{AVATAR}:{user_id}"})
        if row is not None:
            await users.avatar.recover(user_id, row)


async def begun(backend: Backend, users: AccountUseCases, *, owned: bool) -> Person:
    person = await backend.register()
    if owned:
        caller = caller_of(person)
        await users.set_avatar(caller, person.id, OLD)
    return person


@pytest.mark.parametrize("owned", [False, True], ids=["the first", "another"])
async def test_a_picture_cut_off_anywhere_is_whole_or_untouched(
    backend: Backend, users: AccountUseCases, *, owned: bool
) -> None:
    person = await begun(backend, users, owned=owned)
    caller = caller_of(person)
    untouched = await shown(backend, person)
    for port, step, before, stored in SETTING:
        with cut_off(attrgetter(port)(users), step, before=before):
            await users.set_avatar(caller, person.id, NEW)
        await settle(users, person.id)
        assert await shown(backend, person) == ((True, 50) if stored else untouched), step
        if stored:
            await users.remove_avatar(caller, person.id)
            await users.set_avatar(caller, person.id, OLD if owned else None)


async def test_a_removal_cut_off_anywhere_is_whole_or_untouched(
    backend: Backend, users: AccountUseCases
) -> None:
    person = await begun(backend, users, owned=True)
    caller = caller_of(person)
    for port, step, before, gone in REMOVING:
        with cut_off(attrgetter(port)(users), step, before=before):
            await users.remove_avatar(caller, person.id)
        await settle(users, person.id)
        assert await shown(backend, person) == ((False, 512) if gone else (True, 30)), step
        if gone:
            await users.set_avatar(caller, person.id, OLD)


async def test_unless_it_is_settled_a_picture_is_left_that_no_profile_points_to(
    backend: Backend, users: AccountUseCases
) -> None:
    person = await begun(backend, users, owned=False)
    caller = caller_of(person)
    with cut_off(users.avatar.kept, "put", before=False):
        await users.set_avatar(caller, person.id, NEW)
    assert await shown(backend, person) == (False, 50)
    await settle(users, person.id)
    assert await shown(backend, person) == (True, 50)


async def test_who_was_taken_for_dead_does_not_finish_what_was_settled(
    backend: Backend, users: AccountUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    person = await begun(backend, users, owned=False)
    caller = caller_of(person)
    put = users.avatar.kept.put

    async def slow(user_id: str, content: bytes) -> None:
        await put(user_id, content)
        await users.avatar.intents.close(AVATAR, user_id)

    monkeypatch.setattr(users.avatar.kept, "put", slow)
    with pytest.raises(UnavailableError, match="too long"):
        await users.set_avatar(caller, person.id, NEW)


async def test_changes_of_one_picture_at_once_all_succeed_and_agree(backend: Backend) -> None:
    person = await backend.register()
    path = f"/{person.id}/avatar"

    async def change(width: int) -> int:
        if width == 0:
            return (await backend.users("DELETE", path, headers=person.auth)).status_code
        files = {"avatar": ("a.png", picture("PNG", (width, width)))}
        answer = await backend.users("POST", path, files=files, headers=person.auth)
        return answer.status_code

    for widths in ((20, 21), (22, 0), (0, 23), (24, 0, 25, 0, 26, 27)):
        answers = await asyncio.gather(*map(change, widths))
        assert set(answers) <= {200, 204}, widths
        own, width = await shown(backend, person)
        assert width in ({*widths} - {0} if own else {512}), widths
    await change(0)
    assert await shown(backend, person) == (False, 512)
