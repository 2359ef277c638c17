"""Handlers of the broker messages that the notifications service consumes."""

from collections.abc import Sequence
from typing import NamedTuple

from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import (
    DELETED_USER_ID,
    ArtistAnnounced,
    AttendanceCreated,
    Block,
    BlockCreated,
    BlockDeleted,
    CollaboratorInvited,
    ComplimentaryOrderUpdated,
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
    EventDetails,
    EventPublished,
    EventUpdated,
    FollowCreated,
    FollowDeleted,
    GuestCodeRequested,
    GuestOrderConfirmed,
    GuestOrderDisputed,
    GuestOrderRefunded,
    GuestOrderRefundFailed,
    GuestOrderRefundHeld,
    GuestOrderRefundReleased,
    GuestOrderRejected,
    GuestOrderResendRequested,
    GuestOrderTicketReissued,
    LikeCreated,
    LikeDeleted,
    LostOrderRefunded,
    MessageCreated,
    MessageDeleted,
    MessageUpdated,
    NoticeCreated,
    OrderClaimed,
    OrderConfirmed,
    OrderDisputed,
    OrderRefunded,
    OrderRefundFailed,
    OrderRefundHeld,
    OrderRefundReleased,
    OrderRejected,
    OrderResendRequested,
    OrderTicketReissued,
    OrganizerMessageCreated,
    PaymentWarningReceived,
    PayoutUpdated,
    PrivacyUpdated,
    PublicationFailed,
    ResaleUpdated,
    RestrictionUpdated,
    ReviewCreated,
    ReviewDeleted,
    ReviewReplied,
    ReviewReplyDeleted,
    SaleAlertReleased,
    TeamMemberInvited,
    TicketHolderUpdated,
    TicketTransferExpired,
    TicketTransferOffered,
    UserDeleted,
    UserUpdated,
    WaitingListEntryUpdated,
)
from services.kit.chunked_job import ChunkedJob
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Batch, Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Blocks, Replica
from services.notifications.application import disputes, payloads, waiting_list
from services.notifications.application.announcements import AnnouncementUseCases
from services.notifications.application.likes import LikeUseCases
from services.notifications.application.moderation import ModerationUseCases
from services.notifications.application.notifier import Notifier
from services.notifications.application.orders import (
    OrderChange,
    OrderUseCases,
    buyer_metadata,
    order_metadata,
    ticket_metadata,
)
from services.notifications.application.payouts import PayoutChange, PayoutUseCases
from services.notifications.application.ports import Announcements, Events, Interests, Notifications
from services.notifications.application.publications import notify_failed_publication
from services.notifications.application.translations import has_outcome_text
from services.notifications.domain import (
    COMPLIMENTARY,
    GUEST_CODE,
    LOST,
    MODERATION_NOTICE,
    SALE_ALERT,
    TEAM_INVITATION,
    Event,
    Interest,
    Privacy,
    Profile,
)


class UseCases(NamedTuple):
    """The use cases and repositories that the message handlers call."""

    notifier: Notifier
    announcements: AnnouncementUseCases
    likes: LikeUseCases
    orders: OrderUseCases
    payouts: PayoutUseCases
    moderation: ModerationUseCases
    notifications: Notifications
    announcement_queue: Announcements
    interests: Interests
    events: Events
    blocks: Blocks
    privacy: Replica[Privacy]
    profiles: Replica[Profile]
    erasure: Erasure
    event_erasure: ChunkedJob


subscriptions = Subscriptions[UseCases]("notifications_queue", owner="notifications")
# Chat has its own queue, so that it does not wait behind a rush of sales. It is partitioned by
# conversation, so that one busy conversation does not delay all the others.
chat_subscriptions = subscriptions.add_queue("notifications_chat_queue", partitions=4)
# Users wait for their codes, so codes do not queue behind orders. Alternating with orders would
# also split the batches of both.
code_subscriptions = subscriptions.add_queue("notifications_codes_queue")


@subscriptions.add_queue("notifications_likes_queue").on_batch(LikeCreated, LikeDeleted)
async def _likes_changed(
    use_cases: UseCases, batch: Sequence[tuple[LikeCreated | LikeDeleted, Delivery]]
) -> None:
    await use_cases.likes.apply_batch([(message, delivery.version) for message, delivery in batch])


@subscriptions.on(FollowCreated)
async def _followed(use_cases: UseCases, message: FollowCreated, delivery: Delivery) -> None:
    await _store_follow(use_cases, message, delivery)
    metadata: payloads.FollowMetadata = {
        "followerId": message.follower_id,
        "followerName": message.follower_name,
        "followerAvatar": message.follower_avatar,
    }
    await use_cases.notifier.notify("follow", [message.followed_id], metadata, message.follower_id)


@subscriptions.on(FollowDeleted, idempotent=True)
async def _unfollowed(use_cases: UseCases, message: FollowDeleted, delivery: Delivery) -> None:
    await _store_follow(use_cases, message, delivery)


async def _store_follow(
    use_cases: UseCases, message: FollowCreated | FollowDeleted, delivery: Delivery
) -> None:
    """Store whether a user follows an account, unless one of the two was deleted."""
    ids = message.follower_id, message.followed_id
    if not await use_cases.interests.deleted(*ids):
        interest = Interest(
            user_id=message.follower_id,
            subject_id=message.followed_id,
            active=isinstance(message, FollowCreated),
        )
        await use_cases.interests.put_many([(":".join(ids), interest, delivery.version)])


@subscriptions.on(BlockCreated, BlockDeleted)
async def _block_changed(use_cases: UseCases, message: Block, delivery: Delivery) -> None:
    active = isinstance(message, BlockCreated)
    ids = (message.blocker_id, message.blocked_id)
    await use_cases.blocks.set_block(*ids, delivery.version, active=active)
    if active:
        # Force a concurrent "friend-attending" batch to retry, so that it sees the block.
        await use_cases.notifications.lock("friend-attending")
        delete_by_kind = use_cases.notifications.delete_by_kind
        for user_id, other in (ids, ids[::-1]):
            await delete_by_kind("friend-attending", other, user_id=user_id)


@subscriptions.on(PrivacyUpdated)
async def _privacy_updated(
    use_cases: UseCases, message: PrivacyUpdated, delivery: Delivery
) -> None:
    """Store a user's privacy settings, and delete notifications about activity now hidden."""
    # Notifications only ever mention future attendance.
    hides_attendance = message.hides_attendance or not message.shows_future_attendance
    privacy = Privacy(hides_likes=message.hides_likes, hides_attendance=hides_attendance)
    await use_cases.privacy.put(message.user_id, privacy, delivery.version)
    delete_by_kind = use_cases.notifications.delete_by_kind
    if message.hides_likes:
        await use_cases.likes.hide(message.user_id)
    if hides_attendance:
        await use_cases.announcement_queue.remove(message.user_id, "friend-attending")
        await delete_by_kind("friend-attending", message.user_id)


@subscriptions.on(ReviewCreated)
async def _reviewed(use_cases: UseCases, message: ReviewCreated, _: Delivery) -> None:
    if message.user_id == message.creator_id:
        return
    metadata: payloads.EventActivityMetadata = {
        "eventId": message.event_id,
        "userId": message.user_id,
        "userName": message.user_name,
        "userAvatar": message.user_avatar,
    }
    about = message.user_id, message.event_id
    await use_cases.notifier.notify("review", [message.creator_id], metadata, *about)


@subscriptions.on(ReviewReplied)
async def _review_replied(use_cases: UseCases, message: ReviewReplied, _: Delivery) -> None:
    metadata: payloads.ReviewReplyMetadata = {
        "eventId": message.event_id,
        "organizationId": message.organization_id,
        "organizationName": message.organization_name,
        "organizationAvatar": message.organization_avatar,
    }
    about = message.organization_id, message.event_id
    await use_cases.notifier.notify("review-replied", [message.user_id], metadata, *about)


@subscriptions.on(ReviewReplyDeleted)
async def _review_reply_deleted(
    use_cases: UseCases, message: ReviewReplyDeleted, _: Delivery
) -> None:
    delete_by_kind = use_cases.notifications.delete_by_kind
    await delete_by_kind("review-replied", message.event_id, user_id=message.user_id)


@subscriptions.on(ReviewDeleted)
async def _review_deleted(use_cases: UseCases, message: ReviewDeleted, _: Delivery) -> None:
    delete_by_kind = use_cases.notifications.delete_by_kind
    event_id = message.event_id
    await delete_by_kind("review", message.user_id, event_id, user_id=message.creator_id)
    await delete_by_kind("review-replied", event_id, user_id=message.user_id)


@subscriptions.on_batch(OrderConfirmed, OrderRefunded, GuestOrderConfirmed, GuestOrderRefunded)
async def _orders_changed(
    use_cases: UseCases, batch: Batch[OrderConfirmed | OrderRefunded]
) -> None:
    changes = [OrderChange(message, delivery.id, delivery.version) for message, delivery in batch]
    await use_cases.orders.apply_batch(changes)


@subscriptions.on(OrderResendRequested, GuestOrderResendRequested)
async def _resend_requested(
    use_cases: UseCases, message: OrderResendRequested, delivery: Delivery
) -> None:
    metadata = buyer_metadata(message)
    await use_cases.notifier.email("order-confirmed", message.user_id, metadata, key=delivery.id)


@subscriptions.on(OrderTicketReissued, GuestOrderTicketReissued)
async def _ticket_reissued(
    use_cases: UseCases, message: OrderTicketReissued, delivery: Delivery
) -> None:
    metadata = buyer_metadata(message)
    await use_cases.notifier.notify(
        "ticket-reissued", [message.user_id], metadata, message.order_id, key=delivery.id
    )


@subscriptions.on(TicketHolderUpdated)
async def _ticket_holder_updated(
    use_cases: UseCases, message: TicketHolderUpdated, delivery: Delivery
) -> None:
    await use_cases.orders.apply_holder_change(message, delivery.version)


@subscriptions.on(TicketTransferOffered)
async def _ticket_transfer_offered(
    use_cases: UseCases, message: TicketTransferOffered, _: Delivery
) -> None:
    # This is an outcome and not a kind, because release 0.2.0 cannot read an unknown kind.
    metadata = {**ticket_metadata(message), "outcome": "offered"}
    await use_cases.notifier.email(
        "transfer-accepted", message.user_id, metadata, key=message.transfer_id
    )


@subscriptions.on(TicketTransferExpired)
async def _ticket_transfer_expired(
    use_cases: UseCases, message: TicketTransferExpired, _: Delivery
) -> None:
    await use_cases.notifier.notify(
        "transfer-expired", [message.user_id], ticket_metadata(message), message.transfer_id
    )


@subscriptions.on(OrderClaimed)
async def _order_claimed(use_cases: UseCases, message: OrderClaimed, delivery: Delivery) -> None:
    await use_cases.orders.apply_claim(message, delivery.version)


@code_subscriptions.on_batch(GuestCodeRequested)
async def _guest_codes_requested(use_cases: UseCases, batch: Batch[GuestCodeRequested]) -> None:
    emails = [
        email
        for message, _ in batch
        for email in use_cases.notifier.create(
            GUEST_CODE,
            [DELETED_USER_ID],  # The recipient has no account.
            {"confirmationId": message.confirmation_id},
            key=message.confirmation_id,
        )
    ]
    await use_cases.notifier.email_queue.add(emails)


@subscriptions.on(ComplimentaryOrderUpdated)
async def _complimentary_order_updated(
    use_cases: UseCases, message: ComplimentaryOrderUpdated, delivery: Delivery
) -> None:
    """Queue an email to a recipient without an account, once per order and outcome or move."""
    if not has_outcome_text(COMPLIMENTARY, message.outcome):
        return
    metadata = {
        "eventId": message.event_id,
        "eventName": message.event_name,
        "orderId": message.order_id,
        "outcome": message.outcome,
    }
    key = f"{message.order_id}:{message.outcome}"
    if message.outcome == "moved":
        key += f":{delivery.version}"
    await use_cases.notifier.email(COMPLIMENTARY, DELETED_USER_ID, metadata, key=key)


@subscriptions.on_batch(WaitingListEntryUpdated)
async def _entries_updated(use_cases: UseCases, batch: Batch[WaitingListEntryUpdated]) -> None:
    messages = [(message, delivery.version) for message, delivery in batch]
    await waiting_list.notify_entries(use_cases.notifier, messages)


@subscriptions.on(ResaleUpdated)
async def _resale_updated(use_cases: UseCases, message: ResaleUpdated, delivery: Delivery) -> None:
    await waiting_list.notify_resale(use_cases.notifier, message, delivery.version)


@subscriptions.on(OrganizerMessageCreated)
async def _organizer_message_created(
    use_cases: UseCases, message: OrganizerMessageCreated, _: Delivery
) -> None:
    metadata: payloads.OrganizerMessageMetadata = {
        "creatorId": message.creator_id,
        "creatorName": message.creator_name,
        "eventId": message.event_id,
        "eventName": message.event_name,
        "subject": message.subject,
        "text": message.text,
    }
    about = message.creator_id, message.event_id
    await use_cases.announcements.announce(
        "organizer-message", message.event_id, metadata, *about, key=message.message_id
    )


@subscriptions.on(OrderRefundFailed, GuestOrderRefundFailed)
async def _refund_failed(
    use_cases: UseCases, message: OrderRefundFailed, delivery: Delivery
) -> None:
    recipients = {message.user_id: buyer_metadata(message)}
    if message.creator_id:
        recipients.setdefault(message.creator_id, order_metadata(message))
    for user_id, metadata in sorted(recipients.items()):
        await use_cases.notifier.notify(
            "refund-failed", [user_id], metadata, message.order_id, key=delivery.id
        )


@subscriptions.on(OrderRefundHeld, GuestOrderRefundHeld)
async def _refund_held(use_cases: UseCases, message: OrderRefundHeld, delivery: Delivery) -> None:
    metadata = {**buyer_metadata(message), "outcome": "held"}
    await use_cases.notifier.email("order-refunded", message.user_id, metadata, key=delivery.id)


@subscriptions.on(OrderRefundReleased, GuestOrderRefundReleased)
async def _refund_released(
    use_cases: UseCases, message: OrderRefundReleased, delivery: Delivery
) -> None:
    metadata = {**buyer_metadata(message), "outcome": "released"}
    await use_cases.notifier.email("order-refunded", message.user_id, metadata, key=delivery.id)


@subscriptions.on_batch(SaleAlertReleased)
async def _sale_alerts_released(use_cases: UseCases, batch: Batch[SaleAlertReleased]) -> None:
    emails = [
        email
        for message, delivery in batch
        for email in use_cases.notifier.create(
            SALE_ALERT,
            [DELETED_USER_ID],  # Only ticketing knows the recipient.
            {"alertId": message.alert_id, "eventId": message.event_id},
            key=delivery.id,
        )
    ]
    await use_cases.notifier.email_queue.add(emails)


@subscriptions.on(LostOrderRefunded)
async def _lost_order_refunded(
    use_cases: UseCases, message: LostOrderRefunded, _: Delivery
) -> None:
    """Queue one email for the buyer, and one per event and restore for the organizer."""
    fields = {"eventId": message.event_id, "eventName": message.event_name, "outcome": LOST}
    event = {name: value for name, value in fields.items() if value}
    order = {
        "lostOrderId": message.order_id,
        "orderNumber": message.order_number,
        "amount": message.amount,
        "currency": message.currency,
    }
    email = use_cases.notifier.email
    await email("order-refunded", DELETED_USER_ID, event | order, key=message.order_id)
    if message.creator_id:
        metadata = event | {"restoredTo": message.restored_to}
        key = f"{message.event_id}:{message.restored_to}"
        await email("tickets-refunded", message.creator_id, metadata, key=key)


@subscriptions.on(OrderRejected, GuestOrderRejected)
async def _rejected(use_cases: UseCases, message: OrderRejected, _: Delivery) -> None:
    """Notify the buyer that an order was cancelled, unless the buyer abandoned the checkout."""
    if not message.payment_failed and not message.is_called_off:
        return
    metadata = dict(buyer_metadata(message))
    if not message.payment_failed:
        metadata["outcome"] = "called-off"
    await use_cases.notifier.notify("payment-failed", [message.user_id], metadata, message.order_id)


@subscriptions.on(OrderDisputed, GuestOrderDisputed)
async def _disputed(use_cases: UseCases, message: OrderDisputed, _: Delivery) -> None:
    await disputes.notify_chargeback(use_cases.notifier, message)


@subscriptions.on(PaymentWarningReceived)
async def _warning_received(
    use_cases: UseCases, message: PaymentWarningReceived, _: Delivery
) -> None:
    await disputes.notify_warning(use_cases.notifier, message)


@subscriptions.on_batch(PayoutUpdated)
async def _payouts_updated(use_cases: UseCases, batch: Batch[PayoutUpdated]) -> None:
    changes = [PayoutChange(message, delivery.id, delivery.version) for message, delivery in batch]
    await use_cases.payouts.apply_batch(changes)


@subscriptions.on(TeamMemberInvited)
async def _team_member_invited(
    use_cases: UseCases, message: TeamMemberInvited, _: Delivery
) -> None:
    # The invitee may have no account, so the queued email belongs to the organization.
    metadata = {"invitationId": message.invitation_id}
    await use_cases.notifier.email(
        TEAM_INVITATION, message.organization_id, metadata, key=message.invitation_id
    )


@subscriptions.on_batch(AttendanceCreated)
async def _attendance_created(use_cases: UseCases, batch: Batch[AttendanceCreated]) -> None:
    await use_cases.orders.announce_attendance([message for message, _ in batch])


@chat_subscriptions.on_batch(MessageCreated)
async def _messages_created(use_cases: UseCases, batch: Batch[MessageCreated]) -> None:
    new_partners = []
    notifications = []
    for message, delivery in batch:
        user_ids = message.receiver_id, message.sender_id
        # The version is the conversation's revision, which is 1 for its first message.
        if delivery.version <= 1 and not any(map(is_guest_buyer, user_ids)):
            new_partners.append(user_ids)
        about = message.sender_id, message.message_id
        metadata = _new_message_metadata(message)
        notifications += use_cases.notifier.create("message", user_ids, metadata, *about)
        if is_guest_buyer(message.receiver_id) and message.message:
            reply = use_cases.notifier.create("message", [message.receiver_id], metadata, *about)
            await use_cases.notifier.email_queue.add(reply)
    if new_partners:
        await use_cases.notifications.add_partners(new_partners)
    await use_cases.notifier.notify_many(notifications)


def _new_message_metadata(message: MessageCreated) -> payloads.NewMessageMetadata:
    metadata: payloads.NewMessageMetadata = {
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
    return metadata


@chat_subscriptions.on(MessageUpdated)
async def _message_updated(
    use_cases: UseCases, message: MessageUpdated, delivery: Delivery
) -> None:
    await use_cases.notifications.update_metadata(message.message_id, {"message": message.message})
    user_ids = message.receiver_id, message.sender_id
    metadata: payloads.UpdatedMessageMetadata = {
        **_message_metadata(message),
        "message": message.message,
        "hasPicture": message.has_picture,
    }
    about = message.sender_id, message.message_id
    await use_cases.notifier.notify("message-updated", user_ids, metadata, *about, key=delivery.id)


@chat_subscriptions.on(MessageDeleted)
async def _message_deleted(use_cases: UseCases, message: MessageDeleted, _: Delivery) -> None:
    await use_cases.notifications.remove(message.message_id)
    user_ids = message.receiver_id, message.sender_id
    about = message.sender_id, message.message_id
    await use_cases.notifier.notify("message-deleted", user_ids, _message_metadata(message), *about)
    # Leave a tombstone, so that a dead-letter replay cannot restore the deleted chat message.
    await use_cases.interests.delete(message.message_id)


def _message_metadata(message: MessageUpdated | MessageDeleted) -> payloads.MessageMetadata:
    return {
        "conversationId": message.conversation_id,
        "messageId": message.message_id,
        "senderId": message.sender_id,
    }


@subscriptions.on(EventCreated, EventUpdated, idempotent=True)
async def _event_changed(use_cases: UseCases, message: EventDetails, delivery: Delivery) -> None:
    event = Event(
        status=message.status,
        name=message.name,
        date=message.date,
        end_date=message.end_date or "",
        location_name=message.location_name or "",
        location_address=message.location_address or "",
        site=message.site,
        time_zone=message.time_zone,
        minimum_age=message.minimum_age or 0,
        last_entry=message.last_entry or "",
        restricted_at=parse_instant(message.restricted_at) if message.restricted_at else None,
        is_unlisted=message.unlisted,
    )
    await use_cases.announcements.event_changed(
        message.event_id, event, delivery.version, delivery.occurred_at
    )


@subscriptions.on(EventPublished)
async def _published(use_cases: UseCases, message: EventPublished, delivery: Delivery) -> None:
    is_creator_deleted = await use_cases.interests.is_deleted(message.creator_id)
    event = Event(
        status="PUBLISHED",
        creator_id=None if is_creator_deleted else message.creator_id,
        name=message.name,
        is_unlisted=message.unlisted,
    )
    stored = await use_cases.events.put(message.event_id, event, delivery.version)
    if stored is not None and (stored.is_over or stored.is_unlisted):
        return
    metadata: payloads.EventMetadata = {
        "creatorId": message.creator_id,
        "creatorName": message.creator_name,
        "eventId": message.event_id,
        "eventName": message.name,
    }
    about = message.creator_id, message.event_id
    await use_cases.announcements.announce("new_event", message.creator_id, metadata, *about)


@subscriptions.on(ArtistAnnounced)
async def _artist_announced(
    use_cases: UseCases, message: ArtistAnnounced, delivery: Delivery
) -> None:
    await use_cases.announcements.announce_artist(message, delivery.id)


@subscriptions.on(EventCancelled)
async def _cancelled(use_cases: UseCases, message: EventCancelled, delivery: Delivery) -> None:
    await use_cases.announcements.event_cancelled(message.event_id, delivery.version)


@subscriptions.on(EventCompleted, idempotent=True)
async def _completed(use_cases: UseCases, message: EventCompleted, delivery: Delivery) -> None:
    event = Event(status="COMPLETED")
    await use_cases.events.put(message.event_id, event, delivery.version)


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, _: Delivery) -> None:
    await use_cases.event_erasure.run_pass(message.event_id)


@subscriptions.on(PublicationFailed)
async def _publication_failed(
    use_cases: UseCases, message: PublicationFailed, delivery: Delivery
) -> None:
    await notify_failed_publication(use_cases.notifier, message, delivery.version)


@subscriptions.on(CollaboratorInvited)
async def _invited(use_cases: UseCases, message: CollaboratorInvited, _: Delivery) -> None:
    metadata: payloads.EventMetadata = {
        "creatorId": message.creator_id,
        "creatorName": message.creator_name,
        "eventId": message.event_id,
        "eventName": message.event_name,
    }
    about = message.creator_id, message.event_id
    await use_cases.notifier.notify("collaboration-invited", [message.invitee_id], metadata, *about)


@subscriptions.on(UserUpdated, idempotent=True)
async def _user_updated(use_cases: UseCases, message: UserUpdated, delivery: Delivery) -> None:
    profile = Profile(message.name, message.avatar)
    await use_cases.profiles.put(message.id, profile, delivery.version)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(RestrictionUpdated)
async def _restriction_updated(
    use_cases: UseCases, message: RestrictionUpdated, delivery: Delivery
) -> None:
    await use_cases.moderation.apply(message, delivery.version)


@code_subscriptions.on(NoticeCreated)
async def _notice_created(use_cases: UseCases, message: NoticeCreated, _: Delivery) -> None:
    user_id = message.user_id or DELETED_USER_ID  # A reporter may have no account.
    metadata = {"noticeId": message.notice_id}
    # Force a concurrent erasure to retry, so that it deletes this email.
    await use_cases.notifications.lock(MODERATION_NOTICE)
    await use_cases.notifier.email(MODERATION_NOTICE, user_id, metadata, key=message.notice_id)
