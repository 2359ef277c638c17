"""Files the actions that administrators take in other services as decisions (ADR 95)."""

import uuid
from dataclasses import dataclass
from datetime import datetime

from services.contracts.messages import AdverseActionTaken
from services.contracts.moderation import AdverseAction, TargetType
from services.kit.storage.ports import Transaction
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.models import Case, Ruling, TakenAction, Target
from services.users.application.moderation.ports import Cases
from services.users.application.ports import Users


@dataclass(frozen=True, kw_only=True)
class AdverseActions:
    """Gives each action a statement of reasons, which the affected user can appeal."""

    users: Users
    cases: Cases
    writer: CaseWriter
    transaction: Transaction

    async def file(self, message: AdverseActionTaken, message_id: str, taken_at: datetime) -> None:
        """Add a decision to the case of the event or account, and notify the owner. Idempotent."""
        decision_id = uuid.uuid5(uuid.NAMESPACE_URL, message_id).hex
        target = Target(TargetType.PROFILE, message.owner_id)
        if message.event_id is not None:
            target = Target(TargetType.EVENT, message.event_id)
        action = TakenAction(AdverseAction(message.action), message.reason, message.fingerprint)
        ruling = Ruling(facts=message.facts or "", reference=message.reference, action=action)

        async def work() -> None:
            owner = await self.users.get(message.owner_id)
            if owner is None or await self.cases.find_by_decision(decision_id):
                return
            title = (message.event_title or "") if message.event_id else owner.profile.name
            before = await self.cases.get(target.case_id) or Case(
                id=target.case_id,
                target=target,
                owner_id=owner.id,
                created_at=taken_at,
                updated_at=taken_at,
            )
            case = before.with_action(decision_id, ruling, title, message.decided_by, taken_at)
            await self.writer.save(before, case)
            await self.writer.notify_owner("statement", case, decision_id)

        await self.transaction(work)
