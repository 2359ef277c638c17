"""Helpers for the `Idempotency-Key` header, which makes a request safe to retry.

As in the IETF draft, a key is scoped to its sender. Reusing a key for a different request is
rejected with `KeyReusedError`.
"""

import hashlib
from typing import Final

from services.contracts import texts

HEADER: Final = "Idempotency-Key"
MAX_LENGTH: Final = 255


def scoped(user_id: str, key: str) -> str:
    """Prefix an idempotency key with the user's ID, because two users may pick the same key.

    Raises:
        InvalidError: The key is blank or longer than 255 characters.
    """
    return f"{user_id}:{texts.plain(HEADER, key, MAX_LENGTH)}"


def digest(user_id: str, key: str) -> str:
    """Hash a user's idempotency key (hex SHA-256) for storage without the user's ID."""
    return hashlib.sha256(scoped(user_id, key).encode()).hexdigest()
