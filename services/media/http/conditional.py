"""Conditional requests, range requests and image format negotiation (RFC 9110)."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from email.utils import parsedate_to_datetime
from http import HTTPStatus

from services.kit.caching import etags
from services.kit.runtime.clock import parse_instant
from services.media.domain import ByteRange, ImageEncoding, ObjectMetadata

_RANGE = re.compile(r"bytes ?= ?(\d{0,18}) ?- ?(\d{0,18})", re.IGNORECASE)


@dataclass(frozen=True, kw_only=True)
class RequestConditions:
    """A request's conditional and Range headers. Absent headers are empty strings."""

    if_none_match: str = ""
    if_modified_since: str = ""
    if_range: str = ""
    range: str = ""


@dataclass(frozen=True)
class ConditionalResult:
    """The response status (200, 206, 304 or 416) and, for 206, the byte range."""

    status: HTTPStatus
    span: ByteRange | None = None


def evaluate(
    conditions: RequestConditions, metadata: ObjectMetadata, *, is_default: bool
) -> ConditionalResult:
    """Choose the response status and byte range for a picture request.

    Args:
        conditions: the request headers.
        metadata: the picture to be served.
        is_default: whether it is a default picture. The client may have cached a newer picture that
            was since deleted, so If-Modified-Since must then match exactly.
    """
    if _is_not_modified(conditions, metadata, is_default=is_default):
        return ConditionalResult(HTTPStatus.NOT_MODIFIED)
    if conditions.range and _if_range_matches(conditions.if_range, metadata):
        return _evaluate_range(conditions.range, metadata.size)
    return ConditionalResult(HTTPStatus.OK)


def _is_not_modified(
    conditions: RequestConditions, metadata: ObjectMetadata, *, is_default: bool
) -> bool:
    if conditions.if_none_match:
        return etags.matches(f'"{metadata.etag}"', [conditions.if_none_match])
    since = _date(conditions.if_modified_since)
    if since is None:
        return False
    modified = metadata.modified.replace(microsecond=0)
    return modified == since if is_default else modified <= since


def _if_range_matches(if_range: str, metadata: ObjectMetadata) -> bool:
    if not if_range:
        return True
    if '"' in if_range:
        return if_range.strip() == f'"{metadata.etag}"'
    return _date(if_range) == metadata.modified.replace(microsecond=0)


def _evaluate_range(header: str, size: int) -> ConditionalResult:
    """Evaluate a Range header. Malformed headers and multiple ranges are ignored."""
    # Collapse whitespace first: matching runs of spaces in the regex would take cubic time.
    match = _RANGE.fullmatch(" ".join(header.split()))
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
    """Choose the format of a resized picture from the Accept header.

    AVIF must be listed explicitly, because many clients that send ``*/*`` cannot display it.
    """
    qualities = dict(_qualities(accept.split(","))) or {"*/*": 1.0}
    wildcard = qualities.get("image/*", qualities.get("*/*", 0.0))
    plain = max(qualities.get("image/jpeg", wildcard), qualities.get("image/png", wildcard))
    offers = (
        (qualities.get("image/avif", 0.0), ImageEncoding.AVIF),
        (qualities.get("image/webp", wildcard), ImageEncoding.WEBP),
        (plain, ImageEncoding.PLAIN),
    )
    best, chosen = max(offers, key=lambda offer: offer[0])
    return chosen if best > 0 else ImageEncoding.PLAIN


def _qualities(parts: Iterable[str]) -> Iterable[tuple[str, float]]:
    for part in parts:
        name, *parameters = (token.strip().lower() for token in part.split(";"))
        weight = next((token[2:] for token in parameters if token.startswith("q=")), "1")
        if name:
            yield name, float(weight) if re.fullmatch(r"[01](\.\d{0,3})?", weight) else 0.0
