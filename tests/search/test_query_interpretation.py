"""Tests how queries are interpreted while indexed words and cities change."""

import uuid
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from fakes import Restrictions
from services.contracts.roles import ORGANIZATION
from services.events.application.search import SearchEvents, SearchResult
from services.events.domain.event import Event, Location, Status, naive
from services.events.domain.search.criteria import Criteria, city_lists, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.kit.caching.change_stream import ChangeStream
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo

ORGANIZER = Identity("club", "club", frozenset({ORGANIZATION}), "web", 0.0)
MEMBER = Identity("ada", "ada", frozenset(), "web", 0.0)


async def publish(events: MongoEvents, title: str, **fields: Any) -> str:
    now = utc_now()
    event = Event(
        id=str(uuid.uuid4()),
        creator_id="club",
        created_at=now,
        title=title,
        date=naive(now) + timedelta(days=1),
        **{"status": Status.PUBLISHED, **fields},
    )
    await events.insert(event, 1.0)
    return event.id


async def search(
    events: MongoEvents, query: Criteria, visitor: Identity | None = None, **options: Any
) -> SearchResult:
    use_case = SearchEvents(
        events=events, cursors=Cursors(lambda: "s"), restrictions=Restrictions()
    )
    return await use_case.search(visitor, query, Window(2, 0), **options)


async def count_hits(events: MongoEvents, visitor: Identity | None) -> int:
    result = await search(events, Criteria(texts=texts({"query": "zarzu"})), visitor)
    return len(result.page.items)


async def test_organizer_finds_new_word_on_other_replica_before_cache_invalidation(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ChangeStream, "is_up_to_date", True)
    await database.ensure_indexes(INDEXES)
    writer = MongoEvents(database)
    other_replica = MongoEvents(database)
    assert (await count_hits(writer, None), await count_hits(other_replica, None)) == (0, 0)
    await publish(writer, "Zarzuela")
    assert await count_hits(writer, None) == 1
    assert await count_hits(other_replica, ORGANIZER) == 1
    # Control: other users get the cached lookup until the change stream invalidates it.
    assert (await count_hits(other_replica, None), await count_hits(other_replica, MEMBER)) == (
        0,
        0,
    )


def test_cursor_scope_ignores_cache_bypass_flag() -> None:
    assert Criteria(is_fresh=True).scope() == Criteria().scope()


async def test_split_query_word_stays_split_across_pages(
    database: Mongo,
) -> None:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    query = Criteria(texts=texts({"query": "lunapark"}))
    two_word_ids = {await publish(events, "Luna Park") for _ in range(4)}
    first = await search(events, query)
    joined = await publish(events, "Lunapark")
    second = await search(events, query, cursor=first.cursor)
    assert {event.id for event in (*first.page.items, *second.page.items)} == two_word_ids
    assert [event.id for event in (await search(events, query)).page.items] == [joined]
    await events.remove(joined)
    assert (await search(events, query)).page.items == first.page.items


async def test_city_with_comma_in_draft_affects_only_owner_search(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    query = Criteria(city_lists=city_lists(["Cesena, Rimini"]))
    public = await publish(events, "Notte", location=Location(city="Rimini"))
    place = Location(city="Cesena, Rimini")
    draft = await publish(events, "Alba", location=place, status=Status.DRAFT)
    own = replace(query, organization_id="club", statuses=None)
    for criteria, visitor, expected in (
        (query, None, public),
        (own, MEMBER, public),
        (own, ORGANIZER, draft),
    ):
        assert [event.id for event in (await search(events, criteria, visitor)).page.items] == [
            expected
        ]
