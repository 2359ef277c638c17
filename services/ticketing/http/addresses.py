"""Addresses that only we can make: the way out of a purchase, and what a ticket's code says."""

from contextlib import suppress
from urllib.parse import urlencode, urlsplit

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.kit.http.cursors import Cursors
from services.ticketing.application.tickets import Keys
from services.ticketing.domain.orders import Order

# The provider puts the id of its page there.
CHECKOUT_ID = "{CHECKOUT_SESSION_ID}"
CANCEL = b"cancel"


class SignedCancelLinks:
    """Links by which only the buyer can give an order up.

    Args:
        address: the public address of ticketing.
        tokens: signs the order's id.
    """

    def __init__(self, address: str, tokens: Cursors) -> None:
        self._address = address
        self._tokens = tokens

    def make(self, order: Order) -> str:
        """Return the link of an order; the provider fills the page's id into it."""
        token = self._tokens.seal(CANCEL, order.id.encode())
        query = urlencode({"redirect_to": order.checkout.cancel_url, "token": token})
        return f"{self._address}/checkout-sessions/{CHECKOUT_ID}/cancel?{query}"

    def order_id(self, token: str) -> str | None:
        """Return the order of a link's token, ``None`` if it is not one of ours."""
        with suppress(InvalidError, UnicodeDecodeError):
            return self._tokens.open(CANCEL, token).decode()
        return None


class TicketAddresses:
    """What tickets' codes say: the page of the app at which the door reads them.

    Args:
        app: the public address of the app.
        keys: sign tickets.
    """

    def __init__(self, app: str, keys: Keys) -> None:
        self._app = app
        self._keys = keys

    def address(self, ticket_id: str) -> str:
        """Return a ticket's address with its signature."""
        return f"{self._app}/verify/{ticket_id}?s={self._keys.sign(ticket_id)}"


class ReturnAddress:
    """Where buyers may be sent back to: the product's own host, on any port, and hosts below it.

    Args:
        app: the public address of the app.
    """

    def __init__(self, app: str) -> None:
        self._home = f"{app}/"
        self._host = urlsplit(app).hostname or ""

    def checked(self, address: str) -> str:
        """Return an address, or the app's first page in place of one on a foreign host."""
        with suppress(InvalidError):
            known = texts.web_address("redirect_to", address)
            host = urlsplit(known).hostname or ""
            if host == self._host or host.endswith(f".{self._host}"):
                return known
        return self._home
