"""Compares entity tags as `If-None-Match` wants it (RFC 9110, 13.1.2)."""

import re
from collections.abc import Iterable

_QUOTED = re.compile(r'"[^"]*"')


def matches(etag: str, if_none_match: Iterable[str]) -> bool:
    """Tell whether a client has a representation already, by weak comparison.

    A proxy that compresses a response makes its tag weak, so that ``"a"`` comes back as ``W/"a"``.

    Args:
        etag: the representation's, with its quotes.
        if_none_match: each line of that header: ``*``, or a list of tags.
    """
    return any(line.strip() == "*" or etag in _QUOTED.findall(line) for line in if_none_match)
