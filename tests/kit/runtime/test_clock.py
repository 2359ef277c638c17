import re
from datetime import UTC, datetime, timedelta, timezone

import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.kit.runtime import clock

CLIENT_FORMAT = re.compile(r"\d{4}-\d{2}-\d{2}[T:]\d{2}:\d{2}(:\d{2})?(\.\d{3})?(Z)?")


@given(st.datetimes(timezones=st.just(UTC)), st.integers(-14, 14))
def test_instant_text_matches_client_format_and_round_trips(moment: datetime, hours: int) -> None:
    if 1 < moment.year < 9999:
        text = clock.instant_text(moment.astimezone(timezone(timedelta(hours=hours))))
        assert CLIENT_FORMAT.fullmatch(text)
        truncated = moment.replace(microsecond=moment.microsecond // 1000 * 1000)
        assert clock.parse_instant(text) == truncated


@pytest.mark.parametrize("text", ["2026-05-01T20:00:00Z", "2026-05-01T20:00:00+02:00", "x", ""])
def test_parse_local_rejects_time_zones_and_malformed_text(text: str) -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - the API tests check the message
        clock.parse_local(text)


@pytest.mark.parametrize("text", ["0001-01-01T00:00:00+14:00", "9999-12-31T23:59:59-14:00"])
def test_parse_instant_rejects_year_out_of_range(text: str) -> None:
    with pytest.raises(ValueError, match="year"):
        clock.parse_instant(text)


def test_utc_now_is_truncated_to_milliseconds() -> None:
    assert clock.utc_now().microsecond % 1000 == 0
