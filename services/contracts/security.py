"""Step-up authentication and security notices (docs/adr/0092-step-up.md)."""

from datetime import timedelta
from enum import StrEnum
from typing import Final

STEP_UP_HEADER: Final = "X-Step-Up-Token"
STEP_UP_SECONDS: Final = 600
# An objection travels through the broker. A delayed action runs this long after its deadline.
OBJECTION_GRACE: Final = timedelta(minutes=15)
# Without step-up, a route of the old contract gives the owners this long to object to refunds.
REFUND_OBJECTION_PERIOD: Final = timedelta(hours=24)


class NoticeKind(StrEnum):
    """The subject of a security notice. Its texts are in `users/application/security/languages`."""

    PASSWORD_CHANGED = "password-changed"  # noqa: S105 - a kind, not a secret
    TWO_FACTOR_ENABLED = "two-factor-enabled"
    SECOND_FACTOR_ADDED = "second-factor-added"
    SECOND_FACTOR_REMOVED = "second-factor-removed"
    SECOND_FACTOR_RESET_REQUESTED = "second-factor-reset-requested"
    SESSIONS_ENDED = "sessions-ended"
    RECOVERY_CODES_CREATED = "recovery-codes-created"
    TEAM_ROLE_OFFERED = "team-role-offered"
    TEAM_ROLE_GRANTED = "team-role-granted"
    OWNER_REMOVED = "owner-removed"
    TEAM_POLICY_RELAXED = "team-policy-relaxed"
    API_KEY_CREATED = "api-key-created"
    EMAIL_CHANGED = "email-changed"
    UNVERIFIED_EMAIL_CHANGED = "unverified-email-changed"
    EMAIL_CHANGE_UNDONE = "email-change-undone"
    DELETION_SCHEDULED = "deletion-scheduled"
    ACCOUNT_DELETED = "account-deleted"
    ORGANIZATION_DELETED = "organization-deleted"
    CO_HOST_INVITED = "co-host-invited"
    MEMBER_LEFT = "member-left"
    SELLER_DETAILS_CHANGED = "seller-details-changed"
    PAYOUT_ACCOUNT_CREATED = "payout-account-created"
    PAYOUT_ACCOUNT_OPENED = "payout-account-opened"
    BANK_ACCOUNT_CHANGED = "bank-account-changed"
    PAYOUT_CHANGE_RESTORED = "payout-change-restored"
    PAYOUTS_RESUMED = "payouts-resumed"
    EVENT_CANCELLED = "event-cancelled"
    EVENT_CANCELLATION_SCHEDULED = "event-cancellation-scheduled"
    EVENT_REFUNDED = "event-refunded"
    EVENT_RETURNS_OPENED = "event-returns-opened"
    TICKET_TYPES_WITHDRAWN = "ticket-types-withdrawn"
    WITHDRAWAL_SCHEDULED = "withdrawal-scheduled"
    MANY_REFUNDS = "many-refunds"
    DATA_EXPORTED = "data-exported"
    WEBHOOK_ADDED = "webhook-added"
    WEBHOOK_PAUSED = "webhook-paused"
