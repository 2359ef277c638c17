"""Buying as people do: on the simulated page, by two clicks, too late; and being let in."""

import asyncio
import hashlib
import hmac
import json
import os
import random
import re
import sys
import time
from pathlib import Path
from typing import Any

import httpx
import pypdfium2
import pytest
import zxingcpp
from joserfc.jwk import KeySet

from benchmarks.measuring.http_client import connections, request
from client import Person, eventually, local_date
from in_process.backend import Backend
from services.kit.storage.mongo import Mongo
from services.ticketing.__main__ import statement

ROOT = Path(__file__).parents[2]


@pytest.fixture(scope="module")
async def night(backend: Backend) -> tuple[Person, str, str]:
    """An organization, its event, and what it sells."""
    club = await backend.register("organization")

    async def posted() -> httpx.Response | None:
        answer = await backend.post_event(club, title="Notte Bianca", date=local_date(hours=6))
        return answer if answer.status_code == 201 else None

    event_id = str((await eventually(posted)).json()["eventId"])
    return club, event_id, await backend.sell(club, event_id)


async def pdf(backend: Backend, path: str, buyer: Person) -> bytes:
    answer = await backend.ticketing("GET", path, headers=buyer.auth)
    assert (answer.status_code, answer.headers["content-type"]) == (200, "application/pdf")
    return answer.content


def codes(document: bytes) -> list[str]:
    """Return what the code on each page says."""
    pages = pypdfium2.PdfDocument(document)
    pictures = [page.render(scale=2).to_pil() for page in pages]
    return [code.text for picture in pictures for code in zxingcpp.read_barcodes(picture)]


async def test_two_tickets_are_bought_after_a_declined_card_and_let_in_once(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    club, event_id, type_id = night
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, type_id, count=2)).json()
    page = await backend.payment_page("GET", begun["redirectUrl"])
    assert "30.00 USD" in page.text
    declined = await backend.choose(begun["redirectUrl"], "decline")
    assert "declined=1" in declined.headers["location"]
    clicks = [backend.choose(begun["redirectUrl"], "pay") for _ in range(2)]
    paid = await asyncio.gather(*clicks)
    assert {one.headers["location"] for one in paid} == {
        f"http://{backend.servers.setup.site.host}/event"
    }
    order = await backend.order(buyer, begun["orderId"], "COMPLETED")
    assert len(order["ticketIds"]) == 2
    found = codes(await pdf(backend, f"/users/{buyer.id}/events/{event_id}/pdf", buyer))
    assert len(set(found)) == 2
    place, _, signature = found[0].partition("?s=")
    ticket = place.rpartition("/")[2]
    for signed, expected in ((signature[:-4] + "AAAA", 403), (signature, 200)):
        answer = await backend.ticketing(
            "PUT", f"/tickets/{ticket}/verify", params={"s": signed}, headers=club.auth
        )
        assert answer.status_code == expected, answer.text
    again = await backend.ticketing("PUT", f"/tickets/{ticket}/verify", headers=club.auth)
    assert (again.status_code, again.json()) == (200, False)
    told = await backend.ticketing(
        "POST", f"/tickets/{ticket}/admission", json={}, headers=club.auth
    )
    assert (told.json()["refusal"], told.json()["attendeeName"]) == ("used", buyer.username)


async def test_a_check_whose_answer_was_lost_admits_again_and_no_other_does(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    club, _, type_id = night
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, type_id)).json()
    await backend.choose(begun["redirectUrl"], "pay")
    order = await backend.order(buyer, begun["orderId"], "COMPLETED")

    async def check(key: str | None) -> tuple[int, bool | None]:
        headers = club.auth | ({} if key is None else {"Idempotency-Key": key})
        path = f"/tickets/{order['ticketIds'][0]}/admission"
        answer = await backend.ticketing("POST", path, json={}, headers=headers)
        return answer.status_code, answer.json().get("admitted")

    assert await check("k" * 256) == (400, None)
    assert [await check(key) for key in ("first", "first", "second", None)] == [
        (200, admitted) for admitted in (True, True, False, False)
    ]


@pytest.mark.parametrize(("is_paid", "status"), [(False, "CANCELLED"), (True, "COMPLETED")])
async def test_an_order_that_is_given_up_frees_its_place_unless_it_was_just_paid(
    backend: Backend, night: tuple[Person, str, str], *, is_paid: bool, status: str
) -> None:
    club, event_id, _ = night
    buyer = await backend.register()
    type_id = await backend.sell(club, event_id, type=f"Only one, {status}", quantity=1)
    begun = (await backend.checkout(buyer, type_id)).json()
    if is_paid:
        await backend.choose(begun["redirectUrl"], "pay")
    path = f"/orders/{begun['orderId']}/cancellation"
    for _ in range(2):
        answer = await backend.ticketing("POST", path, headers=buyer.auth)
        assert answer.json()["status"]["value"] == status
    another = await backend.checkout(await backend.register(), type_id)
    assert another.status_code == (409 if is_paid else 201)


async def test_who_gives_up_frees_the_tickets_by_the_pages_own_link(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    club, event_id, _ = night
    buyer = await backend.register()
    type_id = await backend.sell(club, event_id, type="Last one", quantity=1)
    begun = (await backend.checkout(buyer, type_id)).json()
    assert (await backend.checkout(buyer, type_id)).json()["orderId"] == begun["orderId"]
    assert (await backend.checkout(await backend.register(), type_id)).status_code == 409
    page = (await backend.payment_page("GET", begun["redirectUrl"])).text
    link = page.partition("<p><a href='")[2].partition("'")[0].replace("&amp;", "&")
    path = "/checkout-sessions/" + link.partition("/checkout-sessions/")[2]
    left = await backend.ticketing("GET", path)
    assert left.headers["location"].endswith("/event/purchase")
    assert (await backend.order(buyer, begun["orderId"], "CANCELLED"))["ticketIds"]
    assert (await backend.checkout(buyer, type_id)).status_code == 201


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"saleStart": "0001-01-01T00:00:00+23:59"}, "saleStart"),
        ({"saleEnd": "9999-12-31T23:59:59-23:00"}, "saleEnd"),
        ({"phases": [{"until": "9999-12-31T23:59:59-23:00", "price": 1}]}, "phases"),
        ({"phases": [{"until": "2099-01-01T00:00:00Z", "price": 1000.01}]}, "phases"),
    ],
)
async def test_a_new_type_has_real_dates_and_prices(
    backend: Backend, night: tuple[Person, str, str], change: dict[str, Any], field: str
) -> None:
    club, event_id, _ = night
    answer = await backend.ticketing(
        "POST",
        f"/events/{event_id}/ticket-types",
        headers=club.auth,
        json={"type": "LATE", "price": 1, "quantity": 5, **change},
    )
    assert answer.status_code == 400, answer.text
    assert field in answer.text


async def test_nobody_is_led_to_a_foreign_host(backend: Backend) -> None:
    for foreign in (
        "https://evil.example/",
        "//evil.example",
        "http://localhost@evil.example/",
        "http://localhost:80.evil.example/",
        "http://localhost:80\\.evil.example/",
        "http://localhost:abc/",
    ):
        answer = await backend.ticketing(
            "GET", "/checkout-sessions/cs_x/cancel", params={"redirect_to": foreign}
        )
        assert answer.status_code == 302
        assert answer.headers["location"] == f"http://{backend.servers.setup.site.host}/"


async def test_who_has_paid_is_not_led_to_a_foreign_host(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    buyer = await backend.register()
    body = {
        "userId": buyer.id,
        "items": [{"ticketTypeId": night[2], "attendeeName": "Ada"}],
        "successUrl": "http://evil.example/login",
        "cancelUrl": "http://localhost/",
    }
    path = "/checkout-sessions"
    begun = await backend.ticketing("POST", path, json=body, headers=buyer.auth)
    assert begun.status_code == 201, begun.text
    paid = await backend.choose(begun.json()["redirectUrl"], "pay")
    assert "evil.example" not in paid.text


async def test_a_look_at_the_way_out_of_a_purchase_ends_nothing(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, night[2])).json()
    page = await backend.payment_page("GET", begun["redirectUrl"])
    (token,) = re.findall(r"token=([^'&]+)'", page.text)
    for method, status in (("HEAD", "PENDING"), ("GET", "CANCELLED")):
        path = f"/checkout-sessions/cs_x/cancel?token={token}"
        assert (await backend.ticketing(method, path)).status_code == 302
        order = f"/orders/{begun['orderId']}"
        shown = await backend.ticketing("GET", order, headers=buyer.auth)
        assert shown.json()["status"]["value"] == status


async def test_slow_money_and_a_refund_at_the_provider_are_followed(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    _, _, type_id = night
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, type_id)).json()
    page = begun["redirectUrl"]
    await backend.choose(page, "slow")

    async def waits() -> bool:
        path = f"/orders/{begun['orderId']}"
        return bool(
            (await backend.ticketing("GET", path, headers=buyer.auth)).json().get("isProcessing")
        )

    await eventually(waits)
    await backend.choose(page, "arrive")
    order = await backend.order(buyer, begun["orderId"], "COMPLETED")
    await backend.choose(page, "refund")
    order = await backend.order(buyer, begun["orderId"], "CANCELLED")
    assert order["refunded"] == {"amount": 15.0, "currency": "USD"}
    ticket = await backend.ticketing("GET", f"/tickets/{order['ticketIds'][0]}", headers=buyer.auth)
    assert ticket.json()["status"] == {"value": "REFUNDED"}


async def test_an_organization_pays_a_ticket_back(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    club, _, type_id = night
    buyer = await backend.register()
    order = await backend.buy(buyer, type_id, 2)
    path = f"/orders/{order['id']}/refund"
    body = {"ticketIds": order["ticketIds"][:1]}
    done = await backend.ticketing("POST", path, json=body, headers=club.auth)
    assert done.json()["refunded"] == {"amount": 15.0, "currency": "USD"}
    again = await backend.ticketing("POST", path, json=body, headers=club.auth)
    assert again.status_code == 409


async def test_an_empty_body_asks_for_all(backend: Backend, night: tuple[Person, str, str]) -> None:
    club, _, type_id = night
    order = await backend.buy(await backend.register(), type_id, 2)
    headers = {**club.auth, "Content-Type": "application/json"}
    let_in = f"/tickets/{order['ticketIds'][0]}/admission"
    assert (await backend.ticketing("POST", let_in, headers=headers)).json()["admitted"]
    done = await backend.ticketing("POST", f"/orders/{order['id']}/refund", headers=headers)
    assert done.json()["refunded"] == {"amount": 15.0, "currency": "USD"}


async def test_many_changes_of_a_type_at_once_are_made_or_put_off(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    club, event_id, _ = night
    type_id = await backend.sell(club, event_id, type="CHANGED")
    asked = [
        backend.ticketing(
            "PUT",
            f"/ticket-types/{type_id}",
            headers=club.auth,
            json={"price": 15, "quantity": 100 + number},
        )
        for number in range(40)
    ]
    assert {answer.status_code for answer in await asyncio.gather(*asked)} <= {200, 429}


async def test_a_misspelt_parameter_is_told_which_there_are(backend: Backend) -> None:
    answer = await backend.ticketing("GET", "/events", params={"price": "1"})
    assert answer.status_code == 400
    assert "expected one of currency, limit, maxPrice, minPrice, offset" in answer.text
    assert "types" not in answer.text


async def test_a_disputed_ticket_is_told_from_one_that_was_paid_back(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, night[2])).json()
    await backend.choose(begun["redirectUrl"], "pay")
    await backend.order(buyer, begun["orderId"], "COMPLETED")

    async def disputed() -> list[str]:
        answer = await backend.ticketing("GET", f"/users/{buyer.id}/tickets", headers=buyer.auth)
        return [one["status"]["value"] for one in answer.json()["items"] if one.get("isDisputed")]

    assert await disputed() == []
    await backend.choose(begun["redirectUrl"], "dispute")
    assert await eventually(disputed) == ["CANCELLED"]


async def webhook(backend: Backend, body: str, *, age: int = 0, key: str = "") -> int:
    """Send a body that was signed `age` seconds ago, and return the status."""
    key = key or backend.servers.setup.site.secret("payments")["webhookSecret"]
    at = int(time.time()) - age
    signed = hmac.digest(key.encode(), f"{at}.{body}".encode(), hashlib.sha256).hex()
    headers = {"stripe-signature": f"t={at},v1={signed}"}
    answer = await backend.ticketing("POST", "/webhooks/stripe", content=body, headers=headers)
    return answer.status_code


@pytest.mark.parametrize("seed", range(3))
async def test_webhooks_five_times_shuffled_and_a_week_late_give_one_set_of_tickets(
    backend: Backend, night: tuple[Person, str, str], seed: int
) -> None:
    _, event_id, type_id = night
    buyer = await backend.register()
    begun = (await backend.checkout(buyer, type_id, count=2)).json()
    order_id = begun["orderId"]
    session = {
        "id": begun["sessionId"],
        "status": "complete",
        "amount_total": 3_000,
        "payment_intent": f"pi_{order_id}",
        "metadata": {"orderId": order_id},
    }
    events = [
        {
            "id": f"evt_{kind}_{order_id}",
            "object": "event",
            "type": f"checkout.session.{kind}",
            "created": int(time.time()) - 7 * 86_400,
            "data": {"object": session | {"payment_status": status}},
        }
        for kind, status in (("completed", "unpaid"), ("async_payment_succeeded", "paid"))
    ]
    bodies = random.Random(seed).sample([*map(json.dumps, events)] * 5, 10)  # noqa: S311 - no secret
    assert set(await asyncio.gather(*(webhook(backend, body) for body in bodies))) == {200}
    url = backend.servers.environment("ticketing")["MONGO_URL"]
    database = Mongo(url, service="test")

    async def is_taken_in() -> bool:
        done = {"orderId": order_id, "dueAt": None}
        return await database["payment_news"].count_documents(done) == len(events)

    try:
        await eventually(is_taken_in)
        confirmed = {"key": order_id, "routingKey": "payments.order.confirmed"}
        assert await database["outbox"].count_documents(confirmed) == 1
    finally:
        await database.close()
    assert len((await backend.order(buyer, order_id, "COMPLETED"))["ticketIds"]) == 2
    assert (await statement(url, event_id)).problems == []


async def test_news_is_taken_from_the_provider_only(backend: Backend) -> None:
    event = {"id": "evt_x", "object": "event", "type": "payout.paid", "data": {"object": {}}}
    body = json.dumps(event)
    now = int(time.time())
    assert await webhook(backend, body) == 200
    assert await webhook(backend, body, key="whsec_other") == 400
    assert await webhook(backend, body, age=3_600) == 400
    foreign = {"stripe-signature": f"t={now},v1=é".encode()}
    answer = await backend.ticketing("POST", "/webhooks/stripe", content=body, headers=foreign)
    assert answer.status_code == 400


async def test_others_hear_of_an_order(backend: Backend, night: tuple[Person, str, str]) -> None:
    """Interactions knows who goes, and events that it is no free night."""
    _, event_id, type_id = night
    buyer = await backend.register()
    await backend.buy(buyer, type_id)

    async def goes() -> bool:
        answer = await backend.interactions(
            "GET", f"/users/{buyer.id}/participations/{event_id}", headers=buyer.auth
        )
        found: dict[str, Any] = answer.json() if answer.is_success else {}
        return bool(found.get("hasParticipated", found.get("participated")))

    await eventually(goes)
    assert (await backend.events("GET", f"/{event_id}")).json()["isFree"] is False


async def test_an_events_accounts_are_printed(
    backend: Backend, night: tuple[Person, str, str]
) -> None:
    _, event_id, type_id = night
    await backend.buy(await backend.register(), type_id)
    place = {"MONGO_URL": backend.servers.environment("ticketing")["MONGO_URL"]}
    command = (sys.executable, "-m", "services", "statement", event_id)
    run = await asyncio.create_subprocess_exec(
        *command, cwd=ROOT, env={**os.environ, **place}, stdout=asyncio.subprocess.PIPE
    )
    async with asyncio.timeout(30):
        told, _ = await run.communicate()
    assert run.returncode == 0
    assert f"event {event_id}" in told.decode()
    assert "It adds up." in told.decode()


async def test_the_simulation_answers_beside_the_idle_connections_of_many_replicas(
    backend: Backend,
) -> None:
    port = backend.servers.setup.site.ports["payments"]
    async with connections(port, 300) as lines, asyncio.timeout(5):
        assert await lines[-1].status(request("GET", "/nothing", {})) == 404


async def test_the_keys_of_tickets_are_a_jwk_set(backend: Backend) -> None:
    assert KeySet.import_key_set((await backend.ticketing("GET", "/ticket-keys")).json()).keys
