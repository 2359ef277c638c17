"""Two processes on one database: numbers have no gap and no twin, followers are told once."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, get_args
from unittest.mock import AsyncMock

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from client import eventually
from fakes import Clock
from fault_injection import run_overtaken
from notifications.fakes import Sockets
from services.contracts.messages import LikeCreated, LikeDeleted
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.storage.mongo import Mongo
from services.notifications.application import announcements
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.user_data import UserData
from services.notifications.domain import (
    Announcement,
    Channel,
    Event,
    Interest,
    ListedKind,
    Preferences,
    Privacy,
    Subscription,
    notification,
)
from services.notifications.realtime.bookmarks import Bookmark
from services.notifications.storage import notifications
from services.notifications.storage.channels import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, stores

pytestmark = pytest.mark.shared_database

RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)
ANNA = Identity("s", "anna", frozenset(), "web", 0.0)


def ports(database: Mongo) -> dict[str, Any]:
    return {**stores(database), "live": Sockets(), "transaction": database.transaction}


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[dict[str, Any]]]:
    """The ports of two processes on one database."""
    other = database.reopened()
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    yield [ports(database), ports(other)]
    await other.close()


def announcement(event_id: str) -> Announcement:
    return Announcement(
        id=f"new_event:{event_id}",
        type="new_event",
        subject_id="club",
        metadata={},
        about=["club", event_id],
        created_at=datetime.now(UTC),
    )


async def _following(one: dict[str, Any], count: int) -> list[str]:
    people = [f"u{number:03}" for number in range(count)]
    for person in people:
        interest = Interest(user_id=person, subject_id="club", active=True)
        await one["interests"].put(f"{person}:club", interest, 1)
    return people


async def test_what_is_told_at_once_has_its_own_number_each(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    services = [NotificationUseCases(**one) for one in replicas]

    async def tell(service: NotificationUseCases, numbers: range) -> None:
        for number in numbers:
            people = ["anna", f"u{number % 3}"]
            await service.transaction(
                partial(service.tell, "like", people, {}, "bruno", str(number))
            )

    await asyncio.gather(tell(services[0], range(20)), tell(services[1], range(20, 40)))
    stored = await database["notifications"].find({"userId": "anna"}).sort("number").to_list()
    assert [row["number"] for row in stored] == list(range(1, 41))
    assert await replicas[0]["notifications"].newest(["anna", "x"]) == {"anna": 40}
    pushes = [push for one in replicas for push in one["live"].of("anna")]
    assert sorted(push.number for push in pushes) == list(range(1, 41))
    after = await replicas[0]["notifications"].after("anna", 37, 10)
    assert [push.number for push in after] == [38, 39, 40]


async def test_followers_are_told_once_although_replicas_race_and_die(
    replicas: list[dict[str, Any]], database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(announcements, "BATCH", 7)
    people = await _following(replicas[0], 60)
    for event_id in ("one", "two"):
        await replicas[0]["announcements"].insert(announcement(event_id))
    everybody = [AnnouncementUseCases(**one) for one in replicas]
    for _ in range(8):  # a process that dies leaves what it did not commit
        dying = asyncio.create_task(everybody[0].run())
        await asyncio.sleep(0.02)
        await cancel_and_wait(dying)
    running = [asyncio.create_task(one.run()) for one in everybody]

    async def done() -> bool:
        return not await database["announcements"].count_documents({"pending": True})

    await eventually(done, every=0.02)
    await cancel_and_wait(*running)
    told = Counter([row["userId"] async for row in database["notifications"].find()])
    assert told == dict.fromkeys(people, 2)


@pytest.mark.parametrize("kind", [None, "like"])
async def test_what_names_very_many_is_removed_in_parts(
    replicas: list[dict[str, Any]],
    database: Mongo,
    monkeypatch: pytest.MonkeyPatch,
    kind: ListedKind | None,
) -> None:
    monkeypatch.setattr(notifications, "BATCH", 4)
    stored: MongoNotifications = replicas[0]["notifications"]
    telling = NotificationUseCases(**replicas[0])
    for event_id in map(str, range(11)):
        await telling.tell("like", ["anna"], {}, "bruno", event_id)
    await telling.tell("like", ["anna"], {}, "carla", "0")
    if kind is None:
        await database.transaction(partial(stored.remove, "bruno"))
    else:
        await database.transaction(partial(stored.withdraw, kind, "bruno"))
    assert await stored.count("anna", "v1") == 8
    rest = asyncio.create_task(stored.remove_rest())

    async def removed() -> bool:
        return not await database["removals"].count_documents({})

    await eventually(removed, every=0.02)
    await cancel_and_wait(rest)
    assert await stored.count("anna", "v1") == 1


async def test_very_many_are_marked_as_read_in_batches(
    replicas: list[dict[str, Any]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(notifications, "BATCH", 4)
    stored: MongoNotifications = replicas[0]["notifications"]
    for event_id in map(str, range(11)):
        await NotificationUseCases(**replicas[0]).tell("like", ["anna"], {}, "bruno", event_id)
    assert await stored.mark_read("anna", newest=9) == 9
    assert await stored.count("anna", "v2", unread_only=True) == 2


async def test_a_cancellation_and_its_retry_are_mailed_before_reminders(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    clock = Clock()
    stored = MongoNotifications(database, clock=clock)
    recipients = MongoRecipients(database, "mail", clock=clock)
    await stored.append([notification("reminder", str(n), {}, ["big"], clock()) for n in range(50)])
    clock.now += timedelta(minutes=1)
    await stored.append([notification("event-cancelled", "anna", {}, ["small"], clock())])
    for tries in (1, 2):
        clock.now += timedelta(hours=1)
        first = await recipients.claim()
        assert first is not None
        assert (first.user_id, first.tries) == ("anna", tries)


def like(user_id: str, event_id: str = "night") -> LikeCreated:
    words: Any = dict.fromkeys(("event_name", "user_name", "user_avatar"), "")
    return LikeCreated(creator_id="club", event_id=event_id, user_id=user_id, **words)


async def test_a_batch_of_likes_is_numbered_without_gap_and_tells_of_each_once(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    ports = replicas[0]
    taken_back = LikeDeleted(event_id="night", user_id="anna")
    batch: list[tuple[LikeCreated | LikeDeleted, int]] = [(like("anna"), 1), (like("bruno"), 2)]
    batch += [(taken_back, 4), (like("anna"), 3)]
    batch += [(like("bruno", other), 1) for other in ("second", "third")]
    await database.transaction(lambda: LikeUseCases(**ports).changed(batch))
    told = await ports["notifications"].after("club", 0, 9)
    assert [push.number for push in told] == [1, 2, 3, 4]
    assert await ports["notifications"].newest(["club"]) == {"club": 4}
    assert await ports["interests"].users("night", "", 9) == ["bruno"]
    (suggested,) = await ports["notifications"].after("bruno", 0, 9)
    assert suggested.data["type"] == "follow-suggestion"


@pytest.mark.parametrize("guard", ["on", "off"])
@pytest.mark.parametrize("how", ["hidden", "user deleted", "event deleted"])
async def test_a_like_that_goes_while_it_is_told_is_not_listed_only_with_the_lock(
    replicas: list[dict[str, Any]],
    database: Mongo,
    monkeypatch: pytest.MonkeyPatch,
    guard: str,
    how: str,
) -> None:
    telling, hiding = (LikeUseCases(**ports) for ports in replicas)
    append = telling.notifications.append
    has_looked = asyncio.Event()
    is_gone = asyncio.Event()

    async def held_back(news: Any) -> Any:
        has_looked.set()
        await is_gone.wait()
        return await append(news)

    async def hide() -> None:
        await hiding.privacy.put("anna", Privacy(hides_likes=True), 1)
        await hiding.hide("anna")

    ways: dict[str, Any] = {
        "hidden": hide,
        "user deleted": partial(UserData(**replicas[1]).erase, "anna"),
        "event deleted": partial(AnnouncementUseCases(**replicas[1]).event_deleted, "night"),
    }
    monkeypatch.setattr(telling.notifications, "append", held_back)
    if guard == "off":
        monkeypatch.setattr(MongoNotifications, "lock", AsyncMock())
    told = asyncio.create_task(database.transaction(lambda: telling.changed([(like("anna"), 1)])))
    await has_looked.wait()
    await hiding.transaction(ways[how])
    is_gone.set()
    await told
    assert await telling.notifications.count("club", "v1") == {"on": 0, "off": 1}[guard]


async def test_a_like_that_is_taken_back_while_its_event_is_deleted_leaves_nothing(
    replicas: list[dict[str, Any]], monkeypatch: pytest.MonkeyPatch
) -> None:
    likes = LikeUseCases(**replicas[0])
    events = AnnouncementUseCases(**replicas[1])
    replace_many = likes.interests.replace_many
    has_looked = asyncio.Event()
    is_gone = asyncio.Event()

    async def held_back(copies: Any) -> Any:
        has_looked.set()
        await is_gone.wait()
        return await replace_many(copies)

    monkeypatch.setattr(likes.interests, "replace_many", held_back)
    batch = [(LikeDeleted(event_id="night", user_id="anna"), 2)]
    told = asyncio.create_task(likes.transaction(lambda: likes.changed(batch)))
    await has_looked.wait()
    await events.transaction(partial(events.event_deleted, "night"))
    is_gone.set()
    await told
    assert await likes.interests.forget("night") == 0


async def test_an_older_client_that_reads_all_leaves_unread_what_it_cannot_show(
    replicas: list[dict[str, Any]],
) -> None:
    use_cases = NotificationUseCases(**replicas[0])
    for kind in ("follow", "event-cancelled"):
        await use_cases.transaction(partial(use_cases.tell, kind, ["anna"], {}, "club"))
    await use_cases.read_all(ANNA)
    listed = await use_cases.newer(ANNA, None, 9)
    assert {one.type: one.read for one, _ in listed.items} == {
        "follow": True,
        "event-cancelled": False,
    }


async def test_nothing_scans_a_collection(replicas: list[dict[str, Any]], database: Mongo) -> None:
    one = replicas[0]
    reading = NotificationUseCases(**one)
    data = UserData(**one)
    await _following(one, 3)
    RECORDER.commands.clear()
    RECORDER.on = True
    for event_id in ("e", "f"):
        await reading.tell("like", ["anna"], {"text": ""}, "bruno", event_id)
    await one["announcements"].insert(announcement("e"))
    telling = AnnouncementUseCases(**one)
    assert await telling.tell_some()
    event = Event(status="PUBLISHED", name="Notte", date="2026-05-01T20:00:00")
    await telling.event_changed("e", event, 1)
    assert list(await one["events"].starting("2026-05-01T18", "2026-05-02")) == ["e"]
    await telling.event_cancelled("e", 2)
    await one["notifications"].rewrite("f", {"text": "Ciao"})
    found = await reading.page(ANNA, Window(1, 0), unread_only=True)
    assert ([row.metadata for row in found.page.items], found.total) == ([{"text": "Ciao"}], 2)
    assert await reading.unread(ANNA) == 1
    await reading.read_all(ANNA)
    assert len((await reading.page(ANNA, Window(9, 0), unread_only=False)).page.items) == 2
    await one["notifications"].after("anna", 0, 9)
    await one["notifications"].newest(["anna"])
    assert len([line async for line in data.export("anna")]) == 10
    assert len((await reading.newer(ANNA, 9, 1)).items) == 1
    await database.transaction(lambda: LikeUseCases(**one).changed([(like("anna"), 1)]))
    stored: MongoNotifications = one["notifications"]
    assert await stored.unread_after("anna", 0, ["like"], 9) == []
    assert not await stored.have_written("anna", "bruno")
    await stored.end_session("x")
    assert await stored.ended_sessions() == {"x"}
    device = Subscription(endpoint="https://x.example", p256dh="", auth="", language="it")
    await one["subscriptions"].put("anna", "x", device)
    await one["subscriptions"].note(device, 1)
    for channel in get_args(Channel):
        assert await MongoRecipients(database, channel).claim() is None
    await reading.read_up_to(ANNA, 1)
    await reading.prefer(ANNA, muted=frozenset({"like"}))
    assert (await reading.preferences(ANNA)).muted == {"like"}
    await database.transaction(lambda: data.erase("bruno"))
    await telling.event_deleted("e")
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 20
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_each_bookmark_is_taken_once_and_by_its_own_session(database: Mongo) -> None:
    clock = Clock()
    store = MongoNotifications(database, clock=clock)
    await store.keep_bookmarks({"too old": Bookmark("s", 0)})
    clock.advance(seconds=31)
    lost = [Bookmark("s", 7), Bookmark("s", 8)]
    elsewhere = Bookmark("s", 5, "there")
    await store.keep_bookmarks({"a": elsewhere, "b": lost[1], "c": lost[0], "left": lost[0]})
    others = {"d": Bookmark("s", 1, "here"), "e": Bookmark("another", 1), "left": None}
    await store.keep_bookmarks(others)
    assert [await store.take_bookmark("s", "here") for _ in range(4)] == [*lost, elsewhere, None]


async def test_a_replica_that_could_not_read_for_a_while_misses_no_sign_out(
    database: Mongo,
) -> None:
    clock = Clock()
    cut_off, other = (MongoNotifications(database, clock=clock) for _ in range(2))
    assert not await cut_off.ended_sessions()
    await other.end_session("stolen")
    clock.advance(minutes=5)
    assert await cut_off.ended_sessions() == {"stolen"}
    assert not await cut_off.ended_sessions()


async def test_what_waits_for_the_daily_mail_goes_soon_when_that_is_turned_off(
    database: Mongo,
) -> None:
    clock = Clock()
    stored = MongoNotifications(database, clock=clock)
    due = MongoRecipients(database, "mail", clock=clock)
    await stored.prefer("anna", Preferences(daily=True))
    waiting = {"number": 1, "mail.at": clock() + timedelta(hours=12)}
    await database["readers"].update_one({"_id": "anna"}, {"$set": waiting})
    await stored.prefer("anna", Preferences())
    assert await due.claim() is None
    clock.advance(minutes=15)
    assert await due.claim() is not None


async def test_a_night_that_is_deleted_during_its_last_batch_leaves_no_interests(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    telling = AnnouncementUseCases(**replicas[0])
    await telling.interests.put("anna:e", Interest(user_id="anna", subject_id="e", active=True), 1)
    await telling.event_cancelled("e", 1)
    deletion = database.transaction(partial(telling.event_deleted, "e"))
    await run_overtaken(database, telling.tell_some, by=deletion)
    assert not await telling.interests.subjects("anna")


async def test_a_follower_who_was_just_blocked_is_not_told_where_a_friend_goes(
    replicas: list[dict[str, Any]], database: Mongo
) -> None:
    telling = AnnouncementUseCases(**replicas[0])
    for name in ("bruno", "carla"):
        follow = Interest(user_id=name, subject_id="anna", active=True)
        await telling.interests.put(f"{name}:anna", follow, 1)
    await telling.announce("friend-goes", "anna", {"eventId": "e"}, "anna", "e")
    await telling.blocks.set_block("anna", "bruno", 1, active=True)
    await database.transaction(telling.tell_some)
    assert await database["notifications"].distinct("userId") == ["carla"]


async def test_a_kind_of_a_newer_version_hides_no_other(database: Mongo) -> None:
    store = MongoNotifications(database)
    now = datetime.now(UTC)
    await database["readers"].insert_one({"_id": "zoe", "preferences": {"muted": ["like", "new"]}})
    assert (await store.preferences("zoe")).muted == {"like"}
    news = [notification("follow", "zoe", {}, [one], now) for one in "ab"]
    await database.transaction(partial(store.append, news))
    await database["notifications"].update_one({"_id": news[0].id}, {"$set": {"type": "new"}})
    assert [one.number for one in await store.before("zoe", None, 10)] == [2]
    assert [one.number for one in await store.after("zoe", 0, 10)] == [2]


async def test_block_suspends_partnership_in_both_directions(
    replicas: list[dict[str, Any]],
) -> None:
    store = replicas[0]["notifications"]
    await store.add_partners("anna", "club")
    for version, is_blocked in enumerate((True, False), start=1):
        await replicas[0]["blocks"].set_block("club", "anna", version, active=is_blocked)
        for user_id, other_id in (("anna", "club"), ("club", "anna")):
            assert await store.partners(user_id) == ([] if is_blocked else [other_id])
            assert await store.have_written(user_id, other_id) is not is_blocked
