"""The use cases of notifications on fakes: who is told what, once, and what is left of whom."""

from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from fakes import Blocks, Clock, Database, Intents, Outbox, Replica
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
    ReviewAnswerDeleted,
    ReviewAnswered,
    ReviewCreated,
    ReviewDeleted,
    UserDeleted,
    UserErased,
)
from services.contracts.personal_data import Item
from services.kit.erasure import EVENT_ERASURE, Erasure
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.messaging.consumer import Delivery
from services.kit.multi_pass import MultiPass
from services.notifications import messaging
from services.notifications.application import announcements
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.application.user_data import UserData
from services.notifications.domain import Event

ALL = Window(100, 0)


def as_caller(user_id: str) -> Identity:
    return Identity("s", user_id, frozenset(), "web", 0.0)


CLUB = as_caller("club")
ANNA = as_caller("anna")


class Context:
    """The whole context on fakes."""

    def __init__(self) -> None:
        self.database = Database()
        self.clock = Clock()
        self.sockets = Sockets()
        self.outbox = Outbox(self.database)
        interests = Interests(self.database)
        self.notifications = NotificationUseCases(
            notifications=Notifications(self.database),
            interests=interests,
            events=Events(self.database),
            announcements=Announcements(self.database),
            blocks=Blocks(self.database),
            privacy=Replica(self.database),
            profiles=Replica(self.database),
            email_queue=EmailQueue(self.database),
            subscriptions=Subscriptions(self.database),
            live=self.sockets,
            transaction=self.database.transaction,
            clock=self.clock,
        )
        stores = vars(self.notifications)
        self.announcements = AnnouncementUseCases(**stores)
        self.data = UserData(**stores)
        erasure = Erasure(
            "notifications",
            self.data,
            tombstones=interests,
            outbox=self.outbox,
            intents=Intents(self.database),
            transaction=self.database.transaction,
        )
        likes = LikeUseCases(**vars(self.notifications))
        of_events = MultiPass(
            EVENT_ERASURE, self.announcements.event_deleted, erasure.intents, erasure.transaction
        )
        handled = messaging.UseCases(
            self.notifications, self.announcements, likes, erasure, of_events
        )
        self._handlers = messaging.subscriptions.handlers(handled)
        self._version = 0

    async def told(self, message: contracts.Message, version: int = 0) -> None:
        """Handle a message as the consumer does."""
        self._version += 1
        number = version or self._version
        delivery = Delivery(f"m{number}", "k", number, self.clock().isoformat())
        handler = self._handlers[type(message)]
        await self.database.transaction(lambda: handler(message, delivery))

    async def announce(self) -> int:
        """Tell all followers who are still to be told, and return in how many batches."""
        batches = 0
        while await self.database.transaction(self.announcements.tell_some):
            batches += 1
        return batches

    async def listed(self, caller: Identity, asked: Window = ALL) -> list[tuple[str, bool]]:
        found = await self.notifications.page(caller, asked, unread_only=False)
        return [(one.type, one.read) for one in found.page.items]


@pytest.fixture
def context() -> Context:
    return Context()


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


WRITTEN = MessageCreated(
    receiver_id="club",
    conversation_id="c",
    sender_id="anna",
    sender_name="Anna",
    sender_avatar="a.jpg",
    message_id="m",
    message="Ciao",
    created_at="2026-05-01T20:00:00Z",
)


async def test_sockets_hear_what_existing_clients_know(context: Context) -> None:
    for message in (like(), follow(), review(), WRITTEN):
        await context.told(message)
    heard = context.sockets.of("club")
    assert [push.event for push in heard] == ["like", "follow", "review", "message"]
    who = {"userId": "anna", "userName": "Anna", "userAvatar": "a.jpg"}
    first = dict(heard[0].data)
    assert first.pop("id")
    assert first == {
        "type": "like",
        "metadata": {"eventId": "e", "eventName": "Notte", **who},
        "read": False,
        "createdAt": "2026-05-01T20:00:00Z",
    }
    assert heard[3].data == {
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
    # The other devices of who wrote show it, too.
    assert [push.event for push in context.sockets.of("anna")] == ["message"]


async def test_the_list_has_the_old_kinds_only_and_reading_it_marks_it_read(
    context: Context,
) -> None:
    for message in (like(), follow(), WRITTEN):
        await context.told(message)
    assert await context.notifications.unread(CLUB) == 2
    assert await context.listed(CLUB, Window(1, 0)) == [("follow", False)]
    assert await context.notifications.unread(CLUB) == 1
    assert await context.listed(CLUB) == [("follow", True), ("like", False)]
    assert await context.notifications.unread(CLUB) == 0
    assert await context.listed(ANNA) == []


async def test_the_same_about_the_same_is_told_once(context: Context) -> None:
    for _ in range(3):
        await context.told(like())
        await context.told(follow())
        await context.told(FollowDeleted(followed_id="club", follower_id="anna"))
    await context.told(like(event_id="another"))
    assert [kind for kind, _ in await context.listed(CLUB)] == ["like", "follow", "like"]


async def test_nobody_is_told_of_themselves_and_nothing_goes_to_nobody(context: Context) -> None:
    await context.told(like("club"))
    await context.told(review("club"))
    await context.told(like(creator_id=contracts.NOBODY))
    assert context.sockets.heard == {}


async def test_one_is_read_by_its_owner_alone(context: Context) -> None:
    await context.told(like())
    (found,) = (await context.notifications.page(CLUB, ALL, unread_only=True)).page.items
    await context.told(follow())
    other = next(one for one in context.sockets.of("club") if one.event == "follow").data["id"]
    for caller, wanted in ((ANNA, other), (CLUB, "unknown")):
        with pytest.raises(NotFoundError):
            await context.notifications.read(caller, str(wanted))
    assert await context.notifications.unread(CLUB) == 1
    await context.notifications.read(CLUB, str(other))
    await context.notifications.read(CLUB, found.id)
    assert await context.notifications.unread(CLUB) == 0
    with pytest.raises(ForbiddenError):
        await context.notifications.unread(Identity("s", None, frozenset(), "x", 0.0))


async def test_what_is_changed_or_taken_back_in_a_chat_is_not_told_later(context: Context) -> None:
    await context.told(WRITTEN)
    about = {"receiver_id": "club", "conversation_id": "c", "sender_id": "anna", "message_id": "m"}
    await context.told(MessageUpdated(**about, message="Buonasera", has_picture=False))
    stored = context.notifications.notifications
    assert isinstance(stored, Notifications)
    words = [row.metadata.get("message") for row in stored.rows.values()]
    assert words == ["Buonasera"] * 4
    await context.told(MessageDeleted(**about))
    await context.told(WRITTEN)  # as from the dead letters
    assert {row.type for row in stored.rows.values()} == {"message-deleted"}
    events = [push.event for push in context.sockets.of("club")]
    assert events == ["message", "message-updated", "message-deleted"]


async def test_all_followers_hear_of_a_publication_once_however_many(
    context: Context, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(announcements, "BATCH", 3)
    people = [f"u{number}" for number in range(7)]
    for one in people:
        await context.told(follow(one))
    await context.told(FollowDeleted(followed_id="club", follower_id="u2"))
    for event_id in ("e", "e", "another"):
        await context.told(published(event_id))
    assert await context.announce() == 6  # both take turns, and the last batch of each is empty
    for one in people:
        events = {push.data["metadata"]["eventId"] for push in context.sockets.of(one)}
        assert len(context.sockets.of(one)) == len(events)
        assert events == (set() if one == "u2" else {"e", "another"})
    await context.told(published())
    assert await context.announce() == 0


def created(date: str = "2026-05-08T20:00:00", status: EventStatus = "PUBLISHED") -> EventCreated:
    return EventCreated(event_id="e", creator_id="club", name="Notte", date=date, status=status)


def updated(date: str, status: EventStatus = "PUBLISHED") -> EventUpdated:
    return EventUpdated(event_id="e", name="Notte", date=date, status=status)


async def test_another_address_is_a_change_once_one_was_copied(context: Context) -> None:
    date = "2026-05-08T20:00:00"
    await context.announcements.events.put("e", Event(status="PUBLISHED", date=date), 0)
    await context.told(like())
    for address in ("Roma", "Roma", "Berlin"):
        await context.told(replace(updated(date), location_address=address))
    await context.announce()
    (told,) = [push.data["metadata"] for push in context.sockets.of("anna")]
    assert (told["before"]["locationAddress"], told["locationAddress"]) == ("Roma", "Berlin")


@pytest.mark.parametrize("pair", [("anna", "club"), ("club", "anna"), ("bruno", "club")])
async def test_nobody_is_suggested_to_follow_across_a_block(
    context: Context, pair: tuple[str, str]
) -> None:
    await context.told(BlockCreated(blocker_id=pair[0], blocked_id=pair[1]))
    for event_id in "abc":
        await context.told(replace(like(), event_id=event_id))
    listed = await context.notifications.newer(ANNA, None, 9)
    assert len(listed.items) == ("anna" not in pair)


async def test_who_likes_a_night_hears_of_another_time_and_that_it_is_cancelled(
    context: Context,
) -> None:
    for message in (created(), like(), like("bruno"), LikeDeleted(event_id="e", user_id="bruno")):
        await context.told(message)
    await context.told(updated("2026-05-08T20:00:00"))
    await context.told(updated("2026-05-09T20:00:00"))
    await context.told(updated("2026-05-01T20:00:00"), version=2)  # a late one
    await context.told(EventCancelled(event_id="e"))
    await context.announce()
    heard = context.sockets.of("anna")
    assert [(push.event, push.data["type"]) for push in heard] == [
        ("notification-v2", "event-changed"),
        ("notification-v2", "event-cancelled"),
    ]
    metadata = heard[0].data["metadata"]
    assert (metadata["date"], metadata["before"]["date"]) == (
        "2026-05-09T20:00:00",
        "2026-05-08T20:00:00",
    )
    assert context.sockets.of("bruno") == []
    # A list with them would break existing clients.
    assert await context.listed(ANNA) == []


async def test_a_week_goes_by_and_each_night_is_reminded_of_once(context: Context) -> None:
    for message in (created(), like(), follow()):
        await context.told(message)
    told_at: list[int] = []
    for hour in range(24 * 8):
        for _ in range(2):  # on two replicas
            await context.announcements.remind_once()
        await context.announce()
        told_at += [hour] * (len(context.sockets.of("anna")) - len(told_at))
        if hour == 24 * 6 + 20:  # put off when everybody had been told
            await context.told(updated("2026-05-09T02:00:00"))
        context.clock.advance(hours=1)
    kinds = [push.data["type"] for push in context.sockets.of("anna")]
    assert kinds == ["reminder", "event-changed", "reminder"]
    assert told_at == [24 * 7 - 6, 24 * 6 + 21, 24 * 7]


async def test_the_newer_list_has_every_kind_and_is_read_when_the_client_says_so(
    context: Context,
) -> None:
    answered = ReviewAnswered(
        event_id="e",
        user_id="anna",
        organization_id="club",
        organization_name="Club",
        organization_avatar="",
    )
    for message in (follow("club", "anna"), answered, WRITTEN, follow("bruno", "anna")):
        await context.told(message)
    first = await context.notifications.newer(ANNA, None, 2)
    kinds = [(one.type, one.number) for one, _ in first.items]
    assert (kinds, first.has_more, first.unread) == (
        [("follow", 4), ("review-answered", 2)],
        True,
        3,
    )
    rest = await context.notifications.newer(ANNA, first.before, 2)
    assert ([one.number for one, _ in rest.items], rest.has_more) == ([1], False)
    await context.notifications.read_up_to(ANNA, 2)
    assert (await context.notifications.newer(ANNA, None, 9)).unread == 1


async def test_what_is_muted_does_not_come(context: Context) -> None:
    await context.notifications.prefer(CLUB, muted=frozenset({"like", "new_event"}))
    for message in (like(), follow(), follow("club", "anna")):
        await context.told(message)
    assert [push.event for push in context.sockets.of("club")] == ["follow"]
    await context.notifications.prefer(CLUB, muted=frozenset())
    await context.told(like("bruno"))
    assert [push.event for push in context.sockets.of("club")] == ["follow", "like"]


async def test_an_event_that_is_deleted_is_told_of_no_more(context: Context) -> None:
    await context.told(follow())
    await context.told(published())
    await context.told(like("bruno"))
    await context.told(EventDeleted(event_id="e"))
    assert await context.announce() == 0
    assert await context.listed(CLUB) == [("follow", False)]


async def test_failed_and_disputed_payments_are_told_to_whom_they_concern(context: Context) -> None:
    await context.told(OrderRejected(order_id="left", user_id="anna", event_id="e"))
    await context.told(
        OrderRejected(order_id="slow", user_id="anna", event_id="e", payment_failed=True)
    )
    await context.told(OrderDisputed(order_id="o", user_id="anna", event_id="e", creator_id="club"))
    for caller, kinds in (
        (ANNA, ["payment-disputed", "payment-failed"]),
        (CLUB, ["payment-disputed"]),
    ):
        listed = await context.notifications.newer(caller, None, 9)
        assert [one.type for one, _ in listed.items] == kinds
        assert await context.listed(caller) == []


async def test_an_organization_hears_of_the_refunds_that_it_did_not_make(context: Context) -> None:
    ids: Any = {"user_id": "anna", "event_id": "e"}
    await context.told(OrderRefunded(**ids, order_id="own", keeps_tickets=True))
    await context.told(OrderRefunded(**ids, order_id="o", keeps_tickets=False, creator_id="club"))
    listed = await context.notifications.newer(CLUB, None, 9)
    told = [(one.type, one.metadata["orderId"]) for one, _ in listed.items]
    assert told == [("tickets-refunded", "o")]
    assert await context.listed(CLUB) == []


async def test_the_outcome_of_a_dispute_is_news_of_its_own(context: Context) -> None:
    ids = {"order_id": "o", "user_id": "anna", "event_id": "e", "creator_id": "club"}
    for outcome in (None, "won", "won"):
        await context.told(OrderDisputed(**ids, outcome=outcome))
    for caller in (ANNA, CLUB):
        listed = await context.notifications.newer(caller, None, 9)
        assert [one.metadata.get("outcome") for one, _ in listed.items] == ["won", None]


async def test_a_second_dispute_of_an_order_is_told_too(context: Context) -> None:
    for one in ("first", "second", "second"):
        await context.told(
            OrderDisputed(order_id="o", user_id="anna", event_id="e", dispute_id=one)
        )
    assert len((await context.notifications.newer(ANNA, None, 9)).items) == 2


async def test_a_night_concerns_a_buyer_until_the_last_order_is_refunded(context: Context) -> None:
    ids: Any = {"user_id": "anna", "event_id": "e"}
    for order_id in "ab":
        await context.told(OrderConfirmed(**ids, order_id=order_id), 1)
    for order_id, keeps in (("a", True), ("b", False)):
        await context.told(
            OrderRefunded(**ids, order_id=order_id, keeps_tickets=keeps, is_whole=True), 2
        )
        assert bool(await context.notifications.interests.subjects("anna")) is keeps


async def test_who_counted_on_a_night_is_told_though_it_is_deleted(context: Context) -> None:
    ids: Any = {"order_id": "o", "user_id": "bruno", "event_id": "e", "event_name": "Notte"}
    await context.told(like())
    await context.told(OrderConfirmed(**ids, creator_id="club"))
    await context.told(EventCancelled(event_id="e"))
    await context.told(EventDeleted(event_id="e"))
    await context.told(OrderRefunded(**ids, keeps_tickets=False))
    await context.announce()
    told = await context.notifications.newer(as_caller("bruno"), None, 9)
    assert [(one.type, one.metadata["eventName"]) for one, _ in told.items] == [
        ("event-cancelled", None),
        ("order-refunded", "Notte"),
        ("order-confirmed", "Notte"),
    ]
    liked = await context.notifications.newer(ANNA, None, 9)
    assert [one.type for one, _ in liked.items] == ["event-cancelled"]
    assert await context.notifications.interests.subjects("anna") == []


async def test_nothing_is_left_of_who_leaves_and_nothing_comes_late(context: Context) -> None:
    for message in (follow(), like(), WRITTEN, follow("club", "anna"), published()):
        await context.told(message)
    await context.notifications.prefer(ANNA, muted=frozenset({"reminder"}))
    lines = [one async for one in context.data.export("anna")]
    items = [line.value for line in lines if isinstance(line, Item)]
    assert [one.get("type") for one in items] == ["follow", None, None, None]
    assert items[-1]["muted"] == ["reminder"]
    await context.told(UserDeleted(id="anna"))
    assert context.sockets.expelled == {"anna"}
    (receipt,) = [one.message for one in context.outbox.sent if isinstance(one.message, UserErased)]
    assert receipt.removed == {
        "notifications": 5,
        "interests": 3,
        "blocks": 0,
        "privacy": 0,
        "profile copies": 0,
        "devices": 0,
    }
    for message in (follow(), like(), WRITTEN, follow("club", "anna")):
        await context.told(message)
    assert await context.announce() == 1
    assert await context.listed(CLUB) == []
    with pytest.raises(NotFoundError):
        await context.notifications.prefer(ANNA, muted=frozenset({"like"}))
    assert "anna" not in str(context.notifications.notifications.rows)  # type: ignore[attr-defined]


async def test_presence_is_hidden_until_users_have_a_conversation(context: Context) -> None:
    await context.told(like())
    assert not await context.notifications.is_online(ANNA, "club")
    await context.told(WRITTEN)
    assert await context.notifications.is_online(ANNA, "club")


async def test_what_says_the_same_of_the_same_can_be_one(context: Context) -> None:
    for name in ("ada", "bea"):
        await context.told(like(name))
    await context.told(follow("ada", "club"))
    for name in ("carla", "dora"):
        await context.told(like(name))
    await context.told(like("ada", "another"))

    async def page(before: int | None, limit: int) -> tuple[list[tuple[str, int, int]], int]:
        found = await context.notifications.newer(CLUB, before, limit, grouped=True)
        items = [(str(one.type), one.number, others) for one, others in found.items]
        return items, found.before if found.has_more else 0

    assert await page(None, 9) == ([("like", 6, 0), ("like", 5, 3), ("follow", 3, 0)], 0)
    assert await page(None, 2) == ([("like", 6, 0), ("like", 5, 3)], 5)
    assert await page(5, 2) == ([("follow", 3, 0)], 0)


async def test_who_likes_a_clubs_nights_is_asked_once_whether_to_follow(context: Context) -> None:
    for event_id in ("a", "b"):
        await context.told(like("anna", event_id))
    assert context.sockets.of("anna") == []
    for event_id in ("c", "d"):
        await context.told(like("anna", event_id))
    (told,) = context.sockets.of("anna")
    assert told.data["metadata"] == {"organizationId": "club"}
    await context.told(follow("bruno", "club"))
    for event_id in ("a", "b", "c"):
        await context.told(like("bruno", event_id))
    assert context.sockets.of("bruno") == []


async def test_buyer_and_organization_are_told_of_an_order_and_the_buyer_of_its_refund(
    context: Context,
) -> None:
    order: Any = {"order_id": "o", "user_id": "anna", "event_id": "e"}
    for _ in range(2):
        await context.told(OrderConfirmed(**order, creator_id="club"), 1)
    await context.told(OrderRefunded(**order, keeps_tickets=False), 2)
    mine = await context.notifications.newer(ANNA, None, 20)
    assert [one.type for one, _ in mine.items] == ["order-refunded", "order-confirmed"]
    theirs = await context.notifications.newer(CLUB, None, 20)
    assert [one.type for one, _ in theirs.items] == ["tickets-sold"]
    assert await context.listed(ANNA) == []  # existing clients know neither


async def test_who_has_tickets_hears_once_that_the_night_is_cancelled(context: Context) -> None:
    await context.told(EventCreated(event_id="e", creator_id="club", status="PUBLISHED"))
    await context.told(like())
    for order in ("o", "p"):
        await context.told(OrderConfirmed(order_id=order, user_id="anna", event_id="e"), 1)
    await context.told(LikeDeleted(event_id="e", user_id="anna"))
    await context.told(EventCancelled(event_id="e"))
    await context.announce()
    found = [one.type for one, _ in (await context.notifications.newer(ANNA, None, 20)).items]
    assert found.count("event-cancelled") == 1


async def test_followers_hear_where_somebody_goes(context: Context) -> None:
    await context.told(follow("anna", "bruno"))
    told = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="bruno", user_name="Bruno", user_avatar=""
    )
    await context.told(told)
    await context.announce()
    (found,) = (await context.notifications.newer(ANNA, None, 20)).items
    assert (found[0].type, found[0].metadata["userName"]) == ("friend-goes", "Bruno")


async def test_who_hides_is_named_to_nobody(context: Context) -> None:
    """Neither by what they do from then on, nor by what was told before."""
    await context.told(follow("carla", "anna"))
    await context.told(like())
    goes = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="anna", user_name="Anna", user_avatar=""
    )
    await context.told(goes)
    await context.announce()
    assert await context.listed(CLUB) == [("like", False)]
    await context.told(msgspec.structs.replace(goes, event_id="next"))  # still to be announced
    hides = PrivacyUpdated(user_id="anna", hides_likes=True, hides_attendance=True)
    await context.told(hides)
    await context.announce()
    await context.told(msgspec.structs.replace(like(event_id="next"), hidden=True))
    assert await context.listed(CLUB) == []
    assert (await context.notifications.newer(as_caller("carla"), None, 9)).items == []


async def test_nor_by_what_they_did_just_before_and_is_told_later(context: Context) -> None:
    await context.told(follow("carla", "anna"))
    await context.told(PrivacyUpdated(user_id="anna", hides_likes=True, hides_attendance=True))
    await context.told(like())
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.told(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    assert await context.listed(CLUB) == []
    assert (await context.notifications.newer(as_caller("carla"), None, 9)).items == []
    await context.told(PrivacyUpdated(user_id="anna", hides_likes=False, hides_attendance=True))
    await context.told(like(event_id="next"))
    assert await context.listed(CLUB) == [("like", False)]


async def test_who_was_paid_back_is_no_longer_said_to_go(context: Context) -> None:
    await context.told(follow("carla", "anna"))
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.told(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    for keeps in (True, False):
        await context.told(
            OrderRefunded(order_id="o", user_id="anna", event_id="e", keeps_tickets=keeps)
        )
        assert len((await context.notifications.newer(as_caller("carla"), None, 9)).items) == keeps


async def test_a_like_that_is_told_after_the_deletion_of_its_night_is_no_news(
    context: Context,
) -> None:
    await context.told(EventDeleted(event_id="e"))
    await context.told(like())
    assert await context.listed(CLUB) == []


async def test_who_likes_their_own_night_is_not_told_of_it(context: Context) -> None:
    await context.told(like("club"))
    await context.told(EventCancelled(event_id="e"))
    await context.announce()
    assert (await context.notifications.newer(CLUB, None, 9)).items == []


async def test_who_blocks_somebody_reads_no_more_where_they_go(context: Context) -> None:
    for follower, followed in (("anna", "bruno"), ("carla", "bruno")):
        await context.told(follow(follower, followed))
    goes = AttendanceCreated(
        event_id="e", event_name="Notte", user_id="bruno", user_name="Bruno", user_avatar=""
    )
    await context.told(goes)
    await context.announce()
    await context.told(BlockCreated(blocker_id="anna", blocked_id="bruno"))
    assert (await context.notifications.newer(ANNA, None, 9)).items == []
    assert len((await context.notifications.newer(as_caller("carla"), None, 9)).items) == 1


async def test_a_review_and_an_answer_that_are_taken_back_leave_the_lists(context: Context) -> None:
    answered = ReviewAnswered(
        event_id="e",
        user_id="anna",
        organization_id="band",
        organization_name="Band",
        organization_avatar="",
    )
    for gone in (
        ReviewAnswerDeleted(event_id="e", user_id="anna"),
        ReviewDeleted(creator_id="club", event_id="e", user_id="anna"),
    ):
        await context.told(review())
        await context.told(answered)
        assert len((await context.notifications.newer(ANNA, None, 9)).items) == 1
        await context.told(gone)
        assert (await context.notifications.newer(ANNA, None, 9)).items == []
    assert await context.listed(CLUB) == []


@pytest.mark.parametrize("overtaken_by", ["refund", "deletion"])
async def test_nobody_is_said_to_go_who_no_longer_does(context: Context, overtaken_by: str) -> None:
    await context.told(follow("carla", "anna"))
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    goes = AttendanceCreated(event_id="e", user_id="anna", **names)
    refund = OrderRefunded(order_id="o", user_id="anna", event_id="e", keeps_tickets=False)
    for message in (
        (goes, refund) if overtaken_by == "refund" else (EventDeleted(event_id="e"), goes)
    ):
        await context.told(message)
    await context.announce()
    assert (await context.notifications.newer(as_caller("carla"), None, 9)).items == []


@pytest.mark.parametrize("limit", [1, 2, 9])
async def test_a_grouped_list_goes_on_beyond_what_is_grouped_at_once(
    context: Context, monkeypatch: pytest.MonkeyPatch, limit: int
) -> None:
    monkeypatch.setattr("services.notifications.application.notifications.MAX_GROUPED", 4)
    for number, event_id in enumerate("abacdeeeeefe"):
        await context.told(like(f"u{number}", event_id))
    parts = [await context.notifications.newer(CLUB, None, limit, grouped=True)]
    while parts[-1].has_more:
        parts.append(await context.notifications.newer(CLUB, parts[-1].before, limit, grouped=True))
    assert all(0 < len(part.items) <= limit for part in parts)
    assert sum(1 + others for part in parts for _, others in part.items) == 12


async def test_an_end_that_is_taken_away_is_a_change(context: Context) -> None:
    date = "2026-05-08T20:00:00"
    end = "2026-05-09T02:00:00"
    for message in (replace(updated(date), end_date=end), like(), updated(date)):
        await context.told(message)
    await context.announce()
    (told,) = [push.data["metadata"] for push in context.sockets.of("anna")]
    assert (told["before"]["endDate"], told.get("endDate")) == (end, None)


@pytest.mark.parametrize(
    "order",
    [
        "cancelled announced bought",
        "bought cancelled refunded announced",
        "bought cancelled announced refunded",
    ],
)
async def test_a_buyer_hears_once_of_a_cancellation_in_any_order(
    context: Context, order: str
) -> None:
    ids: Any = {"order_id": "o", "user_id": "anna", "event_id": "e"}
    messages = {
        "bought": OrderConfirmed(**ids),
        "refunded": OrderRefunded(**ids, keeps_tickets=False),
        "cancelled": EventCancelled(event_id="e"),
    }
    for step in order.split():
        await (context.announce() if step == "announced" else context.told(messages[step]))
    listed = await context.notifications.newer(ANNA, None, 9)
    assert [one.type for one, _ in listed.items].count("event-cancelled") == 1


async def test_late_messages_invite_nobody_to_a_cancelled_night(context: Context) -> None:
    for followed in ("anna", "club"):
        await context.told(follow("carla", followed))
    await context.told(EventCancelled(event_id="e"), version=9)
    await context.told(published(), version=2)
    names = {"event_name": "Notte", "user_name": "Anna", "user_avatar": ""}
    await context.told(AttendanceCreated(event_id="e", user_id="anna", **names))
    await context.announce()
    assert (await context.notifications.newer(as_caller("carla"), None, 9)).items == []
