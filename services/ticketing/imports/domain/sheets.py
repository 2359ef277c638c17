"""Splits a CSV file or pasted text into a header and rows, and maps its columns to fields."""

import codecs
import csv
import io
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import islice
from typing import Final, NamedTuple

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.ticketing.imports.domain.columns import CONTACTS, ColumnFields, Field, Layout

MAX_COLUMNS: Final = 200
# The header is one of this many first rows. Any rows above it are titles.
SAMPLE_ROWS: Final = 10
# A delimiter that no text contains, so that each line is one cell.
_ONE_COLUMN: Final = "\x1f"
_DELIMITERS: Final = (_ONE_COLUMN, ",", ";", "\t")


class Row(NamedTuple):
    """A row that is not blank. `number` starts at 1 and counts blank rows too."""

    number: int
    cells: Sequence[str]


class Sheet(NamedTuple):
    """A file whose columns have fields. `header` is None if the first row has data."""

    header: Row | None
    rows: Sequence[Row]
    fields: ColumnFields

    def cell(self, row: Row, field: Field) -> str | None:
        """Return a row's text for a field, or None if no column has the field."""
        if field not in self.fields:
            return None
        index = self.fields.index(field)
        return row.cells[index] if index < len(row.cells) else ""


def decode(content: bytes) -> str:
    """Return the text of a file.

    Raises:
        InvalidError: the file is no text file.
    """
    is_utf_16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    # The order is fixed, because a statistical detector misreads UTF-8 that has few accents.
    for encoding in ["utf-16"] if is_utf_16 else ["utf-8", "cp1252"]:
        with suppress(UnicodeDecodeError):
            if "\0" not in (text := content.decode(encoding)):
                return text
    message = "file: expected a CSV file in UTF-8, UTF-16 or Windows-1252"
    raise InvalidError(message, code="not-csv", field="file")


def read(
    text: str, layout: Layout, fields: ColumnFields | None = None, header_row: int | None = None
) -> Sheet:
    """Return the rows of a text.

    Args:
        text: the file's content.
        layout: the kind of import.
        fields: the field of each column. None means that the titles decide.
        header_row: the number of the row with the titles, or 0 for none. None detects it.

    Raises:
        InvalidError: a quotation mark is not closed, the size is wrong, or `fields` is invalid.
    """
    text = text.removeprefix("\ufeff")
    delimiter, detected = _detect(text, layout)
    header_number = detected if header_row is None else header_row
    # An open quotation mark would hide the following rows in a column that is not imported.
    is_strict = delimiter != _ONE_COLUMN
    limit = layout.max_rows + SAMPLE_ROWS + 1
    all_rows = list(islice(_rows(text, delimiter, is_strict=is_strict), limit + 1))
    header = next((row for row in all_rows if row.number == header_number), None)
    rows = [row for row in all_rows if row.number > header_number]
    if not 1 <= len(rows) <= layout.max_rows or len(all_rows) > limit:
        message = f"text: expected 1 to {layout.max_rows} rows"
        raise InvalidError(message, code="import-size", field="text")
    width = len(header.cells) if header else max(len(row.cells) for row in rows)
    if fields is None:
        fields = _guess(layout, header, rows[0], width)
    used = [field for field in fields if field != "ignored"]
    if len(set(used)) < len(used) or not set(used) <= set(layout.fields):
        message = f"columns: expected each of {', '.join(layout.fields)} at most once"
        raise InvalidError(message, field="columns")
    if any(field != "ignored" for field in fields[width:]):
        raise InvalidError(f"columns: the file has only {width} columns", field="columns")
    ignored: ColumnFields = ["ignored"] * (width - len(fields))
    return Sheet(header, rows, [*fields[:width], *ignored])


def _rows(text: str, delimiter: str, *, is_strict: bool = False) -> Iterator[Row]:
    reader = csv.reader(
        io.StringIO(text, newline=""), delimiter=delimiter, strict=is_strict, skipinitialspace=True
    )
    number = 0
    try:
        for number, cells in enumerate(reader, 1):
            if len(cells) > MAX_COLUMNS:
                message = f"text: row {number}: expected at most {MAX_COLUMNS} columns"
                raise InvalidError(message, code="not-csv", field="text")
            if any(trimmed := [texts.trimmed(cell) for cell in cells]):
                yield Row(number, trimmed)
    except csv.Error as error:
        message = f"text: row {number + 1}: expected quotation marks only around a whole cell"
        raise InvalidError(message, code="not-csv", field="text") from error


def _detect(text: str, layout: Layout) -> tuple[str, int]:
    """Return the delimiter, and the number of the header row or 0."""
    samples = {
        delimiter: list(islice(_rows(text, delimiter), SAMPLE_ROWS)) for delimiter in _DELIMITERS
    }
    headers = [
        (
            sum(field != "ignored" for field in layout.recognize(row.cells)),
            _filled(row),
            delimiter,
            row,
        )
        for delimiter, sample in samples.items()
        for row in _possible_headers(sample)
    ]
    best = max(headers, key=lambda header: header[:2], default=None)
    if best is not None and best[0]:
        return best[2], best[3].number
    split = {key: sum(len(row.cells) > 1 for row in rows) for key, rows in samples.items()}
    # A semicolon or a tab is less likely than a comma to be part of a name.
    delimiter = max(reversed(_DELIMITERS), key=split.__getitem__)
    if split[delimiter] * 2 <= len(samples[delimiter]):
        delimiter = _ONE_COLUMN
    first = next(iter(samples[delimiter]), None)
    is_header = layout == CONTACTS and first is not None and "@" not in "".join(first.cells)
    return delimiter, first.number if first and is_header else 0


def _possible_headers(sample: Sequence[Row]) -> Iterator[Row]:
    """Yield the rows that have more cells than each row above, and no email address."""
    widest = 0
    for row in sample:
        if _filled(row) > widest and not any("@" in cell for cell in row.cells):
            yield row
        widest = max(widest, _filled(row))


def _filled(row: Row) -> int:
    return sum(map(bool, row.cells))


def _guess(layout: Layout, header: Row | None, first: Row, width: int) -> ColumnFields:
    fields = layout.recognize(header.cells) if header else []
    if layout.is_complete(fields):
        return fields
    if layout == CONTACTS and sum("@" in cell for cell in first.cells) == 1:
        return ["email" if "@" in cell else "ignored" for cell in first.cells]
    return [layout.fields[0]] if width == 1 else fields
