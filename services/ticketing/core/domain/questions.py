"""The questions that an organizer asks in the checkout, and the checks of their answers (ADR 137).

A question has no ID. An answer names it by its wording, so that rewording a question never changes
what an earlier buyer has answered or agreed to.
"""

from collections.abc import Collection, Sequence
from typing import Final, Literal

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import InvalidError

QuestionKind = Literal["text", "choice", "checkbox"]
AnswerValue = str | bool
QuestionScope = Literal["order", "ticket"]
MAX_QUESTIONS: Final = 10
MAX_LABEL: Final = 200
MAX_OPTIONS: Final = 20
MIN_OPTIONS: Final = 2
MAX_OPTION: Final = 80
MAX_ANSWER: Final = 200


class Question(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """One question of an event.

    Args:
        label: the wording, which is unique in the event.
        is_required: whether the buyer must answer. A required checkbox must be ticked.
        type_ids: the ticket types that the question is limited to. None means all.
    """

    label: str
    kind: QuestionKind
    scope: QuestionScope
    is_required: bool = False
    options: tuple[str, ...] = ()
    type_ids: tuple[str, ...] | None = None

    def applies_to(self, type_ids: Collection[str]) -> bool:
        """Return whether the buyer of these ticket types is asked."""
        return self.type_ids is None or not set(self.type_ids).isdisjoint(type_ids)


class Answer(msgspec.Struct, frozen=True, kw_only=True, rename="camel", omit_defaults=True):
    """An answer, with the wording of its question at that time.

    Args:
        transfer_count: that of the ticket when it was answered, which identifies the attendee.
    """

    question: str
    value: AnswerValue
    transfer_count: int = 0


class Reply(msgspec.Struct, frozen=True):
    """An unchecked answer. `item_index` is the position of its ticket, or None for the order."""

    question: str
    value: AnswerValue
    item_index: int | None = None


def validated(questions: Sequence[Question], type_ids: Collection[str]) -> tuple[Question, ...]:
    """Return the questions with trimmed texts. `type_ids` are the event's ticket types.

    Raises:
        InvalidError: a question is invalid, or two have the same wording.
    """
    checked: dict[str, Question] = {}
    for index, question in enumerate(questions):
        field = f"questions[{index}]"
        label = texts.line(f"{field}.label", question.label, MAX_LABEL)
        if texts.folded(label) in checked:
            raise _invalid(f"{field}.label", "another question has this wording")
        if question.type_ids is not None and not set() < set(question.type_ids) <= set(type_ids):
            raise _invalid(f"{field}.ticketTypeIds", "expected ticket types of this event")
        options = _valid_options(f"{field}.options", question)
        checked[texts.folded(label)] = replace(question, label=label, options=options)
    return tuple(checked.values())


def _valid_options(field: str, question: Question) -> tuple[str, ...]:
    options = tuple(texts.line(field, option, MAX_OPTION) for option in question.options)
    if question.kind != "choice" and options:
        raise _invalid(field, "only a choice has options")
    if question.kind == "choice" and not MIN_OPTIONS <= len(set(options)) == len(options):
        raise _invalid(field, f"expected at least {MIN_OPTIONS} options, without repeats")
    return options


def asked(
    questions: Sequence[Question], scope: QuestionScope, type_ids: Collection[str]
) -> list[Question]:
    """Return the questions for an order or for one ticket, given its ticket types."""
    return [item for item in questions if item.scope == scope and item.applies_to(type_ids)]


def checked_answers(questions: Sequence[Question], replies: Sequence[Reply]) -> tuple[Answer, ...]:
    """Return the answers of one order or ticket, in the order of its questions.

    Raises:
        InvalidError: with the code ``invalid-answers``, if a reply is missing, repeated or invalid,
            or belongs to no question.
    """
    values = {reply.question: reply.value for reply in replies}
    if len(values) < len(replies) or not values.keys() <= {item.label for item in questions}:
        raise answers_error("expected at most one answer to each question that is asked")
    answers = []
    for question in questions:
        value = _checked_value(question, values.get(question.label, ""))
        if question.is_required and not value:
            raise answers_error(f'"{question.label}" is required')
        if value != "":
            answers.append(Answer(question=question.label, value=value))
    return tuple(answers)


def _checked_value(question: Question, value: AnswerValue) -> AnswerValue:
    """Return the value to store. An empty text means that the question was skipped."""
    if isinstance(value, str) and not texts.trimmed(value):
        return ""
    if question.kind == "text" and isinstance(value, str):
        return texts.line("answers", value, MAX_ANSWER)
    if question.kind == "choice" and value in question.options:
        return value
    if question.kind == "checkbox" and isinstance(value, bool):
        return value
    expected = {"text": "a text", "choice": "one of its options", "checkbox": "true or false"}
    raise answers_error(f'"{question.label}" expects {expected[question.kind]}')


def checked_age(confirmed_age: int | None, minimum_age: int | None) -> int | None:
    """Return the age to record. Clients of the old contract confirm none, and are not rejected.

    Raises:
        InvalidError: the minimum age is higher (code ``age-changed``).
    """
    if confirmed_age is None or not minimum_age:
        return None
    if confirmed_age < minimum_age:
        message = f"confirmedAge: the minimum age is {minimum_age}"
        raise InvalidError(message, code="age-changed", field="confirmedAge")
    return minimum_age


def answers_error(reason: str) -> InvalidError:
    """Return the error for answers that do not fit the event's current questions."""
    return InvalidError(f"answers: {reason}", code="invalid-answers", field="answers")


def _invalid(field: str, reason: str) -> InvalidError:
    return InvalidError(f"{field}: {reason}", field=field)
