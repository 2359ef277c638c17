"""Ties each co-host to the member who invited it, and lets owners review co-hosts (ADR 94)."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

from services.contracts.errors import ForbiddenError, InvalidError
from services.contracts.leftovers import (
    MAX_LABELS,
    MAX_LEFTOVERS,
    Leftover,
    LeftoverAction,
    LeftoverKey,
    check_reviewed,
)
from services.contracts.security import REFUND_OBJECTION_PERIOD, NoticeKind
from services.contracts.teams import PAUSED_CO_HOST, Permission
from services.events.application import outgoing_messages
from services.events.application.models import Profile
from services.events.application.ports import EventRepository, RevocationLog, UserEvents
from services.events.domain.event import Event
from services.kit import audit, security_notices
from services.kit.delegations import Delegations
from services.kit.identity.verifier import Identity
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.storage.ports import Outbox, Replica, Transaction

EVENTS_PER_DECISION = 20


@dataclass(frozen=True, kw_only=True)
class CoHosts:
    """Checks that a co-host is not paused, and records who gains and loses access."""

    events: EventRepository
    delegations: Delegations
    revocations: RevocationLog
    outbox: Outbox

    async def check_not_paused(self, caller: Identity, event: Event) -> None:
        """Check that a co-host's inviter may still edit the event. Call it before a transaction.

        Raises:
            ForbiddenError: the inviter has lost that permission.
            UnavailableError: the inviter's membership cannot be looked up.
        """
        if await self.delegations.is_lapsed(
            event.creator_id, event.inviter_of(caller.user_id), Permission.EDIT_EVENTS, event.id
        ):
            raise ForbiddenError(PAUSED_CO_HOST)

    async def record_invitations(
        self, caller: Identity, event: Event, invitee_ids: Sequence[str], now: datetime
    ) -> None:
        """Audit new invitations and notify the owners, in the caller's transaction.

        Raises:
            ForbiddenError: the caller is an API key, which a co-host's access would outlive.
        """
        for invitee_id in invitee_ids:
            caller.check_not_api_key("invite a co-host")
            await audit.record_team_action(
                self.outbox, caller, "co-host.invite", invitee_id, event_id=event.id
            )
            await security_notices.request(
                self.outbox,
                NoticeKind.CO_HOST_INVITED,
                event.creator_id,
                actor_id=caller.actor_id,
                target_id=invitee_id,
                target_label=event.title,
                objection_deadline=now + REFUND_OBJECTION_PERIOD,
            )

    async def record_removal(self, caller: Identity, old: Event, co_host_id: str) -> None:
        """Audit that the creator removes a co-host, and make the removal outlast a restore."""
        # The version lets a restore skip a co-host that was invited again before its target.
        await self.revocations.add(f"{old.id}:{co_host_id}:{old.version}")
        await audit.record_team_action(
            self.outbox, caller, "co-host.remove", co_host_id, owner_id=co_host_id, event_id=old.id
        )

    async def save(self, event: Event) -> None:
        """Save and publish the next version of an event, in the caller's transaction."""
        event = event.next()
        await self.events.save(event)
        message = outgoing_messages.updated(event)
        await self.outbox.append(
            message, key=event.id, version=event.version, subjects=outgoing_messages.subjects(event)
        )


@dataclass(frozen=True, kw_only=True)
class CoHostReview:
    """Lists, keeps and removes the co-hosts that team members invited, also of past events.

    All methods that take a caller raise `ForbiddenError` unless it acts as that organization.
    """

    events: EventRepository
    user_events: UserEvents
    profiles: Replica[Profile]
    co_hosts: CoHosts
    delegations: Delegations
    revocations: RevocationLog
    outbox: Outbox
    transaction: Transaction

    async def leftovers(
        self, caller: Identity, organization_id: str, member_id: str | None
    ) -> list[Leftover]:
        """Return a member's co-hosts and those without a known inviter, or else the paused ones."""
        caller.check_self(organization_id)
        delegations = self.delegations.snapshot()
        titles: dict[LeftoverKey, list[str]] = {}
        async for event in self.user_events.iter_with_co_hosts(organization_id):
            for co_host_id in event.co_host_ids:
                inviter_id = event.inviter_of(co_host_id)
                if member_id:
                    # An organization can be a team member and a co-host with the same account.
                    is_listed = inviter_id in {member_id, None} or co_host_id == member_id
                else:
                    is_listed = await delegations.is_lapsed(
                        organization_id, inviter_id, Permission.EDIT_EVENTS, event.id
                    )
                if is_listed:
                    key = LeftoverKey(kind="co-host", id=co_host_id, added_by=inviter_id)
                    titles.setdefault(key, []).append(event.title or "")
        keys = sorted(titles, key=lambda key: key.added_by is None)[: MAX_LEFTOVERS + 1]
        profiles = await self.profiles.get_many([key.id for key in keys])
        return [
            Leftover(
                key=key,
                count=len(titles[key]),
                labels=[profiles[key.id].name] if key.id in profiles else [],
                event_titles=titles[key][:MAX_LABELS],
            )
            for key in keys
        ]

    async def decide(
        self,
        caller: Identity,
        organization_id: str,
        key: LeftoverKey,
        action: LeftoverAction,
        count: int,
    ) -> bool:
        """Keep or remove a co-host. Return whether events remain for another call. Idempotent.

        Raises:
            InvalidError: the item is not a co-host.
            ConflictError: a co-host to keep has more than `count` events.
        """
        caller.check_self(organization_id)
        if key.kind != "co-host":
            raise InvalidError("kind: expected co-host", field="kind")
        if action == "keep" and key.added_by == caller.acting_user():
            return False
        event_ids = [
            event.id
            async for event in self.user_events.iter_with_co_hosts(organization_id)
            if _has_co_host(event, key)
        ]
        if action == "keep":
            check_reviewed(len(event_ids), count)
        for event_id in event_ids[:EVENTS_PER_DECISION]:
            await self.transaction(partial(self._apply, caller, event_id, key, action))
        return len(event_ids) > EVENTS_PER_DECISION

    async def _apply(
        self, caller: Identity, event_id: str, key: LeftoverKey, action: LeftoverAction
    ) -> None:
        event = await self.events.get(event_id)
        if event is None or not _has_co_host(event, key):
            return
        if action == "revoke":
            await self.co_hosts.record_removal(caller, event, key.id)
            await self.co_hosts.save(event.without_co_host(key.id))
        else:
            await audit.record_team_action(
                self.outbox, caller, "co-host.keep", key.id, event_id=event_id
            )
            await self.co_hosts.save(event.with_inviter(caller.acting_user(), [key.id]))

    async def apply_objection(self, organization_id: str, co_host_id: str) -> None:
        """Remove a disputed co-host from all of an organization's events, in the transaction."""
        events = [event async for event in self.user_events.iter_with_co_hosts(organization_id)]
        for listed in events:
            event = await self.events.get(listed.id) if co_host_id in listed.co_host_ids else None
            if event is not None:
                await self.co_hosts.save(event.without_co_host(co_host_id))

    async def reapply_revocations(self, _: Restore, report: Report) -> None:
        """Remove the co-hosts that were removed after a restore's target."""
        removals: dict[str, list[tuple[str, int]]] = {}
        async for subject in self.revocations.restored():
            event_id, co_host_id, version = subject.split(":")
            removals.setdefault(event_id, []).append((co_host_id, int(version)))
        for event_id, co_hosts in removals.items():
            if await self.transaction(partial(self._remove_again, event_id, co_hosts)):
                await report(Finding(kind="co-host removed", subject=event_id))

    async def _remove_again(self, event_id: str, co_hosts: Sequence[tuple[str, int]]) -> bool:
        stored = await self.events.get(event_id)
        if stored is None:
            return False
        event = stored
        for co_host_id, version in co_hosts:
            if stored.version <= version:
                event = event.without_co_host(co_host_id)
        if event != stored:
            await self.co_hosts.save(event)
        return event != stored


def _has_co_host(event: Event, key: LeftoverKey) -> bool:
    return key.id in event.co_host_ids and event.inviter_of(key.id) == key.added_by
