"""Stores and lists the audit entries that all services publish (ADR 76)."""

import uuid
from collections.abc import AsyncIterator, Collection, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Final, Protocol

import msgspec

from services.contracts.messages import ActionAudited, PersonalDataRead
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.users.application.ports import ApiKeyStore
from services.users.application.teams import check_manages_team

# The action of all reads by staff. Their target is the route.
READ: Final = "data.read"


class AuditEntry(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A stored `ActionAudited` message. ``id`` is the message ID."""

    id: str
    occurred_at: datetime
    action: str
    target_id: str
    target_label: str | None = None
    actor_id: str | None = None
    api_key_id: str | None = None
    organization_id: str | None = None
    owner_id: str | None = None
    event_id: str | None = None
    reason: str | None = None
    case_id: str | None = None
    record_ids: list[str] | None = None


class AuditFilter(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The values that listed entries must have. Empty values match all entries but reads."""

    action: str | None = None
    target_id: str | None = None
    actor_id: str | None = None
    organization_id: str | None = None
    case_id: str | None = None


class AuditEntries(Protocol):
    """Append-only repository of audit entries."""

    async def append(self, entry: AuditEntry) -> None:
        """Store an entry, unless its ID exists."""
        ...

    async def search(
        self, conditions: AuditFilter, window: Window, *, excluded_case_ids: Collection[str] = ()
    ) -> Page[AuditEntry]:
        """Return matching entries, newest first, without the steps of the excluded cases."""
        ...

    async def of_organization(self, organization_id: str, window: Window) -> Page[AuditEntry]:
        """Return the actions for an organization and on its records, newest first."""
        ...

    def all_of_actor(self, user_id: str) -> AsyncIterator[AuditEntry]:
        """Yield a user's actions, newest first."""
        ...

    async def count_actions(self, user_id: str) -> int:
        """Count the entries that name an account as actor or organization."""
        ...


@dataclass(frozen=True)
class AuditLog:
    """The audit log of administrators and teams."""

    entries: AuditEntries
    api_keys: ApiKeyStore

    async def record(self, message: ActionAudited, message_id: str, occurred_at: datetime) -> None:
        """Store a published entry. Idempotent."""
        entry = AuditEntry(
            id=message_id,
            occurred_at=occurred_at,
            action=message.action,
            target_id=message.target_id,
            target_label=message.target_label,
            actor_id=message.actor_id,
            api_key_id=message.api_key_id,
            organization_id=message.organization_id,
            owner_id=message.owner_id,
            event_id=message.event_id,
            reason=message.reason,
            case_id=message.case_id,
        )
        await self.entries.append(entry)

    async def record_read(self, message: PersonalDataRead, occurred_at: datetime) -> None:
        """Store a read. Identical reads in one clock hour share an entry, because pages poll."""
        content = f"{occurred_at:%Y-%m-%d %H} {msgspec.json.encode(message).decode()}"
        entry = AuditEntry(
            id=uuid.uuid5(uuid.NAMESPACE_URL, content).hex,
            occurred_at=occurred_at,
            action=READ,
            target_id=message.route,
            actor_id=message.actor_id,
            record_ids=message.record_ids,
        )
        await self.entries.append(entry)

    async def search(
        self, conditions: AuditFilter, window: Window, *, excluded_case_ids: Collection[str]
    ) -> Page[AuditEntry]:
        """Return entries for an administrator, newest first."""
        return await self.entries.search(conditions, window, excluded_case_ids=excluded_case_ids)

    async def of_team(
        self, caller: Identity, organization_id: str, window: Window
    ) -> Page[AuditEntry]:
        """Return an organization's log. Raise `ForbiddenError` unless the caller manages it."""
        check_manages_team(caller, organization_id)
        return await self.entries.of_organization(organization_id, window)

    async def key_names(
        self, entries: Collection[AuditEntry], organization_id: str | None
    ) -> Mapping[str, str]:
        """Return the names of the entries' API keys by ID, for one organization or for all.

        The log stores no names, because free text can be personal and entries cannot be erased.
        """
        key_ids = {entry.api_key_id or entry.target_id for entry in entries}
        keys = (await self.api_keys.get_many(key_ids)).values()
        return {key.id: key.name for key in keys if organization_id in {None, key.organization_id}}
