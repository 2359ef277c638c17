"""Artists, which the acts of a line-up can link to and users can follow (ADR 123)."""

import uuid
from datetime import datetime, timedelta
from typing import Final

import msgspec

from services.contracts import phishing, texts
from services.contracts.moderation import ARTIST_ID_PREFIX, ActiveRestrictions
from services.events.domain import slugs
from services.events.domain.lineup import MAX_ACT_NAME

MAX_DESCRIPTION: Final = 160
MAX_FOLLOWS: Final = 500
# An organization can create this many artists per `CREATION_PERIOD`: two full line-ups.
MAX_CREATED: Final = 100
CREATION_PERIOD: Final = timedelta(days=1)
# Without this limit, editing one line-up repeatedly would reach the followers of every artist.
MAX_ANNOUNCED: Final = 100


class Artist(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A performer's public page. Several artists can have the same name.

    Attributes:
        description: one line that distinguishes the artist from namesakes. It can be empty.
        creator_id: the organization that created the page, or None after its erasure.
        merged_into: the ID of the artist that replaced this duplicate. That artist is not merged.
    """

    id: str
    name: str
    description: str = ""
    slug_code: str
    creator_id: str | None
    created_at: datetime
    follower_count: int = 0
    merged_into: str | None = None

    @property
    def slug(self) -> str:
        """The name of the artist in URLs. Only its code identifies the artist."""
        return slugs.build(self.name, self.slug_code)

    def is_hidden(self, restrictions: ActiveRestrictions) -> bool:
        """Return whether a moderation measure hides the page."""
        return self.id in restrictions.hidden_events


class ArtistFollow(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A user's follow of an artist."""

    user_id: str
    artist_id: str
    created_at: datetime


class LineupAnnouncement(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The progress of notifying the followers of an event's artists.

    Attributes:
        id: the event's ID.
        artist_ids: the artists whose followers were notified or are waiting.
        pending_ids: the artists whose followers are waiting. The first one is in progress.
        position: the ID of the last notified follower of the artist in progress.
        tries: the number of attempts since the last progress.
    """

    id: str
    artist_ids: tuple[str, ...] = ()
    pending_ids: tuple[str, ...] = ()
    position: str = ""
    tries: int = 0


def new_artist(name: str, description: str, creator_id: str, now: datetime) -> Artist:
    """Create an artist from validated texts."""
    return Artist(
        id=f"{ARTIST_ID_PREFIX}{uuid.uuid4().hex}",
        name=name,
        description=description,
        slug_code=slugs.new_code(),
        creator_id=creator_id,
        created_at=now,
    )


def valid_texts(name: str, description: str) -> tuple[str, str]:
    """Return an artist's trimmed name and description. A name is never split, even at "&".

    Raises:
        InvalidError: a text is not one short line, or the name imitates the site.
    """
    name = texts.line("name", name, MAX_ACT_NAME)
    phishing.check_name("name", name)
    if not description.strip():
        return name, ""
    return name, texts.line("description", description, MAX_DESCRIPTION)
