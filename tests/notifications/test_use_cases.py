"""Use cases and message handlers of the notifications service, tested with fakes."""

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from api_documents import check_socket_event
from fakes import Blocks, Clock, Database, Intents, Outbox, Replica, Restrictions
from notifications.fakes import (
    Announcements,
    EmailQueue,
    Events,
    Interests,
    Notifications,
    Sockets,
    Subscriptions,
)
from services.contracts import messages as contracts
from services.contracts.errors import ForbiddenError, NotFoundError
from services.contracts.messages import (
    AttendanceCreated,
    BlockCreated,
    EventCancelled,
    EventCreated,
    EventDeleted,
    EventPublished,
    EventStatus,
    EventUpdated,
    FollowCreated,
    FollowDeleted,
    LikeCreated,
    LikeDeleted,
    MessageCreated,
    MessageDeleted,
    MessageUpdated,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRejected,
    PrivacyUpdated,
    ReviewCreated,
    ReviewDeleted,
    ReviewReplied,
    ReviewReplyDeleted,
    UserDeleted,
    UserErased,
)
from services.contracts.personal_data import Item
from services.kit.chunked_job import ChunkedJob
from services.kit.erasure import EVENT_ERASURE, Erasure
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.notifications import messaging
from services.notifications.app import build_handler_dependencies, build_use_cases
from services.notifications.application import announcements
from services.notifications.application.new_events import BURST_PERIOD
from services.notifications.domain import Event
from services.notifications.storage.stores import Stores

ALL = Window(100, 0)


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB = as_caller("club")
ANNA = as_caller("anna")


class Context:
    """The notifications service wired to in-memory fakes."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.sockets = Sockets()
        self.outbox = Outbox(self.database)
        interests = Interests(self.database)
        self.stores = Stores(
            notifications=Notifications(self.database),
            interests=interests,
            events=Events(self.database),
            announcements=Announcements(self.database),
            blocks=Blocks(self.database),
            privacy=Replica(self.database),
            profiles=Replica(self.database),
            email_queue=EmailQueue(self.database),
            subscriptions=Subscriptions(self.database),
            restrictions=Restrictions(self.database),
            transaction=self.database.transaction,
        )
        use_cases = build_use_cases(self.stores, self.sockets, self.clock)
        self.notifications = use_cases.notifications
        self.announcements = use_cases.announcements
        self.data = use_cases.user_data
        erasure = Erasure(
            "notifications",
            self.data,
            tombstones=interests,
            outbox=self.outbox,
            intents=Intents(self.database),
            transaction=self.database.transaction,
        )
        event_erasure = ChunkedJob(
            EVENT_ERASURE, self.announcements.event_deleted, erasure.intents, erasure.transaction
        )
        dependencies = build_handler_dependencies(self.stores, use_cases, erasure, event_erasure)
        self._handlers = messaging.subscriptions.handlers(dependencies)
        self._version = 0

    async def consume(self, message: contracts.Message, version: int = 0) -> None:
        """Handle a message as the consumer does."""
        self._version += 1
        number = version or self._version
        delivery = Delivery(f"m{number}", "k", number, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def announce(self) -> int:
        """Deliver all pending announcements, and return the number of batches."""
        batches = 0
        while await self.database.transaction(self.announcements.deliver_batch):
            batches += 1
        return batches

    async def listed(self, caller: Identity, window: Window = ALL) -> list[tuple[str, bool]]:
        result = await self.notifications.page(caller, window, unread_only=False)
        return [(item.type, item.read) for item in result.page.items]


@pytest.fixture
def context() -> Iterator[Context]:
    """The service. Every event that it pushes must match the AsyncAPI document."""
    service = Context()
    yield service
    for push in service.sockets.pushes.values():
        check_socket_event(push.event, {**push.data, "number": push.number})


def like(user_id: str = "anna", event_id: str = "e", creator_id: str = "club") -> LikeCreated:
    return LikeCreated(
        creator_id=creator_id,
        event_id=event_id,
        event_name="Notte",
        user_id=user_id,
        user_name=user_id.title(),
        user_avatar="a.jpg",
    )


def follow(follower_id: str = "anna", followed_id: str = "club") -> FollowCreated:
    return FollowCreated(
        followed_id=followed_id, follower_id=follower_id, follower_name="F", follower_avatar=""
    )


def review(user_id: str = "anna") -> ReviewCreated:
    return ReviewCreated(
        creator_id="club", event_id="e", user_id=user_id, user_name="Anna", user_avatar=""
    )


def published(event_id: str = "e") -> EventPublished:
    return EventPublished(event_id=event_id, name="Notte", creator_id="club", creator_name="Club")


CHAT_MESSAGE = MessageCreated(
    receiver_id="club",
    conversation_id="c",
    sender_id="anna",
    sender_name="Anna",
    sender_avatar="a.jpg",
    message_id="m",
    message="Ciao",
    created_at="2026-05-01T20:00:00Z",
)


async def test_v1_kinds_and_chat_use_legacy_socket_format(context: Context) -> None:
    for message in (like(), follow(), review(), CHAT_MESSAGE):
        await context.consume(message)
    pushes = context.sockets.of("club")
    assert [push.event for push in pushes] == ["like", "follow", "review", "message"]
    user_fields = {"userId": "anna", "userName": "Anna", "userAvatar": "a.jpg"}
    first = dict(pushes[0].data)
    assert first.pop("id")
    assert first == {
        "type": "like",
        "metadata": {"eventId": "e", "eventName": "Notte", **user_fields},
        "read": False,
        "createdAt": "2026-05-01T20:00:00Z",
    }
    assert pushes[3].data == {
        "type": "message",
        "metadata": {
            "conversationId": "c",
            "senderId": "anna",
            "senderName": "Anna",
            "senderAvatar": "a.jpg",
            "message": "Ciao",
            "messageId": "m",
            "createdAt": "2026-05-01T20:00:00Z",
        },
    }
    # The sender also gets the message, so that their other devices can show it.
    assert [push.event for push in context.sockets.of("anna")] == ["message"]


async def test_v1_list_excludes_chat_and_marks_returned_page_read(
    context: Context,
) -> None:
    for message in (like(), follow(), CHAT_MESSAGE):
        await context.consume(message)
    assert await context.notifications.unread(CLUB) == 2
    assert await context.listed(CLUB, Window(1, 0)) == [("follow", False)]
    assert await context.notifications.unread(CLUB) == 1
    assert await context.listed(CLUB) == [("follow", True), ("like", False)]
    assert await context.notifications.unread(CLUB) == 0
    assert await context.listed(ANNA) == []


async def test_repeated_like_or_follow_notifies_once(context: Context) -> None:
    for _ in range(3):
        await context.consume(like())
        await context.consume(follow())
        await context.consume(FollowDeleted(followed_id="club", follower_id="anna"))
    await context.consume(like(event_id="another"))
    assert [kind for kind, _ in await context.listed(CLUB)] == ["like", "follow", "like"]


async def test_own_actions_and_deleted_creator_cause_no_notification(context: Context) -> None:
    await context.consume(like("club"))
    await context.consume(review("club"))
    await context.consume(like(creator_id=contracts.DELETED_USER_ID))
    assert context.sockets.pushes == {}


async def test_only_owner_can_mark_notification_read(context: Context) -> None:
    await context.consume(like())
    (result,) = (await context.notifications.page(CLUB, ALL, unread_only=True)).page.items
    await context.consume(follow())
    other = next(item for item in context.sockets.of("club") if item.event == "follow").data["id"]
    for caller, wanted in ((ANNA, other), (CLUB, "unknown")):
        with pytest.raises(NotFoundError):
            await context.notifications.read(caller, str(wanted))
    assert await context.notifications.unread(CLUB) == 1
    await context.notifications.read(CLUB, str(other))
    await context.notifications.read(CLUB, result.id)
    assert await context.notifications.unread(CLUB) == 0
    with pytest.raises(ForbiddenError):
        await context.notifications.unread(Identity("s", None, frozenset(), "x", 0.0))


async def test_chat_edit_and_delete_update_stored_notifications(context: Context) -> None:
    await context.consume(CHAT_MESSAGE)
    about = {"receiver_id": "club", "conversation_id": "c", "sender_id": "anna", "message_id": "m"}
    await context.consume(MessageUpdated(**about, message="Buonasera", has_picture=False))
    stored = context.notifications.notifications
    assert isinstance(stored, Notifications)
    texts = [row.metadata.get("message") for row in stored.rows.values()]
    assert texts == ["Buonasera"] * 4
    await context.consume(MessageDeleted(**about, retains_picture=False))
    await context.consume(CHAT_MESSAGE)  # Simulates a replay from the dead-letter queue.
    assert {row.type for row in stored.rows.values()} == {"message-deleted"}
    events = [push.event for push in context.sockets.of("club")]
    assert events == ["message", "message-updated", "message-deleted"]


async def test_published_event_notifies_each_follower_once(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(announcements, "BATCH", 3)
    user_ids = [f"u{number}" for number in range(7)]
    for user_id in user_ids:
        await context.consume(follow(user_id))
    await context.consume(FollowDeleted(followed_id="club", follower_id="u2"))
    for event_ids in (["e", "e"], ["another"]):
        context.clock.now += BURST_PERIOD
        for event_id in event_ids:
            await context.consume(published(event_id))
        assert await context.announce() == 3  # Two full batches and an empty one.
    for user_id in user_ids:
        events = {push.data["metadata"]["eventId"] for push in context.sockets.of(user_id)}
        assert len(context.sockets.of(user_id)) == len(events)
        assert events == (set() if user_id == "u2" else {"e", "another"})
    await context.consume(published())
    assert await context.announce() == 0


def created(date: str = "2026-05-08T20:00:00", status: EventStatus = "PUBLISHED") -> EventCreated:
    return EventCreated(event_id="e", creator_id="club", name="Notte", date=date, status=status)


def updated(date: str, status: EventStatus = "PUBLISHED") -> EventUpdated:
    return EventUpdated(event_id="e", name="Notte", date=date, status=status)


async def test_changed_event_address_is_announced(context: Context) -> None:
    date = "2026-05-08T20:00:00"
    await context.announcements.events.put(
        "e", Event(status="PUBLISHED", date=date, location_address="Roma"), 0
    )
    await context.consume(like())
    for address in ("Roma", "Roma", "Berlin"):
        await context.consume(replace(updated(date), location_address=address))
    await context.announce()
    (metadata,) = [push.data["metadata"] for push in context.sockets.of("anna")]
    assert (metadata["before"]["locationAddress"], metadata["locationAddress"]) == (
        "Roma",
        "Berlin",
    )


@pytest.mark.parametrize("pair", [("anna", "club"), ("club", "anna"), ("bruno", "club")])
async def test_block_in_either_direction_prevents_follow_suggestion(
    context: Context, pair: tuple[str, str]
) -> None:
    await context.consume(BlockCreated(blocker_id=pair[0], blocked_id=pair[1]))
    for event_id in "abc":
        await context.consume(replace(like(), event_id=event_id))
    listed = await context.notifications.page_v2(ANNA, None, 9)
    assert len(listed.items) == ("anna" not in pair)


async def test_liked_event_change_and_cancellation_are_announced(
    context: Context,
) -> None:
    for message in (created(), like(), like("bruno"), LikeDeleted(event_id="e", user_id="bruno")):
        await context.consume(message)
    await context.consume(updated("2026-05-08T20:00:00"))
    await context.consume(updated("2026-05-09T20:00:00"))
    await context.consume(updated("2026-05-01T20:00:00"), version=2)  # Arrives out of order.
    await context.consume(EventCancelled(event_id="e"))
    await context.announce()
    pushes = context.sockets.of("anna")
    assert [(push.event, push.data["type"]) for push in pushes] == [
        ("notification-v2", "event-changed"),
        ("notification-v2", "event-cancelled"),
    ]
    metadata = pushes[0].data["metadata"]
    assert (metadata["date"], metadata["before"]["date"]) == (
        "2026-05-09T20:00:00",
        "2026-05-08T20:00:00",
    )
    assert context.sockets.of("bruno") == []
    # The v1 list omits these kinds, because they would break legacy clients.
    assert await context.listed(ANNA) == []


async def test_reminder_is_sent_once_per_event_date(context: Context) -> None:
    for message in (created(), like(), follow()):
        await context.consume(message)
    notified_at: list[int] = []
    for hour in range(24 * 8):
        for _ in range(2):  # Simulates two replicas.
            await context.announcements.remind_once()
        await context.announce()
        notified_at += [hour] * (len(context.sockets.of("anna")) - len(notified_at))
        if hour == 24 * 6 + 20:  # Postpone the event after the first reminder.
            await context.consume(updated("2026-05-09T02:00:00"))
        context.clock.advance(hours=1)
    kinds = [push.data["type"] for push in context.sockets.of("anna")]
    assert kinds == ["reminder", "event-changed", "reminder"]
    assert notified_at == [24 * 7 - 6, 24 * 6 + 21, 24 * 7]


async def test_v2_list_includes_all_kinds_and_is_marked_read_explicitly(
    context: Context,
) -> None:
    replied = ReviewReplied(
        event_id="e",
        user_id="anna",
        organization_id="club",
        organization_name="Club",
        organization_avatar="",
    )
    for message in (follow("club", "anna"), replied, CHAT_MESSAGE, follow("bruno", "anna")):
        await context.consume(message)
    first = await context.notifications.page_v2(ANNA, None, 2)
    kinds = [(item.type, item.number) for item, _ in first.items]
    assert (kinds, first.has_more, first.unread) == (
        [("follow", 4), ("review-replied", 2)],
        True,
        3,
    )
    rest = await context.notifications.page_v2(ANNA, first.before, 2)
    assert ([item.number for item, _ in rest.items], rest.has_more) == ([1], False)
    await context.notifications.read_up_to(ANNA, 2)
    assert (await context.notifications.page_v2(ANNA, None, 9)).unread == 1


async def test_muted_kinds_are_not_delivered(context: Context) -> None:
    await context.notifications.set_preferences(CLUB, muted=frozenset({"like", "new_event"}))
    for message in (like(), follow(), follow("club", "anna")):
        await context.consume(message)
    assert [push.event for push in context.sockets.of("club")] == ["follow"]
    await context.notifications.set_preferences(CLUB, muted=frozenset())
    await context.consume(like("bruno"))
    assert [push.event for push in context.sockets.of("club")] == ["follow", "like"]


async def test_event_deletion_removes_its_notifications_and_announcements(context: Context) -> None:
    await context.consume(follow())
    await context.consume(published())
    await context.consume(like("bruno"))
    await context.consume(EventDeleted(event_id="e"))
    assert await context.announce() == 0
    assert await context.listed(CLUB) == [("follow", False)]


async def test_failed_payment_notifies_buyer_and_dispute_also_notifies_organizer(
    context: Context,
) -> None:
    await context.consume(OrderRejected(order_id="left", user_id="anna", event_id="e"))
    await context.consume(
        OrderRejected(order_id="slow", user_id="anna", event_id="e", payment_failed=True)
    )
    await context.consume(
        OrderDisputed(order_id="o", user_id="anna", event_id="e", creator_id="club")
    )
    for caller, kinds in (
        (ANNA, ["payment-disputed", "payment-failed"]),
        (CLUB, ["payment-disputed"]),
    ):
        listed = await context.notifications.page_v2(caller, None, 9)
        assert [item.type for item, _ in listed.items] == kinds
        assert await context.listed(caller) == []


async def test_organizer_is_notified_only_of_external_refunds(context: Context) -> None:
    ids: Any = {"user_id": "anna", "event_id": "e"}
    await context.consume(OrderRefunded(**ids, order_id="own", keeps_tickets=True))
    await context.consume(
        OrderRefunded(**ids, order_id="o", keeps_tickets=False, creator_id="club")
    )
    listed = await context.notifications.page_v2(CLUB, None, 9)
    entries = [(item.type, item.metadata["orderId"]) for item, _ in listed.items]
    assert entries == [("tickets-refunded", "o")]
    assert await context.listed(CLUB) == []


async def test_dispute_outcome_creates_separate_notification(context: Context) -> None:
    ids: dict[str, Any] = {
        "order_id": "o",
        "user_id": "anna",
        "event_id": "e",
        "creator_id": "club",
    }
    for outcome in (None, "won", "won"):
        await context.consume(OrderDisputed(**ids, outcome=outcome))
    for caller in (ANNA, CLUB):
        listed = await context.notifications.page_v2(caller, None, 9)
        assert [item.metadata.get("outcome") for item, _ in listed.items] == ["won", None]


async def test_second_dispute_of_order_creates_separate_notification(context: Context) -> None:
    for dispute_id in ("first", "second", "second"):
        await context.consume(
            OrderDisputed(order_id="o", user_id="anna", event_id="e", dispute_id=dispute_id)
        )
    assert len((await context.notifications.page_v2(ANNA, None, 9)).items) == 2


async def test_buyer_interest_lasts_until_last_order_is_refunded(context: Context) -> None:
    ids: Any = {"user_id": "anna", "event_id": "e"}
    for order_id in "ab":
        await context.consume(OrderConfirmed(**ids, order_id=order_id), 1)
    for order_id, keeps in (("a", True), ("b", False)):
        await context.consume(
            OrderRefunded(**ids, order_id=order_id, keeps_tickets=keeps, is_whole=True), 2
        )
        assert bool(await context.notifications.interests.list_subject_ids("anna")) is keeps


async def test_cancellation_and_order_notifications_survive_event_deletion(
    context: Context,
) -> None:
    ids: Any = {"order_id": "o", "user_id": "bruno", "event_id": "e", "event_name": "Notte"}
    await context.consume(like())
    await context.consume(OrderConfirmed(**ids, creator_id="club"))
    await context.consume(EventCancelled(event_id="e"))
    await context.consume(EventDeleted(event_id="e"))
    await context.consume(OrderRefunded(**ids, keeps_tickets=False))
    await context.announce()
    page = await context.notifications.page_v2(as_caller("bruno"), None, 9)
    assert [(item.type, item.metadata["eventName"]) for item, _ in page.items] == [
        ("event-cancelled", None),
        ("order-refunded", "Notte"),
        ("order-confirmed", "Notte"),
    ]
    liked = await context.notifications.page_v2(ANNA, None, 9)
    assert [item.type for item, _ in liked.items] == ["event-cancelled"]
    assert await context.notifications.interests.list_subject_ids("anna") == []


async def test_user_deletion_erases_data_and_ignores_late_messages(context: Context) -> None:
    for message in (follow(), like(), CHAT_MESSAGE, follow("club", "anna"), published()):
        await context.consume(message)
    await context.notifications.set_preferences(ANNA, muted=frozenset({"reminder"}))
    lines = [item async for item in context.data.export("anna")]
    items = [line.value for line in lines if isinstance(line, Item)]
    assert [item.get("type") for item in items] == ["follow", None, None, None]
    assert items[-1]["muted"] == ["reminder"]
    await context.consume(UserDeleted(id="anna"))
    assert context.sockets.disconnected == {"anna"}
    (receipt,) = [
        item.message for item in context.outbox.sent if isinstance(item.message, UserErased)
    ]
    assert receipt.removed == {
        "notifications": 5,
        "interests": 3,
        "blocks": 0,
        "privacy": 0,
        "profile copies": 0,
        "devices": 0,
    }
    for message in (follow(), like(), CHAT_MESSAGE, follow("club", "anna")):
        await context.consume(message)
    assert await context.announce() == 1
    assert await context.listed(CLUB) == []
    with pytest.raises(NotFoundError):
        await context.notifications.set_preferences(ANNA, muted=frozenset({"like"}))
    assert "anna" not in str(context.notifications.notifications.rows)  # type: ignore[attr-defined]


async def test_presence_is_hidden_until_users_have_a_conversation(context: Context) -> None:
    await context.consume(like())
    assert not await context.notifications.is_online(ANNA, "club")
    await context.consume(CHAT_MESSAGE, version=1)
    assert await context.notifications.is_online(ANNA, "club")


async def test_grouped_list_collapses_likes_of_same_event(context: Context) -> None:
    for name in ("ada", "bea"):
        await context.consume(like(name))
    await context.consume(follow("ada", "club"))
    for name in ("carla", "dora"):
        await context.consume(like(name))
    await context.consume(like("ada", "another"))

    async def page(before: int | None, limit: int) -> tuple[list[tuple[str, int, int]], int]:
        result = await context.notifications.page_v2(CLUB, before, limit, grouped=True)
        items = [(str(item.type), item.number, others) for item, others in result.items]
        return items, result.before if result.has_more else 0

    assert await page(None, 9) == ([("like", 6, 0), ("like", 5, 3), ("follow", 3, 0)], 0)
    assert await page(None, 2) == ([("like", 6, 0), ("like", 5, 3)], 5)
    assert await page(5, 2) == ([("follow", 3, 0)], 0)


async def test_repeated_likes_of_organization_suggest_follow_once(context: Context) -> None:
    for event_id in ("a", "b"):
        await context.consume(like("anna", event_id))
    assert context.sockets.of("anna") == []
    for event_id in ("c", "d"):
        await context.consume(like("anna", event_id))
    (suggestion,) = context.sockets.of("anna")
    assert suggestion.data["metadata"] == {"organizationId": "club"}
    await context.consume(follow("bruno", "club"))
    for event_id in ("a", "b", "c"):
        await context.consume(like("bruno", event_id))
    assert context.sockets.of("bruno") == []


async def test_order_notifies_buyer_and_organizer_and_refund_notifies_buyer(
    context: Context,
) -> None:
    order: Any = {"order_id": "o", "user_id": "anna", "event_id": "e"}
    for _ in range(2):
        await context.consume(OrderConfirmed(**order, creator_id="club"), 1)
    await context.consume(OrderRefunded(**order, keeps_tickets=False), 2)
    buyer_page = await context.notifications.page_v2(ANNA, None, 20)
    assert [item.type for item, _ in buyer_page.items] == ["order-refunded", "order-confirmed"]
    organizer_page = await context.notifications.page_v2(CLUB, None, 20)
    assert [item.type for item, _ in organizer_page.items] == ["tickets-sold"]
    assert await context.listed(ANNA) == []  # The v1 list omits both kinds.


async def test_buyer_with_several_orders_gets_one_cancellation(context: Context) -> None:
    await context.consume(EventCreated(event_id="e", creator_id="club", status="PUBLISHED"))
    await context.consume(like())
    for order in ("o", "p"):
        await context.consume(OrderConfirmed(order_id=order, user_id="anna", event_id="e"), 1)
    await context.consume(LikeDeleted(event_id="e", user_id="anna"))
    await context.consume(EventCancelled(event_id="e"))
    await context.announce()
    result = [item.type for item, _ in (await context.notifications.page_v2(ANNA, None, 20)).items]
    assert result.count("event-cancelled") == 1


async def test_attendance_notifies_followers(context: Context) -> None:
    await context.consume(follow("anna", "bruno"))
    attendance = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="bruno", user_name="Bruno", user_avatar=""
    )
    await context.consume(attendance)
    await context.announce()
    (result,) = (await context.notifications.page_v2(ANNA, None, 20)).items
    assert (result[0].type, result[0].metadata["userName"]) == ("friend-attending", "Bruno")


async def test_hiding_activity_removes_past_and_future_notifications(context: Context) -> None:
    await context.consume(follow("carla", "anna"))
    await context.consume(like())
    attendance = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="anna", user_name="Anna", user_avatar=""
    )
    await context.consume(attendance)
    await context.announce()
    assert await context.listed(CLUB) == [("like", False)]
    await context.consume(msgspec.structs.replace(attendance, event_id="next"))  # Left pending.
    hides = PrivacyUpdated(user_id="anna", hides_likes=True, hides_attendance=True)
    await context.consume(hides)
    await context.announce()
    await context.consume(msgspec.structs.replace(like(event_id="next"), hidden=True))
    assert await context.listed(CLUB) == []
    assert (await context.notifications.page_v2(as_caller("carla"), None, 9)).items == []


async def test_activity_arriving_after_privacy_change_stays_hidden(context: Context) -> None:
    await context.consume(follow("carla", "anna"))
    await context.consume(PrivacyUpdated(user_id="anna", hides_likes=True, hides_attendance=True))
    await context.consume(like())
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.consume(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    assert await context.listed(CLUB) == []
    assert (await context.notifications.page_v2(as_caller("carla"), None, 9)).items == []
    await context.consume(PrivacyUpdated(user_id="anna", hides_likes=False, hides_attendance=True))
    await context.consume(like(event_id="next"))
    assert await context.listed(CLUB) == [("like", False)]


async def test_full_refund_removes_attendance_notification(context: Context) -> None:
    await context.consume(follow("carla", "anna"))
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.consume(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    for keeps in (True, False):
        await context.consume(
            OrderRefunded(order_id="o", user_id="anna", event_id="e", keeps_tickets=keeps)
        )
        assert (
            len((await context.notifications.page_v2(as_caller("carla"), None, 9)).items) == keeps
        )


async def test_like_arriving_after_event_deletion_is_ignored(
    context: Context,
) -> None:
    await context.consume(EventDeleted(event_id="e"))
    await context.consume(like())
    assert await context.listed(CLUB) == []


async def test_creator_liking_own_event_gets_no_announcements(context: Context) -> None:
    await context.consume(like("club"))
    await context.consume(EventCancelled(event_id="e"))
    await context.announce()
    assert (await context.notifications.page_v2(CLUB, None, 9)).items == []


async def test_block_removes_attendance_notifications_about_blocked_user(context: Context) -> None:
    for follower, followed in (("anna", "bruno"), ("carla", "bruno")):
        await context.consume(follow(follower, followed))
    attendance = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="bruno", user_name="Bruno", user_avatar=""
    )
    await context.consume(attendance)
    await context.announce()
    await context.consume(BlockCreated(blocker_id="anna", blocked_id="bruno"))
    assert (await context.notifications.page_v2(ANNA, None, 9)).items == []
    assert len((await context.notifications.page_v2(as_caller("carla"), None, 9)).items) == 1


async def test_deleting_review_or_reply_removes_its_notification(context: Context) -> None:
    replied = ReviewReplied(
        event_id="e",
        user_id="anna",
        organization_id="band",
        organization_name="Band",
        organization_avatar="",
    )
    for deletion in (
        ReviewReplyDeleted(event_id="e", user_id="anna"),
        ReviewDeleted(creator_id="club", event_id="e", user_id="anna"),
    ):
        await context.consume(review())
        await context.consume(replied)
        assert len((await context.notifications.page_v2(ANNA, None, 9)).items) == 1
        await context.consume(deletion)
        assert (await context.notifications.page_v2(ANNA, None, 9)).items == []
    assert await context.listed(CLUB) == []


@pytest.mark.parametrize("overtaken_by", ["refund", "deletion"])
async def test_attendance_is_not_announced_after_refund_or_event_deletion(
    context: Context, overtaken_by: str
) -> None:
    await context.consume(follow("carla", "anna"))
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    attendance = AttendanceCreated(event_id="e", user_id="anna", **names)
    refund = OrderRefunded(order_id="o", user_id="anna", event_id="e", keeps_tickets=False)
    for message in (
        (attendance, refund)
        if overtaken_by == "refund"
        else (EventDeleted(event_id="e"), attendance)
    ):
        await context.consume(message)
    await context.announce()
    assert (await context.notifications.page_v2(as_caller("carla"), None, 9)).items == []


@pytest.mark.parametrize("limit", [1, 2, 9])
async def test_grouped_list_paginates_beyond_grouping_limit(
    context: Context, monkeypatch: pytest.MonkeyPatch, limit: int
) -> None:
    monkeypatch.setattr("services.notifications.application.notifications.MAX_GROUPED", 4)
    for number, event_id in enumerate("abacdeeeeefe"):
        await context.consume(like(f"u{number}", event_id))
    pages = [await context.notifications.page_v2(CLUB, None, limit, grouped=True)]
    while pages[-1].has_more:
        pages.append(
            await context.notifications.page_v2(CLUB, pages[-1].before, limit, grouped=True)
        )
    assert all(0 < len(page.items) <= limit for page in pages)
    assert sum(1 + others for page in pages for _, others in page.items) == 12


async def test_removed_event_end_time_is_announced(context: Context) -> None:
    date = "2026-05-08T20:00:00"
    end = "2026-05-09T02:00:00"
    for message in (replace(updated(date), end_date=end), like(), updated(date)):
        await context.consume(message)
    await context.announce()
    (metadata,) = [push.data["metadata"] for push in context.sockets.of("anna")]
    assert (metadata["before"]["endDate"], metadata.get("endDate")) == (end, None)


@pytest.mark.parametrize(
    "order",
    [
        "cancelled announced bought",
        "bought cancelled refunded announced",
        "bought cancelled announced refunded",
    ],
)
async def test_buyer_gets_one_cancellation_in_any_message_order(
    context: Context, order: str
) -> None:
    ids: Any = {"order_id": "o", "user_id": "anna", "event_id": "e"}
    messages = {
        "bought": OrderConfirmed(**ids),
        "refunded": OrderRefunded(**ids, keeps_tickets=False),
        "cancelled": EventCancelled(event_id="e"),
    }
    for step in order.split():
        await (context.announce() if step == "announced" else context.consume(messages[step]))
    listed = await context.notifications.page_v2(ANNA, None, 9)
    assert [item.type for item, _ in listed.items].count("event-cancelled") == 1


async def test_late_messages_do_not_promote_cancelled_event(context: Context) -> None:
    for followed in ("anna", "club"):
        await context.consume(follow("carla", followed))
    await context.consume(EventCancelled(event_id="e"), version=9)
    await context.consume(published(), version=2)
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.consume(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    assert (await context.notifications.page_v2(as_caller("carla"), None, 9)).items == []


async def test_draft_is_not_stored_until_it_is_published(context: Context) -> None:
    await context.consume(created(status="DRAFT"))
    assert await context.stores.events.get("e") is None
    await context.consume(updated("2026-05-09T20:00:00"))
    assert list(await context.stores.events.starting_between("2026-05-09", "2026-05-10")) == ["e"]


async def test_replayed_event_updates_are_not_announced_again(context: Context) -> None:
    await context.consume(like())
    for version in (1, 2, 2, 1, 2):
        await context.consume(updated(f"2026-05-1{version}T20:00:00"), version)
        await context.announce()
    assert [push.data["type"] for push in context.sockets.of("anna")] == ["event-changed"]
