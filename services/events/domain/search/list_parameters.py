"""Parses comma-separated query parameters whose values may themselves contain commas.

Values can be quoted as in CSV (RFC 4180). A known value such as `Paris, TX` needs no quotes, so
that clients can send facet values back unchanged.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

from services.contracts.errors import InvalidError

MAX_LENGTH: Final = 2_000
_QUOTED: Final = re.compile(r'"([^"]*(?:""[^"]*)*)"')


def split_at_commas(
    field: str, texts: Sequence[str], limit: int, *, key: Callable[[str], str] = str
) -> list[list[str]]:
    """Split each occurrence of a query parameter at every comma, ignoring blank occurrences.

    Args:
        field: the parameter name, for error messages.
        texts: one string per occurrence of the parameter.
        limit: the maximum total number of values.
        key: a function that normalizes each string before splitting.

    Raises:
        InvalidError: the input is too long or has too many values.
    """
    non_blank = [text for text in texts if text.strip()]
    if sum(map(len, non_blank)) > MAX_LENGTH:
        raise InvalidError(f"{field}: at most {MAX_LENGTH} characters", field=field)
    pieces = [key(text).split(",") for text in non_blank]
    if sum(map(len, pieces)) > limit:
        raise InvalidError(f"{field}: at most {limit} values", field=field)
    return pieces


def ambiguous_values(pieces: Sequence[Sequence[str]]) -> list[str]:
    """Return the possible values of a list parameter that contain a comma or start with a quote.

    For example, `Paris, TX` could be one city or two. The caller looks up which candidates exist
    and passes them to `values` as `known`.
    """
    return [
        run
        for row in pieces
        for start in range(len(row))
        for run in _runs(row, start)
        if "," in run or run.startswith('"')
    ]


def values(pieces: Sequence[Sequence[str]], known: Collection[str] = ()) -> tuple[str, ...]:
    """Return the unique values of a list parameter that was split at every comma.

    Adjacent pieces are joined again if they form a quoted value or one in `known`, such as `Paris,
    TX`. The longest such value wins.
    """
    return tuple(dict.fromkeys(value for row in pieces for value in _values(row, known) if value))


def _values(row: Sequence[str], known: Collection[str]) -> Iterator[str]:
    start = 0
    while start < len(row):
        runs = list(_runs(row, start))
        for length, run in zip(range(len(runs), 0, -1), reversed(runs), strict=True):
            quoted = _QUOTED.fullmatch(run)
            if length == 1 or run in known or quoted:
                yield run if run in known or not quoted else _unquoted(quoted[1])
                start += length
                break


def _unquoted(text: str) -> str:
    return text.replace('""', '"').strip()


def _runs(row: Sequence[str], start: int) -> Iterator[str]:
    """Yield the piece at index `start`, then that piece joined with the next, and so on."""
    return (",".join(row[start:end]).strip() for end in range(start + 1, len(row) + 1))
