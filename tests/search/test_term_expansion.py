"""What a word stands for: beside hundreds of others, beside drafts, and from page to page."""

import re
from collections.abc import Iterable
from datetime import timedelta
from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from search.corpus import NOW, realistic
from search.test_plans import recorded, sent
from services.contracts.errors import InvalidError
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import buckets, term_index, text_query
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

OTHERS = 60
WORDS = 8


@pytest.fixture
async def events(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> MongoEvents:
    """A store whose bounds are so low that eight words are many."""
    monkeypatch.setattr(term_index, "MAX_LISTED_WORDS", WORDS // 2)
    monkeypatch.setattr(buckets, "MAX_MERGED_RANGES", WORDS // 4)
    monkeypatch.setattr(text_query, "FEW", WORDS // 2)
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def store(
    events: MongoEvents, titles: Iterable[str], status: Status = Status.PUBLISHED, days: int = 1
) -> None:
    date = (NOW + timedelta(days=days)).replace(tzinfo=None)
    model = replace(realistic(NOW)[0].event, status=status, date=date)
    for number, title in enumerate(titles):
        await events.insert(replace(model, id=f"{status}{days}-{number}", title=title), 1.0)


async def found(events: MongoEvents, typed: str, **more: Any) -> list[str | None]:
    criteria = Criteria(texts=texts({"query": typed}), **more)
    return [one.title for one in (await events.search(criteria, Window(20, 0), NOW)).items]


async def test_it_is_found_without_reading_all_events(database: Mongo, events: MongoEvents) -> None:
    await store(events, [*["Tango"] * OTHERS, "Zyxwfest"])
    await store(events, [" ".join(f"zyxw{n}" for n in range(WORDS))], Status.CANCELLED)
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


async def test_a_draft_changes_what_no_query_of_others_means(events: MongoEvents) -> None:
    await store(events, ["Rock night", "Tango Marathon"])
    await store(events, ["Brokers", "tangomarathon"], Status.DRAFT)
    assert await found(events, "rok") == ["Rock night"]
    assert await found(events, "tangomarathon") == ["Tango Marathon"]


@pytest.mark.parametrize("sort_by", [None, "date"])
async def test_its_organization_finds_a_draft_by_any_part_and_everybody_once_it_is_published(
    events: MongoEvents, sort_by: str | None
) -> None:
    await store(events, ["Marzipan"])
    await store(events, ["Zyxwfest Quux", "Marzipan Quux"], Status.DRAFT)
    (draft,) = (await events.get_many([f"{Status.DRAFT}1-0"])).values()
    own = partial(found, events, statuses=None, organization_id=draft.creator_id, sort_by=sort_by)
    for typed in ("zyxwfest", "zyxwfests", "zyx", "xwfe quu", f"zyxwfest {draft.tags[0]}"):
        assert await own(typed) == [draft.title]
    assert set(await own("marzipon")) == {"Marzipan", "Marzipan Quux"}
    await events.save(replace(draft, status=Status.PUBLISHED))
    assert await found(events, "zyxwfast") == [draft.title]


async def test_letters_that_no_index_finds_are_not_counted_nor_tried_for_a_suggestion(
    database: Mongo, events: MongoEvents, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(term_index, "FREQUENT", WORDS // 2)
    await store(events, [f"{start}{n}" for start in ("zq", "xw") for n in range(WORDS)])
    plans = await sent(database, partial(found, events, "zq xw"))
    assert all("COLLSCAN" not in plan.stages for plan in plans)
    criteria = Criteria(texts=texts({"query": "zq xw"}))
    assert "terms" not in str(await recorded(partial(events.finds_any, criteria, NOW)))


@pytest.mark.parametrize(
    ("sort_by", "before"), [(None, "Zyxwu"), ("date", "Zykwu")], ids=["scored", "by typos"]
)
async def test_the_next_page_has_the_rest_whatever_was_published_meanwhile(
    database: Mongo,
    events: MongoEvents,
    monkeypatch: pytest.MonkeyPatch,
    sort_by: str | None,
    before: str,
) -> None:
    monkeypatch.setattr(text_query, "MAX_SCORED", 3)
    await store(events, [before] * 3, days=2)
    criteria = Criteria(texts=texts({"query": "zyxwu"}), sort_by=sort_by)
    first = await events.search(criteria, Window(1, 0), NOW)
    await store(events, ["Zyxwu"] * text_query.TYPOS_BELOW)
    await database[term_index.COLLECTION].update_many({}, {"$set": {"events": OTHERS}})
    rest = partial(events.search, criteria, Window(20, 0), NOW, first.position)
    assert len((await rest()).items) == 2
    if sort_by is None:
        monkeypatch.setattr(text_query, "MAX_SCORED_LATER", 3)
        with pytest.raises(InvalidError, match="cursor"):
            await rest()


async def test_a_title_that_unfolds_fits_into_a_cursor(events: MongoEvents) -> None:
    await store(events, ["\ufdfa" * 50] * 2)
    page = await events.search(Criteria(sort_by="title"), Window(1, 0), NOW)
    cursors = Cursors(lambda: "key")
    assert cursors.open(b"", cursors.seal(b"", page.position)) == page.position
