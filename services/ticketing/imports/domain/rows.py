"""Converts the rows of a sheet to outside tickets and guests."""

import re
from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, field
from typing import Final, TypeVar

from services.contracts import texts
from services.contracts.errors import InvalidError, RefusedError
from services.ticketing.core.domain import outside_codes
from services.ticketing.core.domain.orders import MAX_ATTENDEE_NAME
from services.ticketing.guest_hosts.domain import MAX_NAME, name_key
from services.ticketing.guest_list.domain import MAX_NOTE, MAX_PLUS_ONES, GuestRow, optional_line
from services.ticketing.imports.domain.columns import NAMES, Field, words
from services.ticketing.imports.domain.sheets import Row, Sheet
from services.ticketing.outside_tickets.domain import TicketRow

T = TypeVar("T")
MAX_TYPE_NAME: Final = 200

# See `words` for the form of a status.
_VALID = re.compile(
    r"|valid[eoa]?|gultig|active?|acti[fv][oa]?|attiv[oa]|ok|paid|bezahlt|pagat[oa]|payee?"
    r"|pagad[oa]|completed?|confirmed|bestatigt|confermat[oa]|confirmee?|confirmad[oa]|attending"
    r"|issued|sold|free|not checked in|not scanned|unused"
)
_CANCELLED = re.compile(
    r"cancell?ed|refunded|void(?:ed)?|invalid|revoked|deleted|expired|not attending|charged ?back"
    r"|storniert|erstattet|ungultig|annullat[oa]|rimborsat[oa]|annulee?|remboursee?|anulad[oa]"
    r"|cancelad[oa]|reembolsad[oa]"
)
# A spreadsheet saves a long number like this, and loses its last digits.
_ROUNDED = re.compile(r"\d(?:[.,]\d+)?E\+\d+", re.IGNORECASE)
# Exports write ="0123" or '0123, so that a spreadsheet keeps the code as text.
_AS_TEXT = re.compile(r'="(.*)"|\'([\d=+@-].*)')
_PLUS_ONES = re.compile(r"(.+?) ?\(?\+ ?(\d+)\)?")
_COUNT = re.compile(r"\+? ?([0-9]{1,3})(?:[.,]0+)?")


@dataclass(frozen=True, kw_only=True)
class TypeNames:
    """Finds the ticket type of a row, and collects the names that have none.

    Args:
        ids: ticket type IDs by `name_key`.
        default_id: the type of a row that names none.
    """

    ids: Mapping[str, str]
    default_id: str
    unknown: dict[str, None] = field(default_factory=dict)

    def find(self, name: str | None) -> str:
        """Return the ID of the type with a name, or raise `InvalidError`."""
        if not name:
            return self.default_id
        name = texts.line("ticketType", name, MAX_TYPE_NAME)
        if type_id := self.ids.get(name_key(name)):
            return type_id
        self.unknown[name] = None
        message = "ticketType: expected the name of a ticket type, or one in ticketTypes"
        raise InvalidError(message, code="unknown-type", field="ticketType")


def convert(
    sheet: Sheet, convert_row: Callable[[Row], T], key: Callable[[T], Hashable] | None = None
) -> list[T | RefusedError]:
    """Return the value or the error of each row. A row that repeats another's `key` is an error."""
    values: list[T | RefusedError] = []
    numbers: dict[Hashable, int] = {}
    for row in sheet.rows:
        try:
            # A delimiter inside an unquoted cell moves the following cells to other columns.
            if any(row.cells[len(sheet.fields) :]):
                raise InvalidError("has more cells than the header", code="too-many-cells")
            value = convert_row(row)
            if key and (first := numbers.setdefault(key(value), row.number)) != row.number:
                raise InvalidError(f"repeats row {first}", code="duplicate-row")
            values.append(value)
        except RefusedError as error:
            values.append(error)
    return values


def tickets(sheet: Sheet, types: TypeNames) -> list[TicketRow | RefusedError]:
    """Return the ticket of each row. A code with a valid and a cancelled row is cancelled."""
    cancelled_codes = {
        _unescaped(sheet.cell(row, "code") or "").upper()
        for row in sheet.rows
        if _CANCELLED.fullmatch(words(sheet.cell(row, "status") or ""))
    }

    def ticket(row: Row) -> TicketRow:
        code = _code(sheet.cell(row, "code") or "")
        if code.upper() in cancelled_codes:
            return TicketRow(code, types.default_id, is_valid=False)
        if not _VALID.fullmatch(words(sheet.cell(row, "status") or "")):
            message = "status: expected valid or cancelled"
            raise InvalidError(message, code="unknown-status", field="status")
        if _count("quantity", sheet.cell(row, "quantity")) not in {None, 1}:
            message = "quantity: expected 1, because a code admits one person"
            raise InvalidError(message, code="group-code", field="quantity")
        name = optional_line("name", _name(sheet, row), MAX_ATTENDEE_NAME)
        return TicketRow(code, types.find(sheet.cell(row, "ticketType")), name)

    return convert(sheet, ticket, lambda ticket: ticket.code.upper())


def guests(sheet: Sheet, types: TypeNames, default_host: str) -> list[GuestRow | RefusedError]:
    """Return the guest of each row. A name can end with the plus-ones, as in "Ada +2"."""

    def guest(row: Row) -> GuestRow:
        name = texts.line("name", _name(sheet, row), MAX_ATTENDEE_NAME)
        suffix = _PLUS_ONES.fullmatch(name)
        quantity = _count("quantity", sheet.cell(row, "quantity"))
        counts = {
            _count("plusOnes", suffix[2] if suffix else None),
            _count("plusOnes", sheet.cell(row, "plusOnes")),
            None if quantity is None else quantity - 1,
        }
        plus_ones = [count for count in counts if count is not None]
        if len(plus_ones) > 1 or not all(0 <= count <= MAX_PLUS_ONES for count in plus_ones):
            message = f"plusOnes: expected one number from 0 to {MAX_PLUS_ONES}"
            raise InvalidError(message, field="plusOnes")
        note = sheet.cell(row, "note")
        type_name = sheet.cell(row, "ticketType")
        return GuestRow(
            name=suffix[1] if suffix else name,
            type_id=types.find(type_name),
            names_type=bool(type_name),
            host=optional_line("host", sheet.cell(row, "host") or default_host, MAX_NAME),
            quantity=plus_ones[0] + 1 if plus_ones else None,
            note=note and optional_line("note", " ".join(note.split()), MAX_NOTE),
        )

    return convert(sheet, guest, lambda guest: guest.key)


def _unescaped(cell: str) -> str:
    match = _AS_TEXT.fullmatch(cell)
    return (match[1] or match[2] or "").strip() if match else cell


def _code(cell: str) -> str:
    code = _unescaped(cell)
    if _ROUNDED.fullmatch(code):
        message = "code: was rounded by a spreadsheet: import the platform's original file"
        raise InvalidError(message, code="code-rounded", field="code")
    if outside_codes.parse(code) is None:
        length = f"{outside_codes.MIN_LENGTH} to {outside_codes.MAX_LENGTH}"
        raise InvalidError(f"code: expected {length} ASCII characters", field="code")
    return code


def _name(sheet: Sheet, row: Row) -> str:
    name = " ".join(filter(None, (sheet.cell(row, part) for part in NAMES)))
    # Line breaks stay, and are rejected. They can mean that an open quotation mark joined rows.
    return re.sub(r"[^\S\r\n]+", " ", name)


def _count(name: Field, cell: str | None) -> int | None:
    if not cell:
        return None
    match = _COUNT.fullmatch(cell)
    if match is None:
        raise InvalidError(f"{name}: expected a whole number", field=name)
    return int(match[1])
