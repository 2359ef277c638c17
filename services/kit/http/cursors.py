"""Opaque, HMAC-signed pagination cursors.

The signature covers both the position and a scope, such as the search query. A cursor that was
forged, modified or issued for another scope is rejected.
"""

import base64
import binascii
import hashlib
import hmac
from collections.abc import Callable
from typing import Final

from services.contracts.errors import InvalidError

MAX_LENGTH: Final = 2_000
SIGNATURE_BYTES: Final = 16


class Cursors:
    """Signs and verifies pagination cursors.

    Args:
        secret: Returns the signing secret, which must be stable and the same on all replicas.
    """

    def __init__(self, secret: Callable[[], str]) -> None:
        self._secret = secret

    def encode(self, scope: bytes, position: bytes) -> str:
        """Return a signed cursor for a position. The cursor is valid only for the given scope."""
        signed = self._signature(scope, position) + position
        return base64.urlsafe_b64encode(signed).rstrip(b"=").decode()

    def decode(self, scope: bytes, cursor: str) -> bytes:
        """Verify a cursor and return its position.

        Raises:
            InvalidError: The cursor is forged or belongs to another scope.
        """
        position = _decoded(cursor)[SIGNATURE_BYTES:]
        if not hmac.compare_digest(cursor.encode(), self.encode(scope, position).encode()):
            message = "cursor: expected the nextCursor of the same search; omit it to start over"
            raise InvalidError(message, field="cursor")
        return position

    def _signature(self, scope: bytes, position: bytes) -> bytes:
        text = hashlib.sha256(scope).digest() + position
        key = hashlib.sha256(b"cursors:" + self._secret().encode()).digest()
        return hmac.digest(key, text, "sha256")[:SIGNATURE_BYTES]


def _decoded(cursor: str) -> bytes:
    """Base64-decode a cursor. Return empty bytes if the cursor is malformed."""
    if len(cursor) > MAX_LENGTH or not cursor.isascii():
        return b""
    try:
        padding = "=" * (-len(cursor) % 4)
        return base64.b64decode(cursor + padding, altchars=b"-_", validate=True)
    except binascii.Error:
        return b""
