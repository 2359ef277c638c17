"""A read-only search test corpus of hand-written and generated events, with reference results."""

import csv
import math
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from benchmarks.data.corpus import GeneratedEvent
from services.contracts.folding import fold
from services.events.domain.event import Event, Location, Status, first_popularity
from services.events.domain.search import tokenizer
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import MongoEvents
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

FOLDER = Path(__file__).parent
NOW = datetime(2026, 11, 24, 15, tzinfo=UTC)
COUNT = 3_000


@dataclass
class SearchCorpus:
    """A database loaded with the search test corpus."""

    database: Mongo
    events: MongoEvents
    samples: list[GeneratedEvent]


def table(name: str) -> list[dict[str, str]]:
    with (FOLDER / name).open(encoding="utf-8") as text:
        return list(csv.DictReader(text, delimiter="\t", quoting=csv.QUOTE_NONE))


def handwritten_events(now: datetime = NOW) -> list[GeneratedEvent]:
    return [_corpus_event(number, row, now) for number, row in enumerate(table("events.tsv"))]


def _corpus_event(number: int, row: dict[str, str], now: datetime) -> GeneratedEvent:
    created_at = now - timedelta(days=30)
    event = Event(
        id=f"real-{number:03}",
        creator_id="organizer",
        status=Status.PUBLISHED,
        created_at=created_at,
        title=row["title"],
        tags=tuple(row["tags"].split(",")),
        location=Location(name=row["place"], city=row["city"]),
        date=(now + timedelta(days=int(row["days"]))).replace(tzinfo=None),
    )
    return GeneratedEvent(event, first_popularity(created_at), ())


async def has_expected_first_hit(events: MongoEvents, row: dict[str, str], now: datetime) -> bool:
    """Return whether a `queries.tsv` row gets its expected first hit ("-" means no results)."""
    criteria = Criteria(texts=texts({"query": row["query"]}))
    hits = (await events.search(criteria, Window(1, 0), now)).items
    if row["first hit"] == "-" or not hits:
        return row["first hit"] == "-" and not hits
    return matches_expectation(hits[0], row["first hit"])


def matches_expectation(event: Event, expected: str) -> bool:
    """Return whether an event matches an expectation of the form ``name=value;name=value``."""
    expectations = dict(part.split("=", 1) for part in expected.split(";"))
    place = event.location or Location()
    return all(
        {
            "title": event.title == value,
            "place": place.name == value,
            "city": place.city == value,
            "tag": value in event.tags,
            "word": value in tokenizer.tokens(event.title),
        }[name]
        for name, value in expectations.items()
    )


Coordinates = tuple[float, float]


def upcoming_by_position(
    samples: Sequence[GeneratedEvent], now: datetime
) -> dict[Coordinates, list[Event]]:
    """Group upcoming published events by their coordinates."""
    by_position: defaultdict[Coordinates, list[Event]] = defaultdict(list)
    for sample in samples:
        event = sample.event
        place = sample.event.location
        if event.status_at(now) is not Status.PUBLISHED or place is None:
            continue
        if place.lat is not None and place.lon is not None:
            by_position[place.lat, place.lon].append(event)
    return dict(by_position)


def nearest(
    events: dict[Coordinates, list[Event]],
    origin: Coordinates,
    limit: int,
    *,
    by_title: bool = False,
) -> list[str]:
    """Return the IDs of the nearest events by brute force, breaking ties by date or title."""

    def tie_breaker(event: Event) -> tuple[object, str]:
        return (fold(event.title or "") if by_title else event.date), event.id

    by_distance: defaultdict[float, list[Event]] = defaultdict(list)
    for point, events_at_position in events.items():
        by_distance[haversine(origin, point)] += events_at_position
    event_ids: list[str] = []
    for distance in sorted(by_distance):
        if len(event_ids) >= limit:
            break
        event_ids += [event.id for event in sorted(by_distance[distance], key=tie_breaker)]
    return event_ids[:limit]


def haversine(start: Coordinates, end: Coordinates) -> float:
    """Return the haversine distance between two positions on the unit sphere."""
    lat_a, lon_a = map(math.radians, start)
    lat_b, lon_b = map(math.radians, end)
    half = math.sin((lat_b - lat_a) / 2) ** 2
    half += math.cos(lat_a) * math.cos(lat_b) * math.sin((lon_b - lon_a) / 2) ** 2
    return 2 * math.asin(min(math.sqrt(half), 1.0))
