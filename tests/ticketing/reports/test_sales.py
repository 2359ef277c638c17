"""Sales reports, attendee lists and the CSV export."""

import csv
import io
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from client import eventually, local_date
from in_process.backend import Backend
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.orders import SOLD, Dispute, Payment, balances, refunded
from services.ticketing.core.http.csv import escape_formulas
from services.ticketing.promoters.storage import MongoPromoters
from ticketing.core.test_orders import order_of, with_updates
from ticketing.reports.harness import UTC_ZONE, Reports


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
def test_csv_export_escapes_spreadsheet_formulas(name: str, written: str) -> None:
    assert escape_formulas(name) == written


async def test_sales_report_and_attendee_list_reflect_purchases_check_ins_and_refunds(
    backend: Backend,
) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club, date=local_date(hours=3))
    regular = await backend.sell(club, event_id, quantity=10)
    free = await backend.sell(club, event_id, type="=1+1", price=0, quantity=5)
    used = (await backend.buy(buyer, regular, 2))["ticketIds"][0]
    refunded_order = await backend.buy(buyer, regular)
    assert (await backend.checkout(buyer, free)).status_code == 201
    assert (await backend.checkout(buyer, regular, count=3)).status_code == 201
    path = f"/tickets/{used}/verify"
    assert (await backend.ticketing("PUT", path, headers=club.auth)).json() is True
    path = f"/orders/{refunded_order['id']}/refund"
    refund = await backend.ticketing("POST", path, headers=club.auth)
    assert refund.status_code == 200, refund.text

    async def settled() -> bool:
        report = (await backend.ticketing("GET", f"{event_path}/sales", headers=club.auth)).json()
        return bool(report["types"][0]["refunded"] == 1)

    event_path = f"/events/{event_id}"
    await eventually(settled)
    sales = (await backend.ticketing("GET", f"{event_path}/sales", headers=club.auth)).json()
    first, second = sales["types"]
    assert first | {"id": regular, "capacity": 10, "available": 5, "held": 3, "sold": 2} == first
    assert (first["admitted"], first["refunded"], first["revenue"]["amount"]) == (1, 1, 30)
    assert (second["id"], second["sold"], second["revenue"]["amount"]) == (free, 1, 0)
    assert (sales["sold"], sales["revenue"]) == (3, {"amount": 30, "currency": "USD"})
    assert [(day["sold"], day["revenue"]["amount"]) for day in sales["days"]] == [(3, 30)]

    page = await backend.ticketing("GET", f"{event_path}/attendees?limit=1", headers=club.auth)
    params = {"limit": "2", "cursor": page.json()["nextCursor"]}
    page = await backend.ticketing(
        "GET", f"{event_path}/attendees", params=params, headers=club.auth
    )
    assert (page.json()["totalItems"], len(page.json()["items"])) == (3, 2)
    assert (page.json()["hasMore"], page.json().get("nextCursor")) == (False, None)
    assert page.json()["items"][0]["orderId"] != refunded_order["id"]
    response = await backend.ticketing("GET", f"{event_path}/attendees/csv", headers=club.auth)
    assert response.headers["content-type"] == "text/csv; charset=utf-8"
    assert response.text.startswith("\ufeff")  # The byte order mark.
    rows = list(csv.DictReader(io.StringIO(response.text.removeprefix("\ufeff"))))
    assert [row["type"] for row in rows] == ["Standard", "Standard", "'=1+1"]
    assert [row["status"] for row in rows] == ["Checked in", "Valid", "Valid"]
    assert rows[0]["price"] == "15.00"
    assert {row["attendee"] for row in rows} == {buyer.username}
    assert [row["ticket"] for row in rows[1:]] == [
        item["ticketId"] for item in page.json()["items"]
    ]


async def test_refunded_used_ticket_still_counts_as_sold_and_as_attendee(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club, date=local_date(hours=3))
    order = await backend.buy(buyer, await backend.sell(club, event_id), 2)
    used = order["ticketIds"][0]
    event_path = f"/events/{event_id}"
    await backend.ticketing("PUT", f"/tickets/{used}/verify", headers=club.auth)
    path = f"/orders/{order['id']}/refund"
    refund = await backend.ticketing("POST", path, json={"ticketIds": [used]}, headers=club.auth)
    assert refund.status_code == 200, refund.text
    sales = (await backend.ticketing("GET", f"{event_path}/sales", headers=club.auth)).json()
    for figures in (sales, *sales["types"], *sales["days"]):
        assert (figures["sold"], figures["revenue"]["amount"]) == (2, 15)
    guests = (await backend.ticketing("GET", f"{event_path}/attendees", headers=club.auth)).json()
    assert [item["status"]["value"] for item in guests["items"]] == ["REFUNDED", "ACTIVE"]


async def test_dashboard_refund_is_excluded_from_revenue(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club, date=local_date(hours=3))
    type_id = await backend.sell(club, event_id)
    checkout = (await backend.checkout(buyer, type_id)).json()
    await backend.submit_payment(checkout["redirectUrl"], "pay")
    ticket = (await backend.order(buyer, checkout["orderId"], "COMPLETED"))["ticketIds"][0]
    verified = await backend.ticketing("PUT", f"/tickets/{ticket}/verify", headers=club.auth)
    assert verified.json() is True
    await backend.submit_payment(checkout["redirectUrl"], "refund")
    await backend.order(buyer, checkout["orderId"], "CANCELLED")
    event_path = f"/events/{event_id}/sales"
    sales = (await backend.ticketing("GET", event_path, headers=club.auth)).json()
    assert (sales["sold"], sales["revenue"]["amount"]) == (1, 0)
    assert [day["revenue"]["amount"] for day in sales["days"]] == [0]


@pytest.mark.parametrize(
    "payment",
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
async def test_reported_revenue_matches_ledger_balance(database: Mongo, payment: Payment) -> None:
    """One of three tickets is revoked, combined with various refunds and disputes."""
    order = with_updates(order_of(1_500, 1_500, 1_500), Payment(id="pi", received=4_500))
    order = replace(refunded(order, ["order_1_0"], "REFUNDED"), payment=payment)
    reports = await Reports.open(database)
    await reports.orders.insert(replace(order, ref="bob"))
    booked = -balances(order)["tickets"] if payment.received else 3_000
    for _ in ("before the summary", "after the summary"):
        totals, days, _ = await reports.sales.report("event", UTC_ZONE)
        revenues = [total.amount for total in totals if total.status in SOLD]
        assert (revenues, [day.amount for day in days]) == ([booked], [booked])
        await reports.summarize()
    promoter = Mock(id="p1", event_id="event", ref="bob", created_at=order.created_at)
    by_promoter = await MongoPromoters(database).totals_of_event("event", [promoter])
    assert by_promoter["p1"].revenue == booked


async def test_sales_report_shows_no_free_tickets_for_withdrawn_type(backend: Backend) -> None:
    club = await backend.register("organization")
    event_id = await backend.create_event(club)
    withdrawn = await backend.sell(club, event_id, quantity=500)
    await backend.ticketing("DELETE", f"/ticket-types/{withdrawn}", headers=club.auth)
    sales = await backend.ticketing("GET", f"/events/{event_id}/sales", headers=club.auth)
    assert [item["available"] for item in sales.json()["types"]] == [0]


async def test_daily_sales_work_in_time_zone_unknown_to_mongodb(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register()
    event_id = await backend.create_event(club, timeZone="America/Coyhaique")
    await backend.buy(buyer, await backend.sell(club, event_id))
    sales = await backend.ticketing("GET", f"/events/{event_id}/sales", headers=club.auth)
    assert [day["sold"] for day in sales.json()["days"]] == [1]


@pytest.mark.parametrize(
    ("name", "offset", "expected", "total"),
    [
        ("ZOE", 0, ["Zoë Ng", "Ann Zoe"], 2),
        ("zoë", 1, ["Ann Zoe"], 2),
        ("lukasz", 0, ["Łukasz"], 1),
        ("ng OE", 0, ["Zoë Ng"], 1),
        ("ann ng", 0, [], 0),
        ("\x00", 0, [], 0),
        (".*", 0, [], 0),
        ("\u0301", 0, [], 0),
    ],
)
async def test_attendee_search_matches_partial_name_ignoring_case_and_accents(
    database: Mongo, name: str, offset: int, expected: list[str], total: int
) -> None:
    order = with_updates(order_of(100, 100, 100, 100), Payment(id="pi", received=400))
    names = zip(order.tickets, ("Zoe Refunded", "Zoë Ng", "Łukasz", "Ann Zoe"), strict=True)
    order = replace(
        order, tickets=tuple(replace(ticket, attendee_name=attendee) for ticket, attendee in names)
    )
    reports = await Reports.open(database)
    await reports.orders.insert(refunded(order, ["order_1_0"], "REFUNDED"))
    for _ in ("before the summary", "after the summary"):
        guests, count = await reports.sales.search_attendees("event", name, Window(10, offset))
        assert ([ticket.attendee_name for _, ticket in guests], count) == (expected, total)
        await reports.summarize()
