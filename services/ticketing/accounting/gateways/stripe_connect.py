"""The Stripe Connect client: connected accounts, transfers and balance transactions."""

import asyncio
import hashlib
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Final

import msgspec
import stripe

from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.kit.runtime import logs
from services.ticketing.accounting.domain.bank_payouts import BankPayout
from services.ticketing.accounting.domain.conversions import Rate
from services.ticketing.accounting.domain.provider_records import (
    BalanceTransaction,
    Conversion,
    PayoutRejectedError,
    PayoutTransfer,
)
from services.ticketing.accounting.domain.sellers import AccountStatus, Seller, SellerDetails
from services.ticketing.accounting.gateways.transaction_types import (
    CHARGE_TYPES,
    REVIEW,
    TREATMENTS,
)
from services.ticketing.payments.gateways.stripe import MAX_LISTED, StripePayments, is_rejection

if TYPE_CHECKING:
    from stripe.params import BalanceTransactionListParams, TransferCreateParams, TransferListParams
    from stripe.params.v2.core import (
        AccountCreateParams,
        AccountLinkCreateParams,
        AccountRetrieveParams,
    )

# Organizers can trigger account requests at will, and these share Stripe's rate limit with sales.
MAX_ACCOUNT_REQUESTS: Final = 2
ACCOUNT_WAIT_SECONDS: Final = 5.0
# Stripe rounds the exchange rate that it reports.
RATE_TOLERANCE: Final = 0.001
MISSING_ACCOUNT_CODES: Final = frozenset({"not_found", "resource_missing"})
# Errors about the platform's own Connect setup, which a seller cannot fix by changing details.
PLATFORM_SETUP_CODES: Final = frozenset(
    {
        "account_create_activation_required",
        "account_creation_liability_unacknowledged",
        "accounts_v2_access_blocked",
        "connect_identity_not_verified",
        "connect_profile_not_submitted",
        "platform_registration_required",
    }
)
# By the status of the `stripe_transfers` capability. Any other status is "incomplete".
ACCOUNT_STATUSES: Final[Mapping[str, AccountStatus]] = {
    "active": "active",
    "rejected": "rejected",
    "unsupported": "rejected",
}

log = logs.get(__name__)


class StripeConnect:
    """Pays sellers with separate charges and transfers, and reads the platform's balance history.

    Each method raises `UnavailableError` if Stripe is unavailable or rejects the API key.

    Args:
        payments: the gateway whose Stripe client and health state are shared.
    """

    def __init__(self, payments: StripePayments) -> None:
        self._payments = payments
        self._account_slots = asyncio.Semaphore(MAX_ACCOUNT_REQUESTS)

    @asynccontextmanager
    async def _account_slot(self) -> AsyncIterator[None]:
        try:
            async with asyncio.timeout(ACCOUNT_WAIT_SECONDS):
                await self._account_slots.acquire()
        except TimeoutError as error:
            raise UnavailableError("the payment provider is busy: try again in a moment") from error
        try:
            yield
        finally:
            self._account_slots.release()

    async def create_account(self, seller: Seller) -> str:
        """Create a connected account from a seller's details, and return its ID.

        For 30 days, the same details and the same previous accounts return the same ID.

        Raises:
            InvalidError: the details are missing, or Stripe rejects them.
        """
        if seller.details is None:
            raise InvalidError("details: expected the seller's details", field="details")
        params = _account_params(seller.id, seller.details)
        previous_ids = seller.account_id + seller.discarded_account_id
        digest = hashlib.sha256(msgspec.json.encode([previous_ids, params])).hexdigest()
        options: stripe.RequestOptions = {"idempotency_key": f"account:{digest}"}
        accounts = self._payments.client.v2.core.accounts
        try:
            async with self._account_slot():
                return (await accounts.create_async(params, options)).id
        except stripe.StripeError as error:
            if is_rejection(error) and error.code not in PLATFORM_SETUP_CODES:
                message = f"payment provider error: {error.user_message}"
                raise InvalidError(message, code="seller-rejected") from error
            raise self._payments.unavailable(error) from error

    async def account_status(self, account_id: str) -> AccountStatus:
        """Fetch an account's status. An account that no longer exists is closed."""
        params: AccountRetrieveParams = {"include": ["configuration.recipient"]}
        accounts = self._payments.client.v2.core.accounts
        try:
            async with self._account_slot():
                account = await accounts.retrieve_async(account_id, params)
        except stripe.StripeError as error:
            # A wrong API key gets 401 or 403, and a wrong URL gets a 404 without these codes.
            if error.http_status == HTTPStatus.NOT_FOUND and error.code in MISSING_ACCOUNT_CODES:
                log.warning("connected account not found", account=account_id)
                return "closed"
            raise self._payments.unavailable(error) from error
        return _account_status(account.to_dict())

    async def onboarding_url(self, account_id: str, return_url: str) -> str:
        """Return a single-use URL of the onboarding page, which leads back to `return_url`.

        An expired or used link also leads to `return_url`, where the seller can start again.
        """
        params: AccountLinkCreateParams = {
            "account": account_id,
            "use_case": {
                "type": "account_onboarding",
                "account_onboarding": {"refresh_url": return_url, "return_url": return_url},
            },
        }
        try:
            async with self._account_slot():
                link = await self._payments.client.v2.core.account_links.create_async(params)
        except stripe.StripeError as error:
            raise self._payments.unavailable(error) from error
        return link.url

    async def dashboard_url(self, account_id: str) -> str:
        """Return a single-use URL that signs the seller in to the account's Express Dashboard.

        Raises:
            ConflictError: the account has not completed its onboarding.
        """
        login_links = self._payments.client.v1.accounts.login_links
        try:
            async with self._account_slot():
                return (await login_links.create_async(account_id)).url
        except stripe.StripeError as error:
            if is_rejection(error):
                message = f"payment provider error: {error.user_message}"
                raise ConflictError(message, code="payout-account-required") from error
            raise self._payments.unavailable(error) from error

    async def list_bank_payouts(self, account_id: str) -> Sequence[BankPayout]:
        """Return an account's latest payouts to its bank, newest first, without cancelled ones."""
        options: stripe.RequestOptions = {"stripe_account": account_id}
        payouts = self._payments.client.v1.payouts
        try:
            async with self._account_slot():
                page = await payouts.list_async({"limit": MAX_LISTED}, options)
        except stripe.StripeError as error:
            raise self._payments.unavailable(error) from error
        return [_bank_payout(item.to_dict()) for item in page.data if item.status != "canceled"]

    async def create_transfer(
        self,
        *,
        payout_id: str,
        event_id: str,
        amount: int,
        currency: str,
        destination: str,
        rate: Rate | None = None,
    ) -> PayoutTransfer:
        """Transfer an amount in minor units, with the payout ID as the idempotency key.

        Stripe replays a rejection for 24 hours, so a new attempt needs a new payout ID.
        With a `rate`, the amount is converted. The result still has `amount` and `currency`.

        Raises:
            PayoutRejectedError: the transfer was definitely not created.
            UnavailableError: the outcome is unknown.
        """
        params: TransferCreateParams = {
            "amount": amount,
            "currency": currency.lower(),
            "destination": destination,
            "transfer_group": event_id,
            "metadata": {"payoutId": payout_id},
        }
        if rate is not None:
            params["amount"] = max(rate.convert(amount), 1)
            params["currency"] = rate.currency.lower()
            params["metadata"] = {
                "payoutId": payout_id,
                "originalAmount": str(amount),
                "originalCurrency": currency,
            }
        # The library reports only the last attempt, whose rejection could hide an earlier success.
        options: stripe.RequestOptions = {"idempotency_key": payout_id, "max_network_retries": 0}
        try:
            transfer = await self._payments.client.v1.transfers.create_async(params, options)
        except stripe.StripeError as error:
            if is_rejection(error):
                log.warning("transfer rejected", payout=payout_id, error=str(error))
                raise PayoutRejectedError(error.code or "invalid_request_error") from error
            raise self._payments.unavailable(error) from error
        return _transfer(transfer.to_dict())

    async def list_transfers(self, event_id: str) -> Sequence[PayoutTransfer]:
        """Return the transfers in an event's transfer group, oldest first."""
        params: TransferListParams = {"transfer_group": event_id, "limit": MAX_LISTED}
        try:
            page = await self._payments.client.v1.transfers.list_async(params)
            transfers = [_transfer(item.to_dict()) async for item in page.auto_paging_iter()]
        except stripe.StripeError as error:
            raise self._payments.unavailable(error) from error
        return transfers[::-1]

    async def balance_transactions(
        self, since: datetime, until: datetime
    ) -> AsyncIterator[BalanceTransaction]:
        """Return the balance transactions of a period, newest first.

        Stripe's timestamps are whole seconds. The seconds of `since` and `until` are both included.
        """
        params: BalanceTransactionListParams = {
            "created": {"gte": int(since.timestamp()), "lte": int(until.timestamp())},
            "expand": ["data.source"],
            "limit": MAX_LISTED,
        }
        try:
            page = await self._payments.client.v1.balance_transactions.list_async(params)
            async for transaction in page.auto_paging_iter():
                fields = transaction.to_dict()
                yield _balance_transaction(fields, await self.source_of(fields))
        except stripe.StripeError as error:
            raise self._payments.unavailable(error) from error

    async def source_of(self, transaction: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the source of a balance transaction. For a reversal, return its transfer."""
        source = transaction.get("source")
        if not isinstance(source, dict):
            return {}
        if source.get("object") != "transfer_reversal":
            return source
        transfer = await self._payments.client.v1.transfers.retrieve_async(source["transfer"])
        return transfer.to_dict()


def _account_params(seller_id: str, details: SellerDetails) -> "AccountCreateParams":
    return {
        "display_name": details.legal_name,
        "contact_email": details.email,
        "identity": {"country": details.country},
        "dashboard": "express",
        "defaults": {
            "responsibilities": {"fees_collector": "application", "losses_collector": "application"}
        },
        "configuration": {
            "recipient": {
                "capabilities": {"stripe_balance": {"stripe_transfers": {"requested": True}}}
            }
        },
        "metadata": {"sellerId": seller_id},
    }


def _account_status(account: Mapping[str, Any]) -> AccountStatus:
    if account.get("closed"):
        return "closed"
    if account.get("rejection"):
        return "rejected"
    node = account
    for name in ("configuration", "recipient", "capabilities", "stripe_balance"):
        node = node.get(name) or {}
    capability = node.get("stripe_transfers") or {}
    return ACCOUNT_STATUSES.get(capability.get("status", ""), "incomplete")


def _bank_payout(payout: Mapping[str, Any]) -> BankPayout:
    has_failed = payout["status"] == "failed"
    return BankPayout(
        id=payout["id"],
        amount=payout["amount"],
        currency=payout["currency"].upper(),
        created_at=datetime.fromtimestamp(payout["created"], UTC),
        failure=(payout.get("failure_code") or "unknown") if has_failed else "",
    )


def _transfer(transfer: Mapping[str, Any]) -> PayoutTransfer:
    original = _transfer_conversion(transfer, transfer["amount"])
    return PayoutTransfer(
        id=transfer["id"],
        payout_id=_payout_id(transfer),
        amount=original.amount if original else transfer["amount"],
        currency=original.currency if original else transfer["currency"].upper(),
        destination=transfer["destination"] or "",
        created_at=datetime.fromtimestamp(transfer["created"], UTC),
        sent_amount=transfer["amount"],
        sent_currency=transfer["currency"].upper(),
        reversed=transfer.get("amount_reversed", 0),
    )


def _balance_transaction(
    transaction: Mapping[str, Any], source: Mapping[str, Any]
) -> BalanceTransaction:
    kind, account = TREATMENTS.get(transaction["type"], REVIEW)
    payment_id = source.get("payment_intent") or ""
    if kind == "payment" and not payment_id:  # For example, an adjustment that is not a dispute.
        kind = "other"
    payout_id = _payout_id(source) if kind in {"transfer", "reversal"} else ""
    if kind == "transfer" and not payout_id:
        # A settlement records a transfer that was made by hand under the transfer's own ID.
        payout_id = source.get("id", "")
    return BalanceTransaction(
        id=transaction["id"],
        kind=kind,
        amount=transaction["amount"],
        fee=transaction["fee"],
        currency=transaction["currency"].upper(),
        created_at=datetime.fromtimestamp(transaction["created"], UTC),
        available_on=datetime.fromtimestamp(transaction.get("available_on", 0), UTC),
        payment_id=payment_id if kind == "payment" else "",
        payout_id=payout_id,
        account=account,
        conversion=_payment_conversion(transaction, source)
        if kind == "payment"
        else _transfer_conversion(source, transaction["amount"]),
    )


def _payment_conversion(
    transaction: Mapping[str, Any], source: Mapping[str, Any]
) -> Conversion | None:
    """Return the amount of a charge, refund or dispute in the buyer's currency, if that differs."""
    currency = source.get("currency", transaction["currency"])
    converted = abs(transaction["amount"])
    if currency == transaction["currency"] or not converted:
        return None
    amount = source["amount"]
    rate = transaction.get("exchange_rate")
    # The rounded result identifies the source's amount, unless only a part of that amount moved.
    if rate and abs(amount * rate - converted) > 1 + converted * RATE_TOLERANCE:
        amount = round(converted / rate)
    return Conversion(
        amount=amount if transaction["amount"] > 0 else -amount,
        currency=currency.upper(),
        is_charge=transaction["type"] in CHARGE_TYPES,
    )


def _transfer_conversion(transfer: Mapping[str, Any], amount: int) -> Conversion | None:
    """Return a part of a converted transfer in its settlement's currency, or else None."""
    metadata = transfer.get("metadata") or {}
    if "originalCurrency" not in metadata:
        return None
    currency = metadata["originalCurrency"]
    back = Rate(
        original=transfer["amount"], converted=int(metadata["originalAmount"]), currency=currency
    )
    return Conversion(amount=back.convert(amount), currency=currency)


def _payout_id(transfer: Mapping[str, Any]) -> str:
    return str((transfer.get("metadata") or {}).get("payoutId", ""))
