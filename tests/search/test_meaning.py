"""What a query means while words and cities come and go, here or at another replica."""

import uuid
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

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
    events: MongoEvents, asked: Criteria, visitor: Identity | None = None, **options: Any
) -> SearchResult:
    searching = SearchEvents(events=events, cursors=Cursors(lambda: "s"))
    return await searching.search(visitor, asked, Window(2, 0), **options)


async def found(events: MongoEvents, visitor: Identity | None) -> int:
    result = await search(events, Criteria(texts=texts({"query": "zarzu"})), visitor)
    return len(result.page.items)


async def test_a_new_word_is_found_before_the_stream_tells_of_it(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ChangeStream, "is_whole", True)
    await database.ensure_indexes(INDEXES)
    here = MongoEvents(database)
    elsewhere = MongoEvents(database)
    assert (await found(here, None), await found(elsewhere, None)) == (0, 0)
    await publish(here, "Zarzuela")
    assert await found(here, None) == 1
    assert await found(elsewhere, ORGANIZER) == 1
    # The control: what is kept answers everybody else, until the stream ends it.
    assert (await found(elsewhere, None), await found(elsewhere, MEMBER)) == (0, 0)


def test_cursors_are_the_same_for_everybody() -> None:
    assert Criteria(is_fresh=True).scope() == Criteria().scope()


async def test_words_that_run_together_stay_two_while_one_of_them_comes_and_goes(
    database: Mongo,
) -> None:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    asked = Criteria(texts=texts({"query": "lunapark"}))
    apart = {await publish(events, "Luna Park") for _ in range(4)}
    first = await search(events, asked)
    joined = await publish(events, "Lunapark")
    second = await search(events, asked, cursor=first.cursor)
    assert {event.id for event in (*first.page.items, *second.page.items)} == apart
    assert [event.id for event in (await search(events, asked)).page.items] == [joined]
    await events.remove(joined)
    assert (await search(events, asked)).page.items == first.page.items


async def test_a_draft_makes_one_city_of_two_for_its_organization_only(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    asked = Criteria(city_lists=city_lists(["Cesena, Rimini"]))
    public = await publish(events, "Notte", location=Location(city="Rimini"))
    place = Location(city="Cesena, Rimini")
    draft = await publish(events, "Alba", location=place, status=Status.DRAFT)
    own = replace(asked, organization_id="club", statuses=None)
    for criteria, visitor, expected in (
        (asked, None, public),
        (own, MEMBER, public),
        (own, ORGANIZER, draft),
    ):
        assert [one.id for one in (await search(events, criteria, visitor)).page.items] == [
            expected
        ]
