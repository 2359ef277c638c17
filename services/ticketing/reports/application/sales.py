"""Sales reports and attendee lists for organizers."""

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from zoneinfo import ZoneInfo

from msgspec.structs import replace

from services.contracts.folding import is_same_name
from services.kit.audit import ReadAudit
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.ticketing.core.application.door_access import DoorAccess
from services.ticketing.core.application.event_replica import get_event
from services.ticketing.core.application.ports import Events, Orders, TicketTypes
from services.ticketing.core.domain import buyer_limits, holders
from services.ticketing.core.domain.events import Event, venue_zone
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.core.storage.answers import MongoAnswers
from services.ticketing.reports.application.ports import DoorRevenue
from services.ticketing.reports.domain.results import Attendee, Sales
from services.ticketing.reports.storage.sales import MongoSales


@dataclass(frozen=True, kw_only=True)
class SalesUseCases:
    """Reads the sales report and the attendee list of an event for its organizers."""

    events: Events
    ticket_types: TicketTypes
    orders: Orders
    sales_queries: MongoSales
    stored_answers: MongoAnswers
    door_revenue: DoorRevenue
    door_access: DoorAccess
    read_audit: ReadAudit

    async def get_report(self, caller: Identity, event_id: str) -> Sales:
        """Return the sales report of an event.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: no such event.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        types = await self.ticket_types.list_all_by_event(event_id)
        order_currency = await self.orders.currency(event_id)
        totals, days, sources = await self.sales_queries.report(event_id, venue_zone(event))
        return Sales(
            currency=order_currency or currency_of(types),
            types=types,
            buyer_limit=event.buyer_limit or buyer_limits.DEFAULT_BUYER_LIMIT,
            totals=totals,
            days=days,
            sources=sources,
            door_revenue=await self.door_revenue.of_event(event_id),
        )

    async def attendees(
        self, caller: Identity, event_id: str, name: str, window: Window
    ) -> tuple[Sequence[Attendee], int]:
        """Return a page of an event's attendees, and their total number.

        A non-empty `name` selects the tickets whose attendee or buyer matches each of its words.

        Raises:
            ForbiddenError: the caller is neither the creator nor a visible collaborator.
            NotFoundError: no such event.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        await self.door_access.check(caller, event_id, event)
        await self.read_audit.record_view(
            caller, "event.view-attendees", event_id, owner_id=event.creator_id
        )
        if name.strip():
            attendees, total = await self.sales_queries.search_attendees(event_id, name, window)
        else:
            attendees, total = await self.sales_queries.attendees(event_id, window)
        if self.door_access.hides_names(event):
            if name.strip():  # Partial matches would reveal the names letter by letter.
                attendees = [found for found in attendees if _may_find(found, name)]
                total = len(attendees)
            attendees = [_without_name(attendee) for attendee in attendees]
        return attendees, total

    async def iter_attendees(
        self, caller: Identity, event_id: str
    ) -> tuple[AsyncIterator[Attendee], ZoneInfo]:
        """Return an event's attendees in purchase order, and its time zone.

        Raises:
            ForbiddenError: the caller did not create the event.
            NotFoundError: the event is unknown, or is another user's draft.
        """
        event = await get_event(self.events, event_id, caller.user_id)
        event.check_seller(caller.user_id)
        caller.check_step_up()
        await self.read_audit.record_bulk_export(caller, "event.export-attendees", event_id)
        return self.sales_queries.iter_attendees(event_id), venue_zone(event)

    async def question_labels(self, event_id: str) -> list[str]:
        """Return an event's questions, and then the earlier wordings that have answers."""
        event = await self.events.get(event_id) or Event()
        current = [question.label for question in event.questions]
        return list(dict.fromkeys([*current, *await self.stored_answers.labels(event_id)]))


def _may_find(attendee: Attendee, query: str) -> bool:
    order, ticket = attendee
    return order.is_issued_by_organizer or is_same_name(query, ticket.attendee_name)


def _without_name(attendee: Attendee) -> Attendee:
    order, ticket = attendee
    if order.is_issued_by_organizer:
        return attendee
    return holders.without_names(order), replace(ticket, attendee_name="")
