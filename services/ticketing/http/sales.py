"""How the sale of an event goes, and who comes: for those who make it."""

import csv
import io
import re
from collections.abc import AsyncIterator

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.params import FromPath
from litestar.response import Stream

from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, check_names
from services.kit.http.paging import counted
from services.ticketing.application.sales import Attendee, SalesUseCases
from services.ticketing.http import sales_schemas
from services.ticketing.http.parameters import Name, Number, window
from services.ticketing.http.sales_schemas import AttendeePage, SalesView

CSV = "text/csv"
COLUMNS = ("ticket", "attendee", "type", "price", "currency", "status", "bought", "admitted")
# What a spreadsheet would run as a formula: at the beginning of a cell, and after a semicolon, too,
# which separates cells where a comma is the decimal point.
FORMULA = re.compile(r"(^|;)(?=[\s\"]*[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])")
# By which spreadsheets know the encoding.
MARK = "\ufeff"
Reports = NamedDependency[SalesUseCases]


class SalesController(Controller):
    """Of one event."""

    path = "/events/{event_id:str}"
    tags = ("sales",)
    guards = (check_names,)
    security = BEARER

    @get("/sales", responses=documented(401, 403, 404, 503), summary="How the sale goes")
    async def sales(self, event_id: FromPath[str], caller: Caller, sales: Reports) -> SalesView:
        """Return what was sold by ticket type and by day, to who created the event."""
        return sales_schemas.sales(event_id, await sales.of_event(caller, event_id))

    @get("/attendees", responses=documented(400, 401, 403, 404, 503), summary="Who comes")
    async def attendees(
        self,
        event_id: FromPath[str],
        caller: Caller,
        sales: Reports,
        limit: Number = None,
        offset: Number = None,
        name: Name = "",
    ) -> AttendeePage:
        """Return good tickets, the first bought first, to those who let people in with them."""
        asked = window(limit, offset)
        found, total = await sales.attendees(caller, event_id, name, asked)
        return AttendeePage.of(
            counted(found, asked, total), sales_schemas.attendee, total_items=total
        )

    @get(
        "/attendees/csv",
        media_type=CSV,
        responses=documented(401, 403, 404, 503),
        summary="Who comes, as CSV",
    )
    async def attendees_csv(
        self, event_id: FromPath[str], caller: Caller, sales: Reports
    ) -> Stream:
        """Return all of them for a spreadsheet, or for a door without a network."""
        found = await sales.every_attendee(caller, event_id)
        headers = {"Content-Disposition": f'attachment; filename="attendees-{event_id}.csv"'}
        return Stream(_lines(found), headers=headers, media_type=f"{CSV}; charset=utf-8")


async def _lines(found: AsyncIterator[Attendee]) -> AsyncIterator[str]:
    yield MARK + _line(COLUMNS)
    async for one in found:
        shown = sales_schemas.attendee(one)
        values = (
            shown.ticket_id,
            harmless(shown.attendee_name),
            harmless(shown.type),
            shown.price.amount,
            shown.price.currency,
            shown.status.value,
            shown.purchase_date,
            shown.used_at or "",
        )
        yield _line(values)


def _line(values: tuple[object, ...]) -> str:
    written = io.StringIO()
    csv.writer(written).writerow(values)
    return written.getvalue()


def harmless(text: str) -> str:
    """Return a text that no spreadsheet runs as a formula."""
    return FORMULA.sub(r"\1'", text)
