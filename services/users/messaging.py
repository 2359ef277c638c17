"""Message handlers for verification emails, locales, deletion receipts, audits and notices."""

from services.contracts.messages import (
    ActionAudited,
    AdverseActionTaken,
    PersonalDataRead,
    SecurityNoticeObjected,
    SecurityNoticeRequested,
    UserCreated,
    UserErased,
    UserUpdated,
    VerificationRequested,
)
from services.contracts.security import NoticeKind
from services.kit.messaging.consumer import Delivery
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime.clock import parse_instant
from services.users.application.use_cases import UseCases

# The handlers run outside a transaction because they call Keycloak. Redelivery is harmless.
subscriptions = Subscriptions[UseCases]("users_queue", owner="users", transactional=False)


# Keycloak responds only after the SMTP server has accepted the email. The separate queue keeps a
# slow server from delaying security notices and erasures.
@subscriptions.add_queue("users_verification_queue").on(UserCreated)
async def _user_created(use_cases: UseCases, message: UserCreated, _: Delivery) -> None:
    await use_cases.passwords.send_initial_verification(message.id)


@subscriptions.on(UserUpdated)
async def _user_updated(use_cases: UseCases, message: UserUpdated, _: Delivery) -> None:
    # Use the stored language, not the message's, because messages can arrive out of order.
    await use_cases.passwords.sync_locale(message.id)


@subscriptions.on(UserErased)
async def _user_erased(use_cases: UseCases, message: UserErased, _: Delivery) -> None:
    await use_cases.receipts.collect(message)


@subscriptions.on(ActionAudited, idempotent=True)
async def _action_audited(use_cases: UseCases, message: ActionAudited, delivery: Delivery) -> None:
    await use_cases.audit_log.record(message, delivery.id, parse_instant(delivery.occurred_at))


@subscriptions.on(VerificationRequested)
async def _verification_requested(
    use_cases: UseCases, message: VerificationRequested, _: Delivery
) -> None:
    await use_cases.queue_emails.add_seller(message.organization_id)


@subscriptions.on(PersonalDataRead, idempotent=True)
async def _data_read(use_cases: UseCases, message: PersonalDataRead, delivery: Delivery) -> None:
    await use_cases.audit_log.record_read(message, parse_instant(delivery.occurred_at))


@subscriptions.on(AdverseActionTaken, idempotent=True)
async def _action_taken(
    use_cases: UseCases, message: AdverseActionTaken, delivery: Delivery
) -> None:
    await use_cases.adverse_actions.file(message, delivery.id, parse_instant(delivery.occurred_at))


@subscriptions.on(SecurityNoticeRequested, idempotent=True)
async def _notice_requested(
    use_cases: UseCases, message: SecurityNoticeRequested, delivery: Delivery
) -> None:
    await use_cases.security_notices.receive(message, delivery.id)


@subscriptions.on(SecurityNoticeObjected)
async def _notice_objected(
    use_cases: UseCases, message: SecurityNoticeObjected, delivery: Delivery
) -> None:
    # The revocation comes first, because it must not wait for Keycloak.
    if message.kind == NoticeKind.API_KEY_CREATED and message.target_id:
        await use_cases.api_keys.revoke_disputed(message.account_id, message.target_id)
    await use_cases.security_notices.sign_out_actor(message)
    if message.kind == NoticeKind.EMAIL_CHANGED and message.target_id:
        await use_cases.email_updates.undo(message.account_id, message.target_id)
    if message.kind == NoticeKind.DELETION_SCHEDULED:
        await use_cases.deletion_requests.cancel_if_disputed(message.account_id)
    if message.kind == NoticeKind.TWO_FACTOR_ENABLED:
        objected_at = parse_instant(delivery.occurred_at)
        await use_cases.second_factors.take_back(message.account_id, objected_at)
