"""Promoters of a series or an organization, and commissions."""

import asyncio
import csv
import io
from itertools import permutations
from typing import Any
from unittest.mock import AsyncMock

import httpx
import pytest

from client import eventually
from in_process.backend import Backend
from services.kit.restore_hooks import Restore
from services.kit.storage import revocations
from services.ticketing.promoters.storage import MongoPromoters
from teams.steps import acting_for, join, verify_email
from ticketing.live_sale import LiveSale, wait_for
from ticketing.sale_setups.nights import Series, other_event
from ticketing.tickets.test_pdf import texts

TEN_PERCENT = {"percent": 10}
TWO_DOLLARS = {"amount": 2, "currency": "USD"}


def standing(sale: LiveSale, kind: str = "promoters") -> str:
    return f"/organizations/{sale.club.id}/{kind}"


async def hire(sale: LiveSale, path: str, ref: str = "ada", **fields: Any) -> Any:
    return await sale.call("POST", path, name="Ada", ref=ref, **fields)


async def open_link(sale: LiveSale, promoter: Any) -> httpx.Response:
    headers = {"Authorization": f"Bearer {promoter['salesUrl'].partition('#')[2]}"}
    return await sale.backend.ticketing("GET", "/promoter/sales", headers=headers)


async def earned(sale: LiveSale, promoter: Any) -> dict[str, float]:
    totals = (await open_link(sale, promoter)).json()["promoter"]["totals"]
    return {item["earned"]["currency"]: item["earned"]["amount"] for item in totals}


async def test_series_promoter_counts_on_every_night_and_on_no_other_event(
    backend: Backend,
) -> None:
    series = await Series.open(backend)
    first = series.first
    ada = await hire(first, f"{standing(first)}?seriesId={series.id}", commission=TEN_PERCENT)
    second = await series.add_night()
    single = await other_event(first)
    single.type_id = await backend.sell(first.club, single.event_id)
    buyer = await backend.register()
    orders = [
        (await sale.buy(buyer, count, ref="ada"))[0]
        for sale, count in ((first, 1), (second, 2), (single, 4))
    ]
    assert [order["source"] for order in orders] == ["promoter", "promoter", "direct"]

    own = (await open_link(first, ada)).json()
    assert (own["promoter"]["sold"], own["promoter"]["seriesId"]) == (3, series.id)
    assert [night["totals"]["earned"]["amount"] for night in own["nights"]] == [3, 1.5]
    assert first.event_id not in str(own)
    (listed,) = (await second.call("GET", "promoters"))["items"]
    assert (listed["scope"], listed["sold"]) == ("series", 2)

    await backend.restrict("event", second.event_id, "hide")
    nights = (await open_link(first, ada)).json()["nights"]
    assert ["title" in night for night in nights] == [False, True]
    await backend.restrict("profile", first.club.id, "suspend")
    assert (await open_link(first, ada)).status_code == 404


async def test_ref_is_taken_in_overlapping_scopes_in_either_order(backend: Backend) -> None:
    series = await Series.open(backend)
    sale = series.first
    paths = ["promoters", f"{standing(sale)}?seriesId={series.id}", standing(sale)]
    for index, (first, second) in enumerate(permutations(paths, 2)):
        await hire(sale, first, f"g{index}")
        taken = await sale.send("POST", second, name="Thief", ref=f"g{index}")
        assert (taken.status_code, taken.json()["code"]) == (409, "ref-taken")
    for ref in ("a", "b", "c"):
        requests = (sale.send("POST", path, name="Ada", ref=ref) for path in paths)
        statuses = [response.status_code for response in await asyncio.gather(*requests)]
        assert sorted(statuses) == [201, 409, 409]


async def test_ref_is_free_outside_a_series_and_after_the_event(backend: Backend) -> None:
    series = await Series.open(backend)
    single = await other_event(series.first)
    await backend.sell(single.club, single.event_id)
    for ref in ("ada", "bea"):
        await hire(single, "promoters", ref)
    await hire(single, f"{standing(single)}?seriesId={series.id}", "ada")
    await single.edit(status="CANCELLED")
    await backend.drain()
    await hire(single, standing(single), "bea")


async def test_changed_rate_applies_to_new_orders_and_currencies_stay_apart(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    abroad = await other_event(sale)
    abroad.type_id = await backend.sell(sale.club, abroad.event_id, currency="EUR")
    ada = await hire(sale, standing(sale), commission=TWO_DOLLARS)
    buyer = await backend.register()
    for commission in (TEN_PERCENT, None):
        await sale.buy(buyer, ref="ada")
        await abroad.buy(buyer, ref="ada")
        await sale.call("PUT", f"{standing(sale)}/{ada['id']}", name="Ada", commission=commission)
    assert await earned(sale, ada) == {"EUR": 1.5, "USD": 3.5}


@pytest.mark.parametrize(("commission", "per_ticket"), [(TEN_PERCENT, 1.5), (TWO_DOLLARS, 2)])
async def test_commission_shrinks_with_refunds_resales_and_lost_disputes(
    backend: Backend, commission: object, per_ticket: float
) -> None:
    sale = await LiveSale.open(backend, quantity=4)
    ada = await hire(sale, "promoters", commission=commission)
    buyer, next_buyer = [await backend.register() for _ in range(2)]
    order, _ = await sale.buy(buyer, 3, ref="ada")
    disputed, payment_page = await sale.buy(next_buyer, ref="ada")

    async def tickets_earning() -> float:
        return (await earned(sale, ada))["USD"] / per_ticket

    assert await tickets_earning() == 4
    await sale.call("PUT", f"/tickets/{order['ticketIds'][0]}/resale", buyer)
    await sale.buy(next_buyer)
    await wait_for(tickets_earning, 3)
    refund = f"/orders/{order['id']}/refund"
    await sale.call("POST", refund, ticketIds=order["ticketIds"][1:2])
    assert await tickets_earning() == 2
    headers = {**sale.club.auth, "Idempotency-Key": "goodwill"}
    await backend.ticketing("POST", refund, json={"amount": 7.5}, headers=headers)
    assert await tickets_earning() == 1.5
    await sale.dispute(disputed["id"], payment_page)
    assert await tickets_earning() == 1.5
    await backend.submit_payment(payment_page, "lost")
    await wait_for(tickets_earning, 0.5)


async def test_amount_is_capped_at_the_price_and_a_free_ticket_earns_it_at_check_in(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, hours=3, price=1)
    ada = await hire(sale, "promoters", commission=TWO_DOLLARS)
    buyer = await backend.register()
    await sale.buy(buyer, ref="ada")
    free_id = await backend.sell(sale.club, sale.event_id, type="Free", price=0)
    order_id = (await backend.checkout(buyer, free_id, count=3, ref="ada")).json()["orderId"]
    order = await backend.order(buyer, order_id, "COMPLETED")
    assert await earned(sale, ada) == {"USD": 1}
    path = f"/tickets/{order['ticketIds'][0]}/admission"
    (await backend.ticketing("POST", path, json={}, headers=sale.club.auth)).raise_for_status()
    assert await earned(sale, ada) == {"USD": 3}


async def test_statement_lists_the_commission_of_a_removed_promoter_without_deducting_it(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend, price=20, passesFee=True)
    ada = await hire(sale, standing(sale), "night-owl", commission=TEN_PERCENT)
    await sale.buy(await backend.register(), 2, ref="night-owl")
    await sale.call("DELETE", f"{standing(sale)}/{ada['id']}")

    async def is_booked() -> bool:
        return (await sale.send("GET", "settlement")).is_success

    await eventually(is_booked, every=0.02)
    assert (await sale.call("GET", "settlement"))["owed"] == 40
    listed = await sale.call("GET", "settlement/commissions")
    assert (listed["total"], listed["items"]) == (4, [{"ref": "night-owl", "amount": 4}])
    *_, row = csv.DictReader(io.StringIO((await sale.send("GET", "settlement/csv")).text))
    assert (row["reference"], row["commission"], row["owed"]) == ("night-owl", "4.00", "0.00")
    assert "night-owl" in str(texts((await sale.send("GET", "settlement/pdf")).content))


async def test_invalid_commission_or_series_is_rejected(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    for commission in (
        {"percent": 101},
        {"amount": 2},
        {"amount": 2, "currency": "EUR"},
        TWO_DOLLARS | TEN_PERCENT,
    ):
        response = await sale.send("POST", "promoters", name="A", ref="a", commission=commission)
        assert response.json()["errors"][0]["field"] == "commission"
    path = f"{standing(sale)}?seriesId={(await Series.open(backend)).id}"
    assert (await sale.send("POST", path, name="A", ref="a")).status_code == 404


@pytest.mark.smoke
async def test_standing_items_are_closed_to_limited_members_and_other_organizations(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    await verify_email(backend, sale.club)
    promoter = await hire(sale, standing(sale))
    code = await sale.call("POST", standing(sale, "promo-codes"), code="club", percentOff=5)
    limited = acting_for(
        sale.club, await join(backend, sale.club, "manager", event_ids=[sale.event_id])
    )
    rival = await backend.register("organization")
    for kind, item in (("promoters", promoter), ("promo-codes", code)):
        of_event = f"/events/{sale.event_id}/{kind}"
        assert (await backend.ticketing("GET", of_event, headers=limited)).json()["items"] == []
        for method, path, headers, status in (
            ("GET", standing(sale, kind), limited, 403),
            ("GET", standing(sale, kind), rival.auth, 403),
            ("DELETE", f"{standing(sale, kind)}/{item['id']}", limited, 403),
            ("DELETE", f"{of_event}/{item['id']}", limited, 404),
            ("DELETE", f"/organizations/{rival.id}/{kind}/{item['id']}", rival.auth, 404),
        ):
            assert (await backend.ticketing(method, path, headers=headers)).status_code == status


async def test_standing_items_of_a_co_host_do_not_apply(backend: Backend) -> None:
    sale = await LiveSale.open(backend)
    co_host = await backend.register("organization")
    await sale.edit(collaboratorIds=[co_host.id])
    await backend.accept_invitation(co_host, sale.event_id)
    await backend.drain()
    path = f"/organizations/{co_host.id}"
    await sale.call("POST", f"{path}/promo-codes", co_host, code="free", percentOff=100)
    ada = await sale.call("POST", f"{path}/promoters", co_host, name="Ada", ref="ada")
    assert (await sale.visit("promo-code?code=free")).status_code == 409
    await sale.buy(await backend.register(), ref="ada")
    assert (await open_link(sale, ada)).json()["promoter"]["sold"] == 0


async def test_owner_revokes_a_members_standing_items_and_a_restore_keeps_them_revoked(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    await verify_email(backend, sale.club)
    member = await join(backend, sale.club, "manager")

    async def create(kind: str, **body: object) -> Any:
        headers = acting_for(sale.club, member)
        url = standing(sale, kind)
        return (await backend.ticketing("POST", url, json=body, headers=headers)).json()

    async def statuses() -> tuple[int, int]:
        code = await sale.visit("promo-code?code=staff")
        return (await open_link(sale, link)).status_code, code.status_code

    link = await create("promoters", name="Owl", ref="owl")
    await create("promo-codes", code="staff", percentOff=100)
    assert await statuses() == (200, 200)
    database = backend.databases["ticketing"]
    owned = {"organizationId": sale.club.id}
    backup = {name: await database[name].find_one(owned) for name in ("promoters", "promo_codes")}
    leftovers = standing(sale, "leftovers")
    for item in (await sale.call("GET", f"{leftovers}?memberId={member.id}"))["items"]:
        key = {name: item[name] for name in ("kind", "id", "addedBy", "count")}
        await sale.call("POST", f"{leftovers}/decisions", action="revoke", **key)
    assert await statuses() == (401, 409)

    for name, row in backup.items():
        assert row is not None
        await database[name].replace_one(owned, row)
    await database[revocations.COLLECTION].aggregate([{"$out": revocations.RESTORED}])
    for feature in (MongoPromoters(database), backend.dependency("ticketing", "promo_codes")):
        await feature.reapply_revocations(AsyncMock(Restore), AsyncMock())
    await database[revocations.RESTORED].drop()
    assert await statuses() == (401, 409)


async def test_standing_items_and_setups_are_exported_and_erased(backend: Backend) -> None:
    sale = (await Series.open(backend, description="Until dawn")).first
    await hire(sale, standing(sale), "night-owl")
    await sale.call("POST", standing(sale, "promo-codes"), code="regulars", percentOff=5)
    path = f"/internal/people/{sale.club.id}"
    export = (await backend.ticketing("GET", path, headers=await backend.service())).text
    assert all(text in export for text in ("night-owl", "REGULARS", "Until dawn"))
    await backend.delete_account(sale.club)
    await backend.drain()

    async def stored() -> list[int]:
        database = backend.databases["ticketing"]
        names = ("promoters", "promo_codes", "sale_setups")
        return [
            await database[name].count_documents({"organizationId": sale.club.id}) for name in names
        ]

    await wait_for(stored, [0, 0, 0])
