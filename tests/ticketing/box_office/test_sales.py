"""Door sales, online and offline, and the stock that they share with the online sale."""

import asyncio
from collections import Counter
from functools import partial

import pytest

from in_process.backend import Backend
from services.contracts.messages import DELETED_USER_ID
from ticketing.box_office import night as fixtures
from ticketing.box_office.harness import FLOAT, MINUTE, PRICE, new_id, now
from ticketing.box_office.night import START_MINUTES, Night

night = fixtures.night


async def test_sale_is_an_order_that_admits_its_guests_and_skips_buyer_limits(night: Night) -> None:
    await night.backend.set_buyer_limit(night.club, night.event_id, 1)
    till = await night.till()

    sale = await till.sell(3, tender="card")

    assert await till.pay(sale) == "accepted"
    assert await till.pay({**till.sale(1), "id": sale["id"]}) == "invalid"
    assert await till.upload(sale) == ["duplicate"]
    (order,) = await night.orders()
    assert (order["userId"], order["status"]) == (DELETED_USER_ID, "COMPLETED")
    assert (order["doorSale"]["tender"], order["doorSale"]["shiftId"]) == ("card", till.shift_id)
    tickets = [(item["status"], item["price"], item["vatRate"]) for item in order["tickets"]]
    assert tickets == [("USED", PRICE, 1_000)] * 3
    assert (await night.inside(), await night.stock()) == (3, (92, 5, 3))
    assert await night.database["outbox"].count_documents({"key": order["_id"]}) == 0
    assert (await night.send("POST", f"/orders/{order['_id']}/refund")).status_code == 409


async def test_guest_of_the_box_office_leaves_as_a_walk_in(night: Night) -> None:
    till = await night.till()
    await till.sell(2)
    clock = {"deviceTime": now(), "clockOffset": 0}
    scan = {"id": new_id(), "sequence": 1, "action": "walk-in", "count": -1, **clock}

    response = await till.post("/door/scan-batches", scans=[scan], deviceTime=now())

    assert "conflict" not in response.json()["results"][0]
    assert await night.inside() == 1


async def test_type_is_sold_at_two_prices_and_another_price_is_rejected(night: Night) -> None:
    early_price = {"amount": 10, "untilMinutes": -START_MINUTES - 30}
    await night.set_prices(early_price, {"amount": 15})
    till = await night.till()
    an_hour_ago = now() - 60 * MINUTE

    assert await till.pay(till.sale(1, 1_000, deviceTime=an_hour_ago)) == "price-changed"
    await till.sell(1, 1_500)
    await till.sell(1, 0, tender="free")
    uploads = [till.sale(2, 1_000, deviceTime=an_hour_ago), till.sale(1, 1_000)]
    assert await till.upload(*uploads) == ["backdated", "wrong-price"]

    first, last = (await till.sync())["offers"][0]["prices"]
    assert (first["amount"], last) == (1_000, {"amount": 1_500})
    assert an_hour_ago < first["until"] < now()
    assert (await till.close(FLOAT + 4_500))["difference"] == 0
    result = (await night.shifts())[0]["result"]
    assert (result["tickets"], result["freeTickets"]) == (5, 1)


async def test_two_offline_sales_are_counted_before_the_close(night: Night) -> None:
    till = await night.till()
    queue = [till.sale(2), till.sale(1), till.entry("close", amount=FLOAT + 3 * PRICE)]

    assert await till.upload(*queue) == ["stored"] * 3

    result = (await till.sync())["shift"]["result"]
    assert (result["expected"], result["difference"]) == (FLOAT + 3 * PRICE, 0)
    assert (await night.inside(), await night.stock()) == (3, (97, 0, 3))
    assert await till.pay(till.sale(1)) == "shift-closed"


async def test_two_tabs_that_upload_the_same_sales_create_one_order_each(night: Night) -> None:
    till = await night.device(can_sell=True)
    queue = [till.entry("open", cashier="Ada", amount=FLOAT), till.sale(2), till.sale(1)]

    first, second = await asyncio.gather(till.upload(*queue), till.upload(*queue))

    assert [pair.count("duplicate") for pair in zip(first, second, strict=True)] == [1, 1, 1]
    assert (len(await night.orders()), await night.inside()) == (2, 3)
    assert (await till.close(0))["expected"] == FLOAT + 3 * PRICE


async def test_offline_handover_keeps_the_allotment_for_the_next_shift(night: Night) -> None:
    till = await night.till()
    closing = till.entry("close", amount=FLOAT)
    till.shift_id = new_id()
    queue = [closing, till.entry("open", cashier="Bob", amount=0), till.sale(5)]

    assert await till.upload(*queue) == ["stored"] * 3


@pytest.mark.parametrize("is_event_capacity", [False, True])
async def test_upload_beyond_the_allotment_or_the_capacity_is_a_conflict_that_counts(
    backend: Backend, *, is_event_capacity: bool
) -> None:
    night = await Night.open(backend, quantity=100 if is_event_capacity else 6, quota=2)
    if is_event_capacity:
        await night.call("PUT", "capacity", capacity=6)
    till = await night.till()
    buyer = await backend.register()

    results = await till.upload(till.sale(2), till.sale(3), till.sale(3))

    assert results == ["stored", "over-allotment", "over-capacity"]
    assert (await night.inside(), (await night.stock())[1:]) == (8, (0, 8))
    assert await till.pay(till.sale(1)) == "sold-out"
    assert (await backend.checkout(buyer, night.type_id)).json()["code"] == "sold-out"
    assert (await till.close(0))["expected"] == FLOAT + 8 * PRICE
    assert (await night.shifts())[0]["conflicts"] == 2


@pytest.mark.parametrize("is_event_capacity", [False, True])
async def test_door_and_online_sales_competing_for_the_last_places_never_exceed_the_capacity(
    backend: Backend, *, is_event_capacity: bool
) -> None:
    night = await Night.open(backend, quantity=100 if is_event_capacity else 7, quota=1)
    if is_event_capacity:
        await night.call("PUT", "capacity", capacity=7)
    tills = [await night.till(), await night.till()]
    buyer = await backend.register()

    async def buy_online(key: str) -> str:
        response = await backend.checkout(buyer, night.type_id, key=key)
        return "accepted" if response.is_success else str(response.json()["code"])

    attempts = [
        attempt
        for _ in range(7)
        for attempt in (
            partial(buy_online, new_id()),
            *(partial(till.pay, till.sale(1)) for till in tills),
        )
    ]
    results = await asyncio.gather(*(attempt() for attempt in attempts))
    # On a slow machine, a contended transaction times out. Its client repeats the request.
    outcomes = Counter(
        [
            await attempt() if result == "unavailable" else result
            for attempt, result in zip(attempts, results, strict=True)
        ]
    )

    assert outcomes == {"accepted": 7, "sold-out": 14}
    assert (await night.stock())[1:] == (0, 7)


async def test_allotment_is_not_sold_online_and_returns_when_the_device_is_revoked(
    backend: Backend,
) -> None:
    night = await Night.open(backend, quantity=6)
    till = await night.till()
    allotments = night.use_cases.states.allotments
    await allotments.release_unused()

    refused = await backend.checkout(await backend.register(), night.type_id, count=5)
    assert (refused.json()["code"], await night.stock()) == ("sold-out", (4, 2, 0))
    await night.call("DELETE", f"door/devices/{till.id}")
    await allotments.release_unused()

    assert await night.stock() == (6, 0, 0)


async def test_sale_of_a_revoked_device_is_shown_but_takes_no_ticket(night: Night) -> None:
    till = await night.till()
    await night.call("DELETE", f"door/devices/{till.id}")

    assert await till.pay(till.sale(1)) == "device-revoked"
    assert await till.upload(till.sale(50)) == ["revoked-device"]

    shift = await night.call("POST", f"box-office/shifts/{till.shift_id}/count", counted=850)
    amounts = [shift["result"][name]["amount"] for name in ("difference", "disregardedCash")]
    assert (amounts, await night.orders()) == ([750, 750], [])


async def test_only_a_selling_device_sells_and_only_its_own_event(
    backend: Backend, night: Night
) -> None:
    lead = await night.device("lead")
    stranger = await (await Night.open(backend)).till()
    stranger.type_id = night.type_id

    assert await lead.pay(lead.sale(1)) == "forbidden"
    upload = await lead.post("entry-batches", entries=[lead.sale(1)], deviceTime=now())
    assert (upload.status_code, (await lead.sync())["offers"]) == (403, [])
    assert await stranger.pay(stranger.sale(1)) == "not-on-sale"
    assert await stranger.upload(stranger.sale(1)) == ["unknown-type"]
    assert await night.stock() == (100, 0, 0)


async def test_malformed_entries_name_their_field_and_do_not_block_the_queue(night: Night) -> None:
    till = await night.till()
    malformed = {
        "lines": till.sale(1, tender="free"),
        "tender": till.entry("balance", tender="free", amount=1, orderId="order"),
        "reason": till.entry("movement", amount=-100, reason=" "),
        "amount": till.entry("close", amount=-1),
        "cashier": till.entry("open", amount=0),
        "targetId": till.entry("void", targetId=new_id(), reason="Unknown"),
    }
    stray = till.entry("movement", amount=-100, reason="Ice\u202e\x00")

    response = await till.post(
        "entry-batches", entries=[*malformed.values(), None, stray], deviceTime=now()
    )

    *results, without_id, stored = response.json()["results"]
    assert [result["detail"].partition(":")[0] for result in results] == list(malformed)
    assert (without_id["status"], stored["status"]) == ("invalid", "stored")


async def test_box_office_does_not_sell_a_ticket_that_is_listed_for_resale(night: Night) -> None:
    holder = await night.backend.register()
    night.type_id = await night.backend.sell(night.club, night.event_id, type="VIP", quantity=1)
    (ticket_id,) = (await night.backend.buy(holder, night.type_id))["ticketIds"]
    await night.sale.call("PUT", f"/tickets/{ticket_id}/resale", holder)
    await night.set_prices({"amount": 15})
    till = await night.till()

    assert await till.pay(till.sale(1)) == "sold-out"
    assert await till.upload(till.sale(1)) == ["over-capacity"]
    assert await night.stock() == (-1, 1, 1)
