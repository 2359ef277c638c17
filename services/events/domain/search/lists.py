"""Lists in one parameter: values between commas, repeated parameters, and values with commas.

A value in double quotes is taken whole, quotes inside it are doubled (RFC 4180). A value that is
not quoted may still hold commas where it is known as a whole: clients send back what they read.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Final

from services.contracts.errors import InvalidError

MAX_LENGTH: Final = 2_000
_QUOTED: Final = re.compile(r'"([^"]*(?:""[^"]*)*)"')


def parts(
    field: str, texts: Sequence[str], most: int, *, key: Callable[[str], str] = str
) -> list[list[str]]:
    """Return what stands between the commas of each text; blank texts are as if absent.

    Args:
        field: the parameter's name.
        texts: one for each time that it was given.
        most: so many values at most.
        key: what is compared of a text.

    Raises:
        InvalidError: too long, or too many.
    """
    given = [text for text in texts if text.strip()]
    if sum(map(len, given)) > MAX_LENGTH:
        raise InvalidError(f"{field}: at most {MAX_LENGTH} characters", field=field)
    found = [key(text).split(",") for text in given]
    if sum(map(len, found)) > most:
        raise InvalidError(f"{field}: at most {most} values", field=field)
    return found


def doubtful(pieces: Sequence[Sequence[str]]) -> list[str]:
    """Return what may be one value or several: runs with commas, and what begins with a quote."""
    return [
        run
        for row in pieces
        for start in range(len(row))
        for run in _runs(row, start)
        if "," in run or run.startswith('"')
    ]


def values(pieces: Sequence[Sequence[str]], known: Collection[str] = ()) -> tuple[str, ...]:
    """Return the values, once each; of what is known as a whole the longest is taken."""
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
    """Yield what begins at one of the parts: it alone, with the next, and so on."""
    return (",".join(row[start:end]).strip() for end in range(start + 1, len(row) + 1))
