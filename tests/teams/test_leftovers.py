"""What a member leaves behind stops working or is offered for revocation."""

from dataclasses import dataclass
from typing import Any

import httpx
import pytest

from client import Person
from in_process.backend import Backend
from recovery.test_revocations import after_target
from security.steps import notice_email
from services.contracts.messages import DELETED_USER_ID
from services.kit.identity import memberships
from services.ticketing.leftovers import application
from teams.steps import acting_for, join, verify_email
from teams.test_door import add_phone, send
from ticketing.door.harness import TWO_GATES, Door, Phone

DEVICE = {"name": "Phone", "kind": "lead", "gateId": "main"}


@dataclass
class Team:
    """A club with an event, its manager, and an organization that the manager controls."""

    door: Door
    manager: Person
    accomplice: Person

    @property
    def backend(self) -> Backend:
        return self.door.backend

    @property
    def club(self) -> Person:
        return self.door.sale.club

    @property
    def event_path(self) -> str:
        return f"/events/{self.door.sale.event_id}"

    async def edit_event(self, headers: dict[str, str], **fields: Any) -> httpx.Response:
        path = f"/{self.door.sale.event_id}"
        date = (await self.backend.events("GET", path)).json()["date"]
        body = {"status": "PUBLISHED", "date": date, **fields}
        return await self.backend.events("PUT", path, json=body, headers=headers)

    async def invite_accomplice(self, *, accept: bool = True) -> None:
        headers = acting_for(self.club, self.manager)
        (await self.edit_event(headers, collaboratorIds=[self.accomplice.id])).raise_for_status()
        if accept:
            await self.backend.accept_invitation(self.accomplice, self.door.sale.event_id)
        await self.backend.drain()

    async def as_accomplice(self, method: str, path: str, **body: Any) -> httpx.Response:
        path = path if path.startswith("/") else f"{self.event_path}/{path}"
        headers = await self.backend.stepped_up(self.accomplice)
        return await self.backend.ticketing(method, path, json=body or None, headers=headers)

    async def accomplice_phone(self) -> Phone:
        added = (await self.as_accomplice("POST", "door/devices", **DEVICE)).json()
        paired = (await self.door.pair(added["pairingUrl"].partition("#")[2])).json()
        return Phone(self.backend, paired["token"], paired["config"], {})

    async def end_membership(self, how: str = "removed") -> None:
        member = f"/organizations/{self.club.id}/members/{self.manager.id}"
        method, path, body, caller = {
            "removed": ("DELETE", member, None, self.club),
            "demoted": ("PUT", member, {"role": "scanner"}, self.club),
            "left": ("DELETE", f"/memberships/{self.club.id}", None, self.manager),
            "deleted": ("DELETE", f"/{self.manager.id}", None, self.manager),
        }[how]
        headers = await self.backend.stepped_up(caller)
        (await self.backend.users(method, path, json=body, headers=headers)).raise_for_status()
        await self.backend.drain()

    async def leftovers(self, **params: str) -> dict[str, Any]:
        """Return the items of both services by kind."""
        path = f"/organizations/{self.club.id}/leftovers"
        responses = [
            await service("GET", path, params=params, headers=self.club.auth)
            for service in (self.backend.events, self.backend.ticketing)
        ]
        return {item["kind"]: item for response in responses for item in response.json()["items"]}

    async def decide(self, item: Any, action: str) -> httpx.Response:
        service = self.backend.events if item["kind"] == "co-host" else self.backend.ticketing
        body = {name: item.get(name) for name in ("kind", "id", "addedBy", "count")}
        path = f"/organizations/{self.club.id}/leftovers/decisions"
        return await service("POST", path, json={**body, "action": action}, headers=self.club.auth)

    async def add(self, path: str, **body: Any) -> Any:
        response = await send(self.door, self.manager, "POST", f"{self.event_path}/{path}", **body)
        return response.raise_for_status().json()


@pytest.fixture
async def team(backend: Backend, monkeypatch: pytest.MonkeyPatch) -> Team:
    monkeypatch.setattr(memberships, "CACHE_SECONDS", 0)
    door = await Door.open(backend)
    await verify_email(backend, door.sale.club)
    manager = await join(backend, door.sale.club, "manager")
    return Team(door, manager, await backend.register("organization"))


async def test_co_host_cannot_export_attendees_revoke_other_devices_or_close_the_door(
    team: Team,
) -> None:
    await team.invite_accomplice()
    clubs, own = await team.door.phone(), await team.accomplice_phone()

    responses = [
        await team.as_accomplice("GET", "attendees/csv"),
        await team.as_accomplice("DELETE", f"door/devices/{clubs.id}"),
        await team.as_accomplice("PUT", "door/rules", gates=TWO_GATES),
        await team.as_accomplice("DELETE", f"door/devices/{own.id}"),
    ]

    assert [response.status_code for response in responses] == [403, 403, 403, 204]
    email = await notice_email(team.backend, team.club, "co-host-invited")
    assert team.manager.username in email["paragraphs"][0]
    assert team.accomplice.username in email["paragraphs"][0]


@pytest.mark.parametrize("how", ["removed", "demoted", "left", "deleted"])
async def test_co_host_is_paused_when_its_inviter_loses_access(team: Team, how: str) -> None:
    await team.invite_accomplice()
    phone = await team.accomplice_phone()
    ticket = await team.door.ticket()

    async def statuses() -> set[int]:
        responses = [
            await team.as_accomplice("GET", "attendees"),
            await team.as_accomplice("GET", "door/scans"),
            await team.as_accomplice("POST", "/admission", code=ticket.code),
            await team.as_accomplice("DELETE", f"/tickets/{ticket.id}/admission"),
            await team.edit_event(team.accomplice.auth, description="Changed"),
        ]
        return {response.status_code for response in responses}

    assert await team.leftovers() == {}
    await team.end_membership(how)

    assert await statuses() == {403}
    assert (await phone.post("sync")).json()["code"] == "device-revoked"
    item = (await team.leftovers())["co-host"]
    assert item["addedBy"] == (DELETED_USER_ID if how == "deleted" else team.manager.id)
    if how in {"left", "deleted"}:
        email = await notice_email(team.backend, team.club, "member-left")
        assert email["linkPath"] == "/organizer/team"

    (await team.decide(item, "keep")).raise_for_status()
    await team.backend.drain()
    assert await statuses() == {200, 204}
    assert await team.leftovers() == {}


async def test_invitation_of_a_removed_member_cannot_be_accepted(team: Team) -> None:
    await team.invite_accomplice(accept=False)
    await team.end_membership()

    path = f"/{team.door.sale.event_id}/collaboration"
    assert (await team.backend.events("PUT", path, headers=team.accomplice.auth)).status_code == 403
    assert list(await team.leftovers()) == ["co-host"]


async def test_owner_revokes_everything_that_a_member_leaves_behind(
    team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(application, "REVOCATIONS_PER_DECISION", 2)
    await team.invite_accomplice()
    clubs_phone = await team.door.phone()
    scanner = await add_phone(team.door, team.manager, "scanner")
    pairing = await team.add("door/devices", **DEVICE)
    link = (await team.add("promoters", name="Owl", ref="owl"))["salesUrl"]
    await team.add("promo-codes/batches", count=3, percentOff=100)
    guest = {"name": "Ada", "ticketTypeId": team.door.sale.type_id}
    await team.add("guests", **guest)
    await team.add("complimentary-tickets", **guest, email="ada@example.com")
    rows = {"text": "TK-1\nTK-2\nTK-3", "source": "Tickety", "ticketTypeId": guest["ticketTypeId"]}
    await team.add("outside-tickets/imports", **rows)

    items = await team.leftovers(memberId=team.manager.id)
    assert {kind: (item["count"], item["givesAccess"]) for kind, item in items.items()} == {
        "co-host": (1, True),
        "lead-device": (1, True),
        "scanner": (1, True),
        "promoter-link": (1, True),
        "promo-code": (3, False),
        "guest-list": (1, False),
        "complimentary": (1, False),
        "outside-tickets": (3, False),
    }
    await team.end_membership()
    assert await team.leftovers() == items
    for item in items.values():
        while (await team.decide(item, "revoke")).json()["hasMore"]:
            pass
    await team.backend.drain()

    assert await team.leftovers() == {}
    assert (await team.as_accomplice("GET", "attendees")).status_code == 403
    assert (await scanner.post("sync")).json()["code"] == "device-revoked"
    assert (await team.door.pair(pairing["pairingUrl"].partition("#")[2])).status_code == 403
    headers = {"Authorization": f"Bearer {link.partition('#')[2]}"}
    response = await team.backend.ticketing("GET", "/promoter/sales", headers=headers)
    assert response.status_code == 401
    codes = (await team.door.get(f"{team.event_path}/promo-codes"))["items"]
    assert {code["status"] for code in codes} == {"disabled"}
    assert (await team.door.get(f"{team.event_path}/guests"))["items"] == []
    await clubs_phone.sync()


async def test_kept_items_outlast_the_member_unless_they_have_grown(team: Team) -> None:
    lead = await add_phone(team.door, team.manager, "lead")
    guest = {"name": "Ada", "ticketTypeId": team.door.sale.type_id}
    await team.add("guests", **guest)
    items = await team.leftovers(memberId=team.manager.id)
    await team.add("guests", **guest)

    assert (await team.decide(items["guest-list"], "keep")).status_code == 409
    assert (await team.decide(items["lead-device"], "keep")).status_code == 200
    await team.end_membership("deleted")

    await lead.sync()
    (item,) = (await team.leftovers()).values()
    assert (item["kind"], item["count"], item["addedBy"]) == ("guest-list", 2, DELETED_USER_ID)


async def test_records_without_an_author_are_offered_when_any_member_is_removed(team: Team) -> None:
    await team.invite_accomplice()
    await team.add("promoters", name="Owl", ref="owl")
    event_id = team.door.sale.event_id
    for service in ("events", "ticketing"):
        events = team.backend.databases[service]["events"]
        await events.update_one({"_id": event_id}, {"$unset": {"inviters": ""}})
    promoters = team.door.database["promoters"]
    await promoters.update_one({"eventId": event_id}, {"$unset": {"addedBy": ""}})

    items = await team.leftovers(memberId=team.manager.id)

    assert {kind: item.get("addedBy") for kind, item in items.items()} == dict.fromkeys(
        ("co-host", "promoter-link")
    )
    assert (await team.as_accomplice("GET", "attendees")).is_success
    await team.decide(items["co-host"], "revoke")
    await team.decide(items["promoter-link"], "keep")
    assert await team.leftovers(memberId=team.manager.id) == {}


@pytest.mark.smoke
async def test_decision_cannot_reach_the_records_of_another_organization(team: Team) -> None:
    await team.invite_accomplice()
    await team.add("promoters", name="Owl", ref="owl")
    await team.add("promo-codes", code="staff", percentOff=10)
    await add_phone(team.door, team.manager, "scanner")
    items = await team.leftovers(memberId=team.manager.id)

    for item in items.values():
        service = team.backend.events if item["kind"] == "co-host" else team.backend.ticketing
        body = {name: item[name] for name in ("kind", "id", "addedBy", "count")}
        path = f"/organizations/{team.accomplice.id}/leftovers/decisions"
        await service("POST", path, json={**body, "action": "keep"}, headers=team.accomplice.auth)

    assert await team.leftovers(memberId=team.manager.id) == items


async def test_removed_co_host_stays_removed_after_a_restore(team: Team) -> None:
    await team.invite_accomplice()
    hook = team.backend.dependency("events", "co_host_review").reapply_revocations

    async with after_target(team.backend.databases["events"], "events", hook):
        (await team.edit_event(team.club.auth, collaboratorIds=[])).raise_for_status()

    assert await team.leftovers(memberId=team.manager.id) == {}
