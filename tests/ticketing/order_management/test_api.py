"""Order search and export, resent tickets, and messages to ticket holders."""

import asyncio
import csv
import io
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import httpx
import msgspec
import pytest

from client import Person, eventually
from fakes import Clock
from in_process.backend import Backend
from notifications.test_use_cases import as_caller
from services.contracts.errors import ForbiddenError, TooManyRequestsError
from services.contracts.messages import UserDeleted
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.storage.orders import MongoOrders
from services.ticketing.order_management.domain.messages import is_messaging_closed
from services.ticketing.order_management.domain.search import OrderCriteria
from services.ticketing.order_management.storage import search as organizer_orders
from ticketing.core.test_orders import NOW, order_of
from ticketing.reports.harness import Reports

MESSAGE = {"subject": "New entrance", "text": "Please use the garden gate."}


@dataclass
class Sale:
    """An event with free tickets. Requests are sent as its creator."""

    backend: Backend
    club: Person
    event_id: str
    type_id: str

    @classmethod
    async def open(cls, backend: Backend, club: Person, **fields: Any) -> "Sale":
        event_id = await backend.create_event(club, **fields)
        return cls(backend, club, event_id, await backend.sell(club, event_id, price=0))

    async def order(self, buyer: Person, attendee: str = "Ada") -> dict[str, Any]:
        items = [{"ticketTypeId": self.type_id, "attendeeName": attendee}]
        checkout = await self.backend.checkout(buyer, self.type_id, items=items)
        return await self.backend.order(buyer, checkout.json()["orderId"], "COMPLETED")

    async def get(self, path: str, **params: Any) -> httpx.Response:
        path = path.format(club=self.club.id, event=self.event_id)
        return await self.backend.ticketing("GET", path, params=params, headers=self.club.auth)

    async def post(self, path: str) -> httpx.Response:
        return await self.backend.ticketing("POST", path, headers=self.club.auth)

    async def search(self, **params: Any) -> list[str]:
        page = (await self.get("/organizations/{club}/orders", **params)).json()
        return [order["id"] for order in page["items"]]

    async def send(self, key: str, **fields: str) -> httpx.Response:
        return await self.backend.ticketing(
            "POST",
            f"/events/{self.event_id}/messages",
            json=MESSAGE | fields,
            headers={**self.club.auth, "Idempotency-Key": key},
        )

    async def received(self, person: Person) -> list[str]:
        page = await self.backend.notifications("GET", "/v2/notifications", headers=person.auth)
        items = page.json()["items"]
        return [item["metadata"]["text"] for item in items if item["type"] == "organizer-message"]

    async def erase(self, person: Person) -> None:
        await self.backend.publish(person.id, UserDeleted(id=person.id))
        await self.backend.drain()


@pytest.fixture
async def sale(backend: Backend) -> Sale:
    return await Sale.open(backend, await backend.register("organization"), unlisted=True)


async def test_order_search_spans_events_and_applies_filters(backend: Backend, sale: Sale) -> None:
    buyer = await backend.register()
    first = await sale.order(buyer, "Zoë Ng")
    type_id = await backend.sell(sale.club, await backend.create_event(sale.club))
    second = await backend.buy(buyer, type_id)
    await sale.post(f"/orders/{second['id']}/refund")
    number = first["orderNumber"].lower().replace("-", "")

    assert await sale.search(query=buyer.username) == [second["id"], first["id"]]
    assert await sale.search(query="ng ZOE") == [first["id"]]
    assert await sale.search(query=number) == [first["id"]]
    assert await sale.search(eventId=sale.event_id) == [first["id"]]
    assert await sale.search(orderState="refunded") == [second["id"]]
    assert await sale.search(orderState="cancelled") == []
    cursor = (await sale.get("/organizations/{club}/orders", limit=1)).json()["nextCursor"]
    assert await sale.search(cursor=cursor) == [first["id"]]
    assert (await sale.get("/events/{event}/attendees", name=number)).json()["totalItems"] == 1

    await sale.erase(buyer)
    assert await sale.search(query=buyer.username) == await sale.search(query="zoe") == []
    assert (await sale.post(f"/orders/{first['id']}/resend")).status_code == 409


async def test_collaborator_sees_event_but_not_its_orders(backend: Backend, sale: Sale) -> None:
    creator = await backend.register("organization")
    shared = await Sale.open(backend, creator, collaboratorIds=[sale.club.id])
    await backend.events("PUT", f"/{shared.event_id}/collaboration", headers=sale.club.auth)
    order = await shared.order(creator)
    await backend.drain()

    events = (await sale.get("/organizations/{club}/events")).json()["items"]
    assert [event["eventId"] for event in events if not event["isCreator"]] == [shared.event_id]
    assert await sale.search() == await sale.search(query=order["orderNumber"]) == []
    for path in ("/organizations/{club}/orders", "/organizations/{club}/orders/csv"):
        assert (await sale.get(path, eventId=shared.event_id)).status_code == 403


async def test_name_search_continues_after_scan_limit(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(organizer_orders, "MAX_SCANNED", 2)
    reports = await Reports.open(database)
    await MongoOrders(database).insert(order_of(0, order_id="order_1"))
    for order_id in ("order_2", "order_3"):
        order = order_of(0, order_id=order_id)
        ticket = msgspec.structs.replace(order.tickets[0], attendee_name="Bruno")
        await MongoOrders(database).insert(msgspec.structs.replace(order, tickets=(ticket,)))
    search = organizer_orders.MongoOrganizerOrders(database, reports.summaries).search
    criteria = OrderCriteria("club", query="ada")
    first = await search(["event"], criteria, None, 10)
    second = await search(["event"], criteria, first.position, 10)
    assert first.items == []
    assert [order.id for order, _ in second.items] == ["order_1"]
    assert second.position is None


async def test_order_export_escapes_formulas(backend: Backend) -> None:
    sale = await Sale.open(backend, await backend.register("organization"), title="@SUM(A1)")
    order = await sale.order(sale.club, "=1+1")
    response = await sale.get("/organizations/{club}/orders/csv")
    (row,) = csv.DictReader(io.StringIO(response.content.decode("utf-8-sig")))
    assert row["order"] == order["orderNumber"]
    assert (row["event"], row["attendees"]) == ("'@SUM(A1)", "'=1+1")


async def test_order_export_has_readable_status_amounts_and_local_time(sale: Sale) -> None:
    backend = sale.backend
    type_id = await backend.sell(sale.club, sale.event_id, type="Late", price=6.4)
    order = await backend.buy(await backend.register(), type_id)
    await sale.post(f"/orders/{order['id']}/refund")

    response = await sale.get("/organizations/{club}/orders/csv")

    (row,) = csv.DictReader(io.StringIO(response.content.decode("utf-8-sig")))
    assert (row["status"], row["total"], row["refunded"]) == ("Refunded", "6.40", "6.40")
    created = datetime.fromisoformat(order["createdAt"]).astimezone(ZoneInfo("Europe/Rome"))
    assert (row["created"], row["time zone"]) == (f"{created:%F %T}", "Europe/Rome")


async def test_resend_ignores_double_clicks_and_is_limited(backend: Backend, sale: Sale) -> None:
    order_id = (await sale.order(await backend.register()))["id"]
    clock = Clock()
    resend = replace(backend.dependency("ticketing", "resends"), clock=clock).resend
    caller = as_caller(sale.club.id)
    for _ in range(3):
        await asyncio.gather(resend(caller, order_id), resend(caller, order_id))
        clock.advance(hours=1)
    with pytest.raises(TooManyRequestsError):
        await resend(caller, order_id)
    clock.advance(hours=21)
    await resend(caller, order_id)


async def test_message_reaches_each_current_holder_once(backend: Backend, sale: Sale) -> None:
    holder = await backend.register()
    former_holder = await backend.register()
    await sale.post(f"/orders/{(await sale.order(former_holder))['id']}/refund")
    assert (await sale.send("key")).status_code == 409
    await sale.order(holder)
    await sale.order(holder)
    await backend.drain()

    first, second = await asyncio.gather(sale.send("key"), sale.send("key"))
    assert first.json() == second.json()
    assert first.json()["recipientCount"] == 1
    assert (await sale.send("key", text="Another text")).status_code == 422
    assert await eventually(lambda: sale.received(holder)) == [MESSAGE["text"]]
    assert await sale.received(former_holder) == []
    legacy = await backend.notifications("GET", "/", headers=holder.auth)
    assert legacy.json()["notifications"]["total"] == 0


async def test_concurrent_messages_stop_at_daily_limit(sale: Sale) -> None:
    await sale.order(sale.club)
    responses = await asyncio.gather(*(sale.send(str(key)) for key in range(8)))
    assert sorted(response.status_code for response in responses) == [201] * 3 + [429] * 5
    history = (await sale.get("/events/{event}/messages")).json()
    assert len(history["items"]) == 3
    assert history["limitedUntil"]


async def test_message_from_unverified_sender_is_rejected(backend: Backend, sale: Sale) -> None:
    messages = replace(backend.dependency("ticketing", "messages"), require_verified_email=True)
    with pytest.raises(ForbiddenError, match="verif"):
        await messages.send(as_caller(sale.club.id), sale.event_id, **MESSAGE, key=None)


async def test_messages_are_exported_and_erased_with_sender(backend: Backend, sale: Sale) -> None:
    holder = await backend.register()
    await sale.order(holder)
    await sale.send("key")
    await eventually(lambda: sale.received(holder))
    emails = backend.dependency("notifications", "mails").email_queue
    page = await backend.notifications("GET", "/v2/notifications", headers=holder.auth)
    email_ids = [page.json()["items"][0]["id"]]
    path = f"/internal/people/{sale.club.id}"
    headers = await backend.service()
    assert MESSAGE["text"] in (await backend.ticketing("GET", path, headers=headers)).text
    assert await emails.existing_ids(email_ids) == email_ids

    await sale.erase(sale.club)
    assert MESSAGE["text"] not in (await backend.ticketing("GET", path, headers=headers)).text
    assert await sale.received(holder) == await emails.existing_ids(email_ids) == []


def test_messaging_closes_a_week_after_event() -> None:
    event = Event(status="COMPLETED", date="2026-05-01T12:00", end_date="2026-05-01T20:00")
    assert not is_messaging_closed(event, NOW + timedelta(days=6))
    assert is_messaging_closed(event, NOW + timedelta(days=7))
