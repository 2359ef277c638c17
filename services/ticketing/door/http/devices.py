"""Routes that door devices call, as specified in docs/door-protocol.md."""

from litestar import Controller, post
from litestar.di import NamedDependency, Provide
from litestar.params import JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import AnyRequest, reject_unknown_parameters
from services.kit.identity.verifier import bearer_token
from services.kit.runtime.clock import utc_now
from services.ticketing.core.http.bar_schemas import barred_ticket_view
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.application.use_cases import DoorUseCases
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.http import device_schemas as schemas

Door = NamedDependency[DoorUseCases]
Session = NamedDependency[DeviceSession]
DEVICE_ERRORS = {401: ["unknown-device", "device-revoked", "device-expired"]}


async def provide_session(request: AnyRequest, door: Door) -> DeviceSession:
    """Authenticate the device token in the `Authorization` header."""
    return await door.sessions.authenticate(bearer_token(request.headers.get("authorization", "")))


class DoorDeviceController(Controller):
    """Routes that take a device token instead of a user's access token."""

    path = "/door"
    tags = ("door devices",)
    guards = (reject_unknown_parameters,)
    dependencies = {"session": Provide(provide_session)}  # noqa: RUF012 - Litestar's declaration

    @post(
        "/pairing",
        status_code=200,
        responses=documented(503, codes={403: ["invalid-pairing-code"]}),
        summary="Pair a door device",
        operation_id="pairDoorDevice",
    )
    async def pair(
        self, data: JSONBody[schemas.DoorPairingInput], door: Door
    ) -> schemas.DoorPairingView:
        """Exchange a single-use pairing code for a device token.

        The other device routes take the token as `Authorization: Bearer <token>`.
        """
        token, session = await door.sessions.pair(data.code)
        return schemas.DoorPairingView(token=token, config=schemas.config_view(session, _now()))

    @post(
        "/sync",
        status_code=200,
        responses=documented(503, codes=DEVICE_ERRORS),
        summary="Sync a door device",
        operation_id="syncDoorDevice",
    )
    async def sync(
        self, data: JSONBody[schemas.DoorSyncInput], session: Session, door: Door
    ) -> schemas.DoorSyncView:
        """Return the rules, keys and tickets that changed after `cursor`. Needs a device token."""
        device_time = None if data.device_time is None else round(data.device_time)
        page = await door.sync.sync(session, data.cursor, data.unsent_scans, device_time)
        return schemas.DoorSyncView(
            cursor=page.cursor,
            has_more=page.has_more,
            is_reset=page.is_reset,
            tickets=schemas.ticket_rows(session, *page.orders),
            sealed_tickets=[
                *schemas.sealed_rows(session, *page.sealed_orders),
                *schemas.outside_rows(*page.orders, *page.sealed_orders),
            ],
            barred_tickets=list(map(barred_ticket_view, page.barred_tickets)) or None,
            config=schemas.config_view(session, _now(), page.add_ons),
        )

    @post(
        "/scans",
        status_code=200,
        responses=documented(403, 429, 503, codes={**DEVICE_ERRORS, 429: ["scan-limit"]}),
        summary="Scan a ticket",
        operation_id="scanTicket",
    )
    async def scan(
        self, data: JSONBody[schemas.DoorScanInput], session: Session, door: Door
    ) -> schemas.DoorVerdictView:
        """Check a ticket in or out. Repeating a scan returns its verdict. Needs a device token."""
        result = await door.online_scans.scan(session, data.report())
        return schemas.verdict_view(session, result, _now())

    @post(
        "/scan-batches",
        status_code=200,
        responses=documented(429, 503, codes={401: ["unknown-device"]}),
        summary="Upload scans",
        operation_id="uploadScans",
    )
    async def upload(
        self, data: JSONBody[schemas.DoorBatchInput], session: Session, door: Door
    ) -> schemas.DoorBatchView:
        """Store queued scans. Uploads are idempotent, and one bad scan does not affect the others.

        Needs a device token, which may be expired. A revoked device's scans change no ticket.
        """
        results = await door.uploads.upload(session, data.reports(), round(data.device_time))
        return schemas.batch_view(results, _now())

    @post(
        "/order-lookup",
        status_code=200,
        responses=documented(404, 429, 503, codes=DEVICE_ERRORS),
        summary="List the tickets of a scanned order",
        operation_id="lookUpScannedOrder",
    )
    async def look_up_order(
        self, data: JSONBody[schemas.DoorLookupInput], session: Session, door: Door
    ) -> schemas.DoorOrderView:
        """Return a code's whole order, to check its tickets in together. Needs a device token."""
        order, tickets = await door.codes.order(session, data.code)
        return schemas.DoorOrderView([schemas.ticket_row(session, order, item) for item in tickets])


def _now() -> int:
    return to_millis(utc_now())
