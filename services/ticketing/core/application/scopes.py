"""Decides who manages the promoters and promo codes of a scope."""

from dataclasses import dataclass

from services.contracts.errors import NotFoundError
from services.kit.identity.verifier import Identity
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.scopes import Scope, Standing
from services.ticketing.core.storage.scopes import MongoStandingScopes


@dataclass(frozen=True, kw_only=True)
class Scopes:
    """Checks and locks scopes."""

    events: Events
    standing: MongoStandingScopes

    async def check(self, caller: Identity, scope: Scope) -> None:
        """Check that a caller manages a scope.

        Raises:
            ForbiddenError: the scope belongs to another user, or it is a standing one and the
                caller is a team member who is limited to some events.
            NotFoundError: the event is unknown, or is another user's draft.
        """
        if isinstance(scope, Standing):
            caller.check_self(scope.organization_id)
            caller.check_all_events()
        else:
            event = await get_event(self.events, scope, caller.user_id)
            event.check_seller(caller.user_id)

    async def lock(self, scope: Scope) -> Event | None:
        """Serialize the additions to a scope in the current transaction. Return its event, if any.

        Raises:
            NotFoundError: the event or the series is unknown.
        """
        if isinstance(scope, Standing):
            if not await self.standing.exists(scope):
                raise NotFoundError("seriesId: no such series", field="seriesId")
            await self.standing.lock(scope)
            return None
        event = await self.events.lock(scope)
        if event is None:
            raise NotFoundError("no such event")
        return event
