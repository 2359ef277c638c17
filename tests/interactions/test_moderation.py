"""Hidden users, events and reviews in the interactions API."""

import json
from dataclasses import dataclass
from datetime import timedelta
from typing import Any
from unittest.mock import patch

import pytest

from client import Person
from in_process.backend import Backend
from interactions.seeding import seed_event
from services.contracts.messages import UserDeleted
from services.interactions.domain import HiddenContent
from services.kit.runtime.clock import utc_now


@dataclass
class ReviewedEvent:
    """A past event of a club and a band, which Anna (5 stars) and Bruno (1 star) reviewed."""

    backend: Backend
    id: str
    club: Person
    band: Person
    anna: Person
    bruno: Person

    async def send(self, caller: Person, method: str, path: str, **body: object) -> int:
        response = await self.backend.interactions(method, path, json=body, headers=caller.auth)
        return response.status_code

    async def review(self, author: Person, rating: int) -> int:
        path = f"/events/{self.id}/reviews"
        return await self.send(author, "POST", path, userId=author.id, rating=rating, title="Notte")

    async def read(self, viewer: Person | None = None) -> dict[str, Any]:
        """Return the body of each public response by name, omitting those with status 404."""
        bruno = f"/users/{self.bruno.id}"
        paths = {
            "likers": f"/events/{self.id}/likes",
            "participants": f"/events/{self.id}/participants",
            "event reviews": f"/events/{self.id}/reviews",
            "band reviews": f"/organizations/{self.band.id}/reviews",
            "statistics": f"/organizations/{self.club.id}/reviews/statistics",
            "followers": f"/users/{self.club.id}/followers",
            "following": f"{bruno}/following",
            "follow": f"{bruno}/following/{self.club.id}",
            "likes": f"{bruno}/likes",
            "like": f"{bruno}/likes/{self.id}",
            "reviews": f"{bruno}/reviews",
            "search": f"{bruno}/reviews?search={self.band.username}",
            "review": f"{bruno}/reviews/{self.id}",
            "participations": f"{bruno}/participations",
            "with band": f"{bruno}/participations?organizationId={self.band.id}",
            "participation": f"{bruno}/participations/{self.id}",
        }
        headers = viewer.auth if viewer else {}
        bodies = {}
        for name, path in paths.items():
            response = await self.backend.interactions("GET", path, headers=headers)
            if response.status_code != 404:
                bodies[name] = body = response.raise_for_status().json()
                assert body.get("totalItems", 0) == len(body.get("items", [])), name
        return bodies


@pytest.fixture
async def event(backend: Backend) -> ReviewedEvent:
    club = await backend.register("organization")
    band = await backend.register("organization")
    anna = await backend.register()
    bruno = await backend.register()
    event_id = await seed_event(backend, club, [anna, bruno], collaborators=[band])
    event = ReviewedEvent(backend, event_id, club, band, anna, bruno)
    for guest, rating in ((anna, 5), (bruno, 1)):
        await backend.follow(guest, club)
        assert await event.send(guest, "POST", f"/events/{event_id}/likes") == 201
        assert await event.review(guest, rating) == 201
    path = f"/events/{event_id}/reviews/{bruno.id}/reply"
    assert await event.send(band, "PUT", path, text="Grazie") == 200
    return event


async def test_hidden_event_leaves_no_trace_until_reversed(
    backend: Backend, event: ReviewedEvent
) -> None:
    before = await event.read()
    for target in (("event", event.id), ("profile", event.club.id)):
        await backend.restrict(*target, "hide")
        for viewer in (None, event.bruno):
            bodies = await event.read(viewer)
            assert event.id not in json.dumps(bodies)
            assert target[1] not in json.dumps(bodies)
            assert bodies.keys().isdisjoint(
                {"likers", "participants", "event reviews", "participation"}
            )
            assert bodies["like"] == {"hasLiked": False}
        assert await event.read(event.club) == before
        for action in ("likes", "views"):
            assert await event.send(event.band, "POST", f"/events/{event.id}/{action}") == 404
        assert await event.review(event.anna, 3) == 404
        await backend.restrict(*target)
    assert await event.read() == before


async def test_own_likes_are_filtered_without_loading_visible_events(
    backend: Backend, event: ReviewedEvent
) -> None:
    await backend.restrict("profile", event.anna.id, "hide")
    path = f"/users/{event.bruno.id}/likes"
    with patch.object(HiddenContent, "hides_event") as hides_event:
        response = await backend.interactions("GET", path, headers=event.bruno.auth)
    assert event.id in response.text
    hides_event.assert_not_called()


async def test_suspended_guest_and_cohost_leave_no_trace(
    backend: Backend, event: ReviewedEvent
) -> None:
    await backend.restrict("profile", event.band.id, "suspend")
    bodies = await event.read()
    assert event.band.id not in json.dumps(bodies)
    assert "band reviews" not in bodies
    assert bodies["search"]["items"] == bodies["with band"]["items"] == []

    bruno = event.bruno
    await backend.follow(event.anna, bruno)
    await backend.restrict("profile", bruno.id, "suspend")
    bodies = await event.read(event.anna)
    assert bruno.id not in json.dumps(bodies)
    assert bodies.pop("like") == {"hasLiked": False}
    assert bodies.pop("statistics")["averageRating"] == 5
    assert bodies.keys() == {"likers", "participants", "event reviews", "followers"}
    path = f"/users/{event.club.id}/following"
    assert await event.send(event.club, "POST", path, followedId=bruno.id) == 404

    assert await event.review(bruno, 1) == 403
    for method in ("PUT", "DELETE"):
        assert await event.send(bruno, method, f"/users/{bruno.id}/blocks/{event.band.id}") == 200
    path = f"/users/{bruno.id}/privacy"
    assert await event.send(bruno, "PUT", path, hidesLikes=True, hidesAttendance=True) == 200
    assert '"hidden"' not in json.dumps(await event.read())


async def test_hidden_review_stays_hidden_when_edited_or_reposted(
    backend: Backend, event: ReviewedEvent
) -> None:
    target_id = f"{event.id}:{event.bruno.id}"
    await backend.restrict("review", target_id, "hide")
    service = await backend.service()
    snapshot = await backend.interactions(
        "GET", f"/internal/snapshots/{target_id}", headers=service
    )
    assert snapshot.json()["ownerId"] == event.bruno.id
    assert snapshot.json()["text"] == "1/5\n\nOrganizer's reply:\n> Grazie"

    path = f"/events/{event.id}/reviews/{event.bruno.id}"
    assert await event.send(event.club, "PUT", f"{path}/reply", text="Ciao") == 404
    assert await event.send(event.bruno, "DELETE", path) == 200
    assert await event.review(event.bruno, 2) == 201
    assert await event.send(event.bruno, "PUT", path, rating=3) == 200
    bodies = await event.read()
    assert target_id not in json.dumps(bodies)
    assert bodies["statistics"]["averageRating"] == 5
    assert bodies["participation"] == {"hasParticipated": True, "hasReviewed": False}
    own = await event.read(event.bruno)
    assert own["reviews"]["items"] == [own["review"]]

    today = utc_now().date()
    path = f"/organizations/{event.club.id}/insights?from={today - timedelta(days=1)}&to={today}"
    insights = (await backend.interactions("GET", path, headers=event.club.auth)).json()
    assert sum(day["totalReviews"] for day in insights["days"]) == 1
    assert insights["events"]["items"][0]["averageRating"] == 5
    await backend.restrict("review", target_id)
    assert (await event.read())["statistics"]["averageRating"] == 4


async def test_events_stay_hidden_when_suspended_creator_is_deleted(
    backend: Backend, event: ReviewedEvent
) -> None:
    await backend.restrict("profile", event.club.id, "suspend")
    await backend.publish(event.club.id, UserDeleted(id=event.club.id))
    await backend.enforce_restrictions()
    assert event.id not in json.dumps(await event.read())
    events = backend.databases["interactions"]["events"]
    assert await events.count_documents({"creatorId": event.club.id}) == 0
