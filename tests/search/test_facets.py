"""Compares search facet counts with brute-force counts."""

from collections import Counter
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from search.corpus import COUNT, NOW, SearchCorpus
from services.contracts.folding import fold
from services.events.domain.event import Event, Status
from services.events.domain.search import criteria as parse
from services.events.domain.search import facets
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.facets import NAMES, Count, DateRange
from services.events.domain.search.tokenizer import tokens
from services.events.storage.search import facets as counting

TODAY = NOW.replace(tzinfo=None)
PUBLIC_STATUSES = frozenset({Status.PUBLISHED, Status.COMPLETED, Status.CANCELLED})

SEARCHES: dict[str, dict[str, Any]] = {
    "everything": {},
    "published": {"statuses": frozenset({Status.PUBLISHED})},
    "tags": {"tags": ("Rock", "Halloween")},
    "cities": {"cities": ("bologna", "cesena")},
    "price": {"price": (10.0, 20.0)},
    "free": {"price": (0.0, 0.0)},
    "dates": {"start": TODAY, "end": TODAY + timedelta(days=7)},
    "all filters": {
        "tags": ("Electronic",),
        "cities": ("milano", "roma", "bologna"),
        "price": (0.0, 30.0),
        "start": TODAY,
    },
    "upcoming": {"other": "upcoming", "tags": ("Pop",)},
    "feed": {"other": "feed", "tags": ("Pop",)},
    "word": {"texts": texts({"query": "jazz"})},
    "near": {"near": (44.0, 12.0), "cities": ("rimini",)},
}
CLEARED_FILTERS: dict[str, dict[str, Any]] = {
    "tags": {"tags": ()},
    "cities": {"cities": ()},
    "price": {"price": None},
    "date": {"start": None, "end": None},
}


@pytest.fixture(autouse=True)
def count_whole_corpus(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(counting, "MAX_COUNTED", 2 * COUNT)


def prices_of(corpus: SearchCorpus) -> dict[str, tuple[float, ...]]:
    return {sample.event.id: sample.prices for sample in corpus.samples}


def within(prices: tuple[float, ...], band: tuple[float, float]) -> bool:
    return any(band[0] <= price <= band[1] for price in prices) or (band[0] == 0 and not prices)


def during(event: Event, span: DateRange) -> bool:
    return (
        event.date is not None
        and (span.start is None or event.date >= span.start)
        and (span.end is None or event.date <= span.end)
    )


def brute_force_search(corpus: SearchCorpus, filters: Criteria) -> list[Event]:
    prices = prices_of(corpus)
    feed = filters.other == "feed"
    return [
        sample.event
        for sample in corpus.samples
        if sample.event.status_at(NOW) in (filters.statuses or set(Status))
        and (feed or not filters.tags or set(filters.tags) & set(sample.event.tags))
        and (not filters.cities or fold(city(sample.event)) in filters.cities)
        and (filters.price is None or within(prices[sample.event.id], filters.price))
        and during(sample.event, DateRange("", filters.start, filters.end))
        and (filters.other != "upcoming" or during(sample.event, DateRange("", TODAY, None)))
        and (not filters.texts or "jazz" in tokens(sample.event.title))
    ]


def city(event: Event) -> str:
    return (event.location.city if event.location else None) or ""


def expected(corpus: SearchCorpus, filters: dict[str, Any], name: str) -> dict[str, int]:
    left_out = {} if name == "tags" and filters.get("other") == "feed" else CLEARED_FILTERS[name]
    events = brute_force_search(
        corpus, Criteria(**{"statuses": PUBLIC_STATUSES, **filters, **left_out})
    )
    prices = prices_of(corpus)
    if name == "tags":
        return dict(Counter(tag for event in events for tag in event.tags))
    if name == "cities":
        return dict(Counter(city(event) for event in events if city(event)))
    if name == "price":
        return {
            facets.band_text(band): sum(within(prices[event.id], band) for event in events)
            for band in facets.PRICE_BANDS
        }
    return {
        span.name: sum(during(event, span) for event in events)
        for span in facets.date_ranges(TODAY, None)
    }


@pytest.mark.parametrize("search", SEARCHES)
async def test_facet_counts_match_brute_force(corpus: SearchCorpus, search: str) -> None:
    filters = SEARCHES[search]
    criteria = Criteria(**{"statuses": PUBLIC_STATUSES, **filters})
    counted = await corpus.events.facets(criteria, NAMES, NOW)
    assert counted.exact
    assert counted.total == len(brute_force_search(corpus, criteria))
    for name in NAMES:
        actual = {entry.value: entry.count for entry in counted.counts[name]}
        reference = expected(corpus, filters, name)
        if name in {"tags", "cities"}:
            assert len(actual) == min(len(reference), counting.MAX_VALUES_SHOWN)
            assert list(actual.values()) == sorted(actual.values(), reverse=True)
            assert sorted(actual.values()) == sorted(reference.values())[-len(actual) :]
            reference = {value: reference[value] for value in actual}
        assert actual == reference, name


async def test_filtering_by_facet_value_returns_its_count(corpus: SearchCorpus) -> None:
    base: dict[str, Any] = {"statuses": PUBLIC_STATUSES, "tags": ("Rock",), "price": (0.0, 50.0)}
    result = await corpus.events.facets(Criteria(**base), NAMES, NOW)
    for name, counts in result.counts.items():
        for entry in counts[:8]:
            narrower = Criteria(**{**base, **filter_for(name, entry)})
            narrowed = await corpus.events.facets(narrower, (), NOW)
            assert narrowed.total == entry.count, (name, entry)


def filter_for(name: str, entry: Count) -> dict[str, Any]:
    if name == "date":
        assert entry.dates is not None
        return {"start": entry.dates.start, "end": entry.dates.end}
    if name == "price":
        return {"price": parse.price(entry.value)}
    return {name: (fold(entry.value),) if name == "cities" else (entry.value,)}


async def test_total_above_count_limit_is_marked_inexact(
    corpus: SearchCorpus, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(counting, "MAX_COUNTED", 100)
    counted = await corpus.events.facets(Criteria(statuses=PUBLIC_STATUSES), ("date",), NOW)
    assert (counted.total, counted.exact) == (100, False)
    by_name = {entry.value: entry.count for entry in counted.counts["date"]}
    assert by_name["past"] == 0
    assert by_name["upcoming"] == 101


@pytest.mark.parametrize("day", range(7))
def test_weekend_facet_is_next_weekend_or_rest_of_current_one(day: int) -> None:
    now = datetime(2026, 11, 23, 22, tzinfo=UTC).replace(tzinfo=None) + timedelta(days=day)
    weekend = next(span for span in facets.date_ranges(now, None) if span.name == "weekend")
    assert weekend.end == datetime.fromisoformat("2026-11-30T05:59:59")
    assert weekend.start == max(now, datetime.fromisoformat("2026-11-27T18:00:00"))
