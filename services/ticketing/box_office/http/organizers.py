"""Routes for an event's door prices, shifts and voids."""

from litestar import Controller, get, post, put
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window
from services.kit.http.teams import team_permission
from services.ticketing.box_office.application.management import PriceRequest
from services.ticketing.box_office.http import organizer_schemas as schemas
from services.ticketing.box_office.http.devices import DECISION_CONFLICTS, SELF_APPROVALS, BoxOffice
from services.ticketing.core.http.parameters import Number
from services.ticketing.door.http.organizers import MANAGE_DOOR

READ_SALES = {**team_permission(Permission.READ_SALES), **ALLOWS_SUSPENDED}


class BoxOfficeController(Controller):
    """Routes for the event's creator."""

    path = "/events/{event_id:str}/box-office"
    tags = ("door",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/prices",
        opt=team_permission(Permission.READ_EVENTS),
        responses=documented(400, 404),
        summary="List door prices",
        operation_id="listDoorPrices",
    )
    async def list_prices(
        self, event_id: FromPath[str], caller: Caller, box_office: BoxOffice
    ) -> schemas.DoorPricesList:
        """Return all ticket types of an event with their door prices."""
        event, types = await box_office.management.list_prices(caller, event_id)
        return schemas.DoorPricesList([schemas.prices_view(event, item) for item in types])

    @put(
        "/prices/{type_id:str}",
        opt=team_permission(Permission.EDIT_EVENTS),
        responses=documented(404),
        summary="Set door prices",
        operation_id="setDoorPrices",
    )
    async def set_prices(
        self,
        event_id: FromPath[str],
        type_id: FromPath[str],
        data: JSONBody[schemas.DoorPricesInput],
        caller: Caller,
        box_office: BoxOffice,
    ) -> schemas.DoorPricesView:
        """Replace a ticket type's door prices. Devices apply them at their next sync."""
        requests = [PriceRequest(price.amount, price.until_minutes) for price in data.prices]
        event, ticket_type = await box_office.management.set_prices(
            caller, event_id, type_id, requests, data.offline_quota
        )
        return schemas.prices_view(event, ticket_type)

    @DEEP_PAGES
    @get(
        "/shifts",
        opt=READ_SALES,
        responses=documented(400, 404),
        summary="List shifts",
        operation_id="listShifts",
    )
    async def list_shifts(
        self,
        event_id: FromPath[str],
        caller: Caller,
        box_office: BoxOffice,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.ShiftPage:
        """Return an event's shifts. A shift has no amounts until its cash is counted."""
        window = cursor_window(limit, cursor)
        page = await box_office.management.list_shifts(caller, event_id, window)
        return schemas.ShiftPage.of(page, schemas.shift_view)

    @DEEP_PAGES
    @get(
        "/shifts/{shift_id:str}/entries",
        opt=READ_SALES,
        responses=documented(400, 404, codes={409: ["shift-open"]}),
        summary="List the entries of a shift",
        operation_id="listShiftEntries",
    )
    async def list_entries(
        self,
        event_id: FromPath[str],
        shift_id: FromPath[str],
        caller: Caller,
        box_office: BoxOffice,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.ShiftEntryPage:
        """Return the sales, movements and voids of a closed shift, with their conflicts."""
        window = cursor_window(limit, cursor)
        shift, page = await box_office.management.list_entries(caller, event_id, shift_id, window)
        return schemas.ShiftEntryPage.of(
            page, lambda entry: schemas.entry_view(entry, shift.currency)
        )

    @post(
        "/shifts/{shift_id:str}/count",
        status_code=200,
        # The response shows the shift's sales.
        opt={**team_permission(Permission.MANAGE_DOOR, Permission.READ_SALES), **ALLOWS_SUSPENDED},
        responses=documented(404, codes={409: ["shift-closed"]}),
        summary="Close a shift",
        operation_id="closeShift",
    )
    async def close_shift(
        self,
        event_id: FromPath[str],
        shift_id: FromPath[str],
        data: JSONBody[schemas.ShiftCountInput],
        caller: Caller,
        box_office: BoxOffice,
    ) -> schemas.ShiftView:
        """Enter the count of a shift whose device is lost. Sales that arrive later count too."""
        shift = await box_office.management.close_shift(caller, event_id, shift_id, data.counted)
        return schemas.shift_view(shift)

    @get(
        "/voids",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="List pending voids",
        operation_id="listPendingVoids",
    )
    async def list_voids(
        self, event_id: FromPath[str], caller: Caller, box_office: BoxOffice
    ) -> schemas.PendingVoidList:
        """Return the voids that wait for a lead's decision."""
        voids = await box_office.voids.list_pending(caller, event_id)
        return schemas.PendingVoidList([schemas.pending_void_view(void) for void in voids])

    @post(
        "/voids/{void_id:str}/decision",
        status_code=204,
        opt=MANAGE_DOOR,
        responses=documented(404, codes={403: SELF_APPROVALS, 409: DECISION_CONFLICTS}),
        summary="Decide a void",
        operation_id="decideVoid",
    )
    async def decide_void(
        self,
        event_id: FromPath[str],
        void_id: FromPath[str],
        data: JSONBody[schemas.VoidDecisionInput],
        caller: Caller,
        box_office: BoxOffice,
    ) -> None:
        """Approve or reject a void. An approved void of a sale puts its tickets back on sale."""
        await box_office.voids.decide(caller, event_id, void_id, is_approved=data.is_approved)
