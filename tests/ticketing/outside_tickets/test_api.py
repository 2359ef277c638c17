"""Tickets that another platform sold: their import, the door, and their end."""

import asyncio
import base64
from datetime import timedelta
from typing import Any

import pytest

from client import eventually, local_date
from in_process.backend import Backend
from services.contracts.messages import EventDeleted
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.ticketing.core.domain import outside_codes, short_codes
from services.ticketing.imports import application as importer
from services.ticketing.outside_tickets import application
from services.ticketing.outside_tickets.application import OutsideRetention
from teams.steps import acting_for, join, verify_email
from ticketing.door.harness import Pass, Phone
from ticketing.imports.night import Night, effects, errors
from ticketing.moderation import audit_entries


@pytest.fixture
async def night(backend: Backend) -> Night:
    return await Night.open(backend)


async def scan(phone: Phone, code: str) -> str:
    return await phone.scan(Pass("", "", code))


def test_feed_row_has_the_values_that_the_door_app_expects() -> None:
    # web/tests/ticketing/scanner.test.ts has the same values.
    row_id = outside_codes.row_id("event", "TK-1001")
    sealed = short_codes.seal("ticket_0f8fad5b-d9cb-469f-a165-70867728950e", "TK-1001", row_id)
    assert row_id == "outside_f801db8c927e67dde05ae7040bae79c5"
    assert sealed.sealed_id == "fb07a6c5bf5d5bc2a91cdea57c74c704"


async def test_windows_file_takes_places_without_money_and_names_are_searchable(
    night: Night,
) -> None:
    text = (
        "Barcode;Nom;E-mail;Prix\r\nTK-1;Zoë Groß;zoe@example.com;15,00\r\nTK-2;Éloïse Cœur;;15,00"
    )
    file = base64.b64encode(text.encode("cp1252")).decode()

    forecast = await night.import_tickets(None, file=file, isDryRun=True)
    assert [column["field"] for column in forecast["columns"]] == [
        "code",
        "name",
        "ignored",
        "ignored",
    ]
    assert (effects(forecast), await night.available()) == ({"added": 2}, 5)
    assert await night.import_tickets(None, file=file) == forecast

    assert await night.available() == 3
    (attendee,) = await night.items("attendees?name=eloise coeur")
    assert attendee["attendeeName"] == "Éloïse Cœur"
    assert "example.com" not in await night.stored()
    database = night.door.database
    for collection, query in (
        ("ledger", {"eventId": night.event_id}),
        ("outbox", {"key": attendee["orderId"]}),
        ("audience_contacts", {"organizationId": night.door.sale.club.id}),
    ):
        assert await database[collection].find_one(query) is None
    entries = await audit_entries(night.backend, night.door.sale.club.id)
    assert [entry["action"] for entry in entries].count("event.import-tickets") == 1


@pytest.mark.smoke
async def test_same_code_is_valid_once_at_each_event(night: Night) -> None:
    other = await night.next_night()
    # The second code has the form of a short code.
    codes = ["https://tickety.example/t/aB3", "234567892345"]
    for event in (night, other):
        await event.import_tickets("\n".join(codes))
    for event in (night, other):
        phone = await event.door.phone()
        assert [await scan(phone, code) for code in codes] == ["accepted"] * 2
        assert [await scan(phone, code.upper()) for code in codes] == ["used"] * 2
    assert await scan(phone, "TK-404") == "unreadable"


async def test_scanner_gets_no_code_or_name_and_its_offline_scans_count_once(night: Night) -> None:
    await night.import_tickets("Code;Name\ntk-1001;Ada")
    scanner, lead = await night.door.phone(), await night.door.phone("lead")

    (page,), (lead_page,) = await scanner.sync(), await lead.sync()

    (row,) = page.json()["sealedTickets"]
    (ticket_id,) = lead.tickets
    sealed = short_codes.seal(ticket_id, "TK-1001", outside_codes.row_id(night.event_id, "TK-1001"))
    assert (row["id"], row["sealedId"]) == (sealed.salt, sealed.sealed_id)
    assert lead_page.json()["sealedTickets"] == [row]
    assert not any(secret in page.text.lower() for secret in ("tk-1001", '"ada"', ticket_id))
    ticket = Pass(ticket_id, "", "TK-1001")
    assert await scanner.upload(scanner.entry(ticket)) == ["stored"]
    assert await lead.upload(lead.entry(ticket)) == ["conflict: duplicate"]


async def test_account_checks_in_an_outside_code_of_its_own_event_only(night: Night) -> None:
    await night.import_tickets("TK-1")
    body = {"code": "tk-1", "eventId": night.event_id}
    stranger = await night.backend.register("organization")
    denied = await night.backend.ticketing("POST", "/admission", json=body, headers=stranger.auth)
    results = [(await night.door.send("POST", "/admission", **body)).json() for _ in range(2)]
    assert (denied.status_code, [item["admitted"] for item in results]) == (403, [True, False])


async def test_second_import_updates_cancels_and_keeps_check_ins(night: Night) -> None:
    vip = await night.backend.sell(night.door.sale.club, night.event_id, type="VIP", quantity=1)
    header = "Code;Name;Type;Status\n"
    await night.import_tickets("TK-1\nTK-2\nTK-3\nTK-4\nTK-5")
    phone = await night.door.phone()
    await scan(phone, "TK-1")
    text = header + "TK-6;Fay;;\nTK-1;Ada;;\nTK-2;;Gold;\nTK-3;;;refunded\nTK-4;;;\nTK-9;;;void"

    forecast = await night.import_tickets(text, isDryRun=True)
    result = await night.import_tickets(text, ticketTypes=[{"name": "gold", "ticketTypeId": vip}])

    assert forecast["unknownTypes"] == ["Gold"]
    assert effects(result) == {
        "added": 1,
        "updated": 2,
        "cancelled": 1,
        "unchanged": 1,
        "skipped": 1,
    }
    assert (await night.available(), await night.available(vip)) == (1, 0)
    verdicts = [await scan(phone, f"TK-{number}") for number in (1, 2, 3, 5)]
    assert verdicts == ["used", "accepted", "cancelled", "accepted"]
    text = header + "TK-1;;VIP;\nTK-4;;VIP;\ntk-5;;;"
    forecast = await night.import_tickets(text, isDryRun=True)
    assert errors(forecast) == {2: "type-fixed", 3: "sold-out", 4: "outside-code-taken"}
    assert errors(await night.import_tickets("TK-4", source="Other", isDryRun=True)) == {
        1: "outside-code-taken"
    }


async def test_cancelled_and_imported_again_a_used_ticket_admits_no_second_person(
    night: Night,
) -> None:
    await night.import_tickets("TK-1\nTK-2")
    phone = await night.door.phone()
    await scan(phone, "TK-1")
    for code in ("tk-1", "TK-2"):
        await night.send("POST", "outside-tickets/cancellations", code=code)
    assert await night.available() == 4

    assert effects(await night.import_tickets("TK-1\nTK-2", source="tickety")) == {"added": 2}

    assert [await scan(phone, code) for code in ("TK-1", "TK-2")] == ["used", "accepted"]
    (source,) = await night.items("outside-tickets/sources")
    assert source == {"source": "Tickety", "valid": 2, "arrived": 2, "cancelled": 0}
    assert await night.available() == 3


async def test_rows_beyond_the_capacity_of_the_event_import_nothing_unless_skipped(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(application, "BATCH", 2)
    (await night.send("PUT", "capacity", capacity=3)).raise_for_status()
    await night.backend.sell(night.door.sale.club, night.event_id, type="VIP", quantity=5)
    text = "Code;Type\nTK-1;\nTK-2;VIP\nTK-3;\nTK-4;VIP"

    rejected = await night.import_tickets(text)
    assert (rejected["code"], await night.stored()) == ("sold-out", "[]")
    assert "row 5" in rejected["detail"]
    result = await night.import_tickets(text, skipsInvalid=True)
    assert (result["added"], errors(result)) == (3, {5: "sold-out"})


@pytest.mark.smoke
async def test_concurrent_imports_and_sales_never_exceed_the_stock(night: Night) -> None:
    text = "TK-1\nTK-2\nTK-3\nTK-4"
    *results, first, second = await asyncio.gather(
        *(night.import_tickets(text, skipsInvalid=True) for _ in range(3)),
        night.backend.checkout(night.door.holder, night.type_id),
        night.backend.checkout(await night.backend.register(), night.type_id),
    )
    added = sum(result["added"] for result in results)
    (source,) = await night.items("outside-tickets/sources")
    assert added + first.is_success + second.is_success == 5
    assert (source["valid"], await night.available()) == (added, 0)


async def test_cancelling_a_source_keeps_other_sources_and_arrived_guests(night: Night) -> None:
    await night.import_tickets("Code;Name\nTK-1;Ada\nTK-2;Bob")
    await night.import_tickets("XY-1", source="Other")
    await scan(await night.door.phone(), "TK-1")
    result = await night.send("POST", "outside-tickets/source-cancellations", source="Tickety")
    assert (result.json()["cancelled"], await night.available()) == (1, 3)
    assert "Bob" not in await night.stored()


async def test_door_lead_imports_guests_but_no_tickets(night: Night) -> None:
    club = night.door.sale.club
    await verify_email(night.backend, club)
    headers = acting_for(club, await join(night.backend, club, "door-lead"))
    body: dict[str, Any] = {"text": "Ada Lovelace", "ticketTypeId": night.type_id}
    statuses = []
    for path, fields in (("guests", {}), ("outside-tickets", {"source": "Tickety"})):
        url = f"/events/{night.event_id}/{path}/imports"
        response = await night.backend.ticketing("POST", url, json=body | fields, headers=headers)
        statuses.append(response.status_code)
    assert statuses == [200, 403]


async def test_foreign_ticket_type_and_too_many_files_are_rejected(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    other = await night.next_night()
    assert (await night.import_tickets("TK-1", ticketTypeId=other.type_id))["status"] == 404
    monkeypatch.setattr(importer, "REQUESTS_PER_HOUR", 0)
    assert (await night.import_tickets("TK-1", isDryRun=True))["status"] == 429


async def test_tickets_survive_a_move_and_end_with_the_cancellation(night: Night) -> None:
    await night.import_tickets("TK-1\nTK-2")
    venue = {"name": "Cantina", "road": "Via Roma", "city": "Forlì", "lat": 44.2, "lon": 12.0}
    await night.door.edit_event(date=local_date(hours=5), location=venue)
    assert await scan(await night.door.phone(), "TK-1") == "accepted"

    await night.door.edit_event(status="CANCELLED")

    async def has_no_valid_ticket() -> bool:
        return not (await night.items("outside-tickets/sources"))[0]["valid"]

    await eventually(has_no_valid_ticket)
    assert (await night.import_tickets("TK-3"))["code"] == "guests-closed"


@pytest.mark.parametrize(("target", "measure"), [("event", "hide"), ("profile", "suspend")])
async def test_moderation_stops_imports_but_not_the_door(
    night: Night, target: str, measure: str
) -> None:
    await night.import_tickets("TK-1")
    phone = await night.door.phone()
    target_id = night.event_id if target == "event" else night.door.sale.club.id
    await night.backend.restrict(target, target_id, measure)
    for result in (await night.import_tickets("TK-2"), await night.import_guests("Ada")):
        assert result["code"] in {"sales-stopped", "account-suspended"}
    assert await scan(phone, "TK-1") == "accepted"


@pytest.mark.parametrize("end", ["retention", "deletion", "erasure"])
async def test_names_and_codes_are_erased(night: Night, end: str) -> None:
    await night.import_tickets("Code;Name\nTK-1;Lovelace")
    use_cases = night.backend.dependency("ticketing", "outside_tickets")
    club = night.door.sale.club

    async def is_erased_after(days: int) -> bool:
        tickets = use_cases.outside_tickets
        retention = OutsideRetention(
            events=use_cases.events,
            outside_tickets=tickets,
            clock=lambda: utc_now() + timedelta(days=days),
        )
        await retention.erase_expired()
        stored = await night.stored()
        return "Lovelace" not in stored and "TK-1" not in stored

    assert not await is_erased_after(29)
    if end == "deletion":
        await night.backend.publish(
            night.event_id, EventDeleted(event_id=night.event_id), version=9
        )
    if end == "erasure":
        await night.door.sale.erase(club)
    await night.backend.drain()
    assert await is_erased_after(32 if end == "retention" else 0)


async def test_restore_repeats_later_cancellations_only(night: Night) -> None:
    database = night.door.database
    own = {"eventId": night.event_id}
    await night.import_tickets("TK-1\nTK-2")
    await night.send("POST", "outside-tickets/cancellations", code="TK-1")
    await night.import_tickets("TK-1")
    backup = await database["orders"].find(own).to_list()
    stock = await database["ticket_types"].find_one({"_id": night.type_id}) or {}
    await night.send("POST", "outside-tickets/cancellations", code="TK-2")

    for row in backup:
        await database["orders"].replace_one({"_id": row["_id"]}, row)
    await database["ticket_types"].replace_one({"_id": night.type_id}, stock)
    logged = {"_id": {"$regex": "|".join(row["_id"] for row in backup)}}
    await database[revocations.RESTORED].insert_many(
        await database[revocations.COLLECTION].find(logged).to_list()
    )
    try:
        for _ in range(2):
            await night.backend.dependency("ticketing", "outside_tickets").reapply_revocations(
                None, None
            )
    finally:
        await database[revocations.RESTORED].delete_many(logged)

    phone = await night.door.phone()
    assert [await scan(phone, code) for code in ("TK-1", "TK-2")] == ["accepted", "cancelled"]
    assert await night.available() == 4
