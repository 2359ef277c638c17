"""Sales figures across the events of one organizer."""

from datetime import timedelta

from msgspec.structs import astuple, replace

from client import local_date
from in_process.backend import Backend
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Payment
from services.ticketing.core.storage.events import MongoEvents
from services.ticketing.reports.storage.sales_overview import MongoSalesOverview
from ticketing.core.test_orders import NOW, PAID, REFUNDED, order_of, with_updates
from ticketing.reports.harness import Reports


async def test_daily_sales_are_net_of_refunds_and_separate_currencies(database: Mongo) -> None:
    events = MongoEvents(database)
    await events.put("event", Event(creator_id="club"), 1)
    await events.put("london", Event(creator_id="club"), 1)
    await events.put("co-hosted", Event(creator_id="band", collaborator_ids=("club",)), 1)
    unpaid = order_of(1_500, 1_500)
    paid = with_updates(unpaid, PAID)
    orders = (
        unpaid,
        paid,
        with_updates(paid, REFUNDED),
        with_updates(paid, Payment(refunded=500)),
        replace(paid, event_id="london", currency="GBP"),
        replace(paid, event_id="co-hosted"),
        replace(paid, created_at=NOW - timedelta(days=1)),
        replace(paid, created_at=NOW + timedelta(days=1)),
    )
    reports = await Reports.open(database)
    for number, order in enumerate(orders):
        ticket_ids = (f"ticket_{number}_{index}" for index in range(2))
        tickets = tuple(replace(ticket, id=next(ticket_ids)) for ticket in order.tickets)
        await reports.orders.insert(replace(order, id=f"order_{number}", tickets=tickets))
    overview = MongoSalesOverview(database, reports.summaries)
    for _ in ("before the summary", "after the summary"):
        days, _sources = await overview.by_day("club", NOW.date(), NOW.date())
        assert list(map(astuple, days)) == [
            ("2026-05-01", "EUR", 2, 4, 5_500),
            ("2026-05-01", "GBP", 1, 2, 3_000),
        ]
        await reports.summarize()


async def test_event_totals_are_reported_only_to_the_creator(backend: Backend) -> None:
    club = await backend.register("organization")
    buyer = await backend.register("organization")
    event_id = await backend.create_event(club, date=local_date(hours=3))
    regular = await backend.sell(club, event_id, quantity=10)
    await backend.sell(club, event_id, type="VIP", quantity=5)
    order = await backend.buy(buyer, regular, 2)
    await backend.checkout(buyer, regular)
    await backend.ticketing("PUT", f"/tickets/{order['ticketIds'][0]}/verify", headers=club.auth)

    by_event = f"sales/events?eventIds={event_id},unknown"
    response = await backend.ticketing(
        "GET", f"/organizations/{club.id}/{by_event}", headers=club.auth
    )
    counts = {"capacity": 15, "orders": 1, "sold": 2, "admitted": 1}
    revenue = {"amount": 30, "currency": "USD"}
    assert response.json()["items"] == [{"eventId": event_id, **counts, "revenue": revenue}]

    for report in (by_event, "sales/days?from=2026-01-01&to=2026-12-31"):
        response = await backend.ticketing(
            "GET", f"/organizations/{club.id}/{report}", headers=buyer.auth
        )
        assert response.status_code == 403
        response = await backend.ticketing(
            "GET", f"/organizations/{buyer.id}/{report}", headers=buyer.auth
        )
        assert response.json()["items"] == []
