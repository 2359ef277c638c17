"""The guest list and complimentary tickets."""

import asyncio
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import httpx
import pytest

from client import eventually, local_date
from in_process.backend import Backend
from services.contracts.errors import ConflictError, InvalidError
from services.contracts.messages import DELETED_USER_ID, EventCompleted
from services.contracts.teams import TeamRole
from services.kit.restore_hooks import Restore
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.ticketing.core.domain.emails import email_address
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.issuing import check_accepts_guests
from services.ticketing.guest_list import domain as guests
from services.ticketing.guest_list.application import GuestListUseCases, GuestRetention
from services.users.application.team_models import Access
from services.users.storage.teams import MongoTeams
from teams.steps import acting_for, verified, verify_email
from ticketing.order_management.test_api import Sale
from ticketing.tickets.test_pdf import texts

LIST = "guests"
COMPLIMENTARY = "complimentary-tickets"


class Party(Sale):
    """An event that starts in three hours, with 20 paid tickets whose sale has not started."""

    @property
    def use_cases(self) -> GuestListUseCases:
        use_cases: GuestListUseCases = self.backend.dependency("ticketing", "guests")
        return use_cases

    async def call(self, method: str, path: str, key: str = "", **body: Any) -> httpx.Response:
        headers = {**self.club.auth, **({"Idempotency-Key": key} if key else {})}
        path = path if path.startswith("/") else f"/events/{self.event_id}/{path}"
        return await self.backend.ticketing(method, path, json=body or None, headers=headers)

    async def add(self, path: str = LIST, key: str = "", **fields: Any) -> httpx.Response:
        body = {"ticketTypeId": self.type_id, "name": "Ada", **fields}
        return await self.call("POST", path, key, **body)

    async def sales(self) -> Any:
        return (await self.call("GET", "sales")).json()["types"][0]

    async def published(self, order_id: str) -> list[str]:
        rows = self.backend.databases["ticketing"]["outbox"].find({"key": order_id})
        return [row["routingKey"] async for row in rows]

    async def stored(self, order_id: str) -> str:
        return repr(await self.use_cases.orders.get(order_id))

    async def erase_after(self, days: int) -> None:
        retention = GuestRetention(
            events=self.use_cases.events,
            guest_list=self.use_cases.guest_list,
            clock=lambda: utc_now() + timedelta(days=days),
        )
        await retention.erase_expired()


async def open_party(backend: Backend, club: Any, hours: int = 3) -> Party:
    event_id = await backend.create_event(club, unlisted=True, date=local_date(hours=hours))
    sale_start = (utc_now() + timedelta(hours=1)).isoformat()
    type_id = await backend.sell(club, event_id, quantity=20, buyerLimit=1, saleStart=sale_start)
    return Party(backend, club, event_id, type_id)


@pytest.fixture
async def party(backend: Backend) -> Party:
    return await open_party(backend, await verified(backend, "organization"))


async def test_guest_takes_stock_once_without_revenue_buyer_or_message(party: Party) -> None:
    responses = await asyncio.gather(*(party.add(key="k", plusOnes=11) for _ in range(3)))
    (order_id,) = {response.json()["id"] for response in responses}
    assert (await party.add(key="k")).status_code == 422
    assert (await party.add(plusOnes=8)).json()["code"] == "sold-out"
    sales = await party.sales()
    assert (sales["available"], sales["givenAway"], sales["revenue"]["amount"]) == (8, 12, 0)
    assert await party.published(order_id) == []
    assert (await party.get("/users/{club}/orders")).json()["items"] == []
    order = (await party.call("GET", f"/orders/{order_id}")).json()
    assert (order["userId"], order["guestKind"]) == (DELETED_USER_ID, "guest-list")
    assert (await party.call("GET", "attendees")).json()["items"][0]["guestKind"] == "guest-list"
    refund = await party.call("POST", f"/orders/{order_id}/refund", ticketIds=order["ticketIds"])
    assert refund.status_code == 409


async def test_edit_and_removal_preserve_guests_who_have_arrived(party: Party) -> None:
    guest = (await party.add(plusOnes=1, validUntil="2040-01-01T00:00:00Z")).json()
    path = f"{LIST}/{guest['id']}"
    guest = (await party.call("PUT", path, name="Ada L.", plusOnes=3)).json()
    assert (guest["name"], guest["quantity"], guest.get("validUntil")) == ("Ada L.", 4, None)
    # Strict mode assigns the gate by these characters, and a party must enter together.
    assert len({ticket_id[:11] for ticket_id in guest["ticketIds"]}) == 1
    for ticket_id in guest["ticketIds"][2:]:
        await party.call("POST", f"/tickets/{ticket_id}/admission", generation=0)
    assert (await party.call("PUT", path, name="Ada")).json()["code"] == "guests-arrived"
    assert (await party.call("PUT", path, name="Ada", plusOnes=2)).json()["quantity"] == 3
    for _ in range(2):
        assert (await party.call("DELETE", path)).status_code == 204
    page = (await party.call("GET", LIST)).json()
    assert (page["totalItems"], page["totalQuantity"], page["totalArrived"]) == (1, 2, 2)
    sales = await party.sales()
    assert (sales["available"], sales["refunded"]) == (18, 0)


async def test_lead_device_syncs_added_and_edited_guest(party: Party) -> None:
    device = await party.call("POST", "door/devices", name="Lead", kind="lead", gateId="main")
    code = device.json()["pairingUrl"].partition("#")[2]
    paired = await party.backend.ticketing("POST", "/door/pairing", json={"code": code})
    headers = {"Authorization": f"Bearer {paired.json()['token']}"}
    position: dict[str, str] = {}

    async def synced_names() -> list[str]:
        response = await party.backend.ticketing(
            "POST", "/door/sync", json=position, headers=headers
        )
        position["cursor"] = response.json()["cursor"]
        return [row["name"] for row in response.json()["tickets"] if row["isGuest"]]

    assert await synced_names() == []
    order_id = (await party.add()).json()["id"]
    assert await synced_names() == ["Ada"]
    await party.call("PUT", f"{LIST}/{order_id}", name="Bea", plusOnes=1)
    assert await synced_names() == ["Bea", "Bea"]


async def test_removal_erases_name_and_entry_cannot_return(party: Party) -> None:
    order_id = (await party.add(key="k")).json()["id"]
    await party.call("DELETE", f"{LIST}/{order_id}")
    assert "Ada" not in await party.stored(order_id)
    assert (await party.call("PUT", f"{LIST}/{order_id}", name="Ada")).status_code == 404
    assert (await party.add(key="k")).status_code == 409
    assert (await party.call("GET", LIST)).json()["items"] == []


async def test_routes_reject_orders_and_types_of_other_events_or_kinds(party: Party) -> None:
    other = await open_party(party.backend, party.club)
    assert (await party.add(ticketTypeId=other.type_id)).status_code == 404
    order_id = (await party.add(COMPLIMENTARY, email="ada@example.com")).json()["id"]
    assert (await other.call("DELETE", f"{COMPLIMENTARY}/{order_id}")).status_code == 404
    assert (await party.call("DELETE", f"{LIST}/{order_id}")).status_code == 404


async def test_guest_can_be_added_after_the_sale_has_closed(party: Party) -> None:
    await party.backend.publish(party.event_id, EventCompleted(event_id=party.event_id), version=99)
    await party.backend.drain()
    ticket_type = await party.use_cases.ticket_types.get(party.type_id)
    assert ticket_type is not None
    assert not ticket_type.is_open
    assert (await party.add()).status_code == 201


@pytest.mark.parametrize(
    "event",
    [
        Event(status="DRAFT"),
        Event(status="CANCELLED"),
        Event(status="COMPLETED", date="2020-01-01T20:00:00"),
        Event(status="COMPLETED", refunded_at=utc_now()),
    ],
)
def test_event_that_does_not_take_place_rejects_guests(event: Event) -> None:
    with pytest.raises(ConflictError):
        check_accepts_guests(event, utc_now())


@pytest.mark.parametrize(
    "email", ["ada", "a@b.com, c@d.com", "Ada <a@b.com>", "a@b.com\nBcc: c@d.com", "a@localhost"]
)
def test_email_address_rejects_anything_but_one_address(email: str) -> None:
    with pytest.raises(InvalidError):
        email_address(email)


async def test_email_limits_apply_across_events_and_after_revocation(
    party: Party, monkeypatch: pytest.MonkeyPatch
) -> None:
    other = await open_party(party.backend, party.club)
    first = (await party.add(COMPLIMENTARY, email="ada@example.com")).json()
    await party.call("DELETE", f"{COMPLIMENTARY}/{first['id']}")
    await party.add(COMPLIMENTARY, email="A.da@example.com")
    responses = await asyncio.gather(
        party.add(COMPLIMENTARY, email="ada+1@example.com"),
        other.add(COMPLIMENTARY, email="ada+2@example.com"),
    )
    assert sorted(response.status_code for response in responses) == [201, 429]
    monkeypatch.setattr(guests, "DAILY_EMAIL_LIMIT", 4)
    assert (await other.add(COMPLIMENTARY, email="bea@example.com")).status_code == 201
    assert (await other.add(COMPLIMENTARY, email="cy@example.com")).json()["code"] == "daily-limit"
    assert (await other.add()).status_code == 201


@pytest.mark.parametrize("unverified", ["organization", "member"])
async def test_complimentary_ticket_needs_verified_organization_and_member(
    backend: Backend, unverified: str
) -> None:
    party = await open_party(backend, await backend.register("organization"))
    people = {"organization": party.club, "member": await backend.register()}
    teams = MongoTeams(backend.databases["users"])
    await teams.add_member(party.club.id, people["member"].id, Access(role=TeamRole.MANAGER))
    missing = people.pop(unverified)
    await verify_email(backend, *people.values())

    async def send() -> httpx.Response:
        return await backend.ticketing(
            "POST",
            f"/events/{party.event_id}/{COMPLIMENTARY}",
            json={"ticketTypeId": party.type_id, "name": "Ada", "email": "ada@example.com"},
            headers=headers,
        )

    headers = acting_for(party.club, people.get("member", missing))
    assert (await send()).json()["code"] == "email-not-verified"
    assert (await party.add()).status_code == 201
    await verify_email(backend, missing)
    assert (await send()).status_code == 201


async def test_complimentary_holder_gets_translated_pdf_and_cancellation(party: Party) -> None:
    response = await party.add(COMPLIMENTARY, email="ada@example.com", language="it")
    order_id = response.json()["id"]

    async def fetch_as_service(name: str) -> httpx.Response:
        path = f"/internal/orders/{order_id}/{name}"
        return await party.backend.ticketing("GET", path, headers=await party.backend.service())

    (page,) = texts((await fetch_as_service("pdf")).content)
    assert "prezzo" in page.lower()
    await party.backend.events("DELETE", f"/{party.event_id}", headers=party.club.auth)

    async def is_revoked() -> bool:
        return len(await party.published(order_id)) == 2

    await eventually(is_revoked)
    assert set(await party.published(order_id)) == {"payments.complimentary-order.updated"}
    recipient = (await fetch_as_service("recipient")).json()
    assert (recipient["email"], recipient["language"]) == ("ada@example.com", "it")
    assert (await party.add()).json()["code"] == "guests-closed"


async def test_complimentary_holder_is_emailed_about_three_moves_a_day(party: Party) -> None:
    order_id = (await party.add(COMPLIMENTARY, email="ada@example.com")).json()["id"]
    backend = party.backend
    venue = {"name": "Cantina", "city": "Forlì"}

    for days in (7, 7, 7, 5, 8):
        body = {"status": "PUBLISHED", "date": f"{local_date(days=days)[:10]}T20:00:00"}
        response = await backend.events(
            "PUT", f"/{party.event_id}", json=body | {"location": venue}, headers=party.club.auth
        )
        assert response.is_success, response.text
        venue = {"name": "Teatro", "city": "Imola"}
    await backend.drain()

    emails = backend.databases["notifications"]["email_queue"]
    query = {"metadata.orderId": order_id, "metadata.outcome": "moved"}
    assert await emails.count_documents(query) == 3


async def test_erasure_of_the_organizer_revokes_the_guests_of_an_upcoming_event(
    party: Party,
) -> None:
    order_id = (await party.add(COMPLIMENTARY, email="ada@example.com")).json()["id"]

    await party.erase(party.club)

    async def is_revoked() -> bool:
        return len(await party.published(order_id)) == 2

    await eventually(is_revoked)
    assert "status='CANCELLED'" in await party.stored(order_id)


async def test_retention_erases_revoked_and_past_guests_only(party: Party) -> None:
    future = await open_party(party.backend, party.club, hours=24 * 60)
    past_id = (await party.add(COMPLIMENTARY, email="ada@example.com")).json()["id"]
    future_id = (await future.add()).json()["id"]
    revoked_id = (await future.add(COMPLIMENTARY, email="ada@example.com")).json()["id"]
    await future.call("DELETE", f"{COMPLIMENTARY}/{revoked_id}")

    async def retained() -> list[bool]:
        return ["Ada" in await party.stored(key) for key in (revoked_id, past_id, future_id)]

    await party.erase_after(days=0)
    assert await retained() == [True, True, True]
    await party.erase_after(days=8)
    assert await retained() == [False, True, True]
    await party.erase_after(days=32)
    assert await retained() == [False, False, True]
    assert "example.com" not in await party.stored(past_id)
    assert await party.use_cases.recipient(past_id) is None


async def test_restore_does_not_revive_revoked_tickets(party: Party) -> None:
    database = party.backend.databases["ticketing"]
    removed, reduced = [(await party.add(name=name, plusOnes=1)).json() for name in ("Ada", "Bo")]
    event = {"eventId": party.event_id}
    backup = {
        name: await database[name].find(event).to_list() for name in ("orders", "ticket_types")
    }
    await party.call("DELETE", f"{LIST}/{removed['id']}")
    await party.call("PUT", f"{LIST}/{reduced['id']}", name="Bo", plusOnes=0)
    for name, rows in backup.items():
        for row in rows:
            await database[name].replace_one({"_id": row["_id"]}, row)
    log = database[revocations.COLLECTION].find({"_id": {"$regex": "^guest ticket:"}})
    await database[revocations.RESTORED].delete_many({})
    await database[revocations.RESTORED].insert_many(await log.to_list())
    reapply = party.backend.running_service("ticketing").restore_hooks.reapply_revocations
    assert reapply

    for _ in range(2):
        await reapply(Restore(id="restore", target=utc_now()), AsyncMock())

    sales = await party.sales()
    assert (sales["available"], sales["givenAway"]) == (19, 1)
    assert "Ada" not in await party.stored(removed["id"])
