"""Moderation measures, and the internal endpoints that moderation uses (ADR 76)."""

from collections.abc import Iterable
from datetime import timedelta
from enum import StrEnum
from typing import Final

import msgspec

from services.contracts.errors import ForbiddenError

# Served by the service that owns the target. The query parameter `reporterId` is optional.
SNAPSHOT_PATH: Final = "/internal/snapshots/{target_id}"
# Served by the users service.
NOTICE_EMAIL_PATH: Final = "/internal/moderation/notices/{notice_id}/email"
# How long after sending a chat message can be reported, even if its sender removes it (ADR 96).
REPORTING_PERIOD: Final = timedelta(days=14)
MAX_FACTS: Final = 2_000
MAX_REFERENCE: Final = 300
# An artist's page is moderated as an event whose ID has this prefix. It has no target type of its
# own, because release 0.2.0 cannot read a case with an unknown type (ADR 123).
ARTIST_ID_PREFIX: Final = "artist_"


class TargetType(StrEnum):
    """The type of content that a report or a measure refers to."""

    EVENT = "event"
    PROFILE = "profile"
    REVIEW = "review"
    MESSAGE = "message"


class MeasureType(StrEnum):
    """A reversible action that an administrator takes against a target."""

    HIDE = "hide"
    STOP_SALES = "stop-sales"
    HOLD_PAYOUTS = "hold-payouts"
    SUSPEND = "suspend"


class AdverseAction(StrEnum):
    """What an administrator does to a user outside a case. Unlike a measure, it changes data."""

    CANCEL_EVENT = "cancel-event"
    REFUND_EVENT = "refund-event"
    REJECT_VERIFICATION = "reject-verification"
    REVOKE_VERIFICATION = "revoke-verification"
    ASSIGN_DEBT = "assign-debt"


def is_artist_id(target_id: str) -> bool:
    """Return whether the ID of an event target belongs to an artist's page."""
    return target_id.startswith(ARTIST_ID_PREFIX)


def review_target_id(event_id: str, author_id: str) -> str:
    """Return a review's target ID, which stays the same if the author posts the review again."""
    return f"{event_id}:{author_id}"


class Restriction(msgspec.Struct, frozen=True, rename="camel"):
    """The measures in force against one target. Values of a newer release are ignored."""

    target_type: str
    target_id: str
    measures: tuple[str, ...] = ()


class ActiveRestrictions(msgspec.Struct, frozen=True, kw_only=True):
    """The IDs of all restricted targets.

    Args:
        suspended_users: Accounts that may not change anything.
        hidden_users: Suspended accounts and hidden profiles. Their content is hidden too.
        hidden_events: Individually hidden events and artists. Use `hides_event` to test an event.
        hidden_reviews: See `review_target_id`.
        hidden_messages: Chat messages.
        stopped_sales: Events and organizations. Use `stops_sales` to test an event.
    """

    suspended_users: frozenset[str] = frozenset()
    hidden_users: frozenset[str] = frozenset()
    hidden_events: frozenset[str] = frozenset()
    hidden_reviews: frozenset[str] = frozenset()
    hidden_messages: frozenset[str] = frozenset()
    stopped_sales: frozenset[str] = frozenset()

    @classmethod
    def of(cls, restrictions: Iterable[Restriction]) -> "ActiveRestrictions":
        """Group restrictions by their effect."""
        listed = list(restrictions)

        def ids(measure: MeasureType, *target_types: TargetType) -> frozenset[str]:
            return frozenset(
                restriction.target_id
                for restriction in listed
                if measure in restriction.measures and restriction.target_type in target_types
            )

        suspended = ids(MeasureType.SUSPEND, TargetType.PROFILE)
        return cls(
            suspended_users=suspended,
            hidden_users=suspended | ids(MeasureType.HIDE, TargetType.PROFILE),
            hidden_events=ids(MeasureType.HIDE, TargetType.EVENT),
            hidden_reviews=ids(MeasureType.HIDE, TargetType.REVIEW),
            hidden_messages=ids(MeasureType.HIDE, TargetType.MESSAGE),
            stopped_sales=ids(MeasureType.STOP_SALES, TargetType.EVENT, TargetType.PROFILE),
        )

    def hides_event(self, event_id: str, creator_id: str | None) -> bool:
        """Return whether an event or its creator is hidden."""
        return event_id in self.hidden_events or creator_id in self.hidden_users

    def stops_sales(self, event_id: str, creator_id: str | None) -> bool:
        """Return whether an event's sales are stopped. A hidden event sells nothing either."""
        is_stopped = event_id in self.stopped_sales or creator_id in self.stopped_sales
        return is_stopped or self.hides_event(event_id, creator_id)

    def check_not_suspended(self, *user_ids: str | None) -> None:
        """Raise `ForbiddenError` (code ``account-suspended``) if any of the users is suspended."""
        if not self.suspended_users.isdisjoint(user_ids):
            raise ForbiddenError("this account is suspended", code="account-suspended")


class Snapshot(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The response of `SNAPSHOT_PATH`: a target's current content, even if it is hidden.

    The response is 404 if the target does not exist, is a draft, or is a chat message in a
    conversation that the reporter is not part of.

    Args:
        target_id: The canonical ID, which can differ from the requested one, such as a slug.
        owner_id: The user who is responsible for the content.
        title: The event's title, the profile's name or the review's title.
        text: The remaining content as plain text.
        picture_key: The picture's key in the media service (``kind/entityId/fileName``), if any.
    """

    target_id: str
    owner_id: str
    title: str = ""
    text: str = ""
    picture_key: str | None = None


class NoticeEmail(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The response of `NOTICE_EMAIL_PATH`, as plain text in the recipient's language.

    `link_path` is a path in the web app, without the language prefix. The response is 404 if the
    notice or its recipient no longer exists.
    """

    email: str
    language: str
    subject: str
    paragraphs: list[str]
    link_path: str
    link_label: str
