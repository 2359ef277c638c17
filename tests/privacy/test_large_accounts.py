"""Tests of erasures that are too large for one transaction and run in several passes."""

from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from datetime import date, timedelta
from functools import partialmethod
from typing import Any

import pytest
from msgspec.structs import replace

from events.test_feed_storage import NOW, make_event
from services import catalogue
from services.chat.domain import Message
from services.contracts.messages import UserErased, decode
from services.events.application.models import Relation, RelationKind
from services.events.domain.event import Status, first_popularity
from services.interactions import domain as interactions
from services.interactions.domain import ReviewFilter
from services.kit.chunked_job import ChunkedJob
from services.kit.database_context import DatabaseContext
from services.kit.erasure import ERASURE, EVENT_ERASURE, CombinedData, Erased, Erasure
from services.kit.runtime import write_budget
from services.kit.runtime.settings import load
from services.kit.storage.intents import Sweeper
from services.kit.storage.mongo import Mongo
from services.kit.storage.shared_key import SharedKey
from services.notifications.domain import Interest, notification
from services.ticketing.core.domain.events import Event
from ticketing.core.test_orders import order_of

pytestmark = pytest.mark.system

DELETED_ID = "who-leaves"
ROWS_PER_PASS = 40
MANY = [f"m{n}" for n in range(50)]
SOME = [f"s{n}" for n in range(5)]

# Creates test data through a service's repositories and returns the expected report counts.
Fill = Callable[[Any], Awaitable[Mapping[str, int]]]


async def review(data: Any, event_id: str, user_id: str, *organizers: str) -> None:
    ids: dict[str, Any] = {"creator_id": organizers[0], "collaborator_ids": organizers[1:]}
    await data.events.put(event_id, interactions.Event(**ids), 1)
    ids |= {"id": f"{event_id}:{user_id}", "event_id": event_id, "user_id": user_id}
    content: dict[str, Any] = {"rating": 5, "title": "t", "comment": None}
    await data.reviews.insert(interactions.Review(**ids, **content, created_at=NOW, updated_at=NOW))


async def of_interactions(data: Any) -> Mapping[str, int]:
    for other_id in MANY:
        await review(data, other_id, "anna", DELETED_ID)
        await data.likes.add(other_id, DELETED_ID, NOW)
        await data.follows.add_missing(DELETED_ID, [interactions.NewEntry(other_id, NOW)])
    for other_id in SOME:
        await review(data, other_id, DELETED_ID, "club")
        await review(data, f"helped {other_id}", "anna", "club", DELETED_ID)
    return {"likes": 50, "follows": 50, "reviews": 5, "retained reviews": 55}


async def of_events(data: Any) -> Mapping[str, int]:
    for other_id in SOME:
        for status in (Status.DRAFT, Status.PUBLISHED):
            await data.events.insert(
                make_event(f"{other_id} {status}", creator_id=DELETED_ID, status=status), 0
            )
    for other_id in MANY:
        await data.events.insert(
            make_event(other_id, collaborator_ids=(DELETED_ID,)), first_popularity(NOW)
        )
        await data.relations.put(Relation(RelationKind.LIKE, DELETED_ID, other_id, since=NOW), 1)
    return {"drafts": 5, "collaborations": 50, "feed preferences": 50, "retained events": 5}


async def of_chat(data: Any) -> Mapping[str, int]:
    sent_at = NOW - timedelta(days=15)  # More recent messages would be retained for reports.
    for other_id in (*MANY, *SOME):
        opened = await data.conversations.open((DELETED_ID, other_id), sent_at)
        fields: dict[str, Any] = {
            "conversation_id": opened.id,
            "content": "c",
            "created_at": sent_at,
        }
        own = Message(
            id=other_id, number=1, sender_id=DELETED_ID, has_picture=other_id in SOME, **fields
        )
        await data.messages.insert(own)
        if other_id in MANY:
            await data.messages.insert(
                Message(id=f"to {other_id}", number=2, sender_id=other_id, **fields)
            )
    return {
        "messages": 55,
        "conversations": 5,
        "retained conversations": 50,
        "chat.message.deleted": 5,
    }


async def of_notifications(data: Any) -> Mapping[str, int]:
    for other_id in MANY:
        await data.interests.put(
            other_id, Interest(user_id=other_id, subject_id=DELETED_ID, active=True), 1
        )
    await data.notifications.append(
        [notification("like", other_id, {}, [DELETED_ID], NOW) for other_id in MANY]
    )
    return {"interests": 50, "notifications": 50}


async def of_ticketing(data: Any) -> Mapping[str, int]:
    for other_id in (*MANY, *SOME):
        event = Event(
            creator_id=DELETED_ID, status="CANCELLED" if other_id in SOME else "COMPLETED"
        )
        await data.events.put(other_id, event, 1)
        await data.orders.insert(replace(order_of(100), id=other_id, user_id=DELETED_ID))
    return {"retained orders": 55}


FILLS: dict[str, Fill] = {
    fill.__name__.removeprefix("of_"): fill
    for fill in (of_interactions, of_events, of_chat, of_notifications, of_ticketing)
}


def repositories_of(erasure: Erasure) -> Any:
    """Return the object that has the service's main repositories."""
    data = erasure.data
    return data.features[0] if isinstance(data, CombinedData) else data


@pytest.fixture
def wired(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """Capture the erasure and chunked jobs that a service builds, by intent kind."""
    jobs = dict[str, Any]()

    def capture(context: DatabaseContext, factory: Callable[..., object], *args: object) -> object:
        job = factory(context, *args)
        return jobs.setdefault(getattr(job, "kind", ERASURE), job)

    for factory in (DatabaseContext.erasure, DatabaseContext.chunked_job):
        monkeypatch.setattr(DatabaseContext, factory.__name__, partialmethod(capture, factory))
    return jobs


@pytest.fixture(params=FILLS)
async def erasure(
    request: pytest.FixtureRequest,
    wired: dict[str, Any],
    mongo_url: str,
    monkeypatch: pytest.MonkeyPatch,
) -> AsyncIterator[Erasure]:
    """Build a service on a real database and provide its `Erasure`."""
    monkeypatch.setattr(write_budget, "ROWS_PER_PASS", ROWS_PER_PASS)
    app = catalogue.app_module(request.param)
    service = app.build(
        load(app.Settings, catalogue.EXAMPLE_ENVIRONMENT | {"MONGO_URL": mongo_url})
    )
    # The other startup steps need the broker and Keycloak.
    for prepare in service.prepare:
        if isinstance(getattr(prepare, "__self__", None), SharedKey):
            await prepare()
    yield wired[ERASURE]
    for close in service.close:
        await close()


async def test_large_account_is_fully_erased_when_every_third_pass_fails(
    erasure: Erasure, database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    expected = await FILLS[erasure.service](repositories_of(erasure))
    erase = erasure.data.erase
    passes = 0

    async def failing(_: object, user_id: str) -> Erased:
        nonlocal passes
        erased = await erase(user_id)
        passes = passes + 1
        if passes % 3 == 2:
            raise RuntimeError("before the commit")
        return erased

    monkeypatch.setattr(type(erasure.data), "erase", failing)
    await erasure.transaction(lambda: erasure.user_deleted(DELETED_ID))
    reports = {"routingKey": UserErased.routing_key}
    assert await database["outbox"].count_documents(reports) == 0
    sweeper = Sweeper(database, {ERASURE: erasure.recover}, grace=timedelta())
    while await erasure.intents.exists(ERASURE, DELETED_ID):
        await sweeper.sweep()
        assert passes < 60
    (report,) = [decode(row["body"]).payload async for row in database["outbox"].find(reports)]
    assert isinstance(report, UserErased)
    published = Counter([row["routingKey"] async for row in database["outbox"].find()])
    counts = {
        **published,
        **report.removed,
        **{f"retained {retained.kind}": retained.count for retained in report.retained},
    }
    assert {name: counts[name] for name in expected} == expected
    for name in set(await database.database.list_collection_names()) - {"outbox"}:
        assert DELETED_ID not in repr(await database[name].find().to_list()), name


@pytest.mark.parametrize("erasure", ["interactions", "events", "notifications"], indirect=True)
async def test_likes_of_deleted_event_are_erased_in_several_passes(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    event_erasure: ChunkedJob = wired[EVENT_ERASURE]
    data = repositories_of(erasure)
    like: dict[str, Callable[[str], Awaitable[object]]] = {
        "interactions": lambda other_id: data.likes.add_missing(
            DELETED_ID, [interactions.NewEntry(other_id, NOW)]
        ),
        "events": lambda other_id: data.relations.put(
            Relation(RelationKind.LIKE, other_id, DELETED_ID, since=NOW), 1
        ),
        "notifications": lambda other_id: data.interests.put(
            other_id, Interest(user_id=other_id, subject_id=DELETED_ID, active=True), 1
        ),
    }
    for number in range(2 * ROWS_PER_PASS + 1):
        await like[erasure.service](f"m{number}")
    assert not await erasure.transaction(lambda: event_erasure.run_pass(DELETED_ID))
    await Sweeper(database, {event_erasure.kind: event_erasure.recover}, grace=timedelta()).sweep()
    for name in await database.database.list_collection_names():
        assert DELETED_ID not in repr(await database[name].find().to_list()), name


@pytest.mark.parametrize("erasure", ["interactions"], indirect=True)
async def test_ratings_are_subtracted_once_if_author_is_deleted_during_event_erasure(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    data: Any = erasure.data
    for organizer in ("club", "band"):
        await data.users.put(organizer, interactions.User(role="organization"), 1)
    for other_id in MANY:
        await review(data, DELETED_ID, other_id, "club", "band")
    await review(data, "stays", "anna", "club", "band")
    assert not await erasure.transaction(lambda: wired[EVENT_ERASURE].run_pass(DELETED_ID))
    author, *_ = await database["reviews"].distinct("userId", {"eventId": DELETED_ID})
    await erasure.transaction(lambda: erasure.user_deleted(author))
    await wired[EVENT_ERASURE].recover(DELETED_ID, {})
    assert await database["reviews"].distinct("eventId") == ["stays"]
    for organizer in ("club", "band"):
        assert (await data.reviews.ratings(ReviewFilter("organizations", organizer)))["5"] == 1
    (day,) = (await data.insights.days("club", date.min, date.max)).values()
    assert day.ratings == {"5": 1}


@pytest.mark.parametrize("erasure", ["events"], indirect=True)
async def test_rescheduling_updates_attendance_in_several_passes(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    data: Any = erasure.data
    moved = make_event("moved")
    rescheduling = wired["rescheduling"]
    await data.events.insert(moved, 0)
    for other_id in MANY:
        await data.relations.put(Relation(RelationKind.ATTENDANCE, other_id, moved.id, NOW), 1)
    assert not await erasure.transaction(lambda: rescheduling.run_pass(moved.id))
    await Sweeper(database, {rescheduling.kind: rescheduling.recover}, grace=timedelta()).sweep()
    assert await database["user_relations"].count_documents({"until": moved.ends_at}) == len(MANY)
    assert await erasure.transaction(lambda: rescheduling.run_pass(moved.id))
