"""The rules of reviews, and the field that each refusal names."""

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial

import pytest

from services.contracts.errors import InvalidError
from services.interactions import domain
from services.interactions.domain import Answer, Event, Review

FIRST, SECOND, THIRD = (datetime(2026, 5, day, tzinfo=UTC) for day in (1, 2, 3))
REVIEW = Review(
    id="review",
    event_id="night",
    user_id="anna",
    creator_id="club",
    collaborator_ids=("band",),
    rating=2,
    title="Loud",
    comment="Too loud.",
    created_at=FIRST,
    updated_at=FIRST,
)
night = partial(Event, creator_id="club", collaborator_ids=("band",))


def test_an_edit_keeps_the_title_unless_it_has_one_and_never_the_comment() -> None:
    bare = REVIEW.edited(4, None, None, SECOND)
    full = REVIEW.edited(4, "Good", "Fine.", SECOND)
    assert (bare.title, bare.comment, full.title, full.comment) == ("Loud", None, "Good", "Fine.")
    assert (bare.rating, bare.created_at, bare.updated_at) == (4, FIRST, SECOND)


def test_an_answer_in_other_words_keeps_the_day_of_the_first() -> None:
    found = REVIEW.answered("club", "Sorry.", SECOND).answered("band", "No.", THIRD)
    assert found.answer == Answer(user_id="band", text="No.", created_at=SECOND, updated_at=THIRD)
    assert found.updated_at == FIRST


def test_an_average_has_two_places() -> None:
    assert domain.average(domain.counted([5, 5, 1])) == 3.67
    assert domain.average({}) == 0


@pytest.mark.parametrize(("typed", "kept"), [(None, None), (" \n", None), ("Fine.", "Fine.")])
def test_a_blank_comment_is_none(typed: str | None, kept: str | None) -> None:
    assert domain.comment(typed) == kept


@pytest.mark.parametrize(
    ("field", "check"),
    [
        ("rating", lambda: domain.rating(6)),
        ("title", lambda: domain.title("x" * 201)),
        ("comment", lambda: domain.comment("x" * 5_001)),
        ("text", lambda: domain.answer("x" * 2_001)),
        ("eventId", lambda: domain.check_reviewable(night(status="PUBLISHED"), "anna")),
        ("eventId", lambda: domain.check_reviewable(night(status="COMPLETED"), "band")),
    ],
)
def test_a_refusal_names_its_field(field: str, check: Callable[[], object]) -> None:
    with pytest.raises(InvalidError, match=f"^{field}: ") as refusal:
        check()
    assert refusal.value.field == field
