"""Runs an import: reads the file, checks every row, and then writes the valid rows."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import NamedTuple, Protocol, TypeVar, cast

from services.contracts.errors import (
    InvalidError,
    NotFoundError,
    RefusedError,
    TooManyRequestsError,
)
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.ticketing.audience.application.management import AudienceUseCases, Declaration
from services.ticketing.core.application.event_replica import get_own_event
from services.ticketing.core.application.ports import Events, HourlyCounters, TicketTypes
from services.ticketing.core.domain.issuing import RowResult
from services.ticketing.guest_hosts.domain import name_key
from services.ticketing.guest_list.application import GuestListUseCases
from services.ticketing.imports.domain import columns, contacts, rows, sheets
from services.ticketing.imports.domain.columns import ColumnFields, Layout
from services.ticketing.imports.domain.contacts import Address
from services.ticketing.imports.domain.rows import TypeNames
from services.ticketing.imports.domain.sheets import Sheet
from services.ticketing.outside_tickets.application import OutsideTicketUseCases

T = TypeVar("T")
T_contra = TypeVar("T_contra", contravariant=True)
# Includes dry runs, which a user repeats while choosing the columns.
REQUESTS_PER_HOUR = 300
IMPORTED_ROWS = Counter(
    "eventonight_imported_rows_total",
    "Rows of imported files, by outcome: added, updated, unchanged, cancelled, skipped, invalid.",
    ["kind", "outcome"],
)


class Upload(NamedTuple):
    """A file or pasted text, and how to import it. See `sheets.read`."""

    content: bytes | str
    fields: ColumnFields | None = None
    header_row: int | None = None
    is_dry_run: bool = False
    skips_invalid: bool = False


class TypeChoice(NamedTuple):
    """The ticket type of rows that name none, and the types for the names in a file."""

    default_id: str
    ids_by_name: Mapping[str, str]


class ImportReport(NamedTuple):
    """What an import did, or would do.

    Args:
        results: one result for each row, or none if the required column is missing.
        unknown_types: the names in the file that match no ticket type.
    """

    layout: Layout
    sheet: Sheet
    results: Sequence[RowResult]
    unknown_types: Sequence[str] = ()


class Target(Protocol[T_contra]):
    """The use case that stores one kind of row."""

    def __call__(
        self, values: Sequence[T_contra], /, *, is_dry_run: bool
    ) -> Awaitable[Sequence[RowResult]]:
        """Return one result for each value."""
        ...


@dataclass(frozen=True, kw_only=True)
class Importer:
    """Imports files. Unless `skips_invalid` is set, a file with an invalid row changes nothing.

    All methods raise:
        ForbiddenError: the event or the audience is another organization's.
        InvalidError: the file cannot be read. Except in a dry run, also for an invalid row.
        TooManyRequestsError: the organization has sent too many files in this hour.
    """

    events: Events
    ticket_types: TicketTypes
    outside_tickets: OutsideTicketUseCases
    guests: GuestListUseCases
    audience: AudienceUseCases
    counters: HourlyCounters
    clock: Clock = utc_now

    async def import_tickets(
        self, caller: Identity, event_id: str, upload: Upload, choice: TypeChoice, source: str
    ) -> ImportReport:
        """Import the tickets that another platform sold."""
        types = await self._type_names(caller, event_id, choice)
        target = partial(self.outside_tickets.import_rows, caller, event_id, source)
        convert = partial(rows.tickets, types=types)
        report = await self._run(caller, columns.TICKETS, upload, convert, target)
        return report._replace(unknown_types=list(types.unknown))

    async def import_guests(
        self,
        caller: Identity,
        event_id: str,
        upload: Upload,
        choice: TypeChoice,
        *,
        host: str,
        valid_until: datetime | None,
    ) -> ImportReport:
        """Import guest list entries. `host` applies to the rows that name none."""
        types = await self._type_names(caller, event_id, choice)
        target = partial(self.guests.import_rows, caller, event_id, valid_until=valid_until)
        convert = partial(rows.guests, types=types, default_host=host)
        report = await self._run(caller, columns.GUESTS, upload, convert, target)
        return report._replace(unknown_types=list(types.unknown))

    async def import_contacts(
        self, caller: Identity, organization_id: str, upload: Upload, declaration: Declaration
    ) -> ImportReport:
        """Subscribe addresses on the organizer's declaration, which a dry run does not need."""
        self.audience.check_access(caller, organization_id)

        async def target(values: Sequence[Address], /, *, is_dry_run: bool) -> Sequence[RowResult]:
            emails = [value.email for value in values]
            return await self.audience.import_addresses(
                caller, organization_id, emails, None if is_dry_run else declaration
            )

        return await self._run(caller, columns.CONTACTS, upload, contacts.addresses, target)

    async def _type_names(self, caller: Identity, event_id: str, choice: TypeChoice) -> TypeNames:
        await get_own_event(self.events, event_id, caller.user_id)
        all_types = await self.ticket_types.list_by_event(event_id)
        types = [ticket_type for ticket_type in all_types if ticket_type.zone is None]
        type_ids = {ticket_type.id for ticket_type in types}
        if not type_ids >= {choice.default_id, *choice.ids_by_name.values()}:
            raise NotFoundError("ticketTypeId: no such ticket type", field="ticketTypeId")
        names = [*((item.name, item.id) for item in types), *choice.ids_by_name.items()]
        ids = {name_key(name): type_id for name, type_id in names}
        return TypeNames(ids=ids, default_id=choice.default_id)

    async def _run(
        self,
        caller: Identity,
        layout: Layout,
        upload: Upload,
        convert: Callable[[Sheet], Sequence[T | RowResult]],
        target: Target[T],
    ) -> ImportReport:
        now = self.clock()
        if await self.counters.add(f"import files:{caller.user_id}", 1, now) > REQUESTS_PER_HOUR:
            message = f"at most {REQUESTS_PER_HOUR} imports and dry runs in an hour"
            raise TooManyRequestsError(message, retry_after=(60 - now.minute) * 60)
        sheet = await asyncio.to_thread(_read, layout, upload)
        if not layout.is_complete(sheet.fields):
            if upload.is_dry_run:
                return ImportReport(layout, sheet, [])
            raise InvalidError(
                f"columns: expected a column for {layout.fields[0]}", field="columns"
            )
        values = await asyncio.to_thread(convert, sheet)
        results = await _results(values, target, is_dry_run=True)
        if upload.is_dry_run:
            return ImportReport(layout, sheet, results)
        for row, result in zip(sheet.rows, results, strict=True):
            if isinstance(result, RefusedError) and not upload.skips_invalid:
                message = f"text: row {row.number}: {result.message}"
                raise InvalidError(message, code=result.code, field="text")
        results = await _results(values, target, is_dry_run=False)
        for result in results:
            outcome = "invalid" if isinstance(result, RefusedError) else result
            IMPORTED_ROWS.labels(layout.name, outcome).inc()
        return ImportReport(layout, sheet, results)


def _read(layout: Layout, upload: Upload) -> Sheet:
    content = upload.content
    text = sheets.decode(content) if isinstance(content, bytes) else content
    return sheets.read(text, layout, upload.fields, upload.header_row)


async def _results(
    values: Sequence[T | RowResult], target: Target[T], *, is_dry_run: bool
) -> list[RowResult]:
    """Pass the rows that have no result yet to the target, and return the results of all rows."""
    pending = [value for value in values if not isinstance(value, str | RefusedError)]
    stored = iter(await target(pending, is_dry_run=is_dry_run))
    return [
        cast("RowResult", value) if isinstance(value, str | RefusedError) else next(stored)
        for value in values
    ]
