"""Tests of the handles that identify organizations in URLs."""

import asyncio
import uuid

import pytest

from client import Person
from in_process.backend import Backend
from services.users import domain


async def handle_of(backend: Backend, person: Person) -> str | None:
    handle: str | None = (await backend.users("GET", f"/{person.id}")).json().get("handle")
    return handle


@pytest.mark.parametrize(
    ("username", "handle"),
    [
        ("Caffè  Luna!", "caffe-luna"),
        ("luna@example.com", "luna"),
        ("Straße Łódź", "strasse-lodz"),
        ("!!!", "organizer"),
        ("a" * 39 + " b", "a" * 39),
    ],
)
def test_handle_is_derived_from_username(username: str, handle: str) -> None:
    user = domain.new_user("id", "organization", username, "luna@example.com")
    assert domain.handle_candidates(user)[0] == handle


def test_handle_is_derived_from_the_name_if_the_username_is_generated() -> None:
    registration = domain.registration(
        None, "office@example.com", "password", "organization", name="Teatro Brina"
    )
    assert domain.handle_candidates(registration.user("id"))[0] == "teatro-brina"


async def test_member_has_no_handle(backend: Backend) -> None:
    assert await handle_of(backend, await backend.register()) is None


async def test_similar_names_registered_concurrently_get_own_handles(backend: Backend) -> None:
    suffix = uuid.uuid4().hex[:8]
    organizers = await asyncio.gather(
        *(backend.register("organization", f"{name} {suffix}") for name in ("Caffè", "Caffe"))
    )
    for organizer in organizers:
        response = await backend.users("GET", f"/@{await handle_of(backend, organizer)}")
        assert response.json()["id"] == organizer.id
        assert "email" not in response.json()["account"]


async def test_handle_of_deleted_organization_is_not_reused(backend: Backend) -> None:
    original = await backend.register("organization")
    handle = await handle_of(backend, original)
    assert handle == original.username
    deletion = await backend.delete_account(original)
    assert deletion.status_code == 204
    await backend.register("organization", original.username)
    assert (await backend.users("GET", f"/@{handle}")).status_code == 404
