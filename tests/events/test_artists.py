"""Artist pages, links from line-ups, follows, announcements and merges, through the HTTP API."""

import asyncio
import secrets
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import httpx
import pytest

from client import Person, eventually, local_date
from in_process.backend import Backend
from moderation.steps import Administrator, body_of, error_of, report
from services.contracts.errors import UnavailableError
from services.contracts.messages import UserDeleted
from services.events.application import artist_announcements
from services.events.domain import artists as domain
from services.events.domain.lineup import Act, with_kept_links
from services.events.gateways.ticketing import HttpVerifications
from services.events.storage import artists as storage
from services.kit.chunked_job import ChunkedJob
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from ticketing.live_sale import wait_for


class Site:
    """The backend with a verified club and an administrator."""

    def __init__(self, backend: Backend, club: Person, admin: Person) -> None:
        self.backend = backend
        self.club = club
        self.admin = admin
        self.database = backend.databases["events"]

    async def call(self, route: str, user: Person | None = None, **body: Any) -> httpx.Response:
        method, path = route.split(" ", 1)
        headers = user.auth if user else {}
        return await self.backend.events(method, path, headers=headers, json=body or None)

    async def get(self, path: str, user: Person | None = None) -> Any:
        return body_of(await self.call(f"GET {path}", user))

    async def artist(self, name: str = "", creator: Person | None = None, **fields: str) -> str:
        response = await self.call(
            "POST /artists", creator or self.club, name=name or unique_word(), **fields
        )
        return str(body_of(response)["artistId"])

    async def event(self, *artist_ids: str, by: Person | None = None, **fields: Any) -> str:
        return await self.backend.create_event(by or self.club, lineup=acts(*artist_ids), **fields)

    async def edit(self, event_id: str, lineup: list[Any], by: Person | None = None) -> None:
        date = (await self.get(f"/{event_id}"))["date"]
        body = {"status": "PUBLISHED", "date": date, "title": unique_word(), "lineup": lineup}
        body_of(await self.call(f"PUT /{event_id}", by or self.club, **body))

    async def fan(self, *artist_ids: str, registered: bool = False) -> Person:
        fan = await self.backend.register() if registered else self.backend.unregistered_member()
        for artist_id in artist_ids:
            (await self.call(f"PUT /artists/{artist_id}/follow", fan)).raise_for_status()
        return fan

    async def event_ids(self, artist_id: str, period: str = "upcoming") -> list[str]:
        page = await self.get(f"/artists/{artist_id}/events?period={period}")
        return [event["eventId"] for event in page["items"]]

    async def merge(self, duplicate_id: str, target_id: str) -> httpx.Response:
        route = f"POST /admin/artists/{duplicate_id}/merge"
        return await self.call(route, self.admin, targetId=target_id)

    async def notified(self, user: Person) -> list[Any]:
        """Return the metadata of a user's notifications, once all announcements are complete."""
        await self.backend.drain()
        await self._wait_until_empty(self.database[storage.ANNOUNCEMENTS], {"dueAt": {"$ne": None}})
        await self.backend.drain()
        database = self.backend.databases["notifications"]
        await self._wait_until_empty(database["announcements"], {"pending": True})
        rows = database["notifications"].find({"userId": user.id, "type": "new_event"})
        return [row["metadata"] async for row in rows]

    async def _wait_until_empty(self, collection: Any, query: Any) -> None:
        async def is_empty() -> bool:
            return await collection.find_one(query) is None

        await eventually(is_empty, every=0.02)


def unique_word() -> str:
    return "".join(secrets.choice("bcdfghjkmnpqrt") for _ in range(12))


def acts(*artist_ids: str) -> list[dict[str, str]]:
    return [{"name": "Act", "artistId": artist_id} for artist_id in artist_ids]


async def verify(backend: Backend, club: Person, admin: Person) -> None:
    await backend.set_seller(club)
    path = f"/organizations/{club.id}/seller/verification"
    body_of(await backend.ticketing("POST", path, headers=club.auth))
    path = f"/admin/verifications?verificationState=pending&organizerId={club.id}"
    (review,) = body_of(await backend.ticketing("GET", path, headers=admin.auth))["items"]
    decision = {"decision": "approve", "fingerprint": review["fingerprint"]}
    path = f"/admin/verifications/{club.id}/decision"
    body_of(await backend.ticketing("POST", path, json=decision, headers=admin.auth))


@pytest.fixture(scope="module")
async def site(backend: Backend) -> Site:
    club = await backend.register("organization")
    admin = await backend.administrator()
    await verify(backend, club, admin)
    return Site(backend, club, admin)


def test_omitted_links_are_kept_by_name_and_order() -> None:
    stored = [Act(name="Volt", artist_id="a"), Act(name="Volt"), Act(name="Lia", artist_id="b")]
    requested = [Act(name="Lia", artist_id=""), Act(name="Volt"), Act(name="Volt"), Act(name="X")]
    assert [act.artist_id for act in with_kept_links(requested, stored)] == [None, "a", None, None]


async def test_name_with_ampersand_is_one_artist(site: Site) -> None:
    word = unique_word()
    name = f"{word} & Dörfer"
    artist_id = await site.artist(name)
    assert await site.artist(name) == artist_id
    event_id = await site.event(artist_id)
    assert (await site.get(f"/{event_id}"))["lineup"] == [{"name": name, "artistId": artist_id}]
    for query in (f"{word}%20%26%20D%C3%B6rfer", f"dorf%20{word[:9]}"):
        (artist,) = (await site.get(f"/artists?name={query}"))["items"]
        assert artist["name"] == name
    page = await site.backend.events("GET", f"/artists/{artist['slug']}")
    assert page.json()["artistId"] == artist_id


async def test_name_without_letters_is_found_as_a_whole(site: Site) -> None:
    artist_id = await site.artist("!!!")
    (artist,) = (await site.get("/artists?name=!!!", site.club))["items"]
    assert artist["artistId"] == artist_id


async def test_namesakes_are_distinguished_and_secret_ones_are_not_found(site: Site) -> None:
    name = unique_word()
    singer_id = await site.artist(name, description="Singer")
    secret_id = await site.artist(name, description="DJ")
    await site.event(singer_id, title="Jazz night")
    await site.event(secret_id, status="DRAFT")
    await site.event(secret_id, unlisted=True)
    (singer,) = (await site.get(f"/artists?name={name}", await site.fan()))["items"]
    assert singer["description"] == "Singer"
    assert singer["latestEvent"] == {"title": "Jazz night", "city": "Cesena"}
    assert len((await site.get(f"/artists?name={name}", site.club))["items"]) == 2
    assert "latestEvent" not in await site.get(f"/artists/{secret_id}")


async def test_old_client_keeps_links_and_empty_id_removes_one(site: Site) -> None:
    name = unique_word()
    artist_id = await site.artist(name)
    event_id = await site.event(artist_id)
    await site.edit(event_id, [{"name": "Plain & Simple"}, {"name": name}])
    expected = [{"name": "Plain & Simple"}, {"name": name, "artistId": artist_id}]
    assert (await site.get(f"/{event_id}"))["lineup"] == expected
    await site.edit(event_id, [{"name": name, "artistId": ""}])
    assert await site.event_ids(artist_id) == []
    response = await site.backend.post_event(site.club, lineup=acts("artist_unknown"))
    assert (response.status_code, "lineup[0].artistId" in response.text) == (400, True)


async def test_page_lists_only_public_events_by_their_current_date(site: Site) -> None:
    artist_id = await site.artist()
    upcoming, past, hidden, cancelled = [await site.event(artist_id) for _ in range(4)]
    await site.event(artist_id, status="DRAFT")
    await site.event(artist_id, unlisted=True)
    await site.backend.restrict("event", hidden, "hide")
    await site.call(f"DELETE /{cancelled}", site.club)
    ended = utc_now() - timedelta(days=2)
    change = {"$set": {"date": ended, "endsAt": ended, "status": "COMPLETED"}}
    await site.database["events"].update_one({"_id": past}, change)
    sooner = await site.event(artist_id, date=local_date(days=5))
    assert await site.event_ids(artist_id) == [sooner, upcoming]
    assert await site.event_ids(artist_id, "past") == [past]
    moved = {"status": "PUBLISHED", "date": local_date(days=2)}
    body_of(await site.call(f"PUT /{upcoming}", site.club, **moved))
    assert await site.event_ids(artist_id) == [upcoming, sooner]
    moved["date"] = local_date(days=20)
    body_of(await site.call(f"PUT /{upcoming}", site.club, **moved))
    assert await site.event_ids(artist_id) == [sooner, upcoming]


async def test_only_creator_edits_until_another_organizer_lists_the_artist(site: Site) -> None:
    rival = await site.backend.register("organization")
    artist_id = await site.artist()
    route = f"PUT /artists/{artist_id}"
    assert (await site.call(route, rival, name="Stolen")).status_code == 403
    assert (await site.call(route, site.club, name="Mara")).status_code == 204
    for route_with_name in (route, "POST /artists"):
        response = await site.call(route_with_name, site.club, name="EvenToNight Support")
        assert error_of(response) == (400, "reserved-name")
    await site.event(artist_id, by=rival)
    assert (await site.call(route, site.club, name="Insult")).status_code == 403
    await site.call(f"PUT /admin/artists/{artist_id}", site.admin, name="Mara Volt")
    page = await site.get(f"/artists/{artist_id}", site.club)
    assert (page["name"], page["canEdit"]) == ("Mara Volt", False)


async def test_concurrent_requests_cannot_exceed_limits(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    club = await site.backend.register("organization")
    monkeypatch.setattr(domain, "MAX_CREATED", 2)
    monkeypatch.setattr(domain, "MAX_FOLLOWS", 1)
    created = await asyncio.gather(*(site.call("POST /artists", club, name=x) for x in "ABCD"))
    assert sorted(response.status_code for response in created) == [201, 201, 429, 429]
    ids = [response.json()["artistId"] for response in created if response.is_success]
    follows = await asyncio.gather(*(site.call(f"PUT /artists/{key}/follow", club) for key in ids))
    assert sorted(response.status_code for response in follows) == [204, 409]


async def test_follow_is_idempotent_and_explains_the_feed(site: Site) -> None:
    name = unique_word()
    artist_id = await site.artist(name)
    location = {"name": "Sala", "city": name}
    event_id = await site.event(artist_id, location=location, date=local_date(days=9))
    other_id = await site.event(location=location, date=local_date(days=8))
    fan = await site.fan(artist_id, artist_id, registered=True)
    page = await site.get(f"/artists/{artist_id}", fan)
    assert (page["followerCount"], page["isFollowed"]) == (1, True)
    assert [item["name"] for item in (await site.get("/artists/followed", fan))["items"]] == [name]
    first, _ = (await site.get(f"/feed?city={name}", fan))["items"]
    assert first["eventId"] == event_id
    assert first["reasons"] == [
        {"code": "FOLLOWED_ARTIST", "artists": [{"artistId": artist_id, "name": name}]}
    ]
    # Release 0.2.0 fails on a stored feed with an unknown code.
    assert "FOLLOWED_ARTIST" not in str(await site.database["feeds"].find_one({"userId": fan.id}))
    for _ in range(2):
        await site.call(f"DELETE /artists/{artist_id}/follow", fan)
    assert (await site.get(f"/artists/{artist_id}"))["followerCount"] == 0
    assert (await site.get(f"/feed?city={name}", fan))["items"][0]["eventId"] == other_id


async def test_eight_nights_notify_follower_of_organizer_and_two_artists_once(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(artist_announcements, "BATCH", 2)
    artist_ids = [await site.artist(name) for name in ("Mara & Volt", "Lia")]
    fans = [await site.fan(*artist_ids, registered=number == 0) for number in range(3)]
    await site.backend.follow(fans[0], site.club)
    await asyncio.gather(*(site.event(*artist_ids) for _ in range(8)))
    for fan in fans:
        (metadata,) = await site.notified(fan)
        assert metadata["moreEvents"] == 7
        assert sorted(metadata["artistNames"]) == ["Lia", "Mara & Volt"]


async def test_artist_added_after_publication_is_announced_once(site: Site) -> None:
    artist_id = await site.artist()
    fan = await site.fan(artist_id)
    event_id = await site.event()
    await site.edit(event_id, acts(artist_id))
    assert [metadata["eventId"] for metadata in await site.notified(fan)] == [event_id]
    await site.backend.databases["notifications"]["notifications"].delete_many({"userId": fan.id})
    await site.edit(event_id, [])
    await site.backend.drain()
    await site.edit(event_id, acts(artist_id))
    assert await site.notified(fan) == []


async def test_only_listed_events_of_verified_organizers_notify(site: Site) -> None:
    newcomer = await site.backend.register("organization")
    artist_id = await site.artist()
    fan = await site.fan(artist_id)
    event_id = await site.event(artist_id, by=newcomer)
    await site.event(artist_id, status="DRAFT")
    await site.event(artist_id, unlisted=True)
    assert await site.notified(fan) == []
    await verify(site.backend, newcomer, site.admin)
    await site.edit(event_id, acts(artist_id), by=newcomer)
    (metadata,) = await site.notified(fan)
    assert (metadata["eventId"], metadata.get("moreEvents")) == (event_id, None)


async def test_mutes_and_blocks_suppress_announcement(site: Site) -> None:
    artist_id = await site.artist()
    fans = [await site.fan(artist_id, registered=True) for _ in range(4)]
    await site.call("PUT /feed/muted", fans[0], organizations=[site.club.id], tags=[])
    await site.call("PUT /feed/muted", fans[1], organizations=[], tags=["Party"])
    await site.backend.set_block(fans[2], site.club)
    await site.backend.drain()
    await site.event(artist_id)
    assert [len(await site.notified(fan)) for fan in fans] == [0, 0, 0, 1]


async def test_announcement_waits_for_ticketing(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    await site.notified(site.club)
    is_verified = AsyncMock(side_effect=[UnavailableError("down"), True])
    monkeypatch.setattr(HttpVerifications, "is_verified", is_verified)
    monkeypatch.setattr(storage, "RETRY_DELAY", timedelta(0))
    artist_id = await site.artist()
    fan = await site.fan(artist_id)
    await site.event(artist_id)
    assert len(await site.notified(fan)) == 1
    assert is_verified.await_count == 2


async def test_merge_moves_follows_and_acts_and_notifies_no_one(site: Site) -> None:
    first_id, second_id, target_id = [await site.artist() for _ in range(3)]
    old_slug = (await site.get(f"/artists/{first_id}"))["slug"]
    event_id = await site.event(first_id)
    target_fan = await site.fan(target_id)
    assert await site.notified(target_fan) == []
    fans = [await site.fan(first_id), await site.fan(first_id, target_id)]
    with site.backend.without_step_up():
        assert error_of(await site.merge(first_id, second_id)) == (403, "step-up-required")
    for pair in ((first_id, second_id), (second_id, target_id), (first_id, target_id)):
        assert (await site.merge(*pair)).status_code == 204
    assert (await site.merge(target_id, first_id)).status_code == 400

    page = await site.get(f"/artists/{old_slug}")
    assert (page["artistId"], page["followerCount"]) == (target_id, 3)
    assert await site.event_ids(target_id) == [event_id]
    await site.edit(event_id, (await site.get(f"/{event_id}"))["lineup"])
    assert [await site.notified(fan) for fan in (target_fan, *fans)] == [[], [], []]
    query = {"action": "artist.merge", "targetId": {"$in": [first_id, second_id]}}
    assert await site.backend.databases["users"]["audit_log"].count_documents(query) == 2


async def test_merge_that_stops_after_its_first_pass_is_finished_from_its_intent(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    duplicate_id, target_id = [await site.artist() for _ in range(2)]
    fans = [await site.fan(duplicate_id) for _ in range(4)]
    moving: ChunkedJob = site.backend.dependency("events", "artist_administration").moving
    monkeypatch.setattr(write_budget, "ROWS_PER_PASS", write_budget.LARGE_ROW)
    await site.merge(duplicate_id, target_id)
    await site.call(f"DELETE /artists/{target_id}/follow", fans[0])
    follows = site.database[storage.FOLLOWS]
    has_intent = await site.database["intents"].find_one({"kind": moving.kind})
    assert has_intent or not await follows.find_one({"artistId": duplicate_id})
    await moving.recover(duplicate_id, {})
    moved_ids = await follows.distinct("userId", {"artistId": target_id})
    assert set(moved_ids) == {fan.id for fan in fans[1:]}
    assert (await site.get(f"/artists/{target_id}"))["followerCount"] == 3


async def test_reported_artist_is_hidden_until_the_decision_is_reversed(site: Site) -> None:
    name = unique_word()
    artist_id = await site.artist(name, description="An insult")
    fan = await site.fan(artist_id)
    receipt = body_of(await report(site.backend, "event", artist_id))
    admin = Administrator(site.backend, site.admin)
    body_of(await admin.decide(await admin.case_of(artist_id), "hide", scope="target"))
    await site.backend.enforce_restrictions()
    assert receipt["isArtist"]
    assert (await site.call(f"GET /artists/{artist_id}")).status_code == 404
    assert (await site.get(f"/artists?name={name}", site.club))["items"] == []
    assert (await site.get("/artists/followed", fan))["items"] == []
    assert (await site.get(f"/admin/artists?name={name}", site.admin))["items"][0]["isHidden"]
    assert (await site.get(f"/{await site.event(artist_id)}"))["lineup"] == [{"name": "Act"}]
    await Administrator(site.backend, await site.backend.administrator()).resolve(
        artist_id, "reversed"
    )
    await site.backend.enforce_restrictions()
    assert len((await site.get("/artists/followed", fan))["items"]) == 1


async def test_suspended_creator_loses_description_and_events_but_page_remains(site: Site) -> None:
    club = await site.backend.register("organization")
    artist_id = await site.artist(creator=club, description="Spam")
    await site.event(artist_id, by=club)
    await site.backend.restrict("profile", club.id, "suspend")
    assert (
        (await site.get(f"/artists/{artist_id}")).keys().isdisjoint({"description", "latestEvent"})
    )
    assert (await report(site.backend, "event", artist_id)).is_success


async def test_follows_and_pages_are_exported_and_erased(site: Site) -> None:
    club = await site.backend.register("organization")
    artist_id = await site.artist("Mara Volt", club, description="My own words")
    await site.call(f"PUT /artists/{artist_id}/follow", club)
    path = f"/internal/people/{club.id}"
    export = (await site.backend.events("GET", path, headers=await site.backend.service())).text
    assert (export.count(artist_id), "My own words" in export) == (2, True)
    await site.backend.publish(club.id, UserDeleted(id=club.id), version=99)
    await site.backend.drain()
    page = await site.get(f"/artists/{artist_id}")
    assert (page["followerCount"], "description" in page) == (0, False)
    assert (await site.call(f"PUT /artists/{artist_id}/follow", club)).status_code == 403
    assert not await site.database[storage.ARTISTS].find_one({"creatorId": club.id})


async def test_deleted_event_leaves_page_and_loses_its_announcement(site: Site) -> None:
    artist_id = await site.artist()
    event_id = await site.event(artist_id)
    await site.notified(site.club)
    announcements = site.database[storage.ANNOUNCEMENTS]
    assert await announcements.find_one({"_id": event_id})
    for _ in ("cancel", "delete"):
        await site.call(f"DELETE /{event_id}", site.club)
    await site.backend.drain()
    assert await site.event_ids(artist_id) == []
    assert not await announcements.find_one({"_id": event_id})


@pytest.mark.parametrize("action", ["hide", "unlist", "delete"])
async def test_notification_of_a_burst_outlives_its_first_event(site: Site, action: str) -> None:
    backend = site.backend
    artist_id = await site.artist()
    fan = await site.fan(artist_id, registered=True)
    event_ids = []
    for _ in range(3):
        event_ids.append(await site.event(artist_id))
        await site.notified(fan)
    for event_id in event_ids[:2]:
        if action == "hide":
            await backend.restrict("event", event_id, "hide")
        elif action == "unlist":
            date = (await site.get(f"/{event_id}"))["date"]
            body = {"status": "PUBLISHED", "date": date, "title": "Secret", "unlisted": True}
            body_of(await site.call(f"PUT /{event_id}", site.club, **body))
        else:
            for _ in ("cancel", "delete"):
                (await site.call(f"DELETE /{event_id}", site.club)).raise_for_status()
        (metadata,) = await site.notified(fan)
        following = event_ids[event_ids.index(event_id) + 1 :]
        assert metadata["eventId"] == following[0]
        assert metadata.get("moreEvents", 0) == len(following) - 1


async def test_new_name_reaches_linked_acts_but_only_an_administrator_changes_anothers_draft(
    site: Site,
) -> None:
    name, own_name, corrected_name = (unique_word() for _ in range(3))
    artist_id = await site.artist(name)
    rival = await site.backend.register("organization")
    event_id = await site.event(artist_id)
    draft_id = await site.event(artist_id, by=rival, status="DRAFT")

    async def shown() -> list[str]:
        events = [await site.get(f"/{event_id}"), await site.get(f"/{draft_id}", rival)]
        return [event["lineup"][0]["name"] for event in events]

    (await site.call(f"PUT /artists/{artist_id}", site.club, name=own_name)).raise_for_status()
    await wait_for(shown, [own_name, name])
    response = await site.call(f"PUT /admin/artists/{artist_id}", site.admin, name=corrected_name)
    response.raise_for_status()
    await wait_for(shown, [corrected_name] * 2)
    assert await site.database["events"].count_documents({"terms": f"p:{corrected_name}"}) == 2
