"""Routes with which door devices redeem add-ons, as specified in docs/door-protocol.md."""

from typing import Annotated, Any

import msgspec
from litestar import Controller, post
from litestar.di import NamedDependency, Provide
from litestar.params import JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.kit.runtime.clock import utc_now
from services.ticketing.add_ons.application.redemptions import RedemptionReport, Redemptions
from services.ticketing.add_ons.domain.redemptions import RedemptionVerdict
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.core.http.schemas import EXAMPLE_ADD_ON, EXAMPLE_LINK
from services.ticketing.door.application.scanning import UploadResult
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.http.device_schemas import (
    EXAMPLE_TIME,
    MAX_BATCH,
    DoorBatchView,
    DoorTicketRow,
    Identifier,
    Millis,
    ScannedText,
    batch_view,
    malformed_item,
    ticket_row,
)
from services.ticketing.door.http.devices import DEVICE_ERRORS, Session, provide_session

EXAMPLE_REDEMPTION = {
    "id": EXAMPLE_ID,
    "addOnId": EXAMPLE_ADD_ON,
    "code": EXAMPLE_LINK,
    "deviceTime": EXAMPLE_TIME,
    "clockOffset": 0,
}


class DoorRedemptionInput(Input, frozen=True, kw_only=True):
    """One unit of an add-on. Unknown fields are ignored, because the device's app may be newer."""

    id: Annotated[Identifier, about("A random UUID that identifies the redemption.", EXAMPLE_ID)]
    add_on_id: Annotated[Identifier, about("ID of the add-on.", EXAMPLE_ADD_ON)]
    device_time: Annotated[Millis, about("The device's clock at the scan.", EXAMPLE_TIME)]
    clock_offset: Annotated[Millis, about("Server time minus device time, in milliseconds.", 0)]
    code: Annotated[ScannedText | None, about("The scanned text or short code.", EXAMPLE_LINK)] = (
        None
    )
    ticket_id: Annotated[
        Identifier | None,
        about("Another ticket of the code's order. A lead needs no code.", EXAMPLE_TICKET),
    ] = None
    is_undone: Annotated[
        bool, about("In an upload, cancels the redemption with this `id`.", example=False)
    ] = False

    def report(self) -> RedemptionReport:
        """Convert the request to the use cases' type."""
        times = {"device_time": round(self.device_time), "clock_offset": round(self.clock_offset)}
        return RedemptionReport(**msgspec.structs.asdict(self) | times)


class DoorRedemptionBatchInput(Input, frozen=True, kw_only=True):
    """Queued redemptions."""

    # The items are validated one by one, so that a malformed one does not block the queue.
    redemptions: Annotated[
        list[Any],
        msgspec.Meta(max_length=MAX_BATCH, extra_json_schema={"items": {"type": "object"}}),
        about("`DoorRedemptionInput` objects, oldest first.", [EXAMPLE_REDEMPTION]),
    ]
    device_time: Annotated[Millis, about("The device's clock now.", EXAMPLE_TIME)]


class DoorRedemptionView(View, frozen=True, kw_only=True):
    """The verdict of an online redemption."""

    verdict: Annotated[RedemptionVerdict, about("`accepted`, or the reason for the rejection.")]
    ticket: Annotated[DoorTicketRow | None, about("The ticket after the redemption.")] = None


class RedemptionController(Controller):
    """Routes that take a device token instead of a user's access token."""

    path = "/door"
    tags = ("door devices",)
    guards = (reject_unknown_parameters,)
    dependencies = {"session": Provide(provide_session)}  # noqa: RUF012 - Litestar's declaration

    @post(
        "/redemptions",
        status_code=200,
        responses=documented(403, 429, 503, codes=DEVICE_ERRORS),
        summary="Redeem an add-on",
        operation_id="redeemAddOn",
    )
    async def redeem(
        self,
        data: JSONBody[DoorRedemptionInput],
        session: Session,
        redemptions: NamedDependency[Redemptions],
    ) -> DoorRedemptionView:
        """Redeem one unit per `id`, without checking the ticket in. Needs a device token."""
        result = await redemptions.redeem(session, data.report())
        if result.order is None or result.ticket is None:
            return DoorRedemptionView(verdict=result.verdict)
        row = ticket_row(session, result.order, result.ticket)
        return DoorRedemptionView(verdict=result.verdict, ticket=row)

    @post(
        "/redemption-batches",
        status_code=200,
        responses=documented(429, 503, codes={401: ["unknown-device"]}),
        summary="Upload redemptions",
        operation_id="uploadRedemptions",
    )
    async def upload(
        self,
        data: JSONBody[DoorRedemptionBatchInput],
        session: Session,
        redemptions: NamedDependency[Redemptions],
    ) -> DoorBatchView:
        """Store queued redemptions and undos, like `uploadScans`. Needs a device token."""
        reports = [_parse(item) for item in data.redemptions]
        results = await redemptions.upload(session, reports, round(data.device_time))
        return batch_view(results, to_millis(utc_now()))


def _parse(item: object) -> RedemptionReport | UploadResult:
    try:
        return msgspec.convert(item, DoorRedemptionInput).report()
    except msgspec.ValidationError as error:
        return malformed_item(item, error)
