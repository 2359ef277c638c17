"""Tests that the term pair index returns the same events as the single-term index."""

import random
from typing import Any

import pytest
from msgspec.structs import replace

from search.corpus import COUNT, SearchCorpus, handwritten_events
from services.events.domain.event import Event
from services.events.domain.search.criteria import texts
from services.events.domain.search.query_term import MIN_MATCH_WEIGHT
from services.events.storage import documents
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import buckets, term_pairs
from services.events.storage.search.term_index import TermIndex
from services.events.storage.search.term_pairs import MAX_UNPAIRED, Statistics, Word
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

PAIRED = Statistics(COUNT, 0)
UNPAIRED = Statistics(COUNT, MAX_UNPAIRED)


def lookup(*words: str) -> Any:
    return term_pairs.lookup([Word([f"t:{word}"], 500) for word in words], PAIRED)


async def stored(database: Mongo, title: str) -> Event:
    await database.ensure_indexes(INDEXES)
    event = replace(handwritten_events()[0].event, title=title)
    await MongoEvents(database).insert(event, 1.0)
    return event


async def test_pairs_select_the_same_events_as_the_rarest_word(corpus: SearchCorpus) -> None:
    rows = corpus.database["events"]
    rng = random.Random(44)  # noqa: S311 - not a secret
    index = TermIndex(corpus.database, rows).reader(fresh=True)
    by_pairs = 0
    queries = ["live music", "rock roc", "karoake roma", "notte notti"]
    for sample in rng.sample(list(corpus.samples), 60):
        known = [word for _, word in documents.search_terms(sample.event)]
        queries.append(" ".join(word[:6] for word in rng.choices(known, k=rng.randint(2, 3))))
    for query in queries:
        words = await index.query_terms(texts({"query": query}))
        await index.add_typo_matches(words)
        for min_weight in (1, MIN_MATCH_WEIGHT, buckets.EXACT_WEIGHTS["c"]):
            paired, plain = (
                buckets.matching(words, min_weight, statistics) for statistics in (PAIRED, UNPAIRED)
            )
            assert buckets.index_of(plain) != buckets.PAIRS_INDEX
            if buckets.index_of(paired) == buckets.PAIRS_INDEX:
                by_pairs += 1
                assert await rows.distinct("_id", paired) == await rows.distinct("_id", plain)
    assert by_pairs > len(queries)


def test_pair_lookup_prefers_non_adjacent_words() -> None:
    assert lookup("street", "food", "torino") == lookup("torino", "street")


def test_pair_lookup_skips_words_matching_same_term() -> None:
    words = [Word([f"t:{word}", "g:Live Music"], 500) for word in ("live", "music")]
    assert term_pairs.lookup(words, PAIRED) is None


async def test_event_with_too_many_terms_matches_every_pair_lookup(database: Mongo) -> None:
    await stored(database, " ".join(f"dj{number}" for number in range(term_pairs.MAX_TERMS)))
    assert await database["events"].count_documents(lookup("dj1", "dj7")) == 1
    assert await TermIndex(database, database["events"]).statistics() == Statistics(1, 1)


async def test_saving_new_title_replaces_term_pairs(database: Mongo) -> None:
    event = await stored(database, "Tango argentino")
    await MongoEvents(database).save(replace(event, title="Salsa cubana"))
    assert await database["events"].count_documents(lookup("cubana", "salsa")) == 1
    assert await database["events"].count_documents(lookup("tango", "argentino")) == 0
