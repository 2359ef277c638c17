import itertools
import math
import random
import uuid
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from client import Client, Person, eventually, local_date
from in_process.backend import Backend
from services.contracts.messages import (
    LikeCreated,
    Message,
    TicketTypeCreated,
    TicketTypeDeleted,
    encode,
)
from services.contracts.topology import EXCHANGE
from services.events.application.models import TicketType
from services.events.domain.event import Event, Location, Status, first_popularity
from services.events.domain.search.criteria import Criteria, price, tags, texts
from services.events.storage.events import INDEXES, MongoEvents
from services.kit.http.paging import Window
from services.kit.messaging.broker import Broker
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

NOW = datetime(2026, 6, 1, 12, tzinfo=UTC)


def event(number: int, **fields: Any) -> Event:
    defaults: dict[str, Any] = {
        "id": f"e{number:04}",
        "creator_id": "o1",
        "status": Status.PUBLISHED,
        "created_at": NOW + timedelta(minutes=number),
        "title": f"Notte {number}",
        "date": (NOW + timedelta(days=1, hours=number)).replace(tzinfo=None),
        "location": Location(name="Sala", city="Cesena"),
    }
    return Event(**{**defaults, **fields})


@pytest.fixture
async def repository(database: Mongo) -> MongoEvents:
    await database.ensure_indexes(INDEXES)
    return MongoEvents(database)


async def fill(repository: MongoEvents, *events: Event) -> None:
    for item in events:
        await repository.insert(item, first_popularity(item.created_at))


async def ids(
    repository: MongoEvents, criteria: Criteria, limit: int = 20, offset: int = 0
) -> list[str]:
    page = await repository.search(criteria, Window(limit, offset), NOW)
    return [item.id for item in page.items]


WORDS = [
    ("query", "lunarico", True),
    ("query", "LUNARICÒ", True),
    ("query", "narico", True),
    ("query", "lunarco", True),
    ("query", "llunarico", True),
    ("query", "eletronica", True),
    ("query", "riccione notte", True),
    ("query", "ricione", True),
    ("title", "riccione", False),
    ("city", "RICCI", True),
    ("city", "lunarico", False),
    ("location_name", "lunari", True),
    ("query", "milano", False),
    ("query", "notte milano", False),
    ("query", "Notte di Elettronica al Lunaricò nella bella Riccione con gli amici", False),
    ("query", "lunarico riccione notte elettronica " + "a b c d e f g h i j k l m n o", False),
]


@pytest.mark.parametrize(("field", "text", "hit"), WORDS)
async def test_text_search_tolerates_accents_partial_words_and_typos(
    repository: MongoEvents, field: str, text: str, *, hit: bool
) -> None:
    place = Location(name="Lunaricò", city="Riccione")
    await fill(repository, event(1, title="Notte Elettronica", location=place))
    assert (await ids(repository, Criteria(texts=texts({field: text}))) == ["e0001"]) is hit


async def test_text_search_ranks_better_matches_first(repository: MongoEvents) -> None:
    await fill(
        repository,
        event(1, title="Rocks"),
        event(2, title="Bedrocker"),
        event(3, title="Rock"),
        event(4, title="Altro", location=Location(name="Rock", city="X")),
        event(5, title="Rick rok"),
        event(6, title="Lontano"),
    )
    assert await ids(repository, Criteria(texts=texts({"query": "rock"}))) == [
        "e0003",
        "e0004",
        "e0001",
        "e0002",
        "e0005",
    ]


async def test_has_more_is_true_only_when_more_follows(repository: MongoEvents) -> None:
    await fill(repository, *(event(n) for n in range(5)))
    for limit, offset, more in ((2, 0, True), (2, 3, False), (5, 0, False), (4, 0, True)):
        page = await repository.search(Criteria(), Window(limit, offset), NOW)
        assert page.has_more is more
        assert len(page.items) == min(limit, 5 - offset)


async def test_past_published_events_count_as_completed(repository: MongoEvents) -> None:
    past = (NOW - timedelta(days=1)).replace(tzinfo=None)
    await fill(
        repository, event(1), event(2, date=past), event(3, status=Status.COMPLETED, date=past)
    )
    assert await ids(repository, Criteria()) == ["e0001"]
    completed = Criteria(statuses=frozenset({Status.COMPLETED}))
    assert await ids(repository, completed) == ["e0002", "e0003"]
    both = Criteria(statuses=frozenset({Status.COMPLETED, Status.PUBLISHED}))
    assert len(await ids(repository, both)) == 3


def distance(a: tuple[float, float], b: tuple[float, float]) -> float:
    """Great-circle distance in radians."""
    lat_a, lon_a = map(math.radians, a)
    lat_b, lon_b = map(math.radians, b)
    h = math.sin((lat_b - lat_a) / 2) ** 2
    h += math.cos(lat_a) * math.cos(lat_b) * math.sin((lon_b - lon_a) / 2) ** 2
    return 2 * math.asin(math.sqrt(h))


async def test_distance_order_matches_brute_force_with_unlocated_events_last(
    repository: MongoEvents,
) -> None:
    rng = random.Random(7)  # noqa: S311 - not a secret
    points = {n: (rng.uniform(-80, 80), rng.uniform(-179, 179)) for n in range(60)}
    placed = [
        event(n, location=Location(name="x", lat=lat, lon=lon)) for n, (lat, lon) in points.items()
    ]
    await fill(repository, *placed, event(900), event(901))
    for _ in range(25):
        origin = rng.uniform(-80, 80), rng.uniform(-179, 179)
        expected = [f"e{n:04}" for n in sorted(points, key=lambda n: distance(origin, points[n]))]
        expected += ["e0900", "e0901"]
        event_ids = [
            event_id
            for offset in range(0, 80, 20)
            for event_id in await ids(repository, Criteria(near=origin), 20, offset)
        ]
        assert event_ids == expected


CREATED = (TicketType(70.0, "e0001"), 1)
RAISED = (TicketType(90.0), 3)
LOWERED = (TicketType(80.0), 2)


@pytest.mark.parametrize("updates", list(itertools.permutations((CREATED, RAISED, LOWERED))))
async def test_price_keeps_newest_version_in_any_delivery_order(
    repository: MongoEvents, updates: Sequence[tuple[TicketType, int]]
) -> None:
    await fill(repository, event(1))
    for item in updates:
        await repository.set_price("t", *item)
    assert await ids(repository, Criteria(price=price("90,90"))) == ["e0001"]
    await repository.drop_price("t")
    await repository.set_price("t", *CREATED)
    assert await ids(repository, Criteria(price=price("0,0"))) == ["e0001"]


async def test_price_filter_and_sort_treat_event_without_tickets_as_free(
    repository: MongoEvents,
) -> None:
    await fill(repository, event(1), event(2), event(3))
    await repository.set_price("t2", TicketType(15.0, "e0002"), 1)
    await repository.set_price("t3", TicketType(40.0, "e0003"), 1)
    await repository.set_price("t3", TicketType(35.0), 2)
    assert await ids(repository, Criteria(price=price("0,20"))) == ["e0001", "e0002"]
    assert await ids(repository, Criteria(price=price("20,Infinity"))) == ["e0003"]
    assert await ids(repository, Criteria(sort_by="price", descending=True)) == [
        "e0003",
        "e0002",
        "e0001",
    ]
    await repository.drop_price("t3")
    assert (await repository.get("e0003")).is_free  # type: ignore[union-attr]
    assert not (await repository.get("e0002")).is_free  # type: ignore[union-attr]


async def test_preset_lists_return_events_in_expected_order(repository: MongoEvents) -> None:
    past = (NOW - timedelta(days=1)).replace(tzinfo=None)
    await fill(
        repository, event(1, tags=("Rock",)), event(2), event(3, date=past, status=Status.COMPLETED)
    )
    await repository.set_popularities({"e0001": 1e9})
    every = frozenset({Status.PUBLISHED, Status.COMPLETED})
    assert await ids(repository, Criteria(statuses=every, other="popular")) == [
        "e0001",
        "e0002",
        "e0003",
    ]
    assert await ids(repository, Criteria(statuses=every, other="upcoming")) == ["e0001", "e0002"]
    assert await ids(repository, Criteria(statuses=every, other="recently_added")) == [
        "e0003",
        "e0002",
        "e0001",
    ]
    feed = Criteria(statuses=every, other="feed", tags=tags(["rock"]) or ())
    assert (await ids(repository, feed))[0] == "e0001"
    assert len(await ids(repository, feed)) == 3
    assert await ids(repository, Criteria(tags=("Rock",))) == ["e0001"]


async def test_search_list_and_tag_routes_match_api_contract(backend: Backend) -> None:
    organizer: Person = await backend.register("organization")
    title = f"Ricerca {uuid.uuid4().hex[:8]}"
    for n in range(3):
        await backend.create_event(organizer, title=f"{title} {n}", date=local_date(days=n + 1))
    query = {"title": title, "organizationId": organizer.id, "limit": "2"}
    page = (await backend.events("GET", "/search/", params=query)).json()
    assert (page["limit"], page["offset"], page["hasMore"]) == (2, 0, True)
    assert len(page["items"]) == 2
    titles = [
        item["title"]
        for item in (
            await backend.events(
                "GET", "/search", params={**query, "sortBy": "date", "sortOrder": "desc"}
            )
        ).json()["items"]
    ]
    assert titles == [f"{title} 2", f"{title} 1"]
    list_published = (await backend.events("GET", "/")).json()
    assert (list_published["limit"], list_published["offset"], list_published["hasMore"]) == (
        10,
        0,
        False,
    )
    assert len(list_published["items"]) >= 3
    categories = (await backend.events("GET", "/tags")).json()
    assert [item["category"] for item in categories] == [
        "EventType",
        "Venue",
        "MusicStyle",
        "Special",
        "Target",
        "Extra",
    ]
    assert (await backend.events("GET", "/tags/Venue")).json()[0] == "Club"
    assert (await backend.events("GET", "/tags/Nope")).json() == []
    clamped = (await backend.events("GET", "/search", params={"limit": "900"})).json()
    assert clamped["limit"] == 20


@pytest.mark.parametrize(
    "query",
    [
        {"limit": "0"},
        {"limit": "-1"},
        {"limit": "x"},
        {"offset": "-1"},
        {"near": "x"},
        {"price": "x"},
        {"query": "x" * 201},
    ],
)
async def test_invalid_search_parameter_returns_400_with_field(
    backend: Backend, query: dict[str, str]
) -> None:
    response = await backend.events("GET", "/search", params=query)
    assert response.status_code == 400
    assert next(iter(query)) in response.json()["error"]


async def _publish(product: Client, event_: Message, message_id: str, version: int = 1) -> None:
    setup = product.servers.setup
    keys = setup.paths.secrets.read("rabbitmq-admin") or {}
    port = setup.paths.ports["rabbitmq"]
    broker = Broker(
        f"amqp://{keys['username']}:{keys['password']}@127.0.0.1:{port}/eventonight", service="t"
    )
    body = encode(
        event_, occurred_at="2026-11-01T00:00:00Z", id=message_id, key="k", version=version
    )
    await broker.publish(event_.routing_key, body, message_id=message_id, key="k")
    await broker.close()
    assert EXCHANGE


@pytest.mark.journey
async def test_price_and_like_messages_from_broker_update_event(product: Client) -> None:
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer)
    ticket = TicketTypeCreated(event_id=event_id, ticket_type_id="tt-" + event_id, price=12.5)
    await _publish(product, ticket, uuid.uuid4().hex)

    async def priced() -> bool:
        return (await product.events("GET", f"/{event_id}")).json()["isFree"] is False

    await eventually(priced)
    database = Mongo(product.servers.environment("events")["MONGO_URL"], service="t")
    repository = MongoEvents(database)
    before = await repository.popularities([event_id])
    like = LikeCreated(
        event_id=event_id,
        creator_id="c",
        event_name="n",
        user_id="u",
        user_name="n",
        user_avatar="a",
    )
    message_id = uuid.uuid4().hex
    await _publish(product, like, message_id)
    await _publish(product, like, message_id)
    other = TicketTypeDeleted(ticket_type_id="tt-" + event_id)
    await _publish(product, other, uuid.uuid4().hex)

    async def free_again() -> bool:
        return (await product.events("GET", f"/{event_id}")).json()["isFree"] is True

    await eventually(free_again)
    await eventually(lambda: database["inbox"].count_documents({"_id": message_id}))
    assert (await repository.popularities([event_id]))[event_id] > before[event_id]
    await database.close()


@pytest.mark.journey
async def test_deleting_organization_cancels_events_and_removes_drafts(product: Client) -> None:
    organizer = await product.register("organization")
    published = await product.create_event(organizer)
    draft = await product.create_event(organizer, status="DRAFT")
    assert (await product.delete_account(organizer)).status_code == 204

    async def is_erased() -> bool:
        response = await product.events("GET", f"/{published}")
        draft_response = await product.events("GET", f"/{draft}", headers=organizer.auth)
        return bool(
            response.json().get("status") == "CANCELLED" and draft_response.status_code == 404
        )

    await eventually(is_erased)


async def test_malformed_message_is_dead_lettered(product: Client) -> None:
    servers = product.servers
    keys = servers.setup.paths.secrets.read("rabbitmq-admin") or {}
    port = servers.setup.paths.ports["rabbitmq"]
    broker = Broker(
        f"amqp://{keys['username']}:{keys['password']}@127.0.0.1:{port}/eventonight", service="t"
    )
    await broker.publish("user.deleted", b'{"eventType":"user.deleted"}', message_id="p", key="p")
    await broker.close()

    async def is_dead_lettered() -> bool:
        async with await servers.rabbitmq() as admin:
            response = await admin.get("queues/eventonight/media_queue.dlq")
        return bool(response.json().get("messages", 0) >= 1)

    await eventually(is_dead_lettered)
