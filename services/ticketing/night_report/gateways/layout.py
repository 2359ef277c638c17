"""Lays out a night report as translated tables, which the PDF and the CSV file share."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from services.contracts.translations import Catalog
from services.ticketing.night_report.domain.report import Item, NightReport, Takings

LABELS: Final = Catalog(Path(__file__).with_name("languages"))


class Amount(NamedTuple):
    """An amount in minor units. A plain integer is a count."""

    minor: int


Cell = str | int | Amount | datetime | None
Row = Sequence[Cell]


class Section(NamedTuple):
    """A table with a title, and optionally a last row of totals."""

    title: str
    columns: Sequence[str]
    rows: Sequence[Row]
    total: Row | None = None


def sections_of(report: NightReport, language: str) -> list[Section]:
    """Return the sections of a report that have rows."""
    layout = _Layout(report, LABELS[language])
    sections = (
        layout.caveats(),
        layout.summary(),
        layout.channels(),
        layout.tenders(),
        layout.lines(),
        layout.shifts(),
        layout.drawers(),
        layout.adjustments(),
        layout.tables(),
        layout.add_ons(),
        layout.hosts(),
        layout.arrivals(),
        layout.devices(),
        layout.redemptions(),
    )
    return [section for section in sections if section.rows]


def _amounts(*values: int | None) -> list[Cell]:
    return [None if value is None else Amount(value) for value in values]


def _shift_cells(takings: Takings | None) -> Row:
    if takings is None:
        return [None] * 5
    amounts = _amounts(takings.cash, takings.card, takings.voided)
    return [takings.tickets, takings.free_tickets, *amounts]


def _drawer_cells(takings: Takings) -> Row:
    return _amounts(
        *(takings.opening_float, takings.cash, takings.paid_in, takings.paid_out),
        *(takings.expected, takings.counted, takings.difference, takings.late),
    )


class _Layout:
    def __init__(self, report: NightReport, labels: Mapping[str, str]) -> None:
        self._report = report
        self._sales = report.sales
        self._labels = labels

    def _section(
        self, title: str, columns: Sequence[str], rows: Sequence[Row], total: Row | None = None
    ) -> Section:
        labels = self._labels
        total = total and [labels["total"], *total]
        return Section(labels[title], [labels[key] for key in columns], rows, total)

    def _label(self, group: str, value: str | None) -> str | None:
        """Translate a stored value. A value of a newer release is shown as it is."""
        return value and self._labels.get(f"{group}-{value}", value)

    def caveats(self) -> Section:
        counts = msgspec.structs.asdict(self._report.caveats)
        rows = [
            [self._labels[key.replace("_", "-")], count] for key, count in counts.items() if count
        ]
        return self._section("caveats", ("item", "quantity"), rows)

    def summary(self) -> Section:
        report = self._report
        figures: dict[str, Cell] = {
            "revenue": Amount(self._sales.revenue),
            "headcount": report.admitted,
            "checked-in": self._sales.checked_in,
            "walk-ins": report.walk_ins,
            "inside": report.headcount.inside,
        }
        if takings := self._sales.takings:
            figures["cash-expected"] = Amount(takings.expected)
            figures["cash-counted"] = Amount(takings.counted)
            figures["difference"] = Amount(takings.difference)
        rows = [[self._labels[key], value] for key, value in figures.items()]
        return self._section("summary", ("item", "total"), rows)

    def channels(self) -> Section:
        sales = self._sales
        rows = [
            (self._label("channel", row.channel), row.tickets, row.checked_in, Amount(row.revenue))
            for row in sales.channels
        ]
        columns = ("channel", "tickets", "checked-in", "revenue")
        total = (sales.tickets, sales.checked_in, Amount(sales.revenue))
        return self._section("by-channel", columns, rows, total)

    def tenders(self) -> Section:
        rows = [(self._label("tender", key), Amount(amount)) for key, amount in self._sales.tenders]
        total = [Amount(self._sales.revenue)]
        return self._section("by-tender", ("tender", "revenue"), rows, total)

    def lines(self) -> Section:
        lines = self._sales.lines
        rows = [
            (
                self._item_name(line.item),
                self._label("kind", line.item.kind),
                self._label("channel", line.item.channel),
                self._label("tender", line.item.tender),
                *_amounts(line.item.price),
                line.quantity,
                *_amounts(line.revenue, line.returned),
            )
            for line in lines
        ]
        columns = ("item", "kind", "channel", "tender", "price", "quantity", "revenue", "returned")
        sums = _amounts(self._sales.revenue, sum(line.returned for line in lines))
        return self._section("by-price", columns, rows, [*[None] * 5, *sums])

    def _item_name(self, item: Item) -> str:
        is_standard = (item.kind, item.name) == ("ticket", "STANDARD")
        return self._labels["standard"] if is_standard else item.name

    def shifts(self) -> Section:
        rows = [
            (
                *(row.cashier, row.device_name, row.opened_at),
                row.counted_at or self._labels["not-counted"],
                *_shift_cells(row.takings),
            )
            for row in self._sales.shifts
        ]
        columns = (
            *("cashier", "device", "opened", "closed"),
            *("tickets", "free-tickets", "cash", "card", "voided"),
        )
        total = [None, None, None, *_shift_cells(self._sales.takings)]
        return self._section("shifts", columns, rows, total)

    def drawers(self) -> Section:
        shifts = self._sales.shifts
        rows = [(row.cashier, *_drawer_cells(row.takings)) for row in shifts if row.takings]
        columns = (
            *("cashier", "float", "cash", "paid-in", "paid-out"),
            *("expected", "counted", "difference", "late"),
        )
        total = _drawer_cells(self._sales.takings or Takings())
        return self._section("drawers", columns, rows, total)

    def adjustments(self) -> Section:
        rows = [
            (
                *(row.reason, self._labels[row.kind], row.at, row.cashier),
                *(self._report.decided_by(row), Amount(row.amount)),
            )
            for row in self._sales.adjustments
        ]
        columns = ("reason", "kind", "time", "cashier", "decided-by", "amount")
        return self._section("adjustments", columns, rows)

    def tables(self) -> Section:
        rows = [
            (
                " · ".join(filter(None, (row.zone, row.table))),
                *(row.order_number, self._label("state", row.state)),
                *(row.party_size, row.checked_in),
                *_amounts(row.deposit, row.balance_paid, row.balance_due, row.minimum_spend),
            )
            for row in self._sales.tables
        ]
        columns = (
            *("table", "order", "state", "guests", "checked-in"),
            *("deposit", "balance-paid", "balance-due", "minimum-spend"),
        )
        return self._section("tables", columns, rows)

    def add_ons(self) -> Section:
        add_ons = self._sales.add_ons
        rows = [(row.name, row.sold, row.redeemed, Amount(row.revenue)) for row in add_ons]
        return self._section("add-ons", ("kind-add-on", "quantity", "redeemed", "revenue"), rows)

    def hosts(self) -> Section:
        rows = [
            (row.name or self._labels["no-host"], row.guests, row.checked_in, row.allowance)
            for row in self._sales.hosts
        ]
        return self._section("hosts", ("host", "guests", "checked-in", "allowance"), rows)

    def arrivals(self) -> Section:
        return self._section("arrivals", ("from", "entries"), self._report.headcount.arrivals)

    def devices(self) -> Section:
        rows = [
            (
                row.name or self._labels["removed-device" if row.id else "no-device"],
                *(row.scans, row.rejected, row.undos, row.overrides, row.conflicts),
                row.last_seen_at,
            )
            for row in self._report.devices
        ]
        columns = ("device", "scans", "rejected", "undos", "overrides", "conflicts", "last-seen")
        return self._section("devices", columns, rows)

    def redemptions(self) -> Section:
        rows = [
            (
                row.name or self._labels["removed-device"],
                *(row.redemptions, row.redemption_undos, row.redemption_conflicts),
            )
            for row in self._report.devices
            if row.redemptions or row.redemption_undos
        ]
        return self._section("redemptions", ("device", "scans", "undos", "conflicts"), rows)
