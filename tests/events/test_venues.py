"""Saved venues and the city list, through the HTTP API."""

import asyncio
import uuid
from typing import Any

import httpx
import pytest

from client import Person, eventually
from in_process.backend import Backend
from services.contracts.messages import UserDeleted
from services.events.storage import venues as storage

VENUE_ID = str(uuid.uuid4())
LOCATION = {"name": "Sala Ponente", "city": "Rimini"}


@pytest.fixture
async def organizer(backend: Backend) -> Person:
    return await backend.register("organization")


async def save(
    backend: Backend, person: Person, venue_id: str = VENUE_ID, **fields: Any
) -> httpx.Response:
    body = {"location": LOCATION, **fields}
    return await backend.events("PUT", f"/venues/{venue_id}", json=body, headers=person.auth)


async def saved(backend: Backend, person: Person) -> Any:
    return (await backend.events("GET", "/venues", headers=person.auth)).json()["items"]


async def test_venue_is_saved_once_then_replaced_and_deleted(
    backend: Backend, organizer: Person
) -> None:
    responses = await asyncio.gather(*(save(backend, organizer) for _ in range(4)))
    assert {response.status_code for response in responses} == {200}
    await save(backend, organizer, timeZone="Europe/Rome")
    assert await saved(backend, organizer) == [
        {"venueId": VENUE_ID, "location": LOCATION, "timeZone": "Europe/Rome"}
    ]
    await backend.events("DELETE", f"/venues/{VENUE_ID}", headers=organizer.auth)
    assert await saved(backend, organizer) == []


async def test_venue_cannot_be_read_or_changed_by_another_organization(
    backend: Backend, organizer: Person
) -> None:
    stranger = await backend.register("organization")
    await save(backend, organizer)
    assert await saved(backend, stranger) == []
    await save(backend, stranger, timeZone="Asia/Tokyo")
    await backend.events("DELETE", f"/venues/{VENUE_ID}", headers=stranger.auth)
    assert await saved(backend, organizer) == [{"venueId": VENUE_ID, "location": LOCATION}]


async def test_members_cannot_use_venue_routes(backend: Backend) -> None:
    member = await backend.register()
    assert (await save(backend, member)).status_code == 403
    for path in ("/venues", "/cities", "/addresses"):
        assert (await backend.events("GET", path, headers=member.auth)).status_code == 403


async def test_concurrent_saves_cannot_exceed_limit(
    backend: Backend, organizer: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(storage, "MAX_VENUES", 3)
    await save(backend, organizer)
    responses = await asyncio.gather(
        *(save(backend, organizer, str(uuid.uuid4())) for _ in range(4))
    )
    assert sorted(response.status_code for response in responses) == [200, 200, 409, 409]
    assert (await save(backend, organizer)).status_code == 200


async def test_invalid_venue_error_names_field(backend: Backend, organizer: Person) -> None:
    invalid: dict[str, Any] = {"venue_id": "1", "location": {"city": "Rimini"}, "timeZone": "Mars"}
    for field, value in invalid.items():
        response = await save(backend, organizer, **{field: value})
        assert response.status_code == 400
        assert f"{field}: " in response.text


async def test_venues_are_exported_and_erased(backend: Backend, organizer: Person) -> None:
    async def export() -> str:
        path = f"/internal/people/{organizer.id}"
        return (
            (await backend.events("GET", path, headers=await backend.service()))
            .raise_for_status()
            .text
        )

    async def is_erased() -> bool:
        return "Sala Ponente" not in await export()

    await save(backend, organizer)
    assert "Sala Ponente" in await export()
    await backend.publish(organizer.id, UserDeleted(id=organizer.id), version=2)
    await eventually(is_erased)


async def test_city_has_one_name_in_every_language(backend: Backend, organizer: Person) -> None:
    spellings = {
        ("Rimini", "Europe/Rome"): ["rimini", "Rimin"],
        ("Milan", "Europe/Rome"): ["Milan", " Milano ", "Mailand"],
        ("Munich", "Europe/Berlin"): ["Munich", "München", "muenchen"],
        ("Rome", "Europe/Rome"): ["Roma"],
        ("Venice", "Europe/Rome"): ["Venice", "Venezia"],
    }
    for expected, prefixes in spellings.items():
        for prefix in prefixes:
            response = await backend.events(
                "GET", "/cities", params={"prefix": prefix}, headers=organizer.auth
            )
            city = response.json()["items"][0]
            assert (city["name"], city["timeZone"]) == expected


async def test_address_search_without_geocoder_is_disabled(
    backend: Backend, organizer: Person
) -> None:
    response = await backend.events("GET", "/addresses", headers=organizer.auth)
    assert response.json()["status"] == "disabled"
