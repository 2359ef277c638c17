"""Conditional and range requests (RFC 9110), and the encoding that a client accepts."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from email.utils import parsedate_to_datetime
from http import HTTPStatus

from services.kit.caching import entity_tags
from services.kit.runtime.clock import parse_instant
from services.media.application.ports import ByteRange, ObjectMetadata
from services.media.domain import ImageEncoding

_RANGE = re.compile(r"bytes ?= ?(\d{0,18}) ?- ?(\d{0,18})", re.IGNORECASE)


@dataclass(frozen=True, kw_only=True)
class RequestConditions:
    """The headers that matter, empty where absent."""

    if_none_match: str = ""
    if_modified_since: str = ""
    if_range: str = ""
    range: str = ""


@dataclass(frozen=True)
class ConditionalResult:
    """How to answer: 200, 206 with a span of bytes, 304 or 416."""

    status: HTTPStatus
    span: ByteRange | None = None


def evaluate(
    conditions: RequestConditions, found: ObjectMetadata, *, is_default: bool
) -> ConditionalResult:
    """Return how to answer a request for a picture.

    Args:
        conditions: its headers.
        found: the picture.
        is_default: it stands in for one that may have been there before, and later than this one
            was stored, so a date says nothing unless it is this one's own.
    """
    if _is_known(conditions, found, is_default=is_default):
        return ConditionalResult(HTTPStatus.NOT_MODIFIED)
    if conditions.range and _is_same(conditions.if_range, found):
        return _part(conditions.range, found.size)
    return ConditionalResult(HTTPStatus.OK)


def _is_known(conditions: RequestConditions, found: ObjectMetadata, *, is_default: bool) -> bool:
    if conditions.if_none_match:
        return entity_tags.matches(f'"{found.etag}"', [conditions.if_none_match])
    since = _date(conditions.if_modified_since)
    if since is None:
        return False
    modified = found.modified.replace(microsecond=0)
    return modified == since if is_default else modified <= since


def _is_same(if_range: str, found: ObjectMetadata) -> bool:
    if not if_range:
        return True
    if '"' in if_range:
        return if_range.strip() == f'"{found.etag}"'
    return _date(if_range) == found.modified.replace(microsecond=0)


def _part(wanted: str, size: int) -> ConditionalResult:
    """Return the verdict on a range; one that cannot be read, or several, are no range."""
    # Left to the pattern, runs of spaces around optional digits would take cubic time.
    match = _RANGE.fullmatch(" ".join(wanted.split()))
    if match is None or match.groups() == ("", ""):
        return ConditionalResult(HTTPStatus.OK)
    first, last = match.groups()
    if not first:
        start = max(size - int(last), 0)
        end = size
    else:
        start = int(first)
        end = size if not last else min(int(last) + 1, size)
        if last and int(last) < int(first):
            return ConditionalResult(HTTPStatus.OK)
    if start >= end:
        return ConditionalResult(HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
    return ConditionalResult(HTTPStatus.PARTIAL_CONTENT, (start, end))


def _date(text: str) -> datetime | None:
    try:
        return parse_instant(parsedate_to_datetime(text).isoformat()) if text else None
    except (ValueError, OverflowError):
        return None


def negotiate_encoding(accept: str) -> ImageEncoding:
    """Return the form of a sized picture that suits a client best.

    AVIF has to be named: clients that accept anything at all often cannot show it.
    """
    qualities = dict(_qualities(accept.split(","))) or {"*/*": 1.0}
    anything = qualities.get("image/*", qualities.get("*/*", 0.0))
    plain = max(qualities.get("image/jpeg", anything), qualities.get("image/png", anything))
    offers = (
        (qualities.get("image/avif", 0.0), ImageEncoding.AVIF),
        (qualities.get("image/webp", anything), ImageEncoding.WEBP),
        (plain, ImageEncoding.PLAIN),
    )
    best, chosen = max(offers, key=lambda offer: offer[0])
    return chosen if best > 0 else ImageEncoding.PLAIN


def _qualities(parts: Iterable[str]) -> Iterable[tuple[str, float]]:
    for part in parts:
        name, *parameters = (one.strip().lower() for one in part.split(";"))
        weight = next((one[2:] for one in parameters if one.startswith("q=")), "1")
        if name:
            yield name, float(weight) if re.fullmatch(r"[01](\.\d{0,3})?", weight) else 0.0
