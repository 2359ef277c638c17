"""What a pass in Google Wallet shows while its ticket and its event change."""

import dataclasses
from collections.abc import AsyncIterator
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import httpx
import pytest
from joserfc.jwk import RSAKey

from client import local_date
from in_process.backend import Backend
from notifications.test_use_cases import as_caller
from services.contracts.errors import ConflictError, ForbiddenError, UnavailableError
from services.contracts.guest_buyers import recipient_id
from services.kit.restore_hooks import Restore
from services.kit.runtime.clock import utc_now
from services.kit.runtime.settings import SettingsError
from services.ticketing.google_wallet import application, storage
from services.ticketing.google_wallet.application import GooglePasses
from services.ticketing.google_wallet.gateways import GoogleWallet
from ticketing.door.harness import Door, Pass
from ticketing.door.test_lifecycle import NEW_VENUE
from ticketing.google_wallet.fake_google import ISSUER_ID, FakeGoogle
from ticketing.guest_checkout.buyer import Buyer
from ticketing.transfers.test_api import Party


class Scene:
    """An event, and the use cases with a fake of Google and a clock that tests advance."""

    def __init__(self, door: Door, google: FakeGoogle, client: httpx.AsyncClient) -> None:
        self.door = door
        self.google = google
        self.now = utc_now()
        wallet = GoogleWallet(
            ISSUER_ID, google.key_file, app_url="https://x.example", client=client
        )
        self.passes: GooglePasses = dataclasses.replace(
            door.backend.dependency("ticketing", "google_passes"),
            wallet=wallet,
            clock=lambda: self.now,
        )

    async def save(self, ticket: Pass, user_id: str = "") -> str:
        return await self.passes.save(as_caller(user_id or self.door.holder.id), ticket.id)

    async def sync(self, after: timedelta = application.INTERVAL) -> None:
        self.now += after
        while await self.passes.sync_next():
            pass

    async def shown(self, url: str) -> dict[str, Any]:
        await self.sync()
        return self.google.saved(url)

    async def code(self, url: str) -> str | None:
        shown = await self.shown(url)
        assert (shown["state"] == "ACTIVE") == ("barcode" in shown)
        return shown["barcode"]["value"] if "barcode" in shown else None


@pytest.fixture(scope="module")
def key() -> RSAKey:
    return RSAKey.generate_key(2048)


@pytest.fixture
async def scene(backend: Backend, key: RSAKey) -> AsyncIterator[Scene]:
    for collection in (storage.PASSES, storage.EVENTS):
        await backend.databases["ticketing"][collection].delete_many({})
    google = FakeGoogle(key)
    async with httpx.AsyncClient(transport=httpx.MockTransport(google.respond)) as client:
        yield Scene(await Door.open(backend), google, client)


async def test_pass_shows_the_codes_and_no_name_and_is_written_once(scene: Scene) -> None:
    door = scene.door
    ticket = await door.ticket()
    url = await scene.save(ticket)
    request_count = scene.google.request_count
    await scene.save(ticket)

    shown = await scene.shown(url)

    held = await door.held(ticket.id)
    assert shown["barcode"]["value"] == ticket.code
    assert shown["barcode"]["alternateText"] == held["shortCode"]
    assert held["attendeeName"] not in str(shown)
    assert scene.google.request_count == request_count
    with pytest.raises(ForbiddenError):
        await scene.save(ticket, door.sale.club.id)
    assert (await door.get("/wallets")) == {"apple": False, "google": False}


async def test_reissue_replaces_the_code_but_a_transfer_ends_the_pass(scene: Scene) -> None:
    door = scene.door
    ticket = await door.ticket()
    friend = await door.backend.register()
    url = await scene.save(ticket)

    await door.send("POST", f"/tickets/{ticket.id}/reissue", generation=0)
    assert await scene.code(url) == (await door.held(ticket.id))["code"] != ticket.code

    received = await Party(door, friend, ticket, ticket).transfer(door.holder, friend, ticket)
    friend_url = await scene.save(ticket, friend.id)
    assert [await scene.code(url), await scene.code(friend_url)] == [None, received.code]


async def test_pass_from_a_revoked_guest_link_does_not_get_the_new_code(scene: Scene) -> None:
    link = await Buyer(scene.door.backend).buy(scene.door.sale.type_id)
    (held,) = await link.tickets()
    ticket = Pass(held["id"], link.order_id, held["code"])
    url = await scene.save(ticket, recipient_id(link.order_id))

    await scene.door.send("POST", f"/tickets/{ticket.id}/reissue", generation=0)

    new_url = await scene.save(ticket, recipient_id(link.order_id))
    assert await scene.code(url) is None
    assert await scene.code(new_url) not in {None, ticket.code}


async def test_refund_and_cancellation_deactivate_passes(
    scene: Scene, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(application, "BATCH_SIZE", 1)
    door = scene.door
    tickets = await door.tickets(3)
    urls = [await scene.save(ticket) for ticket in tickets]

    await door.refund(tickets[0])
    assert [await scene.code(url) for url in urls] == [None, tickets[1].code, tickets[2].code]
    with pytest.raises(ConflictError):
        await scene.save(tickets[0])

    change = {"$set": {"status": "CANCELLED"}}
    await door.database["events"].update_one({"_id": door.sale.event_id}, change)
    await scene.sync()
    assert {scene.google.saved(url)["state"] for url in urls} == {"INACTIVE"}


async def test_moved_event_updates_the_pass(scene: Scene) -> None:
    url = await scene.save(await scene.door.ticket())
    before = scene.google.saved(url)

    await scene.door.edit_event(date=local_date(hours=72), location=NEW_VENUE)

    after = await scene.shown(url)
    assert after["dateTime"]["start"] > before["dateTime"]["start"]
    assert after["venue"]["name"]["defaultValue"]["value"] == NEW_VENUE["name"]
    assert after["barcode"] == before["barcode"]


async def test_outage_is_retried_with_backoff_until_the_records_expire(scene: Scene) -> None:
    door = scene.door
    first, second = await door.tickets(2)
    url = await scene.save(first)
    await door.refund(first)
    scene.google.failure = 503
    with pytest.raises(UnavailableError):
        await scene.save(second)

    request_count = scene.google.request_count
    # Whether the event ends within a day depends on the time of day, so wait the longer interval.
    await scene.sync()
    for _ in range(3):
        await scene.sync(application.EVENT_DAY_INTERVAL)
    assert scene.google.request_count == request_count + 3
    scene.google.failure = None
    assert await scene.code(url) is None

    await scene.sync(timedelta(days=9))
    for collection in (storage.PASSES, storage.EVENTS):
        assert await door.database[collection].count_documents({}) == 0


async def test_rejected_pass_is_not_retried_until_a_restore(scene: Scene) -> None:
    ticket = await scene.door.ticket()
    url = await scene.save(ticket)
    await scene.door.refund(ticket)
    scene.google.failure = 400
    await scene.sync()
    scene.google.failure = None
    assert await scene.code(url) == ticket.code

    await scene.passes.passes.forget_digests(Restore(id="r", target=scene.now), AsyncMock())

    assert await scene.code(url) is None


@pytest.mark.parametrize("key_file", ["", "{}", '{"client_email": "a", "private_key": "b"}'])
def test_invalid_service_account_key_fails_at_startup(key_file: str) -> None:
    with pytest.raises(SettingsError, match="GOOGLE_WALLET_KEY"):
        GoogleWallet(ISSUER_ID, key_file, app_url="", client=AsyncMock())
