"""Tests that cursor pagination matches offset pagination and tolerates concurrent changes."""

import random
from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from search.corpus import NOW, SearchCorpus
from services import catalogue
from services.contracts.errors import InvalidError
from services.events.app import Settings, build
from services.events.application.models import TicketType
from services.events.domain.event import Event, Location, Status, first_popularity
from services.events.domain.search.criteria import Criteria, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import text_query
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Page, Window
from services.kit.runtime.settings import load
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

PUBLIC_STATUSES = frozenset({Status.PUBLISHED, Status.COMPLETED, Status.CANCELLED})
MAX_RESULTS = 120


def text_search(text: str, **more: Any) -> Criteria:
    return Criteria(statuses=PUBLIC_STATUSES, texts=texts({"query": text}), **more)


SEARCHES: dict[str, Criteria] = {
    "date": Criteria(statuses=PUBLIC_STATUSES),
    "date, latest first": Criteria(statuses=PUBLIC_STATUSES, descending=True),
    "completed by title": Criteria(statuses=frozenset({Status.COMPLETED}), sort_by="title"),
    "price, many free": Criteria(sort_by="price"),
    "price, highest first": Criteria(sort_by="price", descending=True),
    "instant": Criteria(sort_by="instant"),
    "popular": Criteria(statuses=PUBLIC_STATUSES, other="popular", cities=("riccione",)),
    "upcoming": Criteria(other="upcoming"),
    "recently added": Criteria(other="recently_added"),
    "feed": Criteria(other="feed", tags=("Halloween",), cities=("bologna",)),
    "near": Criteria(near=(44.06, 12.57)),
    "near and unplaced": Criteria(near=(44.06, 12.57), cities=("cesena",)),
    "text, scored": text_search("jazz rimini"),
    "text, bucketed": text_search("musica"),
    "text, bucketed, several": text_search("bar party"),
    "words with typos": text_search("bolonga"),
    "words by price": text_search("festa", sort_by="price"),
    "beginning of a word": text_search("ro"),
    "tags and price": Criteria(tags=("Rock", "Pop"), price=(5.0, 30.0)),
    "drafts": Criteria(statuses=None, organization_id="organization-3"),
}


async def by_cursor(
    events: MongoEvents, criteria: Criteria, limits: Sequence[int], max_results: int
) -> list[str]:
    event_ids: list[str] = []
    position = b""
    number = 0
    while len(event_ids) < max_results:
        limit = min(limits[number % len(limits)], max_results - len(event_ids))
        page = await events.search(criteria, Window(limit, 0), NOW, position)
        assert page.has_more == bool(page.position)
        event_ids += [event.id for event in page.items]
        position = page.position
        number = number + 1
        if not page.has_more:
            break
        assert len(page.items) == limit
    return event_ids


@pytest.mark.parametrize("name", SEARCHES)
async def test_cursor_pages_equal_offset_pages(corpus: SearchCorpus, name: str) -> None:
    criteria = SEARCHES[name]
    offsets: list[str] = []
    page: Page[Event] | None = None
    while (page is None or page.has_more) and len(offsets) < MAX_RESULTS:
        page = await corpus.events.search(criteria, Window(20, len(offsets)), NOW)
        offsets += [event.id for event in page.items]
    assert len(set(offsets)) == len(offsets) > 0
    cursors = await by_cursor(corpus.events, criteria, (7, 1, 20, 3), len(offsets))
    assert cursors == offsets


async def test_pagination_cases_cover_scored_and_bucketed_search(
    corpus: SearchCorpus, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The pagination test cases must cover both individual scoring and relevance buckets."""
    ranked: list[str] = []

    async def overflows(scan: text_query.ScoredScan) -> bool:
        ranked.extend(word.word for word in scan.text.query.required)
        return False

    monkeypatch.setattr(text_query.ScoredScan, "overflows", overflows)
    for name in ("text, scored", "text, bucketed", "text, bucketed, several"):
        await corpus.events.search(SEARCHES[name], Window(5, 0), NOW)
    assert ranked == ["jazz", "rimini"]


class EventChurn:
    """Randomly adds and removes events while a test pages through search results."""

    def __init__(self, events: MongoEvents, rng: random.Random) -> None:
        self.events = events
        self.rng = rng
        self.number = 0
        self.stored: dict[str, Event] = {}
        self.untouched: set[str] = set()
        self.removed: set[str] = set()

    async def add(self) -> None:
        rng = self.rng
        self.number += 1
        day = (NOW + timedelta(days=rng.randint(-3, 3))).replace(tzinfo=None)
        status = Status.PUBLISHED if day > NOW.replace(tzinfo=None) else Status.COMPLETED
        point = rng.choice(((44.0, 12.0), (44.0, 12.1), (45.0, 9.0)))
        place = Location(name="Rock Bar", city="Cesena", lat=point[0], lon=point[1])
        event = Event(
            id=f"{rng.randrange(16**6):06x}-{self.number}",
            creator_id="o",
            status=status,
            created_at=NOW - timedelta(hours=rng.randint(0, 5)),
            title=rng.choice(("Rock", "Rocks", "Bedrock night", "Rick", "A night of rock")),
            tags=(rng.choice(("Rock", "Pop")),),
            location=rng.choice((place, place, None)),
            date=day,
        )
        await self.events.insert(event, first_popularity(event.created_at))
        if rng.random() < 0.5:
            await self.events.set_price(
                event.id, TicketType(float(rng.choice((5, 10, 20))), event.id), 1
            )
        self.stored[event.id] = event

    async def remove(self) -> None:
        event_id = self.rng.choice(sorted(self.stored))
        await self.events.remove(event_id)
        del self.stored[event_id]
        self.untouched.discard(event_id)
        self.removed.add(event_id)

    async def mutate(self) -> None:
        for _ in range(self.rng.randint(0, 3)):
            await self.add()
        for _ in range(self.rng.randint(0, 2)):
            await self.remove()


CHURN_SEARCHES: dict[str, Criteria] = {
    "date": Criteria(statuses=PUBLIC_STATUSES),
    "latest first": Criteria(statuses=PUBLIC_STATUSES, descending=True),
    "price": Criteria(statuses=PUBLIC_STATUSES, sort_by="price"),
    "title": Criteria(statuses=PUBLIC_STATUSES, sort_by="title", descending=True),
    "popular": Criteria(statuses=PUBLIC_STATUSES, other="popular"),
    "feed": Criteria(statuses=PUBLIC_STATUSES, other="feed", tags=("Pop",)),
    "near": Criteria(statuses=PUBLIC_STATUSES, near=(44.0, 12.02)),
    "words": text_search("rock"),
    "completed": Criteria(statuses=frozenset({Status.COMPLETED}), sort_by="instant"),
}


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("name", CHURN_SEARCHES)
async def test_pagination_returns_each_remaining_event_once_despite_inserts_and_deletes(
    database: Mongo, monkeypatch: pytest.MonkeyPatch, name: str, seed: int
) -> None:
    monkeypatch.setattr(text_query, "MAX_SELECTIVE_EVENTS", 300 if seed else 0)
    await database.ensure_indexes(INDEXES)
    rng = random.Random(f"{name} {seed}")  # noqa: S311 - not a secret
    churn = EventChurn(MongoEvents(database), rng)
    for _ in range(50):
        await churn.add()
    criteria = CHURN_SEARCHES[name]
    initial_ids = await by_cursor(churn.events, criteria, (20,), 1_000)
    churn.untouched = set(initial_ids)
    seen: list[str] = []
    position: bytes | None = b""
    moment = NOW
    while position is not None:
        window = Window(rng.randint(1, 6), 0)
        page = await churn.events.search(criteria, window, moment, position)
        seen += [event.id for event in page.items]
        position = page.position if page.has_more else None
        moment += timedelta(seconds=1)
        await churn.mutate()
    assert len(seen) == len(set(seen))
    assert churn.untouched <= set(seen)


async def test_event_starting_between_pages_is_not_repeated(database: Mongo) -> None:
    """An event listed as upcoming on the first page must not reappear later as a past event."""
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    for number in range(12):
        date = (NOW + timedelta(minutes=10 * (number - 4))).replace(tzinfo=None)
        event = Event(
            id=f"e{number:02}",
            creator_id="o",
            status=Status.PUBLISHED,
            created_at=NOW,
            title="Rock",
            date=date,
        )
        await events.insert(event, float(number))
    for criteria in (text_search("rock"), Criteria(statuses=PUBLIC_STATUSES, other="popular")):
        seen: list[str] = []
        position = b""
        moment = NOW
        for _ in range(4):
            page = await events.search(criteria, Window(3, 0), moment, position)
            seen += [event.id for event in page.items]
            position = page.position
            moment = moment + timedelta(minutes=25)
        assert len(seen) == len(set(seen)) == 12


CURSORS = Cursors(lambda: "secret")


@given(st.binary(max_size=40), st.binary(max_size=200))
def test_signed_cursor_round_trips(scope: bytes, position: bytes) -> None:
    assert CURSORS.decode(scope, CURSORS.encode(scope, position)) == position


@given(st.data())
def test_tampered_cursor_is_rejected(data: st.DataObject) -> None:
    cursor = CURSORS.encode(b"scope", b"a position")
    place = data.draw(st.integers(0, len(cursor) - 1))
    letter = data.draw(st.sampled_from("ABCXYZabcxyz019-_"))
    changed = cursor[:place] + letter + cursor[place + 1 :]
    if changed != cursor:
        with pytest.raises(InvalidError) as caught:
            CURSORS.decode(b"scope", changed)
        assert caught.value.field == "cursor"


@pytest.mark.parametrize("cursor", ["x", "AAAA", "é", "=" * 10, "A" * 5_000, "a b", "\x00"])
def test_malformed_cursor_is_rejected(cursor: str) -> None:
    with pytest.raises(InvalidError, match="nextCursor"):
        CURSORS.decode(b"scope", cursor)


def test_cursor_of_other_search_or_key_is_rejected() -> None:
    rock = Criteria(tags=("Rock",))
    other = Criteria(tags=("Pop",))
    assert rock.scope() == replace(other, tags=("Rock",)).scope()
    cursor = CURSORS.encode(rock.scope(), b"position")
    assert CURSORS.decode(rock.scope(), cursor)
    for cursors, scope in ((CURSORS, other.scope()), (Cursors(lambda: "another"), rock.scope())):
        with pytest.raises(InvalidError):
            cursors.decode(scope, cursor)


async def test_cursor_stays_valid_after_client_secret_rotation(mongo_url: str) -> None:
    async def cursors_with(secret: str) -> Any:
        variables = {"MONGO_URL": mongo_url, "CLIENT_SECRET": secret}
        service = build(load(Settings, catalogue.EXAMPLE_ENVIRONMENT | variables))
        for step in (*service.prepare, *service.close):
            await step()
        provider: Any = service.app.dependencies["search"]
        return provider.dependency().cursors

    before = await cursors_with("old")
    after = await cursors_with("new")
    assert after.decode(b"scope", before.encode(b"scope", b"position")) == b"position"


@pytest.mark.parametrize(
    "criteria",
    [Criteria(other="upcoming"), Criteria(texts=texts({"query": "rock"})), SEARCHES["date"]],
)
async def test_unchanged_page_has_identical_cursor(
    corpus: SearchCorpus, criteria: Criteria
) -> None:
    first, again = [
        await corpus.events.search(criteria, Window(2, 0), NOW + timedelta(milliseconds=later))
        for later in (1, 5)
    ]
    assert first.has_more
    assert first.position == again.position
