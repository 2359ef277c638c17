"""Email addresses, and the limits on emails that an organizer can trigger."""

import math
import re
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Final

from services.contracts import texts
from services.contracts.addresses import canonical
from services.contracts.errors import InvalidError, TooManyRequestsError
from services.contracts.languages import LANGUAGES

MAX_EMAIL: Final = 254
# Accepts exactly one address: no display name, comment, quoting or list.
_EMAIL = re.compile(rf"[a-z0-9_+'-]+(?:\.[a-z0-9_+'-]+)*@(?:{texts.LABEL}\.)+{texts.LABEL}")
# Applies to the messages of one event, the resends of one order and the reissues of one ticket.
DAILY_LIMIT: Final = 3
LIMIT_PERIOD = timedelta(hours=24)


def email_address(value: str) -> str:
    """Validate an email address and return it in lower case, or raise `InvalidError`."""
    email = texts.line("email", value, MAX_EMAIL).lower()
    # A domain without an ASCII form has no canonical spelling, and receives no email.
    if not (_EMAIL.fullmatch(email) and canonical(email).isascii()):
        raise InvalidError("email: expected an email address", field="email")
    return email


def valid_language(value: str) -> str:
    """Validate and return the language of an email, or raise `InvalidError`."""
    if value not in LANGUAGES:
        raise InvalidError(f"language: expected one of {', '.join(LANGUAGES)}", field="language")
    return value


def limited_until(sent_at: Sequence[datetime], now: datetime) -> datetime | None:
    """Return when the daily limit allows the next send, or None if it allows one now.

    `sent_at` holds the times of the previous sends, most recent first.
    """
    if len(sent_at) < DAILY_LIMIT:
        return None
    until = sent_at[DAILY_LIMIT - 1] + LIMIT_PERIOD
    return until if until > now else None


def check_daily_limit(sent_at: Sequence[datetime], now: datetime) -> None:
    """Raise `TooManyRequestsError` if the previous sends, most recent first, exhaust the limit."""
    if until := limited_until(sent_at, now):
        raise TooManyRequestsError(
            f"at most {DAILY_LIMIT} emails in 24 hours",
            retry_after=math.ceil((until - now).total_seconds()),
            code="daily-limit",
        )
