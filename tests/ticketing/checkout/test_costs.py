"""The database work of a sale does not grow with earlier orders, or with the waiting buyers."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager
from functools import partial

import pytest

from services.contracts.errors import ForbiddenError
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Document, Mongo
from services.ticketing.checkout.domain import Item, Purchase
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.storage.orders import MAX_BATCHED_CALLS
from services.ticketing.guest_checkout.application.authenticator import guest_identity
from ticketing import money_harness
from ticketing.fakes import signed_in
from ticketing.money_harness import URL, Platform
from ticketing.replicas import EVENT, Replica, replicas, sell

__all__ = ["replicas"]
pytestmark = pytest.mark.shared_database
platform = money_harness.platform
HISTORY = 100
MAX_EXAMINED = 20


@asynccontextmanager
async def profiled(database: Mongo) -> AsyncIterator[list[Document]]:
    """Yield a list that receives the profiler's record of each command when the block ends."""
    records: list[Document] = []
    await database.database.command("profile", 2)
    try:
        yield records
    finally:
        await database.database.command("profile", 0)
        records += await database["system.profile"].find().to_list()
        await database["system.profile"].drop()


async def add_history(database: Mongo, order: Order) -> None:
    """Copy an order to other events for its buyer, and to its own event for other buyers."""
    row = await database["orders"].find_one({"_id": order.id}) or {}
    variants: list[Document] = [{"eventId": f"event-{n}"} for n in range(HISTORY)]
    variants += [{"userId": f"user-{n}", "mailboxId": f"guest_{n}"} for n in range(HISTORY)]
    copies = []
    for number, variant in enumerate(variants):
        copy_id = f"{order.id}-{number}"
        tickets = [{**row["tickets"][0], "id": copy_id}]
        payment = {**row["payment"], "id": copy_id}
        copies.append({**row, "_id": copy_id, "tickets": tickets, "payment": payment, **variant})
    await database["orders"].insert_many(copies)


async def check_out_cart(replica: Replica, cart: Order, ip_address: str) -> Order:
    purchase = Purchase(
        user_id=cart.buyer_id,
        items=[Item(ticket.type_id, "Ada") for ticket in cart.tickets],
        success_url=URL,
        cancel_url=URL,
        email="ada@example.com",
        ip_address=ip_address,
        cart_token=replica.checkouts.order_token(cart),
    )
    caller = guest_identity(cart.buyer_id)
    return await replica.checkouts.place(caller, purchase, check_login=signed_in)


async def test_sale_examines_no_orders_of_other_events_or_other_buyers(platform: Platform) -> None:
    await platform.onboard()
    type_ids = {}
    for event_id in ("earlier", EVENT):
        await platform.publish(event_id)
        type_ids[event_id] = await platform.add_ticket_type(event_id, 20)
    buyers = ("anna", "guest@example.com")
    for buyer in buyers:
        order = await platform.check_out([type_ids[EVENT]], buyer)
        platform.simulator.sessions.pay(order.checkout.id)
        await platform.run_jobs()
        await add_history(platform.database, order)

    async with profiled(platform.database) as records:
        await platform.pod.checkouts.create_cart([type_ids[EVENT]], None, "192.0.2.1")
        for buyer in buyers:
            paid = await platform.check_out([type_ids[EVENT]], buyer, key="paid")
            unpaid = await platform.check_out([type_ids[EVENT]], buyer, key="unpaid")
            platform.simulator.sessions.pay(paid.checkout.id)
        await platform.deliver_webhooks()
        platform.clock.advance(hours=1)
        await platform.run_order_jobs()
        await platform.pod.workers.bookkeeping.book_batch()

    statuses = [(await platform.order(order.id)).status for order in (paid, unpaid)]
    assert statuses == ["COMPLETED", "CANCELLED"]
    assert records
    assert [
        record["command"]
        for record in records
        if max(record.get("keysExamined", 0), record.get("docsExamined", 0)) > MAX_EXAMINED
    ] == []


async def test_cart_checkouts_of_one_group_share_the_queries_for_their_limits(
    replicas: list[Replica],
) -> None:
    replica = replicas[0]
    ticket_type = await sell(replica)
    addresses = [f"192.0.2.{number}" for number in range(10)]
    carts = [await replica.checkouts.create_cart([ticket_type.id], None, ip) for ip in addresses]
    async with profiled(replica.database) as records:
        await asyncio.gather(*map(partial(check_out_cart, replica), carts, addresses))
    assert sum(record["command"].get("find") == "guest_links" for record in records) == 1


async def test_cart_checkouts_of_one_group_count_towards_the_limit_of_their_network(
    replicas: list[Replica],
) -> None:
    replica = replicas[0]
    type_ids = [(await sell(replica)).id] * 6
    carts = [await replica.checkouts.create_cart(type_ids, None, f"192.0.2.{n}") for n in range(2)]
    results = await asyncio.gather(
        *(check_out_cart(replica, cart, "198.51.100.1") for cart in carts), return_exceptions=True
    )
    assert [type(result) for result in results] == [Order, ForbiddenError]


async def test_group_reads_orders_of_a_limited_number_of_waiting_buyers(
    replicas: list[Replica],
) -> None:
    orders = replicas[0].orders
    buyers = [f"buyer-{number}" for number in range(3 * MAX_BATCHED_CALLS)]
    commit = GroupCommit(replicas[0].database)
    reads = [partial(orders.list_by_buyer_and_event, buyer, EVENT) for buyer in buyers[:2]]
    with ExitStack() as stack:
        for buyer in buyers:
            stack.enter_context(orders.prefetching(buyer, EVENT))
        async with profiled(replicas[0].database) as records:
            await asyncio.gather(*map(commit, reads))
    filters = [record["command"].get("filter", {}) for record in records]
    sizes = [len(query["userId"]["$in"]) for query in filters if "userId" in query]
    assert sizes == [MAX_BATCHED_CALLS]
