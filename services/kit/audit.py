"""Writes audit log entries to the outbox, in the transaction of the change (ADR 76)."""

import uuid

from services.contracts.messages import ActionAudited
from services.contracts.roles import ORGANIZATION
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox


async def record_team_action(
    outbox: Outbox,
    caller: Identity,
    action: str,
    target_id: str,
    label: str | None = None,
    *,
    owner_id: str | None = None,
) -> None:
    """Record a change or export by an organization's own account or by a member of its team.

    Do nothing for a personal account, which has no audit log.

    Args:
        outbox: The service's outbox.
        caller: The identity with which the request runs.
        action: ``<target type>.<verb>``, such as ``order.refund``.
        target_id: The ID of the changed record.
        label: What orders show for the record, such as a promo code. It outlives the record and
            the account, so it must not be a person's name.
        owner_id: The event's creator. Pass it wherever a co-host can act, so that the entry is in
            the logs of both organizations.
    """
    if ORGANIZATION in caller.roles:
        entry = ActionAudited(
            actor_id=caller.acting_user(),
            organization_id=caller.user_id,
            owner_id=None if owner_id == caller.user_id else owner_id,
            action=action,
            target_id=target_id,
            target_label=label,
        )
        await record(outbox, entry)


async def record_admin_action(
    outbox: Outbox,
    caller: Identity,
    action: str,
    target_id: str,
    *,
    reason: str | None = None,
    case_id: str | None = None,
    owner_id: str | None = None,
) -> None:
    """Record an administrator's action. `reason` must be a code, because free text is personal.

    Pass `owner_id` for a change to an organization's events or money. The organization then sees
    the entry in its own log, without the administrator's name and the case.
    """
    entry = ActionAudited(
        actor_id=caller.as_user(),
        owner_id=owner_id,
        action=action,
        target_id=target_id,
        reason=reason,
        case_id=case_id,
    )
    await record(outbox, entry)


async def record(outbox: Outbox, entry: ActionAudited) -> None:
    """Append an entry in the current transaction. Its key is random, as order is irrelevant."""
    await outbox.append(entry, key=uuid.uuid4().hex, version=1)
