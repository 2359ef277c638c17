"""Words that a replica has looked up are kept; who wrote a new one finds it all the same."""

import uuid
from datetime import timedelta

import pytest

from services.contracts.roles import ORGANIZATION
from services.events.application.search import SearchEvents
from services.events.domain.event import Event, Status, naive
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.kit.caching.change_stream import ChangeStream
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.kit.web.cursors import Cursors
from services.kit.web.paging import Window

ORGANIZER = Identity("club", "club", frozenset({ORGANIZATION}), "web", 0.0)
MEMBER = Identity("ada", "ada", frozenset(), "web", 0.0)


async def publish(events: MongoEvents, title: str) -> None:
    now = utc_now()
    event = Event(
        id=str(uuid.uuid4()),
        creator_id="club",
        status=Status.PUBLISHED,
        created_at=now,
        title=title,
        date=naive(now) + timedelta(days=1),
    )
    await events.insert(event, 1.0)


async def found(events: MongoEvents, visitor: Identity | None) -> int:
    search = SearchEvents(events=events, cursors=Cursors(lambda: "s"))
    result = await search.search(visitor, Criteria(texts=texts({"query": "zarzu"})), Window(20, 0))
    return len(result.page.items)


async def test_a_new_word_is_found_before_the_stream_tells_of_it(
    database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ChangeStream, "is_whole", True)
    await database.ensure_indexes(INDEXES)
    here, elsewhere = MongoEvents(database), MongoEvents(database)
    assert (await found(here, None), await found(elsewhere, None)) == (0, 0)
    await publish(here, "Zarzuela")
    assert await found(here, None) == 1
    assert await found(elsewhere, ORGANIZER) == 1
    # The control: what is kept answers everybody else, until the stream ends it.
    assert (await found(elsewhere, None), await found(elsewhere, MEMBER)) == (0, 0)


def test_cursors_are_the_same_for_everybody() -> None:
    assert Criteria(is_fresh=True).scope() == Criteria().scope()
