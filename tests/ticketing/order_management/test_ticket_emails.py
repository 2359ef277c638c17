"""The content that ticketing provides for the emails that work as tickets."""

import io
import math
from datetime import UTC, datetime, timedelta

import msgspec
import pypdfium2
import pytest
import zxingcpp
from PIL import Image

from client import seller_details
from in_process.backend import Backend
from services.contracts.orders import EmailedTickets
from services.kit.runtime import bulkhead
from services.ticketing.accounting.domain.sellers import PayoutPause, Seller, SellerDetails
from services.ticketing.order_management.application.ticket_emails import (
    MAX_QR_CODES,
    MAX_UNLIMITED_PAGES,
)
from services.ticketing.tickets.gateways import flyers
from ticketing.door.harness import Door
from ticketing.guest_checkout.buyer import Buyer
from ticketing.transfers.test_api import Party


async def fetch(
    backend: Backend, path: str, language: str = "en", link_id: str = ""
) -> EmailedTickets | None:
    response = await backend.ticketing(
        "GET",
        f"/internal{path}/email?language={language}&link={link_id}",
        headers=await backend.service(),
    )
    assert response.status_code == 200, response.text
    return (
        None
        if response.json() is None
        else msgspec.json.decode(response.content, type=EmailedTickets)
    )


def qr_urls(tickets: EmailedTickets) -> list[str]:
    images = [Image.open(io.BytesIO(item.qr_code)) for item in tickets.items if item.qr_code]
    return [zxingcpp.read_barcodes(image.convert("L"))[0].text for image in images]


async def test_email_has_only_current_codes_of_its_recipient(backend: Backend) -> None:
    door = await Door.open(backend)
    given, *kept = await door.tickets(MAX_QR_CODES + 2)
    party = Party(door, await backend.register(), kept[0], given)
    received = await party.transfer(party.payer, party.friend, given)

    for_payer = await fetch(backend, f"/orders/{given.order_id}")
    assert for_payer
    assert qr_urls(for_payer) == [ticket.code for ticket in kept[:MAX_QR_CODES]]
    assert len(for_payer.items) == len(kept)
    assert for_payer.items[-1].short_code == (await door.held(kept[-1].id))["shortCode"]
    assert await fetch(backend, f"/users/{party.payer.id}/tickets/{given.id}") is None
    for_friend = await fetch(backend, f"/users/{party.friend.id}/tickets/{given.id}")
    assert for_friend
    assert qr_urls(for_friend) == [received.code]
    assert len(pypdfium2.PdfDocument(for_payer.pdf)) == len(kept)
    assert len(pypdfium2.PdfDocument(for_friend.pdf)) == 1


async def test_only_large_emails_wait_for_their_share_of_time(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    door = await Door.open(backend)
    ticket, *_ = await door.tickets(MAX_UNLIMITED_PAGES + 1)
    (single,) = await door.tickets(1)
    monkeypatch.setattr(bulkhead._TimeBudget, "delay", lambda *_: math.inf)
    path = f"/internal/orders/{ticket.order_id}/email?language=en&link="
    response = await backend.ticketing("GET", path, headers=await backend.service())
    assert response.status_code == 429
    assert await fetch(backend, f"/orders/{single.order_id}")


async def test_email_has_total_flyer_and_reply_address_until_event_is_hidden(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(flyers, "TIMEOUT_SECONDS", 60)
    door = await Door.open(backend)
    club = door.sale.club
    (free,) = await door.tickets(1)
    without_details = await fetch(backend, f"/orders/{free.order_id}")
    assert without_details
    assert (without_details.reply_to, without_details.total) == ("", "")

    details = seller_details(club) | {"email": "hello@club.example"}
    path = f"/organizations/{club.id}/seller"
    await backend.ticketing("PUT", path, json=details, headers=await backend.stepped_up(club))
    paid = await door.paid_ticket()
    tickets = await fetch(backend, f"/orders/{paid.order_id}", "it")
    assert tickets
    assert (tickets.reply_to, tickets.total) == ("hello@club.example", "15,00\xa0USD")
    assert tickets.flyer

    party = Party(door, await backend.register(), free, paid)
    await party.transfer(party.payer, party.friend, paid)
    await backend.restrict("event", door.sale.event_id, "hide")
    hidden = await fetch(backend, f"/users/{party.friend.id}/tickets/{paid.id}")
    assert hidden
    assert (hidden.reply_to, hidden.flyer, hidden.total) == ("", None, "")
    assert len(qr_urls(hidden)) == 1
    assert (b"/Subtype/Image" in tickets.pdf, b"/Subtype/Image" in hidden.pdf) == (True, False)


def test_changed_reply_address_applies_after_the_objection_period() -> None:
    ends_at = datetime(2030, 1, 1, tzinfo=UTC)
    seller = Seller(
        id="s",
        details=SellerDetails(legal_name="Club", email="new@example.com"),
        pause=PayoutPause(
            ends_at=ends_at, details=SellerDetails(legal_name="Club", email="old@example.com")
        ),
    )
    assert seller.reply_address(ends_at - timedelta(seconds=1)) == "old@example.com"
    assert seller.reply_address(ends_at) == "new@example.com"


async def test_guest_buyers_email_has_current_address_and_codes_until_erasure(
    backend: Backend,
) -> None:
    door = await Door.open(backend)
    type_id = await backend.sell(door.sale.club, door.sale.event_id, type="Paid")
    own = await Buyer(backend).buy_unconfirmed(type_id)
    path = f"/orders/{own.order_id}"
    before = await fetch(backend, path, link_id=own.order_id)
    await own.call("PUT", "/address", json={"email": "right@example.com"})
    after = await fetch(backend, path, link_id=own.order_id)
    assert before
    assert after
    assert after.guest_buyer
    assert after.guest_buyer.email == "right@example.com"
    assert qr_urls(after) == [(await own.tickets())[0]["code"]] != qr_urls(before)
    assert (await own.call("DELETE", "/personal-data")).is_success
    assert await fetch(backend, path, link_id=own.order_id) is None
