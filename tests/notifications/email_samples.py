"""A sample of every kind of email, for the tests of the layout and for `make emails`."""

import io
from typing import Any, cast

from msgspec.structs import replace
from PIL import Image

from services.contracts.audience import Segment, Sender
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import EmailedTicket, EmailedTickets, GuestRecipient
from services.contracts.teams import InvitationEmail
from services.kit.runtime.clock import utc_now
from services.notifications.application import templates
from services.notifications.application.campaigns import emails as campaign_emails
from services.notifications.application.templates import Item
from services.notifications.application.translations import TEXTS
from services.notifications.domain import (
    COMPLIMENTARY,
    TRANSACTIONAL,
    TRANSACTIONAL_FOR_BUYERS,
    EmailContent,
    Event,
    Kind,
)
from services.notifications.domain.campaigns import Campaign, Content
from services.ticketing.order_management.application.ticket_emails import MAX_QR_CODES
from services.ticketing.tickets.gateways import qr_codes
from services.users.application.security import notices

APP_URL = "https://eventonight.example/"
TITLE = "Velluto Slow Jams"
QR_URL = f"{APP_URL}verify/{'K7QM4X2P9' * 15}"
QR_CODE = qr_codes.png(QR_URL)
EMAILED_KINDS = {
    *TRANSACTIONAL,
    *TRANSACTIONAL_FOR_BUYERS,
    "organizer-message",
    "waiting-list-offer",
}
WITH_TICKETS = {
    "order-confirmed",
    "ticket-reissued",
    "ticket-received",
    "ticket-received.reinstated",
    "received-ticket-reissued",
    "complimentary-tickets.issued",
}


def flyer() -> bytes:
    gradient = Image.linear_gradient("L").resize((320, 452))
    bands = [gradient, gradient.point(lambda _: 40), gradient.rotate(180)]
    output = io.BytesIO()
    Image.merge("RGB", bands).save(output, "JPEG")
    return output.getvalue()


FLYER = flyer()


def sample_tickets(count: int = 1, title: str = TITLE, name: str = "Ada Rossi") -> EmailedTickets:
    items = [
        EmailedTicket(
            attendee_name=name,
            type_name="Early bird",
            short_code=f"K7QM-4X2P-{number:04}",
            qr_code=QR_CODE if number < MAX_QR_CODES else None,
        )
        for number in range(count)
    ]
    return EmailedTickets(
        title=title,
        start="Friday, 14 June 2030, 23:00",
        venue="Teatro delle Falene, Via San Vitale 12, Bologna",
        entry_rule="Valid for one entry. Do not share it. Minimum age: 18.",
        items=items,
        total=f"€{12 * count}.00",
        flyer=FLYER,
        reply_to="hello@club.example",
    )


def sample_items(title: str = TITLE) -> dict[str, Item]:
    """Return a notification for each kind and outcome that has an email of its own."""
    event = Event(
        name=title,
        date="2030-06-14T21:00:00",
        time_zone="Europe/Rome",
        location_name="Teatro delle Falene",
    )
    common: dict[str, Any] = {
        "eventId": "e",
        "eventName": title,
        "creatorId": "club",
        "creatorName": "Circolo Gatto Lento",
        "subject": "New entrance",
        "text": "Use the garden gate tonight.\nThe cloakroom is free.",
        "ticketTypeName": "Early bird",
        "quantity": 2,
        "expiresAt": "2030-06-12T10:00:00",
        "restoredTo": "2030-06-01T20:00:00Z",
        "amount": 24,
        "netted": 0,
        "currency": "EUR",
    }
    outcomes = [key.removeprefix("outcome.") for key in TEXTS["en"] if key.startswith("outcome.")]
    items = {}
    for name in sorted({*EMAILED_KINDS, *outcomes}):
        kind, _, outcome = name.partition(".")
        metadata = common | ({"outcome": outcome} if outcome else {})
        if outcome == "not-published":
            metadata |= {"reason": "incomplete"}
        if kind.startswith(("order-", "payment-", "refund-")) or kind == "ticket-reissued":
            metadata |= {"orderId": "o", "orderNumber": "K7QM-4X2P"}
        tickets = sample_tickets(title=title) if name in WITH_TICKETS else None
        if tickets and "orderId" not in metadata:
            tickets = replace(tickets, total="")
        if tickets and kind == COMPLIMENTARY:
            tickets = replace(tickets, flyer=None)
        items[name] = Item("i", cast("Kind", kind), metadata, event, tickets=tickets)
    return items


def sample_campaign(language: str, title: str) -> EmailContent:
    text = "We're back on Friday.\nDoors open at 23:00.\n\nSee you on the dance floor!"
    campaign = Campaign(
        id="c",
        organization_id="club",
        status="sending",
        content=Content(subject=title, text=text),
        segment=Segment(),
        version=1,
        created_at=utc_now(),
    )
    sender = Sender(
        is_verified=True, name=title, legal_name="Gatto Srl", postal_address="Via Po 1, Torino"
    )
    event = Event(name=title, date="2030-06-14T21:00:00", location_name="Circolo Gatto Lento")
    return campaign_emails.campaign_email(
        campaign,
        sender,
        {"e": event},
        language=language,
        app_url=APP_URL,
        unsubscribe_url=f"{APP_URL}unsubscribe",
    )


def sample_emails(language: str, title: str = TITLE) -> dict[str, EmailContent]:
    """Return the emails by name. `title` also stands in for an organizer's name."""
    items = sample_items(title)
    recipient = GuestRecipient("ada@example.com", language, "Circolo Gatto Lento")
    emails = {
        name: templates.complimentary_email(item, recipient, APP_URL)
        if item.kind == COMPLIMENTARY
        else templates.transactional_email(item, language, APP_URL)
        for name, item in items.items()
    }
    contact = GuestBuyerContact(email="ada@example.com", language=language, token="secret")
    for name, count in (("guest-order", 2), ("guest-order.large", MAX_QR_CODES + 2)):
        order = replace(items["order-confirmed"], tickets=sample_tickets(count, title))
        emails[name] = templates.guest_buyer_email(order, "o", contact, APP_URL)
    reminder = replace(items["event-changed"], kind="reminder")
    like = Item("i", "like", {"userName": "Ada Rossi", "eventName": title})
    for name, digest in (("digest", [reminder, like]), ("reminder", [reminder]), ("like", [like])):
        emails[name] = templates.render_digest(
            digest, language, app_url=APP_URL, unsubscribe_url=f"{APP_URL}unsubscribe"
        )
    invitation = InvitationEmail(
        email="ada@example.com",
        language=language,
        organization_name=title,
        role="scanner",
        token="secret",
    )
    texts = notices.TEXTS[language]
    notice = NoticeEmail(
        email="ada@example.com",
        language=language,
        subject=texts["kinds.password-changed.subject"],
        paragraphs=[texts["advice.review"]],
        link_path="/settings/security",
        link_label=texts["link.review"],
    )
    code = CodeEmail(email="ada@example.com", language=language, code="402817")
    return emails | {
        "team-invitation": templates.team_invitation_email(invitation, APP_URL),
        "notice": templates.notice_email(notice, APP_URL),
        "guest-code": templates.guest_code_email(code),
        "sale-alert": templates.sale_alert_email(reminder, language, APP_URL),
        "campaign": sample_campaign(language, title),
        "campaign-notice": campaign_emails.notice_email(
            {"campaignId": "c", "subject": title, "reason": "event-changed"}, language, APP_URL
        ),
    }
