"""Interprets SMTP rejections, bounces (RFC 3464) and complaints (RFC 5965). See ADR 128."""

import email
import re
from email.message import Message
from enum import Enum, auto
from typing import Final

from services.notifications.domain.campaigns import ReportKind

# The details of a report are at its start, and the heuristics for old formats are slow.
MAX_PARSED_BYTES: Final = 50_000
MAX_LINE_BYTES: Final = 1_000
# The other feedback types, such as `not-spam` and `auth-failure`, are no complaints.
COMPLAINT_TYPES: Final = frozenset({"abuse", "fraud"})
# Enhanced status codes (RFC 3463, RFC 7505) of an address or domain that accepts no email.
BAD_ADDRESS: Final = frozenset({"5.1.1", "5.1.2", "5.1.3", "5.1.6", "5.1.10", "5.2.1", "5.4.4"})
FULL_MAILBOX: Final = frozenset({"5.2.2", "5.2.3"})
_STATUS: Final = re.compile(r"(?<![\d.])[45]\.\d{1,3}\.\d{1,3}(?!\.?\d)")
_ADDRESS: Final = re.compile(r"[^\s@]{1,100}@\S{1,255}")
# Postfix and Exim report a rejected sender in their reply to RCPT, with words like "user unknown".
_ABOUT_SENDER: Final = re.compile(r"\bsender (?:address|verif|domain|rejected)", re.IGNORECASE)
_UNKNOWN_USER: Final = re.compile(
    r"(?:user|recipient|mailbox|address|account) (?:is )?(?:unknown|not found|does not exist)"
    r"|(?:unknown|no such|invalid) (?:user|recipient|mailbox)|unrouteable address|no mailbox here",
    re.IGNORECASE,
)


class Cause(Enum):
    """Why a mail server rejected an email."""

    BAD_ADDRESS = auto()
    FULL_MAILBOX = auto()
    # The server rejects this installation or the content, so the recipient is not at fault.
    OTHER = auto()


def cause_of(reply: str) -> Cause:
    """Classify a permanent rejection by its enhanced status code, or else by its wording."""
    text = _ADDRESS.sub("", reply)
    status = match[0] if (match := _STATUS.search(text)) else ""
    if _ABOUT_SENDER.search(text) or status.startswith(("4.", "5.7.")):
        return Cause.OTHER
    if status in FULL_MAILBOX:
        return Cause.FULL_MAILBOX
    is_bad = status in BAD_ADDRESS or _UNKNOWN_USER.search(text)
    return Cause.BAD_ADDRESS if is_bad else Cause.OTHER


def classify(raw: bytes) -> ReportKind | None:
    """Return what an incoming email reports. Delays, blocks and automatic replies yield None."""
    from flufl.bounce import scan_message  # noqa: PLC0415 - most processes never get a report

    start = b"\n".join(line[:MAX_LINE_BYTES] for line in raw[:MAX_PARSED_BYTES].splitlines())
    try:
        message = email.message_from_bytes(start)
        if feedback := _field_blocks(message, "message/feedback-report"):
            feedback_type = str(feedback[0].get("Feedback-Type", "")).strip().lower()
            return "complaint" if feedback_type in COMPLAINT_TYPES else None
        if not scan_message(message):
            return None
        return "bounce" if cause_of(_diagnosis(message)) is Cause.BAD_ADDRESS else None
    except Exception:  # noqa: BLE001 - the parsers raise arbitrary errors for malformed input
        return None


def _diagnosis(bounce: Message) -> str:
    """Return the reason for a bounce. flufl.bounce reports only that a delivery has failed."""
    blocks = _field_blocks(bounce, "message/delivery-status")
    names = ("Status", "Diagnostic-Code")
    if fields := [str(block[name]) for block in blocks for name in names if name in block]:
        # Exim always reports the status 5.0.0, and has the real one in the diagnostic code.
        return " ".join(fields).replace("5.0.0", "")
    text = next(part for part in bounce.walk() if part.get_content_type() == "text/plain")
    payload = text.get_payload(decode=True)
    return payload.decode("latin-1") if isinstance(payload, bytes) else ""


def _field_blocks(message: Message, content_type: str) -> list[Message]:
    parts = (part for part in message.walk() if part.get_content_type() == content_type)
    return [block for part in parts for block in part.get_payload() if isinstance(block, Message)]
