"""Receipts and credit notes. Their content is fixed when they are issued."""

import uuid
from collections import Counter
from datetime import datetime

import msgspec
from msgspec.structs import replace

from services.ticketing.accounting.domain.sellers import SellerDetails
from services.ticketing.core.domain.add_on_sales import count_add_ons
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order
from services.ticketing.core.domain.totals import ReceiptKind, ReceiptLink, Tax


class Line(msgspec.Struct, frozen=True, rename="camel"):
    """Equal tickets or add-ons. `price` is for one, in minor units, without the booking fee.

    A line with a `party_size` is the deposit for a table, and `name` is its zone.
    """

    name: str
    price: int
    vat_rate: int
    quantity: int
    party_size: int | None = None


class Receipt(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A receipt or credit note. It does not name the buyer, so it survives the buyer's erasure.

    Args:
        number: the position in the seller's sequence, which credit notes share. See
            `format_number`.
        booking_fee: the platform fee that was passed on to the buyer, in minor units.
        taxes: the amounts by VAT rate. On a credit note, these are the amounts credited.
        corrects: the number of the receipt that a credit note or a restoration refers to.
        is_test: whether the payment was simulated.
    """

    id: str
    kind: ReceiptKind
    number: str
    seller_id: str
    seller: SellerDetails
    order_id: str
    order_number: str
    event_title: str
    event_date: str | None
    time_zone: str
    language: str
    currency: str
    issued_at: datetime
    lines: tuple[Line, ...]
    booking_fee: int
    taxes: tuple[Tax, ...]
    corrects: str = ""
    is_test: bool = False

    @property
    def total(self) -> int:
        """The amount including VAT, in minor units."""
        return sum(tax.gross for tax in self.taxes)

    @property
    def link(self) -> ReceiptLink:
        """The reference that the order stores."""
        return ReceiptLink(self.id, self.number, self.kind)

    def credit_note(self, number: str, taxes: tuple[Tax, ...], now: datetime) -> "Receipt":
        """Return a credit note that refers to this receipt and names the same seller."""
        return replace(
            self,
            id=_new_id(),
            kind="credit-note",
            number=number,
            issued_at=now,
            lines=(),
            booking_fee=0,
            taxes=taxes,
            corrects=self.number,
        )

    def restoration(self, number: str, taxes: tuple[Tax, ...], now: datetime) -> "Receipt":
        """Return a further receipt for credited revenue that came back, as after a late win."""
        return replace(self.credit_note(number, taxes, now), kind="receipt")


def for_order(
    order: Order,
    event: Event,
    *,
    seller_id: str,
    seller: SellerDetails,
    number: str,
    now: datetime,
) -> Receipt:
    """Return the receipt for everything that was bought in an order."""
    return Receipt(
        id=_new_id(),
        kind="receipt",
        number=number,
        seller_id=seller_id,
        seller=seller,
        order_id=order.id,
        order_number=order.number,
        event_title=order.checkout.title or event.title or "",
        event_date=event.date,
        time_zone=event.time_zone or "UTC",
        language=order.checkout.language,
        currency=order.currency,
        issued_at=now,
        lines=_lines(order),
        booking_fee=order.booking_fee,
        taxes=order.taxes,
        is_test=order.is_test,
    )


def _lines(order: Order) -> tuple[Line, ...]:
    if booking := order.table:
        deposit = order.total - order.booking_fee
        return (Line(booking.zone_name, deposit, order.tickets[0].vat_rate, 1, booking.party_size),)
    quantities = Counter(
        (ticket.type_name, ticket.admission_price - ticket.booking_fee, ticket.vat_rate)
        for ticket in order.tickets
    )
    quantities.update(count_add_ons(order.tickets))
    return tuple(Line(*key, quantity) for key, quantity in quantities.items())


def _new_id() -> str:
    return f"receipt_{uuid.uuid4()}"


def format_number(series: str, position: int) -> str:
    """Return a document's number. Only documents that follow a restore have a series."""
    return f"{series}-{position:06d}" if series else f"{position:06d}"


def series_name(restored_at: datetime) -> str:
    """Return a series that no earlier restore has used, and that sorts after all earlier ones."""
    return f"R{restored_at:%y%m%d%H%M%S}"
