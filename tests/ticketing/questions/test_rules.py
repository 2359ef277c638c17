"""Which questions and answers are valid."""

from typing import Any

import pytest
from msgspec.structs import replace

from services.contracts.errors import InvalidError
from services.ticketing.core.domain import questions
from services.ticketing.core.domain.questions import Answer, Question, Reply

TEXT = Question(label="Allergies", kind="text", scope="ticket")
CHOICE = Question(label="Size", kind="choice", scope="ticket", options=("S", "M"), is_required=True)
CHECKBOX = Question(label="House rules", kind="checkbox", scope="ticket", is_required=True)
ALL = (TEXT, CHOICE, CHECKBOX)
VALID = {"Size": "M", "House rules": True}


def replies(values: dict[str, Any]) -> list[Reply]:
    return [Reply(label, value) for label, value in values.items()]


@pytest.mark.parametrize(
    ("question", "field"),
    [
        (replace(TEXT, label=" \u200b"), "label"),
        (replace(TEXT, label="SIZE "), "label"),
        (replace(TEXT, options=("a", "b")), "options"),
        (replace(TEXT, kind="choice", options=("a",)), "options"),
        (replace(TEXT, kind="choice", options=("a", "b", " a")), "options"),
        (replace(TEXT, type_ids=()), "ticketTypeIds"),
        (replace(TEXT, type_ids=("vip", "of another event")), "ticketTypeIds"),
    ],
)
def test_invalid_question_is_rejected_with_its_field(question: Question, field: str) -> None:
    with pytest.raises(InvalidError) as raised:
        questions.validated([CHOICE, question], ["vip"])
    assert raised.value.field == f"questions[1].{field}"


def test_answers_are_trimmed_sorted_and_without_skipped_questions() -> None:
    given = questions.checked_answers(ALL, replies({**VALID, "Allergies": " nuts "}))
    assert [answer.value for answer in given] == ["nuts", "M", True]
    given = questions.checked_answers([TEXT, CHOICE], replies({"Allergies": " ", "Size": "S"}))
    assert given == (Answer(question="Size", value="S"),)


@pytest.mark.parametrize(
    "given",
    [
        replies({"House rules": True}),
        replies({**VALID, "Size": " "}),
        replies({**VALID, "Size": "XL"}),
        replies({**VALID, "House rules": False}),
        replies({**VALID, "House rules": "false"}),
        replies({**VALID, "Allergies": True}),
        replies({**VALID, "Allergies": "a\nb"}),
        replies({**VALID, "Not asked": "x"}),
        [*replies(VALID), Reply("Size", "S")],
    ],
)
def test_missing_repeated_or_unfitting_answer_is_rejected(given: list[Reply]) -> None:
    with pytest.raises(InvalidError) as raised:
        questions.checked_answers(ALL, given)
    assert raised.value.field == "answers"


def test_confirmed_age_is_recorded_unless_the_minimum_age_has_risen() -> None:
    assert questions.checked_age(21, 18) == 18
    assert questions.checked_age(18, 0) is None
    assert questions.checked_age(None, 18) is None
    with pytest.raises(InvalidError, match="21"):
        questions.checked_age(18, 21)
