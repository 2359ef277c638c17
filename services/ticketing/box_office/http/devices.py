"""Routes that box office devices call, as specified in docs/door-protocol.md."""

import msgspec
from litestar import Controller, post
from litestar.di import NamedDependency, Provide
from litestar.params import JSONBody

from services.contracts import texts
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import reject_unknown_parameters
from services.ticketing.box_office.application.use_cases import BoxOfficeUseCases
from services.ticketing.box_office.domain.entries import MAX_NAME
from services.ticketing.box_office.http import device_schemas as schemas
from services.ticketing.door.http.device_schemas import MAX_BATCH
from services.ticketing.door.http.devices import DEVICE_ERRORS, Session, provide_session

BoxOffice = NamedDependency[BoxOfficeUseCases]
SELF_APPROVALS = ["own-device", "own-shift"]
DECISION_CONFLICTS = ["void-decided", "balance-returned"]
PAYMENT_ERRORS = [
    "sold-out",
    "price-changed",
    "not-on-sale",
    "already-paid",
    "wrong-tender",
    "shift-closed",
]


class BoxOfficeDeviceController(Controller):
    """Routes that take a device token instead of a user's access token."""

    path = "/door/box-office"
    tags = ("door devices",)
    guards = (reject_unknown_parameters,)
    dependencies = {"session": Provide(provide_session)}  # noqa: RUF012 - Litestar's declaration

    @post(
        "/sync",
        status_code=200,
        responses=documented(503, codes=DEVICE_ERRORS),
        summary="Sync a box office",
        operation_id="syncBoxOffice",
    )
    async def sync(
        self, data: JSONBody[schemas.BoxOfficeSyncInput], session: Session, box_office: BoxOffice
    ) -> schemas.BoxOfficeState:
        """Refill the device's allotments, and return its prices and voids. Needs a device token."""
        state = await box_office.states.report(session, data.shift_id, data.unsent_entries)
        return schemas.state_view(session, state)

    @post(
        "/entries",
        status_code=200,
        responses=documented(403, 404, 503, codes={**DEVICE_ERRORS, 409: PAYMENT_ERRORS}),
        summary="Take a payment at the door",
        operation_id="takeDoorPayment",
    )
    async def take_payment(
        self, data: JSONBody[schemas.BoxOfficeEntryInput], session: Session, box_office: BoxOffice
    ) -> schemas.BoxOfficeState:
        """Sell tickets and admit their guests, or take or return a table's balance.

        Needs a device token. Repeating an entry has no effect.
        """
        await box_office.recorder.take_payment(session, data.report())
        return schemas.state_view(
            session, await box_office.states.report(session, data.shift_id, 0)
        )

    @post(
        "/entry-batches",
        status_code=200,
        responses=documented(403, 503, codes={401: ["unknown-device"]}),
        summary="Upload shift entries",
        operation_id="uploadShiftEntries",
    )
    async def upload(
        self, data: JSONBody[schemas.BoxOfficeBatchInput], session: Session, box_office: BoxOffice
    ) -> schemas.BoxOfficeBatchView:
        """Store queued entries, each once. An entry that breaks a rule is a conflict.

        Needs a device token, which may be revoked or expired.
        """
        results = await box_office.recorder.upload(session, data.reports(), round(data.device_time))
        views = [schemas.BoxOfficeUploadView(**msgspec.structs.asdict(item)) for item in results]
        if session.status != "active":
            return schemas.BoxOfficeBatchView(results=views)
        # At least one more entry is assumed to follow a full batch.
        unsent_entries = int(len(results) == MAX_BATCH)
        state = await box_office.states.report(session, data.shift_id, unsent_entries)
        return schemas.BoxOfficeBatchView(results=views, state=schemas.state_view(session, state))

    @post(
        "/void-decisions",
        status_code=200,
        responses=documented(
            404,
            503,
            codes={**DEVICE_ERRORS, 403: ["own-void", *SELF_APPROVALS], 409: DECISION_CONFLICTS},
        ),
        summary="Decide a void on a lead device",
        operation_id="decideVoidOnDevice",
    )
    async def decide_void(
        self,
        data: JSONBody[schemas.BoxOfficeLeadDecisionInput],
        session: Session,
        box_office: BoxOffice,
    ) -> schemas.BoxOfficeState:
        """Approve or reject the void of another device. Needs the token of a lead device."""
        name = texts.line("decidedBy", data.decided_by, MAX_NAME)
        await box_office.voids.decide_on_device(
            session, data.void_id, is_approved=data.is_approved, name=name
        )
        state = await box_office.states.sync(session, data.shift_id, has_unsent_entries=True)
        return schemas.state_view(session, state)
