import re
from datetime import UTC, datetime, timedelta, timezone

import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.kit.runtime import clock

REVIVED = re.compile(r"\d{4}-\d{2}-\d{2}[T:]\d{2}:\d{2}(:\d{2})?(\.\d{3})?(Z)?")


@given(st.datetimes(timezones=st.just(UTC)), st.integers(-14, 14))
def test_instants_are_texts_that_clients_revive(moment: datetime, hours: int) -> None:
    if 1 < moment.year < 9999:
        text = clock.instant_text(moment.astimezone(timezone(timedelta(hours=hours))))
        assert REVIVED.fullmatch(text)
        cut = moment.replace(microsecond=moment.microsecond // 1000 * 1000)
        assert clock.parse_instant(text) == cut


@pytest.mark.parametrize("text", ["2026-05-01T20:00:00Z", "2026-05-01T20:00:00+02:00", "x", ""])
def test_a_local_date_has_no_zone(text: str) -> None:
    with pytest.raises(ValueError):  # noqa: PT011 - its message is asserted by the border
        clock.parse_local(text)


@pytest.mark.parametrize("text", ["0001-01-01T00:00:00+14:00", "9999-12-31T23:59:59-14:00"])
def test_an_instant_outside_of_the_calendar_is_no_instant(text: str) -> None:
    with pytest.raises(ValueError, match="year"):
        clock.parse_instant(text)


def test_now_is_cut_to_milliseconds() -> None:
    assert clock.utc_now().microsecond % 1000 == 0
