"""Emails to guest buyers."""

from typing import Any
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from notifications.test_transactional_emails import Mailroom
from services.contracts import messages
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.languages import LANGUAGES
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo
from services.notifications.application import templates
from services.notifications.domain import Event, Interest, guest_subject_id
from services.notifications.storage.audience import MongoInterests

IDS: dict[str, Any] = {"order_id": "o", "user_id": "guest_o", "event_id": "e"}
LINK = "http://app/en/guest/orders/o#secret"
ANNOUNCEMENT = messages.OrganizerMessageCreated(
    message_id="m",
    event_id="e",
    event_name="Notte",
    creator_id="club",
    creator_name="Club",
    subject="Door",
    text="Use the garden gate.",
)


async def inbox(mailroom: Mailroom, user_id: str) -> list[str]:
    store = mailroom.stores.notifications
    return [item.type for item in await store.page(user_id, "v2", Window(9, 0), unread_only=False)]


@pytest.fixture
async def mailroom() -> Mailroom:
    context = Mailroom()
    await context.schedule(10)
    await context.consume(messages.GuestOrderConfirmed(**IDS, creator_id="club"))
    return context


async def test_confirmation_has_tickets_and_link_and_notifies_only_organizer(
    mailroom: Mailroom,
) -> None:
    ((address, text, tickets),) = await mailroom.flush()
    assert (address, tickets, LINK in text) == ("buyer of o", b"tickets of o", True)
    assert await inbox(mailroom, "club") == ["tickets-sold"]
    assert await inbox(mailroom, "guest_o") == []


async def test_tickets_go_to_the_address_that_was_read_with_them(
    mailroom: Mailroom, monkeypatch: pytest.MonkeyPatch
) -> None:
    contact = GuestBuyerContact(email="corrected", language="en")
    tickets = replace(await mailroom.order_tickets("o", "en"), guest_buyer=contact)
    order_tickets = AsyncMock(return_value=tickets)
    monkeypatch.setattr(mailroom, "order_tickets", order_tickets)
    monkeypatch.setattr(mailroom, "guest_buyer", AsyncMock(side_effect=AssertionError))
    assert [address for address, _, _ in await mailroom.flush()] == ["corrected"]
    order_tickets.assert_called_once_with("o", "en", guest_link_id="o")


@pytest.mark.parametrize(
    "message",
    [
        messages.GuestOrderResendRequested(**IDS),
        messages.GuestOrderTicketReissued(**IDS, ticket_id="t", generation=1),
        messages.GuestOrderRefunded(**IDS, keeps_tickets=False, amount=5, currency="EUR"),
        messages.GuestOrderRefundFailed(**IDS, amount=5, currency="EUR"),
        messages.GuestOrderRefundHeld(**IDS),
        messages.GuestOrderRefundReleased(**IDS, amount=5, currency="EUR"),
        messages.GuestOrderRejected(**IDS, payment_failed=True),
        messages.GuestOrderRejected(**IDS, is_called_off=True),
        messages.EventUpdated(event_id="e", status="PUBLISHED", date="2030-06-20T21:00:00"),
        messages.EventUpdated(
            event_id="e", status="PUBLISHED", date="2030-06-10T21:00:00", location_name="Hangar"
        ),
        messages.EventCancelled(event_id="e"),
        ANNOUNCEMENT,
    ],
    ids=lambda message: message.routing_key,
)
async def test_guest_buyer_gets_email_with_link_and_no_inbox_entry(
    mailroom: Mailroom, message: messages.Message
) -> None:
    await mailroom.flush()
    await mailroom.consume(message)
    ((address, text, _),) = await mailroom.flush()
    assert (address, LINK in text, "block" in text) == ("buyer of o", True, False)
    assert await inbox(mailroom, "guest_o") == []


async def test_claim_redirects_queued_and_later_emails_to_account(
    mailroom: Mailroom, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def claimed(_: str) -> GuestBuyerContact:
        return GuestBuyerContact(account_id="anna")

    monkeypatch.setattr(mailroom, "guest_buyer", claimed)
    await mailroom.consume(messages.OrderClaimed(order_id="o", user_id="anna", event_id="e"))
    await mailroom.consume(ANNOUNCEMENT)
    emails = await mailroom.flush()
    assert [(address, "guest/" in text) for address, text, _ in emails] == [("anna", False)] * 2


async def test_code_is_emailed_once() -> None:
    mailroom = Mailroom()
    for _ in range(2):
        await mailroom.consume(messages.GuestCodeRequested(confirmation_id="c"))
    ((address, text, _),) = await mailroom.flush()
    assert (address, "012345" in text) == ("owner of c", True)


@pytest.mark.parametrize(
    ("recipient", "expected"),
    [
        (GuestBuyerContact(email="guest", language="it"), "guest"),
        (GuestBuyerContact(account_id="anna", language="it"), "anna"),
    ],
)
async def test_sale_alert_is_one_email_with_a_link_to_the_event(
    recipient: GuestBuyerContact, expected: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    mailroom = Mailroom()
    await mailroom.schedule(10)
    monkeypatch.setattr(mailroom, "sale_alert_recipient", AsyncMock(return_value=recipient))
    await mailroom.consume(messages.SaleAlertReleased(alert_id="a", event_id="e"))
    ((address, text, _),) = await mailroom.flush()
    assert (address, "http://app/it/events/e" in text) == (expected, True)
    assert await inbox(mailroom, "anna") == []


async def test_sale_alert_of_a_blocked_organizer_is_not_sent(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    mailroom = Mailroom()
    await mailroom.stores.events.put("e", Event(status="PUBLISHED", creator_id="club"), 1)
    await mailroom.stores.blocks.set_block("anna", "club", 1, active=True)
    recipient = GuestBuyerContact(account_id="anna", language="it")
    monkeypatch.setattr(mailroom, "sale_alert_recipient", AsyncMock(return_value=recipient))
    await mailroom.consume(messages.SaleAlertReleased(alert_id="a", event_id="e"))
    assert await mailroom.flush() == []


def test_sale_alert_names_the_night_and_the_venue() -> None:
    event = Event(date="2100-01-09T00:00:00", time_zone="Europe/Rome", location_name="Cantina")
    item = templates.Item("id", "sale-alert", {"eventId": "e"}, event)
    text = templates.sale_alert_email(item, "it", "http://app/").text
    assert "venerdì 8 gennaio 2100 · sab 01:00 CET" in text
    assert "Cantina" in text


def test_code_email_is_translated() -> None:
    requests = [CodeEmail(email="a", language=language, code="1") for language in LANGUAGES]
    emails = [templates.guest_code_email(request) for request in requests]
    assert len({email.subject for email in emails}) == len(LANGUAGES)
    assert len({email.text for email in emails}) == len(LANGUAGES)


async def test_event_audience_includes_guest_buyers_until_deletion(database: Mongo) -> None:
    interests = MongoInterests(database)
    for user_id, subject_id in (("guest_o", guest_subject_id("e")), ("zoe", "e"), ("anna", "e")):
        interest = Interest(user_id=user_id, subject_id=subject_id, active=True, is_order=True)
        await interests.put_many([(user_id, interest, 1)])
    assert await interests.users("e", "", 9) == ["anna", "guest_o", "zoe"]
    assert await interests.buyers("e", ["guest_o"]) == ["guest_o"]
    assert await interests.delete_all_for("e") == 3


async def test_invitation_and_chat_reply_are_emailed_with_their_own_links() -> None:
    mailroom = Mailroom()
    await mailroom.schedule(10)
    await mailroom.consume(
        messages.TicketTransferOffered(
            transfer_id="transfer_1", ticket_id="t", user_id="guest_transfer_1", event_id="e"
        )
    )
    ((_, text, tickets),) = await mailroom.flush()
    assert ("http://app/en/transfers#secret" in text, tickets) == (True, None)
    await mailroom.consume(
        messages.MessageCreated(
            receiver_id="guest_contact_1",
            conversation_id="c",
            sender_id="club",
            sender_name="Club",
            sender_avatar="",
            message_id="m",
            message="There is a lift.",
            created_at="2030-01-01T00:00:00.000Z",
        )
    )
    ((_, text, _),) = await mailroom.flush()
    assert "There is a lift." in text
    assert "http://app/en/tickets?event=" in text
