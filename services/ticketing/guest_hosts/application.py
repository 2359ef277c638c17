"""Manages the hosts of an event, and exports and erases them."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass

from services.contracts import texts
from services.contracts.errors import ConflictError, InvalidError, NotFoundError
from services.contracts.personal_data import ExportLine, Item, Section
from services.kit import audit
from services.kit.erasure import Erased
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Outbox, Transaction
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.orders import ERASURE_INTERVAL_SECONDS
from services.ticketing.core.application.ports import Events
from services.ticketing.core.application.scopes import Scopes
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import (
    Scope,
    ScopeKind,
    Standing,
    from_key,
    key_of,
    kind_of,
    standing_scopes,
)
from services.ticketing.guest_hosts.domain import MAX_HOSTS, MAX_NAME, Host, HostUsage, host_id
from services.ticketing.guest_hosts.storage import MongoHosts


@dataclass(frozen=True, kw_only=True)
class HostUseCases:
    """Manages hosts through one of the events that they apply to.

    All methods raise `ForbiddenError` unless the caller created the event, and `NotFoundError` if
    it does not exist. A member who is limited to some events can change only an event's own hosts.
    """

    events: Events
    scopes: Scopes
    hosts: MongoHosts
    outbox: Outbox
    transaction: Transaction

    async def list_by_event(
        self, caller: Identity, event_id: str
    ) -> tuple[Sequence[HostUsage], Event]:
        """Return the hosts that apply to an event with their guests at it, and the event."""
        event = await get_own_event(self.events, event_id, caller.user_id)
        return (await self.hosts.allowances(event_id, event)).usage(), event

    async def save(
        self, caller: Identity, event_id: str, kind: ScopeKind, name: str, allowance: int | None
    ) -> Host:
        """Add a host, or set the allowance of the scope's host with this name.

        A lower allowance removes no guest.

        Raises:
            InvalidError: the name is invalid, or the event is not part of a series.
            ConflictError: the scope has too many hosts.
        """
        event = await get_own_event(self.events, event_id, caller.user_id)
        scope = next((item for item in _scopes(event_id, event) if kind_of(item) == kind), None)
        if scope is None:
            raise InvalidError("scope: the event is not part of a series", field="scope")
        await self.scopes.check(caller, scope)
        name = texts.line("name", name, MAX_NAME)
        host = Host(
            id=host_id(key_of(scope), name),
            event_id=key_of(scope),
            organization_id=event.creator_id,
            name=name,
            allowance=allowance,
        )

        async def work() -> None:
            await self.scopes.lock(scope)
            others = await self.hosts.list_by_scopes(host.event_id)
            if sum(other.id != host.id for other in others) >= MAX_HOSTS:
                raise ConflictError(f"scope: can have at most {MAX_HOSTS} hosts", field="scope")
            await self.hosts.save(host)
            await audit.record_team_action(self.outbox, caller, "event.set-guest-host", event_id)

        await self.transaction(work)
        return host

    async def delete(self, caller: Identity, event_id: str, host_id: str) -> None:
        """Remove a host from the host's whole scope. The guests stay on their lists."""
        event = await get_own_event(self.events, event_id, caller.user_id)

        async def work() -> None:
            host = await self.hosts.get(host_id)
            if host is None or from_key(host.event_id) not in _scopes(event_id, event):
                raise NotFoundError("no such host")
            await self.scopes.check(caller, from_key(host.event_id))
            await self.hosts.delete(host_id)
            await audit.record_team_action(self.outbox, caller, "event.remove-guest-host", event_id)

        await self.transaction(work)


def _scopes(event_id: str, event: Event) -> list[Scope]:
    return [event_id, *standing_scopes(event)]


@dataclass(frozen=True, kw_only=True)
class HostData:
    """Exports and erases the hosts that an organization has added."""

    hosts: MongoHosts

    async def run(self) -> None:
        """Delete the hosts of deleted events every hour, until cancelled."""
        while True:
            await self.hosts.delete_without_event()
            await asyncio.sleep(ERASURE_INTERVAL_SECONDS)

    async def erase(self, user_id: str) -> Erased:
        """Delete an organization's hosts, up to the transaction's write limit."""
        return Erased({"guest list hosts": await self.hosts.erase(user_id)})

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield an organization's hosts."""
        yield Section(name="guest list hosts", about="The hosts that you or your team added.")
        async for host in self.hosts.iter_by_organization(user_id):
            scope = from_key(host.event_id)
            yield Item(
                {
                    "eventId": scope if isinstance(scope, str) else None,
                    "seriesId": scope.series_id if isinstance(scope, Standing) else None,
                    "name": host.name,
                    "allowance": host.allowance,
                }
            )
