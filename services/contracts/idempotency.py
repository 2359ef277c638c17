"""The `Idempotency-Key` header, by which a request that is sent again has its effect once.

As in the IETF's draft of that name: a key counts for its sender only, and with another request it
is refused with `KeyReusedError`.
"""

import hashlib
from typing import Final

from services.contracts import texts

HEADER: Final = "Idempotency-Key"
MAX_LENGTH: Final = 255


def scoped(user_id: str, key: str) -> str:
    """Return a key with its sender's id before it, since two clients may choose the same.

    Raises:
        InvalidError: the key is blank, or longer than 255 characters.
    """
    return f"{user_id}:{texts.plain(HEADER, key, MAX_LENGTH)}"


def digest(user_id: str, key: str) -> str:
    """Return the SHA-256 of `scoped` in hex, to be stored where the sender must not be named."""
    return hashlib.sha256(scoped(user_id, key).encode()).hexdigest()
