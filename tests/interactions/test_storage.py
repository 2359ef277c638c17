"""Consistency of the stored counters under concurrency, reordering and deletion."""

import asyncio
import random
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import replace
from datetime import UTC, date, datetime, timedelta
from functools import partial
from itertools import permutations
from typing import Any

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from examined import examined
from fakes import Restrictions, SingleMemberGroups
from fault_injection import run_with_concurrent_write
from services.contracts.errors import ConflictError, RefusedError
from services.contracts.messages import DELETED_USER_ID, decode
from services.contracts.personal_data import Item
from services.interactions.app import build_use_cases
from services.interactions.application.attendance import AttendanceUseCases
from services.interactions.application.reviews import ReviewContent
from services.interactions.domain import Event, NewEntry, User, check_visible
from services.interactions.storage.stores import INDEXES, Stores, mongo_stores
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.outbox import Outbox
from services.kit.runtime.clock import Clock, instant_text, parse_instant, utc_now
from services.kit.storage import mongo
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

ALL = Window(100, 0)
USER_IDS = [f"u{number}" for number in range(24)]
RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)


def build_stores(database: Mongo) -> Stores:
    return mongo_stores(database, Outbox(database), Restrictions(), "http://media.here")


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[Stores]]:
    """The repositories of two replicas that share a database with an event and some users."""
    other = database.reopened()
    stores = [build_stores(database), build_stores(other)]
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    for name in (*USER_IDS, "club", "band"):
        await stores[0].users.put(name, User(role="member", name=name), 1)
    event = Event(creator_id="club", collaborator_ids=("band",), status="COMPLETED", name="Notte")
    await stores[0].events.put("e", event, 1)
    yield stores
    await other.close()


async def attempt(work: Awaitable[object]) -> None:
    """Run an action, ignoring business rule errors and transient database failures."""
    try:
        await work
    except (RefusedError, *mongo.FAILURES):
        return


async def test_concurrent_likes_and_unlikes_are_counted_exactly(
    replicas: list[Stores], database: Mongo
) -> None:
    likes = [build_use_cases(stores).likes for stores in replicas]

    async def toggle(user_id: str) -> None:
        for _ in range(10):
            service = random.choice(likes)  # noqa: S311 - not used for security
            await attempt(service.like(as_caller(user_id), "e"))
            if random.random() < 0.7:  # noqa: S311
                await attempt(service.unlike(as_caller(user_id), "e", user_id))

    await asyncio.gather(*map(toggle, USER_IDS))
    rows = await database["likes"].count_documents({"target": "e"})
    event = check_visible(await replicas[0].events.get("e"))
    assert event.likes == rows
    versions = [row["version"] async for row in database["outbox"].find()]
    assert len(versions) == len(set(versions)) > rows


async def test_concurrent_duplicate_likes_store_one_like(
    replicas: list[Stores], database: Mongo
) -> None:
    likes = [build_use_cases(stores).likes for stores in replicas]
    attempts = [service.like(as_caller(USER_IDS[0]), "e") for service in likes * 5]
    results = await asyncio.gather(*attempts, return_exceptions=True)
    assert [item for item in results if item is None] == [None]
    assert {type(item) for item in results if item is not None} == {ConflictError}
    event = check_visible(await replicas[0].events.get("e"))
    assert event.likes == await database["likes"].count_documents({}) == 1
    assert await database["outbox"].count_documents({}) == 1


async def record_order(
    attendance: AttendanceUseCases, event_id: str, user_id: str, at: str
) -> None:
    await attendance.record_orders(event_id, {user_id: parse_instant(at)})


async def test_repeated_batch_of_orders_adds_and_announces_each_new_buyer_once(
    replicas: list[Stores], database: Mongo
) -> None:
    stores = replicas[0]
    attendance = build_use_cases(stores).attendance
    public, hidden, returning, refunded, deleted = user_ids = USER_IDS[:5]
    now = utc_now()
    await stores.events.put("e", Event(status="PUBLISHED"), 9)
    await attendance.record_orders("e", {returning: now})
    await attendance.record_refund("e", refunded, instant_text(now + timedelta(seconds=1)))
    await stores.users.delete(deleted)
    for user_id in user_ids:
        await stores.privacy.set_visibility(
            user_id, likes=False, attendance=user_id == hidden, shows_future=True
        )
    for _ in range(2):
        await attendance.record_orders("e", dict.fromkeys(user_ids, now))
    assert set(await stores.attendance.users("e", ALL)) == {public, returning}
    assert check_visible(await stores.events.get("e")).participants == 3
    assert await counted_days(stores) == [{"participants": 3}]
    announced = [decode(row["body"]).payload.user_id async for row in database["outbox"].find()]
    assert announced == [public]


async def test_concurrent_follows_reviews_and_orders_share_transactions(
    replicas: list[Stores], database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Separate transactions would conflict on the same documents and retry until they time out."""
    commit = database.transaction
    commits = 0

    async def counting_commit(work: Callable[[], Awaitable[object]]) -> object:
        nonlocal commits
        commits += 1
        return await commit(work)

    for user_id in USER_IDS:
        await record_order(
            build_use_cases(replicas[0]).attendance, "e", user_id, instant_text(utc_now())
        )
    monkeypatch.setattr(database, "transaction", counting_commit)
    stores = build_stores(database)
    follows = build_use_cases(stores).follows
    reviews = build_use_cases(stores).reviews
    attendance = build_use_cases(stores).attendance
    event = Event(creator_id="club", status="PUBLISHED", name="Nuova")
    await stores.events.put("next", event, 1)
    content = ReviewContent(4, "Notte", None)
    await asyncio.gather(
        *(follows.follow(as_caller(user_id), user_id, "club") for user_id in USER_IDS),
        *(reviews.create(as_caller(user_id), "e", user_id, content) for user_id in USER_IDS),
        *(attendance.record_orders("next", {user_id: utc_now()}) for user_id in USER_IDS),
    )
    number = len(USER_IDS)
    assert commits < number / 2
    assert sum(await counted_days(stores), Counter()) == {
        "participants": 2 * number,
        "followers": number,
        "4": number,
    }
    assert (await reviews.statistics("band"))["4"] == number
    versions = [row["version"] async for row in database["outbox"].find({"key": "club"})]
    assert sorted(versions) == sorted(set(versions))


async def test_concurrent_follow_and_block_leave_only_the_block(
    replicas: list[Stores],
) -> None:
    first, other = (build_use_cases(stores).follows for stores in replicas)
    for number, user_id in enumerate(USER_IDS):
        for follower, followed in ((user_id, "club"), ("club", user_id)):
            race = [
                attempt(first.follow(as_caller(follower), follower, followed)),
                attempt(other.block(as_caller("club"), "club", user_id)),
            ]
            await asyncio.gather(*(race if number % 2 else race[::-1]))
            assert await first.is_blocking(as_caller("club"), "club", user_id)
            assert not await first.is_following(follower, followed)
            await first.unblock(as_caller("club"), "club", user_id)
    assert (await first.followers("club", ALL)).total == 0


async def test_follower_counts_stay_correct_with_erasure_and_duplicate_unfollows(
    replicas: list[Stores],
) -> None:
    follows = build_use_cases(replicas[0]).follows
    data = build_use_cases(replicas[1]).user_data
    for user_id in USER_IDS[:5]:
        await follows.follow(as_caller(user_id), user_id, "club")
        await follows.follow(as_caller("band"), "band", user_id)
    await asyncio.gather(
        replicas[1].transactions.single(lambda: data.erase("band")),
        *(
            attempt(follows.unfollow(as_caller(user_id), user_id, "club"))
            for user_id in USER_IDS[:5] * 2
        ),
    )
    assert (await follows.followers("club", ALL)).total == 0
    for user_id in USER_IDS[:5]:
        assert (await follows.followers(user_id, ALL)).total == 0


async def test_rating_counts_track_review_edits_and_deletions(replicas: list[Stores]) -> None:
    reviews = build_use_cases(replicas[0]).reviews
    data = build_use_cases(replicas[0]).user_data
    attendance = build_use_cases(replicas[0]).attendance
    now = instant_text(utc_now())
    for number, user_id in enumerate(USER_IDS[:5], 1):
        await record_order(attendance, "e", user_id, now)
        await reviews.create(as_caller(user_id), "e", user_id, ReviewContent(number, "Notte", None))
    await reviews.edit(as_caller("u0"), "e", "u0", ReviewContent(5, None, None))
    await reviews.remove(as_caller("u1"), "e", "u1")
    for user_id in ("club", "band"):
        results = await reviews.statistics(user_id)
        assert {item: count for item, count in results.items() if count} == {"3": 1, "4": 1, "5": 2}
    page = await reviews.list_for_organization("club", "creator", 5, ALL)
    assert [item.user_id for item in page.items] == ["u4", "u0"]
    transaction = replicas[0].transactions.single
    await transaction(lambda: data.erase("u4"))
    assert (await reviews.statistics("club"))["5"] == 1
    await transaction(lambda: data.erase_event("e"))
    assert sum((await reviews.statistics("club")).values()) == 0
    assert (await reviews.list_for_user("u0", "", None, ALL)).items == []


async def counted_days(stores: Stores) -> list[Counter[str]]:
    """Return the club's non-zero counters for each day."""
    days = (await stores.insights.days("club", date.min, date.max)).values()
    relations_ = ("likes", "participants", "followers")
    return [
        Counter({name: n for name in relations_ if (n := getattr(day, name))})
        + Counter(day.ratings)
        for day in days
    ]


def actions(stores: Stores, user_id: str, clock: Clock) -> list[Callable[[], Awaitable[object]]]:
    """Return the actions that a user can perform or undo on the club and its event."""
    caller = as_caller(user_id)
    content = ReviewContent(random.randint(1, 5), "Notte", None)  # noqa: S311
    use_cases = build_use_cases(stores, clock)
    likes = use_cases.likes
    follows = use_cases.follows
    reviews = use_cases.reviews
    return [
        lambda: likes.like(caller, "e"),
        lambda: likes.unlike(caller, "e", user_id),
        lambda: follows.follow(caller, user_id, "club"),
        lambda: follows.unfollow(caller, user_id, "club"),
        lambda: reviews.create(caller, "e", user_id, content),
        lambda: reviews.edit(caller, "e", user_id, content),
        lambda: reviews.remove(caller, "e", user_id),
    ]


async def test_daily_counts_add_up_to_totals_after_random_actions(replicas: list[Stores]) -> None:
    """Two replicas act on random days. Then a user and the event are deleted."""
    start = datetime(2026, 5, 1, tzinfo=UTC)

    def some_day() -> datetime:
        return start + timedelta(hours=random.randrange(72))  # noqa: S311 - not used for security

    async def act(user_id: str) -> None:
        attendance = build_use_cases(replicas[0]).attendance
        await record_order(attendance, "e", user_id, instant_text(some_day()))
        for _ in range(12):
            await attempt(random.choice(actions(random.choice(replicas), user_id, some_day))())  # noqa: S311

    await asyncio.gather(*map(act, USER_IDS))
    data = build_use_cases(replicas[0]).user_data
    transaction = replicas[0].transactions.single
    await transaction(lambda: data.erase("u0"))
    event = check_visible(await replicas[0].events.get("e"))
    club = await replicas[0].users.get("club")
    assert club is not None
    present = {"likes": event.likes, "participants": 23, "followers": club.followers}
    assert sum(await counted_days(replicas[0]), Counter()) == +Counter({**present, **event.ratings})
    # Deleting the event and the follows must bring every daily count back to zero.
    await transaction(lambda: data.erase_event("e"))
    await build_use_cases(replicas[0]).follows.remove_all_follows(as_caller("club"), "club")
    assert not any(await counted_days(replicas[0]))


async def test_orders_arriving_before_event_are_credited_to_its_creator(
    replicas: list[Stores],
) -> None:
    stores = replicas[0]
    attendance = build_use_cases(stores).attendance
    insights = build_use_cases(stores).insights
    for user_id in USER_IDS[:3]:
        await record_order(attendance, "new", user_id, "2026-05-01T23:59:59.999Z")
    event = Event(creator_id="club", status="PUBLISHED", name="Nuova")
    for version in (1, 2):
        await stores.transactions.single(partial(insights.event_changed, "new", event, version))
    await record_order(attendance, "new", "u3", "2026-05-02T00:00:00Z")
    assert await counted_days(stores) == [{"participants": 3}, {"participants": 1}]
    await stores.events.put("draft", Event(creator_id="club", status="DRAFT", name="Bozza"), 1)
    results, total = await stores.insights.events("club", ALL)
    assert ([event_id for event_id, _ in results], total) == (["new", "e"], 2)
    await stores.transactions.single(lambda: build_use_cases(stores).user_data.erase("club"))
    await build_use_cases(stores).likes.like(as_caller("u1"), "new")
    assert await counted_days(stores) == []


@pytest.mark.parametrize("arrivals", list(permutations(range(3))))
async def test_order_after_refund_keeps_attendance_in_any_arrival_order(
    replicas: list[Stores], arrivals: tuple[int, ...]
) -> None:
    await replicas[0].events.put("e", Event(status="PUBLISHED"), 9)
    attendance = build_use_cases(replicas[0]).attendance
    stored = replicas[0].attendance
    for second in arrivals:
        handle = attendance.record_refund if second == 1 else partial(record_order, attendance)
        await handle("e", "u1", f"2026-05-01T20:00:0{second}Z")
    assert await stored.exists("e", "u1")
    await attendance.record_refund("e", "u1", "2026-05-01T20:00:03Z")
    assert not await stored.exists("e", "u1")


@pytest.mark.parametrize("arrivals", list(permutations(range(3))))
async def test_final_refund_removes_attendance_in_any_arrival_order(
    replicas: list[Stores], arrivals: tuple[int, ...]
) -> None:
    await replicas[0].events.put("e", Event(status="PUBLISHED"), 9)
    attendance = build_use_cases(replicas[0]).attendance
    for second in arrivals:
        handle = attendance.record_refund if second == 2 else partial(record_order, attendance)
        await handle("e", "u1", f"2026-05-01T20:00:0{second}Z")
    assert not await replicas[0].attendance.exists("e", "u1")
    assert check_visible(await replicas[0].events.get("e")).participants == 0


async def test_concurrent_order_and_refund_leave_no_attendance(
    replicas: list[Stores],
) -> None:
    await replicas[0].events.put("e", Event(status="PUBLISHED"), 9)
    first, other = (build_use_cases(stores).attendance for stores in replicas)
    for name in USER_IDS[:8]:
        await asyncio.gather(
            replicas[0].transactions.single(
                partial(record_order, first, "e", name, "2026-05-01T20:00:00Z")
            ),
            replicas[1].transactions.single(
                partial(other.record_refund, "e", name, "2026-05-01T20:00:01Z")
            ),
        )
    assert await first.attendance.users("e", ALL) == []


async def test_erased_buyer_leaves_no_purchase_times(
    replicas: list[Stores], database: Mongo
) -> None:
    attendance = build_use_cases(replicas[0]).attendance
    await record_order(attendance, "e", "u1", "2026-05-01T20:00:00Z")
    await database.transaction(lambda: build_use_cases(replicas[0]).user_data.erase("u1"))
    await attendance.record_refund("e", "u1", "2026-05-01T20:00:01Z")
    assert await database["purchase_times"].count_documents({}) == 0


async def test_statistics_read_at_most_three_documents(
    replicas: list[Stores], database: Mongo
) -> None:
    reviews = build_use_cases(replicas[0]).reviews
    for user_id in USER_IDS[:5]:
        await record_order(
            build_use_cases(replicas[0]).attendance, "e", user_id, instant_text(utc_now())
        )
        await reviews.create(as_caller(user_id), "e", user_id, ReviewContent(5, "Notte", None))
    RECORDER.commands.clear()
    RECORDER.on = True
    ratings = await reviews.statistics("club")
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert ratings["5"] == 5
    assert 0 < sum(plan.keys for plan in plans) <= 3
    assert not any("COLLSCAN" in plan.stages for plan in plans)


async def test_queries_use_no_collection_scan(replicas: list[Stores], database: Mongo) -> None:
    stores = replicas[0]
    likes = build_use_cases(stores).likes
    follows = build_use_cases(stores).follows
    attendance = build_use_cases(stores).attendance
    reviews = build_use_cases(stores).reviews
    privacy = build_use_cases(stores).privacy
    data = build_use_cases(stores).user_data
    anna = as_caller("u1")
    club = as_caller("club")
    await record_order(attendance, "e", "u1", instant_text(utc_now()))
    RECORDER.commands.clear()
    RECORDER.on = True
    await likes.like(anna, "e")
    await follows.follow(anna, "u1", "club")
    await reviews.create(anna, "e", "u1", ReviewContent(5, "Notte", None))
    await reviews.reply(club, "e", "u1", "Grazie")
    for lists in (likes.list_for_event("e", ALL), attendance.list_for_event(anna, "e", ALL)):
        assert (await lists).total == 1
    for role in ("all", "creator", "collaborator"):
        await reviews.list_for_organization("club", role, None, ALL)
        await reviews.list_for_organization("club", role, 5, ALL)
    await reviews.list_for_event("e", None, ALL)
    await reviews.list_for_user("u1", "notte", None, ALL)
    await follows.overview("club")
    days = [date(2026, 5, 1), date(2028, 5, 1)]
    await build_use_cases(stores).insights.get_statistics(club, "club", days, ALL)
    await likes.list_for_user(anna, "u1", ALL)
    await attendance.list_for_user(anna, "u1", ALL)
    await privacy.change(anna, "u1", likes=True, attendance=True)
    await follows.block(club, "club", "u1")
    await follows.blocked(club, "club", ALL)
    exported = [line.value async for line in data.export("club") if isinstance(line, Item)]
    assert [item.get("text") for item in exported].count("Grazie") == 1
    await database.transaction(lambda: data.erase("club"))
    await database.transaction(lambda: data.erase_event("e"))
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 50
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_avatar_urls_use_current_media_host(
    replicas: list[Stores],
) -> None:
    users = replicas[0].users
    for name, path in (("own", "/users/own/avatar.jpg"), ("none", "/users/default.png")):
        await users.put(name, User(role="member", avatar=f"http://media.before:81{path}"), 1)
    results = await users.get_many(["own", "none", USER_IDS[0]])
    assert [results[name].avatar for name in ("own", "none", USER_IDS[0])] == [
        "http://media.here/users/own/avatar.jpg",
        "http://media.here/users/default.png",
        "",
    ]


async def test_review_racing_with_event_deletion_is_rejected(
    replicas: list[Stores], database: Mongo
) -> None:
    async def after_the_deletion(work: Callable[[], Awaitable[Any]]) -> Any:
        await database.transaction(partial(build_use_cases(replicas[0]).user_data.erase_event, "e"))
        await database.transaction(work)

    await replicas[0].attendance.add("e", "u0", utc_now())
    transactions = replace(replicas[0].transactions, grouped=SingleMemberGroups(after_the_deletion))
    overtaken = build_use_cases(replace(replicas[0], transactions=transactions)).reviews
    with pytest.raises(RefusedError, match="no such event"):
        await overtaken.create(as_caller("u0"), "e", "u0", ReviewContent(5, "Bella", None))
    assert await database["reviews"].count_documents({}) == 0


async def test_late_event_message_does_not_restore_deleted_organizers(
    replicas: list[Stores],
) -> None:
    for user_id in ("club", "band"):
        await build_use_cases(replicas[0]).user_data.erase(user_id)
    late = Event(creator_id="club", collaborator_ids=("band", "u0"))
    await build_use_cases(replicas[0]).insights.event_changed("e", late, 2)
    assert list(check_visible(await replicas[0].events.get("e")).organizations) == [
        DELETED_USER_ID,
        "u0",
    ]


async def test_participants_of_upcoming_event_examine_only_users_who_opted_in(
    replicas: list[Stores], database: Mongo
) -> None:
    entries = [NewEntry(f"guest{n}", utc_now(), hidden=n == 1, opted_in=n < 3) for n in range(200)]
    await replicas[0].attendance.add_missing("e", entries)
    attendance = build_use_cases(replicas[0]).attendance
    async with examined(database) as work:
        shown = await attendance.attendance.users("e", Window(10, 0), needs_opt_in=True)
        hidden = await attendance.attendance.count_hidden(
            "e", needs_opt_in=True, exclude=["guest0", "guest9"]
        )
    assert (sorted(shown), hidden) == (["guest0", "guest2"], 197)
    assert work.documents + work.keys < 30


async def test_attendance_racing_with_privacy_change_is_hidden(
    replicas: list[Stores], database: Mongo
) -> None:
    privacy = build_use_cases(replicas[1]).privacy
    hiding = privacy.change(as_caller("u0"), "u0", likes=False, attendance=True)
    confirm = partial(
        record_order, build_use_cases(replicas[0]).attendance, "e", "u0", instant_text(utc_now())
    )
    await run_with_concurrent_write(database, confirm, by=hiding)
    assert await replicas[0].attendance.count_hidden("e") == 1
