"""Short codes that door staff type, on a device or with an account."""

import hashlib
import uuid
from dataclasses import replace
from datetime import UTC, datetime

import pytest

from in_process.backend import Backend
from services.ticketing.core.domain import short_codes
from services.ticketing.door.application import short_codes as lookup
from services.ticketing.door.application.short_codes import ShortCodeLookup
from ticketing.door.harness import Door, Pass

# web/src/ticketing/scanner has a test with the same values.
TICKET_ID = "ticket_0f8fad5b-d9cb-469f-a165-70867728950e"
UNKNOWN = Pass("", "", "2222-2222-2222")


@pytest.fixture
async def door(backend: Backend) -> Door:
    return await Door.open(backend)


async def typed(door: Door, ticket: Pass) -> Pass:
    short_code = (await door.held(ticket.id))["shortCode"]
    return replace(ticket, code=short_code.lower().replace("-", " "))


def test_short_code_is_stable_and_depends_on_secret_and_generation() -> None:
    code = short_codes.derive(b"secret", TICKET_ID, 0)

    assert code == "57CJ-YFWQ-E9NH"
    assert short_codes.derive(b"secret", TICKET_ID, 1) != code
    assert short_codes.derive(b"other", TICKET_ID, 0) != code
    assert short_codes.seal(TICKET_ID, code) == short_codes.Sealed(
        salt="sealed_827a03f19ed2cba6",
        short_code_hash="135369d4adabbeae",
        sealed_id="5e36368189cfdf9363f992d18198ff26",
    )


@pytest.mark.parametrize("text", ["", "K7QM-4X2P", "K7QM-4X2P-9AC0", "K7QM-4X2P-9ACDE"])
def test_text_of_other_length_or_alphabet_is_no_short_code(text: str) -> None:
    assert short_codes.parse(text) is None


async def test_device_admits_a_short_code_once_and_only_at_its_event(door: Door) -> None:
    phone = await door.phone()
    online, offline = await door.tickets(2)
    other = await Door.open(door.backend)
    foreign = await typed(other, await other.ticket())

    assert await phone.scan(await typed(door, online)) == "accepted"
    assert await phone.scan(online) == "used"
    assert [await phone.scan(code) for code in (foreign, UNKNOWN)] == ["unknown", "unknown"]
    scans = [phone.entry(await typed(door, offline)), phone.entry(UNKNOWN)]
    assert await phone.upload(*scans) == ["stored", "conflict: unknown"]
    assert await door.status(offline) == "USED"


async def test_reissue_replaces_the_short_code(door: Door) -> None:
    phone = await door.phone()
    old = await typed(door, await door.ticket())
    await door.send("POST", f"/tickets/{old.id}/reissue", generation=0)
    new = await typed(door, old)

    row = await phone.synced(old)
    assert row["shortCodeHash"] == short_codes.salted_hash(
        old.id, short_codes.parse(new.code) or ""
    )
    assert [await phone.scan(old), await phone.scan(new)] == ["replaced", "accepted"]


async def test_sync_reveals_no_short_code_and_a_ticket_id_only_with_its_code(door: Door) -> None:
    ticket = await door.ticket()
    short_code = (await door.held(ticket.id))["shortCode"]

    (lead_page,) = await (await door.phone("lead")).sync()
    (page,) = await (await door.phone()).sync()

    assert short_code not in lead_page.text + page.text
    ticket_uuid = uuid.UUID(ticket.id.removeprefix("ticket_"))
    assert ticket_uuid.hex not in page.text.replace("-", "")
    (row,) = page.json()["sealedTickets"]
    digest = hashlib.sha256(f"{row['id']}\n{short_code}".encode()).hexdigest()
    assert row["shortCodeHash"] == digest[:16]
    assert int(row["sealedId"], 16) ^ int(digest[16:48], 16) == ticket_uuid.int


async def test_account_checks_in_a_short_code_only_at_its_own_event(door: Door) -> None:
    ticket = await typed(door, await door.ticket())
    event_id = door.sale.event_id
    stranger = await door.backend.register("organization")

    for code in (ticket.code, UNKNOWN.code):
        body = {"code": code, "eventId": event_id}
        response = await door.backend.ticketing(
            "POST", "/admission", json=body, headers=stranger.auth
        )
        assert response.status_code == 403
    assert "eventId" in (await door.send("POST", "/admission", code=ticket.code)).text
    unknown = await door.send("POST", "/admission", code=UNKNOWN.code, eventId=event_id)
    assert unknown.json()["code"] == "unknown-short-code"
    admission = await door.send("POST", "/admission", code=ticket.code, eventId=event_id)
    assert admission.json()["admitted"]
    assert "isUsedWithoutCode" not in await door.held(ticket.id)


async def test_typed_codes_are_limited_but_scans_and_uploads_continue(
    door: Door, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lookup, "ATTEMPTS_PER_HOUR", 1)
    frozen = property(lambda _: lambda: datetime(2099, 1, 1, tzinfo=UTC))
    monkeypatch.setattr(ShortCodeLookup, "clock", frozen)
    phone = await door.phone()
    scanned, uploaded = await door.tickets(2)
    guess = {"code": UNKNOWN.code, "eventId": door.sale.event_id}

    assert await phone.scan(UNKNOWN) == "unknown"
    assert (await phone.post("scans", **phone.entry(UNKNOWN))).status_code == 429
    assert (await phone.post("order-lookup", code=UNKNOWN.code)).status_code == 429
    statuses = [(await door.send("POST", "/admission", **guess)).status_code for _ in range(2)]
    assert statuses == [400, 429]
    assert await phone.scan(scanned) == "accepted"
    assert await phone.upload(phone.entry(await typed(door, uploaded))) == ["stored"]
