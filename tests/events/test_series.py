"""Series and scheduled publication through the API, with ticketing, media and notifications."""

import uuid
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from typing import Any, Self

import httpx
import pytest

from client import Person, eventually, local_date, picture, same_picture
from in_process.backend import Backend
from services.contracts.api_keys import KEY_PERMISSIONS
from services.kit.identity import memberships
from services.users.storage.teams import MongoTeams
from teams.steps import acting_for, create_key, join, key_auth, verified, verify_email

LOCATION = {"name": "Teatro Brina", "city": "Cesena"}


@dataclass
class Club:
    """An organizer with a weekly series: two published nights and two drafts."""

    backend: Backend
    owner: Person
    id: str
    rule: dict[str, Any]

    @classmethod
    async def open(cls, backend: Backend, **fields: Any) -> Self:
        owner = await backend.register("organization")
        # Whatever the time of day, the second night is within two weeks and the third is not.
        day = datetime.now(UTC).date() + timedelta(days=3)
        times = {"date": f"{day}T22:00:00", "endDate": f"{day}T23:30:00", "timeZone": "UTC"}
        event_id = await backend.create_event(
            owner, status="DRAFT", poster=picture(), location=LOCATION, **times, **fields
        )
        await backend.sell(owner, event_id)
        rule = {"frequency": "weekly", "startsOn": str(day)}
        body = {"eventId": event_id, "rule": rule, "weeksAhead": 2}
        response = await backend.events("POST", "/series", json=body, headers=owner.auth)
        club = cls(backend, owner, response.raise_for_status().json()["seriesId"], rule)

        async def is_published() -> bool:
            statuses = [night["status"] for night in await club.events()]
            return statuses == ["PUBLISHED", "PUBLISHED", "DRAFT", "DRAFT"]

        await eventually(is_published, every=0.05)
        await backend.drain()
        return club

    def day(self, days: int) -> str:
        return str(date.fromisoformat(self.rule["startsOn"]) + timedelta(days=days))

    async def send(self, method: str, path: str = "", **body: Any) -> httpx.Response:
        path = f"/series/{self.id}{path}"
        return await self.backend.events(method, path, json=body or None, headers=self.owner.auth)

    async def nights(self) -> list[Any]:
        """Return the upcoming nights, once all have their poster and tickets."""

        async def prepared() -> Any:
            nights = (await self.send("GET", "/schedule")).raise_for_status().json()["nights"]
            return not any(night["isPreparing"] for night in nights) and nights

        return list(await eventually(prepared, every=0.05))

    async def events(self) -> list[Any]:
        return [night["event"] for night in await self.nights()]

    async def edit(self, event: Any, **fields: Any) -> None:
        body = {name: event[name] for name in ("status", "date", "tags")} | fields
        path = f"/{event['eventId']}"
        response = await self.backend.events("PUT", path, json=body, headers=self.owner.auth)
        assert response.status_code == 200, response.text

    async def ticket_types(self, event: Any) -> list[Any]:
        path = f"/events/{event['eventId']}/ticket-types"
        return list((await self.backend.ticketing("GET", path, headers=self.owner.auth)).json())

    async def buy(self, event: Any) -> Any:
        (ticket_type,) = await self.ticket_types(event)
        return await self.backend.buy(await self.backend.register(), ticket_type["id"])

    async def public_ids(self) -> list[str] | None:
        response = await self.backend.events("GET", f"/series/{self.id}")
        return (
            [item["eventId"] for item in response.json()["nights"]] if response.is_success else None
        )


async def test_added_date_leaves_tickets_on_their_nights_and_gets_the_poster(
    backend: Backend,
) -> None:
    club = await Club.open(backend)
    first, second, third, fourth = await club.events()
    order = await club.buy(second)
    (sold_type,) = await club.ticket_types(second)
    for _ in range(2):  # The first request cancels the night, and the second deletes it.
        await backend.events("DELETE", f"/{first['eventId']}", headers=club.owner.auth)
    await backend.events("DELETE", f"/{third['eventId']}", headers=club.owner.auth)
    await backend.drain()

    added_id = (await club.send("POST", "/nights", date=club.day(4))).json()["eventId"]

    added, *others = await club.events()
    assert [event["eventId"] for event in others] == [second["eventId"], fourth["eventId"]]
    assert (added["eventId"], added["date"]) == (added_id, f"{club.day(4)}T22:00:00")
    assert order["eventId"] == second["eventId"]
    assert await club.ticket_types(second) == [sold_type]
    assert [item["price"] for item in await club.ticket_types(added)] == [15]
    path = f"/events/{fourth['eventId']}/poster.jpg?{fourth['poster'].partition('?')[2]}"
    assert same_picture((await backend.media("GET", path)).content, picture())
    for private_id in (fourth["eventId"], club.id):
        response = await backend.media("GET", f"/events/{private_id}/poster.jpg")
        assert not response.is_success or not same_picture(response.content, picture())
    assert added["poster"].partition("?")[0].endswith(f"/{added_id}/poster.jpg")
    assert (await club.send("POST", "/nights", date=club.day(7))).json()["code"] == "date-taken"


async def test_edit_of_later_nights_has_a_preview_and_skips_edited_fields(backend: Backend) -> None:
    club = await Club.open(backend)
    first, second, third, _ = await club.events()
    await club.buy(second)
    await club.edit(third, title="Halloween", location={"name": "Castello"})
    await club.edit(first, title="Notte Nuova", minimumAge=21, location={"name": "Arena"})
    path = f"/ticket-types/{(await club.ticket_types(first))[0]['id']}"
    terms = {"price": 18, "quantity": 100}
    (await backend.ticketing("PUT", path, json=terms, headers=club.owner.auth)).raise_for_status()
    await backend.sell(club.owner, first["eventId"], type="VIP", price=40)

    preview = (await club.send("PATCH", "?dryRun=true", fromEventId=first["eventId"])).json()

    assert preview["fields"] == ["title", "location", "minimumAge", "tickets"]
    assert [(night["changed"], night["kept"]) for night in preview["nights"]] == [
        (["title", "location", "minimumAge"], []),
        (["minimumAge"], ["title", "location"]),
        (["title", "location", "minimumAge"], []),
    ]
    assert [night["notifiesBuyers"] for night in preview["nights"]] == [True, False, False]
    added_type = {"setting": "ticket-type", "result": "added", "name": "VIP", "values": []}
    assert [added_type in night["tickets"] for night in preview["nights"]] == [True] * 3
    (price,) = preview["nights"][0]["tickets"][0]["values"]
    assert (price["before"], price["after"], "currency" in price) == (15, 18, True)
    assert (await club.events())[1]["title"] == second["title"]

    assert (await club.send("PATCH", fromEventId=first["eventId"])).json() == preview

    events = await club.events()
    assert [event["title"][:5] for event in events] == ["Notte", "Notte", "Hallo", "Notte"]
    prices = [{item["price"] for item in await club.ticket_types(event)} for event in events]
    assert prices == [{18, 40}] * 4
    stored = await backend.databases["events"]["events"].find_one({"_id": second["eventId"]})
    assert stored is not None
    assert stored["restrictedAt"] is not None, "the buyer must get the right to withdraw"


async def test_changed_rule_lists_a_night_with_orders_and_moves_the_others(
    backend: Backend,
) -> None:
    club = await Club.open(backend)
    before = await club.events()
    await club.buy(before[1])

    rule = {**club.rule, "startsOn": club.day(1)}
    (await club.send("PATCH", rule=rule)).raise_for_status()

    nights = await club.nights()
    assert [night["event"]["eventId"] for night in nights] == [item["eventId"] for item in before]
    assert [night["event"]["nightOf"] for night in nights] == list(map(club.day, (1, 7, 15, 22)))
    assert [night.get("decision") for night in nights] == [None, "move", None, None]
    assert nights[1]["moveTo"]["nightOf"] == club.day(8)

    await club.send("POST", "/decisions", eventId=before[1]["eventId"], action="move")
    assert (await club.events())[1]["nightOf"] == club.day(8)

    await club.send("PATCH", rule={**rule, "until": club.day(1)})
    nights = await club.nights()
    assert [night.get("decision") for night in nights] == [None, "cancel"]
    assert {night["event"]["status"] for night in nights} == {"PUBLISHED"}


async def test_night_moved_by_hand_keeps_its_time_and_leaves_no_gap_to_fill(
    backend: Backend,
) -> None:
    club = await Club.open(backend)
    first, second, _, fourth = await club.events()
    await club.edit(second, date=f"{club.day(6)}T22:00:00")
    await club.edit(fourth, date=f"{club.day(22)}T22:00:00")
    await club.edit(first, date=f"{club.day(0)}T21:00:00")

    (await club.send("PATCH", fromEventId=first["eventId"])).raise_for_status()

    events = await club.events()
    assert [event["date"][:13] for event in events] == [
        f"{club.day(days)}T{hour}" for days, hour in [(0, 21), (6, 22), (14, 21), (22, 22)]
    ]
    assert events[3]["publishAt"].startswith(f"{club.day(8)}T12:00")


async def test_moved_night_takes_its_new_date_and_gets_a_possible_publication(
    backend: Backend,
) -> None:
    club = await Club.open(backend)
    _, _, third, fourth = await club.events()
    body = {"status": "DRAFT", "date": third["date"]}
    response = await backend.events(
        "PUT", f"/{fourth['eventId']}", json=body, headers=club.owner.auth
    )
    assert response.json()["code"] == "date-taken"

    await club.edit(fourth, date=f"{club.day(28)}T22:00:00")

    schedule = (await club.send("GET", "/schedule")).json()
    assert schedule["laterDates"][0] == club.day(35)
    assert schedule["nights"][-1]["event"]["publishAt"].startswith(f"{club.day(14)}T12:00")


async def test_first_night_published_by_hand_releases_the_others(backend: Backend) -> None:
    owner = await backend.register("organization")
    day = datetime.now(UTC).date() + timedelta(days=3)
    times: dict[str, Any] = {"date": f"{day}T22:00:00", "timeZone": "UTC"}
    event_id = await backend.create_event(owner, status="DRAFT", poster=picture(), **times)
    (await schedule(backend, event_id, owner.auth, days=2)).raise_for_status()
    rule = {"frequency": "weekly", "startsOn": str(day)}
    body = {"eventId": event_id, "rule": rule, "weeksAhead": 2}
    response = await backend.events("POST", "/series", json=body, headers=owner.auth)
    club = Club(backend, owner, response.json()["seriesId"], rule)
    first, *others = await club.events()
    assert [event["publicationHeld"] for event in others] == [True] * 3
    body = {"status": "DRAFT", "date": local_date(days=1)}
    response = await backend.events("PUT", f"/{event_id}", json=body, headers=owner.auth)
    assert (response.status_code, "publishAt: " in response.text) == (400, True)

    await club.edit(first, status="PUBLISHED")

    async def is_released() -> bool:
        return await club.public_ids() == [event_id, others[0]["eventId"]]

    await eventually(is_released, every=0.05)


async def test_id_of_an_unlisted_series_opens_its_nights_until_one_is_listed(
    backend: Backend,
) -> None:
    club = await Club.open(backend, unlisted=True)
    first, second, *_ = await club.events()
    assert await club.public_ids() == [first["eventId"], second["eventId"]]
    page = (await backend.events("GET", f"/series/{club.id}")).json()
    assert (page["slug"], page["unlisted"]) == (club.id, True)
    stored = await backend.databases["events"]["series"].find_one({"_id": club.id})
    assert stored is not None
    assert (await backend.events("GET", f"/series/a-{stored['slugCode']}")).status_code == 404

    await club.edit(second, unlisted=False)
    assert await club.public_ids() == [second["eventId"]]
    await club.edit(second, unlisted=True)
    assert await club.public_ids() is None


async def test_resumed_series_publishes_the_nights_that_failed(backend: Backend) -> None:
    club = await Club.open(backend)
    left = {"$set": {"managedBy": str(uuid.uuid4())}}
    await backend.databases["events"]["series"].update_one({"_id": club.id}, left)
    for draft in (await club.events())[2:]:
        event = await when_due(backend, club.owner, draft["eventId"])
        assert event["publicationFailure"] == "member-removed"
    assert (await club.send("GET", "/schedule")).json()["needsConfirmation"]
    await backend.drain()
    emails = backend.databases["notifications"]["email_queue"]
    assert await emails.count_documents({"about": club.id}) == 1

    (await club.send("PATCH", retry=True)).raise_for_status()

    assert (await when_due(backend, club.owner, event["eventId"]))["status"] == "PUBLISHED"


async def test_hidden_and_unlisted_nights_stay_out_of_the_series(backend: Backend) -> None:
    club = await Club.open(backend)
    first, second, third, _ = await club.events()
    assert await club.public_ids() == [first["eventId"], second["eventId"]]

    await backend.restrict("event", second["eventId"], "hide")
    assert await club.public_ids() == [first["eventId"]]
    repeated = await when_due(backend, club.owner, third["eventId"])
    assert repeated["publicationFailure"] == "restricted"
    assert (await club.send("PATCH", fromEventId=second["eventId"])).json()[
        "code"
    ] == "event-hidden"
    await club.edit(first, title="Notte Nuova", unlisted=True)
    effects = (await club.send("PATCH", fromEventId=first["eventId"], fields=["title"])).json()

    assert [night.get("blockedBy") for night in effects["nights"]] == ["event-hidden", None, None]
    assert await club.public_ids() is None


async def test_co_host_is_invited_to_new_nights_until_removed(backend: Backend) -> None:
    co_host = await backend.register("organization")
    club = await Club.open(backend, collaboratorIds=[co_host.id])
    first, *_ = await club.events()

    async def invitations() -> int:
        response = await backend.events("GET", "/invitations", headers=co_host.auth)
        return len(response.json()["items"])

    assert await invitations() == 4
    response = await backend.notifications("GET", "/v2/notifications", headers=co_host.auth)
    assert len(response.json()["items"]) == 1
    await club.edit(first, collaboratorIds=[])
    await club.send("PATCH", fromEventId=first["eventId"])
    (await club.send("POST", "/nights", date=club.day(30))).raise_for_status()
    assert await invitations() == 0


async def test_api_key_invites_no_co_host_to_new_nights(backend: Backend) -> None:
    co_host = await backend.register("organization")
    club = await Club.open(backend, collaboratorIds=[co_host.id])
    first, *_ = await club.events()
    await verify_email(backend, club.owner)
    headers = key_auth(await create_key(backend, club.owner, *KEY_PERMISSIONS))
    event_id = await backend.create_event(club.owner, collaboratorIds=[co_host.id])
    path = f"/series/{club.id}"
    requests: list[tuple[str, str, dict[str, Any]]] = [
        ("POST", "/series", {"eventId": event_id, "rule": club.rule}),
        ("POST", f"{path}/nights", {"date": club.day(30)}),
        ("PATCH", path, {"weeksAhead": 8}),
        ("PATCH", path, {"rule": {**club.rule, "until": club.day(300)}}),
        ("PATCH", path, {"fromEventId": first["eventId"], "fields": ["coHosts"]}),
    ]
    for method, url, body in requests:
        response = await backend.events(method, url, json=body, headers=headers)
        assert (response.status_code, "co-host" in response.text) == (403, True), response.text
    body = {"fromEventId": first["eventId"], "fields": ["title"]}
    (await backend.events("PATCH", path, json=body, headers=headers)).raise_for_status()


async def test_series_stops_with_a_suspension_and_is_erased_with_the_account(
    backend: Backend,
) -> None:
    club = await Club.open(backend)
    database = backend.databases["events"]
    path = f"/internal/people/{club.owner.id}"
    export = await backend.events("GET", path, headers=await backend.service())
    assert f"events/{club.id}/poster.jpg" in export.text

    await backend.restrict("profile", club.owner.id, "suspend")
    await database["series"].update_one({"_id": club.id}, {"$set": {"weeksAhead": 8}})
    await backend.dependency("events", "series").nights.create_due(club.id)
    assert len(await club.events()) == 4
    assert await club.public_ids() is None

    await backend.restrict("profile", club.owner.id)
    await backend.delete_account(club.owner)
    await backend.drain()
    assert await database["series"].find_one({"_id": club.id}) is None
    path = f"/internal/pictures/events/{club.id}/poster.jpg"
    assert (await backend.media("GET", path, headers=await backend.service())).status_code == 404


async def schedule(backend: Backend, event_id: str, headers: dict[str, str], **ahead: float) -> Any:
    body = {"publishAt": f"{local_date(**ahead)}Z"}
    return await backend.events("PUT", f"/{event_id}/publication", json=body, headers=headers)


async def when_due(backend: Backend, owner: Person, event_id: str) -> Any:
    """Make a scheduled publication due, and return the event after the attempt."""
    due = {"$set": {"publication.dueAt": datetime.now(UTC)}}
    await backend.databases["events"]["events"].update_one({"_id": event_id}, due)
    backend.dependency("events", "publication").publications.poller.wake()

    async def concluded() -> Any:
        event = (await backend.events("GET", f"/{event_id}", headers=owner.auth)).json()
        return ("publishAt" not in event or "publicationFailure" in event) and event

    return await eventually(concluded, every=0.02)


async def test_scheduled_draft_is_published_with_its_poster_and_slug(backend: Backend) -> None:
    owner = await backend.register("organization")
    event_id = await backend.create_event(owner, status="DRAFT", poster=picture())
    for days in (-1, 11):
        response = await schedule(backend, event_id, owner.auth, days=days)
        assert response.json()["errors"][0]["field"] == "publishAt"
    assert (await schedule(backend, event_id, owner.auth, days=1)).status_code == 204
    assert (await backend.events("GET", f"/{event_id}")).status_code == 404

    event = await when_due(backend, owner, event_id)

    await backend.drain()
    assert (await backend.events("GET", f"/{event['slug']}")).json()["status"] == "PUBLISHED"
    poster = await backend.media("GET", f"/events/{event_id}/poster.jpg")
    assert same_picture(poster.content, picture())


@pytest.mark.parametrize("reason", ["incomplete", "restricted", "member-removed"])
async def test_failed_publication_notifies_the_organizer(
    backend: Backend, reason: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    owner = await verified(backend, "organization")
    manager = await join(backend, owner, "manager")
    event_id = await backend.create_event(owner, status="DRAFT")
    (await schedule(backend, event_id, acting_for(owner, manager), days=1)).raise_for_status()
    if reason == "incomplete":
        await backend.events("PUT", f"/{event_id}", json={"status": "DRAFT"}, headers=owner.auth)
    elif reason == "restricted":
        await backend.restrict("profile", owner.id, "suspend")
    else:
        teams = MongoTeams(backend.databases["users"])
        membership = await teams.member(owner.id, manager.id)
        assert membership is not None
        await teams.remove_member(membership)

    event = await when_due(backend, owner, event_id)

    assert (event["status"], event["publicationFailure"]) == ("DRAFT", reason)
    await backend.drain()
    response = await backend.notifications("GET", "/v2/notifications", headers=owner.auth)
    assert f'"outcome":"not-published","reason":"{reason}"' in response.text
    emails = backend.databases["notifications"]["email_queue"]
    assert await emails.count_documents({"about": event_id, "userId": owner.id}) == 1
