"""Requests the statement of reasons for an administrator's action outside a case (ADR 95)."""

from dataclasses import dataclass

from services.contracts import texts
from services.contracts.messages import AdverseActionTaken
from services.contracts.moderation import MAX_FACTS, MAX_REFERENCE, AdverseAction
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox


@dataclass(frozen=True)
class Reasons:
    """Why an administrator acts. Invalid text raises `InvalidError`.

    Args:
        code: A ground, or the reason for denying a verification.
        facts: The administrator's explanation for the affected user.
        reference: The law, or the clause of the terms of service.
    """

    code: str
    facts: str | None = None
    reference: str | None = None

    def __post_init__(self) -> None:
        """Validate the texts."""
        if self.facts:
            texts.paragraphs("facts", self.facts, MAX_FACTS)
        if self.reference:
            texts.line("reference", self.reference, MAX_REFERENCE)


async def request(
    outbox: Outbox,
    caller: Identity,
    action: AdverseAction,
    reasons: Reasons,
    *,
    owner_id: str,
    event_id: str | None = None,
    event_title: str | None = None,
    fingerprint: str | None = None,
) -> None:
    """Request a statement in the transaction of the action. See `AdverseActionTaken`."""
    message = AdverseActionTaken(
        action=action,
        owner_id=owner_id,
        event_id=event_id,
        event_title=event_title,
        decided_by=caller.as_user(),
        reason=reasons.code,
        facts=reasons.facts,
        reference=reasons.reference,
        fingerprint=fingerprint,
    )
    await outbox.append(message, key=owner_id, version=1)
