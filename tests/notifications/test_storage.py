"""Notification storage with two concurrent replicas on one MongoDB database."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any, get_args
from unittest.mock import AsyncMock, patch

import pymongo.monitoring
import pytest

from benchmarks.measuring.explain_plans import CommandRecorder, explained
from client import eventually
from fakes import Clock, Restrictions
from fault_injection import run_with_concurrent_write
from notifications.fakes import Sockets
from services.contracts.messages import LikeCreated, LikeDeleted
from services.kit import database_context
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.notifications.app import UseCases, build_use_cases
from services.notifications.application import announcements
from services.notifications.domain import (
    Announcement,
    Bookmark,
    Channel,
    Event,
    Interest,
    ListedKind,
    Preferences,
    Privacy,
    Subscription,
    notification,
)
from services.notifications.storage import notifications
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, Stores, mongo_stores

pytestmark = pytest.mark.shared_database

RECORDER = CommandRecorder()
pymongo.monitoring.register(RECORDER)
ANNA = Identity("s", "anna", frozenset(), "web", 0.0)


def wire(stores: Stores) -> UseCases:
    return build_use_cases(stores, Sockets())


@pytest.fixture
async def replicas(database: Mongo) -> AsyncIterator[list[Stores]]:
    """The repositories of two replicas that share one database."""
    other = database.reopened()
    await database.ensure_indexes({**database_context.INDEXES, **INDEXES})
    yield [mongo_stores(database, Restrictions()), mongo_stores(other, Restrictions())]
    await other.close()


def announcement(event_id: str) -> Announcement:
    return Announcement(
        id=f"new_event:{event_id}",
        type="new_event",
        subject_id="club",
        metadata={"creatorId": "club", "eventId": event_id},
        about=["club", event_id],
        created_at=datetime.now(UTC),
    )


async def _following(stores: Stores, count: int) -> list[str]:
    user_ids = [f"u{number:03}" for number in range(count)]
    for user_id in user_ids:
        interest = Interest(user_id=user_id, subject_id="club", active=True)
        await stores.interests.put(f"{user_id}:club", interest, 1)
    return user_ids


async def test_concurrent_notifications_get_consecutive_sequence_numbers(
    replicas: list[Stores], database: Mongo
) -> None:
    sockets = [Sockets(), Sockets()]

    async def notify(replica: int, numbers: range) -> None:
        notifier = build_use_cases(replicas[replica], sockets[replica]).notifier
        for number in numbers:
            user_ids = ["anna", f"u{number % 3}"]
            await replicas[replica].transaction(
                partial(notifier.notify, "like", user_ids, {}, "bruno", str(number))
            )

    await asyncio.gather(notify(0, range(20)), notify(1, range(20, 40)))
    stored = await database["notifications"].find({"userId": "anna"}).sort("number").to_list()
    assert [row["number"] for row in stored] == list(range(1, 41))
    assert await MongoNotifications(database, Restrictions()).latest_sequence_numbers(
        ["anna", "x"]
    ) == {"anna": 40}
    pushes = [push for fake in sockets for push in fake.of("anna")]
    assert sorted(push.number for push in pushes) == list(range(1, 41))
    after = await MongoNotifications(database, Restrictions()).pushes_after("anna", 37, 10)
    assert [push.number for push in after] == [38, 39, 40]


async def test_announcement_notifies_each_follower_once_despite_races_and_crashes(
    replicas: list[Stores], database: Mongo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(announcements, "BATCH", 7)
    user_ids = await _following(replicas[0], 60)
    for event_id in ("one", "two"):
        await replicas[0].announcements.insert(announcement(event_id))
    workers = [wire(stores).announcements for stores in replicas]
    for _ in range(8):  # Cancelling the worker simulates a crash during a transaction.
        dying = asyncio.create_task(workers[0].run())
        await asyncio.sleep(0.02)
        await cancel_and_wait(dying)
    running = [asyncio.create_task(worker.run()) for worker in workers]

    async def done() -> bool:
        return not await database["announcements"].count_documents({"pending": True})

    await eventually(done, every=0.02)
    await cancel_and_wait(*running)
    counts = Counter([row["userId"] async for row in database["notifications"].find()])
    assert counts == dict.fromkeys(user_ids, 2)


@pytest.mark.parametrize("kind", [None, "like"])
async def test_large_deletion_finishes_in_background(
    replicas: list[Stores],
    database: Mongo,
    monkeypatch: pytest.MonkeyPatch,
    kind: ListedKind | None,
) -> None:
    monkeypatch.setattr(notifications, "BATCH", 4)
    stored = replicas[0].notifications
    notifier = wire(replicas[0]).notifier
    for event_id in map(str, range(11)):
        await notifier.notify("like", ["anna"], {}, "bruno", event_id)
    await notifier.notify("like", ["anna"], {}, "carla", "0")
    if kind is None:
        await database.transaction(partial(stored.remove, "bruno"))
    else:
        await database.transaction(partial(stored.delete_by_kind, kind, "bruno"))
    assert await stored.count("anna", "v1") == 8
    rest = asyncio.create_task(stored.run_pending_deletions())

    async def removed() -> bool:
        return not await database["pending_deletions"].count_documents({})

    await eventually(removed, every=0.02)
    await cancel_and_wait(rest)
    assert await stored.count("anna", "v1") == 1


async def test_stored_work_wakes_its_job_and_has_due_time(database: Mongo) -> None:
    push = MongoRecipients(database, "push")
    stores = mongo_stores(database, Restrictions(), channels=[push])
    await stores.notifications.set_preferences("anna", Preferences(pushed=frozenset({"like"})))
    await database["recipients"].update_one({"_id": "anna"}, {"$set": {"hasDevices": True}})
    item = notification("like", "anna", {}, (), utc_now())
    assert await push._next_due() is None
    is_announced = asyncio.Event()
    with (
        patch.object(push.poller, "wake") as wake_push,
        patch.object(stores.email_queue.pollers["tickets"], "wake") as wake_emails,
        patch.object(stores.announcements.poller, "wake", is_announced.set),
    ):
        await stores.notifications.append([item])
        await stores.email_queue.add([item])
        await stores.announcements.insert(announcement("e"))
        assert not is_announced.is_set()
        await asyncio.wait_for(is_announced.wait(), 20)
    wake_push.assert_called_once()
    wake_emails.assert_called_once()
    due_at = await push._next_due()
    assert due_at is not None
    assert item.created_at <= due_at <= utc_now()


async def test_mark_read_covers_multiple_batches(
    replicas: list[Stores], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(notifications, "BATCH", 4)
    stored = replicas[0].notifications
    for event_id in map(str, range(11)):
        await wire(replicas[0]).notifier.notify("like", ["anna"], {}, "bruno", event_id)
    assert await stored.mark_read("anna", newest=9) == 9
    assert await stored.count("anna", "v2", unread_only=True) == 2


async def test_cancellation_email_and_its_retry_precede_reminders(database: Mongo) -> None:
    await database.ensure_indexes(INDEXES)
    clock = Clock()
    stored = MongoNotifications(database, Restrictions(), clock=clock)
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
    names: Any = dict.fromkeys(("event_name", "user_name", "user_avatar"), "")
    return LikeCreated(creator_id="club", event_id=event_id, user_id=user_id, **names)


async def test_like_batch_is_deduplicated_and_numbered_consecutively(
    replicas: list[Stores], database: Mongo
) -> None:
    stores = replicas[0]
    unlike = LikeDeleted(event_id="night", user_id="anna")
    batch: list[tuple[LikeCreated | LikeDeleted, int]] = [(like("anna"), 1), (like("bruno"), 2)]
    batch += [(unlike, 4), (like("anna"), 3)]
    batch += [(like("bruno", other), 1) for other in ("second", "third")]
    await database.transaction(lambda: wire(stores).likes.apply_batch(batch))
    pushes = await MongoNotifications(database, Restrictions()).pushes_after("club", 0, 9)
    assert [push.number for push in pushes] == [1, 2, 3, 4]
    assert await MongoNotifications(database, Restrictions()).latest_sequence_numbers(["club"]) == {
        "club": 4
    }
    assert await stores.interests.users("night", "", 9) == ["bruno"]
    (suggested,) = await MongoNotifications(database, Restrictions()).pushes_after("bruno", 0, 9)
    assert suggested.data["type"] == "follow-suggestion"


@pytest.mark.parametrize("guard", ["on", "off"])
@pytest.mark.parametrize("how", ["hidden", "user deleted", "event deleted"])
async def test_lock_prevents_like_notification_after_concurrent_hide_or_delete(
    replicas: list[Stores],
    database: Mongo,
    monkeypatch: pytest.MonkeyPatch,
    guard: str,
    how: str,
) -> None:
    likes, hiding = (wire(stores).likes for stores in replicas)
    append = likes.notifications.append
    has_read = asyncio.Event()
    is_gone = asyncio.Event()

    async def paused(items: Any) -> Any:
        has_read.set()
        await is_gone.wait()
        return await append(items)

    async def hide() -> None:
        await hiding.privacy.put("anna", Privacy(hides_likes=True), 1)
        await hiding.hide("anna")

    actions: dict[str, Any] = {
        "hidden": hide,
        "user deleted": partial(wire(replicas[1]).user_data.erase, "anna"),
        "event deleted": partial(wire(replicas[1]).announcements.event_deleted, "night"),
    }
    monkeypatch.setattr(likes.notifications, "append", paused)
    if guard == "off":
        monkeypatch.setattr(MongoNotifications, "lock", AsyncMock())
    task = asyncio.create_task(database.transaction(lambda: likes.apply_batch([(like("anna"), 1)])))
    await has_read.wait()
    await replicas[1].transaction(actions[how])
    is_gone.set()
    await task
    assert await likes.notifications.count("club", "v1") == {"on": 0, "off": 1}[guard]


async def test_unlike_during_event_deletion_leaves_no_interest(
    replicas: list[Stores], monkeypatch: pytest.MonkeyPatch
) -> None:
    likes = wire(replicas[0]).likes
    events = wire(replicas[1]).announcements
    replace_many = likes.interests.replace_many
    has_read = asyncio.Event()
    is_gone = asyncio.Event()

    async def paused(copies: Any) -> Any:
        has_read.set()
        await is_gone.wait()
        return await replace_many(copies)

    monkeypatch.setattr(likes.interests, "replace_many", paused)
    batch = [(LikeDeleted(event_id="night", user_id="anna"), 2)]
    task = asyncio.create_task(replicas[0].transaction(lambda: likes.apply_batch(batch)))
    await has_read.wait()
    await events.transaction(partial(events.event_deleted, "night"))
    is_gone.set()
    await task
    assert await likes.interests.delete_all_for("night") == 0


async def test_v1_read_all_leaves_v2_only_kinds_unread(
    replicas: list[Stores],
) -> None:
    use_cases = wire(replicas[0]).notifications
    for kind in ("follow", "event-cancelled"):
        await use_cases.transaction(
            partial(wire(replicas[0]).notifier.notify, kind, ["anna"], {}, "club")
        )
    await use_cases.read_all(ANNA)
    listed = await use_cases.page_v2(ANNA, None, 9)
    assert {item.type: item.read for item, _ in listed.items} == {
        "follow": True,
        "event-cancelled": False,
    }


async def test_queries_use_no_collection_scan(replicas: list[Stores], database: Mongo) -> None:
    stores = replicas[0]
    use_cases = wire(stores).notifications
    data = wire(stores).user_data
    await _following(stores, 3)
    RECORDER.commands.clear()
    RECORDER.on = True
    for event_id in ("e", "f"):
        await wire(stores).notifier.notify("like", ["anna"], {"text": ""}, "bruno", event_id)
    await stores.announcements.insert(announcement("e"))
    announcer = wire(stores).announcements
    assert await announcer.deliver_batch()
    event = Event(status="PUBLISHED", name="Notte", date="2026-05-01T20:00:00")
    await announcer.event_changed("e", event, 1)
    assert list(await stores.events.starting_between("2026-05-01T18", "2026-05-02")) == ["e"]
    await announcer.event_cancelled("e", 2)
    await stores.notifications.update_metadata("f", {"text": "Ciao"})
    result = await use_cases.page(ANNA, Window(1, 0), unread_only=True)
    assert ([row.metadata for row in result.page.items], result.total) == ([{"text": "Ciao"}], 2)
    assert await use_cases.unread(ANNA) == 1
    await use_cases.read_all(ANNA)
    assert len((await use_cases.page(ANNA, Window(9, 0), unread_only=False)).page.items) == 2
    await MongoNotifications(database, Restrictions()).pushes_after("anna", 0, 9)
    await MongoNotifications(database, Restrictions()).latest_sequence_numbers(["anna"])
    assert len([line async for line in data.export("anna")]) == 10
    assert len((await use_cases.page_v2(ANNA, 9, 1)).items) == 1
    await database.transaction(lambda: wire(stores).likes.apply_batch([(like("anna"), 1)]))
    stored = MongoNotifications(database, Restrictions())
    assert await stored.unread_after("anna", 0, ["like"], 9) == []
    assert not await stored.are_partners("anna", "bruno")
    await stored.end_session("x")
    assert await stored.ended_sessions() == {"x"}
    device = Subscription(endpoint="https://x.example", p256dh="", auth="", language="it")
    await stores.subscriptions.put("anna", "x", device)
    await stores.subscriptions.mark_delivered(device, 1)
    for channel in get_args(Channel):
        assert await MongoRecipients(database, channel).claim() is None
        await MongoRecipients(database, channel)._next_due()
    await use_cases.read_up_to(ANNA, 1)
    await use_cases.set_preferences(ANNA, muted=frozenset({"like"}))
    assert (await use_cases.preferences(ANNA)).muted == {"like"}
    await database.transaction(lambda: data.erase("bruno"))
    await announcer.event_deleted("e")
    RECORDER.on = False
    plans = [plan for command in RECORDER.commands for plan in await explained(database, command)]
    assert len(plans) > 20
    assert [plan.command for plan in plans if "COLLSCAN" in plan.stages] == []


async def test_bookmark_is_taken_once_and_only_by_its_session(database: Mongo) -> None:
    clock = Clock()
    store = MongoNotifications(database, Restrictions(), clock=clock)
    await store.save_bookmarks({"too old": Bookmark("s", 0)})
    clock.advance(seconds=31)
    lost = [Bookmark("s", 7), Bookmark("s", 8)]
    elsewhere = Bookmark("s", 5, "there")
    await store.save_bookmarks({"a": elsewhere, "b": lost[1], "c": lost[0], "left": lost[0]})
    others = {"d": Bookmark("s", 1, "here"), "e": Bookmark("another", 1), "left": None}
    await store.save_bookmarks(others)
    assert [await store.take_bookmark("s", "here") for _ in range(4)] == [*lost, elsewhere, None]


async def test_ended_sessions_includes_logouts_from_long_polling_gap(
    database: Mongo,
) -> None:
    clock = Clock()
    cut_off, other = (MongoNotifications(database, Restrictions(), clock=clock) for _ in range(2))
    assert not await cut_off.ended_sessions()
    await other.end_session("stolen")
    clock.advance(minutes=5)
    assert await cut_off.ended_sessions() == {"stolen"}
    assert not await cut_off.ended_sessions()


async def test_disabling_daily_digest_reschedules_pending_email(
    database: Mongo,
) -> None:
    clock = Clock()
    stored = MongoNotifications(database, Restrictions(), clock=clock)
    due = MongoRecipients(database, "mail", clock=clock)
    await stored.set_preferences("anna", Preferences(daily=True))
    waiting = {"number": 1, "mail.at": clock() + timedelta(hours=12)}
    await database["recipients"].update_one({"_id": "anna"}, {"$set": waiting})
    await stored.set_preferences("anna", Preferences())
    assert await due.claim() is None
    clock.advance(minutes=15)
    assert await due.claim() is not None


async def test_event_deletion_during_final_announcement_batch_leaves_no_interests(
    replicas: list[Stores], database: Mongo
) -> None:
    announcer = wire(replicas[0]).announcements
    await announcer.interests.put(
        "anna:e", Interest(user_id="anna", subject_id="e", active=True), 1
    )
    await announcer.event_cancelled("e", 1)
    deletion = database.transaction(partial(announcer.event_deleted, "e"))
    await run_with_concurrent_write(database, announcer.deliver_batch, by=deletion)
    assert not await announcer.interests.list_subject_ids("anna")


async def test_blocked_follower_gets_no_attendance_notification(
    replicas: list[Stores], database: Mongo
) -> None:
    announcer = wire(replicas[0]).announcements
    for name in ("bruno", "carla"):
        follow = Interest(user_id=name, subject_id="anna", active=True)
        await announcer.interests.put(f"{name}:anna", follow, 1)
    await announcer.announce("friend-attending", "anna", {"eventId": "e"}, "anna", "e")
    await announcer.blocks.set_block("anna", "bruno", 1, active=True)
    await database.transaction(announcer.deliver_batch)
    assert await database["notifications"].distinct("userId") == ["carla"]


async def test_unknown_notification_kind_is_skipped(database: Mongo) -> None:
    store = MongoNotifications(database, Restrictions())
    now = datetime.now(UTC)
    await database["recipients"].insert_one(
        {"_id": "zoe", "preferences": {"muted": ["like", "new"]}}
    )
    assert (await store.preferences("zoe")).muted == {"like"}
    follows = [notification("follow", "zoe", {}, [item], now) for item in "ab"]
    await database.transaction(partial(store.append, follows))
    await database["notifications"].update_one({"_id": follows[0].id}, {"$set": {"type": "new"}})
    assert [item.number for item in await store.list_before("zoe", None, 10)] == [2]
    assert [item.number for item in await store.pushes_after("zoe", 0, 10)] == [2]


async def test_block_suspends_partnership_in_both_directions(
    replicas: list[Stores],
    database: Mongo,
) -> None:
    store = MongoNotifications(database, Restrictions())
    await replicas[0].interests.delete("erased")
    await store.add_partners([("anna", "erased"), ("anna", "club")])
    for version, is_blocked in enumerate((True, False), start=1):
        await replicas[0].blocks.set_block("club", "anna", version, active=is_blocked)
        for user_id, other_id in (("anna", "club"), ("club", "anna")):
            assert await store.partners(user_id) == ([] if is_blocked else [other_id])
            assert await store.are_partners(user_id, other_id) is not is_blocked


async def test_change_email_schedule_survives_event_updates(replicas: list[Stores]) -> None:
    announcer = wire(replicas[0]).announcements
    for version in range(1, 8):
        event = Event(status="PUBLISHED", date=f"2026-05-0{version}T20:00:00")
        await announcer.event_changed("e", event, version)
    stored = await replicas[0].events.get("e")
    assert stored is not None
    assert stored.change_email is not None
    assert (stored.change_email.version, stored.change_email.number) == (7, 4)
