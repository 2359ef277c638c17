"""Data classes of account security."""

from datetime import datetime

import msgspec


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
