"""Tests of search relevance, using hand-written queries and simulated typing errors."""

import random
from datetime import timedelta

import pytest
from msgspec.structs import replace

from search.corpus import NOW, SearchCorpus, handwritten_events, has_expected_first_hit, table
from services.contracts.folding import fold
from services.events.domain.event import Event, Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.tokenizer import tokens
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import text_query
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

QUERIES = table("queries.tsv")
MIN_SHARE = 0.9
LETTERS = "abcdefghilmnoprstuvz"


async def test_expected_hit_ranks_first_for_90_percent_of_queries(corpus: SearchCorpus) -> None:
    missed = [row for row in QUERIES if not await has_expected_first_hit(corpus.events, row, NOW)]
    assert len(QUERIES) >= 60
    assert len(missed) <= (1 - MIN_SHARE) * len(QUERIES), missed


def mistyped(word: str, rng: random.Random) -> str:
    place = rng.randrange(1, len(word))
    before = word[:place]
    letter = word[place]
    after = word[place + 1 :]
    return rng.choice(
        (
            before + after,
            before + rng.choice(LETTERS) + letter + after,
            before + rng.choice(LETTERS) + after,
            before[:-1] + letter + before[-1] + after,
        )
    )


async def test_titles_are_found_despite_typos_reordering_and_truncation(
    corpus: SearchCorpus,
) -> None:
    """Search each title with typos, with shuffled words plus the city, and partially typed."""
    rng = random.Random(5)  # noqa: S311 - not a secret
    events = [
        sample.event for sample in corpus.samples if sample.event.status_at(NOW) is Status.PUBLISHED
    ]
    query_count = hit_count = 0
    for event in rng.sample(events, 60):
        title = tokens(event.title)
        mixed = rng.sample(title, len(title))
        city = fold(event.location.city or "") if event.location else ""
        for typed in (
            [mistyped(word, rng) if len(word) > 4 else word for word in title],
            [*mixed, "a", city],
            [*title[:-1], title[-1][: max(3, len(title[-1]) - 2)]],
        ):
            query_count += 1
            hit_count += await _is_among_the_first(corpus, event, " ".join(typed))
    assert hit_count >= 0.95 * query_count, (hit_count, query_count)


async def _is_among_the_first(corpus: SearchCorpus, event: Event, text: str) -> bool:
    page = await corpus.events.search(Criteria(texts=texts({"query": text})), Window(5, 0), NOW)
    return event.title in {hit.title for hit in page.items}


@pytest.mark.parametrize(
    ("typed", "phrase"),
    [
        ("notte rosa", "Notte in Rosa"),
        ("notte rosa", "Notte Fest: Notte Rosa"),
        ("notte ros", "Notte in Rosa"),
        ("lunga notte ros", "Lunga Notte in Rosa"),
    ],
)
@pytest.mark.parametrize("many", [False, True])
async def test_phrase_match_ranks_above_scattered_words(
    database: Mongo, monkeypatch: pytest.MonkeyPatch, typed: str, phrase: str, *, many: bool
) -> None:
    if many:  # Force relevance buckets instead of individual scoring.
        monkeypatch.setattr(text_query, "MAX_SELECTIVE_EVENTS", 0)
        monkeypatch.setattr(text_query, "MAX_SCORED", 0)
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    for number in range(30):
        title = phrase if number >= 20 else "Rosa e Nero, una lunga Notte"
        event = replace(
            handwritten_events(NOW)[0].event,
            id=f"e{number:02}",
            title=title,
            date=(NOW + timedelta(hours=1 + number)).replace(tzinfo=None),
        )
        await events.insert(event, 1.0)
    criteria = Criteria(texts=texts({"query": typed}))
    page = await events.search(criteria, Window(20, 0), NOW)
    assert [event.id for event in page.items[:10]] == [f"e{number}" for number in range(20, 30)]
    assert len(page.items) == 20
    rest = await events.search(criteria, Window(20, 0), NOW, page.position)
    assert len({event.id for event in (*page.items, *rest.items)}) == 30
