"""Tests that indexed words and places are added and removed with their events."""

import asyncio
from collections.abc import Callable
from datetime import datetime, timedelta
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from search.corpus import NOW
from services.events.domain.event import Event, Location, Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search.places import Places
from services.events.storage.search.term_index import (
    RECOUNT_INTERVAL,
    REFRESH_INTERVAL,
    RETENTION,
    TermIndex,
)
from services.kit.http.paging import Window
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

EVENT = Event(
    id="e1",
    creator_id="o",
    status=Status.PUBLISHED,
    created_at=NOW,
    title="Notte Elettronica",
    tags=("Club",),
    location=Location(name="Lunaricò", city="Riccione"),
    date=(NOW + timedelta(days=3)).replace(tzinfo=None),
)


@pytest.fixture
async def repository(database: Mongo) -> MongoEvents:
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def search_ids(repository: MongoEvents, text: str) -> list[str]:
    criteria = Criteria(texts=texts({"query": text}))
    page = await repository.search(criteria, Window(20, 0), NOW)
    return [event.id for event in page.items]


async def indexed_words(database: Mongo) -> set[str]:
    rows = await database["search_words"].find({}).to_list()
    return {row["_id"] for row in rows}


def later(**ahead: float) -> Callable[[], datetime]:
    return lambda: utc_now() + timedelta(**ahead)


async def test_renamed_event_is_found_only_by_new_title(repository: MongoEvents) -> None:
    await repository.insert(EVENT, 1.0)
    await repository.save(replace(EVENT, title="Serata Jazz", version=2))
    assert await search_ids(repository, "jaz") == ["e1"]
    assert await search_ids(repository, "elettronica") == []


async def test_unused_word_is_deleted_after_retention(
    repository: MongoEvents, database: Mongo
) -> None:
    await repository.insert(EVENT, 1.0)
    await repository.insert(replace(EVENT, id="e2", title="Notte Jazz"), 1.0)
    await repository.remove("e1")
    for hours, expected in (
        (1, True),
        (RECOUNT_INTERVAL / timedelta(hours=1) + 1, True),
        (13, False),
    ):
        words = TermIndex(database, database["events"], clock=later(hours=hours))
        await words.recount(100)
        assert ("elettronica" in await indexed_words(database)) is expected
    assert {"notte", "jazz", "lunarico", "riccione", "Club"} <= await indexed_words(database)
    counted = await database["search_words"].find_one({"_id": "notte"})
    assert counted is not None
    assert counted["events"] == 1


async def test_word_refreshed_by_pending_save_is_not_deleted(
    repository: MongoEvents, database: Mongo
) -> None:
    """A word is indexed before its event is committed, so cleanup must spare recent words."""
    await repository.insert(EVENT, 1.0)
    await repository.remove("e1")
    assert REFRESH_INTERVAL < RETENTION
    saving = TermIndex(
        database, database["events"], clock=later(hours=RETENTION.seconds / 3600 + 1)
    )
    await saving.add(["t:elettronica"])
    await TermIndex(
        database, database["events"], clock=later(hours=RETENTION.seconds / 3600 + 5)
    ).recount(100)
    assert "elettronica" in await indexed_words(database)
    assert "notte" not in await indexed_words(database)


async def test_unused_place_is_deleted_after_retention(
    repository: MongoEvents, database: Mongo
) -> None:
    place = Location(name="Qui", lat=44.0, lon=12.0)
    await repository.insert(replace(EVENT, location=place), 1.0)
    await repository.insert(replace(EVENT, id="e2", location=replace(place, lat=45.0)), 1.0)
    await repository.remove("e1")
    for hours, expected in ((1, 2), (5, 2), (17, 1)):
        places = Places(database, database["events"], clock=later(hours=hours))
        await places.recount(100)
        assert await database["search_places"].count_documents({}) == expected
    page = await repository.search(Criteria(near=(44.0, 12.0)), Window(5, 0), NOW)
    assert [event.id for event in page.items] == ["e2"]


async def test_concurrent_inserts_with_same_new_word_are_all_searchable(
    repository: MongoEvents,
) -> None:
    events = [replace(EVENT, id=f"e{n}", title=f"Mirabilia {n}") for n in range(20)]
    await asyncio.gather(*(repository.insert(event, 1.0) for event in events))
    assert len(await search_ids(repository, "mirabila")) == 20


async def test_empty_word_index_is_rebuilt_at_startup(
    repository: MongoEvents, database: Mongo
) -> None:
    await repository.insert(EVENT, 1.0)
    await database["search_words"].delete_many({})
    assert await search_ids(repository, "elettronica") == []
    await repository.index_maintenance.prepare()
    assert await search_ids(repository, "eletronica") == ["e1"]


async def test_interrupted_index_rebuild_is_restarted(
    repository: MongoEvents, database: Mongo
) -> None:
    await repository.insert(EVENT, 1.0)
    await database["search_words"].delete_many({})
    with (
        patch.object(repository.index_maintenance, "index", side_effect=TimeoutError),
        pytest.raises(TimeoutError),
    ):
        await repository.index_maintenance.prepare()
    await database["search_words"].insert_one({"_id": "first"})
    await repository.index_maintenance.prepare()
    assert await search_ids(repository, "eletronica") == ["e1"]
