"""Renders an email's blocks as HTML and as plain text, in the layout that all emails share.

`scripts/email-theme` generates Keycloak's email theme from the same layout (ADR 103).
"""

import functools
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import jinja2
import msgspec

from services.contracts.branding import Branding, active_branding
from services.kit.logo import scaled_logo
from services.notifications.domain import EmailContent, EmailFile

# Inboxes show about 60 characters of a subject on a desktop, and fewer on a phone.
MAX_SUBJECT: Final = 60
# The layout shows the logo at 32 CSS pixels.
LOGO_SIZE: Final = 64


class Paragraph(msgspec.Struct, frozen=True):
    """A paragraph of plain text."""

    text: str


class Lines(msgspec.Struct, frozen=True):
    """A paragraph with line breaks."""

    lines: Sequence[str]


class Quote(msgspec.Struct, frozen=True):
    """The lines of a text that a user wrote."""

    lines: Sequence[str]


class Bullets(msgspec.Struct, frozen=True):
    """An unordered list."""

    lines: Sequence[str]


class ConfirmationCode(msgspec.Struct, frozen=True):
    """A code that the recipient types into the web app."""

    text: str


class Link(msgspec.Struct, frozen=True):
    """A link in a paragraph of its own."""

    label: str
    url: str


class Button(Link, frozen=True):
    """The email's main action."""


class Image(msgspec.Struct, frozen=True):
    """A reference to one of the email's inline images."""

    content_id: str
    description: str


class EventSummary(msgspec.Struct, frozen=True, kw_only=True):
    """An event's title and details, next to its flyer."""

    title: str
    lines: Sequence[str]
    flyer: Image | None


class TicketCard(msgspec.Struct, frozen=True, kw_only=True):
    """A ticket. `short_code` is empty if the ticket is not valid."""

    caption: str
    lines: Sequence[str]
    short_code: str
    qr_code: Image | None


Block = Paragraph | Lines | Quote | Bullets | ConfirmationCode | Link | EventSummary | TicketCard


class Email(msgspec.Struct, frozen=True, kw_only=True):
    """The content of an email. All texts are plain, and the HTML template escapes them.

    Args:
        organizer: the name above the email, instead of the site's name and logo.
        subject: the subject, if it differs from the heading.
        preview: the text that inboxes show next to the subject.
        footer: the small print.
    """

    language: str
    organizer: str = ""
    heading: str
    subject: str = ""
    preview: str = ""
    blocks: Sequence[Block]
    footer: Sequence[Paragraph | Link] = ()


def render(email: Email, branding: Branding | None = None) -> EmailContent:
    """Return an email's subject, its plain text, its HTML with inlined styles, and the logo.

    Args:
        email: the content.
        branding: replaces the branding of this process.
    """
    import css_inline  # noqa: PLC0415 - only a process that sends emails loads the library

    branding = branding or active_branding()
    # The logo is attached, because mail clients block remote images.
    images = []
    if branding.logo and not email.organizer:
        images.append(EmailFile("logo", "image/png", scaled_logo(branding.logo, LOGO_SIZE)))
    templates = _templates()
    html = templates.get_template("email.html").render(
        email=email, site=branding.name, colors=branding.colors, has_logo=bool(images)
    )
    return EmailContent(
        subject=shorten(email.subject or email.heading, MAX_SUBJECT),
        text=templates.get_template("email.txt").render(email=email).strip() + "\n",
        html=css_inline.inline(html, link_tags="remove", minify_css=True),
        images=images,
    )


def shorten(text: str, length: int) -> str:
    """Return a text as one line of at most `length` characters, with an ellipsis if it was cut."""
    line = " ".join(text.splitlines())
    return line if len(line) <= length else line[: length - 1].rstrip() + "\N{HORIZONTAL ELLIPSIS}"


@functools.cache
def _templates() -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(Path(__file__).parent),
        autoescape=jinja2.select_autoescape(disabled_extensions=["txt"], default=True),
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        auto_reload=False,
    )
    environment.filters["kind"] = lambda block: type(block).__name__
    return environment
