"""Journeys that span several services, through the real broker, Keycloak and payment page.

Journeys that belong to one service are in that service's folder, with the same marker.
"""

import asyncio
import uuid
from collections import Counter
from typing import Any, NamedTuple

import pytest

from client import Client, Person, eventually, local_date, picture, random_ip_header, same_picture

pytestmark = pytest.mark.journey

QUANTITY = 3


class Sale(NamedTuple):
    organizer: Person
    event_id: str
    ticket_type_id: str


@pytest.fixture
async def sale(product: Client) -> Sale:
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, date=local_date(hours=3))
    return Sale(organizer, event_id, await product.sell(organizer, event_id, quantity=QUANTITY))


async def wait_for_participants(product: Client, event_id: str, count: int) -> None:
    async def has_count() -> bool:
        response = await product.interactions("GET", f"/events/{event_id}/participants")
        return response.is_success and response.json()["totalItems"] == count

    await eventually(has_count)


async def test_published_event_is_listed_with_poster_and_price(product: Client, sale: Sale) -> None:
    async def paid_events() -> list[Any]:
        query = {"organizationId": sale.organizer.id}
        response = await product.gateway("GET", "/api/events/search", params=query)
        return [event for event in response.json()["items"] if not event["isFree"]]

    (event,) = await eventually(paid_events)
    assert event["eventId"] == sale.event_id
    poster = await product.gateway("GET", f"/events/{sale.event_id}/poster.jpg", host="media")
    assert same_picture(poster.content, picture())


async def test_purchased_ticket_is_printed_and_checked_in_once(product: Client, sale: Sale) -> None:
    buyer = await product.register()
    (ticket_id,) = (await product.buy(buyer, sale.ticket_type_id))["ticketIds"]
    path = f"/api/ticketing/users/{buyer.id}/events/{sale.event_id}/pdf"
    assert (await product.gateway("GET", path, headers=buyer.auth)).content.startswith(b"%PDF")
    path = f"/api/ticketing/tickets/{ticket_id}/verify"
    assert (await product.gateway("PUT", path, headers=buyer.auth)).status_code == 403
    for is_admitted in (True, False):
        response = await product.gateway("PUT", path, headers=sale.organizer.auth)
        assert response.json() is is_admitted


async def test_unverified_buyer_is_emailed_tickets_and_refund(product: Client, sale: Sale) -> None:
    buyer = await product.register()

    async def emails_with(text: str) -> list[Any]:
        return [email for email in await product.mails(buyer.email) if text in email["text"]]

    await product.buy(buyer, sale.ticket_type_id)
    (confirmation,) = await eventually(
        lambda: emails_with("Show the QR code at the door"), seconds=60
    )
    assert confirmation["attachments"] == ["tickets.pdf", "event.ics"]
    assert 'src="cid:ticket-1' in confirmation["html"]
    await product.events("DELETE", f"/{sale.event_id}", headers=sale.organizer.auth)
    await eventually(lambda: emails_with("Event cancelled"))
    await eventually(lambda: emails_with("We are refunding $15.00"))


@pytest.mark.parametrize(
    ("password", "status"),
    [("correct horse battery staple", 201), ("Password123", 400), ("x7!kq", 400)],
)
async def test_password_needs_length_and_must_not_be_common(
    product: Client, password: str, status: int
) -> None:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {
        "username": name,
        "email": f"{name}@example.com",
        "password": password,
        "role": "member",
    }
    response = await product.users("POST", "/register", json=body, headers=random_ip_header())
    assert response.status_code == status, response.text


async def test_concurrent_checkouts_never_exceed_quantity(product: Client, sale: Sale) -> None:
    buyers = [await product.register() for _ in range(2 * QUANTITY)]
    checkouts = [product.checkout(buyer, sale.ticket_type_id) for buyer in buyers]
    statuses = Counter(response.status_code for response in await asyncio.gather(*checkouts))
    assert statuses == {201: QUANTITY, 409: QUANTITY}


async def test_refund_removes_buyer_from_participants(product: Client, sale: Sale) -> None:
    order = await product.buy(await product.register(), sale.ticket_type_id)
    await wait_for_participants(product, sale.event_id, 1)
    path = f"/orders/{order['id']}/refund"
    refund = await product.ticketing("POST", path, headers=sale.organizer.auth)
    assert refund.json()["refunded"] == {"amount": 15.0, "currency": "USD"}
    await wait_for_participants(product, sale.event_id, 0)


async def test_cancelled_event_stops_selling(product: Client, sale: Sale) -> None:
    await product.events("DELETE", f"/{sale.event_id}", headers=sale.organizer.auth)
    await product.wait_for_cancellation(sale.event_id, sale.organizer)
    response = await product.checkout(await product.register(), sale.ticket_type_id)
    assert response.status_code == 400, response.text


async def test_deleted_event_loses_its_poster(product: Client) -> None:
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, status="DRAFT", poster=picture())
    service_auth = await product.service()

    async def is_deleted() -> bool:
        path = f"/internal/pictures/events/{event_id}/poster.jpg"
        return (await product.media("GET", path, headers=service_auth)).status_code == 404

    assert not await is_deleted()
    await product.events("DELETE", f"/{event_id}", headers=organizer.auth)
    await eventually(is_deleted)
