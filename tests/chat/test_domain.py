"""Validation errors of the chat domain."""

import pytest

from error_assertions import raised_error
from services.chat import domain
from services.chat.domain import MEMBER, ORGANIZATION, Party, User

CLUB = Party("club", User(role=ORGANIZATION))
ANNA, BRUNO = (Party(name, User(role=MEMBER)) for name in ("anna", "bruno"))


@pytest.mark.parametrize(
    ("sender", "recipient", "expected"),
    [(CLUB, CLUB, "another user"), (ANNA, BRUNO, "only message organizations")],
)
def test_invalid_recipient_error_names_recipient_field(
    sender: Party, recipient: Party, expected: str
) -> None:
    field, message = raised_error(lambda: domain.ordered_party_ids(sender, recipient))
    assert field == "recipientId"
    assert expected in message


def test_malformed_id_error_names_its_field() -> None:
    assert raised_error(lambda: domain.event_id("x")) == ("eventId", "eventId: expected a UUID")
    assert raised_error(lambda: domain.conversation_id("x"))[0] == "conversationId"
