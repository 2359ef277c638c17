"""Parses the query parameters that select the period or the events of a report."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import date, timedelta
from typing import Annotated

from litestar.params import QueryParameter

from services.contracts.errors import InvalidError
from services.kit.http.api_docs.openapi import Parameters, described

# The longest period is two years, including a leap day.
MAX_PERIOD = timedelta(days=731)
MAX_EVENT_IDS = 50
MAX_EVENT_IDS_LENGTH = 2_000

FirstDay = Annotated[str, QueryParameter(name="from")]
LastDay = Annotated[str, QueryParameter(name="to")]
EventIds = Annotated[str, QueryParameter(name="eventIds", max_length=MAX_EVENT_IDS_LENGTH)]

REPORT_PARAMETERS: Parameters = {
    "from": described("First day of the period (UTC).", "2026-05-01", format="date"),
    "to": described(
        "Last day of the period (UTC), at most two years after `from`.", "2026-05-31", format="date"
    ),
    "eventIds": described(
        f"Up to {MAX_EVENT_IDS} event IDs, separated by commas.",
        "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11",
        format="ids of events",
        maxLength=MAX_EVENT_IDS_LENGTH,
    ),
}


def parse_days(first: str, last: str) -> Sequence[date]:
    """Parse the `from` and `to` parameters into a list of days that includes both.

    Raises:
        InvalidError: a date is malformed, or the period is negative or longer than two years.
    """
    start = _parse_day("from", first)
    end = _parse_day("to", last)
    if not timedelta() <= end - start <= MAX_PERIOD:
        raise InvalidError("to: expected a day from `from` to two years after it", field="to")
    return [start + timedelta(number) for number in range((end - start).days + 1)]


def _parse_day(name: str, text: str) -> date:
    with suppress(ValueError):
        day = date.fromisoformat(text)
        # Unlike the API, `fromisoformat` also accepts forms such as 20260501 and 2026-W18-5.
        if day.isoformat() == text:
            return day
    raise InvalidError(f"{name}: expected a date as YYYY-MM-DD", field=name)


def parse_event_ids(text: str) -> Sequence[str]:
    """Parse the `eventIds` parameter.

    Raises:
        InvalidError: the list is too long.
    """
    event_ids = text.split(",")
    if len(event_ids) > MAX_EVENT_IDS:
        raise InvalidError(f"eventIds: expected at most {MAX_EVENT_IDS} IDs", field="eventIds")
    return event_ids
