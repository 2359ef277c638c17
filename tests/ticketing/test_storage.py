"""The sale on a real database: a rush on several replicas, and the race for one ticket."""

import asyncio
import contextvars
import dataclasses
from collections import Counter
from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from typing import Any
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from prometheus_client import REGISTRY
from pymongo.errors import ConnectionFailure, ExecutionTimeout

from client import eventually
from fakes import Clock
from fault_injection import run_overtaken
from servers import free_port
from services.contracts.errors import ConflictError, RefusedError, TooManyRequestsError
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage.group_commit import GroupCommit
from services.kit.storage.mongo import Mongo
from services.ticketing.application.checkout import CheckoutUseCases, Item, Purchase
from services.ticketing.application.payments import DUE_WORKERS
from services.ticketing.application.ports import News, PriceRange
from services.ticketing.application.refunds import RefundUseCases
from services.ticketing.application.statement import Statement, StatementUseCases
from services.ticketing.application.ticket_types import PhaseTerms, Terms, TicketTypeUseCases
from services.ticketing.application.watch import RECENT, SaleWatch
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import Order, Payment, StockChange
from services.ticketing.domain.ticket_types import TicketType
from services.ticketing.gateways.rates import CentralBankRates
from services.ticketing.storage.provider_news import MongoProviderNews
from services.ticketing.storage.rush import RushCommit
from services.ticketing.storage.stores import INDEXES, stores
from services.ticketing.storage.ticket_keys import TicketKeys
from services.ticketing.storage.ticket_types import MongoTicketTypes
from ticketing.fakes import Provider, signed_in
from ticketing.test_orders import order_of
from ticketing.test_use_cases import Back, Links, NewEvents

pytestmark = pytest.mark.shared_database

EVENT = "event"
URLS: dict[str, Any] = {"success_url": "http://localhost/x", "cancel_url": "http://localhost/y"}
REPLICAS = 3


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


class Unhurried(Provider):
    """A provider without a database of its own."""

    def __init__(self) -> None:
        self.pages = {}
        self.payments = {}
        self.refunds = {}

    async def _called(self) -> None:
        await asyncio.sleep(0)

    async def _wrote(self) -> None:
        await asyncio.sleep(0)


class Replica:
    """One process' use cases."""

    def __init__(self, url: str) -> None:
        self.database = Mongo(url, service="test")
        self.ports: dict[str, Any] = {**stores(self.database), "outbox": Outbox(self.database)}
        self.checkouts = CheckoutUseCases(
            **self.ports,
            transaction=GroupCommit(self.database),
            provider=Unhurried(),
            links=Links(),
            back=Back(),
            news=MongoProviderNews(self.database),
        )
        self.ports["transaction"] = self.database.transaction
        self.selling = TicketTypeUseCases(
            **self.ports, rates=CentralBankRates(), new_events=NewEvents({}), provider=Unhurried()
        )

    async def buy(self, type_id: str, buyer: str, count: int = 1, key: str | None = None) -> Order:
        items = [Item(type_id, "Ada")] * count
        wanted = Purchase(user_id=buyer, items=items, **URLS)
        return await self.checkouts.place(as_caller(buyer), wanted, key, check_session=signed_in)

    async def statement(self) -> Statement:
        return await StatementUseCases(**self.ports | {"transaction": self.database.snapshot}).of(
            EVENT
        )


@pytest.fixture
async def replicas(mongo_url: str) -> AsyncIterator[list[Replica]]:
    made = [Replica(mongo_url) for _ in range(REPLICAS)]
    await made[0].database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    event = Event(creator_id="club", status="PUBLISHED", title="Notte")
    await made[0].ports["events"].put(EVENT, event, 1)
    yield made
    for one in made:
        await one.database.close()


async def sell(replica: Replica, **terms: Any) -> TicketType:
    wanted = Terms(**{"price": 15.0, "quantity": 50, **terms})
    return await replica.selling.create(as_caller("club"), EVENT, "STANDARD", wanted)


async def rush(replicas: list[Replica], type_id: str, buyers: int) -> Counter[str]:
    """Have many buy at once and return how each fared."""

    async def one(number: int) -> str:
        try:
            await replicas[number % REPLICAS].buy(type_id, f"buyer-{number}")
        except RefusedError as error:
            return error.code
        return "held"

    return Counter(await asyncio.gather(*map(one, range(buyers))))


async def test_take_rejects_more_tickets_than_are_free(replicas: list[Replica]) -> None:
    ticket_type = await sell(replicas[0])
    stock = MongoTicketTypes(replicas[0].database)
    assert not await stock.take(StockChange(ticket_type.id, held=51, sold=0))
    assert await stock.take(StockChange(ticket_type.id, held=50, sold=0))
    assert not await stock.take(StockChange(ticket_type.id, held=0, sold=1))


async def test_a_rush_on_three_replicas_sells_each_ticket_once(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    outcomes = await rush(replicas, sold.id, 300)
    assert outcomes == {"held": 50, "in-carts": 250}
    statement = await replicas[0].statement()
    assert statement.problems == []
    assert (statement.types[0].held, statement.types[0].free) == (50, 0)


async def test_a_rush_without_the_guard_is_noticed(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The control of the test before: what is only looked at before the hold is sold twice."""

    async def unguarded(self: MongoTicketTypes, change: StockChange) -> bool:
        return await guarded(self, change) or await guarded(self, replace(change, held=0, sold=0))

    guarded = MongoTicketTypes.take
    sold = await sell(replicas[0])
    monkeypatch.setattr(MongoTicketTypes, "take", unguarded)
    outcomes = await rush(replicas, sold.id, 300)
    assert outcomes["held"] > 50
    assert (await replicas[0].statement()).problems


async def test_a_type_does_not_get_smaller_than_what_the_same_commit_sells(
    replicas: list[Replica],
) -> None:
    sold = await sell(replicas[0])
    types = replicas[0].ports["types"]

    async def take() -> None:
        assert await types.take(StockChange(sold.id, held=5, sold=0))

    async def shrink() -> None:
        await types.save((await types.get(sold.id)).resized(3))

    commit = GroupCommit(replicas[0].database)
    await asyncio.gather(commit(take), commit(shrink))
    found = await types.get(sold.id)
    assert (found.total, found.held, found.available) == (5, 5, 0)


@pytest.mark.parametrize("buyers", [1, 3])
async def test_terms_that_change_after_the_buyer_looked_count_for_the_hold(
    replicas: list[Replica], monkeypatch: pytest.MonkeyPatch, buyers: int
) -> None:
    sold = await sell(replicas[0], price=0, currency="EUR")
    look = MongoTicketTypes.look
    dearer = Terms(price=100, quantity=50, currency="JPY")
    await replicas[1].selling.change(as_caller("club"), sold.id, dearer)
    earlier = [{sold.id: sold}] * buyers

    async def as_it_was(self: MongoTicketTypes, type_ids: set[str]) -> object:
        return earlier.pop() if earlier else await look(self, type_ids)

    monkeypatch.setattr(MongoTicketTypes, "look", as_it_was)
    orders = await asyncio.gather(*(replicas[0].buy(sold.id, f"b{n}") for n in range(buyers)))
    assert {(one.total, one.currency) for one in orders} == {(100, "JPY")}
    assert (await replicas[0].statement()).types[0].held == buyers


async def test_a_statement_is_in_the_currency_of_the_orders_and_notices_a_second_one(
    replicas: list[Replica],
) -> None:
    one = replicas[0]
    await one.selling.withdraw(as_caller("club"), (await sell(one, currency="EUR")).id)
    sold = await sell(one, currency="JPY", price=100)
    order = await one.buy(sold.id, "anna")
    _ = await one.buy(sold.id, "ben")
    statement = await one.statement()
    assert (statement.currency, statement.problems) == ("JPY", [])
    await one.ports["orders"].save(replace(order, currency="EUR"))
    assert (await one.statement()).problems == ["PROBLEM orders in EUR and JPY were added up"]
    cheap = replace(order.moved({"PENDING_PAYMENT"}, "ACTIVE"), payment=Payment(received=1))
    await one.ports["orders"].save(cheap)
    assert (await one.statement()).miscounted == [
        f"PROBLEM {order.id} has good tickets for 1 of 100",
        "PROBLEM 0 is there by the ledger, 1 by orders",
    ]


async def test_one_key_sent_twenty_times_at_once_is_one_order(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], quantity=1)
    wanted = [replicas[n % REPLICAS].buy(sold.id, "anna", key="k") for n in range(20)]
    orders = await asyncio.gather(*wanted)
    assert len({order.id for order in orders}) == 1


async def test_buyer_limit_in_a_group_counts_each_buyers_own_orders(
    replicas: list[Replica],
) -> None:
    ticket_type = await sell(replicas[0], price=0, buyer_limit=2)
    for buyer, count in {"ada": 2, "bob": 1}.items():
        await replicas[1].buy(ticket_type.id, buyer, count)
    purchases = [replicas[0].buy(ticket_type.id, buyer) for buyer in ("cleo", "bob", "ada") * 3]
    outcomes = await asyncio.gather(*purchases, return_exceptions=True)
    buyers = Counter(order.user_id for order in outcomes if isinstance(order, Order))
    assert buyers == {"bob": 1, "cleo": 2}


async def test_of_buyer_in_a_group_sees_an_order_saved_by_an_earlier_member(
    replicas: list[Replica],
) -> None:
    order = await replicas[0].buy((await sell(replicas[0])).id, "ada")
    orders = replicas[0].ports["orders"]

    async def read_statuses() -> list[str]:
        return [stored.status for stored in await orders.of_buyer("ada", EVENT)]

    async def complete() -> None:
        await orders.save(replace(order, status="COMPLETED"))

    commit = GroupCommit(replicas[0].database)
    before, _, after = await asyncio.gather(
        commit(read_statuses), commit(complete), commit(read_statuses)
    )
    assert (before, after) == (["PENDING"], ["COMPLETED"])


async def test_a_buyers_limit_holds_for_purchases_at_once(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], buyer_limit=2)
    wanted = [replicas[n % REPLICAS].buy(sold.id, "anna") for n in range(12)]
    found = await asyncio.gather(*wanted, return_exceptions=True)
    assert len({one.id for one in found if isinstance(one, Order)}) == 2
    assert all(isinstance(one, Order | ConflictError | TooManyRequestsError) for one in found)


async def test_nobody_holds_more_than_they_may_by_buying_at_once(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], quantity=1_000)
    wanted = [replicas[n % REPLICAS].buy(sold.id, "anna", 50 - n) for n in range(9)]
    await asyncio.gather(*wanted, return_exceptions=True)
    assert (await replicas[0].statement()).types[0].held <= 100


async def test_events_are_found_by_the_price_that_counts_now(replicas: list[Replica]) -> None:
    first = replicas[0]
    clock = Clock()
    types = MongoTicketTypes(first.database, clock=clock)
    whole = Window(10, 0)
    first.selling = dataclasses.replace(first.selling, types=types, clock=clock)
    await sell(first, phases=[PhaseTerms(clock() + timedelta(minutes=1), 9.0)])
    now, later = ([PriceRange("USD", cents, cents)] for cents in (900, 1_500))
    assert await types.events_priced(now, whole) == [EVENT]
    assert not await first.selling.reprice_next()
    clock.advance(minutes=2)
    assert await first.selling.reprice_next()
    assert await types.events_priced(now, whole) == []
    assert await types.events_priced(later, whole) == [EVENT]
    assert not await first.selling.reprice_next()


async def test_payments_are_settled_once_by_any_replica(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    orders = [await replicas[0].buy(sold.id, f"b{number}", 2) for number in range(10)]
    told = [
        replica.checkouts.settle(order.id, Payment(id=f"pi_{order.id}", received=order.total))
        for order in orders
        for replica in replicas
    ]
    await asyncio.gather(*told)
    statement = await replicas[0].statement()
    assert statement.problems == []
    assert (statement.types[0].sold, statement.received) == (20, 30_000)
    rows = (
        await replicas[0]
        .database["outbox"]
        .count_documents({"routingKey": "payments.order.confirmed"})
    )
    assert rows == 10


async def test_the_watch_tells_places_and_money_apart(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    first = replicas[0]
    order = await first.buy(sold.id, "anna")
    await first.checkouts.settle(order.id, Payment(id="pi", received=order.total))
    watch = SaleWatch(**first.ports)

    def told(kind: str) -> float | None:
        return REGISTRY.get_sample_value("eventonight_sale_problems", {"kind": kind})

    assert await watch.look() == 0
    await first.database["ticket_types"].update_one({"_id": sold.id}, {"$inc": {"free": 1}})
    assert await watch.look() == 1
    assert (told("places"), told("money")) == (1, 0)
    await first.database["ledger"].update_one({}, {"$inc": {"moved.buyers": 100}})
    assert await watch.look() > 1
    assert told("money")


async def test_what_does_not_add_up_is_told_until_it_does(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    first = replicas[0]
    order = await first.buy(sold.id, "anna")
    await first.checkouts.settle(order.id, Payment(id="pi", received=order.total))
    watch = SaleWatch(**first.ports)
    types = first.database["ticket_types"]
    await types.update_one({}, {"$inc": {"free": 1}})
    assert await watch.look() == 1
    await first.database["ledger"].update_many({}, {"$set": {"at": order.created_at - 2 * RECENT}})
    assert await watch.look() == 1
    with patch.object(SaleWatch, "of", side_effect=TimeoutError):
        assert await watch.look() == 1
    await types.update_one({}, {"$inc": {"free": -1}})
    assert await watch.look() == 0


async def test_the_watch_counts_places_and_orders_to_be_paid(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], quantity=10)
    first = replicas[0]
    paid = await first.buy(sold.id, "anna", 2)
    await first.checkouts.settle(paid.id, Payment(id="pi", received=paid.total))
    await first.buy(sold.id, "bruno", 3)
    await SaleWatch(**first.ports).look()
    found = {
        state: REGISTRY.get_sample_value("eventonight_places", {"state": state})
        for state in ("free", "held", "sold")
    }
    assert found == {"free": 5, "held": 3, "sold": 2}
    assert REGISTRY.get_sample_value("eventonight_unpaid_orders") == 1


async def test_refunds_at_once_never_exceed_what_was_paid(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    order = await replicas[0].buy(sold.id, "anna", 5)
    paid = Payment(id="pi", received=order.total)
    await replicas[0].checkouts.settle(order.id, paid)
    refunds = [RefundUseCases(**one.ports) for one in replicas]
    club = as_caller("club")
    ids = [ticket.id for ticket in order.tickets]
    asked = [
        refunds[number % REPLICAS].refund(club, order.id, [ids[number % 5]]) for number in range(20)
    ]
    found = await asyncio.gather(*asked, return_exceptions=True)
    assert sum(isinstance(one, Order) for one in found) == 5
    while any([await one.checkouts.look_after_next("refund") for one in replicas]):
        pass
    statement = await replicas[0].statement()
    assert (statement.received, statement.refunded, statement.owed) == (7_500, 7_500, 0)
    assert (statement.problems, statement.types[0].free) == ([], 50)


async def test_of_a_buyers_orders_refunded_at_once_the_last_leaves_no_tickets(
    replicas: list[Replica],
) -> None:
    club = as_caller("club")
    one = replicas[0]
    bought = []
    for name in ("A", "B", "C"):
        sold = await one.selling.create(club, EVENT, name, Terms(price=15.0, quantity=5))
        order = await one.buy(sold.id, "anna")
        await one.checkouts.settle(order.id, Payment(id=name, received=order.total))
        bought.append(order.id)
    refunds = RefundUseCases(**one.ports)
    await asyncio.gather(*(refunds.refund(club, order_id, None) for order_id in bought))
    told = [str(row) async for row in one.database["outbox"].find()]
    assert sum("order.refunded" in row for row in told) == 3
    assert sum('"keepsTickets":true' in row for row in told) == 2


@pytest.mark.parametrize("used", [0, 1])
async def test_who_was_let_in_has_attended_whatever_is_paid_back(
    replicas: list[Replica], used: int
) -> None:
    """Else an organization could keep a guest from reviewing, by taking a free ticket back."""
    first = replicas[0]
    sold = await sell(replicas[0], price=0.0)
    orders = [await first.buy(sold.id, "anna") for _ in range(2)]
    assert await first.ports["orders"].admit(orders[used].tickets[0].id, utc_now(), None)
    for order in orders:
        await RefundUseCases(**first.ports).refund(
            as_caller("club"), order.id, [order.tickets[0].id]
        )
    rows = first.database["outbox"].find({"routingKey": "payments.order.refunded"})
    assert ['"keepsTickets":true' in str(row) async for row in rows] == [True] * 2


async def test_fifty_doors_let_one_in(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], price=0.0)
    ticket = (await replicas[0].buy(sold.id, "anna")).tickets[0].id
    now = utc_now()
    let_in = [replicas[n % REPLICAS].ports["orders"].admit(ticket, now, None) for n in range(50)]
    assert sum(await asyncio.gather(*let_in)) == 1


async def test_due_orders_are_looked_after_by_one_replica(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    order = await replicas[0].buy(sold.id, "anna")
    later = utc_now() + timedelta(hours=1)
    claims = [one.ports["orders"].claim_due("hold", later) for one in replicas * 5]
    found = [one for one in await asyncio.gather(*claims) if one is not None]
    assert [one.id for one in found] == [order.id]
    await asyncio.gather(*(one.checkouts.cancel(order.id) for one in replicas * 5))
    assert (await replicas[0].statement()).types[0].free == 50


async def test_reapers_with_clocks_30_s_apart_free_each_unpaid_place_once(
    replicas: list[Replica],
) -> None:
    sold = await sell(replicas[0])
    provider = Unhurried()
    orders = [await replicas[0].buy(sold.id, f"buyer-{number}") for number in range(12)]
    for order in orders[:5]:
        provider.pay(order)  # and its webhook is lost

    async def reap(replica: Replica, now: datetime) -> None:
        reaper = dataclasses.replace(replica.checkouts, provider=provider, clock=lambda: now)
        while await reaper.look_after_next("hold"):
            pass

    for now, expected in (
        (orders[0].checkout.ends_at, (38, 12, 0)),
        (orders[-1].held_until, (45, 0, 5)),
    ):
        clocks = [now + timedelta(seconds=skew) for skew in (-30, 0, 30)]
        await asyncio.gather(*map(reap, replicas, clocks))
        statement = await replicas[0].statement()
        (stock,) = statement.types
        assert (statement.problems, (stock.free, stock.held, stock.sold)) == ([], expected)


async def test_a_payment_that_meets_its_buyers_cancellation_has_its_ticket(
    replicas: list[Replica],
) -> None:
    browser, webhook, other = replicas
    sold = await sell(browser)
    orders = [await browser.buy(sold.id, f"buyer-{number}") for number in range(20)]
    for order in orders:
        await asyncio.gather(
            browser.checkouts.give_up(order),
            webhook.checkouts.settle(order.id, Payment(id=order.id, received=order.total)),
            other.checkouts.cancel(order.id),
        )
    statement = await browser.statement()
    assert (statement.problems, statement.types[0].sold, statement.received) == ([], 20, 30_000)


async def test_a_hold_ends_while_refunds_hang(replicas: list[Replica]) -> None:
    first = replicas[0]
    sold = await sell(replicas[0])
    for number in range(2 * DUE_WORKERS):
        order = await first.buy(sold.id, f"buyer-{number}")
        await first.checkouts.settle(order.id, Payment(id=order.id, received=order.total))
        await RefundUseCases(**first.ports).refund(as_caller("club"), order.id, None)
    await first.ports["orders"].shorten_hold((await first.buy(sold.id, "anna")).id, utc_now())

    async def is_free() -> bool:
        return (await first.statement()).types[0].held == 0

    with patch.object(Unhurried, "refund", lambda *_: asyncio.Event().wait()):
        jobs = [asyncio.ensure_future(job()) for job in first.checkouts.jobs.values()]
        try:
            await eventually(is_free)
        finally:
            await cancel_and_wait(*jobs)


async def test_a_refund_waits_for_no_backlog_of_another_event(replicas: list[Replica]) -> None:
    orders = replicas[0].ports["orders"]
    paid = Payment(received=100)
    for number, event_id in enumerate("aaaaabc"):
        order = replace(order_of(100), id=str(number), event_id=event_id)
        order = replace(order, tickets=(replace(order.tickets[0], id=order.id),))
        await orders.insert(order)
        await orders.save(replace(order, status="CANCELLED", payment=paid, refund_due=100))
    claimed = [await orders.claim_due("refund", utc_now()) for _ in range(8)]
    assert [one and one.event_id for one in claimed] == [*"abcaaaa", None]


async def test_an_order_is_paid_back_by_one_worker_at_a_time(replicas: list[Replica]) -> None:
    first = replicas[0]
    sold = await sell(replicas[0])
    order = await first.buy(sold.id, "anna", 2)
    orders = first.ports["orders"]
    await first.checkouts.settle(order.id, Payment(id="pi", received=order.total))
    claims = []
    for ticket in order.tickets:
        await RefundUseCases(**first.ports).refund(as_caller("club"), order.id, [ticket.id])
        claims.append(await orders.claim_due("refund", utc_now()))
    await first.checkouts.settle(order.id, Payment(refunded=1_500))
    claims.append(await orders.claim_due("refund", utc_now()))
    assert [one and one.payable for one in claims] == [1_500, None, 1_500]


async def test_a_snapshot_sees_no_sale_that_is_made_meanwhile(replicas: list[Replica]) -> None:
    first = replicas[0]
    sold = await sell(replicas[0])

    async def read() -> list[Order]:
        await first.ports["types"].every(EVENT)
        await asyncio.create_task(replicas[1].buy(sold.id, "anna"), context=contextvars.Context())
        return [one async for one in first.ports["orders"].of_event(EVENT)]

    assert await first.database.snapshot(read) == []


async def test_a_hold_is_extended_unless_it_is_being_ended(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0])
    orders = replicas[0].ports["orders"]
    order = await replicas[0].buy(sold.id, "anna")
    await orders.shorten_hold(order.id, utc_now())
    assert await orders.extend_hold(order.id, order.held_until)
    assert not await orders.shorten_hold(order.id, utc_now(), unless_extended=True)
    assert await orders.claim_due("hold", utc_now()) is None
    await orders.end_holds(EVENT)
    assert not await orders.extend_hold(order.id, order.held_until)
    assert await orders.claim_due("hold", utc_now())
    assert not await orders.extend_hold(order.id, order.held_until)


async def test_news_that_finds_no_order_is_tried_ever_less_often(database: Mongo) -> None:
    clock = Clock()
    tries = 0
    news = MongoProviderNews(database, clock=clock)
    await news.add(News(id="foreign", payment=Payment(id="pi")))
    clock.now += timedelta(days=1)
    for _ in range(24):
        clock.now += timedelta(hours=1)
        tries += await news.claim() is not None
    assert 4 <= tries <= 8


async def test_a_busy_database_is_told_from_one_that_is_away(database: Mongo) -> None:
    async def too_late() -> None:
        raise ExecutionTimeout("operation would exceed time limit")

    with pytest.raises(TooManyRequestsError):
        await RushCommit(database)(too_late)
    away = Mongo(f"mongodb://127.0.0.1:{free_port()}/away", service="test")
    with pytest.raises(ConnectionFailure):
        await RushCommit(away)(too_late)
    await away.close()


async def test_holds_of_an_event_are_ended_unless_money_is_on_its_way(
    replicas: list[Replica],
) -> None:
    sold = await sell(replicas[0])
    orders = replicas[0].ports["orders"]
    unpaid, slow = [await replicas[0].buy(sold.id, name) for name in ("anna", "bruno")]
    await replicas[0].checkouts.settle(slow.id, Payment(is_processing=True))
    await orders.end_holds("another")
    assert await orders.claim_due("hold", utc_now()) is None
    await orders.end_holds(EVENT)
    assert (await orders.claim_due("hold", utc_now())).id == unpaid.id
    assert await orders.claim_due("hold", utc_now()) is None


async def test_news_is_kept_once_until_it_has_its_effect(replicas: list[Replica]) -> None:
    now = utc_now()
    store = MongoProviderNews(replicas[0].database, clock=lambda: now)
    news = News(id="evt_1", order_id="order_1", payment=Payment(received=5))
    assert [await store.add(news), await store.add(news)] == [True, False]
    assert await store.claim() is None
    now += timedelta(seconds=11)
    assert await store.claim() == news
    assert await store.claim() is None
    now += timedelta(seconds=11)
    await store.done("evt_1")
    assert await store.claim() is None


async def test_tickets_and_events_are_found_by_page_and_price(replicas: list[Replica]) -> None:
    sold = await sell(replicas[0], currency="EUR")
    await replicas[0].buy(sold.id, "anna", 3)
    orders = replicas[0].ports["orders"]
    types = replicas[0].ports["types"]
    first, total = await orders.tickets("anna", None, Window(2, 0))
    rest, _ = await orders.tickets("anna", EVENT, Window(2, 2))
    assert (len(first), len(rest), total) == (2, 1, 3)
    assert len({ticket.id for _, ticket in [*first, *rest]}) == 3
    assert await types.events_priced([PriceRange("EUR", 1_000, 1_500)], Window(9, 0)) == [EVENT]
    assert await types.events_priced([PriceRange("EUR", 1_501, 9_999)], Window(9, 0)) == []
    found, count = await replicas[0].selling.events_priced(5, 40, "USD", Window(9, 0))
    assert (found, count) == ([EVENT], 1)


async def test_keys_are_shared_and_older_ones_stay(replicas: list[Replica]) -> None:
    now = utc_now()
    keys = [TicketKeys(one.database, clock=lambda: now) for one in replicas]
    await asyncio.gather(*(one.prepare() for one in keys))
    signed = keys[0].sign("ticket_1")
    assert all(one.is_genuine("ticket_1", signed) for one in keys)
    assert not keys[0].is_genuine("ticket_2", signed)
    assert not keys[0].is_genuine("ticket_1", "9.x")
    now += timedelta(days=91)
    await keys[1].prepare()
    assert keys[1].sign("ticket_1").startswith("1.")  # others may not know the new one yet
    now += timedelta(hours=1)
    await keys[0].prepare()
    assert keys[1].sign("ticket_1").startswith("2.")
    assert keys[0].is_genuine("ticket_1", signed)
    assert keys[0].is_genuine("ticket_1", keys[1].sign("ticket_1"))


async def test_a_refund_does_not_miss_the_buyers_order_that_is_paid_meanwhile(
    replicas: list[Replica],
) -> None:
    sold = await sell(replicas[0])
    orders = replicas[0].ports["orders"]
    refunded, other = [await replicas[0].buy(sold.id, "anna", count) for count in (1, 2)]
    payment = replicas[1].checkouts.settle(other.id, Payment(id="pi", received=other.total))
    assert await run_overtaken(
        replicas[0].database, lambda: orders.has_others(refunded), by=payment
    )


async def test_a_withdrawn_type_is_closing_until_its_tickets_are_taken_back(
    replicas: list[Replica],
) -> None:
    sold = await sell(replicas[0])
    types = replicas[1].ports["types"]
    assert await types.closing_status(sold.id) is None
    await replicas[0].selling.withdraw(as_caller("club"), sold.id)
    assert await types.closing_status(sold.id) == "CANCELLED"
    await RefundUseCases(**replicas[0].ports).take_back_closed()
    assert await types.closing_status(sold.id) is None
