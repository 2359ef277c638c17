"""A word that is a part of hundreds of others, and of few events."""

import re
from collections.abc import Iterable
from datetime import timedelta
from functools import partial

import pytest
from msgspec.structs import replace

from search.corpus import NOW, realistic
from search.test_plans import recorded, sent
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import buckets, term_index, text_query
from services.kit.storage.mongo import Mongo
from services.kit.web.paging import Window

OTHERS, WORDS = 60, 8


@pytest.fixture
async def events(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> MongoEvents:
    """A store whose bounds are so low that eight words are many."""
    monkeypatch.setattr(term_index, "MAX_LISTED_WORDS", WORDS // 2)
    monkeypatch.setattr(buckets, "MAX_MERGED_RANGES", WORDS // 4)
    monkeypatch.setattr(text_query, "FEW", WORDS // 2)
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def store(
    events: MongoEvents, titles: Iterable[str], status: Status = Status.PUBLISHED
) -> None:
    date = (NOW + timedelta(days=1)).replace(tzinfo=None)
    model = replace(realistic(NOW)[0].event, status=status, date=date)
    for number, title in enumerate(titles):
        await events.insert(replace(model, id=f"{status}{number}", title=title), 1.0)


async def found(events: MongoEvents, typed: str) -> list[str | None]:
    criteria = Criteria(statuses=frozenset({Status.PUBLISHED}), texts=texts({"query": typed}))
    return [one.title for one in (await events.search(criteria, Window(20, 0), NOW)).items]


async def test_it_is_found_without_reading_all_events(database: Mongo, events: MongoEvents) -> None:
    await store(events, [*["Tango"] * OTHERS, "Zyxwfest"])
    await store(events, [" ".join(f"zyxw{n}" for n in range(WORDS))], Status.DRAFT)
    for typed in ("zyxw", "yxw"):
        assert await found(events, typed) == ["Zyxwfest"]
        plans = await sent(database, partial(found, events, typed))
        assert all(plan.keys < OTHERS and "COLLSCAN" not in plan.stages for plan in plans)


async def test_events_are_not_scanned_for_a_prefix_that_no_word_has(
    events: MongoEvents, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(term_index, "FREQUENT", WORDS // 2)
    await store(events, [f"a{n}yxw" for n in range(WORDS)])
    assert len(await found(events, "yxw")) == WORDS
    commands = await recorded(partial(found, events, "yxw"))
    assert set(re.findall(r"\^t:[.*]*yxw", str(commands))) == {"^t:.*yxw"}


@pytest.mark.parametrize("bound", ["FREQUENT", "MAX_RARE_WORDS"])
async def test_what_is_not_listed_is_found_all_the_same(
    events: MongoEvents, monkeypatch: pytest.MonkeyPatch, bound: str
) -> None:
    monkeypatch.setattr(term_index, bound, WORDS // 2)
    titles = ["yxw", *(f"yxw{n}" for n in range(WORDS)), "ayxw"]
    await store(events, titles)
    assert await found(events, "yxw") == titles


async def test_drafts_do_not_decide_whether_typos_count(
    database: Mongo, events: MongoEvents
) -> None:
    await store(events, ["Marzipan"])
    await store(events, ["Marzipon"] * text_query.TYPOS_BELOW, Status.DRAFT)
    await database[term_index.COLLECTION].update_many({}, {"$set": {"events": OTHERS}})
    assert await found(events, "marzipon") == ["Marzipan"]
