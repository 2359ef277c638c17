"""Request and response schemas for ticket types. Prices are in major units."""

from collections.abc import Sequence
from datetime import datetime
from functools import partial
from typing import Annotated, Any

from msgspec import UNSET, Meta, UnsetType

from services.contracts.errors import InvalidError
from services.contracts.messages import EventStatus
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text, utc
from services.ticketing.catalog.application.ticket_types import PhaseTerms, Terms
from services.ticketing.core.domain.buyer_limits import DEFAULT_BUYER_LIMIT
from services.ticketing.core.domain.money import major
from services.ticketing.core.domain.ticket_types import MAX_NAME, MAX_QUANTITY, TicketType
from services.ticketing.core.domain.totals import MAX_VAT_PERCENT
from services.ticketing.core.http.schemas import EXAMPLE_TIME, InputTime, optional_time

Price = Annotated[
    float,
    about(
        "Ticket price in major units, such as dollars. With the booking fee, it can have up to "
        "eight digits in minor units: 999,999.99 USD or 99,999,999 JPY.",
        15.0,
    ),
]
Quantity = Annotated[
    int, Meta(description=f"Total number of tickets, from 1 to {MAX_QUANTITY}.", examples=[100])
]


class PhaseInput(Input, frozen=True, forbid_unknown_fields=True):
    """A price that applies until a time or a quantity, whichever is first. One is required."""

    price: Price
    until: Annotated[
        InputTime | None, about("Time at which the next price takes effect.", EXAMPLE_TIME)
    ] = None
    quantity: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | None,
        about("The phase ends when this many are held or sold, including earlier phases.", 100),
    ] = None
    name: Annotated[str | None, about("Label that buyers see.", "Early bird")] = None


class TicketTypeChange(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Changes to a ticket type. Omitted fields keep their value."""

    price: Price
    quantity: Quantity
    description: Annotated[
        str | UnsetType | None, about("Description of what the ticket includes.", "Incl. a drink")
    ] = UNSET
    currency: Annotated[
        str | UnsetType,
        about(
            "ISO 4217 currency code, shared by all tickets of the event. `getPaymentSettings` "
            "lists the allowed currencies and the default.",
            "EUR",
        ),
    ] = UNSET
    sale_start: Annotated[
        InputTime | UnsetType | None, about("Start of the sale period.", "2026-01-01T09:00:00Z")
    ] = UNSET
    sale_end: Annotated[
        InputTime | UnsetType | None, about("End of the sale period.", EXAMPLE_TIME)
    ] = UNSET
    phases: Annotated[
        list[PhaseInput] | UnsetType,
        about("Price phases before `price`, in the order in which they apply.", []),
    ] = UNSET
    buyer_limit: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)] | UnsetType | None,
        about("Maximum number of tickets of this type per buyer, across all orders.", 4),
    ] = UNSET
    vat_rate: Annotated[
        float | UnsetType,
        about(f"VAT rate from 0 to {MAX_VAT_PERCENT} percent. Prices include VAT.", 7.0),
    ] = UNSET
    passes_fee: Annotated[
        bool | UnsetType,
        about("Whether buyers pay the platform fee on top of the price.", example=False),
    ] = UNSET
    is_hidden: Annotated[
        bool | UnsetType,
        about("Whether buyers need a promo code that names this type.", example=False),
    ] = UNSET
    serves_waiting_lists: Annotated[
        bool | UnsetType,
        about(
            "Whether the people who wait for the event's other ticket types get the first chance "
            "when this type goes on sale. The default is true.",
            example=True,
        ),
    ] = UNSET


class TicketTypeInput(TicketTypeChange, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new ticket type."""

    type: Annotated[
        str, about(f"Ticket type name, such as VIP. At most {MAX_NAME} characters.", "STANDARD")
    ]


class PhaseView(View, frozen=True, kw_only=True):
    """A price that applies until a time or a quantity, whichever is first."""

    until: Annotated[
        Timestamp,
        about("End of the phase. It is in the year 9999 if the phase ends only by `quantity`."),
    ]
    quantity: Annotated[
        int | None,
        about("The phase ends when this many are held or sold, including earlier phases."),
    ] = None
    price: Annotated[float, about("The organizer's price during the phase, in major units.")]
    total_price: Annotated[float, about("`price` plus any booking fee.")]
    name: Annotated[str | None, about("Label that buyers see, such as `Early bird`.")] = None


class TicketTypeView(View, frozen=True, kw_only=True):
    """A ticket type."""

    id: Annotated[str, about("ID of the ticket type.")]
    event_id: Annotated[str, about("ID of the event.")]
    type: Annotated[str, about("Name of the ticket type, such as VIP.")]
    description: Annotated[str | None, about("What the ticket includes.")] = None
    price: Annotated[
        float, about("Current total for one ticket in major units, including any booking fee.")
    ]
    base_price: Annotated[float, about("The organizer's current price, without the booking fee.")]
    last_price: Annotated[float, about("The organizer's price after all phases.")]
    last_total_price: Annotated[float, about("`lastPrice` plus any booking fee.")]
    fee: Annotated[float, about("Platform fee for one ticket at the current price.")]
    passes_fee: Annotated[bool, about("Whether buyers pay `fee` as a booking fee.")]
    vat_rate: Annotated[float, about("VAT rate in percent. All prices include VAT.")]
    currency: Annotated[str, about("ISO 4217 currency code.")]
    available_quantity: Annotated[int, about("Number of tickets that can still be bought.")]
    sold_quantity: Annotated[
        int, about("Number of sold tickets plus `heldQuantity` and `withheldQuantity`.")
    ]
    total_quantity: Annotated[int, about("Sum of `availableQuantity` and `soldQuantity`.")]
    is_sold_out: Annotated[bool, about("Whether `availableQuantity` is 0.")]
    held_quantity: Annotated[int, about("Number of tickets reserved by unpaid orders.")]
    resale_quantity: Annotated[
        int | None,
        about(
            "Number of tickets for resale, including those in waiting list offers. Absent if 0. "
            "They can cost less than `price`, so request a quote.",
            1,
        ),
    ] = None
    resale_price: Annotated[
        float | None,
        about(
            "Total for the caller's next ticket, including any booking fee. Present if that is a "
            "resale ticket that costs less than `price`. Show it instead of `price`.",
            12.0,
        ),
    ] = None
    withheld_quantity: Annotated[
        int,
        about(
            "Number of unsold tickets that are not on general sale: they are allotted, wanted by "
            "the waiting list, or beyond the event's capacity."
        ),
    ] = 0
    allotted_quantity: Annotated[
        int, about("Number of tickets set aside for guests, codes, waiting list offers or resale.")
    ] = 0
    waiting_quantity: Annotated[
        int, about("Number of tickets that the waiting list wants, not counting open offers.")
    ] = 0
    requested_quantity: Annotated[
        int | None, about("Quantity that the organizer set. Present while more are taken.")
    ] = None
    sale_start: Annotated[Timestamp | None, about("Start of the sale period, if limited.")] = None
    sale_end: Annotated[Timestamp | None, about("End of the sale period, if limited.")] = None
    phases: Annotated[
        Sequence[PhaseView], about("Prices before `lastPrice`, in the order in which they apply.")
    ] = ()
    buyer_limit: Annotated[int | None, about("Maximum tickets of this type per buyer.")] = None
    current_phase: Annotated[
        int | None, about("Index of the current entry of `phases`. Absent once all have ended.")
    ] = None
    left_at_price: Annotated[
        int | None, about("Available tickets at `price`. Present if a quantity ends the phase.")
    ] = None
    skips_waiting_lists: Annotated[
        bool | None, about("True if the organizer has switched `servesWaitingLists` off.")
    ] = None
    is_hidden: Annotated[bool, about("Whether buyers need a promo code that names this type.")] = (
        False
    )


class BuyerLimitInput(Input, frozen=True, forbid_unknown_fields=True):
    """The limit on tickets per buyer for an event."""

    buyer_limit: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_QUANTITY)],
        about(
            f"Counts held and sold tickets of all types. The default is {DEFAULT_BUYER_LIMIT}.", 4
        ),
    ]


class EventInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new event, as sent by the service that created it."""

    creator_id: str
    status: EventStatus
    title: Annotated[str, Meta(min_length=1)] | None = None
    date: str | None = None
    collaborator_ids: tuple[str, ...] = ()


def terms(body: TicketTypeChange) -> Terms:
    """Convert a request body to a ticket type's price and sale settings, with times in UTC."""
    return Terms(
        price=body.price,
        quantity=body.quantity,
        description=body.description,
        currency=body.currency,
        sale_start=_utc("saleStart", body.sale_start),
        sale_end=_utc("saleEnd", body.sale_end),
        phases=body.phases
        if body.phases is UNSET
        else [
            PhaseTerms(_utc("phases", phase.until), phase.price, phase.quantity, phase.name)
            for phase in body.phases
        ],
        is_hidden=body.is_hidden,
        serves_waiting_lists=body.serves_waiting_lists,
        buyer_limit=body.buyer_limit,
        vat_rate=body.vat_rate,
        passes_fee=body.passes_fee,
    )


def _utc(field: str, moment: Any) -> Any:
    if not isinstance(moment, datetime):
        return moment
    try:
        return utc(moment)
    except ValueError as error:
        raise InvalidError(f"{field}: {error}", field=field) from error


def ticket_type_view(
    ticket_type: TicketType, now: datetime, resale_price: int | None = None
) -> TicketTypeView:
    """Convert a ticket type to its response schema. `resale_price` is a listing's price."""
    amount = partial(major, code=ticket_type.currency)
    base_price = ticket_type.price_at(now)
    current_phase = ticket_type.phase_at(now)
    return TicketTypeView(
        id=ticket_type.id,
        event_id=ticket_type.event_id,
        type=ticket_type.name,
        description=ticket_type.description,
        price=amount(ticket_type.with_booking_fee(base_price)),
        base_price=amount(base_price),
        last_price=amount(ticket_type.price),
        last_total_price=amount(ticket_type.with_booking_fee(ticket_type.price)),
        fee=amount(ticket_type.fee_on(base_price)),
        passes_fee=ticket_type.passes_fee,
        vat_rate=ticket_type.vat_rate / 100,
        currency=ticket_type.currency,
        available_quantity=ticket_type.available,
        # Old editors send the total back as the quantity, and expect it to be available + sold.
        sold_quantity=ticket_type.total - ticket_type.available,
        resale_quantity=ticket_type.awaiting_resale or None,
        resale_price=amount(ticket_type.with_booking_fee(resale_price))
        if resale_price is not None and resale_price < base_price
        else None,
        withheld_quantity=ticket_type.withheld,
        allotted_quantity=ticket_type.allotted,
        waiting_quantity=ticket_type.waiting,
        total_quantity=ticket_type.total,
        requested_quantity=ticket_type.capacity
        if ticket_type.capacity < ticket_type.total
        else None,
        is_sold_out=ticket_type.available == 0,
        held_quantity=ticket_type.held,
        sale_start=optional_time(ticket_type.sale_start),
        sale_end=optional_time(ticket_type.sale_end),
        phases=[
            PhaseView(
                until=instant_text(phase.until),
                quantity=phase.quantity,
                price=amount(phase.price),
                total_price=amount(ticket_type.with_booking_fee(phase.price)),
                name=phase.name,
            )
            for phase in ticket_type.phases
        ],
        buyer_limit=ticket_type.buyer_limit,
        current_phase=ticket_type.phases.index(current_phase) if current_phase else None,
        left_at_price=ticket_type.left_at_price(now, ticket_type.available),
        skips_waiting_lists=not ticket_type.serves_waiting_lists or None,
        is_hidden=ticket_type.is_hidden,
    )
