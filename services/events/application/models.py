"""Records that the use cases exchange with storage, mostly copies of other services' data."""

from datetime import datetime
from enum import StrEnum

import msgspec

from services.events.domain.offers import Availability


class Profile(msgspec.Struct, frozen=True):
    """The fields of a user's profile that the events service replicates."""

    role: str
    name: str
    interests: tuple[str, ...] = ()


class Privacy(msgspec.Struct, frozen=True, rename="camel"):
    """A local copy of a user's privacy settings for event attendance."""

    hides_attendance: bool
    shows_future_attendance: bool = False


class TicketType(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """A local copy of a ticket type's price. Only the creation message includes `event_id`."""

    price: float
    event_id: str | None = None
    # These fields default to None because values equal to the default are not stored.
    currency: str | None = None
    availability: Availability | None = None
    is_hidden: bool | None = None


class RelationKind(StrEnum):
    """The kind of relation that a user has to another user or to an event."""

    FOLLOW = "follow"
    BLOCK = "block"
    LIKE = "like"
    ATTENDANCE = "attendance"


class Relation(msgspec.Struct, frozen=True, rename="camel"):
    """A user's follow or block of another user, or like or attendance of an event.

    Attributes:
        kind: follow, block, like or attendance.
        user_id: the ID of the acting user.
        target: the ID of the other user or of the event.
        until: when the relation ended or will end. None means no known end.
        tags: the tags of the target event.
        since: when the like was created.
        is_refunded: whether the user's tickets were refunded, so that the user will not attend.
    """

    kind: RelationKind
    user_id: str
    target: str
    until: datetime | None = None
    tags: tuple[str, ...] = ()
    since: datetime | None = None
    is_refunded: bool = False


class KeyedRequest(msgspec.Struct, frozen=True):
    """SHA-256 hex digests of the idempotency key and body of the request that created an event."""

    key: str
    fingerprint: str


class SitemapEvent(msgspec.Struct, frozen=True, rename="camel"):
    """The fields of an event from which the sitemap's URLs are built."""

    id: str
    creator_id: str
    creator_name: str | None = None
    title: str | None = None
    slug_code: str | None = None
