"""Routes that copy an event's sale setup."""

from typing import Annotated, TypedDict

from litestar import Controller, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody
from msgspec import Meta

from services.contracts import sale_setup
from services.contracts.messages import EventCreated
from services.contracts.sale_setup import Commitments, EventIds, NightChanges, PreviewRequest
from services.contracts.teams import Permission
from services.kit.caching.response_cache import invalidating
from services.kit.http.api_docs.openapi import Parameters, documented
from services.kit.http.app import BEARER, AnyRequest, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.domain import events
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.sale_setups.application.duplicates import Duplicates, Extras
from services.ticketing.sale_setups.application.series import SeriesSetups

Setups = NamedDependency[SeriesSetups]


class SetupCopyInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The event to copy from, and what to copy besides its ticket types and sale settings."""

    source_event_id: Annotated[str, Meta(max_length=255), about("ID of the original.", EXAMPLE_ID)]
    includes_promo_codes: Annotated[
        bool, about("Copy the codes that are not disabled, generated or single-use.", example=True)
    ] = False
    includes_promoters: Annotated[
        bool, about("Copy the promoters, without their secret links.", example=True)
    ] = False
    includes_door_settings: Annotated[
        bool, about("Copy the door rules, without the devices.", example=True)
    ] = False


class CopyOptionsView(View, frozen=True, kw_only=True):
    """What an event has that the caller may carry over to a duplicate."""

    promo_codes: Annotated[int, about("Number of codes that can be copied.")]
    promoters: Annotated[int, about("Number of the event's own promoters.")]
    has_door_settings: Annotated[bool, about("Whether the door rules differ from the defaults.")]
    has_series_items: Annotated[
        bool, about("Whether its series has promoters or codes. A duplicate does not get them.")
    ]


class DuplicateController(Controller):
    """Gives a duplicate the sale setup of its original."""

    path = "/events/{event_id:str}"
    tags = ("ticket types",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        "/copy-options",
        responses=documented(401, 403, 404, 503),
        summary="Get the copy options of an event",
        operation_id="getCopyOptions",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def options(
        self, event_id: FromPath[str], caller: Caller, duplicates: NamedDependency[Duplicates]
    ) -> CopyOptionsView:
        """Return what `copySaleSetup` can include. For a co-host, that is nothing."""
        return CopyOptionsView(**(await duplicates.options(caller, event_id))._asdict())

    @put(
        "/sale-setup",
        status_code=204,
        middleware=[invalidating],
        responses=documented(
            400,
            401,
            404,
            503,
            codes={
                403: ["email-not-verified"],
                409: [
                    "payout-account-required",
                    "seller-approval-required",
                    "promoter-limit",
                    "too-many-promo-codes",
                ],
            },
        ),
        summary="Copy the sale setup of another event",
        operation_id="copySaleSetup",
        # The setup includes the refund policy.
        opt=team_permission(Permission.EDIT_EVENTS, Permission.REFUND),
    )
    async def copy(
        self,
        event_id: FromPath[str],
        data: JSONBody[SetupCopyInput],
        caller: Caller,
        duplicates: NamedDependency[Duplicates],
    ) -> None:
        """Give a draft another event's ticket types, capacity, limit per buyer and policies.

        Times keep their distance from the start, on the venue's clock. What the draft already has
        stays, so the request can be repeated.
        """
        extras = Extras(
            promo_codes=data.includes_promo_codes,
            promoters=data.includes_promoters,
            door_settings=data.includes_door_settings,
        )
        await duplicates.copy(caller, data.source_event_id, event_id, extras)


@put(
    sale_setup.SETUP_PATH.replace("}", ":str}"),
    status_code=204,
    include_in_schema=False,
    security=BEARER,
)
async def take_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[EventCreated],
    caller: Caller,
    series_setups: Setups,
) -> None:
    """Make a night's setup that of its series."""
    check_service(request, caller)
    await series_setups.take(series_id, data.event_id, events.from_message(data))


@post(
    sale_setup.NIGHT_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
    middleware=[invalidating],
)
async def apply_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[EventCreated],
    caller: Caller,
    series_setups: Setups,
) -> NightChanges:
    """Apply the setup of a series to a night."""
    check_service(request, caller)
    return await series_setups.apply(series_id, data.event_id, events.from_message(data))


@post(
    sale_setup.PREVIEW_PATH.replace("}", ":str}"),
    status_code=200,
    include_in_schema=False,
    security=BEARER,
)
async def preview_setup(
    request: AnyRequest,
    series_id: FromPath[str],
    data: JSONBody[PreviewRequest],
    caller: Caller,
    series_setups: Setups,
) -> list[NightChanges]:
    """Return what the setup of one night would change on other nights."""
    check_service(request, caller)
    return await series_setups.preview(series_id, data.source_id, data.event_ids)


@post(sale_setup.COMMITMENTS_PATH, status_code=200, include_in_schema=False, security=BEARER)
async def commitments(
    request: AnyRequest, data: JSONBody[EventIds], caller: Caller, series_setups: Setups
) -> Commitments:
    """Return which events have orders or waiting lists."""
    check_service(request, caller)
    return await series_setups.commitments(data.event_ids)


ROUTES = (DuplicateController, take_setup, apply_setup, preview_setup, commitments)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    series_setups: SeriesSetups
    duplicates: Duplicates
