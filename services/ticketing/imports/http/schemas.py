"""Request and response bodies of the import routes."""

from collections import Counter
from datetime import datetime
from typing import Annotated, Literal

from msgspec import Meta

from services.contracts.errors import InvalidError, RefusedError
from services.kit.http.schemas import DATE_TIME, Input, View, about
from services.ticketing.audience.application.management import MAX_ORIGIN
from services.ticketing.core.http.schemas import EXAMPLE_TYPE
from services.ticketing.guest_hosts.domain import MAX_NAME
from services.ticketing.imports.application import ImportReport, TypeChoice, Upload
from services.ticketing.imports.domain.columns import NAMES, Field
from services.ticketing.imports.domain.rows import MAX_TYPE_NAME
from services.ticketing.imports.domain.sheets import MAX_COLUMNS, SAMPLE_ROWS, Row
from services.ticketing.outside_tickets.http import SourceName

MAX_BYTES = 5_000_000
# Base64 needs four bytes for three.
MAX_BODY_BYTES = 7_000_000
MAX_ERRORS = 100
MAX_TYPE_NAMES = 100
MAX_SHOWN_TEXT = 80
EXAMPLE_ROWS = 3

TypeId = Annotated[str, Meta(max_length=255)]


class ImportInput(Input, frozen=True, kw_only=True):
    """What all imports have in common."""

    text: Annotated[
        Annotated[str, Meta(max_length=MAX_BYTES)] | None,
        about("Pasted rows, or the text of a CSV file. Send this or `file`.", "Ada Lovelace"),
    ] = None
    file: Annotated[
        Annotated[bytes, Meta(max_length=MAX_BYTES)] | None,
        about("A CSV file in UTF-8, UTF-16 or Windows-1252, in base64.", "QWRhIExvdmVsYWNl"),
    ] = None
    columns: Annotated[
        Annotated[list[Literal[Field, "ignored"]], Meta(max_length=MAX_COLUMNS)] | None,
        about("The field of each column. By default, the column titles decide.", ["ignored"]),
    ] = None
    header_row: Annotated[
        Annotated[int, Meta(ge=0, le=SAMPLE_ROWS * 10)] | None,
        about("Number of the row with the column titles, or 0 for none. Detected by default.", 1),
    ] = None
    is_dry_run: Annotated[
        bool, about("Returns what the import would do, and stores nothing.", example=True)
    ] = False
    skips_invalid: Annotated[
        bool, about("Imports the valid rows although others have errors.", example=False)
    ] = False

    def upload(self) -> Upload:
        """Convert the request to the use cases' type, or raise `InvalidError`."""
        content = self.file if self.text is None else self.text
        if content is None or (self.text is not None and self.file is not None):
            raise InvalidError("text: expected either text or file", field="text")
        return Upload(content, self.columns, self.header_row, self.is_dry_run, self.skips_invalid)


class ImportTypeInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The ticket type for a name in the file."""

    name: Annotated[str, Meta(max_length=MAX_TYPE_NAME), about("The name in the file.", "Early")]
    ticket_type_id: Annotated[TypeId, about("ID of the ticket type.", EXAMPLE_TYPE)]


class EventImportInput(ImportInput, frozen=True, kw_only=True):
    """An import that takes tickets from an event's stock."""

    ticket_type_id: Annotated[TypeId, about("ID of the type of rows that name none.", EXAMPLE_TYPE)]
    ticket_types: Annotated[
        Annotated[list[ImportTypeInput], Meta(max_length=MAX_TYPE_NAMES)] | None,
        about("Types for the names in the file that differ from the event's own names.", []),
    ] = None

    def type_choice(self) -> TypeChoice:
        """Convert the ticket types to the use cases' type."""
        ids = {item.name: item.ticket_type_id for item in self.ticket_types or ()}
        return TypeChoice(self.ticket_type_id, ids)


class TicketImportInput(EventImportInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Tickets that another platform sold."""

    source: SourceName


class GuestImportInput(EventImportInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Guest list entries."""

    host: Annotated[
        str, Meta(max_length=MAX_NAME), about("Name of the host of rows that name none.", "DJ Mia")
    ] = ""
    valid_until: Annotated[
        Annotated[datetime, DATE_TIME] | None,
        about("Cut-off time of all rows. Without it, entries keep theirs.", "2031-06-01T23:00:00Z"),
    ] = None


class ContactImportInput(ImportInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Addresses whose owners have consented elsewhere."""

    has_consent: Annotated[
        bool,
        about("Accepts the audience's `declaration`. A dry run does not need it.", example=True),
    ]
    origin: Annotated[
        str,
        Meta(max_length=MAX_ORIGIN),
        about("Where and when consent was collected.", "Newsletter form on our website"),
    ]
    language: Annotated[
        str, Meta(max_length=10), about("Language of the declaration and of the emails.", "en")
    ]


class ImportColumnView(View, frozen=True, kw_only=True):
    """A column of the file."""

    title: Annotated[str, about("The text in the header row. Empty without such a row.")]
    examples: Annotated[list[str], about("The column's cells in the first rows.")]
    field: Annotated[Literal[Field, "ignored"], about("What the import reads from the column.")]


class ImportErrorView(View, frozen=True, kw_only=True):
    """Why a row is not imported."""

    row: Annotated[int, about("Number of the row in the file, starting at 1.")]
    code: Annotated[str, about("One of the operation's error codes for status 400.")]
    field: Annotated[str | None, about("The field that has the error, if it is only one.")] = None
    value: Annotated[str, about("The start of that field's cell, or else of the required cell.")]
    message: Annotated[str, about("Explanation in English. The wording can change.")]


class ImportView(View, frozen=True, kw_only=True):
    """What an import did, or what it would do."""

    header_row: Annotated[int, about("Number of the row with the column titles, or 0 for none.")]
    columns: Annotated[list[ImportColumnView], about("The columns, from left to right.")]
    fields: Annotated[list[Field], about("The fields of this import. The first is required.")]
    is_mapped: Annotated[bool, about("Whether a column has the required field.")]
    added: Annotated[int, about("Number of rows that add a record.")]
    updated: Annotated[int, about("Number of rows that change a record.")]
    unchanged: Annotated[int, about("Number of rows whose record exists already.")]
    cancelled: Annotated[int, about("Number of rows that cancel an imported ticket.")]
    skipped: Annotated[
        int, about("Number of unsubscribed addresses, or of tickets that were cancelled before.")
    ]
    invalid: Annotated[int, about("Number of rows with an error.")]
    errors: Annotated[list[ImportErrorView], about(f"The first {MAX_ERRORS} errors.")]
    unknown_types: Annotated[list[str], about("Names in the file that match no ticket type.")]


def import_view(report: ImportReport) -> ImportView:
    """Convert a report to its response type."""
    sheet = report.sheet
    counts = Counter(result for result in report.results if isinstance(result, str))
    errors = [
        (row, result)
        for row, result in zip(sheet.rows, report.results, strict=False)
        if isinstance(result, RefusedError)
    ]
    return ImportView(
        header_row=sheet.header.number if sheet.header else 0,
        columns=[
            ImportColumnView(
                title=_shown(sheet.header, index) if sheet.header else "",
                examples=[_shown(row, index) for row in sheet.rows[:EXAMPLE_ROWS]],
                field=field,
            )
            for index, field in enumerate(sheet.fields)
        ],
        fields=list(report.layout.fields),
        is_mapped=report.layout.is_complete(sheet.fields),
        added=counts["added"],
        updated=counts["updated"],
        unchanged=counts["unchanged"],
        cancelled=counts["cancelled"],
        skipped=counts["skipped"],
        invalid=len(errors),
        errors=[_error_view(report, row, error) for row, error in errors[:MAX_ERRORS]],
        unknown_types=list(report.unknown_types[:MAX_TYPE_NAMES]),
    )


def _shown(row: Row, index: int) -> str:
    return row.cells[index][:MAX_SHOWN_TEXT] if index < len(row.cells) else ""


def _error_view(report: ImportReport, row: Row, error: RefusedError) -> ImportErrorView:
    fields = list(report.sheet.fields)
    candidates = (error.field, report.layout.fields[0], *NAMES)
    cells = (_shown(row, fields.index(field)) for field in candidates if field in fields)
    return ImportErrorView(
        row=row.number,
        code=error.code,
        field=error.field,
        value=next(filter(None, cells), ""),
        message=error.message,
    )
