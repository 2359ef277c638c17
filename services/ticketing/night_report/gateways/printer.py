"""Prints a night report as a PDF."""

from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from zoneinfo import ZoneInfo

import msgspec
from babel.dates import format_date, format_datetime
from babel.numbers import format_currency, format_decimal

from services.contracts.branding import language_or_default
from services.contracts.languages import date_locale
from services.ticketing.core.domain.events import start_time, venue_zone
from services.ticketing.core.domain.money import major
from services.ticketing.core.gateways.pdf_printer import PdfPrinter
from services.ticketing.night_report.domain.report import NightReport
from services.ticketing.night_report.gateways.layout import (
    LABELS,
    Amount,
    Cell,
    Section,
    sections_of,
)

TEMPLATE = Path(__file__).with_name("report.typ")
ROWS_PER_PAGE = 35


@dataclass(frozen=True)
class _Formats:
    language: str
    currency: str
    zone: ZoneInfo

    def cell(self, cell: Cell) -> str:
        if isinstance(cell, Amount):
            amount = major(cell.minor, self.currency)
            return format_currency(amount, self.currency, locale=self.language)
        if isinstance(cell, datetime):
            locale = date_locale(self.language)
            return format_datetime(cell, "EEE HH:mm", tzinfo=self.zone, locale=locale)
        if isinstance(cell, int):
            return format_decimal(cell, locale=self.language)
        return cell or ""

    def date_and_time(self, moment: datetime) -> str:
        local = moment.astimezone(self.zone)
        return f"{format_date(local, 'long', locale=date_locale(self.language))}, {local:%H:%M}"

    def section(self, section: Section) -> dict[str, object]:
        columns = zip(*section.rows, strict=True)
        return {
            "title": section.title,
            "columns": section.columns,
            "is_text": [any(isinstance(c, str | datetime) for c in cells) for cells in columns],
            "rows": [list(map(self.cell, row)) for row in section.rows],
            "total": list(map(self.cell, section.total or ())),
        }


@dataclass(frozen=True, kw_only=True)
class NightReportPrinter:
    """Renders night reports."""

    pdf_printer: PdfPrinter

    async def pdf(self, report: NightReport, language: str) -> bytes:
        """Return a report as a PDF, with the times of the venue's clock.

        Raises:
            TooManyRequestsError: the request waited too long for other PDFs to finish.
        """
        language = language_or_default(language)
        labels = LABELS[language]
        formats = _Formats(language, report.currency, venue_zone(report.event))
        start = start_time(report.event)
        facts = {
            "event": report.event.title,
            "start": start and formats.date_and_time(start.replace(tzinfo=UTC)),
            "as-of": formats.date_and_time(report.created_at),
        }
        sections = sections_of(report, language)
        document = {
            "title": labels["title"],
            "language": language,
            "facts": [(labels[key], value) for key, value in facts.items() if value],
            "sections": list(map(formats.section, sections)),
            "note": labels["note"],
        }
        data = msgspec.json.encode(document).decode()
        page_count = 1 + sum(len(section.rows) for section in sections) // ROWS_PER_PAGE
        return await self.pdf_printer.run(
            lambda typesetter: typesetter.compile(TEMPLATE, data, page_count=page_count)
        )
