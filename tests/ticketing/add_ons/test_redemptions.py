"""Redeeming add-ons at door devices, online and offline."""

import asyncio

import pytest

from in_process.backend import Backend
from ticketing.add_ons.bar import Bar, upload
from ticketing.door.harness import MINUTE, now
from ticketing.moderation import error_of


@pytest.mark.smoke
async def test_each_unit_is_redeemed_once_and_checks_no_one_in(backend: Backend) -> None:
    bar = await Bar.open(backend)
    ticket = await bar.held_ticket(2)
    plain = await bar.held_ticket(0)
    phones = [await bar.phone(), await bar.phone()]
    first = phones[0]

    assert [await bar.redeem(first, ticket["code"], id="same") for _ in range(2)] == [
        "accepted"
    ] * 2
    verdicts = await asyncio.gather(*(bar.redeem(phone, ticket["code"]) for phone in phones * 2))
    assert sorted(verdicts) == ["accepted", "redeemed", "redeemed", "redeemed"]
    assert await bar.redeem(first, plain["code"]) == "not-bought"
    assert await bar.redeem(first, "nonsense") == "unreadable"

    after = await bar.ticket(ticket["id"])
    assert (after["status"]["value"], after["addOns"][0]["redeemed"]) == ("ACTIVE", 2)
    assert (await bar.figures(), await bar.conflicts()) == ((3, 2, 2, 12), [])
    assert await first.scan(None, code=ticket["code"]) == "accepted"


async def test_checked_in_ticket_shows_its_code_while_a_unit_is_left(backend: Backend) -> None:
    bar = await Bar.open(backend)
    ticket = await bar.held_ticket(1)
    phone = await bar.phone()
    assert await phone.scan(None, code=ticket["code"]) == "accepted"

    assert await bar.redeem(phone, (await bar.ticket(ticket["id"]))["code"]) == "accepted"
    assert "code" not in await bar.ticket(ticket["id"])


async def test_scanner_gets_add_ons_without_the_id_of_an_unscanned_ticket(backend: Backend) -> None:
    bar = await Bar.open(backend)
    ticket = await bar.held_ticket(1)
    phone = await bar.phone()

    (page,) = await phone.sync()
    assert phone.config["addOns"] == [{"id": bar.drink_id, "name": "Drink"}]
    (sealed,) = page.json()["sealedTickets"]
    assert sealed["addOns"] == [{"id": bar.drink_id, "quantity": 1, "redemptions": []}]
    assert ticket["id"] not in page.text

    assert await bar.redeem(await bar.phone(), ticket["shortCode"], id="one") == "accepted"
    await phone.sync()
    assert phone.tickets[ticket["id"]]["addOns"][0]["redemptions"][0]["id"] == "one"


async def test_only_a_lead_of_the_event_redeems_without_a_code(backend: Backend) -> None:
    bar = await Bar.open(backend)
    await backend.set_refund_policy(bar.sale.club, bar.sale.event_id, 100)
    ticket = await bar.held_ticket(2)
    scanner = await bar.phone()
    by_id = bar.redemption(None, ticketId=ticket["id"])

    assert (await scanner.post("redemptions", **by_id)).status_code == 403
    await upload(scanner, by_id)
    stranger = await (await Bar.open(backend)).phone("lead")
    assert await bar.redeem(stranger, None, ticketId=ticket["id"]) == "unknown"
    assert await bar.redeem(stranger, ticket["code"]) == "other-event"
    assert ((await bar.figures())[2], await bar.conflicts()) == (0, ["not-permitted"])

    # The organizer cannot take away the right to a return in this way, but the holder can.
    assert await bar.redeem(await bar.phone("lead"), None, ticketId=ticket["id"]) == "accepted"
    quote_path = f"/orders/{ticket['orderId']}/return-quote"
    assert (await bar.sale.call("GET", quote_path, bar.buyer))["amount"]["amount"] == 21
    assert await bar.redeem(scanner, ticket["code"]) == "accepted"
    assert error_of(await bar.sale.send("GET", quote_path, bar.buyer)) == (409, "not-refundable")


async def test_offline_redemptions_merge_and_the_excess_is_a_conflict(backend: Backend) -> None:
    bar = await Bar.open(backend)
    code = (await bar.held_ticket(2))["code"]
    phone = await bar.phone()
    late, *early = (bar.redemption(code, deviceTime=now() - age * MINUTE) for age in (1, 2, 3))

    assert await upload(phone, late, {"id": "x"}, late) == ["stored", "invalid", "duplicate"]
    other = await bar.phone()
    await upload(other, *early)
    (conflict,) = (await bar.sale.call("GET", "add-on-sales"))["conflicts"]
    assert (conflict["id"], conflict["kind"], conflict["deviceName"]) == (
        late["id"],
        "duplicate",
        "Bar",
    )
    assert (await bar.figures())[2] == 2

    # After a restore or a new pairing, a device uploads everything again.
    undos = [{**item, "isUndone": True} for item in early]
    assert await upload(other, *undos, *early, *undos) == ["stored"] * 2 + ["duplicate"] * 4
    assert ((await bar.figures())[2], await bar.conflicts()) == (1, ["repeated-undo"])
    assert (await phone.post("redemptions", **early[0])).status_code == 400
    assert await bar.redeem(phone, code) == "accepted"


async def test_only_its_own_device_or_a_lead_undoes_a_redemption_and_the_report_names_both(
    backend: Backend,
) -> None:
    bar = await Bar.open(backend)
    code = (await bar.held_ticket(2))["code"]
    own, other, lead = await bar.phone(), await bar.phone(), await bar.phone("lead")
    old = bar.redemption(code, deviceTime=now() - 16 * MINUTE)
    recent = bar.redemption(code)
    await upload(own, old, recent)
    undo_old, undo_recent = (
        bar.redemption(code, id=item["id"], isUndone=True) for item in (old, recent)
    )

    assert await upload(other, undo_recent) == ["invalid"]
    assert await upload(own, undo_old, undo_recent) == ["invalid", "stored"]
    assert await bar.conflicts() == []
    assert await upload(lead, undo_old) == ["stored"]
    assert await bar.conflicts() == ["repeated-undo"]

    devices = (await bar.sale.call("GET", "night-report"))["devices"]
    counts = {row["id"]: (row["redemptions"], row["redemptionUndos"]) for row in devices}
    assert (counts[own.id], counts[lead.id]) == ((2, 1), (0, 1))
    exported = (await bar.sale.send("GET", "night-report/csv")).text
    assert "Bar,2,1,1" in exported.partition("Redemptions by device")[2]


async def test_revoked_device_neither_uses_up_nor_restores_a_unit(backend: Backend) -> None:
    bar = await Bar.open(backend)
    code = (await bar.held_ticket(2))["code"]
    phone = await bar.phone()
    await bar.redeem(phone, code, id="before")
    await bar.sale.call("DELETE", f"door/devices/{phone.id}")

    assert (await phone.post("redemptions", **bar.redemption(code))).status_code == 401
    undo = bar.redemption(code, id="before", isUndone=True)
    assert await upload(phone, bar.redemption(code), undo) == ["stored", "invalid"]
    assert ((await bar.figures())[2], await bar.conflicts()) == (1, ["revoked-device"])


async def test_full_log_stops_uploads_but_not_the_holder(backend: Backend) -> None:
    bar = await Bar.open(backend)
    code = (await bar.held_ticket(1))["code"]
    stolen = await bar.phone()
    await bar.sale.call("DELETE", f"door/devices/{stolen.id}")

    statuses = await upload(stolen, *(bar.redemption(code) for _ in range(31)))

    assert statuses == ["stored"] * 30 + ["invalid"]
    assert await bar.redeem(await bar.phone(), code) == "accepted"
