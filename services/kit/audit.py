"""Writes audit log entries to the outbox, in the transaction of the change (ADR 76)."""

import uuid
from collections import OrderedDict
from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from services.contracts.messages import ActionAudited, PersonalDataRead
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.kit import security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction

VIEW_INTERVAL = timedelta(hours=1)
MAX_RECENT_VIEWS = 10_000


async def record_team_action(
    outbox: Outbox,
    caller: Identity,
    action: str,
    target_id: str,
    label: str | None = None,
    *,
    owner_id: str | None = None,
    event_id: str | None = None,
) -> None:
    """Record a change or export by an organization's own account, team member or API key.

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
        event_id: The target's event, if the log should link to it.
    """
    if ORGANIZATION in caller.roles:
        entry = ActionAudited(
            actor_id=caller.acting_user(),
            api_key_id=caller.api_key_id,
            organization_id=caller.user_id,
            owner_id=None if owner_id == caller.user_id else owner_id,
            action=action,
            target_id=target_id,
            target_label=label,
            event_id=event_id,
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


async def record_read(
    outbox: Outbox, caller: Identity, route: str, record_ids: Iterable[str]
) -> None:
    """Record what an admin route has shown. `AdminController` calls this for all its routes."""
    entry = PersonalDataRead(
        actor_id=caller.as_user(), route=route, record_ids=list(dict.fromkeys(record_ids))
    )
    await outbox.append(entry, key=uuid.uuid4().hex, version=1)


async def record(outbox: Outbox, entry: ActionAudited) -> None:
    """Append an entry in the current transaction. Its key is random, as order is irrelevant."""
    await outbox.append(entry, key=uuid.uuid4().hex, version=1)


@dataclass(frozen=True, kw_only=True)
class ReadAudit:
    """Records an organization's reads of personal data. Call it before any data is returned."""

    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now
    _recent_views: OrderedDict[tuple[str | None, ...], datetime] = field(
        default_factory=OrderedDict
    )

    async def record_export(
        self, caller: Identity, action: str, target_id: str, *, owner_id: str | None = None
    ) -> None:
        """Record a download. See `record_team_action` for the arguments."""
        await self.transaction(
            lambda: record_team_action(self.outbox, caller, action, target_id, owner_id=owner_id)
        )

    async def record_bulk_export(self, caller: Identity, action: str, target_id: str) -> None:
        """Record the download of a file that lists people, and notify the organization's owners."""

        async def work() -> None:
            await record_team_action(self.outbox, caller, action, target_id)
            await security_notices.request(
                self.outbox, NoticeKind.DATA_EXPORTED, caller.as_user(), actor_id=caller.actor_id
            )

        if ORGANIZATION in caller.roles:
            await self.transaction(work)

    async def record_view(
        self, caller: Identity, action: str, target_id: str, *, owner_id: str | None = None
    ) -> None:
        """Record that a list was read, once per `VIEW_INTERVAL` for each reader and process.

        Screens poll and page through lists, so an entry per request would bury the other entries.
        """
        key = (caller.user_id, caller.actor_id, caller.api_key_id, action, target_id)
        now = self.clock()
        recorded_at = self._recent_views.get(key)
        if recorded_at is not None and now - recorded_at < VIEW_INTERVAL:
            return
        await self.record_export(caller, action, target_id, owner_id=owner_id)
        self._recent_views[key] = now
        if len(self._recent_views) > MAX_RECENT_VIEWS:
            self._recent_views.popitem(last=False)
