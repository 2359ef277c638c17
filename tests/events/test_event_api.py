import asyncio
import json
import uuid
from typing import Any

import pytest

from client import Person, eventually, local_date, picture, same_picture
from in_process.backend import Backend
from services.contracts.messages import HIDDEN_EVENT_ID


@pytest.fixture(scope="module")
async def organizer(backend: Backend) -> Person:
    return await backend.register("organization")


async def read(backend: Backend, event_id: str, person: Person | None = None) -> Any:
    headers = person.auth if person else {}
    response = await backend.events("GET", f"/{event_id}", headers=headers)
    return response.json() if response.status_code == 200 else response.status_code


async def test_created_event_is_returned_with_its_poster(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer, title="  Gran Notte  ")
    event = await read(backend, event_id)
    assert event["status"] == "PUBLISHED"
    assert event["title"] == "Gran Notte"
    assert event["isFree"] is True
    assert event["collaboratorIds"] == []
    assert event["tags"] == ["Party", "Club"]
    assert event["location"] == {
        "name": "Teatro Brina",
        "city": "Cesena",
        "lat": 44.14,
        "lon": 12.24,
    }
    assert event["poster"].endswith(f"/events/{event_id}/poster.jpg")
    assert len(event["instant"]) in {20, 24}
    assert same_picture(
        (await backend.media("GET", f"/events/{event_id}/poster.jpg")).content, picture()
    )


@pytest.mark.parametrize(
    ("fields", "word"),
    [
        ({"title": "ab"}, "title"),
        ({"title": None}, "title"),
        ({"title": "\u200b\u200b\u200b"}, "title"),
        ({"description": "\u3164"}, "description"),
        ({"location": {"city": "\u2800"}}, "location.city"),
        ({"location": {"city": "Roma", "link": "https://u:p@x.org"}}, "location.link"),
        ({"date": None}, "date"),
        ({"date": "2020-01-01T20:00:00"}, "date"),
        ({"date": "2030-01-01T20:00:00Z"}, "date"),
        ({"location": None}, "location"),
        ({"location": {"road": "x"}}, "location"),
        ({"status": "CANCELLED"}, "status"),
        ({"collaboratorIds": ["nobody"]}, "collaboratorIds"),
        ({"description": "x" * 5001}, "description"),
        ({"tags": "Party"}, "tags"),
    ],
)
async def test_invalid_event_returns_400_with_field(
    backend: Backend, organizer: Person, fields: dict[str, Any], word: str
) -> None:
    poster = picture()
    response = await backend.post_event(organizer, poster=poster, **fields)
    assert response.status_code == 400, response.text
    assert word in response.json()["error"]


@pytest.mark.parametrize("status", ["DRAFT", "PUBLISHED"])
async def test_concurrent_requests_with_same_idempotency_key_create_one_event(
    backend: Backend, status: str
) -> None:
    club = await backend.register("organization")
    date = local_date(days=3)
    posts = [backend.post_event(club, key="k", status=status, date=date) for _ in range(6)]
    responses = await asyncio.gather(*posts)
    assert {item.status_code for item in responses} == {201}
    (event_id,) = {item.json()["eventId"] for item in responses}
    query = {"organizationId": club.id, "status": status}
    result = await backend.events("GET", "/search", params=query, headers=club.auth)
    assert [item["eventId"] for item in result.json()["items"]] == [event_id]
    other = await backend.post_event(club, key="k", title="Un'altra Notte")
    assert other.status_code == 422
    assert "Idempotency-Key" in other.json()["error"]


async def test_only_organization_can_create_event_and_only_for_itself(
    backend: Backend, organizer: Person
) -> None:
    member = await backend.register()
    rejected = await backend.post_event(member)
    assert rejected.status_code == 400
    assert "organizations" in rejected.json()["error"]
    foreign = await backend.post_event(organizer, creatorId=member.id)
    assert (foreign.status_code, foreign.json()["error"]) == (403, "Forbidden")
    anonymous = await backend.events("POST", "/", files={"event": (None, "{}")})
    assert (anonymous.status_code, anonymous.json()["error"]) == (401, "Unauthorized")


@pytest.mark.parametrize("text", ["{", "[]", '{"status":1}', "\x00", "[" * 5000])
async def test_malformed_event_form_returns_400(
    backend: Backend, organizer: Person, text: str
) -> None:
    files = {"event": (None, text), "poster": ("p.jpg", picture())}
    response = await backend.events("POST", "/", files=files, headers=organizer.auth)
    assert response.status_code == 400
    assert (await backend.events("POST", "/", json={}, headers=organizer.auth)).status_code == 400


async def test_invalid_poster_creates_no_event(backend: Backend, organizer: Person) -> None:
    title = uuid.uuid4().hex
    response = await backend.post_event(organizer, poster=b"<script>", title=title)
    assert response.status_code == 400
    expected = "poster: expected an AVIF, GIF, JPEG, PNG or WEBP picture"
    assert response.json()["error"] == expected
    query = {"organizationId": organizer.id, "title": title}
    result = await backend.events("GET", "/search", params=query, headers=organizer.auth)
    assert result.json()["items"] == []


async def test_draft_is_private_on_every_route(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(
        organizer, status="DRAFT", title=None, date=None, location=None
    )
    stranger = await backend.register("organization")
    assert (await read(backend, event_id, organizer))["status"] == "DRAFT"
    assert await read(backend, event_id) == 404
    assert await read(backend, event_id, stranger) == 404
    for status in ("DRAFT", "PUBLISHED,draft", "draft,PUBLISHED"):
        query = {"status": status, "organizationId": organizer.id}
        assert (await backend.events("GET", "/search", params=query)).status_code == 401
        as_stranger = await backend.events("GET", "/search", params=query, headers=stranger.auth)
        assert as_stranger.status_code == 403
        own = await backend.events("GET", "/search", params=query, headers=organizer.auth)
        assert event_id in {item["eventId"] for item in own.json()["items"]}
    assert (
        await backend.events("GET", "/search", params={"status": "DRAFT"}, headers=organizer.auth)
    ).status_code == 403
    for query in ({"organizationId": organizer.id}, {"other": "recently_added", "limit": "20"}):
        seen = (await backend.events("GET", "/search", params=query)).json()["items"]
        assert event_id not in {item["eventId"] for item in seen}


async def test_collaborator_can_edit_but_not_delete_event(
    backend: Backend, organizer: Person
) -> None:
    friend = await backend.register("organization")
    fields: dict[str, Any] = {"title": "Insieme", "date": local_date(days=3)}

    async def created() -> Any:
        response = await backend.post_event(organizer, collaboratorIds=[friend.id], **fields)
        return response.json().get("eventId") if response.status_code == 201 else None

    event_id = await eventually(created)
    await backend.accept_invitation(friend, event_id)
    body = {**fields, "status": "PUBLISHED", "title": "Nuovo titolo"}
    updated = await backend.events("PUT", f"/{event_id}", json=body, headers=friend.auth)
    assert updated.status_code == 200, updated.text
    assert "message" in updated.json()
    assert (await read(backend, event_id))["title"] == "Nuovo titolo"
    deletion = await backend.events("DELETE", f"/{event_id}", headers=friend.auth)
    assert deletion.status_code == 403
    stranger = await backend.register("organization")
    rejected = await backend.events("PUT", f"/{event_id}", json=body, headers=stranger.auth)
    assert rejected.status_code == 403
    assert (
        await backend.events("PUT", "/nothing", json=body, headers=friend.auth)
    ).status_code == 403


async def test_first_delete_cancels_event_and_second_removes_it(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer)
    path = f"/{event_id}"
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 200
    assert (await read(backend, event_id))["status"] == "CANCELLED"
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 200
    assert await read(backend, event_id) == 404
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 403

    async def poster_gone() -> bool:
        result = await backend.media("GET", f"/events/{event_id}/poster.jpg")
        return not same_picture(result.content, picture())

    await eventually(poster_gone)


async def test_delete_with_stale_if_status_leaves_event_unchanged(
    backend: Backend, organizer: Person
) -> None:
    """A stale "delete draft" must not cancel an event, and a retried cancel must not delete it."""
    event_id = await backend.create_event(organizer)
    for if_status, status, final_status in (
        ("draft?", 400, "PUBLISHED"),
        ("DRAFT", 409, "PUBLISHED"),
        ("PUBLISHED", 200, "CANCELLED"),
        ("PUBLISHED", 200, "CANCELLED"),
    ):
        options = {"params": {"ifStatus": if_status}, "headers": organizer.auth}
        assert (await backend.events("DELETE", f"/{event_id}", **options)).status_code == status
        assert (await read(backend, event_id))["status"] == final_status


async def test_organizer_can_replace_and_delete_poster(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer)
    path = f"/{event_id}/poster"
    new = picture("PNG", (30, 40))
    updated = await backend.events(
        "POST", path, files={"poster": ("p.jpg", new)}, headers=organizer.auth
    )
    assert updated.status_code == 200
    seen = await backend.media("GET", f"/events/{event_id}/poster.jpg")
    assert (seen.content, seen.headers["content-type"]) == (new, "image/png")
    assert (
        await backend.events("POST", path, files={"x": ("p", b"1")}, headers=organizer.auth)
    ).status_code == 400
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 200
    assert (await read(backend, event_id))["poster"].endswith("/events/default.jpg")
    stranger = await backend.register("organization")
    assert (await backend.events("DELETE", path, headers=stranger.auth)).status_code == 403
    assert (
        await backend.events(
            "POST", "/none/poster", files={"poster": ("p", new)}, headers=organizer.auth
        )
    ).status_code == 404
    assert (await backend.events("DELETE", path)).status_code == 401


async def test_past_event_is_completed_and_cannot_be_edited(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer, date=local_date(seconds=3))

    async def completed() -> bool:
        return bool((await read(backend, event_id))["status"] == "COMPLETED")

    await eventually(completed)
    body = {"status": "COMPLETED", "title": "Altro titolo", "date": local_date(days=3)}
    rejected = await backend.events("PUT", f"/{event_id}", json=body, headers=organizer.auth)
    assert rejected.status_code == 400
    query = {"organizationId": organizer.id, "limit": "20"}
    published = await backend.events("GET", "/search", params={**query, "status": "PUBLISHED"})
    assert event_id not in {item["eventId"] for item in published.json()["items"]}
    past = await backend.events("GET", "/search", params={**query, "status": "COMPLETED"})
    assert event_id in {item["eventId"] for item in past.json()["items"]}


async def test_concurrent_event_updates_all_succeed(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer)
    bodies = [
        {"status": "PUBLISHED", "title": f"Titolo {n}", "date": local_date(days=3)}
        for n in range(8)
    ]
    responses = await asyncio.gather(
        *(
            backend.events("PUT", f"/{event_id}", json=body, headers=organizer.auth)
            for body in bodies
        )
    )
    assert {item.status_code for item in responses} == {200}


async def test_oversized_poster_returns_413(backend: Backend, organizer: Person) -> None:
    files = {
        "event": (None, json.dumps({"status": "DRAFT", "creatorId": organizer.id})),
        "poster": ("p.jpg", b"x" * 7_000_000),
    }
    response = await backend.events("POST", "/", files=files, headers=organizer.auth)
    assert response.status_code == 413


async def test_hidden_event_id_of_reviews_returns_placeholder(backend: Backend) -> None:
    event = await read(backend, HIDDEN_EVENT_ID)
    assert (event["title"], event["status"]) == ("Private event", "COMPLETED")
    assert {"date", "location", "poster"} <= event.keys()
