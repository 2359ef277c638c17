"""Short ticket codes that door staff can type, such as ``K7QM-4X2P-9ACD`` (ADR 102).

Unlike an order number, a short code admits its ticket. docs/ticket-codes.md specifies the format.
"""

import hashlib
import hmac
import re
import uuid
from typing import Final

import msgspec

# Omits 0, 1, B, I, L, O, S, U and Z, which are mistaken for other symbols.
ALPHABET: Final = "23456789ACDEFGHJKMNPQRTVWXY"
LENGTH: Final = 12
GROUP_LENGTH: Final = 4
HASH_BYTES: Final = 8


def derive(secret: bytes, ticket_id: str, generation: int) -> str:
    """Return the short code of one generation of a ticket."""
    message = f"eventonight-short-code\n{ticket_id}\n{generation}".encode()
    number = int.from_bytes(hmac.digest(secret, message, "sha256")[:16])
    symbols = ""
    for _ in range(LENGTH):
        number, digit = divmod(number, len(ALPHABET))
        symbols += ALPHABET[digit]
    return _grouped(symbols)


def parse(text: str) -> str | None:
    """Return the printed form of a typed code, or None. Case, spaces and hyphens are ignored."""
    symbols = re.sub(r"[\s-]", "", text).upper()
    if len(symbols) != LENGTH or not set(symbols) <= set(ALPHABET):
        return None
    return _grouped(symbols)


def salted_hash(salt: str, short_code: str) -> str:
    """Return the hash with which an offline device recognizes a code that it does not know."""
    return _digest(salt, short_code)[:HASH_BYTES].hex()


class Sealed(msgspec.Struct, frozen=True, kw_only=True):
    """A ticket ID that only the ticket's short code reveals."""

    salt: str
    short_code_hash: str
    sealed_id: str


def seal(ticket_id: str, short_code: str, salt: str = "") -> Sealed:
    """Encrypt a ticket ID with the bytes of the code's digest that `salted_hash` omits."""
    salt = salt or f"sealed_{hashlib.sha256(ticket_id.encode()).hexdigest()[:16]}"
    ticket_uuid = uuid.UUID(ticket_id.removeprefix("ticket_"))
    pad = int.from_bytes(_digest(salt, short_code)[HASH_BYTES : HASH_BYTES + 16])
    return Sealed(
        salt=salt,
        short_code_hash=salted_hash(salt, short_code),
        sealed_id=f"{ticket_uuid.int ^ pad:032x}",
    )


def _digest(salt: str, short_code: str) -> bytes:
    return hashlib.sha256(f"{salt}\n{short_code}".encode()).digest()


def _grouped(symbols: str) -> str:
    starts = range(0, LENGTH, GROUP_LENGTH)
    return "-".join(symbols[start : start + GROUP_LENGTH] for start in starts)
