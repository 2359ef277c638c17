"""Requests security notices through the outbox, in the transaction of the change (ADR 92)."""

from datetime import datetime

from services.contracts.messages import SecurityNoticeRequested
from services.contracts.security import NoticeKind
from services.kit.runtime.clock import instant_text
from services.kit.storage.ports import Outbox


async def request(
    outbox: Outbox,
    kind: NoticeKind,
    account_id: str,
    *,
    actor_id: str | None = None,
    target_id: str | None = None,
    target_label: str | None = None,
    objection_deadline: datetime | None = None,
) -> None:
    """Request an email to an account, to the owners in its team, and to the actor.

    Args:
        outbox: The service's outbox.
        kind: What has happened.
        account_id: The user ID of the affected member or organization.
        actor_id: The team member who made the change, or ``None`` for the account itself.
        target_id: The ID of the changed record. `SecurityNoticeObjected` repeats it.
        target_label: The record's name in the email, such as an event's title.
        objection_deadline: Until this time, a recipient can object without signing in.
    """
    message = SecurityNoticeRequested(
        kind=kind,
        account_id=account_id,
        actor_id=actor_id,
        target_id=target_id,
        target_label=target_label,
        objection_deadline=instant_text(objection_deadline) if objection_deadline else None,
    )
    await outbox.append(message, key=account_id, version=1)
