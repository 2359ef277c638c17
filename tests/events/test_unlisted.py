"""Tests that no service reveals an unlisted event to users who do not have its link (ADR 53)."""

import uuid
from dataclasses import dataclass

import pytest

from client import Person, eventually
from events.test_listing import read, update
from in_process.backend import Backend
from services.contracts.messages import EventCompleted

PRICE = 731


@dataclass
class Party:
    """An unlisted event that `holder` likes and attends. `follower` follows both other users."""

    backend: Backend
    id: str
    city: str
    organizer: Person
    holder: Person
    follower: Person

    @property
    def lists(self) -> set[str]:
        """The requests that show the event to the follower once it is listed."""
        return {
            "events /",
            f"events /search?organizationId={self.organizer.id}",
            f"events /search?organizationId={self.organizer.id}&status=PUBLISHED,COMPLETED",
            f"events /search?query={self.city}",
            f"events /search?cities={self.city}&other=popular",
            f"events /search?cities={self.city}&near=44,12",
            f"events /feed?city={self.city}",
            f"events /organizations/{self.organizer.id}/calendar",
            f"interactions /users/{self.holder.id}/likes",
            f"interactions /users/{self.holder.id}/participations",
            f"ticketing /events?minPrice={PRICE}&maxPrice={PRICE}",
            "notifications /v2/notifications",
        }

    async def get(self, user: Person, request: str) -> str:
        service, path = request.split()
        response = await getattr(self.backend, service)("GET", path, headers=user.auth)
        return str(response.raise_for_status().text)

    async def shown_to(self, user: Person, requests: set[str]) -> set[str]:
        """Return the requests whose response contains the event's ID, once services are idle."""
        await self.backend.drain()

        async def is_announced() -> bool:
            announcements = self.backend.databases["notifications"]["announcements"]
            return await announcements.find_one({"pending": True}) is None

        await eventually(is_announced)
        return {request for request in requests if self.id in await self.get(user, request)}


@pytest.fixture
async def party(backend: Backend) -> Party:
    organizer = await backend.register("organization")
    holder = await backend.register()
    follower = await backend.register()
    for followed in (organizer, holder):
        await backend.follow(follower, followed)
    privacy = {"hidesLikes": False, "hidesAttendance": False, "showsFutureAttendance": True}
    await backend.interactions(
        "PUT", f"/users/{holder.id}/privacy", json=privacy, headers=holder.auth
    )
    await backend.drain()
    city = uuid.uuid4().hex
    location = {"city": city, "lat": 44.0, "lon": 12.0}
    event_id = await backend.create_event(organizer, unlisted=True, location=location)
    await backend.drain()
    await backend.buy(holder, await backend.sell(organizer, event_id, price=PRICE))
    await backend.interactions("POST", f"/events/{event_id}/likes", headers=holder.auth)
    await backend.drain()
    return Party(backend, event_id, city, organizer, holder, follower)


async def test_event_appears_in_public_lists_only_while_listed(
    backend: Backend, party: Party
) -> None:
    event = await read(backend, party.id)
    assert "slug" not in event
    assert event["shortPath"] == f"/e/{party.id}"
    assert await party.shown_to(party.follower, party.lists) == set()
    assert await backend.databases["events"]["search_words"].find_one({"_id": party.city}) is None
    await update(backend, party.organizer, party.id, unlisted=False)
    # A stored feed gains new events only when it is rebuilt, after a minute.
    await backend.databases["events"]["feeds"].delete_many({"userId": party.follower.id})
    assert await party.shown_to(party.follower, party.lists) == party.lists
    await update(backend, party.organizer, party.id, unlisted=True)
    assert await party.shown_to(party.follower, party.lists) == set()
    rival = await backend.register("organization")
    assert await party.shown_to(rival, party.lists) == set()

    query = {"organizationId": party.organizer.id, "facets": "tags", "tags": "Karaoke"}
    result = (await backend.events("GET", "/search", params=query)).json()
    assert (result["facets"], result.get("didYouMean")) == ({"tags": []}, None)


async def test_unlisted_event_is_listed_for_its_organizer_and_ticket_holder(party: Party) -> None:
    own = f"events /search?organizationId={party.organizer.id}"
    searches = {own, f"{own}&status=PUBLISHED&query={party.city}"}
    assert await party.shown_to(party.organizer, searches) == searches
    lists = {
        f"interactions /users/{party.holder.id}/likes",
        f"interactions /users/{party.holder.id}/participations",
        f"ticketing /users/{party.holder.id}/events",
    }
    assert await party.shown_to(party.holder, lists) == lists


async def test_review_of_unlisted_event_is_public_without_the_event_id(
    backend: Backend, party: Party
) -> None:
    await backend.publish(party.id, EventCompleted(event_id=party.id), version=9)
    review = {"userId": party.holder.id, "rating": 1, "title": "Overcrowded"}
    path = f"/events/{party.id}/reviews"
    await backend.interactions("POST", path, json=review, headers=party.holder.auth)
    by_author = f"interactions /users/{party.holder.id}/reviews"
    by_organizer = f"interactions /organizations/{party.organizer.id}/reviews"
    by_title = f"{by_author}?search=Mezzanotte"
    lists = {by_author, by_organizer, by_title}
    assert await party.shown_to(party.follower, lists | party.lists) == set()
    assert "Overcrowded" in await party.get(party.follower, by_organizer)
    assert "Overcrowded" not in await party.get(party.follower, by_title)
    for user in (party.holder, party.organizer):
        assert await party.shown_to(user, lists) == lists


async def test_collaborator_can_edit_lineup_but_not_visibility(backend: Backend) -> None:
    creator = await backend.register("organization")
    collaborator = await backend.register("organization")
    event_id = await backend.create_event(creator, unlisted=True, collaboratorIds=[collaborator.id])
    await backend.accept_invitation(collaborator, event_id)
    assert await update(backend, collaborator, event_id, lineup=[{"name": "Volt"}]) == 200
    assert await update(backend, collaborator, event_id, unlisted=False) == 403
