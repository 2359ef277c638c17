"""Emails about orders and booked events."""

from datetime import timedelta
from typing import Any, get_args

import pytest
from msgspec.structs import replace

from notifications.test_use_cases import Context, as_caller, like
from services.contracts.contact import Contact
from services.contracts.errors import UnavailableError
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.languages import LANGUAGES
from services.contracts.messages import (
    BlockCreated,
    EventCancelled,
    EventUpdated,
    LostOrderRefunded,
    OrderConfirmed,
    OrderRefunded,
    OrderResendRequested,
    OrderTicketReissued,
    OrganizerMessageCreated,
    TicketHolderUpdated,
)
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import EmailedTicket, EmailedTickets, GuestRecipient, LostOrderBuyer
from services.contracts.teams import InvitationEmail
from services.kit.runtime.clock import utc_now
from services.kit.storage.mongo import Mongo
from services.notifications.application import announcements, templates
from services.notifications.application.transactional_emails import TransactionalEmails
from services.notifications.application.translations import TEXTS
from services.notifications.domain import (
    LANES,
    ChangeEmail,
    EmailContent,
    ListedKind,
    QuietHours,
    next_change_email,
    notification,
)
from services.notifications.storage.email_queue import MongoEmailQueue

ORDER = OrderConfirmed(order_id="o", order_number="K7QM-4X2P", user_id="anna", event_id="e")


class Mailroom(Context):
    """Stands in for the users service, the ticketing service and the SMTP server."""

    def __init__(self) -> None:
        super().__init__()
        self.is_down = False
        self.verified_ids = {"club"}
        self.last_content = EmailContent("", "", "")
        self._sent: list[tuple[str, str, bytes | None]] = []

    async def get(self, user_id: str) -> Contact:
        return Contact(user_id, is_verified=user_id in self.verified_ids, language="en")

    async def recipient(self, order_id: str) -> GuestRecipient:
        return GuestRecipient(f"guest of {order_id}", "en", "Club")

    async def sale_alert_recipient(self, alert_id: str) -> GuestBuyerContact:
        return await self.guest_buyer(alert_id)

    async def lost_order_buyer(self, order_id: str) -> LostOrderBuyer:
        return LostOrderBuyer(f"payer of {order_id}", "it")

    async def guest_buyer(self, order_id: str) -> GuestBuyerContact:
        return GuestBuyerContact(email=f"buyer of {order_id}", language="en", token="secret")

    async def guest_code(self, confirmation_id: str) -> CodeEmail:
        return CodeEmail(email=f"owner of {confirmation_id}", language="en", code="012345")

    async def invitation(self, invitation_id: str) -> InvitationEmail:
        return InvitationEmail(
            email=f"invitee of {invitation_id}",
            language="en",
            organization_name="Club",
            role="scanner",
            token="secret",
        )

    async def notice(self, notice_id: str) -> NoticeEmail:
        return NoticeEmail(
            email=f"recipient of {notice_id}",
            language="it",
            subject="Decisione",
            paragraphs=["<b>Fatti</b>"],
            link_path='/reports/r#"><b>',
            link_label="<b>Apri</b>",
        )

    async def order_tickets(
        self, order_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        ticket = EmailedTicket(
            attendee_name="Anna", type_name="Standard", short_code=f"code of {order_id}"
        )
        return EmailedTickets(
            title="Notte",
            start=f"start in {language}",
            venue="",
            entry_rule="",
            items=[ticket],
            pdf=f"tickets of {order_id}".encode(),
            guest_buyer=await self.guest_buyer(guest_link_id) if guest_link_id else None,
        )

    async def held_ticket(
        self, user_id: str, ticket_id: str, language: str, *, guest_link_id: str = ""
    ) -> EmailedTickets:
        name = f"{ticket_id} of {user_id}"
        tickets = await self.order_tickets(name, language, guest_link_id=guest_link_id)
        return replace(tickets, pdf=f"ticket {name}".encode())

    async def send(
        self,
        address: str,
        content: EmailContent,
        *,
        unsubscribe_url: str | None,
    ) -> bool:
        if self.is_down:
            raise UnavailableError("down")
        assert unsubscribe_url is None
        pdfs = (file.content for file in content.attachments if file.name == "tickets.pdf")
        self._sent.append((address, content.text, next(pdfs, None)))
        self.last_content = content
        return True

    async def flush(self) -> list[tuple[str, str, bytes | None]]:
        self._sent = []
        await self.announce()
        for lane in LANES:
            emails = TransactionalEmails(
                lane=lane,
                queue=self.stores.email_queue,
                events=self.stores.events,
                contacts=self,
                invitations=self,
                notices=self,
                restrictions=self.stores.restrictions,
                blocks=self.stores.blocks,
                tickets=self,
                mailer=self,
                app_url="http://app/",
                clock=self.clock,
            )
            while await emails.send_next():
                pass
        return self._sent

    async def schedule(self, day: int, **details: Any) -> None:
        date = f"2030-06-{day}T21:00:00"
        await self.consume(
            EventUpdated(event_id="e", status="PUBLISHED", name="Notte", date=date, **details)
        )


@pytest.fixture
async def mailroom() -> Mailroom:
    """Anna has opted out of everything and bought a ticket. Bruno only likes the event."""
    context = Mailroom()
    await context.notifications.set_preferences(
        as_caller("anna"),
        muted=frozenset(get_args(ListedKind)),
        mailed=frozenset(),
        daily=True,
        quiet_hours=QuietHours(0, 23),
    )
    await context.schedule(10)
    await context.consume(like("bruno"))
    await context.consume(ORDER)
    return context


async def test_confirmation_is_sent_once_with_tickets_despite_preferences(
    mailroom: Mailroom,
) -> None:
    ((address, text, tickets),) = await mailroom.flush()
    assert (address, tickets) == ("anna", b"tickets of o")
    assert "http://app/en/orders/o" in text
    await mailroom.consume(ORDER)
    assert await mailroom.flush() == []


async def test_latest_change_is_sent_to_buyers_only(mailroom: Mailroom) -> None:
    await mailroom.flush()
    await mailroom.schedule(11)
    await mailroom.schedule(12)
    ((address, text, _),) = await mailroom.flush()
    assert address == "anna"
    assert "12 June 2030" in text


async def test_cancellation_and_refund_emails_mention_the_money(mailroom: Mailroom) -> None:
    await mailroom.flush()
    await mailroom.consume(EventCancelled(event_id="e"))
    await mailroom.consume(
        OrderRefunded(
            order_id="o",
            user_id="anna",
            event_id="e",
            keeps_tickets=False,
            amount=15,
            currency="EUR",
        )
    )
    cancellation, refund = (text for _, text, _ in await mailroom.flush())
    assert "refunded automatically" in cancellation
    assert "€15.00" in refund


@pytest.mark.parametrize(("outage_days", "delivered"), [(1, 1), (4, 0)])
async def test_email_is_retried_for_three_days(
    mailroom: Mailroom, outage_days: int, delivered: int
) -> None:
    mailroom.is_down = True
    mailroom.clock.advance(days=outage_days)
    await mailroom.flush()
    mailroom.is_down = False
    mailroom.clock.advance(minutes=15)
    assert len(await mailroom.flush()) == delivered


async def test_resend_emails_tickets_to_buyer_again(mailroom: Mailroom) -> None:
    confirmation = await mailroom.flush()
    await mailroom.consume(
        OrderResendRequested(
            order_id="o", order_number=ORDER.order_number, user_id="anna", event_id="e"
        )
    )
    assert await mailroom.flush() == confirmation


async def test_each_reissue_emails_new_tickets_to_holder(mailroom: Mailroom) -> None:
    await mailroom.flush()
    for generation in (1, 2):
        await mailroom.consume(
            OrderTicketReissued(
                order_id="o", user_id="anna", event_id="e", ticket_id="t", generation=generation
            )
        )
        ((address, text, tickets),) = await mailroom.flush()
        assert (address, tickets) == ("anna", b"tickets of o")
        assert "the old one no longer works" in text


async def test_recipient_of_transfer_is_emailed_only_their_ticket(mailroom: Mailroom) -> None:
    await mailroom.flush()
    for version, change in enumerate(("received", "reissued"), start=2):
        message = TicketHolderUpdated(
            order_id="o",
            ticket_id="t",
            user_id="bea",
            event_id="e",
            change=change,
            has_order_tickets=True,
            has_event_tickets=True,
        )
        for _ in range(2):
            await mailroom.consume(message, version)
        ((address, text, tickets),) = await mailroom.flush()
        assert (address, tickets) == ("bea", b"ticket t of bea")
        assert "en/tickets" in text


async def test_organizer_message_is_emailed_once_per_holder_across_batches(
    mailroom: Mailroom, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(announcements, "BATCH", 2)
    for index, user_id in enumerate(["anna", "anna", "blocked", "blocker", "carla"]):
        await mailroom.consume(OrderConfirmed(order_id=f"o{index}", user_id=user_id, event_id="e"))
    await mailroom.consume(BlockCreated(blocker_id="blocker", blocked_id="club"))
    await mailroom.consume(BlockCreated(blocker_id="club", blocked_id="blocked"))
    await mailroom.flush()
    message = OrganizerMessageCreated(
        message_id="m",
        event_id="e",
        event_name="Notte",
        creator_id="club",
        creator_name="Club",
        subject="New entrance",
        text="Please use the garden gate.",
    )
    await mailroom.consume(message)
    assert [address for address, _, _ in await mailroom.flush()] == ["anna", "blocked", "carla"]
    await mailroom.consume(message)
    assert await mailroom.flush() == []


def test_organizer_message_email_escapes_markup() -> None:
    markup = "<img src=x> {amount}"
    metadata = {
        "eventId": "e",
        "creatorId": "club",
        "creatorName": markup,
        "subject": markup,
        "text": markup,
    }
    item = templates.Item("i", "organizer-message", metadata)
    content = templates.transactional_email(item, "en", "http://app/")
    assert content.text.count(markup) == 3
    assert "<img src=x" not in content.html


async def test_cancellation_is_sent_before_older_organizer_message(database: Mongo) -> None:
    queue = MongoEmailQueue(database)
    now = utc_now()
    message = notification("organizer-message", "anna", {}, (), now - timedelta(minutes=1))
    cancellation = notification("event-cancelled", "bruno", {}, (), now)
    await queue.add([message, cancellation])
    claimed = [await queue.claim("bulk", now) for _ in range(2)]
    assert [email.id for email in claimed if email] == [cancellation.id, message.id]


async def test_confirmation_email_has_order_number() -> None:
    mailroom = Mailroom()
    await mailroom.consume(ORDER)
    ((_, text, _),) = await mailroom.flush()
    assert "Order number: K7QM-4X2P" in text


async def test_repeated_changes_are_combined_into_email_with_final_details(
    mailroom: Mailroom,
) -> None:
    await mailroom.flush()
    counts = []
    for venue in "ABABABAB":
        await mailroom.schedule(11, location_name=f"Hall {venue}")
        counts.append(len(await mailroom.flush()))
        mailroom.clock.advance(hours=1)
    assert counts == [1, 1, 1, 0, 0, 0, 0, 0]
    mailroom.clock.advance(hours=18)
    ((_, text, _),) = await mailroom.flush()
    assert "11 June 2030, 21:00 UTC, Hall B" in text
    await mailroom.schedule(12)
    assert await mailroom.flush() == []


@pytest.mark.parametrize("previous_hours", [0, 20])
def test_delayed_change_email_is_due_before_event_starts(previous_hours: int) -> None:
    now = utc_now()
    previous = ChangeEmail(version=9, number=5, due_at=now + timedelta(hours=previous_hours))
    email = next_change_email(previous, 10, now + timedelta(hours=2), now)
    assert email.due_at == now + timedelta(hours=1)


@pytest.mark.parametrize(
    ("age", "last_entry", "count"),
    [(21, "01:00", 1), (18, "23:30", 1), (16, "02:00", 0), (None, None, 0)],
)
async def test_only_stricter_entry_rules_are_emailed(
    mailroom: Mailroom, age: int | None, last_entry: str | None, count: int
) -> None:
    await mailroom.flush()
    await mailroom.schedule(10, minimum_age=18, last_entry="01:00")
    ((_, text, _),) = await mailroom.flush()
    assert "minimum age 18, last entry 01:00" in text
    await mailroom.schedule(10, minimum_age=age, last_entry=last_entry)
    assert len(await mailroom.flush()) == count


@pytest.mark.parametrize("language", LANGUAGES)
def test_organizer_message_is_quoted_and_followed_by_footer(language: str) -> None:
    metadata = {"eventId": "e", "creatorId": "club", "creatorName": "Club", "text": "Hi\n\nBye"}
    item = templates.Item("i", "organizer-message", metadata)
    content = templates.transactional_email(item, language, "http://app/")
    footer = TEXTS.translate(language, "organizer-message.footer")
    assert footer in content.text.partition("> Hi\n>\n> Bye\n\n")[2]
    assert ">Bye</p></blockquote>" in content.html
    assert f"http://app/{language}/users/club" in content.text


LOST_ORDER = LostOrderRefunded(order_id="lost", amount=30, currency="EUR")


async def test_lost_orders_email_each_buyer_and_the_organizer_once(mailroom: Mailroom) -> None:
    await mailroom.flush()
    first = replace(LOST_ORDER, event_id="e", creator_id="club", restored_to="2030-06-01T20:00:00Z")
    for message in (first, first, replace(first, order_id="other")):
        await mailroom.consume(message)
    sent = await mailroom.flush()
    texts = {address: text for address, text, _ in sent}
    assert (len(sent), set(texts)) == (3, {"payer of lost", "payer of other", "club"})
    for expected in ("per Notte non sono più validi", "30,00", "http://app/it/events/e"):
        assert expected in texts["payer of lost"]
    assert "2030, 20:00 UTC" in texts["club"]


async def test_lost_order_of_unknown_event_links_to_explore(mailroom: Mailroom) -> None:
    await mailroom.flush()
    await mailroom.consume(LOST_ORDER)
    ((_, text, _),) = await mailroom.flush()
    assert "http://app/it/explore" in text
