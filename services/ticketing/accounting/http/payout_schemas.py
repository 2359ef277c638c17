"""Schemas for payment settings, sellers, balances and settlements. Amounts are in major units."""

from functools import partial
from typing import Annotated

import msgspec

from services.kit.http.schemas import CursorPage, Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text, utc_now
from services.kit.runtime.exchange_rates import units_per_dollar
from services.ticketing.accounting.application.reports import Balance
from services.ticketing.accounting.domain.sellers import AccountState, PayoutPause, Seller
from services.ticketing.accounting.domain.settlements import (
    PayoutHolds,
    PayoutState,
    Settlement,
    State,
)
from services.ticketing.accounting.domain.verifications import DenialReason, VerificationState
from services.ticketing.core.domain.fees import PaymentSettings, PayoutMode
from services.ticketing.core.domain.money import DIGITS, major
from services.ticketing.core.http.money_schemas import MoneyView, money

Currency = Annotated[str, about("ISO 4217 currency code.")]
LegalName = Annotated[str, about("Registered name of the seller.", "Notte Srl")]
Address = Annotated[str, about("Postal address, on one line.", "Via Roma 1, 47521 Cesena")]
Country = Annotated[str, about("ISO 3166-1 alpha-2 country code.", "IT")]
Email = Annotated[
    str, about("Email address for receipts, payouts and replies from buyers.", "office@example.org")
]
VatNumber = Annotated[str | None, about("VAT identification number.", "IT12345670017")]


class ExchangeRateView(View, frozen=True):
    """A reference rate for showing approximate prices. No payment is converted."""

    currency: Currency
    units_per_dollar: Annotated[float, about("Value of one US dollar in this currency.")]


class PaymentSettingsView(View, frozen=True, kw_only=True):
    """How this installation charges fees and pays organizers."""

    payout_mode: Annotated[PayoutMode, about("`none` if tickets are issued without payment.")]
    payout_delay_days: Annotated[int, about("Days from the end of an event to its payout.")]
    currencies: Annotated[list[str], about("Currencies for new events. The first is the default.")]
    fee_percent: Annotated[float, about("Percentage of the ticket prices in the platform fee.")]
    fixed_fees: Annotated[list[MoneyView], about("Fixed part of the platform fee, per order.")]
    exchange_rates: Annotated[list[ExchangeRateView], about("Rates of all supported currencies.")]
    requires_verified_email: Annotated[
        bool, about("Whether adding paid tickets needs a verified email address.")
    ]
    requires_seller_approval: Annotated[
        bool, about("True if only verified organizations can add paid tickets.")
    ] = False


class SellerInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The seller's details for future receipts."""

    legal_name: LegalName
    address: Address
    country: Country
    email: Email
    vat_number: VatNumber = None


class SellerDetailsView(View, frozen=True, kw_only=True):
    """The seller as printed on receipts."""

    legal_name: LegalName
    address: Address
    country: Country
    email: Email
    vat_number: VatNumber = None


class VerificationView(View, frozen=True, kw_only=True):
    """The review of an organization by an administrator."""

    state: Annotated[VerificationState, about("Only a `verified` organization has the badge.")]
    changed_at: Annotated[Timestamp, about("Time of the last request, change or decision.")]
    reason: Annotated[DenialReason | None, about("Why it was rejected or revoked.")] = None


class FailedBankPayoutView(View, frozen=True, kw_only=True):
    """A payment from the payout account that did not reach the organizer's bank account."""

    amount: Annotated[MoneyView, about("The amount, which is back in the payout account.")]
    created_at: Annotated[Timestamp, about("Time at which the provider sent it.")]
    failure: Annotated[str, about("The provider's error code.", "account_closed")]


class PayoutPauseView(View, frozen=True, kw_only=True):
    """A pause of payouts after a change of the payout details."""

    ends_at: Annotated[
        Timestamp | None,
        about("Absent after an objection, until the details are set again."),
    ] = None


Pause = Annotated[PayoutPauseView | None, about("Absent unless payouts are paused.")]


class SellerView(View, frozen=True, kw_only=True):
    """An organization's details as a seller, and its payout account."""

    details: Annotated[SellerDetailsView | None, about("Absent until they are entered.")] = None
    account_state: Annotated[AccountState, about("Only an `active` account receives payouts.")]
    verification: Annotated[VerificationView | None, about("Absent until it is requested.")] = None
    payouts_on_hold: Annotated[bool, about("True if an administrator holds all payouts.")] = False
    payout_pause: Pause = None
    failed_bank_payouts: Annotated[
        list[FailedBankPayoutView] | None,
        about("The last bank payout in each currency, if it failed. Absent if there is none."),
    ] = None


class OnboardingInput(Input, frozen=True, forbid_unknown_fields=True):
    """A request to start or resume onboarding."""

    return_url: Annotated[
        str, about("URL the organizer is redirected to afterwards.", "http://localhost/x")
    ]


class OnboardingView(View, frozen=True):
    """A link to the payment provider's onboarding page."""

    url: Annotated[str, about("Single-use URL, which expires after a few minutes.")]


class DashboardLinkView(View, frozen=True):
    """A link to the payment provider's dashboard of a payout account."""

    url: Annotated[str, about("Single-use URL. Redirect to it immediately, and never share it.")]


class BalanceView(View, frozen=True, kw_only=True):
    """An organization's money in one currency."""

    currency: Currency
    accruing: Annotated[float, about("Owed for events whose payout date has not come.")]
    due: Annotated[float, about("Owed for events whose payout date has passed.")]
    held: Annotated[float, about("Withheld until open disputes are decided.")]
    paid: Annotated[float, about("Paid out so far.")]
    debt: Annotated[float, about("Refunded after a payout, and not recovered yet.")]


class BalanceList(View, frozen=True):
    """An organization's balances."""

    items: Annotated[list[BalanceView], about("One balance for each currency that has sales.")]


class PayoutView(View, frozen=True, kw_only=True):
    """One attempt to pay the organizer."""

    id: Annotated[str, about("ID of the payout.")]
    state: Annotated[PayoutState, about("`unknown` while the transfer is being looked up.")]
    amount: Annotated[float, about("Amount of the payout.")]
    created_at: Annotated[Timestamp, about("Time at which it was sent or recorded.")]
    reference: Annotated[str | None, about("ID or reference of the transfer.")] = None
    failure: Annotated[str | None, about("The provider's error code.")] = None


class SettlementView(View, frozen=True, kw_only=True):
    """An event's statement: `owed = revenue - fee - held + debt - netted - paid`."""

    event_id: Annotated[str, about("ID of the event.")]
    event_title: Annotated[str | None, about("Title of the event.")] = None
    state: Annotated[State, about("`sent` means that nothing is left to pay for now.")]
    currency: Currency
    due_at: Annotated[Timestamp, about("End of the event plus the payout delay.")]
    received: Annotated[float, about("Paid by buyers, including booking fees.")]
    refunded: Annotated[float, about("Refunded, or about to be refunded.")]
    lost: Annotated[float, about("Lost in disputes.")]
    revenue: Annotated[float, about("`received - refunded - lost`, which equals `net + vat`.")]
    net: Annotated[float, about("Revenue without VAT.")]
    vat: Annotated[float, about("VAT in the revenue. It is paid out, for the seller to declare.")]
    fee: Annotated[float, about("Platform fee, whether absorbed or passed on.")]
    held: Annotated[float, about("Withheld until open disputes are decided.")]
    debt: Annotated[float, about("Refunded after the payout, and moved to the seller's debt.")]
    netted: Annotated[float, about("The seller's debt that was deducted from this settlement.")]
    paid: Annotated[float, about("Sum of the payouts that were sent.")]
    owed: Annotated[float, about("Still to be paid out.")]
    payouts: Annotated[list[PayoutView], about("The payout attempts, oldest first.")]
    is_on_hold: Annotated[bool, about("True if an administrator holds further payouts.")] = False
    payout_pause: Pause = None
    is_held_for_debt: Annotated[
        bool, about("True if the payout waits for a debt in another currency or account.")
    ] = False
    announced_end: Annotated[
        Timestamp | None,
        about("The event's end before it was moved earlier. The payout is not due before it."),
    ] = None


class StatementCommissionView(View, frozen=True, kw_only=True):
    """What the orders through one promoter link have earned."""

    ref: Annotated[str, about("Value of `?ref=` in the promoter's links.")]
    amount: Annotated[float, about("Commission after refunds, resales and lost disputes.")]


class StatementCommissionList(View, frozen=True, kw_only=True):
    """An event's commissions. The platform neither deducts them nor pays them out."""

    currency: Currency
    total: Annotated[float, about("Sum of the commissions.")]
    items: Annotated[list[StatementCommissionView], about("The commissions, ordered by `ref`.")]


class SettlementPage(CursorPage[SettlementView], frozen=True, kw_only=True):
    """A page of settlements."""

    items: Annotated[list[SettlementView], about("The settlements on this page.")]


def settings_view(settings: PaymentSettings) -> PaymentSettingsView:
    """Convert the payment settings to their response schema."""
    return PaymentSettingsView(
        payout_mode=settings.payout_mode,
        requires_verified_email=settings.requires_verified_email,
        requires_seller_approval=settings.requires_seller_approval,
        payout_delay_days=settings.payout_delay.days,
        currencies=list(settings.currencies),
        fee_percent=settings.fee_rate / 100,
        fixed_fees=[money(amount, code) for code, amount in settings.fixed_fees.items()],
        exchange_rates=[
            ExchangeRateView(code, units_per_dollar()[code]) for code in sorted(DIGITS)
        ],
    )


def seller_view(seller: Seller | None) -> SellerView:
    """Convert a seller to its response schema."""
    if seller is None:
        return SellerView(account_state="none")
    details = None
    if seller.details is not None:
        fields = msgspec.structs.asdict(seller.details)
        details = SellerDetailsView(**fields | {"vat_number": seller.details.vat_number or None})
    verification = None
    if seller.verification is not None:
        verification = VerificationView(
            state=seller.verification.state,
            changed_at=instant_text(seller.verification.changed_at),
            reason=seller.verification.reason,
        )
    failed_bank_payouts = [
        FailedBankPayoutView(
            amount=MoneyView(payout.major_amount, payout.currency),
            created_at=instant_text(payout.created_at),
            failure=payout.failure,
        )
        for payout in seller.failed_bank_payouts
    ]
    return SellerView(
        details=details,
        account_state=seller.account_state,
        verification=verification,
        payouts_on_hold=seller.has_payout_hold,
        payout_pause=_pause_view(seller.pause) if seller.is_paused(utc_now()) else None,
        failed_bank_payouts=failed_bank_payouts or None,
    )


def _pause_view(pause: PayoutPause | None) -> PayoutPauseView | None:
    if pause is None:
        return None
    return PayoutPauseView(ends_at=None if pause.is_disputed else instant_text(pause.ends_at))


def balance_view(balance: Balance) -> BalanceView:
    """Convert a balance to its response schema."""
    amount = partial(major, code=balance.currency)
    return BalanceView(
        currency=balance.currency,
        accruing=amount(balance.accruing),
        due=amount(balance.due),
        held=amount(balance.held),
        paid=amount(balance.paid),
        debt=amount(balance.debt),
    )


def settlement_view(settlement: Settlement, holds: PayoutHolds) -> SettlementView:
    """Convert a settlement to its response schema."""
    amount = partial(major, code=settlement.currency)
    totals = settlement.totals
    return SettlementView(
        event_id=settlement.id,
        event_title=settlement.title,
        state=settlement.state,
        is_on_hold=holds.is_held(settlement),
        payout_pause=_pause_view(holds.pauses.get(settlement.seller_id)),
        is_held_for_debt=settlement.is_held_for_debt,
        announced_end=instant_text(settlement.announced_end) if settlement.announced_end else None,
        currency=settlement.currency,
        due_at=instant_text(settlement.payable_at),
        received=amount(totals.received),
        refunded=amount(totals.refunded),
        lost=amount(totals.lost),
        revenue=amount(totals.revenue),
        net=amount(totals.revenue - totals.vat),
        vat=amount(totals.vat),
        fee=amount(totals.fee),
        held=amount(totals.held),
        debt=amount(settlement.debt),
        netted=amount(settlement.netted),
        paid=amount(settlement.paid),
        owed=amount(settlement.owed),
        payouts=[
            PayoutView(
                id=payout.id,
                state=payout.state,
                amount=amount(payout.amount),
                created_at=instant_text(payout.created_at),
                reference=payout.reference or None,
                failure=payout.failure or None,
            )
            for payout in settlement.payouts
        ],
    )
