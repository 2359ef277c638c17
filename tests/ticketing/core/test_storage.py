"""The shared repositories and the group commit, on a real MongoDB."""

import asyncio
import contextvars
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from pymongo.errors import ConnectionFailure, ExecutionTimeout

from servers import free_port
from services.contracts.errors import TooManyRequestsError
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo
from services.ticketing.core.domain.money import PriceRange
from services.ticketing.core.domain.orders import Order, Payment
from services.ticketing.core.domain.stock import StockChange
from services.ticketing.core.storage.load_shedding import LoadSheddingCommit
from services.ticketing.core.storage.ticket_types import MongoTicketTypes
from ticketing.replicas import EVENT, Replica, replicas, sell

__all__ = ["replicas"]
pytestmark = pytest.mark.shared_database


async def test_change_stock_rejects_more_tickets_than_are_free(replicas: list[Replica]) -> None:
    ticket_type = await sell(replicas[0])
    stock = MongoTicketTypes(replicas[0].database)
    assert not await stock.change_stock(StockChange(ticket_type.id, held=51, sold=0))
    assert await stock.change_stock(StockChange(ticket_type.id, held=50, sold=0))
    assert not await stock.change_stock(StockChange(ticket_type.id, held=0, sold=1))


async def test_buyer_orders_query_sees_order_saved_earlier_in_same_group_commit(
    replicas: list[Replica],
) -> None:
    order = await replicas[0].buy((await sell(replicas[0])).id, "ada")
    orders = replicas[0].orders

    async def read_statuses() -> list[str]:
        return [stored.status for stored in await orders.list_by_buyer_and_event("ada", EVENT)]

    async def complete() -> None:
        await orders.save(replace(order, status="COMPLETED"))

    commit = GroupCommit(replicas[0].database)
    before, _, after = await asyncio.gather(
        commit(read_statuses), commit(complete), commit(read_statuses)
    )
    assert (before, after) == (["PENDING"], ["COMPLETED"])


async def test_snapshot_read_does_not_see_concurrent_purchase(replicas: list[Replica]) -> None:
    first = replicas[0]
    ticket_type = await sell(replicas[0])

    async def read() -> list[Order]:
        await first.types.list_all_by_event(EVENT)
        await asyncio.create_task(
            replicas[1].buy(ticket_type.id, "anna"), context=contextvars.Context()
        )
        return [order async for order in first.orders.iter_by_event(EVENT)]

    assert await first.database.snapshot(read) == []


async def test_hold_can_be_extended_unless_it_is_being_released(replicas: list[Replica]) -> None:
    ticket_type = await sell(replicas[0])
    orders = replicas[0].orders
    order = await replicas[0].buy(ticket_type.id, "anna")
    await orders.shorten_hold(order.id, utc_now())
    assert await orders.extend_hold(order.id, order.held_until)
    assert not await orders.shorten_hold(order.id, utc_now(), unless_extended=True)
    assert await orders.claim_due("hold", utc_now()) is None
    await orders.expire_holds(EVENT)
    assert not await orders.extend_hold(order.id, order.held_until)
    assert await orders.claim_due("hold", utc_now())
    assert not await orders.extend_hold(order.id, order.held_until)


async def test_transaction_timeout_becomes_429_only_if_database_is_reachable(
    database: Mongo,
) -> None:
    async def time_out() -> None:
        raise ExecutionTimeout("operation would exceed time limit")

    with pytest.raises(TooManyRequestsError):
        await LoadSheddingCommit(database)(time_out)
    unreachable = Mongo(f"mongodb://127.0.0.1:{free_port()}/away", service="test")
    with pytest.raises(ConnectionFailure):
        await LoadSheddingCommit(unreachable)(time_out)
    await unreachable.close()


async def test_group_that_times_out_shares_one_ping(database: Mongo) -> None:
    async def time_out() -> None:
        raise ExecutionTimeout("operation would exceed time limit")

    commit = LoadSheddingCommit(database)
    with patch.object(database, "ping", wraps=database.ping) as ping:
        members = (commit(time_out) for _ in range(commit.max_group_size))
        errors = await asyncio.gather(*members, return_exceptions=True)
    assert {type(error) for error in errors} == {TooManyRequestsError}
    assert ping.await_count == 1


async def test_ending_event_holds_skips_orders_with_processing_payment(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0])
    orders = replicas[0].orders
    unpaid, slow = [await replicas[0].buy(ticket_type.id, name) for name in ("anna", "bruno")]
    await replicas[0].payments.settle(slow.id, Payment(is_processing=True))
    await orders.expire_holds("another")
    assert await orders.claim_due("hold", utc_now()) is None
    await orders.expire_holds(EVENT)
    claimed = await orders.claim_due("hold", utc_now())
    assert claimed is not None
    assert claimed.id == unpaid.id
    assert await orders.claim_due("hold", utc_now()) is None


async def test_tickets_are_paginated_and_events_are_filtered_by_price(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0], currency="EUR")
    await replicas[0].buy(ticket_type.id, "anna", 3)
    orders = replicas[0].orders
    types = replicas[0].types
    first, total = await orders.tickets("anna", None, Window(2, 0))
    rest, _ = await orders.tickets("anna", EVENT, Window(2, 2))
    assert (len(first), len(rest), total) == (2, 1, 3)
    assert len({ticket.id for _, ticket in [*first, *rest]}) == 3
    assert await types.event_ids_by_price([PriceRange("EUR", 1_000, 1_500)], Window(9, 0)) == [
        EVENT
    ]
    assert await types.event_ids_by_price([PriceRange("EUR", 1_501, 9_999)], Window(9, 0)) == []
    results, count = await replicas[0].selling.event_ids_by_price(5, 40, "USD", Window(9, 0))
    assert (results, count) == ([EVENT], 1)
