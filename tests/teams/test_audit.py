"""An organization's log has the actions of devices and administrators, and its exports."""

import json
import re
from datetime import timedelta
from pathlib import Path
from typing import Any

from client import Person
from fakes import Clock, Database, Outbox
from in_process.backend import Backend
from services.contracts.roles import MEMBER, ORGANIZATION
from services.kit.audit import VIEW_INTERVAL, ReadAudit
from services.kit.identity.verifier import Identity
from teams.steps import join, verify_email
from teams.test_door import add_phone
from ticketing.door.harness import Door

ROOT = Path(__file__).parents[2]


async def entries_of(backend: Backend, club: Person) -> list[Any]:
    await backend.drain()
    response = await backend.users("GET", f"/organizations/{club.id}/audit-log", headers=club.auth)
    return list(response.json()["items"])


async def test_override_names_a_person_online_and_offline(backend: Backend) -> None:
    door = await Door.open(backend)
    await verify_email(backend, door.sale.club)
    member = await join(backend, door.sale.club, "door-lead")
    lead = await add_phone(door, member, "lead")
    ticket = await door.ticket()
    await lead.scan(ticket)

    await lead.scan(ticket, overrideReason="Left to take a call", overrideBy="Ada")
    queued = lead.entry(ticket, overrideReason="From an app that asks for no name")
    assert await lead.upload(queued, queued) == ["stored", "duplicate"]

    overrides = (await door.get("overrides"))["items"]
    assert {scan.get("overrideBy") for scan in overrides} == {"Ada", None}
    assert [scan["actorId"] for scan in overrides] == [member.id] * 2
    entries = await entries_of(backend, door.sale.club)
    assert sorted(item["action"] for item in entries if item["actor"]["id"] == member.id) == [
        "door-device.add",
        "door-device.pair-lead",
        "member.join",
        "ticket.override",
        "ticket.override",
    ]


async def test_log_has_own_actions_and_those_of_an_unnamed_administrator(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, unlisted=True)
    administrator = await backend.administrator()
    path = f"/admin/events/{event_id}/cancellation"
    body = {"reason": "fraud"}
    headers = await backend.stepped_up(administrator)
    (await backend.events("POST", path, json=body, headers=headers)).raise_for_status()

    entries = {item["action"]: item for item in await entries_of(backend, club)}

    assert entries["event.create"]["actor"]["id"] == club.id
    assert entries["event.cancel"]["isByPlatform"]
    assert administrator.id not in json.dumps(entries)


async def test_view_is_recorded_once_per_interval_and_export_always() -> None:
    clock = Clock()
    database = Database()
    outbox = Outbox(database)
    reads = ReadAudit(outbox=outbox, transaction=database.transaction, clock=clock)
    club = Identity("s", "club", frozenset({ORGANIZATION}), "web", 0.0)
    member = Identity("s", "club", frozenset({ORGANIZATION}), "web", 0.0, actor_id="ada")

    for elapsed in (timedelta(0), VIEW_INTERVAL / 2, VIEW_INTERVAL / 2):
        clock.now += elapsed
        await reads.record_view(club, "view", "event")
        await reads.record_export(club, "export", "event")
    await reads.record_view(member, "view", "event")
    await reads.record_export(Identity("s", "bob", frozenset({MEMBER}), "web", 0.0), "own", "bob")

    actions = [entry.action for entry in outbox.audited]
    assert actions == ["view", "export", "export", "view", "export", "view"]


def test_every_action_has_a_label() -> None:
    targets = (
        "event|order|ticket|ticket-type|promo-code|promoter|guest|door-device|co-host|leftover"
        "|seller|verification|member|invitation|venue|review|organization|notice|payout|team|contact"
        "|api-key"
        "|webhook"
        "|shift"
        "|series"
    )
    actions = {
        action
        for path in (ROOT / "services").rglob("*.py")
        if path.parent.name != "contracts" and "audit" in (source := path.read_text())
        for action in re.findall(rf'"((?:{targets})\.[a-z-]+)"', source)
    }
    texts = json.loads((ROOT / "web/src/languages/en.json").read_text())
    assert {action for action in actions if f"moderation.action.{action}" not in texts} == set()
