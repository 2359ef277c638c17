"""Composes a campaign's email, and the notice about a campaign that cannot continue."""

from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import urlencode

from msgspec.structs import replace

from services.contracts.audience import Sender
from services.contracts.phishing import without_links
from services.notifications.application.layout import (
    Block,
    Button,
    Email,
    EventSummary,
    Lines,
    Link,
    Paragraph,
    render,
)
from services.notifications.application.templates import event_lines, organizer_name
from services.notifications.application.translations import TEXTS, supported_language, translate
from services.notifications.domain import EmailContent, Event
from services.notifications.domain.campaigns import Campaign


def sender_name(sender: Sender, language: str) -> str:
    """Return the display name of the `From` header."""
    return translate(language, "campaign.from", name=organizer_name(sender.name, language))


def campaign_email(
    campaign: Campaign,
    sender: Sender,
    events: Mapping[str, Event],
    *,
    language: str,
    app_url: str,
    unsubscribe_url: str | None,
) -> EmailContent:
    """Return a campaign's email. It loads nothing, and its event links identify no recipient.

    Args:
        campaign: the campaign.
        sender: its organization.
        events: the events to show.
        language: the language of everything that the organizer has not written.
        app_url: the web app's URL, ending in a slash.
        unsubscribe_url: the recipient's URL, or None in a preview and a test email.
    """
    locale = supported_language(language)
    name = organizer_name(sender.name, locale)
    text = "\n".join(line.strip() for line in campaign.content.text.splitlines())
    paragraphs = [part.strip().splitlines() for part in text.split("\n\n") if part.strip()]
    query = urlencode({"source": "campaign", "campaign": campaign.id})
    blocks: list[Block] = [Lines(lines) for lines in paragraphs]
    for event_id, event in events.items():
        blocks += _card(event, f"{app_url}{locale}/events/{event_id}?{query}", locale)
    address = ", ".join(filter(None, [sender.legal_name, *sender.postal_address.splitlines()]))
    label = translate(locale, "campaign.unsubscribe")
    email = Email(
        language=locale,
        organizer=name,
        heading=campaign.content.subject,
        preview=paragraphs[0][0][:150],
        blocks=blocks,
        footer=[
            Paragraph(translate(locale, "campaign.footer", name=name)),
            *([Paragraph(without_links(address))] if address else []),
            Link(label, unsubscribe_url) if unsubscribe_url else Paragraph(label),
        ],
    )
    return replace(render(email), reply_to=sender.reply_to)


def _card(event: Event, url: str, language: str) -> Iterator[Block]:
    yield EventSummary(
        title=without_links(event.name or ""), lines=event_lines(event, language), flyer=None
    )
    yield Button(translate(language, "campaign.view-event"), url)


def notice_email(metadata: Mapping[str, Any], language: str, app_url: str) -> EmailContent:
    """Return the email that tells an organizer why a campaign or all sending has stopped."""
    locale = supported_language(language)
    url = f"{app_url}{locale}/organizer/audience/campaigns"
    texts = []
    heading = translate(locale, "campaign.sender-heading")
    if campaign_id := metadata.get("campaignId"):
        url += f"/{campaign_id}"
        heading = translate(locale, "campaign.heading")
        subject = without_links(metadata["subject"])
        texts.append(translate(locale, "campaign.interrupted", subject=subject))
    # A newer release can store other reasons.
    if TEXTS.has(key := f"campaign.reasons.{metadata['reason']}"):
        texts.append(translate(locale, key))
    blocks: list[Block] = [*map(Paragraph, texts), Button(translate(locale, "email.open"), url)]
    return render(Email(language=locale, heading=heading, blocks=blocks))
