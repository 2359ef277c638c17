"""Routes for an event's night report, as JSON, PDF and CSV."""

from collections.abc import Iterator

from litestar import Controller, Response, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.contracts.languages import DEFAULT_LANGUAGE
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.download_links import Download
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.teams import team_permission
from services.kit.runtime.metrics import Counter
from services.ticketing.core.domain.events import venue_zone
from services.ticketing.core.http.csv import (
    BYTE_ORDER_MARK,
    CSV,
    amount_cell,
    csv_line,
    escape_formulas,
    time_cell,
)
from services.ticketing.core.http.documents import PDF, document
from services.ticketing.night_report.application import NightReports
from services.ticketing.night_report.domain.report import NightReport
from services.ticketing.night_report.gateways.layout import Amount, Cell, sections_of
from services.ticketing.night_report.http.schemas import NightReportView, report_view

REPORTS = Counter(
    "eventonight_night_reports_total",
    "Night reports that were built, by format: json, pdf or csv.",
    ["format"],
)
Reports = NamedDependency[NightReports]


class NightReportController(Controller):
    """The night report of one event. Only the event's creator has access."""

    path = "/events/{event_id:str}/night-report"
    tags = ("sales",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @ExpensiveRead()
    @get(
        "/",
        responses=documented(401, 403, 404, 503),
        summary="Get the night report",
        opt=team_permission(Permission.READ_SALES),
        operation_id="getNightReport",
    )
    async def report(
        self, event_id: FromPath[str], caller: Caller, night_reports: Reports
    ) -> NightReportView:
        """Return the sales of all channels, the cash counts and the headcount.

        No amount includes a shift that is still open, because its cashier must count first.
        """
        report = await night_reports.get(caller, event_id)
        REPORTS.labels("json").inc()
        return report_view(event_id, report)

    @Download()
    @ExpensiveRead()
    @get(
        "/pdf",
        media_type=PDF,
        responses=documented(401, 403, 404, 429, 503),
        summary="Download the night report as PDF",
        opt=team_permission(Permission.READ_SALES),
        operation_id="getNightReportPdf",
    )
    async def pdf(
        self, event_id: FromPath[str], caller: Caller, night_reports: Reports
    ) -> Response[bytes]:
        """Return the current report in the language of the reader's profile."""
        content = await night_reports.pdf(caller, event_id)
        REPORTS.labels("pdf").inc()
        return document(content, f"night-report-{event_id}.pdf")

    @Download()
    @ExpensiveRead()
    @get(
        "/csv",
        media_type=CSV,
        responses=documented(401, 403, 404, 503),
        summary="Export the night report as CSV",
        opt=team_permission(Permission.READ_SALES),
        operation_id="exportNightReport",
    )
    async def export(
        self, event_id: FromPath[str], caller: Caller, night_reports: Reports
    ) -> Response[str]:
        """Return the tables of the PDF in English. Each follows an empty line and its title."""
        report = await night_reports.export(caller, event_id)
        REPORTS.labels("csv").inc()
        headers = {"Content-Disposition": f'attachment; filename="night-report-{event_id}.csv"'}
        text = BYTE_ORDER_MARK + "".join(map(csv_line, _records(report)))
        return Response(text, headers=headers, media_type=CSV)


def _records(report: NightReport) -> Iterator[tuple[object, ...]]:
    zone = venue_zone(report.event)

    def formatted(cell: Cell) -> object:
        if isinstance(cell, Amount):
            return amount_cell(cell.minor, report.currency)
        if isinstance(cell, str):
            return escape_formulas(cell)
        return cell if isinstance(cell, int) else time_cell(cell, zone)

    yield "Event", "As of", "Time zone", "Currency"
    yield formatted(report.event.title), formatted(report.created_at), zone.key, report.currency
    for section in sections_of(report, DEFAULT_LANGUAGE):
        yield ()
        yield (section.title,)
        for row in filter(None, (section.columns, *section.rows, section.total)):
            yield tuple(map(formatted, row))
