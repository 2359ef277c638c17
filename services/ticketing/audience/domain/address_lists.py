"""Reads the email addresses in pasted text or in a CSV file."""

import csv
import io
import re
from typing import Final

from services.contracts.errors import InvalidError
from services.ticketing.core.domain.emails import email_address

MAX_ADDRESSES: Final = 25_000
# The export puts an apostrophe before an address that a spreadsheet would read as a formula.
_ESCAPE = re.compile(r"^'(?=[+-])")
_IN_BRACKETS = re.compile(r"<([^<>]*)>")
_EMAIL_COLUMN = re.compile(r"e-?mail(?:[ _-]?address)?", re.IGNORECASE)


def parse(text: str) -> list[str]:
    """Return the addresses in lower case, one for each row, without repeats.

    A first row without "@" is a header. If it names an email column, only that column is read.

    Raises:
        InvalidError: a row does not have exactly one valid address, or there are too many rows.
    """
    text = text.removeprefix("\ufeff").lstrip("\r\n")
    first_line = text.partition("\n")[0]
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=max(",;\t", key=first_line.count))
    emails: dict[str, None] = {}
    column = None
    try:
        for row in reader:
            cells = [cell.strip() for cell in row]
            if reader.line_num == 1 and "@" not in first_line:
                names = (index for index, cell in enumerate(cells) if _EMAIL_COLUMN.fullmatch(cell))
                column = next(names, None)
            elif any(cells):
                emails[_address(cells if column is None else cells[column : column + 1])] = None
            if len(emails) > MAX_ADDRESSES:
                break
    except (csv.Error, InvalidError) as error:
        message = f"text: line {reader.line_num}: expected one email address"
        raise InvalidError(message, field="text") from error
    if not 1 <= len(emails) <= MAX_ADDRESSES:
        raise InvalidError(f"text: expected 1 to {MAX_ADDRESSES} email addresses", field="text")
    return list(emails)


def _address(cells: list[str]) -> str:
    candidates = [cell for cell in cells if "@" in cell]
    if len(candidates) != 1:
        raise InvalidError("expected one email address")
    named = _IN_BRACKETS.search(candidates[0])
    return email_address(_ESCAPE.sub("", named[1] if named else candidates[0]))
