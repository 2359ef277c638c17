"""TextQuery and places come and go with their events."""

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
    COUNTED_FOR,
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
    location=Location(name="Cocoricò", city="Riccione"),
    date=(NOW + timedelta(days=3)).replace(tzinfo=None),
)


@pytest.fixture
async def stored(database: Mongo) -> MongoEvents:
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def finds(stored: MongoEvents, text: str) -> list[str]:
    criteria = Criteria(texts=texts({"query": text}))
    page = await stored.search(criteria, Window(20, 0), NOW)
    return [event.id for event in page.items]


async def known(database: Mongo) -> set[str]:
    rows = await database["words"].find({}).to_list()
    return {row["_id"] for row in rows}


def later(**ahead: float) -> Callable[[], datetime]:
    return lambda: utc_now() + timedelta(**ahead)


async def test_a_saved_event_is_found_by_its_new_words_only(stored: MongoEvents) -> None:
    await stored.insert(EVENT, 1.0)
    await stored.save(replace(EVENT, title="Serata Jazz", version=2))
    assert await finds(stored, "jaz") == ["e1"]
    assert await finds(stored, "elettronica") == []


async def test_a_word_goes_once_no_event_has_it_for_long(
    stored: MongoEvents, database: Mongo
) -> None:
    await stored.insert(EVENT, 1.0)
    await stored.insert(replace(EVENT, id="e2", title="Notte Jazz"), 1.0)
    await stored.remove("e1")
    for hours, there in ((1, True), (COUNTED_FOR / timedelta(hours=1) + 1, True), (13, False)):
        words = TermIndex(database, database["events"], clock=later(hours=hours))
        await words.recount(100)
        assert ("elettronica" in await known(database)) is there
    assert {"notte", "jazz", "cocorico", "riccione", "Club"} <= await known(database)
    counted = await database["words"].find_one({"_id": "notte"})
    assert counted is not None
    assert counted["events"] == 1


async def test_a_word_is_not_forgotten_under_an_event_that_is_being_saved(
    stored: MongoEvents, database: Mongo
) -> None:
    """Whatever a save finds fresh enough to rely on is kept longer than any save takes."""
    await stored.insert(EVENT, 1.0)
    await stored.remove("e1")
    assert REFRESH_INTERVAL < RETENTION
    saving = TermIndex(
        database, database["events"], clock=later(hours=RETENTION.seconds / 3600 + 1)
    )
    await saving.add(["t:elettronica"])
    await TermIndex(
        database, database["events"], clock=later(hours=RETENTION.seconds / 3600 + 5)
    ).recount(100)
    assert "elettronica" in await known(database)
    assert "notte" not in await known(database)


async def test_a_place_goes_once_no_event_is_there_for_long(
    stored: MongoEvents, database: Mongo
) -> None:
    place = Location(name="Qui", lat=44.0, lon=12.0)
    await stored.insert(replace(EVENT, location=place), 1.0)
    await stored.insert(replace(EVENT, id="e2", location=replace(place, lat=45.0)), 1.0)
    await stored.remove("e1")
    for hours, there in ((1, 2), (5, 2), (17, 1)):
        places = Places(database, database["events"], clock=later(hours=hours))
        await places.recount(100)
        assert await database["places"].count_documents({}) == there
    page = await stored.search(Criteria(near=(44.0, 12.0)), Window(5, 0), NOW)
    assert [event.id for event in page.items] == ["e2"]


async def test_new_words_are_indexed_by_many_at_once(stored: MongoEvents) -> None:
    events = [replace(EVENT, id=f"e{n}", title=f"Mirabilia {n}") for n in range(20)]
    await asyncio.gather(*(stored.insert(event, 1.0) for event in events))
    assert len(await finds(stored, "mirabila")) == 20


async def test_events_without_their_words_are_found_as_soon_as_they_are_indexed_anew(
    stored: MongoEvents, database: Mongo
) -> None:
    await stored.insert(EVENT, 1.0)
    await database["words"].delete_many({})
    assert await finds(stored, "elettronica") == []
    await stored.index_maintenance.prepare()
    assert await finds(stored, "eletronica") == ["e1"]


async def test_indexing_anew_that_was_cut_off_is_done_again(
    stored: MongoEvents, database: Mongo
) -> None:
    await stored.insert(EVENT, 1.0)
    await database["words"].delete_many({})
    with (
        patch.object(stored.index_maintenance, "index", side_effect=TimeoutError),
        pytest.raises(TimeoutError),
    ):
        await stored.index_maintenance.prepare()
    await database["words"].insert_one({"_id": "first"})
    await stored.index_maintenance.prepare()
    assert await finds(stored, "eletronica") == ["e1"]
