"""The format of the signed code in a ticket's QR code, as specified in docs/ticket-codes.md."""

import base64
import re
import string
import struct
import uuid
from typing import Final

import msgspec

# Version 1 is the unsigned ticket ID of the old contract.
VERSION: Final = "2"
CODE_LENGTH: Final = 134
MAX_GENERATION: Final = 255
# M, Q, Y and Z are left out, so that no keyboard layout turns one symbol into another.
ALPHABET: Final = "0123456789ABCDEFGHIJKLNOPRSTUVWX"
# What the digits 0 to 9 become if the layouts of a hand scanner and its host differ, in upper case.
DIGIT_ROWS: Final = (
    string.digits,
    ")!@#$%^&*(",  # US, with Shift
    '=!"§$%&/()',  # German, with Shift
    '=!"£$%&/()',  # Italian, with Shift
    '=!"·$%&/()',  # Spanish, with Shift
    "À&É\"'(-È_Ç",  # French
    "À&É\"'(§È!Ç",  # Belgian, and French on macOS
)

_ID_PREFIX = "ticket_"
_TICKET_ID = re.compile(f"{_ID_PREFIX}[0-9a-f-]{{36}}$")
_BASE32 = string.ascii_uppercase + "234567"
_CORRECTIONS = [str.maketrans(row + "QYZ", string.digits + "AWW") for row in DIGIT_ROWS]
# The last symbol ends with a padding bit, which must be zero.
_CODE = re.compile(f"{VERSION}[{ALPHABET}]{{{CODE_LENGTH - 2}}}[{ALPHABET[::2]}]")
# Key ID, ticket UUID, generation and signature.
_PAYLOAD = struct.Struct(">H16sB64s")


class TicketCode(msgspec.Struct, frozen=True, kw_only=True):
    """The contents of a ticket code. `signature` is the Ed25519 signature of `signed_message`."""

    key_id: str
    ticket_id: str
    generation: int
    signature: bytes = b""

    def signed_message(self, event_id: str, type_id: str) -> bytes:
        """Return the bytes to sign. The event and ticket type are signed but not encoded."""
        fields = (self.key_id, self.ticket_id, event_id, type_id, str(self.generation))
        return "\n".join(("eventonight-ticket", VERSION, *fields)).encode()

    def encode(self) -> str:
        """Return the code as upper-case letters and digits."""
        ticket_uuid = uuid.UUID(self.ticket_id.removeprefix(_ID_PREFIX))
        payload = _PAYLOAD.pack(
            int(self.key_id), ticket_uuid.bytes, self.generation, self.signature
        )
        text = base64.b32encode(payload).decode()
        return VERSION + text.translate(str.maketrans(_BASE32, ALPHABET, "="))


class EntryCodes(msgspec.Struct, frozen=True, kw_only=True):
    """What a holder presents at the door: the QR code's URL, or the short code."""

    qr_url: str
    short_code: str


def parse(scanned: str) -> TicketCode | None:
    """Return the unverified code at the end of a scanned text, or None if there is none.

    Corrects the characters that a hand scanner types with Caps Lock or the wrong keyboard layout.
    """
    typed = scanned.strip()[-CODE_LENGTH:].upper()
    candidates = (typed.translate(correction) for correction in _CORRECTIONS)
    text = next(filter(_CODE.fullmatch, candidates), None)
    if text is None:
        return None
    payload = base64.b32decode(text[1:].translate(str.maketrans(ALPHABET, _BASE32)) + "===")
    key_id, ticket_uuid, generation, signature = _PAYLOAD.unpack(payload)
    return TicketCode(
        key_id=str(key_id),
        ticket_id=f"{_ID_PREFIX}{uuid.UUID(bytes=ticket_uuid)}",
        generation=generation,
        signature=signature,
    )


def ticket_id_in(text: str) -> str | None:
    """Return the ID of the ticket that a search text names by its code, link or ID, or None.

    The signature is not verified, because a search grants no access.
    """
    if code := parse(text):
        return code.ticket_id
    match = _TICKET_ID.search(text.strip())
    return match[0] if match else None
