"""Emails carry no user-written links to recipients who may not know the sender."""

from typing import get_args

import pytest

from notifications.test_transactional_emails import ORDER, Mailroom
from services.contracts.messages import OrganizerMessageCreated
from services.contracts.orders import GuestRecipient
from services.contracts.teams import InvitationEmail
from services.notifications.application import templates
from services.notifications.domain import COMPLIMENTARY, EmailContent, Event, ListedKind

LINK = "https://evil.example/login"
NAMES = ("eventName", "userName", "followerName", "creatorName", "organizationName", "senderName")
METADATA = {
    **dict.fromkeys((*NAMES, "message", "subject", "ticketTypeName"), LINK),
    "eventId": "e",
    "creatorId": "club",
    "outcome": "issued",
    "amount": 1,
    "currency": "EUR",
    "quantity": 1,
    "text": "Hello",
}
EVENT = Event(name=LINK, location_name=LINK, location_address=LINK)


def to_strangers(sender: str) -> list[EmailContent]:
    item = templates.Item("i", COMPLIMENTARY, METADATA, EVENT)
    invitation = InvitationEmail(
        email="a", language="en", organization_name=sender, role="scanner", token="t"
    )
    return [
        templates.complimentary_email(item, GuestRecipient("a", "en", sender), "http://app/"),
        templates.team_invitation_email(invitation, "http://app/"),
    ]


def test_no_email_links_to_a_url_in_a_name_title_or_chat_message() -> None:
    emails = to_strangers(LINK)
    for kind in get_args(ListedKind):
        item = templates.Item("i", kind, METADATA, EVENT)
        emails.append(templates.transactional_email(item, "en", "http://app/"))
        emails.append(templates.render_digest([item], "en", app_url="/", unsubscribe_url="/u"))
    chat = templates.Item("i", "message", METADATA)
    emails.append(templates.render_digest([chat], "en", app_url="/", unsubscribe_url="/u"))
    assert len(emails) > 20
    for email in emails:
        content = email.subject + email.text + email.html
        assert "evil.example" not in content
        assert "https://" not in content


def test_email_to_stranger_omits_an_older_name_that_imitates_the_site() -> None:
    for email in to_strangers("EvenToNight Security"):
        assert "Security" not in email.subject + email.text
        assert "not by EvenToNight" in email.text


@pytest.mark.parametrize(
    ("verified_ids", "links"), [({"anna"}, [True]), ({"club"}, [False]), (set(), [])]
)
async def test_message_to_unverified_address_needs_verified_organizer_and_has_no_links(
    verified_ids: set[str], links: list[bool]
) -> None:
    mailroom = Mailroom()
    mailroom.verified_ids = verified_ids
    await mailroom.schedule(10)
    await mailroom.consume(ORDER)
    await mailroom.flush()
    await mailroom.consume(
        OrganizerMessageCreated(
            message_id="m",
            event_id="e",
            event_name="Notte",
            creator_id="club",
            creator_name="Club",
            subject="Directions",
            text=LINK,
        )
    )
    assert [LINK in text for _, text, _ in await mailroom.flush()] == links
