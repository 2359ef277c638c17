"""Tests of line-ups, slugs, the data on event cards and the city feed, through the HTTP API."""

import uuid
from typing import Any

from client import Person, eventually, local_date
from in_process.backend import Backend

DETAILS: dict[str, Any] = {
    "lineup": [{"name": "Mara Volt", "startTime": "23:30", "endTime": "01:00", "stage": "Roof"}],
    "minimumAge": 21,
    "lastEntry": "02:00",
    "dressCode": "No sportswear",
    "accessibility": "Step-free entrance",
    "unlisted": True,
}


async def read(backend: Backend, id_or_slug: str) -> Any:
    return (await backend.events("GET", f"/{id_or_slug}")).raise_for_status().json()


async def update(backend: Backend, editor: Person, event_id: str, **fields: Any) -> int:
    """Update a published event without moving it, and return the HTTP status."""
    body = {"status": "PUBLISHED", "date": (await read(backend, event_id))["date"], **fields}
    return (await backend.events("PUT", f"/{event_id}", json=body, headers=editor.auth)).status_code


async def search(backend: Backend, **params: str) -> list[str]:
    response = await backend.events("GET", "/search", params=params)
    return [event["eventId"] for event in response.json()["items"]]


async def wait_for(backend: Backend, event_id: str, **expected: object) -> None:
    """Wait until the cacheable, anonymous response has the expected fields. None means absent."""

    async def matches() -> bool:
        event = await read(backend, event_id)
        return {name: event.get(name) for name in expected} == expected

    await eventually(matches)


async def rename(backend: Backend, organizer: Person, name: str) -> None:
    body = {"accountDTO": {"darkMode": True, "language": "en"}, "profileDTO": {"name": name}}
    response = await backend.users("PUT", f"/{organizer.id}", json=body, headers=organizer.auth)
    response.raise_for_status()
    await backend.drain()


async def test_details_survive_update_that_omits_them_until_cleared(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer, **DETAILS)
    assert await update(backend, organizer, event_id, title="Renamed") == 200
    await wait_for(backend, event_id, title="Renamed", **DETAILS)
    assert await update(backend, organizer, event_id, clear=list(DETAILS)) == 200
    await wait_for(backend, event_id, **dict.fromkeys(DETAILS))


async def test_earlier_slug_resolves_after_title_change_and_unlisting(backend: Backend) -> None:
    organizer = await backend.register("organization")
    ids = [await backend.create_event(organizer, title="Notte Rosa") for _ in range(2)]
    slugs = [(await read(backend, event_id))["slug"] for event_id in ids]
    assert [(await read(backend, slug))["eventId"] for slug in slugs] == ids
    await update(backend, organizer, ids[0], title="Notte Blu", unlisted=True)
    assert (await read(backend, slugs[0]))["slug"] == f"notte-blu-{slugs[0][-8:]}"


async def test_short_link_survives_title_change(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer, title="Notte Rosa on the Beach of Rimini")
    event = await read(backend, event_id)
    assert event["shortPath"] == f"/e/notte-rosa-on-the-{event['slug'][-8:]}"
    await update(backend, organizer, event_id, title="Notte Blu")
    assert (await read(backend, event["shortPath"].removeprefix("/e/")))["eventId"] == event_id


async def test_draft_has_no_short_link(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer, status="DRAFT")
    response = await backend.events("GET", f"/{event_id}", headers=organizer.auth)
    assert "shortPath" not in response.raise_for_status().json()


async def test_organizer_name_follows_rename_and_erasure(backend: Backend) -> None:
    organizer = await backend.register("organization")
    name, artist = (uuid.uuid4().hex for _ in range(2))
    event_id = await backend.create_event(organizer, lineup=[{"name": artist}], tags=["R&B"])
    assert (await read(backend, event_id))["organizer"]["name"] == organizer.username
    await rename(backend, organizer, name)
    await wait_for(backend, event_id, organizer={"userId": organizer.id, "name": name})
    assert await search(backend, query=f"{name} {artist} r&b") == [event_id]
    assert await search(backend, title=name) == []

    await update(backend, organizer, event_id, title="Indexed again")
    await backend.delete_account(organizer)
    await wait_for(backend, event_id, organizer=None)
    for collection in ("events", "search_words"):
        assert name not in repr(await backend.databases["events"][collection].find().to_list())

    namesake = await backend.register("organization")
    await rename(backend, namesake, name)
    new_id = await backend.create_event(namesake)
    assert await search(backend, query=name) == [new_id]


async def test_price_and_sold_out_follow_ticket_sales(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer)
    type_id = await backend.sell(organizer, event_id, price=12.5, currency="EUR", quantity=1)
    await wait_for(backend, event_id, priceFrom={"amount": 12.5, "currency": "EUR"}, soldOut=None)
    await backend.buy(await backend.register(), type_id)
    await backend.dependency("ticketing", "types").reprice_next()
    await wait_for(backend, event_id, priceFrom=None, soldOut=True)
    await backend.sell(
        organizer, event_id, type="Late", price=20, saleStart=f"{local_date(days=2)}Z"
    )
    upcoming = {"amount": 20, "currency": "EUR", "upcoming": True}
    await wait_for(backend, event_id, priceFrom=upcoming, soldOut=None)


async def test_free_ticket_beside_paid_one_is_marked_as_varying(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer)
    await backend.sell(organizer, event_id, type="Before midnight", price=0, currency="EUR")
    free = {"amount": 0, "currency": "EUR"}
    await wait_for(backend, event_id, priceFrom=free)
    type_id = await backend.sell(organizer, event_id, price=12.5, currency="EUR", quantity=1)
    await wait_for(backend, event_id, priceFrom={**free, "varies": True})
    await backend.buy(await backend.register(), type_id)
    await backend.dependency("ticketing", "types").reprice_next()
    await wait_for(backend, event_id, priceFrom=free)


async def test_feed_with_city_has_only_events_of_that_city(backend: Backend) -> None:
    organizer = await backend.register("organization")
    member = await backend.register()
    cities = [f"Forlì {uuid.uuid4().hex}" for _ in range(2)]
    ids = [
        await backend.create_event(organizer, location={"city": city, "lat": 44.2, "lon": 12.0})
        for city in cities
    ]
    await backend.drain()
    for city, event_id in zip(cities, ids, strict=True):
        params = {"city": city.replace("Forlì", "FORLI"), "near": "44.2,12"}
        feed = await backend.events("GET", "/feed", params=params, headers=member.auth)
        assert [event["eventId"] for event in feed.json()["items"]] == [event_id]
