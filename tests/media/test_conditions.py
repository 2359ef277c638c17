"""Tests of conditional requests, range requests and format negotiation (RFC 9110)."""

from datetime import UTC, datetime, timedelta
from email.utils import format_datetime
from http import HTTPStatus

import pytest

from services.media.domain import ImageEncoding, ObjectMetadata
from services.media.http.conditional import RequestConditions, evaluate, negotiate_encoding

NOON = datetime(2026, 5, 1, 12, 0, 0, 250_000, UTC)
METADATA = ObjectMetadata("users/u/a.jpg", "image/jpeg", 1000, "abc", NOON)


def date(**ahead: float) -> str:
    return format_datetime(NOON + timedelta(**ahead), usegmt=True)


@pytest.mark.parametrize(
    ("tags", "is_cached"),
    [
        ('"abc"', True),
        ('W/"abc"', True),
        ('"x", "abc"', True),
        ('"x","abc" , "y"', True),
        ("*", True),
        (" * ", True),
        ('"ab"', False),
        ('"abcd"', False),
        ('"x, abc"', False),
        ("abc", False),
    ],
)
def test_if_none_match_with_current_etag_returns_304(tags: str, *, is_cached: bool) -> None:
    result = evaluate(RequestConditions(if_none_match=tags), METADATA, is_default=False)
    assert (result.status == HTTPStatus.NOT_MODIFIED) == is_cached


@pytest.mark.parametrize(
    ("since", "is_cached", "is_default_cached"),
    [
        (date(), True, True),
        (date(hours=1), True, False),
        (date(seconds=-1), False, False),
        ("yesterday", False, False),
        ("", False, False),
    ],
)
def test_if_modified_since_is_compared_in_whole_seconds(
    since: str, *, is_cached: bool, is_default_cached: bool
) -> None:
    for is_default, expected in ((False, is_cached), (True, is_default_cached)):
        result = evaluate(
            RequestConditions(if_modified_since=since), METADATA, is_default=is_default
        )
        assert (result.status == HTTPStatus.NOT_MODIFIED) == expected


def test_if_none_match_takes_precedence_over_if_modified_since() -> None:
    conditions = RequestConditions(if_none_match='"old"', if_modified_since=date())
    assert evaluate(conditions, METADATA, is_default=False).status == HTTPStatus.OK


@pytest.mark.parametrize(
    ("header", "span"),
    [
        ("bytes=0-0", (0, 1)),
        ("bytes=0-99", (0, 100)),
        ("bytes=900-", (900, 1000)),
        ("bytes=900-5000", (900, 1000)),
        ("bytes=-100", (900, 1000)),
        ("bytes=-5000", (0, 1000)),
        ("BYTES = 1 - 2", (1, 3)),
    ],
)
def test_valid_range_returns_206(header: str, span: tuple[int, int]) -> None:
    result = evaluate(RequestConditions(range=header), METADATA, is_default=False)
    assert (result.status, result.span) == (HTTPStatus.PARTIAL_CONTENT, span)


@pytest.mark.parametrize("header", ["bytes=1000-", "bytes=1000-1001", "bytes=-0"])
def test_range_beyond_end_returns_416(header: str) -> None:
    result = evaluate(RequestConditions(range=header), METADATA, is_default=False)
    assert result.status == HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE


@pytest.mark.parametrize(
    "header",
    [
        "bytes=-",
        "bytes=5-4",
        "bytes=0-1,5-6",
        "pages=1-2",
        "bytes=a-b",
        "bytes",
        f"bytes={'9' * 99}-",
    ],
)
def test_malformed_or_multiple_ranges_return_200(header: str) -> None:
    assert (
        evaluate(RequestConditions(range=header), METADATA, is_default=False).status
        == HTTPStatus.OK
    )


@pytest.mark.parametrize(
    ("condition", "whole"),
    [
        ('"abc"', False),
        (date(), False),
        ('W/"abc"', True),
        ('"old"', True),
        (date(seconds=-1), True),
        (date(hours=1), True),
        ("nonsense", True),
    ],
)
def test_range_with_outdated_if_range_returns_full_picture(condition: str, *, whole: bool) -> None:
    result = evaluate(
        RequestConditions(range="bytes=0-9", if_range=condition), METADATA, is_default=False
    )
    assert (result.status == HTTPStatus.OK) == whole


def test_matching_etag_returns_304_despite_unsatisfiable_range() -> None:
    conditions = RequestConditions(range="bytes=5000-", if_none_match='"abc"')
    assert evaluate(conditions, METADATA, is_default=False).status == HTTPStatus.NOT_MODIFIED


@pytest.mark.parametrize(
    ("accept", "expected"),
    [
        ("image/avif,image/webp,image/apng,image/svg+xml,image/*,*/*;q=0.8", ImageEncoding.AVIF),
        ("image/webp,*/*;q=0.5", ImageEncoding.WEBP),
        ("*/*", ImageEncoding.WEBP),
        ("", ImageEncoding.WEBP),
        ("image/png,image/svg+xml,image/*;q=0.8,video/*;q=0.8,*/*;q=0.5", ImageEncoding.PLAIN),
        ("image/jpeg", ImageEncoding.PLAIN),
        ("image/avif;q=0.4, image/webp;q=0.9", ImageEncoding.WEBP),
        ("image/avif;q=0, */*", ImageEncoding.WEBP),
        ("IMAGE/AVIF;Q=1.0", ImageEncoding.AVIF),
        ("text/html", ImageEncoding.PLAIN),
        ("image/webp;q=0, image/avif;q=0", ImageEncoding.PLAIN),
        ("image/avif;q=x", ImageEncoding.PLAIN),
        (",;,", ImageEncoding.WEBP),
    ],
)
def test_accept_header_selects_image_format(accept: str, expected: ImageEncoding) -> None:
    assert negotiate_encoding(accept) is expected
