"""Notifications about hidden content, moderation notices and the emails of an order."""

import uuid
from collections.abc import Mapping
from dataclasses import replace
from typing import Any
from unittest.mock import AsyncMock, patch

import pytest

from client import eventually
from fakes import Restrictions
from in_process.backend import Backend
from notifications.fakes import Sockets
from notifications.test_transactional_emails import ORDER, Mailroom
from notifications.test_use_cases import ALL, follow, like, review
from services.contracts import messages
from services.kit.messaging.consumer import Delivery
from services.kit.storage.mongo import Mongo
from services.notifications import messaging
from services.notifications.app import build_handler_dependencies, build_use_cases
from services.notifications.application import templates
from services.notifications.application.notifier import to_push
from services.notifications.application.order_emails import OrderEmails
from services.notifications.domain import PUSHED, notification
from services.notifications.realtime.pushes import PushDispatcher
from services.notifications.storage.email_queue import MongoEmailQueue
from services.notifications.storage.hidden_notifications import (
    MAX_UNFILTERED_EVENTS,
    HiddenNotifications,
)
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import mongo_stores

ORGANIZER_MESSAGE = messages.OrganizerMessageCreated(
    message_id="m",
    creator_id="club",
    creator_name="Club",
    event_id="e",
    event_name="Notte",
    subject="Pay again",
    text="By wire",
)
# Anna has a ticket for the club's event. Bruno likes the event, and follows Anna and the club.
HISTORY = (
    follow("bruno", "club"),
    follow("bruno", "anna"),
    messages.EventPublished(event_id="e", name="Notte", creator_id="club", creator_name="Club"),
    like("bruno"),
    ORDER,
    messages.AttendanceCreated(
        event_id="e", event_name="Notte", user_id="anna", user_name="Anna", user_avatar=""
    ),
    ORGANIZER_MESSAGE,
    review("anna"),
    messages.EventCancelled(event_id="e"),
    messages.OrderRefunded(order_id="o", user_id="anna", event_id="e", keeps_tickets=True),
)
ABOUT_EVENT = {
    "bruno new_event",
    "bruno friend-attending",
    "bruno event-cancelled",
    "anna organizer-message",
}
HIDDEN_BY_TARGET = {
    ("event", "e"): ABOUT_EVENT,
    ("profile", "club"): ABOUT_EVENT,
    ("profile", "bruno"): {"club follow", "club like", "anna follow"},
    ("review", "e:anna"): {"club review"},
}


def restriction(target_type: str, target_id: str, *measures: str) -> messages.RestrictionUpdated:
    return messages.RestrictionUpdated(
        target_type=target_type, target_id=target_id, measures=list(measures)
    )


async def live_numbers(store: MongoNotifications, user_id: str) -> list[int]:
    """Broadcast all of a user's notifications, and return the numbers that a socket receives."""
    numbers = []

    async def send(_event: str, data: Mapping[str, Any], _to: str) -> None:
        numbers.append(data["number"])

    dispatcher = PushDispatcher(store, send, AsyncMock())
    with patch.object(store, "latest_sequence_numbers", return_value={}):
        await dispatcher.add(user_id, "socket", 0)
    for item in reversed(await store.list_before(user_id, None, 99, with_blocked=True)):
        await dispatcher.deliver(user_id, item.number, to_push(item))
    return numbers


async def visible(store: MongoNotifications) -> set[str]:
    """Return "<user> <kind>" for each listed notification, and check that all channels agree."""
    names = set()
    for user_id in ("anna", "bruno", "club"):
        listed = await store.list_before(user_id, None, 99)
        numbers = sorted(item.number for item in listed)
        assert await store.count(user_id, "v2") == len(listed)
        assert await store.page(user_id, "v2", ALL) == listed
        assert await store.unread_after(user_id, 0, PUSHED, 99) == listed
        assert [push.number for push in await store.pushes_after(user_id, 0, 99)] == numbers
        assert await live_numbers(store, user_id) == numbers
        names |= {f"{user_id} {item.type}" for item in listed}
    return names


async def test_hidden_content_is_omitted_from_every_channel_until_reversed(database: Mongo) -> None:
    restrictions = Restrictions()
    stores = mongo_stores(database, restrictions)
    use_cases = build_use_cases(stores, Sockets())
    dependencies = build_handler_dependencies(stores, use_cases, AsyncMock(), AsyncMock())
    handlers = messaging.subscriptions.handlers(dependencies)
    for version, message in enumerate(HISTORY, start=1):
        await handlers[type(message)](message, Delivery(str(version), "k", version, ""))
        await use_cases.announcements.deliver_batch()
    store = MongoNotifications(database, restrictions)
    before = await visible(store)
    assert {"anna order-confirmed", "anna order-refunded", "anna event-cancelled"} <= before

    for target, hidden in HIDDEN_BY_TARGET.items():
        await restrictions.apply(restriction(*target, "hide"), 1)
        assert before - await visible(store) == hidden, target
        await restrictions.apply(restriction(*target), 1)
    assert await visible(store) == before

    await restrictions.apply(restriction("profile", "club", "suspend"), 2)
    await use_cases.user_data.erase("club")
    assert await database["events"].count_documents({"creatorId": "club"}) == 0
    assert ABOUT_EVENT.isdisjoint(await visible(store))

    await use_cases.notifier.notify("message", ["carla"], {"senderId": "bruno"}, "bruno", "m")
    await restrictions.apply(restriction("profile", "bruno", "hide"), 2)
    assert len(await store.pushes_after("carla", 0, 99)) == 1
    assert await store.unread_after("carla", 0, PUSHED, 99) == []


async def test_query_names_only_the_users_own_among_many_hidden_events(database: Mongo) -> None:
    restrictions = Restrictions()
    await restrictions.apply(restriction("profile", "club", "suspend"), 1)
    await database["events"].insert_many(
        {"_id": f"spam{number}", "creatorId": "club"} for number in range(MAX_UNFILTERED_EVENTS + 1)
    )
    rows = database["notifications"]
    await rows.insert_many(
        {"userId": user_id, "type": "new_event", "metadata": {"eventId": event_id}}
        for user_id, event_id in (("anna", "spam1"), ("anna", "party"), ("bruno", "spam2"))
    )
    conditions = await HiddenNotifications(database, rows, restrictions).conditions("anna")
    assert str(conditions).count("spam") == 1
    assert await rows.distinct("metadata.eventId", {"$or": conditions}) == ["spam1"]


async def test_queued_emails_of_suspended_organizer_are_dropped_except_tickets() -> None:
    mailroom = Mailroom()
    await mailroom.consume(ORDER)
    await mailroom.consume(ORGANIZER_MESSAGE)
    await mailroom.consume(messages.TeamMemberInvited(invitation_id="i", organization_id="club"))
    await mailroom.announce()
    await mailroom.consume(restriction("profile", "club", "suspend"))
    assert [tickets for _, _, tickets in await mailroom.flush()] == [b"tickets of o"]


@pytest.mark.parametrize("user_id", ["club", None])
async def test_notice_is_emailed_once_to_suspended_user_or_guest(user_id: str | None) -> None:
    mailroom = Mailroom()
    await mailroom.consume(restriction("profile", "club", "suspend"))
    for _ in range(2):
        await mailroom.consume(messages.NoticeCreated(notice_id="n", user_id=user_id))
    ((address, text, _),) = await mailroom.flush()
    assert address == "recipient of n"
    assert "http://app/it/reports/r#" in text


async def test_notice_is_escaped() -> None:
    content = templates.notice_email(await Mailroom().notice("n"), "http://app/")
    assert "<b>Fatti</b>" in content.text
    assert "<b>Fatti" not in content.html
    assert "<b>Apri" not in content.html
    assert '#"><b>' not in content.html


async def test_order_timeline_records_each_delivery_outcome(database: Mongo) -> None:
    queue = MongoEmailQueue(database)
    mailroom = Mailroom()
    mailroom.stores = replace(mailroom.stores, email_queue=queue)
    order = {"orderId": "o", "eventId": "e", "eventName": "Notte"}
    await queue.add([notification("order-confirmed", "anna", order, ["o"], mailroom.clock())])
    for is_down in (True, False):
        mailroom.is_down = is_down
        await mailroom.flush()
        mailroom.clock.advance(seconds=60)
    await queue.add([notification("ticket-reissued", "anna", order, ["o"], mailroom.clock())])
    with patch.object(mailroom, "send", return_value=False):
        await mailroom.flush()
    mailroom.clock.advance(seconds=60)
    for user_id in ("anna", "bruno"):
        await queue.add(
            [notification("event-cancelled", user_id, {"eventId": "e"}, [], mailroom.clock())]
        )
    mailroom.is_down = True
    mailroom.clock.advance(days=3)
    await mailroom.flush()

    page = await OrderEmails(queue=queue).timeline("o", ALL)
    assert [(entry.kind, entry.type, entry.reason) for entry in page.items] == [
        ("order-confirmed", "email-queued", None),
        ("order-confirmed", "email-failed", "unavailable"),
        ("order-confirmed", "email-sent", None),
        ("ticket-reissued", "email-queued", None),
        ("ticket-reissued", "email-failed", "rejected"),
        ("event-cancelled", "email-queued", None),
        ("event-cancelled", "email-failed", "expired"),
    ]


async def test_administrator_pages_through_order_emails(backend: Backend) -> None:
    admin = await backend.administrator()
    order_id = uuid.uuid4().hex
    await backend.publish(
        order_id, messages.OrderResendRequested(order_id=order_id, user_id=admin.id, event_id="e")
    )

    async def page(cursor: str = "") -> Any:
        path = f"/admin/orders/{order_id}/emails?limit=1&cursor={cursor}"
        return (await backend.notifications("GET", path, headers=admin.auth)).json()

    async def next_cursor() -> Any:
        return (await page()).get("nextCursor")

    (entry,) = (await page(await eventually(next_cursor)))["items"]
    assert entry == {"at": entry["at"], "type": "email-skipped", "kind": "order-confirmed"}


async def mailroom_with_holders() -> Mailroom:
    """Anna and a guest bought tickets, Zelda received one, and Bruno only likes the event."""
    mailroom = Mailroom()
    await mailroom.schedule(10)
    for message in (
        messages.EventPublished(event_id="e", name="Notte", creator_id="club", creator_name="Club"),
        like("bruno"),
        ORDER,
        messages.GuestOrderConfirmed(order_id="g", user_id="guest_g", event_id="e"),
        messages.TicketHolderUpdated(
            order_id="o",
            ticket_id="t",
            user_id="zelda",
            event_id="e",
            change="received",
            has_order_tickets=True,
            has_event_tickets=True,
        ),
    ):
        await mailroom.consume(message)
    await mailroom.flush()
    return mailroom


@pytest.mark.parametrize(
    ("target", "measure"), [(("profile", "club"), "suspend"), (("event", "e"), "hide")]
)
async def test_ticket_holders_are_emailed_once_when_event_is_hidden_and_restored(
    target: tuple[str, str], measure: str
) -> None:
    mailroom = await mailroom_with_holders()
    steps = {
        (measure,): "your tickets remain valid. If it is cancelled",
        (measure, "hold-payouts"): None,
        (): "Notte is available again",
    }
    for measures, expected in steps.items():
        await mailroom.consume(restriction(*target, *measures))
        texts = {address: text for address, text, _ in await mailroom.flush()}
        assert texts.keys() == ({"anna", "buyer of g", "zelda"} if expected else set())
        assert all(str(expected) in text for text in texts.values())
    assert await mailroom.stores.notifications.page("bruno", "v2", ALL, unread_only=False) == []


async def test_email_about_hidden_event_is_dropped_once_it_is_wrong() -> None:
    mailroom = await mailroom_with_holders()
    await mailroom.consume(restriction("profile", "club", "suspend"))
    await mailroom.consume(restriction("profile", "club"))
    assert not any("restricted" in text for _, text, _ in await mailroom.flush())

    await mailroom.consume(restriction("profile", "club", "suspend"))
    await mailroom.consume(messages.EventCancelled(event_id="e"))
    assert not any("restricted" in text for _, text, _ in await mailroom.flush())
