"""The waiting list, on a real MongoDB and the payment simulator."""

import asyncio
from datetime import timedelta
from functools import partial

import pytest

from services.contracts.errors import (
    ConflictError,
    NotFoundError,
    TooManyRequestsError,
    UnavailableError,
)
from services.kit.storage.group_commit import GroupCommit
from services.ticketing.core.domain.stock import StockChange
from services.ticketing.waiting_list import storage as waiting_list
from services.ticketing.waiting_list.application import offers
from ticketing import money_harness
from ticketing.money_harness import CLUB, Platform, as_user, drain
from ticketing.waiting_list.harness import EVENT, Sale
from ticketing.wiring import without_lock

pytestmark = pytest.mark.shared_database
platform = money_harness.platform


async def test_quantity_raised_from_10_to_12_with_5_waiting_makes_2_offers_on_several_pods(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 10)
    await sale.buy("first", 10)
    users = [f"user-{number}" for number in range(5)]
    for user_id in users:
        await sale.join(user_id)
    await sale.change(12)
    # The list comes first even before the job has run.
    with pytest.raises(ConflictError, match="sold out"):
        await sale.check_out("stranger")

    jobs = [platform.new_pod().waiting_list.offers for _ in range(3)]
    await asyncio.gather(*(drain(job.process_next) for job in jobs))

    assert await sale.states(*users) == ["offered"] * 2 + ["waiting"] * 3
    assert await sale.outcomes() == {("user-0", "offered"): 1, ("user-1", "offered"): 1}
    with pytest.raises(ConflictError):
        await sale.check_out("user-2")
    assert (await sale.buy("user-0")).status == "COMPLETED"
    await sale.run_jobs(hours=6)
    assert await sale.states(*users) == ["bought", "expired", "offered", "waiting", "waiting"]
    await sale.leave("user-2")
    await sale.run_jobs()
    assert await sale.states(*users[2:]) == ["left", "offered", "waiting"]

    change = StockChange(sale.type_id, waiting=1)
    await platform.database.transaction(partial(platform.pod.types.change_stock, change))
    assert "waiting list counter" in (await sale.statement()).stock_problems[0]


async def test_cancelled_order_of_an_offer_serves_the_next_user_and_the_offer_stays_used(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 1)
    # Three abandoned checkouts start a cool-down, which must not block an offer.
    for _ in range(3):
        await platform.pod.payments.cancel_order(await sale.check_out("anna"))
    with pytest.raises(TooManyRequestsError):
        await sale.check_out("anna")
    first = await sale.buy("first")
    await sale.join("anna")
    await sale.join("bruno")
    await platform.refund(first)
    await sale.run_jobs()

    order = await sale.check_out("anna")
    assert (await sale.check_out("anna")).id == order.id
    await platform.pod.payments.cancel_order(order)
    await sale.run_jobs()

    assert await sale.states("anna", "bruno") == ["bought", "offered"]
    with pytest.raises(ConflictError):
        await sale.check_out("anna")
    # The job has not closed this offer yet.
    platform.clock.advance(hours=7)
    await sale.buy("bruno")
    await sale.run_jobs()
    assert await sale.states("bruno") == ["bought"]


async def test_party_that_is_far_from_fitting_keeps_its_place(platform: Platform) -> None:
    sale = await Sale.open(platform, 4)
    await sale.buy("first", 4)
    for user_id, quantity in (("party", 4), ("single", 1), ("pair", 2)):
        await sale.join(user_id, quantity)
    await sale.change(5)
    await sale.run_jobs()
    assert await sale.states("party", "single", "pair") == ["waiting", "offered", "waiting"]
    assert not await platform.pod.waiting_list.offers.process_next()
    await sale.change(9)
    await sale.run_jobs()
    assert await sale.states("party", "pair") == ["offered", "waiting"]
    # The rest of a partly used offer goes to the next party.
    await sale.buy("party")
    await sale.run_jobs()
    assert await sale.states("party", "pair") == ["bought", "offered"]


async def test_shared_event_capacity_is_offered_in_event_wide_order(platform: Platform) -> None:
    standard, vip = [await Sale.open(platform, 5) for _ in range(2)]
    await platform.pod.sale_settings.set_capacity(as_user(CLUB), EVENT, 1)
    first = await standard.buy("first")
    await vip.join("anna")
    await standard.join("bruno")
    await platform.refund(first)
    await vip.run_jobs()
    assert await vip.states("anna", "bruno") == ["offered", "waiting"]
    await vip.buy("anna")


async def test_ticket_freed_after_the_sale_end_makes_no_offer_and_notifies_the_list(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(offers, "BATCH", 2)
    sale = await Sale.open(platform, 1, sale_end=platform.clock() + timedelta(hours=1))
    first = await sale.buy("first")
    users = ["anna", "bruno", "carla"]
    for user_id in users:
        await sale.join(user_id)
    platform.clock.advance(hours=1)
    await platform.refund(first)
    await sale.run_jobs()
    assert await sale.outcomes() == {(user_id, "sale-closed"): 1 for user_id in users}
    assert await sale.states(*users) == ["expired"] * 3


async def test_two_hours_before_the_start_remaining_tickets_open_to_everyone(
    platform: Platform,
) -> None:
    sale = await Sale.open(platform, 3)
    await sale.buy("first", 3)
    await sale.join("party", 3)
    await sale.join("anna")
    platform.clock.advance(hours=21, minutes=50)
    await sale.change(4)
    await sale.run_jobs()
    platform.clock.advance(minutes=10)
    await sale.change(5)
    await sale.run_jobs()
    assert await sale.outcomes() == {("party", "list-closed"): 1, ("anna", "offered"): 1}
    await sale.buy("stranger")
    await sale.buy("anna")


async def test_hiding_withdrawing_and_deleting_end_current_offers(platform: Platform) -> None:
    sales = {name: await Sale.open(platform, 1) for name in ("hidden", "withdrawn", "deleted")}
    for user_id, sale in sales.items():
        await sale.buy("first")
        await sale.join(user_id)
        await sale.change(2)
    await sale.run_jobs()
    await sales["hidden"].change(2, is_hidden=True)
    with pytest.raises(NotFoundError):
        await sales["hidden"].join("anna")
    await platform.pod.selling.withdraw(as_user(CLUB), sales["withdrawn"].type_id)
    await sale.run_jobs()
    assert await sale.states(*sales) == ["expired", "expired", "offered"]
    deletion = partial(platform.pod.events.apply_deletion, EVENT, platform.clock())
    await platform.database.transaction(deletion)
    await sale.run_jobs()
    outcomes = await sale.outcomes()
    assert [outcomes[user_id, "sale-closed"] for user_id in sales] == [1, 1, 1]
    assert await platform.database["allotments"].count_documents({}) == 0


async def test_moderation_and_erasure_prevent_offers(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    await sale.buy("first")
    users = ["suspended", "deleted", "anna", "bruno"]
    for user_id in users:
        await sale.join(user_id)
    await platform.restrict("profile", "suspended", "suspend")
    await platform.pod.users.delete("deleted")
    await sale.change(2)
    await platform.restrict("event", EVENT, "hide")
    await sale.run_jobs()
    assert await sale.outcomes() == {}
    with pytest.raises(NotFoundError):
        await sale.join("stranger")
    await platform.restrict("event", EVENT)
    await sale.run_jobs()
    assert await sale.states(*users) == ["left", "left", "offered", "waiting"]

    # An offer that runs out while nothing can be bought does not cost the place.
    await platform.restrict("event", EVENT, "stop-sales")
    with pytest.raises(ConflictError, match="stopped"):
        await sale.join("stranger")
    await sale.run_jobs(hours=6)
    await platform.restrict("event", EVENT)
    await sale.run_jobs()
    assert await sale.states("anna", "bruno") == ["offered", "waiting"]

    (data,) = platform.pod.waiting_list.feature.personal_data
    assert len([line async for line in data.export("anna")]) == 2
    erased = await platform.database.transaction(partial(data.erase, "anna"))
    assert erased.removed == {"waiting list entries": 1}
    await sale.run_jobs()
    assert await sale.states("bruno") == ["offered"]


async def test_concurrent_joins_in_group_commits_are_idempotent_and_limited(
    platform: Platform,
) -> None:
    sale, other = [await Sale.open(platform, 6) for _ in range(2)]
    await sale.buy("first", 5)
    # A party that is larger than the remaining stock would take that stock off the general sale.
    with pytest.raises(ConflictError, match="can be bought"):
        await sale.join("anna", 2)
    await sale.buy("first")
    await other.buy("second", 6)
    pods = [platform.new_pod() for _ in range(2)]
    for pod in pods:
        commit = without_lock(GroupCommit(platform.database))
        object.__setattr__(pod.waiting_list.use_cases, "join_transaction", commit)
    joined = await asyncio.gather(
        *(
            pod.waiting_list.use_cases.join(as_user(f"user-{number}"), sale.type_id, 6)
            for number in range(10)
            for pod in (*pods, *pods)
        )
    )
    assert len({item.entry.id for item in joined}) == 10
    assert {item.position for item in joined} == set(range(1, 11))
    assert (await sale.ticket_type()).waiting == 60
    with pytest.raises(ConflictError, match="already wait"):
        await sale.join("user-0", 1)
    for user_id in ("user-0", "first"):
        with pytest.raises(ConflictError, match="at most 10"):
            await other.join(user_id, 5)
    await sale.run_jobs()


async def test_order_without_a_payment_page_restores_the_place_a_limited_number_of_times(
    platform: Platform, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(waiting_list, "MAX_FAILED_CHECKOUTS", 1)
    sale = await Sale.open(platform, 1)
    await sale.buy("first")
    await sale.join("anna")
    await sale.change(2)
    await sale.run_jobs()
    for expected in (["offered", "waiting"], ["bought", "offered"]):
        platform.network.lose("POST /v1/checkout/sessions", "request")
        # With an idempotency key, the order is held until the job releases it.
        with pytest.raises(UnavailableError):
            await sale.check_out("anna", key=expected[0])
        await sale.join("bruno")
        await sale.run_jobs(minutes=2)
        assert await sale.states("anna", "bruno") == expected
    anna = (await platform.database["waiting_list"].find_one({"userId": "anna"})) or {}
    assert await platform.pod.waiting_entries.last_number(EVENT) > anna["number"]


async def test_two_unused_offers_block_joining(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    await sale.buy("first")
    await sale.join("anna")
    await sale.change(2)
    await sale.run_jobs()
    await sale.join("bruno")
    await sale.run_jobs(hours=6)
    await sale.join("anna")
    await sale.leave("bruno")
    await sale.run_jobs()
    await sale.join("carla")
    await platform.pod.payments.cancel_order(await sale.check_out("anna"))
    with pytest.raises(TooManyRequestsError, match="unused"):
        await sale.join("anna")
    await sale.join("bruno")


async def test_entry_above_the_buyer_limit_ends_instead_of_getting_an_offer(
    platform: Platform,
) -> None:
    sale, other = [await Sale.open(platform, quantity) for quantity in (2, 9)]
    await sale.buy("first", 2)
    await sale.join("anna", 2)
    await sale.join("bruno", 2)
    await other.buy("anna", 9)
    await sale.change(4)
    await sale.run_jobs()
    assert await sale.outcomes() == {("anna", "buyer-limit"): 1, ("bruno", "offered"): 1}


async def test_offer_above_a_lowered_quantity_does_not_cost_the_place(platform: Platform) -> None:
    sale = await Sale.open(platform, 1)
    await sale.buy("first")
    await sale.join("anna")
    await sale.change(2)
    await sale.run_jobs()
    await sale.change(1)
    await sale.run_jobs(hours=6)
    assert await sale.states("anna") == ["waiting"]
