"""The messages that ticketing consumes."""

from typing import NamedTuple

from services.contracts.messages import (
    EventCancelled,
    EventCompleted,
    EventCreated,
    EventDeleted,
    EventPublished,
    EventRef,
    EventUpdated,
    RestrictionUpdated,
    SecurityNoticeObjected,
    UserCreated,
    UserDeleted,
    UserProfile,
    UserUpdated,
    VerificationDenialReversed,
)
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.kit.erasure import Erasure
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime.clock import parse_instant
from services.kit.storage.ports import Replica
from services.ticketing.accounting.application.measures import MeasureUseCases
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.application.verifications import VerificationUseCases
from services.ticketing.accounting.domain.identities import mailbox_key
from services.ticketing.audience.application.subscriptions import SubscriptionUseCases
from services.ticketing.catalog.application.events import EventUseCases
from services.ticketing.catalog.application.withdrawals import Withdrawals
from services.ticketing.core.domain import events
from services.ticketing.core.domain.events import Event, User
from services.ticketing.reports.storage.summaries import MongoSummaries

PAYOUT_CHANGES = frozenset(
    {
        NoticeKind.SELLER_DETAILS_CHANGED,
        NoticeKind.PAYOUT_ACCOUNT_CREATED,
        NoticeKind.BANK_ACCOUNT_CHANGED,
        NoticeKind.PAYOUT_CHANGE_RESTORED,
    }
)


class UseCases(NamedTuple):
    """The dependencies of ticketing's message handlers."""

    events: EventUseCases
    users: Replica[User]
    erasure: Erasure
    measures: MeasureUseCases
    verifications: VerificationUseCases
    payout_guard: PayoutGuard
    withdrawals: Withdrawals
    summaries: MongoSummaries
    email_subscriptions: SubscriptionUseCases


subscriptions = Subscriptions[UseCases]("ticketing_queue", owner="ticketing")


@subscriptions.on(UserCreated, UserUpdated, idempotent=True)
async def _user_changed(use_cases: UseCases, message: UserProfile, delivery: Delivery) -> None:
    user = User(
        language=message.language,
        name=message.name,
        username=message.username,
        mailbox_key=mailbox_key(message.email),
    )
    if stored := await use_cases.users.put(message.id, user, delivery.version):
        await use_cases.summaries.apply_profile(message.id, stored)
        # A delayed message must not move the subscriptions back to an earlier address.
        if isinstance(message, UserUpdated) and stored.mailbox_key == user.mailbox_key:
            await use_cases.email_subscriptions.apply_address(message.id, message.email)
    if isinstance(message, UserUpdated) and message.role == ORGANIZATION:
        await use_cases.verifications.apply_profile_change(message.id)


@subscriptions.on(UserDeleted)
async def _user_deleted(use_cases: UseCases, message: UserDeleted, _: Delivery) -> None:
    await use_cases.erasure.user_deleted(message.id)


@subscriptions.on(EventCreated, idempotent=True)
async def _event_created(use_cases: UseCases, message: EventCreated, delivery: Delivery) -> None:
    await use_cases.events.apply_creation(
        message.event_id, events.from_message(message), delivery.version
    )


@subscriptions.on(EventUpdated)
async def _event_updated(use_cases: UseCases, message: EventUpdated, delivery: Delivery) -> None:
    await use_cases.events.apply_change(
        message.event_id, events.from_message(message), delivery.version
    )


@subscriptions.on(EventPublished)
async def _published(use_cases: UseCases, message: EventPublished, delivery: Delivery) -> None:
    event = Event(
        creator_id=message.creator_id,
        status="PUBLISHED",
        title=message.name,
        is_unlisted=message.unlisted,
    )
    await use_cases.events.apply_change(message.event_id, event, delivery.version)


@subscriptions.on(EventCancelled)
async def _cancelled(use_cases: UseCases, message: EventRef, delivery: Delivery) -> None:
    await use_cases.events.apply_change(
        message.event_id, Event(status="CANCELLED"), delivery.version
    )


@subscriptions.on(EventCompleted)
async def _completed(use_cases: UseCases, message: EventRef, delivery: Delivery) -> None:
    await use_cases.events.apply_change(
        message.event_id, Event(status="COMPLETED"), delivery.version
    )


@subscriptions.on(EventDeleted)
async def _event_deleted(use_cases: UseCases, message: EventDeleted, delivery: Delivery) -> None:
    await use_cases.events.apply_deletion(message.event_id, parse_instant(delivery.occurred_at))


@subscriptions.on(RestrictionUpdated)
async def _restriction_updated(
    use_cases: UseCases, message: RestrictionUpdated, delivery: Delivery
) -> None:
    await use_cases.measures.apply(message, delivery.version)


@subscriptions.on(VerificationDenialReversed)
async def _denial_reversed(
    use_cases: UseCases, message: VerificationDenialReversed, _: Delivery
) -> None:
    await use_cases.verifications.approve_after_reversal(
        message.organization_id, message.fingerprint
    )


@subscriptions.on(SecurityNoticeObjected)
async def _notice_objected(
    use_cases: UseCases, message: SecurityNoticeObjected, _: Delivery
) -> None:
    if message.kind in PAYOUT_CHANGES:
        await use_cases.payout_guard.apply_objection(message.account_id)
    elif message.kind == NoticeKind.WITHDRAWAL_SCHEDULED and message.target_id:
        await use_cases.withdrawals.apply_objection(message.target_id)
