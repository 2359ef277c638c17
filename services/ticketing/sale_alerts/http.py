"""Routes for "Notify me when sales open"."""

from typing import Annotated, TypedDict

from litestar import Controller, delete, get, put
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts.guest_buyers import SALE_ALERT_RECIPIENT_PATH, GuestBuyerContact
from services.kit.http.api_docs.openapi import Parameters, documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Input, View, about
from services.ticketing.sale_alerts.application import SaleAlertUseCases

SaleAlerts = NamedDependency[SaleAlertUseCases]


class SaleAlertInput(Input, frozen=True, forbid_unknown_fields=True):
    """A request for one email."""

    language: Annotated[str, about("Language of the email.", "en")]


class SaleAlertView(View, frozen=True):
    """The caller's sale alert for one event."""

    is_requested: Annotated[bool, about("Whether the caller is waiting for the email.")]


class SaleAlertController(Controller):
    """One email when an event's next sale opens. A guest authenticates with a guest token."""

    path = "/events/{event_id:str}/sale-alert"
    tags = ("sale alerts",)
    guards = (reject_unknown_parameters,)
    security = BEARER
    opt = OPEN_TO_GUESTS

    @get(
        responses=documented(401, 403, 503),
        summary="Get a sale alert",
        operation_id="getSaleAlert",
    )
    async def get_own(
        self, event_id: FromPath[str], caller: Caller, sale_alerts: SaleAlerts
    ) -> SaleAlertView:
        """Return whether the caller has asked to be notified."""
        return SaleAlertView(await sale_alerts.is_requested(caller, event_id))

    @put(
        status_code=204,
        responses=documented(
            400, 401, 404, 409, 503, codes={403: ["email-not-verified"], 409: ["email-disabled"]}
        ),
        summary="Request a sale alert",
        operation_id="requestSaleAlert",
    )
    async def request_alert(
        self,
        event_id: FromPath[str],
        data: JSONBody[SaleAlertInput],
        caller: Caller,
        sale_alerts: SaleAlerts,
    ) -> None:
        """Email the caller once, when the sale of another public ticket type opens.

        This is no consent to the organizer's emails, and the organizer does not see the address.
        """
        await sale_alerts.request(caller, event_id, data.language)

    @delete(
        responses=documented(401, 403, 503),
        summary="Cancel a sale alert",
        operation_id="cancelSaleAlert",
        opt=ALLOWS_SUSPENDED,
    )
    async def cancel(
        self, event_id: FromPath[str], caller: Caller, sale_alerts: SaleAlerts
    ) -> None:
        """Delete the caller's alert, with its address."""
        await sale_alerts.cancel(caller, event_id)


@get(SALE_ALERT_RECIPIENT_PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def sale_alert_recipient(
    request: AnyRequest, alert_id: FromPath[str], caller: Caller, sale_alerts: SaleAlerts
) -> GuestBuyerContact | None:
    """Return the recipient of a sale alert's email."""
    check_service(request, caller)
    return await sale_alerts.recipient(alert_id)


ROUTES = (SaleAlertController, sale_alert_recipient)
PARAMETERS: Parameters = {}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    sale_alerts: SaleAlertUseCases
