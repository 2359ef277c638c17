"""Derives the pseudonymous IDs, codes and tokens of guest buyers from one secret key."""

import hmac
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime

import msgspec

from services.contracts.errors import InvalidError, UnauthenticatedError
from services.contracts.guest_buyers import ID_PREFIX
from services.kit.http.cursors import Cursors
from services.ticketing.core.domain.emails import mailbox
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.guest_checkout.domain import CODE_DIGITS, ConfirmedAddress

GUEST_TOKEN = b"guest-token"


class GuestSecrets:
    """Signs and hashes with a key that all pods share, so no code or token has to be stored."""

    def __init__(self, key: Callable[[], str]) -> None:
        self._key = key
        self._signer = Cursors(key)

    def digest(self, purpose: str, value: str) -> str:
        """Return a keyed hash of 128 bits in hexadecimal. Each purpose has different hashes."""
        return hmac.digest(self._key().encode(), f"{purpose}:{value}".encode(), "sha256").hex()[:32]

    def mailbox_id(self, email: str) -> str:
        """Return the buyer ID of a lower-case address. Dots and a "+tag" do not change it."""
        return ID_PREFIX + self.digest("buyer", mailbox(email))

    def code(self, confirmation_id: str) -> str:
        """Return the six-digit code of a confirmation."""
        number = int(self.digest("code", confirmation_id), 16) % 10**CODE_DIGITS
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
        return f"{order_id}.{self._signer.encode(_order_scope(order_id), str(generation).encode())}"

    def link_token(self, link: GuestLink) -> str:
        """Return the secret in the link to a received ticket or a waiting list entry."""
        return self.order_token(link.id, link.generation)

    def link(self, token: str) -> tuple[str, int] | None:
        """Return the ID and the generation in a link's token, or None if it is not such a token."""
        order_id, _, signed = token.partition(".")
        with suppress(InvalidError):
            return order_id, int(self._signer.decode(_order_scope(order_id), signed))
        return None


def _order_scope(order_id: str) -> bytes:
    return f"guest-order:{order_id}".encode()
