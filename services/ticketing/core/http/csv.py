"""Formats CSV exports for people who open them in a spreadsheet program."""

import csv
import io
import re
from datetime import datetime
from decimal import Decimal
from zoneinfo import ZoneInfo

from services.ticketing.core.domain.money import DIGITS

CSV = "text/csv"
# Matches the start of a spreadsheet formula (CSV injection). A formula can also start after a
# semicolon, which is the cell separator in locales with a decimal comma.
FORMULA = re.compile(r"(^|;)(?=[\s\"]*[=+\-@\t\r\uff1d\uff0b\uff0d\uff20])")
# The byte order mark makes spreadsheet programs read the file as UTF-8.
BYTE_ORDER_MARK = "\ufeff"


def csv_line(values: tuple[object, ...]) -> str:
    """Return the values as one CSV record, including the line ending."""
    buffer = io.StringIO()
    csv.writer(buffer).writerow(values)
    return buffer.getvalue()


def escape_formulas(text: str) -> str:
    """Prefix formulas with an apostrophe, so that spreadsheets treat them as text."""
    return FORMULA.sub(r"\1'", text)


def amount_cell(amount: int, currency: str) -> str:
    """Format an amount in minor units with all decimals of its currency, such as ``6.40``."""
    return f"{Decimal(amount).scaleb(-DIGITS[currency]):f}"


def time_cell(moment: datetime | None, zone: ZoneInfo) -> str:
    """Format a time on the venue's clock. Spreadsheet programs do not parse an offset."""
    return f"{moment.astimezone(zone):%Y-%m-%d %H:%M:%S}" if moment else ""
