"""Renders emails and web push messages from the texts in `languages/`.

Emails pass user-written text through `without_links`, so that it cannot link elsewhere (ADR 97).
"""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from html import escape
from typing import Any, Final
from zoneinfo import ZoneInfo

import msgspec
from babel.dates import format_date
from babel.numbers import format_currency

from services.contracts import nights
from services.contracts.guest_buyers import CodeEmail, GuestBuyerContact
from services.contracts.languages import date_locale
from services.contracts.moderation import NoticeEmail
from services.contracts.orders import GuestRecipient
from services.contracts.phishing import imitates_site, without_links
from services.contracts.teams import InvitationEmail
from services.kit.runtime.clock import local_text
from services.notifications.application import money_texts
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
    PAYOUT,
    RESALE,
    TRANSFER_EMAIL_KINDS,
    WAITING_LIST,
    EmailContent,
    Event,
    Kind,
)

MAX_SUBJECT: Final = 150
MAX_LINES: Final = 20
# The line of a chat message, which is the same in every language.
MESSAGE: Final = "{senderName}: {message}"
# The emails of these kinds link to the user's tickets.
TICKET_PAGE_KINDS: Final = TRANSFER_EMAIL_KINDS | {WAITING_LIST, RESALE, "transfer-expired"}


class Item(msgspec.Struct, frozen=True):
    """A notification to render, with the current state of its event.

    `withdrawal_deadline` is set while buyers can return tickets because the event has moved.
    `is_before_payout` is set if the event cannot have been paid out, so that no refund is held.
    """

    id: str
    kind: Kind
    metadata: Mapping[str, Any]
    event: Event | None = None
    withdrawal_deadline: datetime | None = None
    is_before_payout: bool = False


class _TemplateValues(dict[str, str]):
    def __missing__(self, _: str) -> str:
        return "EvenToNight"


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
    values.setdefault("eventName", event.name or "EvenToNight")
    values["when"] = _format_time(event.date, event.time_zone, language)
    if item.kind == "event-changed" or item.metadata.get("outcome") == "moved":
        values["when"] += _start_in_original_zone(event, language)
    if item.kind == "event-changed" and event.end_date:  # Perhaps only the end changed.
        values["when"] += f" - {_format_time(event.end_date, event.time_zone, language)}"
    values["expires"] = _format_time(item.metadata.get("expiresAt"), event.time_zone, language)
    place = event.location_name, event.location_address
    values["where"] = "".join(f", {part}" for part in place if part)
    values["entry"] = "".join(f", {rule}" for rule in _entry_rules(event, language))
    template = TEXTS[supported_language(language)].get(_line_key(item), MESSAGE)
    return template.format_map(_TemplateValues(values))


def _email_line(item: Item, language: str) -> str:
    return without_links(render_line(item, language))


def _organizer_name(name: str, language: str) -> str:
    """Return a sender's name. An account can be older than the rule against imitating the site."""
    return translate(language, "email.unnamed") if imitates_site(name) else without_links(name)


def _start_in_original_zone(event: Event, language: str) -> str:
    """Return the start in parentheses, because a new time zone can give it the old date."""
    if not event.date or not event.original_time_zone:
        return ""
    start = datetime.fromisoformat(event.date)
    if nights.local(start, event.original_time_zone) == nights.local(start, event.time_zone):
        return ""
    return f" ({_format_time(event.date, event.original_time_zone, language)})"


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
        for name in ("amount", "retained", "netted"):
            values[name] = format_currency(metadata.get(name, 0), currency, locale=locale)
    keys = money_texts.sentence_keys(item.kind, metadata, is_before_payout=item.is_before_payout)
    event = item.event
    is_about_move = item.kind == "event-changed" or metadata.get("hasEventMoved")
    if deadline := metadata.get("withdrawableUntil"):
        keys.append("money.withdrawal-restarted")
        values["deadline"] = _format_time(deadline, event.time_zone if event else None, language)
    elif is_about_move and item.withdrawal_deadline and event and event.moved_at:
        # The text names the time of the move, because an email about a later change also reaches
        # newer buyers.
        keys = ["money.event-moved", *([] if item.kind == "event-changed" else keys)]
        for name, moment in (("movedAt", event.moved_at), ("deadline", item.withdrawal_deadline)):
            values[name] = _format_time(local_text(moment), event.time_zone, language)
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
        language: the recipient's language. Unsupported languages fall back to English.
        app_url: the web app's URL, ending in a slash.
        unsubscribe_url: the link that turns off these emails.
    """
    locale = supported_language(language)
    ordered = sorted(items, key=lambda item: item.kind in GROUPED)
    lines = [_digest_line(item, language) for item in ordered[:MAX_LINES]]
    if len(items) > MAX_LINES:
        lines[-1] = TEXTS.translate_plural(locale, "digest.more", len(items) - MAX_LINES + 1)
    digest_subject = TEXTS.translate_plural(locale, "digest.subject", len(items))
    subject = _email_line(items[0], language) if len(lines) == 1 else digest_subject
    open_label = translate(language, "email.open")
    unsubscribe_label = translate(language, "unsubscribe.label")
    event_ids = {item.metadata.get("eventId") for item in items}
    # An invitation can refer to a draft, which has no local copy.
    has_event_page = items[0].event is not None or items[0].kind == "collaboration-invited"
    if len(event_ids) == 1 and has_event_page:
        app_url = f"{app_url}{locale}/events/{event_ids.pop()}"
    list_items = "".join(f"<li>{escape(text)}</li>" for text in lines)
    plain = [
        *(f"- {text}" for text in lines),
        "",
        f"{open_label}: {app_url}",
        f"{unsubscribe_label}: {unsubscribe_url}",
        "",
    ]
    return EmailContent(
        subject=subject[:MAX_SUBJECT],
        text="\n".join(plain),
        html=(
            f'<!doctype html><html lang="{locale}">'
            '<body style="font-family:sans-serif">'
            f'<ul>{list_items}</ul><p><a href="{escape(app_url)}">{open_label}</a></p>'
            '<p style="font-size:small">'
            f'<a href="{escape(unsubscribe_url)}">{unsubscribe_label}</a></p></body></html>'
        ),
    )


def transactional_email(item: Item, language: str, app_url: str) -> EmailContent:
    """Return the email about an order, a booked event or a payout. `app_url` ends in a slash."""
    locale = supported_language(language)
    metadata = item.metadata
    blocks = _transactional_blocks(item, language)
    if item.kind == "organizer-message":
        profile_url = f"{app_url}{locale}/users/{metadata['creatorId']}"
        blocks += [
            _paragraph(translate(language, "organizer-message.footer")),
            _link(translate(language, "organizer-message.profile"), profile_url),
        ]
    blocks.append(_link(translate(language, "email.open"), f"{app_url}{locale}/{_page_path(item)}"))
    return _email(blocks[0].text, blocks, locale)


def guest_buyer_email(
    item: Item, order_id: str, contact: GuestBuyerContact, app_url: str
) -> EmailContent:
    """Return a transactional email with the link to a guest buyer's order."""
    locale = supported_language(contact.language)
    blocks = _transactional_blocks(item, locale)
    if item.kind == "organizer-message":
        # A guest buyer has no account with which to block the organizer.
        blocks.append(_paragraph(translate(locale, "organizer-message.guest-buyer-footer")))
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/guest/orders/{order_id}#{contact.token}"
    blocks += [
        _link(translate(locale, "guest-buyer.view-order"), url),
        _paragraph(translate(locale, "guest-buyer.link-warning")),
    ]
    return _email(blocks[0].text, blocks, locale)


def guest_code_email(request: CodeEmail) -> EmailContent:
    """Return the email with a confirmation code. It has no text that the requester can choose."""
    locale = supported_language(request.language)
    subject = translate(locale, "guest-buyer.code-subject", code=request.code)
    blocks = [
        _paragraph(translate(locale, "guest-buyer.code-instructions")),
        _Block(request.code, f'<p style="font-size:2em"><b>{escape(request.code)}</b></p>'),
        _paragraph(translate(locale, "guest-buyer.code-warning")),
    ]
    return _email(subject, blocks, locale)


def _transactional_blocks(item: Item, language: str) -> list["_Block"]:
    """Return the sections that do not depend on the recipient. The first one is the subject."""
    metadata = item.metadata
    paragraphs = [_email_line(item, language)]
    if item.kind == "waiting-list-offer":
        # The offer can have fewer tickets than the user asked for, or another ticket type.
        type_name = without_links(metadata["ticketTypeName"])
        paragraphs.append(f"{metadata['quantity']} \N{MULTIPLICATION SIGN} {type_name}")
    details = [f"outcome-details.{item.kind}.{metadata.get('outcome')}", f"details.{item.kind}"]
    if key := next(filter(TEXTS.has, details), None):
        paragraphs.append(translate(language, key))
    if money := _money_paragraph(item, language):
        paragraphs.append(money)
    if number := metadata.get("orderNumber"):
        paragraphs.append(translate(language, "email.order-number", number=number))
    blocks = [_paragraph(text) for text in paragraphs]
    if item.kind == "organizer-message":
        # Name the author, so that the text is not mistaken for a message from the platform.
        name = _organizer_name(metadata["creatorName"], language)
        intro = translate(language, "organizer-message.introduction", name=name)
        blocks += [_paragraph(intro), _quote(metadata["text"])]
    return blocks


def team_invitation_email(invitation: InvitationEmail, app_url: str) -> EmailContent:
    """Return the email that invites its recipient to a team. `app_url` ends in a slash."""
    locale = supported_language(invitation.language)
    name = _organizer_name(invitation.organization_name, locale)
    subject = translate(locale, "team.subject", name=name)
    role_key = f"team.roles.{invitation.role}"
    role = translate(locale, role_key) if TEXTS.has(role_key) else invitation.role
    # Browsers do not send a URL's fragment, so the token reaches no access log.
    url = f"{app_url}{locale}/invitations/accept#{invitation.token}"
    blocks = [
        _paragraph(subject),
        _paragraph(translate(locale, "team.role", role=role)),
        _link(translate(locale, "team.accept"), url),
        _paragraph(translate(locale, "team.instructions")),
        _paragraph(translate(locale, "email.organizer-text")),
    ]
    return _email(subject, blocks, locale)


def notice_email(notice: NoticeEmail, app_url: str) -> EmailContent:
    """Return an email that the users service composed. `app_url` ends in a slash."""
    locale = supported_language(notice.language)
    blocks = [_paragraph(line) for text in notice.paragraphs for line in text.splitlines() if line]
    blocks.append(_link(notice.link_label, f"{app_url}{locale}/{notice.link_path.lstrip('/')}"))
    return _email(notice.subject, blocks, locale)


def complimentary_email(item: Item, recipient: GuestRecipient, app_url: str) -> EmailContent:
    """Return an email about complimentary tickets. `app_url` ends in a slash."""
    locale = supported_language(recipient.language)
    subject = _email_line(item, locale)
    name = _organizer_name(recipient.organizer_name, locale)
    # The recipient did not request the email, so it names its source and retention (GDPR Art. 14).
    footer = translate(locale, "complimentary.footer", name=name)
    blocks = [
        _paragraph(subject),
        _paragraph(translate(locale, f"complimentary.details.{item.metadata['outcome']}")),
        _link(
            translate(locale, "email.open"), f"{app_url}{locale}/events/{item.metadata['eventId']}"
        ),
        # The name is empty if the organizer's account has been deleted.
        _paragraph(footer.replace("  ", " ")),
        _paragraph(translate(locale, "email.organizer-text")),
    ]
    return _email(subject, blocks, locale)


def _email(subject: str, blocks: Sequence["_Block"], locale: str) -> EmailContent:
    body = "".join(block.html for block in blocks)
    return EmailContent(
        subject=subject[:MAX_SUBJECT],
        text="\n\n".join(block.text for block in blocks) + "\n",
        html=(
            f'<!doctype html><html lang="{locale}"><body style="font-family:sans-serif">'
            f"{body}</body></html>"
        ),
    )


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


class _Block(msgspec.Struct, frozen=True):
    """A section of an email body, as plain text and as HTML."""

    text: str
    html: str


def _paragraph(text: str) -> _Block:
    return _Block(text, f"<p>{escape(text)}</p>")


def _link(label: str, url: str) -> _Block:
    return _Block(
        f"{label}: {url}", f'<p><a href="{escape(url)}">{escape(label, quote=False)}</a></p>'
    )


def _quote(text: str) -> _Block:
    lines = [line for line in text.splitlines() if line.strip()]
    body = "".join(_paragraph(line).html for line in lines)
    style = "margin:0;padding-left:1em;border-left:3px solid #888"
    return _Block(
        "\n>\n".join(f"> {line}" for line in lines),
        f'<blockquote style="{style}">{body}</blockquote>',
    )


def _format_time(date: str | None, zone: str | None, language: str) -> str:
    """Format a UTC date in a time zone, for example ``2 May 2026, 22:00 CEST``."""
    if date is None:
        return ""
    local_time = (
        datetime.fromisoformat(date).replace(tzinfo=UTC).astimezone(ZoneInfo(zone or "UTC"))
    )
    locale = date_locale(supported_language(language))
    return f"{format_date(local_time.date(), 'long', locale=locale)}, {local_time:%H:%M %Z}"
