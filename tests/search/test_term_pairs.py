"""A lookup by a pair of terms finds what one by the rarest word finds, and reads less."""

import random
from typing import Any

import pytest
from msgspec.structs import replace

from search.corpus import COUNT, NOW, Stocked, realistic
from services.events.domain.event import Event
from services.events.domain.search.criteria import texts
from services.events.domain.search.query_term import MIN_MATCH_WEIGHT
from services.events.storage import documents
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import buckets, term_pairs
from services.events.storage.search.maintenance import INITIAL_BACKOFF, Backfill
from services.events.storage.search.term_index import TermIndex
from services.events.storage.search.term_pairs import FIELD, MAX_UNPAIRED, Statistics, Word
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

PAIRED = Statistics(COUNT, 0)
UNPAIRED = Statistics(COUNT, MAX_UNPAIRED)


def lookup(*words: str) -> Any:
    return term_pairs.lookup([Word([f"t:{word}"], 500) for word in words], PAIRED)


async def stored(database: Mongo, title: str) -> Event:
    await database.ensure_indexes(INDEXES)
    event = replace(realistic()[0].event, title=title)
    await MongoEvents(database).insert(event, 1.0)
    return event


async def test_pairs_select_the_same_events_as_the_rarest_word(stocked: Stocked) -> None:
    rows, dice = stocked.database["events"], random.Random(44)  # noqa: S311 - no secret
    index = TermIndex(stocked.database, rows).reader(fresh=True)
    by_pairs = 0
    queries = ["live music", "rock roc", "karoake roma", "notte notti"]
    for night in dice.sample(list(stocked.nights), 60):
        known = [word for _, word in documents.search_terms(night.event)]
        queries.append(" ".join(word[:6] for word in dice.choices(known, k=dice.randint(2, 3))))
    for query in queries:
        words = await index.query_terms(texts({"query": query}))
        await index.add_typo_matches(words)
        for least in (1, MIN_MATCH_WEIGHT, buckets.EXACT_WEIGHTS["c"]):
            paired, plain = (buckets.matching(words, least, how) for how in (PAIRED, UNPAIRED))
            assert buckets.index_of(plain) != buckets.PAIRS_INDEX
            if buckets.index_of(paired) == buckets.PAIRS_INDEX:
                by_pairs += 1
                assert await rows.distinct("_id", paired) == await rows.distinct("_id", plain)
    assert by_pairs > len(queries)


def test_lookup_pairs_words_that_are_no_neighbours() -> None:
    assert lookup("street", "food", "torino") == lookup("torino", "street")


def test_lookup_makes_no_pair_of_words_that_one_term_answers() -> None:
    words = [Word([f"t:{word}", "g:Live Music"], 500) for word in ("live", "music")]
    assert term_pairs.lookup(words, PAIRED) is None


async def test_an_event_with_too_many_terms_is_selected_by_every_pair(database: Mongo) -> None:
    await stored(database, " ".join(f"dj{number}" for number in range(term_pairs.MAX_TERMS)))
    assert await database["events"].count_documents(lookup("dj1", "dj7")) == 1
    assert await TermIndex(database, database["events"]).statistics() == Statistics(1, 1)


async def test_a_saved_event_has_the_pairs_of_its_new_title(database: Mongo) -> None:
    event = await stored(database, "Tango argentino")
    await MongoEvents(database).save(replace(event, title="Salsa cubana"))
    assert await database["events"].count_documents(lookup("cubana", "salsa")) == 1
    assert await database["events"].count_documents(lookup("tango", "argentino")) == 0


@pytest.mark.parametrize("older", [{"$unset": {FIELD: ""}}, {"$set": {FIELD: [1]}}])
async def test_backfill_stores_missing_and_stale_pairs(database: Mongo, older: Any) -> None:
    await stored(database, "Tango argentino")
    rows = database["events"]
    before = await rows.find_one()
    await rows.update_many({}, older)
    await Backfill(rows).advance(10)
    assert await rows.find_one() == before


async def test_backfill_walks_ever_more_rarely_while_nothing_is_stale(database: Mongo) -> None:
    await stored(database, "Tango argentino")
    now = NOW
    walks = []
    backfill = Backfill(database["events"], clock=lambda: now)
    for step in range(120):
        now = NOW + step * INITIAL_BACKOFF
        if await backfill.advance(10):
            walks.append(step)
    assert walks == [0, 1, 5, 21, 69, 117]
