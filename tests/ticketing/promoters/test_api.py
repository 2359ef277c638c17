"""Promoter links: the `ref` of an order, the organizer's report, and a promoter's secret link."""

from typing import Any
from unittest.mock import AsyncMock

import httpx
import pytest

from in_process.backend import Backend
from services.contracts.messages import EventDeleted
from services.contracts.moderation import ActiveRestrictions
from services.kit.restore_hooks import Restore
from services.kit.storage import revocations
from services.ticketing.promoters.application.management import PromoterData
from services.ticketing.promoters.storage import MongoPromoters
from ticketing.guest_list.test_api import Party


class Campaign(Party):
    """An event with tickets at 15 USD."""

    @property
    def store(self) -> MongoPromoters:
        return MongoPromoters(self.backend.databases["ticketing"])

    async def hire(self, ref: str) -> Any:
        return (await self.call("POST", "promoters", name=f"DJ {ref}", ref=ref)).json()

    async def buy(self, ref: str, count: int = 1) -> Any:
        buyer = await self.backend.register()
        checkout = (await self.backend.checkout(buyer, self.type_id, count=count, ref=ref)).json()
        await self.backend.submit_payment(checkout["redirectUrl"], "pay")
        return await self.backend.order(buyer, checkout["orderId"], "COMPLETED")

    async def open_link(self, promoter: Any) -> httpx.Response:
        headers = {"Authorization": f"Bearer {promoter['salesUrl'].partition('#')[2]}"}
        return await self.backend.ticketing("GET", "/promoter/sales", headers=headers)

    async def report(self) -> dict[str, tuple[int, int, float]]:
        items = (await self.call("GET", "promoters")).json()["items"]
        return {row["ref"]: (row["orders"], row["sold"], row["revenue"]["amount"]) for row in items}


@pytest.fixture
async def campaign(backend: Backend) -> Campaign:
    club = await backend.register("organization")
    event_id = await backend.create_event(club, unlisted=True)
    return Campaign(backend, club, event_id, await backend.sell(club, event_id))


async def test_report_counts_paid_orders_of_known_promoters_after_refunds(
    campaign: Campaign,
) -> None:
    ada, bo = await campaign.hire("Ada"), await campaign.hire("bo")
    order = await campaign.buy("ADA", 3)
    await campaign.call("POST", f"/orders/{order['id']}/refund", ticketIds=order["ticketIds"][:1])
    await campaign.buy("unknown")
    assert "ref" not in await campaign.buy("<script>" * 99)
    await campaign.backend.checkout(campaign.club, campaign.type_id, ref="bo")
    assert await campaign.report() == {"ada": (1, 2, 30), "bo": (0, 0, 0)}
    assert (await campaign.call("GET", f"/orders/{order['id']}")).json()["ref"] == "ada"

    await campaign.call("PUT", f"promoters/{ada['id']}", name="Ada L.")
    own = (await campaign.open_link(ada)).json()["promoter"]
    assert (own["name"], own["sold"]) == ("Ada L.", 2)
    assert (await campaign.open_link(bo)).json()["promoter"]["sold"] == 0


async def test_repeated_purchase_with_another_ref_returns_the_first_order(
    campaign: Campaign,
) -> None:
    first, second = [
        await campaign.backend.checkout(campaign.club, campaign.type_id, key="k", ref=ref)
        for ref in ("ada", "bo")
    ]
    assert first.json()["orderId"] == second.json()["orderId"]
    assert "set-cookie" not in first.headers


async def test_reused_ref_reveals_no_sales_of_the_deleted_promoter(campaign: Campaign) -> None:
    first = await campaign.hire("ada")
    await campaign.buy("ada")
    assert (await campaign.hire("ADA"))["code"] == "ref-taken"
    assert (await campaign.hire("a b"))["errors"][0]["field"] == "ref"
    await campaign.call("DELETE", f"promoters/{first['id']}")
    assert (await campaign.open_link(first)).json()["code"] == "unknown-promoter"
    assert (await campaign.open_link(await campaign.hire("ada"))).json()["promoter"]["sold"] == 0


async def test_promoter_of_another_event_cannot_be_changed(campaign: Campaign) -> None:
    promoter = await campaign.hire("ada")
    rival = await campaign.backend.register("organization")
    own_event_id = await campaign.backend.create_event(rival)
    await campaign.backend.sell(rival, own_event_id)
    for event_id, status in ((own_event_id, 404), (campaign.event_id, 403)):
        path = f"/events/{event_id}/promoters/{promoter['id']}/secret"
        response = await campaign.backend.ticketing("POST", path, headers=rival.auth)
        assert response.status_code == status


async def test_revoked_links_stay_invalid_after_a_restore(campaign: Campaign) -> None:
    replaced, deleted, valid = [await campaign.hire(ref) for ref in ("a", "b", "c")]
    backup = await campaign.store.list_by_event(campaign.event_id)
    renewed = (await campaign.call("POST", f"promoters/{replaced['id']}/secret")).json()
    await campaign.call("DELETE", f"promoters/{deleted['id']}")
    assert [(await campaign.open_link(link)).status_code for link in (replaced, renewed)] == [
        401,
        200,
    ]

    database = campaign.backend.databases["ticketing"]
    for promoter in backup:
        await campaign.store.save(promoter)
    await database[revocations.COLLECTION].aggregate([{"$out": revocations.RESTORED}])
    await campaign.store.reapply_revocations(AsyncMock(Restore), AsyncMock())
    await database[revocations.RESTORED].drop()
    links = (replaced, deleted, valid)
    assert [(await campaign.open_link(link)).status_code for link in links] == [401, 401, 200]


async def test_link_does_not_show_a_hidden_event(
    campaign: Campaign, monkeypatch: pytest.MonkeyPatch
) -> None:
    promoter = await campaign.hire("ada")
    monkeypatch.setattr(ActiveRestrictions, "hides_event", lambda *_: True)
    assert (await campaign.open_link(promoter)).status_code == 404


async def test_promoters_are_exported_and_erased_with_the_organization(campaign: Campaign) -> None:
    await campaign.hire("ada")
    lines = PromoterData(promoters=campaign.store).export(campaign.club.id)
    assert "DJ ada" in str([line async for line in lines])
    await campaign.erase(campaign.club)
    assert await campaign.store.list_by_event(campaign.event_id) == []


async def test_promoters_are_deleted_with_the_event(campaign: Campaign) -> None:
    await campaign.hire("ada")
    await campaign.backend.publish(
        campaign.event_id, EventDeleted(event_id=campaign.event_id), version=9
    )
    await campaign.backend.drain()
    assert await campaign.store.list_by_event(campaign.event_id) == []
