"""Tests of the cache that avoids rewriting indexed words on every event save."""

from datetime import UTC, datetime, timedelta

from services.events.storage.search.key_cache import KeyCache
from services.events.storage.search.term_index import REFRESH_INTERVAL, TermIndex
from services.kit.storage.mongo import Mongo

NOW = datetime(2026, 5, 1, tzinfo=UTC)


def test_key_cache_hit_requires_known_fields_and_recent_timestamp() -> None:
    known = KeyCache()
    known.add("notte", NOW, ["t", "n"])
    assert known.has("notte", NOW - REFRESH_INTERVAL, ["t"])
    assert not known.has("notte", NOW - REFRESH_INTERVAL, ["t", "c"])
    assert not known.has("notte", NOW)
    assert not known.has("alba", NOW - REFRESH_INTERVAL)


def test_full_key_cache_evicts_least_recently_added_key() -> None:
    known = KeyCache(max_size=2)
    for name in ("a", "b", "a", "c"):
        known.add(name, NOW)
    assert [known.has(name, NOW - REFRESH_INTERVAL) for name in "abc"] == [True, False, True]


async def test_indexed_word_is_rewritten_only_if_stale_or_in_new_field(database: Mongo) -> None:
    now = [NOW]
    words = TermIndex(database, database["events"], clock=lambda: now[0])
    for passed in (timedelta(0), timedelta(minutes=1), REFRESH_INTERVAL + timedelta(minutes=2)):
        now[0] = NOW + passed
        await words.add(["t:notte"])
        await words.add(["t:notte"])
        row = await database["search_words"].find_one({"_id": "notte"})
        assert row is not None
        assert row["seenAt"] == (NOW if passed < REFRESH_INTERVAL else now[0])
    await words.add(["c:notte"])
    row = await database["search_words"].find_one({"_id": "notte"})
    assert row is not None
    assert sorted(row["fields"]) == ["c", "t"]
