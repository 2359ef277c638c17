"""The Stripe client. It also works with the payment simulator, given its URL and keys."""

import contextlib
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from datetime import UTC, datetime, timedelta
from functools import cached_property
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Literal
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass

import msgspec
import stripe
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.contracts.translations import Catalog
from services.kit.runtime import logs, sandboxing
from services.kit.runtime.clock import utc_now
from services.kit.runtime.metrics import Counter as Metric
from services.ticketing.core.domain.add_on_sales import count_add_ons
from services.ticketing.core.domain.orders import (
    Checkout,
    Dispute,
    FraudWarning,
    Order,
    Payment,
    Refund,
    SessionTerms,
    WebhookEvent,
)
from services.ticketing.payments.domain import (
    LostOrder,
    ProviderBusyError,
    ProviderRecord,
    RefundRejectedError,
    SessionDetails,
)
from services.ticketing.payments.gateways.failed_refunds import report_failed_refund
from services.ticketing.settings import LIVE_KEYS

if TYPE_CHECKING:
    from stripe.params import EventListParams, RefundCreateParams, RefundListParams
    from stripe.params.checkout import SessionCreateParams, SessionListParams

# The version of all requests, and the one that the webhook endpoint must be created with.
API_VERSION: Final = "2026-12-16.endive"
TIMEOUT_SECONDS: Final = 10.0
MAX_TEXT: Final = 200
MAX_LISTED: Final = 100
KEY_LIFETIME: Final = timedelta(hours=23)
# How many seconds around an order's creation to search for its Stripe Checkout Session. Creating
# the session takes up to a minute, and the rest allows for clock skew.
SESSION_SEARCH_SECONDS: Final = 120
FAILED_PAYMENTS: Final = frozenset({"requires_payment_method", "canceled"})
SESSION_EVENTS: Final = frozenset(
    f"checkout.session.{event}"
    for event in ("completed", "expired", "async_payment_succeeded", "async_payment_failed")
)
DISPUTE_EVENTS: Final = frozenset(
    f"charge.dispute.{event}" for event in ("created", "updated", "closed", "funds_reinstated")
)
FRAUD_WARNING_EVENT: Final = "radar.early_fraud_warning.created"
REFUND_EVENTS: Final = frozenset(f"refund.{event}" for event in ("created", "updated", "failed"))
EVENT_TYPES: Final = sorted(
    {*SESSION_EVENTS, *DISPUTE_EVENTS, *REFUND_EVENTS, "charge.refunded", FRAUD_WARNING_EVENT}
)
CHECKOUT_EVENTS: Final = frozenset({"checkout.session.completed", "checkout.session.expired"})
# The final statuses of a Stripe refund. Any other status, such as `requires_action`, is pending.
REFUND_STATES: Final[Mapping[str, Literal["succeeded", "failed"]]] = {
    "succeeded": "succeeded",
    "failed": "failed",
    "canceled": "failed",
}
# Stripe lists events newest first. They are reversed in memory, one window at a time.
HISTORY_WINDOW_SECONDS: Final = 6 * 3_600
TEXTS: Final = Catalog(Path(__file__).with_name("languages"))
# The supported languages that Stripe Checkout also has. Stripe rejects an unknown locale.
CHECKOUT_LOCALES: Final = frozenset(
    {
        *("ar", "bg", "cs", "da", "de", "el", "en", "es", "et", "fi", "fr", "he", "hr", "hu"),
        *("id", "it", "ja", "ko", "lt", "lv", "ms", "mt", "nb", "nl", "pl", "pt", "ro", "ru"),
        *("sk", "sl", "sv", "th", "tr", "vi", "zh"),
    }
).intersection(LANGUAGES)
# Bank debits, bank transfers and vouchers, whose outcome Stripe reports only after hours or days.
DELAYED_METHODS: Final = (
    *("acss_debit", "au_becs_debit", "bacs_debit", "boleto", "customer_balance", "konbini"),
    *("multibanco", "nz_bank_account", "oxxo", "pay_by_bank", "sepa_debit", "sofort"),
    "us_bank_account",
)
# Stripe's documented minimum charges, in minor units. For other currencies, Stripe reports an
# amount that is too low when the Checkout Session is created.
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
# Stripe errors that indicate a temporary outage or rate limiting.
OUTAGES = (stripe.APIConnectionError, stripe.RateLimitError, stripe.APIError)
MISCONFIGURED_WEBHOOKS = Metric(
    "eventonight_misconfigured_webhooks_total",
    "Signed payment events with another API version or mode, or from a connected account.",
)

log = logs.get(__name__)


def proxy_to_stripe() -> str | None:
    """Return the proxy URL for Stripe from ``HTTPS_PROXY`` or ``ALL_PROXY``.

    Return None if neither is set, or if ``NO_PROXY`` matches Stripe's host.
    """
    proxies = getproxies()
    is_direct = proxy_bypass(urlsplit(stripe.DEFAULT_API_BASE).netloc)
    return None if is_direct else proxies.get("https", proxies.get("all"))


class StripePayments:
    """Manages the Checkout Sessions, refunds and webhooks of one Stripe account.

    Args:
        secret_key: the account's API key.
        webhook_secret: the secret that webhook requests are signed with.
        url: the URL of the payment simulator. If empty, Stripe's API is used.
        are_buyers_waiting: returns whether other calls must yield to checkouts.
    """

    def __init__(
        self,
        secret_key: str,
        webhook_secret: str,
        url: str = "",
        *,
        are_buyers_waiting: Callable[[], Awaitable[bool]] | None = None,
    ) -> None:
        self._are_buyers_waiting = are_buyers_waiting
        self._secret_key = secret_key
        self._webhook_secret = webhook_secret
        self._url = url
        self._exit_stack = contextlib.AsyncExitStack()
        self._has_failed = False
        self._is_sandbox = sandboxing.is_active()

    @cached_property
    def client(self) -> "stripe.StripeClient":
        """The client of the Stripe library, created on first use."""
        from services.ticketing.payments.gateways import stripe_http  # noqa: PLC0415 - 9 MiB

        proxy = None if self._url else proxy_to_stripe()
        transport = stripe_http.SandboxClient if self._is_sandbox else stripe_http.HttpClient
        http = transport(TIMEOUT_SECONDS, proxy, self._are_buyers_waiting)
        self._exit_stack.push_async_callback(http.close_async)
        return stripe.StripeClient(
            self._secret_key,
            stripe_version=API_VERSION,
            base_addresses={"api": self._url, "files": self._url} if self._url else None,
            http_client=http,
            max_network_retries=1,
        )

    async def close(self) -> None:
        """Close the connections to the provider."""
        await self._exit_stack.aclose()

    async def ping(self) -> None:
        """Raise an error while Stripe is unavailable.

        Stripe limits read requests, so it is probed only after another call has failed.
        """
        if self._has_failed:
            with contextlib.suppress(stripe.InvalidRequestError):  # A 404 shows that Stripe is up.
                await self.client.v1.checkout.sessions.retrieve_async("cs_ping")
            self._has_failed = False

    def min_charge(self, currency: str) -> int:
        """Return the provider's minimum charge for a currency, in minor units."""
        return MIN_CHARGES.get(currency, 0)

    async def create_session(self, order: Order, cancel_url: str, email: str = "") -> Checkout:
        """Create the Checkout Session for an order. Repeated calls return the same session.

        Raises:
            ConflictError: Stripe rejects the payment, for example because the amount is too low, or
                replays a server error that it stored under the order's idempotency key.
            ProviderBusyError: Stripe's rate limit is reached.
            UnavailableError: Stripe is unavailable.
        """
        try:
            session = await self._create_session(order, cancel_url, email)
        except stripe.InvalidRequestError as error:
            if email and error.param == "customer_email":  # The payment page then asks for one.
                return await self.create_session(order, cancel_url)
            message = f"payment provider error: {error.user_message or 'no such payment'}"
            raise ConflictError(message, code="payment-rejected") from error
        except stripe.StripeError as error:
            unavailable = self.unavailable(error)
            if _is_stored_failure(error):
                message = "no Checkout Session was created: retry with a new Idempotency-Key"
                raise ConflictError(message) from error
            raise unavailable from error
        return replace(order.checkout, id=session.id, url=session.url or "")

    async def _create_session(
        self, order: Order, cancel_url: str, email: str
    ) -> "stripe.checkout.Session":
        """Create or replay a session, even if the order's key was used with other parameters."""
        create = self.client.v1.checkout.sessions.create_async
        params = _session_params(order, cancel_url, email)
        with contextlib.suppress(stripe.IdempotencyError):
            return await create(params, {"idempotency_key": order.id})
        # The key is taken, so this request can only replay a session of release 0.2.0.
        with contextlib.suppress(stripe.IdempotencyError):
            return await create(_params_of_0_2_0(order, cancel_url), {"idempotency_key": order.id})
        # The response to an earlier attempt was lost, and the expiry has been postponed since.
        return await create(params, {"idempotency_key": f"{order.id}:until:{params['expires_at']}"})

    async def expire_session(self, order: Order, cancel_url: str) -> Payment:
        """Expire an order's Checkout Session unless it is paid, and return the payment state.

        Raises:
            UnavailableError: Stripe is unavailable.
        """
        try:
            session_id = order.payment.session_id or await self._find_session_id(order, cancel_url)
        except stripe.InvalidRequestError:
            session_id = None
        except stripe.StripeError as error:
            raise self.unavailable(error) from error
        if session_id is None:
            return Payment(has_ended=True)
        return await self.expire_session_by_id(session_id)

    async def expire_session_by_id(self, session_id: str) -> Payment:
        """Expire a Checkout Session unless it is paid, and return the payment state.

        Raises:
            UnavailableError: Stripe is unavailable.
        """
        sessions = self.client.v1.checkout.sessions
        try:
            try:
                session = await sessions.expire_async(session_id)
            except stripe.InvalidRequestError:  # The session is already complete or expired.
                session = await sessions.retrieve_async(session_id)
            return await self.with_outcome(_payment(session.to_dict()))
        except stripe.InvalidRequestError:  # The session belongs to a previous Stripe account.
            return Payment(has_ended=True)
        except stripe.StripeError as error:
            raise self.unavailable(error) from error

    async def session_details(self, session_id: str) -> SessionDetails:
        """Return the buyer and the event of a Checkout Session, or nothing if it is unknown.

        Raises:
            UnavailableError: Stripe is unavailable.
        """
        try:
            session = (await self.client.v1.checkout.sessions.retrieve_async(session_id)).to_dict()
        except stripe.InvalidRequestError:  # The session belongs to a previous Stripe account.
            return SessionDetails()
        except stripe.StripeError as error:
            raise self.unavailable(error) from error
        metadata = session.get("metadata") or {}
        return SessionDetails(
            # Unlike `customer_email`, this also has an address that was entered on Stripe's page.
            email=(session.get("customer_details") or {}).get("email") or "",
            language=metadata.get("language") or session.get("locale") or "",
            order_number=metadata.get("orderNumber"),
            event_id=metadata.get("eventId"),
            event_title=metadata.get("eventTitle"),
        )

    async def _find_session_id(self, order: Order, cancel_url: str) -> str | None:
        """Find the ID of an order's Checkout Session by repeating the idempotent create request.

        Stripe discards idempotency keys after a day. For older orders, this searches the completed
        sessions that were created around the same time as the order.
        """
        with contextlib.suppress(ConflictError):  # Stripe rejects an expiry time in the past.
            return (await self.create_session(order, cancel_url)).id
        if utc_now() - order.created_at < KEY_LIFETIME:
            return None
        ordered_at = int(order.created_at.timestamp())
        params: SessionListParams = {
            "created": {
                "gte": ordered_at - SESSION_SEARCH_SECONDS,
                "lte": ordered_at + SESSION_SEARCH_SECONDS,
            },
            "status": "complete",
            "limit": MAX_LISTED,
        }
        sessions = await self.client.v1.checkout.sessions.list_async(params)
        async for session in sessions.auto_paging_iter():
            if session.client_reference_id == order.id:
                return str(session.id)
        return None

    async def with_outcome(self, payment: Payment) -> Payment:
        """Return the payment, marked as ended if a delayed payment such as a bank debit failed.

        Stripe reports that failure on the PaymentIntent, not on the Checkout Session.
        """
        if payment.is_processing and payment.id:
            # If the API key cannot read PaymentIntents, only the webhook reports the failure.
            with contextlib.suppress(stripe.PermissionError):
                intent = await self.client.v1.payment_intents.retrieve_async(payment.id)
                return replace(payment, has_ended=intent.status in FAILED_PAYMENTS)
        return payment

    async def refund(self, order: Order | LostOrder) -> Payment:
        """Refund the amount owed on an order, idempotently, and return the payment state.

        Nothing is sent if Stripe lists a refund or a failure that the order has not recorded. The
        caller must merge the result, which can change the amount owed, and then call again.

        Raises:
            UnavailableError: the provider is unavailable or rejects the refund.
        """
        payment = order.payment
        update = Payment(id=payment.id, failed_refunds=payment.failed_refunds)
        params: RefundCreateParams = {
            "payment_intent": payment.id,
            "amount": order.refundable_now,
            "metadata": {"orderId": order.id},
        }
        options: stripe.RequestOptions = {"idempotency_key": order.refund_key}
        try:
            # Check for a refund whose response was lost. Its idempotency key lasts only a day.
            listed = await self._fetch_refunds(payment.id)
            if _has_unrecorded_refunds(payment, listed):
                return listed
            created = await self.client.v1.refunds.create_async(params, options)
        except stripe.IdempotencyError as error:
            # The idempotency key was used with another amount, but Stripe lists no such refund.
            report_failed_refund(order.id, "an earlier refund had no effect")
            raise UnavailableError("an earlier refund of this order is not recorded yet") from error
        except stripe.StripeError as error:
            if error.code == "charge_already_refunded":
                return replace(update, refunded=payment.received)
            if error.code == "charge_disputed":  # The dispute's webhook event is still on its way.
                raise UnavailableError("the payment is disputed") from error
            if not isinstance(error, OUTAGES) or _is_stored_failure(error):
                report_failed_refund(order.id, error.code)
            unavailable = self.unavailable(error)
            if is_rejection(error):
                raise RefundRejectedError(str(unavailable)) from error
            raise unavailable from error
        # The sum is set explicitly, because the order can know refunds that have no record.
        update = replace(update, refunded=payment.refunded + order.refundable_now)
        return update.merged(Payment(refunds=(*listed.refunds, _refund(created.to_dict()))))

    async def list_refunds(self, payment_id: str) -> Payment:
        """Return a payment update with the current state of all refund attempts.

        Raises:
            UnavailableError: Stripe is unavailable.
        """
        try:
            return await self._fetch_refunds(payment_id)
        except stripe.StripeError as error:
            raise self.unavailable(error) from error

    async def _fetch_refunds(self, payment_id: str) -> Payment:
        params: RefundListParams = {"payment_intent": payment_id, "limit": MAX_LISTED}
        page = await self.client.v1.refunds.list_async(params)
        refunds = [_refund(refund.to_dict()) async for refund in page.auto_paging_iter()]
        return _payment_with_refunds(payment_id, *refunds)

    async def refunded_amount(self, payment_id: str) -> int:
        """Return the sum of a payment's refunds that have not failed, in minor units.

        Raises:
            UnavailableError: Stripe is unavailable.
        """
        try:
            charges = await self.client.v1.charges.list_async({"payment_intent": payment_id})
        except stripe.StripeError as error:
            raise self.unavailable(error) from error
        return sum(charge.amount_refunded for charge in charges.data)

    async def history(self, since: datetime) -> AsyncIterator[ProviderRecord]:
        """Return the open Checkout Sessions, and then the events in chronological order.

        A session that closes between the two requests is therefore not missed.

        Raises:
            UnavailableError: Stripe is unavailable, or the API key cannot read events.
        """
        first = int(since.timestamp())
        last = int(utc_now().timestamp()) + HISTORY_WINDOW_SECONDS  # Allows for clock skew.
        params: SessionListParams = {
            "created": {"gte": first, "lte": last},
            "status": "open",
            "limit": MAX_LISTED,
        }
        try:
            sessions = await self.client.v1.checkout.sessions.list_async(params)
            async for session in sessions.auto_paging_iter():
                fields = session.to_dict()
                yield _record(fields, _order_id(fields), _payment(fields), session.created)
            for start in range(first, last, HISTORY_WINDOW_SECONDS):
                end = start + HISTORY_WINDOW_SECONDS - 1
                for update, created in await self._list_events(start, end, EVENT_TYPES):
                    yield ProviderRecord(
                        order_id=update.order_id,
                        payment=update.payment,
                        created_at=datetime.fromtimestamp(created, UTC),
                        currency=update.currency,
                        session=update.session,
                    )
        except stripe.StripeError as error:
            message = f"cannot list the payment provider's sessions and events: {error}"
            raise UnavailableError(message) from error

    async def events(
        self, since: datetime, until: datetime, checkouts_since: datetime
    ) -> AsyncIterator[WebhookEvent]:
        """Return the events of a period, oldest first. See `PaymentProvider.events`."""
        other_types = sorted(set(EVENT_TYPES) - CHECKOUT_EVENTS)
        periods = ((since, checkouts_since, other_types), (checkouts_since, until, EVENT_TYPES))
        try:
            for start, end, types in periods:
                # The API's bounds are inclusive, and the next period starts at `end`.
                last = int(end.timestamp()) - 1
                for first in range(int(start.timestamp()), last + 1, HISTORY_WINDOW_SECONDS):
                    window_end = min(first + HISTORY_WINDOW_SECONDS - 1, last)
                    for update, _ in await self._list_events(first, window_end, types):
                        yield update
        except stripe.StripeError as error:
            raise UnavailableError(f"cannot list the payment provider's events: {error}") from error

    async def _list_events(
        self, first: int, last: int, types: list[str]
    ) -> list[tuple[WebhookEvent, int]]:
        """Return each payment update between two Unix times with its own time, oldest first."""
        params: EventListParams = {
            "created": {"gte": first, "lte": last},
            "types": types,
            "limit": MAX_LISTED,
        }
        page = await self.client.v1.events.list_async(params)
        updates = [
            (update, event.created)
            async for event in page.auto_paging_iter()
            if (update := _webhook_event(event.to_dict()))
        ]
        return updates[::-1]

    def parse_webhook(self, body: bytes, signature: str) -> WebhookEvent | None:
        """Verify and parse a webhook request. Return None if its event is ignored.

        Raises:
            InvalidError: the body is malformed, or the signature is invalid or too old.
        """
        try:
            stripe.WebhookSignature.verify_header(
                body, signature, self._webhook_secret, stripe.Webhook.DEFAULT_TOLERANCE
            )
            event = msgspec.json.decode(body)
        except (ValueError, TypeError, stripe.SignatureVerificationError) as error:
            message = "stripe-signature: invalid, or older than five minutes"
            raise InvalidError(message, field="stripe-signature") from error
        try:
            if not self._is_for_this_account(event):
                return None
            _report_if_failed_refund(event)
            return _webhook_event(event)
        except (KeyError, TypeError, AttributeError) as error:
            raise InvalidError("body: expected an event of the payment provider") from error

    def _is_for_this_account(self, event: Any) -> bool:
        """Return whether an event is from the API key's account and mode, and report a wrong setup.

        An event with another API version is still applied. Its values are checked against the
        order, and a rejection would withhold tickets that have been paid for.
        """
        if event["type"] not in EVENT_TYPES:
            return True
        is_live = self._secret_key.startswith(LIVE_KEYS)
        is_own = not event.get("account") and bool(event.get("livemode")) == is_live
        # The versions of one release, which share the name after the date, are compatible.
        release = (event.get("api_version") or "").partition(".")[2]
        if not is_own or release != API_VERSION.partition(".")[2]:
            MISCONFIGURED_WEBHOOKS.inc()
            fields = {key: event.get(key) for key in ("id", "account", "livemode", "api_version")}
            log.error("webhook endpoint is misconfigured", expected_version=API_VERSION, **fields)
        return is_own

    def unavailable(self, error: stripe.StripeError) -> UnavailableError:
        """Log a failed call, let `ping` probe Stripe, and return the error to raise."""
        if isinstance(error, stripe.RateLimitError):
            return ProviderBusyError()
        self._has_failed = True
        if not isinstance(error, OUTAGES) or isinstance(error, stripe.InvalidRequestError):
            log.error("payment provider rejected the request", error=str(error))
        else:
            log.warning("payment provider unavailable", error=str(error))
        message = "the payment provider is unavailable: try again in a moment"
        return UnavailableError(message)


def is_rejection(error: stripe.StripeError) -> bool:
    """Return whether Stripe examined a request and definitely did not execute it.

    Authentication and rate limits are checked before the idempotency key, so a 401, 403 or 429
    says nothing about an earlier request with the same key.
    """
    return (
        isinstance(error, (stripe.InvalidRequestError, stripe.CardError))
        and error.http_status in {HTTPStatus.BAD_REQUEST, HTTPStatus.PAYMENT_REQUIRED}
        and error.code not in {"idempotency_key_in_use", "lock_timeout"}
    )


def _is_stored_failure(error: stripe.StripeError) -> bool:
    """Return whether Stripe replayed a 500 response that it stored under the idempotency key."""
    is_replayed = (error.headers or {}).get("Idempotent-Replayed") == "true"
    return is_replayed and isinstance(error, stripe.APIError)


def _report_if_failed_refund(event: Any) -> None:
    if event["type"] in REFUND_EVENTS:
        refund = event["data"]["object"]
        # A failure is also sent as `refund.updated`, which must not be counted again.
        has_failed = event["type"] == "refund.failed" or refund["status"] == "canceled"
        if has_failed and (order_id := _order_id(refund)):
            report_failed_refund(order_id, refund.get("failure_reason"))


def _session_params(order: Order, cancel_url: str, email: str = "") -> "SessionCreateParams":
    """Return the parameters for creating an order's Checkout Session.

    The result must be deterministic. Stripe rejects an idempotency key whose parameters changed.
    Text that a user wrote must never go into `custom_text`, which Stripe renders as Markdown.
    """
    checkout = order.checkout
    lines = Counter((ticket.type_name, ticket.admission_price) for ticket in order.tickets)
    for (name, price, _), quantity in count_add_ons(order.tickets).items():
        lines[name, price] += quantity
    if booking := order.table:
        name = TEXTS.translate(
            checkout.language, "table-deposit", zone=booking.zone_name, count=booking.party_size
        )
        lines = Counter([(name, order.total)])
    session = _common_params(order, cancel_url, lines)
    if checkout.title:
        for line in session["line_items"]:
            line["price_data"]["product_data"]["description"] = checkout.title[:MAX_TEXT]
    # If a restore loses the order, only the session records what the buyer has paid for.
    details = {
        "orderId": order.id,
        "orderNumber": order.number,
        "eventId": order.event_id,
        "eventTitle": (checkout.title or "")[:MAX_TEXT],
        "language": checkout.language,
    }
    session["metadata"] = {key: value for key, value in details.items() if value}
    # A suffix needs a letter, which nearly every order number has.
    has_letter = any(character.isalpha() for character in order.number)
    suffix = order.number if has_letter else f"N{order.number}"
    session["payment_intent_data"]["statement_descriptor_suffix"] = suffix
    if email:
        session["customer_email"] = email
    if checkout.excludes_delayed_methods and not checkout.requires_card:
        session["excluded_payment_method_types"] = list(DELAYED_METHODS)
    return session


def _params_of_0_2_0(order: Order, cancel_url: str) -> "SessionCreateParams":
    """Return the parameters with which release 0.2.0 created an order's Checkout Session."""
    checkout = order.checkout
    lines = Counter((ticket.type_name, ticket.price) for ticket in order.tickets)
    session = _common_params(order, cancel_url, lines)
    if checkout.title:
        message = TEXTS.translate(checkout.language, "submit-message", title=checkout.title)
        session["custom_text"] = {"submit": {"message": message[:MAX_TEXT]}}
    return session


def _common_params(
    order: Order, cancel_url: str, lines: Counter[tuple[str, int]]
) -> "SessionCreateParams":
    checkout = order.checkout
    metadata = {"orderId": order.id}
    session: SessionCreateParams = {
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
        "locale": checkout.language if checkout.language in CHECKOUT_LOCALES else "auto",
    }
    if checkout.requires_card:
        session["allowed_payment_method_types"] = ["card"]  # Includes Apple Pay and Google Pay.
    return session


def _webhook_event(event: Any) -> WebhookEvent | None:
    """Return an event's payment update, with the values that are checked against its order."""
    update = _payment_update(event)
    if update is None:
        return None
    resource = event["data"]["object"]
    return replace(update, currency=_currency(resource), session=_session_terms(resource))


def _currency(resource: Mapping[str, Any]) -> str:
    return str(resource.get("currency") or "").upper()


def _session_terms(resource: Mapping[str, Any]) -> SessionTerms | None:
    if "payment_status" not in resource:  # Only a Checkout Session has this field.
        return None
    created = resource.get("created")
    return SessionTerms(
        total=resource.get("amount_total") or 0,
        cancel_url=resource.get("cancel_url") or "",
        created_at=datetime.fromtimestamp(created, UTC) if created else None,
    )


def _payment_update(event: Any) -> WebhookEvent | None:
    kind = event["type"]
    resource = event["data"]["object"]
    if kind in SESSION_EVENTS:
        payment = _payment(resource)
        if kind == "checkout.session.async_payment_failed":
            payment = replace(payment, has_ended=True)
        return WebhookEvent(id=event["id"], order_id=_order_id(resource), payment=payment)
    if kind == "charge.refunded":
        refunded = Payment(
            id=resource["payment_intent"] or "", refunded=resource["amount_refunded"]
        )
        return WebhookEvent(id=event["id"], order_id=_order_id(resource), payment=refunded)
    if kind in DISPUTE_EVENTS:
        return WebhookEvent(id=event["id"], payment=disputed_payment(resource))
    if kind == FRAUD_WARNING_EVENT:
        warnings = (FraudWarning(resource["id"]),)
        warned = Payment(id=resource.get("payment_intent") or "", fraud_warnings=warnings)
        return WebhookEvent(id=event["id"], payment=warned)
    if kind in REFUND_EVENTS:
        payment = _payment_with_refunds(resource.get("payment_intent") or "", _refund(resource))
        return WebhookEvent(id=event["id"], order_id=_order_id(resource), payment=payment)
    return None


def _refund(refund: Mapping[str, Any]) -> Refund:
    is_pending = refund["status"] not in REFUND_STATES
    return Refund(
        id=refund["id"],
        amount=refund["amount"],
        state="pending" if is_pending else REFUND_STATES[refund["status"]],
        created_at=datetime.fromtimestamp(refund["created"], UTC),
        awaits_funds=is_pending and refund.get("pending_reason") == "insufficient_funds",
    )


def _payment_with_refunds(payment_id: str, *refunds: Refund) -> Payment:
    """Return a payment update with refund records and the sums that follow from them."""
    return Payment(id=payment_id).merged(Payment(refunds=refunds))


def _has_unrecorded_refunds(payment: Payment, listed: Payment) -> bool:
    """Return whether Stripe lists a refund attempt or a failure that `payment` does not include."""
    has_new_failure = not set(listed.failed_refunds) <= set(payment.failed_refunds)
    return has_new_failure or payment.merged(listed).attempted_refunds > payment.attempted_refunds


def _record(
    resource: Mapping[str, Any], order_id: str, payment: Payment, created: int
) -> ProviderRecord:
    return ProviderRecord(
        order_id=order_id,
        payment=payment,
        created_at=datetime.fromtimestamp(created, UTC),
        currency=_currency(resource),
        session=_session_terms(resource),
    )


def _payment(session: Mapping[str, Any]) -> Payment:
    """Return the payment state of a Checkout Session. A complete session can still be unpaid."""
    is_paid = session["payment_status"] != "unpaid"
    return Payment(
        id=session.get("payment_intent") or "",
        session_id=session["id"],
        received=(session.get("amount_total") or 0) if is_paid else 0,
        is_processing=session["status"] == "complete" and not is_paid,
        has_ended=session["status"] == "expired",
    )


def disputed_payment(dispute: Mapping[str, Any]) -> Payment:
    """Return the payment update for a Stripe dispute, which is an inquiry or a chargeback."""
    payment = Payment(id=dispute["payment_intent"] or "")
    if dispute["status"].startswith("warning_"):
        return replace(payment, inquiries=(_dispute(dispute),))
    return replace(payment, disputes=(_dispute(dispute),))


def _dispute(dispute: Mapping[str, Any]) -> Dispute:
    state: Any = {"won": "won", "warning_closed": "won", "lost": "lost"}.get(
        dispute["status"], "open"
    )
    if dispute["status"] == "prevented":  # The dispute was blocked, or resolved by a refund.
        card = (dispute.get("payment_method_details") or {}).get("card") or {}
        state = "lost" if card.get("case_type") == "resolution" else "won"
    due_by = (dispute.get("evidence_details") or {}).get("due_by")
    return Dispute(
        id=dispute["id"],
        amount=dispute["amount"],
        state=state,
        status=dispute["status"],
        reason=dispute.get("reason") or "",
        respond_by=datetime.fromtimestamp(due_by, UTC) if due_by else None,
    )


def _order_id(resource: Mapping[str, Any]) -> str:
    return str((resource.get("metadata") or {}).get("orderId", ""))
