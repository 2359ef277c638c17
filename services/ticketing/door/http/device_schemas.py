"""Request and response bodies of the device routes. Times are in epoch milliseconds."""

import hashlib
from collections.abc import Sequence
from typing import Annotated, Any

import msgspec

from services.kit.http.schemas import Input, View, about
from services.ticketing.core.domain import holders, outside_codes, short_codes
from services.ticketing.core.domain.add_ons import AddOn
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket, door_state
from services.ticketing.core.http.bar_schemas import BarredTicketView
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, EXAMPLE_TICKET
from services.ticketing.core.http.schemas import EXAMPLE_LINK
from services.ticketing.core.http.table_schemas import DoorTableView, door_table_view
from services.ticketing.door.application.scanning import (
    ScanResult,
    UploadResult,
    UploadStatus,
    invalid_scan,
)
from services.ticketing.door.application.sessions import DeviceSession
from services.ticketing.door.domain.devices import DeviceKind
from services.ticketing.door.domain.projection import ticket_state
from services.ticketing.door.domain.scans import Action, ListedConflict, ScanReport
from services.ticketing.door.domain.settings import start_of, to_millis
from services.ticketing.door.domain.verdicts import (
    Gate,
    Presence,
    Reentry,
    Revocation,
    Verdict,
    assigned_gate,
)
from services.ticketing.door.http.add_on_schemas import AddOnRows, DoorAddOnView, add_on_rows

MAX_BATCH = 100
MAX_WALK_INS = 20
MAX_ID_LENGTH = 64
MAX_MILLIS = 10**15
EXAMPLE_TIME = 1_800_000_000_000
EXAMPLE_SCAN = {
    "id": EXAMPLE_ID,
    "sequence": 1,
    "action": "walk-in",
    "deviceTime": EXAMPLE_TIME,
    "clockOffset": 0,
}

Identifier = Annotated[str, msgspec.Meta(pattern="^[A-Za-z0-9_-]+$", max_length=MAX_ID_LENGTH)]
# A browser's monotonic clock has fractions of a millisecond.
Millis = Annotated[float, msgspec.Meta(ge=-MAX_MILLIS, le=MAX_MILLIS)]
Count = Annotated[int, msgspec.Meta(ge=0, le=10**9)]
ScannedText = Annotated[str, msgspec.Meta(max_length=500)]
ServerTime = Annotated[int, about("The server's clock, in epoch milliseconds.")]
ShortCodeHash = Annotated[str, about("Hash of the current short code, with `id` as the salt.")]


class DoorPairingInput(Input, frozen=True):
    """A request to pair a device."""

    code: Annotated[ScannedText, about("The fragment of the pairing URL.", "x")]


class DoorSyncInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A request for changes, with the device's state."""

    cursor: Annotated[str | None, about("The `cursor` of the previous response.", "x")] = None
    unsent_scans: Annotated[Count, about("Length of the upload queue.", 0)] = 0
    device_time: Annotated[Millis | None, about("The device's clock.", EXAMPLE_TIME)] = None


class DoorScanInput(Input, frozen=True, kw_only=True):
    """One scan. Unknown fields are ignored, because the device's app may be newer."""

    id: Annotated[Identifier, about("A random UUID that identifies the scan.", EXAMPLE_ID)]
    sequence: Annotated[Count, about("Position among the device's scans.", 1)]
    action: Annotated[Action, about("What was scanned. Online, only `in` and `out`.", "in")]
    device_time: Annotated[Millis, about("The device's clock at the scan.", EXAMPLE_TIME)]
    clock_offset: Annotated[Millis, about("Server time minus device time, in milliseconds.", 0)]
    code: Annotated[ScannedText | None, about("The scanned text or short code.", EXAMPLE_LINK)] = (
        None
    )
    ticket_id: Annotated[
        Identifier | None,
        about("Another ticket of the code's order. A lead needs no code.", EXAMPLE_TICKET),
    ] = None
    override_reason: Annotated[
        Annotated[str, msgspec.Meta(min_length=1, max_length=200)] | None,
        about("Why a lead admits the ticket regardless of the rules.", "Left to take a call"),
    ] = None
    override_by: Annotated[
        Annotated[str, msgspec.Meta(min_length=1, max_length=60)] | None,
        about("Name of the person who decided the override.", "Ada Rossi"),
    ] = None
    undoes: Annotated[Identifier | None, about("ID of the scan to undo.", EXAMPLE_ID)] = None
    count: Annotated[
        int,
        msgspec.Meta(ge=-MAX_WALK_INS, le=MAX_WALK_INS),
        about("Number of walk-ins. Negative if they leave.", 1),
    ] = 1
    verdict: Annotated[
        Verdict | None, about("In an upload, the verdict that the device showed.", "accepted")
    ] = None
    is_online: Annotated[
        bool, about("In an upload, whether the verdict came from the server.", example=False)
    ] = False
    gate_id: Annotated[
        Identifier | None, about("In an upload, the gate at the time of the scan.", "main")
    ] = None

    def report(self) -> ScanReport:
        """Convert the request to the use cases' type."""
        times = {"device_time": round(self.device_time), "clock_offset": round(self.clock_offset)}
        return msgspec.convert(msgspec.structs.asdict(self) | times, ScanReport)


class DoorBatchInput(Input, frozen=True, kw_only=True):
    """Queued scans."""

    # The items are validated one by one, so that a malformed scan does not block the queue.
    scans: Annotated[
        list[Any],
        msgspec.Meta(max_length=MAX_BATCH, extra_json_schema={"items": {"type": "object"}}),
        about("`DoorScanInput` objects, in the order of `sequence`.", [EXAMPLE_SCAN]),
    ]
    device_time: Annotated[Millis, about("The device's clock now.", EXAMPLE_TIME)]

    def reports(self) -> list[ScanReport | UploadResult]:
        """Return each scan, or its result if it is malformed."""
        return [_parse_scan(item) for item in self.scans]


def _parse_scan(item: object) -> ScanReport | UploadResult:
    try:
        return msgspec.convert(item, DoorScanInput).report()
    except msgspec.ValidationError as error:
        return malformed_item(item, error)


def malformed_item(item: object, error: msgspec.ValidationError) -> UploadResult:
    """Return the result for an item of a batch that does not match its schema."""
    item_id = item.get("id") if isinstance(item, dict) else None
    return invalid_scan(
        item_id[:MAX_ID_LENGTH] if isinstance(item_id, str) else "", str(error)[:200]
    )


class DoorLookupInput(Input, frozen=True):
    """A request for the tickets of a scanned code's order."""

    code: Annotated[ScannedText, about("The scanned text or short code.", EXAMPLE_LINK)]


class DoorGateView(View, frozen=True, kw_only=True):
    """An entrance."""

    id: Annotated[str, about("ID of the gate.")]
    name: Annotated[str, about("Name of the gate.")]
    type_ids: Annotated[
        list[str] | None, about("The accepted ticket types. Absent if all are accepted.")
    ] = None


def gate_view(gate: Gate) -> DoorGateView:
    """Convert a gate to its response type."""
    type_ids = None if gate.type_ids is None else list(gate.type_ids)
    return DoorGateView(id=gate.id, name=gate.name, type_ids=type_ids)


class DoorVerdictRules(View, frozen=True, kw_only=True):
    """The rules that the verdict function takes."""

    gates: Annotated[list[DoorGateView], about("All gates of the event.")]
    valid_from: Annotated[int | None, about("First time of entry.")] = None
    valid_until: Annotated[int | None, about("Time from which entry is rejected.")] = None
    reentry: Annotated[Reentry, about("When a used ticket may enter again.")]
    is_strict: Annotated[bool, about("Whether each ticket is valid at only one gate.")]
    is_cancelled: Annotated[bool, about("Whether the event is cancelled.")]
    revoked_types: Annotated[
        dict[str, Revocation], about("The ticket types that are being refunded, by ID.")
    ]


class DoorOwnDevice(View, frozen=True, kw_only=True):
    """The calling device."""

    id: Annotated[str, about("ID of the device.")]
    name: Annotated[str, about("Name that the organizer chose.")]
    kind: Annotated[DeviceKind, about("Only a lead gets names and can override.")]
    gate_id: Annotated[str, about("ID of the device's gate.")]
    can_sell: Annotated[bool, about("Whether the device is a box office.")] = False
    expires_at: Annotated[int, about("When the device must wipe names and tickets.")]


class DoorEventView(View, frozen=True, kw_only=True):
    """An event, as a device shows it."""

    id: Annotated[str | None, about("ID of the event. Absent for another event.")] = None
    title: Annotated[str, about("Title of the event.")]
    starts_at: Annotated[int | None, about("Start of the event.")] = None
    time_zone: Annotated[str | None, about("Time zone of the venue.")] = None
    minimum_age: Annotated[int | None, about("Minimum age for entry, in years.")] = None


def _event_view(event: Event, event_id: str | None = None) -> DoorEventView:
    return DoorEventView(
        id=event_id,
        title=event.title or "",
        starts_at=start_of(event),
        time_zone=event.time_zone or None,
        minimum_age=event.minimum_age or None,
    )


class DoorTypeView(View, frozen=True):
    """A ticket type, without its price or sales."""

    id: Annotated[str, about("ID of the ticket type.")]
    name: Annotated[str, about("Name of the ticket type.")]


class DoorKeyView(View, frozen=True):
    """A key for verifying ticket codes."""

    kid: Annotated[str, about("Key ID, which ticket codes refer to.")]
    x: Annotated[str, about("The Ed25519 public key, base64url.")]


class DoorConfig(View, frozen=True, kw_only=True):
    """Everything except tickets that a device needs to work offline."""

    device: Annotated[DoorOwnDevice, about("The calling device.")]
    event: Annotated[DoorEventView, about("The device's event.")]
    rules: Annotated[DoorVerdictRules, about("The event's rules.")]
    ticket_types: Annotated[list[DoorTypeView], about("All ticket types of the event.")]
    has_door_payments: Annotated[bool, about("Whether there are door prices or tables.")] = False
    add_ons: Annotated[list[DoorAddOnView] | None, about("In a sync, the event's add-ons.")] = None
    keys: Annotated[list[DoorKeyView], about("All verification keys.")]
    server_time: ServerTime


def config_view(
    session: DeviceSession, server_time: int, add_ons: Sequence[AddOn] = ()
) -> DoorConfig:
    """Convert a session to the device's configuration."""
    device = session.device
    rules = session.rules
    return DoorConfig(
        device=DoorOwnDevice(
            id=device.id,
            name=device.name,
            kind=device.kind,
            gate_id=device.gate_id,
            can_sell=device.can_sell,
            expires_at=session.expires_at,
        ),
        event=_event_view(session.event, device.event_id),
        rules=DoorVerdictRules(
            gates=[gate_view(gate) for gate in rules.gates],
            valid_from=rules.valid_from,
            valid_until=rules.valid_until,
            reentry=rules.reentry,
            is_strict=rules.is_strict,
            is_cancelled=rules.is_cancelled,
            revoked_types=dict(rules.revoked_types),
        ),
        ticket_types=[DoorTypeView(item.id, item.name) for item in session.ticket_types],
        has_door_payments=any(item.door_terms or item.zone for item in session.ticket_types),
        add_ons=[DoorAddOnView(item.id, item.name) for item in add_ons] or None,
        keys=[DoorKeyView(kid, x) for kid, x in session.public_keys.items()],
        server_time=server_time,
    )


class DoorTicketRow(View, frozen=True, kw_only=True):
    """A ticket's state at the door."""

    id: Annotated[str, about("ID of the ticket.")]
    type_id: Annotated[str, about("ID of the ticket type.")]
    generation: Annotated[int, about("Codes of earlier generations are rejected.")] = 0
    short_code_hash: ShortCodeHash
    revoked: Annotated[Revocation | None, about("Why the ticket is not valid.")] = None
    presence: Annotated[Presence | None, about("Absent before the first entry.")] = None
    valid_until: Annotated[int | None, about("The guest list's cut-off.")] = None
    table: Annotated[DoorTableView | None, about("The booking of a guest at a table.")] = None
    scanned_at: Annotated[int | None, about("Time of the scan that caused `presence`.")] = None
    gate_id: Annotated[str | None, about("Gate of the scan that caused `presence`.")] = None
    add_ons: AddOnRows = None
    name: Annotated[str | None, about("For a lead, the attendee's name.")] = None
    group: Annotated[str | None, about("For a lead, equal for one holder in an order.")] = None
    is_guest: Annotated[bool, about("For a lead, whether this is a guest list entry.")] = False
    note: Annotated[str | None, about("For a lead, the note of a guest list entry.")] = None
    host: Annotated[str | None, about("For a lead, the host of a guest list entry.")] = None


def ticket_row(session: DeviceSession, order: Order, ticket: Ticket) -> DoorTicketRow:
    """Convert a ticket to what a device may know about it."""
    state = ticket_state(order, ticket)
    door = door_state(ticket)
    short_code = session.short_code(ticket.id, ticket.generation)
    row = DoorTicketRow(
        id=ticket.id,
        type_id=ticket.type_id,
        generation=ticket.generation,
        short_code_hash=short_codes.salted_hash(ticket.id, short_code),
        revoked=state.revoked,
        presence=state.presence,
        valid_until=state.valid_until,
        table=door_table_view(order),
        scanned_at=to_millis(door.scanned_at) if door.scanned_at else None,
        gate_id=door.gate_id,
        add_ons=add_on_rows(ticket),
    )
    if not session.device.is_lead:
        return row
    group = hashlib.sha256(f"{order.id}{ticket.holder_id or ''}".encode()).hexdigest()[:12]
    hides_name = session.hides_names and not order.is_issued_by_organizer
    return msgspec.structs.replace(
        row,
        name=None if hides_name else ticket.attendee_name,
        group=group if _group_size(order, ticket) > 1 else None,
        is_guest=order.guest is not None and order.guest.kind == "guest-list",
        note=(order.guest and order.guest.note) or None,
        host=(order.guest and order.guest.host) or None,
    )


def _group_size(order: Order, ticket: Ticket) -> int:
    return len(holders.door_group(order, ticket).tickets)


def ticket_rows(session: DeviceSession, *orders: Order) -> list[DoorTicketRow]:
    """Convert all tickets of the orders for a device."""
    return [ticket_row(session, order, ticket) for order in orders for ticket in order.tickets]


class DoorSealedRow(View, frozen=True, kw_only=True):
    """A ticket of generation 0 that only its short code or its outside code identifies."""

    id: Annotated[str, about("ID of the row.")]
    type_id: Annotated[str, about("ID of the ticket type.")]
    short_code_hash: ShortCodeHash
    sealed_id: Annotated[str, about("The ticket's UUID, encrypted with the short code.")]
    add_ons: AddOnRows = None


def sealed_rows(session: DeviceSession, *orders: Order) -> list[DoorSealedRow]:
    """Convert all tickets of the orders without revealing their IDs, which are credentials."""
    return [
        _sealed_row(
            ticket, short_codes.seal(ticket.id, session.short_code(ticket.id, ticket.generation))
        )
        for order in orders
        for ticket in order.tickets
        if order.outside is None
    ]


def outside_rows(*orders: Order) -> list[DoorSealedRow]:
    """Return the rows by which a device recognizes the codes of the orders' outside tickets."""
    rows = []
    for order in orders:
        if code := order.outside and outside_codes.parse(order.outside.code):
            ticket = order.tickets[0]
            row_id = outside_codes.row_id(order.event_id, code)
            rows.append(_sealed_row(ticket, short_codes.seal(ticket.id, code, row_id)))
    return rows


def _sealed_row(ticket: Ticket, sealed: short_codes.Sealed) -> DoorSealedRow:
    return DoorSealedRow(
        id=sealed.salt,
        type_id=ticket.type_id,
        short_code_hash=sealed.short_code_hash,
        sealed_id=sealed.sealed_id,
        add_ons=add_on_rows(ticket),
    )


class DoorPairingView(View, frozen=True, kw_only=True):
    """A paired device."""

    token: Annotated[str, about("The device token. It is shown only once.")]
    config: Annotated[DoorConfig, about("The device's configuration.")]


class DoorSyncView(View, frozen=True, kw_only=True):
    """A page of changes."""

    cursor: Annotated[str, about("The `cursor` of the next request.")]
    has_more: Annotated[bool, about("Whether to request the next page immediately.")]
    is_reset: Annotated[bool, about("Whether to replace all tickets and upload all scans again.")]
    config: Annotated[DoorConfig, about("The configuration. Apply it on the last page.")]
    tickets: Annotated[list[DoorTicketRow], about("The changed tickets.")]
    sealed_tickets: Annotated[
        list[DoorSealedRow], about("Outside tickets, and for a scanner the other new tickets.")
    ]
    barred_tickets: Annotated[
        list[BarredTicketView] | None,
        about("For a lead, all tickets of barred people. Replace the list on the last page."),
    ] = None


class DoorVerdictView(View, frozen=True, kw_only=True):
    """The verdict of an online scan."""

    verdict: Annotated[Verdict, about("`accepted`, or the reason for the rejection.")]
    ticket: Annotated[DoorTicketRow | None, about("The ticket after the scan.")] = None
    assigned_gate_id: Annotated[str | None, about("The ticket's gate in strict mode.")] = None
    order_size: Annotated[int | None, about("The holder's tickets in the order.")] = None
    other_event: Annotated[DoorEventView | None, about("The event of an `other-event`.")] = None
    server_time: ServerTime


def verdict_view(session: DeviceSession, result: ScanResult, server_time: int) -> DoorVerdictView:
    """Convert the result of an online scan to its response."""
    order = result.order
    ticket = result.ticket
    if order is None or ticket is None:
        other = _event_view(result.other_event) if result.other_event else None
        return DoorVerdictView(verdict=result.verdict, other_event=other, server_time=server_time)
    gate = assigned_gate(session.rules.gates, ticket.id, ticket.type_id)
    return DoorVerdictView(
        verdict=result.verdict,
        ticket=ticket_row(session, order, ticket),
        assigned_gate_id=gate.id if gate and session.rules.is_strict else None,
        order_size=_group_size(order, ticket),
        server_time=server_time,
    )


class DoorUploadView(View, frozen=True, kw_only=True):
    """What happened to an uploaded scan."""

    id: Annotated[str, about("ID of the scan.")]
    status: Annotated[UploadStatus, about("Every status removes the scan from the queue.")]
    conflict: Annotated[ListedConflict | None, about("The conflict of a stored scan.")] = None
    detail: Annotated[str | None, about("Why the scan is invalid.")] = None


class DoorBatchView(View, frozen=True, kw_only=True):
    """The results of an upload."""

    results: Annotated[list[DoorUploadView], about("One result per scan, in the same order.")]
    server_time: ServerTime


def batch_view(results: Sequence[UploadResult], server_time: int) -> DoorBatchView:
    """Convert the results of an upload to its response."""
    views = [
        DoorUploadView(id=item.id, status=item.status, conflict=item.conflict, detail=item.detail)
        for item in results
    ]
    return DoorBatchView(results=views, server_time=server_time)


class DoorOrderView(View, frozen=True):
    """The tickets of an order."""

    tickets: Annotated[list[DoorTicketRow], about("All tickets, including the scanned one.")]
