"""The messages that notifications consume."""

from collections.abc import Sequence
from typing import NamedTuple

from services.contracts.messages import (
    AttendanceCreated,
    Block,
    BlockCreated,
    BlockDeleted,
    CollaboratorInvited,
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
    EventDetails,
    EventPublished,
    EventUpdated,
    FollowCreated,
    FollowDeleted,
    LikeCreated,
    LikeDeleted,
    MessageCreated,
    MessageDeleted,
    MessageUpdated,
    Order,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRejected,
    PrivacyUpdated,
    ReviewAnswerDeleted,
    ReviewAnswered,
    ReviewCreated,
    ReviewDeleted,
    UserDeleted,
    UserUpdated,
)
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.multi_pass import MultiPass
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.notifications import NotificationUseCases
from services.notifications.domain import Event, Interest, Privacy, Profile


class UseCases(NamedTuple):
    """What the handlers call."""

    notifications: NotificationUseCases
    announcements: AnnouncementUseCases
    likes: LikeUseCases
    erasure: Erasure
    event_erasure: MultiPass


subscriptions = Subscriptions[UseCases]("notifications_queue", owner="notifications")
# Chat has its own queue, so that it does not wait behind a rush of sales. It is partitioned by
# conversation, so that one busy conversation does not delay all the others.
chat_subscriptions = subscriptions.beside("notifications_chat_queue", partitions=4)


@subscriptions.on_batch("notifications_likes_queue", LikeCreated, LikeDeleted)
async def _likes_changed(
    use_cases: UseCases, batch: Sequence[tuple[LikeCreated | LikeDeleted, Delivery]]
) -> None:
    await use_cases.likes.changed([(message, delivery.version) for message, delivery in batch])


@subscriptions.on(FollowCreated)
async def _followed(use_cases: UseCases, message: FollowCreated, delivery: Delivery) -> None:
    await _interested(use_cases, message.follower_id, message.followed_id, delivery=delivery)
    metadata = {
        "followerId": message.follower_id,
        "followerName": message.follower_name,
        "followerAvatar": message.follower_avatar,
    }
    await use_cases.notifications.tell(
        "follow", [message.followed_id], metadata, message.follower_id
    )


@subscriptions.on(FollowDeleted)
async def _unfollowed(use_cases: UseCases, message: FollowDeleted, delivery: Delivery) -> None:
    ids = message.follower_id, message.followed_id
    await _interested(use_cases, *ids, delivery=delivery, active=False)


async def _interested(
    use_cases: UseCases,
    user_id: str,
    subject_id: str,
    *,
    delivery: Delivery,
    active: bool = True,
    order_id: str = "",
) -> None:
    """Keep whether somebody has an interest in something; each reason for one has its own."""
    interests = use_cases.notifications.interests
    if not await interests.deleted(user_id, subject_id):
        interest = Interest(
            user_id=user_id, subject_id=subject_id, active=active, is_order=bool(order_id)
        )
        key = f"{user_id}:{subject_id}:{order_id}" if order_id else f"{user_id}:{subject_id}"
        await interests.put(key, interest, delivery.version)


@subscriptions.on(BlockCreated, BlockDeleted)
async def _block_changed(use_cases: UseCases, message: Block, delivery: Delivery) -> None:
    active = isinstance(message, BlockCreated)
    ids = (message.blocker_id, message.blocked_id)
    await use_cases.notifications.blocks.set_block(*ids, delivery.version, active=active)
    if active:
        # Followers who are being told just now would be missed.
        await use_cases.notifications.notifications.lock("friend-goes")
        withdraw = use_cases.notifications.notifications.withdraw
        for user_id, other in (ids, ids[::-1]):
            await withdraw("friend-goes", other, user_id=user_id)


@subscriptions.on(PrivacyUpdated)
async def _hidden(use_cases: UseCases, message: PrivacyUpdated, delivery: Delivery) -> None:
    """Take back what others were told of somebody who hides it from now on."""
    # Notifications only ever mention future attendance.
    hides_attendance = message.hides_attendance or not message.shows_future_attendance
    privacy = Privacy(hides_likes=message.hides_likes, hides_attendance=hides_attendance)
    await use_cases.notifications.privacy.put(message.user_id, privacy, delivery.version)
    withdraw = use_cases.notifications.notifications.withdraw
    if message.hides_likes:
        await use_cases.likes.hide(message.user_id)
    if hides_attendance:
        await use_cases.announcements.announcements.remove(message.user_id, "friend-goes")
        await withdraw("friend-goes", message.user_id)


@subscriptions.on(ReviewCreated)
async def _reviewed(use_cases: UseCases, message: ReviewCreated, _: Delivery) -> None:
    if message.user_id == message.creator_id:
        return
    metadata = {
        "eventId": message.event_id,
        "userId": message.user_id,
        "userName": message.user_name,
        "userAvatar": message.user_avatar,
    }
    about = message.user_id, message.event_id
    await use_cases.notifications.tell("review", [message.creator_id], metadata, *about)


@subscriptions.on(ReviewAnswered)
async def _answered(use_cases: UseCases, message: ReviewAnswered, _: Delivery) -> None:
    metadata = {
        "eventId": message.event_id,
        "organizationId": message.organization_id,
        "organizationName": message.organization_name,
        "organizationAvatar": message.organization_avatar,
    }
    about = message.organization_id, message.event_id
    await use_cases.notifications.tell("review-answered", [message.user_id], metadata, *about)


@subscriptions.on(ReviewAnswerDeleted)
async def _unanswered(use_cases: UseCases, message: ReviewAnswerDeleted, _: Delivery) -> None:
    withdraw = use_cases.notifications.notifications.withdraw
    await withdraw("review-answered", message.event_id, user_id=message.user_id)


@subscriptions.on(ReviewDeleted)
async def _review_deleted(use_cases: UseCases, message: ReviewDeleted, _: Delivery) -> None:
    withdraw = use_cases.notifications.notifications.withdraw
    event_id = message.event_id
    await withdraw("review", message.user_id, event_id, user_id=message.creator_id)
    await withdraw("review-answered", event_id, user_id=message.user_id)


@subscriptions.on(OrderConfirmed)
async def _ordered(use_cases: UseCases, message: OrderConfirmed, delivery: Delivery) -> None:
    """Tell the buyer and who made the event; changes of it concern the buyer from now on."""
    await _holds_tickets(use_cases, message, delivery, active=True)
    metadata = _order(message)
    tell = use_cases.notifications.tell
    # Of the order alone: who paid reads it after the event is deleted, too.
    await tell("order-confirmed", [message.user_id], metadata, message.order_id)
    if message.creator_id and message.creator_id != message.user_id:
        about = message.event_id, message.order_id
        await tell("tickets-sold", [message.creator_id], metadata, *about)


@subscriptions.on(OrderRefunded)
async def _refunded(use_cases: UseCases, message: OrderRefunded, delivery: Delivery) -> None:
    is_partial = message.keeps_tickets and not message.is_whole
    await _holds_tickets(use_cases, message, delivery, active=is_partial)
    if not message.keeps_tickets:
        going = message.user_id, message.event_id
        await use_cases.announcements.announcements.stop("friend-goes", *going)
        await use_cases.notifications.notifications.withdraw("friend-goes", *going)
    tell = use_cases.notifications.tell
    metadata = _refund(message)
    key = delivery.id
    await tell("order-refunded", [message.user_id], metadata, message.order_id, key=key)
    if message.creator_id and message.creator_id != message.user_id:
        about = message.event_id, message.order_id
        await tell("tickets-refunded", [message.creator_id], metadata, *about, key=key)


@subscriptions.on(OrderRefundFailed)
async def _refund_failed(
    use_cases: UseCases, message: OrderRefundFailed, delivery: Delivery
) -> None:
    user_ids = sorted({message.user_id, message.creator_id or message.user_id})
    await use_cases.notifications.tell(
        "refund-failed", user_ids, _refund(message), message.order_id, key=delivery.id
    )


def _refund(message: OrderRefunded | OrderRefundFailed) -> dict[str, object]:
    if message.amount is None:
        return {**_order(message)}
    return {**_order(message), "amount": message.amount, "currency": message.currency}


@subscriptions.on(OrderRejected)
async def _rejected(use_cases: UseCases, message: OrderRejected, _: Delivery) -> None:
    """Tell who counts on tickets; who left the payment page knows that there are none."""
    if message.payment_failed:
        tell = use_cases.notifications.tell
        await tell("payment-failed", [message.user_id], _order(message), message.order_id)


@subscriptions.on(OrderDisputed)
async def _disputed(use_cases: UseCases, message: OrderDisputed, _: Delivery) -> None:
    both = sorted({message.user_id, message.creator_id or message.user_id})
    outcome = message.outcome or ""
    tell = use_cases.notifications.tell
    metadata = _order(message) | ({"outcome": outcome} if outcome else {})
    if message.dispute_id:
        metadata["disputeId"] = message.dispute_id
    key = outcome + (message.dispute_id or "")
    await tell("payment-disputed", both, metadata, message.order_id, key=key)


def _order(message: Order) -> dict[str, str]:
    metadata = {"eventId": message.event_id, "orderId": message.order_id}
    return {**metadata, "eventName": message.event_name} if message.event_name else metadata


async def _holds_tickets(
    use_cases: UseCases, message: Order, delivery: Delivery, *, active: bool
) -> None:
    ids = message.user_id, message.event_id
    # Versions count the changes of one order: each has an interest of its own.
    await _interested(use_cases, *ids, delivery=delivery, active=active, order_id=message.order_id)
    await use_cases.announcements.tell_if_cancelled(message.event_id, message.user_id)


@subscriptions.on(AttendanceCreated)
async def _goes(use_cases: UseCases, message: AttendanceCreated, _: Delivery) -> None:
    """Tell those who follow somebody where they go."""
    # What somebody did just before they hid it may be told after that.
    privacy = await use_cases.notifications.privacy.get(message.user_id)
    if privacy is not None and privacy.hides_attendance:
        return
    event = await use_cases.announcements.events.get(message.event_id)
    if event is not None and event.is_over:
        return
    metadata = {
        "eventId": message.event_id,
        "eventName": message.event_name,
        "userId": message.user_id,
        "userName": message.user_name,
        "userAvatar": message.user_avatar,
    }
    about = message.user_id, message.event_id
    await use_cases.announcements.announce("friend-goes", message.user_id, metadata, *about)


@chat_subscriptions.on(MessageCreated)
async def _written(use_cases: UseCases, message: MessageCreated, _: Delivery) -> None:
    metadata = {
        "conversationId": message.conversation_id,
        "senderId": message.sender_id,
        "senderName": message.sender_name,
        "senderAvatar": message.sender_avatar,
        "message": message.message,
        "messageId": message.message_id,
        "createdAt": message.created_at,
    }
    if message.event_id is not None:
        metadata["eventId"] = message.event_id
    both = message.receiver_id, message.sender_id
    about = message.sender_id, message.message_id
    await use_cases.notifications.notifications.add_partners(*both)
    await use_cases.notifications.tell("message", both, metadata, *about)


@chat_subscriptions.on(MessageUpdated)
async def _rewritten(use_cases: UseCases, message: MessageUpdated, delivery: Delivery) -> None:
    words = {"message": message.message}
    await use_cases.notifications.notifications.rewrite(message.message_id, words)
    both = message.receiver_id, message.sender_id
    metadata = {**_place(message), **words, "hasPicture": message.has_picture}
    about = message.sender_id, message.message_id
    await use_cases.notifications.tell("message-updated", both, metadata, *about, key=delivery.id)


@chat_subscriptions.on(MessageDeleted)
async def _withdrawn(use_cases: UseCases, message: MessageDeleted, _: Delivery) -> None:
    await use_cases.notifications.notifications.remove(message.message_id)
    both = message.receiver_id, message.sender_id
    about = message.sender_id, message.message_id
    await use_cases.notifications.tell("message-deleted", both, _place(message), *about)
    # Leaves a tombstone: its text may still come back from the dead letters.
    await use_cases.notifications.interests.delete(message.message_id)


def _place(message: MessageUpdated | MessageDeleted) -> dict[str, str]:
    return {
        "conversationId": message.conversation_id,
        "messageId": message.message_id,
        "senderId": message.sender_id,
    }


@subscriptions.on(EventCreated, EventUpdated)
async def _event_changed(use_cases: UseCases, message: EventDetails, delivery: Delivery) -> None:
    event = Event(
        status=message.status,
        name=message.name,
        date=message.date,
        end_date=message.end_date or "",
        location_name=message.location_name or "",
        location_address=message.location_address or "",
        time_zone=message.time_zone,
    )
    await use_cases.announcements.event_changed(message.event_id, event, delivery.version)


@subscriptions.on(EventPublished)
async def _published(use_cases: UseCases, message: EventPublished, delivery: Delivery) -> None:
    event = Event(status="PUBLISHED", name=message.name)
    known = await use_cases.announcements.events.put(message.event_id, event, delivery.version)
    if known is not None and known.is_over:
        return
    metadata = {
        "creatorId": message.creator_id,
        "creatorName": message.creator_name,
        "eventId": message.event_id,
        "eventName": message.name,
    }
    about = message.creator_id, message.event_id
    await use_cases.announcements.announce("new_event", message.creator_id, metadata, *about)


@subscriptions.on(EventCancelled)
async def _cancelled(use_cases: UseCases, message: EventCancelled, delivery: Delivery) -> None:
    await use_cases.announcements.event_cancelled(message.event_id, delivery.version)


@subscriptions.on(EventCompleted)
async def _completed(use_cases: UseCases, message: EventCompleted, delivery: Delivery) -> None:
    event = Event(status="COMPLETED")
    await use_cases.announcements.events.put(message.event_id, event, delivery.version)


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, _: Delivery) -> None:
    await use_cases.event_erasure.run_pass(message.event_id)


@subscriptions.on(CollaboratorInvited)
async def _invited(use_cases: UseCases, message: CollaboratorInvited, _: Delivery) -> None:
    metadata = {
        "creatorId": message.creator_id,
        "creatorName": message.creator_name,
        "eventId": message.event_id,
        "eventName": message.event_name,
    }
    about = message.creator_id, message.event_id
    await use_cases.notifications.tell(
        "collaboration-invited", [message.invitee_id], metadata, *about
    )


@subscriptions.on(UserUpdated)
async def _user_updated(use_cases: UseCases, message: UserUpdated, delivery: Delivery) -> None:
    profile = Profile(message.name, message.avatar)
    await use_cases.notifications.profiles.put(message.id, profile, delivery.version)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)
