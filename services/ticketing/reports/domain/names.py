"""Derives the names by which an order and its tickets can be found."""

from collections.abc import Collection, Mapping

from services.contracts.folding import searchable
from services.ticketing.core.domain.events import User
from services.ticketing.core.domain.orders import Order
from services.ticketing.reports.domain.totals import is_attendee

# Stands for the order itself among the positions of its tickets.
ORDER = -1
TERM_LENGTH = 8
MAX_TERMS = 500
# Replaces the terms of an order that has too many. Every search examines such an order.
ANY_TERM = ""


def user_ids_of(order: Order) -> set[str]:
    """Return the IDs of an order's payer and of the holders of its tickets."""
    return {order.user_id, *(ticket.holder_id for ticket in order.tickets if ticket.holder_id)}


def names_of(order: Order, users: Mapping[str, User]) -> dict[str, set[int]]:
    """Return each searchable name of an order, with the positions of the tickets that it finds.

    The payer's name finds the order, but not a ticket that the payer has transferred.
    """
    payer = users.get(order.user_id, User())
    pairs = [(payer.name, ORDER), (payer.username, ORDER)]
    for position, ticket in enumerate(order.tickets):
        pairs.append((ticket.attendee_name, ORDER))
        if is_attendee(ticket):
            holder = users.get(ticket.holder_id or order.user_id, User())
            pairs += [
                (name, position) for name in (ticket.attendee_name, holder.name, holder.username)
            ]
    names: dict[str, set[int]] = {}
    for name, position in pairs:
        if text := searchable(name):
            names.setdefault(text, set()).add(position)
    return names


def terms_of(names: Collection[str]) -> list[str]:
    """Return the index terms of searchable names. Every part of a word is the start of a term."""
    terms = {
        word[start : start + TERM_LENGTH]
        for name in names
        for word in name.split()
        for start in range(len(word))
    }
    return sorted(terms) if len(terms) <= MAX_TERMS else [ANY_TERM]
