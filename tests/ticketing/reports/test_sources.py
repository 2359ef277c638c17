"""The source of a sale, from the checkout to the reports and the export."""

import csv
from datetime import timedelta

import pytest
from msgspec.structs import replace

from in_process.backend import Backend
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Payment
from services.ticketing.core.domain.sources import attribute
from services.ticketing.core.storage.events import MongoEvents
from services.ticketing.reports.storage.sales_overview import MongoSalesOverview
from ticketing.core.test_orders import NOW, with_updates
from ticketing.live_sale import LiveSale
from ticketing.reports.harness import UTC_ZONE, Reports
from ticketing.reports.test_summaries import paid, save_like_old_release, store


@pytest.mark.parametrize(
    ("source", "campaign_id", "has_promoter", "expected"),
    [
        ("feed", None, False, ("feed", None)),
        ("widget", None, False, ("widget", None)),
        ("widget", None, True, ("promoter", None)),
        ("follow", "c1", False, ("follow", None)),
        ("campaign", "c1", False, ("campaign", "c1")),
        ("campaign", "c1", True, ("promoter", None)),
        ("campaign", "a|b", False, ("campaign", None)),
        ("campaign", "c" * 65, False, ("campaign", None)),
        ("promoter", None, False, ("direct", None)),
        ("guest-list", None, False, ("direct", None)),
        (None, "c1", False, ("direct", None)),
    ],
)
def test_link_can_claim_only_its_own_sources(
    source: str | None, campaign_id: str | None, *, has_promoter: bool, expected: object
) -> None:
    assert attribute(source, campaign_id, has_promoter=has_promoter) == expected


async def test_sources_add_up_with_orders_of_other_releases(database: Mongo) -> None:
    reports = await Reports.open(database)
    await MongoEvents(database).put("event", Event(creator_id="club"), 1)
    from_feed = replace(paid(1, "Ada", "Bo"), source="feed")
    await store(
        reports,
        from_feed,
        paid(2, "From release 0.2.0"),
        replace(paid(3, "From a later release"), source="voucher"),
        replace(paid(4, "Tomorrow"), source="feed", created_at=NOW + timedelta(days=1)),
    )
    await save_like_old_release(reports, with_updates(from_feed, Payment(refunded=500)))

    overview = MongoSalesOverview(database, reports.summaries)
    others = [("unknown", 1, 1_000), ("voucher", 1, 1_000)]
    for _ in ("before the summary", "after the summary"):
        *_totals, of_event = await reports.sales.report("event", UTC_ZONE)
        _days, of_day = await overview.by_day("club", NOW.date(), NOW.date())
        assert [
            [(row.source, row.sold, row.revenue) for row in rows] for rows in (of_event, of_day)
        ] == [
            [("feed", 3, 2_500), *others],
            [("feed", 2, 1_500), *others],
        ]
        await reports.summarize()


async def test_source_reaches_the_order_the_reports_and_the_export(backend: Backend) -> None:
    sale = await LiveSale.open(backend, quantity=20)
    promoter = await sale.call("POST", "promoters", name="Owl", ref="owl")
    buyer = await backend.register()
    mailed, _ = await sale.buy(buyer, 3, source="campaign", campaign="-c1", ref="invented")
    await sale.buy(buyer, ref="OWL", source="campaign", campaign="-c1")
    await sale.buy(buyer, source="<script>" * 99, campaign="\u0000")
    await backend.checkout(buyer, sale.type_id, source="feed")
    await sale.call("POST", "guests", name="Ada", ticketTypeId=sale.type_id)
    await sale.call("POST", f"/orders/{mailed['id']}/refund", ticketIds=mailed["ticketIds"][:1])
    await sale.call("DELETE", f"promoters/{promoter['id']}")

    order = await sale.call("GET", f"/orders/{mailed['id']}")
    assert (order["source"], order["campaignId"]) == ("campaign", "-c1")
    report = await sale.call("GET", "sales")
    sources = report["sources"]
    assert [(row["source"], row["sold"], row["revenue"]["amount"]) for row in sources] == [
        ("campaign", 2, 30),
        ("direct", 1, 15),
        ("promoter", 1, 15),
        ("guest-list", 1, 0),
    ]
    assert (report["sold"], report["revenue"]["amount"]) == (5, 60)
    assert [(row["campaignId"], row["sold"]) for row in sources[0]["campaigns"]] == [("-c1", 2)]

    day = mailed["createdAt"][:10]
    period = f"from={day}&to={sale.start.date()}"
    organization = f"/organizations/{sale.club.id}"
    assert (await sale.call("GET", f"{organization}/sales/days?{period}"))["sources"] == sources
    export = await sale.send("GET", f"{organization}/orders/csv")
    *_, oldest = csv.DictReader(export.text.splitlines())
    assert (oldest["source"], oldest["campaign"], oldest["ref"]) == ("campaign", "'-c1", "invented")


async def test_cart_gets_its_source_at_checkout_and_keeps_it_on_a_retry(backend: Backend) -> None:
    sale = await LiveSale.open(backend, quantity=20)
    await sale.call("POST", "promoters", name="Owl", ref="owl")
    for link, expected in (({"source": "follow"}, "follow"), ({"ref": "owl"}, "promoter")):
        body = {"ticketTypeIds": [sale.type_id]}
        cart = (await backend.ticketing("POST", "/carts", json=body)).json()
        purchase = {
            "items": [{"ticketTypeId": sale.type_id, "attendeeName": "Nora"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/x",
            "cartToken": cart["cartToken"],
            "email": f"{expected}@example.com",
        }
        headers = {"Authorization": f"Bearer {cart['cartToken']}"}
        for parameters in (link, {"source": "campaign", "campaign": "c1"}):
            response = await backend.ticketing(
                "POST", "/checkout-sessions", json=purchase | parameters, headers=headers
            )
            assert response.json()["orderId"] == cart["orderId"]
            assert "set-cookie" not in response.headers
        assert (await sale.call("GET", f"/orders/{cart['orderId']}"))["source"] == expected
