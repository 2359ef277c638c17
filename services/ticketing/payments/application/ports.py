"""Interfaces to the payment provider, its webhook events and the URLs of a checkout."""

from collections.abc import AsyncIterator
from datetime import datetime
from typing import Protocol

from services.kit.runtime.poller import Poller
from services.ticketing.core.domain.orders import Checkout, Order, Payment, WebhookEvent
from services.ticketing.payments.domain import LostOrder, Origin, SessionDetails, SessionRequest


class WebhookEvents(Protocol):
    """The repository of received Stripe webhook events."""

    poller: Poller

    async def add(self, webhook_event: WebhookEvent) -> bool:
        """Store a webhook event. Return False if it is a duplicate."""
        ...

    async def mark_processed(self, webhook_event_id: str) -> None:
        """Mark a webhook event as processed, so that it is not retried."""
        ...

    async def claim(self) -> WebhookEvent | None:
        """Claim an unprocessed webhook event. Other workers skip it until the claim expires."""
        ...


class SessionQueue(Protocol):
    """The orders that wait for a Checkout Session, oldest first."""

    poller: Poller

    async def add(self, request: SessionRequest) -> None: ...
    async def is_active(self) -> bool: ...
    async def count_before(self, ordered_at: datetime) -> int: ...
    async def claim(self) -> SessionRequest | None: ...
    async def unclaim(self, order_id: str) -> None: ...
    async def remove(self, order_id: str) -> None: ...


class PaymentProvider(Protocol):
    """The gateway to the payment provider (Stripe or its simulator)."""

    def min_charge(self, currency: str) -> int:
        """Return the provider's minimum charge for a currency, in minor units."""
        ...

    async def create_session(self, order: Order, cancel_url: str, email: str = "") -> Checkout:
        """Create the Checkout Session for an order. Repeated calls return the same session.

        The provider redirects the buyer to `cancel_url` if the buyer cancels the payment.

        Raises:
            ConflictError: the provider rejects the payment.
            ProviderBusyError: the provider's rate limit is reached.
            UnavailableError: the provider is unavailable.
        """
        ...

    async def expire_session(self, order: Order, cancel_url: str) -> Payment:
        """Expire an order's Checkout Session unless it is paid, and return the payment state.

        Release 0.2.0 did not store the session's ID. Such a session is looked up by repeating its
        creation, which needs the original `cancel_url`.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        ...

    async def expire_session_by_id(self, session_id: str) -> Payment:
        """Expire the Checkout Session of a lost order, like `expire_session`."""
        ...

    async def session_details(self, session_id: str) -> SessionDetails:
        """Return the buyer and the event of a Checkout Session.

        Raises:
            UnavailableError: the provider is unavailable.
        """
        ...

    async def refund(self, order: Order | LostOrder) -> Payment:
        """Refund the amount owed on an order, idempotently, and return the payment state.

        Raises:
            UnavailableError: the provider is unavailable or rejects the refund.
        """
        ...

    def parse_webhook(self, body: bytes, signature: str) -> WebhookEvent | None:
        """Verify and parse a webhook request. Return None if its event is ignored.

        Raises:
            InvalidError: the body is malformed, or the signature is invalid or too old.
        """
        ...

    def events(
        self, since: datetime, until: datetime, checkouts_since: datetime
    ) -> AsyncIterator[WebhookEvent]:
        """Return the events of a period, oldest first.

        The completions and expiries of Checkout Sessions before `checkouts_since` are left out.

        Raises:
            UnavailableError: the provider is unavailable, or the API key cannot read events.
        """
        ...

    async def ping(self) -> None:
        """Raise an error while the provider is unavailable."""
        ...

    async def close(self) -> None:
        """Close the connections to the provider."""
        ...


class RefundGate(Protocol):
    """Holds back the refunds whose money the platform no longer has."""

    async def allows(self, order: Order) -> bool:
        """Return whether a claimed order's refund may be sent. Otherwise it is claimed again."""
        ...


class LinkOrigins(Protocol):
    """Identifies the installation that created a Checkout Session, by its cancel link."""

    def origin(self, url: str, order_id: str) -> Origin: ...


class CancelLinks(Protocol):
    """Signed links that let a buyer cancel an unpaid order without an access token."""

    def url(self, order: Order) -> str:
        """Return an order's cancel URL, with a placeholder for the Checkout Session ID."""
        ...

    def order_id(self, token: str) -> str | None:
        """Return the order ID in a cancel link's token, or None if the token is invalid."""
        ...


class QueueLinks(Protocol):
    """Signed links to the page on which a buyer waits for a Checkout Session."""

    def url(self, order: Order) -> str: ...

    def order_id(self, token: str) -> str | None:
        """Return the order ID in a link's token, or None if the token is invalid."""
        ...


class ReturnUrls(Protocol):
    """Restricts the URLs that buyers are redirected to after checkout."""

    def sanitize(self, url: str) -> str:
        """Return the URL if it is on the app's host or a subdomain, or else the home page URL."""
        ...
