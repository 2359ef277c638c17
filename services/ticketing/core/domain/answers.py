"""Adds answers to orders and tickets, and reads those of the current buyer and attendees.

Release 0.2.0 erases and transfers without removing answers. Read them only with `of_order` and
`of_ticket`, which ignore such leftovers. They also hide the answers wherever the names are hidden.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.ticketing.core.domain import questions
from services.ticketing.core.domain.events import Event
from services.ticketing.core.domain.orders import Order, Ticket, type_ids_of
from services.ticketing.core.domain.questions import Answer, Reply


def answered_order(
    order: Order, event: Event, replies: Sequence[Reply], confirmed_age: int | None
) -> Order:
    """Return a copy of a new order with its buyer's answers, or raise `InvalidError`."""
    by_index: dict[int | None, list[Reply]] = {None: []}
    by_index |= {index: [] for index in range(len(order.tickets))}
    for reply in replies:
        if reply.item_index not in by_index:
            raise questions.answers_error("expected the `itemIndex` of one of the items")
        by_index[reply.item_index].append(reply)
    asked = questions.asked(event.questions, "order", type_ids_of(order))
    return replace(
        order,
        answers=questions.checked_answers(asked, by_index[None]),
        tickets=tuple(
            answered_ticket(ticket, event, by_index[index], confirmed_age)
            for index, ticket in enumerate(order.tickets)
        ),
    )


def answered_ticket(
    ticket: Ticket, event: Event, replies: Sequence[Reply], confirmed_age: int | None
) -> Ticket:
    """Return a copy of a ticket with the answers for its new attendee, or raise `InvalidError`."""
    asked = questions.asked(event.questions, "ticket", [ticket.type_id])
    answers = tuple(
        replace(answer, transfer_count=ticket.transfer_count)
        for answer in questions.checked_answers(asked, replies)
    )
    age = questions.checked_age(confirmed_age, event.minimum_age)
    return replace(ticket, answers=answers, confirmed_age=age)


def of_order(order: Order) -> tuple[Answer, ...]:
    """Return the buyer's answers to the questions per order."""
    return () if order.user_id == DELETED_USER_ID else order.answers


def of_ticket(ticket: Ticket) -> tuple[Answer, ...]:
    """Return the answers for a ticket's current attendee."""
    if not ticket.attendee_name:
        return ()
    return tuple(item for item in ticket.answers if item.transfer_count == ticket.transfer_count)


def without_leftovers(order: Order) -> Order:
    """Return a copy without the answers of an erased buyer, or of erased or earlier attendees."""
    tickets = tuple(replace(ticket, answers=of_ticket(ticket)) for ticket in order.tickets)
    return replace(order, answers=of_order(order), tickets=tickets)


def exported(answers: Sequence[Answer], confirmed_age: int | None = None) -> dict[str, object]:
    """Return the fields for a data export. There are none if nothing was asked."""
    fields = {
        "answers": {answer.question: answer.value for answer in answers},
        "confirmedAge": confirmed_age,
    }
    return {name: value for name, value in fields.items() if value}
