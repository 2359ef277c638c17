"""Allotments and the event's capacity on a real MongoDB, with competing service replicas."""

import asyncio
import contextvars
import json
from collections import Counter
from functools import partial
from typing import Any
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from services.contracts.errors import ConflictError, RefusedError
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now
from services.ticketing.catalog.application.ticket_types import Terms
from services.ticketing.core.application.stock import WriteRejectedError
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.money import PriceRange
from services.ticketing.core.domain.stock import Allotment, StockChange
from services.ticketing.core.domain.ticket_types import TicketType
from ticketing.core.test_orders import order_of
from ticketing.core.test_stock import allotment_of, as_guest, with_tickets
from ticketing.replicas import EVENT, REPLICAS, Replica, as_caller, replicas

pytestmark = pytest.mark.shared_database
__all__ = ["replicas"]

CLUB = as_caller("club")


@pytest.fixture
def replica(replicas: list[Replica]) -> Replica:
    return replicas[0]


async def add_type(replica: Replica, name: str, quantity: int = 20) -> str:
    return (await replica.selling.create(CLUB, EVENT, name, Terms(price=15, quantity=quantity))).id


async def reserve(replica: Replica, type_id: str, size: int) -> Allotment:
    return await replica.sale_settings.reserve_for_guests(CLUB, EVENT, type_id, size)


async def rush(replicas: list[Replica]) -> Counter[str]:
    """Let 45 buyers compete for three ticket types of an event with a capacity of 12."""
    type_ids = [await add_type(replicas[0], "A"), await add_type(replicas[0], "B")]
    await replicas[0].sale_settings.set_capacity(CLUB, EVENT, 12)
    type_ids.append(await add_type(replicas[0], "C"))
    await reserve(replicas[0], type_ids[0], 2)

    async def buy(number: int) -> str:
        try:
            await replicas[number % REPLICAS].buy(type_ids[number % 3], f"buyer-{number}")
        except RefusedError as error:
            return error.code
        return "held"

    return Counter(await asyncio.gather(*map(buy, range(45))))


async def test_concurrent_purchases_of_different_types_respect_event_capacity(
    replicas: list[Replica],
) -> None:
    outcomes = await rush(replicas)
    assert outcomes["held"] == 10
    assert outcomes.keys() <= {"held", "in-carts", "sold-out"}
    assert (await replicas[0].statement()).problems == []


async def test_event_capacity_is_exceeded_when_its_guard_is_disabled(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("free_for_allotment", "free_for_sale"):
        monkeypatch.setattr(TicketType, name, property(lambda self: self.free))
    assert (await rush(replicas))["held"] > 10
    assert "the event's capacity is 12" in str(await replicas[0].statement())


async def test_capacity_is_checked_against_a_concurrent_sale(replicas: list[Replica]) -> None:
    first, second, _ = replicas
    type_id = await add_type(first, "A")
    store_capacity = first.event_store.set_capacity
    purchases = [second.buy(type_id, "anna", 3)]

    async def sell_before_storing(event_id: str, capacity: int | None) -> None:
        if purchases:
            await asyncio.create_task(purchases.pop(), context=contextvars.Context())
        await store_capacity(event_id, capacity)

    with (
        patch.object(first.event_store, "set_capacity", sell_before_storing),
        pytest.raises(ConflictError, match="at least 3"),
    ):
        await first.sale_settings.set_capacity(CLUB, EVENT, 2)


async def test_replication_preserves_sale_settings(replica: Replica) -> None:
    await replica.sale_settings.set_capacity(CLUB, EVENT, 5)
    await replica.sale_settings.set_transfer_policy(CLUB, EVENT, allows_transfers=False)
    await replica.events.apply_change(EVENT, Event(status="PUBLISHED", title="New"), 2)
    event = await replica.event_store.get(EVENT)
    assert event is not None
    assert (event.title, event.capacity, event.blocks_transfers) == ("New", 5, True)


@pytest.mark.parametrize("capacity", [None, 100])
async def test_group_commit_hands_out_each_allotted_ticket_once(
    replica: Replica, capacity: int | None
) -> None:
    type_id = await add_type(replica, "A", 5)
    await replica.sale_settings.set_capacity(CLUB, EVENT, capacity)
    await reserve(replica, type_id, 3)

    async def invite(number: int) -> bool:
        order = as_guest(with_tickets(order_of(0, order_id=f"order_{number}"), type_id=type_id))
        write = partial(replica.order_writer.try_write, None, order)
        return await replica.sales_commit(EVENT, write) is not None

    assert sum(await asyncio.gather(*map(invite, range(8)))) == 5
    statement = await replica.statement()
    assert (statement.problems, statement.types[0].allotted) == ([], 0)


@pytest.mark.parametrize("capacity", [None, 100])
async def test_rejected_order_of_two_types_changes_nothing(
    replica: Replica, capacity: int | None
) -> None:
    first_id, last_id = sorted([await add_type(replica, "A", 2), await add_type(replica, "B", 2)])
    await replica.sale_settings.set_capacity(CLUB, EVENT, capacity)
    allotment = await reserve(replica, first_id, 1)
    await replica.buy(last_id, "bruno", 2)
    before = await replica.statement()
    order = as_guest(with_tickets(order_of(0, 0, 0), type_id=first_id))
    order = order.with_ticket(replace(order.tickets[2], type_id=last_id))
    write = partial(replica.order_writer.try_write, None, order)
    writes = [replica.sales_commit(EVENT, write) for _ in range(3)]
    assert not any(await asyncio.gather(*writes))
    assert await replica.statement() == before
    assert await replica.allotments.get_many([allotment.id]) == [allotment]


async def test_order_change_without_stock_raises_and_rolls_back_its_transaction(
    replica: Replica,
) -> None:
    type_id = await add_type(replica, "A", 1)
    order = await replica.buy(type_id, "anna")
    extra_ticket = replace(order.tickets[0], id="ticket_extra")
    oversold = replace(order, tickets=(*order.tickets, extra_ticket), version=order.version + 1)
    before = await replica.statement()

    async def work() -> None:
        await replica.event_store.set_buyer_limit(EVENT, 7)
        await replica.order_writer.write(order, oversold)

    with pytest.raises(WriteRejectedError, match=order.id):
        await replica.transaction(work)
    event = await replica.event_store.get(EVENT)
    assert event is not None
    assert event.buyer_limit is None
    assert await replica.statement() == before


async def test_allotment_without_stock_raises(replica: Replica) -> None:
    type_id = await add_type(replica, "A", 1)
    allotment = replace(allotment_of("code", type_id=type_id), size=2, remaining=2)
    with pytest.raises(WriteRejectedError, match=type_id):
        await replica.transaction(partial(replica.stock.save_allotments, (None, allotment)))
    assert await replica.allotments.get_many([allotment.id]) == []


async def test_statement_detects_each_corrupted_counter(replica: Replica) -> None:
    type_id = await add_type(replica, "A")
    await replica.sale_settings.set_capacity(CLUB, EVENT, 10)
    await reserve(replica, type_id, 3)
    corruptions: list[tuple[str, dict[str, int]]] = [
        *(("ticket_types", {name: 1, "free": -1}) for name in ("held", "sold", "allotted")),
        *(("ticket_types", {name: 1}) for name in ("free", "listed", "eventFree", "eventWaiting")),
        ("ticket_types", {"awaitingResale": 1}),
        ("allotments", {"remaining": 1}),
    ]
    for collection, increments in corruptions:
        await replica.database[collection].update_one({}, {"$inc": increments})
        # The event has no ledger entry, so the monitor must find it by its stock change.
        assert await replica.monitor.check(), increments
        undo = {name: -value for name, value in increments.items()}
        await replica.database[collection].update_one({}, {"$inc": undo})
        assert await replica.monitor.check() == 0


async def is_advertised(replica: Replica) -> bool:
    """Return whether the event has tickets, according to both the price filter and the messages."""
    while await replica.selling.reprice_next():
        pass
    messages = replica.database["outbox"].find({"routingKey": "ticket-type.updated"})
    row: Any = max(await messages.to_list(), key=lambda row: row["version"])
    is_listed = await replica.types.event_ids_by_price([PriceRange("USD", 0, 9_999)], Window(9, 0))
    assert bool(is_listed) != json.loads(row["body"])["payload"]["isSoldOut"]
    return bool(is_listed)


async def test_price_filter_and_messages_follow_availability(replica: Replica) -> None:
    type_id = await add_type(replica, "A", 2)
    await reserve(replica, type_id, 2)
    assert not await is_advertised(replica)
    await reserve(replica, type_id, 1)
    assert await is_advertised(replica)
    await replica.sale_settings.set_capacity(CLUB, EVENT, 1)
    assert not await is_advertised(replica)
    await replica.sale_settings.set_capacity(CLUB, EVENT, None)
    assert await is_advertised(replica)
    # Between two runs of the job, the last ticket is held, waited for and released.
    hold = StockChange(type_id, held=1)
    for change in (hold, StockChange(type_id, waiting=1), hold.reversed()):
        assert await replica.types.change_stock(change)
    assert not await is_advertised(replica)


async def test_price_filter_finds_listed_ticket_while_another_type_is_waited_for(
    replica: Replica,
) -> None:
    first_id, second_id = await add_type(replica, "A"), await add_type(replica, "B")
    await replica.sale_settings.set_capacity(CLUB, EVENT, 1)
    assert await replica.stock.try_save_allotments((None, allotment_of("resale", type_id=first_id)))
    assert await replica.types.change_stock(StockChange(second_id, waiting=3))
    assert await replica.types.count_events([PriceRange("USD", 0, 9_999)]) == 1


@pytest.mark.parametrize("is_event_deleted", [False, True])
async def test_withdrawal_closes_the_guest_reservation(
    replica: Replica, *, is_event_deleted: bool
) -> None:
    await replica.sale_settings.set_capacity(CLUB, EVENT, 10)
    for name in "AB":
        await reserve(replica, await add_type(replica, name), 3)
    if is_event_deleted:
        await replica.transaction(lambda: replica.events.apply_deletion(EVENT, utc_now()))
    else:
        await replica.selling.withdraw_all(CLUB, EVENT)
    statement = await replica.statement()
    assert (statement.problems, [item.event_free for item in statement.types]) == ([], [10, 10])
    assert await replica.allotments.totals(EVENT) == []
