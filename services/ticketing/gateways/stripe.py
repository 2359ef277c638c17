"""The payment provider: Stripe, or the simulation that speaks its language.

Which one it is, the address and the keys say; nothing else differs.
"""

import contextlib
from collections import Counter
from collections.abc import Mapping
from datetime import timedelta
from functools import cached_property
from typing import Any, Final
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

import msgspec
import stripe
from msgspec.structs import replace
from prometheus_client import Counter as Metric

from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.kit.runtime import logs
from services.kit.runtime.clock import utc_now
from services.ticketing.application.ports import News
from services.ticketing.domain.orders import Checkout, Dispute, FailedRefund, Order, Payment

TIMEOUT_SECONDS: Final = 10.0
MAX_TEXT: Final = 200
MAX_LISTED: Final = 100
KEY_LIFETIME: Final = timedelta(hours=23)
# A page can only be made within a minute of its order; clocks differ besides.
PAGE_SECONDS: Final = 120
FAILED_PAYMENTS: Final = frozenset({"requires_payment_method", "canceled"})
SESSIONS: Final = frozenset(
    f"checkout.session.{event}"
    for event in ("completed", "expired", "async_payment_succeeded", "async_payment_failed")
)
DISPUTES: Final = frozenset(f"charge.dispute.{event}" for event in ("created", "updated", "closed"))
SUBMIT: Final = {
    "en": "Your tickets for",
    "it": "I tuoi biglietti per",
    "de": "Deine Tickets für",
    "es": "Tus entradas para",
    "fr": "Tes billets pour",
}
# What it charges at least, in the minor unit, as its documentation has it for these currencies. Of
# others it says so itself, when a page is asked for.
MIN_CHARGES: Final = {
    **dict.fromkeys(("AUD", "BRL", "CAD", "CHF", "EUR", "ILS", "INR", "JPY", "KRW", "NZD"), 50),
    **dict.fromkeys(("PHP", "SGD", "USD", "ZAR"), 50),
    **dict.fromkeys(("AED", "MYR", "PLN", "RON"), 200),
    **dict.fromkeys(("NOK", "SEK"), 300),
    **dict.fromkeys(("MXN", "THB"), 1_000),
    "GBP": 30,
    "DKK": 250,
    "HKD": 400,
    "CZK": 1_500,
    "HUF": 17_500,
}
# What it answers to calls that come too often or while it has trouble of its own.
OUTAGES = (stripe.APIConnectionError, stripe.RateLimitError, stripe.APIError)
FAILED_REFUNDS = Metric(
    "eventonight_failed_refunds_total",
    "Times that the payment provider refused a refund, or told that one did not reach the buyer.",
)

log = logs.get(__name__)


def proxy_to_stripe() -> str | None:
    """Return the proxy that ``HTTPS_PROXY`` or ``ALL_PROXY`` names, unless ``NO_PROXY`` forbids."""
    proxies = getproxies()
    is_direct = proxy_bypass(urlsplit(stripe.DEFAULT_API_BASE).netloc)
    return None if is_direct else proxies.get("https", proxies.get("all"))


class StripePayments:
    """Sessions, refunds and news of one account.

    Args:
        secret_key: the account's.
        webhook_secret: signs what the provider tells.
        url: of the simulation; without it Stripe itself.
    """

    def __init__(self, secret_key: str, webhook_secret: str, url: str = "") -> None:
        self._secret_key = secret_key
        self._webhook_secret = webhook_secret
        self._url = url
        self._opened = contextlib.AsyncExitStack()
        self._has_failed = False

    @cached_property
    def _client(self) -> "stripe.StripeClient":
        from services.ticketing.gateways.stripe_http import HttpClient  # noqa: PLC0415 - 9 MiB

        http = HttpClient(TIMEOUT_SECONDS, None if self._url else proxy_to_stripe())
        self._opened.push_async_callback(http.close_async)
        return stripe.StripeClient(
            self._secret_key,
            base_addresses={"api": self._url} if self._url else None,
            http_client=http,
            max_network_retries=1,
        )

    async def close(self) -> None:
        """Close the connections to the provider."""
        await self._opened.aclose()

    async def ping(self) -> None:
        """Raise while the provider fails; as it rations reads, only a failed call has it asked."""
        if self._has_failed:
            with contextlib.suppress(stripe.InvalidRequestError):  # it says that there is none
                await self._client.v1.checkout.sessions.retrieve_async("cs_ping")
            self._has_failed = False

    def min_charge(self, currency: str) -> int:
        """Return the least that it charges, in the currency's minor unit."""
        return MIN_CHARGES.get(currency, 0)

    async def open(self, order: Order, cancel_url: str) -> Checkout:
        """Return the page on which an order is paid; for the same order it is the same.

        Raises:
            ConflictError: it takes no such payment: an amount may be too small for its currency.
                Or it failed at this order, and will give that answer for a day.
            UnavailableError: it does not answer.
        """
        options: Any = {"idempotency_key": order.id}
        sessions = self._client.v1.checkout.sessions
        try:
            session = await sessions.create_async(_session(order, cancel_url), options)
        except stripe.InvalidRequestError as error:
            words = f"the payment provider refuses: {error.user_message or 'no such payment'}"
            raise ConflictError(words, code="payment-refused") from error
        except stripe.StripeError as error:
            unavailable = self._unavailable(error)
            if _is_stored_failure(error):
                words = "the payment provider made no page: begin another purchase, with a new key"
                raise ConflictError(words) from error
            raise unavailable from error
        return replace(order.checkout, id=session.id, url=session.url or "")

    async def end(self, order: Order, cancel_url: str) -> Payment:
        """Have an order's page end, unless somebody has paid on it, and return what is known.

        Raises:
            UnavailableError: the provider does not answer.
        """
        sessions = self._client.v1.checkout.sessions
        try:
            checkout_id = order.payment.page or await self._find_page(order, cancel_url)
            if checkout_id is None:
                return Payment(has_ended=True)
            try:
                session = await sessions.expire_async(checkout_id)
            except stripe.InvalidRequestError:  # it is paid, or has ended
                session = await sessions.retrieve_async(checkout_id)
            return await self._with_outcome(_payment(session.to_dict()))
        except stripe.InvalidRequestError:  # a page of another account, from before a change
            return Payment(has_ended=True)
        except stripe.StripeError as error:
            raise self._unavailable(error) from error

    async def _find_page(self, order: Order, cancel_url: str) -> str | None:
        """Return the id of an order's page, by the key that it was made with.

        Stripe forgets a key after a day. Then a page that was completed is among those of its time.
        """
        with contextlib.suppress(ConflictError):  # it is too late for a new one
            return (await self.open(order, cancel_url)).id
        if utc_now() - order.created_at < KEY_LIFETIME:
            return None
        at = int(order.created_at.timestamp())
        created = {"gte": at - PAGE_SECONDS, "lte": at + PAGE_SECONDS}
        wanted: Any = {"created": created, "status": "complete", "limit": MAX_LISTED}
        found = await self._client.v1.checkout.sessions.list_async(wanted)
        async for session in found.auto_paging_iter():
            if session.client_reference_id == order.id:
                return str(session.id)
        return None

    async def _with_outcome(self, payment: Payment) -> Payment:
        """Return a slow payment as ended if it failed: its page looks the same either way."""
        if payment.is_processing and payment.id:
            # With a restricted key that may not read them, the webhook alone tells.
            with contextlib.suppress(stripe.PermissionError):
                intent = await self._client.v1.payment_intents.retrieve_async(payment.id)
                return replace(payment, has_ended=intent.status in FAILED_PAYMENTS)
        return payment

    async def refund(self, order: Order) -> Payment:
        """Pay back what an order owes, once however often it is called, and return what is known.

        Raises:
            UnavailableError: the provider does not answer, or cannot now.
        """
        paid = order.payment
        update = Payment(id=paid.id, failed_refunds=paid.failed_refunds)
        wanted: Any = {
            "payment_intent": paid.id,
            "amount": order.payable,
            "metadata": {"orderId": order.id},
        }
        options: Any = {"idempotency_key": order.refund_key}
        try:
            # The answer to an earlier call may be lost, and its key is forgotten after a day.
            charges = await self._client.v1.charges.list_async({"payment_intent": paid.id})
            if (known := sum(one.amount_refunded for one in charges.data)) > paid.refunded:
                return replace(update, refunded=known)
            await self._client.v1.refunds.create_async(wanted, options)
        except stripe.IdempotencyError as error:
            # The key was used for another amount, and the charge shows nothing of that.
            _report_failed_refund(order.id, "an earlier refund had no effect")
            raise UnavailableError("an earlier refund of this order is not booked yet") from error
        except stripe.StripeError as error:
            if error.code == "charge_already_refunded":
                return replace(update, refunded=paid.received)
            if not isinstance(error, OUTAGES) or _is_stored_failure(error):
                _report_failed_refund(order.id, error.code)
            raise self._unavailable(error) from error
        return replace(update, refunded=paid.refunded + order.payable)

    def read(self, body: bytes, signature: str) -> News | None:
        """Return what a message of the provider says, ``None`` if it is of no use here.

        Raises:
            InvalidError: it is not the provider's, or too old.
        """
        try:
            stripe.WebhookSignature.verify_header(
                body, signature, self._webhook_secret, stripe.Webhook.DEFAULT_TOLERANCE
            )
            event = msgspec.json.decode(body)
        except (ValueError, TypeError, stripe.SignatureVerificationError) as error:
            words = "stripe-signature: expected the provider's, not older than five minutes"
            raise InvalidError(words, field="stripe-signature") from error
        try:
            return _news(event)
        except (KeyError, TypeError, AttributeError) as error:
            raise InvalidError("body: expected an event of the payment provider") from error

    def _unavailable(self, error: stripe.StripeError) -> UnavailableError:
        self._has_failed = True
        if not isinstance(error, OUTAGES) or isinstance(error, stripe.InvalidRequestError):
            log.error("the payment provider refuses", error=str(error))
        else:
            log.warning("the payment provider does not answer", error=str(error))
        words = "the payment provider does not take this now: try again in a moment"
        return UnavailableError(words)


def _is_stored_failure(error: stripe.StripeError) -> bool:
    """Tell whether Stripe repeats a 500 that it stored under the idempotency key."""
    is_replayed = (error.headers or {}).get("Idempotent-Replayed") == "true"
    return is_replayed and isinstance(error, stripe.APIError)


def _report_failed_refund(order_id: str, reason: str | None) -> None:
    """Raise an alert: only a person can find another way for the money."""
    FAILED_REFUNDS.inc()
    log.error("a refund failed", order=order_id, reason=reason)


def _session(order: Order, cancel_url: str) -> Any:
    """Return what a page is made from; the same order has the same, or its key would be refused."""
    lines = Counter((ticket.type_name, ticket.price) for ticket in order.tickets)
    checkout = order.checkout
    metadata = {"orderId": order.id}
    session: dict[str, Any] = {
        "mode": "payment",
        "line_items": [
            {
                "quantity": count,
                "price_data": {
                    "currency": order.currency.lower(),
                    "unit_amount": price,
                    "product_data": {"name": name},
                },
            }
            for (name, price), count in sorted(lines.items())
            if price
        ],
        "client_reference_id": order.id,
        "metadata": metadata,
        "payment_intent_data": {"metadata": metadata},
        "success_url": checkout.success_url,
        "cancel_url": cancel_url,
        "expires_at": int(checkout.ends_at.timestamp()),
        "locale": checkout.language if checkout.language in SUBMIT else "auto",
    }
    if checkout.title:
        words = SUBMIT.get(checkout.language, SUBMIT["en"])
        session["custom_text"] = {"submit": {"message": f"{words} {checkout.title}"[:MAX_TEXT]}}
    return session


def _news(event: Any) -> News | None:
    kind = event["type"]
    resource = event["data"]["object"]
    if kind in SESSIONS:
        payment = _payment(resource)
        if kind == "checkout.session.async_payment_failed":
            payment = replace(payment, has_ended=True)
        return News(id=event["id"], order_id=_order_id(resource), payment=payment)
    if kind == "charge.refunded":
        refunded = Payment(
            id=resource["payment_intent"] or "", refunded=resource["amount_refunded"]
        )
        return News(id=event["id"], order_id=_order_id(resource), payment=refunded)
    if kind in DISPUTES:
        disputed = Payment(id=resource["payment_intent"] or "", disputes=(_dispute(resource),))
        return News(id=event["id"], payment=disputed)
    if kind == "refund.failed":
        if order_id := _order_id(resource):
            _report_failed_refund(order_id, resource.get("failure_reason"))
        failure = FailedRefund(resource["id"], resource["amount"])
        payment = Payment(id=resource.get("payment_intent") or "", failed_refunds=(failure,))
        return News(id=event["id"], order_id=order_id, payment=payment)
    return None


def _payment(session: Mapping[str, Any]) -> Payment:
    """Return what a session says of an order's money: that it is over does not mean it is paid."""
    is_paid = session["payment_status"] != "unpaid"
    return Payment(
        id=session.get("payment_intent") or "",
        page=session["id"],
        received=(session.get("amount_total") or 0) if is_paid else 0,
        is_processing=session["status"] == "complete" and not is_paid,
        has_ended=session["status"] == "expired",
    )


def _dispute(dispute: Mapping[str, Any]) -> Dispute:
    state: Any = {"won": "won", "warning_closed": "won", "lost": "lost"}.get(
        dispute["status"], "open"
    )
    if dispute["status"] == "prevented":  # resolved by giving the money back, or else blocked
        card = (dispute.get("payment_method_details") or {}).get("card") or {}
        state = "lost" if card.get("case_type") == "resolution" else "won"
    return Dispute(id=dispute["id"], amount=dispute["amount"], state=state)


def _order_id(resource: Mapping[str, Any]) -> str:
    return str((resource.get("metadata") or {}).get("orderId", ""))
