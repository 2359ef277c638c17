"""Lays out receipts, credit notes and statements as translated, formatted text."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Final
from zoneinfo import ZoneInfo

import msgspec
from babel import Locale
from babel.dates import format_date
from babel.numbers import format_currency, format_percent

from services.contracts.branding import language_or_default
from services.contracts.languages import date_locale
from services.contracts.translations import Catalog
from services.ticketing.accounting.domain.receipts import Line, Receipt
from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.accounting.domain.settlements import Settlement
from services.ticketing.core.domain.commissions import EarnedCommission
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.totals import Tax

LABELS: Final = Catalog(Path(__file__).with_name("languages"))


class Row(msgspec.Struct, frozen=True):
    """A table row. A sum is printed in bold."""

    cells: Sequence[str]
    is_sum: bool = False


class Table(msgspec.Struct, frozen=True):
    """A table whose first column is text and whose other columns are numbers."""

    columns: Sequence[str]
    rows: Sequence[Row]


class AccountingDocument(msgspec.Struct, frozen=True, kw_only=True):
    """The input of `document.typ`."""

    title: str
    language: str
    seller_label: str
    seller: Sequence[str]
    facts: Sequence[tuple[str, str]]
    tables: Sequence[Table]
    note: str
    warning: str


@dataclass(frozen=True)
class _Locale:
    language: str
    currency: str

    def label(self, key: str) -> str:
        return LABELS[self.language][key]

    def amount(self, minor_amount: int) -> str:
        amount = major(minor_amount, self.currency)
        return format_currency(amount, self.currency, locale=self.language)

    def rate(self, basis_points: int) -> str:
        return format_percent(
            f"{basis_points / 10_000:.4f}", locale=self.language, decimal_quantization=False
        )

    def day(self, moment: datetime, time_zone: str = "UTC") -> str:
        locale = date_locale(self.language)
        return format_date(moment.astimezone(ZoneInfo(time_zone)).date(), "long", locale=locale)

    def table(self, column_keys: Sequence[str], rows: Sequence[Row]) -> Table:
        return Table([self.label(key) for key in column_keys], rows)

    def seller_lines(self, seller: SellerDetails) -> list[str]:
        vat_number = seller.vat_number and f"{self.label('vat-number')} {seller.vat_number}"
        country = Locale(self.language).territories.get(seller.country, seller.country)
        lines = (seller.legal_name, seller.address, country, seller.email, vat_number)
        return [line for line in lines if line]

    def tax_table(self, taxes: Sequence[Tax]) -> Table:
        rows = [
            Row([self.rate(tax.rate), *map(self.amount, (tax.net, tax.vat, tax.gross))])
            for tax in taxes
        ]
        return self.table(("vat-rate", "net", "vat", "gross"), rows)


def receipt_document(receipt: Receipt) -> AccountingDocument:
    """Lay out a receipt or credit note in the buyer's language."""
    locale = _Locale(language_or_default(receipt.language), receipt.currency)
    event = receipt.event_title
    if receipt.event_date:
        start = datetime.fromisoformat(receipt.event_date).replace(tzinfo=UTC)
        event = f"{event}, {locale.day(start, receipt.time_zone)}"
    facts = {
        "date": locale.day(receipt.issued_at, receipt.time_zone),
        "order": receipt.order_number,
        "corrects": receipt.corrects,
        "event": event,
    }
    return AccountingDocument(
        title=f"{locale.label(receipt.kind)} {receipt.number}",
        language=locale.language,
        seller_label=locale.label("seller"),
        seller=locale.seller_lines(receipt.seller),
        facts=[(locale.label(key), value) for key, value in facts.items() if value],
        tables=[_item_table(receipt, locale), locale.tax_table(receipt.taxes)],
        note=locale.label(f"{receipt.kind}-note"),
        warning=locale.label("simulated") if receipt.is_test else "",
    )


def _item_name(line: Line, locale: _Locale) -> str:
    if line.party_size:
        return locale.label("table-deposit").format(zone=line.name, count=line.party_size)
    return locale.label("standard") if line.name == "STANDARD" else line.name


def _item_table(receipt: Receipt, locale: _Locale) -> Table:
    total = locale.amount(receipt.total)
    if receipt.corrects:
        label = locale.label("credited" if receipt.kind == "credit-note" else "restored")
        return locale.table(("item", "amount"), [Row([label, total], is_sum=True)])
    rows = [
        Row(
            [
                _item_name(line, locale),
                locale.rate(line.vat_rate),
                str(line.quantity),
                locale.amount(line.price),
                locale.amount(line.price * line.quantity),
            ]
        )
        for line in receipt.lines
    ]
    if receipt.booking_fee:
        fee = locale.amount(receipt.booking_fee)
        rows.append(Row([locale.label("booking-fee"), "", "", "", fee]))
    rows.append(Row([locale.label("total"), "", "", "", total], is_sum=True))
    return locale.table(("item", "vat-rate", "quantity", "price", "amount"), rows)


def statement_document(
    settlement: Settlement,
    seller: SellerDetails,
    language: str,
    *,
    now: datetime,
    is_test: bool,
    commissions: Sequence[EarnedCommission] = (),
) -> AccountingDocument:
    """Lay out the statement of a settlement."""
    locale = _Locale(language_or_default(language), settlement.currency)
    facts = {
        "event": settlement.title,
        "date": locale.day(now),
        "payable": locale.day(settlement.payable_at),
    }
    tables = [_statement_table(settlement, locale), locale.tax_table(settlement.totals.taxes)]
    if commissions:
        rows = [Row([item.ref, locale.amount(item.amount)]) for item in commissions]
        total = locale.amount(sum(item.amount for item in commissions))
        rows.append(Row([locale.label("commission-total"), total], is_sum=True))
        tables.append(locale.table(("commissions", "amount"), rows))
    return AccountingDocument(
        title=locale.label("statement"),
        language=locale.language,
        seller_label=locale.label("organizer"),
        seller=locale.seller_lines(seller),
        facts=[(locale.label(key), value) for key, value in facts.items() if value],
        tables=tables,
        note=locale.label("statement-note"),
        warning=locale.label("simulated") if is_test else "",
    )


def _statement_table(settlement: Settlement, locale: _Locale) -> Table:
    def row(key: str, amount: int, *, is_sum: bool = False) -> Row:
        return Row([locale.label(key), locale.amount(amount)], is_sum)

    totals = settlement.totals
    returned = {"refunded": -totals.refunded, "lost": -totals.lost}
    adjustments = {"held": -totals.held, "debt": settlement.debt, "netted": -settlement.netted}
    payouts = [
        Row(
            [
                f"{locale.label('payout')}, {locale.day(payout.created_at)} ({payout.reference})",
                locale.amount(-payout.amount),
            ]
        )
        for payout in settlement.payouts
        if payout.state == "sent"
    ]
    rows = [
        row("received", totals.received),
        *(row(key, amount) for key, amount in returned.items() if amount),
        row("revenue", totals.revenue, is_sum=True),
        row("fee", -totals.fee),
        *(row(key, amount) for key, amount in adjustments.items() if amount),
        *payouts,
        row("owed", settlement.owed, is_sum=True),
    ]
    return locale.table(("item", "amount"), rows)
