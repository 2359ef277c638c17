"""Revokes API keys, on request or because their creator has lost access."""

from dataclasses import dataclass
from datetime import datetime

from services.contracts.messages import ActionAudited
from services.kit import audit
from services.kit.storage.ports import Outbox
from services.users.application.api_keys.models import ApiKey
from services.users.application.ports import ApiKeyStore
from services.users.application.team_models import Member


@dataclass(frozen=True, kw_only=True)
class KeyRevoker:
    """Each method revokes keys and audits that, in the current transaction.

    `actor_id` is the user who caused the revocation, or ``None`` if it is automatic.
    """

    keys: ApiKeyStore
    outbox: Outbox

    async def revoke(self, organization_id: str, key_id: str, actor_id: str | None) -> None:
        """Revoke one of an organization's keys. Idempotent."""
        for key in await self.keys.of_organization(organization_id):
            if key.id == key_id:
                await self._revoke(key, actor_id)

    async def revoke_of_member(self, member: Member, actor_id: str) -> None:
        """Revoke the keys that a member created for one team, as the member knows their secrets."""
        for key in await self.keys.of_organization(member.organization_id):
            if key.created_by == member.user_id:
                await self._revoke(key, actor_id)

    async def revoke_recent(self, user_id: str, since: datetime) -> None:
        """Revoke the keys that a stolen account may have created."""
        for key in await self.keys.of_creator(user_id):
            if key.created_at >= since:
                await self._revoke(key, user_id)

    async def erase(self, user_id: str) -> None:
        """Revoke the keys that a deleted account created, and erase its data."""
        for key in await self.keys.of_creator(user_id):
            if key.organization_id != user_id:
                await self._revoke(key, user_id)
        await self.keys.erase(user_id)

    async def _revoke(self, key: ApiKey, actor_id: str | None) -> None:
        await self.keys.revoke(key.id)
        entry = ActionAudited(
            actor_id=actor_id,
            organization_id=key.organization_id,
            action="api-key.revoke",
            target_id=key.id,
        )
        await audit.record(self.outbox, entry)
