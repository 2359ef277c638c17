"""Routes for ticket types and for the sale settings of events."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

from litestar import Controller, Request, delete, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.kit.caching.response_cache import (
    Public,
    cacheable_for_guests,
    invalidating,
    mark_public,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    Caller,
    Visitor,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.paging import page_from_total
from services.kit.http.personal_data import check_service
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import utc_now
from services.ticketing.catalog.application.events import EventUseCases
from services.ticketing.catalog.application.ticket_types import TicketTypeUseCases
from services.ticketing.catalog.http.schemas import (
    BuyerLimitInput,
    EventInput,
    TicketTypeChange,
    TicketTypeInput,
    TicketTypeView,
    terms,
    ticket_type_view,
)
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.money import DEFAULT_CURRENCY
from services.ticketing.core.domain.ticket_types import KNOWN_NAMES, TicketType
from services.ticketing.core.http import schemas
from services.ticketing.core.http.parameters import (
    Choice,
    MaxPrice,
    MinPrice,
    Number,
    price,
    window,
)
from services.ticketing.core.http.schemas import EventView, IdPage


def _mark_cacheable(source_ids: Sequence[str], types: Sequence[TicketType], now: datetime) -> None:
    """Mark an event's ticket types as cacheable for guests until the next price change."""
    changes = [ticket_type.reprices_at(now) for ticket_type in types]
    mark_public(
        Public(
            source_ids=(*source_ids, *(ticket_type.id for ticket_type in types)),
            until=min((change for change in changes if change is not None), default=None),
            is_writer=lambda _: True,
        )
    )


Types = NamedDependency[TicketTypeUseCases]


class TicketTypeController(Controller):
    """Routes for a single ticket type."""

    path = "/ticket-types"
    tags = ("ticket types",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)

    @get(
        "/values",
        responses=documented(400),
        summary="List suggested ticket type names",
        operation_id="listTicketTypeNames",
        legacy=True,
        sync_to_thread=False,
    )
    def names(self) -> list[str]:
        """Return the suggested ticket type names. Other names are allowed too."""
        return list(KNOWN_NAMES)

    @get(
        "/{type_id:str}",
        responses=documented(403, 404, 503),
        summary="Get a ticket type",
        opt=team_permission(Permission.READ_EVENTS, checks_event=True),
        operation_id="getTicketType",
        legacy=True,
    )
    async def ticket_type(
        self, type_id: FromPath[str], visitor: Visitor, types: Types
    ) -> TicketTypeView:
        """Return a ticket type. Unless the event is published, only its organizers can read it."""
        ticket_type = await types.get(visitor, type_id)
        resale_prices = await types.resale_prices(visitor, [ticket_type])
        return ticket_type_view(ticket_type, utc_now(), resale_prices.get(type_id))

    @put(
        "/{type_id:str}",
        security=BEARER,
        responses=documented(
            400,
            401,
            403,
            404,
            503,
            codes={409: ["payout-account-required", "seller-approval-required"]},
        ),
        summary="Update a ticket type",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
        operation_id="updateTicketType",
        legacy=True,
    )
    async def change(
        self,
        type_id: FromPath[str],
        data: JSONBody[TicketTypeChange],
        caller: Caller,
        types: Types,
    ) -> TicketTypeView:
        """Change a ticket type. A quantity below the taken tickets stops further sales."""
        changed = await types.change(caller, type_id, terms(data))
        return ticket_type_view(changed, utc_now())

    @delete(
        "/{type_id:str}",
        security=BEARER,
        responses=documented(400, 401, 404, 409, 503, codes={403: ["step-up-required"]}),
        summary="Withdraw a ticket type",
        opt=team_permission(Permission.EDIT_EVENTS, Permission.REFUND, checks_event=True),
        operation_id="withdrawTicketType",
        legacy=True,
    )
    async def withdraw(
        self,
        type_id: FromPath[str],
        caller: Caller,
        types: Types,
        *,
        immediate: FromQuery[bool] = False,
    ) -> None:
        """Take a ticket type off sale and refund its sold tickets.

        Without a step-up token, a withdrawal that causes refunds takes effect after 24 hours,
        unless an owner objects or a ticket is checked in.
        """
        await types.withdraw(caller, type_id, may_delay=not immediate)


class EventController(Controller):
    """Routes for the ticket sale of an event."""

    path = "/events"
    tags = ("events",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)

    @ExpensiveRead()
    @get(
        "/",
        responses=documented(400, 503),
        summary="List events with tickets on sale",
        operation_id="listEventsOnSale",
        legacy=True,
    )
    async def page(
        self,
        types: Types,
        limit: Number = None,
        offset: Number = None,
        min_price: MinPrice = None,
        max_price: MaxPrice = None,
        currency: Choice = None,
    ) -> IdPage:
        """Return the IDs of events with tickets on sale, optionally within a price range."""
        page_window = window(limit, offset)
        prices = price("minPrice", min_price), price("maxPrice", max_price)
        event_ids, total = await types.event_ids_by_price(
            *prices, currency or DEFAULT_CURRENCY, page_window
        )
        return IdPage.of(page_from_total(event_ids, page_window, total), str, total_items=total)

    @get(
        "/{event_id:str}",
        middleware=[cacheable_for_guests],
        responses=documented(403, 404, 503),
        summary="Get an event",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="getEvent",
        legacy=True,
    )
    async def event(self, event_id: FromPath[str], visitor: Visitor, types: Types) -> EventView:
        """Return ticketing's copy of an event, including its refund policy and buyer limit."""
        event = await types.visible_event(visitor, event_id)
        expires_at = None
        if types.payment_settings.requires_seller_approval:
            # No change stream follows the sellers, so a decision cannot invalidate this response.
            expires_at = utc_now() + timedelta(seconds=1)
        zone_ids = await types.zone_ids(event_id)
        source_ids = (event_id, *zone_ids)
        mark_public(Public(source_ids=source_ids, until=expires_at, is_writer=lambda _: True))
        return schemas.event_view(
            event_id,
            event,
            has_tables=bool(zone_ids),
            sales_stopped=types.is_sale_stopped(event_id, event),
            paid_sales_stopped=await types.is_paid_sale_stopped(event),
        )

    @get(
        "/{event_id:str}/ticket-types",
        middleware=[cacheable_for_guests],
        responses=documented(403, 404, 503),
        summary="List the ticket types of an event",
        opt=team_permission(Permission.READ_EVENTS),
        operation_id="listTicketTypes",
        legacy=True,
    )
    async def types(
        self, event_id: FromPath[str], visitor: Visitor, types: Types
    ) -> list[TicketTypeView]:
        """Return the event's ticket types, oldest first. Only organizers receive hidden ones."""
        now = utc_now()
        # Publishing a hidden type must invalidate the cached list, which does not contain it.
        type_ids = await types.type_ids(event_id) if visitor is None else ()
        ticket_types = await types.list_by_event(visitor, event_id)
        _mark_cacheable([event_id, *type_ids], ticket_types, now)
        resale_prices = await types.resale_prices(visitor, ticket_types)
        return [ticket_type_view(item, now, resale_prices.get(item.id)) for item in ticket_types]

    @post(
        "/{event_id:str}/ticket-types",
        security=BEARER,
        responses=documented(
            400,
            401,
            503,
            codes={
                403: ["email-not-verified"],
                409: ["payout-account-required", "seller-approval-required"],
            },
        ),
        summary="Create a ticket type",
        opt=team_permission(Permission.EDIT_EVENTS),
        operation_id="createTicketType",
        legacy=True,
    )
    async def create(
        self,
        event_id: FromPath[str],
        data: JSONBody[TicketTypeInput],
        caller: Caller,
        types: Types,
    ) -> TicketTypeView:
        """Create a ticket type. Only the event's creator can do this."""
        created = await types.create(caller, event_id, data.type, terms(data))
        return ticket_type_view(created, utc_now())

    @delete(
        "/{event_id:str}/ticket-types",
        security=BEARER,
        responses=documented(401, 403, 409, 503),
        summary="Withdraw all ticket types",
        opt=team_permission(Permission.EDIT_EVENTS, Permission.REFUND),
        operation_id="withdrawAllTicketTypes",
        legacy=True,
    )
    async def withdraw(self, event_id: FromPath[str], caller: Caller, types: Types) -> None:
        """Take all ticket types of the event off sale and refund their sold tickets.

        Without a step-up token, a withdrawal that causes refunds takes effect after 24 hours,
        unless an owner objects or a ticket is checked in.
        """
        await types.withdraw_all(caller, event_id)

    @put(
        "/{event_id:str}/buyer-limit",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Set the ticket limit per buyer",
        opt=team_permission(Permission.EDIT_EVENTS),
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
        responses=documented(401, 404, 409, 503, codes={403: ["step-up-required"]}),
        summary="Refund all tickets of an event",
        opt={**team_permission(Permission.REFUND, allows_keys=False), **ALLOWS_SUSPENDED},
        operation_id="refundEvent",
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
    legacy=True,
)
async def register_event(
    request: Request[Any, Any, Any],
    event_id: FromPath[str],
    data: JSONBody[EventInput],
    caller: Caller,
    events: NamedDependency[EventUseCases],
) -> None:
    """Store a new event, so that tickets can be set up before `event.created` arrives."""
    check_service(request, caller)
    event = Event(
        creator_id=data.creator_id,
        collaborator_ids=data.collaborator_ids,
        status=data.status,
        title=data.title,
        date=data.date,
    )
    await events.register(caller, event_id, event)
