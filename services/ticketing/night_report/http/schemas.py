"""The response schema of the night report. Amounts are in major units and include VAT."""

from typing import Annotated

from services.kit.http.schemas import Date, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.ticketing.core.domain.events import venue_zone
from services.ticketing.core.domain.money import major
from services.ticketing.door.http.organizer_schemas import DoorArrivals
from services.ticketing.night_report.domain.report import (
    MAX_ADJUSTMENTS,
    AdjustmentKind,
    DeviceRow,
    Line,
    LineKind,
    NightReport,
    ShiftRow,
    TableRow,
    TableState,
    Takings,
)

Channel = Annotated[
    str, about("`online`, `door`, `guest-list` or `imported`. Later releases can add values.")
]
Revenue = Annotated[float, about("Revenue after refunds and voids, without open shifts.")]
CheckedIn = Annotated[int, about("Number of people who have entered with their ticket.")]


class NightHeadcountView(View, frozen=True, kw_only=True):
    """The people of all channels, including the door sales of open shifts."""

    tickets: Annotated[int, about("Number of people with a ticket. Add-ons do not count.")]
    checked_in: CheckedIn
    walk_ins: Annotated[int, about("Number of people who have entered without a ticket.")]
    admitted: Annotated[int, about("`checkedIn` plus `walkIns`. A re-entry does not count.")]
    inside: Annotated[int, about("Number of people who have not been checked out.")]


class NightChannelView(View, frozen=True, kw_only=True):
    """The people and the revenue of one channel."""

    channel: Channel
    tickets: Annotated[int, about("Number of people with a ticket.")]
    checked_in: CheckedIn
    revenue: Revenue


class NightTenderView(View, frozen=True, kw_only=True):
    """The revenue of one tender."""

    tender: Annotated[str, about("`online`, `cash`, or `card` for the organizer's terminal.")]
    revenue: Revenue


class NightLineView(View, frozen=True, kw_only=True):
    """The sales of one item at one price, through one channel and with one tender."""

    channel: Channel
    kind: Annotated[LineKind, about("What was sold.")]
    name: Annotated[str, about("Name of the ticket type, add-on or zone. Empty if it is unknown.")]
    price: Annotated[float | None, about("Price paid per unit. Absent for tables.")] = None
    tender: Annotated[
        str | None, about("`online`, `cash`, `card` or `free`. Absent for the other channels.")
    ] = None
    quantity: Annotated[int, about("Number of units that were not refunded or voided.")]
    revenue: Revenue
    returned: Annotated[float, about("Amount that was refunded, charged back or voided.")]


class NightAddOnView(View, frozen=True, kw_only=True):
    """The sales of one add-on."""

    name: Annotated[str, about("Name of the add-on.")]
    sold: Annotated[int, about("Number of units that were not refunded, or were redeemed.")]
    redeemed: Annotated[int, about("Number of units that were handed out.")]
    revenue: Revenue


class NightTakingsView(View, frozen=True, kw_only=True):
    """The money of counted shifts."""

    tickets: Annotated[int, about("Number of tickets sold and not voided.")]
    free_tickets: Annotated[int, about("How many of these tickets were given for free.")]
    cash: Annotated[float, about("Tickets and table balances paid in cash, after voids.")]
    card: Annotated[float, about("The same for the organizer's card terminal.")]
    voided: Annotated[float, about("Amount of the approved voids.")]
    opening_float: Annotated[float, about("Cash in the drawer at the start.")]
    paid_in: Annotated[float, about("Cash that was added to the drawer.")]
    paid_out: Annotated[float, about("Cash that was taken out of the drawer.")]
    expected: Annotated[float, about("`openingFloat` plus `cash` plus `paidIn` minus `paidOut`.")]
    counted: Annotated[float, about("Cash that was counted.")]
    difference: Annotated[float, about("`counted` minus `expected`.")]
    late: Annotated[float, about("The part of `expected` that was recorded after the count.")]


class NightShiftView(View, frozen=True, kw_only=True):
    """A cashier's shift."""

    id: Annotated[str, about("ID of the shift.")]
    cashier: Annotated[str, about("Name of the cashier. Empty after 90 days.")]
    device_name: Annotated[str, about("Name of the device. Empty after 90 days.")]
    opened_at: Annotated[Timestamp, about("Start of the shift.")]
    counted_at: Annotated[Timestamp | None, about("Time of the count, if there was one.")] = None
    is_closed_without_device: Annotated[bool, about("Whether sales may not have been uploaded.")]
    takings: Annotated[NightTakingsView | None, about("Absent until the count.")] = None


class NightAdjustmentView(View, frozen=True, kw_only=True):
    """A cash movement, the repayment of a table's balance, or a void of a counted shift."""

    kind: Annotated[AdjustmentKind, about("What happened. A `void` was approved.")]
    at: Annotated[Timestamp, about("When the cashier recorded it.")]
    cashier: Annotated[str, about("Name of the cashier. Empty after 90 days.")]
    amount: Annotated[float, about("The cash that was moved, or the payment of a void.")]
    reason: Annotated[str, about("The cashier's reason, if any. Empty after 90 days.")]
    decided_by: Annotated[
        str | None, about("Who decided the void, and which member added their device.")
    ] = None


class NightTableView(View, frozen=True, kw_only=True):
    """A table booking."""

    order_number: Annotated[str, about("Short number of the booking's order.")]
    zone: Annotated[str, about("Name of the zone.")]
    table: Annotated[str | None, about("Name of the table, if one was assigned.")] = None
    state: Annotated[TableState, about("A cancelled booking is listed only if it left money.")]
    party_size: Annotated[int, about("Number of guests that the table was booked for.")]
    checked_in: CheckedIn
    deposit: Annotated[float, about("Amount paid online, after refunds and without add-ons.")]
    balance_paid: Annotated[
        float | None, about("Amount paid at the door. Absent while the shift is open.")
    ] = None
    balance_due: Annotated[float, about("Amount that the box office still has to take.")]
    minimum_spend: Annotated[float, about("What the venue collects at the table. Not revenue.")]


class NightHostView(View, frozen=True, kw_only=True):
    """The guest list entries and complimentary tickets of one host."""

    name: Annotated[str, about("Name of the host. Empty for the guests without one.")]
    allowance: Annotated[int | None, about("The host's limit, if there is one.")] = None
    guests: Annotated[int, about("Number of people, including plus-ones.")]
    checked_in: CheckedIn


class NightDeviceView(View, frozen=True, kw_only=True):
    """The scan log of one device. Door sales are not scans."""

    id: Annotated[str | None, about("ID of the device. Absent for check-ins by accounts.")] = None
    is_by_account: Annotated[bool, about("Whether accounts did this, without a device.")]
    name: Annotated[str | None, about("Name of the device, unless it was deleted.")] = None
    scans: Annotated[int, about("Number of attempts to check a ticket in or out.")]
    rejected: Annotated[int, about("How many of the scans were rejected.")]
    undos: Annotated[int, about("Number of undos.")]
    overrides: Annotated[int, about("Number of rejections that a lead overrode.")]
    conflicts: Annotated[int, about("Number of scans with a conflict.")]
    redemptions: Annotated[int, about("Number of add-on units handed out, even if undone later.")]
    redemption_undos: Annotated[int, about("Number of redemptions that this device undid.")]
    redemption_conflicts: Annotated[int, about("Number of redemptions and undos with a conflict.")]
    last_seen_at: Annotated[
        Timestamp | None, about("Time of the last contact. Anything later is not in the report.")
    ] = None


class NightReportView(View, frozen=True, kw_only=True):
    """The night report of an event. Amounts are in major units of `currency`."""

    event_id: Annotated[str, about("ID of the event.")]
    title: Annotated[str | None, about("Title of the event.")] = None
    night_of: Annotated[Date | None, about("Local date of the event's evening.")] = None
    time_zone: Annotated[str, about("IANA time zone of the venue.")]
    currency: Annotated[str, about("ISO 4217 currency code.")]
    created_at: Annotated[Timestamp, about("Time at which the figures were read.")]
    open_shifts: Annotated[int, about("Number of shifts whose money is not in the report yet.")]
    pending_voids: Annotated[int, about("Number of voids that wait for a decision.")]
    shift_conflicts: Annotated[int, about("Number of shift entries with a conflict.")]
    closed_without_device: Annotated[int, about("Number of shifts closed without their device.")]
    staff_outflows: Annotated[
        int,
        about(
            "Number of approved voids, paid-outs and repayments in counted shifts, except the "
            "voids that the organization's own account approved in the workspace."
        ),
    ]
    unsent_scans: Annotated[int, about("Number of scans that devices last reported as unsent.")]
    revenue: Revenue
    headcount: Annotated[NightHeadcountView, about("The people of all channels.")]
    takings: Annotated[
        NightTakingsView | None, about("The sum of the counted shifts, if there are any.")
    ] = None
    channels: Annotated[list[NightChannelView], about("Sales by channel.")]
    tenders: Annotated[list[NightTenderView], about("Sales by tender.")]
    lines: Annotated[list[NightLineView], about("Sales by price.")]
    add_ons: Annotated[list[NightAddOnView], about("The add-ons that were sold.")]
    shifts: Annotated[list[NightShiftView], about("The shifts, oldest first.")]
    adjustments: Annotated[
        list[NightAdjustmentView],
        about(f"The {MAX_ADJUSTMENTS} largest cash movements and voids, oldest first."),
    ]
    tables: Annotated[list[NightTableView], about("The table bookings, by zone and table.")]
    hosts: Annotated[list[NightHostView], about("Use of the guest list by host.")]
    arrivals: Annotated[list[DoorArrivals], about("Entries for each 15 minutes that had any.")]
    devices: Annotated[list[NightDeviceView], about("Activity by device.")]


def report_view(event_id: str, report: NightReport) -> NightReportView:
    """Convert a night report to its response."""
    sales = report.sales
    currency = report.currency
    caveats = report.caveats
    return NightReportView(
        event_id=event_id,
        title=report.event.title,
        night_of=report.event.night_of,
        time_zone=venue_zone(report.event).key,
        currency=currency,
        created_at=instant_text(report.created_at),
        open_shifts=caveats.open_shifts,
        pending_voids=caveats.pending_voids,
        shift_conflicts=caveats.shift_conflicts,
        closed_without_device=caveats.closed_without_device,
        staff_outflows=caveats.staff_outflows,
        unsent_scans=caveats.unsent_scans,
        revenue=major(sales.revenue, currency),
        headcount=NightHeadcountView(
            tickets=sales.tickets,
            checked_in=sales.checked_in,
            walk_ins=report.walk_ins,
            admitted=report.admitted,
            inside=report.headcount.inside,
        ),
        takings=_takings_view(sales.takings, currency),
        channels=[
            NightChannelView(
                channel=row.channel,
                tickets=row.tickets,
                checked_in=row.checked_in,
                revenue=major(row.revenue, currency),
            )
            for row in sales.channels
        ],
        tenders=[
            NightTenderView(tender=tender, revenue=major(revenue, currency))
            for tender, revenue in sales.tenders
        ],
        lines=[_line_view(line, currency) for line in sales.lines],
        add_ons=[
            NightAddOnView(
                name=row.name,
                sold=row.sold,
                redeemed=row.redeemed,
                revenue=major(row.revenue, currency),
            )
            for row in sales.add_ons
        ],
        shifts=[_shift_view(row, currency) for row in sales.shifts],
        adjustments=[
            NightAdjustmentView(
                kind=row.kind,
                at=instant_text(row.at),
                cashier=row.cashier,
                amount=major(row.amount, currency),
                reason=row.reason,
                decided_by=report.decided_by(row),
            )
            for row in sales.adjustments
        ],
        tables=[_table_view(row, currency) for row in sales.tables],
        hosts=[
            NightHostView(
                name=row.name, allowance=row.allowance, guests=row.guests, checked_in=row.checked_in
            )
            for row in sales.hosts
        ],
        arrivals=[DoorArrivals(instant_text(at), count) for at, count in report.headcount.arrivals],
        devices=list(map(_device_view, report.devices)),
    )


def _line_view(line: Line, currency: str) -> NightLineView:
    item = line.item
    return NightLineView(
        channel=item.channel,
        kind=item.kind,
        name=item.name,
        price=None if item.price is None else major(item.price, currency),
        tender=item.tender,
        quantity=line.quantity,
        revenue=major(line.revenue, currency),
        returned=major(line.returned, currency),
    )


def _takings_view(takings: Takings | None, currency: str) -> NightTakingsView | None:
    if takings is None:
        return None
    return NightTakingsView(
        tickets=takings.tickets,
        free_tickets=takings.free_tickets,
        cash=major(takings.cash, currency),
        card=major(takings.card, currency),
        voided=major(takings.voided, currency),
        opening_float=major(takings.opening_float, currency),
        paid_in=major(takings.paid_in, currency),
        paid_out=major(takings.paid_out, currency),
        expected=major(takings.expected, currency),
        counted=major(takings.counted, currency),
        difference=major(takings.difference, currency),
        late=major(takings.late, currency),
    )


def _shift_view(row: ShiftRow, currency: str) -> NightShiftView:
    return NightShiftView(
        id=row.id,
        cashier=row.cashier,
        device_name=row.device_name,
        opened_at=instant_text(row.opened_at),
        counted_at=instant_text(row.counted_at) if row.counted_at else None,
        is_closed_without_device=row.is_closed_without_device,
        takings=_takings_view(row.takings, currency),
    )


def _table_view(row: TableRow, currency: str) -> NightTableView:
    return NightTableView(
        order_number=row.order_number,
        zone=row.zone,
        table=row.table,
        state=row.state,
        party_size=row.party_size,
        checked_in=row.checked_in,
        deposit=major(row.deposit, currency),
        balance_paid=None if row.balance_paid is None else major(row.balance_paid, currency),
        balance_due=major(row.balance_due, currency),
        minimum_spend=major(row.minimum_spend, currency),
    )


def _device_view(row: DeviceRow) -> NightDeviceView:
    return NightDeviceView(
        id=row.id,
        is_by_account=row.id is None,
        name=row.name,
        scans=row.scans,
        rejected=row.rejected,
        undos=row.undos,
        overrides=row.overrides,
        redemptions=row.redemptions,
        redemption_undos=row.redemption_undos,
        redemption_conflicts=row.redemption_conflicts,
        conflicts=row.conflicts,
        last_seen_at=instant_text(row.last_seen_at) if row.last_seen_at else None,
    )
