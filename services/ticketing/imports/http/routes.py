"""Routes that import files. Each has the permission of the route that adds one such record."""

from litestar import post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.teams import team_permission
from services.ticketing.audience.application.management import Declaration
from services.ticketing.core.http.upgrade import finalizes_upgrade
from services.ticketing.guest_list.http import cut_off
from services.ticketing.imports.application import Importer
from services.ticketing.imports.http import schemas
from services.ticketing.imports.http.schemas import MAX_BODY_BYTES, ImportView, import_view

ImporterDependency = NamedDependency[Importer]
# An import that is rejected because of a row has the code of the first row with an error.
FILE_ERRORS = ["not-csv", "import-size", "too-many-cells"]
ROW_ERRORS = [
    *("duplicate-row", "unknown-type", "type-fixed", "sold-out"),
    *("code-rounded", "outside-code-taken", "unknown-status", "group-code"),
    *("unknown-host", "allowance-used", "guests-arrived", "conflict"),
]
EVENT_RESPONSES = documented(
    401,
    403,
    404,
    429,
    503,
    codes={400: [*FILE_ERRORS, *ROW_ERRORS], 409: ["guests-closed", "sales-stopped"]},
)


@post(
    "/events/{event_id:str}/outside-tickets/imports",
    status_code=200,
    request_max_body_size=MAX_BODY_BYTES,
    tags=("guests",),
    guards=(reject_unknown_parameters, finalizes_upgrade),
    security=BEARER,
    responses=EVENT_RESPONSES,
    summary="Import outside tickets",
    operation_id="importOutsideTickets",
    opt=team_permission(Permission.EDIT_EVENTS),
)
async def import_tickets(
    event_id: FromPath[str],
    data: JSONBody[schemas.TicketImportInput],
    caller: Caller,
    importer: ImporterDependency,
) -> ImportView:
    """Make the codes of up to 10,000 tickets that another platform sold valid at the door.

    Each ticket takes one place, has no price and subscribes no address. A row whose code exists
    updates that ticket, and cancels it if its `status` says so. Tickets without a row stay valid.
    """
    choice = data.type_choice()
    report = await importer.import_tickets(caller, event_id, data.upload(), choice, data.source)
    return import_view(report)


@post(
    "/events/{event_id:str}/guests/imports",
    status_code=200,
    request_max_body_size=MAX_BODY_BYTES,
    tags=("guests",),
    guards=(reject_unknown_parameters,),
    security=BEARER,
    responses=EVENT_RESPONSES,
    summary="Import guests",
    operation_id="importGuests",
    opt=team_permission(Permission.MANAGE_DOOR),
)
async def import_guests(
    event_id: FromPath[str],
    data: JSONBody[schemas.GuestImportInput],
    caller: Caller,
    importer: ImporterDependency,
) -> ImportView:
    """Add up to 1,000 entries to the guest list. A name can end with plus-ones, as in `Ada +2`.

    A row with the name and the host of an entry updates that entry.
    """
    report = await importer.import_guests(
        caller,
        event_id,
        data.upload(),
        data.type_choice(),
        host=data.host,
        valid_until=cut_off(data.valid_until),
    )
    return import_view(report)


@post(
    "/organizations/{organization_id:str}/audience/imports",
    status_code=200,
    request_max_body_size=MAX_BODY_BYTES,
    tags=("audience",),
    guards=(reject_unknown_parameters,),
    security=BEARER,
    responses=documented(401, 403, 409, 429, 503, codes={400: FILE_ERRORS}),
    summary="Import subscribers",
    operation_id="importSubscribers",
    opt=team_permission(Permission.MANAGE_AUDIENCE),
)
async def import_contacts(
    organization_id: FromPath[str],
    data: JSONBody[schemas.ContactImportInput],
    caller: Caller,
    importer: ImporterDependency,
) -> ImportView:
    """Subscribe up to 25,000 addresses. An unsubscribed or suppressed address stays so.

    A row that the file marks as unsubscribed or bounced is skipped, whichever columns are chosen.
    An existing contact keeps its record of consent.
    """
    declaration = Declaration(data.has_consent, data.origin, data.language)
    report = await importer.import_contacts(caller, organization_id, data.upload(), declaration)
    return import_view(report)
