"""Insights: what an organization alone sees of its days and events."""

from collections.abc import Sequence
from datetime import date

from msgspec.structs import replace

from services.contracts.messages import NOBODY
from services.interactions.application.people import known
from services.interactions.application.ports import Ports
from services.interactions.domain import Day, Event
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity

NOTHING = Day()


class InsightUseCases(Ports):
    """The use cases, on ports."""

    async def event_changed(self, event_id: str, event: Event, version: int) -> None:
        """Store a copy of an event; its tickets may have been told of before its creator was."""
        helpers = event.collaborator_ids
        # A late message names who has left since.
        gone = await self.users.deleted(event.creator_id or NOBODY, *helpers or ())
        event = replace(
            event,
            creator_id=NOBODY if event.creator_id in gone else event.creator_id,
            collaborator_ids=helpers and tuple(one for one in helpers if one not in gone),
        )
        if event.creator_id:
            await self.insights.adopt_event(event_id, event.creator_id)
        await self.events.put(event_id, event, version)

    async def of_organization(
        self, caller: Identity, organization_id: str, days: Sequence[date], asked: Window
    ) -> tuple[Sequence[tuple[date, Day]], Sequence[tuple[str, Event]], int]:
        """Return each of these successive days, a part of its own events, and how many there are.

        Raises:
            ForbiddenError: somebody else's.
            NotFoundError: not known (yet).
        """
        caller.check_self(organization_id)
        await known(self.users, organization_id)
        found = await self.insights.days(organization_id, days[0], days[-1])
        events, total = await self.insights.events(organization_id, asked)
        return [(day, found.get(day, NOTHING)) for day in days], events, total
