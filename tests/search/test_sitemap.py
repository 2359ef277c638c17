"""Tests of the query that lists the events of the sitemap."""

from functools import partial

from search.test_query_interpretation import publish
from search.test_query_plans import query_plans
from services.events.domain.event import Status
from services.events.domain.visibility import UNRESTRICTED
from services.events.storage.events import INDEXES, MongoEvents
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo


async def test_sitemap_reads_limited_public_events_in_one_indexed_query(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    await publish(events, "Draft", status=Status.DRAFT)
    await publish(events, "Unlisted", is_unlisted=True)
    for _ in range(3):
        await publish(events, "Public")
    read = partial(events.for_sitemap, UNRESTRICTED, utc_now(), 2)
    assert [event.title for event in await read()] == ["Public", "Public"]
    (plan,) = await query_plans(database, read)
    assert {"COLLSCAN", "SORT"}.isdisjoint(plan.stages)
