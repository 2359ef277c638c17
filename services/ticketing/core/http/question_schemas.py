"""The schemas of checkout questions and their answers, and the answers in CSV files."""

from collections.abc import Sequence
from typing import Annotated

from msgspec import Meta

from services.kit.http.schemas import Input, View, about
from services.ticketing.core.domain import answers
from services.ticketing.core.domain.orders import MAX_TICKETS, Order, Ticket
from services.ticketing.core.domain.questions import (
    MAX_ANSWER,
    MAX_LABEL,
    MAX_QUESTIONS,
    Answer,
    AnswerValue,
    Question,
    QuestionKind,
    QuestionScope,
    Reply,
)
from services.ticketing.core.http.csv import escape_formulas

MAX_AGE = 99
EXAMPLE_LABEL = "How did you hear about us?"
ANSWER_ERRORS = ["invalid-answers", "age-changed"]
ConfirmedAge = Annotated[
    Annotated[int, Meta(ge=1, le=MAX_AGE)] | None,
    about("The event's `minimumAge`, once the user has confirmed it for every attendee.", 18),
]


class AnswerInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The answer to one question."""

    question: Annotated[
        str, Meta(max_length=MAX_LABEL), about("The `label` of the question.", EXAMPLE_LABEL)
    ]
    value: Annotated[
        Annotated[str, Meta(max_length=MAX_ANSWER)] | bool,
        about("A text, one of the options, or whether the checkbox is ticked.", "From a friend"),
    ]


class CheckoutAnswerInput(AnswerInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The answer to one question, for the order or for one of its tickets."""

    item_index: Annotated[
        Annotated[int, Meta(ge=0, lt=MAX_TICKETS)] | None,
        about("For a question per ticket, the ticket's position in `items`, from 0.", 0),
    ] = None

    def reply(self) -> Reply:
        """Convert the answer to the use cases' type."""
        return Reply(self.question, self.value, self.item_index)


CheckoutAnswers = Annotated[
    Annotated[list[CheckoutAnswerInput], Meta(max_length=MAX_QUESTIONS * MAX_TICKETS)] | None,
    about("The answers to the questions of `listCheckoutQuestions`.", []),
]


class QuestionView(View, frozen=True, kw_only=True):
    """A checkout question."""

    label: Annotated[str, about("The wording, which also identifies the question.")]
    kind: Annotated[QuestionKind, about("How the question is answered.")]
    scope: Annotated[QuestionScope, about("Whether it is asked once, or for each ticket.")]
    is_required: Annotated[bool, about("Whether it must be answered, or ticked.")]
    options: Annotated[list[str], about("The options of a `choice`.")]
    ticket_type_ids: Annotated[
        list[str] | None, about("The ticket types that it is limited to. Absent means all.")
    ] = None


def question_view(question: Question) -> QuestionView:
    """Convert a question to its response schema."""
    return QuestionView(
        label=question.label,
        kind=question.kind,
        scope=question.scope,
        is_required=question.is_required,
        options=list(question.options),
        ticket_type_ids=None if question.type_ids is None else list(question.type_ids),
    )


class AnswerView(View, frozen=True, kw_only=True):
    """An answer to a checkout question."""

    question: Annotated[str, about("The wording of the question when it was answered.")]
    value: Annotated[str | bool, about("The text or the option, or whether the box was ticked.")]
    ticket_id: Annotated[str | None, about("The ticket, for a question per ticket.")] = None


def answer_views(order: Order) -> list[AnswerView]:
    """Return the answers for an order, followed by those for each of its tickets."""
    groups: list[tuple[str | None, Sequence[Answer]]] = [(None, answers.of_order(order))]
    groups += [(ticket.id, answers.of_ticket(ticket)) for ticket in order.tickets]
    return [
        AnswerView(question=answer.question, value=answer.value, ticket_id=ticket_id)
        for ticket_id, group in groups
        for answer in group
    ]


def answer_cells(order: Order, ticket: Ticket, labels: Sequence[str]) -> list[str]:
    """Return one CSV cell for each question, with the answer for a ticket or for its order."""
    given = (*answers.of_order(order), *answers.of_ticket(ticket))
    values = {answer.question: answer.value for answer in given}
    return [escape_formulas(_text(values.get(label, ""))) for label in labels]


def answers_cell(order: Order) -> str:
    """Return all answers of an order as one CSV cell."""
    names = {ticket.id: f" ({ticket.attendee_name})" for ticket in order.tickets}
    parts = [
        f"{view.question}{names.get(view.ticket_id or '', '')}: {_text(view.value)}"
        for view in answer_views(order)
    ]
    return escape_formulas(" / ".join(parts))


def _text(value: AnswerValue) -> str:
    if isinstance(value, bool):
        return "Yes" if value else "No"
    return value
