"""Lets organizations list, accept and decline invitations, and leave events."""

from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts.errors import ConflictError, NotFoundError
from services.events.application.co_hosts import CoHosts
from services.events.application.ports import EventRepository, UserEvents, UserRelations
from services.events.domain.event import Event, Status
from services.events.domain.visibility import Visibility
from services.kit import audit
from services.kit.http.paging import Page, Window
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, instant_text, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction


@dataclass(frozen=True, kw_only=True)
class CollaborationUseCases:
    """Manages the caller's own invitations and collaborations."""

    events: EventRepository
    user_events: UserEvents
    relations: UserRelations
    co_hosts: CoHosts
    outbox: Outbox
    transaction: Transaction
    restrictions: Restrictions
    clock: Clock = utc_now

    async def invitations(self, caller: Identity, window: Window) -> Page[Event]:
        """Return the events that the caller is invited to, unless they are blocked or hidden."""
        user_id = caller.as_user()
        return await self.user_events.invitations(
            user_id,
            await self.relations.blocked_ids(user_id),
            Visibility(self.restrictions.active),
            window,
        )

    async def accept(self, caller: Identity, event_id: str) -> None:
        """Make the caller a collaborator. Accepting twice has no further effect.

        Raises:
            ForbiddenError: the caller is a service, or its inviter has left the creator's team.
            NotFoundError: there is no invitation, the event is over, cancelled or hidden, the
                caller is hidden, or the caller or the creator has blocked the other.
            ConflictError: the event's owners can still object to an invitation without step-up.
        """
        user_id = caller.as_user()
        blocked_ids = await self.relations.blocked_ids(user_id)
        await self.co_hosts.check_not_paused(caller, await self._get(event_id, user_id))

        async def work() -> None:
            event = await self._get(event_id, user_id)
            restrictions = self.restrictions.active
            if Visibility(restrictions).is_hidden(event) or user_id in restrictions.hidden_users:
                raise NotFoundError("no such invitation")
            await audit.record_team_action(
                self.outbox, caller, "event.accept-invitation", event.id, owner_id=event.creator_id
            )
            if user_id in event.collaborator_ids:
                return
            is_open = event.status_at(self.clock()) in {Status.DRAFT, Status.PUBLISHED}
            if not is_open or event.creator_id in blocked_ids:
                raise NotFoundError("no such invitation")
            held_until = event.invitations_held_until
            if held_until and self.clock() < held_until:
                message = f"this invitation can be accepted from {instant_text(held_until)}"
                raise ConflictError(message, code="invitation-held")
            await self.co_hosts.save(
                replace(
                    event,
                    collaborator_ids=(*event.collaborator_ids, user_id),
                    invited_ids=tuple(key for key in event.invited_ids if key != user_id),
                )
            )

        await self.transaction(work)

    async def leave(self, caller: Identity, event_id: str) -> None:
        """Decline an invitation, or stop collaborating on an event in any status.

        Raises:
            ForbiddenError: the caller is a service.
            NotFoundError: the caller is neither invited nor a collaborator.
        """
        user_id = caller.as_user()

        async def work() -> None:
            event = await self._get(event_id, user_id)
            await self.co_hosts.save(event.without_co_host(user_id))
            await audit.record_team_action(
                self.outbox, caller, "event.leave", event.id, owner_id=event.creator_id
            )

        await self.transaction(work)

    async def _get(self, event_id: str, user_id: str) -> Event:
        event = await self.events.get(event_id)
        if event is None or user_id not in event.co_host_ids:
            raise NotFoundError("no such invitation")
        return event
