"""What is counted equals what is there: under storms, at the same moment, and after deletions."""

import asyncio
import random
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from datetime import UTC, date, datetime, timedelta
from functools import partial
from itertools import permutations
from typing import Any

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from fault_injection import run_overtaken
from services.contracts.errors import ConflictError, RefusedError
from services.contracts.messages import NOBODY, Message, OrderConfirmed, encode
from services.contracts.personal_data import Item
from services.interactions import messaging
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.follows import FollowUseCases
from services.interactions.application.insights import InsightUseCases
from services.interactions.application.likes import LikeUseCases
from services.interactions.application.privacy import PrivacyUseCases
from services.interactions.application.reviews import ReviewUseCases, Words
from services.interactions.application.user_data import UserData
from services.interactions.domain import Event, User
from services.interactions.storage.stores import INDEXES, stores
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.inbox import Inbox
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

ALL = Window(100, 0)
PEOPLE = [f"u{number}" for number in range(24)]
RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)


def ports(database: Mongo) -> dict[str, Any]:
    return stores(database, Outbox(database), "http://media.here")


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[dict[str, Any]]]:
    """The ports of two processes on one database that knows an event and some people."""
    other = database.reopened()
    found = [ports(database), ports(other)]
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    for name in (*PEOPLE, "club", "band"):
        await found[0]["users"].put(name, User(role="member", name=name), 1)
    event = Event(creator_id="club", collaborator_ids=("band",), status="COMPLETED", name="Notte")
    await found[0]["events"].put("e", event, 1)
    yield found
    await other.close()


async def tried(work: Awaitable[object]) -> None:
    """Do something that the present state may refuse, or a busy database."""
    try:
        await work
    except (RefusedError, *mongo.FAILURES):
        return


async def test_a_storm_of_likes_on_one_event_is_counted_exactly(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    likes = [LikeUseCases(**one) for one in replicas]

    async def toggle(user_id: str) -> None:
        for _ in range(10):
            service = random.choice(likes)  # noqa: S311 - no secret
            await tried(service.like(as_caller(user_id), "e"))
            if random.random() < 0.7:  # noqa: S311
                await tried(service.unlike(as_caller(user_id), "e", user_id))

    await asyncio.gather(*map(toggle, PEOPLE))
    rows = await database["likes"].count_documents({"target": "e"})
    event = await replicas[0]["events"].get("e")
    assert event.likes == rows
    versions = [row["version"] async for row in database["outbox"].find()]
    assert len(versions) == len(set(versions)) > rows


async def test_a_like_sent_many_times_at_once_is_one(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    likes = [LikeUseCases(**one) for one in replicas]
    asked = [one.like(as_caller(PEOPLE[0]), "e") for one in likes * 5]
    found = await asyncio.gather(*asked, return_exceptions=True)
    assert [one for one in found if one is None] == [None]
    assert {type(one) for one in found if one is not None} == {ConflictError}
    event = await replicas[0]["events"].get("e")
    assert event.likes == await database["likes"].count_documents({}) == 1
    assert await database["outbox"].count_documents({}) == 1


class Incoming:
    """A message as the broker hands it over."""

    headers: Mapping[str, Any] = {}
    message_id = None

    def __init__(self, message: Message, number: int) -> None:
        ids = {"id": f"m{number}", "key": f"o{number}", "version": 1}
        self.body = encode(message, occurred_at=instant_text(utc_now()), **ids)  # type: ignore[arg-type]

    async def ack(self) -> None:
        """Nothing to do."""


async def test_who_follows_reviews_and_buys_at_once_shares_few_transactions(
    replicas: list[dict[str, Any]], database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each with its own, all would write the same documents, and run again until time is up."""
    commit = database.transaction
    commits = 0

    async def counted_(work: Callable[[], Awaitable[object]]) -> object:
        nonlocal commits
        commits += 1
        return await commit(work)

    for user_id in PEOPLE:
        await AttendanceUseCases(**replicas[0]).confirmed("e", user_id, instant_text(utc_now()))
    monkeypatch.setattr(database, "transaction", counted_)
    one = ports(database)
    follows = FollowUseCases(**one)
    reviewing = ReviewUseCases(**one)
    attendance = AttendanceUseCases(**one)
    insights = InsightUseCases(**one)
    event = Event(creator_id="club", status="PUBLISHED", name="Nuova")
    await one["events"].put("next", event, 1)
    (consumer, *_) = messaging.subscriptions.consumers(
        messaging.UseCases(one["events"], one["users"], attendance, insights, None, None),  # type: ignore[arg-type]
        None,  # type: ignore[arg-type]
        inbox=Inbox(database),
        transaction=database.transaction,
        group_commit=one["group_commit"],
    )
    orders = [
        OrderConfirmed(order_id=f"o{n}", user_id=user_id, event_id="next")
        for n, user_id in enumerate(PEOPLE)
    ]
    words = Words(4, "Notte", None)
    await asyncio.gather(
        *(follows.follow(as_caller(user_id), user_id, "club") for user_id in PEOPLE),
        *(reviewing.create(as_caller(user_id), "e", user_id, words) for user_id in PEOPLE),
        *(consumer.handle(Incoming(order, n)) for n, order in enumerate(orders)),  # type: ignore[arg-type]
    )
    number = len(PEOPLE)
    assert commits < number / 2
    assert sum(await counted_days(one), Counter()) == {
        "participants": 2 * number,
        "followers": number,
        "4": number,
    }
    assert (await reviewing.statistics("band"))["4"] == number
    versions = [row["version"] async for row in database["outbox"].find({"key": "club"})]
    assert sorted(versions) == sorted(set(versions))


async def test_nobody_is_blocked_and_following_whichever_came_first(
    replicas: list[dict[str, Any]],
) -> None:
    one, other = (FollowUseCases(**ports_) for ports_ in replicas)
    for number, user_id in enumerate(PEOPLE):
        for follower, followed in ((user_id, "club"), ("club", user_id)):
            race = [
                tried(one.follow(as_caller(follower), follower, followed)),
                tried(other.block(as_caller("club"), "club", user_id)),
            ]
            await asyncio.gather(*(race if number % 2 else race[::-1]))
            assert await one.is_blocking(as_caller("club"), "club", user_id)
            assert not await one.is_following(follower, followed)
            await one.unblock(as_caller("club"), "club", user_id)
    assert (await one.followers("club", ALL)).total == 0


async def test_counts_are_never_below_what_is_there(replicas: list[dict[str, Any]]) -> None:
    """Somebody with followers leaves; the followers' own removals come late, and twice."""
    follows = FollowUseCases(**replicas[0])
    data = UserData(**replicas[1])
    for user_id in PEOPLE[:5]:
        await follows.follow(as_caller(user_id), user_id, "club")
        await follows.follow(as_caller("band"), "band", user_id)
    await asyncio.gather(
        replicas[1]["transaction"](lambda: data.erase("band")),
        *(
            tried(follows.unfollow(as_caller(user_id), user_id, "club"))
            for user_id in PEOPLE[:5] * 2
        ),
    )
    assert (await follows.followers("club", ALL)).total == 0
    for user_id in PEOPLE[:5]:
        assert (await follows.followers(user_id, ALL)).total == 0


async def test_ratings_follow_reviews_events_and_people(replicas: list[dict[str, Any]]) -> None:
    reviewing = ReviewUseCases(**replicas[0])
    data = UserData(**replicas[0])
    attendance = AttendanceUseCases(**replicas[0])
    now = instant_text(utc_now())
    for number, user_id in enumerate(PEOPLE[:5], 1):
        await attendance.confirmed("e", user_id, now)
        await reviewing.create(as_caller(user_id), "e", user_id, Words(number, "Notte", None))
    await reviewing.edit(as_caller("u0"), "e", "u0", Words(5, None, None))
    await reviewing.remove(as_caller("u1"), "e", "u1")
    for user_id in ("club", "band"):
        found = await reviewing.statistics(user_id)
        assert {one: count for one, count in found.items() if count} == {"3": 1, "4": 1, "5": 2}
    page = await reviewing.of_organization("club", "creator", 5, ALL)
    assert [one.user_id for one in page.items] == ["u4", "u0"]
    transaction = replicas[0]["transaction"]
    await transaction(lambda: data.erase("u4"))
    assert (await reviewing.statistics("club"))["5"] == 1
    await transaction(lambda: data.erase_event("e"))
    assert sum((await reviewing.statistics("club")).values()) == 0
    assert (await reviewing.of_user("u0", "", None, ALL)).items == []


async def counted_days(ports_: dict[str, Any]) -> list[Counter[str]]:
    """Return what each of the club's days counts, without zeros."""
    days = (await ports_["insights"].days("club", date.min, date.max)).values()
    relations_ = ("likes", "participants", "followers")
    return [
        Counter({name: n for name in relations_ if (n := getattr(day, name))})
        + Counter(day.ratings)
        for day in days
    ]


def deeds(ports_: dict[str, Any], user_id: str) -> list[Callable[[], Awaitable[object]]]:
    """Return what somebody may do about the club and its event, or undo."""
    caller, words = as_caller(user_id), Words(random.randint(1, 5), "Notte", None)  # noqa: S311
    likes = LikeUseCases(**ports_)
    follows = FollowUseCases(**ports_)
    reviewing = ReviewUseCases(**ports_)
    return [
        lambda: likes.like(caller, "e"),
        lambda: likes.unlike(caller, "e", user_id),
        lambda: follows.follow(caller, user_id, "club"),
        lambda: follows.unfollow(caller, user_id, "club"),
        lambda: reviewing.create(caller, "e", user_id, words),
        lambda: reviewing.edit(caller, "e", user_id, words),
        lambda: reviewing.remove(caller, "e", user_id),
    ]


async def test_days_equal_the_counters_after_any_sequence(replicas: list[dict[str, Any]]) -> None:
    """Two processes do and undo things on days of their choice; then a guest and the event go."""
    start = datetime(2026, 5, 1, tzinfo=UTC)

    def some_day() -> datetime:
        return start + timedelta(hours=random.randrange(72))  # noqa: S311 - no secret

    stores = [{**one, "clock": some_day} for one in replicas]

    async def live(user_id: str) -> None:
        attendance = AttendanceUseCases(**stores[0])
        await attendance.confirmed("e", user_id, instant_text(some_day()))
        for _ in range(12):
            await tried(random.choice(deeds(random.choice(stores), user_id))())  # noqa: S311

    await asyncio.gather(*map(live, PEOPLE))
    data = UserData(**stores[0])
    transaction = stores[0]["transaction"]
    await transaction(lambda: data.erase("u0"))
    event = await replicas[0]["events"].get("e")
    club = await replicas[0]["users"].get("club")
    present = {"likes": event.likes, "participants": 23, "followers": club.followers}
    assert sum(await counted_days(replicas[0]), Counter()) == +Counter({**present, **event.ratings})
    # Whatever is taken off now is what the rows tell of each day.
    await transaction(lambda: data.erase_event("e"))
    await FollowUseCases(**stores[0]).leave_all(as_caller("club"), "club")
    assert not any(await counted_days(replicas[0]))


async def test_tickets_count_for_a_creator_who_is_told_of_later(
    replicas: list[dict[str, Any]],
) -> None:
    one = replicas[0]
    attendance = AttendanceUseCases(**one)
    insights = InsightUseCases(**one)
    for user_id in PEOPLE[:3]:
        await attendance.confirmed("new", user_id, "2026-05-01T23:59:59.999Z")
    event = Event(creator_id="club", status="PUBLISHED", name="Nuova")
    for version in (1, 2):
        await one["transaction"](lambda v=version: insights.event_changed("new", event, v))
    await attendance.confirmed("new", "u3", "2026-05-02T00:00:00Z")
    assert await counted_days(one) == [{"participants": 3}, {"participants": 1}]
    await one["events"].put("draft", Event(creator_id="club", status="DRAFT", name="Bozza"), 1)
    found, total = await one["insights"].events("club", ALL)
    assert ([event_id for event_id, _ in found], total) == (["new", "e"], 2)
    await one["transaction"](lambda: UserData(**one).erase("club"))
    await LikeUseCases(**one).like(as_caller("u1"), "new")
    assert await counted_days(one) == []


@pytest.mark.parametrize("arrivals", list(permutations(range(3))))
async def test_a_refund_that_a_later_order_has_overtaken_leaves_the_guest(
    replicas: list[dict[str, Any]], arrivals: tuple[int, ...]
) -> None:
    await replicas[0]["events"].put("e", Event(status="PUBLISHED"), 9)
    attendance = AttendanceUseCases(**replicas[0])
    stored = replicas[0]["attendance"]
    for second in arrivals:
        told = attendance.refunded if second == 1 else attendance.confirmed
        await told("e", "u1", f"2026-05-01T20:00:0{second}Z")
    assert await stored.exists("e", "u1")
    await attendance.refunded("e", "u1", "2026-05-01T20:00:03Z")
    assert not await stored.exists("e", "u1")


@pytest.mark.parametrize("arrivals", list(permutations(range(3))))
async def test_an_order_that_the_last_refund_has_overtaken_makes_no_guest(
    replicas: list[dict[str, Any]], arrivals: tuple[int, ...]
) -> None:
    await replicas[0]["events"].put("e", Event(status="PUBLISHED"), 9)
    attendance = AttendanceUseCases(**replicas[0])
    for second in arrivals:
        told = attendance.refunded if second == 2 else attendance.confirmed
        await told("e", "u1", f"2026-05-01T20:00:0{second}Z")
    assert not await replicas[0]["attendance"].exists("e", "u1")
    assert (await replicas[0]["events"].get("e")).participants == 0


async def test_an_order_and_its_refund_at_once_on_two_replicas_make_no_guest(
    replicas: list[dict[str, Any]],
) -> None:
    await replicas[0]["events"].put("e", Event(status="PUBLISHED"), 9)
    one, other = (AttendanceUseCases(**stores) for stores in replicas)
    for name in PEOPLE[:8]:
        await asyncio.gather(
            one.transaction(partial(one.confirmed, "e", name, "2026-05-01T20:00:00Z")),
            other.transaction(partial(other.refunded, "e", name, "2026-05-01T20:00:01Z")),
        )
    assert await one.attendance.users("e", ALL) == []


async def test_nothing_of_an_erased_buyers_orders_is_kept(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    attendance = AttendanceUseCases(**replicas[0])
    await attendance.confirmed("e", "u1", "2026-05-01T20:00:00Z")
    await database.transaction(lambda: UserData(**replicas[0]).erase("u1"))
    await attendance.refunded("e", "u1", "2026-05-01T20:00:01Z")
    assert await database["orders"].count_documents({}) == 0


async def test_statistics_read_at_most_three_documents_however_many_reviews(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    reviewing = ReviewUseCases(**replicas[0])
    for user_id in PEOPLE[:5]:
        await AttendanceUseCases(**replicas[0]).confirmed("e", user_id, instant_text(utc_now()))
        await reviewing.create(as_caller(user_id), "e", user_id, Words(5, "Notte", None))
    RECORDER.commands.clear()
    RECORDER.on = True
    ratings = await reviewing.statistics("club")
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert ratings["5"] == 5
    assert 0 < sum(plan.keys for plan in plans) <= 3
    assert not any("COLLSCAN" in plan.stages for plan in plans)


async def test_nothing_scans_a_collection(replicas: list[dict[str, Any]], database: Mongo) -> None:
    one = replicas[0]
    likes = LikeUseCases(**one)
    follows = FollowUseCases(**one)
    attendance = AttendanceUseCases(**one)
    reviewing = ReviewUseCases(**one)
    privacy = PrivacyUseCases(**one)
    data = UserData(**one)
    anna = as_caller("u1")
    club = as_caller("club")
    await attendance.confirmed("e", "u1", instant_text(utc_now()))
    RECORDER.commands.clear()
    RECORDER.on = True
    await likes.like(anna, "e")
    await follows.follow(anna, "u1", "club")
    await reviewing.create(anna, "e", "u1", Words(5, "Notte", None))
    await reviewing.answer(club, "e", "u1", "Grazie")
    for lists in (likes.of_event("e", ALL), attendance.of_event(anna, "e", ALL)):
        assert (await lists).total == 1
    for role in ("all", "creator", "collaborator"):
        await reviewing.of_organization("club", role, None, ALL)
        await reviewing.of_organization("club", role, 5, ALL)
    await reviewing.of_event("e", None, ALL)
    await reviewing.of_user("u1", "notte", None, ALL)
    await follows.everybody("club")
    days = [date(2026, 5, 1), date(2028, 5, 1)]
    await InsightUseCases(**one).of_organization(club, "club", days, ALL)
    await likes.of_user(anna, "u1", ALL)
    await attendance.of_user(anna, "u1", ALL)
    await privacy.change(anna, "u1", likes=True, attendance=True)
    await follows.block(club, "club", "u1")
    await follows.blocked(club, "club", ALL)
    exported = [line.value async for line in data.export("club") if isinstance(line, Item)]
    assert [one.get("text") for one in exported].count("Grazie") == 1
    await database.transaction(lambda: data.erase("club"))
    await database.transaction(lambda: data.erase_event("e"))
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 50
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_people_are_shown_with_their_picture_at_the_host_that_pictures_have_now(
    replicas: list[dict[str, Any]],
) -> None:
    users = replicas[0]["users"]
    for name, path in (("own", "/users/own/avatar.jpg"), ("none", "/users/default.png")):
        await users.put(name, User(role="member", avatar=f"http://media.before:81{path}"), 1)
    found = await users.get_many(["own", "none", PEOPLE[0]])
    assert [found[name].avatar for name in ("own", "none", PEOPLE[0])] == [
        "http://media.here/users/own/avatar.jpg",
        "http://media.here/users/default.png",
        "",
    ]


async def test_a_review_that_the_deletion_of_its_night_overtakes_is_refused(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    async def after_the_deletion(work: Callable[[], Awaitable[None]]) -> None:
        await database.transaction(partial(UserData(**replicas[0]).erase_event, "e"))
        await database.transaction(work)

    await replicas[0]["attendance"].add("e", "u0", utc_now())
    overtaken = ReviewUseCases(**replicas[0] | {"group_commit": after_the_deletion})
    with pytest.raises(RefusedError, match="no such event"):
        await overtaken.create(as_caller("u0"), "e", "u0", Words(5, "Bella", None))
    assert await database["reviews"].count_documents({}) == 0


async def test_a_late_message_of_an_event_names_nobody_who_left(
    replicas: list[dict[str, Any]],
) -> None:
    for user_id in ("club", "band"):
        await UserData(**replicas[0]).erase(user_id)
    late = Event(creator_id="club", collaborator_ids=("band", "u0"))
    await InsightUseCases(**replicas[0]).event_changed("e", late, 2)
    assert list((await replicas[0]["events"].get("e")).organizations) == [NOBODY, "u0"]


async def test_who_hides_their_nights_while_an_order_is_noted_is_not_listed(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    privacy = PrivacyUseCases(**replicas[1])
    hiding = privacy.change(as_caller("u0"), "u0", likes=False, attendance=True)
    note = partial(AttendanceUseCases(**replicas[0]).confirmed, "e", "u0", instant_text(utc_now()))
    await run_overtaken(database, note, by=hiding)
    assert await replicas[0]["attendance"].hidden("e") == 1
