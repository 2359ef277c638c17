"""Reads the email addresses in pasted text or in a CSV file."""

import csv
import io
import re
from typing import Final, NamedTuple

from services.contracts.addresses import canonical
from services.contracts.errors import InvalidError
from services.ticketing.core.domain.emails import email_address

MAX_ADDRESSES: Final = 25_000
MAX_LABEL: Final = 60
# The export puts an apostrophe before an address that a spreadsheet would read as a formula.
_ESCAPE = re.compile(r"^'(?=[+-])")
_IN_BRACKETS = re.compile(r"<([^<>]*)>")
_EMAIL_COLUMN = re.compile(r"e-?mail(?:[ _-]?address)?", re.IGNORECASE)
# How the exports of mailing tools mark a person who must not be emailed. See `_words` for the form.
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
_NO: Final = frozenset({"no", "n", "false", "0"})


class AddressList(NamedTuple):
    """Distinct canonical addresses, and the number of others that are marked as unsubscribed."""

    emails: list[str]
    unsubscribed: int


def parse(text: str) -> AddressList:
    """Return the addresses, one for each row. One marked row excludes all repeats of its address.

    A first row without "@" is a header. If it names an email column, no other has the address.

    Raises:
        InvalidError: a row does not have exactly one valid address, or there are too many rows.
    """
    text = text.removeprefix("\ufeff").lstrip("\r\n")
    first_line = text.partition("\n")[0]
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=max(",;\t", key=first_line.count))
    has_ended: dict[str, bool] = {}
    header: list[str] = []
    column = None
    try:
        for row in reader:
            cells = [cell.strip() for cell in row]
            if reader.line_num == 1 and "@" not in first_line:
                names = (index for index, cell in enumerate(cells) if _EMAIL_COLUMN.fullmatch(cell))
                column = next(names, None)
                header = [_words(cell) for cell in cells]
            elif any(cells):
                email = _address(cells if column is None else cells[column : column + 1])
                has_ended[email] = has_ended.get(email, False) or _is_marked(header, cells)
            if len(has_ended) > MAX_ADDRESSES:
                break
    except (csv.Error, InvalidError) as error:
        message = f"text: line {reader.line_num}: expected one email address"
        raise InvalidError(message, field="text") from error
    if not 1 <= len(has_ended) <= MAX_ADDRESSES:
        raise InvalidError(f"text: expected 1 to {MAX_ADDRESSES} email addresses", field="text")
    emails = [email for email, is_ended in has_ended.items() if not is_ended]
    return AddressList(emails, len(has_ended) - len(emails))


def _words(cell: str) -> str:
    return cell[:MAX_LABEL].lower().replace("_", " ").replace("-", " ")


def _is_marked(header: list[str], cells: list[str]) -> bool:
    """Return whether a row says that its address must not be emailed."""
    values = [_words(cell) for cell in cells]
    if not header:
        return any(map(_ENDED_STATUS.fullmatch, values))
    return any(
        (_ENDED_STATUS.fullmatch(value) and _STATUS_COLUMN.fullmatch(name))
        or (_ENDED_COLUMN.fullmatch(name) and value not in _NO)
        or (value in _NO and _CONSENT_COLUMN.fullmatch(name))
        for name, value in zip(header, values, strict=False)
        if value and "sms" not in name
    )


def _address(cells: list[str]) -> str:
    candidates = [cell for cell in cells if "@" in cell]
    if len(candidates) != 1:
        raise InvalidError("expected one email address")
    named = _IN_BRACKETS.search(candidates[0])
    return canonical(email_address(_ESCAPE.sub("", named[1] if named else candidates[0])))
