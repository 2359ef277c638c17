"""Tests of moderation measures, admin routes and audit entries in the events service."""

import json
import secrets
import uuid
from dataclasses import dataclass
from datetime import timedelta
from typing import Any
from urllib.parse import urlsplit

import pytest

from client import Person, local_date, picture
from in_process.backend import Backend
from services.contracts.messages import ActionAudited, CollaboratorInvited, Message, UserDeleted
from services.kit.runtime.clock import utc_now
from teams.steps import acting_for, join, verified


@dataclass
class Party:
    """A published event that is the only one in its city."""

    id: str
    city: str
    organizer: Person
    cohost: Person

    @property
    def poster(self) -> str:
        return f"/events/{self.id}/poster.jpg"


@pytest.fixture
async def party(backend: Backend) -> Party:
    organizer = await verified(backend, "organization")
    cohost = await backend.register("organization")
    # Search tolerates typos only in words without digits.
    city = "".join(secrets.choice("bcdfghjklmnpqrt") for _ in range(12))
    event_id = await backend.create_event(
        organizer,
        description="Pay by bank transfer",
        location={"name": "Teatro Brina", "city": city, "lat": 44.14, "lon": 12.24},
        collaboratorIds=[cohost.id],
    )
    await backend.accept_invitation(cohost, event_id)
    await backend.drain()
    return Party(event_id, city, organizer, cohost)


async def get(backend: Backend, path: str, user: Person | None = None) -> Any:
    return (await backend.events("GET", path, headers=user.auth if user else {})).json()


async def paths_showing(backend: Backend, text: str, paths: list[str], user: Person) -> list[str]:
    return [
        path
        for path in paths
        if text in (await backend.events("GET", path, headers=user.auth)).text
    ]


async def edit(backend: Backend, party: Party, editor: Person, **fields: Any) -> int:
    date = (await get(backend, f"/{party.id}", party.organizer))["date"]
    body = {"status": "PUBLISHED", "date": date, **fields}
    return (await backend.events("PUT", f"/{party.id}", json=body, headers=editor.auth)).status_code


async def calendar_path(backend: Backend, user: Person) -> str:
    response = await backend.events("POST", "/calendar", headers=user.auth)
    return str(urlsplit(response.raise_for_status().json()["url"]).path)


async def is_default_picture(backend: Backend, path: str) -> bool:
    default = await backend.media("GET", f"/{path.split('/')[1]}/default.png")
    return (await backend.media("GET", path)).content == default.content


async def sent(backend: Backend, message_type: type[Message], **fields: str) -> list[Any]:
    """Return the payloads in the events service's outbox that have the given fields."""
    rows = backend.databases["events"]["outbox"].find({"routingKey": message_type.routing_key})
    payloads = [json.loads(row["body"])["payload"] async for row in rows if "body" in row]
    return [payload for payload in payloads if fields.items() <= payload.items()]


@pytest.mark.parametrize(("target_type", "measure"), [("event", "hide"), ("profile", "suspend")])
async def test_hidden_event_is_on_no_route_until_measure_is_reversed(
    backend: Backend, party: Party, target_type: str, measure: str
) -> None:
    fan = await backend.register()
    await backend.interactions("POST", f"/events/{party.id}/likes", headers=fan.auth)
    await backend.drain()
    original = await get(backend, f"/{party.id}")
    paths = [
        "/",
        f"/{party.id}",
        f"/{original['slug']}",
        f"/{party.id}/calendar",
        f"/search?organizationId={party.cohost.id}",
        f"/search?query={party.city}",
        f"/search?query={party.city[:-1]}x",
        f"/search?cities={party.city}&other=popular&status=PUBLISHED,COMPLETED",
        f"/search?cities={party.city}&near=44,12",
        f"/feed?city={party.city}",
        f"/organizations/{party.cohost.id}/calendar",
        await calendar_path(backend, fan),
    ]
    assert await paths_showing(backend, party.id, paths, fan) == paths
    target_id = party.id if target_type == "event" else party.organizer.id

    await backend.restrict(target_type, target_id, measure)
    for user in (fan, party.cohost):
        assert await paths_showing(backend, party.id, paths, user) == []
    assert await get(backend, f"/{party.id}") == await get(backend, f"/{uuid.uuid4()}")
    counts = await get(backend, f"/search?query={party.city}&facets=cities")
    assert (counts["total"], counts["facets"]) == (0, {"cities": []})
    assert "didYouMean" not in await get(backend, f"/search?query={party.city}&tags=Jazz")
    assert await is_default_picture(backend, party.poster)
    assert await edit(backend, party, party.cohost, title="Another title") == 403
    own = await get(backend, f"/search?organizationId={party.organizer.id}", party.organizer)
    unshared = {name: value for name, value in original.items() if name != "shortPath"}
    assert own["items"] == [{**unshared, "isHidden": True}]

    await backend.restrict(target_type, target_id)
    assert await paths_showing(backend, party.id, paths, fan) == paths
    assert await get(backend, f"/{party.id}") == original
    assert not await is_default_picture(backend, party.poster)


async def test_sitemap_omits_event_once_it_is_hidden(
    backend: Backend, party: Party, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The events of other tests must not displace this one.
    monkeypatch.setattr("services.events.application.search.MAX_SITEMAP_EVENTS", 100_000)
    slug = (await get(backend, f"/{party.id}"))["slug"]
    item = {"eventId": party.id, "slug": slug, "organizerId": party.organizer.id}
    assert item in (await get(backend, "/sitemap"))["items"]
    await backend.restrict("event", party.id, "hide")
    assert item not in (await get(backend, "/sitemap"))["items"]
    assert (await backend.events("GET", "/sitemap?bypass=1")).status_code == 400


async def test_stored_feed_page_omits_event_that_was_hidden_later(
    backend: Backend, party: Party
) -> None:
    await backend.create_event(party.organizer, location={"city": party.city})
    path = f"/feed?city={party.city}&limit=1"
    path += f"&cursor={(await get(backend, path, party.cohost))['nextCursor']}"
    await backend.restrict("profile", party.organizer.id, "hide")
    assert (await get(backend, path, party.cohost))["items"] == []


async def test_edited_hidden_event_stays_hidden_from_invitee(
    backend: Backend, party: Party
) -> None:
    invitee = await backend.register("organization")
    await backend.restrict("event", party.id, "hide")
    assert await edit(backend, party, party.organizer, collaboratorIds=[invitee.id]) == 200
    assert (await backend.events("GET", f"/{party.id}")).status_code == 404
    assert await sent(backend, CollaboratorInvited, inviteeId=invitee.id) == []
    assert (await get(backend, "/invitations", invitee))["items"] == []
    response = await backend.events("PUT", f"/{party.id}/collaboration", headers=invitee.auth)
    assert response.status_code == 404


async def test_hidden_invitee_cannot_accept_until_reversal(backend: Backend, party: Party) -> None:
    invitee = await backend.register("organization")
    assert await edit(backend, party, party.organizer, collaboratorIds=[invitee.id]) == 200

    await backend.restrict("profile", invitee.id, "hide")
    response = await backend.events("PUT", f"/{party.id}/collaboration", headers=invitee.auth)
    assert response.status_code == 404

    await backend.restrict("profile", invitee.id)
    await backend.accept_invitation(invitee, party.id)


async def test_hidden_event_can_be_cancelled_but_not_renamed_or_moved(
    backend: Backend, party: Party
) -> None:
    organizer = party.organizer
    location = (await get(backend, f"/{party.id}"))["location"]
    await backend.restrict("event", party.id, "hide")
    assert await edit(backend, party, organizer, title="Pay again") == 409
    assert await edit(backend, party, organizer, location=location | {"name": "Pay again"}) == 409
    assert await edit(backend, party, organizer, location=location, description="Corrected") == 200
    assert await edit(backend, party, organizer, status="CANCELLED") == 200


async def test_hidden_cohost_is_omitted_and_survives_edits(backend: Backend, party: Party) -> None:
    cohost = party.cohost
    organizer = party.organizer
    mutes = {"organizations": [cohost.id], "tags": []}
    fan = await backend.register()
    await backend.events("PUT", "/feed/muted", json=mutes, headers=fan.auth)
    await backend.follow(organizer, cohost)

    await backend.restrict("profile", cohost.id, "hide")
    paths = ["/", f"/{party.id}", f"/search?cities={party.city}", f"/feed?city={party.city}"]
    assert await paths_showing(backend, party.id, paths, organizer) == paths
    assert await paths_showing(backend, cohost.id, paths, organizer) == []
    assert (await get(backend, f"/search?organizationId={cohost.id}"))["items"] == []
    assert (await backend.events("GET", f"/organizations/{cohost.id}/calendar")).status_code == 404
    assert (await backend.post_event(organizer, collaboratorIds=[cohost.id])).status_code == 400
    assert await edit(backend, party, cohost, title="Another title") == 403
    assert await edit(backend, party, organizer, title="Another title", collaboratorIds=[]) == 200
    visible_mutes = await get(backend, "/feed/muted", fan)
    assert visible_mutes["organizations"] == []
    await backend.events("PUT", "/feed/muted", json=visible_mutes, headers=fan.auth)

    await backend.restrict("profile", cohost.id)
    assert (await get(backend, f"/{party.id}"))["collaboratorIds"] == [cohost.id]
    assert await get(backend, "/feed/muted", fan) == mutes


async def test_pictures_of_hidden_organization_are_served_only_to_services(
    backend: Backend, party: Party
) -> None:
    service = await backend.service()
    user_path = f"/users/{party.organizer.id}"
    files = {"file": ("avatar.jpg", picture())}
    (await backend.media("POST", user_path, files=files, headers=service)).raise_for_status()
    paths = [party.poster, f"{party.poster}?width=320", f"{user_path}/avatar.jpg"]
    originals = {path: await backend.media("GET", path) for path in paths}

    await backend.restrict("profile", party.organizer.id, "hide")
    for path, original in originals.items():
        assert "no-cache" in original.headers["Cache-Control"]
        headers = {"If-None-Match": original.headers["ETag"]}
        assert (await backend.media("GET", path, headers=headers)).status_code == 200
    for hyphen in ("%2D", "%252D", "%25252D"):
        assert await is_default_picture(backend, party.poster.replace("-", hyphen))
    internal = await backend.media("GET", f"/internal/pictures{party.poster}", headers=service)
    assert internal.content == originals[party.poster].content
    later_id = await backend.create_event(party.organizer)
    await backend.drain()
    assert await is_default_picture(backend, f"/events/{later_id}/poster.jpg")


async def test_events_stay_hidden_after_suspended_creator_is_erased(
    backend: Backend, party: Party
) -> None:
    await backend.restrict("profile", party.organizer.id, "suspend")
    await backend.publish(party.organizer.id, UserDeleted(id=party.organizer.id), version=100)
    await backend.restrict("profile", party.organizer.id)
    paths = [f"/{party.id}", f"/search?organizationId={party.cohost.id}"]
    assert await paths_showing(backend, party.id, paths, party.cohost) == []
    assert await is_default_picture(backend, party.poster)


async def test_buyer_keeps_hidden_event_and_is_refunded_by_admin_cancellation(
    backend: Backend, party: Party
) -> None:
    admin = await backend.administrator()
    buyer = await backend.register()
    order = await backend.buy(buyer, await backend.sell(party.organizer, party.id))
    await backend.restrict("profile", party.organizer.id, "suspend")
    await backend.restrict("profile", buyer.id, "suspend")
    paths = [f"/{party.id}", await calendar_path(backend, buyer)]
    assert await paths_showing(backend, party.city, paths, buyer) == paths
    for text in ("bank transfer", party.organizer.id):
        assert await paths_showing(backend, text, paths, buyer) == []

    path = f"/admin/events/{party.id}/cancellation"
    body = {"reason": "fraud", "caseId": str(uuid.uuid4())}
    for _ in range(2):
        response = await backend.events("POST", path, json=body, headers=admin.auth)
        assert response.json()["status"] == "CANCELLED"
    await backend.order(buyer, order["id"], "CANCELLED")
    (entry,) = await sent(backend, ActionAudited, actorId=admin.id, **body)
    assert (entry["action"], entry["targetId"]) == ("event.cancel", party.id)
    assert (await get(backend, f"/{party.id}", buyer))["status"] == "CANCELLED"


async def test_admin_cancellation_rejects_free_text_and_ended_event(
    backend: Backend, party: Party
) -> None:
    admin = await backend.administrator()
    path = f"/admin/events/{party.id}/cancellation"
    for field in ("reason", "caseId"):
        body = {"reason": "fraud", field: "Anna Rossi"}
        response = await backend.events("POST", path, json=body, headers=admin.auth)
        assert response.status_code == 400
        assert field in response.text
    for hours_ago, status in ((48, 409), (1, 200)):
        fields = {"status": "COMPLETED", "date": utc_now() - timedelta(hours=hours_ago)}
        await backend.databases["events"]["events"].update_one({"_id": party.id}, {"$set": fields})
        response = await backend.events("POST", path, json={"reason": "fraud"}, headers=admin.auth)
        assert response.status_code == status


async def test_admin_search_and_snapshot_include_hidden_events_but_no_drafts(
    backend: Backend, party: Party
) -> None:
    admin = await backend.administrator()
    slug = (await get(backend, f"/{party.id}"))["slug"]
    unlisted_id = await backend.create_event(party.organizer, title=party.city, unlisted=True)
    draft_id = await backend.create_event(party.organizer, title=party.city, status="DRAFT")
    await backend.restrict("event", party.id, "hide", "hold-payouts")
    for query, expected in {
        f"q={party.city[:-2]}": [unlisted_id, party.id],
        f"organizerId={party.organizer.id}&limit=1": [unlisted_id],
        f"q={party.id}": [party.id],
        f"q={party.id}&organizerId={admin.id}": [],
        f"q={draft_id}": [],
    }.items():
        page = await get(backend, f"/admin/events?{query}", admin)
        assert [event["eventId"] for event in page["items"]] == expected, query
    (event,) = (await get(backend, f"/admin/events?q={slug}", admin))["items"]
    assert (event["isHidden"], event["measures"]) == (True, ["hide", "hold-payouts"])

    service = await backend.service()
    snapshot = (await backend.events("GET", f"/internal/snapshots/{slug}", headers=service)).json()
    assert (snapshot["targetId"], snapshot["ownerId"]) == (party.id, party.organizer.id)
    assert f"/{snapshot['pictureKey']}" == party.poster
    assert "bank transfer" in snapshot["text"]
    response = await backend.events("GET", f"/internal/snapshots/{draft_id}", headers=service)
    assert response.status_code == 404


async def test_each_team_write_appends_one_audit_entry(backend: Backend, party: Party) -> None:
    manager = await join(backend, party.organizer, "manager")
    headers = acting_for(party.organizer, manager)
    other_id = await backend.create_event(party.cohost, collaboratorIds=[party.organizer.id])
    await backend.restrict("event", party.id, "hide")
    draft = json.dumps({"creatorId": party.organizer.id, "status": "DRAFT"})
    change = {"status": "PUBLISHED", "date": local_date(days=20)}
    venue_path = f"/venues/{uuid.uuid4()}"
    requests: dict[str, tuple[str, str, dict[str, Any]]] = {
        "event.create": ("POST", "/", {"files": {"event": (None, draft)}}),
        "event.update": ("PUT", f"/{party.id}", {"json": change}),
        "event.set-poster": ("POST", f"/{party.id}/poster", {"files": {"poster": picture()}}),
        "event.delete-poster": ("DELETE", f"/{party.id}/poster", {}),
        "event.cancel": ("DELETE", f"/{party.id}", {}),
        "event.delete": ("DELETE", f"/{party.id}", {}),
        "event.accept-invitation": ("PUT", f"/{other_id}/collaboration", {}),
        "event.leave": ("DELETE", f"/{other_id}/collaboration", {}),
        "venue.save": ("PUT", venue_path, {"json": {"location": {"name": "Sala", "city": "Bari"}}}),
        "venue.delete": ("DELETE", venue_path, {}),
    }
    for method, path, options in requests.values():
        (await backend.events(method, path, headers=headers, **options)).raise_for_status()
    rejected = await backend.events("DELETE", "/venues/free-text", headers=headers)
    assert rejected.status_code == 400
    entries = await sent(backend, ActionAudited, actorId=manager.id)
    assert sorted(entry["action"] for entry in entries) == sorted(requests)
