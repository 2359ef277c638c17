"""Reports, searches and door syncs are exact, and examine only the orders that they need."""

import asyncio
from collections.abc import Awaitable, Callable
from datetime import timedelta
from zoneinfo import ZoneInfo

import pytest
from msgspec.structs import replace

from client import eventually
from examined import examined
from services.contracts.messages import DELETED_USER_ID
from services.kit.http.paging import Window
from services.kit.storage.documents import merge_update, to_document
from services.kit.storage.leases import Lease
from services.kit.storage.mongo import Mongo
from services.kit.storage.replica import USERS_COLLECTION, MongoReplica
from services.ticketing.core.domain.events import Event, User
from services.ticketing.core.domain.orders import Order, Payment, refunded
from services.ticketing.core.storage.events import MongoEvents
from services.ticketing.door.storage.feed import MongoFeed
from services.ticketing.guest_list.storage import MongoGuestList
from services.ticketing.order_management.domain.search import OrderCriteria
from services.ticketing.order_management.storage.search import MongoOrganizerOrders
from services.ticketing.reports.domain.results import OrderFilter
from services.ticketing.reports.storage import summaries
from services.ticketing.transfers.storage import MongoReceivedTickets
from ticketing.core.test_orders import NOW, order_of, with_updates
from ticketing.reports.harness import UTC_ZONE, Reports

pytestmark = pytest.mark.shared_database
PAGE = Window(10, 0)


@pytest.fixture
async def reports(database: Mongo) -> Reports:
    return await Reports.open(database)


def paid(number: int, *names: str, user_id: str = "anna") -> Order:
    order = order_of(*[1_000] * len(names), order_id=f"order_{number}")
    tickets = tuple(
        replace(ticket, attendee_name=name)
        for ticket, name in zip(order.tickets, names, strict=True)
    )
    created_at = NOW + timedelta(seconds=number)
    order = replace(order, tickets=tickets, user_id=user_id, created_at=created_at)
    return with_updates(order, Payment(id=f"pi_{number}", received=order.total))


async def store(reports: Reports, *orders: Order) -> None:
    await reports.database["orders"].insert_many([to_document(order) for order in orders])
    reports.orders.changed_events.add("event")
    await reports.summarize()


async def save_like_old_release(reports: Reports, order: Order) -> None:
    order = replace(order, version=order.version + 1)
    update = merge_update(order, to_document(order))
    await reports.database["orders"].update_one({"_id": order.id}, update)


async def revenue(reports: Reports) -> int:
    totals, days, _ = await reports.sales.report("event", UTC_ZONE)
    assert sum(total.amount for total in totals) == sum(day.amount for day in days)
    return sum(total.amount for total in totals)


async def find(reports: Reports, query: str, window: Window = PAGE) -> tuple[list[str], int]:
    attendees, total = await reports.sales.search_attendees("event", query, window)
    return [ticket.id for _, ticket in attendees], total


async def test_reads_examine_only_changed_and_matching_orders(reports: Reports) -> None:
    orders = [replace(paid(number, "Ada King"), version=1 + number % 4) for number in range(300)]
    abandoned = [
        with_updates(order_of(1_000, order_id=f"unpaid_{number}"), Payment(has_ended=True))
        for number in range(100)
    ]
    abandoned = [replace(order, created_at=NOW + timedelta(hours=1)) for order in abandoned]
    await store(reports, *orders, *abandoned, paid(300, "Zoë Ng"))
    feed = MongoFeed(reports.database)
    position = (await feed.read("event", 0)).position
    await save_like_old_release(reports, refunded(orders[7], None, "REFUNDED"))
    organizer_orders = MongoOrganizerOrders(reports.database, reports.summaries)

    async def report() -> object:
        return await revenue(reports)

    async def attendee_count() -> object:
        return (await reports.sales.attendees("event", Window(1, 0)))[1]

    async def order_count() -> object:
        return (await reports.sales.search(OrderFilter(event_id="event"), Window(1, 0)))[1]

    async def event_order_search() -> object:
        return (await reports.sales.search(OrderFilter(event_id="event", query="zoe"), PAGE))[1]

    async def organizer_search() -> object:
        page = await organizer_orders.search(["event"], OrderCriteria("club", query="zoe"), None, 9)
        return [order.id for order, _ in page.items]

    async def door_sync() -> object:
        return [order.id for order in (await feed.read("event", position)).notable_orders]

    reads: list[tuple[Callable[[], Awaitable[object]], object]] = [
        (report, 300_000),
        (attendee_count, 300),
        (order_count, 401),
        (lambda: find(reports, "zoe"), (["order_300_0"], 1)),
        (event_order_search, 1),
        (organizer_search, ["order_300"]),
        (door_sync, ["order_7"]),
        (reports.summaries.apply_old_erasures, None),
    ]
    for read, expected in reads:
        async with examined(reports.database) as work:
            assert await read() == expected
        assert work.documents <= 50, read
        assert work.keys <= 100, read


async def test_revenue_is_exact_before_and_after_each_summary(reports: Reports) -> None:
    order = paid(1, "Ada", "Bob", "Cy")
    await store(reports, order)
    changes: list[tuple[Callable[[Order], Order], int]] = [
        (lambda order: with_updates(order, Payment(refunded=1)), 2_999),
        (lambda order: refunded(order, ["order_1_0"], "REFUNDED"), 2_000),
        (lambda order: with_updates(order, Payment(refunded=3_000)), 0),
    ]
    for change, expected in changes:
        await save_like_old_release(reports, change(order))
        order = replace(change(order), version=order.version + 1)
        assert await revenue(reports) == expected
        await reports.summarize()
        assert await reports.summaries.changed_ids(["event"], 1) == []
        assert await revenue(reports) == expected


async def test_concurrent_jobs_count_each_order_once(
    reports: Reports, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def claim(_: object) -> bool:
        return True

    monkeypatch.setattr(Lease, "claim", claim)
    monkeypatch.setattr(summaries, "BATCH", 5)
    pods = [Reports(reports.database) for _ in range(3)]
    for number in range(21):
        await pods[number % 3].orders.insert(paid(number, "Ada"))
    await asyncio.gather(*(pod.summarize() for pod in pods))
    assert await reports.summaries.changed_ids(["event"], 1) == []
    assert await revenue(reports) == 21_000


async def test_job_summarizes_order_after_it_is_booked(
    reports: Reports, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(summaries, "DELAY_SECONDS", 0.01)
    rows = reports.database["orders"]
    await reports.orders.insert(order_of(1_000))
    await reports.orders.save(replace(paid(1, "Ada"), version=2))
    await reports.summarize()
    assert await rows.count_documents({"summary.version": 2}) == 0
    await rows.update_many({}, {"$unset": {"bookAt": ""}})
    job = asyncio.create_task(reports.summaries.run())
    try:
        await eventually(lambda: rows.count_documents({"summary.version": 2}))
    finally:
        job.cancel()
        await asyncio.wait([job])


async def test_days_follow_changed_time_zone(reports: Reports) -> None:
    await store(reports, replace(paid(1, "Ada"), created_at=NOW.replace(hour=23)))
    await MongoEvents(reports.database).put("event", Event(time_zone="Asia/Tokyo"), 1)
    for _ in ("before the summary", "after the summary"):
        _, days, _ = await reports.sales.report("event", ZoneInfo("Asia/Tokyo"))
        assert [(day.date, day.amount) for day in days] == [("2026-05-02", 1_000)]
        await reports.summarize()
    assert await reports.database["orders"].count_documents({"summary.zone": "Asia/Tokyo"}) == 1


async def test_search_pages_merge_summarized_and_changed_orders(reports: Reports) -> None:
    orders = [paid(number, "Ada King") for number in range(5)]
    await store(reports, *orders)
    await save_like_old_release(reports, orders[1])
    await save_like_old_release(reports, paid(2, "Bob"))
    assert await find(reports, "king", Window(2, 0)) == (["order_0_0", "order_1_0"], 4)
    assert await find(reports, "king", Window(2, 2)) == (["order_3_0", "order_4_0"], 4)
    await reports.orders.insert(replace(order_of(1_000, order_id="unpaid"), created_at=NOW))
    page, total = await reports.sales.search(OrderFilter(event_id="event", query="ada"), PAGE)
    assert [order.id for order in page] == ["order_4", "order_3", "order_1", "unpaid", "order_0"]
    assert total == 5


async def test_search_finds_order_with_too_many_terms(reports: Reports) -> None:
    names = [
        "".join(chr(0x4E00 + start + index) for index in range(200)) for start in (0, 200, 400)
    ]
    await store(reports, paid(1, *names))
    row = await reports.database["orders"].find_one() or {}
    assert len(row["summary"]["search"]["terms"]) == 1
    assert await find(reports, names[1][50:70]) == (["order_1_1"], 1)


async def test_search_follows_renamed_holder(reports: Reports) -> None:
    users = MongoReplica(reports.database, USERS_COLLECTION, User)
    await users.put("anna", User(name="Anna Old"), 1)
    await store(reports, paid(1, "Bob"))
    await reports.summaries.apply_profile("anna", User(name="Anna Old"))
    assert await reports.summaries.changed_ids(["event"], 1) == []
    await users.put("anna", User(name="Anna New"), 2)
    await reports.summaries.apply_profile("anna", User(name="Anna New"))
    for _ in ("before the summary", "after the summary"):
        assert await find(reports, "new") == (["order_1_0"], 1)
        assert await find(reports, "old") == ([], 0)
        await reports.summarize()


@pytest.mark.parametrize(
    "erased", ["payer", "holder", "guest", "payer by 0.2.0", "holder by 0.2.0"]
)
async def test_erasure_removes_name_from_summary_and_door_feed(
    reports: Reports, erased: str
) -> None:
    database = reports.database
    order = paid(1, "Zelda")
    if erased.startswith("holder"):
        order = order.with_ticket(replace(order.tickets[0], holder_id="bruno"))
    await store(reports, order)
    feed = MongoFeed(database)
    position = (await feed.read("event", 0)).position
    if erased == "payer":
        await reports.orders.anonymize_buyer("anna")
    elif erased == "holder":
        await MongoReceivedTickets(database).anonymize_holder("bruno")
    elif erased == "guest":
        await database["orders"].update_one({}, {"$set": {"guest.kind": "guest-list"}})
        await MongoGuestList(database).erase(["event"], NOW)
    else:
        field = "userId" if erased.startswith("payer") else "tickets.0.holderId"
        change = {"$set": {field: DELETED_USER_ID, "tickets.0.attendeeName": ""}}
        await database["orders"].update_one({}, change)
        await reports.summaries.apply_old_erasures()
    assert "elda" not in str(await database["orders"].find_one())
    assert await find(reports, "zelda") == ([], 0)
    assert await revenue(reports) == 1_000
    (synced,) = (await feed.read("event", position)).plain_orders
    assert synced.tickets[0].attendee_name == ""


async def test_door_feed_keeps_position_of_order_that_old_release_stamped(reports: Reports) -> None:
    await store(reports, paid(1, "Ada"))
    feed = MongoFeed(reports.database)
    position = (await feed.read("event", 0)).position
    await reports.database["orders"].update_one({}, {"$unset": {"feed.version": ""}})
    assert (await feed.read("event", position)).plain_orders == []
    assert len((await feed.read("event", 0)).plain_orders) == 1
