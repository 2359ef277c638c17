"""Data classes of account security."""

from datetime import datetime, timedelta
from typing import Final, Literal

import msgspec

from services.contracts.security import OBJECTION_GRACE, NoticeKind

# Keycloak's names for the types of credentials.
AUTHENTICATOR: Final = "otp"
PASSKEY: Final = "webauthn"
RECOVERY_CODES: Final = "recovery-authn-codes"
SECOND_FACTOR_TYPES: Final = (AUTHENTICATOR, PASSKEY, RECOVERY_CODES)
# The error code for an account whose second factor only Keycloak's sign-in page can check.
PASSKEY_REQUIRED: Final = "passkey-required"

AddedFactor = Literal["authenticator", "passkey", "recovery-codes"]

# How long the link in an email can undo a change of address or a first factor, or stop a deletion.
UNDO_PERIOD: Final = timedelta(days=7)


class SecurityNotice(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A stored `SecurityNoticeRequested` message.

    Args:
        recipient_ids: The recipients at the time of the change. An attacker who then removes the
            owners from the team cannot stop them from objecting.
        email: Replaces the account's current address, such as with the previous one.
        language: The language of a deleted account.
        expires_at: Shortens the notice's retention.
    """

    id: str
    kind: str
    account_id: str
    recipient_ids: tuple[str, ...]
    created_at: datetime
    actor_id: str | None = None
    target_id: str | None = None
    target_label: str | None = None
    email: str | None = None
    language: str | None = None
    expires_at: datetime | None = None
    objection_deadline: datetime | None = None
    objected_at: datetime | None = None

    def may_object(self, user_id: str) -> bool:
        """Return whether a recipient gets an objection link.

        Only the old address can undo a change of address. If an owner could, the account might
        return to a mailbox that no longer exists. Likewise, no owner can remove the account's
        password and second factors.
        """
        is_personal = self.kind in {NoticeKind.EMAIL_CHANGED, NoticeKind.TWO_FACTOR_ENABLED}
        is_entitled = not is_personal or user_id == self.account_id
        return self.objection_deadline is not None and is_entitled

    def accepts_objection(self, now: datetime) -> bool:
        """Return whether a recipient can still object."""
        deadline = self.objection_deadline
        return deadline is not None and now < deadline and self.objected_at is None


class SecondFactor(msgspec.Struct, frozen=True, kw_only=True):
    """A Keycloak credential other than the password.

    Args:
        type: one of `SECOND_FACTOR_TYPES`.
        label: the name that the user gave to the device.
        remaining: the number of unused recovery codes, or ``None`` for other types.
    """

    id: str
    type: str
    label: str
    created_at: datetime
    remaining: int | None = None


class EmailChange(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A requested, confirmed or undone change of an account's email address.

    Args:
        number: Orders the changes of one account.
        old_email: The address at the time of the confirmation, if it was verified. An unverified
            address may be a stranger's, so it cannot undo the change.
        reserved_names: The sign-in names that no other account may take until `expires_at`.
        case_ids: The moderation cases that apply to the account because of the new address.
    """

    id: str
    user_id: str
    number: int
    new_email: str
    expires_at: datetime
    confirmed_at: datetime | None = None
    old_email: str | None = None
    reserved_names: tuple[str, ...] = ()
    case_ids: tuple[str, ...] = ()
    is_undone: bool = False

    @property
    def is_undoable(self) -> bool:
        """Whether the old address can still recover the account."""
        return self.old_email is not None and not self.is_undone


class LoginSession(msgspec.Struct, frozen=True, kw_only=True):
    """A Keycloak session. `used_at` is the time of its last token refresh."""

    id: str
    ip_address: str
    started_at: datetime
    used_at: datetime


class CredentialChange(msgspec.Struct, frozen=True, kw_only=True):
    """A credential that a user has set on one of Keycloak's pages.

    Args:
        id: the ID of Keycloak's event.
        subject: Keycloak's account ID.
        session: the session in which the change was made.
        type: ``password``, or one of `SECOND_FACTOR_TYPES`.
    """

    id: str
    subject: str
    session: str
    type: str
    occurred_at: datetime


class SignInForm(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The submissions of Keycloak's sign-in form in one browser tab.

    Args:
        accounts: the throttle's key of each account that was named.
        count: the number of submissions.
        started_at: the time of the first submission.
    """

    accounts: tuple[str, ...]
    count: int
    started_at: datetime


class FactorReset(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A support agent's request to remove all second factors of the user with this ID."""

    id: str
    notice_id: str
    requested_by: str
    deadline: datetime

    @property
    def starts_at(self) -> datetime:
        """The time from which the second factors may be removed."""
        return self.deadline + OBJECTION_GRACE
