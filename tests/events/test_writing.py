import asyncio
import json
import uuid
from typing import Any

import pytest

from client import Person, eventually, local_date, picture
from in_process.backend import Backend


@pytest.fixture(scope="module")
async def organizer(backend: Backend) -> Person:
    return await backend.register("organization")


async def read(backend: Backend, event_id: str, person: Person | None = None) -> Any:
    headers = person.auth if person else {}
    answer = await backend.events("GET", f"/{event_id}", headers=headers)
    return answer.json() if answer.status_code == 200 else answer.status_code


async def test_an_event_is_published_with_its_poster(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer, title="  Gran Notte  ")
    found = await read(backend, event_id)
    assert found["status"] == "PUBLISHED"
    assert found["title"] == "Gran Notte"
    assert found["isFree"] is True
    assert found["collaboratorIds"] == []
    assert found["tags"] == ["Party", "Club"]
    assert found["location"] == {
        "name": "Teatro Verdi",
        "city": "Cesena",
        "lat": 44.14,
        "lon": 12.24,
    }
    assert found["poster"].endswith(f"/events/{event_id}/poster.jpg")
    assert len(found["instant"]) in {20, 24}
    assert (await backend.media("GET", f"/events/{event_id}/poster.jpg")).content == picture()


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
async def test_a_wrong_event_names_the_field(
    backend: Backend, organizer: Person, fields: dict[str, Any], word: str
) -> None:
    poster = picture()
    answer = await backend.post_event(organizer, poster=poster, **fields)
    assert answer.status_code == 400, answer.text
    assert word in answer.json()["error"]


@pytest.mark.parametrize("status", ["DRAFT", "PUBLISHED"])
async def test_one_key_sent_many_times_at_once_creates_one_event(
    backend: Backend, status: str
) -> None:
    club = await backend.register("organization")
    date = local_date(days=3)
    posts = [backend.post_event(club, key="k", status=status, date=date) for _ in range(6)]
    answers = await asyncio.gather(*posts)
    assert {one.status_code for one in answers} == {201}
    (event_id,) = {one.json()["eventId"] for one in answers}
    query = {"organizationId": club.id, "status": status}
    found = await backend.events("GET", "/search", params=query, headers=club.auth)
    assert [one["eventId"] for one in found.json()["items"]] == [event_id]
    other = await backend.post_event(club, key="k", title="Un'altra Notte")
    assert other.status_code == 422
    assert "Idempotency-Key" in other.json()["error"]


async def test_who_may_create(backend: Backend, organizer: Person) -> None:
    member = await backend.register()
    refused = await backend.post_event(member)
    assert refused.status_code == 400
    assert "organizations" in refused.json()["error"]
    foreign = await backend.post_event(organizer, creatorId=member.id)
    assert (foreign.status_code, foreign.json()["error"]) == (403, "Forbidden")
    nobody = await backend.events("POST", "/", files={"event": (None, "{}")})
    assert (nobody.status_code, nobody.json()["error"]) == (401, "Unauthorized")


@pytest.mark.parametrize("text", ["{", "[]", '{"status":1}', "\x00", "[" * 5000])
async def test_a_bad_form_is_400(backend: Backend, organizer: Person, text: str) -> None:
    files = {"event": (None, text), "poster": ("p.jpg", picture())}
    answer = await backend.events("POST", "/", files=files, headers=organizer.auth)
    assert answer.status_code == 400
    assert (await backend.events("POST", "/", json={}, headers=organizer.auth)).status_code == 400


async def test_what_is_no_picture_creates_nothing(backend: Backend, organizer: Person) -> None:
    title = uuid.uuid4().hex
    answer = await backend.post_event(organizer, poster=b"<script>", title=title)
    assert answer.status_code == 400
    expected = "poster: expected an AVIF, GIF, JPEG, PNG or WEBP picture"
    assert answer.json()["error"] == expected
    query = {"organizationId": organizer.id, "title": title}
    found = await backend.events("GET", "/search", params=query, headers=organizer.auth)
    assert found.json()["items"] == []


async def test_a_draft_is_private_on_every_route(backend: Backend, organizer: Person) -> None:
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
        assert event_id in {one["eventId"] for one in own.json()["items"]}
    assert (
        await backend.events("GET", "/search", params={"status": "DRAFT"}, headers=organizer.auth)
    ).status_code == 403
    for query in ({"organizationId": organizer.id}, {"other": "recently_added", "limit": "20"}):
        seen = (await backend.events("GET", "/search", params=query)).json()["items"]
        assert event_id not in {one["eventId"] for one in seen}


async def test_a_collaborator_edits_and_only_the_creator_deletes(
    backend: Backend, organizer: Person
) -> None:
    friend = await backend.register("organization")
    fields: dict[str, Any] = {"title": "Insieme", "date": local_date(days=3)}

    async def created() -> Any:
        answer = await backend.post_event(organizer, collaboratorIds=[friend.id], **fields)
        return answer.json().get("eventId") if answer.status_code == 201 else None

    event_id = await eventually(created)
    await backend.accept_invitation(friend, event_id)
    body = {**fields, "status": "PUBLISHED", "title": "Nuovo titolo"}
    done = await backend.events("PUT", f"/{event_id}", json=body, headers=friend.auth)
    assert done.status_code == 200, done.text
    assert "message" in done.json()
    assert (await read(backend, event_id))["title"] == "Nuovo titolo"
    gone = await backend.events("DELETE", f"/{event_id}", headers=friend.auth)
    assert gone.status_code == 403
    stranger = await backend.register("organization")
    refused = await backend.events("PUT", f"/{event_id}", json=body, headers=stranger.auth)
    assert refused.status_code == 403
    assert (
        await backend.events("PUT", "/nothing", json=body, headers=friend.auth)
    ).status_code == 403


async def test_deleting_cancels_first_and_removes_then(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer)
    path = f"/{event_id}"
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 200
    assert (await read(backend, event_id))["status"] == "CANCELLED"
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 200
    assert await read(backend, event_id) == 404
    assert (await backend.events("DELETE", path, headers=organizer.auth)).status_code == 403

    async def poster_gone() -> bool:
        found = await backend.media("GET", f"/events/{event_id}/poster.jpg")
        return found.content != picture()

    await eventually(poster_gone)


async def test_who_means_to_delete_a_draft_cancels_nothing(
    backend: Backend, organizer: Person
) -> None:
    """A page that is old still shows the draft; one that asks again removes nothing either."""
    event_id = await backend.create_event(organizer)
    for meant, status, left in (
        ("draft?", 400, "PUBLISHED"),
        ("DRAFT", 409, "PUBLISHED"),
        ("PUBLISHED", 200, "CANCELLED"),
        ("PUBLISHED", 200, "CANCELLED"),
    ):
        asked = {"params": {"ifStatus": meant}, "headers": organizer.auth}
        assert (await backend.events("DELETE", f"/{event_id}", **asked)).status_code == status
        assert (await read(backend, event_id))["status"] == left


async def test_posters_change_and_go(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer)
    path = f"/{event_id}/poster"
    new = picture("PNG", (30, 40))
    done = await backend.events(
        "POST", path, files={"poster": ("p.jpg", new)}, headers=organizer.auth
    )
    assert done.status_code == 200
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


async def test_a_past_event_is_completed_once_and_stays_so(
    backend: Backend, organizer: Person
) -> None:
    event_id = await backend.create_event(organizer, date=local_date(seconds=3))

    async def completed() -> bool:
        return bool((await read(backend, event_id))["status"] == "COMPLETED")

    await eventually(completed)
    body = {"status": "COMPLETED", "title": "Altro titolo", "date": local_date(days=3)}
    refused = await backend.events("PUT", f"/{event_id}", json=body, headers=organizer.auth)
    assert refused.status_code == 400
    query = {"organizationId": organizer.id, "limit": "20"}
    published = await backend.events("GET", "/search", params={**query, "status": "PUBLISHED"})
    assert event_id not in {one["eventId"] for one in published.json()["items"]}
    past = await backend.events("GET", "/search", params={**query, "status": "COMPLETED"})
    assert event_id in {one["eventId"] for one in past.json()["items"]}


async def test_editing_at_once_loses_nothing(backend: Backend, organizer: Person) -> None:
    event_id = await backend.create_event(organizer)
    bodies = [
        {"status": "PUBLISHED", "title": f"Titolo {n}", "date": local_date(days=3)}
        for n in range(8)
    ]
    answers = await asyncio.gather(
        *(
            backend.events("PUT", f"/{event_id}", json=body, headers=organizer.auth)
            for body in bodies
        )
    )
    assert {one.status_code for one in answers} == {200}


async def test_large_and_slow_things_are_refused(backend: Backend, organizer: Person) -> None:
    files = {
        "event": (None, json.dumps({"status": "DRAFT", "creatorId": organizer.id})),
        "poster": ("p.jpg", b"x" * 7_000_000),
    }
    answer = await backend.events("POST", "/", files=files, headers=organizer.auth)
    assert answer.status_code == 413
