"""Makes each Stripe call of the product through its own gateways, and checks the responses."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final, TypeVar

from msgspec.structs import replace

from services.contracts.errors import UnavailableError
from services.kit.runtime.clock import utc_now
from services.ticketing.accounting.domain import receipts
from services.ticketing.accounting.domain.provider_records import PayoutTransfer
from services.ticketing.accounting.domain.sellers import Seller, SellerDetails
from services.ticketing.accounting.gateways.printer import AccountingPrinter
from services.ticketing.accounting.gateways.stripe_connect import StripeConnect
from services.ticketing.accounting.gateways.stripe_recovery import StripeRecovery
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Payment
from services.ticketing.disputes import domain as dispute_rules
from services.ticketing.disputes.gateways import StripeDisputes
from services.ticketing.payments.gateways.stripe import KEY_LIFETIME, StripePayments
from services.ticketing.rehearsal import domain
from services.ticketing.rehearsal.domain import RETURN_URL, CheckFailedError, Plan, Result, expect
from services.ticketing.rehearsal.gateways import (
    AVAILABLE_CARD,
    DISPUTED_CARD,
    WINNING_STATEMENT,
    StripeTestCards,
)

T = TypeVar("T")

POLL_SECONDS: Final = 2.0
# Stripe creates disputes, events and balance transactions shortly after it has responded.
WAIT_SECONDS: Final = 60.0
ONBOARDING_SECONDS: Final = 15 * 60.0
CLOCK_SKEW: Final = timedelta(minutes=5)
# The price is 40 times the minimum charge, such as 20.00 EUR. A quarter is refunded or transferred.
PRICE_FACTOR: Final = 40
DEFAULT_MIN_CHARGE: Final = 5_000
# Each of these makes the gateway send other parameters.
CHECKOUT_OPTIONS: Final[tuple[dict[str, bool], ...]] = (
    {},
    {"requires_card": True},
    {"excludes_delayed_methods": True},
)


@dataclass(frozen=True, kw_only=True)
class Rehearsal:
    """One run of all checks. A check that depends on a failed one is skipped.

    Args:
        report: receives each result as soon as it is known.
    """

    plan: Plan
    payments: StripePayments
    connect: StripeConnect
    recovery: StripeRecovery
    disputes: StripeDisputes
    test_cards: StripeTestCards
    printer: AccountingPrinter
    report: Callable[[Result], None]
    _since: datetime = field(default_factory=lambda: utc_now() - CLOCK_SKEW)
    _failed_names: list[str] = field(default_factory=list)

    async def run(self) -> bool:
        """Run the checks, and return whether all of them passed."""
        await self._check("Create and expire Checkout Sessions", self._use_session())
        await self._check("Search for an old order's Checkout Session", self._search_session())
        await self._check("Probe Stripe after a failed call", self._probe())
        if order := await self._check("Pay with a test card", self._pay(AVAILABLE_CARD)):
            await self._check("Read the outcome of a payment", self._read_outcome(order))
            await self._check("Refund a part of the payment", self._refund(order))
            await self._check("List open sessions and events", self._read_history(order))
            await self._check("List balance transactions", self._read_transactions(order))
            await self._check("Read the balance", self.recovery.balance(order.currency))
            await self._check_connect(order)
        else:
            self.report(Result("skipped", "Refunds, history and Connect", "they need a payment"))
        # This comes last, because the dispute and its fee can empty the balance.
        await self._check("Respond to a dispute", self._respond_to_dispute())
        return not self._failed_names

    async def _check_connect(self, order: Order) -> None:
        if not self.plan.uses_connect:
            self.report(Result("skipped", "Connect", "payouts are manual"))
            return
        account_id = await self._check("Create and onboard a connected account", self._onboard())
        if not account_id:
            self.report(Result("skipped", "Transfers", "they need a connected account"))
            return
        await self._check("Link to the Express Dashboard", self.connect.dashboard_url(account_id))
        await self._check("List bank payouts", self.connect.list_bank_payouts(account_id))
        await self._check("List the account's bank accounts", self._read_bank_accounts(account_id))
        if transfer := await self._check("Transfer a payout", self._transfer(order, account_id)):
            await self._check("Reverse the transfer", self._reverse(transfer))
        else:
            self.report(Result("skipped", "Reverse the transfer", "it needs a transfer"))

    async def _check(self, name: str, work: Awaitable[T]) -> T | None:
        """Report the outcome of a check, and return its result. Return None if it fails."""
        try:
            result = await work
        except Exception as error:  # noqa: BLE001 - an unexpected response can raise any error
            # The gateways hide Stripe's message from buyers, but the operator needs it.
            cause = error.__cause__ or error
            self.report(Result("FAILED", name, f"{type(cause).__name__}: {cause}"))
            self._failed_names.append(name)
            return None
        self.report(Result("ok", name))
        return result

    def _new_order(self, age: timedelta = timedelta(0)) -> Order:
        currency = self.plan.currency
        price = (self.payments.min_charge(currency) or DEFAULT_MIN_CHARGE) * PRICE_FACTOR
        return domain.sample_order(price, currency, utc_now() - age)

    async def _use_session(self) -> None:
        for options in CHECKOUT_OPTIONS:
            order = self._new_order()
            order = replace(order, checkout=replace(order.checkout, **options))
            checkout = await self.payments.create_session(order, RETURN_URL, domain.EMAIL)
            expect("the URL of a payment page", holds=checkout.url)
            repeated = await self.payments.create_session(order, RETURN_URL, domain.EMAIL)
            expect("the same session for the same key", holds=repeated.id == checkout.id)
            payment = await self.payments.expire_session_by_id(checkout.id)
            expect("an expired session", holds=payment.has_ended)
        again = await self.payments.expire_session_by_id(checkout.id)
        expect("to read the expired session", holds=again == payment)
        details = await self.payments.session_details(checkout.id)
        expect("the order number in the metadata", holds=details.order_number == order.number)

    async def _search_session(self) -> None:
        payment = await self.payments.expire_session(self._new_order(KEY_LIFETIME), RETURN_URL)
        expect("no session for an unknown order", holds=payment == Payment(has_ended=True))

    async def _probe(self) -> None:
        with suppress(UnavailableError):
            await self.payments.list_refunds("pi_unknown")
        await self.payments.ping()

    async def _pay(self, card: str) -> Order:
        order = self._new_order()
        payment = await self.test_cards.pay(card, order.total, order.currency)
        expect("the whole amount to be received", holds=payment.received == order.total)
        return replace(order, payment=payment)

    async def _read_outcome(self, order: Order) -> None:
        # The gateway leaves `has_ended` unchanged if the key cannot read PaymentIntents.
        processing = Payment(id=order.payment.id, is_processing=True, has_ended=True)
        payment = await self.payments.with_outcome(processing)
        expect("permission to read PaymentIntents", holds=not payment.has_ended)

    async def _refund(self, order: Order) -> None:
        amount = order.total // 4
        for _ in range(2):  # The second call must find the first refund.
            await self.payments.refund(replace(order, refund_due=amount))
        listed = await self.payments.list_refunds(order.payment.id)
        expect("exactly one refund", holds=[item.amount for item in listed.refunds] == [amount])
        refunded = await self.payments.refunded_amount(order.payment.id)
        expect("the refund on the charge", holds=refunded == amount)

    async def _read_history(self, order: Order) -> None:
        async def has_refund_event() -> bool:
            records = [record async for record in self.payments.history(self._since)]
            return any(record.order_id == order.id for record in records)

        await _wait_for("an event about the refund", has_refund_event)

    async def _read_transactions(self, order: Order) -> None:
        async def has_charge() -> bool:
            transactions = self.connect.balance_transactions(self._since, utc_now() + CLOCK_SKEW)
            return order.payment.id in [item.payment_id async for item in transactions]

        await _wait_for("a balance transaction for the payment", has_charge)

    async def _onboard(self) -> str:
        details = SellerDetails(
            legal_name=domain.NAME, country=self.plan.country, email=domain.EMAIL
        )
        new_id = await self.connect.create_account(Seller(id=domain.new_id(), details=details))
        url = await self.connect.onboarding_url(new_id, RETURN_URL)
        account_id = self.plan.account_id or new_id
        if not self.plan.account_id:
            self.report(Result("ACTION", f"Complete the test onboarding of {new_id}", url))

        async def is_active() -> bool:
            return await self.connect.account_status(account_id) == "active"

        seconds = WAIT_SECONDS if self.plan.account_id else ONBOARDING_SECONDS
        await _wait_for(f"{account_id} to become active", is_active, seconds)
        return account_id

    async def _read_bank_accounts(self, account_id: str) -> None:
        # The gateway returns an empty list if the key lacks the permission.
        fingerprints = await self.recovery.bank_fingerprints(account_id)
        expect("a bank account, and permission to read it", holds=fingerprints)

    async def _transfer(self, order: Order, account_id: str) -> PayoutTransfer:
        transfer = await self.connect.create_transfer(
            payout_id=domain.new_id(),
            event_id=order.event_id,
            amount=order.total // 4,
            currency=order.currency,
            destination=account_id,
        )
        listed = await self.connect.list_transfers(order.event_id)
        expect("the transfer in its group", holds=[item.id for item in listed] == [transfer.id])
        return transfer

    async def _reverse(self, transfer: PayoutTransfer) -> None:
        reversed_part = await self.recovery.reverse(transfer, transfer.amount)
        expect("a reversal from the account's available balance", holds=reversed_part)
        listed = [item async for item in self.recovery.reversals(transfer)]
        expect("the reversal in the transfer's list", holds=listed == [reversed_part])

        async def has_reversal() -> bool:
            transactions = self.connect.balance_transactions(self._since, utc_now() + CLOCK_SKEW)
            subjects = [(item.kind, item.payout_id) async for item in transactions]
            return ("reversal", transfer.payout_id) in subjects

        await _wait_for("a balance transaction for the reversal", has_reversal)
        # The gateway retrieves the transfer only if Stripe names the reversal as the source.
        reversal = {"object": "transfer_reversal", "transfer": transfer.id}
        source = await self.connect.source_of({"source": reversal})
        expect("the transfer of a reversal", holds=source["id"] == transfer.id)

    async def _respond_to_dispute(self) -> None:
        order = await self._pay(DISPUTED_CARD)
        payment_id = order.payment.id
        dispute_id = await _wait_for(
            "a dispute", lambda: self.test_cards.find_dispute_id(payment_id)
        )
        (opened,) = dispute_rules.cases(await self.disputes.fetch(dispute_id))
        expect("a deadline for a response", holds=dispute_rules.can_respond(opened, utc_now()))
        seller = SellerDetails(legal_name=domain.NAME)
        receipt = receipts.for_order(
            order, Event(), seller_id="", seller=seller, number="000001", now=utc_now()
        )
        evidence = replace(
            dispute_rules.evidence(order, Event(), ()), service_date="Today", door_log="No entry"
        )
        pdf = await self.printer.receipt(replace(receipt, is_test=True))
        submitted = await self.disputes.submit(dispute_id, evidence, WINNING_STATEMENT, pdf)
        (answered,) = dispute_rules.cases(submitted)
        expect("a dispute under review", holds=not dispute_rules.can_respond(answered, utc_now()))


async def _wait_for(
    description: str, fetch: Callable[[], Awaitable[T | None]], seconds: float | None = None
) -> T:
    """Poll until `fetch` returns a true value, and return it.

    Raises:
        CheckFailedError: there is no such value after `seconds`, by default `WAIT_SECONDS`.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + (seconds or WAIT_SECONDS)
    while not (result := await fetch()):
        if loop.time() > deadline:
            raise CheckFailedError(f"timed out waiting for {description}")
        await asyncio.sleep(POLL_SECONDS)
    return result
