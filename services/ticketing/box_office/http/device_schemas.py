"""Bodies of the device routes. Times are in epoch milliseconds, and amounts in minor units."""

from collections.abc import Sequence
from typing import Annotated, Any, TypeVar

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError
from services.kit.http.schemas import Input, View, about
from services.ticketing.box_office.application.device_state import DeviceState, Offer
from services.ticketing.box_office.application.recording import EntryReport, EntryResult
from services.ticketing.box_office.domain import prices
from services.ticketing.box_office.domain.entries import (
    MAX_NAME,
    MAX_REASON,
    MAX_TICKETS_PER_SALE,
    Entry,
    EntryConflict,
    EntryKind,
    SaleLine,
    Tender,
    VoidState,
)
from services.ticketing.box_office.domain.prices import ClosedReason
from services.ticketing.box_office.domain.shifts import Shift
from services.ticketing.core.domain.money import DIGITS, MAX_AMOUNT
from services.ticketing.core.domain.ticket_types import currency_of
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.door.application.scanning import UploadStatus
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.settings import to_millis
from services.ticketing.door.http.device_schemas import (
    EXAMPLE_TIME,
    MAX_BATCH,
    MAX_ID_LENGTH,
    Count,
    Identifier,
    Millis,
    ServerTime,
)

T = TypeVar("T")

# A drawer holds many payments, in currencies with small units too.
MAX_CASH = 1_000 * MAX_AMOUNT
EXAMPLE_LINE = {"typeId": f"ett_{EXAMPLE_ID}", "quantity": 2, "unitPrice": 1000}
EXAMPLE_ENTRY = {
    "id": EXAMPLE_ID,
    "shiftId": EXAMPLE_ID,
    "kind": "open",
    "deviceTime": EXAMPLE_TIME,
    "clockOffset": 0,
    "cashier": "Ada Rossi",
    "amount": 20000,
}
Name = Annotated[str, Meta(min_length=1, max_length=MAX_NAME)]
CurrentShift = Annotated[
    Identifier | None, about("ID of the device's current or last shift.", EXAMPLE_ID)
]


class BoxOfficeSyncInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A request for the state of the box office."""

    shift_id: CurrentShift = None
    unsent_entries: Annotated[Count, about("Length of the upload queue.", 0)]


class BoxOfficeLineInput(Input, frozen=True, kw_only=True):
    """Tickets of one type at one price."""

    type_id: Annotated[Identifier, about("ID of the ticket type.", EXAMPLE_LINE["typeId"])]
    quantity: Annotated[int, Meta(ge=1, le=MAX_TICKETS_PER_SALE), about("Number of tickets.", 2)]
    unit_price: Annotated[
        int, Meta(ge=0, le=MAX_AMOUNT), about("Price per ticket. 0 if the tender is `free`.", 1000)
    ]


class BoxOfficeEntryInput(Input, frozen=True, kw_only=True):
    """One entry of a shift. Unknown fields are ignored, because the device's app may be newer."""

    id: Annotated[Identifier, about("A random UUID that identifies the entry.", EXAMPLE_ID)]
    shift_id: Annotated[Identifier, about("A random UUID that identifies the shift.", EXAMPLE_ID)]
    kind: Annotated[EntryKind, about("What happened. Online, only `sale` and `balance`.", "sale")]
    device_time: Annotated[Millis, about("The device's clock at the entry.", EXAMPLE_TIME)]
    clock_offset: Annotated[Millis, about("Server time minus device time, in milliseconds.", 0)]
    amount: Annotated[
        Annotated[int, Meta(ge=-MAX_CASH, le=MAX_CASH)] | None,
        about("The float, the count, the balance or the movement. Negative if paid out.", 2000),
    ] = None
    tender: Annotated[Tender | None, about("How a sale or a balance was paid.", "cash")] = None
    lines: Annotated[
        Annotated[list[BoxOfficeLineInput], Meta(max_length=MAX_TICKETS_PER_SALE)] | None,
        about(f"The tickets of a sale, at most {MAX_TICKETS_PER_SALE}.", [EXAMPLE_LINE]),
    ] = None
    order_id: Annotated[
        Identifier | None, about("The table booking of a balance.", f"order_{EXAMPLE_ID}")
    ] = None
    replaces_ticket_id: Annotated[
        Identifier | None,
        about("For a sale, the buyer's ticket that missed its cut-off.", f"ticket_{EXAMPLE_ID}"),
    ] = None
    cashier: Annotated[Name | None, about("Name of the cashier who opens.", "Ada Rossi")] = None
    reason: Annotated[
        Annotated[str, Meta(max_length=MAX_REASON)] | None,
        about("Why. Required for a movement and a void, and optional for a sale.", "Wrong tender"),
    ] = None
    target_id: Annotated[
        Identifier | None, about("The payment that a void or an abandon cancels.", EXAMPLE_ID)
    ] = None
    is_online: Annotated[
        bool, about("In an upload, whether the server had accepted the payment.", example=False)
    ] = False

    def report(self) -> EntryReport:
        """Convert the request to the use cases' type, with only the fields of its kind.

        Raises:
            InvalidError: a field that the kind needs is missing or invalid.
        """
        report = EntryReport(
            id=self.id,
            shift_id=self.shift_id,
            kind=self.kind,
            device_time=round(self.device_time),
            clock_offset=round(self.clock_offset),
        )
        if self.kind == "sale":
            return self._sale(report)
        if self.kind == "balance":
            return self._balance(report)
        if self.kind in {"void", "abandon"}:
            reason = _required("reason", self.reason) if self.kind == "void" else ""
            target_id = _required("targetId", self.target_id)
            return replace(report, reason=_printable(reason), target_id=target_id)
        if self.kind == "movement":
            reason = _printable(_required("reason", self.reason))
            return replace(report, amount=_required("amount", self.amount), reason=reason)
        cashier = _required("cashier", self.cashier) if self.kind == "open" else ""
        return replace(report, amount=self._non_negative_amount(), cashier=_printable(cashier))

    def _sale(self, report: EntryReport) -> EntryReport:
        lines = tuple(
            SaleLine(type_id=line.type_id, quantity=line.quantity, unit_price=line.unit_price)
            for line in self.lines or ()
        )
        if not 1 <= sum(line.quantity for line in lines) <= MAX_TICKETS_PER_SALE:
            message = f"lines: expected 1 to {MAX_TICKETS_PER_SALE} tickets"
            raise InvalidError(message, field="lines")
        amount = sum(line.quantity * line.unit_price for line in lines)
        if _required("tender", self.tender) == "free" and amount:
            raise InvalidError("lines: expected a unit price of 0 for a free sale", field="lines")
        report = replace(report, tender=self.tender, is_online=self.is_online)
        report = replace(report, replaces_ticket_id=self.replaces_ticket_id)
        return replace(report, lines=lines, amount=amount, reason=_printable(self.reason or ""))

    def _balance(self, report: EntryReport) -> EntryReport:
        if self.tender not in {"cash", "card"}:
            raise InvalidError("tender: expected cash or card for a balance", field="tender")
        return replace(
            report,
            tender=self.tender,
            is_online=self.is_online,
            amount=_required("amount", self.amount),
            order_id=_required("orderId", self.order_id),
        )

    def _non_negative_amount(self) -> int:
        amount = _required("amount", self.amount)
        if amount < 0:
            raise InvalidError("amount: expected 0 or more", field="amount")
        return amount


def _required(field: str, value: T | None) -> T:
    if value is None or (isinstance(value, str) and not texts.trimmed(value)):
        raise InvalidError(f"{field}: is required for this kind of entry", field=field)
    return value


def _printable(text: str) -> str:
    # A stray character must not cost an entry whose money has already moved.
    return "".join(char if char.isprintable() else " " for char in text).strip()


class BoxOfficeBatchInput(Input, frozen=True, kw_only=True):
    """Queued entries."""

    # The items are validated one by one, so that a malformed entry does not block the queue.
    entries: Annotated[
        list[Any],
        Meta(max_length=MAX_BATCH, extra_json_schema={"items": {"type": "object"}}),
        about("`BoxOfficeEntryInput` objects, oldest first.", [EXAMPLE_ENTRY]),
    ]
    device_time: Annotated[Millis, about("The device's clock now.", EXAMPLE_TIME)]
    shift_id: CurrentShift = None

    def reports(self) -> list[EntryReport | EntryResult]:
        """Return each entry, or its result if it is malformed."""
        return [_parse_entry(item) for item in self.entries]


def _parse_entry(item: object) -> EntryReport | EntryResult:
    try:
        return msgspec.convert(item, BoxOfficeEntryInput).report()
    except (msgspec.ValidationError, InvalidError) as error:
        entry_id = item.get("id") if isinstance(item, dict) else None
        entry_id = entry_id[:MAX_ID_LENGTH] if isinstance(entry_id, str) else ""
        return EntryResult(id=entry_id, status="invalid", detail=str(error)[:200])


class BoxOfficeLeadDecisionInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A lead's decision on a void."""

    void_id: Annotated[Identifier, about("ID of the void.", EXAMPLE_ID)]
    is_approved: Annotated[bool, about("Whether the payment is cancelled.", example=True)]
    decided_by: Annotated[Name, about("Name of the lead.", "Ada Rossi")]
    shift_id: CurrentShift = None


class BoxOfficeOfferPrice(View, frozen=True, kw_only=True):
    """A door price."""

    amount: Annotated[int, about("Price per ticket, in minor units.")]
    until: Annotated[int | None, about("When the price ends. Absent if it does not.")] = None


class BoxOfficeOffer(View, frozen=True, kw_only=True):
    """A ticket type that the box office sells."""

    type_id: Annotated[str, about("ID of the ticket type.")]
    name: Annotated[str, about("Name of the ticket type.")]
    prices: Annotated[list[BoxOfficeOfferPrice], about("The first that has not ended applies.")]
    left: Annotated[int, about("Tickets that the device can sell online, including `allotment`.")]
    allotment: Annotated[int, about("Tickets that it can sell offline, before its unsent sales.")]
    online_price: Annotated[
        int | None, about("Price in the checkout, with fees. Absent if it is not on sale there.")
    ] = None


class BoxOfficeLine(View, frozen=True, kw_only=True):
    """Tickets of one type at one price."""

    type_name: Annotated[str, about("Name of the ticket type.")]
    quantity: Annotated[int, about("Number of tickets.")]
    unit_price: Annotated[int, about("Price per ticket, in minor units.")]


class BoxOfficeVoid(View, frozen=True, kw_only=True):
    """A request to cancel a payment."""

    id: Annotated[str, about("ID of the void.")]
    target_id: Annotated[str, about("ID of the payment.")]
    state: Annotated[VoidState, about("The payment counts until the void is `approved`.")]
    at: Annotated[int, about("Time of the request.")]
    cashier: Annotated[str, about("Name of the cashier.")]
    device_name: Annotated[str, about("Name of the cashier's device.")]
    reason: Annotated[str, about("The cashier's reason. Empty if the payment was abandoned.")]
    amount: Annotated[int, about("Amount of the payment, in minor units.")]
    tender: Annotated[Tender | None, about("Tender of the payment.")] = None
    lines: Annotated[list[BoxOfficeLine], about("The tickets. Empty for a table's balance.")]


class BoxOfficeShiftResult(View, frozen=True, kw_only=True):
    """The result of a count, in minor units."""

    counted: Annotated[int, about("The cash that was counted.")]
    expected: Annotated[int, about("The cash that the entries leave in the drawer.")]
    difference: Annotated[int, about("Counted minus expected.")]
    card: Annotated[int, about("The payments on the organizer's card terminal.")]


class BoxOfficeOwnShift(View, frozen=True, kw_only=True):
    """The device's shift."""

    id: Annotated[str, about("ID of the shift.")]
    voids: Annotated[list[BoxOfficeVoid], about("The latest 200 voids, newest first.")]
    result: Annotated[BoxOfficeShiftResult | None, about("Absent until the count.")] = None


class BoxOfficeState(View, frozen=True, kw_only=True):
    """The box office as the calling device sees it."""

    currency: Annotated[str, about("ISO 4217 code of the event's currency.")]
    currency_digits: Annotated[int, about("Decimal digits of the currency's minor unit.")]
    closed_reason: Annotated[ClosedReason | None, about("Why no ticket is sold now.")] = None
    offers: Annotated[list[BoxOfficeOffer], about("Empty unless the device is a box office.")]
    shift: Annotated[BoxOfficeOwnShift | None, about("Absent if `shiftId` is unknown.")] = None
    pending_voids: Annotated[list[BoxOfficeVoid], about("For a lead, the voids to decide.")]
    server_time: ServerTime


def state_view(session: DeviceSession, state: DeviceState) -> BoxOfficeState:
    """Convert a device's state to its response."""
    currency = currency_of(session.ticket_types)
    return BoxOfficeState(
        currency=currency,
        currency_digits=DIGITS[currency],
        closed_reason=state.closed_reason,
        offers=[_offer_view(session, offer) for offer in state.offers],
        shift=_own_shift_view(state.shift, state.voids) if state.shift else None,
        pending_voids=[_void_view(*pending) for pending in state.decidable_voids],
        server_time=to_millis(session.now),
    )


def _own_shift_view(shift: Shift, voids: Sequence[Entry]) -> BoxOfficeOwnShift:
    views = [_void_view(void, shift) for void in voids]
    return BoxOfficeOwnShift(id=shift.shift_id, voids=views, result=_result_view(shift))


def _offer_view(session: DeviceSession, offer: Offer) -> BoxOfficeOffer:
    ticket_type = offer.ticket_type
    now = session.now
    door_prices = []
    for price in ticket_type.door_terms.prices if ticket_type.door_terms else ():
        end = prices.ends_at(price, session.event)
        door_prices.append(
            BoxOfficeOfferPrice(amount=price.price, until=to_millis(end) if end else None)
        )
    is_public = ticket_type.is_public_at(now) and ticket_type.is_available_at(now)
    is_online = is_public and session.event.is_on_sale_at(now)
    return BoxOfficeOffer(
        type_id=ticket_type.id,
        name=ticket_type.name,
        prices=door_prices,
        left=offer.left,
        allotment=offer.allotment,
        online_price=ticket_type.listed_price_at(now) if is_online else None,
    )


def _void_view(void: Entry, shift: Shift) -> BoxOfficeVoid:
    return BoxOfficeVoid(
        id=void.entry_id,
        target_id=void.target_id or "",
        state=void.void_state or "pending",
        at=to_millis(void.at),
        cashier=shift.cashier,
        device_name=shift.device_name,
        reason=void.reason,
        amount=void.amount,
        tender=void.tender,
        lines=[
            BoxOfficeLine(
                type_name=line.type_name, quantity=line.quantity, unit_price=line.unit_price
            )
            for line in void.lines
        ],
    )


def _result_view(shift: Shift) -> BoxOfficeShiftResult | None:
    if shift.count is None:
        return None
    return BoxOfficeShiftResult(
        counted=shift.count.counted,
        expected=shift.expected,
        difference=shift.difference or 0,
        card=shift.totals.card_sales + shift.totals.card_balances,
    )


class BoxOfficeUploadView(View, frozen=True, kw_only=True):
    """What happened to an uploaded entry."""

    id: Annotated[str, about("ID of the entry.")]
    status: Annotated[UploadStatus, about("Every status removes the entry from the queue.")]
    conflict: Annotated[EntryConflict | None, about("The conflict of a stored entry.")] = None
    detail: Annotated[str | None, about("Why the entry is invalid.")] = None


class BoxOfficeBatchView(View, frozen=True, kw_only=True):
    """The results of an upload."""

    results: Annotated[list[BoxOfficeUploadView], about("One result per entry, in order.")]
    state: Annotated[BoxOfficeState | None, about("Absent if revoked or expired.")] = None
