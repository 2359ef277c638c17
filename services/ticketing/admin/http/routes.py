"""Admin routes for the orders, payouts and refunds of all organizers."""

from functools import partial
from typing import Annotated, get_args

from litestar import get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody, QueryParameter

from services.kit.http.admin import OPEN_TO_SUPPORT, AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.statements import Reasons
from services.ticketing.accounting.domain.settlements import ON_HOLD, State
from services.ticketing.admin.application import AdminReports
from services.ticketing.admin.http import schemas
from services.ticketing.catalog.application.events import EventUseCases
from services.ticketing.core.http.parameters import Number, OrganizerId, choice
from services.ticketing.core.http.schemas import order_view
from services.ticketing.order_management.http.orders import OrderSearchPage

PAYOUT_STATES = (*get_args(State), ON_HOLD)

Reports = NamedDependency[AdminReports]
SearchTerm = Annotated[str, QueryParameter(max_length=255)]
StateFilter = Annotated[str | None, QueryParameter(name="payoutState")]


class AdminSalesController(AdminController):
    """Support and oversight of ticket sales."""

    @get(
        "/orders",
        responses=documented(400, 401, 403, 503),
        summary="Search all orders",
        opt=OPEN_TO_SUPPORT,
        operation_id="searchOrdersAsAdmin",
    )
    async def search_orders(
        self,
        admin_reports: Reports,
        q: SearchTerm = "",
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> OrderSearchPage:
        """Return the matching orders, newest first. Without `q`, the page is empty."""
        window = cursor_window(limit, cursor)
        page = page_from_lookahead(await admin_reports.search_orders(q.strip(), window), window)
        return OrderSearchPage.of(page, partial(order_view, viewer_id=None))

    @get(
        "/orders/{order_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Get any order",
        opt=OPEN_TO_SUPPORT,
        operation_id="getOrderAsAdmin",
    )
    async def get_order(
        self, order_id: FromPath[str], admin_reports: Reports
    ) -> schemas.AdminOrderView:
        """Return an order and the ID of its organizer."""
        details, organizer_id = await admin_reports.get_order(order_id)
        return schemas.AdminOrderView(
            order=order_view(details, viewer_id=None), organizer_id=organizer_id
        )

    @get(
        "/orders/{order_id:str}/timeline",
        responses=documented(400, 401, 403, 404, 503),
        summary="Get an order's timeline",
        opt=OPEN_TO_SUPPORT,
        operation_id="getOrderTimeline",
    )
    async def timeline(
        self, order_id: FromPath[str], admin_reports: Reports
    ) -> schemas.TimelineView:
        """Return the order's hold, payments, refunds, disputes, reissues, payouts and scans.

        The provider's webhook events are retained for 30 days, and the scan log for 90 days.
        The notifications service lists the order's emails.
        """
        order, entries = await admin_reports.timeline(order_id)
        return schemas.TimelineView(
            [schemas.entry_view(entry, order.currency) for entry in entries]
        )

    @get(
        "/payouts",
        responses=documented(400, 401, 403, 503),
        summary="List all payouts",
        operation_id="listPayoutsAsAdmin",
    )
    async def list_payouts(
        self,
        admin_reports: Reports,
        payout_state: StateFilter = None,
        organizer_id: OrganizerId = None,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.AdminPayoutPage:
        """Return one settlement for each event that has paid orders, latest due date first."""
        window = cursor_window(limit, cursor)
        state = choice("payoutState", payout_state, PAYOUT_STATES)
        payouts = await admin_reports.list_payouts(state, organizer_id, window)
        return schemas.AdminPayoutPage.of(page_from_lookahead(payouts, window), schemas.payout_view)

    @get(
        "/unmatched-transactions",
        responses=documented(400, 401, 403, 503),
        summary="List unmatched transactions",
        operation_id="listUnmatchedTransactions",
    )
    async def list_mismatches(
        self, admin_reports: Reports, limit: Number = None, cursor: FromQuery[str | None] = None
    ) -> schemas.MismatchPage:
        """Return what the hourly reconciliation could not match, oldest first."""
        window = cursor_window(limit, cursor)
        page = page_from_lookahead(await admin_reports.list_mismatches(window), window)
        return schemas.MismatchPage.of(page, schemas.mismatch_view)

    @post(
        "/events/{event_id:str}/refund",
        status_code=202,
        responses=documented(400, 401, 404, 409, 503, codes={403: ["step-up-required"]}),
        summary="Refund all buyers of any event",
        operation_id="refundEventAsAdmin",
    )
    async def refund_event(
        self,
        event_id: FromPath[str],
        data: JSONBody[schemas.AdminRefundInput],
        caller: Caller,
        events: NamedDependency[EventUseCases],
    ) -> None:
        """Refund all tickets of an event that has ended, in the background. This is irreversible.

        An event that is still on sale must be cancelled instead, which also refunds its tickets.
        Money that was already paid out becomes the organizer's debt. Above the debt limit, the
        refunds also need `decideDebtCase`. The organizer receives a statement of reasons.
        """
        reasons = Reasons(data.reason, data.facts, data.reference)
        await events.refund_as_administrator(
            caller, event_id, reasons=reasons, case_id=data.case_id
        )
