"""Handlers for the broker messages that the events service consumes."""

from typing import NamedTuple

from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import (
    Block,
    BlockCreated,
    BlockDeleted,
    EventDeleted,
    EventPublished,
    EventUpdated,
    Follow,
    FollowCreated,
    FollowDeleted,
    GuestOrderConfirmed,
    LikeCreated,
    LikeDeleted,
    OrderClaimed,
    OrderConfirmed,
    OrderRefunded,
    PrivacyUpdated,
    RestrictionUpdated,
    SecurityNoticeObjected,
    TicketHolderUpdated,
    TicketOffer,
    TicketTypeCreated,
    TicketTypeDeleted,
    TicketTypeUpdated,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
)
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.events.application.artist_announcements import ArtistAnnouncer
from services.events.application.background_changes import BackgroundChanges
from services.events.application.co_hosts import CoHostReview
from services.events.application.delayed_cancellations import DelayedCancellations
from services.events.application.enforcement import Enforcement
from services.events.application.feed import FeedUseCases
from services.events.application.models import Privacy, Profile, Relation, RelationKind, TicketType
from services.events.application.user_data import UserData
from services.events.domain.offers import Availability
from services.kit.chunked_job import ChunkedJob
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Batch, Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Replica


class UseCases(NamedTuple):
    """The dependencies of the message handlers."""

    artist_announcer: ArtistAnnouncer
    background: BackgroundChanges
    cancellations: DelayedCancellations
    co_host_review: CoHostReview
    enforcement: Enforcement
    feed: FeedUseCases
    profiles: Replica[Profile]
    privacy: Replica[Privacy]
    user_data: UserData
    erasure: Erasure
    event_erasure: ChunkedJob
    rescheduling: ChunkedJob
    renaming: ChunkedJob


# The queue is partitioned because, under CPU load, one consumer is too slow to clear a backlog.
subscriptions = Subscriptions[UseCases]("events-service-queue", owner="events", partitions=4)
# Likes and orders update the same event documents, so concurrent consumers would conflict.
popularity_subscriptions = subscriptions.add_queue("events_popularity_queue")


@subscriptions.on(UserCreated, UserUpdated)
async def _user_changed(use_cases: UseCases, message: UserProfile, delivery: Delivery) -> None:
    profile = Profile(message.role, message.name, tuple(message.interests or ()))
    await use_cases.profiles.put(message.id, profile, delivery.version)
    if message.role == ORGANIZATION:
        await use_cases.renaming.run_pass(message.id)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, delivery: Delivery) -> None:
    await use_cases.user_data.cancel_ended_since(message.id, parse_instant(delivery.occurred_at))
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(TicketTypeCreated, TicketTypeUpdated)
async def _price_changed(use_cases: UseCases, message: TicketOffer, delivery: Delivery) -> None:
    ticket_type = TicketType(
        price=message.price if message.upcoming_price is None else message.upcoming_price,
        event_id=message.event_id if isinstance(message, TicketTypeCreated) else None,
        currency=message.currency,
        availability=_availability(message),
        is_hidden=message.is_hidden,
    )
    await use_cases.background.set_price(message.ticket_type_id, ticket_type, delivery.version)


def _availability(offer: TicketOffer) -> Availability:
    if offer.is_available:
        return Availability.ON_SALE
    if offer.is_sold_out:
        return Availability.ENDED_SOLD_OUT if offer.is_sale_over else Availability.SOLD_OUT
    return Availability.ENDED if offer.upcoming_price is None else Availability.UPCOMING


@subscriptions.on(TicketTypeDeleted)
async def _price_removed(use_cases: UseCases, message: TicketTypeDeleted, _: Delivery) -> None:
    await use_cases.background.drop_price(message.ticket_type_id)


@popularity_subscriptions.on_batch(LikeCreated, LikeDeleted)
async def _likes_changed(use_cases: UseCases, batch: Batch[LikeCreated | LikeDeleted]) -> None:
    likes = [(_like(message, delivery), delivery.version) for message, delivery in batch]
    await use_cases.background.count_likes(await use_cases.feed.record_event_relations(likes))


def _like(message: LikeCreated | LikeDeleted, delivery: Delivery) -> Relation:
    at = parse_instant(delivery.occurred_at)
    since, until = (at, None) if isinstance(message, LikeCreated) else (None, at)
    return Relation(RelationKind.LIKE, message.user_id, message.event_id, until, since=since)


@popularity_subscriptions.on_batch(OrderConfirmed, OrderRefunded, GuestOrderConfirmed, OrderClaimed)
async def _orders_changed(
    use_cases: UseCases, batch: Batch[OrderConfirmed | OrderRefunded | OrderClaimed]
) -> None:
    orders = [
        (message.event_id, parse_instant(delivery.occurred_at))
        for message, delivery in batch
        if isinstance(message, OrderConfirmed)
    ]
    attendance = [
        (_attendance(message), _version_across_orders(delivery))
        for message, delivery in batch
        if not is_guest_buyer(message.user_id)
        and not (isinstance(message, OrderRefunded) and message.keeps_tickets)
    ]
    if orders:
        await use_cases.background.count_orders(orders)
    if attendance:
        await use_cases.feed.record_event_relations(attendance)


@popularity_subscriptions.on(TicketHolderUpdated)
async def _ticket_holder_updated(
    use_cases: UseCases, message: TicketHolderUpdated, delivery: Delivery
) -> None:
    if is_guest_buyer(message.user_id):
        return
    attendance = Relation(
        RelationKind.ATTENDANCE,
        message.user_id,
        message.event_id,
        is_refunded=not message.has_event_tickets,
    )
    await use_cases.feed.record_event_relations([(attendance, _version_across_orders(delivery))])


def _attendance(message: OrderConfirmed | OrderRefunded | OrderClaimed) -> Relation:
    is_refunded = isinstance(message, OrderRefunded)
    return Relation(
        RelationKind.ATTENDANCE, message.user_id, message.event_id, is_refunded=is_refunded
    )


def _version_across_orders(delivery: Delivery) -> int:
    """Return the message time in milliseconds, for use as the version of an attendance record.

    A user can have several orders for one event, and their own versions are not comparable.
    """
    return round(parse_instant(delivery.occurred_at).timestamp() * 1_000)


@subscriptions.on(FollowCreated, FollowDeleted)
async def _follow_changed(use_cases: UseCases, message: Follow, delivery: Delivery) -> None:
    until = parse_instant(delivery.occurred_at) if isinstance(message, FollowDeleted) else None
    relation = Relation(RelationKind.FOLLOW, message.follower_id, message.followed_id, until)
    await use_cases.feed.record_user_relation(relation, delivery.version)


@subscriptions.on(BlockCreated, BlockDeleted)
async def _block_changed(use_cases: UseCases, message: Block, delivery: Delivery) -> None:
    until = parse_instant(delivery.occurred_at) if isinstance(message, BlockDeleted) else None
    relation = Relation(RelationKind.BLOCK, message.blocker_id, message.blocked_id, until)
    await use_cases.feed.record_user_relation(relation, delivery.version)


@subscriptions.on(PrivacyUpdated, idempotent=True)
async def _privacy_updated(
    use_cases: UseCases, message: PrivacyUpdated, delivery: Delivery
) -> None:
    privacy = Privacy(message.hides_attendance, message.shows_future_attendance)
    await use_cases.privacy.put(message.user_id, privacy, delivery.version)


@subscriptions.on(EventPublished)
async def _published(use_cases: UseCases, message: EventPublished, _: Delivery) -> None:
    # The creator's profile may have arrived or changed while the event was being created.
    profile = await use_cases.profiles.get(message.creator_id)
    if profile is None or profile.name != message.creator_name:
        await use_cases.renaming.run_pass(message.creator_id)
    await use_cases.feed.invalidate(message.creator_id)
    await use_cases.enforcement.hide_pictures_of(message.creator_id)
    await use_cases.artist_announcer.event_changed(message.event_id)


@subscriptions.on(EventUpdated)
async def _updated(use_cases: UseCases, message: EventUpdated, _: Delivery) -> None:
    if message.status != "DRAFT":  # A draft has no attendees.
        await use_cases.rescheduling.run_pass(message.event_id)
        await use_cases.artist_announcer.event_changed(message.event_id)


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, _: Delivery) -> None:
    await use_cases.event_erasure.run_pass(message.event_id)
    await use_cases.artist_announcer.event_deleted(message.event_id)


@subscriptions.on(RestrictionUpdated)
async def _restriction_updated(
    use_cases: UseCases, message: RestrictionUpdated, delivery: Delivery
) -> None:
    await use_cases.enforcement.apply(message, delivery.version)


@subscriptions.on(SecurityNoticeObjected)
async def _notice_objected(
    use_cases: UseCases, message: SecurityNoticeObjected, _: Delivery
) -> None:
    if message.kind == NoticeKind.EVENT_CANCELLATION_SCHEDULED and message.target_id:
        await use_cases.cancellations.apply_objection(message.target_id)
    if message.kind == NoticeKind.CO_HOST_INVITED and message.target_id:
        await use_cases.co_host_review.apply_objection(message.account_id, message.target_id)
