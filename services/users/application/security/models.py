"""Data classes of account security."""

from datetime import datetime
from typing import Final

import msgspec

# Keycloak's names for the types of credentials.
AUTHENTICATOR: Final = "otp"
PASSKEY: Final = "webauthn"
RECOVERY_CODES: Final = "recovery-authn-codes"
SECOND_FACTOR_TYPES: Final = (AUTHENTICATOR, PASSKEY, RECOVERY_CODES)


class SecurityNotice(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A stored `SecurityNoticeRequested` message.

    Args:
        recipient_ids: The recipients at the time of the change. An attacker who then removes the
            owners from the team cannot stop them from objecting.
        email: Replaces the account's current address, such as with the previous one.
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
    objection_deadline: datetime | None = None
    objected_at: datetime | None = None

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
