"""What is sold for events."""

from collections.abc import Sequence
from datetime import datetime
from typing import Any

from litestar import Controller, Request, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.caching.response_cache import (
    Public,
    cacheable_for_guests,
    invalidating,
    mark_public,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor, check_names
from services.kit.http.paging import counted
from services.kit.http.personal_data import check_service
from services.kit.runtime.clock import utc_now
from services.ticketing.application.events import EventUseCases
from services.ticketing.application.ticket_types import TicketTypeUseCases
from services.ticketing.domain.events import Event
from services.ticketing.domain.money import DEFAULT_CURRENCY
from services.ticketing.domain.ticket_types import KNOWN_NAMES, TicketType
from services.ticketing.http import schemas
from services.ticketing.http.parameters import Choice, MaxPrice, MinPrice, Number, price, window
from services.ticketing.http.schemas import (
    BuyerLimitInput,
    EventInput,
    EventView,
    IdPage,
    TicketTypeChange,
    TicketTypeInput,
    TicketTypeView,
)


def _share(event_id: str, types: Sequence[TicketType], now: datetime) -> None:
    """Let guests share what is sold for an event; whoever signed in may have bought of it."""
    changes = [one.reprices_at(now) for one in types]
    mark_public(
        Public(
            made_from=(event_id, *(one.id for one in types)),
            until=min((one for one in changes if one is not None), default=None),
            is_writer=lambda _: True,
        )
    )


Types = NamedDependency[TicketTypeUseCases]


class TicketTypeController(Controller):
    """Single ticket types."""

    path = "/ticket-types"
    tags = ("ticket types",)
    middleware = (invalidating,)
    guards = (check_names,)

    @get("/values", summary="Usual names", sync_to_thread=False)
    def names(self) -> list[str]:
        """Return the names that are usually given; any other may be, too."""
        return list(KNOWN_NAMES)

    @get("/{type_id:str}", responses=documented(403, 404, 503), summary="A ticket type")
    async def ticket_type(
        self, type_id: FromPath[str], visitor: Visitor, types: Types
    ) -> TicketTypeView:
        """Return a type: to anybody while the event is public, else to those who make it."""
        return schemas.ticket_type(await types.get(visitor, type_id), utc_now())

    @put(
        "/{type_id:str}",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Change a ticket type",
    )
    async def change(
        self,
        type_id: FromPath[str],
        data: JSONBody[TicketTypeChange],
        caller: Caller,
        types: Types,
    ) -> TicketTypeView:
        """Change a ticket type. A quantity below the held and sold tickets stops further sales."""
        changed = await types.change(caller, type_id, schemas.terms(data))
        return schemas.ticket_type(changed, utc_now())

    @delete(
        "/{type_id:str}",
        security=BEARER,
        responses=documented(401, 403, 404, 409, 503),
        summary="Withdraw a ticket type",
    )
    async def withdraw(self, type_id: FromPath[str], caller: Caller, types: Types) -> None:
        """Sell no more of it; tickets that were sold are taken back and paid back."""
        await types.withdraw(caller, type_id)


class EventController(Controller):
    """What is sold for an event."""

    path = "/events"
    tags = ("events",)
    middleware = (invalidating,)
    guards = (check_names,)

    @get("/", responses=documented(400, 503), summary="Events with tickets")
    async def page(
        self,
        types: Types,
        limit: Number = None,
        offset: Number = None,
        min_price: MinPrice = None,
        max_price: MaxPrice = None,
        currency: Choice = None,
    ) -> IdPage:
        """Return ids of events for which tickets of some price are sold."""
        asked = window(limit, offset)
        prices = price("minPrice", min_price), price("maxPrice", max_price)
        found, total = await types.events_priced(*prices, currency or DEFAULT_CURRENCY, asked)
        return IdPage.of(counted(found, asked, total), str, total_items=total)

    @get("/{event_id:str}", responses=documented(403, 404, 503), summary="An event")
    async def event(self, event_id: FromPath[str], visitor: Visitor, types: Types) -> EventView:
        """Return what ticketing knows of an event."""
        return schemas.event(event_id, await types.visible_event(visitor, event_id))

    @get(
        "/{event_id:str}/ticket-types",
        middleware=[cacheable_for_guests],
        responses=documented(403, 404, 503),
        summary="What is sold for an event",
    )
    async def types(
        self, event_id: FromPath[str], visitor: Visitor, types: Types
    ) -> list[TicketTypeView]:
        """Return its ticket types, the first made first."""
        now = utc_now()
        found = await types.of_event(visitor, event_id)
        _share(event_id, found, now)
        return [schemas.ticket_type(one, now) for one in found]

    @post(
        "/{event_id:str}/ticket-types",
        security=BEARER,
        responses=documented(400, 401, 403, 409, 503),
        summary="Sell something for an event",
    )
    async def create(
        self,
        event_id: FromPath[str],
        data: JSONBody[TicketTypeInput],
        caller: Caller,
        types: Types,
    ) -> TicketTypeView:
        """Make a ticket type, as the one who created the event."""
        made = await types.create(caller, event_id, data.type, schemas.terms(data))
        return schemas.ticket_type(made, utc_now())

    @delete(
        "/{event_id:str}/ticket-types",
        security=BEARER,
        responses=documented(401, 403, 409, 503),
        summary="Withdraw all ticket types",
    )
    async def withdraw(self, event_id: FromPath[str], caller: Caller, types: Types) -> None:
        """Sell nothing any more; tickets that were sold are taken back and paid back."""
        await types.withdraw_all(caller, event_id)

    @put(
        "/{event_id:str}/buyer-limit",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Set the ticket limit per buyer",
        operation_id="setBuyerLimit",
    )
    async def set_buyer_limit(
        self,
        event_id: FromPath[str],
        data: JSONBody[BuyerLimitInput],
        caller: Caller,
        events: NamedDependency[EventUseCases],
    ) -> None:
        """Set how many tickets one buyer may have. Only the event's creator can do this."""
        await events.set_buyer_limit(caller, event_id, data.buyer_limit)

    @post(
        "/{event_id:str}/refund",
        status_code=202,
        security=BEARER,
        responses=documented(401, 403, 404, 409, 503),
        summary="Pay back an event",
    )
    async def refund(
        self, event_id: FromPath[str], caller: Caller, events: NamedDependency[EventUseCases]
    ) -> None:
        """Refund all tickets of a completed event, in the background.

        Cancelling an event refunds its tickets without this call.
        """
        await events.refund(caller, event_id)


@post(
    "/internal/events/{event_id:str}",
    include_in_schema=False,
    security=BEARER,
    status_code=201,
)
async def known_event(
    request: Request[Any, Any, Any],
    event_id: FromPath[str],
    data: JSONBody[EventInput],
    caller: Caller,
    events: NamedDependency[EventUseCases],
) -> None:
    """Know an event before the message of it comes, as its maker sells tickets at once."""
    check_service(request, caller)
    event = Event(
        creator_id=data.creator_id,
        collaborator_ids=data.collaborator_ids,
        status=data.status,
        title=data.title,
        date=data.date,
    )
    await events.made(caller, event_id, event)
