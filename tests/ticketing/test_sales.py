"""What an organization sees of its sale: figures that add up, and a list that is safe to open."""

import csv
import io

import pytest
from msgspec.structs import replace

from client import eventually
from in_process.backend import Backend
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo
from services.ticketing.domain.orders import SOLD, Dispute, Payment, balances, refunded
from services.ticketing.http.sales import harmless
from services.ticketing.storage.orders import MongoOrders
from services.ticketing.storage.sales import MongoSales
from ticketing.test_orders import order_of, told


@pytest.mark.parametrize(
    ("name", "written"),
    [
        ("=1+1", "'=1+1"),
        (" @SUM(A1)", "' @SUM(A1)"),
        ("Zoë;=1+1;", "Zoë;'=1+1;"),
        ("x; =cmd|' /C calc'!A0;", "x;' =cmd|' /C calc'!A0;"),
        ("\uff1d1+1", "'\uff1d1+1"),
        ('x;"=1+1;', "x;'\"=1+1;"),
        ("Ada-Marie; Bob", "Ada-Marie; Bob"),
    ],
)
def test_no_cell_is_a_formula_wherever_a_spreadsheet_begins_one(name: str, written: str) -> None:
    assert harmless(name) == written


async def test_figures_and_guest_list_follow_what_was_bought_used_and_paid_back(
    backend: Backend,
) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club)
    regular = await backend.sell(club, event_id, quantity=10)
    free = await backend.sell(club, event_id, type="=1+1", price=0, quantity=5)
    used = (await backend.buy(buyer, regular, 2))["ticketIds"][0]
    back = await backend.buy(buyer, regular)
    assert (await backend.checkout(buyer, free)).status_code == 201
    assert (await backend.checkout(buyer, regular, count=3)).status_code == 201
    path = f"/tickets/{used}/verify"
    assert (await backend.ticketing("PUT", path, headers=club.auth)).json() is True
    path = f"/orders/{back['id']}/refund"
    refund = await backend.ticketing("POST", path, headers=club.auth)
    assert refund.status_code == 200, refund.text

    async def settled() -> bool:
        shown = (await backend.ticketing("GET", f"{night}/sales", headers=club.auth)).json()
        return bool(shown["types"][0]["refunded"] == 1)

    night = f"/events/{event_id}"
    await eventually(settled)
    sales = (await backend.ticketing("GET", f"{night}/sales", headers=club.auth)).json()
    first, second = sales["types"]
    assert first | {"id": regular, "capacity": 10, "free": 5, "held": 3, "sold": 2} == first
    assert (first["admitted"], first["refunded"], first["revenue"]["amount"]) == (1, 1, 30)
    assert (second["id"], second["sold"], second["revenue"]["amount"]) == (free, 1, 0)
    assert (sales["sold"], sales["revenue"]) == (3, {"amount": 30, "currency": "USD"})
    assert [(day["sold"], day["revenue"]["amount"]) for day in sales["days"]] == [(3, 30)]

    asked = {"limit": "2", "offset": "1"}
    page = await backend.ticketing("GET", f"{night}/attendees", params=asked, headers=club.auth)
    assert (page.json()["totalItems"], len(page.json()["items"])) == (3, 2)
    assert page.json()["items"][0]["orderId"] != back["id"]
    answer = await backend.ticketing("GET", f"{night}/attendees/csv", headers=club.auth)
    assert answer.headers["content-type"] == "text/csv; charset=utf-8"
    assert answer.text.startswith("\ufeff")  # by which spreadsheets know the encoding
    rows = list(csv.DictReader(io.StringIO(answer.text.removeprefix("\ufeff"))))
    assert [row["type"] for row in rows] == ["STANDARD", "STANDARD", "'=1+1"]
    assert [row["status"] for row in rows] == ["USED", "ACTIVE", "ACTIVE"]
    assert {row["attendee"] for row in rows} == {buyer.username}
    assert [row["ticket"] for row in rows[1:]] == [one["ticketId"] for one in page.json()["items"]]


async def test_who_was_let_in_and_paid_back_is_a_guest_in_every_figure(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club)
    order = await backend.buy(buyer, await backend.sell(club, event_id), 2)
    used = order["ticketIds"][0]
    night = f"/events/{event_id}"
    await backend.ticketing("PUT", f"/tickets/{used}/verify", headers=club.auth)
    path = f"/orders/{order['id']}/refund"
    refund = await backend.ticketing("POST", path, json={"ticketIds": [used]}, headers=club.auth)
    assert refund.status_code == 200, refund.text
    sales = (await backend.ticketing("GET", f"{night}/sales", headers=club.auth)).json()
    for figures in (sales, *sales["types"], *sales["days"]):
        assert (figures["sold"], figures["revenue"]["amount"]) == (2, 15)
    guests = (await backend.ticketing("GET", f"{night}/attendees", headers=club.auth)).json()
    assert [one["status"]["value"] for one in guests["items"]] == ["REFUNDED", "ACTIVE"]


async def test_what_the_provider_paid_back_is_no_revenue(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club)
    type_id = await backend.sell(club, event_id)
    begun = (await backend.checkout(buyer, type_id)).json()
    await backend.choose(begun["redirectUrl"], "pay")
    ticket = (await backend.order(buyer, begun["orderId"], "COMPLETED"))["ticketIds"][0]
    verified = await backend.ticketing("PUT", f"/tickets/{ticket}/verify", headers=club.auth)
    assert verified.json() is True
    await backend.choose(begun["redirectUrl"], "refund")
    await backend.order(buyer, begun["orderId"], "CANCELLED")
    night = f"/events/{event_id}/sales"
    sales = (await backend.ticketing("GET", night, headers=club.auth)).json()
    assert (sales["sold"], sales["revenue"]["amount"]) == (1, 0)
    assert [day["revenue"]["amount"] for day in sales["days"]] == [0]


@pytest.mark.parametrize(
    "news",
    [
        Payment(id="pi"),
        Payment(id="pi", received=4_500),
        Payment(id="pi", received=4_500, refunded=1_000),
        Payment(id="pi", received=4_500, refunded=2_500),
        Payment(id="pi", received=4_500, disputes=(Dispute(id="d", amount=500, state="lost"),)),
        Payment(id="pi", received=4_500, disputes=(Dispute(id="d", amount=500),)),
        Payment(id="pi", received=4_500, refunded=4_500),
    ],
)
async def test_revenue_is_what_the_ledger_has_for_good_tickets(
    database: Mongo, news: Payment
) -> None:
    """One of three tickets was taken back, and some money went back besides."""
    order = told(order_of(1_500, 1_500, 1_500), Payment(id="pi", received=4_500))
    order = replace(refunded(order, ["order_1_0"], "REFUNDED"), payment=news)
    await MongoOrders(database).insert(order)
    sales = MongoSales(database)
    booked = -balances(order)["tickets"] if news.received else 3_000
    good = [total.amount for total in await sales.totals("event") if total.status in SOLD]
    assert (good, [day.amount for day in await sales.days("event", "UTC")]) == ([booked], [booked])


async def test_a_type_that_was_withdrawn_has_no_places_left(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club)
    withdrawn = await backend.sell(club, event_id, quantity=500)
    await backend.ticketing("DELETE", f"/ticket-types/{withdrawn}", headers=club.auth)
    sales = await backend.ticketing("GET", f"/events/{event_id}/sales", headers=club.auth)
    assert [one["free"] for one in sales.json()["types"]] == [0]


async def test_days_are_counted_in_a_zone_that_is_newer_than_the_database(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club, timeZone="America/Coyhaique")
    await backend.buy(buyer, await backend.sell(club, event_id))
    sales = await backend.ticketing("GET", f"/events/{event_id}/sales", headers=club.auth)
    assert [day["sold"] for day in sales.json()["days"]] == [1]


@pytest.mark.parametrize(
    ("name", "offset", "found", "total"),
    [
        ("ZOE", 0, ["Zoë Ng", "Ann Zoe"], 2),
        ("zoë", 1, ["Ann Zoe"], 2),
        ("lukasz", 0, ["Łukasz"], 1),
        (".*", 0, [], 0),
        ("\u0301", 0, [], 0),
    ],
)
async def test_guests_are_found_by_a_part_of_their_name(
    database: Mongo, name: str, offset: int, found: list[str], total: int
) -> None:
    order = told(order_of(100, 100, 100, 100), Payment(id="pi", received=400))
    names = zip(order.tickets, ("Zoe Refunded", "Zoë Ng", "Łukasz", "Ann Zoe"), strict=True)
    order = replace(order, tickets=tuple(replace(one, attendee_name=its) for one, its in names))
    await MongoOrders(database).insert(refunded(order, ["order_1_0"], "REFUNDED"))
    guests, count = await MongoSales(database).attendees_named("event", name, Window(10, offset))
    assert ([ticket.attendee_name for _, ticket in guests], count) == (found, total)
