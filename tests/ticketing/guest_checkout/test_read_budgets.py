"""Guest buyers cannot take the time for expensive reads away from others (ADR 116)."""

import pytest

from kit.http.test_expensive_reads import RecordingBulkhead
from ticketing.guest_checkout.buyer import Buyer, bearer
from ticketing.guest_checkout.shop import Shop


@pytest.fixture
def budget(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> RecordingBulkhead:
    """A replacement for the budget of ticketing's downloads and reports."""
    bulkhead = RecordingBulkhead()
    monkeypatch.setitem(shop.backend.state("ticketing"), "expensive_reads", bulkhead)
    return bulkhead


async def test_guest_buyer_with_several_orders_counts_as_one_client(
    shop: Shop, budget: RecordingBulkhead
) -> None:
    buyer = Buyer(shop.backend)
    for _ in range(2):
        link = await buyer.buy(shop.free)
        path = f"/orders/{link.order_id}/pdf"
        response = await shop.backend.ticketing("GET", path, headers=bearer(link.token) | buyer.ip)
        assert response.status_code == 200
    assert set(budget.clients) == set(buyer.ip.values())


@pytest.mark.parametrize("path", ["door/live", "attendees?name=grace", "guests"])
async def test_door_page_responds_while_downloads_are_rejected(
    shop: Shop, budget: RecordingBulkhead, path: str
) -> None:
    link = await Buyer(shop.backend).buy(shop.free)
    budget.rejections = 2
    assert (await link.call("GET", "/pdf")).status_code == 429
    url = f"/events/{shop.event_id}/{path}"
    assert (await shop.backend.ticketing("GET", url, headers=shop.club.auth)).status_code == 200
