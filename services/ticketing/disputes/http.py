"""Routes for an organizer's disputes."""

from datetime import datetime
from typing import Annotated, Literal, TypedDict

from litestar import Controller, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import ALLOWS_SUSPENDED, BEARER, Caller, reject_unknown_parameters
from services.kit.http.expensive_reads import DEEP_PAGES
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.core.application.bulk_guard import BulkGuard
from services.ticketing.core.domain.orders import Dispute, Order
from services.ticketing.core.http.money_schemas import MoneyView, money
from services.ticketing.core.http.parameters import Number
from services.ticketing.disputes import domain
from services.ticketing.disputes.application import DisputeUseCases
from services.ticketing.disputes.domain import MAX_STATEMENT, Evidence, EvidenceItem

Disputes = NamedDependency[DisputeUseCases]
State = Literal["needs-response", "under-review", "closed", "won", "lost"]
READ = team_permission(Permission.READ_ORDERS, checks_event=True)


class DisputeResponseInput(Input, frozen=True, forbid_unknown_fields=True):
    """The organizer's response. The description of the purchase is always sent with it."""

    statement: Annotated[
        str,
        Meta(min_length=1, max_length=MAX_STATEMENT),
        about("Why the payment should stand, preferably in English.", "The buyer attended."),
    ]
    include: Annotated[
        list[EvidenceItem],
        Meta(max_length=3),
        about(
            "The proposed evidence to send. An item that is not available is left out.", ["receipt"]
        ),
    ]


class DisputeView(View, frozen=True, kw_only=True):
    """A chargeback or an inquiry."""

    id: Annotated[str, about("The payment provider's ID of the dispute.")]
    kind: Annotated[
        Literal["chargeback", "inquiry"],
        about("An inquiry withdraws no money and leaves the tickets valid."),
    ]
    state: Annotated[
        State,
        about("`under-review` while no response is possible. Only an inquiry can be `closed`."),
    ]
    amount: Annotated[MoneyView, about("The disputed amount.")]
    reason: Annotated[str | None, about("The provider's category, such as `fraudulent`.")] = None
    respond_by: Annotated[Timestamp | None, about("The deadline for a response.")] = None


class DisputeEvidenceView(View, frozen=True, kw_only=True):
    """The evidence that the platform proposes. The texts are sent exactly like this."""

    description: Annotated[str, about("The tickets and their event.")]
    event_time: Annotated[str | None, about("The start of the event, as text.")] = None
    receipt_id: Annotated[str | None, about("ID of the receipt, once it is issued.")] = None
    refund_policy: Annotated[str, about("The refund policy at the time of purchase.")]
    door_log: Annotated[str | None, about("Entries and exits, if a ticket was used.")] = None


class DisputedOrderView(View, frozen=True, kw_only=True):
    """What the buyer's bank has reported about an order."""

    order_id: Annotated[str, about("ID of the order.")]
    order_number: Annotated[str, about("Short order number.")]
    event_id: Annotated[str, about("ID of the event.")]
    event_title: Annotated[str | None, about("Title of the event at the time of purchase.")] = None
    has_fraud_warning: Annotated[bool, about("Whether the card issuer suspects fraud.")]
    disputes: Annotated[list[DisputeView], about("The chargebacks and inquiries.")]
    evidence: Annotated[
        DisputeEvidenceView | None, about("Set while a response is possible. Absent in lists.")
    ] = None


class DisputedOrderPage(CursorPage[DisputedOrderView], frozen=True, kw_only=True):
    """A page of orders with a dispute or a fraud warning, newest order first."""

    items: Annotated[list[DisputedOrderView], about("The orders.")]


class DisputeController(Controller):
    """Disputes of an organizer's orders. Only the event's creator has access."""

    tags = ("orders",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @DEEP_PAGES
    @get(
        "/organizations/{user_id:str}/disputes",
        responses=documented(400, 401, 403, 503),
        summary="List disputed orders",
        operation_id="listDisputedOrders",
        opt=READ,
    )
    async def list_orders(
        self,
        user_id: FromPath[str],
        caller: Caller,
        disputes: Disputes,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> DisputedOrderPage:
        """Return the orders with a chargeback, an inquiry or an early fraud warning."""
        window = cursor_window(limit, cursor)
        page = page_from_lookahead(await disputes.list_orders(caller, user_id, window), window)
        return DisputedOrderPage.of(page, lambda order: _view(order, None, disputes.clock()))

    @get(
        "/orders/{order_id:str}/disputes",
        responses=documented(401, 404, 503, codes={403: ["step-up-required"]}),
        summary="Get the disputes of an order",
        operation_id="getOrderDisputes",
        opt=READ,
    )
    async def get_order(
        self,
        order_id: FromPath[str],
        caller: Caller,
        disputes: Disputes,
        bulk_guard: NamedDependency[BulkGuard],
    ) -> DisputedOrderView:
        """Return the order's disputes, and the evidence that the platform proposes."""
        order, evidence = await disputes.get(caller, order_id)
        await bulk_guard.count_rows(caller, 1)
        return _view(order, evidence, disputes.clock())

    @post(
        "/orders/{order_id:str}/disputes/{dispute_id:str}/response",
        status_code=200,
        responses=documented(
            400, 401, 403, 404, 429, 503, codes={409: ["response-closed", "evidence-rejected"]}
        ),
        summary="Respond to a dispute",
        operation_id="respondToDispute",
        # A careless response loses the dispute, which has the same effect as a refund.
        # No response loses it too, and the bank's deadline does not wait for an appeal.
        opt={
            **team_permission(Permission.READ_ORDERS, Permission.REFUND, checks_event=True),
            **ALLOWS_SUSPENDED,
        },
    )
    async def respond(
        self,
        order_id: FromPath[str],
        dispute_id: FromPath[str],
        data: JSONBody[DisputeResponseInput],
        caller: Caller,
        disputes: Disputes,
    ) -> DisputedOrderView:
        """Submit evidence to the buyer's bank before the deadline. It cannot be changed later.

        An inquiry that escalates to a chargeback takes a second response.
        """
        order = await disputes.respond(
            caller, order_id, dispute_id, statement=data.statement, items=data.include
        )
        return _view(order, None, disputes.clock())


def _view(order: Order, evidence: Evidence | None, now: datetime) -> DisputedOrderView:
    return DisputedOrderView(
        order_id=order.id,
        order_number=order.number,
        event_id=order.event_id,
        event_title=order.checkout.title,
        has_fraud_warning=bool(order.payment.fraud_warnings),
        disputes=[_dispute_view(order, dispute, now) for dispute in domain.cases(order.payment)],
        evidence=None if evidence is None else _evidence_view(evidence),
    )


def _dispute_view(order: Order, dispute: Dispute, now: datetime) -> DisputeView:
    is_chargeback = dispute in order.payment.disputes
    state: State
    if dispute.state == "open":
        state = "needs-response" if domain.can_respond(dispute, now) else "under-review"
    else:
        state = dispute.state if is_chargeback else "closed"
    return DisputeView(
        id=dispute.id,
        kind="chargeback" if is_chargeback else "inquiry",
        state=state,
        amount=money(dispute.amount, order.currency),
        reason=dispute.reason or None,
        respond_by=instant_text(dispute.respond_by) if dispute.respond_by else None,
    )


def _evidence_view(evidence: Evidence) -> DisputeEvidenceView:
    return DisputeEvidenceView(
        description=evidence.description,
        event_time=evidence.service_date or None,
        receipt_id=evidence.receipt_id or None,
        refund_policy=evidence.refund_policy,
        door_log=evidence.door_log or None,
    )


ROUTES = (DisputeController,)
PARAMETERS: Parameters = {
    "dispute_id": described("The payment provider's ID of the dispute.", "du_1MtJUT2", format="id")
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    disputes: DisputeUseCases
