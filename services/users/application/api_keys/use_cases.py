"""Creates, lists and revokes API keys, and looks them up for the services."""

import math
import secrets
import uuid
from collections.abc import AsyncIterator
from dataclasses import dataclass

import msgspec

from services.contracts.api_keys import PREFIX, KeyGrant, key_digest
from services.contracts.errors import ConflictError, ForbiddenError, NotFoundError
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.security import NoticeKind
from services.contracts.teams import Grant, Permission, TeamRole
from services.kit import audit, security_notices
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Transaction
from services.users.application.api_keys import models
from services.users.application.api_keys.models import ApiKey, KeyTerms
from services.users.application.api_keys.revoker import KeyRevoker
from services.users.application.ports import ApiKeyStore, Teams, Users
from services.users.application.teams import TeamUseCases, check_manages_team
from services.users.application.throttle import Counters
from services.users.domain import User


@dataclass(frozen=True, kw_only=True)
class KeyState:
    """A key with the permissions that its creator still has."""

    key: ApiKey
    creator: User
    permissions: frozenset[str]
    is_paused: bool
    is_expired: bool


@dataclass(frozen=True, kw_only=True)
class ApiKeyUseCases:
    """Manages API keys. The routes check the permission of a team member."""

    keys: ApiKeyStore
    revoker: KeyRevoker
    memberships: TeamUseCases
    teams: Teams
    users: Users
    counters: Counters
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def create(
        self, caller: Identity, organization_id: str, terms: KeyTerms
    ) -> tuple[KeyState, str]:
        """Store a key, notify the owners, and return the key with its secret.

        Raises:
            ForbiddenError: the caller lacks one of the permissions, or has not stepped up.
            ConflictError: the organization has too many keys.
        """
        check_manages_team(caller, organization_id)
        for permission in sorted(terms.permissions):
            if not caller.can(permission):
                message = f"permissions: your team role lacks {permission}"
                raise ForbiddenError(message, code="permission-denied", field="permissions")
        caller.check_step_up()
        secret = PREFIX + secrets.token_urlsafe(models.SECRET_BYTES)
        now = self.clock()
        key = ApiKey(
            id=str(uuid.uuid4()),
            organization_id=organization_id,
            name=terms.name,
            hint=secret[-models.HINT_LENGTH :],
            permissions=tuple(sorted(map(str, terms.permissions))),
            event_ids=terms.event_ids,
            requests_per_minute=terms.requests_per_minute,
            created_by=caller.acting_user(),
            has_second_factor=caller.has_second_factor,
            has_verified_email=caller.has_verified_email,
            created_at=now,
            expires_at=now + terms.lifetime,
        )
        return await self.transaction(lambda: self._store(caller, key, key_digest(secret))), secret

    async def _store(self, caller: Identity, key: ApiKey, digest: str) -> KeyState:
        # The locks make a concurrent removal or erasure either see this key or prevent it.
        for user_id in dict.fromkeys((key.organization_id, key.created_by)):
            if not await self.teams.lock(user_id):
                raise NotFoundError("no such user")
        state = await self._state(key)
        if state is None:
            raise ForbiddenError("you no longer manage this organization's API keys")
        if len(await self.keys.of_organization(key.organization_id)) >= models.MAX_KEYS:
            message = f"an organization has at most {models.MAX_KEYS} API keys: revoke one first"
            raise ConflictError(message, code="too-many-api-keys")
        await self.keys.add(key, digest)
        await audit.record_team_action(self.outbox, caller, "api-key.create", key.id)
        await security_notices.request(
            self.outbox,
            NoticeKind.API_KEY_CREATED,
            key.organization_id,
            actor_id=caller.actor_id,
            target_id=key.id,
            target_label=key.name,
            objection_deadline=key.created_at + models.OBJECTION_PERIOD,
        )
        return state

    async def list_keys(self, caller: Identity, organization_id: str) -> list[KeyState]:
        """Return the keys that are not revoked, oldest first."""
        check_manages_team(caller, organization_id)
        keys = await self.keys.of_organization(organization_id)
        return [state for key in keys if (state := await self._state(key))]

    async def revoke(self, caller: Identity, organization_id: str, key_id: str) -> None:
        """Revoke a key. Idempotent. It needs no step-up, so that a leak is closed quickly."""
        check_manages_team(caller, organization_id)
        actor_id = caller.acting_user()
        await self.transaction(lambda: self.revoker.revoke(organization_id, key_id, actor_id))

    async def revoke_disputed(self, organization_id: str, key_id: str) -> None:
        """Revoke a key after an objection to its security notice. Idempotent."""
        await self.transaction(lambda: self.revoker.revoke(organization_id, key_id, None))

    async def use(self, digest: str) -> KeyGrant | None:
        """Count a request, and return the key's grant, or ``None`` if the key is not valid."""
        key = await self.keys.by_digest(digest)
        state = await self._state(key) if key else None
        if key is None or state is None or state.is_expired:
            return None
        count, time_left = await self.counters.increment(f"api-key:{key.id}", models.RATE_WINDOW)
        if count == 1:
            await self.keys.set_last_use(key.id, self.clock())
        is_throttled = count > key.requests_per_minute
        return KeyGrant(
            id=key.id,
            organization_id=key.organization_id,
            created_by=key.created_by,
            permissions=state.permissions,
            event_ids=None if key.event_ids is None else frozenset(key.event_ids),
            has_verified_email=key.has_verified_email,
            is_paused=state.is_paused,
            retry_after=max(1, math.ceil(time_left.total_seconds())) if is_throttled else 0,
        )

    async def _state(self, key: ApiKey) -> KeyState | None:
        """Return a key's state, or ``None`` if its creator may no longer have keys.

        Such a key is normally revoked, but not if release 0.2.0 changed the team or the account.
        """
        user_ids = {key.organization_id, key.created_by}
        users = await self.users.get_many(list(user_ids))
        grant: Grant | None = Grant(TeamRole.OWNER)
        if key.created_by != key.organization_id:
            grant = await self.memberships.grant(key.organization_id, key.created_by)
        if len(users) < len(user_ids) or grant is None:
            return None
        if Permission.MANAGE_INTEGRATIONS not in grant.permissions:
            return None
        lacks_second_factor = grant.requires_second_factor and not key.has_second_factor
        return KeyState(
            key=key,
            creator=users[key.created_by],
            permissions=frozenset(item for item in key.permissions if item in grant.permissions),
            is_paused=lacks_second_factor or any(user.deletion for user in users.values()),
            is_expired=key.expires_at <= self.clock(),
        )

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the keys of an organization or a creator for the personal data export."""
        yield Section(name="api keys", about="The API keys that you own or created.")
        keys = [*await self.keys.of_organization(user_id), *await self.keys.of_creator(user_id)]
        for key in dict.fromkeys(keys):
            yield Item(msgspec.to_builtins(key))
