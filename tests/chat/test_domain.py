"""What chat refuses names its field."""

import pytest

from error_assertions import refusal
from services.chat import domain
from services.chat.domain import MEMBER, ORGANIZATION, Party, User

CLUB = Party("club", User(role=ORGANIZATION))
ANNA, BRUNO = (Party(name, User(role=MEMBER)) for name in ("anna", "bruno"))


@pytest.mark.parametrize(
    ("one", "other", "words"), [(CLUB, CLUB, "somebody else"), (ANNA, BRUNO, "organizations only")]
)
def test_a_recipient_who_cannot_be_written_to(one: Party, other: Party, words: str) -> None:
    field, message = refusal(lambda: domain.sides(one, other))
    assert field == "recipientId"
    assert words in message


def test_ids_that_are_none() -> None:
    assert refusal(lambda: domain.event_id("x")) == ("eventId", "eventId: expected a UUID")
    assert refusal(lambda: domain.conversation_id("x"))[0] == "conversationId"
