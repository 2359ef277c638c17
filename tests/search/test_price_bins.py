"""Tests of price bins and of the conversion of stored prices to dollars."""

import pytest

from search.corpus import NOW, handwritten_events
from services.events.application.models import TicketType
from services.events.domain.search.criteria import Criteria
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search.price_bins import EDGES
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database


async def with_one_event(database: Mongo) -> tuple[MongoEvents, str]:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    sample = handwritten_events()[0]
    await events.insert(sample.event, sample.popularity)
    return events, sample.event.id


async def finds(events: MongoEvents, minimum: float, maximum: float) -> bool:
    criteria = Criteria(statuses=None, price=(minimum, maximum))
    return bool((await events.search(criteria, Window(20, 0), NOW)).items)


async def test_price_at_bin_boundary_matches_only_ranges_that_include_it(database: Mongo) -> None:
    events, event_id = await with_one_event(database)
    prices = [0.5, 1e9, *(edge + offset for edge in EDGES for offset in (-0.01, 0))]
    for version, price in enumerate(prices, 1):
        await events.set_price("t", TicketType(price, event_id), version)
        assert await finds(events, price, price), price
        assert not await finds(events, price + 0.001, price * 2), price


async def test_maintenance_converts_prices_at_current_exchange_rate(database: Mongo) -> None:
    events, event_id = await with_one_event(database)
    await events.set_price("t", TicketType(12.0, event_id, "EUR"), 1)
    await database["events"].update_many({}, {"$set": {"prices.0.price": 80.0}})
    await events.index_maintenance.run_once()
    assert await finds(events, 10, 20)
