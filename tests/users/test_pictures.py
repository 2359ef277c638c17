"""Tests that the profile and the stored avatar are consistent after a crash at any step."""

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
from services.kit.identity.verifier import Identity
from services.kit.runtime.settings import load
from services.users.app import Settings, build
from services.users.application.models import AVATAR
from services.users.application.profiles import ProfileUseCases

OLD = picture("PNG", (30, 30))
NEW = picture("PNG", (50, 50))
# Crash points: (port, method, crash before the call, whether the change has taken effect).
UPLOAD_CRASHES = [
    ("avatar.intents", "open", False, False),
    ("avatar.pictures", "put", False, True),
    ("users", "replace", False, True),
    ("avatar.intents", "close", False, True),
]
REMOVAL_CRASHES = [
    ("users", "replace", False, False),
    ("avatar.pictures", "remove", True, True),
    ("avatar.pictures", "remove", False, True),
]


@pytest.fixture
async def users(backend: Backend) -> AsyncIterator[ProfileUseCases]:
    service = build(load(Settings, backend.servers.environment("users")))
    dependency: Any = service.app.dependencies["profiles"]
    yield dependency.dependency()
    for close in service.close:
        await close()


def caller_of(person: Person) -> Identity:
    return Identity("", person.id, frozenset(), "", 0.0)


async def avatar_state(backend: Backend, person: Person) -> tuple[bool, int]:
    """Return whether the profile has a custom avatar, and the width of the served picture."""
    # Request as the owner, because anonymous responses may be cached for a second.
    user = (await backend.users("GET", f"/{person.id}", headers=person.auth)).json()
    response = await backend.media("GET", f"/users/{person.id}/avatar.jpg")
    with Image.open(io.BytesIO(response.content)) as opened:
        return user["profile"]["avatar"].endswith("avatar.jpg"), opened.width


async def recover(users: ProfileUseCases, user_id: str) -> None:
    """Run both recovery passes for an avatar intent, as the sweeper does after a crash."""
    intents: Any = users.avatar.intents
    for _ in range(2):
        row = await intents._rows.find_one({"_id": f"{AVATAR}:{user_id}"})
        if row is not None:
            await users.avatar.recover(user_id, row)


async def register_user(backend: Backend, users: ProfileUseCases, *, owned: bool) -> Person:
    person = await backend.register()
    if owned:
        caller = caller_of(person)
        await users.set_avatar(caller, person.id, OLD)
    return person


@pytest.mark.parametrize("owned", [False, True], ids=["first avatar", "replacement"])
async def test_interrupted_avatar_upload_is_atomic_after_recovery(
    backend: Backend, users: ProfileUseCases, *, owned: bool
) -> None:
    person = await register_user(backend, users, owned=owned)
    caller = caller_of(person)
    untouched = await avatar_state(backend, person)
    for port, step, before, stored in UPLOAD_CRASHES:
        with crash_at(attrgetter(port)(users), step, before=before):
            await users.set_avatar(caller, person.id, NEW)
        await recover(users, person.id)
        assert await avatar_state(backend, person) == ((True, 50) if stored else untouched), step
        if stored:
            await users.remove_avatar(caller, person.id)
            await users.set_avatar(caller, person.id, OLD if owned else None)


async def test_interrupted_avatar_removal_is_atomic_after_recovery(
    backend: Backend, users: ProfileUseCases
) -> None:
    person = await register_user(backend, users, owned=True)
    caller = caller_of(person)
    for port, step, before, gone in REMOVAL_CRASHES:
        with crash_at(attrgetter(port)(users), step, before=before):
            await users.remove_avatar(caller, person.id)
        await recover(users, person.id)
        assert await avatar_state(backend, person) == ((False, 512) if gone else (True, 30)), step
        if gone:
            await users.set_avatar(caller, person.id, OLD)


async def test_recovery_links_orphaned_avatar_to_profile(
    backend: Backend, users: ProfileUseCases
) -> None:
    person = await register_user(backend, users, owned=False)
    caller = caller_of(person)
    with crash_at(users.avatar.pictures, "put", before=False):
        await users.set_avatar(caller, person.id, NEW)
    assert await avatar_state(backend, person) == (False, 50)
    await recover(users, person.id)
    assert await avatar_state(backend, person) == (True, 50)


async def test_slow_avatar_upload_fails_if_its_intent_was_closed(
    backend: Backend, users: ProfileUseCases, monkeypatch: pytest.MonkeyPatch
) -> None:
    person = await register_user(backend, users, owned=False)
    caller = caller_of(person)
    put = users.avatar.pictures.put

    async def slow(user_id: str, content: bytes) -> None:
        await put(user_id, content)
        await users.avatar.intents.close(AVATAR, user_id)

    monkeypatch.setattr(users.avatar.pictures, "put", slow)
    with pytest.raises(UnavailableError, match="too long"):
        await users.set_avatar(caller, person.id, NEW)


async def test_concurrent_avatar_changes_succeed_and_stay_consistent(backend: Backend) -> None:
    person = await backend.register()
    path = f"/{person.id}/avatar"

    async def change(width: int) -> int:
        if width == 0:
            return (await backend.users("DELETE", path, headers=person.auth)).status_code
        files = {"avatar": ("a.png", picture("PNG", (width, width)))}
        response = await backend.users("POST", path, files=files, headers=person.auth)
        return response.status_code

    for widths in ((20, 21), (22, 0), (0, 23), (24, 0, 25, 0, 26, 27)):
        responses = await asyncio.gather(*map(change, widths))
        assert set(responses) <= {200, 204}, widths
        has_avatar, width = await avatar_state(backend, person)
        assert width in ({*widths} - {0} if has_avatar else {512}), widths
    await change(0)
    assert await avatar_state(backend, person) == (False, 512)
