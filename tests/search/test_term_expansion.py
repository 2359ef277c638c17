"""Tests of query word expansion with many matches, with drafts, and across pages."""

import re
from collections.abc import Iterable
from datetime import timedelta
from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from search.corpus import NOW, handwritten_events
from search.test_query_plans import query_plans, record_commands
from services.contracts.errors import InvalidError
from services.contracts.moderation import ActiveRestrictions
from services.events.domain.event import Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.visibility import Visibility
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import buckets, term_index, text_query
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

OTHERS = 60
WORDS = 8


@pytest.fixture
async def events(database: Mongo, monkeypatch: pytest.MonkeyPatch) -> MongoEvents:
    """Return an event repository with limits so low that eight matching words exceed them."""
    monkeypatch.setattr(term_index, "MAX_LISTED_WORDS", WORDS // 2)
    monkeypatch.setattr(buckets, "MAX_MERGED_RANGES", WORDS // 4)
    monkeypatch.setattr(text_query, "MAX_SELECTIVE_EVENTS", WORDS // 2)
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def store(
    events: MongoEvents, titles: Iterable[str], status: Status = Status.PUBLISHED, days: int = 1
) -> None:
    date = (NOW + timedelta(days=days)).replace(tzinfo=None)
    model = replace(handwritten_events(NOW)[0].event, status=status, date=date)
    for number, title in enumerate(titles):
        await events.insert(replace(model, id=f"{status}{days}-{number}", title=title), 1.0)


async def search_titles(events: MongoEvents, typed: str, **more: Any) -> list[str | None]:
    criteria = Criteria(texts=texts({"query": typed}), **more)
    return [event.title for event in (await events.search(criteria, Window(20, 0), NOW)).items]


async def test_word_with_many_rare_matches_is_found_without_full_scan(
    database: Mongo, events: MongoEvents
) -> None:
    await store(events, [*["Tango"] * OTHERS, "Zyxwfest"])
    await store(events, [" ".join(f"zyxw{n}" for n in range(WORDS))], Status.CANCELLED)
    for typed in ("zyxw", "yxw"):
        assert await search_titles(events, typed) == ["Zyxwfest"]
        plans = await query_plans(database, partial(search_titles, events, typed))
        assert all(plan.keys < OTHERS and "COLLSCAN" not in plan.stages for plan in plans)


async def test_events_are_not_scanned_for_a_prefix_that_no_word_has(
    events: MongoEvents, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(term_index, "FREQUENT", WORDS // 2)
    await store(events, [f"a{n}yxw" for n in range(WORDS)])
    assert len(await search_titles(events, "yxw")) == WORDS
    commands = await record_commands(partial(search_titles, events, "yxw"))
    assert set(re.findall(r"\^t:[.*]*yxw", str(commands))) == {"^t:.*yxw"}


@pytest.mark.parametrize("bound", ["FREQUENT", "MAX_RARE_WORDS"])
async def test_matches_beyond_expansion_limit_are_still_found(
    events: MongoEvents, monkeypatch: pytest.MonkeyPatch, bound: str
) -> None:
    monkeypatch.setattr(term_index, bound, WORDS // 2)
    titles = ["yxw", *(f"yxw{n}" for n in range(WORDS)), "ayxw"]
    await store(events, titles)
    assert await search_titles(events, "yxw") == titles


async def test_drafts_do_not_affect_typo_tolerance(database: Mongo, events: MongoEvents) -> None:
    await store(events, ["Marzipan"])
    await store(events, ["Marzipon"] * text_query.TYPOS_BELOW, Status.DRAFT)
    await database[term_index.COLLECTION].update_many({}, {"$set": {"events": OTHERS}})
    assert await search_titles(events, "marzipon") == ["Marzipan"]


async def test_hidden_events_do_not_affect_typo_tolerance(
    database: Mongo, events: MongoEvents
) -> None:
    await store(events, ["Marzipan", *["Marzipon"] * text_query.TYPOS_BELOW])
    await database[term_index.COLLECTION].update_many({}, {"$set": {"events": OTHERS}})
    hidden_ids = await database["events"].distinct("_id", {"title": "Marzipon"})
    visibility = Visibility(ActiveRestrictions(hidden_events=frozenset(hidden_ids)))
    assert await search_titles(events, "marzipon", visibility=visibility) == ["Marzipan"]


async def test_draft_words_do_not_affect_public_search(events: MongoEvents) -> None:
    await store(events, ["Rock night", "Tango Marathon"])
    await store(events, ["Brokers", "tangomarathon"], Status.DRAFT)
    assert await search_titles(events, "rok") == ["Rock night"]
    assert await search_titles(events, "tangomarathon") == ["Tango Marathon"]


@pytest.mark.parametrize("sort_by", [None, "date"])
async def test_draft_is_searchable_by_owner_and_by_everyone_after_publication(
    events: MongoEvents, sort_by: str | None
) -> None:
    await store(events, ["Marzipan"])
    await store(events, ["Zyxwfest Quux", "Marzipan Quux"], Status.DRAFT)
    (draft,) = (await events.get_many([f"{Status.DRAFT}1-0"])).values()
    own = partial(
        search_titles, events, statuses=None, organization_id=draft.creator_id, sort_by=sort_by
    )
    for typed in ("zyxwfest", "zyxwfests", "zyx", "xwfe quu", f"zyxwfest {draft.tags[0]}"):
        assert await own(typed) == [draft.title]
    assert set(await own("marzipon")) == {"Marzipan", "Marzipan Quux"}
    await events.save(replace(draft, status=Status.PUBLISHED))
    assert await search_titles(events, "zyxwfast") == [draft.title]


async def test_unindexable_query_skips_typo_count_and_suggestion_check(
    database: Mongo, events: MongoEvents, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(term_index, "FREQUENT", WORDS // 2)
    await store(events, [f"{start}{n}" for start in ("zq", "xw") for n in range(WORDS)])
    plans = await query_plans(database, partial(search_titles, events, "zq xw"))
    assert all("COLLSCAN" not in plan.stages for plan in plans)
    criteria = Criteria(texts=texts({"query": "zq xw"}))
    assert "terms" not in str(await record_commands(partial(events.has_results, criteria, NOW)))


@pytest.mark.parametrize(
    ("sort_by", "before"), [(None, "Zyxwu"), ("date", "Zykwu")], ids=["scored", "by typos"]
)
async def test_next_page_keeps_ranking_mode_after_new_events_are_published(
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


async def test_title_expanded_by_unicode_folding_fits_in_cursor(events: MongoEvents) -> None:
    await store(events, ["\ufdfa" * 50] * 2)
    page = await events.search(Criteria(sort_by="title"), Window(1, 0), NOW)
    cursors = Cursors(lambda: "key")
    assert cursors.decode(b"", cursors.encode(b"", page.position)) == page.position
