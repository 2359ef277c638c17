"""The bins of prices: the database and the service put a price into the same one."""

import pytest

from search.corpus import NOW, realistic
from services.events.application.ports import TicketType
from services.events.domain.search.criteria import Criteria
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search.maintenance import INITIAL_BACKOFF, Backfill
from services.events.storage.search.price_bins import EDGES
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database


async def with_one_event(database: Mongo) -> tuple[MongoEvents, str]:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    night = realistic()[0]
    await events.insert(night.event, night.popularity)
    return events, night.event.id


async def finds(events: MongoEvents, least: float, most: float) -> bool:
    criteria = Criteria(statuses=None, price=(least, most))
    return bool((await events.search(criteria, Window(20, 0), NOW)).items)


async def test_a_price_at_the_edge_of_a_bin_is_found_by_itself_alone(database: Mongo) -> None:
    events, event_id = await with_one_event(database)
    prices = [0.5, 1e9, *(edge + beside for edge in EDGES for beside in (-0.01, 0))]
    for version, price in enumerate(prices, 1):
        await events.set_price("t", TicketType(price, event_id), version)
        assert await finds(events, price, price), price
        assert not await finds(events, price + 0.001, price * 2), price


async def test_an_event_without_bins_is_found_before_it_gets_them_and_after(
    database: Mongo,
) -> None:
    events, event_id = await with_one_event(database)
    for name, price in {"standard": 12.0, "vip": 80.0}.items():
        await events.set_price(name, TicketType(price, event_id), 1)
    await database["events"].update_many({}, {"$unset": {"priceBins": ""}})
    for without in (1, 0):
        assert await database["events"].count_documents({"priceBins": None}) == without
        found = [await finds(events, *span) for span in ((10, 20), (20, 50), (50, 100))]
        assert found == [True, False, True]
        await events.index_maintenance.run_once()


async def test_a_price_that_was_changed_without_its_bins_is_found_after_the_next_walk(
    database: Mongo,
) -> None:
    events, event_id = await with_one_event(database)
    await events.set_price("t", TicketType(12.0, event_id), 1)
    now = NOW
    repair = Backfill(database["events"], clock=lambda: now)
    assert [await repair.advance(1) for _ in range(2)] == [1, 0]
    changed = {"prices.0.price": 80.0, "prices.0.amount": 80.0, "leastPrice": 80.0}
    await database["events"].update_many({}, {"$set": changed})
    assert await repair.advance(1) == 0
    assert not await finds(events, 50, 100)
    now += INITIAL_BACKOFF
    assert await repair.advance(1) == 1
    assert await finds(events, 50, 100)


async def test_backfill_converts_prices_at_current_rate(database: Mongo) -> None:
    events, event_id = await with_one_event(database)
    await events.set_price("t", TicketType(12.0, event_id, "EUR"), 1)
    await database["events"].update_many({}, {"$set": {"prices.0.price": 80.0}})
    await Backfill(database["events"]).advance(1)
    assert await finds(events, 10, 20)
