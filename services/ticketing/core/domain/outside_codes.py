"""The codes of tickets that other platforms sold, as specified in docs/ticket-codes.md."""

import hashlib
import re
import uuid
from typing import Final

MIN_LENGTH: Final = 4
MAX_LENGTH: Final = 500

_CODE = re.compile(f"[ -~]{{{MIN_LENGTH},{MAX_LENGTH}}}")
_ORDER_ID_NAMESPACE = uuid.UUID("3f6a2c14-9b7e-5d08-a1c5-6e4d8b2f7a90")


def parse(text: str) -> str | None:
    """Return the form in which codes are compared, or None if the text cannot be a code.

    Case is ignored, because phones and hand scanners type with Caps Lock.
    """
    code = text.strip()
    return code.upper() if _CODE.fullmatch(code) else None


def order_id(event_id: str, code: str) -> str:
    """Return the ID of the only order that a parsed code can have at an event."""
    return f"order_{uuid.uuid5(_ORDER_ID_NAMESPACE, f'{event_id}:{code}')}"


def row_id(event_id: str, code: str) -> str:
    """Return the ID of the feed row by which an offline device recognizes a parsed code."""
    digest = hashlib.sha256(f"{event_id}\n{code}".encode()).hexdigest()
    return f"outside_{digest[:32]}"
