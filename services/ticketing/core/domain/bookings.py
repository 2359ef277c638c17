"""Derives what an order contributes to its event's settlement."""

from collections.abc import Iterator
from operator import add, sub

from services.ticketing.core.domain import money
from services.ticketing.core.domain.orders import Order, PricePart, Ticket, balances
from services.ticketing.core.domain.totals import Totals, taxes_of


def online_revenue(order: Order) -> int:
    """Return what a confirmed order has earned online. Door money is in the shifts (ADR 141)."""
    if order.door_sale is not None:
        return 0
    if order.payment.received:
        return -balances(order)["tickets"]
    return sum(ticket.unrefunded_price for ticket in order.tickets)


def sales_of(order: Order, revenue: int) -> Iterator[tuple[Ticket, PricePart, int]]:
    """Split an order's revenue over its tickets, and then over each admission and add-on."""
    shares = money.allocate(revenue, [ticket.unrefunded_price for ticket in order.tickets])
    for ticket, share in zip(order.tickets, shares, strict=True):
        amounts = money.allocate(share, _weights(ticket))
        for part, amount in zip(ticket.parts, amounts, strict=True):
            yield ticket, part, amount


def _weights(ticket: Ticket) -> list[int]:
    """Return what each part of a ticket has earned. Redeemed units outlast a return in full."""
    prices = [part.price for part in ticket.parts]
    kept = [0, *(add_on.retained for add_on in ticket.add_ons)]
    if not 0 < sum(kept) <= ticket.retained:
        return prices
    others = money.allocate(ticket.retained - sum(kept), list(map(sub, prices, kept)))
    return list(map(add, kept, others))


def totals_of(order: Order) -> Totals:
    """Return the current totals of an order.

    A refund that is not for particular tickets lowers the revenue of all tickets in proportion.
    The fee and the VAT of each ticket shrink with its revenue.
    """
    payment = order.payment
    revenue = -balances(order)["tickets"]
    sales = [(part, share) for _, part, share in sales_of(order, revenue) if share]
    unit = money.step(order.currency)
    fee = sum(money.fraction(part.fee, share, part.price, unit=unit) for part, share in sales)
    fee = min(fee, revenue)
    charged_back = sum(dispute.amount for dispute in payment.disputes if dispute.state == "lost")
    return Totals(
        received=payment.received,
        refunded=payment.received - payment.lost - revenue,
        lost=payment.lost,
        fee=fee,
        held=min(payment.disputed, revenue - fee),
        overdrawn=charged_back - payment.lost,
        taxes=taxes_of((part.vat_rate, share) for part, share in sales),
    )


def needs_booking(order: Order) -> bool:
    """Return whether an order's money has changed since it was last booked."""
    if not order.payment.received or order.booking.is_excluded:
        return False
    return totals_of(order) != order.booking.totals
