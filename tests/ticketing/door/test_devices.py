"""Pairing, revoking and syncing door devices, and what a device can read."""

import asyncio
import gzip
import random
import uuid
from datetime import timedelta
from typing import Any
from unittest.mock import ANY, AsyncMock

import pymongo
import pytest

from client import local_date
from in_process.backend import Backend
from services.kit.restore_hooks import Restore
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations, shared_key
from services.ticketing.door.storage import feed
from services.ticketing.door.wiring import EPOCH_KEY
from ticketing.door.harness import HOUR, TWO_GATES, Door, now


@pytest.fixture
async def door(backend: Backend) -> Door:
    return await Door.open(backend)


@pytest.mark.smoke
async def test_pairing_code_works_once_and_no_secret_is_stored(door: Door) -> None:
    code = await door.pairing_code()

    responses = await asyncio.gather(*(door.pair(code) for _ in range(3)))

    assert sorted(response.status_code for response in responses) == [200, 403, 403]
    token = next(response.json()["token"] for response in responses if response.is_success)
    stored = str(await door.database["door_devices"].find_one({"eventId": door.sale.event_id}))
    assert token not in stored
    assert code not in stored


async def test_expired_or_revoked_pairing_code_is_rejected(door: Door) -> None:
    codes = [await door.pairing_code(), await door.pairing_code()]
    expired, revoked = (await door.get("devices"))["items"]
    change = {"$set": {"pairingExpiresAt": utc_now() - timedelta(seconds=1)}}
    await door.database["door_devices"].update_one({"_id": expired["id"]}, change)
    await door.send("DELETE", f"devices/{revoked['id']}")

    assert [(await door.pair(code)).status_code for code in codes] == [403, 403]


@pytest.mark.smoke
async def test_revoked_device_cannot_read_or_invalidate_tickets(door: Door) -> None:
    stolen = await door.phone("lead")
    ticket = await door.ticket()
    scan = stolen.entry(None, ticketId=ticket.id)
    await door.send("DELETE", f"devices/{stolen.id}")

    for path, body in [("sync", {}), ("scans", scan), ("order-lookup", {"code": ticket.code})]:
        assert (await stolen.post(path, **body)).json()["code"] == "device-revoked"
    assert await stolen.upload(scan, scan) == ["conflict: revoked-device", "duplicate"]
    assert await door.status(ticket) == "ACTIVE"

    assert await (await door.phone("lead")).upload(scan) == ["stored"]
    assert await door.status(ticket) == "USED"


async def test_device_is_revoked_when_its_organization_leaves_the_event(door: Door) -> None:
    phone = await door.phone()
    change = {"$set": {"organizationId": "former-collaborator"}}
    await door.database["door_devices"].update_one({"_id": phone.id}, change)

    assert (await phone.post("sync")).json()["code"] == "device-revoked"


async def test_expired_device_can_only_upload(door: Door) -> None:
    phone = await door.phone()
    dates = {"date": local_date(hours=-20), "endDate": local_date(hours=-13)}
    await door.database["events"].update_one({"_id": door.sale.event_id}, {"$set": dates})

    assert (await phone.post("sync")).json()["code"] == "device-expired"
    earlier = phone.entry(None, "walk-in", deviceTime=now() - 2 * HOUR)
    results = await phone.upload(earlier, phone.entry(None, "walk-in"))
    assert results == ["stored", "conflict: expired-device"]
    added = await door.send("POST", "devices", name="Late", kind="lead", gateId="main")
    assert added.json()["code"] == "door-closed"


async def test_backdated_scan_days_after_the_capped_expiry_changes_nothing(door: Door) -> None:
    await door.set_rules(validUntil=(utc_now() + timedelta(hours=5)).isoformat())
    phone = await door.phone(gate="a")
    ticket = await door.ticket()
    dates = {"date": local_date(hours=-130), "endDate": local_date(hours=-120)}
    await door.database["events"].update_one({"_id": door.sale.event_id}, {"$set": dates})

    results = await phone.upload(phone.entry(ticket, deviceTime=now() - 125 * HOUR))

    assert (results, await door.status(ticket)) == (["conflict: expired-device"], "ACTIVE")


async def test_entry_cannot_close_long_after_the_event(door: Door) -> None:
    valid_until = (utc_now() + timedelta(days=3)).isoformat()
    response = await door.send("PUT", "rules", gates=TWO_GATES, validUntil=valid_until)
    assert response.status_code == 400


async def test_device_without_requests_is_listed_as_silent(door: Door) -> None:
    phone = await door.phone()
    change = {"$set": {"lastSeenAt": utc_now() - timedelta(minutes=2)}}
    await door.database["door_devices"].update_one({"_id": phone.id}, change)

    assert (await door.get("live"))["devices"][0]["isSilent"]
    await phone.post("sync", unsentScans=7)
    (device,) = (await door.get("live"))["devices"]
    assert (device["isSilent"], device["unsentScans"]) == (False, 7)


@pytest.mark.smoke
async def test_scanner_cannot_read_sales_names_or_another_event(door: Door) -> None:
    other = await Door.open(door.backend, title="Another party")
    foreign = await other.ticket()
    scanner = await door.phone()
    lead = await door.phone("lead")
    scanned = await door.ticket()
    unscanned = await door.ticket()

    own = await scanner.post("scans", **scanner.entry(scanned))
    lookup = await scanner.post("order-lookup", code=scanned.code)
    seen = "".join(response.text for response in (own, lookup, *await scanner.sync()))
    for secret in (door.holder.username, unscanned.id, foreign.id, "price", "sold"):
        assert secret not in seen

    response = (await lead.post("scans", **lead.entry(foreign))).json()
    assert (response["verdict"], response["otherEvent"]["title"]) == (
        "other-event",
        "Another party",
    )
    assert response["otherEvent"]["startsAt"] == (await other.phone()).config["event"]["startsAt"]
    assert "ticket" not in response
    assert await lead.scan(None, ticketId=foreign.id) == "unknown"
    assert (await lead.post("order-lookup", code=foreign.code)).status_code == 404
    assert await lead.upload(lead.entry(foreign)) == ["conflict: other-event"]
    assert await other.status(foreign) == "ACTIVE"
    assert other.holder.username not in (await door.send("GET", "scans")).text
    assert (await other.send("DELETE", f"devices/{lead.id}")).status_code == 404

    headers = {"Authorization": f"Bearer {scanner.token}"}
    for name in ("sales", "attendees", "orders", "door/live", "door/scans"):
        path = f"/events/{door.sale.event_id}/{name}"
        assert (await door.backend.ticketing("GET", path, headers=headers)).status_code == 401
    assert (await door.send("POST", "/door/sync", unsentScans=0)).json()["code"] == "unknown-device"


async def test_strict_mode_assigns_each_order_one_gate_with_one_device(door: Door) -> None:
    await door.set_rules(isStrict=True)
    phones = {gate["name"]: await door.phone(gate=gate["id"]) for gate in TWO_GATES}
    tickets = await door.tickets(8)

    (gate_name,) = {(await door.held(ticket.id, "/gate"))["gateName"] for ticket in tickets}
    assigned = phones.pop(gate_name)
    (other,) = phones.values()

    assert [await other.scan(tickets[0]), await assigned.scan(tickets[0])] == [
        "wrong-gate",
        "accepted",
    ]
    second = await door.send("POST", "devices", name="Second", kind="scanner", gateId="a")
    assert second.json()["code"] == "gate-taken"


async def test_rules_must_fit_the_devices_and_ticket_types(door: Door) -> None:
    await door.set_rules()
    await door.phone(gate="a")
    await door.phone(gate="a")

    cases: list[tuple[dict[str, Any], str]] = [
        ({"gates": TWO_GATES, "isStrict": True}, "gate-taken"),
        ({"gates": TWO_GATES[1:]}, "gate-in-use"),
        ({"gates": TWO_GATES * 2}, "invalid"),
        ({"gates": [{**TWO_GATES[0], "typeIds": ["unknown"]}]}, "invalid"),
    ]
    for rules, code in cases:
        assert (await door.send("PUT", "rules", **rules)).json()["code"] == code


async def test_sync_delivers_each_kind_of_revocation(door: Door) -> None:
    phone = await door.phone()
    refunded, reissued, disputed = [await door.ticket() for _ in range(3)]
    await phone.sync()
    assert phone.tickets == {}

    await door.refund(refunded)
    await door.send("POST", f"/tickets/{reissued.id}/reissue", generation=0)
    await door.set_stored_fields(disputed, status="DISPUTED")

    assert (await phone.synced(refunded))["revoked"] == "refunded"
    assert phone.tickets[reissued.id]["generation"] == 1
    assert phone.tickets[disputed.id]["revoked"] == "disputed"
    await door.set_stored_fields(disputed, status="ACTIVE")
    (page,) = await phone.sync()
    assert page.json()["tickets"] == [
        {"id": disputed.id, "typeId": door.sale.type_id, "shortCodeHash": ANY}
    ]


async def test_sync_delivers_scheduled_refunds_and_cancellation(door: Door) -> None:
    phone = await door.phone()
    ticket = await door.ticket()
    event = {"_id": door.sale.event_id}
    scheduled = {"$set": {"scheduledRefund": "REFUNDED"}}

    await door.database["ticket_types"].update_one({"_id": door.sale.type_id}, scheduled)
    row = await phone.synced(ticket)
    # The refund job may already have finished.
    revoked_types = phone.config["rules"]["revokedTypes"]
    assert "refunded" in {row.get("revoked"), revoked_types.get(door.sale.type_id)}
    await door.database["events"].update_one(event, {"$set": {"status": "CANCELLED"}})
    await phone.sync()
    assert phone.config["rules"]["isCancelled"]


async def test_cursor_does_not_skip_a_change_that_commits_after_a_later_one(door: Door) -> None:
    phone = await door.phone()
    slow = await door.ticket()
    fast = await door.ticket()
    await phone.sync()
    orders = door.database["orders"]
    change = {"$set": {"tickets.0.status": "DISPUTED"}, "$inc": {"version": 1}}

    async with orders.database.client.start_session() as session:
        await session.start_transaction()
        await orders.update_one({"_id": slow.order_id}, change, session=session)
        await door.set_stored_fields(fast, status="REFUNDED")
        await phone.sync()
        assert phone.tickets.keys() == {fast.id}
        await session.commit_transaction()

    assert (await phone.synced(slow))["revoked"] == "disputed"


async def test_lead_gets_all_pages_and_forgets_an_erased_name(
    door: Door, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(feed, "PAGE_SIZE", 2)
    monkeypatch.setattr(feed, "STAMP_SIZE", 1)
    tickets = [await door.ticket() for _ in range(5)]
    # The second device reads a feed that is already stamped.
    for lead in (await door.phone("lead"), await door.phone("lead")):
        assert len(await lead.sync()) > 1
        assert lead.tickets.keys() == {ticket.id for ticket in tickets}
    await lead.scan(tickets[0])
    assert (await lead.synced(tickets[0]))["name"] == door.holder.username

    await door.sale.erase(door.holder)

    assert (await lead.synced(tickets[0]))["name"] == ""


async def test_scans_are_exported_and_devices_are_erased(door: Door) -> None:
    phone = await door.phone()
    ticket = await door.ticket()
    await phone.scan(ticket)
    queries = door.backend.dependency("ticketing", "door").reports.queries

    assert [scan.ticket_id async for scan in queries.iter_by_holder(door.holder.id)] == [ticket.id]
    await door.sale.erase(door.sale.club)
    assert (await phone.post("sync")).json()["code"] == "unknown-device"


async def test_restore_resets_devices_and_revives_no_credential(door: Door) -> None:
    database = door.database
    service = door.backend.running_service("ticketing")
    phone = await door.phone()
    stolen = await door.phone()
    used_code = await door.pairing_code()
    tickets = await door.tickets(2)
    await phone.sync()
    event = {"eventId": door.sale.event_id}
    names = ("orders", "door_devices", "door_scans")
    backup = {name: await database[name].find(event).to_list() for name in names}

    lost = phone.entry(tickets[0], isOnline=True)
    await phone.post("scans", **lost)
    await door.pair(used_code)
    await door.send("DELETE", f"devices/{stolen.id}")
    late = await door.phone()
    unsent = late.entry(tickets[1])

    for name, rows in backup.items():
        await database[name].delete_many(event)
        for row in rows:
            await database[name].insert_one(row)
    log = await database[revocations.COLLECTION].find({"_id": {"$regex": stolen.id}}).to_list()
    await database[revocations.RESTORED].delete_many({})
    await database[revocations.RESTORED].insert_many(log)
    hooks = service.restore_hooks
    assert hooks.reapply_revocations
    await hooks.reapply_revocations(Restore(id="restore", target=utc_now()), AsyncMock())
    assert EPOCH_KEY in hooks.replaced_keys
    await database[shared_key.COLLECTION].delete_one({"_id": EPOCH_KEY})
    await door.backend.dependency("ticketing", "door").sync.epoch.prepare()

    assert (await phone.sync())[0].json()["isReset"]
    assert await phone.upload(lost) == ["stored"]
    assert (await stolen.post("sync")).json()["code"] == "device-revoked"
    assert (await door.pair(used_code)).status_code == 403
    assert (await late.post("sync")).json()["code"] == "unknown-device"
    assert await (await door.phone()).upload(unsent) == ["stored"]
    assert [await door.status(ticket) for ticket in tickets] == ["USED", "USED"]


@pytest.mark.long
async def test_first_sync_of_twenty_thousand_used_tickets_is_about_one_megabyte(door: Door) -> None:
    """The worst case: one order per ticket, all checked in. The gateway compresses responses."""
    template = await door.database["orders"].find_one({"_id": (await door.ticket()).order_id})
    assert template
    generator = random.Random(66)  # noqa: S311 - test data
    syllables = [consonant + vowel for consonant in "bcdfghjklmnprstvwz" for vowel in "aeiou"]
    words = ["".join(generator.choices(syllables, k=3)).title() for _ in range(5_000)]

    def used_order() -> dict[str, Any]:
        used_at = utc_now() - timedelta(seconds=generator.uniform(0, 4 * 3600))
        state = {"presence": "inside", "scannedAt": used_at, "usedAt": used_at}
        ticket = template["tickets"][0] | {
            "id": f"ticket_{uuid.uuid4()}",
            "attendeeName": f"{generator.choice(words[:500])} {generator.choice(words)}",
            "status": "USED",
            "usedAt": used_at,
            "door": {**state, "gateId": generator.choice("abcd")},
        }
        return template | {"_id": f"order_{uuid.uuid4()}", "tickets": [ticket]}

    for _ in range(20):
        await door.database["orders"].insert_many([used_order() for _ in range(1_000)])
    try:
        for kind in ("scanner", "lead"):
            phone = await door.phone(kind)
            size = sum(len(gzip.compress(page.content, 5)) for page in await phone.sync())
            print(f"first sync of a {kind}: {size} bytes")  # noqa: T201 - shown with `pytest -s`
            assert len(phone.tickets) >= 20_000
            assert size < 1_200_000
    finally:
        with pymongo.timeout(120):
            await door.database["orders"].delete_many({"eventId": door.sale.event_id})
