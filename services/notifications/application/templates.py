"""Composes emails and web push messages from the texts in `languages/`.

Emails pass user-written text through `without_links`, so that it cannot link elsewhere (ADR 97).
"""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from typing import Any, Final
from zoneinfo import ZoneInfo

import msgspec
from babel.dates import format_date
from babel.lists import format_list
from babel.numbers import format_currency
from msgspec.structs import replace

from services.contracts import nights
from services.contracts.branding import active_branding
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact, is_order
from services.contracts.languages import date_locale
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import EmailedTickets, GuestRecipient
from services.contracts.phishing import imitates_site, without_links
from services.contracts.teams import InvitationEmail
from services.kit.runtime.clock import local_text
from services.notifications.application import money_texts, ticket_blocks
from services.notifications.application.layout import (
    Block,
    Bullets,
    Button,
    ConfirmationCode,
    Email,
    Link,
    Paragraph,
    Quote,
    render,
    shorten,
)
from services.notifications.application.translations import (
    TEXTS,
    has_outcome_text,
    supported_language,
    translate,
)
from services.notifications.domain import (
    COMPLIMENTARY,
    GROUPED,
    HIDDEN,
    LOST,
    NOT_PUBLISHED,
    PAYOUT,
    RESALE,
    TRANSFER_EMAIL_KINDS,
    WAITING_LIST,
    EmailContent,
    Event,
    Kind,
)

# A longer name would push the rest of the sentence out of a subject.
MAX_SUBJECT_NAME: Final = 22
MAX_LINES: Final = 20
# The line of a chat message, which is the same in every language.
MESSAGE: Final = "{senderName}: {message}"
# The emails of these kinds link to the user's tickets.
TICKET_PAGE_KINDS: Final = TRANSFER_EMAIL_KINDS | {WAITING_LIST, RESALE, "transfer-expired"}


class Item(msgspec.Struct, frozen=True):
    """A notification to render, with the current state of its event.

    `withdrawal_deadline` is set while buyers can return tickets because the event has moved.
    `is_before_payout` is set if the event cannot have been paid out, so that no refund is held.
    `tickets` is set for an email that works as the ticket.
    """

    id: str
    kind: Kind
    metadata: Mapping[str, Any]
    event: Event | None = None
    withdrawal_deadline: datetime | None = None
    is_before_payout: bool = False
    tickets: EmailedTickets | None = None


class _TemplateValues(dict[str, str]):
    def __missing__(self, _: str) -> str:
        return active_branding().name


def render_line(item: Item, language: str) -> str:
    """Render a notification as one line of text.

    A line's placeholders are the notification's metadata fields. `when`, `where` and `entry` come
    from the event.
    """
    # If the event was deleted, fall back to the date stored in the notification.
    event = item.event or Event(
        date=item.metadata.get("date"), time_zone=item.metadata.get("timeZone")
    )
    fields = item.metadata.items()
    values = {key: " ".join(value.split()) for key, value in fields if isinstance(value, str)}
    values.setdefault("eventName", event.name or active_branding().name)
    values["when"] = format_time(event.date, event.time_zone, language)
    if item.kind == "event-changed" or item.metadata.get("outcome") == "moved":
        values["when"] += _start_in_original_zone(event, language)
    if item.kind == "event-changed" and event.end_date:  # Perhaps only the end changed.
        values["when"] += f" - {format_time(event.end_date, event.time_zone, language)}"
    values["expires"] = format_time(item.metadata.get("expiresAt"), event.time_zone, language)
    place = event.location_name, event.location_address
    values["where"] = "".join(f", {part}" for part in place if part)
    values["entry"] = "".join(f", {rule}" for rule in _entry_rules(event, language))
    template = TEXTS[supported_language(language)].get(_line_key(item), MESSAGE)
    return template.format_map(_TemplateValues(values)) + _new_event_details(item, language)


def _new_event_details(item: Item, language: str) -> str:
    """Return the number of further events and the followed artists, to append to a line."""
    locale = supported_language(language)
    details = []
    if count := item.metadata.get("moreEvents"):
        details.append(TEXTS.translate_plural(locale, "new-event.more", count))
    if names := item.metadata.get("artistNames"):
        details.append(
            translate(locale, "new-event.artists", names=format_list(names, locale=locale))
        )
    return "".join(f". {text}" for text in details)


def _email_line(item: Item, language: str) -> str:
    return without_links(render_line(item, language))


def organizer_name(name: str, language: str) -> str:
    """Return a sender's name. An account can be older than the rule against imitating the site."""
    return translate(language, "email.unnamed") if imitates_site(name) else without_links(name)


def _start_in_original_zone(event: Event, language: str) -> str:
    """Return the start in parentheses, because a new time zone can give it the old date."""
    if not event.date or not event.original_time_zone:
        return ""
    start = datetime.fromisoformat(event.date)
    if nights.local(start, event.original_time_zone) == nights.local(start, event.time_zone):
        return ""
    return f" ({format_time(event.date, event.original_time_zone, language)})"


def _entry_rules(event: Event, language: str) -> list[str]:
    rules = []
    if event.minimum_age:
        rules.append(translate(language, "entry.minimum-age", age=event.minimum_age))
    if event.last_entry:
        rules.append(translate(language, "entry.last-entry", time=event.last_entry))
    return rules


def _line_key(item: Item) -> str:
    metadata = item.metadata
    if item.kind == PAYOUT:
        return f"outcome.{PAYOUT}.{money_texts.payout_outcome(metadata)}"
    outcome = metadata.get("outcome", "")
    is_cancelled = item.event is not None and item.event.status == "CANCELLED"
    if item.kind == COMPLIMENTARY and outcome == "revoked" and is_cancelled:
        return "line.event-cancelled"
    keeps_tickets = metadata.get("reason") == "amount"
    if item.kind == "tickets-refunded" and keeps_tickets:
        return "line-variant.amount-refunded"
    if item.kind == "order-refunded" and metadata.get("amount") == 0 and not keeps_tickets:
        return "line-variant.tickets-cancelled"
    if has_outcome_text(item.kind, outcome):
        return f"outcome.{item.kind}.{outcome}"
    # The kind's own line also stands in for an outcome that a newer release has stored.
    return f"line.{item.kind}"


def _money_paragraph(item: Item, language: str) -> str:
    """Explain what happens to the money. The result is empty for kinds that involve none."""
    metadata = item.metadata
    values = {}
    if currency := metadata.get("currency"):
        locale = supported_language(language)
        for name in ("amount", "retained", "redeemed", "netted"):
            values[name] = format_currency(metadata.get(name, 0), currency, locale=locale)
    keys = money_texts.sentence_keys(item.kind, metadata, is_before_payout=item.is_before_payout)
    event = item.event
    is_about_move = item.kind == "event-changed" or metadata.get("hasEventMoved")
    if deadline := metadata.get("withdrawableUntil"):
        keys.append("money.withdrawal-restarted")
        values["deadline"] = format_time(deadline, event.time_zone if event else None, language)
    elif is_about_move and item.withdrawal_deadline and event and event.moved_at:
        # The text names the time of the move, because an email about a later change also reaches
        # newer buyers.
        keys = ["money.event-moved", *([] if item.kind == "event-changed" else keys)]
        for name, moment in (("movedAt", event.moved_at), ("deadline", item.withdrawal_deadline)):
            values[name] = format_time(local_text(moment), event.time_zone, language)
    return " ".join(translate(language, key, **values) for key in keys)


def _digest_line(item: Item, language: str) -> str:
    line = _email_line(item, language)
    # Other kinds that involve money have a transactional email, or go to users without tickets.
    is_about_payment = item.kind in {"payment-disputed", "tickets-refunded"}
    money = _money_paragraph(item, language) if is_about_payment else ""
    return f"{line}. {money}" if money else line


def render_digest(
    items: Sequence[Item], language: str, *, app_url: str, unsubscribe_url: str
) -> EmailContent:
    """Render a digest email.

    Args:
        items: at least one notification. Frequent kinds such as likes are moved to the end, so they
            are dropped first when the email exceeds 20 lines.
        language: the recipient's language. One that is not offered falls back to the default.
        app_url: the web app's URL, ending in a slash.
        unsubscribe_url: the link that turns off these emails.
    """
    locale = supported_language(language)
    ordered = sorted(items, key=lambda item: item.kind in GROUPED)
    lines = [_digest_line(item, language) for item in ordered[:MAX_LINES]]
    if len(items) > MAX_LINES:
        lines[-1] = TEXTS.translate_plural(locale, "digest.more", len(items) - MAX_LINES + 1)
    heading = TEXTS.translate_plural(locale, "digest.subject", len(items))
    subject = heading
    if len(items) == 1:
        heading = _heading(items[0], locale) or heading
        subject = _subject(items[0], locale)
    event_ids = {item.metadata.get("eventId") for item in items}
    # An invitation can refer to a draft, which has no local copy.
    has_event_page = items[0].event is not None or items[0].kind == "collaboration-invited"
    if len(event_ids) == 1 and has_event_page:
        app_url = f"{app_url}{locale}/events/{event_ids.pop()}"
        if any(item.kind == "new_event" for item in items):
            app_url += "?source=follow"
    email = Email(
        language=locale,
        heading=heading,
        subject=subject,
        preview=lines[0],
        blocks=[Bullets(lines), Button(translate(locale, "email.open"), app_url)],
        footer=[Link(translate(locale, "unsubscribe.label"), unsubscribe_url)],
    )
    return render(email)


def transactional_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the email about an order, a booked event or a payout. `app_url` ends in a slash."""
    locale = supported_language(language)
    # A dispute can be lost too.
    if item.kind in {"order-refunded", "tickets-refunded"} and item.metadata.get("outcome") == LOST:
        return _lost_order_email(item, locale, app_url)
    if item.metadata.get("outcome") == NOT_PUBLISHED:
        return _failed_publication_email(item, locale, app_url)
    footer: list[Paragraph | Link] = []
    if item.kind == "organizer-message":
        profile_url = f"{app_url}{locale}/users/{item.metadata['creatorId']}"
        footer = [
            Paragraph(translate(locale, "organizer-message.footer")),
            Link(translate(locale, "organizer-message.profile"), profile_url),
        ]
    path = _page_path(item)
    label = translate(locale, "email.view-order" if path.startswith("orders/") else "email.open")
    blocks = [*_transactional_blocks(item, locale), Button(label, f"{app_url}{locale}/{path}")]
    return _render_item(item, locale, blocks, footer)


def _failed_publication_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the email that tells an organizer why a draft was not published."""
    metadata = item.metadata
    series_id = metadata.get("seriesId")
    keys = [
        f"publication.reason.{metadata['reason']}",
        "publication.series" if series_id else "publication.draft",
    ]
    texts = [translate(language, key) for key in keys if TEXTS.has(key)]
    path = f"organizer/series/{series_id}" if series_id else f"events/{metadata['eventId']}/edit"
    button = Button(translate(language, "email.open"), f"{app_url}{language}/{path}")
    return _render_item(item, language, [*_opening(item, language, texts), button], [])


def _lost_order_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the buyer's or the organizer's email about orders that a restore lost."""
    metadata = item.metadata
    path = f"events/{metadata['eventId']}" if "eventId" in metadata else "explore"
    if item.kind == "order-refunded":
        amount = format_currency(metadata["amount"], metadata["currency"], locale=language)
        texts = [
            translate(language, "lost-order.refund", amount=amount),
            translate(language, "lost-order.buy-again"),
        ]
        if number := metadata.get("orderNumber"):
            texts.append(translate(language, "email.order-number", number=number))
        label = "lost-order.button"
    else:
        zone = item.event.time_zone if item.event else None
        time = format_time(metadata.get("restoredTo"), zone, language)
        texts = [
            translate(language, "lost-order.organizer", time=time),
            translate(language, "lost-order.receipts"),
        ]
        label = "email.open"
    button = Button(translate(language, label), f"{app_url}{language}/{path}")
    return _render_item(item, language, [*_opening(item, language, texts), button], [])


def guest_buyer_email(
    item: Item, link_id: str, contact: GuestBuyerContact, app_url: str
) -> EmailContent:
    """Return a transactional email with the link to a guest buyer's order, ticket or entry."""
    locale = supported_language(contact.language)
    path = f"tickets?event={contact.event_id}"
    label, warning = "email.open", "guest-buyer.other-link-warning"
    if is_order(link_id):
        path = f"guest/orders/{link_id}"
        label, warning = "email.view-order", "guest-buyer.link-warning"
    elif (item.kind, item.metadata.get("outcome")) == ("transfer-accepted", "offered"):
        path, label = "transfers", "guest-buyer.accept"
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/{path}#{contact.token}"
    footer = [Paragraph(translate(locale, warning))]
    if item.kind in {"organizer-message", "message"}:
        # A guest buyer has no account with which to block the organizer.
        footer.insert(0, Paragraph(translate(locale, "organizer-message.guest-buyer-footer")))
    if item.kind == "message":
        return _reply_email(item.metadata, url, locale, footer)
    blocks = [*_transactional_blocks(item, locale), Button(translate(locale, label), url)]
    return _render_item(item, locale, blocks, footer)


def _reply_email(
    metadata: Mapping[str, Any], url: str, language: str, footer: Sequence[Paragraph]
) -> EmailContent:
    """Return an organizer's chat message to a guest buyer, who has asked for it."""
    name = organizer_name(metadata["senderName"], language)
    email = Email(
        language=language,
        heading=translate(language, "guest-buyer.reply-heading", name=name),
        subject=translate(
            language, "guest-buyer.reply-heading", name=shorten(name, MAX_SUBJECT_NAME)
        ),
        blocks=[
            Quote([line for line in metadata["message"].splitlines() if line.strip()]),
            Button(translate(language, "guest-buyer.reply"), url),
        ],
        footer=footer,
    )
    return render(email)


def sale_alert_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the one email that says that an event's tickets are on sale."""
    locale = supported_language(language)
    event = item.event or Event()
    heading = translate(locale, "sale-alert.heading")
    name = without_links(event.name or "")
    url = f"{app_url}{locale}/events/{item.metadata['eventId']}"
    email = Email(
        language=locale,
        heading=heading,
        subject=translate(locale, "email.subject", heading=heading, name=name) if name else heading,
        blocks=[
            *(Paragraph(text) for text in (name, *event_lines(event, locale)) if text),
            Button(translate(locale, "sale-alert.button"), url),
        ],
        footer=[Paragraph(translate(locale, "sale-alert.footer"))],
    )
    return render(email)


def guest_code_email(request: CodeEmail) -> EmailContent:
    """Return the email with a confirmation code. It has no text that the requester can choose."""
    locale = supported_language(request.language)
    email = Email(
        language=locale,
        heading=translate(locale, "guest-buyer.code-heading"),
        subject=translate(locale, "guest-buyer.code-subject", code=request.code),
        blocks=[
            Paragraph(translate(locale, "guest-buyer.code-instructions")),
            ConfirmationCode(request.code),
        ],
        footer=[Paragraph(translate(locale, "guest-buyer.code-warning"))],
    )
    return render(email)


def _transactional_blocks(item: Item, language: str) -> list[Block]:
    """Return the blocks that do not depend on the recipient."""
    metadata = item.metadata
    details = []
    if item.kind == "waiting-list-offer":
        # The offer can have fewer tickets than the user asked for, or another ticket type.
        type_name = without_links(metadata["ticketTypeName"])
        details.append(f"{metadata['quantity']} \N{MULTIPLICATION SIGN} {type_name}")
    keys = [f"outcome-details.{item.kind}.{metadata.get('outcome')}", f"details.{item.kind}"]
    if key := next(filter(TEXTS.has, keys), None):
        details.append(translate(language, key))
    blocks = _opening(item, language, details)
    if money := _money_paragraph(item, language):
        blocks.append(Paragraph(money))
    if number := metadata.get("orderNumber"):
        blocks.append(Paragraph(translate(language, "email.order-number", number=number)))
    if item.kind == "organizer-message":
        # Name the author, so that the text is not mistaken for a message from the platform.
        name = organizer_name(metadata["creatorName"], language)
        intro = translate(language, "organizer-message.introduction", name=name)
        lines = [line for line in metadata["text"].splitlines() if line.strip()]
        blocks += [Paragraph(intro), Quote(lines)]
    return blocks


def _opening(item: Item, language: str, details: Sequence[str]) -> list[Block]:
    """Return an item's line and details. Tickets follow the details, and replace the line."""
    paragraphs = [Paragraph(text) for text in details]
    if item.tickets is None:
        return [Paragraph(_email_line(item, language)), *paragraphs]
    return [*paragraphs, *ticket_blocks.blocks(item.tickets, language)]


def team_invitation_email(invitation: InvitationEmail, app_url: str) -> EmailContent:
    """Return the email that invites its recipient to a team. `app_url` ends in a slash."""
    locale = supported_language(invitation.language)
    name = organizer_name(invitation.organization_name, locale)
    role_key = f"team.roles.{invitation.role}"
    role = translate(locale, role_key) if TEXTS.has(role_key) else invitation.role
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/invitations/accept#{invitation.token}"
    email = Email(
        language=locale,
        heading=translate(locale, "team.heading"),
        subject=translate(locale, "team.subject", name=shorten(name, MAX_SUBJECT_NAME)),
        blocks=[
            Paragraph(translate(locale, "team.subject", name=name)),
            Paragraph(translate(locale, "team.role", role=role)),
            Button(translate(locale, "team.accept"), url),
            Paragraph(translate(locale, "team.instructions")),
        ],
        footer=[Paragraph(translate(locale, "email.organizer-text"))],
    )
    return render(email)


def notice_email(notice: NoticeEmail, app_url: str) -> EmailContent:
    """Return an email that the users service composed. `app_url` ends in a slash."""
    locale = supported_language(notice.language)
    paragraphs = [
        Paragraph(line) for text in notice.paragraphs for line in text.splitlines() if line
    ]
    button = Button(notice.link_label, f"{app_url}{locale}/{notice.link_path.lstrip('/')}")
    return render(Email(language=locale, heading=notice.subject, blocks=[*paragraphs, button]))


def complimentary_email(item: Item, recipient: GuestRecipient, app_url: str) -> EmailContent:
    """Return an email about complimentary tickets. `app_url` ends in a slash."""
    locale = supported_language(recipient.language)
    name = organizer_name(recipient.organizer_name, locale)
    details = translate(locale, f"complimentary.details.{item.metadata['outcome']}")
    url = f"{app_url}{locale}/events/{item.metadata['eventId']}"
    blocks = [*_opening(item, locale, [details]), Button(translate(locale, "email.open"), url)]
    # The recipient did not request the email, so it names its source and retention (GDPR Art. 14).
    source = translate(locale, "complimentary.footer", name=name)
    footer = [
        # The name is empty if the organizer's account has been deleted.
        Paragraph(source.replace("  ", " ")),
        Paragraph(translate(locale, "email.organizer-text")),
    ]
    return _render_item(item, locale, blocks, footer)


def _render_item(
    item: Item, language: str, blocks: Sequence[Block], footer: Sequence[Paragraph | Link]
) -> EmailContent:
    """Render the email about a notification, with the images and reply address of its tickets."""
    tickets = item.tickets
    if tickets and tickets.reply_to:
        footer = [Paragraph(translate(language, "ticket.reply")), *footer]
    email = Email(
        language=language,
        heading=_heading(item, language) or active_branding().name,
        subject=_subject(item, language),
        preview=_email_line(item, language),
        blocks=blocks,
        footer=footer,
    )
    content = render(email)
    if tickets is None:
        return content
    return replace(
        content, reply_to=tickets.reply_to, images=[*content.images, *ticket_blocks.images(tickets)]
    )


def _heading(item: Item, language: str) -> str:
    """Return the few words that say what happened. Kinds that only digests list may have none."""
    keys = (f"heading.{_line_key(item)}", f"heading.line.{item.kind}")
    key = next(filter(TEXTS.has, keys), None)
    return translate(language, key) if key else ""


def _subject(item: Item, language: str) -> str:
    """Return the heading and the event's name. The name is last, because subjects are cut off."""
    heading = _heading(item, language)
    name = item.metadata.get("eventName") or (item.event and item.event.name)
    if not heading or item.kind == "organizer-message":
        # The line is the subject here, and its important part can follow the event's name.
        short_name = {"eventName": shorten(name, MAX_SUBJECT_NAME)} if name else {}
        return _email_line(replace(item, metadata={**item.metadata, **short_name}), language)
    if not name:
        return heading
    return translate(language, "email.subject", heading=heading, name=without_links(name))


def _page_path(item: Item) -> str:
    """Return the path of the web page that an email links to, after the language prefix."""
    if item.kind == PAYOUT:
        return "organizer/payouts"
    if item.kind == "waiting-list-offer":
        return f"events/{item.metadata['eventId']}/tickets"
    if item.kind in TICKET_PAGE_KINDS or item.metadata.get("outcome") == HIDDEN:
        return "tickets"
    if order_id := item.metadata.get("orderId"):
        is_own_sale = item.kind == "payment-disputed" and item.metadata.get("isOrganizer")
        return f"organizer/disputes/{order_id}" if is_own_sale else f"orders/{order_id}"
    if item.kind == "event-changed" and item.withdrawal_deadline:
        return "orders"
    return f"events/{item.metadata['eventId']}"


def event_lines(event: Event, language: str) -> list[str]:
    """Return an event's night and place as the site shows them, if they are known.

    A start after midnight has its own weekday: ``Friday, 1 May 2026 · Sat 01:00 CEST``.
    """
    place = without_links(", ".join(filter(None, [event.location_name, event.location_address])))
    lines = [place] if place else []
    if not event.date:
        return lines
    locale = date_locale(supported_language(language))
    start = datetime.fromisoformat(event.date)
    night = nights.night_of(start, event.time_zone)
    local_start = start.replace(tzinfo=UTC).astimezone(ZoneInfo(event.time_zone or "UTC"))
    weekday = "" if local_start.date() == night else format_date(local_start, "EEE ", locale)
    return [f"{format_date(night, 'full', locale)} · {weekday}{local_start:%H:%M %Z}", *lines]


def format_time(date: str | None, zone: str | None, language: str) -> str:
    """Format a UTC date in a time zone, for example ``2 May 2026, 22:00 CEST``."""
    if date is None:
        return ""
    local_time = (
        datetime.fromisoformat(date).replace(tzinfo=UTC).astimezone(ZoneInfo(zone or "UTC"))
    )
    locale = date_locale(supported_language(language))
    return f"{format_date(local_time.date(), 'long', locale=locale)}, {local_time:%H:%M %Z}"
