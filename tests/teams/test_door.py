"""What team members see and do at the door, and what remains after they leave."""

from typing import Any

import httpx
import pytest

from client import Person
from in_process.backend import Backend
from services.kit.identity import memberships
from teams.steps import acting_for, join, verify_email
from ticketing.door.harness import Door, Phone


@pytest.fixture
async def door(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> Door:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    door = await Door.open(backend)
    await verify_email(backend, door.sale.club)
    return door


async def send(door: Door, member: Person, method: str, path: str, **body: Any) -> httpx.Response:
    headers = acting_for(door.sale.club, member)
    return await door.backend.ticketing(method, path, json=body or None, headers=headers)


async def add_phone(door: Door, member: Person, kind: str) -> Phone:
    path = f"/events/{door.sale.event_id}/door/devices"
    added = await send(door, member, "POST", path, name="Phone", kind=kind, gateId="main")
    paired = (await door.pair(added.json()["pairingUrl"].partition("#")[2])).json()
    return Phone(door.backend, paired["token"], paired["config"], {})


async def test_scanner_needs_a_code_sees_no_name_and_cannot_undo(door: Door) -> None:
    scanner = await join(door.backend, door.sale.club, "scanner")
    ticket = await door.ticket()

    for method, action in [("POST", "admission"), ("PUT", "verify"), ("DELETE", "admission")]:
        response = await send(door, scanner, method, f"/tickets/{ticket.id}/{action}")
        assert response.status_code == 403
    admission = (await send(door, scanner, "POST", "/admission", code=ticket.code)).json()
    assert (admission["admitted"], admission["attendeeName"]) == (True, "")


async def test_door_lead_sees_no_price_and_no_attendee_of_another_event(door: Door) -> None:
    lead = await join(door.backend, door.sale.club, "door-lead")
    await door.ticket()
    foreign = await (await Door.open(door.backend)).ticket()
    event_id = door.sale.event_id

    other = await send(door, lead, "POST", "/admission", code=foreign.code, eventId=event_id)
    attendees = await send(door, lead, "GET", f"/events/{event_id}/attendees")
    exported = await send(door, lead, "GET", f"/events/{event_id}/attendees/csv")

    assert (other.json()["attendeeName"], other.json()["type"]) == ("", "")
    assert "price" not in attendees.json()["items"][0]
    assert exported.text.splitlines()[1].split(",")[3:5] == ["", ""]


@pytest.mark.parametrize(
    "access", [None, {"role": "scanner"}, {"role": "door-lead", "eventIds": ["other"]}]
)
async def test_lead_device_is_revoked_when_its_member_loses_access(door: Door, access: Any) -> None:
    club = door.sale.club
    member = await join(door.backend, club, "door-lead")
    lead, scanner = [await add_phone(door, member, kind) for kind in ("lead", "scanner")]
    if access and "eventIds" in access:
        access = {**access, "eventIds": [await door.backend.create_event(club, unlisted=True)]}

    path = f"/organizations/{club.id}/members/{member.id}"
    method = "PUT" if access else "DELETE"
    assert (await door.backend.users(method, path, json=access, headers=club.auth)).is_success

    assert (await lead.post("sync")).json()["code"] == "device-revoked"
    await scanner.sync()
    devices = (await door.get("devices"))["items"]
    assert [device["status"] for device in devices] == ["revoked", "active"]
    assert {device["addedBy"] for device in devices} == {member.id}


async def test_lead_device_is_revoked_when_its_member_is_suspended(door: Door) -> None:
    member = await join(door.backend, door.sale.club, "door-lead")
    lead, scanner = [await add_phone(door, member, kind) for kind in ("lead", "scanner")]

    await door.backend.restrict("profile", member.id, "suspend")

    assert (await lead.post("sync")).json()["code"] == "device-revoked"
    await scanner.sync()


async def test_suspended_cohost_loses_door_and_attendees_until_reversal(backend: Backend) -> None:
    cohost = await backend.register("organization")
    door = await Door.open(backend, collaboratorIds=[cohost.id])
    event_path = f"/events/{door.sale.event_id}"
    await backend.accept_invitation(cohost, door.sale.event_id)
    await backend.drain()
    device = {"name": "Phone", "kind": "scanner", "gateId": "main"}
    added = await backend.ticketing(
        "POST", f"{event_path}/door/devices", json=device, headers=cohost.auth
    )
    paired = (await door.pair(added.json()["pairingUrl"].partition("#")[2])).json()
    phone = Phone(backend, paired["token"], paired["config"], {})
    ticket = await door.ticket()
    requests = [
        ("GET", f"{event_path}/attendees"),
        ("GET", f"{event_path}/door/devices"),
        ("POST", f"/tickets/{ticket.id}/admission"),
        ("DELETE", f"/tickets/{ticket.id}/admission"),
    ]

    async def allowed_requests(caller: Person) -> list[tuple[str, str]]:
        return [
            (method, path)
            for method, path in requests
            if (await backend.ticketing(method, path, headers=caller.auth)).is_success
        ]

    await backend.restrict("profile", cohost.id, "suspend")
    assert await allowed_requests(cohost) == []
    assert (await phone.post("sync")).json()["code"] == "device-revoked"

    await backend.restrict("profile", cohost.id)
    assert await allowed_requests(cohost) == requests
    await phone.sync()


async def test_member_is_recorded_on_scans_until_erased(door: Door) -> None:
    member = await join(door.backend, door.sale.club, "door-lead")
    lead = await add_phone(door, member, "lead")
    await add_phone(door, member, "scanner")
    ticket = await door.ticket()
    for method in ("POST", "DELETE"):
        await send(door, member, method, f"/tickets/{ticket.id}/admission")
    assert [scan["actorId"] for scan in (await door.get("scans"))["items"]] == [member.id] * 2

    await door.sale.erase(member)

    assert member.id not in str([await door.get("scans"), await door.get("devices")])
    assert (await lead.post("sync")).json()["code"] == "device-revoked"
