"""Routes for table zones. `deleteTicketType` withdraws a zone and refunds its deposits."""

from datetime import timedelta

from litestar import Controller, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.caching.response_cache import (
    Public,
    cacheable_for_guests,
    invalidating,
    mark_public,
)
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import utc_now
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.tables.application.zones import ZoneUseCases
from services.ticketing.tables.http.zone_schemas import (
    ZoneChange,
    ZoneInput,
    ZoneList,
    ZoneView,
    zone_view,
)

Zones = NamedDependency[ZoneUseCases]
CHARGE_ERRORS = ["payout-account-required", "seller-approval-required"]
# The availability depends on the time and on orders, which no change stream follows.
CACHE_DURATION = timedelta(seconds=2)


class ZoneController(Controller):
    """The table zones of events."""

    tags = ("tables",)
    middleware = (invalidating,)
    guards = (reject_unknown_parameters,)

    @get(
        "/events/{event_id:str}/table-zones",
        middleware=[cacheable_for_guests],
        responses=documented(400, 403, 404, 503),
        summary="List table zones",
        operation_id="listTableZones",
        opt=team_permission(Permission.READ_EVENTS),
    )
    async def list_zones(
        self, event_id: FromPath[str], visitor: Visitor, table_zones: Zones
    ) -> ZoneList:
        """Return the event's zones with their rates and availability, oldest first.

        To book a table, call `createCheckoutSession` with one item per guest. Each item has the
        zone's ID as its `ticketTypeId`, and the same `tableRateId`.
        """
        now = utc_now()
        offers = await table_zones.list_by_event(visitor, event_id)
        source_ids = (event_id, *(offer.ticket_type.id for offer in offers))
        mark_public(
            Public(source_ids=source_ids, until=now + CACHE_DURATION, is_writer=lambda _: True)
        )
        return ZoneList([zone_view(offer, now) for offer in offers])

    @ExpensiveRead()
    @get(
        "/events/{event_id:str}/venue-table-zones",
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="List the table zones of an event's venue",
        operation_id="listVenueTableZones",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def list_venue_zones(
        self, event_id: FromPath[str], caller: Caller, table_zones: Zones
    ) -> ZoneList:
        """Return the zones of the organization's other events at the venue, to copy them."""
        offers = await table_zones.list_by_venue(caller, event_id)
        return ZoneList([zone_view(offer, utc_now()) for offer in offers])

    @post(
        "/events/{event_id:str}/table-zones",
        security=BEARER,
        responses=documented(
            400, 401, 503, codes={403: ["email-not-verified"], 409: CHARGE_ERRORS}
        ),
        summary="Create a table zone",
        operation_id="createTableZone",
        guards=(finalizes_upgrade,),
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def create(
        self, event_id: FromPath[str], data: JSONBody[ZoneInput], caller: Caller, table_zones: Zones
    ) -> ZoneView:
        """Add a zone. Only the guests of booked tables count towards the event's capacity."""
        offer = await table_zones.create(caller, event_id, data.name, data.terms())
        return zone_view(offer, utc_now())

    @put(
        "/table-zones/{type_id:str}",
        security=BEARER,
        responses=documented(
            400, 401, 403, 404, 503, codes={409: [*CHARGE_ERRORS, "tables-booked"]}
        ),
        summary="Update a table zone",
        operation_id="updateTableZone",
        opt=team_permission(Permission.EDIT_EVENTS, checks_event=True),
    )
    async def update(
        self, type_id: FromPath[str], data: JSONBody[ZoneChange], caller: Caller, table_zones: Zones
    ) -> ZoneView:
        """Replace a zone's tables and rates. Existing bookings keep their rate and cut-off.

        To remove a zone and refund its deposits, delete the ticket type with the zone's ID.
        """
        return zone_view(await table_zones.change(caller, type_id, data.terms()), utc_now())
