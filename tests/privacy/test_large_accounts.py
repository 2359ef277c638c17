"""An account with more than one transaction can erase goes in passes, and is reported once."""

from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from datetime import date, timedelta
from functools import partialmethod
from typing import Any

import pytest
from msgspec.structs import replace

from events.test_feed_storage import NOW, night
from services import catalogue
from services.chat.domain import Message
from services.contracts.messages import UserErased, decode
from services.events.application.ports import Tie, TieKind
from services.events.domain.event import Status, first_popularity
from services.interactions import domain as interactions
from services.interactions.application.ports import Scope
from services.kit.database_context import DatabaseContext
from services.kit.erasure import ERASURE, EVENT_ERASURE, Erased, Erasure
from services.kit.multi_pass import MultiPass
from services.kit.runtime import write_budget
from services.kit.runtime.settings import load
from services.kit.storage.intents import Sweeper
from services.kit.storage.mongo import Mongo
from services.notifications.domain import Interest, notification
from services.ticketing.domain.events import Event
from ticketing.test_orders import order_of

pytestmark = pytest.mark.system

GONE = "who-leaves"
ROWS_PER_PASS = 40
MANY = [f"m{n}" for n in range(50)]
SOME = [f"s{n}" for n in range(5)]

# Stores things of the user by a context's ports; returns the counts that the report has to have.
Fill = Callable[[Any], Awaitable[Mapping[str, int]]]


async def review(data: Any, event_id: str, user_id: str, *makers: str) -> None:
    ids: dict[str, Any] = {"creator_id": makers[0], "collaborator_ids": makers[1:]}
    await data.events.put(event_id, interactions.Event(**ids), 1)
    ids |= {"id": f"{event_id}:{user_id}", "event_id": event_id, "user_id": user_id}
    words: dict[str, Any] = {"rating": 5, "title": "t", "comment": None}
    await data.reviews.insert(interactions.Review(**ids, **words, created_at=NOW, updated_at=NOW))


async def of_interactions(data: Any) -> Mapping[str, int]:
    for one in MANY:
        await review(data, one, "anna", GONE)
        await data.likes.add(one, GONE, NOW)
        await data.follows.add(GONE, one, NOW, early=True)
    for one in SOME:
        await review(data, one, GONE, "club")
        await review(data, f"helped {one}", "anna", "club", GONE)
    return {"likes": 50, "follows": 50, "reviews": 5, "kept reviews": 55}


async def of_events(data: Any) -> Mapping[str, int]:
    for one in SOME:
        for status in (Status.DRAFT, Status.PUBLISHED):
            await data.feed.events.insert(
                night(f"{one} {status}", creator_id=GONE, status=status), 0
            )
    for one in MANY:
        await data.feed.events.insert(night(one, collaborator_ids=(GONE,)), first_popularity(NOW))
        await data.feed.tastes.put(Tie(TieKind.LIKE, GONE, one, since=NOW), 1)
    return {"drafts": 5, "collaborations": 50, "feed preferences": 50, "kept events": 5}


async def of_chat(data: Any) -> Mapping[str, int]:
    for one in (*MANY, *SOME):
        opened = await data.conversations.open((GONE, one), NOW)
        said: dict[str, Any] = {"conversation_id": opened.id, "content": "c", "created_at": NOW}
        own = Message(id=one, number=1, sender_id=GONE, has_picture=one in SOME, **said)
        await data.messages.insert(own)
        if one in MANY:
            await data.messages.insert(Message(id=f"to {one}", number=2, sender_id=one, **said))
    return {"messages": 55, "conversations": 5, "kept conversations": 50, "chat.message.deleted": 5}


async def of_notifications(data: Any) -> Mapping[str, int]:
    for one in MANY:
        await data.interests.put(one, Interest(user_id=one, subject_id=GONE, active=True), 1)
    await data.notifications.append([notification("like", one, {}, [GONE], NOW) for one in MANY])
    return {"interests": 50, "notifications": 50}


async def of_ticketing(data: Any) -> Mapping[str, int]:
    for one in (*MANY, *SOME):
        event = Event(creator_id=GONE, status="CANCELLED" if one in SOME else "COMPLETED")
        await data.events.put(one, event, 1)
        await data.orders.insert(replace(order_of(100), id=one, user_id=GONE))
    return {"kept orders": 55}


FILLS: dict[str, Fill] = {
    one.__name__.removeprefix("of_"): one
    for one in (of_interactions, of_events, of_chat, of_notifications, of_ticketing)
}


@pytest.fixture
def wired(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """What a context is given to work in passes with, by the kind of its intents."""
    made = dict[str, Any]()

    def noted(context: DatabaseContext, make: Callable[..., object], *given: object) -> object:
        one = make(context, *given)
        return made.setdefault(getattr(one, "kind", ERASURE), one)

    for make in (DatabaseContext.erasure, DatabaseContext.multi_pass):
        monkeypatch.setattr(DatabaseContext, make.__name__, partialmethod(noted, make))
    return made


@pytest.fixture(params=FILLS)
async def erasure(
    request: pytest.FixtureRequest,
    wired: dict[str, Any],
    mongo_url: str,
    monkeypatch: pytest.MonkeyPatch,
) -> AsyncIterator[Erasure]:
    """That of a context as it is wired, on a real database."""
    monkeypatch.setattr(write_budget, "ROWS_PER_PASS", ROWS_PER_PASS)
    app = catalogue.app_module(request.param)
    service = app.build(
        load(app.Settings, catalogue.EXAMPLE_ENVIRONMENT | {"MONGO_URL": mongo_url})
    )
    yield wired[ERASURE]
    for close in service.close:
        await close()


async def test_it_is_erased_whole_though_every_third_pass_fails(
    erasure: Erasure, database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    expected = await FILLS[erasure.service](erasure.data)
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
    await erasure.transaction(lambda: erasure.user_deleted(GONE))
    reports = {"routingKey": UserErased.routing_key}
    assert await database["outbox"].count_documents(reports) == 0
    sweeper = Sweeper(database, {ERASURE: erasure.recover}, grace=timedelta())
    while await erasure.intents.exists(ERASURE, GONE):
        await sweeper.sweep()
        assert passes < 60
    (report,) = [decode(row["body"]).payload async for row in database["outbox"].find(reports)]
    assert isinstance(report, UserErased)
    told = Counter([row["routingKey"] async for row in database["outbox"].find()])
    found = {**told, **report.removed, **{f"kept {one.kind}": one.count for one in report.kept}}
    assert {name: found[name] for name in expected} == expected
    for name in set(await database.database.list_collection_names()) - {"outbox"}:
        assert GONE not in repr(await database[name].find().to_list()), name


@pytest.mark.parametrize("erasure", ["interactions", "events", "notifications"], indirect=True)
async def test_the_likes_of_a_deleted_event_go_in_passes(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    of_events: MultiPass = wired[EVENT_ERASURE]
    data: Any = erasure.data
    like: dict[str, Callable[[str], Awaitable[object]]] = {
        "interactions": lambda one: data.likes.add(GONE, one, NOW, early=True),
        "events": lambda one: data.feed.tastes.put(Tie(TieKind.LIKE, one, GONE, since=NOW), 1),
        "notifications": lambda one: data.interests.put(
            one, Interest(user_id=one, subject_id=GONE, active=True), 1
        ),
    }
    for number in range(2 * ROWS_PER_PASS + 1):
        await like[erasure.service](f"m{number}")
    assert not await erasure.transaction(lambda: of_events.run_pass(GONE))
    await Sweeper(database, {of_events.kind: of_events.recover}, grace=timedelta()).sweep()
    for name in await database.database.list_collection_names():
        assert GONE not in repr(await database[name].find().to_list()), name


@pytest.mark.parametrize("erasure", ["interactions"], indirect=True)
async def test_reviews_of_a_deleted_event_are_taken_off_once_though_an_author_leaves_between_passes(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    data: Any = erasure.data
    for maker in ("club", "band"):
        await data.users.put(maker, interactions.User(role="organization"), 1)
    for one in MANY:
        await review(data, GONE, one, "club", "band")
    await review(data, "stays", "anna", "club", "band")
    assert not await erasure.transaction(lambda: wired[EVENT_ERASURE].run_pass(GONE))
    author, *_ = await database["reviews"].distinct("userId", {"eventId": GONE})
    await erasure.transaction(lambda: erasure.user_deleted(author))
    await wired[EVENT_ERASURE].recover(GONE, {})
    assert await database["reviews"].distinct("eventId") == ["stays"]
    for maker in ("club", "band"):
        assert (await data.reviews.ratings(Scope("organizations", maker)))["5"] == 1
    (day,) = (await data.insights.days("club", date.min, date.max)).values()
    assert day.ratings == {"5": 1}


@pytest.mark.parametrize("erasure", ["events"], indirect=True)
async def test_the_guests_of_a_rescheduled_event_follow_it_in_passes(
    erasure: Erasure, wired: dict[str, Any], database: Mongo
) -> None:
    data: Any = erasure.data
    moved = night("moved")
    rescheduling = wired["rescheduling"]
    await data.feed.events.insert(moved, 0)
    for one in MANY:
        await data.feed.tastes.put(Tie(TieKind.ATTENDANCE, one, moved.id, NOW), 1)
    assert not await erasure.transaction(lambda: rescheduling.run_pass(moved.id))
    await Sweeper(database, {rescheduling.kind: rescheduling.recover}, grace=timedelta()).sweep()
    assert await database["ties"].count_documents({"until": moved.ends_at}) == len(MANY)
    assert await erasure.transaction(lambda: rescheduling.run_pass(moved.id))
