"""Reissuing a leaked ticket code, and checking in the old and the new code."""

import asyncio
from dataclasses import dataclass, replace
from typing import Any

import httpx
import msgspec
import pytest
from prometheus_client import REGISTRY

from client import Person, local_date
from fakes import Clock
from in_process.backend import Backend
from notifications.test_use_cases import as_caller
from services.contracts.errors import ConflictError, TooManyRequestsError
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage.orders import MongoOrders
from services.ticketing.door.application.account_check_in import AccountCheckIn
from services.ticketing.order_management.application import reissues
from ticketing.checkout.test_api import codes, pdf
from ticketing.door.harness import Door
from ticketing.order_management.test_api import Sale
from ticketing.tickets.test_codes import parsed


@dataclass
class SoldTicket:
    """A ticket for tonight. Changes are requested by the event's creator."""

    sale: Sale
    holder: Person
    id: str

    async def get(self) -> Any:
        path = f"/tickets/{self.id}"
        return (await self.sale.backend.ticketing("GET", path, headers=self.holder.auth)).json()

    async def send(self, method: str, path: str, **body: object) -> httpx.Response:
        headers = self.sale.club.auth
        return await self.sale.backend.ticketing(method, path, json=body or None, headers=headers)

    async def reissue(self, generation: int = 0) -> httpx.Response:
        return await self.send("POST", f"/tickets/{self.id}/reissue", generation=generation)

    async def scan(self, code: str) -> Any:
        return (await self.send("POST", "/admission", code=code)).json()


@pytest.fixture
async def ticket(backend: Backend) -> SoldTicket:
    club = await backend.register("organization")
    sale = await Sale.open(backend, club, unlisted=True, date=local_date(hours=3))
    holder = await backend.register()
    return SoldTicket(sale, holder, (await sale.order(holder))["ticketIds"][0])


async def test_old_code_and_bare_id_are_rejected_on_every_route(ticket: SoldTicket) -> None:
    leaked = (await ticket.get())["code"]
    await ticket.reissue()
    assert (await ticket.scan(leaked))["rejectionReason"] == "replaced"
    for body in ({}, {"generation": 255}):
        by_id = await ticket.send("POST", f"/tickets/{ticket.id}/admission", **body)
        assert by_id.json()["rejectionReason"] == "replaced"
    for segment in (leaked.rpartition("/")[2], ticket.id):
        response = await ticket.send("PUT", f"/tickets/{segment}/verify")
        assert (response.status_code, response.json()["code"]) == (403, "replaced")
    assert (await ticket.get())["status"]["value"] == "ACTIVE"


async def test_reissued_ticket_is_admitted_on_every_route(
    backend: Backend, ticket: SoldTicket
) -> None:
    await ticket.reissue()
    (link,) = codes(await pdf(backend, f"/tickets/{ticket.id}/pdf", ticket.holder))
    assert link == (await ticket.get())["code"]
    path = f"/tickets/{ticket.id}/admission"
    on_french_host = link.translate(str.maketrans("0123456789AW/", "à&é\"'(-è_çQZ!"))
    assert (await ticket.scan(on_french_host))["admitted"]
    await ticket.send("DELETE", path)
    assert (await ticket.send("PUT", f"/tickets/{link.rpartition('/')[2]}/verify")).json() is True
    await ticket.send("DELETE", path)
    (attendee,) = (await ticket.sale.get("/events/{event}/attendees")).json()["items"]
    assert (await ticket.send("POST", path, generation=attendee["generation"])).json()["admitted"]


async def test_altered_code_is_rejected(ticket: SoldTicket) -> None:
    leaked = parsed((await ticket.get())["code"])
    other_id = (await ticket.sale.order(ticket.holder, "Bea"))["ticketIds"][0]
    await ticket.reissue()
    for change in ({"generation": 1}, {"ticket_id": other_id}, {"key_id": "9"}):
        altered = msgspec.structs.replace(leaked, **change).encode()
        assert (await ticket.scan(altered))["code"] == "forged"
        assert (await ticket.send("PUT", f"/tickets/{altered}/verify")).json()["code"] == "forged"
    assert (await ticket.scan(ticket.id))["code"] == "unreadable-code"


async def test_repeated_reissue_replaces_code_and_notifies_once(
    backend: Backend, ticket: SoldTicket
) -> None:
    metric = "eventonight_ticket_reissues_total"
    before = REGISTRY.get_sample_value(metric) or 0
    responses = await asyncio.gather(*(ticket.reissue() for _ in range(3)))
    assert {response.status_code for response in responses} == {204}
    assert (await ticket.get())["generation"] == 1
    assert REGISTRY.get_sample_value(metric) == before + 1
    await backend.drain()
    page = await backend.notifications("GET", "/v2/notifications", headers=ticket.holder.auth)
    assert [item["type"] for item in page.json()["items"]].count("ticket-reissued") == 1


async def test_reissue_during_check_in_rejects_old_code(
    ticket: SoldTicket, monkeypatch: pytest.MonkeyPatch
) -> None:
    admit = AccountCheckIn.admit

    async def admit_after_reissue(check_in: AccountCheckIn, *arguments: Any, **options: Any) -> Any:
        await ticket.reissue()
        return await admit(check_in, *arguments, **options)

    monkeypatch.setattr(AccountCheckIn, "admit", admit_after_reissue)
    assert (await ticket.scan((await ticket.get())["code"]))["rejectionReason"] == "replaced"


async def test_check_in_during_reissue_is_retained(
    ticket: SoldTicket, monkeypatch: pytest.MonkeyPatch
) -> None:
    save = MongoOrders.save

    async def save_after_check_in(orders: MongoOrders, order: Order) -> None:
        monkeypatch.undo()
        await ticket.send("POST", f"/tickets/{ticket.id}/admission")
        await save(orders, order)

    monkeypatch.setattr(MongoOrders, "save", save_after_check_in)
    assert (await ticket.reissue()).status_code == 204
    stored = await ticket.get()
    assert (stored["status"]["value"], stored["generation"]) == ("USED", 1)


async def test_used_ticket_is_reissued_and_keeps_its_door_state(backend: Backend) -> None:
    door = await Door.open(backend)
    await door.set_rules(reentry="after-check-out")
    phone = await door.phone(gate="a")
    leaked = await door.ticket()
    await phone.scan(leaked)
    before = await door.held(leaked.id)

    response = await door.send("POST", f"/tickets/{leaked.id}/reissue", generation=0)

    assert response.status_code == 204
    after = await door.held(leaked.id)
    new_codes = {name: after[name] for name in ("code", "shortCode")}
    assert after == {**before, "generation": 1, **new_codes}
    synced = await phone.synced(leaked)
    assert (synced["generation"], synced["presence"]) == (1, "inside")
    current = replace(leaked, code=after["code"])
    scans = [(leaked, "out"), (current, "in"), (current, "out"), (leaked, "in"), (current, "in")]
    verdicts = [await phone.scan(code, action) for code, action in scans]
    assert verdicts == ["replaced", "used", "accepted", "replaced", "accepted"]


async def test_used_ticket_of_a_refunded_order_is_not_reissued(
    backend: Backend, ticket: SoldTicket
) -> None:
    await ticket.send("POST", f"/tickets/{ticket.id}/admission")
    orders = backend.databases["ticketing"]["orders"]
    await orders.update_one({"tickets.id": ticket.id}, {"$set": {"status": "CANCELLED"}})
    assert (await ticket.reissue()).json()["code"] == "not-reissuable"


async def test_reissue_needs_creator_known_generation_and_holder(
    backend: Backend, ticket: SoldTicket
) -> None:
    by_holder = await backend.ticketing(
        "POST", f"/tickets/{ticket.id}/reissue", json={"generation": 0}, headers=ticket.holder.auth
    )
    assert by_holder.status_code == 403
    assert (await ticket.reissue(-1)).status_code == 400
    assert (await ticket.reissue(1)).json()["code"] == "unknown-generation"
    await backend.dependency("ticketing", "reissues").orders.anonymize_buyer(ticket.holder.id)
    assert (await ticket.reissue()).json()["code"] == "not-reissuable"


async def test_reissues_are_limited_per_day_and_in_total(
    backend: Backend, ticket: SoldTicket, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(reissues, "MAX_GENERATION", 4)
    clock = Clock()
    reissue = replace(backend.dependency("ticketing", "reissues"), clock=clock).reissue
    caller = as_caller(ticket.sale.club.id)
    for generation in range(3):
        await reissue(caller, ticket.id, generation)
    with pytest.raises(TooManyRequestsError):
        await reissue(caller, ticket.id, 3)
    clock.advance(hours=24)
    await reissue(caller, ticket.id, 3)
    with pytest.raises(ConflictError):
        await reissue(caller, ticket.id, 4)


async def test_order_search_finds_ticket_by_its_code_without_checking_it_in(
    backend: Backend,
) -> None:
    door = await Door.open(backend)
    _, leaked = await door.tickets(2)
    await door.ticket()
    sale = door.sale
    await door.send("POST", f"/tickets/{leaked.id}/reissue", generation=0)

    for query in (leaked.code, leaked.code.rpartition("/")[2].lower(), leaked.id):
        page = (await sale.get("/organizations/{club}/orders", query=query)).json()
        assert [order["id"] for order in page["items"]] == [leaked.order_id]
        assert page["ticketId"] == leaked.id

    orders = (await sale.get("/events/{event}/orders", query=leaked.code)).json()["items"]
    attendees = (await sale.get("/events/{event}/attendees", name=leaked.code)).json()["items"]
    assert [order["id"] for order in orders] == [leaked.order_id]
    assert [attendee["ticketId"] for attendee in attendees] == [leaked.id]
    assert await (await Door.open(backend)).sale.search(query=leaked.code) == []
    assert (await door.status(leaked), (await door.get("scans"))["items"]) == ("ACTIVE", [])
