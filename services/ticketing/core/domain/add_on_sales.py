"""Adds the add-ons that a buyer has chosen to the tickets of a new order."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from services.contracts.errors import ConflictError, InvalidError
from services.ticketing.core.domain import money
from services.ticketing.core.domain.add_ons import AddOn, TicketAddOn, unavailable_error
from services.ticketing.core.domain.fees import Fee
from services.ticketing.core.domain.orders import Order, Ticket


class AddOnChoice(msgspec.Struct, frozen=True):
    """The number of units of an add-on that a buyer wants on one ticket."""

    add_on_id: str
    quantity: int


def count_add_ons(tickets: Iterable[Ticket]) -> Counter[tuple[str, int, int]]:
    """Return the number of units on some tickets, by name, unit price and VAT rate."""
    units: Counter[tuple[str, int, int]] = Counter()
    for ticket in tickets:
        for add_on in ticket.add_ons:
            units[add_on.name, add_on.unit_price, add_on.vat_rate] += add_on.quantity
    return units


def with_add_ons(
    order: Order, choices: Sequence[Sequence[AddOnChoice]], offered: Sequence[AddOn], fee: Fee
) -> Order:
    """Return a copy of a new order whose ticket prices include the chosen add-ons.

    Args:
        order: the order, priced without add-ons.
        choices: the add-ons for each of its tickets.
        offered: the add-ons of the order's event.
        fee: the event's platform fee. Its fixed part applies once per order.

    Raises:
        InvalidError: a ticket has an add-on twice or too often, or the order books a table.
        ConflictError: an add-on is not on sale, or the total is too high for one payment.
    """
    if not any(choices):
        return order
    if order.table is not None:
        raise InvalidError("addOns: expected none for a table booking", field="addOns")
    on_sale = {item.id: item for item in offered if item.is_on_sale}
    lines = [_lines(ticket_choices, on_sale, order.currency) for ticket_choices in choices]
    prices = [line.price for ticket_lines in lines for line in ticket_lines]
    if order.total + sum(prices) > money.MAX_AMOUNT:
        message = f"items: an order can cost at most {money.format_maximum(order.currency)}"
        raise ConflictError(message, code="payment-rejected", field="items")
    total_fee = (replace(fee, fixed=0) if order.total else fee).on(sum(prices), order.currency)
    unit = money.step(order.currency)
    fees = iter(money.allocate(min(total_fee, sum(prices)), prices, unit=unit))
    tickets = tuple(
        replace(
            ticket,
            price=ticket.price + sum(line.price for line in ticket_lines),
            add_ons=tuple(replace(line, fee=next(fees)) for line in ticket_lines),
        )
        for ticket, ticket_lines in zip(order.tickets, lines, strict=True)
    )
    return replace(order, tickets=tickets)


def _lines(
    choices: Sequence[AddOnChoice], on_sale: Mapping[str, AddOn], currency: str
) -> list[TicketAddOn]:
    if len({choice.add_on_id for choice in choices}) < len(choices):
        raise InvalidError("addOns: expected each add-on once per ticket", field="addOns")
    lines = []
    for choice in choices:
        add_on = on_sale.get(choice.add_on_id)
        if add_on is None or add_on.currency != currency:
            raise unavailable_error()
        if not 1 <= choice.quantity <= add_on.max_per_ticket:
            message = f"addOns: expected 1 to {add_on.max_per_ticket} of {add_on.name} per ticket"
            raise InvalidError(message, field="addOns")
        lines.append(
            TicketAddOn(
                id=add_on.id,
                name=add_on.name,
                unit_price=add_on.price,
                quantity=choice.quantity,
                vat_rate=add_on.vat_rate,
            )
        )
    return lines
