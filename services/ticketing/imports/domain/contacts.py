"""Converts the rows of a sheet to email addresses, without those that must not be emailed."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from services.contracts.addresses import canonical
from services.contracts.errors import RefusedError
from services.ticketing.core.domain.emails import email_address
from services.ticketing.core.domain.issuing import RowResult
from services.ticketing.imports.domain.columns import words
from services.ticketing.imports.domain.rows import convert
from services.ticketing.imports.domain.sheets import Row, Sheet

# The export puts an apostrophe before an address that a spreadsheet would read as a formula.
_ESCAPE = re.compile(r"^'(?=[+-])")
_IN_BRACKETS = re.compile(r"<([^<>]*)>")
# How the exports of mailing tools mark a person who must not be emailed. See `words` for the form.
_ENDED_STATUS = re.compile(
    r"(?:un|non|not|never) ?subscribed?|cleaned|(?:hard ?)?bounced?|complained|complaint|junk|spam"
    r"|opt(?:ed)? ?out|suppressed|b(?:lack|lock)listed|blocked|unconfirmed|pending|cancell?ed"
)
_STATUS_COLUMN = re.compile(r".*(?:status|state|consent|subscription|marketing).*")
_ENDED_COLUMN = re.compile(
    r"(?:is |e ?mail )?(?:unsub(?:scribed?)?|clean(?:ed)?|(?:hard ?)?bounced|opt(?:ed)? ?out"
    r"|suppressed|b(?:lack|lock)listed)(?: time| at| date| from all email)?"
)
_CONSENT_COLUMN = re.compile(
    r"(?:is |accepts )?(?:e ?mail )?(?:subscribed|marketing|opt(?:ed)? ?in|(?:marketing )?consent)"
)
_NO: Final = frozenset({"no", "n", "false", "0", "nein", "non", "falsch", "falso", "faux"})


class Address(NamedTuple):
    """A canonical address, and whether its row says that it must not be emailed."""

    email: str
    is_marked: bool


def addresses(sheet: Sheet) -> list[Address | RowResult]:
    """Return the address of each row, or its result if there is nothing to store.

    One marked row excludes all repeats of its address. Marks count in every column.
    """
    header = [words(cell) for cell in sheet.header.cells] if sheet.header else []

    def address(row: Row) -> Address:
        return Address(_email(sheet.cell(row, "email") or ""), _is_marked(header, row.cells))

    values = convert(sheet, address)
    marked = {value.email for value in values if isinstance(value, Address) and value.is_marked}
    seen: set[str] = set()
    results: list[Address | RowResult] = []
    for value in values:
        if isinstance(value, RefusedError):
            results.append(value)
        elif value.email in marked:
            results.append("skipped")
        else:
            results.append("unchanged" if value.email in seen else value)
            seen.add(value.email)
    return results


def _is_marked(header: list[str], cells: Sequence[str]) -> bool:
    """Return whether a row says that its address must not be emailed."""
    values = [words(cell) for cell in cells]
    if not header:
        return any(map(_ENDED_STATUS.fullmatch, values))
    return any(
        (_ENDED_STATUS.fullmatch(value) and _STATUS_COLUMN.fullmatch(name))
        or (_ENDED_COLUMN.fullmatch(name) and value not in _NO)
        or (value in _NO and _CONSENT_COLUMN.fullmatch(name))
        for name, value in zip(header, values, strict=False)
        if value and "sms" not in name
    )


def _email(cell: str) -> str:
    named = _IN_BRACKETS.search(cell) if cell.count("@") == 1 else None
    return canonical(email_address(_ESCAPE.sub("", named[1] if named else cell.rstrip(",;"))))
