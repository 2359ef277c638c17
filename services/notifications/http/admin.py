"""The administrators' route for the emails of an order."""

from typing import Annotated

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery

from services.kit.http.admin import OPEN_TO_SUPPORT, AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.paging import cursor_window
from services.kit.http.schemas import CursorPage, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.notifications.application.order_emails import (
    EntryType,
    FailureReason,
    OrderEmails,
    TimelineEntry,
)


class OrderEmailEntry(View, frozen=True, kw_only=True):
    """One step in the delivery of an email."""

    at: Annotated[Timestamp, about("Time of the step.")]
    type: Annotated[
        EntryType,
        about("The step. An email is skipped if it is outdated or hidden, or if SMTP is off."),
    ]
    kind: Annotated[str, about("The email's notification type, such as `order-confirmed`.")]
    reason: Annotated[
        FailureReason | None,
        about(
            "Why the email failed: `unavailable` for the latest attempt that led to a retry, "
            "`rejected` for an address that the SMTP server rejects, or `expired` after three days."
        ),
    ] = None


class OrderEmailPage(CursorPage[OrderEmailEntry], frozen=True, kw_only=True):
    """A page of the delivery steps of an order's emails, oldest first."""

    items: Annotated[list[OrderEmailEntry], about("The steps on this page.")]


class OrderEmailController(AdminController):
    """Serves the email entries of the order timeline."""

    @get(
        "/orders/{order_id:str}/emails",
        responses=documented(400, 401, 403, 503),
        opt=OPEN_TO_SUPPORT,
        operation_id="listOrderEmails",
        summary="List an order's emails",
    )
    async def emails(
        self,
        order_id: FromPath[str],
        order_emails: NamedDependency[OrderEmails],
        limit: FromQuery[str | None] = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrderEmailPage:
        """Return the emails of the last 30 days, without addresses. An unknown order has none."""
        page = await order_emails.timeline(order_id, cursor_window(limit, cursor))
        return OrderEmailPage.of(page, _view)


def _view(entry: TimelineEntry) -> OrderEmailEntry:
    return OrderEmailEntry(
        at=instant_text(entry.at), type=entry.type, kind=entry.kind, reason=entry.reason
    )
