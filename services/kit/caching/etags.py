"""ETag comparison for `If-None-Match` (RFC 9110, section 13.1.2)."""

import re
from collections.abc import Iterable

_QUOTED = re.compile(r'"[^"]*"')


def matches(etag: str, if_none_match: Iterable[str]) -> bool:
    """Return whether an ETag matches the `If-None-Match` header, using weak comparison.

    A proxy that compresses a response weakens its ETag, so ``"a"`` comes back as ``W/"a"``.

    Args:
        etag: The current ETag, including its quotes.
        if_none_match: The header's values, each either ``*`` or a list of ETags.
    """
    return any(line.strip() == "*" or etag in _QUOTED.findall(line) for line in if_none_match)
