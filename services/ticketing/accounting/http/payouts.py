"""Routes for payment settings, sellers, balances and settlements."""

from collections.abc import AsyncIterator, Sequence
from zoneinfo import ZoneInfo

from litestar import Controller, Response, get, post, put
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody
from litestar.response import Stream

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.teams import team_permission
from services.ticketing.accounting.application.reports import MoneyReports
from services.ticketing.accounting.application.sellers import SellerUseCases
from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.accounting.http import payout_schemas
from services.ticketing.accounting.http.payout_schemas import (
    BalanceList,
    DashboardLinkView,
    OnboardingInput,
    OnboardingView,
    PaymentSettingsView,
    SellerInput,
    SellerView,
    SettlementPage,
    SettlementView,
    StatementCommissionList,
    StatementCommissionView,
)
from services.ticketing.core.domain.commissions import EarnedCommission
from services.ticketing.core.domain.fees import PaymentSettings
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.http.csv import (
    BYTE_ORDER_MARK,
    CSV,
    amount_cell,
    csv_line,
    escape_formulas,
    time_cell,
)
from services.ticketing.core.http.documents import PDF, document
from services.ticketing.core.http.parameters import Number

AMOUNT_COLUMNS = ("received", "refunded", "lost", "net", "vat", "fee", "held")
COLUMNS = (
    "kind",
    "reference",
    "date",
    "documents",
    *AMOUNT_COLUMNS,
    "owed",
    "currency",
    "time zone",
    "commission",
)
STRONG_AUTHENTICATION = ("second-factor-required", "step-up-required")
Reports = NamedDependency[MoneyReports]
Sellers = NamedDependency[SellerUseCases]


@get(
    "/payment-settings",
    tags=["payouts"],
    summary="Get the payment settings",
    operation_id="getPaymentSettings",
    sync_to_thread=False,
)
def get_payment_settings(payment_settings: NamedDependency[PaymentSettings]) -> PaymentSettingsView:
    """Return the installation's fee, currencies and payout mode, and reference exchange rates."""
    return payout_schemas.settings_view(payment_settings)


class SellerController(Controller):
    """An organization's details as a seller, and its money. Only the organization has access."""

    path = "/organizations/{user_id:str}"
    tags = ("payouts",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/seller",
        responses=documented(401, 403, 503),
        summary="Get the seller",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="getSeller",
    )
    async def seller(self, user_id: FromPath[str], caller: Caller, sellers: Sellers) -> SellerView:
        """Return the seller's details, and fetch the payout account's state from the provider."""
        return payout_schemas.seller_view(await sellers.get(caller, user_id))

    @put(
        "/seller",
        responses=documented(401, 503, codes={400: ["reserved-name"], 403: STRONG_AUTHENTICATION}),
        summary="Update the seller's details",
        opt=team_permission(Permission.MANAGE_PAYOUTS),
        operation_id="updateSeller",
    )
    async def update(
        self, user_id: FromPath[str], data: JSONBody[SellerInput], caller: Caller, sellers: Sellers
    ) -> SellerView:
        """Set the details for future receipts. Without details, receipts show the profile name.

        A change pauses payouts for a period in which the owners can object.
        """
        details = SellerDetails(
            legal_name=data.legal_name,
            address=data.address,
            country=data.country,
            email=data.email,
            vat_number=data.vat_number or "",
        )
        return payout_schemas.seller_view(await sellers.set_details(caller, user_id, details))

    @post(
        "/seller/onboarding",
        status_code=200,
        responses=documented(
            401,
            503,
            codes={
                400: ["seller-rejected"],
                403: STRONG_AUTHENTICATION,
                409: ["seller-details-required", "payouts-manual"],
            },
        ),
        summary="Start payout onboarding",
        opt=team_permission(Permission.MANAGE_PAYOUTS),
        operation_id="startOnboarding",
    )
    async def onboard(
        self,
        user_id: FromPath[str],
        data: JSONBody[OnboardingInput],
        caller: Caller,
        sellers: Sellers,
    ) -> OnboardingView:
        """Return a link to the provider's onboarding. Only a closed account is replaced.

        The redirect to `returnUrl` does not mean that onboarding is complete. Call `getSeller`.
        """
        return OnboardingView(await sellers.start_onboarding(caller, user_id, data.return_url))

    @post(
        "/seller/dashboard-link",
        status_code=200,
        responses=documented(
            401,
            503,
            codes={403: STRONG_AUTHENTICATION, 409: ["payout-account-required", "payouts-manual"]},
        ),
        summary="Create a link to the payout dashboard",
        opt=team_permission(Permission.MANAGE_PAYOUTS),
        operation_id="createDashboardLink",
    )
    async def dashboard_link(
        self, user_id: FromPath[str], caller: Caller, sellers: Sellers
    ) -> DashboardLinkView:
        """Return a link to the provider's dashboard, which has the bank account and its payouts."""
        return DashboardLinkView(await sellers.open_dashboard(caller, user_id))

    @get(
        "/balance",
        responses=documented(401, 403, 503),
        summary="Get the balance",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="getBalance",
    )
    async def balance(
        self, user_id: FromPath[str], caller: Caller, money_reports: Reports
    ) -> BalanceList:
        """Return what is owed, held and paid out, for each currency."""
        balances = await money_reports.balances(caller, user_id)
        return BalanceList([payout_schemas.balance_view(balance) for balance in balances])

    @DEEP_PAGES
    @get(
        "/settlements",
        responses=documented(400, 401, 403, 503),
        summary="List settlements",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="listSettlements",
    )
    async def settlements(
        self,
        user_id: FromPath[str],
        caller: Caller,
        money_reports: Reports,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> SettlementPage:
        """Return one settlement for each event that has paid orders, latest due date first."""
        window = cursor_window(limit, cursor)
        page = page_from_lookahead(
            await money_reports.list_settlements(caller, user_id, window), window
        )
        holds = await money_reports.payout_holds()
        return SettlementPage.of(page, lambda item: payout_schemas.settlement_view(item, holds))


class SettlementController(Controller):
    """The statement of one event. Only the event's creator has access."""

    path = "/events/{event_id:str}/settlement"
    tags = ("payouts",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/",
        responses=documented(401, 403, 404, 503),
        summary="Get the settlement of an event",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="getSettlement",
    )
    async def settlement(
        self, event_id: FromPath[str], caller: Caller, money_reports: Reports
    ) -> SettlementView:
        """Return the settlement. It exists from shortly after the event's first payment."""
        settlement = await money_reports.get_settlement(caller, event_id)
        holds = await money_reports.payout_holds()
        return payout_schemas.settlement_view(settlement, holds)

    @ExpensiveRead()
    @get(
        "/commissions",
        responses=documented(401, 403, 404, 503),
        summary="List the commissions in a statement",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="listStatementCommissions",
    )
    async def commissions(
        self, event_id: FromPath[str], caller: Caller, money_reports: Reports
    ) -> StatementCommissionList:
        """Return what promoters have earned, including promoters who were removed since."""
        settlement = await money_reports.get_settlement(caller, event_id)
        earned = await money_reports.earned_commissions(settlement)
        currency = settlement.currency
        return StatementCommissionList(
            currency=currency,
            total=major(sum(item.amount for item in earned), currency),
            items=[
                StatementCommissionView(ref=item.ref, amount=major(item.amount, currency))
                for item in earned
            ],
        )

    @Download()
    @ExpensiveRead()
    @get(
        "/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 429, 503),
        summary="Download the statement as PDF",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="getSettlementPdf",
    )
    async def pdf(
        self, event_id: FromPath[str], caller: Caller, money_reports: Reports
    ) -> Response[bytes]:
        """Return the current statement, with the VAT by rate, in the organization's language."""
        return document(
            await money_reports.statement_pdf(caller, event_id), f"statement-{event_id}.pdf"
        )

    @Download()
    @ExpensiveRead()
    @get(
        "/csv",
        media_type=CSV,
        responses=documented(401, 403, 404, 503),
        summary="Export the statement as CSV",
        opt=team_permission(Permission.READ_FINANCES),
        operation_id="exportSettlement",
    )
    async def export(
        self, event_id: FromPath[str], caller: Caller, money_reports: Reports
    ) -> Stream:
        """Return a row for each order, debt, payout and promoter with a commission.

        The column `owed` sums to what is owed. Commissions do not change it.
        """
        settlement, orders, zone = await money_reports.statement_orders(caller, event_id)
        headers = {"Content-Disposition": f'attachment; filename="statement-{event_id}.csv"'}
        lines = _lines(settlement, orders, await money_reports.earned_commissions(settlement), zone)
        return Stream(lines, headers=headers, media_type=f"{CSV}; charset=utf-8")


async def _lines(
    settlement: Settlement,
    orders: AsyncIterator[Order],
    commissions: Sequence[EarnedCommission],
    zone: ZoneInfo,
) -> AsyncIterator[str]:
    currency = settlement.currency

    def other_line(
        kind: str, amount: int, reference: str = "", date: str = "", commission: str = ""
    ) -> str:
        blanks = [""] * len(AMOUNT_COLUMNS)
        owed = amount_cell(amount, currency)
        return csv_line((kind, reference, date, "", *blanks, owed, currency, zone.key, commission))

    yield BYTE_ORDER_MARK + csv_line(COLUMNS)
    async for order in orders:
        if order.booking.totals.received:
            yield _order_line(order, zone)
    if settlement.debt:
        yield other_line("moved to debt", settlement.debt)
    if settlement.netted:
        yield other_line("debt deducted", -settlement.netted)
    for payout in settlement.payouts:
        if payout.state == "sent":
            reference = escape_formulas(payout.reference)
            yield other_line(
                "payout", -payout.amount, reference, time_cell(payout.created_at, zone)
            )
    for earned in commissions:
        # A `ref` starts with a letter or digit, so it cannot be a formula.
        yield other_line("commission", 0, earned.ref, "", amount_cell(earned.amount, currency))


def _order_line(order: Order, zone: ZoneInfo) -> str:
    totals = order.booking.totals
    amounts = (
        *(totals.received, totals.refunded, totals.lost),
        *(totals.revenue - totals.vat, totals.vat),
        *(totals.fee, totals.held, totals.earned),
    )
    return csv_line(
        (
            "order",
            order.number,
            time_cell(order.created_at, zone),
            " ".join(link.number for link in order.booking.receipts),
            *(amount_cell(amount, order.currency) for amount in amounts),
            order.currency,
            zone.key,
            "",
        )
    )
