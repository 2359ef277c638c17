"""HTTP routes and schemas of the `accounting` package."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described
from services.ticketing.accounting.application.bank_refunds import BankRefunds
from services.ticketing.accounting.application.debt_cases import DebtCases
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.application.reports import MoneyReports
from services.ticketing.accounting.application.sellers import SellerUseCases
from services.ticketing.accounting.application.verifications import VerificationUseCases
from services.ticketing.accounting.http.bank_refunds import BankRefundController
from services.ticketing.accounting.http.debts import EXAMPLE_SELLER, AdminDebtController
from services.ticketing.accounting.http.payouts import (
    SellerController,
    SettlementController,
    get_payment_settings,
)
from services.ticketing.accounting.http.receipts import ReceiptController
from services.ticketing.accounting.http.verifications import (
    VERIFICATION_STATES,
    AdminVerificationController,
    VerificationController,
)
from services.ticketing.core.http.money_schemas import EXAMPLE_ID

ROUTES = (
    BankRefundController,
    ReceiptController,
    get_payment_settings,
    SellerController,
    SettlementController,
    VerificationController,
    AdminVerificationController,
    AdminDebtController,
)
PARAMETERS: Parameters = {
    "seller_id": described("Seller ID.", EXAMPLE_SELLER, format="id"),
    "receipt_id": described("Receipt or credit note ID.", f"receipt_{EXAMPLE_ID}", format="id"),
    "verificationState": described(
        "Only verifications in this state.", "pending", enum=[*VERIFICATION_STATES, ""]
    ),
}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    bank_refunds: BankRefunds
    sellers: SellerUseCases
    money_reports: MoneyReports
    verifications: VerificationUseCases
    debt_cases: DebtCases
    payout_guard: PayoutGuard
