"""The night report equals totals that were computed by hand, and hides an open shift's money."""

import asyncio
import contextvars
import csv
import io
from collections.abc import AsyncIterator
from typing import Any

import httpx
import pypdfium2
import pytest
from prometheus_client import REGISTRY

from in_process.backend import Backend
from services.contracts.languages import LANGUAGES
from services.ticketing.box_office.domain.entries import Entry
from services.ticketing.box_office.storage import MongoShifts
from services.ticketing.night_report.gateways.layout import LABELS
from teams.steps import acting_for, join, verify_email
from ticketing.add_ons.bar import Bar
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, PRICE, Till
from ticketing.box_office.night import Night
from ticketing.door.harness import Door
from ticketing.money_harness import as_user
from ticketing.tables.test_api import Terrace

night = fixtures.night
LINE = ("channel", "kind", "name", "price", "tender", "quantity", "revenue", "returned")
FORMATS = {"json": "", "pdf": "/pdf", "csv": "/csv"}
DRAWER = ("openingFloat", "cash", "paidIn", "paidOut", "expected", "counted", "difference", "late")


def values(row: Any, *names: str) -> tuple[Any, ...]:
    return tuple(row.get(name) for name in names)


def rows(items: Any, *names: str) -> list[tuple[Any, ...]]:
    return [values(row, *names) for row in items]


async def report_of(night: Night) -> Any:
    return await night.call("GET", "night-report")


async def csv_of(night: Night) -> list[list[str]]:
    response = await night.send("GET", "night-report/csv")
    assert response.headers["Content-Type"] == "text/csv; charset=utf-8"
    return list(csv.reader(io.StringIO(response.content.decode("utf-8-sig"))))


def text_of(pdf: bytes) -> str:
    pages = (page.get_textpage().get_text_range() for page in pypdfium2.PdfDocument(pdf))
    return " ".join(" ".join(pages).split())


def balance(till: Till, order: Any) -> dict[str, Any]:
    return till.entry("balance", orderId=order["id"], amount=20_000, tender="cash")


async def open_bar(backend: Backend) -> tuple[Night, Bar]:
    """Return an event whose tickets cost 15 USD, both online and at the door."""
    bar = await Bar.open(backend)
    sale = bar.sale
    night = Night(backend, sale.club, sale.event_id, sale.type_id, sale)
    await night.set_prices({"amount": 15})
    return night, bar


async def play_online_sales(night: Night, bar: Bar) -> None:
    """Sell three tickets with three drinks. Refund one of each, and use one of each."""
    order, _ = await bar.buy(2, 1, 0)
    used_id, refunded_id, _ = order["ticketIds"]
    await night.call("POST", f"/orders/{order['id']}/refund", ticketIds=[refunded_id])
    assert await bar.redeem(await bar.phone(), (await bar.ticket(used_id))["code"]) == "accepted"
    await night.call("POST", f"/tickets/{used_id}/admission")
    assert (await bar.checkout(1)).is_success


async def play_guests(night: Night) -> None:
    """List three guests of a host and one without a host, and import two tickets."""
    await night.call("POST", "guest-hosts", name="=DJ Zoë", allowance=5)
    guest = {"ticketTypeId": night.type_id, "name": "Ada"}
    await night.call("POST", "guests", **guest, plusOnes=2, host="=DJ Zoë")
    await night.call("POST", "guests", **guest)
    attendees = (await night.call("GET", "attendees"))["items"]
    first = next(row for row in attendees if "guestKind" in row)
    await night.call("POST", f"/tickets/{first['ticketId']}/admission")
    file = {"source": "Other", "text": "Barcode;Name\nEB-1001;Zoë\nEB-1002;Max"}
    await night.call("POST", "outside-tickets/imports", ticketTypeId=night.type_id, **file)


async def play_shift(night: Night, booking: Any) -> None:
    """Sell at 10 and then at 15, void a sale, take a balance, and count 5 USD too little."""
    till = await night.till()
    await night.set_prices({"amount": 10})
    await till.sell(2, 1_000)
    await night.set_prices({"amount": 15})
    await till.sell(3)
    await till.sell(1, tender="card")
    await till.sell(1, 0, tender="free")
    void_id = await till.void(await till.sell(2))
    await night.call("POST", f"box-office/voids/{void_id}/decision", isApproved=True)
    assert await till.pay(balance(till, booking)) == "accepted"
    await till.upload(till.entry("movement", amount=-3_000, reason="Ice"))
    await till.close(33_000)


async def test_report_of_a_whole_night_equals_the_totals_by_hand(backend: Backend) -> None:
    night, bar = await open_bar(backend)
    await play_online_sales(night, bar)
    await play_guests(night)
    booking = await (await Terrace.add_to(night.sale)).book()
    await night.call("POST", f"/tickets/{booking['ticketIds'][0]}/admission")
    await play_shift(night, booking)

    report = await report_of(night)

    assert rows(report["lines"], *LINE) == [
        ("online", "ticket", "STANDARD", 15, "online", 2, 30, 15),
        ("online", "add-on", "Drink", 6, "online", 2, 12, 6),
        ("online", "table-deposit", "Terrace", None, "online", 1, 100, 0),
        ("door", "ticket", "STANDARD", 0, "free", 1, 0, 0),
        ("door", "ticket", "STANDARD", 10, "cash", 2, 20, 0),
        ("door", "ticket", "STANDARD", 15, "card", 1, 15, 0),
        ("door", "ticket", "STANDARD", 15, "cash", 3, 45, 30),
        ("door", "table-balance", "Terrace", None, "cash", 1, 200, 0),
        ("guest-list", "ticket", "STANDARD", 0, None, 4, 0, 0),
        ("imported", "ticket", "STANDARD", 0, None, 2, 0, 0),
    ]
    assert rows(report["channels"], "channel", "tickets", "checkedIn", "revenue") == [
        ("online", 6, 2, 142),
        ("door", 7, 7, 280),
        ("guest-list", 4, 1, 0),
        ("imported", 2, 0, 0),
    ]
    assert rows(report["tenders"], "tender", "revenue") == [
        ("online", 142),
        ("cash", 265),
        ("card", 15),
    ]
    assert report["revenue"] == 422
    assert values(report["headcount"], "tickets", "admitted", "inside") == (19, 10, 10)
    assert values(report["takings"], *DRAWER) == (100, 265, 0, 30, 335, 330, -5, 0)
    assert rows(report["shifts"], "cashier", "takings") == [("Ada", report["takings"])]
    assert rows(report["addOns"], "name", "sold", "redeemed", "revenue") == [("Drink", 2, 1, 12)]
    assert rows(report["tables"], "state", "checkedIn", "deposit", "balancePaid", "balanceDue") == [
        ("arrived", 1, 100, 200, 0)
    ]
    assert rows(report["hosts"], "name", "allowance", "guests", "checkedIn") == [
        ("=DJ Zoë", 5, 3, 1),
        ("", None, 1, 0),
    ]
    assert sum(interval["count"] for interval in report["arrivals"]) == 10
    assert rows(report["devices"], "name", "scans") == [("Bar", 0), ("Phone", 0), (None, 3)]
    assert [row["isByAccount"] for row in report["devices"]] == [False, False, True]
    await check_files(night)
    await check_other_reports(night)


async def check_files(night: Night) -> None:
    records = await csv_of(night)
    for record in (
        ["Standard", "Ticket", "Box office", "Cash", "15.00", "3", "45.00", "30.00"],
        ["Total", "19", "10", "422.00"],
        ["Ada", "100.00", "265.00", "0.00", "30.00", "335.00", "330.00", "-5.00", "0.00"],
        ["Drink", "2", "1", "12.00"],
        ["By an account, without a device", "3", "0", "0", "0", "0", ""],
        ["'=DJ Zoë", "3", "1", "5"],
    ):
        assert record in records
    text = text_of((await night.send("GET", "night-report/pdf")).content)
    for line in ("Total 19 10 $422.00", "$335.00 $330.00 -$5.00", "=DJ Zoë 3 1 5", "Headcount 10"):
        assert line in text
    use_case = night.backend.dependency("ticketing", "night_reports")
    report = await use_case.get(as_user(night.club.id), night.event_id)
    for language in LANGUAGES:
        assert LABELS[language]["drawers"] in text_of(await use_case.printer.pdf(report, language))


async def check_other_reports(night: Night) -> None:
    sales, dashboard = await sales_and_dashboard(night)
    assert (sales["sold"], sales["revenue"]["amount"]) == (19, 142)
    assert sales["doorRevenue"] == dashboard["doorRevenue"] == [{"amount": 280, "currency": "USD"}]
    assert sum(row["refunded"] for row in sales["types"]) == 1
    sources = {row["source"]: (row["sold"], row["orders"]) for row in dashboard["sources"]}
    assert (sources["door"], sources["imported"]) == ((7, 0), (2, 0))
    for path in ("attendees", "orders"):
        items = (await night.call("GET", path))["items"]
        assert {row.get("channel") for row in items} == {None, "door", "imported"}


async def sales_and_dashboard(night: Night) -> tuple[Any, Any]:
    sales = await night.call("GET", "sales")
    days = [shift["openedAt"][:10] for shift in await night.shifts()]
    days += [order["createdAt"][:10] for order in (await night.call("GET", "orders"))["items"]]
    path = f"/organizations/{night.club.id}/sales/days?from={min(days)}&to={max(days)}"
    return sales, await night.call("GET", path)


def amounts_in(value: Any) -> set[float]:
    """Return the non-zero amounts of a response. Counts are integers."""
    if isinstance(value, dict | list):
        children = value.values() if isinstance(value, dict) else value
        return set().union(*map(amounts_in, children))
    return {value} - {0} if isinstance(value, float) else set()


async def test_open_shift_adds_no_amount_to_any_report_until_it_is_counted(night: Night) -> None:
    booking = await (await Terrace.add_to(night.sale)).book()
    counted = await night.till()
    await counted.sell(1)
    await counted.close(FLOAT + PRICE)
    before = await report_of(night)
    till = await night.device(can_sell=True)
    await till.upload(till.entry("open", cashier="Ben", amount=7_700))
    await till.sell(5)
    assert await till.pay(balance(till, booking)) == "accepted"

    report = await report_of(night)

    for name in ("revenue", "takings", "tenders", "lines"):
        assert report[name] == before[name]
    assert amounts_in(report) <= amounts_in(before)
    assert (report["openShifts"], report["headcount"]["admitted"]) == (1, 6)
    assert rows(report["shifts"], "cashier", "takings")[1] == ("Ben", None)
    assert "balancePaid" not in report["tables"][0]
    overview = f"/organizations/{night.club.id}/sales/events?eventIds={night.event_id}"
    others = [*await sales_and_dashboard(night), await night.call("GET", overview)]
    assert amounts_in(others) == {100, 15}
    pdf = (await night.send("GET", "night-report/pdf")).content
    for text in (text_of(pdf), str(await csv_of(night))):
        assert LABELS["en"]["open-shifts"] in text
        assert not [sum_ for sum_ in ("77.00", "75.00", "200.00", "352.00") if sum_ in text]

    await till.close(35_200)
    report = await report_of(night)
    assert values(report["takings"], *DRAWER) == (177, 290, 0, 0, 467, 467, 0, 0)
    assert (report["revenue"], report["openShifts"]) == (390, 0)


async def test_cash_matches_the_drawer_despite_conflicts_and_a_cancellation(night: Night) -> None:
    booking = await (await Terrace.add_to(night.sale)).book()
    till = await night.till()
    assert await till.pay(balance(till, booking)) == "accepted"
    assert await till.upload(balance(till, booking), till.sale(1, 700)) == [
        "already-paid",
        "wrong-price",
    ]
    await till.void(await till.sell(1))
    await till.close(52_200)
    assert await till.upload(till.sale(2)) == ["over-allotment"]
    await night.call("DELETE", f"door/devices/{till.id}")
    assert await till.upload(till.sale(2)) == ["revoked-device"]
    await night.sale.cancel_or_delete()

    report = await report_of(night)

    assert values(report["takings"], *DRAWER) == (100, 452, 0, 0, 552, 522, -30, 30)
    assert {"tender": "cash", "revenue": 452} in report["tenders"]
    assert report["tables"][0]["balancePaid"] == 400
    assert values(report, "pendingVoids", "shiftConflicts") == (1, 4)


async def test_report_shows_what_a_matching_drawer_can_hide(night: Night) -> None:
    till, lead = await night.till(), await night.device("lead")
    await till.sell(30, 0, tender="free")
    await till.upload(till.entry("movement", amount=-2_000, reason="=Ice"))
    assert (await lead.decide(await till.void(await till.sell(2)))).is_success
    void_id = await till.void(await till.sell(1))
    await night.call("POST", f"box-office/voids/{void_id}/decision", isApproved=False)
    assert (await report_of(night))["adjustments"] == []
    await night.call("DELETE", f"door/devices/{till.id}")
    await night.call("POST", f"box-office/shifts/{till.shift_id}/count", counted=95)

    report = await report_of(night)

    assert values(report["shifts"][0]["takings"], "freeTickets", "difference") == (30, 0)
    assert report["closedWithoutDevice"] == 1
    owner = await night.backend.dependency("ticketing", "night_reports").users.get(night.club.id)
    assert sorted(rows(report["adjustments"], "kind", "amount", "reason", "decidedBy")) == [
        ("paid-out", 20, "=Ice", None),
        ("rejected-void", 15, "Wrong tender", owner.name),
        ("void", 30, "Wrong tender", "Lea"),
    ]
    pdf = text_of((await night.send("GET", "night-report/pdf")).content)
    for text in (pdf.replace("$", ""), " ".join(map(" ".join, await csv_of(night)))):
        for part in ("=Ice Paid out", "Ada Lea 30.00", "31 30 15.00", "without their device"):
            assert part in text


async def test_door_lead_reads_no_amount_of_an_open_shift(night: Night) -> None:
    await (await night.till()).sell(1)
    await verify_email(night.backend, night.club)
    headers = acting_for(night.club, await join(night.backend, night.club, "door-lead"))
    event, club = f"/events/{night.event_id}", f"/organizations/{night.club.id}"
    (order,) = await night.orders()

    async def read(path: str) -> httpx.Response:
        return await night.backend.ticketing("GET", path, headers=headers)

    denied = [
        f"{event}/{name}" for name in ("orders", "sales", "night-report", "box-office/shifts")
    ]
    for path in (*denied, f"{club}/orders/csv", f"/orders/{order['_id']}"):
        assert (await read(path)).status_code == 403, path
    (attendee,) = (await read(f"{event}/attendees")).json()["items"]
    assert "price" not in attendee
    export = (await read(f"{event}/attendees/csv")).text
    assert (attendee["ticketId"] in export, "15.00" in export) == (True, False)


async def test_upload_during_the_report_is_in_neither_the_lines_nor_the_shift(
    night: Night, monkeypatch: pytest.MonkeyPatch
) -> None:
    till = await night.till()
    await till.sell(1)
    await till.close(FLOAT + PRICE)
    iter_entries = MongoShifts.iter_entries

    async def upload_first(shifts: MongoShifts, event_id: str) -> AsyncIterator[Entry]:
        await asyncio.create_task(till.upload(till.sale(1)), context=contextvars.Context())
        async for entry in iter_entries(shifts, event_id):
            yield entry

    monkeypatch.setattr(MongoShifts, "iter_entries", upload_first)
    reports = [await report_of(night) for _ in range(2)]

    assert [(item["revenue"], item["takings"]["cash"]) for item in reports] == [(15, 15), (30, 30)]


async def test_devices_count_scans_undos_and_overrides_and_people_count_once(
    backend: Backend,
) -> None:
    door = await Door.open(backend)
    first, second = await door.tickets(2)
    scanner, lead = await door.phone(), await door.phone("lead")
    mistake = scanner.entry(second)
    await scanner.upload(mistake, scanner.entry(None, "undo", undoes=mistake["id"]))
    assert await scanner.scan(first) == "accepted"
    assert await scanner.scan(first) != "accepted"
    assert await lead.scan(first, overrideReason="Stamp", overrideBy="Lea") == "accepted"
    await lead.upload(lead.entry(None, "walk-in", count=3), lead.entry(None, "walk-in", count=-1))
    await scanner.post("sync", unsentScans=4)
    await door.pairing_code()

    report = await door.get(f"/events/{door.sale.event_id}/night-report")

    assert rows(report["devices"], "id", "scans", "rejected", "undos", "overrides") == [
        (scanner.id, 3, 1, 1, 0),
        (lead.id, 1, 0, 0, 1),
    ]
    assert values(report["headcount"], "checkedIn", "walkIns", "admitted", "inside") == (1, 3, 4, 3)
    assert report["unsentScans"] == 4


async def test_report_follows_each_change_of_a_ticket_and_of_the_event(backend: Backend) -> None:
    night, bar = await open_bar(backend)
    sale = night.sale

    async def figures() -> tuple[int, int, float]:
        report = await report_of(night)
        assert report["revenue"] == (await sale.call("GET", "sales"))["revenue"]["amount"]
        drinks = sum(row["sold"] for row in report["addOns"])
        return report["headcount"]["tickets"], drinks, report["revenue"]

    assert await figures() == (0, 0, 0)
    assert "Night report" in text_of((await sale.send("GET", "night-report/pdf")).content)
    order, payment_page = await bar.buy(1, 1)
    given_id, listed_id = order["ticketIds"]
    await sale.edit(days=7)
    await sale.transfer(given_id, bar.buyer, await backend.register())
    await sale.call("PUT", f"/ticket-types/{sale.type_id}", price=30, quantity=2)
    assert await figures() == (2, 2, 42)
    await sale.call("PUT", f"/tickets/{listed_id}/resale", bar.buyer)
    assert await figures() == (1, 2, 42)
    await sale.call("DELETE", f"/tickets/{listed_id}/resale", bar.buyer)
    await sale.dispute(order["id"], payment_page)
    await backend.delete_account(bar.buyer)
    await backend.drain()
    await backend.restrict("event", sale.event_id, "hide")
    await backend.restrict("profile", sale.club.id, "suspend")
    assert await figures() == (2, 2, 42)
    assert ["Total", "2", "0", "42.00"] in await csv_of(night)


async def test_metric_counts_reports_by_format(night: Night) -> None:
    def counts() -> list[float]:
        name = "eventonight_night_reports_total"
        return [REGISTRY.get_sample_value(name, {"format": key}) or 0 for key in FORMATS]

    before = counts()

    for path in FORMATS.values():
        assert (await night.send("GET", f"night-report{path}")).is_success

    assert counts() == [count + 1 for count in before]
