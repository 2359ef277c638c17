"""Builds signed cancel links and queue links, and validates redirect targets."""

from contextlib import suppress
from urllib.parse import parse_qsl, urlencode, urlsplit

from services.contracts import texts
from services.contracts.branding import language_or_default
from services.contracts.errors import InvalidError
from services.kit.http.cursors import Cursors
from services.ticketing.core.domain.orders import Order
from services.ticketing.payments.domain import Origin

# Stripe replaces this placeholder with the ID of the Checkout Session.
SESSION_ID_PLACEHOLDER = "{CHECKOUT_SESSION_ID}"
CANCEL = b"cancel"
QUEUE = b"queue"


class SignedCancelLinks:
    """Signed links that let a buyer cancel an unpaid order without an access token.

    Args:
        base_url: the public URL of the ticketing service.
        tokens: signs and verifies the order ID.
    """

    def __init__(self, base_url: str, tokens: Cursors) -> None:
        self._base_url = base_url
        self._tokens = tokens

    def url(self, order: Order) -> str:
        """Return an order's cancel URL, with a placeholder for the Checkout Session ID."""
        token = self._tokens.encode(CANCEL, order.id.encode())
        query = urlencode({"redirect_to": order.checkout.cancel_url, "token": token})
        return f"{self._base_url}/checkout-sessions/{SESSION_ID_PLACEHOLDER}/cancel?{query}"

    def order_id(self, token: str) -> str | None:
        """Return the order ID in a cancel link's token, or None if the token is invalid."""
        with suppress(InvalidError, UnicodeDecodeError):
            return self._tokens.decode(CANCEL, token).decode()
        return None

    def origin(self, url: str, order_id: str) -> Origin:
        """Return which installation issued an order's cancel URL, by its signature and host."""
        with suppress(ValueError):
            parts = urlsplit(url)
            has_own_host = parts.hostname == urlsplit(self._base_url).hostname
            if self.order_id(dict(parse_qsl(parts.query)).get("token", "")) == order_id:
                return "own" if has_own_host else "copy"
            # The key may have been replaced after a leak.
            if has_own_host:
                return "unverified"
        return "foreign"


class SignedQueueLinks:
    """Signed links to the web app's page on which a buyer waits for a Checkout Session.

    Args:
        app_url: the public URL of the web app.
        tokens: signs and verifies the order ID.
    """

    def __init__(self, app_url: str, tokens: Cursors) -> None:
        self._app_url = app_url
        self._tokens = tokens

    def url(self, order: Order) -> str:
        """Return an order's link. The token is in the fragment, which reaches no server log."""
        token = self._tokens.encode(QUEUE, order.id.encode())
        language = language_or_default(order.checkout.language)
        return f"{self._app_url}/{language}/events/{order.event_id}/queue#{token}"

    def order_id(self, token: str) -> str | None:
        """Return the order ID in a link's token, or None if the token is invalid."""
        with suppress(InvalidError, UnicodeDecodeError):
            return self._tokens.decode(QUEUE, token).decode()
        return None


class SameSiteReturnUrls:
    """Allows redirects only to the web app's host and its subdomains, on any port.

    Args:
        app_url: the public URL of the web app.
    """

    def __init__(self, app_url: str) -> None:
        self._home = f"{app_url}/"
        self._host = urlsplit(app_url).hostname or ""

    def sanitize(self, url: str) -> str:
        """Return the URL if it is on the app's host or a subdomain, or else the home page URL."""
        with suppress(InvalidError):
            valid_url = texts.web_url("redirect_to", url)
            host = urlsplit(valid_url).hostname or ""
            if host == self._host or host.endswith(f".{self._host}"):
                return valid_url
        return self._home
