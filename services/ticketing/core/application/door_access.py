"""Decides which organizations may work at an event's door and see its attendees (ADR 94)."""

from dataclasses import dataclass

from services.contracts.errors import ForbiddenError
from services.contracts.teams import PAUSED_CO_HOST, Permission
from services.kit.delegations import Delegations
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Restrictions
from services.ticketing.core.domain.events import Event


@dataclass(frozen=True, kw_only=True)
class DoorAccess:
    """Admits the creator and its co-hosts. Do not call it in a transaction.

    Only a co-host that a team member invited needs a lookup, which can raise `UnavailableError`.
    """

    delegations: Delegations
    restrictions: Restrictions

    async def check(self, caller: Identity, event_id: str, event: Event) -> None:
        """Check that the caller may check attendees in and see the attendee list.

        Raises:
            ForbiddenError: the caller is neither the creator nor a visible, unpaused co-host, or is
                a team member who is limited to other events.
        """
        if not event.allows_door_access(caller.user_id, self.restrictions.active):
            raise ForbiddenError("eventId: you do not have permission for this event")
        caller.check_event(event_id)
        if await self.is_paused(caller.as_user(), event_id, event):
            raise ForbiddenError(PAUSED_CO_HOST)

    def hides_names(self, event: Event) -> bool:
        """Return whether the event's creator is suspended, so that buyers' names are withheld.

        This also applies to co-hosts, because a co-host can be the creator's second account.
        """
        return event.creator_id in self.restrictions.active.suspended_users

    async def is_paused(self, organization_id: str, event_id: str, event: Event) -> bool:
        """Return whether the member who invited a co-host may no longer edit the event."""
        return await self.delegations.is_lapsed(
            event.creator_id, event.inviter_of(organization_id), Permission.EDIT_EVENTS, event_id
        )
