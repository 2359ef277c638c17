"""Derives the pseudonymous IDs, codes and tokens of guest buyers from one secret key."""

import hmac
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime

import msgspec

from services.contracts.addresses import mailbox
from services.contracts.errors import InvalidError, UnauthenticatedError
from services.contracts.guest_buyers import ID_PREFIX
from services.kit.http.cursors import Cursors
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.guest_checkout.domain import (
    CODE_DIGITS,
    RETURN_TOKEN_LIFETIME,
    ConfirmedAddress,
    network_of,
)

GUEST_TOKEN = b"guest-token"
# The kinds of tokens for one order.
LINK = "guest-order"
CHECKOUT = "guest-checkout"
RETURN = "guest-return"


class GuestSecrets:
    """Signs and hashes with a key that all pods share, so no code or token has to be stored.

    Args:
        key: Returns the key of codes and tokens, which is replaced after a leak.
        hash_key: Returns the key of stored hashes, which never changes. Defaults to `key`.
    """

    def __init__(self, key: Callable[[], str], hash_key: Callable[[], str] | None = None) -> None:
        self._key = key
        self._hash_key = hash_key or key
        self._signer = Cursors(key)

    def digest(self, purpose: str, value: str) -> str:
        """Return a keyed hash of 128 bits in hexadecimal. Each purpose has different hashes."""
        return _digest(self._hash_key(), purpose, value)

    def mailbox_id(self, email: str) -> str:
        """Return the buyer ID of a lower-case address. Dots and a "+tag" do not change it."""
        return ID_PREFIX + self.digest("buyer", mailbox(email))

    def network_id(self, client_address: str) -> str:
        """Return the ID that the limits of carts and unconfirmed addresses count by."""
        return ID_PREFIX + self.digest("network", network_of(client_address) or client_address)

    def code(self, confirmation_id: str) -> str:
        """Return the six-digit code of a confirmation."""
        number = int(_digest(self._key(), "code", confirmation_id), 16) % 10**CODE_DIGITS
        return str(number).zfill(CODE_DIGITS)

    def guest_token(self, address: ConfirmedAddress) -> str:
        """Return the token that proves a confirmed address until it expires."""
        return self._signer.encode(GUEST_TOKEN, msgspec.json.encode(address))

    def is_guest_token(self, token: str) -> bool:
        """Return whether `guest_token` issued a token. It may have expired."""
        with suppress(InvalidError):
            return bool(self._signer.decode(GUEST_TOKEN, token))
        return False

    def confirmed_address(self, token: str, now: datetime) -> ConfirmedAddress:
        """Verify a guest token and return its content.

        Raises:
            UnauthenticatedError: the token is forged or has expired.
        """
        with suppress(InvalidError):
            content = self._signer.decode(GUEST_TOKEN, token)
            address = msgspec.json.decode(content, type=ConfirmedAddress)
            if now < address.expires_at:
                return address
        message = "Authorization: expected a guest token that has not expired"
        raise UnauthenticatedError(message, code="invalid-guest-token")

    def order_token(self, order_id: str, generation: int) -> str:
        """Return the secret in the link to one order, as ``<order ID>.<signed generation>``."""
        return self._sign(LINK, order_id, generation)

    def link_token(self, link: GuestLink) -> str:
        """Return the secret in the link to a received ticket or a waiting list entry."""
        return self.order_token(link.id, link.generation)

    def link(self, token: str) -> tuple[str, int] | None:
        """Return the ID and the generation in a link's token, or None if it is not such a token."""
        return self._verify(LINK, token)

    def checkout_token(self, order_id: str, generation: int) -> str:
        """Return the order token for the browser that places an order. It is never emailed."""
        return self._sign(CHECKOUT, order_id, generation)

    def checkout(self, token: str) -> tuple[str, int] | None:
        """Return the ID and the generation in a checkout token, or None for any other token."""
        return self._verify(CHECKOUT, token)

    def return_token(self, order_id: str, now: datetime) -> str:
        """Return the token for an order's success URL, which the payment provider receives."""
        return self._sign(RETURN, order_id, int((now + RETURN_TOKEN_LIFETIME).timestamp()))

    def exchange_return_token(self, token: str, now: datetime) -> str:
        """Return the order's first checkout token.

        Raises:
            InvalidError: the token is forged or has expired.
        """
        order_id, expires_at = self._verify(RETURN, token) or ("", 0)
        if expires_at <= now.timestamp():
            raise InvalidError("returnToken: is invalid or has expired", field="returnToken")
        return self.checkout_token(order_id, 0)

    def _sign(self, kind: str, order_id: str, number: int) -> str:
        signed = self._signer.encode(f"{kind}:{order_id}".encode(), str(number).encode())
        return f"{order_id}.{signed}"

    def _verify(self, kind: str, token: str) -> tuple[str, int] | None:
        order_id, _, signed = token.partition(".")
        with suppress(InvalidError):
            return order_id, int(self._signer.decode(f"{kind}:{order_id}".encode(), signed))
        return None


def _digest(key: str, purpose: str, value: str) -> str:
    return hmac.digest(key.encode(), f"{purpose}:{value}".encode(), "sha256").hex()[:32]
