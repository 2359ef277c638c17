import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.contracts.errors import InvalidError
from services.kit.http import paging


@pytest.mark.parametrize(
    ("limit", "offset", "found"),
    [(None, None, (10, 0)), ("5", "7", (5, 7)), ("99", "", (20, 0)), ("", "0", (10, 0))],
)
def test_windows(limit: str | None, offset: str | None, found: tuple[int, int]) -> None:
    asked = paging.window(limit, offset, default=10, maximum=20)
    assert (asked.limit, asked.offset) == found


@pytest.mark.parametrize(
    ("limit", "offset"),
    [
        ("0", None),
        ("x", None),
        (None, "-1"),
        ("1.5", ""),
        ("\u0663", None),
        ("1_0", None),
        (" 5", None),
        ("+5", None),
        ("9" * 5_000, None),
        (None, "\u00b2"),
    ],
)
def test_wrong_windows(limit: str | None, offset: str | None) -> None:
    with pytest.raises(InvalidError, match=r"limit|offset"):
        paging.window(limit, offset, default=10, maximum=20)


@pytest.mark.parametrize("limit", ["0", "21"])
def test_a_limit_that_is_refused_is_told_the_true_range(limit: str) -> None:
    with pytest.raises(InvalidError, match=r"from 1 to 20$"):
        paging.exact_window(limit, None, maximum=20)


@given(st.lists(st.integers()), st.integers(1, 20))
def test_a_cut_page_tells_whether_more_follows(rows: list[int], limit: int) -> None:
    page = paging.cut(rows[: limit + 1], paging.Window(limit, 0))
    assert page.has_more is (len(rows) > limit)
    assert len(page.items) <= limit
