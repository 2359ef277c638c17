"""Saves a case together with its restrictions, audit entries and notices."""

from dataclasses import dataclass
from typing import Literal

from services.contracts.messages import (
    ActionAudited,
    NoticeCreated,
    RestrictionUpdated,
    VerificationDenialReversed,
)
from services.kit import audit
from services.kit.storage.ports import Outbox, Restrictions
from services.users.application.moderation.models import Case, QueueKind, Report
from services.users.application.moderation.ports import Cases, QueueItems
from services.users.application.ports import Users

ReporterNotice = Literal["receipt", "outcome"]
OwnerNotice = Literal["statement", "upheld", "reversed", "expired"]


@dataclass(frozen=True, kw_only=True)
class CaseWriter:
    """Writes in the caller's transaction."""

    cases: Cases
    queue_items: QueueItems
    users: Users
    restrictions: Restrictions
    outbox: Outbox

    async def save(self, before: Case, after: Case) -> None:
        """Save a case. For each target that the change affects, publish all cases' measures."""
        await self.cases.save(after)
        targets = sorted({target for target, _ in before.restrictions ^ after.restrictions})
        if not targets:
            return
        version = await self.cases.next_restriction_version()
        for target, measures in (await self.cases.measures(targets)).items():
            message = RestrictionUpdated(
                target_type=target.type.value, target_id=target.id, measures=measures
            )
            await self.restrictions.apply(message, version)
            await self.outbox.append(message, key=target.key, version=version)

    async def audit(
        self,
        case: Case,
        action: str,
        *,
        actor_id: str | None = None,
        reason: str | None = None,
        target_id: str | None = None,
        changes_measures: bool = False,
    ) -> None:
        """Add a step of a case to the audit log. The default target is that of the case.

        A step that `changes_measures` is also in the log of the affected organization.
        """
        entry = ActionAudited(
            actor_id=actor_id,
            owner_id=case.owner_id if changes_measures else None,
            action=action,
            target_id=target_id or case.target.id,
            reason=reason,
            case_id=case.id,
        )
        await audit.record(self.outbox, entry)

    async def notify_administrators(self, kind: QueueKind, case: Case) -> None:
        """Add a case to the next email to administrators. See `QueueEmails`."""
        await self.queue_items.add(kind, case.account_ids, case.id)

    async def undo_action(self, case: Case, decision_id: str) -> None:
        """Request the approval of a verification whose denial was reversed.

        No other action can be undone: refunded money has left the platform.
        """
        if fingerprint := case.fingerprint_to_approve(decision_id):
            message = VerificationDenialReversed(
                organization_id=case.owner_id, fingerprint=fingerprint
            )
            await self.outbox.append(message, key=case.owner_id, version=1)

    async def notify_reporter(self, kind: ReporterNotice, report: Report) -> None:
        """Request an email to a reporter."""
        await self._notify(f"{kind}-{report.id}", report.reporter.user_id)

    async def notify_owner(self, kind: OwnerNotice, case: Case, decision_id: str) -> None:
        """Request an email about a decision to each affected account that still exists."""
        for user_id in await self.users.get_many(case.account_ids):
            await self._notify(f"{kind}-{decision_id}-{user_id}", user_id)

    async def _notify(self, notice_id: str, user_id: str | None) -> None:
        # A notice is not stored. `NoticeEmails` finds its content from the parts of the ID.
        message = NoticeCreated(notice_id=notice_id, user_id=user_id)
        await self.outbox.append(message, key=notice_id, version=1)
