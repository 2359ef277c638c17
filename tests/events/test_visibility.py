"""Tests of what each viewer sees of an event under moderation measures."""

from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from services.contracts.messages import DELETED_USER_ID
from services.contracts.moderation import ActiveRestrictions
from services.events.domain.event import Event, Location, Status
from services.events.domain.visibility import Visibility

EVENT = Event(
    id="party",
    creator_id="club",
    status=Status.PUBLISHED,
    created_at=datetime(2030, 1, 1, tzinfo=UTC),
    location=Location(name="Teatro Brina", link="https://scam.example"),
    collaborator_ids=("bar", "label"),
    invited_ids=("pub",),
)
HIDDEN_EVENT = ActiveRestrictions(hidden_events=frozenset({"party"}))
HIDDEN_CREATOR = ActiveRestrictions(hidden_users=frozenset({"club"}))
HIDDEN_PARTNERS = ActiveRestrictions(hidden_users=frozenset({"bar", "pub"}))


@pytest.mark.parametrize(
    ("restrictions", "editors"),
    [(HIDDEN_EVENT, ["club"]), (HIDDEN_CREATOR, ["club"]), (HIDDEN_PARTNERS, ["club", "label"])],
)
def test_collaborator_cannot_edit_if_either_side_is_hidden(
    restrictions: ActiveRestrictions, editors: list[str]
) -> None:
    viewers = [Visibility(restrictions, user_id) for user_id in ("club", "bar", "label", None)]
    assert [viewer.viewer_id for viewer in viewers if viewer.allows_editing(EVENT)] == editors


def test_edit_preserves_hidden_collaborators_and_invitees() -> None:
    visibility = Visibility(HIDDEN_PARTNERS)
    redacted = visibility.redact(EVENT)
    assert (redacted.collaborator_ids, redacted.invited_ids) == (("label",), ())
    assert visibility.unredact(EVENT, redacted) == EVENT
    edited = visibility.unredact(EVENT, redacted.with_collaborators(["radio"]))
    assert edited == replace(EVENT, collaborator_ids=("bar",), invited_ids=("radio", "pub"))


def test_buyer_sees_neither_hidden_creator_nor_link() -> None:
    redacted = Visibility(HIDDEN_CREATOR).redact_for_buyer(EVENT)
    assert redacted.creator_id == DELETED_USER_ID
    assert redacted.location == Location(name="Teatro Brina")
