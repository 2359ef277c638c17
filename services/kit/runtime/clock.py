"""The injectable clock, and the date formats of the API.

API clients parse only ``YYYY-MM-DDTHH:MM:SS[.mmm][Z]``, without microseconds or offsets.
"""

import re
from collections.abc import Callable
from datetime import UTC, datetime

Clock = Callable[[], datetime]

_LOCAL = re.compile(r"\d{4}-\d{2}-\d{2}T\d{2}:\d{2}(:\d{2}(\.\d{1,3})?)?", re.ASCII)


def utc_now() -> datetime:
    """Return the current UTC time, truncated to MongoDB's millisecond precision."""
    now = datetime.now(UTC)
    return now.replace(microsecond=now.microsecond // 1000 * 1000)


def instant_text(moment: datetime) -> str:
    """Format an instant as ``YYYY-MM-DDTHH:MM:SS[.mmm]Z``. Naive input is treated as UTC."""
    return local_text(moment.astimezone(UTC) if moment.tzinfo else moment) + "Z"


def local_text(moment: datetime) -> str:
    """Format a datetime as ``YYYY-MM-DDTHH:MM:SS[.mmm]``, ignoring its time zone."""
    naive = moment.replace(tzinfo=None)
    spec = "milliseconds" if naive.microsecond // 1000 else "seconds"
    return naive.isoformat(timespec=spec)


def parse_instant(text: str) -> datetime:
    """Parse an ISO 8601 timestamp into UTC. A timestamp without an offset is treated as UTC.

    Raises:
        ValueError: The text is malformed, or the year is outside 1 to 9999.
    """
    return utc(datetime.fromisoformat(text))


def utc(moment: datetime) -> datetime:
    """Convert a datetime to UTC. Naive input is treated as UTC.

    Raises:
        ValueError: The resulting year is outside 1 to 9999.
    """
    try:
        return (moment if moment.tzinfo else moment.replace(tzinfo=UTC)).astimezone(UTC)
    except OverflowError as error:
        raise ValueError("expected a year from 1 to 9999") from error


def parse_local(text: str) -> datetime:
    """Parse ``YYYY-MM-DDTHH:MM[:SS[.mmm]]`` into a naive datetime.

    Raises:
        ValueError: The text has another format or includes a time zone.
    """
    if not _LOCAL.fullmatch(text):
        raise ValueError("expected YYYY-MM-DDTHH:MM:SS without a zone")
    return datetime.fromisoformat(text)
