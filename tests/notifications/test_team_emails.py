"""The email that invites its recipient to a team."""

import httpx
import pytest

from notifications.test_transactional_emails import Mailroom
from services.contracts.errors import NotFoundError
from services.contracts.languages import LANGUAGES
from services.contracts.messages import TeamMemberInvited
from services.contracts.teams import InvitationEmail, TeamRole
from services.notifications.application import templates
from services.notifications.application.translations import TEXTS
from services.notifications.gateways.contacts import HttpContacts


async def test_invitation_is_emailed_once_to_the_invited_address() -> None:
    mailroom = Mailroom()
    for _ in range(2):
        await mailroom.consume(TeamMemberInvited(invitation_id="i", organization_id="club"))
    ((address, text, _),) = await mailroom.flush()
    assert address == "invitee of i"
    assert "http://app/en/invitations/accept#secret" in text
    # A reply can quote the link, which would let the inviter claim the address (ADR 105).
    assert mailroom.last_content.reply_to == ""


@pytest.mark.parametrize("language", LANGUAGES)
@pytest.mark.parametrize("role", TeamRole)
def test_invitation_is_translated_and_escaped(language: str, role: TeamRole) -> None:
    invitation = InvitationEmail(
        email="a", language=language, organization_name="<b>{role}", role=role.value, token="secret"
    )
    content = templates.team_invitation_email(invitation, "http://app/")
    assert content.subject == TEXTS[language]["team.subject"].format(name="<b>{role}")
    for key in (f"team.roles.{role.value}", "team.instructions", "team.accept"):
        assert TEXTS[language][key] in content.text
    assert "<b>" not in content.html


async def test_invitation_is_dropped_if_the_users_service_does_not_know_it() -> None:
    body = {"code": "invitation-not-found"}
    transport = httpx.MockTransport(lambda _: httpx.Response(404, json=body))
    contacts = HttpContacts("http://users", httpx.Auth(), httpx.AsyncClient(transport=transport))  # type: ignore[arg-type]
    with pytest.raises(NotFoundError):
        await contacts.invitation("i")
