"""Hosts and their allowances, notes, and pasted guest lists."""

import asyncio
import hashlib
from datetime import timedelta
from typing import Any

import httpx
import pytest

from in_process.backend import Backend
from services.contracts.messages import EventDeleted
from services.kit.runtime.clock import utc_now
from services.ticketing.guest_list import application
from services.ticketing.guest_list.application import GuestRetention
from services.ticketing.guest_list.domain import Invitation
from teams.steps import acting_for, join, verify_email
from ticketing.imports.night import Night, effects, errors


@pytest.fixture
async def night(backend: Backend) -> Night:
    night = await Night.open(backend)
    (await night.send("POST", "guest-hosts", name="DJ Mía", allowance=3)).raise_for_status()
    return night


async def add(night: Night, name: str = "Ada", **fields: Any) -> httpx.Response:
    return await night.send("POST", "guests", ticketTypeId=night.type_id, name=name, **fields)


async def hosts(night: Night) -> dict[str, tuple[int, int | None]]:
    items = await night.items("guest-hosts")
    return {host["name"]: (host["people"], host.get("allowance")) for host in items}


@pytest.mark.smoke
async def test_concurrent_additions_stay_within_the_allowance(night: Night) -> None:
    responses = await asyncio.gather(*(add(night, host="dj mia") for _ in range(5)))
    assert sorted(response.status_code for response in responses) == [201, 201, 201, 409, 409]
    assert await hosts(night) == {"DJ Mía": (3, 3)}
    assert (await add(night, host="Leo")).json()["code"] == "unknown-host"


async def test_edits_count_against_the_allowance_and_a_lower_one_removes_no_guest(
    night: Night,
) -> None:
    own = f"guests/{(await add(night, host='DJ Mía', plusOnes=1)).json()['id']}"
    other = f"guests/{(await add(night, plusOnes=1)).json()['id']}"
    for path, plus_ones in ((own, 3), (other, 1)):
        response = await night.send("PUT", path, name="Ada", host="DJ Mía", plusOnes=plus_ones)
        assert response.json()["code"] == "allowance-used"

    host_id = (await night.send("POST", "guest-hosts", name="DJ Mía", allowance=1)).json()["id"]
    assert await hosts(night) == {"DJ Mía": (2, 1)}
    await night.send("DELETE", f"guest-hosts/{host_id}")
    edited = await night.send("PUT", own, name="Ada L.", host="DJ Mía", plusOnes=1, note="Bar")
    assert (edited.json()["host"], edited.json()["note"]) == ("DJ Mía", "Bar")


async def test_host_cannot_change_after_a_guest_has_arrived(night: Night) -> None:
    path = f"guests/{(await add(night, host='DJ Mía', plusOnes=1)).json()['id']}"
    await night.send("POST", "guest-hosts", name="Leo")
    lead = await night.door.phone("lead")
    await lead.sync()
    assert await lead.scan(None, ticketId=next(iter(lead.tickets))) == "accepted"

    for host in ({}, {"host": "Leo"}):
        response = await night.send("PUT", path, name="Ada", plusOnes=1, **host)
        assert response.json()["code"] == "host-fixed"

    assert (await night.send("PUT", path, name="Ada L.", host="dj mia", plusOnes=1)).is_success
    assert (await hosts(night))["DJ Mía"] == (2, 3)


async def test_pasted_list_adds_once_and_updates_the_second_time(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(application, "IMPORT_BATCH", 1)
    cut_off = "2099-01-01T01:00:00Z"
    results = await asyncio.gather(
        *(night.import_guests("Zoë +1\nBob", host="dj mia", validUntil=cut_off) for _ in range(2))
    )
    assert sum(result["added"] for result in results) == 2

    text = "Name;+1;Note;Host\nZoë;0;;DJ Mia\nBob;;Backstage;DJ Mia\nBob;;;\n"
    text += "Cy;1;;DJ Mia\nDi;;;Leo\nEd;2;;"
    forecast = await night.import_guests(text, isDryRun=True)
    assert errors(forecast) == {5: "allowance-used", 6: "unknown-host", 7: "sold-out"}
    assert ((await night.import_guests(text))["code"], await night.available()) == (
        "allowance-used",
        2,
    )
    result = await night.import_guests(text, skipsInvalid=True)

    assert effects(result) == effects(forecast) == {"added": 1, "updated": 2, "invalid": 3}
    entries = {
        (item["name"], item["quantity"], item.get("host"), item.get("note"), "validUntil" in item)
        for item in await night.items("guests")
    }
    assert entries == {
        ("Zoë", 1, "DJ Mía", None, True),
        ("Bob", 1, "DJ Mía", "Backstage", True),
        ("Bob", 1, None, None, False),
    }


async def test_import_takes_the_tickets_that_are_reserved_for_guests(night: Night) -> None:
    (await night.send("PUT", f"guest-reservations/{night.type_id}", size=5)).raise_for_status()
    assert errors(await night.import_tickets("TK-1", isDryRun=True)) == {1: "sold-out"}
    assert effects(await night.import_guests("Ada +3\nBob")) == {"added": 2}


async def test_only_a_lead_device_gets_note_and_host(night: Night) -> None:
    await add(night, host="DJ Mía", note="Backstage", validUntil="2099-01-01T01:00:00Z")
    remarks = []
    for kind in ("lead", "scanner"):
        phone = await night.door.phone(kind)
        await phone.sync()
        (row,) = phone.tickets.values()
        remarks.append((row.get("host"), row.get("note")))
    assert remarks == [("DJ Mía", "Backstage"), (None, None)]
    lead = await night.door.phone("lead")
    await lead.scan(None, ticketId=row["id"])
    assert (await night.items("guest-hosts"))[0]["arrived"] == 1


async def test_standing_host_has_the_allowance_at_each_event_unless_it_has_its_own(
    night: Night,
) -> None:
    other = await night.next_night()
    host = await other.send("POST", "guest-hosts", name="DJ Mía", allowance=1, scope="organization")
    await add(night, host="DJ Mía", plusOnes=1)
    await add(other, host="DJ Mía")
    assert [await hosts(night), await hosts(other)] == [{"DJ Mía": (2, 3)}, {"DJ Mía": (1, 1)}]
    assert (await night.send("POST", "guest-hosts", name="Leo", scope="series")).status_code == 400

    club = night.door.sale.club
    await verify_email(night.backend, club)
    limited = await join(night.backend, club, "manager", event_ids=[night.event_id])
    lead = await join(night.backend, club, "door-lead")
    stranger = await Night.open(night.backend)
    path = f"/events/{night.event_id}/guest-hosts"
    removal = f"guest-hosts/{host.json()['id']}"
    responses = [
        await night.backend.ticketing(method, url, json=body, headers=acting_for(club, member))
        for member, method, url, body in (
            (lead, "POST", path, {"name": "DJ Mía", "allowance": 99}),
            (limited, "POST", path, {"name": "DJ Mía", "scope": "organization"}),
            (limited, "DELETE", f"/events/{night.event_id}/{removal}", None),
            (limited, "POST", path, {"name": "Leo"}),
        )
    ]
    responses.append(await stranger.send("DELETE", removal))
    assert [response.status_code for response in responses] == [403, 403, 403, 200, 404]


async def test_duplicate_gets_the_hosts_with_the_door_settings(night: Night) -> None:
    await add(night, host="DJ Mía")
    draft = await night.next_night(status="DRAFT")
    assert (await night.send("GET", "copy-options")).json()["hasDoorSettings"]
    for copies_door, expected in ((False, {}), (True, {"DJ Mía": (0, 3)})):
        body = {"sourceEventId": night.event_id, "includesDoorSettings": copies_door}
        (await draft.send("PUT", "sale-setup", **body)).raise_for_status()
        assert await hosts(draft) == expected


async def test_note_is_erased_with_the_name_also_after_the_previous_release(night: Night) -> None:
    removed = (await add(night, note="Removed")).json()["id"]
    by_old_release = (await add(night, note="Older")).json()["id"]
    await add(night, note="Expired", host="DJ Mía")
    use_cases = night.backend.dependency("ticketing", "guests")

    async def notes_after(days: int) -> list[str]:
        await GuestRetention(
            events=use_cases.events,
            guest_list=use_cases.guest_list,
            clock=lambda: utc_now() + timedelta(days=days),
        ).erase_expired()
        stored = await night.stored()
        return [note for note in ("Removed", "Older", "Expired") if note in stored]

    await night.send("DELETE", f"guests/{removed}")
    await night.door.database["orders"].update_one(
        {"_id": by_old_release}, {"$set": {"guest.isErased": True}}
    )
    assert [await notes_after(0), await notes_after(32)] == [["Expired"], []]
    assert await hosts(night) == {"DJ Mía": (1, 3)}


async def test_hosts_end_with_their_event_or_organization(night: Night) -> None:
    backend = night.backend
    club = night.door.sale.club
    other = await night.next_night()
    await other.send("POST", "guest-hosts", name="Leo")
    await other.send("POST", "guest-hosts", name="Standing", scope="organization")
    await add(other, host="Leo")

    async def names() -> set[str]:
        await backend.drain()
        await backend.dependency("ticketing", "guest_hosts").hosts.delete_without_event()
        return set(
            await night.door.database["guest_hosts"].distinct("name", {"organizationId": club.id})
        )

    await backend.publish(night.event_id, EventDeleted(event_id=night.event_id), version=9)
    assert await names() == {"Leo", "Standing"}
    await night.door.sale.erase(club)
    assert await names() == set()
    stored = await other.stored()
    assert not any(text in stored for text in ("'Leo'", club.id))


def test_digest_without_note_and_host_is_that_of_the_previous_release() -> None:
    fields = (
        b'"type_id":"t","name":"Ada","quantity":1,"valid_until":null,"email":"","language":"en"'
    )
    expected = hashlib.sha256(b'{"kind":"guest-list",' + fields + b"}").hexdigest()
    digests = [
        Invitation(kind="guest-list", type_id="t", name="Ada", quantity=1, host=host).digest
        for host in ("", "Mia")
    ]
    assert digests[0] == expected != digests[1]
